//! `[sync.source]`: where the document of the cluster lies, if the hosts do not decide on it themselves.

mod git;

pub use git::{Remote, Repository};

use super::{key, path};
use git::Way;
use reqwest::Url;
use rocketmq_agent_domain::{
    cluster_file::{
        AnyText, At, Section,
        shape::{Key, Kind},
    },
    language::Text,
    vocabulary::Span,
};
use std::{net::IpAddr, path::PathBuf, time::Duration};

const POLL: Span = Span(Duration::from_secs(30));
const LONGEST_POLL: Duration = Duration::from_secs(3600);
/// The default place of the document in etcd, and in a Git repository.
const ETCD_KEY: &str = "/rocketmq-agent/document";
const GIT_PATH: &str = "document";
/// The default path of a plain cluster file.
const PLAIN_PATH: &str = "cluster.toml";

/// Where the document lies, and how to reach it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DocumentSource {
    pub place: Place,
    /// The pause between two looks at the document.
    pub poll: Duration,
    /// How this host logs in there.
    pub login: Option<Login>,
    /// The only trusted certificate authorities, PEM. Default: those of the host.
    pub ca: Option<PathBuf>,
    /// This host's own certificate and its key, PEM.
    pub certificate: Option<(PathBuf, PathBuf)>,
}

/// The kind of place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Place {
    /// A key in etcd, version 3.
    Etcd {
        /// The etcd members. Any of them will do.
        members: Vec<Url>,
        key: String,
    },
    Url(Url),
    Git {
        repository: Repository,
        /// The branch. Default: the one that `HEAD` names.
        branch: Option<String>,
        /// The path of the document in the repository.
        path: String,
    },
}

/// A user and the file with the password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Login {
    pub user: String,
    /// The file has one line. Nobody else may read it.
    pub password_file: PathBuf,
}

pub(super) const KEYS: &[Key] = &[
    key("etcd", Kind::Texts),
    key("url", Kind::Text),
    key("git", Kind::Text),
    key("document", Kind::Text),
    key("branch", Kind::Text),
    key("poll", Kind::Text),
    key("user", Kind::Text),
    key("password_file", Kind::Text),
    key("ca", Kind::Text),
    key("certificate", Kind::Text),
    key("key", Kind::Text),
    key("deploy_key", Kind::Text),
    key("known_hosts", Kind::Text),
];

impl DocumentSource {
    /// Reads `[sync.follow]`, which names a plain cluster file.
    pub(super) fn read_plain(section: &Section<'_, '_>, has_source: bool) -> Option<Self> {
        let wrong = |what: Text, fix: Text| section.problem(section.at, "bad-source", "url", what, fix);
        if has_source {
            wrong(
                text!(
                    "cannot be used with [sync.source], which has the document itself",
                    "不能与 [sync.source] 一起使用，那里就是文档本身"
                ),
                text!("remove one of them", "去掉其中之一"),
            );
        }
        let mut plain = Self::read(section)?;
        match &mut plain.place {
            Place::Etcd { .. } => wrong(text!("set url or git", "写上 url 或 git"), Text::default()),
            Place::Git { path, .. } if !section.has("document") => PLAIN_PATH.clone_into(path),
            _ => {}
        }
        Some(plain)
    }

    pub(super) fn read(section: &Section<'_, '_>) -> Option<Self> {
        Way::of(section).judge(section);
        if let (false, Some(At { at, .. })) = (section.has("git"), section.text("branch")) {
            section.problem(at, "bad-source", "branch", text!("is only for git", "只用于 git"), "");
        }
        let poll = section.parsed("poll", "bad-duration");
        let poll = poll.map_or(POLL.0, |At { value: Span(poll), at }| {
            if poll.is_zero() || poll > LONGEST_POLL {
                section.problem(
                    at,
                    "out-of-range",
                    "poll",
                    text!("must be a time from 1s to 1h", "必须是 1s 到 1h 的时间"),
                    "",
                );
            }
            poll
        });
        for (one, other, fix) in [
            ("user", "password_file", text!("set user and password_file together", "user 和 password_file 要一起写")),
            ("certificate", "key", text!("set certificate and key together", "certificate 和 key 要一起写")),
        ] {
            match (section.has(one), section.has(other)) {
                (true, false) => section.missing(other, fix),
                (false, true) => section.missing(one, fix),
                _ => {}
            }
        }
        let user = section.text("user").map(|user| user.value);
        Some(Self {
            place: place(section)?,
            poll,
            login: user.zip(path(section, "password_file")).map(|(user, password_file)| Login { user, password_file }),
            ca: path(section, "ca"),
            certificate: path(section, "certificate").zip(path(section, "key")),
        })
    }
}

fn place(section: &Section<'_, '_>) -> Option<Place> {
    let document = section.text("document");
    let (etcd, url, git) = (section.list::<AnyText>("etcd", "bad-source"), section.text("url"), section.text("git"));
    if ["etcd", "url", "git"].into_iter().filter(|key| section.has(key)).count() != 1 {
        section.problem(
            section.at,
            "bad-source",
            "etcd",
            text!("set exactly one of etcd, url and git", "etcd、url、git 三者必须有且只有一个"),
            "",
        );
        return None;
    }
    if let Some(At { value: members, at }) = etcd {
        if members.is_empty() {
            section.problem(at, "empty-list", "etcd", text!("must list at least one member", "至少要写一个成员"), "");
        }
        let members = members.into_iter().filter_map(|it| address(section, "etcd", it.map(|text| text.0))).collect();
        return Some(Place::Etcd { members, key: document.map_or(ETCD_KEY.to_owned(), |key| key.value) });
    }
    if let Some(url) = url {
        if let Some(At { at, .. }) = document {
            let what = text!(
                "is only for etcd and git: a url already names the document",
                "只用于 etcd 和 git：url 本身就指明了文档"
            );
            section.problem(at, "bad-source", "document", what, "");
        }
        return address(section, "url", url).map(Place::Url);
    }
    let repository = git::repository(section, git?)?;
    let branch = section.text("branch").map(|branch| branch.value);
    Some(Place::Git { repository, branch, path: document.map_or(GIT_PATH.to_owned(), |path| path.value) })
}

/// Accepts an address only if nobody on the way can forge its answers, because the agent runs what they say.
fn address(section: &Section<'_, '_>, key: &'static str, At { value, at }: At<String>) -> Option<Url> {
    // The address may contain a name and a password, so it must not be shown.
    let wrong = |what: Text, fix: Text| section.problem(at, "bad-source", key, what, fix);
    let url = match Url::parse(&value) {
        Ok(url) => url,
        Err(error) => {
            wrong(text!("cannot be read: {error}", "无法读取：{error}"), Text::default());
            return None;
        }
    };
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let stays_here = host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
    match url.scheme() {
        _ if !url.username().is_empty() || url.password().is_some() => {
            wrong(
                text!("contains a user name or password", "其中有用户名或密码"),
                text!("use user and password_file instead", "请改用 user 和 password_file"),
            );
        }
        "https" => return Some(url),
        "http" if stays_here => return Some(url),
        "http" => wrong(
            text!(
                "{url}: without TLS, anybody on the network path could change what runs here",
                "{url}：没有 TLS，网络路径上的任何人都能改变这里运行什么"
            ),
            text!("use https://", "使用 https://"),
        ),
        _ => wrong(text!("{url} is not a web address", "{url} 不是网址"), text!("use https://", "使用 https://")),
    }
    None
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::config::settings::Settings;
    use rocketmq_agent_domain::{cluster_file::problem::Problem, vocabulary::LocalNames};

    fn read(text: &str) -> Result<DocumentSource, String> {
        let settings = Settings::parse(LocalNames::default(), &format!("[sync.source]\n{text}"));
        let said = |problems: Vec<Problem>| problems.iter().map(|it| format!("{it}\n")).collect();
        settings.map(|settings| settings.sync.source.unwrap()).map_err(said)
    }

    #[test]
    fn one_line_is_enough_for_each_place() {
        let etcd = read("etcd = [\"https://e1:2379\", \"https://e2:2379\"]").unwrap();
        assert!(matches!(etcd.place, Place::Etcd { members, key } if members.len() == 2 && key == ETCD_KEY));
        assert_eq!(etcd.poll, Duration::from_secs(30));
        let url = read("url = \"https://config.example.com/orders\"").unwrap();
        assert!(matches!(url.place, Place::Url(_)));
        let git = read("git = \"/srv/config.git\"").unwrap();
        assert!(matches!(git.place, Place::Git { branch: None, path, .. } if path == "document"));
    }

    #[test]
    fn all_mistakes_are_named_at_once() {
        let text = "git = \"config\"\nurl = \"http://a/b\"\nuser = \"u\"\nkey = \"/k\"\npoll = \"0s\"";
        let error = read(text).unwrap_err();
        for words in [
            "1:1: sync.source.etcd: set exactly one of etcd, url and git",
            "sync.source.password_file: is missing; set user and password_file together",
            "sync.source.certificate: is missing; set certificate and key together",
            "6:8: sync.source.poll: must be a time from 1s to 1h",
            "4:8: sync.source.user: is only for etcd, url and git over HTTPS",
        ] {
            assert!(error.contains(words), "no {words:?} in {error}");
        }
        assert!(read("polls = \"3s\"\nurl = \"https://a\"").unwrap_err().contains("did you mean \"poll\"?"));
        assert!(read("").unwrap_err().contains("exactly one of"));
    }

    #[test]
    fn an_insecure_source_is_refused_and_its_password_is_not_shown() {
        for plain in ["http://config.example.com/a", "http://10.0.0.1/a"] {
            assert!(read(&format!("url = \"{plain}\"")).unwrap_err().contains("without TLS"), "{plain}");
        }
        for here in ["http://127.0.0.1:8080/a", "http://[::1]/a", "http://localhost/a"] {
            read(&format!("url = \"{here}\"")).unwrap();
        }
        let error = read("url = \"https://ann:s3cret@config.example.com/a\"").unwrap_err();
        assert!(error.contains("user and password_file") && !error.contains("s3cret"), "{error}");
        assert!(read("url = \"ftp://a/b\"").unwrap_err().contains("https://"));
    }
}
