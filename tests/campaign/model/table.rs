//! The figures of each episode, and docs/guarantees.md.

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
pub fn summary(history: &History, Judgement { delivery, findings }: &Judgement) -> String {
    let faults = history.spans().filter(|it| it.action.is_fault()).count();
    let [lost, stated, aside, skipped] =
        [Fate::Lost, Fate::LostAsStated, Fate::SetAside, Fate::Skipped].map(|fate| delivery.count(fate));
    let fates = match history.stored {
        Some(_) => format!("{lost} lost, {stated} lost as the mode states, {aside} set aside, {skipped} skipped"),
        None => "the masters could not be read".to_owned(),
    };
    format!(
        "{} episodes, {faults} faults, {} operations; {} acknowledged, {fates}, {} duplicates; {} findings",
        history.episodes.len(),
        history.spans().count() - faults,
        delivery.acknowledged,
        delivery.duplicates.len(),
        findings.len()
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
pub fn costs(history: &History, Judgement { delivery, findings }: &Judgement, run: &Cost) -> Vec<Cost> {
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
            duplicates: delivery.duplicates.iter().filter(|at| is_its(at)).count(),
            failed: sends.iter().filter(|it| it.has_failed() && it.is("sync")).count(),
            seconds_without_sends: times.windows(2).map(|pair| (pair[1] - pair[0]) / 1000).max().unwrap_or_default(),
            commands: episode.commands.iter().filter(|it| it.status == "0").map(|it| name(it.command)).collect(),
            is_stuck: episode.stuck.is_some(),
            findings: findings.iter().filter(|it| is_its(&it.at)).count(),
            ..run.clone()
        }
    };
    // Without the masters' messages, losses are unknown.
    let is_measured = |(_, it): &(usize, &Episode)| !it.spans.is_empty() && history.stored.is_some();
    history.episodes.iter().enumerate().filter(is_measured).map(cost).collect()
}

/// Returns the worst figures of some episodes, and what a person had to do in any of them.
fn worst(costs: &[&Cost]) -> [String; 6] {
    let most = |figure: fn(&Cost) -> usize| costs.iter().map(|it| figure(it)).max().unwrap_or_default().to_string();
    let commands: BTreeSet<String> = costs.iter().flat_map(|it| &it.commands).map(|it| format!("`{it}`")).collect();
    let stuck = costs.iter().any(|it| it.is_stuck).then(|| "repair by hand".to_owned());
    let person = commands.into_iter().chain(stuck).collect::<Vec<_>>().join(", ");
    [
        most(|it| it.lost),
        most(|it| it.skipped),
        most(|it| it.duplicates),
        most(|it| it.failed),
        most(|it| it.seconds_without_sends as usize),
        if person.is_empty() { "nothing".to_owned() } else { person },
    ]
}

fn of_cluster(cluster: &str, costs: &[&Cost]) -> String {
    let mut rows = BTreeMap::<(bool, &str), [Vec<&Cost>; 2]>::new();
    for cost in costs {
        let name = if let [step] = &cost.steps[..] { step } else { SEVERAL };
        rows.entry((name == SEVERAL, name)).or_default()[usize::from(cost.is_by_hand)].push(cost);
    }
    let has_hands = costs.iter().any(|it| it.is_by_hand);
    let own: Vec<&&Cost> = costs.iter().filter(|it| !it.is_by_hand).collect();
    let sum = |figure: fn(&Cost) -> usize| own.iter().map(|it| figure(it)).sum::<usize>();
    let commits = own.iter().map(|it| it.commit.as_str()).collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>();
    let mut text = format!(
        "\n## {cluster}\n\nMinutes: {}. Faults: {}. Acknowledged: {}. Findings: {}. Commit: {}.\n\n\
         | fault | times | lost | skipped | duplicates | failed sends | seconds without sends | a person must type |{}\n\
         |---|---|---|---|---|---|---|---|{}\n",
        sum(|it| it.seconds as usize) / 60,
        sum(|it| it.faults),
        sum(|it| it.acknowledged),
        sum(|it| it.findings),
        commits.join(", "),
        if has_hands { " hand-written units |" } else { "" },
        if has_hands { "---|" } else { "" },
    );
    for ((_, name), [own, hands]) in rows.iter().filter(|(_, [own, _])| !own.is_empty()) {
        text += &format!("| {name} | {} | {} |", own.len(), worst(own).join(" | "));
        text += &match has_hands {
            true if hands.is_empty() => " not run |\n".to_owned(),
            true => format!(" {} |\n", worst(hands).join(" · ")),
            false => "\n".to_owned(),
        };
    }
    text
}

/// Returns a table for each cluster that has episodes.
pub fn tables(costs: &[Cost]) -> String {
    let mut clusters = BTreeMap::<&str, Vec<&Cost>>::new();
    costs.iter().for_each(|cost| clusters.entry(&cost.cluster).or_default().push(cost));
    clusters.iter().map(|(cluster, costs)| of_cluster(cluster, costs)).collect()
}
