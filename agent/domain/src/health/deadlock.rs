//! Decides when to restart a member that an election has left stuck. Pure.
//!
//! A slave may [follow another slave](awaited_master). And an elected member may ignore the controllers, and so keep its group
//! from taking sends.
//!
//! A controller that catches up is told of commits that it does not have yet. Each time, it applies the earlier entries
//! again (DLedger 0.3.2 `StateMachineCaller.doCommitted`). If it later leads, the brokers learn epochs that no other
//! controller has. Only a restart makes a broker forget them.
//!
//! A slave may also copy such an epoch with its master's log, and never hear of it. It then obeys its election, but its store
//! does not: new messages get old queue offsets, and no consumer receives them (5.5.0 `AutoSwitchHAService.changeToMaster`).
//! So the agents of the group tell it that epoch beforehand. It then ignores the election, and restarts.
//!
//! A broker does not list an epoch that follows one without messages, nor any epoch of its in-sync set. So the rules also
//! judge the effect alone.

use super::{
    facts::{Epochs, MemberFacts, SyncState},
    report::State,
};
use std::time::Duration;

/// An ordinary election looks the same for some seconds, and a master drops a lost slave within 25 s.
const PATIENCE: Duration = Duration::from_secs(45);
/// A member that lists too high an epoch never recovers by itself, but its slave may only be slow to answer.
const BRIEF: Duration = Duration::from_secs(5);

/// Since when one process has looked stuck.
#[derive(Debug, Clone, Copy, Default)]
pub struct Deadlock(Option<Duration>);

impl Deadlock {
    /// Takes in a look, and returns whether the deadlock has lasted long enough.
    pub fn lasts(&mut self, holds: bool, now: Duration) -> bool {
        self.0 = holds.then(|| self.0.unwrap_or(now));
        self.0.is_some_and(|since| now >= since + PATIENCE)
    }
}

/// What the looks at one process have found about its time as the elected member.
#[derive(Debug, Clone, Copy, Default)]
pub struct Tenure {
    blockade: Deadlock,
    /// It was seen while it was not elected, and has not been seen to lead in a counted epoch since.
    is_new: bool,
    /// An uncounted epoch in which it is known to lead.
    sound_epoch: Option<u32>,
}

impl Tenure {
    /// Takes in a look at `member`, and returns whether it must restart.
    ///
    /// One that is elected while it lists too high an epoch must do so at once. It either ignores the election, or takes
    /// sends that consumers could miss.
    pub fn has_failed(&mut self, member: &str, members: Option<&MemberFacts>, now: Duration) -> bool {
        let epochs = members.and_then(|it| it.epochs);
        let is_ahead = epochs.is_some_and(Epochs::are_ahead);
        if members.and_then(MemberFacts::state).is_some_and(|it| it.master.as_deref() != Some(member)) {
            self.is_new = true;
        } else if !is_ahead && epochs.is_some_and(|it| it.leads) {
            self.is_new = false;
        }
        let has_lasted = self.blockade.lasts(members.is_some_and(blocks_sends), now);
        has_lasted || is_ahead && (self.is_new || self.blockade.0.is_some_and(|since| now >= since + BRIEF))
    }

    /// Returns the uncounted epoch that a leading member lists, until [`Self::hides_messages`] has found it sound.
    pub fn doubtful_epoch(&self, epochs: Option<Epochs>) -> Option<u32> {
        epochs.filter(|it| it.leads && it.are_ahead() && Some(it.own) != self.sound_epoch).map(|it| it.own)
    }

    /// Takes in the last epoch that the member has obeyed, and returns whether its store has missed that election.
    pub fn hides_messages(&mut self, listed: u32, obeyed: Option<u32>) -> bool {
        let has_missed = obeyed.is_some_and(|it| it < listed);
        self.sound_epoch = (!has_missed).then_some(listed);
        has_missed
    }
}

/// Returns whether an elected member does not become the master, or does not drop a lost slave. A slave that only the
/// controllers miss may still replicate.
fn blocks_sends(members: &MemberFacts) -> bool {
    let epochs = members.epochs.filter(|it| !it.has_heir || it.are_ahead());
    let Some((epochs, state)) = epochs.zip(members.state()) else { return false };
    let mut silent = members.others.iter().filter(|(_, said)| said.known().is_none());
    !epochs.leads || silent.any(|(address, _)| state.in_sync.contains(&address.to_string()))
}

/// Returns the master that this member fails to get in sync with. Of several such members only the first gets an answer, so that
/// no two restart at once.
///
/// A slave takes its master's address from the NameServers. If it asks before a new master has registered, it connects to the
/// former one, and keeps that connection for good (5.5.0 `AutoSwitchHAClient`).
pub fn awaited_master<'s>(state: &'s SyncState, member: &str) -> Option<&'s String> {
    let is_first = state.alive.difference(&state.in_sync).next()? == member;
    state.master.as_ref().filter(|it| is_first && state.alive.contains(*it))
}

/// Returns whether the member may restart, given the states that the other members' agents report.
pub fn may_restart(others: impl IntoIterator<Item = State>) -> bool {
    others.into_iter().all(|it| !matches!(it, State::Starting | State::Stopping))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::vocabulary::Fact;

    const OTHER: &str = "10.0.0.2:10911";

    /// An elected member whose only other member is silent.
    fn member(leads: bool, in_sync: &[&str]) -> MemberFacts {
        let state = SyncState { in_sync: in_sync.iter().map(ToString::to_string).collect(), ..SyncState::default() };
        let others = [(OTHER.parse().unwrap(), Fact::Unknown("no answer".into()))].into();
        MemberFacts {
            others,
            sync: Some(Fact::Known(state)),
            epochs: Some(Epochs { own: 1, of_controllers: 3, leads, has_heir: false }),
            uncounted_epoch: None,
        }
    }

    #[test]
    fn only_a_member_whose_group_takes_no_sends_is_restarted() {
        for (facts, restarts) in [
            (member(false, &[]), true),
            (member(true, &[OTHER]), true),
            (member(true, &[]), false),
            (MemberFacts { others: [].into(), ..member(true, &[OTHER]) }, false),
            (MemberFacts { epochs: None, ..member(false, &[OTHER]) }, false),
        ] {
            let mut deadlock = Deadlock::default();
            assert!(!deadlock.lasts(blocks_sends(&facts), Duration::ZERO));
            assert_eq!(deadlock.lasts(blocks_sends(&facts), PATIENCE), restarts, "{facts:?}");
        }
    }

    /// Returns the second of the look that restarts the member "a". Each look has the elected member and its listed epoch.
    fn restart(looks: &[(&str, u32)], in_sync: &[&str]) -> Option<usize> {
        let mut tenure = Tenure::default();
        looks.iter().zip(0..).position(|((master, own), at)| {
            let facts = member(true, in_sync);
            let state = SyncState { master: Some((*master).to_owned()), ..facts.state().unwrap().clone() };
            let epochs = facts.epochs.map(|it| Epochs { own: *own, ..it }).filter(|_| *master == "a");
            let facts = MemberFacts { sync: Some(Fact::Known(state)), epochs, ..facts };
            tenure.has_failed("a", Some(&facts), Duration::from_secs(at))
        })
    }

    #[test]
    fn a_member_that_is_elected_while_it_is_ahead_restarts_at_once() {
        assert_eq!(restart(&[("b", 602), ("a", 602)], &[]), Some(1));
        assert_eq!(restart(&[("b", 2), ("a", 3), ("a", 602)], &[]), None);
    }

    #[test]
    fn a_master_that_is_ahead_restarts_only_if_it_waits_for_a_lost_slave() {
        assert_eq!(restart(&[("a", 602); 60], &[]), None);
        assert_eq!(restart(&[("a", 602); 60], &[OTHER]), Some(5));
        assert_eq!(restart(&[("a", 3); 60], &[OTHER]), Some(45));
    }

    #[test]
    fn a_master_hides_messages_if_it_leads_in_a_lower_epoch_than_it_lists() {
        let listing = |own, leads| Some(Epochs { own, of_controllers: 3, leads, has_heir: false });
        let mut tenure = Tenure::default();
        assert_eq!([listing(3, true), listing(602, false), None].map(|it| tenure.doubtful_epoch(it)), [None; 3]);
        assert!(tenure.hides_messages(602, Some(3)));
        assert_eq!(tenure.doubtful_epoch(listing(602, true)), Some(602));
        assert!(!tenure.hides_messages(602, Some(602)));
        assert_eq!([602, 700].map(|it| tenure.doubtful_epoch(listing(it, true))), [None, Some(700)]);
    }

    #[test]
    fn a_look_without_an_answer_begins_the_wait_anew() {
        let mut deadlock = Deadlock::default();
        for (looks, holds) in (0..).zip([true, false, true]) {
            assert!(!deadlock.lasts(holds, looks * PATIENCE));
        }
    }

    #[test]
    fn only_the_first_member_that_is_out_of_sync_awaits_a_master_that_lives() {
        let waiting = |alive: &str| {
            let (in_sync, master) = (["a", "b"].map(String::from).into(), Some("b".to_owned()));
            let state = SyncState { in_sync, master, alive: alive.chars().map(String::from).collect() };
            ["a", "b", "c", "d"].into_iter().filter(|it| awaited_master(&state, it).is_some()).collect::<String>()
        };
        assert_eq!(["abcd", "abd", "acd", "ab"].map(waiting), ["c", "d", "", ""]);
    }

    #[test]
    fn it_does_not_restart_beside_another_member_that_does() {
        assert!(may_restart([]) && may_restart([State::Stopped]));
        assert!(!may_restart([State::Starting]) && !may_restart([State::Stopped, State::Stopping]));
    }
}
