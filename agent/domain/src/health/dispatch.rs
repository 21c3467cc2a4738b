//! Finds a master that has stopped adding messages to its queues. One thread does that, and an Error on a full disk ends
//! it (5.5.0 `ReputMessageService`). The broker then still acknowledges sends.

use std::time::Duration;

/// A message is normally in its queue after a millisecond.
const LIMIT: Duration = Duration::from_secs(60);

/// The end of a commit log that no queue has yet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DispatchLag {
    pub bytes: u64,
    /// [`DispatchClock`] sets it.
    pub has_stalled: bool,
}

/// The process, the offset up to which it had dispatched, and when that was first seen.
#[derive(Debug, Clone, Default)]
pub struct DispatchClock(Option<(u32, u64, Duration)>);

impl DispatchClock {
    /// Judges the lag of a log that ends at `end`. `now` is by any clock that does not go back.
    pub fn see(&mut self, now: Duration, pid: u32, end: u64, lag: &mut DispatchLag) {
        let offset = end.saturating_sub(lag.bytes);
        // The broker reads the two numbers at different moments, so the offset of a busy one jitters.
        let first = self.0.filter(|(process, first, _)| *process == pid && offset.abs_diff(*first) <= lag.bytes / 100);
        self.0 = (lag.bytes > 0).then(|| first.unwrap_or((pid, offset, now)));
        lag.has_stalled = self.0.is_some_and(|(.., since)| now.saturating_sub(since) >= LIMIT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each look is a second, a pid, the log's end and the lag.
    fn has_stalled(looks: [(u64, u32, u64, u64); 2]) -> bool {
        let (mut clock, mut lag) = (DispatchClock::default(), DispatchLag::default());
        for (second, pid, end, bytes) in looks {
            lag.bytes = bytes;
            clock.see(Duration::from_secs(second), pid, end, &mut lag);
        }
        lag.has_stalled
    }

    #[test]
    fn a_lag_whose_start_stays_for_a_minute_has_stalled() {
        assert!(has_stalled([(0, 1, 1200, 200), (60, 1, 91_200, 90_000)]));
        assert!(!has_stalled([(0, 1, 1200, 200), (59, 1, 1200, 200)]));
    }

    #[test]
    fn a_slow_an_idle_or_a_restarted_broker_has_not_stalled() {
        assert!(!has_stalled([(0, 1, 1200, 200), (60, 1, 91_200, 80_000)]));
        assert!(!has_stalled([(0, 1, 1000, 0), (60, 1, 1200, 200)]));
        assert!(!has_stalled([(0, 1, 1200, 200), (60, 2, 1200, 200)]));
    }
}
