//! Finds what a table of topics has missed. A broker does not flush that table, and a slave copies it up to a minute late. So a
//! new master can hide the messages of a topic or queue that was just added. The log shows that: it has a later message there.

use crate::vocabulary::Timestamp;
use std::ops::Range;

/// The last message of a queue.
#[derive(Debug, Clone, Copy)]
pub struct LastMessage {
    pub queue: u32,
    pub stored: Timestamp,
    /// A client sent it straight there. A timer also reaches a queue that a person has removed since.
    pub is_direct: bool,
}

/// The time in which a master's table may have missed changes.
#[derive(Debug, Clone)]
pub struct Gap {
    pub time: Range<Timestamp>,
    /// It begins at the table's last change. Otherwise a person may have removed queues within it.
    pub is_exact: bool,
}

impl Gap {
    /// Returns the least numbers of read and write queues that a topic needs; `None` if it stays as it is. `beyond` has the
    /// queues that the table lacks.
    pub fn queues(&self, is_listed: bool, beyond: &[LastMessage]) -> Option<(u32, u32)> {
        let missed = beyond.iter().filter(|it| self.time.start < it.stored && it.stored < self.time.end);
        let count = |it: &LastMessage| it.queue.saturating_add(1);
        let write = missed.clone().filter(|it| self.is_exact && it.is_direct).map(count).max();
        Some((missed.map(count).max()?, write.or(is_listed.then_some(0))?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the answers for a listed topic and for a missing one.
    fn queues(is_exact: bool, stored: u64, is_direct: bool) -> [Option<(u32, u32)>; 2] {
        let gap = Gap { time: Timestamp(10)..Timestamp(20), is_exact };
        [true, false].map(|it| gap.queues(it, &[LastMessage { queue: 3, stored: Timestamp(stored), is_direct }]))
    }

    #[test]
    fn a_send_after_the_tables_last_change_brings_its_queue_back() {
        assert_eq!(queues(true, 11, true), [Some((4, 4)); 2]);
    }

    #[test]
    fn what_a_person_removed_before_or_since_stays_away() {
        assert_eq!([10, 20].map(|stored| queues(true, stored, true)), [[None; 2]; 2]);
    }

    #[test]
    fn doubt_opens_a_queue_only_to_consumers_and_creates_no_topic() {
        assert_eq!([queues(false, 11, true), queues(true, 11, false)], [[Some((4, 0)), None]; 2]);
    }
}
