//! The terms of an operation's step. In: the committed document, the hosts' reports, and what this agent has seen so far.
//! Out: what to wait for, to order, to ask or to commit. Every agent takes the same step; the register makes one commit
//! of theirs. An agent that restarts forgets its [`Memory`], which only makes it wait longer.

use super::{finding, membership::Operation, stages::Stage};
use crate::{
    health::{cluster::ClusterReport, quiescence::Puts, report::InstanceReport, turn::Phase},
    language::Text,
    placement::Placement,
    register::document::{
        Document,
        intent::{Aim, Intent, Move},
    },
    topology::Topology,
    vocabulary::{BrokerName, Cause, HostName, InstanceName, Role, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc, time::Duration};

/// The usual limit of a wait. A drain of a master may take 300 s.
pub(super) const PATIENCE: Duration = Duration::from_secs(420);
/// The age at which the answer to a question is asked for again.
const FRESH: Duration = Duration::from_secs(5);

/// The facts for a step.
#[derive(Debug, Clone, Copy)]
pub struct Facts<'f> {
    /// The time by a clock that never jumps. Only differences count.
    pub now: Timestamp,
    /// The time of day, for the deadline of a trial.
    pub clock: Timestamp,
    pub document: &'f Document,
    pub topology: &'f Topology,
    /// The cluster as this host sees it. Its own report is about `document`.
    pub report: &'f ClusterReport,
    /// A person has ended the drain of this host while no majority could commit that.
    pub is_undrained: bool,
}

/// What an agent does next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Each host carries out its own orders meanwhile.
    Wait(Cause, Vec<Order>),
    /// The answer goes into [`Memory::answer`].
    Ask(Question),
    Commit(Amendment),
}

/// An order for one instance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    pub host: HostName,
    pub instance: InstanceName,
    pub verb: Verb,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verb {
    /// Drain the master in a turn of the roll-out. Controllers then elect the member on this host.
    HandOver(HostName),
    Stop,
    Start,
    /// Restart or start a slave with the order of a [`crate::register::document::intent::Resync`].
    Resync {
        runs: bool,
        is_at_once: bool,
        gives_up_from: Option<u64>,
    },
}

/// What only the brokers can tell. The answer is what was found, in words, or nothing.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Question {
    /// The delayed and retry messages of a master.
    Backlog(BrokerName),
    /// Its unread messages, or why they cannot be counted.
    Unread(BrokerName),
    /// What the release of this cluster file could not read.
    Downgrade(String),
    /// The unread messages that a master has and its heir lacks, or why they cannot be counted.
    Missing(Move),
    /// The queues that an heir would number otherwise than its master, or why they cannot be compared.
    Numbering(Move),
}

/// One commit of an operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Amendment {
    pub edit: Edit,
    /// The intents of the next document.
    pub intents: Vec<Intent>,
    /// For the history.
    pub message: Text,
}

/// What a commit changes beside the intents.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Edit {
    Nothing,
    Operation(Operation),
    /// Another cluster file, on trial for so long.
    File(String, Option<Duration>),
    /// The change on trial stays.
    Confirm,
}

/// What one agent has seen of one operation.
#[derive(Debug, Clone, Default)]
pub struct Memory {
    /// The document that it has seen this with. A commit is progress, so all waits begin anew.
    generation: u64,
    /// Since when each condition has held.
    timers: BTreeMap<String, Timestamp>,
    pub(super) puts: BTreeMap<BrokerName, Puts>,
    /// The stages of an upgrade in this generation. Making them parses the cluster file several times.
    pub(super) stages: Option<Arc<[Stage]>>,
    answers: BTreeMap<Question, (Timestamp, Option<Text>)>,
    /// Why the operation has failed. It stays failed until a majority can commit that.
    pub(super) failure: Option<Text>,
}

impl Memory {
    /// Takes the answer to [`Step::Ask`].
    pub fn answer(&mut self, question: Question, found: Option<Text>, now: Timestamp) {
        self.answers.insert(question, (now, found));
    }

    /// Takes in why the operation cannot go on, such as a commit that is impossible.
    pub fn fail(&mut self, why: Text) -> &Text {
        self.failure.get_or_insert(why)
    }

    /// Begins all waits anew in another generation, except for the conditions with this prefix.
    pub(super) fn enter(&mut self, generation: u64, lasting: &str) {
        if std::mem::replace(&mut self.generation, generation) != generation {
            self.timers.retain(|condition, _| condition.starts_with(lasting));
            self.stages = None;
        }
    }

    /// Returns a recent answer.
    pub(super) fn recall(&self, question: Question, now: Timestamp) -> Result<Option<Text>, Pause> {
        let known = self.answers.get(&question).filter(|(at, _)| now.since(*at) < FRESH);
        known.map(|(_, found)| found.clone()).ok_or(Pause::Ask(question))
    }

    /// Returns since when a condition has held at every step; `None` if it does not hold.
    pub(super) fn since(&mut self, condition: &str, holds: bool, now: Timestamp) -> Option<Timestamp> {
        if !holds {
            self.timers.remove(condition);
        }
        holds.then(|| *self.timers.entry(condition.to_owned()).or_insert(now))
    }

    pub(super) fn has(&self, condition: &str) -> bool {
        self.timers.contains_key(condition)
    }

    /// Returns whether a condition has held for so long.
    pub(super) fn lasts(&mut self, condition: &str, holds: bool, time: Duration, now: Timestamp) -> bool {
        self.since(condition, holds, now).is_some_and(|since| now.since(since) >= time)
    }
}

/// Why an operation does not get to its end in this step.
#[derive(Debug)]
pub(super) enum Pause {
    Wait(Box<Cause>, Vec<Order>),
    Ask(Question),
    /// Commit this, and continue with that aim.
    Commit(Box<(Edit, Aim)>),
    Failure(Text),
}

impl From<Cause> for Pause {
    fn from(cause: Cause) -> Self {
        Self::Wait(Box::new(cause), Vec::new())
    }
}

impl Pause {
    pub fn commit(edit: Edit, aim: &Aim) -> Self {
        Self::Commit(Box::new((edit, aim.clone())))
    }
}

/// The last edit of an operation, or what comes before it.
pub(super) type Progress = Result<Edit, Pause>;

/// Returns the failure of a wait that has reached its limit.
pub(super) fn given_up(cause: &Cause, limit: Duration) -> Pause {
    Pause::Failure(text!("{} (waited {} s)", "{}（等待了 {} 秒）", cause.what, limit.as_secs()))
}

impl<'f> Facts<'f> {
    /// Returns what a host reports about an instance, once that host works from the same file and placement.
    pub(super) fn instance(&self, name: &str, host: &HostName) -> Result<&'f InstanceReport, Cause> {
        let report = self.report.of_host(host).ok_or_else(|| finding::HOST_SILENT.with(&[("host", host)]))?;
        let is_current =
            self.report.of_host(&self.report.seen_from).is_some_and(|own| own.difference(report).is_none());
        let found = self.report.instance(name, host).filter(|_| is_current);
        found.ok_or_else(|| finding::OTHER_FILE.with(&[("host", host)]))
    }

    /// Returns the host of a group's master, placed or elected.
    pub(super) fn master(&self, group: &'f BrokerName) -> Result<&'f HostName, Cause> {
        let placement = self.document.placement();
        let found = placement.master(group).or_else(|| elected_master(placement, self.report, group));
        found.ok_or_else(|| finding::NO_MASTER.with(&[("group", group)]))
    }

    /// Waits until the controllers have elected the masters of a host's groups on other hosts.
    pub(super) fn leads_nowhere(&self, host: &'f HostName) -> Result<(), Cause> {
        let mut groups = self.document.placement().brokers_on(host).filter(|it| it.elected).map(|it| &it.group);
        groups.try_for_each(|group| match self.master(group)? == host {
            true => Err(finding::STILL_MASTER.with(&[("group", group), ("host", host)])),
            false => Ok(()),
        })
    }
}

/// Returns the host of the member that reports itself as the master of a group.
pub fn elected_master<'p>(
    placement: &'p Placement,
    report: &ClusterReport,
    group: &'p BrokerName,
) -> Option<&'p HostName> {
    let leads = |host: &&HostName| report.instance(group.as_str(), host).is_some_and(|it| it.role == Role::Master);
    placement.members(group).map(|seat| &seat.host).find(leads)
}

/// Returns why an instance is not ready.
pub(super) fn not_ready(instance: &InstanceReport, host: &HostName) -> Cause {
    let values = [("instance", Some(&instance.instance as _)), ("host", Some(host as _))];
    finding::NOT_READY.telling(instance.reasons.first(), &values)
}

/// Returns how far the turn of an instance is. That it is away while it restarts is no news.
pub(super) fn in_turn(instance: &InstanceReport, host: &HostName) -> Cause {
    let phase = instance.rollout.as_ref().map_or(Phase::Waits, |turn| turn.phase);
    let values = [("instance", Some(&instance.instance as _)), ("host", Some(host as _)), ("phase", Some(&phase as _))];
    let waits = instance.rollout.as_ref().and_then(|turn| turn.waits.as_ref());
    finding::TURN.telling(waits.filter(|_| phase != Phase::Starting || instance.failures > 0), &values)
}
