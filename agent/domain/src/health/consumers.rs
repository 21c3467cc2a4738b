//! How far consumer groups are behind, and which of them need a person. In: a group's offsets on one broker, seen again
//! and again. Out: a [`Backlog`] for each topic, and warnings. A backlog never makes a broker unready.

use super::{finding, readers::Readers};
use crate::{
    messages::Finding,
    topology::Thresholds,
    vocabulary::{Cause, Line, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{cmp::Reverse, collections::BTreeMap, fmt::Display, ops::Range, time::Duration};

/// Every finding about a consumer group, the worst first.
pub const FINDINGS: [Finding; 11] = [
    finding::SUBSCRIPTIONS_DIFFER,
    finding::SAME_CLIENT_ID,
    finding::QUEUES_UNREAD,
    finding::UNREAD_DELETED,
    finding::UNREAD_EXPIRES,
    finding::CONSUMER_STUCK,
    finding::CONSUMER_ABSENT,
    finding::CONSUMER_BEHIND,
    finding::CONSUMER_LATE,
    finding::DEAD_LETTERS,
    finding::GROUP_DELETED,
];
/// The most backlogs in a broker's report. This bounds its series.
const REPORTED: usize = 50;
/// `MixAll.RETRY_GROUP_TOPIC_PREFIX` and `DLQ_GROUP_TOPIC_PREFIX` (4.5.0-5.5.0).
const RETRIES: &str = "%RETRY%";
pub const DEAD_LETTERS: &str = "%DLQ%";

/// Counts the stored messages of a queue that a group has not got. Every count of unread messages ends here.
pub fn unread(stored: &Range<i64>, offset: i64) -> u64 {
    u64::try_from(stored.end.saturating_sub(offset.max(stored.start))).unwrap_or_default()
}

/// One queue, as a consumer group has read it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Progress {
    pub topic: String,
    pub queue: u32,
    /// The next message that the group reads.
    pub offset: i64,
    /// The group has committed that offset.
    pub has_offset: bool,
    /// No route offers the queue to consumers.
    pub is_hidden: bool,
    /// The queue's first message; 0 if the group is known to be past it.
    pub start: i64,
    /// The end of the queue.
    pub end: i64,
    /// When the last message that it has read was stored.
    pub read_until: Option<Timestamp>,
}

impl Progress {
    pub fn lag(&self) -> u64 {
        unread(&(self.start..self.end), self.offset)
    }
}

/// What a consumer group has not read of a topic.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Backlog {
    /// The consumer group.
    pub group: Line,
    pub topic: Line,
    /// The stored messages that it has not got.
    pub lag: u64,
    /// The age of the oldest unread message. Below a minute it is an upper bound.
    pub lag_seconds: Option<u64>,
    /// The group's connections to the broker; unknown for a group that reads without one, through a proxy.
    pub consumers: Option<u64>,
    /// Since when a queue has stood still, once that is longer than `stuck_after`.
    pub stuck_since: Option<Timestamp>,
    /// Since when the group has had no consumer, once that is longer than `absent_after`.
    pub absent_since: Option<Timestamp>,
    /// Seconds until retention may delete the oldest unread message, once that is within `expires_within`.
    pub expires_in: Option<u64>,
    /// Retention has deleted messages that the group had not read.
    pub has_expired: bool,
    /// The limit of `lag` on all brokers together.
    pub max_lag: Option<u64>,
    /// The limit of `lag_seconds`.
    pub max_seconds: Option<u64>,
    /// The cluster file wants no findings about the group.
    pub is_quiet: bool,
    /// The part of `lag` in queues that no consumer can read.
    pub unreadable: u64,
    /// The group broadcasts, so its offsets on the broker mean nothing.
    pub broadcasts: bool,
    /// The broker has the group's offsets, but no entry for it: `mqadmin deleteSubGroup` keeps them by default.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_deleted: bool,
    /// Members that subscribe differently to the topic, with their addresses.
    pub subscribers: Option<Line>,
    /// A client id of several members, with their addresses.
    pub twins: Option<Line>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Messages,
    Retries,
    DeadLetters,
}

/// The state of a backlog, worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Standing {
    SubscriptionsDiffer,
    SameClientId,
    Unreadable,
    Expiring,
    Stuck,
    Expired,
    NoConsumer,
    FarBehind,
    DeadLetters,
    Behind,
    Broadcasting,
    Deleted,
    UpToDate,
}

impl Display for Standing {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(&match self {
            Self::SubscriptionsDiffer => text!("subscriptions differ", "订阅不一致"),
            Self::SameClientId => text!("same client id", "client id 相同"),
            Self::Unreadable => text!("unreadable queues", "队列不可读"),
            Self::Broadcasting => text!("broadcasting", "广播"),
            Self::Deleted => text!("deleted", "已删除"),
            Self::Expiring => text!("expires soon", "即将过期"),
            Self::Stuck => text!("stuck", "停滞"),
            Self::Expired => text!("expired unread", "未读已过期"),
            Self::NoConsumer => text!("no consumer", "没有消费者"),
            Self::FarBehind => text!("far behind", "严重落后"),
            Self::DeadLetters => text!("dead letters", "死信"),
            Self::Behind => text!("behind", "落后"),
            Self::UpToDate => text!("up to date", "已读完"),
        })
    }
}

impl Backlog {
    /// Creates a backlog with the limits that apply to its topic.
    pub fn new(group: &str, topic: &str, lag: u64, thresholds: &Thresholds) -> Self {
        let is_quiet = !thresholds.is_reported;
        let it = Self { group: group.into(), topic: topic.into(), lag, is_quiet, ..Self::default() };
        match it.kind() {
            Kind::DeadLetters => Self { max_lag: thresholds.max_dead_letters, ..it },
            _ => Self { max_lag: thresholds.max_lag, max_seconds: thresholds.max_age.map(|age| age.as_secs()), ..it },
        }
    }

    pub fn kind(&self) -> Kind {
        match &self.topic {
            topic if topic.starts_with(DEAD_LETTERS) => Kind::DeadLetters,
            topic if topic.starts_with(RETRIES) => Kind::Retries,
            _ => Kind::Messages,
        }
    }

    pub fn standing(&self) -> Standing {
        match self {
            Self { is_deleted: true, .. } => Standing::Deleted,
            Self { broadcasts: true, .. } => Standing::Broadcasting,
            Self { subscribers: Some(_), .. } => Standing::SubscriptionsDiffer,
            Self { twins: Some(_), .. } => Standing::SameClientId,
            Self { unreadable: 1.., .. } => Standing::Unreadable,
            Self { lag: 0, has_expired: false, .. } => Standing::UpToDate,
            _ if self.kind() == Kind::DeadLetters => Standing::DeadLetters,
            Self { expires_in: Some(_), has_expired: false, .. } => Standing::Expiring,
            Self { stuck_since: Some(_), .. } => Standing::Stuck,
            Self { has_expired: true, .. } => Standing::Expired,
            Self { consumers: Some(0), .. } => Standing::NoConsumer,
            _ if self.has_too_many() || self.is_too_old() => Standing::FarBehind,
            _ => Standing::Behind,
        }
    }

    fn has_too_many(&self) -> bool {
        self.max_lag.is_some_and(|limit| self.lag > limit)
    }

    fn is_too_old(&self) -> bool {
        self.lag_seconds.zip(self.max_seconds).is_some_and(|(age, limit)| age > limit)
    }

    /// Returns whether it crosses the threshold of this finding.
    pub fn has(&self, found: &Finding) -> bool {
        let is_crossed = match *found {
            _ if self.is_deleted => *found == finding::GROUP_DELETED,
            _ if self.kind() == Kind::DeadLetters => *found == finding::DEAD_LETTERS && self.has_too_many(),
            finding::SUBSCRIPTIONS_DIFFER => return self.subscribers.is_some() && !self.is_quiet,
            finding::SAME_CLIENT_ID => return self.twins.is_some() && !self.is_quiet,
            finding::UNREAD_DELETED => return self.has_expired && !self.is_quiet,
            finding::QUEUES_UNREAD => self.unreadable > 0,
            finding::UNREAD_EXPIRES => self.expires_in.is_some() && !self.has_expired,
            finding::CONSUMER_STUCK => self.stuck_since.is_some(),
            finding::CONSUMER_ABSENT => self.absent_since.is_some(),
            finding::CONSUMER_BEHIND => self.has_too_many(),
            finding::CONSUMER_LATE => self.is_too_old() && !self.has_too_many(),
            _ => false,
        };
        is_crossed && self.lag > 0 && !self.is_quiet
    }

    /// Returns a finding about it. `more` other backlogs have the same.
    pub fn cause(&self, found: &Finding, more: usize) -> Cause {
        self.cause_in("CLUSTER", found, more)
    }

    /// Does the same with the cluster's name, for the commands of `mqadmin`.
    pub fn cause_in(&self, cluster: &str, found: &Finding, more: usize) -> Cause {
        let is_command = *found == finding::GROUP_DELETED;
        let argument = if is_argument(&self.group) { Some(self.group.as_str()) } else { is_command.then_some("GROUP") };
        let hours = self.expires_in.unwrap_or_default().div_ceil(3600).max(1);
        found.with_known(&[
            ("group", Some(&self.group)),
            ("topic", Some(&self.topic)),
            ("argument", argument.as_ref().map(|it| it as _)),
            ("cluster", is_command.then_some(&cluster as _)),
            ("lag", Some(&self.lag)),
            ("unreadable", (self.unreadable > 0).then_some(&self.unreadable as _)),
            ("subscribers", self.subscribers.as_ref().map(|it| it as _)),
            ("twins", self.twins.as_ref().map(|it| it as _)),
            ("hours", self.expires_in.map(|_| &hours as _)),
            ("max_lag", self.max_lag.as_ref().map(|it| it as _)),
            ("max_seconds", self.max_seconds.as_ref().map(|it| it as _)),
            ("more", (more > 0).then_some(&more as _)),
        ])
    }

    /// Takes the store time of the oldest unread message. `retention` is the broker's `fileReservedTime`.
    pub fn date(&mut self, oldest: Timestamp, now: Timestamp, retention: Option<Duration>, thresholds: &Thresholds) {
        let age = now.since(oldest);
        self.lag_seconds = Some(age.as_secs());
        let is_near = |all: &Duration| all.saturating_sub(age) <= thresholds.expires_within.unwrap_or(*all / 4);
        self.expires_in = retention.filter(is_near).map(|all| all.saturating_sub(age).as_secs());
    }
}

/// Returns whether a name is safe in a command. Clients choose it, and an operator pastes the command into a shell.
pub fn is_argument(name: &str) -> bool {
    name.chars().all(|sign| sign.is_ascii_alphanumeric() || "%_-".contains(sign)) && !name.starts_with('-')
}

/// Sorts backlogs, the worst first.
pub fn sort(backlogs: &mut [Backlog]) {
    backlogs.sort_by_cached_key(|it| (it.standing(), Reverse(it.lag), it.group.clone(), it.topic.clone()));
}

/// Returns the worst backlogs, for a broker's report. Those with a finding come first, then those that are nearest to
/// their limit: the other brokers may have the rest.
pub fn worst(mut backlogs: Vec<Backlog>) -> Vec<Backlog> {
    sort(&mut backlogs);
    backlogs.sort_by_cached_key(|it| {
        let tenths = it.max_lag.map(|limit| it.lag.saturating_mul(10) / limit.max(1)).unwrap_or_default();
        (it.is_quiet, !FINDINGS.iter().any(|found| it.has(found)), Reverse(tenths))
    });
    backlogs.truncate(REPORTED);
    sort(&mut backlogs);
    backlogs
}

/// Adds up the backlogs of all brokers: one for each consumer group and topic, the worst first.
pub fn merged(backlogs: impl IntoIterator<Item = Backlog>) -> Vec<Backlog> {
    let first = |a: Option<u64>, b: Option<u64>| a.into_iter().chain(b).min();
    let mut sums: BTreeMap<(Line, Line), Backlog> = BTreeMap::new();
    for it in backlogs {
        let sum = sums.entry((it.group.clone(), it.topic.clone())).or_insert_with(|| Backlog {
            lag: 0,
            unreadable: 0,
            ..it.clone()
        });
        sum.lag = sum.lag.saturating_add(it.lag);
        sum.lag_seconds = sum.lag_seconds.max(it.lag_seconds);
        // A consumer connects to every broker.
        sum.consumers = sum.consumers.max(it.consumers);
        sum.stuck_since = sum.stuck_since.into_iter().chain(it.stuck_since).min();
        sum.absent_since = sum.absent_since.into_iter().chain(it.absent_since).min();
        sum.expires_in = first(sum.expires_in, it.expires_in);
        sum.has_expired |= it.has_expired;
        sum.unreadable = sum.unreadable.saturating_add(it.unreadable);
        sum.broadcasts |= it.broadcasts;
        sum.is_deleted &= it.is_deleted;
        sum.subscribers = sum.subscribers.take().or(it.subscribers);
        sum.twins = sum.twins.take().or(it.twins);
    }
    let mut all: Vec<Backlog> = sums.into_values().collect();
    sort(&mut all);
    all
}

/// Returns one warning for each kind of trouble, about the first backlog that has it.
pub fn warnings(backlogs: &[Backlog]) -> Vec<Cause> {
    let warning = |found: &Finding| {
        let mut all = backlogs.iter().filter(|it| it.has(found));
        Some(all.next()?.cause(found, all.count()))
    };
    FINDINGS.iter().filter_map(warning).collect()
}

/// What a broker says of one consumer group.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reading {
    pub queues: Vec<Progress>,
    /// It has got messages in the last minute.
    pub is_active: bool,
    /// Its connections, if the broker was asked.
    pub connections: Option<u64>,
    pub readers: Readers,
}

/// Since when each queue of one consumer group has had unread messages at its offset, and whether the group had consumers.
#[derive(Debug, Clone, Default)]
pub struct Stillness(BTreeMap<(String, u32), (i64, bool, Timestamp)>);

impl Stillness {
    /// Takes a look at the group. Returns a backlog for each topic, still without its age.
    pub fn see(&mut self, group: &str, reading: &Reading, thresholds: &Thresholds, now: Timestamp) -> Vec<Backlog> {
        let before = std::mem::take(&mut self.0);
        let key = |it: &Progress| (it.topic.clone(), it.queue);
        let has_moved = |it: &Progress| before.get(&key(it)).is_some_and(|(offset, ..)| it.offset > *offset);
        // Clients of a proxy, which all POP consumers over gRPC are, have no connection to the broker.
        let reads = reading.is_active || reading.queues.iter().any(has_moved);
        let consumers = reading.connections.filter(|count| *count > 0 || !reads);
        let is_present = reads || consumers.is_some_and(|count| count > 0);
        let readers = &reading.readers;
        let backlogs = reading.queues.iter().filter(|it| readers.waits_for(&it.topic)).map(|it| {
            if readers.broadcasts {
                return Backlog { consumers, broadcasts: true, ..Backlog::new(group, &it.topic, 0, thresholds) };
            }
            let same = before.get(&key(it)).filter(|(offset, was, _)| (*offset, *was) == (it.offset, is_present));
            let since = (it.lag() > 0 && (is_present || consumers.is_some())).then(|| same.map_or(now, |it| it.2));
            self.0.extend(since.map(|since| (key(it), (it.offset, is_present, since))));
            let after = |limit: Duration| since.filter(|since| now.since(*since) >= limit);
            Backlog {
                consumers,
                has_expired: it.has_offset && it.offset < it.start,
                unreadable: if it.is_hidden { it.lag() } else { 0 },
                stuck_since: after(thresholds.stuck_after).filter(|_| is_present),
                absent_since: thresholds.absent_after.and_then(after).filter(|_| !is_present),
                ..Backlog::new(group, &it.topic, it.lag(), thresholds)
            }
        });
        let mut backlogs = merged(backlogs);
        backlogs.retain(|it| it.lag > 0 || it.has_expired || it.kind() == Kind::Messages);
        for it in backlogs.iter_mut().filter(|it| it.kind() == Kind::Messages) {
            (it.subscribers, it.twins) = (readers.disagreement(&it.topic), readers.twins());
        }
        backlogs
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
