//! Who runs one instance, and the next step between them. The stage is on disk before its step, and each step can be
//! repeated.

use crate::{desired::Instance, observed::process::ProcessState, register::document::intent::Course};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// So many failed starts end an adoption.
const FAILURES: u32 = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    /// The operator runs it, and the agent may fence it.
    Loan,
    /// The operator's process stops.
    Arrival,
    /// The agent starts it, and it has not answered yet.
    Trial,
    Agent,
    /// The agent's process stops.
    Departure,
    /// The operator runs it, and its file is as it was.
    Operator,
}

#[derive(Debug, Clone, Copy)]
pub struct Facts<'f> {
    /// `None` before the first adoption.
    pub stage: Option<Stage>,
    pub course: Option<Course>,
    /// The course in which the operator's process was last recorded.
    pub recorded_in: Option<Course>,
    /// A process that the agent did not start has the instance's port.
    pub has_stranger: bool,
    /// The recorded process lives.
    pub has_predecessor: bool,
    /// What the supervisor says.
    pub own: &'f ProcessState,
    pub answers: bool,
    /// It has a fence or a turn.
    pub is_busy: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Note the process, and copy its file. RocketMQ rewrites that at the first fence.
    Record,
    StopPredecessor,
    TakeOver,
    Confirm,
    /// The instance fails under the agent.
    GiveUp,
    /// Begin the way back of an instance that needs no turn.
    Leave,
    StopOwn,
    GiveBack,
    Settle,
}

pub fn step(facts: &Facts<'_>) -> Option<Action> {
    let failures = if let ProcessState::Stopped { failures, .. } = facts.own { Some(*failures) } else { None };
    let is_new = facts.has_stranger && facts.course.is_some() && facts.course != facts.recorded_in;
    Some(match facts.stage {
        None | Some(Stage::Operator | Stage::Loan) if is_new => Action::Record,
        Some(Stage::Loan) if facts.course.is_none() && facts.answers && !facts.is_busy => Action::Settle,
        Some(Stage::Arrival) if facts.has_predecessor => Action::StopPredecessor,
        Some(Stage::Arrival) => Action::TakeOver,
        Some(Stage::Trial) if facts.answers => Action::Confirm,
        Some(Stage::Trial) if failures >= Some(FAILURES) => Action::GiveUp,
        Some(Stage::Trial) if facts.course.is_some_and(|it| !it.is_adoption) => Action::Leave,
        Some(Stage::Departure) if failures.is_some() => Action::GiveBack,
        Some(Stage::Departure) => Action::StopOwn,
        _ => return None,
    })
}

/// Returns what the operator's files say too. After a change of it they would start a second master, an older release on a
/// newer store, or a broker that deletes sooner or admits more.
pub fn terms(instance: &Instance) -> BTreeMap<String, String> {
    const KEYS: [&str; 6] =
        ["brokerId", "listenPort", "namesrvAddr", "fileReservedTime", "aclEnable", "authenticationEnabled"];
    let key = |key: &str| instance.broker.as_ref().and_then(|it| it.config.get(key)).cloned().unwrap_or_default();
    let launch = &instance.launch;
    let own = [
        ("version", instance.version.to_string()),
        ("role", format!("{:?}", launch.role)),
        ("store", format!("{:?}", launch.data())),
    ];
    KEYS.map(|name| (name, key(name))).into_iter().chain(own).map(|(name, value)| (name.to_owned(), value)).collect()
}
