//! The flush mode of a broker, and when it can be switched online. RocketMQ chooses its flush thread at the start, but
//! reads `flushDiskType` for every send (`CommitLog`, 4.7.0-5.5.0). A broker that started with SYNC_FLUSH can be
//! switched both ways. One that started with ASYNC_FLUSH fails every send after a switch.

use super::{online::OnlineKey, properties, tuning};
use std::collections::BTreeMap;

pub const KEY: &str = OnlineKey::FlushDiskType.name();
/// Tells how a process was started. A broker reports the keys of its file that it does not know, and nobody can add
/// one online (`Configuration.registerConfig` and `update`, 4.7.0-5.5.0).
pub const MARKER: &str = "rocketmqAgentStartedWith";
/// With this key a message is not even in the page cache when its send is answered.
pub const POOL: &str = "transientStorePoolEnable";

/// With 0, ASYNC_FLUSH writes every byte within the interval, which is 500 ms. Otherwise a few pages can wait for 10 s.
pub const LEAST_PAGES: &str = "flushCommitLogLeastPages";
const INTERVAL: &str = "flushIntervalCommitLog";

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

/// Returns whether a person has chosen when ASYNC_FLUSH writes.
pub fn has_timing(config: &BTreeMap<String, String>) -> bool {
    config.contains_key(LEAST_PAGES) || config.contains_key(INTERVAL)
}

/// Returns whether a key of this configuration is one that the agent adds where it manages the flush mode.
pub fn is_managed(key: &str, config: &BTreeMap<String, String>) -> bool {
    let has = |(key, value): (&str, &str)| config.get(key).is_some_and(|it| it == value);
    let is_timed = [("brokerRole", "SLAVE"), (KEY, Flush::Async.name()), (LEAST_PAGES, "0")].into_iter().all(has);
    is_timed && [KEY, LEAST_PAGES].contains(&key)
        || is_switchable(config) && (key == KEY || tuning::ALL.into_iter().any(|it| it.0 == key && has(it)))
}

pub fn has_pool(config: &BTreeMap<String, String>) -> bool {
    config.get(POOL).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Returns the lines of broker.conf that make a broker switchable.
pub fn lines() -> String {
    [KEY, MARKER].map(|key| properties::line(key, Flush::Sync.name())).concat()
}

/// Returns those of a placed slave. Its answer never waits for its disk, and it restarts to become a master.
pub fn lines_of_slave() -> String {
    // A cluster file's own keys are sorted, so it never renders these two in this order.
    properties::line(KEY, Flush::Async.name()) + &properties::line(LEAST_PAGES, "0")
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
