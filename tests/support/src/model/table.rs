//! The figures of each episode, and docs/internals/campaign-results.md.

use super::{
    Judgement,
    delivery::Fate,
    history::{Episode, History, Millis},
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The row of all episodes with more than one step.
const SEVERAL: &str = "several at once";

/// What one episode cost.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Cost {
    /// The mode and the release.
    pub cluster: String,
    pub is_by_hand: bool,
    pub commit: String,
    pub steps: Vec<String>,
    pub faults: usize,
    pub seconds: u64,
    pub acknowledged: usize,
    pub lost: usize,
    pub skipped: usize,
    /// Messages that only a set-aside file has.
    #[serde(default)]
    pub set_aside: usize,
    /// The masters could not be read at the end of the run, so its losses are unknown.
    #[serde(default)]
    pub is_unread: bool,
    pub duplicates: usize,
    /// Of the synchronous sender.
    pub failed: usize,
    /// The longest time in which no send was acknowledged.
    pub seconds_without_sends: u64,
    pub commands: BTreeSet<String>,
    pub is_stuck: bool,
    pub findings: usize,
}

/// Returns a line with the figures of a whole run.
pub fn summary(history: &History, Judgement { delivery, masters, excuses, findings }: &Judgement) -> String {
    let faults = history.spans().filter(|it| it.action.is_fault()).count();
    let [lost, stated, aside, skipped] =
        [Fate::Lost, Fate::LostAsStated, Fate::SetAside, Fate::Skipped].map(|fate| delivery.count(fate));
    let fates = match history.stored {
        Some(_) => format!("{lost} lost, {stated} lost as the mode states, {aside} set aside, {skipped} skipped"),
        None => "the masters could not be read".to_owned(),
    };
    format!(
        "{} episodes, {faults} faults, {} operations; {} acknowledged, {fates}, {} duplicates; {} findings\n  \
         OneMaster judged {} sends in {} epochs and on {} timelines; excuses: {excuses}",
        history.episodes.len(),
        history.spans().count() - faults,
        delivery.acknowledged,
        delivery.duplicates.len(),
        findings.len(),
        masters.sends,
        masters.epochs,
        masters.timelines
    )
}

/// Returns the episode that lost a message. A lost page cache takes what was sent at the calm end of the one before.
fn culprit(history: &History, sent: Millis) -> usize {
    let own = history.episode_at(sent);
    let is_calm = history.episodes.get(own).and_then(|it| it.calm).is_some_and(|calm| calm < sent);
    let mut next = history.episodes.iter().skip(own + 1).take(1).flat_map(|it| &it.spans);
    own + usize::from(is_calm && next.any(|it| it.action.loses_page_cache()))
}

/// Returns the cost of each episode. `run` has what they share.
pub fn costs(history: &History, Judgement { delivery, findings, .. }: &Judgement, run: &Cost) -> Vec<Cost> {
    let cost = |(number, episode): (usize, &Episode)| {
        let is_its = |at: &Millis| history.episode_at(*at) == number;
        let fates = |wanted: &[Fate]| {
            delivery.fates.iter().filter(|it| culprit(history, it.0) == number && wanted.contains(&it.2)).count()
        };
        let sends = history.sends_between(episode.from, episode.to);
        let acknowledged = sends.iter().filter(|it| it.group.is_some()).map(|it| it.at);
        let times: Vec<Millis> = [episode.from].into_iter().chain(acknowledged).chain([episode.to]).collect();
        let name = |command: &str| {
            let words = command.split(' ').take_while(|it| !it.starts_with(['/', '-']) && !it.contains("broker-"));
            words.filter(|it| !it.starts_with("vm")).collect::<Vec<_>>().join(" ")
        };
        Cost {
            steps: episode.spans.iter().map(|it| it.words.replace(&format!(" {}", it.host), "")).collect(),
            faults: episode.spans.iter().filter(|it| it.action.is_fault()).count(),
            seconds: (episode.to - episode.from) / 1000,
            acknowledged: times.len() - 2,
            lost: fates(&[Fate::Lost, Fate::LostAsStated]),
            skipped: fates(&[Fate::Skipped]),
            set_aside: fates(&[Fate::SetAside]),
            is_unread: history.stored.is_none(),
            duplicates: delivery.duplicates.iter().filter(|at| is_its(at)).count(),
            failed: sends.iter().filter(|it| it.has_failed() && it.is("sync")).count(),
            seconds_without_sends: times.windows(2).map(|pair| (pair[1] - pair[0]) / 1000).max().unwrap_or_default(),
            commands: episode.commands.iter().filter(|it| it.status == "0").map(|it| name(it.command)).collect(),
            is_stuck: episode.stuck.is_some(),
            findings: findings.iter().filter(|it| is_its(&it.at)).count(),
            ..run.clone()
        }
    };
    let counts = |it: &Cost| !it.steps.is_empty() || it.findings + it.lost + it.skipped + it.set_aside > 0;
    history.episodes.iter().enumerate().map(cost).filter(counts).collect()
}

/// Returns the sum of a figure that is known only if the masters were read.
fn total(costs: &[&Cost], figure: fn(&Cost) -> usize) -> String {
    let known: usize = costs.iter().filter(|it| !it.is_unread).map(|it| figure(it)).sum();
    match costs.iter().filter(|it| it.is_unread).count() {
        0 => known.to_string(),
        unread => format!("{known}, unknown in {unread} of {} episodes", costs.len()),
    }
}

/// Returns the total losses of some episodes, their other figures at the worst, and what a person had to do.
fn cells(costs: &[&Cost]) -> [String; 6] {
    let most = |figure: fn(&Cost) -> usize| costs.iter().map(|it| figure(it)).max().unwrap_or_default().to_string();
    let commands: BTreeSet<String> = costs.iter().flat_map(|it| &it.commands).map(|it| format!("`{it}`")).collect();
    let stuck = costs.iter().any(|it| it.is_stuck).then(|| "repair by hand".to_owned());
    let person = commands.into_iter().chain(stuck).collect::<Vec<_>>().join(", ");
    [
        total(costs, |it| it.lost),
        total(costs, |it| it.skipped),
        most(|it| it.duplicates),
        most(|it| it.failed),
        most(|it| it.seconds_without_sends as usize),
        if person.is_empty() { "nothing".to_owned() } else { person },
    ]
}

/// Returns a table with a row for each kind of episode.
fn table(costs: &[&Cost]) -> String {
    let mut rows = BTreeMap::<(bool, &str), Vec<&Cost>>::new();
    for cost in costs {
        let name = match &cost.steps[..] {
            [] => "no fault",
            [step] => step,
            _ => SEVERAL,
        };
        rows.entry((name == SEVERAL, name)).or_default().push(cost);
    }
    let mut text = String::from(
        "| fault | times | lost | skipped | duplicates | failed sends | seconds without sends | a person must type |\n\
         |---|---|---|---|---|---|---|---|\n",
    );
    for ((_, name), costs) in rows {
        text += &format!("| {name} | {} | {} |\n", costs.len(), cells(&costs).join(" | "));
    }
    text
}

/// Returns the totals and the table of one cluster.
fn section(heading: &str, costs: &[&Cost]) -> String {
    let sum = |figure: fn(&Cost) -> usize| costs.iter().map(|it| figure(it)).sum::<usize>();
    let commits = costs.iter().map(|it| it.commit.as_str()).collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>();
    // Hand-written units promise nothing.
    let is_judged = costs.iter().any(|it| !it.is_by_hand);
    format!(
        "\n## {heading}\n\nMinutes: {}. Faults: {}. Acknowledged: {}. Lost: {}. Set aside: {}. {}Commit: {}.\n\n{}",
        sum(|it| it.seconds as usize) / 60,
        sum(|it| it.faults),
        sum(|it| it.acknowledged),
        total(costs, |it| it.lost),
        total(costs, |it| it.set_aside),
        if is_judged { format!("Findings: {}. ", sum(|it| it.findings)) } else { String::new() },
        commits.join(", "),
        table(costs),
    )
}

/// Returns a section for each cluster that has episodes. Hand-written units count as a cluster of their own.
pub fn tables(costs: &[Cost]) -> String {
    let mut clusters = BTreeMap::<String, Vec<&Cost>>::new();
    for cost in costs {
        let units = if cost.is_by_hand { ", hand-written units" } else { "" };
        clusters.entry(format!("{}{units}", cost.cluster)).or_default().push(cost);
    }
    clusters.iter().map(|(heading, costs)| section(heading, costs)).collect()
}

#[test]
fn losses_add_up_apart_from_those_of_hand_written_units() {
    let cost = |lost, is_by_hand| Cost { steps: vec!["blackout".into()], lost, is_by_hand, ..Cost::default() };
    let text = tables(&[cost(3, false), cost(4, false), cost(50, true)]);
    let (own, by_hand) = text.split_once("hand-written units").unwrap();
    assert!(own.contains("Lost: 7.") && own.contains("| blackout | 2 | 7 |"), "{own}");
    assert!(by_hand.contains("| blackout | 1 | 50 |"), "{by_hand}");
}

#[test]
fn a_stuck_run_counts_although_its_masters_were_not_read() {
    let history = History::parse("1000 EPISODE\n2000 BEGIN power-loss vm1\n9000 STUCK waits").unwrap();
    let judgement = super::judge(&history, super::delivery::Promise::TwoHostsOrOneDisk);
    let text = tables(&costs(&history, &judgement, &Cost::default()));
    assert!(text.contains("Lost: 0, unknown in 1 of 1 episodes.") && text.contains("Findings: 1."), "{text}");
}
