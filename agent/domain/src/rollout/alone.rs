//! Lets a master go on alone from its disk while only its slave restarts, as at a shutdown. The slave's agent marks its
//! turn. The master's agent sees the mark, and reports when it has read SYNC_FLUSH back. Only then does the slave stop.

use super::{
    finding,
    gate::instance_of,
    lend::{self, others_of},
    record::{Facts, instance},
};
use crate::{
    cluster_file::choices::Restart,
    health::{
        report::{HostReport, InstanceReport},
        turn::{Phase, Verb},
    },
    vocabulary::{Cause, InstanceName, Role},
};

/// Returns the report of a group's master on another host.
fn master<'f>(name: &InstanceName, facts: &'f Facts<'_>) -> Option<&'f InstanceReport> {
    others_of(facts.order, name, &facts.own.host)
        .filter(|seat| seat.role == Role::Master)
        .find_map(|seat| instance_of(facts.hosts.iter().find(|view| view.host == seat.host)?.report.as_ref()?, seat))
}

/// Returns whether sends wait for this host's instance.
fn is_awaited_slave(name: &InstanceName, facts: &Facts<'_>) -> bool {
    facts.sync && instance(facts, name).is_some_and(|it| it.role == Role::Slave)
}

fn is_repair(name: &InstanceName, facts: &Facts<'_>) -> bool {
    facts.wish.is_some_and(|wish| wish.instance == *name && wish.is_repair)
}

/// Returns whether no other master can take all sends of a group.
fn drain_fails_sends(name: &InstanceName, facts: &Facts<'_>) -> bool {
    !lend::is_wanted(name, facts) || facts.sole_topics.contains_key(name)
}

/// Returns whether a slave's turn leaves its master alone. A repair does wherever it may, because a drain also fails
/// ordered sends. A master that restarts next is drained in any case.
pub(super) fn is_chosen(verb: Verb, name: &InstanceName, facts: &Facts<'_>) -> bool {
    let may = |master: &InstanceReport| {
        master.access.is_alone.is_some() && !(master.restart_pending && facts.restart == Restart::Auto)
    };
    matches!(verb, Verb::Renew | Verb::Restart)
        && is_awaited_slave(name, facts)
        && master(name, facts).is_some_and(may)
        && (is_repair(name, facts) || drain_fails_sends(name, facts))
}

/// Returns why a repair leaves the restart of a slave to a person.
pub(super) fn cost_of_repair(name: &InstanceName, facts: &Facts<'_>) -> Option<Cause> {
    let fails_sends = is_awaited_slave(name, facts) && drain_fails_sends(name, facts);
    (is_repair(name, facts) && fails_sends && !is_chosen(Verb::Restart, name, facts)).then(|| {
        let topics = facts.sole_topics.get(name).and_then(|(cause, _)| cause.values.get("topics"));
        let (instance, host) = (Some(name as _), Some(&facts.own.host as _));
        finding::REPAIR_WAITS.with_known(&[
            ("topics", topics.map(|it| it as _)),
            ("instance", instance),
            ("host", host),
        ])
    })
}

pub(super) fn is_reached(name: &InstanceName, facts: &Facts<'_>) -> bool {
    master(name, facts).is_some_and(|it| it.access.is_alone == Some(true))
}

/// Returns the slaves of a host whose masters must go on alone now. Once such a slave is away, the sync policy keeps its
/// master alone until it is back.
pub fn leaving_slaves(report: &HostReport) -> impl Iterator<Item = &InstanceName> {
    let leaves = |it: &&InstanceReport| {
        let turn = it.rollout.as_ref();
        turn.is_some_and(|it| it.leaves_master_alone && matches!(it.phase, Phase::MasterDrains | Phase::Stopping))
    };
    report.instances.iter().filter(leaves).map(|it| &it.instance)
}
