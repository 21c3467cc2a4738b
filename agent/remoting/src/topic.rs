//! A topic's configuration on a broker. It is read from the answer to code 21 and written as fields of code 17.

use std::collections::BTreeMap;

use rocketmq_agent_domain::{
    health::routes::Queues,
    rocketmq::topics::{NORMAL, Permission, Topic},
};
use serde::Deserialize;

use super::{Perm, Request, RequestCode, json};

/// A topic on one broker (`TopicConfig.java`).
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicConfig {
    pub topic_name: String,
    pub read_queue_nums: u32,
    pub write_queue_nums: u32,
    pub perm: Perm,
    /// Unit flags. 0 outside Alibaba's unit-based clusters.
    #[serde(default)]
    pub topic_sys_flag: i32,
    /// Whether it is an ordered topic. The NameServer's KV configuration defines the route of such a topic.
    #[serde(default)]
    pub order: bool,
    /// 5.x: attributes such as `message.type` = `FIFO`.
    #[serde(default, deserialize_with = "json::texts")]
    pub attributes: BTreeMap<String, String>,
}

const KIND: &str = "message.type";
/// Attributes with their default values (`TopicAttributes`, 5.0.0-5.5.1).
const DEFAULTS: [(&str, &str); 3] = [("queue.type", "SimpleCQ"), ("cleanup.policy", "DELETE"), ("reserve.time", "-1")];

impl TopicConfig {
    pub fn queues(&self) -> Queues {
        Queues { read: self.read_queue_nums, write: self.write_queue_nums, perm: self.perm.0 }
    }

    /// Returns its settings as the cluster file knows them.
    pub fn settings(&self) -> Topic {
        let mut others = self.attributes.clone();
        let kind = others.remove(KIND).unwrap_or_else(|| NORMAL.to_owned());
        others.retain(|name, value| !DEFAULTS.contains(&(name.as_str(), value.as_str())));
        let permission = Permission::of(self.perm.0);
        others.extend((self.perm.0 != permission as u32).then(|| ("perm".to_owned(), self.perm.to_string())));
        others.extend((self.topic_sys_flag != 0).then(|| ("topicSysFlag".to_owned(), self.topic_sys_flag.to_string())));
        let (read_queues, write_queues) = (self.read_queue_nums, self.write_queue_nums);
        Topic { read_queues, write_queues, permission, order: self.order, kind, others }
    }

    /// Returns the request that gives a topic these settings, and keeps the others that it has `now`.
    pub fn with(name: &str, settings: &Topic, now: Option<&Self>) -> Self {
        // The broker keeps the attributes of an existing topic that a request does not name.
        let kind = (now.is_none() && settings.kind != NORMAL).then(|| (KIND.to_owned(), settings.kind.clone()));
        Self {
            topic_name: name.to_owned(),
            read_queue_nums: settings.read_queues,
            write_queue_nums: settings.write_queues,
            perm: Perm(now.map_or(0, |now| now.perm.0 & !Perm::READ_WRITE.0) | settings.permission as u32),
            topic_sys_flag: now.map_or(0, |now| now.topic_sys_flag),
            order: settings.order,
            attributes: kind.into_iter().collect(),
        }
    }

    /// Creates a plain, readable and writeable topic with `queue_nums` queues for reading and for writing.
    pub fn new(topic_name: impl Into<String>, queue_nums: u32) -> Self {
        Self {
            topic_name: topic_name.into(),
            read_queue_nums: queue_nums,
            write_queue_nums: queue_nums,
            perm: Perm::READ_WRITE,
            topic_sys_flag: 0,
            order: false,
            attributes: BTreeMap::new(),
        }
    }

    pub(super) fn create_request(&self) -> Request {
        let request = Request::new(RequestCode::UpdateAndCreateTopic)
            .field("topic", &self.topic_name)
            // CreateTopicRequestHeader requires this field, but nothing uses it.
            .field("defaultTopic", "TBW102")
            .field("readQueueNums", self.read_queue_nums)
            .field("writeQueueNums", self.write_queue_nums)
            .field("perm", self.perm)
            .field("topicFilterType", "SINGLE_TAG")
            .field("topicSysFlag", self.topic_sys_flag)
            .field("order", self.order);
        if self.attributes.is_empty() {
            return request;
        }
        // "+" adds or changes an attribute. Without it the broker answers "add/alter attribute format is wrong"
        // (5.5.0).
        let attributes: Vec<String> = self.attributes.iter().map(|(name, value)| format!("+{name}={value}")).collect();
        request.field("attributes", attributes.join(","))
    }
}

/// The body of the answers to codes 206 and 305.
#[derive(Deserialize)]
pub(super) struct TopicList {
    #[serde(rename = "topicList")]
    pub(super) all: std::collections::BTreeSet<String>,
}

/// The body of the answer to code 21.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct TopicTable {
    pub(super) topic_config_table: BTreeMap<String, TopicConfig>,
}

/// Returns the topics in a broker's `topics.json`. The file has the format of the answer to code 21.
///
/// # Errors
/// The text has another format.
pub fn topics_of(text: &[u8]) -> serde_json::Result<BTreeMap<String, TopicConfig>> {
    Ok(json::from_slice::<TopicTable>(text)?.topic_config_table)
}
