//! Tells a broker's data from any other folder. The cluster file may name any path, and `watch` takes it from a broker.

use crate::host::untrusted;
use rustix::fd::OwnedFd;
use std::{io, path::Path};

/// Opens a store or the folder of a commit log, so that its owner can change.
///
/// # Errors
/// It is neither, or a user other than root could have made a link on its way.
pub fn open_data(path: &Path) -> io::Result<OwnedFd> {
    let folder = untrusted::folder_over_roots_links(path)?;
    if is_store(&folder) || is_commit_log(&untrusted::names(&folder)?) {
        return Ok(folder);
    }
    Err(io::Error::other(text!("it holds neither a store nor a commit log", "其中既不是存储，也不是 commit log")))
}

/// Other programs have a file `lock` too. RocketMQ's contains that word (`DefaultMessageStore.start`, 4.5-5.5.0).
fn is_store(folder: &OwnedFd) -> bool {
    let lock = untrusted::at_once(folder, "lock".as_ref()).and_then(|file| untrusted::read_some(&file, 8));
    lock.is_ok_and(|text| text.trim_ascii() == b"lock")
}

/// Each file of a log is named by its offset, in 20 digits. The folder may be the top of a disk.
fn is_commit_log(names: &[String]) -> bool {
    let is_segment = |name: &String| name.len() == 20 && name.bytes().all(|it| it.is_ascii_digit());
    names.iter().any(is_segment) && names.iter().all(|name| is_segment(name) || name == "lost+found")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::{fs, os::unix::fs as unix};

    const SEGMENT: (&str, &str) = ("00000000001073741824", "");

    fn folder(files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        files.iter().for_each(|(name, text)| fs::write(folder.path().join(name), text).unwrap());
        folder
    }

    #[test]
    fn only_a_store_and_a_commit_log_count_as_a_brokers_data() {
        let counts = |files: &[_]| open_data(folder(files).path()).is_ok();
        assert!(counts(&[("lock", "lock"), ("checkpoint", "")]) && counts(&[SEGMENT]));
        assert!(!counts(&[]) && !counts(&[("lock", ""), ("status", "")]) && !counts(&[SEGMENT, ("shadow", "")]));
    }

    #[test]
    fn root_reaches_no_data_over_an_untrusted_users_link() {
        let (log, home) = (folder(&[SEGMENT]), folder(&[]));
        let link = home.path().join("commitlog");
        unix::symlink(log.path(), &link).unwrap();
        assert!(open_data(&link).is_ok());
        if crate::host::accounts::is_root() {
            unix::lchown(&link, Some(1234), None).unwrap();
            assert!(open_data(&link).unwrap_err().to_string().contains("1234"));
        }
    }
}
