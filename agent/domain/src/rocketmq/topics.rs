//! Which topics and consumer groups belong to people, and which RocketMQ or a drill makes.

use crate::vocabulary::Timestamp;
use std::fmt;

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

/// Topics that brokers, proxies and clients create themselves (`TopicConfigManager`, `TopicValidator`, `MixAll` of
/// 4.7.0-5.5.0).
const MADE_BY_ROCKETMQ: [&str; 7] = [
    "BenchmarkTest",
    "DefaultHeartBeatSyncerTopic",
    "OFFSET_MOVED_EVENT",
    "SCHEDULE_TOPIC_XXXX",
    "SELF_TEST_TOPIC",
    "TBW102",
    "TRANS_CHECK_MAX_TIME_TOPIC",
];

/// Returns whether a user created the topic, given the names of the cluster and its brokers.
pub fn is_of_users<'n>(topic: &str, cluster: &str, mut brokers: impl Iterator<Item = &'n str>) -> bool {
    let starts = ["%", "rmq_sys_", "RMQ_SYS_"];
    !MADE_BY_ROCKETMQ.contains(&topic)
        && !starts.iter().any(|start| topic.starts_with(start))
        && !topic.ends_with("_REPLY_TOPIC")
        && DrillTopic::named(topic).is_none()
        && topic != cluster
        && !brokers.any(|broker| broker == topic)
}

/// Consumer groups that every broker has (`MixAll`, `SubscriptionGroupManager.init` of 4.7.0-5.5.0).
const GROUPS_OF_ROCKETMQ: [&str; 6] =
    ["CID_ONS", "CID_RMQ_SYS_", "CID_SYS_RMQ_", "FILTERSRV_CONSUMER", "SELF_TEST_C_GROUP", "TOOLS_CONSUMER"];

/// Returns whether a user created the consumer group.
pub fn is_group_of_users(group: &str) -> bool {
    !GROUPS_OF_ROCKETMQ.iter().any(|start| group.starts_with(start))
}
