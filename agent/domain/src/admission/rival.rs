//! Decides whether a broker of a replaced host was a *rival*: it served a branch of its own while its group had another
//! master. In: where its log leaves the master's, and how long it ran. Out: the rewind that a person decides about. Pure.
//!
//! A former master that rejoins its group orders the rewind itself. A replaced host never rejoins, and may order nothing.

use super::{
    finding::RIVAL,
    offsets::Offsets,
    rewind::{HeldRewind, QueueForks, Reset, queues},
};
use crate::{
    rocketmq::topics::is_group_of_users,
    vocabulary::{Cause, InstanceName, Timestamp},
};
use std::time::Duration;

/// A master that ended so soon after its last copied message has failed with its host. The promotion came later, and its
/// rewind covers these consumers.
const LAST_MOMENTS: Duration = Duration::from_secs(10);

/// The end of a replaced host's log that its group's master does not have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Departure {
    /// When the last message was stored that both have. `None` if no such message is left.
    pub shared_at: Option<Timestamp>,
    /// Where the queues stood that have messages behind it.
    pub queues: QueueForks,
}

impl Departure {
    /// Returns the rewind for the groups in `offsets`, unless no consumer can have read the branch after the promotion.
    /// `ran_until` is by the clock that has stored the branch.
    pub fn rewind(&self, ran_until: Option<Timestamp>, offsets: &Offsets) -> Option<HeldRewind> {
        if ran_until.zip(self.shared_at).is_some_and(|(end, shared)| end >= shared && end.since(shared) <= LAST_MOMENTS)
        {
            return None;
        }
        let mut held = HeldRewind { at: self.shared_at.unwrap_or_default(), offsets: Offsets::new(), messages: 0 };
        // Also a consumer that has not passed the fork: it may be on its way from the rival.
        for (topic, group, queue, _) in queues(offsets).filter(|(_, group, ..)| is_group_of_users(group)) {
            if let Some(&offset) = self.queues.get(&(topic.to_owned(), queue)) {
                Reset { topic: topic.into(), group: group.into(), queue, offset, was_beyond: true }
                    .enter(&mut held.offsets);
            }
        }
        held.messages = held.resets(offsets).iter().map(|(_, replay)| replay).sum();
        Some(held).filter(|it| !it.offsets.is_empty())
    }
}

pub fn warning(instance: &InstanceName) -> Cause {
    RIVAL.with(&[("instance", instance)])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(entry: &str, offset: i64) -> Offsets {
        [(entry.to_owned(), [(0, offset)].into())].into()
    }

    /// The last shared message is of second 100, and the queue stood at 40.
    fn rewind(ran_until: Option<u64>, offsets: &Offsets) -> Option<(Offsets, u64)> {
        let departure = Departure { shared_at: Some(Timestamp(100_000)), queues: [(("T".to_owned(), 0), 40)].into() };
        departure.rewind(ran_until.map(|it| Timestamp(it * 1000)), offsets).map(|it| (it.offsets, it.messages))
    }

    #[test]
    fn only_a_master_that_failed_with_its_host_was_no_rival() {
        let found = [Some(110), Some(111), Some(20), None].map(|end| rewind(end, &table("T@g", 56)).is_some());
        assert_eq!(found, [false, true, true, true]);
    }

    #[test]
    fn a_consumer_is_noted_before_it_has_come_over() {
        let noted = [56, 40, 30].map(|stored| rewind(None, &table("T@g", stored)));
        assert_eq!(noted, [16, 0, 0].map(|messages| Some((table("T@g", 40), messages))));
    }

    #[test]
    fn other_topics_and_rocketmqs_own_groups_stay() {
        assert_eq!(["U@g", "T@CID_RMQ_SYS_TRANS"].map(|entry| rewind(None, &table(entry, 56))), [None, None]);
    }
}
