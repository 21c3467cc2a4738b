//! The scrub of a commit log. In: what was found in a log and in the other member's. Out: which copy is the good one,
//! when a pass is due, and the findings.
//!
//! RocketMQ's CRC covers only the body of a message. For the rest, each agent records checksums of its own log while
//! the bytes are new. They only decide between two copies that differ, so a stale or torn one does no harm.

pub mod finding;

use crate::{
    language::Text,
    rocketmq::commit_log::{TailState, checksum, compare_tails},
    vocabulary::{Cause, HostName, InstanceName, Size, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{fmt::Display, ops::Range, time::Duration};

/// The longest time before the first pass over a log.
const FIRST_PASS: Duration = Duration::from_secs(3600);
/// How long the report shows a repair.
const SHOWN: Duration = Duration::from_secs(24 * 3600);
/// The most damaged ranges that are remembered for one log.
const MOST: usize = 1000;

/// What is wrong with a range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// It has no whole message.
    Broken,
    /// Its file ends too early.
    Cut,
    /// Its file is missing.
    Missing,
    /// Both members have a whole message there, and nothing shows which is right.
    Differs,
}

impl Kind {
    pub fn in_words(self) -> Text {
        match self {
            Self::Broken => text!("wrong checksum or framing", "校验和或格式错误"),
            Self::Cut => text!("the file is cut short", "文件被截短"),
            Self::Missing => text!("the file is missing", "文件丢失"),
            Self::Differs => text!("the copies differ", "两个副本不同"),
        }
    }
}

/// A damaged range of a log, between two message boundaries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Damage {
    pub kind: Kind,
    pub from: u64,
    pub to: u64,
    /// The host that it was repaired from, whose copy differs, or that may have a copy.
    #[serde(default)]
    pub host: Option<HostName>,
    /// Why it is not repaired.
    #[serde(default)]
    pub why: Option<Text>,
}

impl Damage {
    pub fn new(kind: Kind, range: Range<u64>) -> Self {
        Self { kind, from: range.start, to: range.end, host: None, why: None }
    }

    /// Returns the finding for damage that is left. `more` counts the log's other damaged ranges.
    pub fn cause(&self, instance: &InstanceName, more: usize) -> Cause {
        let found = match self.kind {
            Kind::Differs => finding::DIFFERS,
            _ => finding::DAMAGED,
        };
        found.with_known(&[
            ("instance", Some(instance)),
            ("offset", Some(&self.from)),
            ("size", Some(&Size(self.to - self.from))),
            ("kind", Some(&self.kind.in_words())),
            ("host", self.host.as_ref().map(|host| host as &dyn Display)),
            ("why", self.why.as_ref().map(|why| why as &dyn Display)),
            ("more", (more > 0).then_some(&more as &dyn Display)),
        ])
    }

    /// Returns the finding for damage that was repaired.
    pub fn repaired(&self) -> Cause {
        finding::REPAIRED.with_known(&[
            ("offset", Some(&self.from)),
            ("size", Some(&Size(self.to - self.from))),
            ("kind", Some(&self.kind.in_words())),
            ("host", self.host.as_ref().map(|host| host as &dyn Display)),
        ])
    }
}

/// Returns the finding for a range that was given up.
pub fn lost(range: &Range<u64>, more: usize) -> Cause {
    finding::LOST.with_known(&[
        ("offset", Some(&range.start)),
        ("size", Some(&Size(range.end.saturating_sub(range.start)))),
        ("more", (more > 0).then_some(&more as &dyn Display)),
    ])
}

/// What the agent remembers about the scrub of one log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// When the agent first saw the log.
    pub seen: Option<Timestamp>,
    /// When the last pass began.
    pub began: Option<Timestamp>,
    /// The start of the file at which the running pass continues.
    pub position: Option<u64>,
    /// The length of the log's files, as seen while they had the configured one.
    pub file_size: Option<u64>,
    /// The damage that is left, by offset.
    pub damage: Vec<Damage>,
    /// The last repair.
    pub repaired: Option<(Timestamp, Damage)>,
    /// The ranges that were given up.
    pub lost: Vec<Range<u64>>,
    /// Why the agent's last attempt failed.
    pub failure: Option<Text>,
}

impl Record {
    /// Returns whether a new pass is due. A clock that was set back does not delay it.
    pub fn is_due(&self, every: Duration, now: Timestamp) -> bool {
        let last = self.began.map(|at| (at, every)).or(self.seen.map(|at| (at, every.min(FIRST_PASS))));
        self.position.is_none() && last.is_some_and(|(at, pause)| now.since(at).max(at.since(now)) >= pause)
    }

    /// Replaces what is known about a range by what was just found there.
    pub fn take_in(&mut self, range: &Range<u64>, left: &[Damage]) {
        self.damage.retain(|it| !range.contains(&it.from) && left.iter().all(|new| new.from != it.from));
        self.damage.extend_from_slice(left);
        self.damage.sort_by_key(|it| it.from);
        self.damage.truncate(MOST);
    }

    /// Forgets what lies outside a log's files, because retention or a resync removed it.
    pub fn keep_within(&mut self, files: &Range<u64>) {
        self.damage.retain(|it| files.contains(&it.from));
        self.lost.retain(|it| files.contains(&it.start));
    }

    /// Returns the warnings for an instance's report.
    pub fn warnings(&self, instance: &InstanceName, now: Timestamp) -> Vec<Cause> {
        let (differs, broken): (Vec<_>, Vec<_>) = self.damage.iter().partition(|it| it.kind == Kind::Differs);
        let first = |all: Vec<&Damage>| Some(all.first()?.cause(instance, all.len() - 1));
        let repaired = self.repaired.as_ref().filter(|(at, _)| now.since(*at) <= SHOWN);
        let all = [
            first(broken),
            first(differs),
            self.lost.first().map(|range| lost(range, self.lost.len() - 1)),
            repaired.map(|(_, damage)| damage.repaired()),
            self.failure.as_ref().map(|why| finding::FAILED.with(&[("why", why), ("instance", instance)])),
        ];
        all.into_iter().flatten().collect()
    }
}

/// A checksum that was recorded while a piece of a log was new, with both copies of that piece as they are now.
#[derive(Debug, Clone)]
pub struct Witness {
    pub from: u64,
    pub checksum: u32,
    pub own: Vec<u8>,
    pub other: Vec<u8>,
}

/// One of two copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Good {
    Own,
    Other,
}

/// Returns the good one of two whole copies of a frame at `offset` that differ; `None` if nothing shows it.
pub fn good_copy(offset: u64, own: &[u8], other: &[u8], witnesses: &[Witness]) -> Option<Good> {
    let vouched = |copy: fn(&Witness) -> &[u8]| {
        let fit = witnesses.iter().filter(|it| checksum(copy(it)) == it.checksum);
        let ranges: Vec<Range<u64>> = fit.map(|it| it.from..it.from + copy(it).len() as u64).collect();
        let mut differ = own.iter().zip(other).zip(offset..).filter(|((own, other), _)| own != other);
        differ.all(|(_, at)| ranges.iter().any(|range| range.contains(&at)))
    };
    match (vouched(|it| it.own.as_slice()), vouched(|it| it.other.as_slice())) {
        (true, false) => Some(Good::Own),
        (false, true) => Some(Good::Other),
        (true, true) => None,
        (false, false) => match compare_tails(offset, own, other) {
            TailState::MasterLacks { .. } => Some(Good::Other),
            TailState::SlaveTorn { .. } => Some(Good::Own),
            _ => None,
        },
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_pass_is_due_an_hour_after_first_sight_and_then_once_a_period() {
        let (week, hour) = (Duration::from_secs(7 * 86_400), Duration::from_secs(3600));
        let start = Timestamp(1 << 40);
        let seen = Record { seen: Some(start), ..Record::default() };
        assert_eq!([start, start + hour].map(|now| seen.is_due(week, now)), [false, true]);
        let done = Record { began: Some(start), ..seen };
        assert_eq!([start + hour, start + week, Timestamp(0)].map(|now| done.is_due(week, now)), [false, true, true]);
        assert!(!Record { position: Some(0), ..done }.is_due(week, start + week), "one is running");
    }

    #[test]
    fn damage_is_reported_until_its_range_is_found_whole_or_is_deleted() {
        let instance = "broker-a".parse().unwrap();
        let said = |record: &Record| record.warnings(&instance, Timestamp(0));
        let mut record = Record::default();
        record.take_in(&(0..900), &[Damage::new(Kind::Broken, 100..200), Damage::new(Kind::Cut, 700..900)]);
        assert_eq!((said(&record)[0].id.as_str(), said(&record).len()), ("log-damaged", 1));
        assert!(said(&record)[0].fix.contains("`rocketmq-agent store scrub broker-a --accept-loss`"));
        record.take_in(&(600..900), &[]);
        assert_eq!(record.damage, [Damage::new(Kind::Broken, 100..200)]);
        record.keep_within(&(300..900));
        assert!(said(&record).is_empty());
    }
}
