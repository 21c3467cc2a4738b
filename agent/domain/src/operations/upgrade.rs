//! The course of an upgrade. Each stage is committed on trial, observed, and confirmed. If one fails, all of them are
//! reverted, unless the previous release cannot read what the new one has stored.

use super::{
    finding,
    stages::{CARRY, Stage, stages},
    step::{Edit, Facts, Memory, Pause, Progress, Question, given_up, in_turn, not_ready},
};
use crate::{
    cluster_file::with_acl_key_as,
    health::{cluster::ClusterReport, report::InstanceReport, turn::Verb, verdict::Verdict},
    language::Text,
    placement::Placement,
    plan::finding::INSTALL_FAILED,
    register::document::{
        Document,
        intent::{Aim, Upgrade},
    },
    rollout,
    vocabulary::{Cause, Role},
};
use std::time::Duration;

/// If the cluster is unhealthy for this long after the upgrade, the upgrade is the cause.
const BLIP: Duration = Duration::from_secs(60);
/// The time limit for one instance and its turn, on a slow host.
const EACH: Duration = Duration::from_secs(600);
/// An instance that ended this often does not run with a change.
const FAILURES: u32 = 3;

/// Returns for how long a stage is on trial.
pub fn trial(upgrade: &Upgrade, placement: &Placement) -> Duration {
    Duration::from_secs(upgrade.observe) + EACH * u32::try_from(rollout::order(placement).len()).unwrap_or(u32::MAX)
}

/// Returns whether the change that is on trial is a stage of this upgrade.
pub fn is_on_trial(upgrade: &Upgrade, document: &Document) -> bool {
    let stages = stages(upgrade, document.placement()).unwrap_or_default();
    document.trial().is_some() && stages.iter().any(|stage| stage.text == document.text())
}

/// Returns the first reason why the cluster does not run well with this host's file.
pub fn unsettled(report: &ClusterReport) -> Option<Cause> {
    let moves =
        |it: &InstanceReport| it.rollout.as_ref().filter(|turn| turn.phase.is_in_flight()).map(|turn| turn.verb);
    // A master that is drained for its slave comes last.
    let moving =
        report.instances().filter(|(_, it)| moves(it).is_some()).min_by_key(|(_, it)| moves(it) == Some(Verb::Lend));
    if let Some((host, it)) = moving.filter(|_| report.silent().next().is_none()) {
        return Some(in_turn(it, host));
    }
    unhealthy(report).or_else(|| {
        let (host, it) = report.instances().find(|(_, it)| it.restart_pending)?;
        let waits = it.rollout.as_ref().and_then(|turn| turn.waits.as_ref());
        let waits = waits.filter(|cause| !rollout::finding::MANUAL.is(cause));
        Some(finding::RESTART_PENDING.telling(waits, &[("instance", Some(&it.instance)), ("host", Some(host))]))
    })
}

/// Returns the first reason why the cluster does not run well.
pub fn unhealthy(report: &ClusterReport) -> Option<Cause> {
    unready(report).or_else(|| (report.verdict != Verdict::Ok).then(|| finding::UNHEALTHY.with(&[])))
}

/// Returns the first host or instance of RocketMQ that is not ready with this host's file.
pub fn unready(report: &ClusterReport) -> Option<Cause> {
    if let Some(host) = report.silent().next() {
        return Some(finding::HOST_SILENT.with(&[("host", host)]));
    }
    let own = report.of_host(&report.seen_from)?;
    // A report about another file shows no pending restart.
    let mut reports = report.hosts.iter().filter_map(|it| it.report.as_ref());
    if let Some(other) = reports.find(|it| it.difference(own).is_some()) {
        return Some(finding::OTHER_FILE.with(&[("host", &other.host)]));
    }
    report.instances().find(|(_, it)| !it.is_ready()).map(|(host, it)| not_ready(it, host))
}

/// Returns which instance keeps failing with `what`, such as the new release.
pub fn crash_loop(report: &ClusterReport, what: &Text) -> Option<Text> {
    let (host, it) = report.instances().find(|(_, it)| it.failures >= FAILURES && it.pid.is_none())?;
    let (name, why) = (&it.instance, it.reasons.first().map(|cause| cause.what.clone()).unwrap_or_default());
    Some(text!("{name} on {host} does not run with {what}: {why}", "{host} 上的 {name} 用{what}无法运行：{why}"))
}

fn back(failure: &str) -> Text {
    text!("{failure}; the cluster runs the previous release again", "{failure}；集群已恢复用之前的版本运行")
}

pub(super) fn step(upgrade: &Upgrade, facts: &Facts<'_>, memory: &mut Memory) -> Progress {
    let (document, aim) = (facts.document, Aim::Upgrade(upgrade.clone()));
    if let Some(failure) = upgrade.failure.as_ref().filter(|_| document.text() == upgrade.before) {
        let limit = trial(upgrade, document.placement());
        return Err(match (memory.lasts("back", true, limit, facts.now), unsettled(facts.report)) {
            (_, None) => Pause::Failure(back(failure)),
            (true, Some(cause)) => given_up(&cause, limit),
            (false, Some(cause)) => cause.into(),
        });
    }
    let make = || stages(upgrade, document.placement()).unwrap_or_default().into();
    let stages = memory.stages.get_or_insert_with(make).clone();
    let Some(at) = stages.iter().position(|stage| stage.text == document.text()) else {
        return Err(Pause::Failure(text!("the cluster file was changed meanwhile", "集群文件在此期间被更改了")));
    };
    if let Some(why) = observe(upgrade, &stages[at], facts, memory)? {
        let obstacle = match document.trial() {
            Some(_) if upgrade.before == document.text() => Some(text!("the file had it before", "文件里原来就是它")),
            Some(_) => memory.recall(Question::Downgrade(upgrade.before.clone()), facts.now)?,
            None => Some(text!("a person has confirmed it", "有人已经确认了它")),
        };
        if let Some(obstacle) = obstacle {
            return Err(Pause::Failure(text!(
                "{why}; the new release stays: {obstacle}",
                "{why}；新版本保留：{obstacle}"
            )));
        }
        return Err(Pause::commit(Edit::File(upgrade.before.clone(), None), &upgrade.going_back(&why.to_string())));
    }
    // With the key, a restart would bring back the accounts that somebody has deleted since.
    let carried = with_acl_key_as(document.text(), CARRY, None);
    match (stages.get(at + 1), document.trial()) {
        (None, None) if let Some(text) = carried => Ok(Edit::File(text, None)),
        (None, trial) if trial.is_none() || carried.is_none() => Ok(Edit::Confirm),
        (None, _) | (Some(_), Some(_)) => Err(Pause::commit(Edit::Confirm, &aim)),
        (Some(next), None) => {
            Err(Pause::commit(Edit::File(next.text.clone(), Some(trial(upgrade, document.placement()))), &aim))
        }
    }
}

/// Waits until the instances of a stage run the release, and the cluster has been healthy for long enough. Otherwise
/// returns why the release fails. A silent host, a pause and a stopped cluster say nothing about a release.
fn observe(upgrade: &Upgrade, stage: &Stage, facts: &Facts<'_>, memory: &mut Memory) -> Result<Option<Text>, Pause> {
    let (report, now, trial) = (facts.report, facts.now, facts.document.trial());
    let mut blocked = report.hosts.iter().filter_map(|view| view.report.as_ref()).flat_map(|it| &it.blocked);
    let not_installed = blocked.find(|it| INSTALL_FAILED.is(&it.cause)).map(|it| it.cause.what.clone().into());
    if let Some(why) = not_installed.or_else(|| crash_loop(report, &text!("the new release", "新版本"))) {
        return Ok(Some(why));
    }
    let version = upgrade.release.version.as_reported();
    let mut brokers = report.instances().filter(|(_, it)| stage.scope.reports(it));
    let old = brokers.find(|(_, it)| it.version.as_deref() != Some(version.as_str()));
    let old = old.map(|(host, it)| finding::RESTART_PENDING.with(&[("instance", &it.instance), ("host", host)]));
    let obstacle = unsettled(report).or(old);
    let is_stopped = report.instances().all(|(_, it)| it.role != Role::Master || it.is_held())
        && report.instances().any(|(_, it)| it.is_held());
    let is_watched = report.silent().next().is_none() && !is_stopped;
    let counts = is_watched && facts.document.paused().is_none();
    let was_well = obstacle.is_none() || memory.has("well");
    let well = memory.since("well", was_well && is_watched, now);
    let is_late = trial.is_some_and(|trial| trial.until < facts.clock);
    let is_ill = counts && obstacle.is_some() && (well.is_some() || is_late);
    let has_failed = memory.lasts("ill", is_ill, if well.is_some() { BLIP } else { EACH }, now);
    match obstacle {
        Some(cause) if has_failed => Ok(Some(cause.what.into())),
        Some(cause) => Err(cause.into()),
        None if trial.is_none() || well.is_some_and(|since| now.since(since).as_secs() >= upgrade.observe) => Ok(None),
        None => {
            Err(finding::OBSERVATION.with(&[("who", &stage.scope.in_words()), ("seconds", &upgrade.observe)]).into())
        }
    }
}
