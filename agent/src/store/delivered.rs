//! How far a master had delivered its messages when it stopped. Its slave's own copy is up to a minute old. After a
//! promotion it would therefore deliver the delayed messages of that minute again.

use crate::{
    host::{
        accounts::Account,
        files::{self, FileError},
        presence, unprivileged, untrusted,
    },
    rocketmq::remoting,
};
use rocketmq_agent_domain::admission::{
    offsets::{Offsets, furthest},
    rewind::{QueueForks, clamp},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

const CONSUMED: &str = "config/consumerOffset.json";
const DELAYED: &str = "config/delayOffset.json";
/// Begins with `lastReadTimeMs` in 8 bytes, big-endian (`TimerCheckpoint`, 5.0.0-5.5.0).
const TIMER: &str = "config/timercheck";
/// The longest file in bytes.
const LONGEST: u64 = 16 << 20;
/// The mode that files get from the JVM's own umask.
const MODE: u32 = 0o640;

/// The positions of all that reads from one store.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivered {
    consumed: Offsets,
    /// The next queue offset of each delay level.
    delayed: BTreeMap<u32, i64>,
    /// Timer messages are delivered up to this time, in milliseconds since 1970.
    timer: Option<i64>,
}

/// Either JSON file (4.5-5.5.0).
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Table<T> {
    offset_table: T,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    data_version: Option<serde_json::Value>,
}

impl Delivered {
    /// Reads the positions of a store. One that was not closed cleanly has none: they may be ahead of its commit log.
    ///
    /// # Errors
    /// A file cannot be read, or does not have RocketMQ's format.
    pub fn read(store: &Path, account: Option<Account>) -> Result<Self, FileError> {
        as_broker(store, account, || {
            if presence::known(&store.join("abort"))? {
                return Ok(Self::default());
            }
            let timer = bytes(&store.join(TIMER))?.first_chunk().copied().map(i64::from_be_bytes);
            let (consumed, delayed) = (table(&store.join(CONSUMED))?, table(&store.join(DELAYED))?);
            Ok(Self { consumed: consumed.offset_table, delayed: delayed.offset_table, timer })
        })
    }

    /// Moves the positions of another store forward to these. That store must have the whole commit log of this one.
    /// Otherwise it would skip delayed messages whose delivery it lacks.
    ///
    /// # Errors
    /// A file cannot be read or written. That file is then unchanged.
    pub fn carry_to(&self, store: &Path, account: Option<Account>) -> Result<(), FileError> {
        as_broker(store, account, || {
            change(&store.join(CONSUMED), |own: &mut Offsets| *own = furthest(own, &self.consumed))?;
            change(&store.join(DELAYED), |own: &mut BTreeMap<u32, i64>| {
                for (level, offset) in &self.delayed {
                    own.entry(*level).and_modify(|own| *own = *offset.max(own)).or_insert(*offset);
                }
            })?;
            let mut checkpoint = bytes(&store.join(TIMER))?;
            let (Some(own), Some(time)) = (checkpoint.first_chunk_mut(), self.timer) else { return Ok(()) };
            *own = time.max(i64::from_be_bytes(*own)).to_be_bytes();
            files::write_file(&store.join(TIMER), &checkpoint, MODE, None)
        })
    }
}

/// Returns the consumer offsets that a broker will load: those in its file, or else those in the copy beside it
/// (`ConfigManager.load`).
///
/// # Errors
/// Neither file can be read.
pub fn consumed(store: &Path, account: Option<Account>) -> Result<Offsets, FileError> {
    let read = |name: &str| table::<Offsets>(&store.join(name)).map(|table| table.offset_table);
    let own = || read(CONSUMED).ok().filter(|offsets| !offsets.is_empty());
    as_broker(store, account, || own().map_or_else(|| read(&format!("{CONSUMED}.bak")), Ok))
}

/// Returns the consumer offsets in a copy of that file.
pub(super) fn consumed_in(copy: &Path, account: Option<Account>) -> Result<Offsets, FileError> {
    as_broker(copy, account, || Ok(table::<Offsets>(copy)?.offset_table))
}

/// Moves a stopped broker's consumer offsets back to where their queues stood at a fork.
///
/// # Errors
/// The file cannot be read or written. It is then unchanged.
pub fn move_back(store: &Path, account: Option<Account>, forks: &QueueForks) -> Result<(), FileError> {
    as_broker(store, account, || change(&store.join(CONSUMED), |own: &mut Offsets| clamp(own, forks)))
}

/// Gives a stopped broker its master's consumer offsets in these topics. Its own belong to queues that it gives up.
///
/// # Errors
/// The file cannot be read or written. It is then unchanged.
pub fn replace(
    store: &Path,
    account: Option<Account>,
    topics: &BTreeSet<&str>,
    master: &Offsets,
) -> Result<(), FileError> {
    let is_meant = |entry: &str| entry.split_once('@').is_some_and(|(topic, _)| topics.contains(topic));
    let edit = |own: &mut Offsets| {
        own.retain(|entry, _| !is_meant(entry));
        own.extend(master.clone().into_iter().filter(|(entry, _)| is_meant(entry)));
    };
    as_broker(store, account, || change(&store.join(CONSUMED), edit))
}

pub(super) fn as_broker<T: Send>(
    store: &Path,
    account: Option<Account>,
    work: impl FnOnce() -> Result<T, FileError> + Send,
) -> Result<T, FileError> {
    unprivileged::run(account, work).map_err(files::failed(files::Doing::Read, store))?
}

/// Returns the content of a file; nothing if it is missing.
pub(super) fn bytes(path: &Path) -> Result<Vec<u8>, FileError> {
    let read = untrusted::if_there(untrusted::read(path, LONGEST));
    Ok(read.map_err(files::failed(files::Doing::Read, path))?.unwrap_or_default())
}

fn table<T: DeserializeOwned + Default>(path: &Path) -> Result<Table<T>, FileError> {
    match &bytes(path)?[..] {
        [] => Ok(Table::default()),
        text => remoting::from_json(text).map_err(|error| files::failed(files::Doing::Read, path)(error.into())),
    }
}

fn change<T>(path: &Path, edit: impl FnOnce(&mut T)) -> Result<(), FileError>
where
    T: DeserializeOwned + Serialize + Default + Clone + PartialEq,
{
    let mut table: Table<T> = table(path)?;
    let before = table.offset_table.clone();
    edit(&mut table.offset_table);
    if table.offset_table == before {
        return Ok(());
    }
    let text = serde_json::to_vec(&table).map_err(|error| files::failed(files::Doing::Write, path)(error.into()))?;
    files::write_file(path, &text, MODE, None)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;
    use tempfile::TempDir;

    fn store(offsets: &str, timer: i64) -> TempDir {
        let store = tempfile::tempdir().unwrap();
        fs::create_dir(store.path().join("config")).unwrap();
        fs::write(store.path().join(CONSUMED), format!(r#"{{"offsetTable":{{"T@G":{offsets}}}}}"#)).unwrap();
        fs::write(store.path().join(DELAYED), format!(r#"{{"offsetTable":{offsets}}}"#)).unwrap();
        fs::write(store.path().join(TIMER), [timer.to_be_bytes(); 2].concat()).unwrap();
        store
    }

    fn read(store: &TempDir) -> Delivered {
        Delivered::read(store.path(), None).unwrap()
    }

    #[test]
    fn positions_only_move_forward_and_the_rest_of_the_checkpoint_stays() {
        let (master, slave) = (store("{1:9,2:3,3:1}", 70), store("{1:5,2:4}", 60));
        read(&master).carry_to(slave.path(), None).unwrap();
        assert_eq!(read(&slave), read(&store("{1:9,2:4,3:1}", 70)));
        assert!(fs::read(slave.path().join(TIMER)).unwrap().ends_with(&60_i64.to_be_bytes()));
    }

    #[test]
    fn a_store_that_was_not_closed_cleanly_moves_nothing() {
        let master = store("{1:9}", 70);
        fs::write(master.path().join("abort"), "").unwrap();
        assert_eq!(read(&master), Delivered::default());
    }
}
