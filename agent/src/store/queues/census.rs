//! Counts the queues of a store for `rocketmq_agent_domain::admission::census`.

use super::{FOLDER, Queue, ids, topics};
use crate::store::{commit_log::LogError, notes::Note};
use rocketmq_agent_domain::{
    admission::{
        census::{Census, Origins, Queues},
        queues::Entry,
    },
    desired::launch::Launch,
    vocabulary::Timestamp,
};
use std::{
    collections::BTreeSet,
    fs,
    hash::{DefaultHasher, Hash, Hasher},
    path::Path,
    time::SystemTime,
};

pub fn note(launch: &Launch) -> Note<Census> {
    Note::new(&launch.directory, "census")
}

fn modified(path: &Path) -> Result<SystemTime, LogError> {
    fs::symlink_metadata(path).and_then(|it| it.modified()).map_err(|error| LogError::read(path, error))
}

/// Returns when the last broker started on a store. Each start writes the lock before the broker answers
/// (`DefaultMessageStore.start`, 4.7.0-5.5.0).
///
/// # Errors
/// A file or folder cannot be read, as in the next functions.
pub fn process(store: &Path) -> Result<Timestamp, LogError> {
    modified(&store.join("lock")).map(Timestamp::from)
}

/// Returns a number that changes when a queue comes or goes.
pub fn fingerprint(store: &Path) -> Result<u64, LogError> {
    let mut hasher = DefaultHasher::new();
    super::stamp(store).hash(&mut hasher);
    for topic in topics(store)? {
        modified(&store.join(FOLDER).join(topic))?.hash(&mut hasher);
    }
    Ok(hasher.finish())
}

/// Returns the queues of each topic that has some.
pub fn counts(store: &Path) -> Result<Queues, LogError> {
    let all = topics(store)?.into_iter().map(|topic| ids(store, &topic).map(|ids| (topic, BTreeSet::from_iter(ids))));
    all.filter(|it| !matches!(it, Ok((_, ids)) if ids.is_empty())).collect()
}

/// Leaves out a queue without entries. A power loss can take them all and keep the folder.
pub fn origins(store: &Path, topic: &str) -> Result<Origins, LogError> {
    let mut origins = Origins::new();
    for id in ids(store, topic)? {
        let first = Queue::open(store, topic, id)?.entry(0)?;
        if first != Entry::Blank {
            origins.insert(id, first.message().map_or(0, |place| place.start));
        }
    }
    Ok(origins)
}

/// Returns where the last message ends that has a queue.
pub fn reach(store: &Path) -> Result<u64, LogError> {
    let mut reach = 0;
    for (topic, ids) in counts(store)? {
        for id in ids {
            let mut queue = Queue::open(store, &topic, id)?;
            let last = queue.offset_at(queue.start(), u64::MAX)?.saturating_sub(1);
            reach = reach.max(queue.entry(last)?.message().map_or(0, |place| place.end));
        }
    }
    Ok(reach)
}
