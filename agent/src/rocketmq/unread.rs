//! Counts what consumers have not yet read of a broker group's messages.

use super::{
    acl, backlog,
    remoting::{Broker, NameServer},
};
use anyhow::bail;
use rocketmq_agent_domain::{
    desired::namesrv_addresses,
    health::topics::is_of_users,
    language::Text,
    placement::{MASTER_ID, Placement},
    topology::Topology,
    vocabulary::BrokerName,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(5);
/// The most consumer groups that a message names.
const NAMED: usize = 5;

pub fn uncounted(group: &BrokerName, error: &anyhow::Error) -> Text {
    text!("cannot count the unread messages of {group}: {error:#}", "无法统计 {group} 上未读的消息：{error:#}")
}

/// Counts the messages that a group's master still writes under its fence; `None` if there are none.
pub async fn backlog_on(
    group: &BrokerName,
    topology: &Topology,
    placement: &Placement,
) -> anyhow::Result<Option<Text>> {
    Ok(counted(&backlog::of(&master(group, topology, placement).await?).await?))
}

pub fn in_words(group: &BrokerName, unread: &BTreeMap<String, u64>) -> Option<Text> {
    let counts = counted(unread)?;
    Some(text!("unread messages of {group}: {counts}", "{group} 上没有被读取的消息：{counts}"))
}

/// Returns the sum with its largest parts, such as `5 (G: 3, H: 2)`; `None` if it is 0.
fn counted(parts: &BTreeMap<String, u64>) -> Option<Text> {
    let total: u64 = parts.values().sum();
    let mut parts = Vec::from_iter(parts);
    parts.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    let named: Vec<String> = parts.iter().take(NAMED).map(|(name, count)| format!("{name}: {count}")).collect();
    let more = parts.len().saturating_sub(NAMED);
    let more = if more > 0 { text!(", and {more} more", "，另有 {more} 个") } else { Text::default() };
    let named = named.join(", ");
    (total > 0).then(|| text!("{total} ({named}{more})", "{total} 条（{named}{more}）"))
}

/// Returns how many messages each consumer group has not consumed, of the topics that it has ever consumed there.
pub async fn unread_on(
    group: &BrokerName,
    topology: &Topology,
    placement: &Placement,
) -> anyhow::Result<BTreeMap<String, u64>> {
    let broker = master(group, topology, placement).await?;
    let mut ends = BTreeMap::new();
    let mut unread = BTreeMap::new();
    for (entry, queues) in broker.consumer_offsets().await? {
        let Some((topic, group)) = entry.split_once('@').filter(|(topic, _)| !backlog::counts(topic)) else { continue };
        for (queue, offset) in queues {
            let key = (topic.to_owned(), queue);
            let end = match ends.get(&key) {
                Some(end) => *end,
                None => broker.max_offset(topic, queue).await?,
            };
            ends.insert(key, end);
            if let Some(left) = u64::try_from(end - offset).ok().filter(|left| *left > 0) {
                *unread.entry(group.to_owned()).or_insert(0) += left;
            }
        }
    }
    unread.extend(backlog::of(&broker).await?);
    Ok(unread)
}

async fn master(group: &BrokerName, topology: &Topology, placement: &Placement) -> anyhow::Result<Broker> {
    let client = acl::client(topology, placement, TIMEOUT)?;
    for namesrv in namesrv_addresses(topology, placement, |host| host.address) {
        let info = NameServer::new(&client, namesrv.to_string(), TIMEOUT).cluster_info().await;
        if let Some(master) = info.ok().as_ref().and_then(|info| info.address(group.as_str(), MASTER_ID)) {
            return Ok(Broker::new(&client, master.to_owned(), TIMEOUT));
        }
    }
    bail!(text!("no NameServer that answers knows its master", "回答的 NameServer 都不知道它的主节点"))
}

/// Returns the messages of topics that no consumer group has ever read there, by topic.
pub async fn never_read(
    group: &BrokerName,
    topology: &Topology,
    placement: &Placement,
) -> anyhow::Result<BTreeMap<String, u64>> {
    let broker = master(group, topology, placement).await?;
    let offsets = broker.consumer_offsets().await?;
    let read: BTreeSet<&str> = offsets.keys().filter_map(|entry| Some(entry.split_once('@')?.0)).collect();
    let mut topics = broker.topics().await?;
    topics.retain(|topic, _| {
        !read.contains(topic.as_str()) && is_of_users(topic, topology.name.as_str(), std::iter::once(group.as_str()))
    });
    let mut found = BTreeMap::new();
    for (topic, config) in topics {
        let mut count = 0;
        for queue in 0..config.write_queue_nums {
            count += broker.max_offset(&topic, queue).await? - broker.min_offset(&topic, queue).await?;
        }
        found.extend(u64::try_from(count).ok().filter(|count| *count > 0).map(|count| (topic, count)));
    }
    Ok(found)
}
