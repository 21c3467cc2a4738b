//! Decides when a controller restarts that has counted elections twice ([`super::deadlock`]). Pure.

use std::time::Duration;

/// A controller that still lacks entries fails at least once a second.
const CALM: Duration = Duration::from_secs(2);
/// One that fails for so long does not get them.
const OVERLOOKED: Duration = Duration::from_secs(5);

/// What helps such a controller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cure {
    /// It has the whole log, so its next process applies each entry once.
    Restart,
    /// Its leader must notice that it lacks entries.
    WakeLeader,
}

/// How often one process has failed to apply its log.
#[derive(Debug, Clone, Copy, Default)]
pub struct Recount {
    /// The number of failures, and since when it has stayed the same.
    failures: Option<(u64, Duration)>,
    first_failure: Option<Duration>,
}

impl Recount {
    /// Takes in a look. `failures` is `None` for a controller that needs no restart, or does not answer.
    pub fn cure(&mut self, failures: Option<u64>, now: Duration) -> Option<Cure> {
        self.failures = failures.map(|count| self.failures.filter(|(last, _)| *last == count).unwrap_or((count, now)));
        self.first_failure = failures.and(self.first_failure.or(Some(now)));
        if self.failures.take_if(|(_, since)| now >= *since + CALM).is_some() {
            return Some(Cure::Restart);
        }
        self.first_failure.is_some_and(|at| now >= at + OVERLOOKED).then_some(Cure::WakeLeader)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the cure after looks that are one second apart.
    fn cure(looks: &[Option<u64>]) -> Option<Cure> {
        let mut recount = Recount::default();
        looks.iter().zip(0..).map(|(failures, at)| recount.cure(*failures, Duration::from_secs(at))).last()?
    }

    #[test]
    fn a_controller_restarts_only_when_its_failures_have_ended() {
        assert_eq!(cure(&[1, 2, 3, 3].map(Some)), None);
        assert_eq!(cure(&[1, 2, 3, 3, 3].map(Some)), Some(Cure::Restart));
        assert_eq!(cure(&[Some(3), None, Some(3)]), None);
    }

    #[test]
    fn failures_that_go_on_wake_the_leader() {
        assert_eq!(cure(&[1, 2, 3, 4, 5].map(Some)), None);
        assert_eq!(cure(&[1, 2, 3, 4, 5, 6].map(Some)), Some(Cure::WakeLeader));
        assert_eq!(cure(&[None; 9]), None);
    }
}
