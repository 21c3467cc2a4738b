//! Moves the content of a store into a folder inside it, so that the broker starts with an empty store. Nothing is
//! deleted or copied to another disk.

use crate::host::untrusted::paths;
use rocketmq_agent_domain::desired::launch::{Launch, StoreIdentity};
use std::{
    fs, io,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

/// RocketMQ's own lock stays in place, and so do folders with earlier content.
const STAYS: [&str; 2] = ["lock", "set-aside"];

/// Returns the broker's own folder that log files can be moved into: the one around the log, or else the store.
///
/// # Errors
/// It has none on the log's mount.
pub fn beside_log(launch: &Launch, store: &StoreIdentity) -> io::Result<PathBuf> {
    if !launch.written.contains(&store.commit_log) {
        return Ok(store.commit_log.with_file_name(""));
    }
    match launch.binds.is_empty() && fs::metadata(&store.root)?.dev() == fs::metadata(&store.commit_log)?.dev() {
        true => Ok(store.root.clone()),
        false => Err(io::Error::other(text!(
            "the broker has no folder beside {}: stop it, and move the files there and in its store aside by hand",
            "broker 在 {} 旁边没有自己的目录：请停止它，再手动把那里和存储中的文件移到一边",
            store.commit_log.display()
        ))),
    }
}

/// Moves the store's content, each part within its disk. Call it as the store's account while nothing runs on the store.
/// After an interruption, call it again to finish.
///
/// # Errors
/// A file or folder cannot be moved.
pub fn set_aside(store: &StoreIdentity, beside_log: &Path, folder: &str) -> io::Result<()> {
    set_aside_in(&store.root, store.root.join(folder))?;
    // The log goes last, as within one folder.
    match () {
        () if store.commit_log.starts_with(&store.root) => Ok(()),
        () if beside_log == store.root => set_aside_in(&store.commit_log, store.root.join(folder).join("commitlog")),
        () => set_aside_in(beside_log, beside_log.join(folder)),
    }
}

fn set_aside_in(store: &Path, aside: PathBuf) -> io::Result<()> {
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
    fn the_neighbours_of_an_exact_commit_log_stay() {
        let disk = tempfile::tempdir().unwrap();
        let mut launch = crate::store::copies::launch_for_tests(disk.path());
        let store = StoreIdentity { commit_log: disk.path().join("log"), ..launch.store.clone().unwrap() };
        launch.written = vec![store.root.clone(), store.commit_log.clone()];
        ["store/config", "log/0", "neighbour"].iter().for_each(|it| fs::create_dir_all(disk.path().join(it)).unwrap());
        set_aside(&store, &beside_log(&launch, &store).unwrap(), "set-aside-1").unwrap();
        assert!(["store/set-aside-1/commitlog/0", "log", "neighbour"].iter().all(|it| disk.path().join(it).exists()));
    }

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
            set_aside_in(store.path(), store.path().join("set-aside-2")).unwrap();
            assert_eq!(names(""), ["lock", "set-aside-1", "set-aside-2"]);
            assert_eq!(names("set-aside-2"), ["commitlog", "config", "consumequeue"]);
        }
    }
}
