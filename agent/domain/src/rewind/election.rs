//! Orders the consumers of a newly elected master back to where it began. Its predecessor may have delivered messages
//! that no other member got. A note has the last epoch that needs no order, so an agent that was away catches up.

use super::{Flow, Halt, Pass, Request, attempt};
use crate::{
    admission::{
        elected::{Epoch, fork_since},
        rewind::Rewind,
    },
    rocketmq::commit_log::Extent,
};
use std::time::Duration;

/// After this time, a note that cannot be read counts as that of an unknown epoch. The last election then gets its order.
const UNREADABLE: Duration = Duration::from_secs(10);
/// After this time, such a note is replaced. Until then it may still tell of an earlier election without a rewind.
const LOST: Duration = Duration::from_secs(120);

#[derive(Debug, Clone, Default)]
pub(super) struct Memory {
    /// The content of the note, once it was read or written. Nothing else writes it.
    note: Option<Epoch>,
    unreadable_since: Option<Duration>,
    /// What stands for the note while that cannot be read.
    stand_in: Epoch,
}

impl Pass<'_> {
    pub(super) fn review(&mut self, memory: &mut Memory, epochs: &[Epoch], has_master_id: bool) -> Flow<()> {
        let Some(last) = epochs.last() else { return Ok(()) };
        let noted = self.noted_epoch(memory)?;
        // The log of a member that the probe has not heard counts as it did before.
        let log = self.facts.log.clone().unwrap_or(0..if noted == Some(Epoch::OPEN) { 0 } else { u64::MAX });
        let next = last.note(has_master_id, log.end);
        if noted == Some(next) && memory.unreadable_since.is_none() {
            return Ok(());
        }
        if let Some(fork) = noted.filter(|noted| *noted != next).and_then(|noted| fork_since(noted, epochs)) {
            let (leader, extent) = ask!(self, Request::Leader, Leader)?;
            match leader.owes_rewind(has_master_id) {
                Some(true) => self.order(fork.max(log.start), fork == last.start_offset)?,
                Some(false) if extent.is_none_or(|it| has_rewound(&it, last)) => {}
                // If this member is elected next, it goes back to this fork too.
                _ => return Ok(()),
            }
        }
        memory.stand_in = next;
        if memory.unreadable_since.is_none_or(|since| self.facts.now >= since + LOST) {
            self.perform(Request::WriteEpoch(next))?;
            (memory.note, memory.unreadable_since) = (Some(next), None);
        }
        Ok(())
    }

    fn noted_epoch(&mut self, memory: &mut Memory) -> Flow<Option<Epoch>> {
        if memory.note.is_none() {
            let Some(note) = attempt(ask!(self, Request::ReadEpoch, Epoch))? else {
                let is_due = self.facts.now >= *memory.unreadable_since.get_or_insert(self.facts.now) + UNREADABLE;
                return if is_due { Ok(Some(memory.stand_in)) } else { Err(Halt::Failure) };
            };
            (memory.note, memory.unreadable_since) = (note, None);
        }
        Ok(memory.note)
    }

    /// The master takes sends already, so a fence would only make some fail.
    fn order(&mut self, fork: u64, is_last_election: bool) -> Flow<()> {
        // This agent may have been away since the election.
        let (first, now) = (ask!(self, Request::FirstTime(fork), Time)?, self.facts.clock);
        let order = Rewind::of_new_master(fork, first.map_or(now, |first| first.min(now)));
        // After a handover, a group that appears later has read only from this master.
        let may_lack_groups = !(is_last_election && self.facts.has_all_groups);
        self.perform(Request::AddOrder(Rewind { is_unfenced: true, may_lack_groups, ..order })).map(drop)
    }
}

/// Returns whether the master of an epoch has moved its consumers back. Its restart can move the epoch's start forward.
fn has_rewound(master: &Extent, epoch: &Epoch) -> bool {
    master.rewind.is_none()
        && master.noted_epoch.is_none_or(|start| (epoch.start_offset..Epoch::OPEN.start_offset).contains(&start))
}
