//! Whether a host's clock can be trusted, and what a wrong one does to timers: `docs/decisions/0095-clocks.md`.

pub mod finding;
pub mod position;

use crate::vocabulary::{Cause, HostName, Timestamp};
use std::{collections::BTreeMap, time::Duration};

/// Two clocks agree within this time. Another host's time comes from its report, which can be 25 s old.
pub const AGREEMENT: Duration = Duration::from_secs(45);

/// This host's time, and what it can be compared with.
#[derive(Debug, Clone, Default)]
pub struct Readings {
    pub now: Timestamp,
    /// A time server is known to have set the clock.
    pub is_synchronised: bool,
    /// The times of the hosts that answer.
    pub others: BTreeMap<HostName, Timestamp>,
}

impl Readings {
    fn agrees(&self, other: Timestamp) -> bool {
        other.since(self.now).max(self.now.since(other)) <= AGREEMENT
    }

    /// Returns whether a time server agrees, or most of the clocks that were read, and at least two.
    pub fn is_confirmed(&self) -> bool {
        let equal = self.others.values().filter(|it| self.agrees(**it)).count();
        self.is_synchronised || equal > 0 && 2 * equal >= self.others.len()
    }

    /// Returns why a start should wait. `stored` is the time of the log's last message.
    pub fn doubt(&self, stored: Option<Timestamp>, in_words: fn(Timestamp) -> String) -> Option<Cause> {
        let of_host = self.others.iter().find(|(_, it)| !self.agrees(**it));
        let of_host = of_host.map(|(host, time)| (text!("the clock of {host}", "{host} 的时钟"), *time));
        let of_log = stored
            .filter(|it| it.since(self.now) > AGREEMENT)
            .map(|it| (text!("its last message", "它的最后一条消息"), it));
        let (other, time) = of_host.or(of_log).filter(|_| !self.is_confirmed())?;
        Some(finding::WAITS_FOR_CLOCK.with(&[
            ("now", &in_words(self.now)),
            ("other", &other),
            ("time", &in_words(time)),
        ]))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Returns whether a clock at hour 10 is confirmed, and whether a start waits.
    fn judge(is_synchronised: bool, others: &[u64], stored: u64) -> (bool, bool) {
        let hour = |hour: u64| Timestamp(hour * 3_600_000);
        let others =
            others.iter().zip(2..).map(|(it, host)| (format!("vm{host}").parse().unwrap(), hour(*it))).collect();
        let readings = Readings { now: hour(10), is_synchronised, others };
        (readings.is_confirmed(), readings.doubt(Some(hour(stored)), |it| it.0.to_string()).is_some())
    }

    #[test]
    fn silence_confirms_no_clock_and_delays_no_start() {
        assert_eq!(judge(false, &[], 9), (false, false));
    }

    #[test]
    fn a_start_waits_if_other_hosts_or_the_log_contradict_the_clock() {
        let all = [judge(false, &[2], 1), judge(false, &[], 18), judge(false, &[10, 18, 18], 9)];
        assert_eq!(all, [(false, true); 3]);
    }

    #[test]
    fn a_time_server_or_a_majority_outranks_the_log() {
        assert_eq!([judge(true, &[18], 18), judge(false, &[10], 18), judge(false, &[10, 18], 18)], [(true, false); 3]);
    }
}
