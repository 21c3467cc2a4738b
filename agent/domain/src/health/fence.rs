//! Decides why a broker takes no sends. The same reasons go into its broker.conf, its running process and its report.
//!
//! Every reason takes a master out of the route. A reason that protects messages also refuses sends at once, because
//! clients keep a route for 30 s.

use super::{
    durability::Running,
    facts::{BrokerFacts, HaConnection, PairFacts},
    finding,
    in_sync::Lag,
    report::{InstanceReport, State},
    turn::Hold,
};
use crate::{
    desired::{ExpectedBroker, Instance, Reboot},
    vocabulary::{Cause, Fact, Role},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, time::Duration};

/// How long a promoted master refuses sends after its first answer. Consumers look for their master every 30 s
/// (`ClientConfig.pollNameServerInterval`, 4.5-5.5.0). One that has read further than this master's log would skip new
/// messages.
pub const SETTLES: Duration = Duration::from_secs(60);
/// The longest time that a started master stays fenced because it has no slave. With `strict`, and by default on 4.x,
/// it never goes on alone; its clients then get RocketMQ's own answer.
const LONGEST_WAIT: Duration = Duration::from_secs(120);

/// A reason why the agent keeps sends from a broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fence {
    /// It or its slave restarts or stops, it hands its group over, or its group changes its mode.
    Restart,
    HostDrain,
    Shutdown,
    /// Its group leaves the cluster.
    Retiring,
    /// It lacks the topics of the other masters.
    New,
    DiskFull,
    /// The kernel writes nothing more to the disk of its log.
    DiskFailed,
    /// Its next start drops what follows a gap in its log.
    LogGap,
    Promoted,
    /// Its group may have another master, which this host cannot see.
    CutOff,
    /// Consumers may hold offsets of messages that its log has lost.
    Unverified,
    /// A reason in the report of a newer agent.
    #[serde(other)]
    Other,
}

impl Fence {
    /// Returns whether the broker also refuses clients that still have it in their route.
    pub fn refuses(self) -> bool {
        matches!(
            self,
            Self::DiskFull | Self::DiskFailed | Self::LogGap | Self::Promoted | Self::CutOff | Self::Unverified
        )
    }
}

pub type Fences = BTreeSet<Fence>;

pub fn refuses(fences: &Fences) -> bool {
    fences.iter().any(|fence| fence.refuses())
}

/// What is known about a broker whether or not it runs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Facts {
    /// What its turn in a roll-out asks for.
    pub hold: Option<Hold>,
    pub is_host_drained: bool,
    pub reboot: Option<Reboot>,
    pub is_new: bool,
    pub is_disk_full: bool,
    /// It was promoted, and has not taken sends since.
    pub is_promoted: bool,
    /// No consumer can be ahead of it, so it need not wait for [`SETTLES`].
    pub is_seamless: bool,
    pub is_unverified: bool,
}

impl Facts {
    /// Returns what counts for broker.conf. After a boot, a master takes sends also without its agent.
    pub fn for_file(self) -> Self {
        Self { reboot: self.reboot.filter(|it| *it != Reboot::Shutdown), ..self }
    }
}

/// What is known about a broker's process. The default describes one that has not answered yet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Process {
    /// It has answered for [`SETTLES`].
    pub has_settled: bool,
    /// It could acknowledge a send, or a longer wait would not help.
    pub is_able: bool,
    pub has_gap: bool,
    pub has_failed_disk: bool,
    pub is_cut_off: bool,
}

impl Process {
    pub fn of(expected: &ExpectedBroker, facts: &BrokerFacts, answers_for: Duration, is_cut_off: bool) -> Self {
        Self {
            has_settled: answers_for >= SETTLES,
            is_able: can_acknowledge(expected, facts) || answers_for >= LONGEST_WAIT,
            has_gap: facts.runtime.known().is_some_and(|runtime| runtime.gap.is_some()),
            has_failed_disk: facts.runtime.known().is_some_and(|runtime| runtime.has_failed_disk),
            is_cut_off,
        }
    }

    /// Returns what counts for broker.conf. The next start drops a gap, needs a sound disk, and waits for its slaves again.
    pub fn for_file(self) -> Self {
        Self { has_gap: false, has_failed_disk: false, is_cut_off: false, ..self }
    }
}

/// Returns whether a master has as many slaves as its sends wait for.
fn can_acknowledge(expected: &ExpectedBroker, facts: &BrokerFacts) -> bool {
    let (Fact::Known(config), Fact::Known(runtime)) = (&facts.config, &facts.runtime) else { return false };
    let Some(running) = Running::of(config) else { return !expected.sync };
    let follows = |pair: &&PairFacts| {
        let is_near = |end| end <= runtime.max_offset && Lag::between(runtime.max_offset, end).has_caught_up();
        pair.ha_connection == Fact::Known(HaConnection::Standing)
            && pair.partner.known().is_none_or(|slave| is_near(slave.max_offset))
    };
    1 + facts.pairs.iter().filter(follows).count() >= running.waits_for as usize
}

/// Returns every reason why an instance must take no sends.
pub fn reasons(instance: &Instance, facts: Facts, process: Process) -> Fences {
    let Some(broker) = &instance.broker else { return Fences::new() };
    // An elected member of a drained host hands its group over instead.
    let (is_master, may_lead) = (instance.launch.role == Role::Master, instance.launch.role != Role::Slave);
    let returns = is_master && broker.sync && facts.reboot == Some(Reboot::Return);
    let hold = facts.hold.or(returns.then_some(Hold::UntilAble));
    let is_held = hold.is_some_and(|hold| hold == Hold::Throughout || !process.is_able);
    let has_settled = process.has_settled || facts.is_seamless;
    let all = [
        (Fence::Restart, may_lead && (is_held || broker.is_converting)),
        (Fence::HostDrain, is_master && facts.is_host_drained),
        (Fence::Shutdown, may_lead && facts.reboot == Some(Reboot::Shutdown)),
        (Fence::Retiring, may_lead && broker.is_retiring),
        (Fence::New, is_master && facts.is_new),
        (Fence::DiskFull, facts.is_disk_full),
        (Fence::DiskFailed, process.has_failed_disk),
        (Fence::LogGap, process.has_gap),
        (Fence::Promoted, is_master && facts.is_promoted && !(has_settled && process.is_able)),
        (Fence::CutOff, may_lead && process.is_cut_off),
        (Fence::Unverified, may_lead && facts.is_unverified),
    ];
    all.into_iter().filter_map(|(fence, holds)| holds.then_some(fence)).collect()
}

/// The fences of a broker, for its report.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Shown {
    /// The present reasons, and earlier ones that the process still shows.
    pub fences: Fences,
    /// No reason is left, but the process does not have its permission back yet.
    pub is_lifting: bool,
    /// A person removed the write permission of this process.
    pub is_by_hand: bool,
}

/// Reports the fences instead of their effects. [`super::drained`] reports a host drain and a retiring group.
/// `promoted` is the cause for [`Fence::Promoted`].
pub fn tell(instance: &Instance, shown: &Shown, promoted: impl FnOnce() -> Cause, report: &mut InstanceReport) {
    if report.role == Role::Slave || shown.fences.is_empty() {
        return;
    }
    report.fences.clone_from(&shown.fences);
    if report.pid.is_none() {
        return;
    }
    let has = |fence| shown.fences.contains(&fence);
    let reasons = &mut report.reasons;
    let is_in_force = reasons.iter().any(|it| finding::SENDS_HELD.is(it) || finding::LOG_GAP.is(it));
    reasons.retain(|it| shown.is_by_hand || !finding::READ_ONLY.is(it));
    reasons.retain(|it| !refuses(&shown.fences) || !finding::SENDS_HELD.is(it));
    reasons.extend((is_in_force && has(Fence::DiskFull)).then(|| finding::SENDS_HELD.with(&[])));
    reasons.extend(has(Fence::Promoted).then(promoted));
    reasons.extend(has(Fence::CutOff).then(|| finding::CUT_OFF.with(&[])));
    if report.answers {
        let groups: Vec<&str> = instance.broker.iter().flat_map(|it| &it.topics_from).map(|it| it.as_str()).collect();
        reasons.extend(has(Fence::New).then(|| finding::NEW_MASTER.with(&[("groups", &groups.join(", "))])));
        reasons.extend(has(Fence::Unverified).then(|| finding::UNVERIFIED.with(&[])));
        let is_late = shown.is_lifting && (has(Fence::HostDrain) || has(Fence::Retiring));
        reasons.extend(is_late.then(|| finding::FENCE_LIFTING.with(&[])));
        // The roll-out, also that of an older agent on another host, moves only while all instances are ready.
        report.warnings.extend(has(Fence::Restart).then(|| finding::RESTART_FENCE.with(&[])));
    }
    if matches!(report.state, State::Ready | State::NotReady) {
        report.state = if reasons.is_empty() { State::Ready } else { State::NotReady };
    }
}
