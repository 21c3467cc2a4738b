//! The flush mode of a broker, and when it can be switched online. RocketMQ chooses its flush thread at the start, but
//! reads `flushDiskType` for every send (`CommitLog`, 4.7.0-5.5.0). A broker that started with SYNC_FLUSH can be
//! switched both ways. One that started with ASYNC_FLUSH fails every send after a switch.

use super::{online::OnlineKey, properties};
use std::collections::BTreeMap;

pub const KEY: &str = OnlineKey::FlushDiskType.name();
/// Tells how a process was started. A broker reports the keys of its file that it does not know, and nobody can add
/// one online (`Configuration.registerConfig` and `update`, 4.7.0-5.5.0).
pub const MARKER: &str = "rocketmqAgentStartedWith";
/// With this key a message is not even in the page cache when its send is answered.
pub const POOL: &str = "transientStorePoolEnable";

/// Whether a send waits for the disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Flush {
    Sync,
    Async,
}

impl Flush {
    /// The value in broker.conf.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sync => "SYNC_FLUSH",
            Self::Async => "ASYNC_FLUSH",
        }
    }

    /// Returns the mode in a configuration; `None` if it names none.
    pub fn of(config: &BTreeMap<String, String>) -> Option<Self> {
        [Self::Sync, Self::Async].into_iter().find(|it| config.get(KEY).is_some_and(|value| value == it.name()))
    }
}

/// Returns whether the keys that a person set leave the flush mode to the agent.
pub fn is_left_open(config: &BTreeMap<String, String>) -> bool {
    !config.contains_key(KEY) && !has_pool(config)
}

pub fn has_pool(config: &BTreeMap<String, String>) -> bool {
    config.get(POOL).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Returns the lines of broker.conf that make a broker switchable.
pub fn lines() -> String {
    [KEY, MARKER].map(|key| properties::line(key, Flush::Sync.name())).concat()
}

/// Returns the line that marks a broker whose cluster file sets SYNC_FLUSH. The agent does not switch it.
pub fn line_of_the_file() -> String {
    properties::line(MARKER, "SYNC_FLUSH of the cluster file")
}

/// Returns whether a running broker is known to have started with SYNC_FLUSH.
pub fn started_with_sync(running: &BTreeMap<String, String>) -> bool {
    running.contains_key(MARKER)
}

/// Returns whether a running broker was started with [`lines`].
pub fn is_switchable(running: &BTreeMap<String, String>) -> bool {
    running.get(MARKER).is_some_and(|value| value == Flush::Sync.name())
}
