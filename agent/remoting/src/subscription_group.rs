//! A consumer group's configuration on a broker. It is read from the answer to code 201 and written unchanged with code
//! 200.

use super::json::from_slice;
use rocketmq_agent_domain::rocketmq::topics::{Group, Permission, is_group_of_users};
use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};

/// A consumer group on one broker (`SubscriptionGroupConfig.java`). Its fields differ between releases, so the
/// configuration is passed on as a whole.
#[derive(Debug, Clone, PartialEq)]
pub struct SubscriptionGroup {
    pub name: String,
    pub(super) config: Value,
}

impl SubscriptionGroup {
    /// Creates a group with RocketMQ's defaults.
    pub fn new(name: &str) -> Self {
        Self { name: name.to_owned(), config: serde_json::json!({ "groupName": name }) }
    }

    /// Returns its settings as the cluster file knows them.
    pub fn settings(&self) -> Group {
        let (config, default) = (&self.config, Group::default());
        let defaults = json!({
            "brokerId": 0, "consumeFromMinEnable": true, "consumeTimeoutMinute": 15, "groupSysFlag": 0,
            "groupRetryPolicy": { "type": "CUSTOMIZED" }, "notifyConsumerIdsChangedEnable": true, "retryQueueNums": 1,
            "whichBrokerWhenConsumeSlowly": 1, "attributes": {}, "subscriptionDataSet": [],
            // 5.5.0 reports this attribute as a field too.
            "priorityFactor": 100,
        });
        let fields = config.as_object().into_iter().flatten();
        let others = fields.filter(|(key, value)| !NAMED.contains(&key.as_str()) && defaults[*key] != **value);
        Group {
            retries: config[RETRIES].as_i64().unwrap_or(default.retries),
            order: config[ORDER] == true,
            permission: if config[READS] == false { Permission::None } else { Permission::Read },
            broadcast: config[BROADCAST] != false,
            others: others.map(|(key, value)| (key.clone(), value.to_string())).collect(),
        }
    }

    /// Returns the request that gives a group these settings, and keeps the others that it has `now`.
    pub fn with(name: &str, settings: &Group, now: Option<&Self>) -> Self {
        let mut group = now.filter(|now| now.config.is_object()).cloned().unwrap_or_else(|| Self::new(name));
        group.config[RETRIES] = settings.retries.into();
        group.config[ORDER] = settings.order.into();
        group.config[READS] = (settings.permission == Permission::Read).into();
        group.config[BROADCAST] = settings.broadcast.into();
        // In a request they are changes, and the broker keeps the present ones (`AttributeUtil`, 5.1.2-5.5.1).
        group.config["attributes"] = json!({});
        group
    }
}

const RETRIES: &str = "retryMaxTimes";
const ORDER: &str = "consumeMessageOrderly";
const READS: &str = "consumeEnable";
const BROADCAST: &str = "consumeBroadcastEnable";
/// The fields that have a key in the cluster file.
const NAMED: [&str; 5] = ["groupName", RETRIES, ORDER, READS, BROADCAST];

/// The body of the answer to code 201.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct GroupTable {
    #[serde(default)]
    subscription_group_table: BTreeMap<String, Value>,
}

impl GroupTable {
    /// Returns the groups by name, without RocketMQ's own groups, which every broker creates itself.
    pub(super) fn groups(self) -> BTreeMap<String, SubscriptionGroup> {
        let named = self.subscription_group_table.into_iter();
        named
            .filter(|(name, _)| is_group_of_users(name))
            .map(|(name, config)| (name.clone(), SubscriptionGroup { name, config }))
            .collect()
    }
}

/// Returns the consumer groups in a broker's `subscriptionGroup.json`. The file has the format of the answer to code
/// 201.
///
/// # Errors
/// The text has another format.
pub fn groups_of(text: &[u8]) -> serde_json::Result<BTreeMap<String, SubscriptionGroup>> {
    Ok(from_slice::<GroupTable>(text)?.groups())
}
