//! Measures how long a slave has been behind. In: repeated readings of where both logs end. Out: for how long the
//! master has had data that the slave lacks. RocketMQ itself only counts bytes.

use std::{collections::VecDeque, time::Duration};

/// How often the master's end is noted, and how many notes are kept. The lag is exact to `EVERY`; the notes cover at
/// least an hour.
const EVERY: Duration = Duration::from_secs(5);
const MOST: usize = 720;
/// The pace of a copy is taken over at least and at most this time.
const PACE: [Duration; 2] = [Duration::from_secs(10), Duration::from_secs(60)];

/// Past ends of the master's log, each with its time.
#[derive(Debug, Clone, Default)]
pub struct LagClock {
    ends: VecDeque<(Duration, u64)>,
    /// The lag in bytes during the last minute.
    lags: VecDeque<(Duration, u64)>,
}

impl LagClock {
    /// Returns the minutes until the slave has caught up at its recent pace; `None` unless its lag shrinks.
    pub fn minutes_left(&self) -> Option<u64> {
        let (&(then, most), &(now, lag)) = (self.lags.iter().max_by_key(|it| it.1)?, self.lags.back()?);
        let time = Some(now.saturating_sub(then)).filter(|time| *time >= PACE[0] && lag > 0)?;
        Some(lag.saturating_mul(time.as_secs()).checked_div(most - lag)? / 60 + 1)
    }

    /// Takes in both ends at `now`, by any clock that does not go back, and returns how long the slave has been behind.
    /// If the missing data is older than the notes, the true lag is longer.
    pub fn see(&mut self, now: Duration, master_end: u64, slave_end: u64) -> Duration {
        self.lags.retain(|(at, _)| now.saturating_sub(*at) <= PACE[1]);
        self.lags.push_back((now, master_end.saturating_sub(slave_end)));
        // A master that lost the end of its log starts over.
        if self.ends.back().is_some_and(|(_, end)| *end > master_end) {
            self.ends.clear();
        }
        let grown = self.ends.back().is_none_or(|(at, end)| *end < master_end && now.saturating_sub(*at) >= EVERY);
        if grown {
            self.ends.push_back((now, master_end));
        }
        while self.ends.len() > MOST || self.ends.front().is_some_and(|(_, end)| *end <= slave_end) {
            self.ends.pop_front();
        }
        if slave_end >= master_end {
            return Duration::ZERO;
        }
        // Data that came after the last note has been missing for less than `EVERY`.
        self.ends.front().map_or(Duration::ZERO, |(at, _)| now.saturating_sub(*at))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes in both ends at this second and returns the seconds of lag.
    fn see(clock: &mut LagClock, (now, master, slave): (u64, u64, u64)) -> u64 {
        clock.see(Duration::from_secs(now), master, slave).as_secs()
    }

    #[test]
    fn the_time_left_allows_for_what_the_master_gains() {
        let left = |gain: u64| {
            let mut clock = LagClock::default();
            (0..=100)
                .for_each(|second| _ = clock.see(Duration::from_secs(second), 10_000 + gain * second, 10 * second));
            clock.minutes_left()
        };
        assert_eq!([0, 5, 10].map(left), [Some(16), Some(32), None]);
    }

    #[test]
    fn a_slave_that_has_everything_is_not_behind() {
        let mut clock = LagClock::default();
        let seen = [(0, 100, 100), (900, 200, 200), (905, 300, 200)].map(|look| see(&mut clock, look));
        assert_eq!(seen, [0, 0, 0]);
    }

    #[test]
    fn it_is_behind_for_as_long_as_the_master_has_had_what_is_missing() {
        let mut clock = LagClock::default();
        see(&mut clock, (0, 100, 100));
        let looks = [(5, 200, 100), (10, 300, 100), (15, 400, 100), (20, 400, 200), (25, 400, 399), (26, 400, 400)];
        assert_eq!(looks.map(|look| see(&mut clock, look)), [0, 5, 10, 10, 10, 0]);
    }

    #[test]
    fn an_hour_of_lag_is_noted_in_bounded_room_and_a_shorter_log_begins_anew() {
        let mut clock = LagClock::default();
        for round in 0..10_000 {
            see(&mut clock, (round * EVERY.as_secs(), 100 + round, 50));
        }
        assert_eq!(clock.ends.len(), MOST);
        assert_eq!(see(&mut clock, (10_000 * EVERY.as_secs(), 60, 50)), 0);
    }
}
