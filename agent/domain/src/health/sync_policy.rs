//! Decides for how many slaves a sync master waits. In: what each look at the slaves finds. Out: how many copies the
//! master must wait for. On 5.x, a master with fewer than inSyncReplicas - 1 slaves delays every send by `slaveTimeout`
//! (3 s) and does not answer SEND_OK (`CommitLog.handleHA`). With inSyncReplicas = 1 it answers at once.
//!
//! An unknown state changes nothing. The only memory is since when the same state was seen, so an agent that restarts
//! only waits a little longer. While messages wait for a slave, [`super::acks`] decides sooner.

use super::turn::Phase;
use crate::{
    health::{
        facts::{BrokerFacts, HaConnection, PairFacts},
        in_sync::Lag,
        report::{HostReport, State},
    },
    vocabulary::{Fact, HostName, InstanceName, Role},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Why a slave does not replicate, mildest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Away {
    /// Its agent restarts it as part of a roll-out.
    Restarts,
    /// Its agent or the slave itself answers: it is coming back.
    ComesBack,
    /// Neither its agent nor the slave answers, or it is too far behind to acknowledge.
    Gone,
    /// Its agent reports that it was told to stop, outside a roll-out.
    Stopped,
}

impl Away {
    const ALL: [Self; 4] = [Self::Restarts, Self::ComesBack, Self::Gone, Self::Stopped];

    /// Returns how long this may last before the master goes on alone.
    fn patience(self) -> Duration {
        Duration::from_secs(match self {
            // A clean stop takes up to 20 s, a start as long, and the first registration may take another 30 s.
            Self::Restarts => 180,
            // In a test, a crashed slave replicated again within 30 s.
            Self::ComesBack => 60,
            Self::Gone => 10,
            Self::Stopped => 0,
        })
    }
}

/// What one look at a slave found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Slave {
    /// It is connected and registered, and lags by this much.
    Replicates(Lag),
    /// It is far behind, or it is not connected according to the kernel of the master's host.
    Away(Away),
    /// Its host is drained, so it will go soon whatever it does now.
    Leaves,
    Unknown,
}

/// Returns whether this host hears so few config hosts that it may itself be cut off from a healthy slave. Messages
/// that its master then accepted alone would be missing on a slave promoted on the other side. With two config hosts
/// this says nothing: one of them is the slave's.
pub fn may_be_cut_off(
    own: &HostName,
    config_hosts: &BTreeSet<HostName>,
    others: &BTreeMap<HostName, Fact<HostReport>>,
) -> bool {
    let hears = |host: &&HostName| *host == own || others.get(*host).is_some_and(|said| said.known().is_some());
    config_hosts.len() > 2 && config_hosts.iter().filter(hears).count() * 2 <= config_hosts.len()
}

/// Returns what the facts about a master say of one of its slaves. `host` is the report of the slave's agent, if it was
/// asked and answers.
pub fn slave_of(facts: &BrokerFacts, pair: &PairFacts, instance: &InstanceName, host: Option<&HostReport>) -> Slave {
    let Fact::Known(runtime) = &facts.runtime else { return Slave::Unknown };
    match (&pair.ha_connection, &pair.partner) {
        _ if is_far_behind(facts, pair) => Slave::Away(Away::Gone),
        (Fact::Known(HaConnection::Standing), Fact::Known(partner)) if is_registered(facts) => {
            Slave::Replicates(Lag::between(runtime.max_offset, partner.max_offset))
        }
        (Fact::Known(HaConnection::Missing), partner) => {
            let mut all = host.iter().flat_map(|report| &report.instances);
            let own = all.find(|it| it.instance == *instance && it.role == Role::Slave);
            let turn = own.and_then(|it| it.rollout.as_ref());
            Slave::Away(match (turn, host, partner) {
                (Some(turn), ..) if turn.phase.is_in_flight() || turn.phase == Phase::Announced => Away::Restarts,
                _ if own.is_some_and(|it| it.state == State::Stopping || it.is_held()) => Away::Stopped,
                (_, None, Fact::Unknown(_)) => Away::Gone,
                _ => Away::ComesBack,
            })
        }
        _ => Slave::Unknown,
    }
}

/// A send waits so long for a slave (`slaveTimeout`).
const SEND_WAITS: Duration = Duration::from_secs(3);
/// A slave that needs so long for a few messages acknowledges none in time.
const STALLED: Duration = Duration::from_secs(30);

/// Returns whether a connected slave is so far behind that every send would wait for it in vain.
pub fn is_far_behind(facts: &BrokerFacts, pair: &PairFacts) -> bool {
    let (Fact::Known(master), Fact::Known(slave)) = (&facts.runtime, &pair.partner) else { return false };
    let limit = if Lag::between(master.max_offset, slave.max_offset).has_caught_up() { STALLED } else { SEND_WAITS };
    // A slave whose next message has expired never catches up, however small its lag is.
    let has_gap = master.min_offset.is_some_and(|start| start > slave.max_offset);
    pair.ha_connection == Fact::Known(HaConnection::Standing) && (has_gap || pair.behind_for >= Some(limit))
}

/// Returns whether at least one NameServer answers, and all that answer have a slave under this brokerName.
fn is_registered(facts: &BrokerFacts) -> bool {
    let mut known = facts.registered.values().filter_map(Fact::known).peekable();
    known.peek().is_some() && known.all(|addresses| addresses.keys().any(|id| *id != 0))
}

/// After a longer gap than this between two looks, the track starts over. A round that waits for a dead host takes 7 s.
const LONGEST_STEP: Duration = Duration::from_secs(20);
/// A master waits for its slave again after the slave has replicated for this long and has caught up.
const BACK_FOR: Duration = Duration::from_secs(5);

/// What the looks at a master's slaves have found so far.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Track {
    last: Option<Duration>,
    /// For each level of [`Away`]: since when too few slaves have been there, without those that are away at that level or
    /// a worse one.
    away: [Option<Duration>; 4],
    /// Since when more slaves have caught up than the master waits for.
    back: Option<Duration>,
}

impl Track {
    /// Takes in a look at `now`, by a clock that never goes back. `in_sync` is how many copies the file asks for. Returns
    /// how many the master must wait for, if that differs from `waits_for`.
    pub fn look(&mut self, now: Duration, slaves: &[Slave], in_sync: u32, waits_for: u32) -> Option<u32> {
        if self.last.is_some_and(|last| now.saturating_sub(last) > LONGEST_STEP) {
            *self = Self::default();
        }
        self.last = Some(now);
        // The master has a copy itself.
        let copies = |counts: &dyn Fn(&Slave) -> bool| 1 + slaves.iter().filter(|slave| counts(slave)).count() as u32;
        let mut lowered = copies(&|slave| *slave != Slave::Leaves);
        for (level, since) in Away::ALL.into_iter().zip(&mut self.away) {
            let there =
                copies(&|slave| !matches!(slave, Slave::Away(away) if *away >= level) && *slave != Slave::Leaves);
            *since = (there < waits_for).then(|| since.unwrap_or(now));
            if since.is_some_and(|since| now - since >= level.patience()) {
                lowered = lowered.min(there);
            }
        }
        let caught_up = copies(&|slave| matches!(slave, Slave::Replicates(lag) if lag.has_caught_up())).min(in_sync);
        self.back = (caught_up > waits_for).then(|| self.back.unwrap_or(now));

        if (lowered + 1..=in_sync).contains(&waits_for) {
            return Some(lowered);
        }
        self.back.filter(|since| now - *since >= BACK_FOR).map(|_| caught_up)
    }
}

#[cfg(test)]
mod tests;
