//! Counts the messages of some queues that consumer groups have not read. Pure.
//!
//! `consumers`, `unread` and `group remove` count over all that a master has. The judgement of an heir counts over the part that only
//! the master has.

use super::offsets::Offsets;
use crate::{health::consumers::unread, rocketmq::topics::PROXY_HEARTBEATS};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

/// Topic and queueId → the queue offsets of some messages.
pub type Spans = BTreeMap<(String, u32), Range<i64>>;

/// The messages of one topic that one consumer group has not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Backlog {
    pub topic: String,
    /// `None` if no group has ever read the topic.
    pub group: Option<String>,
    pub messages: u64,
}

/// Returns each backlog that is not empty. A group that reads a topic needs all its queues, also those in which it has
/// no offset. Nobody needs the old heartbeats of proxies.
pub fn backlogs(spans: &Spans, offsets: &Offsets) -> Vec<Backlog> {
    let mut sums = BTreeMap::<_, u64>::new();
    for ((topic, queue), span) in spans.iter().filter(|((topic, _), _)| topic != PROXY_HEARTBEATS) {
        let prefix = format!("{topic}@");
        let readers = offsets.range(prefix.clone()..);
        let mut readers: Vec<_> =
            readers.map_while(|(entry, all)| Some((Some(entry.strip_prefix(&prefix)?), all.get(queue)))).collect();
        readers.extend(readers.is_empty().then_some((None, None)));
        for (group, offset) in readers {
            let sum = sums.entry((topic, group)).or_default();
            *sum = sum.saturating_add(unread(span, offset.copied().unwrap_or_default()));
        }
    }
    let found = sums.into_iter().filter(|(_, messages)| *messages > 0);
    found
        .map(|((topic, group), messages)| Backlog { topic: topic.clone(), group: group.map(str::to_owned), messages })
        .collect()
}

/// Topic and queueId → the next message that one consumer reads.
pub type Position = BTreeMap<(String, u32), i64>;

/// Replaces a broadcasting group's offsets by those of its slowest member in each queue. Without the `members`, it needs
/// all messages of its topics.
pub fn set_broadcast(offsets: &mut Offsets, group: &str, topics: &BTreeSet<String>, members: Option<Vec<Position>>) {
    let suffix = format!("@{group}");
    offsets.retain(|entry, _| members.is_none() || !entry.ends_with(&suffix));
    offsets.extend(topics.iter().map(|topic| (format!("{topic}{suffix}"), BTreeMap::new())));
    for ((topic, queue), offset) in members.into_iter().flatten().flatten() {
        let slowest = offsets.entry(topic + &suffix).or_default().entry(queue).or_insert(offset);
        *slowest = offset.min(*slowest);
    }
}

/// Returns the part of each queue that lies before an heir's first message. A queue that the heir lacks ends at 0.
pub fn before_heir(master: &Spans, heir: &Spans) -> Spans {
    let first = |queue| heir.get(queue).filter(|it| it.end > 0).map_or(i64::MAX, |it| it.start);
    master.iter().map(|(queue, span)| (queue.clone(), span.start..span.end.min(first(queue)))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spans(all: &[(i64, i64)]) -> Spans {
        (0..).zip(all).map(|(queue, (start, end))| (("T".to_owned(), queue), *start..*end)).collect()
    }

    fn unread(spans: &Spans, offset: i64) -> u64 {
        let offsets = [("T@g".to_owned(), [(0, offset)].into()), ("TT@h".to_owned(), [(0, 0)].into())].into();
        backlogs(spans, &offsets).iter().map(|it| it.messages).sum()
    }

    #[test]
    fn a_broadcasting_group_needs_what_its_slowest_member_needs_or_else_everything() {
        let at = |offset| Position::from([(("T".to_owned(), 0), offset)]);
        let left = |members| {
            let mut offsets = Offsets::from([("T@G".to_owned(), [(0, 50)].into())]);
            set_broadcast(&mut offsets, "G", &["T".to_owned()].into(), members);
            backlogs(&spans(&[(0, 80)]), &offsets).iter().map(|it| it.messages).sum::<u64>()
        };
        assert_eq!([Some(vec![at(10), at(80)]), Some(vec![at(80)]), None].map(left), [70, 0, 80]);
    }

    #[test]
    fn a_queue_without_an_offset_counts_and_expired_messages_do_not() {
        assert_eq!(unread(&spans(&[(0, 5), (0, 7)]), 5), 7);
        assert_eq!([unread(&spans(&[(60, 60)]), 10), unread(&spans(&[(50, 60)]), 10)], [0, 10]);
    }

    #[test]
    fn a_topic_that_nobody_has_read_has_no_group() {
        let found = backlogs(&spans(&[(2, 5)]), &Offsets::new());
        assert_eq!(found, [Backlog { topic: "T".to_owned(), group: None, messages: 3 }]);
    }

    #[test]
    fn the_heartbeats_of_proxies_are_no_backlog() {
        let offsets = [(format!("{PROXY_HEARTBEATS}@G"), BTreeMap::new())].into();
        assert_eq!(backlogs(&[((PROXY_HEARTBEATS.to_owned(), 0), 0..3)].into(), &offsets), []);
    }

    #[test]
    fn an_heir_may_lack_only_what_was_read() {
        let lacks = |heir, offset| unread(&before_heir(&spans(&[(0, 960)]), &spans(&[heir])), offset);
        assert_eq!([lacks((785, 960), 10), lacks((785, 960), 785), lacks((0, 0), 10)], [775, 0, 950]);
    }
}
