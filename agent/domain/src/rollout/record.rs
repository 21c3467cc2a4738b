//! The record of an agent's work on one instance, the facts for a step, and the result of a step.

use super::{InstanceRef, TurnOrder};
use crate::{
    cluster_file::choices::Restart,
    health::{
        fence::Fence,
        quiescence::Puts,
        report::{HostReport, HostView, InstanceReport},
        turn::{Phase, Turn, Verb},
    },
    language::Text,
    vocabulary::{Cause, Fact, InstanceName, Role, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, net::SocketAddr};

/// The turn that an agent works on. It is on disk from `Draining` on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Record {
    pub instance: InstanceName,
    #[serde(default)]
    pub verb: Verb,
    pub role: Role,
    /// The address for questions and commands.
    pub address: SocketAddr,
    /// The brokerPermission in its file. An earlier agent that resumes the turn restores it.
    pub permission: String,
    /// The turn's fence has the same note as every other. Earlier agents kept none.
    #[serde(default)]
    pub is_noted: bool,
    /// It is a slave whose master goes on alone, and is not drained.
    #[serde(default)]
    pub leaves_master_alone: bool,
    /// The process to replace.
    pub pid: u32,
    pub phase: Phase,
    /// When this phase began.
    pub since: Timestamp,
    #[serde(skip)]
    pub puts: Puts,
    /// When the agent last asked for another master.
    #[serde(skip)]
    pub asked: Option<Timestamp>,
}

impl Record {
    /// Returns the turn as a report shows it.
    pub fn turn(&self) -> Turn {
        let Self { verb, phase, since, leaves_master_alone, .. } = *self;
        Turn { verb, phase, since, waits: None, leaves_master_alone }
    }

    pub(super) fn to(self, phase: Phase, now: Timestamp) -> Self {
        Self { phase, since: now, puts: Puts::default(), asked: None, ..self }
    }
}

/// What to do after a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Act {
    /// Nothing. In [`Phase::Stopping`], the recorded process must stop.
    Nothing,
    /// Have another member of its group elected.
    HandOver,
}

/// The present facts. After an announcement was published, `hosts` must be asked again.
#[derive(Debug)]
pub struct Facts<'f> {
    /// The time by this host's clock.
    pub now: Timestamp,
    /// The cluster file's policy for restarts.
    pub restart: Restart,
    /// Why all turns are paused; `None` if they are not.
    pub paused: Option<&'f Cause>,
    /// The operator's order for an instance of this host.
    pub wish: Option<&'f TurnOrder>,
    /// All instances of the cluster, in order.
    pub order: &'f [InstanceRef],
    /// The report that this host's agent published last.
    pub own: &'f HostReport,
    /// The latest views of all hosts.
    pub hosts: &'f [HostView],
    /// For each of this host's instances: the address for commands, and the brokerPermission in its file.
    pub endpoints: &'f BTreeMap<InstanceName, (SocketAddr, String)>,
    /// Sends to a master fail while one of its slaves is away.
    pub sync: bool,
    /// Controllers elect the masters, and can be asked for another one.
    pub by_controllers: bool,
    /// The brokerPermission that the recorded master runs with, if it was asked.
    pub permission: Fact<String>,
    /// That master is known to hold delayed or retry messages, which it writes again under a fence.
    pub has_backlog: bool,
    pub sole_topics: super::SoleTopics,
    /// For each elected master whose handover was refused: what its heirs still lack.
    pub unfit_heirs: BTreeMap<InstanceName, Cause>,
    /// For each broker that is to get an older release: what that cannot read.
    pub unreadable: BTreeMap<InstanceName, Text>,
}

/// The result of a step.
#[derive(Debug, PartialEq)]
pub struct StepResult {
    /// The turn in progress.
    pub record: Option<Record>,
    pub act: Act,
    /// The progress of each of this host's instances that restarts or has to.
    pub turns: BTreeMap<InstanceName, Turn>,
    /// The progress of the operator's order. A master may also be draining for its slave.
    pub wished: Option<Turn>,
}

/// The turn in progress, what to do, and what the turn waits for.
pub(super) type Next = (Option<Record>, Act, Option<Cause>);

impl Facts<'_> {
    /// Returns why a master must keep its group.
    pub(super) fn unfit_heir(&self, name: &InstanceName) -> Option<Cause> {
        instance(self, name).filter(|it| it.role == Role::Master).and(self.unfit_heirs.get(name)).cloned()
    }

    /// Returns whether a group leaves the cluster, so that it takes no clients from another one.
    pub(super) fn is_retiring(&self, group: &InstanceName) -> bool {
        let mut all = self.hosts.iter().filter_map(|view| view.report.as_ref()).flat_map(|host| &host.instances);
        all.any(|it| it.instance == *group && it.fences.contains(&Fence::Retiring))
    }

    /// Returns the position of this host's instance in the order.
    pub(super) fn seat(&self, name: &InstanceName) -> Option<usize> {
        self.order.iter().position(|it| it.host == self.own.host && it.instance == *name)
    }
}

pub(super) fn instance<'f>(facts: &'f Facts<'_>, name: &InstanceName) -> Option<&'f InstanceReport> {
    facts.own.instances.iter().find(|it| it.instance == *name)
}
