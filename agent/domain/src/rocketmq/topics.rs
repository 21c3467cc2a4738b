//! Topics and consumer groups: their settings on a broker, and which of them belong to people.

use super::users::User;
use crate::{language::Text, vocabulary::Timestamp};
use std::{collections::BTreeMap, fmt, str::FromStr};

/// What people have made on one broker.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tables {
    pub topics: BTreeMap<String, Topic>,
    pub groups: BTreeMap<String, Group>,
    pub users: BTreeMap<String, User>,
}

/// A topic on one broker (`TopicConfig`, 4.7.0-5.5.1).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Topic {
    pub read_queues: u32,
    pub write_queues: u32,
    pub permission: Permission,
    pub order: bool,
    /// The attribute `message.type` of 5.x, such as `FIFO`.
    pub kind: String,
    /// Settings that differ from RocketMQ's default and have no key in the cluster file.
    pub others: BTreeMap<String, String>,
}

/// The type of a topic that names none.
pub const NORMAL: &str = "NORMAL";

/// A consumer group on one broker (`SubscriptionGroupConfig`, 4.7.0-5.5.1).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    pub retries: i64,
    /// `consumeMessageOrderly` of 5.x.
    pub order: bool,
    /// `consumeEnable`, as [`Permission::Read`] or [`Permission::None`].
    pub permission: Permission,
    pub broadcast: bool,
    /// Settings that differ from RocketMQ's default and have no key in the cluster file.
    pub others: BTreeMap<String, String>,
}

impl Default for Group {
    fn default() -> Self {
        Self { retries: 16, order: false, permission: Permission::Read, broadcast: true, others: BTreeMap::new() }
    }
}

/// What clients may do with a topic. The numbers are the bits of `perm` (`PermName`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Permission {
    None = 0,
    Write = 2,
    Read = 4,
    ReadWrite = 6,
}

impl Permission {
    const ALL: [Self; 4] = [Self::None, Self::Write, Self::Read, Self::ReadWrite];

    pub fn of(perm: u32) -> Self {
        Self::ALL[(perm as usize & 6) / 2]
    }

    /// Returns the word in the cluster file.
    pub const fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Write => "write",
            Self::Read => "read",
            Self::ReadWrite => "read-write",
        }
    }

    /// Returns whether it allows something that the other one does not.
    pub fn exceeds(self, other: Self) -> bool {
        self as u32 & !(other as u32) != 0
    }
}

impl FromStr for Permission {
    type Err = Text;
    fn from_str(text: &str) -> Result<Self, Text> {
        let typed = text.trim().to_ascii_lowercase().replace(['_', ' '], "-");
        let word = typed.strip_suffix("-only").unwrap_or(&typed);
        Self::ALL.into_iter().find(|it| it.name() == word).ok_or_else(|| {
            text!(
                "must be \"read-write\", \"read\", \"write\" or \"none\"",
                "必须是 \"read-write\"、\"read\"、\"write\" 或 \"none\""
            )
        })
    }
}

const OF_DRILLS: &str = "rocketmq_agent_drill_";

/// The topic of the drill that began at this time. The agent can delete no other kind of topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DrillTopic(pub Timestamp);

impl DrillTopic {
    /// Returns the drill's topic with this name; `None` for every other topic.
    pub fn named(name: &str) -> Option<Self> {
        let topic = Self(Timestamp(name.strip_prefix(OF_DRILLS)?.parse().ok()?));
        (topic.to_string() == name).then_some(topic)
    }
}

impl fmt::Display for DrillTopic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{OF_DRILLS}{}", self.0.0)
    }
}

/// The topic in which proxies tell each other of their clients. Each heartbeat of a client replaces the one before.
pub const PROXY_HEARTBEATS: &str = "DefaultHeartBeatSyncerTopic";

/// Topics that brokers, proxies and clients create themselves (`TopicConfigManager`, `TopicValidator`, `MixAll` of
/// 4.7.0-5.5.0).
const MADE_BY_ROCKETMQ: [&str; 7] = [
    "BenchmarkTest",
    PROXY_HEARTBEATS,
    "OFFSET_MOVED_EVENT",
    "SCHEDULE_TOPIC_XXXX",
    "SELF_TEST_TOPIC",
    "TBW102",
    "TRANS_CHECK_MAX_TIME_TOPIC",
];

/// Returns whether a user created the topic, given the names of the cluster and its brokers.
pub fn is_of_users<'n>(topic: &str, cluster: &str, mut brokers: impl Iterator<Item = &'n str>) -> bool {
    let starts = ["%RETRY%", "%DLQ%", "%LMQ%", "rmq_sys_", "RMQ_SYS_"];
    !MADE_BY_ROCKETMQ.contains(&topic)
        && !starts.iter().any(|start| topic.starts_with(start))
        && topic.strip_suffix("_REPLY_TOPIC") != Some(cluster)
        && DrillTopic::named(topic).is_none()
        && topic != cluster
        && !brokers.any(|broker| broker == topic)
}

/// Consumer groups that every broker has (`MixAll`, `SubscriptionGroupManager.init` of 4.7.0-5.5.0).
const GROUPS_OF_ROCKETMQ: [&str; 3] = ["FILTERSRV_CONSUMER", "SELF_TEST_C_GROUP", "TOOLS_CONSUMER"];

/// Returns whether a user created the consumer group.
pub fn is_group_of_users(group: &str) -> bool {
    let starts = ["CID_ONS", "CID_RMQ_SYS_", "CID_SYS_RMQ_"];
    !GROUPS_OF_ROCKETMQ.contains(&group) && !starts.iter().any(|start| group.starts_with(start))
}
