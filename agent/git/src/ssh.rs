//! Git over SSH: the agent logs in with its deploy key and starts `git-upload-pack` on the server.

use crate::{GitError, Wire};
use bytes::Bytes;
use rocketmq_agent_domain::vocabulary::Line;
use russh::{
    Channel, ChannelMsg,
    client::{self, Handle, Handler, Msg},
    keys::{
        Algorithm, HashAlg, PrivateKey, PrivateKeyWithHashAlg, PublicKey, PublicKeyOrCertificate, decode_secret_key,
        known_hosts::known_host_keys_path,
    },
};
use std::{fmt, io, path::PathBuf, sync::Arc, time::Duration};
use tokio::{net::TcpStream, time::timeout};

pub const SSH_PORT: u16 = 22;
const CONNECT: Duration = Duration::from_secs(3);
/// The most that is kept of what the server's program says beside its answer, in bytes.
const LONGEST_WORDS: usize = 4096;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SshRepository {
    pub user: String,
    pub host: String,
    pub port: u16,
    /// The path on the server. It may start with `~`.
    pub path: String,
    /// The private key of this host. Nobody else may read it.
    pub deploy_key: PathBuf,
    /// The file with the server's public key, in the format of OpenSSH.
    pub known_hosts: PathBuf,
}

impl fmt::Display for SshRepository {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { user, host, port, path, .. } = self;
        let (open, close) = if host.contains(':') { ("[", "]") } else { ("", "") };
        let port = if *port == SSH_PORT { String::new() } else { format!(":{port}") };
        let slash = if path.starts_with('/') { "" } else { "/" };
        write!(f, "ssh://{user}@{open}{host}{close}{port}{slash}{path}")
    }
}

/// Why there is no SSH connection.
#[derive(Debug, thiserror::Error)]
pub enum SshError {
    #[error("{}", text!("{host}:{port} cannot be reached", "连不到 {host}:{port}"))]
    Unreachable {
        host: String,
        port: u16,
        #[source]
        source: io::Error,
    },
    #[error("{}", text!(
        "{host} has the host key {fingerprint}, which {known_hosts} does not know. If it is the right one, \
         add this line there: {line}",
        "{host} 的主机密钥是 {fingerprint}，{known_hosts} 中没有它。如果它是对的，请在那里加上这一行：{line}",
        known_hosts = known_hosts.display()
    ))]
    UnknownHost { host: String, fingerprint: String, known_hosts: PathBuf, line: String },
    #[error("{}", text!(
        "{host} shows another host key than {known_hosts} has: somebody else may be answering. If the server has a new key, \
         and it is {fingerprint}, replace the line there with: {line}",
        "{host} 的主机密钥与 {known_hosts} 中的不同：回答的可能是别人。如果服务器换了密钥，而且新的是 {fingerprint}，\
         请把那里的一行换成：{line}",
        known_hosts = known_hosts.display()
    ))]
    ChangedHost { host: String, fingerprint: String, known_hosts: PathBuf, line: String },
    #[error("{}", text!(
        "{path} cannot be used: it must be an Ed25519 key without a passphrase. Create one with \
         `ssh-keygen -t ed25519 -N '' -f FILE`",
        "无法使用 {path}：它必须是没有口令的 Ed25519 密钥。请用 `ssh-keygen -t ed25519 -N '' -f FILE` 生成一个",
        path = path.display()
    ))]
    Key { path: PathBuf },
    #[error("{}", text!(
        "{host} refuses the deploy key of user {user}. Add this public key to the repository there: {key}",
        "{host} 拒绝用户 {user} 的部署密钥。请在那里把这个公钥加到仓库：{key}"
    ))]
    Refused { host: String, user: String, key: String },
    #[error("{}", text!("the server says: {_0}", "服务器说：{_0}"))]
    Said(Line),
    #[error("{}", text!("the SSH connection failed", "SSH 连接失败"))]
    Broken(#[from] russh::Error),
}

pub struct Ssh {
    channel: Channel<Msg>,
    /// The connection lasts as long as this.
    _session: Handle<Door>,
    /// What the server's program wrote to its standard error.
    words: Vec<u8>,
}

impl Ssh {
    /// `key` is the content of the deploy key's file.
    pub async fn connect(at: &SshRepository, key: &str) -> Result<Self, GitError> {
        let key = decode_secret_key(key, None).ok().filter(|key| key.algorithm() == Algorithm::Ed25519);
        let key = key.ok_or_else(|| SshError::Key { path: at.deploy_key.clone() })?;
        let unreachable = |source| SshError::Unreachable { host: at.host.clone(), port: at.port, source };
        let stream = timeout(CONNECT, TcpStream::connect((at.host.as_str(), at.port))).await;
        let stream = stream.map_err(|late| unreachable(late.into())).and_then(|stream| stream.map_err(unreachable))?;
        Ok(Self::log_in(stream, at, key).await?)
    }

    async fn log_in(stream: TcpStream, at: &SshRepository, key: PrivateKey) -> Result<Self, SshError> {
        let mut session = client::connect_stream(Arc::default(), stream, Door(at.clone())).await?;
        let public = key.public_key().to_openssh().map_err(russh::Error::from)?;
        let key = PrivateKeyWithHashAlg::new(Arc::new(key), None);
        if !session.authenticate_publickey(&at.user, key).await?.success() {
            return Err(SshError::Refused { host: at.host.clone(), user: at.user.clone(), key: public });
        }
        let channel = session.channel_open_session().await?;
        // A server that does not accept it talks the first version.
        channel.set_env(false, "GIT_PROTOCOL", "version=2").await?;
        let path = gix::quote::single(at.path.as_str().into());
        channel.exec(true, format!("git-upload-pack {path}")).await?;
        Ok(Self { channel, _session: session, words: Vec::new() })
    }
}

impl Wire for Ssh {
    type Error = GitError;

    async fn send(&mut self, part: &[u8]) -> Result<(), GitError> {
        Ok(self.channel.data_bytes(part.to_vec()).await.map_err(SshError::from)?)
    }

    async fn receive(&mut self) -> Result<Option<Bytes>, GitError> {
        loop {
            match self.channel.wait().await {
                Some(ChannelMsg::Data { data }) => return Ok(Some(data)),
                Some(ChannelMsg::ExtendedData { data, .. }) => {
                    let room = LONGEST_WORDS - self.words.len();
                    self.words.extend_from_slice(&data[..data.len().min(room)]);
                }
                Some(ChannelMsg::Failure) => return Err(SshError::from(russh::Error::RequestDenied).into()),
                Some(ChannelMsg::Close) | None if self.words.is_empty() => return Ok(None),
                Some(ChannelMsg::Close) | None => return Err(SshError::Said(Line::excerpt_of(&self.words)).into()),
                Some(_) => {}
            }
        }
    }
}

/// Lets nobody but the known server in.
struct Door(SshRepository);

impl Handler for Door {
    type Error = SshError;

    async fn check_server_key(&mut self, shown: &PublicKeyOrCertificate) -> Result<bool, SshError> {
        let PublicKeyOrCertificate::PublicKey { key, .. } = shown else { return Ok(false) };
        judge(&self.0, key).map(|()| true)
    }
}

fn judge(at: &SshRepository, key: &PublicKey) -> Result<(), SshError> {
    let known = known_host_keys_path(&at.host, at.port, &at.known_hosts).map_err(russh::Error::from)?;
    // A server that is about to change its key has two lines.
    if known.iter().any(|(_, known)| known.key_data() == key.key_data()) {
        return Ok(());
    }
    let (host, known_hosts) = (at.host.clone(), at.known_hosts.clone());
    let name = if at.port == SSH_PORT { host.clone() } else { format!("[{host}]:{}", at.port) };
    let mut bare = key.clone();
    bare.set_comment("");
    let line = format!("{name} {}", bare.to_openssh().map_err(russh::Error::from)?.trim());
    let fingerprint = key.fingerprint(HashAlg::Sha256).to_string();
    match known.iter().find(|(_, known)| known.algorithm() == key.algorithm()) {
        Some(_) => Err(SshError::ChangedHost { host, fingerprint, known_hosts, line }),
        None => Err(SshError::UnknownHost { host, fingerprint, known_hosts, line }),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    const ONE: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMw9KEHGpVrIUB7KI0552ORloCMni5OJ73XcaAg8X5mK";
    const OTHER: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBXlFTrljhOPNgbhqv/p0HMzfthqvjacsvdO/6VC+2oD";
    const OF_OTHER_KINDS: &str = "\
git.example.com ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBI49yAwN4CMr2kSGE5JQol/YP/LrlQTctUGthr6lZ4sXspf9sbvwTQqzbp2Ubrr8YQSORZE8XAQFzJEJI8U+EMw=
git.example.com ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQCqYLity3lszAVobsxzWOeT8X79THpYPLNJ/Y4tffjgoevunwi+l2mTtko9J/S29vhPaazN3O1XbQxvB2W3MMY5Xnt5PcIfKHnjck8CjMHszicgfCXycNkim5BE9e2IBkKoEglr3wd20u2exsnxw61gnv+3FFvRCHnIE7JqD5ao2KP4S1vFTMn2HRI0V4PtCWNYZeIW2c3I34+GMmADDTPyk89gb7Qa4oNcF0PohnLiQFwUkUPRoq43JAO9N68m8bd1CakAZCPVb/ft4XO/x8M5URNqvDYdG4gsS75yKQr9L6oU1cSNousWZRDrcqCI9/2UWxu43+6VTpLIV6DgvzBH
";
    /// `ssh-keygen -H` makes such lines, and so does ssh on Debian.
    const HASHED: &str = "|1|hQFVZlknVnly+YJrEsgnwgjWHfY=|8Ph2un6z2gLA0681TgsWAmIb2FE=";

    fn judged(port: u16, known: &str) -> Result<(), SshError> {
        let folder = tempfile::tempdir().unwrap();
        let known_hosts = folder.path().join("known_hosts");
        fs::write(&known_hosts, known).unwrap();
        let (user, host, path) = ("git".into(), "git.example.com".into(), "/ops.git".into());
        let at = SshRepository { user, host, port, path, deploy_key: PathBuf::new(), known_hosts };
        judge(&at, &PublicKey::from_openssh(ONE).unwrap())
    }

    #[test]
    fn only_a_host_key_from_the_file_is_accepted() {
        judged(22, &format!("{OF_OTHER_KINDS}git.example.com {ONE}\n")).unwrap();
        judged(22, &format!("{HASHED} {ONE}\n")).unwrap();
        judged(2222, &format!("[git.example.com]:2222 {ONE} the server\n")).unwrap();
        // A server that is about to change its key has two of them.
        judged(22, &format!("git.example.com {OTHER}\ngit.example.com {ONE}\n")).unwrap();
        for known in ["", OF_OTHER_KINDS, &format!("[git.example.com]:2222 {ONE}\n"), &format!("example.com {ONE}\n")] {
            let error = judged(22, known).unwrap_err();
            assert!(matches!(&error, SshError::UnknownHost { line, .. } if *line == format!("git.example.com {ONE}")));
            assert!(error.to_string().contains("SHA256:"), "{error}");
        }
        let changed = judged(22, &format!("# servers\n{HASHED} {OTHER}\n")).unwrap_err();
        assert!(matches!(changed, SshError::ChangedHost { .. }), "{changed}");
    }
}
