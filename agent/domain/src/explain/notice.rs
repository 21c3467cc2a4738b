//! Messages to people when the state of a cluster changes. In: the cluster's report, and what a receiver was told last. Out: the next
//! message, if anything changed, in the format of a chat program.

use super::{Point, Weight, cluster};
use crate::{
    health::{cluster::ClusterReport, verdict::Verdict},
    language::Language,
    vocabulary::{Line, Role},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// WeCom accepts at most 2048 bytes of text, the others more.
const LONGEST: usize = 2000;
/// How many problems one message describes.
const NAMED: usize = 5;

/// What a receiver knows: the problems, such as `vm2 broker-a slave-lag`, and the masters, such as `vm2 broker-a master`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotifiedState(BTreeSet<String>);

/// Ends the entry of a master. No problem has this id.
const MASTER: &str = " master";

impl NotifiedState {
    /// Returns the current state. What waits for its turn, or is only worth knowing, is no problem.
    pub fn now(report: &ClusterReport) -> Self {
        let answering = report.hosts.iter().filter(|view| view.unknown_since.is_none());
        let masters = answering.flat_map(|view| {
            let instances = view.report.iter().flat_map(|report| &report.instances);
            let masters = instances.filter(|it| it.role == Role::Master && it.answers);
            masters.map(|it| format!("{} {}{MASTER}", view.host, it.instance))
        });
        Self(problems(report).iter().map(key).chain(masters).collect())
    }

    /// Returns the state with the last known master of each group that has none now.
    #[must_use]
    pub fn after(mut self, before: &Self) -> Self {
        let lost = before.masters().filter(|(group, _)| self.masters().all(|(other, _)| other != *group));
        let lost: Vec<String> = lost.map(|(group, host)| format!("{host} {group}{MASTER}")).collect();
        self.0.extend(lost);
        self
    }

    /// Returns the masters: brokerName and host.
    fn masters(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().filter_map(|entry| entry.strip_suffix(MASTER)?.split_once(' ')).map(|(host, group)| (group, host))
    }

    /// Returns the groups whose master moved since: brokerName and new host.
    fn moved(&self, before: &Self) -> BTreeMap<String, String> {
        let had = |group: &str| before.masters().find(|(other, _)| *other == group).map(|(_, host)| host);
        let moved = self.masters().filter(|(group, host)| had(group).is_some_and(|before| before != *host));
        moved.map(|(group, host)| (group.to_owned(), host.to_owned())).collect()
    }
}

fn problems(report: &ClusterReport) -> Vec<Point> {
    cluster(report).into_iter().filter(|point| point.weight < Weight::Waits).collect()
}

fn key(point: &Point) -> String {
    let place = [point.host.as_ref().map(ToString::to_string), point.instance.as_ref().map(ToString::to_string)];
    place.into_iter().flatten().chain([point.id.to_string()]).collect::<Vec<_>>().join(" ")
}

/// The format of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// Cluster, verdict and problems as JSON.
    Json,
    DingTalk,
    WeCom,
    Feishu,
    Slack,
}

impl Format {
    pub const ALL: [(&'static str, Self); 5] = [
        ("json", Self::Json),
        ("dingtalk", Self::DingTalk),
        ("wecom", Self::WeCom),
        ("feishu", Self::Feishu),
        ("slack", Self::Slack),
    ];

    /// Returns the body of a request that shows a text.
    pub fn text(self, text: &str) -> Value {
        match self {
            Self::Json => json!({ "text": text }),
            Self::DingTalk | Self::WeCom => json!({ "msgtype": "text", "text": { "content": text } }),
            Self::Feishu => json!({ "msg_type": "text", "content": { "text": text } }),
            Self::Slack => json!({ "text": text }),
        }
    }
}

/// Returns the body of the next message; `None` if the receiver knows everything.
pub fn notice(report: &ClusterReport, told: &NotifiedState, format: Format, language: Language) -> Option<Value> {
    let now = NotifiedState::now(report).after(told);
    let moved = now.moved(told);
    let (new, known): (Vec<Point>, Vec<Point>) =
        problems(report).into_iter().partition(|point| !told.0.contains(&key(point)));
    let over: Vec<&String> = told.0.difference(&now.0).filter(|entry| !entry.ends_with(MASTER)).collect();
    if new.is_empty() && over.is_empty() && moved.is_empty() {
        return None;
    }
    let text = language.within(|| in_words(report, &new, known.len(), &over, &moved));
    Some(match format {
        Format::Json => json!({
            "cluster": report.cluster, "verdict": report.verdict, "seen_from": report.seen_from,
            "new": new, "over": over, "masters": moved, "text": text,
        }),
        format => format.text(&text),
    })
}

fn in_words(
    report: &ClusterReport,
    new: &[Point],
    known: usize,
    over: &[&String],
    moved: &BTreeMap<String, String>,
) -> String {
    let state = match report.verdict {
        Verdict::Ok => text!("is healthy", "恢复正常"),
        Verdict::Degraded => text!("is degraded", "降级"),
        Verdict::Down => text!("is DOWN", "不可用"),
    };
    let mut text = format!("RocketMQ {} {state}", report.cluster);
    for point in new.iter().take(NAMED) {
        let cause = &point.cause;
        let place = key(point);
        let place = place.strip_suffix(point.id.as_str()).unwrap_or_default().trim_end();
        text += &format!("\n- {place}{}{} [{}]", if place.is_empty() { "" } else { ": " }, cause.what, point.id);
        let step = Some(&cause.fix).filter(|fix| !fix.is_empty()).or(point.next.first());
        text +=
            &step.map(|step: &Line| text!("\n  Next: {step}", "\n  怎么办：{step}").to_string()).unwrap_or_default();
    }
    for (group, host) in moved {
        text += &text!("\n{group}: {host} is its master now", "\n{group}：现在的主节点在 {host}");
    }
    let others = new.len().saturating_sub(NAMED) + known;
    if others > 0 {
        text += &text!("\n+ {others} more problems", "\n+ {others} 个其他问题");
    }
    if !over.is_empty() {
        let over = over.iter().map(|key| key.as_str()).collect::<Vec<_>>().join(", ");
        text += &text!("\nSolved: {over}", "\n已解决：{over}");
    }
    text.truncate(text.floor_char_boundary(LONGEST));
    text
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn report() -> ClusterReport {
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/status/cluster.json"));
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn each_change_is_told_once_and_its_end_too() {
        let (report, nothing) = (report(), NotifiedState::default());
        let now = NotifiedState::now(&report);
        assert!(now.0.len() > 1, "{now:?}");
        let said = notice(&report, &nothing, Format::Slack, Language::English).unwrap();
        let text = said["text"].as_str().unwrap();
        assert!(text.starts_with("RocketMQ ") && text.contains("\n- ") && text.len() <= LONGEST, "{text}");
        assert_eq!(notice(&report, &now, Format::Slack, Language::English), None);
        let mut before = now.clone();
        before.0.insert("vm9 broker-z gone".to_owned());
        let said = notice(&report, &before, Format::Feishu, Language::English).unwrap();
        assert!(said["content"]["text"].as_str().unwrap().ends_with("Solved: vm9 broker-z gone"), "{said}");
        let said = notice(&report, &before, Format::Json, Language::Chinese).unwrap();
        assert_eq!((&said["over"], &said["new"]), (&json!(["vm9 broker-z gone"]), &json!([])));
    }

    #[test]
    fn a_master_that_moves_is_told_and_one_that_is_away_is_not() {
        let report = report();
        let now = NotifiedState::now(&report);
        let (group, host) = now.masters().next().unwrap();
        let entry = format!("{host} {group}{MASTER}");
        let mut elsewhere = now.clone();
        elsewhere.0.remove(&entry);
        assert_eq!(elsewhere.clone().after(&now), now, "without a master, the last one is remembered");
        assert_eq!(notice(&report, &elsewhere, Format::Json, Language::English), None, "the first master is no news");
        elsewhere.0.insert(format!("vm9 {group}{MASTER}"));
        let said = notice(&report, &elsewhere, Format::Json, Language::English).unwrap();
        assert_eq!(said["masters"], json!({ group: host }));
        assert!(said["text"].as_str().unwrap().contains(&format!("\n{group}: {host} is its master now")), "{said}");
    }
}
