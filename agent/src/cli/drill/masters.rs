//! The masters that a drill sends to and reads from again, and its topic on them.

use super::Tally;
use crate::{
    cli::smoke::{PULL_AT_ONCE, master},
    config::cluster::Cluster,
    rocketmq::{
        acl,
        remoting::{
            Broker, Client, NameServer, OutgoingMessage, PullStatus, RemotingError, ResponseCode, SendStatus,
            TOOLS_CONSUMER_GROUP, TopicConfig,
        },
    },
};
use anyhow::Context;
use rocketmq_agent_domain::{desired::namesrv_addresses, placement::BrokerSeat, rocketmq::topics::DrillTopic};
use std::{collections::BTreeSet, time::Duration};

/// The time limit of a send, as in a RocketMQ client (`sendMsgTimeout`).
const TIMEOUT: Duration = Duration::from_secs(3);
/// The first release that is known to delete only the topic that it is asked to.
const DELETES_ONE: (u32, u32, u32) = (5, 1, 4);
/// The topic of an older drill is a leftover. A younger one may be another operator's.
const LEFT_OVER: Duration = Duration::from_secs(24 * 3600);

/// The masters of all groups.
pub(super) struct Masters<'c> {
    client: Client,
    cluster: &'c Cluster,
    topic: DrillTopic,
    groups: Vec<Group<'c>>,
}

/// The queue of one group that the drill uses.
struct Group<'c> {
    seat: &'c BrokerSeat,
    /// The topic is the drill's own. Otherwise it is the one that the broker keeps under its name.
    is_own: bool,
    topic: String,
    /// Where the queue ended before the drill.
    from: i64,
}

impl Group<'_> {
    /// Creates the drill's topic. A master that was elected or promoted meanwhile may lack it.
    async fn create_topic(&self, master: &Broker) -> Result<(), RemotingError> {
        if self.is_own { master.create_topic(&TopicConfig::new(&self.topic, 1)).await } else { Ok(()) }
    }
}

impl<'c> Masters<'c> {
    pub async fn find(cluster: &'c Cluster, topic: DrillTopic) -> anyhow::Result<Self> {
        let client = acl::client(&cluster.topology, &cluster.placement, TIMEOUT)?;
        let mut masters = Self { client, cluster, topic, groups: Vec::new() };
        let mut seen = BTreeSet::new();
        for seat in cluster.placement.brokers.iter().filter(|seat| seen.insert(&seat.group)) {
            let master = masters.of(seat).await?;
            let is_own = master.runtime_info().await?.release() >= Some(DELETES_ONE);
            let topic = if is_own { topic.to_string() } else { seat.group.to_string() };
            let from = if is_own { 0 } else { master.max_offset(&topic, 0).await? };
            masters.groups.push(Group { seat, is_own, topic, from });
        }
        Ok(masters)
    }

    async fn of(&self, seat: &BrokerSeat) -> anyhow::Result<Broker> {
        let address = master(&self.client, self.cluster, seat).await;
        let address = address.with_context(|| {
            text!("{}: no NameServer knows a master of this group", "{}：没有 NameServer 知道它的主节点", seat.group)
        })?;
        Ok(Broker::new(&self.client, address.to_string(), TIMEOUT))
    }

    pub async fn create_topic(&self) -> anyhow::Result<()> {
        for group in &self.groups {
            group.create_topic(&self.of(group.seat).await?).await?;
        }
        Ok(())
    }

    /// Deletes the drill's topic, and those that killed drills have left.
    pub async fn delete_topics(&self) -> anyhow::Result<()> {
        let is_over = |it: &DrillTopic| *it == self.topic || self.topic.0.since(it.0) > LEFT_OVER;
        let namesrvs = namesrv_addresses(&self.cluster.topology, &self.cluster.placement, |host| host.address);
        for group in self.groups.iter().filter(|group| group.is_own) {
            let master = self.of(group.seat).await?;
            for topic in master.topics().await?.keys().filter_map(|name| DrillTopic::named(name)).filter(is_over) {
                master.delete_topic(topic).await?;
                for namesrv in &namesrvs {
                    NameServer::new(&self.client, namesrv.to_string(), TIMEOUT).delete_topic(topic).await?;
                }
            }
        }
        Ok(())
    }

    /// Returns whether a master acknowledged the message. After a failure it tries the next master, as a client does.
    pub async fn send(&self, first: usize, body: &str) -> bool {
        for at in 0..self.groups.len() {
            let group = &self.groups[(first + at) % self.groups.len()];
            let Ok(broker) = self.of(group.seat).await else { continue };
            match broker.send(OutgoingMessage::new(&group.topic, 0, body.to_owned())).await {
                Ok(sent) if sent.status == SendStatus::SendOk => return true,
                // If this fails, the next send tries again.
                Err(error) if error.response_code() == Some(ResponseCode::TOPIC_NOT_EXIST) => {
                    drop(group.create_topic(&broker).await)
                }
                _ => {}
            }
        }
        false
    }

    /// Reads all messages that arrived since the drill began.
    pub async fn receive(&self, prefix: &str, tally: &mut Tally) -> anyhow::Result<()> {
        for group in &self.groups {
            let (broker, topic) = (self.of(group.seat).await?, group.topic.as_str());
            group.create_topic(&broker).await?;
            let (mut offset, end) = (group.from, broker.max_offset(topic, 0).await?);
            while offset < end {
                let pulled = broker.pull(TOOLS_CONSUMER_GROUP, topic, 0, offset, PULL_AT_ONCE).await?;
                for message in &pulled.messages {
                    let body = String::from_utf8_lossy(message.body.as_ref()).into_owned();
                    if body.starts_with(prefix) {
                        *tally.received.entry(body).or_default() += 1;
                    }
                }
                if pulled.status != PullStatus::Found && pulled.next_offset <= offset {
                    break;
                }
                offset = pulled.next_offset;
            }
        }
        Ok(())
    }
}
