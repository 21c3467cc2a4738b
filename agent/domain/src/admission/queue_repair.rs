//! Decides what becomes of the differences between a running slave's queues and its master's: when they are compared, which
//! topics the slave drops at once, and what is left for a restart or a person. Pure.

use super::queues::{Difference, Kind, Tables};
use crate::vocabulary::Cause;
use std::{collections::BTreeSet, time::Duration};

/// The pause between two comparisons, and what each queue adds to it.
const PAUSE: Duration = Duration::from_secs(60);
const FOR_EACH_QUEUE: Duration = Duration::from_millis(200);
/// After a sign of a difference, the pause is so many times shorter.
const HASTE: u32 = 20;
/// The pause before the same difference causes another restart.
const RESTART_PAUSE: Duration = Duration::from_secs(3600);

/// What a slave's agent sees at one look.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Look {
    /// It changes when the master deletes a topic.
    pub stamp: u64,
    /// Up to where the slave's queues had all messages, just after that stamp was read.
    pub dispatched: u64,
}

/// What a slave's agent remembers of its comparisons with one master. Times are by a clock that never goes back.
#[derive(Debug, Clone, Default)]
pub struct Comparisons {
    /// The last look, while a comparison is due.
    settled: Option<Look>,
    /// When the last comparison ended, and the pause after it.
    last: (Duration, Duration),
    /// The master's stamp that it covered.
    stamp: u64,
    /// The queues that differed in it, and whether they were in doubt.
    suspects: BTreeSet<(String, u32, bool)>,
}

impl Comparisons {
    /// `stamp` changes when the master deletes a topic.
    pub fn is_due(&mut self, stamp: u64, now: Duration) -> bool {
        let haste = if stamp != self.stamp || !self.suspects.is_empty() { HASTE } else { 1 };
        let is_due = now >= self.last.0 + self.last.1 / haste;
        self.settled = self.settled.filter(|_| is_due);
        is_due
    }

    /// Returns for how long the last comparison counts.
    pub fn validity(&self) -> Duration {
        self.last.1 + 5 * PAUSE
    }

    /// Returns what a comparison covers: what the slave had dispatched one look ago is on both members now. The stamp is
    /// as old, because all messages of a topic that was deleted since may lie behind that end.
    pub fn scope(&mut self, look: Option<Look>) -> Option<Look> {
        let (before, look) = std::mem::replace(&mut self.settled, look).zip(look)?;
        Some(Look { stamp: before.stamp, dispatched: before.dispatched.min(look.dispatched) })
    }

    /// Takes in a comparison of so many queues, and returns the differences that the one before had too. Retention can
    /// cause one that lasts for one comparison, and the proof of a deletion can come after the first.
    pub fn confirm(&mut self, found: &[Difference], queues: usize, stamp: u64, now: Duration) -> Vec<Difference> {
        (self.stamp, self.last) = (stamp, (now, PAUSE + FOR_EACH_QUEUE * queues as u32));
        let key = |it: &Difference| (it.topic.clone(), it.queue, matches!(it.kind, Kind::InDoubt | Kind::Refilled));
        let before = std::mem::replace(&mut self.suspects, found.iter().map(key).collect());
        found.iter().filter(|it| before.contains(&key(it))).cloned().collect()
    }
}

/// Returns the queues of each topic that the master has deleted. A broker can only drop all queues of a topic.
pub fn deleted_topics(found: &[Difference]) -> impl Iterator<Item = &[Difference]> {
    found.chunk_by(|one, other| one.topic == other.topic).filter(|all| all.iter().all(|it| it.kind == Kind::Deleted))
}

/// Returns whether a queue can stay on the slave until its next start: no client reaches a topic that the master lacks.
/// The queue differs again when somebody creates the topic.
pub fn is_dormant(it: &Difference, master: &Tables) -> bool {
    it.kind == Kind::Deleted && !master.topics.contains(&it.topic)
}

/// Returns whether a queue has messages of a topic's earlier life. Retention never causes that, so one comparison is enough
/// to keep consumers away.
pub fn is_outdated(it: &Difference) -> bool {
    it.kind == Kind::Deleted || it.is_renewal()
}

/// Returns whether a member drops such a topic now. `ends` are those of its master's queues, asked after the comparison.
pub fn may_delete(is_slave: bool, ends: &[i64]) -> bool {
    is_slave && ends.iter().all(|end| *end <= 0)
}

/// Returns whether a slave restarts for a difference. `last` is the cause of its last such restart, and the time since.
pub fn may_restart(difference: &Cause, last: Option<(&Cause, Duration)>) -> bool {
    last.is_none_or(|(cause, age)| cause != difference || age >= RESTART_PAUSE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{admission::queues::Span, vocabulary::cause};

    const SECOND: Duration = Duration::from_secs(1);

    fn difference(topic: &str, queue: u32, kind: Kind) -> Difference {
        Difference { topic: topic.to_owned(), queue, kind, own: Span::default(), master: Span::default() }
    }

    #[test]
    fn a_difference_counts_when_two_comparisons_in_a_row_have_it() {
        let mut all = Comparisons::default();
        let kinds = [Kind::Misnumbered, Kind::Misnumbered, Kind::InDoubt, Kind::InDoubt];
        assert_eq!(kinds.map(|kind| all.confirm(&[difference("T", 0, kind)], 1, 0, SECOND).len()), [0, 1, 0, 1]);
    }

    #[test]
    fn a_deletion_on_the_master_hastens_the_next_comparison() {
        let mut all = Comparisons::default();
        all.confirm(&[], 100, 7, Duration::ZERO);
        let looks = [(7, 79), (7, 80), (8, 3), (8, 4)];
        assert_eq!(looks.map(|(stamp, at)| all.is_due(stamp, SECOND * at)), [false, true, false, true]);
    }

    #[test]
    fn only_what_was_dispatched_at_two_looks_is_compared() {
        let mut all = Comparisons::default();
        let looks = [Some(5), Some(9), Some(7), None].map(|it| it.map(|dispatched| Look { stamp: 0, dispatched }));
        assert_eq!(looks.map(|it| all.scope(it).map(|it| it.dispatched)), [None, Some(5), Some(7), None]);
    }

    #[test]
    fn a_deletion_between_two_looks_hastens_one_more_comparison() {
        let mut all = Comparisons::default();
        all.scope(Some(Look { stamp: 7, dispatched: 100 }));
        let scope = all.scope(Some(Look { stamp: 8, dispatched: 900 }));
        assert_eq!(scope, Some(Look { stamp: 7, dispatched: 100 }));
        all.confirm(&[], 100, 7, Duration::ZERO);
        assert!(all.is_due(8, SECOND * 10));
    }

    #[test]
    fn a_topic_stays_if_a_queue_is_in_doubt_or_refilled_or_the_slave_was_elected() {
        let found =
            [difference("A", 0, Kind::Deleted), difference("A", 1, Kind::InDoubt), difference("B", 0, Kind::Deleted)];
        assert_eq!(Vec::from_iter(deleted_topics(&found)), [&found[2..]]);
        assert!(may_delete(true, &[0, 0]) && !may_delete(true, &[0, 1]) && !may_delete(false, &[0]));
    }

    #[test]
    fn a_queue_that_retention_has_shortened_is_not_outdated() {
        let span = |offsets, first| Span { offsets, places: Some((first, 900)), ..Span::default() };
        let beside = |master| Difference { own: span(0..20, 0), master, ..difference("T", 0, Kind::Misnumbered) };
        assert_eq!([span(0..10, 400), span(10..20, 400)].map(|it| is_outdated(&beside(it))), [true, false]);
        assert_eq!([Kind::Deleted, Kind::InDoubt].map(|it| is_outdated(&difference("T", 0, it))), [true, false]);
    }

    #[test]
    fn the_same_difference_restarts_a_slave_once_an_hour() {
        let [same, other] = ["A", "B"].map(|topic| cause("queues-differ", topic, ""));
        let lasts = [None, Some((&other, SECOND)), Some((&same, SECOND * 3599)), Some((&same, SECOND * 3600))];
        assert_eq!(lasts.map(|last| may_restart(&same, last)), [true, true, false, true]);
    }

    #[test]
    fn a_deleted_topic_needs_no_restart_until_it_is_made_again() {
        let master = Tables { topics: ["Again".to_owned()].into(), ..Tables::default() };
        assert_eq!(["Gone", "Again"].map(|it| is_dormant(&difference(it, 0, Kind::Deleted), &master)), [true, false]);
    }
}
