//! `[[topic]]`, `[consumers]`, `[[consumer_group]]` and `[[user]]`.

use super::{
    choices::MessageType,
    reader::{At, Section},
};
use crate::{
    rocketmq::{
        acl::AccessKey,
        topics::Permission,
        users::{Action, Decision, Network, Networks, Pattern, Resource},
    },
    vocabulary::{ConsumerGroup, Span, TopicName},
};
use std::{fmt::Display, str::FromStr, time::Duration};

/// `[[topic]]`.
#[derive(Debug)]
pub struct TopicFile {
    pub name: Option<At<TopicName>>,
    /// The queues for reading and for writing.
    pub queues: Option<At<i64>>,
    pub kind: Option<At<MessageType>>,
    pub permission: Option<At<Permission>>,
    pub order: Option<At<bool>>,
}

/// `[[consumer_group]]`.
#[derive(Debug)]
pub struct ConsumerGroupFile {
    pub name: Option<At<ConsumerGroup>>,
    /// How often a message is delivered again.
    pub retries: Option<At<i64>>,
    pub order: Option<At<bool>>,
    pub permission: Option<At<Permission>>,
    pub broadcast: Option<At<bool>>,
    pub thresholds: ThresholdsFile,
}

/// `[consumers]`, and the same keys of a `[[consumer_group]]`.
#[derive(Debug, Default)]
pub struct ThresholdsFile {
    pub max_lag: Option<u64>,
    pub max_age: Option<Duration>,
    pub stuck_after: Option<Duration>,
    pub absent_after: Option<Duration>,
    pub max_dead_letters: Option<u64>,
    pub expires_within: Option<Duration>,
    pub report: Option<bool>,
}

/// `[[user]]`.
#[derive(Debug)]
pub struct UserFile {
    /// Where the table starts.
    pub at: usize,
    pub name: Option<At<AccessKey>>,
    /// The path of the user's secret key.
    pub key_file: Option<At<String>>,
    /// Topics to send to.
    pub publish: Vec<Pattern>,
    /// Topics to read.
    pub subscribe: Vec<Pattern>,
    /// Consumer groups to read with.
    pub groups: Vec<Pattern>,
    /// Where the user must connect from.
    pub networks: Option<Networks>,
    pub admin: Option<At<bool>>,
    pub disabled: Option<At<bool>>,
    pub rights: Vec<RightFile>,
}

/// `[[user.right]]`.
#[derive(Debug)]
pub struct RightFile {
    pub resources: Vec<At<Resource>>,
    pub actions: Vec<At<Action>>,
    pub decision: Option<At<Decision>>,
    pub networks: Option<Networks>,
    pub fallback: bool,
}

fn needs_name(section: &Section<'_, '_>) {
    if !section.has("name") {
        section.missing("name", text!("give it a name", "给它一个名字"));
    }
}

pub(super) fn read_topic(section: &Section<'_, '_>) -> TopicFile {
    needs_name(section);
    TopicFile {
        name: section.parsed("name", "bad-name"),
        queues: section.integer("queues", 1, 4096),
        kind: section.parsed("type", "bad-choice"),
        permission: section.parsed("permission", "bad-choice"),
        order: section.flag("order"),
    }
}

pub(super) fn read_user(section: &Section<'_, '_>) -> UserFile {
    needs_name(section);
    let patterns = |key| {
        let list = section.list(key, "bad-name").map(|list| list.value).unwrap_or_default();
        list.into_iter().map(|pattern| pattern.value).collect()
    };
    UserFile {
        at: section.at,
        name: section.parsed("name", "bad-access-key"),
        key_file: section.text("key_file"),
        publish: patterns("publish"),
        subscribe: patterns("subscribe"),
        groups: patterns("groups"),
        networks: networks(section),
        admin: section.flag("admin"),
        disabled: section.flag("disabled"),
        rights: section.sections("right").iter().map(read_right).collect(),
    }
}

fn read_right(section: &Section<'_, '_>) -> RightFile {
    for (key, example) in [("resources", "[\"Topic:Orders\"]"), ("actions", "[\"Pub\"]"), ("decision", "\"deny\"")] {
        if !section.has(key) {
            section.missing(key, text!("add it, for example {key} = {example}", "例如写 {key} = {example}"));
        }
    }
    RightFile {
        resources: some(section, "resources", "bad-name").unwrap_or_default(),
        actions: some(section, "actions", "bad-choice").unwrap_or_default(),
        decision: section.parsed("decision", "bad-choice"),
        networks: networks(section),
        fallback: section.flag("fallback").is_some_and(|flag| flag.value),
    }
}

fn networks(section: &Section<'_, '_>) -> Option<Networks> {
    Some(Networks::of(some::<Network>(section, "networks", "bad-address")?.into_iter().map(|it| it.value)))
}

/// Reads a list that must not be empty: no networks could mean nowhere as well as anywhere.
fn some<T: FromStr<Err: Display>>(
    section: &Section<'_, '_>,
    key: &'static str,
    rule: &'static str,
) -> Option<Vec<At<T>>> {
    let list = section.list(key, rule)?;
    // Items that are refused have their own problems.
    if list.value.is_empty() && section.list::<String>(key, rule)?.value.is_empty() {
        section.problem(list.at, "empty-value", key, text!("names nothing", "没有列出任何内容"), "");
    }
    Some(list.value)
}

pub(super) fn read_consumer_group(section: &Section<'_, '_>) -> ConsumerGroupFile {
    needs_name(section);
    let permission = section.parsed("permission", "bad-choice");
    if let Some(At { value: Permission::Write | Permission::ReadWrite, at }) = permission {
        let what = text!("must be \"read\" or \"none\"", "必须是 \"read\" 或 \"none\"");
        section.problem(at, "bad-choice", "permission", what, text!("a consumer group only reads", "消费组只会读取"));
    }
    ConsumerGroupFile {
        name: section.parsed("name", "bad-name"),
        retries: section.integer("retries", 0, i32::MAX.into()),
        order: section.flag("order"),
        permission,
        broadcast: section.flag("broadcast"),
        thresholds: read_thresholds(section),
    }
}

pub(super) fn read_thresholds(section: &Section<'_, '_>) -> ThresholdsFile {
    let count = |key| section.integer(key, 0, i64::MAX).map(|it| it.value.unsigned_abs());
    let time = |key| section.parsed::<Span>(key, "bad-duration").map(|it| it.map(|span| span.0));
    // Two surveys must see such a state, and they are a minute apart.
    let lasting = |key| {
        let At { value, at } = time(key)?;
        if value < Duration::from_secs(60) {
            let is = text!("the value is {} s", "这里写的是 {} 秒", value.as_secs());
            section.problem(at, "out-of-range", key, text!("must be at least 1m", "至少是 1m"), is);
        }
        Some(value)
    };
    ThresholdsFile {
        max_lag: count("max_lag"),
        max_age: time("max_age").map(|it| it.value),
        stuck_after: lasting("stuck_after"),
        absent_after: lasting("absent_after"),
        max_dead_letters: count("max_dead_letters"),
        expires_within: time("expires_within").map(|it| it.value),
        report: section.flag("report").map(|it| it.value),
    }
}
