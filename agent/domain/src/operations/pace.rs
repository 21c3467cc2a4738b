//! Shows an operation by its steps. A planned step has symptoms, such as a broker that does not answer. They and their
//! advice appear only when the step is overdue.

use super::{finding, itinerary, moves::promotion_runs};
use crate::{
    admission::finding::{COMPARING, PROMOTED, TAIL_REPAIR, WAITS_FOR_NEW_MASTER, WAITS_FOR_OLD_MASTER},
    health::{self, cluster::ClusterReport, finding::*, report::InstanceReport, turn::Phase},
    language::Text,
    messages::{Effect, Finding},
    placement::Placement,
    register::document::intent::{Aim, Move},
    vocabulary::{BrokerName, Cause, Role, Timestamp},
};
use std::time::Duration;

/// A step is overdue after twice its usual time, and this margin.
const MARGIN: Duration = Duration::from_secs(20);
/// The usual time of a wait that is no numbered step.
const USUAL: Duration = Duration::from_secs(20);

/// What a member shows while it or its partner restarts, beside the states and echoes.
const SYMPTOMS: [Finding; 20] = [
    COMPARING,
    CONFIG_DIFFERS,
    CONFIG_UNKNOWN,
    FENCE_PENDING,
    LAGGING_SLAVE,
    MASTERS_DIFFER,
    NAMESRV_NOT_TOLD,
    NOT_IN_SYNC,
    NOT_REGISTERED,
    PROMOTED,
    RECOVERING,
    RESTART_FENCE,
    SENDS_HELD,
    STOPPING,
    TAIL_REPAIR,
    TWO_CLAIMANTS,
    UNVERIFIED,
    WAITS_FOR_NEW_MASTER,
    WAITS_FOR_OLD_MASTER,
    WRONG_ID,
];

/// Returns whether a planned restart causes findings with this id.
pub fn is_symptom(id: &str) -> bool {
    let follows = |it: &&Finding| [Effect::State, Effect::GroupEcho].iter().any(|effect| it.effects.contains(effect));
    SYMPTOMS.iter().chain(health::finding::ALL.into_iter().flatten().filter(follows)).any(|it| it.id == id)
}

/// One step of a change of master, or of an adoption.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedStep {
    /// The group whose master it changes.
    pub group: Option<BrokerName>,
    /// Its number from 1, and the number of all steps of the operation.
    pub place: (usize, usize),
    pub(super) what: Text,
    pub(super) usual: Duration,
}

impl PlannedStep {
    pub fn cause(&self) -> Cause {
        numbered(self.place, &self.what, self.usual.as_secs())
    }
}

pub(super) fn numbered((number, all): (usize, usize), step: &Text, seconds: u64) -> Cause {
    finding::STEP.with(&[("number", &number), ("all", &all), ("step", step), ("seconds", &seconds)])
}

/// Returns whether an operation only waits for a step that is on time.
pub fn is_step(waits: &Cause) -> bool {
    finding::STEP.is(waits) && waits.values.contains_key("step")
}

/// Returns what happens in a move, with the usual seconds.
fn plan((group, to): &Move, placement: &Placement) -> Vec<(Text, u64)> {
    let drain = (text!("clients leave the master of {group}", "客户端离开 {group} 的主节点"), 40);
    if placement.is_elected(group) {
        let election = text!("the controllers elect {to}", "controller 选举 {to}");
        let follows = text!("the former master of {group} follows {to}", "{group} 的原主节点跟随 {to}");
        return vec![drain, (election, 10), (follows, 15)];
    }
    vec![
        drain,
        (text!("the agents check that {to} has all messages", "agent 检查 {to} 是否有全部消息"), 5),
        (text!("{group} stops, and {to} takes its tables", "{group} 停止，{to} 接收它的各个表"), 10),
        (text!("{to} starts as master", "{to} 作为主节点启动"), 20),
        (text!("the slave connects, and {group} takes sends", "从节点连接，{group} 开始接收消息"), 10),
    ]
}

/// Returns how many steps of a move have begun, and whether its new master serves.
fn begun((group, to): &Move, placement: &Placement, report: &ClusterReport) -> (usize, bool) {
    let is_in = |phases: &[Phase]| {
        let members = report.instances().filter(|(host, it)| *host != to && it.instance.as_str() == group.as_str());
        members.filter_map(|(_, it)| it.rollout.as_ref()).any(|turn| phases.contains(&turn.phase))
    };
    let heir = report.instance(group.as_str(), to).filter(|it| it.role == Role::Master);
    let has_joined = |it: &&InstanceReport| it.timeline.is_none_or(|own| own >= placement.timeline(group));
    match (placement.master(group), heir.filter(has_joined)) {
        (None, _) if heir.is_some_and(|it| it.answers) => (3, !is_in(&[Phase::HandingOver, Phase::Restoring])),
        (None, _) => (1 + usize::from(is_in(&[Phase::HandingOver])), false),
        (Some(master), _) if master != to => (1 + usize::from(is_in(&[Phase::Drained])), false),
        (_, None) => (3, false),
        (_, Some(heir)) if !heir.answers => (4, false),
        (_, Some(heir)) => (5, !promotion_runs(placement, group, heir)),
    }
}

/// Returns the steps of each move that have begun, and whether the move is over. The list ends with the first that is not.
pub(super) fn moves(
    aim: &Aim,
    placement: &Placement,
    report: &ClusterReport,
    is_done: bool,
) -> Vec<(Vec<PlannedStep>, bool)> {
    let (mut found, mut numbers) = (Vec::new(), 1..);
    let all = aim.moves().iter().map(|it| plan(it, placement).len()).sum();
    for next in aim.moves() {
        let (count, is_over) = if is_done { (all, true) } else { begun(next, placement, report) };
        let steps = plan(next, placement).into_iter().take(count).zip(&mut numbers).map(|((what, seconds), number)| {
            let (group, usual) = (Some(next.0.clone()), Duration::from_secs(seconds));
            PlannedStep { group, place: (number, all), what, usual }
        });
        found.push((steps.collect(), is_over));
        if !is_over {
            break;
        }
    }
    found
}

/// Returns the step that runs. With a silent host, nothing goes by plan.
pub fn present(aim: &Aim, placement: &Placement, report: &ClusterReport) -> Option<PlannedStep> {
    if report.silent().next().is_some() {
        return None;
    }
    if matches!(aim, Aim::Adopt | Aim::GiveBack) {
        let needs_person = report.instances().flat_map(|(_, it)| &it.reasons).any(|it| finding::AWAITS_OPERATOR.is(it));
        return itinerary::of_adoption(*aim == Aim::Adopt, report).filter(|_| !needs_person);
    }
    let (mut steps, is_over) = moves(aim, placement, report, false).pop()?;
    let has_sequel = matches!(aim, Aim::Replace { .. } | Aim::RemoveHost { .. });
    steps.pop().filter(|_| !(is_over && has_sequel))
}

/// What an operation was last seen to do, and since when.
#[derive(Debug, Clone, Default)]
pub struct Pace(Option<(Cause, Timestamp)>);

impl Pace {
    /// Returns what people see of an operation that `waits` in this step, and whether that is overdue.
    pub fn show(&mut self, waits: Cause, step: Option<&PlannedStep>, now: Timestamp) -> (Cause, bool) {
        let quotes_symptom = waits.values.get("of.id").is_some_and(|id| is_symptom(id));
        let bare = || finding::ALL.iter().find_map(|it| it.without_quotation(&waits)).filter(|_| quotes_symptom);
        let Some(plain) = step.map(PlannedStep::cause).or_else(bare) else {
            self.0 = None;
            return (waits, false);
        };
        self.0.take_if(|(before, _)| *before != plain);
        let (_, since) = self.0.get_or_insert_with(|| (plain.clone(), now));
        let is_overdue = now.since(*since) > 2 * step.map_or(USUAL, |it| it.usual) + MARGIN;
        (if is_overdue { waits } else { plain }, is_overdue)
    }
}
