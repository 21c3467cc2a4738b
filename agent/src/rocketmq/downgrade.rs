//! Finds what a store of 5.x holds that a broker of 4.x would hide or destroy. 4.x starts on such a store without an error.

use super::{
    acl, backlog,
    remoting::{Broker, RemotingError, TopicConfig},
};
use rocketmq_agent_domain::{
    language::Text,
    register::document::Document,
    topology::Topology,
    vocabulary::{BrokerName, Line, Version, chain},
};
use std::{net::SocketAddr, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(5);
/// Messages of a longer topic have a format at which 4.x cuts the commit log off (`MessageVersion`, 5.1.0-5.5.0).
const LONGEST_TOPIC: usize = 127;

/// Returns why the cluster of a document must not get the releases of `next`, one line for each group. A group that does
/// not answer at all counts too.
pub async fn obstacles(held: &Document, next: &Topology) -> Vec<Text> {
    let Ok(now) = held.topology() else { return Vec::new() };
    let groups = held.placement().group_names();
    let mut lines = Vec::new();
    for group in groups.into_iter().filter(|group| now.version_of(group).is_5() && !next.version_of(group).is_5()) {
        lines.extend(in_words(group.as_str(), next.version_of(group), of_group(held, &now, group).await));
    }
    lines
}

/// Returns why one running member of a group must not get this release of 4.x.
pub async fn obstacle(broker: &Broker, group: &str, version: Version) -> Option<Text> {
    in_words(group, version, of_broker(broker).await.map_err(|error| chain(&error)))
}

fn in_words(group: &str, version: Version, found: Result<Option<Text>, Text>) -> Option<Text> {
    Some(match found.transpose()? {
        Ok(what) => text!(
            "{group} has {what}, which RocketMQ {version} cannot read",
            "{group} 有{what}，RocketMQ {version} 读不了"
        ),
        Err(why) => text!(
            "{group} may have data that RocketMQ {version} cannot read: {why}",
            "{group} 可能有 RocketMQ {version} 读不了的数据：{why}"
        ),
    })
}

/// Asks the first member that answers. That is the master, if it runs.
async fn of_group(held: &Document, topology: &Topology, group: &BrokerName) -> Result<Option<Text>, Text> {
    let client = acl::client(topology, held.placement(), TIMEOUT).map_err(|error| chain(&error))?;
    let mut why = Text::default();
    for seat in held.placement().members(group) {
        let Some(host) = topology.host(&seat.host) else { continue };
        match of_broker(&Broker::new(&client, SocketAddr::new(host.address, seat.port).to_string(), TIMEOUT)).await {
            Ok(found) => return Ok(found),
            Err(error) => why = chain(&error),
        }
    }
    Err(why)
}

async fn of_broker(broker: &Broker) -> Result<Option<Text>, RemotingError> {
    let runtime = broker.runtime_info().await?;
    if runtime.release().is_some_and(|(major, ..)| major < 5) {
        return Ok(None);
    }
    if let count @ 1.. = backlog::timers(&runtime) {
        return Ok(Some(text!("{count} waiting timer or POP messages", " {count} 条等待中的定时或 POP 消息")));
    }
    let config = broker.config().await?;
    let is_set = |key: &str, value: &str| config.get(key).is_some_and(|set| set.eq_ignore_ascii_case(value));
    if is_set("storeType", "defaultRocksDB") || is_set("configManagerVersion", "v2") {
        return Ok(Some(text!("tables in RocksDB", " RocksDB 中的表")));
    }
    let topic = broker.topics().await?.into_values().find(needs_5).map(|it| Line::excerpt(&it.topic_name));
    Ok(topic.map(|topic| text!("the topic {topic}", "主题 {topic}")))
}

/// Returns whether a topic is stored in a format of 5.x (`TopicAttributes`, 5.0.0-5.5.0).
fn needs_5(topic: &TopicConfig) -> bool {
    let has = |name: &str, value: &str| topic.attributes.get(name).is_some_and(|set| set == value);
    has("queue.type", "BatchCQ") || has("cleanup.policy", "COMPACTION") || topic.topic_name.len() > LONGEST_TOPIC
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batch_queues_compaction_and_long_names_need_5_x() {
        let with = |name: &str, value: &str| {
            needs_5(&TopicConfig {
                attributes: [(name.to_owned(), value.to_owned())].into(),
                ..TopicConfig::new("T", 1)
            })
        };
        assert!(with("queue.type", "BatchCQ") && with("cleanup.policy", "COMPACTION") && !with("message.type", "FIFO"));
        assert_eq!([127, 128].map(|length| needs_5(&TopicConfig::new("T".repeat(length), 1))), [false, true]);
    }
}
