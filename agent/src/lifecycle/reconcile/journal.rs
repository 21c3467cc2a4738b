//! Decides what to log about the host: each change of state, and each finding once when it appears and once when it is
//! over. A finding whose figures change is not logged again. The same lines are the host's events.

use crate::{host::journal, monitoring::events::Events};
use rocketmq_agent_domain::{
    health::report::{HostReport, InstanceReport, State, blocked_in_words, in_words},
    language::Text,
    plan::{Blocked, Plan},
    vocabulary::{Cause, HostName, InstanceName, Role},
};
use std::collections::BTreeMap;
use tracing::{info, warn};

/// Causes that describe a state, or that are logged where they are found.
const NOT_FOUND: [&str; 3] = ["starting", "not-answering", "hangs"];

/// What was logged so far.
#[derive(Debug, Default)]
pub struct Journal {
    states: BTreeMap<InstanceName, State>,
    found: BTreeMap<(InstanceName, String), Text>,
    /// What blocks the plan, by instance and id.
    blocked: BTreeMap<(Option<InstanceName>, String), Text>,
    /// The generation of the cluster file.
    generation: Option<u64>,
    events: Events,
}

/// One line of the log, about an instance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Line {
    instance: InstanceName,
    role: Role,
    what: News,
    /// The stable id of the finding; `None` for a new state without one.
    reason: Option<String>,
    words: Text,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum News {
    State,
    Found,
    /// The finding is over.
    Over,
}

/// Returns the field that lets `journalctl -x` explain a finding, if the log goes there.
fn message_id(reason: Option<&str>) -> Option<String> {
    reason.filter(|_| journal::is_connected()).map(journal::message_id)
}

impl Journal {
    pub fn new(events: Events) -> Self {
        Self { events, ..Self::default() }
    }

    /// Logs what is new in this report.
    pub(super) fn log(&mut self, report: &HostReport) {
        for Line { instance, role, what, reason, words } in self.read(report) {
            let reason = reason.as_deref();
            let message_id = message_id(reason.filter(|_| what != News::Over));
            match what {
                News::Found => warn!(%instance, %role, reason, message_id, "{words}"),
                News::State | News::Over => info!(%instance, %role, reason, message_id, "{words}"),
            }
            self.events.note(Some(&instance), words);
        }
        let generation = report.config.generation;
        if let Some((before, now)) = self.generation.zip(generation).filter(|(before, now)| before != now) {
            let what = text!(
                "works from generation {now} of the cluster file, after {before}",
                "使用集群文件的第 {now} 代，之前是第 {before} 代"
            );
            self.events.note(None, what);
        }
        self.generation = generation;
    }

    /// Logs what blocks the plan: once when it appears, however its text changes, and once when it is over. A step that
    /// fails in a pass is logged where it fails.
    pub(super) fn log_blocked(&mut self, host: &HostName, plan: &Plan) {
        let key = |it: &Blocked| (it.instance.clone(), it.cause.id.to_string());
        let blocked: BTreeMap<_, _> = plan.blocked.iter().map(|it| (key(it), blocked_in_words(host, it))).collect();
        for ((instance, reason), words) in blocked.iter().filter(|(key, _)| !self.blocked.contains_key(*key)) {
            warn!(reason, message_id = message_id(Some(reason)), "{words}");
            self.events.note(instance.as_ref(), words.clone());
        }
        for ((instance, reason), words) in self.blocked.iter().filter(|(key, _)| !blocked.contains_key(*key)) {
            let over = text!("no longer: {words}", "不再有：{words}");
            info!(reason, "{over}");
            self.events.note(instance.as_ref(), over);
        }
        self.blocked = blocked;
    }

    /// Returns the lines for what is new in this report.
    pub(super) fn read(&mut self, report: &HostReport) -> Vec<Line> {
        let mut lines = Vec::new();
        for it in &report.instances {
            self.read_one(it, &mut lines);
        }
        lines
    }

    fn read_one(&mut self, it: &InstanceReport, lines: &mut Vec<Line>) {
        let name = &it.instance;
        let line = |what, reason: Option<&str>, words| {
            let (instance, reason) = (name.clone(), reason.map(str::to_owned));
            Line { instance, role: it.role, what, reason, words }
        };
        let before = self.states.insert(name.clone(), it.state);
        let changed = before != Some(it.state);
        // An instance that does not run when the agent starts is not worth a line.
        if changed && !(before.is_none() && it.state == State::Stopped) {
            let first = it.reasons.first();
            let why = first.map(|cause| text!(": {}", "：{}", cause.what)).unwrap_or_default();
            let words = text!("{name} is {}{why}", "{name} {}{why}", it.state);
            lines.push(line(News::State, first.map(|cause| cause.id.as_str()), words));
        }
        // The line of the new state has the first reason, and implies that the reasons of the old state are over.
        let with_state = it.reasons.first().filter(|_| changed).map(|cause| cause.id.as_str());
        let mut found: BTreeMap<&str, Vec<&Cause>> = BTreeMap::new();
        // The end of the previous process was logged when it ended.
        for cause in it.reasons.iter().chain(&it.warnings) {
            if !NOT_FOUND.contains(&cause.id.as_str()) && !cause.is_of_previous_process() {
                found.entry(&cause.id).or_default().push(cause);
            }
        }
        self.found.retain(|(of, id), words| {
            let over = of == name && !found.contains_key(id.as_str());
            if over && !changed {
                let words = text!("no longer: {name}: {words}", "不再有：{name}：{words}");
                lines.push(line(News::Over, Some(id), words));
            }
            !over
        });
        for (id, causes) in found {
            let key = (name.clone(), id.to_owned());
            let words = Text::join(&causes.iter().map(|cause| in_words(cause)).collect::<Vec<_>>(), "; ");
            // The line at its end has the last figures.
            if self.found.insert(key, words.clone()).is_none() && with_state != Some(id) {
                lines.push(line(News::Found, Some(id), text!("{name}: {words}", "{name}：{words}")));
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::{health::cluster::ClusterReport, vocabulary::cause};

    fn report(state: State, reasons: &[(&str, &str)], warnings: &[(&str, &str)]) -> HostReport {
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
        let cluster: ClusterReport = serde_json::from_str(text).unwrap();
        let mut host = cluster.hosts[0].report.clone().unwrap();
        host.instances.retain(|it| it.instance.as_str() == "broker-a");
        let causes = |of: &[(&str, &str)]| of.iter().map(|(id, what)| cause(id, *what, "")).collect();
        (host.instances[0].state, host.instances[0].reasons) = (state, causes(reasons));
        host.instances[0].warnings = causes(warnings);
        host
    }

    fn said(journal: &mut Journal, report: &HostReport) -> Vec<String> {
        journal.read(report).into_iter().map(|line| line.words.into()).collect()
    }

    #[test]
    fn a_warning_is_said_when_it_appears_and_when_it_is_over_and_not_in_between() {
        let mut journal = Journal::default();
        let ready = |warnings: &[(&str, &str)]| report(State::Ready, &[], warnings);
        assert_eq!(said(&mut journal, &ready(&[])), ["broker-a is ready"]);
        let disk = |percent: u8| format!("its disk is {percent} % full");
        assert_eq!(said(&mut journal, &ready(&[("disk-nearly-full", &disk(81))])), ["broker-a: its disk is 81 % full"]);
        assert_eq!(said(&mut journal, &ready(&[("disk-nearly-full", &disk(82))])), [""; 0]);
        assert_eq!(said(&mut journal, &ready(&[])), ["no longer: broker-a: its disk is 82 % full"]);
        assert_eq!(said(&mut journal, &ready(&[])), [""; 0]);
    }

    #[test]
    fn a_reason_is_said_once_with_the_state_or_without_it() {
        let mut journal = Journal::default();
        let starting = |reasons: &[(&str, &str)]| report(State::Starting, reasons, &[]);
        assert_eq!(
            said(&mut journal, &starting(&[("starting", "not asked yet")])),
            ["broker-a is starting: not asked yet"]
        );
        assert_eq!(said(&mut journal, &starting(&[("not-answering", "refused")])), [""; 0]);
        let reads = [("recovering", "it reads its store: 3 %")];
        assert_eq!(said(&mut journal, &starting(&reads)), ["broker-a: it reads its store: 3 %"]);
        let lacks = report(State::NotReady, &[("no-replication", "no slave"), ("lagging", "behind")], &[]);
        assert_eq!(said(&mut journal, &lacks), ["broker-a is not ready: no slave", "broker-a: behind"]);
        assert_eq!(said(&mut journal, &report(State::Ready, &[], &[])), ["broker-a is ready"]);
    }

    #[test]
    fn an_end_that_was_logged_is_not_logged_again_with_the_next_start() {
        let mut journal = Journal::default();
        let mut again =
            report(State::Starting, &[("starting", "not asked yet")], &[("disk-full", "its disk was full")]);
        let warnings = &mut again.instances[0].warnings;
        warnings[0] = warnings[0].of_previous_process();
        assert_eq!(said(&mut journal, &again), ["broker-a is starting: not asked yet"]);
    }
}
