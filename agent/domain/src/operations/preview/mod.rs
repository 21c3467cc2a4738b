//! What must hold before an operation moves masters or clients. In: a person's request, the committed document, the
//! hosts' reports and the brokers' answers. Out: what to tell that person, and the plan or the refusal. Pure.
//!
//! The command prints a preview. When the person has agreed, it takes another one, and commits only the same plan.

mod contents;
mod drain;
mod heirs;
mod planned;
mod promotion;

pub use contents::first_edit;
pub use drain::end_of_drain;
pub use heirs::LifeSigns;

use super::{
    membership::{Operation, OperationError},
    precedence,
    waiver::Waived,
};
use crate::{
    health::cluster::ClusterReport,
    language::Text,
    placement::{Placement, drained::Drained},
    register::{
        document::{
            Document,
            intent::{Aim, Move, Upgrade},
        },
        protocol::Protocol,
    },
    topology::{Mode, Topology},
    vocabulary::{Address, BrokerName, HostName, Timestamp},
};
use std::collections::BTreeMap;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    Switchover { group: BrokerName, to: Option<HostName> },
    Rebalance,
    Promote { group: BrokerName, to: Option<HostName>, waived: Waived },
    Replace { host: HostName, by: HostName, address: Address, waived: Waived },
    RemoveHost(HostName),
    Drain { host: HostName, drained: Drained, force: bool, accepts_outage: bool },
    Convert(Mode),
    RemoveGroup { group: BrokerName, leave_unread: bool },
    Upgrade(Upgrade),
}

#[derive(Debug, Clone, Copy)]
pub struct Facts<'f> {
    pub document: &'f Document,
    pub topology: &'f Topology,
    pub report: &'f ClusterReport,
    /// The agents that answer, and what each speaks.
    pub agents: &'f BTreeMap<HostName, Protocol>,
    pub answers: &'f Answers,
    /// The heirs that the person has agreed to. Under load, the longest of several slaves changes all the time.
    pub agreed: &'f [Move],
    pub in_words: fn(Timestamp) -> String,
}

/// What only the brokers can count about a change of master.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Count {
    /// The unread messages that only the master has.
    Missing,
    /// The queues that the heir would number otherwise, and that no agent repairs.
    Numbering,
    /// The messages between consumers and the heir's first one.
    Skipped,
    /// The pending timers of the master.
    Timers,
    /// The users that differ on the heir.
    Users,
}

#[derive(Debug, Clone, Default)]
pub struct Answers {
    /// What was found, in words, or nothing.
    pub counts: BTreeMap<(Count, Move), Option<Text>>,
    pub signs: BTreeMap<Move, LifeSigns>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Preview {
    pub lines: Vec<Text>,
    pub outcome: Result<Plan, Halt>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Plan {
    Nothing,
    Intent(Aim),
    /// One commit, without the `lost` host. It makes these moves; a drain needs them first.
    Commit {
        operation: Operation,
        lost: Option<HostName>,
        moves: Vec<Move>,
    },
}

impl Plan {
    /// Returns each set of groups whose masters it drains at the same time.
    pub fn drains<'p>(&'p self, placement: &'p Placement) -> Vec<Vec<&'p str>> {
        let mut sets = Vec::from_iter(self.moves().iter().map(|(group, _)| vec![group.as_str()]));
        match self {
            Self::Commit { operation: Operation::Drain { host, .. }, .. } => {
                sets.push(placement.masters_on(host).map(BrokerName::as_str).collect());
            }
            Self::Commit { .. } => sets.clear(),
            Self::Intent(Aim::Convert { .. }) => {
                sets = placement.group_names().into_iter().map(|it| vec![it.as_str()]).collect()
            }
            _ => {}
        }
        sets
    }

    pub fn moves(&self) -> &[Move] {
        match self {
            Self::Nothing => &[],
            Self::Intent(aim) => aim.moves(),
            Self::Commit { moves, .. } => moves,
        }
    }
}

/// Why a preview has no plan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Halt {
    /// The preview needs this in its [`Answers`].
    Count(Count, Move),
    Signs(Move),
    /// A master shows a sign of life that outlasts its death for a while. The refusal holds if the sign does not end.
    Doubt {
        sign: Text,
        refusal: Text,
    },
    Refusal(Text),
    Impossible(Box<OperationError>),
}

impl From<Text> for Halt {
    fn from(why: Text) -> Self {
        Self::Refusal(why)
    }
}

impl From<OperationError> for Halt {
    fn from(error: OperationError) -> Self {
        Self::Impossible(Box::new(error))
    }
}

pub fn preview(request: &Request, facts: Facts<'_>) -> Preview {
    let mut draft = Draft { facts, placement: facts.document.placement(), lines: Vec::new() };
    let outcome = match request {
        Request::Switchover { group, to } => draft.switchover(group, to.as_ref()),
        Request::Rebalance => draft.rebalance(),
        Request::Promote { group, to, .. } if draft.placement.is_elected(group) => {
            draft.promote_member(group, to.as_ref())
        }
        Request::Promote { group, to, waived } => draft.promote(group, to.as_ref(), *waived),
        Request::Replace { host, by, address, waived } => draft.replace(host, by, address, *waived),
        Request::RemoveHost(host) => draft.remove_host(host),
        Request::Drain { host, drained, force, accepts_outage } => draft.drain(host, drained, *force, *accepts_outage),
        Request::Convert(mode) => draft.convert(*mode),
        Request::RemoveGroup { group, leave_unread } => draft.remove_group(group, *leave_unread),
        Request::Upgrade(upgrade) => draft.upgrade(upgrade),
    };
    Preview { lines: draft.lines, outcome }
}

/// Checks that no other planned operation runs.
///
/// # Errors
/// The refusal, as in the next functions.
pub fn is_free(document: &Document) -> Result<(), Text> {
    let obstacle = precedence::obstacle(document).map(precedence::under_way);
    obstacle.map_or(Ok(()), |why| Err(text!("nothing was changed: {why}", "什么也没有改变：{why}")))
}

/// Checks that every agent can carry out a change.
pub fn all_speak(agents: &BTreeMap<HostName, Protocol>, protocol: Protocol) -> Result<(), Text> {
    let Some((older, _)) = agents.iter().find(|(_, own)| **own < protocol) else { return Ok(()) };
    Err(text!(
        "nothing was changed: the agent on {} is older and cannot read such a change. Upgrade it first",
        "没有做任何更改：{} 上的 agent 版本较旧，读不懂这样的更改。请先升级它",
        older
    ))
}

/// Checks what every intent needs.
pub fn may_begin(aim: &Aim, document: &Document, agents: &BTreeMap<HostName, Protocol>) -> Result<(), Text> {
    is_free(document)?;
    // An earlier agent would leave the old starter able to start a second broker.
    all_speak(agents, if *aim == Aim::Adopt { Protocol::GUIDES } else { Protocol::INTENTS })?;
    if document.trial().is_some() && !matches!(aim, Aim::Stop(_) | Aim::Start(_) | Aim::Resync(_)) {
        return Err(text!(
            "nothing was changed: the last change is not confirmed yet. Run `rocketmq-agent config confirm` or `config rollback` first",
            "什么也没有改变：上一次更改还没有确认。请先运行 `rocketmq-agent config confirm` 或 `config rollback`"
        ));
    }
    Ok(())
}

/// A preview that is being written.
struct Draft<'d> {
    facts: Facts<'d>,
    placement: &'d Placement,
    lines: Vec<Text>,
}

impl Draft<'_> {
    fn say(&mut self, line: Text) {
        self.lines.push(line);
    }

    fn answers(&self, host: &HostName) -> bool {
        self.facts.agents.contains_key(host)
    }

    fn all_answer(&self) -> Result<(), Text> {
        refuse_silence(self.facts.topology.hosts.iter().map(|it| &it.name).find(|host| !self.answers(host)))
    }

    fn after(&self, operation: &Operation) -> Result<Placement, Halt> {
        Ok(operation.carried_out(self.facts.document.text(), self.facts.topology, self.placement)?.1)
    }

    fn intend(&self, aim: Aim) -> Result<Plan, Halt> {
        may_begin(&aim, self.facts.document, self.facts.agents)?;
        Ok(Plan::Intent(aim))
    }
}

/// # Errors
/// A host that a change needs is `silent`.
pub fn refuse_silence(silent: Option<&HostName>) -> Result<(), Text> {
    silent.map_or(Ok(()), |silent| {
        Err(text!("nothing was changed: {silent} does not answer", "没有做任何更改：{silent} 没有回答"))
    })
}
