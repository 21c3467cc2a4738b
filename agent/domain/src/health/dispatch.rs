//! Finds a broker that has stopped adding messages to its queues. One thread does that, and an Error on a full disk ends
//! it (5.5.0 `ReputMessageService`). The broker then still acknowledges sends. A slave also stops at a message that it
//! cannot read, and goes on copying.

use std::time::Duration;

/// A message is normally in its queue after a millisecond.
const LIMIT: Duration = Duration::from_secs(60);

/// The end of a commit log that no queue has yet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DispatchLag {
    pub bytes: u64,
    /// [`DispatchClock`] sets it.
    pub has_stalled: bool,
    /// The log has grown since it stalled. Until then, a slave may only wait for the rest of a message.
    pub has_grown: bool,
}

#[derive(Debug, Clone, Default)]
pub struct DispatchClock {
    /// The process, the offset up to which it had dispatched, and when that was first seen.
    first: Option<(u32, u64, Duration)>,
    /// The log's end when it stalled.
    end: Option<u64>,
}

impl DispatchClock {
    /// Judges the lag of a log that ends at `end`. `now` is by any clock that does not go back.
    pub fn see(&mut self, now: Duration, pid: u32, end: u64, lag: &mut DispatchLag) {
        let offset = end.saturating_sub(lag.bytes);
        // The broker reads the two numbers at different moments, so the offset of a busy one jitters.
        let first =
            self.first.filter(|(process, first, _)| *process == pid && offset.abs_diff(*first) <= lag.bytes / 100);
        self.first = (lag.bytes > 0).then(|| first.unwrap_or((pid, offset, now)));
        lag.has_stalled = self.first.is_some_and(|(.., since)| now.saturating_sub(since) >= LIMIT);
        self.end = lag.has_stalled.then(|| self.end.unwrap_or(end));
        lag.has_grown = self.end.is_some_and(|it| it < end);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each look is a second, a pid, the log's end and the lag.
    fn after(looks: &[(u64, u32, u64, u64)]) -> DispatchLag {
        let (mut clock, mut lag) = (DispatchClock::default(), DispatchLag::default());
        for &(second, pid, end, bytes) in looks {
            lag.bytes = bytes;
            clock.see(Duration::from_secs(second), pid, end, &mut lag);
        }
        lag
    }

    fn has_stalled(looks: [(u64, u32, u64, u64); 2]) -> bool {
        after(&looks).has_stalled
    }

    #[test]
    fn only_a_log_that_grows_behind_the_stall_is_more_than_half_a_message() {
        let has_grown = |end, bytes| after(&[(0, 1, 1200, 200), (60, 1, 1500, 500), (70, 1, end, bytes)]).has_grown;
        assert_eq!([has_grown(1500, 500), has_grown(1900, 900), has_grown(1900, 100)], [false, true, false]);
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
