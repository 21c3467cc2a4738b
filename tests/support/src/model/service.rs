//! The rules about service: sends return, the cluster becomes whole, status tells the truth, and advice helps.

use super::{
    Finding, Rule,
    excuses::{Excuse, Excuses},
    history::{Episode, History, Millis},
};
use std::collections::BTreeSet;

/// Sends return within this time after the last fault. It includes the operator's patience and one command.
pub const RETURN: Millis = 180_000;
/// A promotion is the last resort. Its master then refuses sends for a minute, and clients need a new route.
const PROMOTION: Millis = 120_000;
/// Status may disagree with the clients for this long, because they learn of a new route only every 30 s.
pub const DISAGREEMENT: Millis = 60_000;
/// An agent whose answers are further apart was silent in between.
const SILENCE: Millis = 10_000;

pub fn findings(history: &History, excuses: &mut Excuses) -> Vec<Finding> {
    let of_episode = |it| [late_sends(history, it, excuses), dead_end(it), useless_advice(it)];
    let clients_fail = |from: Millis, to: Millis| {
        let fails = |at| history.sends_between(at, at + SILENCE).iter().any(|it| it.has_failed() && it.is("sync"));
        (from..to).step_by(SILENCE as usize).all(fails)
    };
    let nobody_sends = |from, to| {
        // The senders rest at the end of a run.
        let still_try = history.sends_between(to - SILENCE, to).iter().any(|it| it.has_failed());
        still_try && history.sends_between(from, to).iter().all(|it| it.group.is_none())
    };
    let of_status = [
        lie(history, Rule::NotOkWhileClientsFail, |verdict| verdict == "ok", clients_fail),
        lie(history, Rule::DownWhileNobodySends, |verdict| verdict != "down", nobody_sends),
    ];
    history.episodes.iter().flat_map(of_episode).chain(of_status).flatten().collect()
}

fn late_sends(history: &History, episode: &Episode, excuses: &mut Excuses) -> Option<Finding> {
    let calm = episode.calm.filter(|calm| episode.to > calm + RETURN)?;
    // A group that an episode adds also goes in it.
    let groups = history.samples.iter().filter(|(_, samples)| samples[0].at <= history.episodes[0].from + SILENCE);
    let deadline = |group: &str| {
        let done = episode.commands.iter().filter(|it| it.status == "0" && it.at < calm + RETURN);
        let promotions = done.filter(|it| it.command.split(' ').take(3).eq(["group", "promote", group]));
        promotions.map(|it| it.at + PROMOTION).fold(calm + RETURN, Millis::max)
    };
    let is_silent = |group: &str, end| history.sends_between(calm, end).iter().all(|it| it.group != Some(group));
    let late = groups.map(|((_, group), _)| *group).filter(|group| is_silent(group, calm + RETURN));
    let (silent, excused): (BTreeSet<_>, BTreeSet<_>) = late.partition(|group| is_silent(group, deadline(group)));
    excuses.add(Excuse::Promotion, excused.len());
    let group = *silent.first()?;
    let what =
        format!("{group} acknowledged no send in the {} s after the last fault", (deadline(group) - calm) / 1000);
    Some(Finding { rule: Rule::SendsReturn, at: calm, what })
}

fn dead_end(episode: &Episode) -> Option<Finding> {
    Some(Finding { rule: Rule::BecomesWhole, at: episode.to, what: episode.stuck?.to_owned() })
}

/// Finds a command that `explain` named twice after the faults, and that failed both times. One refusal can be a race with
/// the cluster's own recovery.
fn useless_advice(episode: &Episode) -> Option<Finding> {
    let failed = episode.commands.iter().filter(|it| Some(it.at) > episode.calm && !["0", "3"].contains(&it.status));
    let failed: Vec<_> = failed.collect();
    let again = failed.iter().find(|it| failed.iter().filter(|other| other.command == it.command).count() > 1)?;
    let what = format!("`{}` on {} ends with {}", again.command, again.host, again.status);
    Some(Finding { rule: Rule::AdviceHelps, at: again.at, what })
}

/// Finds a time in which an agent kept giving a verdict that the clients contradict.
fn lie(
    history: &History,
    rule: Rule,
    is_suspect: fn(&str) -> bool,
    is_contradicted: impl Fn(Millis, Millis) -> bool,
) -> Option<Finding> {
    history.verdicts.iter().find_map(|(host, verdicts)| {
        let runs = verdicts.chunk_by(|one, next| is_suspect(one.1) == is_suspect(next.1) && next.0 - one.0 < SILENCE);
        let lasting = runs
            .filter(|run| is_suspect(run[0].1))
            .flat_map(|run| run.iter().take_while(move |(at, _)| at + DISAGREEMENT <= run[run.len() - 1].0));
        let (at, verdict) = lasting.into_iter().find(|(at, _)| is_contradicted(*at, at + DISAGREEMENT))?;
        Some(Finding { rule, at: *at, what: format!("{host} said {verdict} for {} s", DISAGREEMENT / 1000) })
    })
}
