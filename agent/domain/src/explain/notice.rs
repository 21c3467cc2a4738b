//! Messages to people when the state of a cluster changes. In: the cluster's report, and what a receiver was told last. Out: the next
//! message, if anything changed, in the format of a chat program.

use super::{
    Point, Weight,
    backlogs::group_of,
    brief::{Brief, headline},
    causes::causes,
    cluster,
    planned::Plans,
};
use crate::{
    health::{cluster::ClusterReport, finding, verdict::Verdict},
    language::Language,
    vocabulary::Role,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The most bytes of a chat message. DingTalk, Feishu and Slack accept more.
const LONGEST: usize = 4000;
/// WeCom accepts no more.
const LONGEST_OF_WECOM: usize = 2048;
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

    /// Returns the state without the masters that a planned step may change. Their next one is then no news.
    #[must_use]
    pub fn without_masters(mut self, plans: &Plans) -> Self {
        let master = |entry: &'_ str| Some(entry.strip_suffix(MASTER)?.split_once(' ')?.1.to_owned());
        self.0.retain(|entry| master(entry).is_none_or(|group| !plans.concern(&group)));
        self
    }

    /// Returns the masters: brokerName and host.
    pub fn masters(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().filter_map(|entry| entry.strip_suffix(MASTER)?.split_once(' ')).map(|(host, group)| (group, host))
    }

    /// Returns whether a problem has ended only because what it warned of has happened.
    fn has_worse(&self, entry: &str) -> bool {
        let steps = [
            (finding::UNREAD_EXPIRES, finding::UNREAD_DELETED),
            (finding::DISK_NEARLY_FULL, finding::DISK_REFUSES),
            (finding::DISK_DELETES, finding::DISK_REFUSES),
        ];
        steps.iter().any(|(from, to)| {
            entry.strip_suffix(from.id).is_some_and(|place| self.0.contains(&format!("{place}{}", to.id)))
        })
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
    let place = place.into_iter().flatten().chain(group_of(&point.cause).map(ToString::to_string));
    place.chain([point.id.to_string()]).collect::<Vec<_>>().join(" ")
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

    /// Returns the body of a request that shows a text. A chat shows it as it is, up to its limit.
    pub fn text(self, text: &str) -> Value {
        match self {
            Self::Json => json!({ "text": text }),
            Self::DingTalk | Self::WeCom => json!({ "msgtype": "text", "text": { "content": self.fitted(text) } }),
            Self::Feishu => json!({ "msg_type": "text", "content": { "text": self.fitted(text) } }),
            Self::Slack => json!({ "text": self.fitted(text) }),
        }
    }

    /// Returns a text without markup, such as a mention of everybody in a broker's words, and not too long.
    fn fitted(self, text: &str) -> String {
        let longest = if self == Self::WeCom { LONGEST_OF_WECOM } else { LONGEST };
        let (mut fitted, mut buffer) = (String::new(), [0; 4]);
        for character in text.chars() {
            let shown = match (self, character) {
                (Self::Slack, '&') => "&amp;",
                (Self::Slack, '<') => "&lt;",
                (Self::Slack, '>') => "&gt;",
                // These two read tags in plain text, and have no escape for them.
                (Self::Feishu | Self::WeCom, '<') => "＜",
                _ => character.encode_utf8(&mut buffer),
            };
            if fitted.len() + shown.len() + '…'.len_utf8() > longest {
                return fitted + "…";
            }
            fitted += shown;
        }
        fitted
    }
}

/// Returns the body of a message that tells no change, such as a test. As JSON it has all fields of the others.
pub fn plain(report: &ClusterReport, text: &str, format: Format) -> Value {
    if format != Format::Json {
        return format.text(text);
    }
    let now = NotifiedState::now(report);
    json!({
        "cluster": report.cluster, "verdict": report.verdict, "seen_from": report.seen_from, "brief": Brief::of(report),
        "new": [], "over": [], "masters": {}, "current_masters": now.masters().collect::<BTreeMap<_, _>>(), "text": text,
    })
}

/// Returns the body of the next message; `None` if the receiver knows everything.
pub fn notice(report: &ClusterReport, told: &NotifiedState, format: Format, language: Language) -> Option<Value> {
    let now = NotifiedState::now(report).after(told);
    let moved = now.moved(told);
    let new: Vec<Point> = problems(report).into_iter().filter(|point| !told.0.contains(&key(point))).collect();
    let over: Vec<&String> =
        told.0.difference(&now.0).filter(|entry| !entry.ends_with(MASTER) && !now.has_worse(entry)).collect();
    if new.is_empty() && over.is_empty() && moved.is_empty() {
        return None;
    }
    let text = language.within(|| in_words(report, &new, &over, &moved));
    let mut body = plain(report, &text, format);
    if format == Format::Json {
        (body["new"], body["over"], body["masters"]) = (json!(new), json!(over), json!(moved));
    }
    Some(body)
}

fn in_words(report: &ClusterReport, new: &[Point], over: &[&String], moved: &BTreeMap<String, String>) -> String {
    let brief = Brief::of(report);
    let state = match report.verdict {
        Verdict::Ok if brief.cause.is_some() => text!("is serving, but needs attention", "服务正常，但需要处理"),
        Verdict::Ok => text!("is healthy", "恢复正常"),
        Verdict::Degraded => text!("is degraded", "降级"),
        Verdict::Down => text!("is DOWN", "不可用"),
    };
    let mut text = format!("RocketMQ {} {state}", report.cluster);
    let now = report.of_host(&report.seen_from).map(|own| own.at).unwrap_or_default();
    brief.lines(now).iter().for_each(|line| text += &format!("\n{line}"));
    // The brief has the first cause.
    let rest = causes(report).into_iter().skip(1).map(|it| it.point).filter(|it| it.weight < Weight::Waits);
    let (named, known): (Vec<Point>, Vec<Point>) = rest.partition(|point| new.contains(point));
    for point in named.iter().take(NAMED) {
        text += &format!("\n- {} [{}]", headline(point), point.id);
        if let Some(step) = point.next.first() {
            text += &text!("\n  Next: {step}", "\n  怎么办：{step}");
        }
    }
    for (group, host) in moved {
        text += &text!("\n{group}: {host} is its master now", "\n{group}：现在的主节点在 {host}");
    }
    let others = named.len().saturating_sub(NAMED) + known.len();
    if others > 0 {
        text += &text!("\n+ {others} more problems", "\n+ {others} 个其他问题");
    }
    if !over.is_empty() {
        let over = over.iter().map(|key| key.as_str()).collect::<Vec<_>>().join(", ");
        text += &text!("\nSolved: {over}", "\n已解决：{over}");
    }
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
        assert!(
            text.starts_with("RocketMQ ") && text.contains("\nCause:   the agent on vm2") && text.len() <= LONGEST,
            "{text}"
        );
        assert_eq!(notice(&report, &now, Format::Slack, Language::English), None);
        let mut before = now.clone();
        before.0.insert("vm9 broker-z gone".to_owned());
        let said = notice(&report, &before, Format::Feishu, Language::English).unwrap();
        assert!(said["content"]["text"].as_str().unwrap().ends_with("Solved: vm9 broker-z gone"), "{said}");
        let said = notice(&report, &before, Format::Json, Language::Chinese).unwrap();
        assert_eq!((&said["over"], &said["new"]), (&json!(["vm9 broker-z gone"]), &json!([])));
    }

    #[test]
    fn what_endangers_messages_is_notified_although_the_broker_is_ready() {
        let (mut report, ids) = (report(), ["disk-deletes", "dispatch-stalled", "log-damaged", "no-history"]);
        let (told, own) = (NotifiedState::now(&report), report.hosts[0].report.as_mut().unwrap());
        own.instances[0].warnings.extend(ids.map(|id| crate::vocabulary::cause(id, "", "")));
        own.certificates.extend(
            [13, 15].map(|days| (format!("{days}.pem").into(), own.at + std::time::Duration::from_secs(days * 86_400))),
        );
        let said = notice(&report, &told, Format::Json, Language::English).unwrap();
        let new = Vec::from_iter(said["new"].as_array().unwrap().iter().map(|it| it["id"].as_str().unwrap()));
        assert_eq!(new, ["certificate-expires", ids[0], ids[1], ids[2]]);
    }

    #[test]
    fn a_warning_that_has_come_true_is_not_solved() {
        let now = NotifiedState(["Billing unread-deleted".to_owned()].into());
        assert_eq!(["Billing unread-expires", "Audit unread-expires"].map(|it| now.has_worse(it)), [true, false]);
    }

    #[test]
    fn a_chat_gets_no_markup_and_no_more_than_it_takes() {
        assert_eq!(Format::Slack.text("<!channel> a&b")["text"], "&lt;!channel&gt; a&amp;b");
        assert_eq!(Format::Feishu.text("<at user_id=\"all\">")["content"]["text"], "＜at user_id=\"all\">");
        assert_eq!(Format::Json.text("<a>")["text"], "<a>");
        for (format, at, longest) in [(Format::WeCom, "/text/content", 2048), (Format::Slack, "/text", LONGEST)] {
            let body = format.text(&"订<".repeat(3000));
            let text = body.pointer(at).unwrap().as_str().unwrap();
            assert!((longest - 8..=longest).contains(&text.len()), "{}", text.len());
            assert!(["订…", "＜…", "&lt;…"].iter().any(|end| text.ends_with(end)), "{text}");
        }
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
