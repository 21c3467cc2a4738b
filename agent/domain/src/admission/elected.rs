//! Decides how a member of a group with controllers gets to its start. In: what the controllers know of the group, and
//! whether the member's store is whole. Out: a [`Way`]. Pure.
//!
//! The controllers elect any member that they count as in sync, whatever its store has lost since. The others then cut
//! their logs to its length (5.5.0 `AutoSwitchHAClient.doTruncate`).

use crate::vocabulary::HostName;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// A member as the controllers know it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Known {
    /// Its id among the controllers.
    pub id: u64,
    /// Its host; `None` if it has no place on another host.
    pub host: Option<HostName>,
    pub is_alive: bool,
    pub is_master: bool,
}

/// What a member does before it starts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Way {
    /// It has all that was acknowledged, or its group is new.
    Start,
    /// It sets aside what the master on this host lacks.
    Follow(HostName),
    /// It may be elected, so it first fetches what the members on these hosts have.
    Fetch(Vec<HostName>),
    /// It waits until the controllers no longer count it as in sync.
    LeaveSet,
    /// It waits until one of the members on these hosts is the master.
    Wait(Vec<HostName>),
}

/// Returns the way of the member with the id `own`. `in_sync` are the members that the controllers may elect.
pub fn way(in_sync: &[Known], own: Option<u64>, is_whole: bool) -> Way {
    let counts = in_sync.iter().any(|it| Some(it.id) == own);
    let others = || in_sync.iter().filter(|it| Some(it.id) != own);
    let hosts = || others().filter_map(|it| it.host.clone()).collect();
    match others().filter(|it| it.is_master && it.is_alive).find_map(|it| it.host.clone()) {
        Some(_) if counts && !is_whole => Way::LeaveSet,
        Some(master) => Way::Follow(master),
        None if in_sync.is_empty() || counts && is_whole => Way::Start,
        None if counts && !others().any(|it| it.is_alive) => Way::Fetch(hosts()),
        None => Way::Wait(hosts()),
    }
}

/// The time of one master in the log of its group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Epoch {
    pub epoch: u32,
    pub start_offset: u64,
}

impl Epoch {
    /// The note of a member whose last listed epoch will also stand for its next election.
    pub const OPEN: Self = Self { epoch: 0, start_offset: u64::MAX };

    /// Returns what a member notes once this epoch, its last, needs no rewind. `end` is that of its log. A broker does not
    /// list an epoch that begins where the last one did (`EpochFileCache.appendEntry`).
    pub fn note(self, has_master_id: bool, end: u64) -> Self {
        if !has_master_id && end <= self.start_offset { Self::OPEN } else { self }
    }
}

/// Returns whether a log lists an epoch that the controllers have not counted. A broker that starts on it takes its role,
/// but its store does not: a slave does not replicate, and a master neither begins an epoch nor reads where its queues
/// end (5.5.0 `AutoSwitchHAService.changeToMaster`).
pub fn is_ahead(epochs: &[Epoch], counted: Option<u32>) -> bool {
    epochs.last().zip(counted).is_some_and(|(last, counted)| last.epoch > counted)
}

/// Returns whether a slave's last epoch is unknown to its master. Only its next start gives it the master's epochs.
pub fn has_strayed(own: &[Epoch], of_master: &[Epoch]) -> bool {
    !of_master.is_empty() && own.last().is_some_and(|last| !of_master.contains(last))
}

/// More than the unacknowledged tail of a member, and little enough to copy again.
const LONGEST_TAIL: u64 = 64 << 20;

/// Returns the last epoch of a log if its messages may belong to the epoch before. RocketMQ does not erase what it cuts off
/// a slave. Its next start finds what no new message has covered, and the slave then copies on from the middle of a
/// message (5.5.0 `MappedFileQueue.truncateDirtyFiles`, `CommitLog.recoverNormally`).
pub fn young_epoch(epochs: &[Epoch], end: u64) -> Option<Epoch> {
    let [_, .., last] = epochs else { return None };
    (1..=LONGEST_TAIL).contains(&end.saturating_sub(last.start_offset)).then_some(*last)
}

/// Returns what a slave keeps of its last epoch when it connects to a master with these epochs. `end` is that of its log.
pub fn kept_part(last: Epoch, end: u64, of_master: &[Epoch]) -> Option<Range<u64>> {
    let next = of_master.get(of_master.iter().position(|it| *it == last)? + 1);
    Some(last.start_offset..next.map_or(end, |it| it.start_offset.min(end))).filter(|it| !it.is_empty())
}

/// Returns where the first master after the epoch `known` began. A log without that epoch has been cut or founded anew,
/// and only its last election counts. The founder has epoch 1, and succeeds nobody, unless `known` is
/// [`Epoch::OPEN`]: an unlisted election may hide behind that epoch.
pub fn fork_since(known: Epoch, epochs: &[Epoch]) -> Option<u64> {
    let next =
        epochs.iter().position(|it| *it == known && it.epoch > 0).map_or(epochs.len().saturating_sub(1), |at| at + 1);
    epochs.get(next).filter(|it| it.epoch > 1 || it.epoch == 1 && known == Epoch::OPEN).map(|it| it.start_offset)
}

/// Whom the controllers name as the master, as one member sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leader {
    Own,
    /// Another member, whose agent has seen it lead.
    Other,
    Unknown,
}

impl Leader {
    /// Returns whether a member owes a rewind for a new epoch; `None` if that is not known yet. An elected broker shows
    /// its epoch before its new id (`ReplicasManager.changeToMaster`), and has that id also before its first role.
    pub fn owes_rewind(self, has_master_id: bool) -> Option<bool> {
        match (self, has_master_id) {
            (Self::Own, true) => Some(true),
            (Self::Other, false) => Some(false),
            _ => None,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn vm2() -> HostName {
        "vm2".parse().unwrap()
    }

    fn own() -> Known {
        Known { id: 1, host: None, is_alive: false, is_master: false }
    }

    fn other(is_alive: bool, is_master: bool) -> Known {
        Known { id: 2, host: Some(vm2()), is_alive, is_master }
    }

    #[test]
    fn a_slave_has_strayed_if_its_master_lacks_its_last_epoch() {
        let [old, high, new] = [(2, 0), (602, 70), (4, 90)].map(|(epoch, start_offset)| Epoch { epoch, start_offset });
        assert!(has_strayed(&[old, high], &[Epoch::default(), new]));
        assert!(!has_strayed(&[old], &[old, new]) && !has_strayed(&[], &[new]) && !has_strayed(&[old], &[]));
    }

    #[test]
    fn only_what_a_slave_keeps_of_a_young_epoch_is_in_doubt() {
        let all = [1, 2, 3].map(|epoch| Epoch { epoch, start_offset: 100 * u64::from(epoch) });
        let young = [200, 201, 201 + LONGEST_TAIL].map(|end| young_epoch(&all[..2], end));
        assert_eq!((young, young_epoch(&all[..1], 150)), ([None, Some(all[1]), None], None));
        let kept = [1, 2, 3].map(|known| kept_part(all[1], 350, &all[..known]));
        assert_eq!(kept, [None, Some(200..350), Some(200..300)]);
    }

    #[test]
    fn an_epoch_is_settled_only_when_the_broker_and_the_controllers_agree() {
        let answers =
            [Leader::Own, Leader::Other, Leader::Unknown].map(|it| [true, false].map(|id| it.owes_rewind(id)));
        assert_eq!(answers, [[Some(true), None], [None, Some(false)], [None, None]]);
    }

    #[test]
    fn a_member_follows_a_running_master_once_it_cannot_be_elected_with_a_torn_log() {
        let both = [own(), other(true, true)];
        assert_eq!(way(&both, Some(1), true), Way::Follow(vm2()));
        assert_eq!(way(&both, Some(1), false), Way::LeaveSet);
        assert_eq!(way(&both[1..], Some(1), false), Way::Follow(vm2()));
        assert_eq!(way(&both[1..], None, true), Way::Follow(vm2()));
    }

    #[test]
    fn without_a_master_only_a_whole_member_in_sync_starts_at_once() {
        let both = [own(), other(false, true)];
        assert_eq!(way(&both, Some(1), true), Way::Start);
        assert_eq!(way(&both, Some(1), false), Way::Fetch(vec![vm2()]));
        assert_eq!(way(&[own(), other(true, false)], Some(1), false), Way::Wait(vec![vm2()]));
        assert_eq!(way(&both[1..], Some(1), true), Way::Wait(vec![vm2()]));
        assert_eq!(way(&both, None, true), Way::Wait(vec![vm2()]), "an emptied store has no id");
        assert_eq!(way(&[], None, true), Way::Start);
    }

    #[test]
    fn consumers_go_back_after_an_election_that_follows_an_epoch_without_messages() {
        let all = [1, 2].map(|epoch| Epoch { epoch, start_offset: 100 * u64::from(epoch) });
        let notes = [(false, 200), (false, 201), (true, 200)].map(|(leads, end)| all[1].note(leads, end));
        assert_eq!(notes.map(|note| fork_since(note, &all)), [Some(200), None, None]);
        assert_eq!(fork_since(all[0].note(false, 100), &all[..1]), Some(100), "it succeeds the founder");
    }

    #[test]
    fn consumers_go_back_to_the_first_election_that_no_agent_has_seen() {
        let all = [0, 1, 2, 4].map(|epoch| Epoch { epoch, start_offset: 100 * u64::from(epoch) });
        assert_eq!(all.map(|known| fork_since(known, &all)), [Some(400), Some(200), Some(400), None]);
        let foreign = Epoch { epoch: 1, start_offset: 7 };
        assert_eq!([4, 2, 0].map(|length| fork_since(foreign, &all[..length])), [Some(400), None, None]);
    }
}
