//! Moves the content of a store into a folder inside it, so that the broker starts with an empty store. Nothing is
//! deleted or copied to another disk.

use crate::host::untrusted::paths;
use rocketmq_agent_domain::desired::launch::StoreIdentity;
use std::{fs, io, path::Path};

/// RocketMQ's own lock stays in place, and so do folders with earlier content.
const STAYS: [&str; 2] = ["lock", "set-aside"];

/// Moves the store's content, each part within its disk. Call it as the store's account while nothing runs on the store.
/// After an interruption, call it again to finish.
///
/// # Errors
/// A file or folder cannot be moved.
pub fn set_aside(store: &StoreIdentity, folder: &str) -> io::Result<()> {
    set_aside_in(&store.root, folder)?;
    let log = store.commit_log.parent().filter(|_| !store.commit_log.starts_with(&store.root));
    // Last, as within one folder.
    log.map_or(Ok(()), |log| set_aside_in(log, folder))
}

fn set_aside_in(store: &Path, folder: &str) -> io::Result<()> {
    let aside = store.join(folder);
    fs::create_dir_all(&aside)?;
    let mut names = paths::read_dir(store)?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<Vec<_>>>()?;
    // Move the commit log last. Queues without a commit log look like a store that has lost it (`observed::store`).
    names.sort_by_key(|name| name == "commitlog");
    for name in names.iter().filter(|name| !STAYS.iter().any(|stays| name.to_string_lossy().starts_with(stays))) {
        fs::rename(store.join(name), aside.join(name))?;
    }
    paths::open(store)?.sync_all()
}

/// Moves the index of the timers into such a folder. The broker then builds it again from its log.
///
/// # Errors
/// A file or folder cannot be moved.
pub fn set_timers_aside(store: &Path, folder: &str) -> io::Result<()> {
    fs::create_dir_all(store.join(folder).join("config"))?;
    for name in ["config/timercheck", "timerwheel", "timerlog"] {
        crate::host::untrusted::if_there(fs::rename(store.join(name), store.join(folder).join(name)))?;
    }
    paths::open(store)?.sync_all()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn all_but_the_lock_is_moved_also_by_whoever_goes_on_after_it_was_interrupted() {
        let store = tempfile::tempdir().unwrap();
        let names = |folder: &str| {
            let entries = fs::read_dir(store.path().join(folder)).unwrap();
            let mut names: Vec<String> = entries.map(|it| it.unwrap().file_name().into_string().unwrap()).collect();
            names.sort();
            names
        };
        for folder in ["set-aside-1", "set-aside-2", "commitlog", "config"] {
            fs::create_dir(store.path().join(folder)).unwrap();
        }
        fs::write(store.path().join("lock"), "").unwrap();
        // The previous attempt was interrupted after it had moved this folder.
        fs::create_dir(store.path().join("set-aside-2/consumequeue")).unwrap();
        for _ in 0..2 {
            set_aside_in(store.path(), "set-aside-2").unwrap();
            assert_eq!(names(""), ["lock", "set-aside-1", "set-aside-2"]);
            assert_eq!(names("set-aside-2"), ["commitlog", "config", "consumequeue"]);
        }
    }
}
