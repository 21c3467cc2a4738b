//! Compares the consume queues of two members whose commit logs agree. In: where each queue begins and ends within one
//! part of the log. Out: which queues differ, and what makes them agree. Pure.
//!
//! Each member builds its queues by itself, and appends a message whatever its queue offset says (`ConsumeQueue`,
//! 4.5-5.5.0). See `docs/decisions/0088-queues.md`.

use super::{finding, offsets::Offsets};
use crate::{health::routes::named, vocabulary::Cause};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

/// The bytes of an entry: the message's offset in the log (8), its length (4), and the hash of its tag (8).
pub const ENTRY: usize = 20;
/// The entry that stands for each message before a queue's first one (`ConsumeQueue.fillPreBlank`).
pub const FILLER: [u8; ENTRY] = [0, 0, 0, 0, 0, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 0, 0, 0];

/// Returns whether a broker with these keys has its queues in files of such entries, which mean the same on every member.
pub fn are_plain(config: &BTreeMap<String, String>) -> bool {
    let has = |key: &str, value: &str| config.get(key).is_some_and(|it| it.contains(value));
    !has("storeType", "RocksDB") && !has("rocksdbCQDoubleWriteEnable", "true") && !has("enableConsumeQueueExt", "true")
}

/// Returns whether such a broker also keeps nothing else about a message in RocksDB, such as an open transaction.
pub fn has_only_files(config: &BTreeMap<String, String>) -> bool {
    are_plain(config) && !config.iter().any(|(key, value)| key.ends_with("RocksDBEnable") && value == "true")
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Entry {
    /// The place of a message in the log.
    Message(Range<u64>),
    /// The queue does not say which message had this offset.
    Filler,
    /// The queue ends before this offset.
    Blank,
}

impl Entry {
    pub fn read(bytes: &[u8; ENTRY]) -> Self {
        let number = |part: Range<usize>| bytes[part].iter().fold(0, |sum, byte| sum << 8 | u64::from(*byte));
        match (number(0..8), number(8..12)) {
            (_, 0) => Self::Blank,
            _ if *bytes == FILLER => Self::Filler,
            (at, length) => Self::Message(at..at.saturating_add(length)),
        }
    }

    pub fn message(self) -> Option<Range<u64>> {
        if let Self::Message(place) = self { Some(place) } else { None }
    }
}

/// One queue within a part of the log. The default is a queue without a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// The queue offsets of its messages there.
    pub offsets: Range<u64>,
    /// Where the first and the last of them lie in the log.
    pub places: Option<(u64, u64)>,
    /// It has entries behind that part.
    pub continues: bool,
    /// It does not say which message came before the first one.
    pub lacks_head: bool,
}

/// Topic → queueId → its span.
pub type Survey = BTreeMap<String, BTreeMap<u32, Span>>;

/// How a member's queue differs from its master's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// It lacks only the last entries. A recovery adds those of the last minutes.
    Behind,
    /// The master has no queue of this topic any more.
    Deleted,
    /// An offset gives another message, or the next message would get another offset.
    Misnumbered,
    /// The master's queue may be the one that has lost entries, so both are kept.
    InDoubt,
    /// The same, and the master has new messages of the topic, which the member's queue drops. It takes the master's
    /// queue, and keeps the earlier messages in a file for a person.
    Refilled,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    pub topic: String,
    pub queue: u32,
    pub kind: Kind,
    pub own: Span,
    pub master: Span,
}

impl Difference {
    /// Returns the place of the member's first message, if the master's queue is missing or has begun anew behind it.
    fn first_dropped(&self) -> Option<u64> {
        let (first, _) = self.own.places?;
        (self.master.offsets.start == 0 && self.master.places.is_none_or(|(origin, _)| first < origin)).then_some(first)
    }

    /// Returns whether the master's queue has begun anew. That shows also in a queue that may lack its last entries.
    pub fn is_renewal(&self) -> bool {
        self.first_dropped().is_some() && self.master.places.is_some()
    }

    /// Returns whether a consumer of the member's queue can have an offset behind the end of the master's.
    pub fn may_be_longer(&self) -> bool {
        self.own.continues || self.own.offsets.end > self.master.offsets.end
    }

    /// Returns whether a stopped member takes its master's queue. `may_lag`: its broker still builds the last entries.
    pub fn needs_repair(&self, may_lag: bool) -> bool {
        self.kind != Kind::InDoubt && !(self.kind == Kind::Behind && may_lag)
    }
}

fn kind(own: &Span, master: &Span) -> Option<Kind> {
    let [(own_first, own_last), (first, last)] = [own, master].map(|it| it.places.unzip());
    let (ours, theirs, is_missing) = (&own.offsets, &master.offsets, *own == Span::default());
    match () {
        () if (ours, own.places) == (theirs, master.places) => None,
        // RocketMQ begins a missing queue at the offset of its next message.
        () if is_missing && theirs.is_empty() && master.continues => None,
        () if master.lacks_head
            && ours.end == theirs.end
            && ours.start < theirs.start
            && last.or(own_last) == own_last =>
        {
            Some(Kind::InDoubt)
        }
        () if !is_missing && ours.start == theirs.start && own_first.or(first) == first && own_last < last => {
            Some(Kind::Behind)
        }
        () => Some(Kind::Misnumbered),
    }
}

/// Returns the queues that differ in two surveys of the same topics and the same part of the log.
pub fn differences(own: &Survey, master: &Survey) -> Vec<Difference> {
    let all = own.iter().chain(master).flat_map(|(topic, queues)| queues.keys().map(move |queue| (topic, *queue)));
    let differs = |(topic, queue): (&String, u32)| {
        let is_deleted = master.get(topic).is_none_or(|all| all.values().all(|it| *it == Span::default()));
        let [own, master] =
            [own, master].map(|it| it.get(topic).and_then(|it| it.get(&queue)).cloned().unwrap_or_default());
        let kind = kind(&own, &master).map(|kind| if is_deleted { Kind::Deleted } else { kind })?;
        Some(Difference { topic: topic.clone(), queue, kind, own, master })
    };
    all.collect::<BTreeSet<_>>().into_iter().filter_map(differs).collect()
}

/// Returns the topics in which a slave's offsets mean other messages than its master's. Only the queues' beginnings count,
/// because either member may still be building their ends.
pub fn renumbered(slave: &Survey, master: &Survey) -> BTreeSet<String> {
    let head = |span: &Span| span.places.map(|(first, _)| first);
    let is_renumbered = |it: &Difference| {
        let has_other_head = it.own.places.is_some() && head(&it.own) != head(&it.master);
        it.own != Span::default() && (has_other_head || it.own.offsets.start != it.master.offsets.start)
    };
    differences(slave, master).into_iter().filter(is_renumbered).map(|it| it.topic).collect()
}

/// What a master says of its topics.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tables {
    pub topics: BTreeSet<String>,
    pub offsets: Offsets,
    /// Topic → the part of the log in which its messages were deleted ([`super::census`]). An older agent names none.
    #[serde(default)]
    pub deleted: BTreeMap<String, Range<u64>>,
    /// Topic → where the log ended at its last deletion, also under an earlier process. Later messages may be lost.
    #[serde(default)]
    pub deletions: BTreeMap<String, u64>,
}

impl Tables {
    /// Returns whether the master's agent has seen the deletion of a member's queue, whose first message is at `first`.
    fn prove_deletion(&self, it: &Difference, first: u64) -> bool {
        let last = it.own.places.filter(|_| !it.own.continues).map(|(_, last)| last);
        self.deleted.get(&it.topic).is_some_and(|part| part.contains(&first))
            || self.deletions.get(&it.topic).zip(last).is_some_and(|(at, last)| last < *at)
    }
}

/// Doubts each deletion without proof. A topic was deleted if the master has neither its entry nor a queue, or if the
/// master's agent has seen that.
pub fn doubt(all: &mut [Difference], master: &Tables) {
    for it in &mut *all {
        let is_gone = it.kind == Kind::Deleted && !master.topics.contains(&it.topic);
        if !is_gone && it.first_dropped().is_some_and(|first| !master.prove_deletion(it, first)) {
            it.kind = Kind::InDoubt;
        }
    }
    let may_be_lost = |it: &Difference| it.kind == Kind::InDoubt && it.first_dropped().is_some();
    // One question covers all queues of a topic.
    for topic in all.chunk_by_mut(|one, other| one.topic == other.topic) {
        if topic.iter().any(|it| may_be_lost(it) && it.master.places.is_some()) {
            topic.iter_mut().filter(|it| may_be_lost(it)).for_each(|it| it.kind = Kind::Refilled);
        }
    }
}

/// Returns whether a message that only the member's queue has was deleted with its topic. `origin` is the entry at offset
/// 0 of the master's queue. Any other such message is hidden by that queue, and must be delivered again.
pub fn is_deleted(message: &Range<u64>, origin: &Entry) -> bool {
    match origin {
        Entry::Message(first) => message.start < first.start,
        Entry::Blank => true,
        Entry::Filler => false,
    }
}

/// Returns the warnings of a member of this group.
pub fn warnings(all: &[Difference], group: &str) -> Vec<Cause> {
    let warning = |(finding, is_in_doubt): (crate::messages::Finding, bool)| {
        let topics = all.iter().filter(|it| (it.kind == Kind::InDoubt) == is_in_doubt).map(|it| it.topic.clone());
        let topics = BTreeSet::from_iter(topics);
        let (named, more) = named(&topics);
        // Where the newest of these queues began in the log. It tells a topic that was made once more from a failed repair.
        let origin =
            all.iter().filter(|it| it.master.offsets.start == 0).filter_map(|it| Some(it.master.places?.0)).max();
        let values = [
            ("topics", Some(&named as _)),
            ("more", more.as_ref().map(|it| it as _)),
            ("instance", Some(&group as _)),
            ("origin", origin.as_ref().map(|it| it as _)),
        ];
        (!topics.is_empty()).then(|| finding.with_known(&values))
    };
    [(finding::QUEUES_DIFFER, false), (finding::QUEUES_IN_DOUBT, true)].into_iter().filter_map(warning).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn span(offsets: Range<u64>, places: Option<(u64, u64)>) -> Span {
        Span { offsets, places, ..Span::default() }
    }

    #[test]
    fn equal_ends_do_not_prove_equal_queues() {
        assert_eq!(kind(&span(0..150, Some((0, 900))), &span(0..150, Some((400, 900)))), Some(Kind::Misnumbered));
        assert_eq!(kind(&span(0..19, Some((0, 900))), &span(0..20, Some((0, 900)))), Some(Kind::Misnumbered), "a gap");
        assert_eq!(kind(&span(0..19, Some((0, 800))), &span(0..20, Some((0, 900)))), Some(Kind::Behind));
    }

    #[test]
    fn only_a_longer_queue_can_have_consumers_ahead_of_the_masters() {
        let master = span(0..37, Some((400, 900)));
        let is_longer = |own| {
            let (topic, master) = ("T".to_owned(), master.clone());
            Difference { topic, queue: 0, kind: Kind::Refilled, own, master }.may_be_longer()
        };
        assert_eq!([36, 37, 38].map(|end| is_longer(span(0..end, Some((0, 900))))), [false, false, true]);
        assert!(is_longer(Span { continues: true, ..master.clone() }));
    }

    #[test]
    fn a_slave_numbers_otherwise_only_if_its_queue_begins_otherwise() {
        let survey = |span| Survey::from([("T".to_owned(), [(0, span)].into())]);
        let differs = |slave| !renumbered(&survey(slave), &survey(span(0..150, Some((400, 900))))).is_empty();
        assert_eq!([span(0..150, Some((0, 900))), span(100..100, None)].map(differs), [true; 2]);
        assert_eq!(
            [span(0..9, Some((400, 500))), span(0..160, Some((400, 990))), span(0..0, None)].map(differs),
            [false; 3]
        );
    }

    #[test]
    fn a_new_copy_needs_the_end_of_a_queue_that_gets_no_message() {
        let (quiet, none) = (span(100..100, None), Span::default());
        assert_eq!(
            [kind(&none, &quiet), kind(&none, &Span { continues: true, ..quiet })],
            [Some(Kind::Misnumbered), None]
        );
    }

    #[test]
    fn a_member_keeps_the_first_entries_that_its_master_lacks() {
        let master = Span { lacks_head: true, ..span(50..90, Some((500, 900))) };
        assert_eq!(kind(&span(0..90, Some((0, 900))), &master), Some(Kind::InDoubt));
    }

    #[test]
    fn a_topic_that_is_made_once_more_is_a_new_difference_and_one_that_grows_is_not() {
        let survey = |span| Survey::from([("T".to_owned(), [(0, span)].into())]);
        let of = |end, places| {
            warnings(&differences(&survey(span(0..99, Some((0, 900)))), &survey(span(0..end, Some(places)))), "a")
        };
        assert_eq!(of(5, (400, 500)), of(9, (400, 900)));
        assert_ne!(of(5, (400, 500)), of(5, (800, 900)));
    }

    #[test]
    fn a_queue_goes_only_with_proof_of_its_deletion() {
        let survey = |span| Survey::from([("T".to_owned(), [(0, span)].into())]);
        let judged = |master: &Span, is_listed: bool, deleted: Range<u64>| {
            let mut all = differences(&survey(span(0..9, Some((10, 80)))), &survey(master.clone()));
            let topics = is_listed.then(|| "T".to_owned()).into_iter().collect();
            doubt(&mut all, &Tables { topics, deleted: [("T".to_owned(), deleted)].into(), ..Tables::default() });
            all[0].kind
        };
        let (none, refilled) = (Span::default(), span(0..2, Some((90, 95))));
        assert_eq!([judged(&none, true, 0..90), judged(&none, false, 0..0)], [Kind::Deleted; 2]);
        assert_eq!([judged(&none, true, 0..0), judged(&refilled, true, 85..90)], [Kind::InDoubt, Kind::Refilled]);
        assert_eq!(judged(&refilled, true, 0..90), Kind::Misnumbered);
    }

    #[test]
    fn an_earlier_deletion_covers_no_queue_with_a_later_message() {
        let judged = |continues: bool, at: u64| {
            let own = Span { continues, ..span(0..9, Some((10, 80))) };
            let mut all = differences(&[("T".to_owned(), [(0, own)].into())].into(), &Survey::new());
            let (topics, deletions) = (["T".to_owned()].into(), [("T".to_owned(), at)].into());
            doubt(&mut all, &Tables { topics, deletions, ..Tables::default() });
            all[0].kind
        };
        assert_eq!(judged(false, 81), Kind::Deleted);
        assert_eq!([judged(false, 80), judged(true, 81)], [Kind::InDoubt; 2]);
    }
}
