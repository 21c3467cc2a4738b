//! Predicts when a disk will be too full. In: repeated readings of how full it is. Out: how fast it fills, and when it
//! reaches 90 %. RocketMQ itself only says how full it is now.

use crate::rocketmq::DISK_REFUSES;
use std::{collections::VecDeque, time::Duration};

/// How often a reading is kept, and how many are kept: together they cover two hours.
const EVERY: Duration = Duration::from_secs(10);
const MOST: usize = 720;
/// RocketMQ creates a commit log file at its full size, so a little growth in a short time means nothing. A forecast
/// needs readings over this time,
const LONG: Duration = Duration::from_secs(30 * 60);
/// or this much growth (as a part of the disk) over at least the time below.
const MUCH: f64 = 0.05;
const SHORT: Duration = Duration::from_secs(20);

/// Past readings: when, and how full the disk was.
#[derive(Debug, Clone, Default)]
pub struct DiskTrend {
    readings: VecDeque<(Duration, f64)>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Filling {
    /// Growth an hour, as a part of the disk.
    pub per_hour: f64,
    /// Minutes until the disk is 90 % full.
    pub minutes: u64,
}

/// Above 75 % RocketMQ deletes expired files at any hour (`diskMaxUsedSpaceRatio`). A disk beyond this has none left.
const RELIEVED: f64 = 0.77;

/// Returns whether retention will end a disk's growth: the log's oldest message is as old as it may get.
pub fn is_relieved(used: f64, oldest: Duration, retention: Duration) -> bool {
    used < RELIEVED && oldest >= retention
}

impl DiskTrend {
    /// Takes in how full the disk is at `now`, by any clock that does not go back. Returns `None` if the disk does not
    /// fill, is already too full, or was not watched for long enough.
    pub fn see(&mut self, now: Duration, used: f64) -> Option<Filling> {
        if self.readings.back().is_none_or(|(at, _)| now.saturating_sub(*at) >= EVERY) {
            self.readings.push_back((now, used));
        }
        while self.readings.len() > MOST {
            self.readings.pop_front();
        }
        let (first, low) = *self.readings.front()?;
        let span = now.saturating_sub(first);
        let is_telling = span >= LONG || (used - low >= MUCH && span >= SHORT);
        if !is_telling || used >= DISK_REFUSES {
            return None;
        }
        let per_hour = self.slope()? * 3600.0;
        let minutes = (DISK_REFUSES - used) / per_hour * 60.0;
        // Less than a thousandth of the disk an hour is noise.
        (per_hour >= 0.001).then_some(Filling { per_hour, minutes: minutes as u64 })
    }

    /// Returns the growth a second, as a part of the disk. Least squares: one file that comes or goes changes it
    /// little.
    fn slope(&self) -> Option<f64> {
        let count = self.readings.len() as f64;
        let (first, _) = *self.readings.front()?;
        let points = || self.readings.iter().map(|(at, used)| ((*at - first).as_secs_f64(), *used));
        let (x, y) = points().fold((0.0, 0.0), |(x, y), (at, used)| (x + at / count, y + used / count));
        let (above, below) = points().fold((0.0, 0.0), |(above, below), (at, used)| {
            (above + (at - x) * (used - y), below + (at - x) * (at - x))
        });
        (below > 0.0).then(|| above / below)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    /// Feeds in one reading a minute.
    fn seen(used: impl Fn(u64) -> f64, minutes: u64) -> Option<Filling> {
        let mut trend = DiskTrend::default();
        (0..=minutes).map(|minute| trend.see(MINUTE * minute as u32, used(minute))).last().flatten()
    }

    #[test]
    fn the_daily_growth_of_a_log_at_its_full_age_is_no_warning() {
        let of = |used, hours: u32| is_relieved(used, 60 * hours * MINUTE, 60 * 72 * MINUTE);
        assert_eq!([of(0.74, 90), of(0.74, 30), of(0.78, 90)], [true, false, false]);
    }

    #[test]
    fn a_disk_that_fills_evenly_is_foretold() {
        // From 50 %, growing by 6 % an hour: after an hour the disk is 56 % full, and 34 % are left until 90 %.
        let filling = seen(|minute| 0.5 + 0.001 * minute as f64, 60);
        assert!(filling.is_some_and(|it| (339..=340).contains(&it.minutes)), "{filling:?}");
    }

    #[test]
    fn one_new_file_in_a_short_time_says_nothing_and_much_growth_does() {
        assert_eq!(seen(|minute| if minute < 2 { 0.5 } else { 0.51 }, 5), None);
        let fast = seen(|minute| 0.5 + 0.04 * minute as f64, 4);
        assert!(fast.is_some_and(|it| it.minutes <= 6), "{fast:?}");
    }

    #[test]
    fn a_disk_that_stands_still_empties_or_is_full_is_not_foretold() {
        assert_eq!(seen(|_| 0.7, 120), None);
        assert_eq!(seen(|minute| 0.7 - 0.001 * minute as f64, 120), None);
        assert_eq!(seen(|minute| 0.85 + 0.001 * minute as f64, 60), None);
    }

    #[test]
    fn readings_are_kept_in_bounded_room_and_old_growth_is_forgotten() {
        let mut trend = DiskTrend::default();
        let last = (0..10_000).map(|round| trend.see(EVERY * round, if round < 100 { 0.3 } else { 0.6 })).last();
        assert_eq!((trend.readings.len(), last.flatten()), (MOST, None));
    }
}
