//! Counts what consumers have not yet read of a broker group's messages.

use super::{
    acl, backlog,
    readers::{awaited, positions},
    remoting::{Broker, NameServer, RemotingError},
    spans::{Doubt, queues_of, spans},
};
use anyhow::bail;
use rocketmq_agent_domain::{
    admission::unread::{Backlog, backlogs},
    desired::namesrv_addresses,
    health::{consumers::DEAD_LETTERS, topics::is_of_users},
    language::Text,
    placement::{MASTER_ID, Placement},
    rocketmq::topics::is_group_of_users,
    topology::Topology,
    vocabulary::BrokerName,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

pub(super) const TIMEOUT: Duration = Duration::from_secs(5);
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
pub(super) fn counted(parts: &BTreeMap<String, u64>) -> Option<Text> {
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
    Ok(count(group, topology, placement).await?.0)
}

/// Returns whether people would miss a topic that no group has read: an application's, or one of dead letters. `system`
/// has the topics that the broker calls its own.
pub(super) fn is_for_people(topic: &str, system: &BTreeSet<String>, cluster: &str, group: &str) -> bool {
    topic.starts_with(DEAD_LETTERS) || !system.contains(topic) && is_of_users(topic, cluster, [group].into_iter())
}

/// Names the dead letters among the messages that no group has read; `None` if there are none.
pub fn dead_letters(group: &BrokerName, mut never_read: BTreeMap<String, u64>) -> Option<Text> {
    never_read.retain(|topic, _| topic.starts_with(DEAD_LETTERS));
    let counts = counted(&never_read)?;
    Some(text!("dead letters of {group}: {counts}", "{group} 上的死信：{counts}"))
}

/// Returns what [`unread_on`] does, and by topic the messages of topics that no consumer group has ever read there.
pub async fn count(
    group: &BrokerName,
    topology: &Topology,
    placement: &Placement,
) -> anyhow::Result<(BTreeMap<String, u64>, BTreeMap<String, u64>)> {
    let broker = master(group, topology, placement).await?;
    let (mut unread, mut never_read) = (backlog::of(&broker).await?, BTreeMap::new());
    let (system, known) = (broker.system_topics().await?, broker.subscription_groups().await?);
    for it in backlogs_on(&broker, group).await? {
        if let Some(readers) = it.group {
            let is_deleted = is_group_of_users(&readers) && !known.contains_key(&readers);
            *unread.entry(if is_deleted { format!("{readers} (deleted)") } else { readers }).or_default() +=
                it.messages;
        } else if is_for_people(&it.topic, &system, topology.name.as_str(), group.as_str()) {
            never_read.insert(it.topic, it.messages);
        }
    }
    Ok((unread, never_read))
}

async fn backlogs_on(broker: &Broker, group: &BrokerName) -> Result<Vec<Backlog>, RemotingError> {
    let (offsets, readers) = positions(broker, group.as_str()).await?;
    let mut all = queues_of(broker, &offsets).await?;
    all.retain(|(topic, _)| !backlog::counts(topic));
    Ok(awaited(broker, readers, backlogs(&spans(broker, all, Doubt::Include).await?, &offsets)).await)
}

/// Returns the master that the NameServers list for a group.
pub async fn master(group: &BrokerName, topology: &Topology, placement: &Placement) -> anyhow::Result<Broker> {
    let client = acl::client(topology, placement, TIMEOUT)?;
    for namesrv in namesrv_addresses(topology, placement, |host| host.address) {
        let info = NameServer::new(&client, namesrv.to_string(), TIMEOUT).cluster_info().await;
        if let Some(master) = info.ok().as_ref().and_then(|info| info.address(group.as_str(), MASTER_ID)) {
            return Ok(Broker::new(&client, master.to_owned(), TIMEOUT));
        }
    }
    bail!(text!("no NameServer that answers knows its master", "回答的 NameServer 都不知道它的主节点"))
}
