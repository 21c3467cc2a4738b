//! What an agent publishes: one report a host, made by its loop and served unchanged. These types are the JSON of
//! `/v1/host` and `/v1/cluster`; their field names are a public contract.

mod checks;
mod config;

pub use checks::Checks;
pub use config::ConfigReport;

use super::{access::Access, consumers::Backlog, fence::Fences, finding, in_sync::Lag, turn::Turn};
use crate::{
    desired::Instance,
    language::Text,
    messages::Finding,
    observed::ended::finding::HELD_BY_HAND,
    plan::Blocked,
    topology::Mode,
    vocabulary::{Cause, HostName, InstanceName, Line, Role, Timestamp, Version},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    Ready,
    /// Its process runs but does not answer yet.
    Starting,
    /// It answers or has answered, but something is wrong.
    NotReady,
    Stopping,
    Stopped,
    /// It failed repeatedly; the agent now tries to start it only once in a while.
    Quarantined,
    /// The agent could not find out.
    Unknown,
}

impl std::fmt::Display for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(&match self {
            State::Ready => Text::fixed("ready", "就绪"),
            State::Starting => Text::fixed("starting", "启动中"),
            State::NotReady => Text::fixed("not ready", "未就绪"),
            State::Stopping => Text::fixed("stopping", "停止中"),
            State::Stopped => Text::fixed("stopped", "已停止"),
            State::Quarantined => Text::fixed("quarantined", "反复失败，已隔离"),
            State::Unknown => Text::fixed("unknown", "未知"),
        })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceReport {
    pub instance: InstanceName,
    pub role: Role,
    /// brokerId of a broker. In a group that elects its master, the id that it is registered under now.
    pub broker_id: Option<u64>,
    /// Whether a controller is the leader; `None` for other roles.
    #[serde(default)]
    pub leader: Option<bool>,
    /// The address that clients use.
    pub address: Line,
    pub state: State,
    /// When its agent first saw this state.
    #[serde(default)]
    pub state_since: Option<Timestamp>,
    /// Whether it answers the remoting protocol.
    pub answers: bool,
    pub pid: Option<u32>,
    /// Somebody else starts its process, and the agent only watches it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub foreign: bool,
    pub started_at: Option<Timestamp>,
    /// `brokerVersionDesc`.
    pub version: Option<Line>,
    /// Why it is not ready; empty when it is.
    pub reasons: Vec<Cause>,
    /// Findings that do not keep it from being ready.
    pub warnings: Vec<Cause>,
    /// Bytes that the slave of its group is behind the master.
    pub lag: Option<Lag>,
    /// Seconds for which the master has had data that the slave lacks; the true value is higher if the agent has not
    /// watched for that long.
    #[serde(default)]
    pub lag_seconds: Option<u64>,
    /// Seconds until its disk is 90 % full at the present speed; `None` if there is no forecast.
    #[serde(default)]
    pub disk_full_in: Option<u64>,
    /// Percent of its store that it has read, while it recovers from an unclean shutdown.
    #[serde(default)]
    pub recovered_percent: Option<u64>,
    /// End of its commit log.
    pub max_offset: Option<u64>,
    /// Store time of a slave's oldest message, if its master has older ones; 0 if the slave has no message yet.
    pub no_history_before: Option<Timestamp>,
    /// Bytes of older messages that only the master has.
    pub missing_history: Option<u64>,
    /// When a slave last had all messages of its master, to the minute. `None` if it never had, or if it may lack some
    /// since its host lost power.
    #[serde(default)]
    pub in_sync_at: Option<Timestamp>,
    /// When a slave last set its store aside to copy all messages again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resynced_at: Option<Timestamp>,
    /// Its group has delivered all timers that were due before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timers_delivered_before: Option<Timestamp>,
    /// For a master or slave: the timeline of its group that its store belongs to. Unknown in the report of an older agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeline: Option<u64>,
    /// For a master that may acknowledge sends without its slave: whether it does so now.
    #[serde(default)]
    pub sync_lowered: Option<bool>,
    /// Why the agent keeps sends from a master. An older agent names none.
    #[serde(default)]
    pub fences: Fences,
    #[serde(default, skip_serializing_if = "Checks::is_empty")]
    pub checks: Checks,
    /// Whether clients can use it.
    #[serde(default)]
    pub access: Access,
    /// The worst backlogs of the consumer groups that read from it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backlogs: Vec<Backlog>,
    /// It runs with an older configuration than the rendered one.
    pub restart_pending: bool,
    /// The progress of its restart or stop.
    #[serde(default)]
    pub rollout: Option<Turn>,
    /// Crashes and failed starts in a row.
    pub failures: u32,
    /// The time of its next start, while the agent backs off.
    pub next_start_at: Option<Timestamp>,
    /// RocketMQ's own figures, under the metric names of rocketmq-exporter.
    pub figures: BTreeMap<String, f64>,
    /// A broker's figures of the last two hours, one a minute, oldest first. An older agent has none.
    #[serde(default)]
    pub trends: BTreeMap<String, Vec<f64>>,
}

impl InstanceReport {
    /// Creates a report without any finding.
    pub fn new(instance: &Instance) -> Self {
        let broker = instance.broker.as_ref();
        Self {
            instance: instance.launch.instance.clone(),
            role: instance.launch.role,
            broker_id: broker.filter(|broker| broker.elections.is_none()).map(|broker| broker.broker_id),
            leader: None,
            address: broker.map_or(instance.address, |broker| broker.client_address).to_string().into(),
            state: State::Unknown,
            state_since: None,
            answers: false,
            pid: None,
            foreign: false,
            started_at: None,
            version: None,
            reasons: Vec::new(),
            warnings: Vec::new(),
            lag: None,
            lag_seconds: None,
            disk_full_in: None,
            recovered_percent: None,
            max_offset: None,
            no_history_before: None,
            missing_history: None,
            in_sync_at: None,
            resynced_at: None,
            timers_delivered_before: None,
            timeline: None,
            sync_lowered: None,
            fences: Fences::new(),
            checks: Checks::default(),
            access: Access::default(),
            backlogs: Vec::new(),
            restart_pending: false,
            rollout: None,
            failures: 0,
            next_start_at: None,
            figures: BTreeMap::new(),
            trends: BTreeMap::new(),
        }
    }

    /// Returns its present role in a word or two.
    pub fn role_in_words(&self) -> Text {
        match self.leader {
            Some(true) => text!("{} (leader)", "{}（领导者）", self.role),
            _ => Text::of(&self.role),
        }
    }

    /// Returns when a slave last had all messages of its group; `None` if its store belongs to an earlier timeline.
    pub fn in_sync_in(&self, timeline: u64) -> Option<Timestamp> {
        self.in_sync_at.filter(|_| self.timeline.is_none_or(|own| own == timeline))
    }

    /// Returns whether a person or an operation has stopped it.
    pub fn is_held(&self) -> bool {
        self.pid.is_none() && self.reasons.iter().any(|cause| HELD_BY_HAND.is(cause))
    }

    pub fn is_ready(&self) -> bool {
        self.state == State::Ready
    }

    /// Returns whether its process has said that it is a broker of 5.x.
    pub fn says_5(&self) -> bool {
        self.version.as_deref().is_some_and(|it| it.starts_with("V5"))
    }
}

/// An operation that runs, as one agent sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationReport {
    /// Such as `drain-vm2`.
    pub name: Line,
    /// Who asked for it; `None` if this host does not hold the document that tells.
    pub author: Option<Line>,
    /// The host on which they asked.
    pub asked_on: Option<HostName>,
    pub asked_at: Option<Timestamp>,
    /// What it waits for, and the way out.
    pub waits: Cause,
    /// When this agent first saw it wait for that.
    pub waits_since: Timestamp,
    /// The group whose master it changes now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<Line>,
    /// Its step takes much longer than usual, so `waits` names the finding that holds it up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overdue: bool,
}

/// Something that happened on a host, for people.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// When the agent noticed it.
    pub at: Timestamp,
    /// `None` for the host as a whole.
    pub instance: Option<InstanceName>,
    pub what: Line,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HostReport {
    pub host: HostName,
    pub cluster: Line,
    pub mode: Mode,
    /// The RocketMQ release that the host should run.
    pub rocketmq: Version,
    /// The agent's own version.
    pub agent: Line,
    /// When the agent made this report.
    pub at: Timestamp,
    /// Digest of its cluster file. If it differs between hosts, somebody edited one of them.
    pub cluster_file: Line,
    /// Digest of its placement. If it differs between hosts, they disagree about who runs what.
    pub placement: Line,
    /// Everything that this host should run is ready, and nothing is blocked.
    pub ready: bool,
    /// What keeps the agent from its work.
    pub blocked: Vec<Blocked>,
    /// The steps of the agent's last pass, in words. With its hands off, those that it would take.
    pub steps: Vec<Line>,
    /// Instances that run but are not in the cluster file.
    pub not_in_file: Vec<InstanceName>,
    /// It votes on the cluster file and runs nothing.
    #[serde(default)]
    pub witness: bool,
    /// Its zone, if the cluster file names one.
    #[serde(default)]
    pub zone: Option<Line>,
    /// When each certificate that the agent shows expires, by its file.
    #[serde(default)]
    pub certificates: BTreeMap<Line, Timestamp>,
    #[serde(default)]
    pub config: ConfigReport,
    /// Its instances, in start order.
    pub instances: Vec<InstanceReport>,
    /// What happened last, oldest first. An older agent tells nothing.
    #[serde(default)]
    pub events: Vec<Event>,
    /// The operations that its agent carries out or watches.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<OperationReport>,
}

/// A certificate with fewer days left is a finding.
const CERTIFICATE_DAYS: u64 = 14;

impl HostReport {
    pub fn expiring_certificates(&self) -> impl Iterator<Item = Cause> {
        self.certificates.iter().filter_map(|(file, end)| {
            let days = end.since(self.at).as_secs() / 86_400;
            let found = if *end <= self.at { finding::CERTIFICATE_EXPIRED } else { finding::CERTIFICATE_EXPIRES };
            (days < CERTIFICATE_DAYS).then(|| found.with(&[("file", file), ("days", &(days + 1))]))
        })
    }

    /// Returns why two hosts cannot work together: they have different cluster files or placements.
    pub(crate) fn difference(&self, other: &Self) -> Option<Finding> {
        let (ours, theirs) = (&self.config.config_hosts, &other.config.config_hosts);
        if !ours.is_empty() && !theirs.is_empty() && ours.is_disjoint(theirs) {
            return Some(finding::CONFLICTING_OVERRIDES);
        }
        if self.cluster_file != other.cluster_file {
            return Some(finding::OTHER_FILE);
        }
        (self.placement != other.placement).then_some(finding::OTHER_PLACEMENT)
    }

    pub fn shuts_down(&self) -> bool {
        self.instances.iter().flat_map(|it| &it.reasons).any(|it| finding::HOST_SHUTDOWN.is(it))
    }

    /// Returns the report for an agent that stops everything. Load balancers must not wait until the last JVM is gone.
    pub fn ending(mut self) -> Self {
        self.ready = false;
        for instance in self.instances.iter_mut().filter(|instance| instance.pid.is_some()) {
            instance.state = State::Stopping;
            instance.reasons = vec![finding::AGENT_ENDING.with(&[])];
        }
        self
    }

    /// Returns everything that keeps the host from being ready, one line each.
    pub fn reasons(&self) -> Vec<Text> {
        let instances = self.instances.iter().flat_map(|instance| {
            instance.reasons.iter().map(move |c| text!("{}: {}", "{}：{}", instance.instance, in_words(c)))
        });
        self.blocked.iter().map(|blocked| blocked_in_words(&self.host, blocked)).chain(instances).collect()
    }
}

/// Returns an obstacle in one line that starts with the instance or host.
pub fn blocked_in_words(host: &HostName, blocked: &Blocked) -> Text {
    let about = blocked.instance.as_ref().map_or(host.to_string(), ToString::to_string);
    text!("{about}: {}", "{about}：{}", in_words(&blocked.cause))
}

/// Returns a cause and its fix in one line.
pub fn in_words(cause: &Cause) -> Text {
    match cause.fix.is_empty() {
        true => cause.what.clone().into(),
        false => text!("{}; {}", "{}；{}", cause.what, cause.fix),
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HostView {
    pub host: HostName,
    /// The address that the other hosts use.
    pub address: Line,
    /// The last report of its agent.
    pub report: Option<HostReport>,
    /// Since when its agent has not answered; from then on `report` may be stale.
    pub unknown_since: Option<Timestamp>,
    /// Why its agent does not answer.
    pub error: Option<Line>,
}
