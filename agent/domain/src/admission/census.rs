//! Tells a deleted topic from lost queue files. In: which queues a store has, each time that changes. Out: the part of
//! the log in which a message without a queue was deleted on purpose. Pure.
//!
//! A running broker has its queues in memory, and drops one only for `deleteTopic`. So a queue that one process had and
//! then lacks was deleted. One that vanishes between two processes may be lost.

use crate::vocabulary::Timestamp;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

/// For each queue of a topic, where its message with offset 0 lies in the log; 0 if the queue does not say.
pub type Origins = BTreeMap<u32, u64>;
/// Topic → the ids of its queues.
pub type Queues = BTreeMap<String, BTreeSet<u32>>;

/// The queues of one store, as its agent last saw them under a running broker.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Census {
    /// When that process started.
    pub process: Timestamp,
    /// Where the log ended at the first and at the last count under it.
    log: Range<u64>,
    pub topics: Queues,
    /// Topic → from where on all its messages are known to have had a queue, unless that is `log.start`.
    floors: BTreeMap<String, u64>,
    /// Topic → where the log ended when a process was last seen to drop all its queues. That outlasts the process.
    #[serde(default)]
    pub deletions: BTreeMap<String, u64>,
}

impl Census {
    /// Returns the first count under a process, whose log has this `end`. The first census of a store trusts what it finds.
    pub fn begin(before: Option<&Self>, process: Timestamp, found: &BTreeMap<String, Origins>, end: u64) -> Self {
        let floor = |topic: &str, origins: &Origins| match before {
            Some(before) if before.has_seen(topic, origins) => before.floor(topic),
            Some(_) => origins.values().copied().min().unwrap_or(end),
            None => 0,
        };
        // A log that was cut has other messages in those places, and a recovery can bring deleted ones back.
        let mut deletions = before.map(|it| it.deletions.clone()).unwrap_or_default();
        deletions.retain(|topic, at| *at <= end && found.get(topic).into_iter().flatten().all(|(_, it)| it >= at));
        let found = found.iter().filter(|(_, origins)| !origins.is_empty());
        Self {
            process,
            log: end..end,
            topics: found.clone().map(|(topic, origins)| (topic.clone(), origins.keys().copied().collect())).collect(),
            floors: found.map(|(topic, origins)| (topic.clone(), floor(topic, origins))).collect(),
            deletions,
        }
    }

    /// Notes the topics of the last count that a later one lacks. `log` is what the store had just before that count.
    pub fn note_deletions(&mut self, later: &Queues, log: &Range<u64>) {
        let gone = self.topics.keys().filter(|topic| !later.contains_key(*topic));
        self.deletions.extend(gone.map(|topic| (topic.clone(), log.end)));
        self.deletions.retain(|_, at| *at > log.start);
    }

    /// Takes in a later count under the same process.
    pub fn renew(&mut self, topics: Queues, end: u64) {
        (self.topics, self.log.end) = (topics, end);
    }

    /// Returns the part of the log in which a topic's messages were deleted, if its queues have these origins now.
    pub fn deleted(&self, topic: &str, origins: &Origins) -> Option<Range<u64>> {
        // A deletion takes all queues of a topic, so none is older.
        let part = self.floor(topic)..origins.values().copied().fold(self.log.end, u64::min);
        (self.has_seen(topic, origins) && !part.is_empty()).then_some(part)
    }

    /// Returns the queues of the last count that a later one lacks.
    pub fn missing_in(&self, later: &Queues) -> Vec<(String, u32)> {
        let all = self.topics.iter().flat_map(|(topic, ids)| ids.iter().map(move |id| (topic, *id)));
        all.filter(|(topic, id)| later.get(*topic).is_none_or(|ids| !ids.contains(id)))
            .map(|(topic, id)| (topic.clone(), id))
            .collect()
    }

    fn floor(&self, topic: &str) -> u64 {
        self.floors.get(topic).copied().unwrap_or(self.log.start)
    }

    /// Returns whether every queue of the last count is still there, and has not begun anew.
    fn has_seen(&self, topic: &str, origins: &Origins) -> bool {
        let is_old = |id: &u32| origins.get(id).is_some_and(|origin| *origin < self.log.end);
        self.topics.get(topic).into_iter().flatten().all(is_old) && (origins.is_empty() || origins.keys().any(is_old))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The place of a message that only the slave's queue has.
    const OLD: u64 = 100;

    fn numbered(origins: &[u64]) -> Origins {
        (0..).zip(origins.iter().copied()).collect()
    }

    #[test]
    fn a_queue_whose_files_are_gone_is_asked_for_by_its_id() {
        let (mut census, of) =
            (Census::default(), |ids: &[u32]| Queues::from([("T".into(), ids.iter().copied().collect())]));
        census.renew(of(&[2, 7]), 200);
        assert_eq!(census.missing_in(&of(&[0, 2])), [("T".to_owned(), 7)]);
        assert_eq!(census.deleted("T", &[(0, 150), (2, 160)].into()), None);
    }

    fn start(before: Option<&Census>, origins: &[u64], end: u64) -> Census {
        let found = (!origins.is_empty()).then(|| ("T".to_owned(), numbered(origins)));
        Census::begin(before, Timestamp(end), &found.into_iter().collect(), end)
    }

    fn counted(mut census: Census, queues: u32, end: u64) -> Census {
        census.renew((queues > 0).then(|| ("T".to_owned(), (0..queues).collect())).into_iter().collect(), end);
        census
    }

    fn proves(census: &Census, origins: &[u64]) -> bool {
        census.deleted("T", &numbered(origins)).is_some_and(|part| part.contains(&OLD))
    }

    #[test]
    fn a_queue_that_one_process_had_and_then_lacks_was_deleted() {
        let restarted = start(Some(&start(None, &[OLD], 200)), &[OLD], 300);
        assert!(proves(&counted(restarted.clone(), 0, 400), &[]));
        assert!(proves(&counted(restarted, 1, 400), &[350]), "it was refilled");
        assert!(proves(&counted(start(None, &[], 50), 1, 400), &[350]), "all between two counts");
    }

    #[test]
    fn a_queue_that_vanishes_under_a_stopped_broker_may_be_lost() {
        for before in [start(None, &[OLD], 200), start(None, &[], 50)] {
            assert!(!proves(&before, &[]), "it is still stopped");
            let after = start(Some(&before), &[], 300);
            assert!(!proves(&after, &[]) && !proves(&counted(after, 1, 400), &[350]));
            let late = start(Some(&before), &[350], 400);
            assert!(!proves(&late, &[350]) && !proves(&start(Some(&late), &[350], 500), &[350]));
        }
    }

    #[test]
    fn one_lost_queue_of_several_is_no_deletion() {
        let before = start(None, &[OLD, 150], 200);
        for origins in [&[150][..], &[350, 150]] {
            assert!(!proves(&before, origins) && !proves(&start(Some(&before), origins, 400), origins));
        }
    }

    #[test]
    fn a_deletion_is_remembered_while_the_log_has_its_messages_and_no_queue_does() {
        let mut census = start(None, &[OLD], 200);
        census.note_deletions(&census.topics.clone(), &(0..250));
        assert!(census.deletions.is_empty() && start(Some(&census), &[], 300).deletions.is_empty(), "it may be lost");
        census.note_deletions(&Queues::new(), &(0..300));
        let mut census = counted(census, 0, 310);
        let after_start = |origins: &[u64], end| start(Some(&census), origins, end).deletions.get("T").copied();
        assert_eq!([after_start(&[], 400), after_start(&[300], 400)], [Some(300); 2]);
        assert_eq!([after_start(&[], 299), after_start(&[350, OLD], 400)], [None; 2]);
        census.note_deletions(&Queues::new(), &(300..900));
        assert!(census.deletions.is_empty(), "its messages have expired");
    }

    #[test]
    fn the_proof_for_a_refilled_topic_survives_a_restart() {
        let refilled = counted(start(None, &[OLD], 200), 1, 400);
        assert!(proves(&start(Some(&refilled), &[350, 450], 500), &[350, 450]));
    }
}
