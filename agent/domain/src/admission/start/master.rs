//! A master takes back what only its slave has.

use super::{
    Note, Peer, Question, Repair,
    attempt::{Attempt, Flow},
    partner::OVERLAP,
};
use crate::{
    admission::{Grounds, Lengths, Pending, finding, with_promotion},
    language::Text,
    rocketmq::commit_log::{Extent, Filled, TailState},
    vocabulary::{Cause, Role, Size},
};
use std::ops::Range;

/// The most that a repair takes back, in bytes. A 5.5.0 broker builds its queues only over the last 10 GiB of a log
/// that was not closed (`conf::broker`). Older messages would be there, but nobody could read them.
const MOST: u64 = 8 << 30;

/// `repair` has the first offset and the number of bytes taken back, if any.
pub(super) fn grounds_after(repair: Option<(u64, u64)>) -> Grounds {
    repair.map_or(Grounds::Compared, |(from, bytes)| Grounds::Repaired { from, bytes })
}

/// A log with a gap cannot be read, so the master needs all from its own end.
fn leaves_gap(own: &Extent, of_slave: &Range<u64>) -> bool {
    own.end < of_slave.start
}

impl Attempt<'_> {
    /// Does that through the slave's agent.
    pub(super) fn repair_master(&mut self, peer: &Peer, own: &Extent, other: &Extent) -> Flow<Grounds> {
        let member = self.member(peer);
        let range = match member.lengths(own, other) {
            Lengths::Nothing => return Ok(Grounds::Compared),
            Lengths::Refused(cause) if finding::MASTER_EMPTY.is(&cause) => return self.lacks(cause),
            Lengths::Refused(cause) => return self.waits(cause),
            Lengths::Compare(range) => range,
        };
        if leaves_gap(own, &range) {
            let why = text!("its own log ends before the slave's begins", "它自己的日志在从节点的日志开始之前就结束了");
            return self.lacks(self.beyond_repair(peer, range.end - range.start, &why));
        }
        let mut end = own.end;
        while let Some(tails) = self.tails(peer, &range, Role::Master)? {
            let from = match tails {
                TailState::MasterLacks { from } => from,
                // The slave has no message there, or a torn one. It is restarted for that below.
                TailState::SlaveEnds { .. } | TailState::SlaveTorn { .. } | TailState::Same { .. } => break,
                TailState::Diverged { .. } => return self.diverges(peer, tails, own, other),
            };
            if range.end - from >= MOST {
                let why = text!("a repair fetches less than {}", "修复只取少于 {} 的数据", Size(MOST));
                return self.lacks(self.beyond_repair(peer, range.end - from, &why));
            }
            self.note_lack(member.repairing(0, range.end - from, None))?;
            // A file that was created the moment before has no length yet.
            let file_size = own.file_size.max(other.file_size);
            let filled = ask!(self, Repair::Fill { peer: peer.clone(), range: from..range.end, file_size }, Filled)?;
            let reached = self.end_of(filled, peer, own, other)?;
            let (first, bytes) = self.progress.repair.unwrap_or((from, 0));
            self.progress.repair = Some((first.min(from), bytes + (reached - from)));
            end = self.log()?.end;
            // Without progress, the slave has no whole message there after all.
            if reached == from {
                break;
            }
        }
        self.cut_slave(peer, end, other)?;
        Ok(grounds_after(self.progress.repair))
    }

    /// Returns the finding that only a promotion keeps the other member's `bytes`.
    fn beyond_repair(&self, peer: &Peer, bytes: u64, why: &Text) -> Cause {
        let (member, host) = (self.member(peer), &peer.host);
        // The other member of an heir has missed this timeline.
        let flags: &[&str] = if self.facts.missed().is_some() { &["--accept-stale"] } else { &[] };
        let cause = member.behind(&Size(bytes), why, None);
        if self.facts.role() == Role::Master { with_promotion(&cause, member.instance, host, flags) } else { cause }
    }

    /// The slave may go away during the copy, and the master must not start on its silence then.
    fn note_lack(&mut self, cause: Cause) -> Flow<()> {
        self.perform(Note::Wait(Pending { cause, end: self.end, lacks: true })).map(drop)
    }

    /// Returns how far a copy got.
    pub(super) fn end_of(&self, filled: Filled, peer: &Peer, own: &Extent, other: &Extent) -> Flow<u64> {
        let (at, master, slave) = match filled {
            Filled::To(reached) => return Ok(reached),
            Filled::Diverged { at, own, other } if peer.own_role == Role::Slave => (at, other, own),
            Filled::Diverged { at, own, other } => (at, own, other),
        };
        self.diverges(peer, TailState::Diverged { at, master, slave }, own, other)
    }

    /// Restarts a slave whose log ends in an incomplete message. This happens before the master starts, because the
    /// master would take that end for an acknowledgement.
    fn cut_slave(&mut self, peer: &Peer, end: u64, other: &Extent) -> Flow<()> {
        let beyond = other.end.saturating_sub(end);
        if !other.running || beyond == 0 && (other.serving || !self.progress.has_cut) {
            return Ok(());
        }
        if other.serving {
            self.perform(Repair::CutSlave(peer.host.clone(), end))?;
            self.progress.has_cut = true;
        }
        self.waits(finding::SLAVE_CUT.with(&[("host", &peer.host), ("size", &Size(beyond))]))
    }

    /// Does that through the running slave itself. `why` describes the silence of its agent.
    pub(super) fn take_from_broker(&mut self, peer: &Peer, own: &Extent, other: &Extent, why: &Text) -> Flow<Grounds> {
        let (member, host) = (self.member(peer), peer.host.clone());
        let range = match member.lengths(own, other) {
            Lengths::Nothing => return Ok(Grounds::Reported),
            Lengths::Refused(cause) => return self.lacks(cause),
            Lengths::Compare(range) => range,
        };
        let forks = self.notes()?.branches.forks(&host);
        let fork = Question::ForkOfBroker { host: host.clone(), forks, own: Box::new(own.clone()), end: other.end };
        if ask!(self, fork, Offset)?.is_some() {
            return Ok(Grounds::Promoted);
        }
        // A promotion needs that agent too. Once it answers, `repair_master` says whether one is due.
        let cure = text!("start the agent on {host}", "启动 {host} 上的 agent");
        let behind = |end: u64| member.behind(&Size(other.end - end), why, Some(&cure));
        if leaves_gap(own, &range) {
            return self.lacks(behind(range.start));
        }
        match other.end.saturating_sub(own.end) {
            0 => {}
            MOST.. => return self.lacks(behind(own.end)),
            _ => self.note_lack(behind(own.end))?,
        }
        let range = own.end.min(other.end).saturating_sub(OVERLAP).max(range.start)..other.end;
        let (file_size, grows) = (own.file_size.max(other.file_size), other.end > own.end);
        let filled = ask!(self, Repair::FillFromBroker { host, range, file_size, grows }, Filled)?;
        match self.end_of(filled, peer, own, other)?.max(own.end) {
            // Only its agent can cut off the half message that the slave ends in.
            end if other.end > end => self.lacks(behind(end)),
            end => Ok(grounds_after((end > own.end).then(|| (own.end, end - own.end)))),
        }
    }
}
