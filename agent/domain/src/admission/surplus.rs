//! What a resync takes from consumers: the parts of a slave's log that its master does not have. Pure.

use crate::{
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::Size,
};
use std::ops::Range;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Surplus {
    /// Bytes before the start of the master's log.
    pub older: u64,
    /// From where the logs differ to the end of the slave's.
    pub tail: Range<u64>,
}

/// Returns the offsets of the full files that both logs have before `end`.
pub fn shared_files(slave: &Extent, master: &Extent, end: u64) -> Range<u64> {
    let common = Surplus::common(slave, master);
    let end = end.min(common.end).min(master.end);
    common.start..(end - end % slave.file_size.max(1)).max(common.start)
}

impl Surplus {
    pub fn size(&self) -> Size {
        Size(self.older + (self.tail.end - self.tail.start))
    }

    /// Returns the part of the slave's log that must be compared.
    pub fn common(slave: &Extent, master: &Extent) -> Range<u64> {
        let own = slave.offsets();
        if can_compare(slave, master) {
            master.offsets().start.clamp(own.start, own.end)..own.end
        } else {
            own.start..own.start
        }
    }

    /// `tails` is the result of that comparison. `slave` must be older than `master`, so that a slave in sync is not longer.
    pub fn of(slave: &Extent, master: &Extent, tails: Option<TailState>) -> Self {
        let (own, common) = (slave.offsets(), Self::common(slave, master));
        if !can_compare(slave, master) {
            return Self { older: 0, tail: own };
        }
        let from = tails.and_then(TailState::departure).unwrap_or(master.end.max(common.start));
        Self { older: common.start - own.start, tail: from.min(own.end)..own.end }
    }
}

fn can_compare(slave: &Extent, master: &Extent) -> bool {
    !master.is_empty() && master.file_size == slave.file_size
}
