//! Moves consumer offsets back after a log was shortened or forked. In: the offsets before the start, the present ones,
//! and where each queue stood at the fork. Out: the offsets to set. Pure.
//!
//! New messages take the queue offsets of the lost ones. A consumer that has read the lost ones would skip them. One
//! that RocketMQ corrects by itself jumps to the queue's present end, and drops what it had fetched but not consumed.

use super::{
    finding::REWIND_HELD,
    offsets::{Offsets, merged},
};
use crate::{
    health::finding::NOT_REWOUND,
    rocketmq::commit_log::Extent,
    rocketmq::topics::is_group_of_users,
    vocabulary::{Cause, InstanceName, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Topic and queueId → the offset that the queue's first message behind the fork has or will have.
pub type QueueForks = BTreeMap<(String, u32), i64>;

/// An order to move consumers back, on disk before the master starts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rewind {
    /// The offset in the commit log up to which all messages are those that consumers saw.
    pub fork: u64,
    /// A time at which the master had stored nothing behind the fork.
    pub at: Timestamp,
    /// No consumer goes on behind these offsets. An entry ends when its consumer has moved.
    pub ceilings: Offsets,
    /// Groups may be missing in `ceilings`, because a member of the group did not tell its offsets.
    pub may_lack_groups: bool,
    /// A running master has taken all ceilings, so each is at or before the fork.
    pub is_applied: bool,
    /// The master has refused the order for so long that it takes sends again. The agent goes on trying.
    #[serde(default)]
    pub is_overdue: bool,
    /// The master was elected and takes sends already, so a fence would only make some fail.
    #[serde(default)]
    pub is_unfenced: bool,
}

/// Unasked, a rewind replays at most what a master has stored in this time.
pub const LONGEST_REPLAY: Duration = Duration::from_secs(300);

/// A rewind that came too late, and waits for a person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldRewind {
    /// The time of the fork.
    pub at: Timestamp,
    /// Where the consumers would go back to.
    pub offsets: Offsets,
    /// How many messages they would have got again when it was held.
    pub messages: u64,
}

impl HeldRewind {
    /// Returns one for this and an `earlier` one.
    pub fn after(self, earlier: Option<Self>) -> Self {
        let Some(it) = earlier else { return self };
        Self {
            at: self.at.min(it.at),
            offsets: lowest(&self.offsets, &it.offsets),
            messages: self.messages.max(it.messages),
        }
    }

    /// Returns the offsets to set now, each with the number of messages that it replays.
    pub fn resets(&self, present: &Offsets) -> Vec<(Reset, u64)> {
        let resets = queues(&self.offsets).filter_map(|(topic, group, queue, offset)| {
            let reset = Reset { topic: topic.to_owned(), group: group.to_owned(), queue, offset, was_beyond: true };
            let replay = reset.offset_in(present).filter(|stored| *stored > offset)?.abs_diff(offset);
            Some((reset, replay))
        });
        resets.collect()
    }

    pub fn warning(&self, instance: &InstanceName, in_words: fn(Timestamp) -> String) -> Cause {
        REWIND_HELD.with(&[("time", &in_words(self.at)), ("messages", &self.messages), ("instance", instance)])
    }
}

/// One consumer offset to set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reset {
    pub topic: String,
    pub group: String,
    pub queue: u32,
    pub offset: i64,
    /// A stored offset was behind the fork.
    pub was_beyond: bool,
}

impl Reset {
    pub(crate) fn offset_in(&self, table: &Offsets) -> Option<i64> {
        table.get(&self.entry())?.get(&self.queue).copied()
    }

    /// Writes its offset into a table.
    pub(crate) fn enter(&self, table: &mut Offsets) {
        table.entry(self.entry()).or_default().insert(self.queue, self.offset);
    }

    /// Returns the key of its entry in a table of offsets.
    pub fn entry(&self) -> String {
        format!("{}@{}", self.topic, self.group)
    }
}

/// Returns topic, group, queueId and offset of each queue in a table.
pub fn queues(offsets: &Offsets) -> impl Iterator<Item = (&str, &str, u32, i64)> {
    let entries = offsets.iter().filter_map(|(entry, queues)| Some((entry.split_once('@')?, queues)));
    entries.flat_map(|((topic, group), queues)| queues.iter().map(move |(queue, at)| (topic, group, *queue, *at)))
}

/// Returns the offsets of both tables, of two for one queue the lower one.
fn lowest(one: &Offsets, other: &Offsets) -> Offsets {
    merged(one, other, i64::min)
}

/// Moves each offset that lies behind its queue's fork back to it.
pub fn clamp(offsets: &mut Offsets, forks: &QueueForks) {
    for (entry, queues) in offsets {
        let Some((topic, _)) = entry.split_once('@') else { continue };
        for (queue, offset) in queues {
            *offset = forks.get(&(topic.to_owned(), *queue)).map_or(*offset, |fork| (*offset).min(*fork));
        }
    }
}

impl Rewind {
    /// Returns an order without ceilings.
    pub fn to(fork: u64, at: Timestamp) -> Self {
        let ceilings = Offsets::new();
        Self { fork, at, ceilings, may_lack_groups: false, is_applied: false, is_overdue: false, is_unfenced: false }
    }

    /// Returns the order of a former slave, which has not copied the offsets of the youngest groups and queues.
    pub fn of_new_master(fork: u64, at: Timestamp) -> Self {
        Self { may_lack_groups: true, ..Self::to(fork, at) }
    }

    /// Returns the order of a starting master, whose slave has other queues of these topics. Consumers that have read
    /// there go back to the master's `own` offsets.
    pub fn of_renumbered(topics: &BTreeSet<String>, mut own: Offsets, end: u64, at: Timestamp) -> Self {
        own.retain(|entry, _| entry.split_once('@').is_some_and(|(topic, _)| topics.contains(topic)));
        Self { ceilings: own, is_unfenced: true, ..Self::to(end, at) }
    }

    /// Returns whether the master must refuse sends for this order.
    pub fn is_fence(&self) -> bool {
        !self.is_applied && !self.is_overdue && !self.is_unfenced
    }

    /// Returns the fork and the time, unless a running master has taken the order.
    pub fn debt(&self) -> Option<(u64, Timestamp)> {
        (!self.is_applied).then_some((self.fork, self.at))
    }

    /// Returns the order for a slave that takes over from a stopped master, with a log that has this `end`. Consumers may
    /// have read more than a master has that crashed, or whose store is emptied or restored.
    pub fn of_heir(master: &Extent, end: u64, now: Timestamp) -> Option<Self> {
        let may_be_short = master.is_open || master.end < end;
        master.rewind.or(may_be_short.then_some((end, now))).map(|(fork, at)| Self::of_new_master(fork, at))
    }

    pub fn warning(&self) -> Option<Cause> {
        (self.is_overdue && !self.is_applied).then(|| NOT_REWOUND.with(&[("offset", &self.fork)]))
    }

    /// Returns one order for this one and an `earlier` one that has not ended.
    pub fn after(self, earlier: Option<Self>) -> Self {
        let Some(earlier) = earlier else { return self };
        let ceilings = lowest(&self.ceilings, &earlier.ceilings);
        if earlier.is_applied {
            return Self { ceilings, ..self };
        }
        let may_lack_groups = self.may_lack_groups || earlier.may_lack_groups;
        let (fork, at) = (self.fork.min(earlier.fork), self.at.min(earlier.at));
        Self { fork, at, ceilings, may_lack_groups, is_unfenced: self.is_unfenced && !earlier.is_fence(), ..self }
    }

    /// Returns the offsets to set for the queues in `present`. A queue without a known fork is left out.
    ///
    /// Users' groups are set even if their stored offset is right, because a running consumer holds its own. RocketMQ's
    /// own groups hold none, so once the order is applied, they pass the fork only by reading new messages.
    pub fn resets(&self, present: &Offsets, forks: &QueueForks) -> Vec<Reset> {
        let resets = queues(present).filter_map(|(topic, group, queue, stored)| {
            let fork = *forks.get(&(topic.to_owned(), queue))?;
            let entry = self.ceilings.get(&format!("{topic}@{group}"));
            let ceiling = entry.and_then(|queues| queues.get(&queue)).copied().unwrap_or(stored);
            let (offset, was_beyond) = (stored.min(ceiling).min(fork), stored.max(ceiling) > fork);
            let reset = Reset { topic: topic.to_owned(), group: group.to_owned(), queue, offset, was_beyond };
            (offset >= 0 && (was_beyond && !self.is_applied || is_group_of_users(group))).then_some(reset)
        });
        resets.collect()
    }

    /// Does the same for an order that is older than [`LONGEST_REPLAY`]. Only consumers that have not moved since the
    /// fork go back. The others have read on, or a person has moved them.
    ///
    /// An offset that is right is set too. Its consumer may come from a former master, with offsets of that branch.
    pub fn late_resets(&self, present: &Offsets, forks: &QueueForks) -> (Vec<Reset>, Option<HeldRewind>) {
        let mut resets = self.resets(present, forks);
        let goes_back = |it: &Reset| it.offset_in(present) > Some(it.offset);
        resets.retain(|it| goes_back(it) || !it.was_beyond);
        let mut held = HeldRewind { at: self.at, offsets: Offsets::new(), messages: 0 };
        // 4.x can only move all queues that a group reads of a topic.
        let has_moved = |it: &&Reset| goes_back(it) && it.offset_in(present) != it.offset_in(&self.ceilings);
        let moved = BTreeSet::from_iter(resets.iter().filter(has_moved).map(Reset::entry));
        for reset in resets.extract_if(.., |it| moved.contains(&it.entry())) {
            let fork = forks.get(&(reset.topic.clone(), reset.queue)).filter(|_| !reset.was_beyond);
            Reset { offset: fork.copied().unwrap_or(reset.offset), ..reset }.enter(&mut held.offsets);
        }
        held.messages = held.resets(present).iter().map(|(_, replay)| replay).sum();
        (resets, Some(held).filter(|it| it.messages > 0))
    }

    /// Ends the entries whose consumers have moved since they were set. A broker ignores commits until then.
    pub fn forget_moved(&mut self, present: &Offsets) {
        for (entry, queues) in &mut self.ceilings {
            queues.retain(|queue, ceiling| {
                present.get(entry).and_then(|it| it.get(queue)).is_none_or(|it| it == ceiling)
            });
        }
        self.ceilings.retain(|_, queues| !queues.is_empty());
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn table(entry: &str, offset: i64) -> Offsets {
        [(entry.to_owned(), [(0, offset)].into())].into()
    }

    fn order(fork: u64, ceilings: Offsets) -> Rewind {
        Rewind { ceilings, ..Rewind::to(fork, Timestamp(fork)) }
    }

    fn set(ceiling: Offsets, present: Offsets, fork: i64) -> Vec<i64> {
        let forks = [(("T".to_owned(), 0), fork)].into();
        order(0, ceiling).resets(&present, &forks).iter().map(|reset| reset.offset).collect()
    }

    #[test]
    fn an_offset_of_the_lost_branch_goes_back_although_the_queue_has_grown() {
        assert_eq!(set(table("T@g", 56), table("T@g", 900), 40), [40]);
        assert_eq!(set(Offsets::new(), table("T@g", 900), 40), [40]);
    }

    #[test]
    fn a_slow_consumer_that_rocketmq_moved_to_the_end_gets_its_place_back() {
        assert_eq!(set(table("T@g", 30), table("T@g", 45), 40), [30]);
    }

    #[test]
    fn rocketmqs_own_groups_are_moved_only_from_behind_the_fork() {
        let own = |offset| table("T@CID_RMQ_SYS_TRANS", offset);
        assert_eq!([set(own(30), own(35), 40), set(own(50), own(50), 40)], [vec![], vec![40]]);
    }

    #[test]
    fn the_check_of_transactions_may_pass_the_fork_of_an_applied_order() {
        let own = |offset| table("T@CID_RMQ_SYS_TRANS", offset);
        let applied = Rewind { is_applied: true, ..order(0, own(30)) };
        assert_eq!(applied.resets(&own(50), &[(("T".to_owned(), 0), 40)].into()), []);
    }

    #[test]
    fn a_second_loss_keeps_the_first_fork_only_until_that_was_applied() {
        let (first, second) = (order(700, table("T@g", 5)), order(900, table("T@g", 9)));
        assert_eq!(second.clone().after(Some(first.clone())), first);
        let applied = Rewind { is_applied: true, ..first };
        assert_eq!(second.after(Some(applied)), order(900, table("T@g", 5)));
    }

    #[test]
    fn an_overdue_order_turns_from_a_fence_into_a_warning_and_keeps_its_fork() {
        let fresh = order(700, table("T@g", 5));
        let overdue = Rewind { is_overdue: true, ..fresh.clone() };
        let applied = Rewind { is_applied: true, ..overdue.clone() };
        let shown = [&fresh, &overdue, &applied].map(|order| (order.is_fence(), order.warning().is_some()));
        assert_eq!(shown, [(true, false), (false, true), (false, false)]);
        assert_eq!(order(900, table("T@g", 9)).after(Some(overdue)), fresh);
    }

    #[test]
    fn an_entry_ends_when_its_consumer_has_moved() {
        let mut rewind = order(0, lowest(&table("T@g", 5), &table("T@h", 5)));
        rewind.forget_moved(&lowest(&table("T@g", 5), &table("T@h", 6)));
        assert_eq!(rewind.ceilings, table("T@g", 5));
    }

    #[test]
    fn a_late_rewind_moves_only_a_consumer_that_has_not_read_on() {
        let late = |ceiling, stored| {
            let forks = [(("T".to_owned(), 0), 40)].into();
            let (resets, held) = order(0, table("T@g", ceiling)).late_resets(&table("T@g", stored), &forks);
            (resets.first().map(|it| it.offset), held.map(|it| it.messages))
        };
        assert_eq!(
            [late(56, 56), late(56, 5040), late(10, 30), late(56, 0)],
            [(Some(40), None), (None, Some(5000)), (None, None), (None, None)]
        );
    }

    proptest! {
        #[test]
        fn no_offset_moves_forward_or_stays_behind_the_fork(ceiling in 0i64..50, stored in 0i64..50, fork in 0i64..50) {
            let set = set(table("T@g", ceiling), table("T@g", stored), fork);
            prop_assert!(matches!(set[..], [to] if to <= ceiling && to <= stored && to <= fork));
        }
    }
}
