//! Decides whether a host is lost, so that the NameServers should drop its brokers at once. In: how long the host has
//! been silent here, and what the other hosts say of it. Out: yes or no. Pure: all times come in.
//!
//! A NameServer keeps the brokers of a lost host for two minutes (4.5.0-5.5.0
//! `RouteInfoManager.BROKER_CHANNEL_EXPIRED_TIME`), and clients send to them for as long. A broker that was dropped by
//! mistake registers again within `registerNameServerPeriod`, 30 s.

use std::time::Duration;

/// A host counts as lost after this much silence. A switch restart or a pause of a virtual machine is usually shorter.
pub const LOST_AFTER: Duration = Duration::from_secs(10);

/// What another host says of the host that is silent here.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Testimony {
    /// Nothing on the host answers there either.
    Silent,
    /// Something on the host answers, if only with a refused connection.
    Alive,
    /// The other host does not say, or its agent cannot check.
    Unknown,
}

/// Returns whether the host is lost. If there are other hosts, at least one must also find it silent, and none may find
/// it alive.
pub fn is_lost(silent_for: Duration, others: &[Testimony]) -> bool {
    let agreed = others.is_empty() || others.contains(&Testimony::Silent);
    silent_for >= LOST_AFTER && agreed && !others.contains(&Testimony::Alive)
}

/// Returns whether enough groups keep their master. A host that misses more than half of them is more likely cut off
/// itself.
pub fn may_go(masters_left: usize, groups: usize) -> bool {
    masters_left * 2 >= groups
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_lost_when_all_who_can_look_find_it_silent() {
        let silent = |others: &[Testimony]| is_lost(LOST_AFTER, others);
        assert!(silent(&[]), "of two hosts only one is left to look");
        assert!(silent(&[Testimony::Silent]) && silent(&[Testimony::Unknown, Testimony::Silent]));
        assert!(!silent(&[Testimony::Unknown]), "nobody alone where three could look");
        assert!(!silent(&[Testimony::Silent, Testimony::Alive]));
        assert!(!is_lost(LOST_AFTER - Duration::from_secs(1), &[]));
    }

    #[test]
    fn more_than_half_of_the_masters_never_go() {
        assert!(may_go(1, 2) && may_go(2, 4));
        assert!(!may_go(0, 1) && !may_go(1, 3));
    }
}
