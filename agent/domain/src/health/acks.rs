//! Notices within seconds that a slave has stopped to acknowledge. In: the end of a master's log, and how far each slave
//! has confirmed it. Out: how many members still acknowledge. RocketMQ itself waits 20 s for a silent slave.

use std::time::Duration;

/// A send has failed by then (`slaveTimeout`), and a pause of 2 s has ended.
const STALL: Duration = Duration::from_secs(3);
/// The time to ask the other agents, whose answers can take 2 s.
const DOUBT: Duration = Duration::from_secs(1);
/// After a longer gap between two looks, the master or this host may have stood still itself.
const LONGEST_STEP: Duration = Duration::from_secs(2);
/// The pauses between two looks: usually, and while a slave may have stalled.
const PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_millis(250)];

/// What the looks have found.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Acks {
    /// A message has waited for a second.
    pub is_in_doubt: bool,
    /// How many members still acknowledge, the master included; `None` if no slave has stalled.
    pub acknowledging: Option<u32>,
    /// How many slaves were heard in the last look.
    pub slaves: usize,
}

/// The memory of one master.
#[derive(Debug, Clone, Default)]
pub struct AckClock {
    last: Duration,
    /// The furthest confirmation first, each with the time since which a message has waited behind it. A slave that has
    /// never confirmed anything has no entry: a master that starts waits for it as [`super::sync_policy`] says.
    ranks: Vec<(u64, Option<Duration>)>,
}

impl AckClock {
    /// Takes in a look at `now`, by a clock that never goes back.
    pub fn look(&mut self, now: Duration, end: u64, mut confirmed: Vec<u64>) -> Acks {
        let is_late = now.saturating_sub(std::mem::replace(&mut self.last, now)) > LONGEST_STEP;
        confirmed.sort_unstable_by(|one, other| other.cmp(one));
        self.ranks.extend(confirmed.iter().skip(self.ranks.len()).map(|offset| (*offset, None)));
        for (rank, (offset, since)) in self.ranks.iter_mut().enumerate() {
            let next = confirmed.get(rank).copied().unwrap_or(*offset);
            let goes_on = next == std::mem::replace(offset, next) && !is_late;
            *since = (next < end).then(|| since.filter(|_| goes_on).unwrap_or(now));
        }
        let waits = |time| self.ranks.iter().position(|(_, since)| since.is_some_and(|since| now - since >= time));
        let acknowledging = waits(STALL).map(|slaves| 1 + slaves as u32);
        Acks { is_in_doubt: waits(DOUBT).is_some(), acknowledging, slaves: confirmed.len() }
    }

    /// Returns the pause before the next look.
    pub fn pause(&self) -> Duration {
        let is_open = |since: Duration| (PAUSES[1]..STALL).contains(&(self.last - since));
        PAUSES[usize::from(self.ranks.iter().filter_map(|(_, since)| *since).any(is_open))]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Looks once a second, and returns the last result.
    fn after(looks: &[(u64, &[u64])]) -> Option<u32> {
        let mut clock = AckClock::default();
        let look = |(second, (end, confirmed)): (u64, &(u64, &[u64]))| {
            clock.look(Duration::from_secs(second), *end, confirmed.to_vec())
        };
        Vec::from_iter((0..).zip(looks).map(look)).last()?.acknowledging
    }

    #[test]
    fn a_slave_has_stalled_when_a_message_has_waited_three_seconds() {
        assert_eq!([3, 4].map(|looks| after(&vec![(9, &[5][..]); looks])), [None, Some(1)]);
        assert_eq!(after(&[(5, &[5]), (9, &[]), (9, &[]), (9, &[]), (9, &[])]), Some(1));
    }

    #[test]
    fn a_slow_an_idle_and_an_unseen_slave_have_not() {
        assert_eq!(after(&[(90, &[1]), (190, &[2]), (290, &[3]), (390, &[4]), (490, &[5])]), None);
        assert_eq!(after(&[(5, &[5]), (5, &[]), (5, &[]), (5, &[]), (5, &[])]), None);
        assert_eq!(after(&[(9, &[][..]); 9]), None);
    }

    #[test]
    fn the_slaves_that_go_on_still_count() {
        assert_eq!(after(&[(6, &[5, 6]), (7, &[5, 7]), (8, &[8]), (9, &[9])]), Some(2));
    }

    #[test]
    fn a_pause_of_this_host_is_no_stall() {
        let mut clock = AckClock::default();
        let found = [0, 10].map(|second| clock.look(Duration::from_secs(second), 9, vec![5]).acknowledging);
        assert_eq!(found, [None; 2]);
    }
}
