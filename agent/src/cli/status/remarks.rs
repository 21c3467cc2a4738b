//! What is wrong or worth knowing, in sentences.

use crate::{
    cli::{
        duration::{ago, duration, so_long},
        operation,
    },
    host::clock,
};
use rocketmq_agent_domain::{
    explain::{
        Point, Weight, backlogs,
        causes::{Problem, causes},
        notices,
        planned::Plans,
    },
    health::{
        cluster::ClusterReport,
        report::{blocked_in_words, in_words},
        turn::Turn,
    },
    operations::finding::NOT_ADOPTED,
    vocabulary::{Cause, HostName, InstanceName, Line},
};
use std::collections::BTreeSet;

/// The most problems of consumer groups that are listed.
const CONSUMERS: usize = 5;

/// Returns them, one line each. `is_whole` folds no effect under its cause.
pub(super) fn remarks(report: &ClusterReport, is_whole: bool) -> Vec<String> {
    let mut lines: Vec<String> = report.problems.iter().map(|problem| format!("! {problem}")).collect();
    lines.extend(report.vulnerabilities.iter().map(|hole| format!("- {hole}")));
    let problems = if is_whole { Vec::new() } else { causes(report) };
    let (folds, plans) = (Folds(&problems), if is_whole { Plans::default() } else { Plans::of(report) });
    for view in &report.hosts {
        let host = &view.host;
        if let Some(at) = view.unknown_since {
            let why = view.error.clone().unwrap_or_else(|| text!("no answer", "没有回答").into());
            let ago = ago(at);
            lines.push(text!("! {host}: unknown for {ago}: {why}", "! {host}：未知已有 {ago}：{why}").into());
            lines.extend(folds.below(|it| it.host.as_ref() == Some(host)));
            continue;
        }
        let Some(own) = &view.report else { continue };
        lines.extend(own.hands_off().map(|cause| format!("- {}", in_words(&cause))));
        let foreign = Vec::from_iter(own.instances.iter().filter(|it| it.foreign).map(|it| it.instance.as_str()));
        if !foreign.is_empty() {
            lines.push(format!("- {host} {}: {}", foreign.join(", "), in_words(&NOT_ADOPTED.with(&[]))));
        }
        let remarks = own.config.remarks.iter();
        lines.extend(remarks.map(|remark| text!("- {host} config: {remark}", "- {host} 配置：{remark}").into()));
        lines.extend(own.config.notify_failures.iter().map(|cause| format!("- {host}: {}", in_words(cause))));
        lines.extend(own.config.task_failures.iter().map(|cause| format!("! {host}: {}", in_words(cause))));
        lines.extend(own.expiring_certificates().map(|cause| format!("- {host}: {}", in_words(&cause))));
        lines.extend(own.blocked.iter().map(|blocked| {
            let its = if blocked.instance.is_some() { format!("{host} ") } else { String::new() };
            format!("! {its}{}", blocked_in_words(host, blocked))
        }));
        lines.extend(folds.below(|it| it.host.as_ref() == Some(host) && it.instance.is_none()));
        for instance in &own.instances {
            let name = &instance.instance;
            let warnings = instance.warnings.iter().filter(|cause| backlogs::group_of(cause).is_none());
            for (sign, cause) in instance.reasons.iter().map(|it| ('!', it)).chain(warnings.map(|it| ('-', it))) {
                if !plans.cause(cause, Some((host, name.as_str()))) {
                    lines.extend(folds.lines(sign, host, name, cause));
                }
            }
            match &instance.rollout {
                Some(turn) => lines.push(format!("- {host} {name}: {}", in_turn(turn))),
                None if instance.restart_pending => {
                    let pending =
                        text!("runs with an older configuration; a restart is pending", "用旧配置运行，还没有重启");
                    lines.push(format!("- {host} {name}: {pending}"));
                }
                None => {}
            }
        }
        for name in &own.not_in_file {
            let left = text!(
                "runs but is not in cluster.toml; the agent keeps it running and does not start it at boot",
                "在运行，但不在 cluster.toml 中；让它继续运行，开机时不启动"
            );
            lines.push(format!("- {host} {name}: {left}"));
        }
    }
    lines.extend(of_cluster(report));
    lines
}

/// Returns the lines that belong to no host.
fn of_cluster(report: &ClusterReport) -> Vec<String> {
    let mut lines = Vec::from_iter(notices(report).map(|it| format!("- {}", in_words(&it.cause))));
    let consumers = backlogs::points(report);
    lines.extend(consumers.iter().take(CONSUMERS).map(|point| format!("- {}", in_words(&point.cause))));
    if let more @ 1.. = consumers.len().saturating_sub(CONSUMERS) {
        let all = "`rocketmq-agent consumers`";
        lines.push(
            text!("- more problems of consumers: {more}; see {all}", "- 消费者另有 {more} 个问题，见 {all}").into(),
        );
    }
    lines.extend(report.operations().into_iter().map(|it| format!("- {}", operation::in_a_line(it))));
    lines.extend(config(report));
    lines
}

/// The causes with their effects. An effect gets no line of its own.
struct Folds<'p>(&'p [Problem]);

impl Folds<'_> {
    fn lines(&self, sign: char, host: &HostName, name: &InstanceName, cause: &Cause) -> Vec<String> {
        let is_it = |it: &Point| {
            (it.host.as_ref(), it.instance.as_ref(), &it.cause.what) == (Some(host), Some(name), &cause.what)
        };
        // A turn has its own line, below which nothing is folded.
        let folds =
            |it: &Problem| it.point.weight != Weight::Waits && it.point.id != cause.id && it.effects.iter().any(is_it);
        let own = (!self.0.iter().any(folds)).then(|| format!("{sign} {host} {name}: {}", in_words(cause)));
        own.into_iter().chain(self.below(is_it)).collect()
    }

    /// Returns one line with the ids of a cause's effects.
    fn below(&self, is_cause: impl Fn(&Point) -> bool) -> Option<String> {
        let problems = self.0.iter().filter(|it| it.point.weight != Weight::Waits && is_cause(&it.point));
        let effects = problems
            .flat_map(|it| it.effects.iter().filter(|effect| effect.id != it.point.id))
            .filter(|it| it.instance.is_some());
        let ids = Vec::from_iter(effects.map(|it| it.id.as_str()).collect::<BTreeSet<_>>()).join(", ");
        (!ids.is_empty()).then(|| text!("    effects: {ids}", "    影响：{ids}").into())
    }
}

/// Describes an instance's turn to restart: how far it is, for how long, and what it waits for.
fn in_turn(turn: &Turn) -> String {
    let waits = turn.waits.as_ref().map(|cause| format!(": {}", in_words(cause))).unwrap_or_default();
    format!("{}{}{waits}", turn.in_words(), so_long(turn.since))
}

/// Describes where the cluster file comes from. `None` for agents that do not say so.
fn config(report: &ClusterReport) -> Option<String> {
    let own = report.hosts.iter().find(|view| view.host == report.seen_from)?.report.as_ref()?;
    let config = &own.config;
    let paused = config.paused.as_ref().map(|by| {
        let ago = ago(by.time);
        text!(
            "paused by {} on {} for {ago} ({}): `rocketmq-agent agent resume` continues",
            "{} 在 {} 上暂停，已有 {ago}（{}）：`rocketmq-agent agent resume` 让它继续",
            Line::from(&by.author),
            by.host,
            Line::from(&by.message)
        )
    });
    // An upgrade decides its own trials.
    let tried = config.confirm_until.filter(|_| !config.is_upgrading).map(|until| {
        let silent = report.silent().filter(|host| config.config_hosts.contains(*host)).count();
        // Without a majority, `confirm` is refused.
        if silent > 0 && 2 * silent >= config.config_hosts.len() {
            return text!(
                "on trial: it can be confirmed or reverted when more config hosts answer",
                "在试用中：更多配置主机回答之后才能确认或撤回"
            );
        }
        let left = duration(until.since(clock::now()));
        text!(
            "reverted in {left} unless somebody runs `rocketmq-agent config confirm`",
            "{left} 后撤回，除非有人执行 `rocketmq-agent config confirm`"
        )
    });
    match config.generation {
        Some(generation) => {
            let held = text!(
                "config: generation {generation}; {} {}",
                "配置：第 {generation} 代；{} {}",
                own.host,
                config.standing
            );
            let all = [Some(held), paused, tried].into_iter().flatten().map(String::from).collect::<Vec<_>>();
            Some(format!("- {}", all.join("; ")))
        }
        None if config.standing.is_empty() => None,
        None => Some(text!("- config: {}", "- 配置：{}", config.standing).into()),
    }
}
