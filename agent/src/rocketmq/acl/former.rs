//! The keys that this host's brokers had before their files changed. A broker enforces its key until its restart, and the
//! agent must fence and drain it for that restart. A store keeps its users for good, so the keys do not expire.

use super::of_instance;
use crate::{
    host::{
        files::{self, FileError},
        untrusted,
    },
    rocketmq::remoting::Credential,
};
use rocketmq_agent_domain::desired::Desired;
use std::{
    io::Read,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

/// The file in the base folder: a JSON list of names with their keys, the newest first.
pub const FILE: &str = "former-keys.json";
const KEPT: usize = 4;

/// Returns the credentials in a base folder. A file that another account could have written has none.
pub(super) fn read(base: &Path) -> Vec<Credential> {
    let is_own = |file: &std::fs::File| file.metadata().is_ok_and(|it| it.uid() == rustix::process::geteuid().as_raw());
    let file = untrusted::file(&base.join(FILE)).ok().filter(is_own);
    let all: Option<Vec<(String, String)>> = file.and_then(|file| serde_json::from_reader(file.take(1 << 16)).ok());
    all.into_iter().flatten().map(|(name, key)| Credential::new(name, key)).collect()
}

pub(super) fn base(desired: &Desired) -> PathBuf {
    desired.distributions.with_file_name("")
}

/// Keeps the credential of the broker that a file belongs to, unless the file gets the same one again.
///
/// # Errors
/// It cannot be written.
pub fn keep(desired: &Desired, file: &Path, next: Option<&Credential>) -> Result<(), FileError> {
    let broker = desired.instances.iter().find(|it| it.broker.is_some() && file.starts_with(&it.launch.directory));
    let former = broker.and_then(|it| of_instance(&it.launch.directory)).filter(|it| Some(it) != next);
    former.map_or(Ok(()), |former| add(&base(desired), former))
}

fn add(base: &Path, newest: Credential) -> Result<(), FileError> {
    let mut all = read(base);
    if all.first() == Some(&newest) {
        return Ok(());
    }
    all.retain(|it| *it != newest);
    all.insert(0, newest);
    let pairs = Vec::from_iter(all.iter().take(KEPT).map(|it| [it.access_key(), it.secret_key()]));
    files::write_file(&base.join(FILE), serde_json::json!(pairs).to_string().as_bytes(), 0o600, None)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_last_four_keys_are_kept_for_the_agent_alone() {
        let base = tempfile::tempdir().unwrap();
        for key in ["1", "2", "3", "4", "2", "5"] {
            add(base.path(), Credential::new("admin", key)).unwrap();
        }
        assert_eq!(read(base.path()), ["5", "2", "4", "3"].map(|key| Credential::new("admin", key)));
        assert_eq!(base.path().join(FILE).metadata().unwrap().mode() & 0o777, 0o600);
    }
}
