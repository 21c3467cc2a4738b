//! Finds what a store of 5.x holds that a broker of 4.x would hide or destroy. 4.x starts on such a store without an error.

use super::{
    acl, backlog,
    remoting::{Broker, RemotingError, TopicConfig, topics_of},
    tables::TOPICS,
};
use crate::host::{
    files::{self, FileError},
    presence,
};
use rocketmq_agent_domain::{
    language::Text,
    register::document::Document,
    topology::Topology,
    vocabulary::{BrokerName, Line, Version, chain},
};
use std::{net::SocketAddr, path::Path, time::Duration};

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
        return Ok(Some(rocksdb_tables()));
    }
    Ok(broker.topics().await?.into_values().find(needs_5).map(|it| topic(&it.topic_name)))
}

/// Returns what the store of a stopped broker may hold that 4.x cannot read. Only a running broker could tell whether its
/// timer messages have all been delivered.
pub fn of_store(store: &Path) -> Result<Option<Text>, FileError> {
    let (has, names) = (|it| presence::known(&store.join(it)), |it| files::entries(&store.join(it)));
    // Its disk may not be mounted yet.
    if !has("config")? {
        return Ok(Some(text!("timer messages in a store that is missing now", "定时消息（它的存储现在不在）")));
    }
    let queues = names("consumequeue")?;
    if queues.iter().any(|it| it == backlog::TIMER) {
        return Ok(Some(text!("timer messages", "定时消息")));
    }
    // `RocksDBTopicConfigManager` and `ConfigStorage`, 5.3.3.
    if has("config/topics")? || has("config/rdb")? {
        return Ok(Some(rocksdb_tables()));
    }
    // The folders speak for a torn table, and the table for a first message that has no folder yet.
    let table = files::read(&store.join(TOPICS))?.and_then(|it| topics_of(&it).ok()).unwrap_or_default();
    let listed = table.into_values().filter(needs_5).map(|it| it.topic_name);
    let long = queues.into_iter().filter(|it| it.len() > LONGEST_TOPIC);
    let special = [names("batchconsumequeue")?, names("compaction/compactionLog")?].concat();
    Ok(listed.chain(long).chain(special).next().map(|it| topic(&it)))
}

fn rocksdb_tables() -> Text {
    text!("tables in RocksDB", " RocksDB 中的表")
}

fn topic(name: &str) -> Text {
    let topic = Line::excerpt(name);
    text!("the topic {topic}", "主题 {topic}")
}

/// Returns whether a topic is stored in a format of 5.x (`TopicAttributes`, 5.0.0-5.5.0).
fn needs_5(topic: &TopicConfig) -> bool {
    let has = |name: &str, value: &str| topic.attributes.get(name).is_some_and(|set| set == value);
    has("queue.type", "BatchCQ") || has("cleanup.policy", "COMPACTION") || topic.topic_name.len() > LONGEST_TOPIC
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    /// Returns the obstacle in a store with these folders and this table of topics.
    fn found(folders: &[&str], table: &str) -> Option<String> {
        let store = tempfile::tempdir().unwrap();
        let all = ["config", "consumequeue/Orders", "batchconsumequeue", "compaction/compactionLog"];
        all.iter().chain(folders).for_each(|it| fs::create_dir_all(store.path().join(it)).unwrap());
        fs::write(store.path().join("config/topics.json"), table).unwrap();
        of_store(store.path()).unwrap().map(|it| it.to_string())
    }

    #[test]
    fn a_stopped_broker_is_held_for_all_that_a_running_one_is() {
        let long = format!("consumequeue/%RETRY%{}", "g".repeat(121));
        let cases = [
            ("consumequeue/rmq_sys_wheel_timer", "timer messages"),
            ("config/topics", "tables in RocksDB"),
            ("config/rdb", "tables in RocksDB"),
            ("batchconsumequeue/Batches", "the topic Batches"),
            ("compaction/compactionLog/Keys", "the topic Keys"),
            (&long, "the topic %RETRY%g"),
        ];
        for (folder, what) in cases {
            assert!(found(&[folder], "torn").is_some_and(|it| it.starts_with(what)), "{folder}");
        }
        let keys = r#""topicName":"Keys","readQueueNums":1,"writeQueueNums":1,"perm":6,"attributes":{"cleanup.policy":"COMPACTION"}"#;
        let table = format!(r#"{{"topicConfigTable":{{"Keys":{{{keys}}}}}}}"#);
        assert_eq!([found(&[], &table), found(&[], "torn")], [Some("the topic Keys".to_owned()), None]);
    }

    #[test]
    fn a_missing_store_proves_nothing() {
        assert!(of_store(tempfile::tempdir().unwrap().path()).unwrap().is_some());
    }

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
