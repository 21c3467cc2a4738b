//! Counts what consumers have not yet read of a broker group's messages.

use super::{
    acl, backlog,
    readers::awaited,
    remoting::{Broker, NameServer, RemotingError, TopicConfig},
};
use anyhow::bail;
use futures_util::{StreamExt, TryStreamExt, stream};
use rocketmq_agent_domain::{
    admission::{
        offsets::Offsets,
        rewind::queues,
        unread::{Backlog, Spans, backlogs},
    },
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

/// So many requests wait for their answers together.
const AT_ONCE: usize = 16;
/// The most queues of one topic that are asked for.
const MOST_QUEUES: u32 = 1 << 16;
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
    let broker = master(group, topology, placement).await?;
    let mut unread = backlog::of(&broker).await?;
    for Backlog { group, messages, .. } in backlogs_on(&broker).await? {
        group.into_iter().for_each(|group| *unread.entry(group).or_default() += messages);
    }
    Ok(unread)
}

async fn backlogs_on(broker: &Broker) -> Result<Vec<Backlog>, RemotingError> {
    let offsets = broker.consumer_offsets().await?;
    let mut all = queues_of(broker, &offsets).await?;
    all.retain(|(topic, _)| !backlog::counts(topic));
    Ok(awaited(broker, backlogs(&spans(broker, all).await?, &offsets)).await)
}

/// Returns the queues of a broker's topics, and all others in which a consumer has an offset.
pub(super) async fn queues_of(broker: &Broker, offsets: &Offsets) -> Result<BTreeSet<(String, u32)>, RemotingError> {
    let mut all: BTreeSet<_> = queues(offsets).map(|(topic, _, queue, _)| (topic.to_owned(), queue)).collect();
    let count = |(topic, config)| async move { queue_count(broker, &config).await.map(|count| (topic, count)) };
    let counts = stream::iter(broker.topics().await?).map(count).buffer_unordered(AT_ONCE);
    for (topic, count) in counts.try_collect::<Vec<(String, u32)>>().await? {
        all.extend((0..count).map(|queue| (topic.clone(), queue)));
    }
    Ok(all)
}

/// Returns how many queues of a topic may have messages. A topic that was shrunk keeps its further queues.
///
/// # Errors
/// The broker does not answer.
pub async fn queue_count(broker: &Broker, topic: &TopicConfig) -> Result<u32, RemotingError> {
    let mut count = topic.read_queue_nums.max(topic.write_queue_nums).min(MOST_QUEUES);
    while count < MOST_QUEUES {
        match broker.max_offset(&topic.topic_name, count).await {
            Ok(1..) => count += 1,
            // A static topic refuses a queue that it does not have.
            Err(error) if !error.is_answer() => return Err(error),
            _ => break,
        }
    }
    Ok(count)
}

/// Returns where these queues begin and end.
pub(super) async fn spans(broker: &Broker, queues: BTreeSet<(String, u32)>) -> Result<Spans, RemotingError> {
    let span = |(topic, queue): (String, u32)| async move {
        let end = broker.max_offset(&topic, queue).await?;
        let start = if end > 0 { broker.min_offset(&topic, queue).await?.max(0) } else { 0 };
        Ok(((topic, queue), start..end))
    };
    stream::iter(queues).map(span).buffer_unordered(AT_ONCE).try_collect().await
}

/// Like [`spans`], but a queue counts as empty while retention has not yet moved its start.
pub(super) async fn sure_spans(broker: &Broker, queues: BTreeSet<(String, u32)>) -> Result<Spans, RemotingError> {
    let check = |queue: (String, u32)| async move {
        broker.has_first_message(&queue.0, queue.1).await.map(|has_first| (has_first, queue))
    };
    // In this order, because a start that moves between the requests must not vouch for the earlier one.
    let checks = stream::iter(queues.clone()).map(check).buffer_unordered(AT_ONCE);
    let checks: Vec<_> = checks.try_collect().await?;
    let mut all = spans(broker, queues).await?;
    for (_, queue) in checks.into_iter().filter(|(has_first, _)| !has_first) {
        all.entry(queue).and_modify(|span| span.start = span.end);
    }
    Ok(all)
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

/// Returns the messages of topics that no consumer group has ever read there, by topic.
pub async fn never_read(
    group: &BrokerName,
    topology: &Topology,
    placement: &Placement,
) -> anyhow::Result<BTreeMap<String, u64>> {
    let mut all = backlogs_on(&master(group, topology, placement).await?).await?;
    all.retain(|it| it.group.is_none() && is_of_users(&it.topic, topology.name.as_str(), [group.as_str()].into_iter()));
    Ok(all.into_iter().map(|it| (it.topic, it.messages)).collect())
}
