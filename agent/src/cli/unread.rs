//! `unread`: says what consumers have not yet read of a broker group's messages. That must be known before the group is
//! removed from the cluster file. `apply` checks the same for each group that leaves.

use super::{exit_code, language::say, running};
use crate::{
    config::{cluster::Cluster, settings::Settings},
    rocketmq::{
        acl, backlog, downgrade,
        remoting::{Broker, NameServer},
    },
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    desired::namesrv_addresses,
    health::topics::is_of_users,
    language::Text,
    placement::{MASTER_ID, Placement},
    register::document::Document,
    topology::Topology,
    vocabulary::BrokerName,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    process::ExitCode,
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(5);
/// The most consumer groups that a message names.
const NAMED: usize = 5;

#[derive(Debug, clap::Args)]
pub(super) struct Unread {
    #[arg(long, help = help!("The cluster file [default: the one in the settings]", "集群文件 [默认：设置中的那个]"))]
    file: Option<PathBuf>,
    #[arg(required = true, value_name = "GROUP", help = help!("The broker groups, such as broker-b", "broker 组，例如 broker-b"))]
    groups: Vec<BrokerName>,
}

impl Unread {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let cluster = running::cluster(self.file.as_deref(), &settings)?;
        let mut left = false;
        for group in &self.groups {
            let found = unread_on(group, &cluster.topology, &cluster.placement).await;
            let found = found.with_context(|| {
                text!("cannot count the unread messages of {group}", "无法统计 {group} 上未读的消息")
            })?;
            left |= !found.is_empty();
            let words = in_words(group, &found)
                .unwrap_or_else(|| text!("consumers have read all messages of {group}", "{group} 都已被读取"));
            say(&words)?;
        }
        Ok(exit_code::code(if left { exit_code::CHANGES_PENDING } else { exit_code::OK }))
    }
}

/// What is unread on the groups that leave the cluster file, and what an older release would not read.
#[derive(Default)]
pub(super) struct Leaving {
    /// One line for each group that has unread messages.
    pub(super) unread: Vec<Text>,
    /// One line for each group that could not be checked.
    pub(super) unknown: Vec<Text>,
}

pub(super) async fn of_leaving(held: &Document, next: &Cluster) -> Leaving {
    let mut leaving = Leaving { unread: downgrade::obstacles(held, &next.topology).await, unknown: Vec::new() };
    let Ok(before) = held.topology() else { return leaving };
    for group in held.placement().group_names().difference(&next.placement.group_names()) {
        match unread_on(group, &before, held.placement()).await {
            Ok(found) => leaving.unread.extend(in_words(group, &found)),
            Err(error) => leaving.unknown.push(text!(
                "cannot count the unread messages of {group}: {error:#}",
                "无法知道 {group} 是否都已被读取：{error:#}"
            )),
        }
    }
    leaving
}

pub(super) fn in_words(group: &BrokerName, unread: &BTreeMap<String, u64>) -> Option<Text> {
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
pub(super) async fn unread_on(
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

pub(super) async fn master(group: &BrokerName, topology: &Topology, placement: &Placement) -> anyhow::Result<Broker> {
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
pub(super) async fn never_read(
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
