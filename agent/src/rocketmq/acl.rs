//! Reads the secret key of `[acl]` and builds a [`Credential`] from it. The key file is read each time the key is
//! needed, so a new key takes effect at once.

use super::remoting::{Client, Credential};
use crate::host::files;
use rocketmq_agent_domain::{
    desired::{Desired, tls_addresses},
    placement::Placement,
    rocketmq::{
        acl::{Acl, INNER, PLAIN_ACL, SECRET_KEY, is_secret_key},
        properties,
    },
    topology::Topology,
};
use std::{
    env,
    fs::File,
    io::{self, Read},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::Duration,
};

/// The name of the systemd credential: `LoadCredential=acl.key:…` (systemd.exec(5)).
const CREDENTIAL: &str = "acl.key";
/// Longest key file in bytes. It holds one line.
const LONGEST: u64 = 4096;

/// Why there is no key. No error contains any of the file's content.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    #[error("{}", text!("cannot read {path}", "无法读取 {path}", path = path.display()))]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// Accounts other than the owner can use it.
    #[error("{}", text!("{path} has mode {mode:o}, so other users can use it: change the mode to 0600", "{path} 的权限是 {mode:o}：属主以外的人也能使用它；改为 0600", path = path.display()))]
    Open {
        path: PathBuf,
        /// Its permission bits, such as 0o644.
        mode: u32,
    },
    /// It belongs to an account that is neither root nor this process's own.
    #[error("{}", text!("{path} belongs to user id {owner}, who can change it", "{path} 属于用户 id {owner}，此人可以改动它", path = path.display()))]
    Foreign {
        path: PathBuf,
        /// The owner's user id.
        owner: u32,
    },
    /// The file's content is not a valid key.
    #[error("{}", text!("{_0} holds no secret key: it must be one line of 8 to 128 letters, digits and \"._~+/=-\"", "{_0} 中没有 secretKey：应为一行 8 到 128 个字母、数字和 \"._~+/=-\"", _0 = _0.display()))]
    NoKey(PathBuf),
}

/// Reads the key and returns the credential.
///
/// # Errors
/// The key is missing or invalid, or other accounts can read or change its file.
pub fn credential(acl: &Acl) -> Result<Credential, KeyError> {
    let given = env::var_os("CREDENTIALS_DIRECTORY").map(|folder| Path::new(&folder).join(CREDENTIAL));
    let path = given.filter(|path| path.exists()).unwrap_or_else(|| acl.key_file.clone());
    let key = read_key(&path)?;
    Ok(Credential::new(acl.access_key.to_string(), key))
}

/// Makes a client talk to the brokers as the cluster file says now: signed if `[acl]` is set, and over TLS where
/// that is required. A client that is kept needs this before each round. If the key cannot be read, requests are not signed:
/// the reconcile loop reports the reason.
pub fn renew(client: &Client, desired: &Desired) {
    client.sign_as(desired.acl.as_ref().and_then(|acl| credential(acl).ok()));
    client.speak_tls_to(desired.over_tls.clone());
}

/// Returns the credential from the configuration files of a broker, below its instance's folder. Processes that run as
/// RocketMQ's account use it, because they cannot read the key file. None without `[acl]`.
pub fn of_instance(folder: &Path) -> Option<Credential> {
    #[derive(serde::Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Inner {
        access_key: String,
        secret_key: String,
    }
    let conf = folder.join("conf");
    let inner = properties::parse(&files::read(&conf.join("broker.conf")).ok()??).remove(INNER);
    if let Some(Inner { access_key, secret_key }) = inner.and_then(|inner| serde_json::from_str(&inner).ok()) {
        return Some(Credential::new(access_key, secret_key));
    }
    // The format that Acl::plain_acl writes.
    let text = String::from_utf8(files::read(&conf.join(PLAIN_ACL)).ok()??).ok()?;
    let value = |key| text.lines().find_map(|line| line.trim_start_matches(['-', ' ']).strip_prefix(key));
    let value = |key| value(key)?.strip_prefix(": \"")?.strip_suffix('"');
    Some(Credential::new(value("accessKey")?, value("secretKey")?))
}

/// Returns a client for a command. It signs requests if `[acl]` is set, and speaks TLS to addresses that require it.
///
/// # Errors
/// See [`credential`]. A command must report the error itself; nothing else would.
pub fn client(topology: &Topology, placement: &Placement, connect_timeout: Duration) -> Result<Client, KeyError> {
    let client = Client::new(connect_timeout);
    client.sign_as(topology.acl.as_ref().map(credential).transpose()?);
    client.speak_tls_to(tls_addresses(topology, placement));
    Ok(client)
}

/// Reads a secret key.
///
/// # Errors
/// The key is missing or invalid, or other accounts can read or change its file.
pub fn read_key(path: &Path) -> Result<String, KeyError> {
    let failed = |source| KeyError::File { path: path.to_owned(), source };
    let file = File::open(path).map_err(failed)?;
    let found = file.metadata().map_err(failed)?;
    if let Some(mode) = files::open_to_others(path, &found) {
        return Err(KeyError::Open { path: path.to_owned(), mode });
    }
    if found.uid() != 0 && found.uid() != rustix::process::geteuid().as_raw() {
        return Err(KeyError::Foreign { path: path.to_owned(), owner: found.uid() });
    }
    let mut text = String::new();
    file.take(LONGEST).read_to_string(&mut text).map_err(failed)?;
    let key = text.trim();
    if is_secret_key(key) { Ok(key.to_owned()) } else { Err(KeyError::NoKey(path.to_owned())) }
}

/// Returns a rendered text with the key filled in.
pub fn filled(text: &str, credential: &Credential) -> String {
    text.replace(SECRET_KEY, credential.secret_key())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::rocketmq::{acl::Generation, properties};
    use std::{fs, os::unix::fs::PermissionsExt};

    #[test]
    fn a_key_is_taken_from_a_file_that_nobody_else_can_read_and_never_shown() {
        let folder = tempfile::tempdir().unwrap();
        let acl = Acl {
            access_key: "rocketmq-admin".parse().unwrap(),
            key_file: folder.path().join("acl.key"),
            generation: Generation::Two,
        };
        assert!(matches!(credential(&acl), Err(KeyError::File { .. })));
        for (text, mode, taken) in
            [("not a key\n", 0o600, false), ("0123456789abcdef\n", 0o640, false), ("0123456789abcdef\n", 0o600, true)]
        {
            fs::write(&acl.key_file, text).unwrap();
            fs::set_permissions(&acl.key_file, fs::Permissions::from_mode(mode)).unwrap();
            match credential(&acl) {
                Ok(found) => {
                    assert!(taken);
                    assert_eq!(filled("secretKey: ${acl.secret_key}\n", &found), "secretKey: 0123456789abcdef\n");
                }
                Err(error) => assert!(!taken && !error.to_string().contains(text.trim()), "{error}"),
            }
        }
    }

    #[test]
    fn the_credential_of_a_broker_is_what_was_rendered_for_it() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("conf")).unwrap();
        let write = |name: &str, text: &str| fs::write(folder.path().join("conf").join(name), text).unwrap();
        let wanted = Credential::new("rocketmq-admin", "MDEyMzQ1Njc4OWFiY2RlZg==");
        let acl =
            |generation| Acl { access_key: "rocketmq-admin".parse().unwrap(), key_file: PathBuf::new(), generation };
        write("broker.conf", "brokerName=broker-a\n");
        assert_eq!(of_instance(folder.path()), None);
        write(
            PLAIN_ACL,
            &filled(&acl(Generation::One).plain_acl(&std::collections::BTreeSet::new()).unwrap(), &wanted),
        );
        assert_eq!(of_instance(folder.path()), Some(wanted.clone()));
        let lines: String = acl(Generation::Two).broker().iter().map(|(key, it)| properties::line(key, it)).collect();
        write("broker.conf", &filled(&lines, &wanted));
        fs::remove_file(folder.path().join("conf").join(PLAIN_ACL)).unwrap();
        assert_eq!(of_instance(folder.path()), Some(wanted));
    }
}
