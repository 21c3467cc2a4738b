//! Tells the expected states of a planned step from problems, and finds what planned steps leave behind.

use super::{Point, Weight};
use crate::{
    health::{
        cluster::{ClusterReport, DOWN},
        finding,
        report::InstanceReport,
    },
    messages::Effect,
    operations::{balance::spread, pace::is_symptom},
    vocabulary::{Cause, HostName, Role},
};
use std::{collections::BTreeSet, time::Duration};

/// A phase of a turn is overdue after this time. A drain with delayed messages takes 70 s.
const PHASE: Duration = Duration::from_secs(180);

/// The planned steps that run and are on time.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plans {
    /// The names of the instances that restart, each with its host. Without one, the whole group changes its master.
    instances: BTreeSet<(String, Option<HostName>)>,
}

impl Plans {
    /// Returns none while a host is silent, and none for a group with a member that has crashed.
    pub fn of(report: &ClusterReport) -> Self {
        if report.silent().next().is_some() {
            return Self::default();
        }
        let is_on_time = |host: &HostName, it: &InstanceReport| {
            let turn = it.rollout.as_ref().filter(|turn| turn.phase.is_in_flight());
            turn.zip(report.of_host(host)).is_some_and(|(turn, host)| host.at.since(turn.since) <= PHASE)
        };
        let turns = report.instances().filter(|(host, it)| is_on_time(host, it));
        let turns = turns.map(|(host, it)| (it.instance.to_string(), Some(host.clone())));
        let moves = report.operations().into_iter().filter(|it| !it.is_overdue);
        let moves = moves.filter_map(|it| Some((it.group.as_ref()?.to_string(), None)));
        Self { instances: turns.chain(moves).filter(|(name, _)| !has_crashed(name, report)).collect() }
    }

    pub fn is_empty(&self) -> bool {
        self.instances.is_empty()
    }

    /// Returns whether a member of this group restarts, or its master changes.
    pub fn concern(&self, group: &str) -> bool {
        self.instances.iter().any(|(name, _)| name == group)
    }

    /// Returns whether a planned step causes this finding, of an instance or of the cluster.
    pub fn cause(&self, cause: &Cause, place: Option<(&HostName, &str)>) -> bool {
        let effects = super::findings::effects(&cause.id);
        let names = |value: &str, name: &str| cause.values.get(value).is_some_and(|it| *it == name);
        self.instances.iter().any(|(name, restarts_on)| match place {
            Some((host, instance)) if instance == name => {
                let is_its_own = restarts_on.as_ref().is_none_or(|it| it == host) || !effects.contains(&Effect::State);
                is_symptom(&cause.id) && is_its_own
            }
            _ if finding::TOPIC_NO_MASTER.is(cause) => names("broker", name),
            Some(_) => effects.contains(&Effect::ControllerEcho) && ["controller", "namesrv"].contains(&name.as_str()),
            // The hosts take the commit one after the other, and both members stop for some seconds.
            None => {
                restarts_on.is_none()
                    && (finding::OTHER_PLACEMENT.is(cause) || cause.id == DOWN && names("group", name))
            }
        })
    }

    pub(super) fn explain(&self, point: &Point) -> bool {
        let place = point.host.as_ref().zip(point.instance.as_ref().map(|it| it.as_str()));
        self.cause(&point.cause, place)
    }

    /// Returns whether a cluster still shows what these steps, which have ended, have caused.
    pub fn linger(&self, report: &ClusterReport) -> bool {
        report.silent().next().is_none()
            && !self.instances.iter().any(|(name, _)| has_crashed(name, report))
            && super::cluster(report).iter().any(|it| it.weight < Weight::Waits && self.explain(it))
    }
}

fn has_crashed(name: &str, report: &ClusterReport) -> bool {
    report.instances().any(|(_, it)| it.instance.as_str() == name && it.failures > 0 && !it.answers)
}

/// Returns a warning if one host has all masters, and `cluster rebalance` would change that.
pub fn masters_on_one_host(report: &ClusterReport) -> Option<Point> {
    let masters = Vec::from_iter(report.instances().filter(|(_, it)| it.role == Role::Master));
    let (host, _) = masters.first().filter(|(first, _)| masters.iter().all(|(host, _)| host == first))?;
    let groups = masters.iter().filter_map(|(_, master)| {
        let others = report.instances().filter(|(_, it)| it.instance == master.instance && it.role == Role::Slave);
        Some((master.instance.as_str().parse().ok()?, (*host).clone(), others.map(|it| it.0.clone()).collect()))
    });
    let is_settled = report.ready && report.operations().is_empty() && !report.mode.is_raft();
    let cause = finding::MASTERS_ON_ONE_HOST.with(&[("host", host)]);
    (is_settled && !spread(groups.collect()).is_empty()).then(|| Point::new(Weight::Notice, None, None, &cause, None))
}

/// Returns a warning if the loss of a master's host would take the only vote with it, which a promotion needs.
pub fn sole_voter(report: &ClusterReport) -> Option<Point> {
    let voters = &report.of_host(&report.seen_from)?.config.config_hosts;
    let host = voters.first().filter(|_| voters.len() == 1 && report.ready && report.operations().is_empty())?;
    let leads = |slave: &InstanceReport| {
        report.instance(slave.instance.as_str(), host).is_some_and(|it| it.role == Role::Master)
    };
    let (other, _) = report.instances().find(|(_, it)| it.role == Role::Slave && leads(it))?;
    let cause = finding::SOLE_VOTER.with(&[("host", host), ("other", other)]);
    (!report.mode.is_elected()).then(|| Point::new(Weight::Notice, None, None, &cause, None))
}
