//! Decides when an elected master must end, because its group may have another one. Pure.
//!
//! A master drops a slave from its in-sync set as soon as their connection closes, without the controllers' consent (5.5.0
//! `AutoSwitchHAService.removeConnection`). Unless its quorum is fixed, it then acknowledges alone, and cuts those
//! messages off when it learns of the election. A master that only misses the controllers may stay if its quorum is fixed:
//! it acknowledges nothing, and could not start again without them.

use super::facts::SyncState;
use std::time::Duration;

/// A master may be without slaves and controllers for so long. They elect another one after 10 s at the earliest.
const TERM: Duration = Duration::from_secs(4);

/// What one look at a member found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// A slave is connected to it. In all other cases, none is.
    Followed,
    /// The controllers could elect another member.
    Replaceable,
    /// The controllers count only this member as in sync, or have told it to hand over.
    Settled,
    /// The controllers take it for dead, and have elected another member.
    Deposed,
    /// Most controllers are silent, or it has not heard that they have elected another member.
    CutOff,
}

impl Standing {
    /// Returns the standing of the member with this address, which has no slave. `has_yielded`: it says that it is a slave.
    pub fn of(own: &str, group: &SyncState, has_yielded: bool) -> Self {
        match group.master.as_ref().is_some_and(|master| master != own) {
            true if group.alive.contains(own) && has_yielded => Self::Settled,
            true if group.alive.contains(own) => Self::CutOff,
            true => Self::Deposed,
            false if group.in_sync.iter().all(|it| it == own) => Self::Settled,
            false => Self::Replaceable,
        }
    }
}

/// What the looks at one process have found so far.
#[derive(Debug, Clone)]
pub struct Lease {
    is_held: bool,
    cut_off_at: Option<Duration>,
}

impl Lease {
    /// `is_held`: an earlier agent saw the process with a slave.
    pub fn new(is_held: bool) -> Self {
        Self { is_held, cut_off_at: None }
    }

    /// Returns whether the process had a slave that may succeed it.
    pub fn is_held(&self) -> bool {
        self.is_held
    }

    /// Takes in a look at `now`, by a clock that never goes back. Returns whether the process must end.
    pub fn has_run_out(&mut self, standing: Standing, now: Duration) -> bool {
        self.is_held = standing == Standing::Followed || self.is_held && standing != Standing::Settled;
        self.cut_off_at = (standing == Standing::CutOff).then(|| self.cut_off_at.unwrap_or(now));
        self.is_held && (standing == Standing::Deposed || self.cut_off_at.is_some_and(|at| now - at >= TERM))
    }
}

#[cfg(test)]
mod tests {
    use super::{Standing::*, *};

    /// Returns the look that ends the process. They are 2 s apart.
    fn end(looks: &[Standing]) -> Option<usize> {
        let mut lease = Lease::new(false);
        looks.iter().zip(0..).position(|(it, at)| lease.has_run_out(*it, Duration::from_secs(2 * at)))
    }

    #[test]
    fn a_master_ends_when_it_is_deposed_or_stays_cut_off() {
        assert_eq!(end(&[Followed, Replaceable, Deposed]), Some(2));
        assert_eq!(end(&[Followed, CutOff, CutOff, CutOff]), Some(3));
        assert_eq!(end(&[Followed, CutOff, CutOff, Replaceable, CutOff, CutOff, Followed]), None);
    }

    #[test]
    fn a_member_is_settled_when_it_has_yielded_or_is_alone_in_the_set() {
        let all = |names: &str| names.chars().map(String::from).collect();
        let of = |master: &str, in_sync, alive, has_yielded| {
            let group = SyncState { master: Some(master.to_owned()), in_sync: all(in_sync), alive: all(alive) };
            Standing::of("a", &group, has_yielded)
        };
        assert_eq!([of("b", "b", "b", false), of("b", "b", "ab", false)], [Deposed, CutOff]);
        assert_eq!([of("b", "b", "ab", true), of("a", "a", "a", false)], [Settled; 2]);
        assert_eq!(of("a", "ab", "a", false), Replaceable);
    }

    #[test]
    fn a_slave_and_the_only_member_in_sync_never_end() {
        assert_eq!(end(&[CutOff, CutOff, CutOff, Deposed]), None);
        assert_eq!(end(&[Followed, Settled, CutOff, CutOff, CutOff]), None);
    }
}
