//! Defines "in sync": how far a slave may be behind its master, and what is safe at that lag. No other module compares
//! a lag with a limit.

use super::{
    facts::{MemberFacts, PartnerFacts},
    report::InstanceReport,
};
use crate::vocabulary::{Fact, InstanceName, Size};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt, net::SocketAddr};

/// Bytes of its master's commit log that a slave lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Lag(pub u64);

/// From this lag down, a sync master waits for its slave again. The slave fetches the rest while the first sends wait.
const CAUGHT_UP: Lag = Lag(1 << 20);

impl Lag {
    /// Returns the lag from the ends of both commit logs. A slave that is ahead has no lag; another finding reports
    /// that.
    pub const fn between(master_end: u64, slave_end: u64) -> Self {
        Self(master_end.saturating_sub(slave_end))
    }

    /// The slave counts as in sync. `limit` is `broker.max_lag`, or the value that a load balancer asks for.
    pub fn is_within(self, limit: Size) -> bool {
        self.0 <= limit.0
    }

    /// The slave is close enough for a sync master to wait for it again.
    pub fn has_caught_up(self) -> bool {
        self <= CAUGHT_UP
    }

    /// The slave has every byte: its master may stop, and losing the master's store loses no message.
    pub fn is_zero(self) -> bool {
        self.0 == 0
    }
}

impl fmt::Display for Lag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Size(self.0).fmt(f)
    }
}

/// Where each ready slave's master ended at an earlier look. A slave is ready within `broker.max_lag`, so a new one may
/// still lack old messages. Under load its lag is seldom zero.
#[derive(Debug, Clone, Default)]
pub struct MasterEnds(BTreeMap<InstanceName, u64>);

impl MasterEnds {
    /// Takes in a look at a slave. Returns whether it has all that its master had then, or has now.
    pub fn is_reached(&mut self, slave: &InstanceReport) -> bool {
        let earlier = self.0.remove(&slave.instance);
        let Some((own, Lag(lag))) = slave.max_offset.zip(slave.lag).filter(|_| slave.is_ready()) else { return false };
        let end = earlier.filter(|_| lag > 0).unwrap_or(own + lag);
        self.0.extend((own < end).then(|| (slave.instance.clone(), end)));
        own >= end
    }
}

impl MemberFacts {
    /// Returns how many members of a group that elects its master are in sync, this one included. With controllers,
    /// these are the members of the `SyncStateSet`; without them, those that `replicate`.
    pub fn in_sync(&self, replicates: impl Fn(&SocketAddr, &PartnerFacts) -> bool) -> Fact<usize> {
        match &self.sync {
            Some(Fact::Known(sync)) => Fact::Known(sync.in_sync.len()),
            Some(Fact::Unknown(why)) => Fact::Unknown(why.clone()),
            None => {
                let others = self.others.iter().filter(|(at, it)| it.known().is_some_and(|it| replicates(at, it)));
                Fact::Known(1 + others.count())
            }
        }
    }

    /// Returns whether this member reaches neither a controller nor another member of its group.
    pub fn reaches_nobody(&self) -> bool {
        matches!(self.sync, Some(Fact::Unknown(_))) && self.others.values().all(|other| other.known().is_none())
    }
}
