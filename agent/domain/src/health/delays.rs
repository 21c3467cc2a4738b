//! Finds a delay level that a master has stopped delivering. Each level is one chain of tasks, and an OutOfMemoryError ends
//! it without a line in any log (4.9.4 `ScheduleMessageService`). Retries of push consumers use these levels too.

pub use crate::rocketmq::timers::delay_levels;

use super::{Findings, facts::BrokerFacts, finding};
use crate::vocabulary::InstanceName;
use std::{collections::BTreeMap, ops::Range, time::Duration};

/// The broker's key with the delay of each level.
pub const KEY: &str = "messageDelayLevel";
/// Delayed messages are normally 100 ms late.
const LIMIT: Duration = Duration::from_secs(60);

/// The messages that wait in one delay level.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DelayQueue {
    /// Their queue offsets.
    pub offsets: Range<u64>,
    /// For how long the first one has been first. [`DelayClock`] sets it.
    pub wait: Duration,
}

/// When each level's first message was first seen, by process, level and offset.
#[derive(Debug, Clone, Default)]
pub struct DelayClock(BTreeMap<(u32, usize, u64), Duration>);

impl DelayClock {
    /// Sets the wait of each level's queue. `now` is by any clock that does not go back.
    pub fn see(&mut self, now: Duration, pid: u32, queues: &mut BTreeMap<usize, DelayQueue>) {
        let before = std::mem::take(&mut self.0);
        for (level, queue) in queues.iter_mut().filter(|(_, it)| !it.offsets.is_empty()) {
            let head = (pid, *level, queue.offsets.start);
            let since = before.get(&head).copied().unwrap_or(now);
            self.0.insert(head, since);
            queue.wait = now.saturating_sub(since);
        }
    }
}

/// Returns the lowest level whose first message is overdue, and the number of messages in it.
fn stalled_level(queues: &BTreeMap<usize, DelayQueue>, levels: &str) -> Option<(usize, u64)> {
    queues.iter().filter(|(_, it)| it.wait >= LIMIT).find_map(|(level, it)| {
        let delay = *delay_levels(levels).get(level.checked_sub(1)?)?;
        (it.wait.saturating_sub(delay) >= LIMIT).then(|| (*level, it.offsets.end - it.offsets.start))
    })
}

/// Warns of a master that is ready, and yet holds back messages that are due. One that is not ready may be unable to
/// store them, and a restart would not help it.
pub(super) fn judge_delays(instance: &InstanceName, facts: &BrokerFacts, findings: &mut Findings) {
    if findings.reasons.is_empty()
        && let Some(runtime) = facts.runtime.known()
        && let Some(levels) = facts.config.known().and_then(|it| it.get(KEY))
        && let Some((level, count)) = stalled_level(&runtime.delay_queues, levels)
    {
        let cause = finding::DELAYS_STALLED.with(&[("level", &level), ("count", &count), ("instance", instance)]);
        findings.warnings.push(cause);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Shows the clock a level's offsets at these seconds, and returns the last judgement.
    fn stall(level: usize, looks: [(u64, Range<u64>); 2]) -> Option<(usize, u64)> {
        let (mut clock, mut queues) = (DelayClock::default(), BTreeMap::new());
        for (second, offsets) in looks {
            queues.insert(level, DelayQueue { offsets, ..DelayQueue::default() });
            clock.see(Duration::from_secs(second), 1, &mut queues);
        }
        stalled_level(&queues, "5s 2h")
    }

    #[test]
    fn a_level_has_stalled_a_minute_after_its_first_message_was_due() {
        assert_eq!(stall(1, [(0, 7..8), (64, 7..20)]), None);
        assert_eq!(stall(1, [(0, 7..8), (65, 7..20)]), Some((1, 13)));
        assert_eq!(stall(2, [(0, 7..8), (7259, 7..20)]), None);
    }

    #[test]
    fn a_level_that_moves_or_was_empty_has_not_stalled() {
        assert_eq!(stall(1, [(0, 7..9), (900, 8..20)]), None);
        assert_eq!(stall(1, [(0, 7..7), (900, 7..20)]), None);
    }

    #[test]
    fn a_level_without_a_known_delay_has_not_stalled() {
        assert_eq!([0, 3].map(|level| stall(level, [(0, 7..8), (9000, 7..8)])), [None; 2]);
    }
}
