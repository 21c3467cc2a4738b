//! A table of topics whose date can be trusted: the one that a broker has started with, or a slave's while it lacks nothing.
//! The broker soon dates its own anew, so a copy stays until the agent has compared it with the log. Call everything here as the
//! store's account.

use crate::{
    host::{files, untrusted},
    rocketmq::{
        remoting::{self, TopicConfig},
        tables::{LONGEST, TOPICS},
    },
};
use rocketmq_agent_domain::vocabulary::Timestamp;
use serde::Deserialize;
use std::{collections::BTreeMap, fs, io, path::Path};

const COPY: &str = "config/topics.json.at-start";

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Table {
    pub data_version: Version,
    pub topic_config_table: BTreeMap<String, TopicConfig>,
}

#[derive(Debug, Deserialize)]
pub struct Version {
    /// The time of the last change. A slave's own table can have a later one and still lack topics: a new permission dates it
    /// anew, and so does the heartbeat of a new consumer group (`TopicConfigManager`, 5.5.0).
    pub timestamp: Timestamp,
}

/// Copies the file that the broker will read, unless an earlier copy still waits.
pub(super) fn keep(store: &Path) -> Result<(), files::FileError> {
    let mut texts =
        [TOPICS, "config/topics.json.bak"].into_iter().filter_map(|it| untrusted::read(&store.join(it), LONGEST).ok());
    match texts.find(|it| remoting::from_json::<Table>(it).is_ok()) {
        Some(text) if read(store).is_none() => set(store, &text),
        _ => Ok(()),
    }
}

/// Names the table that the log is compared with. For a promoted slave it is its master's.
pub(super) fn set(store: &Path, text: &[u8]) -> Result<(), files::FileError> {
    files::write_file(&store.join(COPY), text, 0o640, None)
}

/// Copies a slave's own table if it lacks nothing of its master's, so that its date can be trusted. Returns whether it did.
///
/// # Errors
/// The copy cannot be written.
pub fn renew(store: &Path, of_master: &BTreeMap<String, TopicConfig>) -> Result<bool, files::FileError> {
    let is_whole = |text: &Vec<u8>| {
        let has = |own: BTreeMap<String, TopicConfig>| {
            of_master.iter().all(|(name, it)| own.get(name).is_some_and(|own| own.queues() == it.queues()))
        };
        remoting::topics_of(text).is_ok_and(has)
    };
    let text = untrusted::read(&store.join(TOPICS), LONGEST).ok().filter(is_whole);
    text.map_or(Ok(false), |text| set(store, &text).map(|()| true))
}

pub fn read(store: &Path) -> Option<Table> {
    remoting::from_json(&untrusted::read(&store.join(COPY), LONGEST).ok()?).ok()
}

/// # Errors
/// The copy cannot be removed.
pub fn remove(store: &Path) -> io::Result<()> {
    untrusted::if_there(fs::remove_file(store.join(COPY))).map(drop)
}
