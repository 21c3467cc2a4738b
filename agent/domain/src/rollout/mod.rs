//! Brings a changed configuration to all instances of a cluster, one after the other, without a coordinator. In: the
//! placement, and the reports of all agents. Out: whose turn it is, and who waits for whom. Pure.
//!
//! An agent first *announces* a turn in its own report, then asks all other agents again, and only then acts. If two
//! agents announce at the same moment, at least one sees the other's announcement, and the later one in the order
//! withdraws. No two turns are therefore ever in flight, however stale the first reports were.

mod alone;
mod cures;
pub mod downgrade;
mod drain;
pub mod finding;
mod gate;
mod lend;
mod record;
mod sole_topics;
mod step;

pub use alone::leaving_slaves;
pub use gate::{InstanceRef, in_turn, obstacle, order};
pub use lend::{asks, hosts_of_slaves};
pub use record::{Act, Facts, Record, StepResult};
pub use sole_topics::{SoleTopics, about_to_drain, failed_by_order};
pub use step::{resumed, step};

use crate::{
    cluster_file::choices::Restart,
    desired::Desired,
    health::{
        finding::{ADDRESS_LOST, CONFIG_DIFFERS, FLUSH_EXPOSED, NAMESRV_NOT_TOLD},
        report::{InstanceReport, State},
        turn::{Hold, Phase, Turn, Verb},
    },
    rocketmq::online::PERMISSION,
    vocabulary::{HostName, InstanceName, Role},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
};

/// An operator's order for one instance of this host; it passes the same checks as a roll-out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TurnOrder {
    pub instance: InstanceName,
    pub verb: Verb,
    /// The agent itself has asked, so the turn must fail no send.
    pub is_repair: bool,
}

/// An order to stop an instance, valid only for that process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stop {
    /// The process; `None` if nothing runs and the instance only has to stay stopped.
    pub pid: Option<u32>,
    /// The instance stays stopped until an operator starts it or the host boots. If false, it restarts at once.
    pub stays: bool,
    /// It may start with 4.x without a look at its store: the process has just named no obstacle, or a person said `--now`.
    pub may_go_back: bool,
}

/// The results for the agent's loop: what to publish, and what to stop.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Turns {
    /// The progress of each instance that restarts or has to.
    pub turns: BTreeMap<InstanceName, Turn>,
    /// Masters that must take no sends for their turn. The roll-out itself sets no permission.
    pub holds: BTreeMap<InstanceName, Hold>,
    /// A master whose permission an earlier agent may have taken for its turn, without a note.
    pub inherited: Option<InstanceName>,
    pub stop: BTreeMap<InstanceName, Stop>,
    /// Instances that may start again at once, although an operator stopped them or they failed too often.
    pub start: BTreeSet<InstanceName>,
    /// The hosts of other members that have announced their shutdown.
    pub shutdowns: BTreeSet<HostName>,
    /// For each master of this host: the hosts whose slaves restart while it goes on alone.
    pub leaving_slaves: BTreeMap<InstanceName, BTreeSet<HostName>>,
}

/// Returns whether a broker of an earlier agent needs a restart that only an operator can order. With `auto`, a pending
/// restart would stop it because the agent was upgraded, so its warning alone asks for the restart.
pub fn awaits_operator(report: &InstanceReport, restart: Restart) -> bool {
    restart == Restart::Manual && report.warnings.iter().any(|it| FLUSH_EXPOSED.is(it))
}

/// Removes reasons that only the pending restart can cure, because they must not block that restart.
pub fn excuse_pending_restart(report: &mut InstanceReport) {
    if !report.restart_pending {
        return;
    }
    // The pending restart already explains the other values.
    let reasons = std::mem::take(&mut report.reasons).into_iter().filter(|it| !CONFIG_DIFFERS.is(it));
    // A master that nobody finds is not ready, and therefore goes first.
    let is_found_by_its_master = report.role == Role::Slave;
    let (waiting, reasons): (Vec<_>, _) =
        reasons.partition(|it| NAMESRV_NOT_TOLD.is(it) || is_found_by_its_master && ADDRESS_LOST.is(it));
    report.reasons = reasons;
    report.warnings.extend(waiting);
    if report.reasons.is_empty() && report.state == State::NotReady {
        report.state = State::Ready;
    }
}

/// Returns the master that must take no sends for the turn in progress, if there is one.
pub fn holds(record: Option<&Record>, order: &[InstanceRef]) -> BTreeMap<InstanceName, Hold> {
    let hold = |record: &Record| {
        let is_elected = order.iter().any(|seat| seat.instance == record.instance && seat.role == Role::Member);
        match record.phase {
            Phase::Draining | Phase::Drained => Some(Hold::Throughout),
            // Without another group it was not drained.
            Phase::HandingOver => lend::has_several_groups(order.iter()).then_some(Hold::Throughout),
            Phase::Stopping if !is_elected => Some(Hold::Throughout),
            Phase::Starting if !is_elected => Some(Hold::UntilAble),
            _ => None,
        }
    };
    let master = record.filter(|record| record.role == Role::Master);
    master.and_then(|record| Some((record.instance.clone(), hold(record)?))).into_iter().collect()
}

/// Returns for each instance of a host the address for commands, and the brokerPermission in its file.
pub fn endpoints(desired: &Desired) -> BTreeMap<InstanceName, (SocketAddr, String)> {
    let endpoints = desired.instances.iter().map(|instance| {
        let said = instance.broker.as_ref().and_then(|broker| broker.config.get(PERMISSION)).cloned();
        // The default is 6 (4.7.0-5.5.0 `BrokerConfig`).
        (instance.launch.instance.clone(), (instance.address, said.unwrap_or_else(|| "6".to_owned())))
    });
    endpoints.collect()
}

#[cfg(test)]
pub(crate) mod tests;
