//! The files that a broker in controller mode needs to start. A conversion writes and removes them. The agent also syncs
//! them to disk, which RocketMQ never does (`MixAll.string2File`, 5.1.1-5.5.0). A power loss within half a minute would
//! leave them empty.

use super::{
    checkpoint,
    commit_log::{Files, boundary},
};
use crate::{
    host::{
        accounts::Account,
        files, presence, unprivileged,
        untrusted::{self, paths},
    },
    rocketmq::remoting::Epoch,
    tasks::{self, Next, Task, table},
};
use rocketmq_agent_domain::desired::{
    Desired,
    launch::{StoreFormat, StoreIdentity},
};
use rustix::fs::OFlags;
use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, SystemTime},
};
use tokio::sync::watch;

/// The broker's identity among the controllers, and the offset at which each master began (`BrokerMetadata`,
/// `EpochFileCache`).
const FILES: [&str; 2] = [IDENTITY, EPOCHS];
const IDENTITY: &str = "brokerIdentity";
pub(super) const EPOCHS: &str = "epochFileCheckpoint";
const EPOCHS_COPY: &str = "epochFileCheckpoint.bak";
/// A converted broker builds its queues again over so many bytes at the end of its log.
const REBUILT: u64 = 1 << 20;
/// Pause between two checks.
const LOOK: Duration = Duration::from_secs(1);
/// Longest wait for a slow disk.
const LONGEST: Duration = Duration::from_secs(30);

/// The modification time of each file that is already on disk.
type Written = BTreeMap<PathBuf, SystemTime>;

/// Returns the id under which the controllers know a store. Call it as the store's account, like the next functions.
///
/// # Errors
/// The file cannot be read.
pub fn id(store: &Path) -> io::Result<Option<u64>> {
    let text = untrusted::if_there(untrusted::read(&store.join(IDENTITY), 4096))?.unwrap_or_default();
    Ok(String::from_utf8_lossy(&text).trim().split('#').nth(2).and_then(|id| id.parse().ok()))
}

/// Returns whether a broker with controllers has run on a store, or is about to.
pub fn has_epochs(store: &Path) -> Result<bool, files::FileError> {
    presence::known(&store.join(EPOCHS))
}

/// Returns the epochs that a broker would read from a store. It falls back on the copy of a torn file.
///
/// # Errors
/// A file cannot be read.
pub fn epochs(store: &Path) -> io::Result<Vec<Epoch>> {
    match read_epochs(&store.join(EPOCHS))? {
        Some(epochs) => Ok(epochs),
        None => read_epochs(&store.join(EPOCHS_COPY)).map(Option::unwrap_or_default),
    }
}

fn read_epochs(file: &Path) -> io::Result<Option<Vec<Epoch>>> {
    let text = untrusted::if_there(untrusted::read(file, 1 << 20))?.unwrap_or_default();
    Ok(parse_epochs(&String::from_utf8_lossy(&text)))
}

/// Removes the id, so that the broker joins its group as a new member.
///
/// # Errors
/// A file cannot be removed.
pub fn forget_id(store: &Path) -> io::Result<()> {
    remove(store, &[IDENTITY, "brokerIdentity.bak", "brokerIdentity-temp"])
}

/// Gives a store these epochs. A slave keeps its log as far as it shares an epoch with its master. Without one it never
/// replicates (`AutoSwitchHAClient.doTruncate`, 5.1.1-5.5.0).
///
/// # Errors
/// A file cannot be read or written.
pub fn set_epochs(store: &StoreIdentity, epochs: &[Epoch]) -> anyhow::Result<()> {
    let root = &store.root;
    if !has_epochs(root)? && !presence::known(&root.join("abort"))? {
        // The broker builds its queues from the confirmed offset on, and a placed one has never recorded that.
        let log = Files::open(&store.commit_log)?;
        let near_end = log.end()?.saturating_sub(REBUILT).max(log.min().unwrap_or_default());
        checkpoint::confirm(root, boundary(&log, near_end)?)?;
    }
    write_epochs(root, epochs)
}

/// Puts epoch 0 before a store's epochs, if they may cease to cover its log. A master that starts again in its epoch moves
/// that epoch's start to the end of its log, and can send no byte without an epoch, not even to an empty slave.
///
/// # Errors
/// A file cannot be read or written.
pub(super) fn cover_log(store: &Path, commit_log: &Path) -> anyhow::Result<()> {
    let epochs = read_epochs(&store.join(EPOCHS))?.unwrap_or_default();
    let Some(first) = epochs.first().filter(|it| it.epoch > 0) else { return Ok(()) };
    if Files::open(commit_log)?.min().is_some_and(|min| epochs.len() == 1 || first.start_offset > min) {
        write_epochs(store, &[&[Epoch::default()], &epochs[..]].concat())?;
    }
    Ok(())
}

/// Returns `None` for a torn file, whose copy RocketMQ reads instead.
fn parse_epochs(text: &str) -> Option<Vec<Epoch>> {
    let epoch = |line: &str| {
        let (epoch, start) = line.split_once('-')?;
        Some(Epoch { epoch: epoch.parse().ok()?, start_offset: start.parse().ok()? })
    };
    let epochs: Vec<Epoch> = text.strip_suffix('\n')?.lines().skip(2).map(epoch).collect::<Option<_>>()?;
    (text.lines().next()?.parse() == Ok(epochs.len())).then_some(epochs)
}

fn write_epochs(root: &Path, epochs: &[Epoch]) -> anyhow::Result<()> {
    // The second line is a checksum, and 0 stands for none (`CheckpointFile.read`).
    let lines: String = epochs.iter().map(|it| format!("{}-{}\n", it.epoch, it.start_offset)).collect();
    remove(root, &[EPOCHS_COPY])?;
    Ok(files::write_file(&root.join(EPOCHS), format!("{}\n0\n{lines}", epochs.len()).as_bytes(), 0o640, None)?)
}

/// Makes a member's store that of a master or a slave. Its queues may end at the confirmed offset, and only a recovery
/// from an unclean end builds the rest.
///
/// # Errors
/// A file cannot be written or removed.
pub fn leave(store: &Path) -> io::Result<()> {
    if !FILES.iter().any(|name| presence::of(&store.join(name)).may_be_present()) {
        return Ok(());
    }
    untrusted::open_or_make(&store.join("abort"), OFlags::WRONLY, 0o640)?.sync_all()?;
    forget_id(store)?;
    remove(store, &["epochFileCheckpoint.bak", EPOCHS])
}

fn remove(store: &Path, names: &[&str]) -> io::Result<()> {
    let mut has_removed = false;
    for name in names {
        has_removed |= untrusted::if_there(fs::remove_file(store.join(name)))?.is_some();
    }
    if has_removed { paths::open(store)?.sync_all() } else { Ok(()) }
}

/// Starts to sync these files of all brokers on this host, for as long as the agent runs.
pub fn spawn(desired: watch::Receiver<Arc<Desired>>, account: Option<Account>) {
    tasks::spawn(table::EPOCH_FILES, EpochFiles { desired, account, written: Written::new() });
}

struct EpochFiles {
    desired: watch::Receiver<Arc<Desired>>,
    account: Option<Account>,
    written: Written,
}

impl Task for EpochFiles {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let (goal, before) = (Arc::clone(&self.desired.borrow_and_update()), self.written.clone());
        let stores = goal.instances.iter().filter_map(|instance| instance.launch.store.as_ref());
        let roots = Vec::from_iter(stores.filter(|it| it.format == StoreFormat::Epochs).map(|it| it.root.clone()));
        if roots.is_empty() {
            return Ok(Next::Dormant);
        }
        self.written =
            unprivileged::beside(self.account, roots.clone(), LONGEST, move || sync(&roots, before)).await??;
        Ok(Next::After(LOOK))
    }

    async fn event(&mut self) -> Option<()> {
        self.desired.changed().await.ok()
    }
}

/// Syncs the files that have changed since the last call, and their folders.
fn sync(roots: &[PathBuf], mut written: Written) -> io::Result<Written> {
    for root in roots {
        let mut is_new = false;
        for path in FILES.map(|name| root.join(name)) {
            let file = match untrusted::file(&path) {
                Ok(file) => file,
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error),
            };
            let at = file.metadata()?.modified()?;
            if written.get(&path) != Some(&at) {
                file.sync_all()?;
                written.insert(path, at);
                is_new = true;
            }
        }
        if is_new {
            paths::open(root)?.sync_all()?;
        }
    }
    Ok(written)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn epoch_0_goes_before_epochs_that_may_not_cover_the_log() {
        let root = tempfile::tempdir().unwrap();
        let (root, log) = (root.path(), root.path().join("commitlog"));
        fs::create_dir(&log).unwrap();
        fs::write(log.join(format!("{:020}", 0)), [1; 4096]).unwrap();
        let covered = |text: &str| {
            fs::write(root.join(EPOCHS), text).unwrap();
            cover_log(root, &log).unwrap();
            fs::read_to_string(root.join(EPOCHS)).unwrap()
        };
        assert_eq!(covered("1\n7\n1-0\n"), "2\n0\n0-0\n1-0\n");
        assert_eq!(covered("2\n7\n1-50\n2-90\n"), "3\n0\n0-0\n1-50\n2-90\n");
        for kept in ["2\n7\n1-0\n2-90\n", "1\n0\n0-0\n", "2\n7\n1-50\n", "1\n7\n1-5", ""] {
            assert_eq!(covered(kept), kept);
        }
    }

    #[test]
    fn each_file_is_synced_once_for_each_time_that_it_was_written() {
        let root = tempfile::tempdir().unwrap();
        let roots = [root.path().to_owned()];
        assert!(sync(&roots, Written::new()).unwrap().is_empty(), "there is none yet");
        std::fs::write(root.path().join("brokerIdentity"), "C#broker-a#1").unwrap();
        let first = sync(&roots, Written::new()).unwrap();
        assert_eq!((first.len(), sync(&roots, first.clone()).unwrap()), (1, first.clone()));
        std::fs::write(root.path().join("epochFileCheckpoint"), "1\n0\n1-0\n").unwrap();
        assert_eq!(sync(&roots, first).unwrap().len(), 2);
    }
}
