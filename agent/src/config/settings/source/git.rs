//! `git = …`: where a Git repository is, and how to log in there.

use super::{address, path};
use reqwest::Url;
use rocketmq_agent_domain::{
    cluster_file::{At, Section},
    language::Text,
};
use rocketmq_agent_git::{
    SSH_PORT, SshRepository,
    url::{self, Scheme},
};
use std::path::PathBuf;

/// The user of nearly all Git servers.
const USER: &str = "git";
/// The host keys that are known to all accounts of a host.
const KNOWN_HOSTS: &str = "/etc/ssh/ssh_known_hosts";

/// A Git repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Repository {
    /// On this host, bare or not. Something else keeps it up to date.
    Here(PathBuf),
    /// On a server. The agent fetches from it.
    Remote(Remote),
}

/// A Git repository on a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Remote {
    Https(Url),
    Ssh(SshRepository),
}

/// How a source is reached. It decides which keys a section may have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Way {
    Disk,
    Web,
    Ssh,
}

impl Way {
    pub fn of(section: &Section<'_, '_>) -> Self {
        match section.text("git").map(|git| git.value) {
            None => Self::Web,
            Some(git) if is_web(&git) => Self::Web,
            Some(git) if ssh(&git).is_some() => Self::Ssh,
            Some(_) => Self::Disk,
        }
    }

    /// Reports keys that have no effect on this way.
    pub fn judge(self, section: &Section<'_, '_>) {
        let web = text!("is only for etcd, url and git over HTTPS", "只用于 etcd、url 和经 HTTPS 的 git");
        let ssh = text!("is only for git over SSH", "只用于经 SSH 的 git");
        let of_web = ["user", "password_file", "ca", "certificate", "key"].map(|key| (key, Self::Web, &web));
        let of_ssh = ["deploy_key", "known_hosts"].map(|key| (key, Self::Ssh, &ssh));
        for (key, way, what) in of_web.into_iter().chain(of_ssh) {
            if let (true, Some(At { at, .. })) = (way != self, section.text(key)) {
                section.problem(at, "bad-source", key, what.clone(), "");
            }
        }
    }
}

fn is_web(text: &str) -> bool {
    text.starts_with("https://") || text.starts_with("http://")
}

/// Reads `ssh://user@host:port/path` and `user@host:path`.
fn ssh(text: &str) -> Option<url::Url> {
    url::parse(text).ok().filter(|url| url.scheme == Scheme::Ssh && url.host().is_some_and(|host| !host.is_empty()))
}

pub(super) fn repository(section: &Section<'_, '_>, At { value, at }: At<String>) -> Option<Repository> {
    if is_web(&value) {
        return address(section, "git", At { value, at }).map(|url| Repository::Remote(Remote::Https(url)));
    }
    if let Some(url) = ssh(&value) {
        return behind_ssh(section, &url, at).map(|ssh| Repository::Remote(Remote::Ssh(ssh)));
    }
    let repository = PathBuf::from(value);
    if !repository.is_absolute() {
        section.problem(
            at,
            "bad-path",
            "git",
            text!(
                "must be the absolute path of a repository on this host, or an https or SSH address",
                "必须是这台主机上一个仓库的绝对路径，或者 https 或 SSH 地址"
            ),
            text!("for example git@git.example.com:ops/rocketmq.git", "例如 git@git.example.com:ops/rocketmq.git"),
        );
    }
    Some(Repository::Here(repository))
}

fn behind_ssh(section: &Section<'_, '_>, url: &url::Url, at: usize) -> Option<SshRepository> {
    if url.password().is_some() {
        // The address contains the password, so it must not be shown.
        let (what, fix) = (text!("contains a password", "其中有密码"), text!("use deploy_key", "请改用 deploy_key"));
        section.problem(at, "bad-source", "git", what, fix);
    }
    if !section.has("deploy_key") {
        let fix: Text = text!(
            "create one with `ssh-keygen -t ed25519 -N '' -f /etc/rocketmq-agent/deploy.key`",
            "用 `ssh-keygen -t ed25519 -N '' -f /etc/rocketmq-agent/deploy.key` 生成一个"
        );
        section.missing("deploy_key", fix);
    }
    let on_server = url::expand_path::for_shell(url.path.clone());
    Some(SshRepository {
        user: url.user().unwrap_or(USER).to_owned(),
        host: url.host()?.trim_matches(['[', ']']).to_owned(),
        port: url.port.unwrap_or(SSH_PORT),
        path: on_server.to_string(),
        deploy_key: path(section, "deploy_key")?,
        known_hosts: path(section, "known_hosts").unwrap_or_else(|| KNOWN_HOSTS.into()),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::config::settings::{Place, Settings};

    fn read(text: &str) -> Result<Repository, String> {
        let settings = Settings::parse(Default::default(), &format!("[sync.follow]\n{text}"));
        let settings = settings.map_err(|problems| problems.iter().map(|it| format!("{it}\n")).collect::<String>())?;
        match settings.sync.follow.unwrap().place {
            Place::Git { repository, path, .. } if path == "cluster.toml" => Ok(repository),
            other => Err(format!("{other:?}")),
        }
    }

    #[test]
    fn each_way_to_write_an_address_is_understood() {
        for (written, shown) in [
            ("git@git.example.com:ops/rocketmq.git", "ssh://git@git.example.com/ops/rocketmq.git"),
            ("git.example.com:ops/rocketmq.git", "ssh://git@git.example.com/ops/rocketmq.git"),
            ("ssh://ann@git.example.com:2222/ops/rocketmq.git", "ssh://ann@git.example.com:2222/ops/rocketmq.git"),
            ("ssh://git@[fd00::1]/~/rocketmq.git", "ssh://git@[fd00::1]/~/rocketmq.git"),
        ] {
            let repository = read(&format!("git = \"{written}\"\ndeploy_key = \"/k\"")).unwrap();
            let Repository::Remote(Remote::Ssh(ssh)) = repository else { unreachable!("{repository:?}") };
            assert_eq!((ssh.to_string().as_str(), ssh.known_hosts.to_str()), (shown, Some(KNOWN_HOSTS)), "{written}");
        }
        let https = read("git = \"https://git.example.com/a.git\"\nuser = \"u\"\npassword_file = \"/p\"").unwrap();
        assert!(matches!(https, Repository::Remote(Remote::Https(_))));
        assert_eq!(read("git = \"/srv/a:b.git\"").unwrap(), Repository::Here("/srv/a:b.git".into()));
    }

    #[test]
    fn what_does_not_fit_the_way_is_named() {
        for (text, words) in [
            ("git = \"git@a:b\"", "sync.follow.deploy_key: is missing; create one with `ssh-keygen"),
            (
                "git = \"git@a:b\"\ndeploy_key = \"/k\"\nuser = \"u\"",
                "sync.follow.user: is only for etcd, url and git over",
            ),
            ("git = \"https://a/b\"\ndeploy_key = \"/k\"", "sync.follow.deploy_key: is only for git over SSH"),
            ("git = \"/a/b\"\nknown_hosts = \"/k\"", "sync.follow.known_hosts: is only for git over SSH"),
            ("git = \"git://a/b\"", "sync.follow.git: must be the absolute path of a repository on this host, or"),
            ("git = \"http://a/b\"", "without TLS"),
            (
                "git = \"ssh://git:s3cret@a/b\"\ndeploy_key = \"/k\"",
                "sync.follow.git: contains a password; use deploy_key",
            ),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.contains(words) && !error.contains("s3cret"), "{text}: {error}");
        }
    }
}
