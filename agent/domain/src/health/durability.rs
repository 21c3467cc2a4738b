//! Keeps every acknowledged message on two hosts or on one disk. In: what a sync master runs with, and what its slaves
//! do. Out: the next change of `flushDiskType` or `inSyncReplicas`. Each change is a request of its own, because a broker
//! applies the keys of one request in any order.

use super::{
    facts::{BrokerFacts, HaConnection},
    finding,
};
use crate::{
    cluster_file::choices::SyncPolicy,
    desired::ExpectedBroker,
    rocketmq::{
        flush::{self, Flush},
        online::{IN_SYNC_REPLICAS, OnlineKey},
    },
    vocabulary::{Cause, Fact, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt::Display, time::Duration};

/// A send reads `inSyncReplicas` before it stores its message, and `flushDiskType` after that
/// (`CommitLog.asyncPutMessage`, 5.5.0). Clients give up on a send after 3 s.
const IN_FLIGHT: Duration = Duration::from_secs(5);

const ROLE: OnlineKey = OnlineKey::BrokerRole;
const SYNC_MASTER: &str = "SYNC_MASTER";
const ASYNC_MASTER: &str = "ASYNC_MASTER";

/// Returns what a running sync master does without its slave; `None` for a process of 4.x that cannot go on alone.
pub fn policy(expected: &ExpectedBroker, config: &BTreeMap<String, String>) -> Option<SyncPolicy> {
    let may_switch_role = expected.alone_on_4x && flush::started_with_sync(config);
    expected.replicas.filter(|_| config.contains_key(IN_SYNC_REPLICAS) || may_switch_role)
}

/// Returns whether a master safely acknowledges without one of its slaves now; `None` if the agent cannot make it do so.
pub(super) fn does_without_slave(expected: &ExpectedBroker, config: &BTreeMap<String, String>) -> Option<bool> {
    policy(expected, config).filter(|it| *it == SyncPolicy::Available && expected.elections.is_none())?;
    let running = Running::of(config)?;
    let is_safe = running.flush? == Flush::Sync || !running.is_alone();
    Some(is_safe && (running.waits_for as usize) < expected.in_sync)
}

/// What a sync master runs with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Running {
    /// `None` if the process must not be switched.
    pub flush: Option<Flush>,
    /// How many members must have a message. On 4.x the role says whether that is two or one.
    pub waits_for: u32,
}

impl Running {
    /// Reads a broker's reported configuration; `None` if the process is no sync master.
    pub fn of(config: &BTreeMap<String, String>) -> Option<Self> {
        let waits_for = match (config.get(ROLE.name())?.as_str(), config.get(IN_SYNC_REPLICAS)) {
            (SYNC_MASTER, Some(count)) => count.parse().ok()?,
            (SYNC_MASTER, None) => 2,
            // Only the file of a sync member has the marker.
            (ASYNC_MASTER, None) if flush::started_with_sync(config) => 1,
            _ => return None,
        };
        Some(Self { flush: Flush::of(config).filter(|_| flush::is_switchable(config)), waits_for })
    }

    pub fn is_alone(self) -> bool {
        self.waits_for <= 1
    }
}

/// What the acknowledgements of a master's slaves are worth.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Slaves {
    /// A slave may acknowledge what it does not have: it is longer than its master, or on another branch.
    Doubtful,
    /// No slave is known to replicate.
    Unknown,
    /// The longest of those that replicate ends at this offset.
    Reach(u64),
}

impl Slaves {
    /// `has_forked`: the master continues a branch that its slaves may not be on.
    pub fn of(facts: &BrokerFacts, has_forked: bool) -> Self {
        let ends = || facts.pairs.iter().filter_map(|pair| Some((pair, pair.partner.known()?.max_offset)));
        let own = facts.runtime.known().map(|runtime| runtime.max_offset);
        if has_forked || ends().any(|(_, end)| own.is_some_and(|own| end > own)) {
            return Self::Doubtful;
        }
        let replicating = ends().filter(|(pair, _)| pair.ha_connection == Fact::Known(HaConnection::Standing));
        replicating.map(|(_, end)| end).max().filter(|_| own.is_some()).map_or(Self::Unknown, Self::Reach)
    }
}

/// One request to a master.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    Flush(Flush),
    WaitFor(u32),
}

impl Step {
    /// Returns the key and value for a master that runs with `config`. 4.x reads its role for each send
    /// (`CommitLog.handleHA` and `submitReplicaRequest`, 4.5.2-4.9.7).
    pub fn key(self, config: &BTreeMap<String, String>) -> (OnlineKey, String) {
        match self {
            Self::Flush(flush) => (OnlineKey::FlushDiskType, flush.name().to_owned()),
            Self::WaitFor(count) if config.contains_key(IN_SYNC_REPLICAS) => {
                (OnlineKey::InSyncReplicas, count.to_string())
            }
            Self::WaitFor(count) => (ROLE, if count > 1 { SYNC_MASTER } else { ASYNC_MASTER }.to_owned()),
        }
    }
}

/// Returns the next step. `wanted` is the number of members that the sync policy asks for, if it asks for a change.
/// `shared_for` is how long every acknowledged message has been reaching a slave.
pub fn next(running: Running, wanted: Option<u32>, slaves: Slaves, shared_for: Duration) -> Option<Step> {
    let needs_disk = running.is_alone() || wanted == Some(1) || slaves == Slaves::Doubtful;
    match (running.flush, wanted.filter(|count| *count != running.waits_for)) {
        (Some(Flush::Async), _) if needs_disk => Some(Step::Flush(Flush::Sync)),
        (_, Some(count)) => Some(Step::WaitFor(count)),
        (Some(Flush::Sync), None) if !needs_disk && shared_for >= IN_FLIGHT => Some(Step::Flush(Flush::Async)),
        _ => None,
    }
}

/// Since when a master has waited for a slave that replicates, and where its log ended then.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Shared(Option<(Duration, u64)>);

impl Shared {
    /// Takes in a look at `now`, by a clock that never goes back. `end` is the end of the master's log.
    pub fn look(&mut self, now: Duration, running: Running, slaves: Slaves, end: u64) {
        let is_shared = !running.is_alone() && matches!(slaves, Slaves::Reach(_));
        self.0 = is_shared.then(|| self.0.unwrap_or((now, end)));
    }

    pub fn lasts(self, now: Duration) -> Duration {
        self.0.map_or(Duration::ZERO, |(since, _)| now.saturating_sub(since))
    }

    /// Returns whether a slave has all that the master acknowledged alone.
    pub fn has_caught_up(self, slaves: Slaves) -> bool {
        matches!((self.0, slaves), (Some((_, end)), Slaves::Reach(reach)) if reach >= end)
    }
}

/// The note that a master has acknowledged messages which no slave has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alone {
    pub since: Timestamp,
    /// The end of the commit log at that time.
    pub offset: u64,
    /// Every such message was on the disk when it was acknowledged.
    pub flushed: bool,
}

impl Alone {
    /// Returns the note after a further time alone: it keeps the earlier start, and the weaker promise.
    pub fn and(self, later: Self) -> Self {
        Self { since: self.since, offset: self.offset.min(later.offset), flushed: self.flushed && later.flushed }
    }

    pub fn warning(self, in_words: impl Fn(Timestamp) -> String) -> Cause {
        let finding = if self.flushed { finding::ACKNOWLEDGED_ALONE } else { finding::ACKNOWLEDGED_UNFLUSHED };
        let values: [(&str, &dyn Display); 2] = [("since", &in_words(self.since)), ("offset", &self.offset)];
        finding.with(&values)
    }
}

/// Returns whether only a restart gives a running broker the flush mode that the agent manages.
pub(super) fn is_exposed(expected: &ExpectedBroker, running: &BTreeMap<String, String>) -> bool {
    expected.manages_flush
        && !flush::is_switchable(running)
        && Flush::of(running) == Some(Flush::Async)
        && !flush::has_pool(running)
        && !(expected.flushes_by_time() && running.get(flush::LEAST_PAGES).is_some_and(|pages| pages == "0"))
}
