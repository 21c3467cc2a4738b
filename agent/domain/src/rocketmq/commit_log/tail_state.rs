//! Decides what to do where a master's and a slave's log start to differ. In: the bytes of both at the last message
//! boundary up to that place. Out: what must happen before one may follow the other.
//!
//! A power loss leaves pages of zeros where nothing was written back. RocketMQ does not check a message's properties,
//! so it accepts a message with such a page in them. A comparison with the other member's copy reveals the page.

use super::{Frame, frame};
use crate::vocabulary::Timestamp;

/// The relation of a slave's log to its master's at a boundary from which they may differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TailState {
    /// Both have the same message here; the comparison continues behind it.
    Same {
        /// The end of that message.
        end: u64,
    },
    /// The slave has a whole message here, and the master has none: the master must fetch it back.
    MasterLacks {
        /// The offset from which the master's log is no longer whole.
        from: u64,
    },
    /// The master has a whole message here, and the slave's copy has a blank page: the slave must take the master's
    /// copy.
    SlaveTorn {
        /// The offset of that boundary.
        at: u64,
    },
    /// The slave has no whole message here. Whatever follows in its log is not from the master, and a restart cuts it
    /// off.
    SlaveEnds {
        /// The offset of that boundary.
        at: u64,
    },
    /// Both have a whole message here, but not the same one: neither may follow the other.
    Diverged {
        at: u64,
        /// When the master stored its message.
        master: Timestamp,
        /// When the slave's message was stored.
        slave: Timestamp,
    },
}

/// How far a copy from one log into another got.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Filled {
    /// Up to this offset, this log has everything that the other one has. The copy ended before the end of the range if
    /// the other log has no whole message here.
    To(u64),
    /// Both logs have a whole message here, but not the same one. Everything before it is equal.
    Diverged {
        /// Offset of the two messages.
        at: u64,
        /// When this log's message was stored.
        own: Timestamp,
        /// When the other log's message was stored.
        other: Timestamp,
    },
}

impl TailState {
    /// Returns the boundary from which the slave has whole messages that the master does not have.
    pub fn departure(self) -> Option<u64> {
        matches!(self, Self::MasterLacks { .. } | Self::Diverged { .. }).then(|| self.at())
    }

    /// Returns the boundary in question; for equal messages, the end of the message.
    pub fn at(self) -> u64 {
        match self {
            TailState::Same { end: at }
            | TailState::MasterLacks { from: at }
            | TailState::SlaveTorn { at }
            | TailState::SlaveEnds { at }
            | TailState::Diverged { at, .. } => at,
        }
    }
}

/// Compares the bytes of both sides at a boundary. Each side may be empty, if no frame starts there.
pub fn compare_tails(offset: u64, master: &[u8], slave: &[u8]) -> TailState {
    let (of_master, of_slave) = (frame(master, offset), frame(slave, offset));
    match (of_master.size(), of_slave.size()) {
        (_, None) => TailState::SlaveEnds { at: offset },
        (None, Some(_)) => TailState::MasterLacks { from: offset },
        (Some(size), Some(other)) => {
            if let (Frame::Blank { size }, Frame::Blank { size: other }) = (of_master, of_slave)
                && size == other
            {
                // Only the head of a filler has a meaning.
                return TailState::Same { end: offset + size };
            }
            let length = usize::try_from(size).unwrap_or(usize::MAX);
            let sides = master.get(..length).zip(slave.get(..length)).filter(|_| size == other);
            match sides.map(|(master, slave)| blank_where_they_differ(master, slave)) {
                Some((true, true)) => TailState::Same { end: offset + size },
                Some((true, false)) => TailState::MasterLacks { from: offset },
                Some((false, true)) => TailState::SlaveTorn { at: offset },
                _ => TailState::Diverged { at: offset, master: time(of_master), slave: time(of_slave) },
            }
        }
    }
}

/// Returns for each side whether it has zeros wherever the two differ.
fn blank_where_they_differ(master: &[u8], slave: &[u8]) -> (bool, bool) {
    // A flipped bit leaves a zero in one copy too, often in the good one. A blank page that covers one byte covers the last.
    let mut places = master.iter().zip(slave).enumerate().filter(|(_, (master, slave))| master != slave);
    if matches!((places.next(), places.next()), (Some((at, _)), None) if at + 1 < master.len()) {
        return (false, false);
    }
    let differ = master.iter().zip(slave).filter(|(master, slave)| master != slave);
    differ.fold((true, true), |(ours, theirs), (master, slave)| (ours && *master == 0, theirs && *slave == 0))
}

fn time(frame: Frame) -> Timestamp {
    frame.stored_at().unwrap_or_default()
}
