//! Reports the instances of a drained host: they run, but clients must not use them. Decides when such a host is back.

use super::{
    cluster::ClusterReport,
    facts::ServiceFacts,
    fence::Fence,
    finding::{DRAIN_OVERDUE, DRAINED, FENCE_PENDING, GROUP_LEAVES, HALF_CONVERTED, NEW_MASTER, READ_ONLY},
    report::{HostReport, InstanceReport, State},
};
use crate::{
    desired::Instance,
    observed::ended::finding::{HELD_BY_HAND, HELD_FOR_CONVERSION},
    placement::{Placement, drained::Drained},
    vocabulary::{HostName, Role, Timestamp},
};
use std::fmt::Display;

/// Reports what an operator takes out of service: the host, or the instance's group.
pub fn judge(
    drained: Option<&Drained>,
    instance: &Instance,
    facts: Option<&ServiceFacts>,
    (now, in_words): (Timestamp, impl Fn(Timestamp) -> String),
    report: &mut InstanceReport,
) {
    if let Some(drained) = drained {
        let until = drained.until.map(in_words);
        tell(drained, until.as_ref(), report);
        let overdue = until.filter(|_| drained.until < Some(now));
        report.warnings.extend(overdue.map(|until| DRAIN_OVERDUE.with(&[("until", &until)])));
        if let Some(ServiceFacts::Broker(facts)) = facts.filter(|_| report.role == Role::Master && report.answers)
            && instance.launch.role == Role::Master
            && facts.permission != Some(4)
        {
            report.warnings.push(FENCE_PENDING.with(&[]));
        }
    }
    if instance.broker.as_ref().is_some_and(|broker| broker.is_retiring) {
        leaves(report);
    }
    if instance.broker.as_ref().is_some_and(|broker| broker.is_converting) {
        report.reasons.iter_mut().filter(|it| HELD_BY_HAND.is(it)).for_each(|it| *it = HELD_FOR_CONVERSION.with(&[]));
    }
    if report.role == Role::Master && instance.broker.as_ref().is_some_and(|broker| broker.is_half_converted) {
        report.warnings.push(HALF_CONVERTED.with(&[]));
    }
}

fn tell(drained: &Drained, until: Option<&String>, report: &mut InstanceReport) {
    let why = Some(&drained.why as &dyn Display).filter(|_| !drained.why.is_empty());
    report.reasons.push(DRAINED.with_known(&[("why", why), ("until", until.map(|until| until as _))]));
    if report.state == State::Ready {
        report.state = State::NotReady;
    }
}

/// Reports that the group of an instance is being removed. The instance stays ready: everything on it can be read.
fn leaves(report: &mut InstanceReport) {
    report.warnings.push(GROUP_LEAVES.with(&[("group", &report.instance)]));
}

/// Returns whether only a drain, missing topics or a person's word keep an instance from serving.
pub fn could_serve(report: &InstanceReport) -> bool {
    report.answers
        && report.reasons.iter().all(|cause| DRAINED.is(cause) || NEW_MASTER.is(cause) || READ_ONLY.is(cause))
}

/// Returns whether an instance can take the clients of a host that is to be drained.
pub fn can_stand_in(placement: &Placement, it: &InstanceReport) -> bool {
    // A master that goes on without the slave of a drained host is not ready, but it serves.
    let serves = it.is_ready() || !placement.drained.is_empty() && it.sync_lowered == Some(true);
    serves && !it.fences.contains(&Fence::Restart)
}

/// Returns an instance of a drained host that could not serve yet; `None` if a person may end the drain.
pub fn late<'r>(placement: &Placement, report: &'r HostReport, all: &ClusterReport) -> Option<&'r InstanceReport> {
    // A group is never whole while a silent or another drained host has a member. The wait would not end.
    let is_away = |other: &HostName| {
        *other != report.host && (placement.drained.contains_key(other) || all.of_host(other).is_none())
    };
    report.instances.iter().find(|it| {
        let mut members = placement.brokers.iter().filter(|seat| seat.group.as_str() == it.instance.as_str());
        !(could_serve(it) || members.any(|seat| is_away(&seat.host)))
    })
}

/// Returns whether a drain ends by itself: the host has booted since, and all its instances could serve.
pub fn has_returned(placement: &Placement, report: &HostReport) -> bool {
    let then = placement.drained.get(&report.host).and_then(|drained| drained.boot.as_ref());
    let boots = then.zip(report.config.boot.as_ref());
    boots.is_some_and(|(then, now)| now.is_after(&then.id, then.first_process.unwrap_or_default()))
        && report.blocked.is_empty()
        && report.instances.iter().all(could_serve)
}
