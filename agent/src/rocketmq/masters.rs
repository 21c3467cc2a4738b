//! Topics and consumer groups of a cluster's masters. In: the NameServers. Out: what one master lacks of what others have, and that
//! created there. RocketMQ keeps them on each broker and copies them to slaves only.

use super::{
    remoting::{Broker, Client, ClusterInfo, NameServer, RemotingError, SubscriptionGroup, TopicConfig},
    users::Users,
};
use rocketmq_agent_domain::{
    desired::ExpectedBroker,
    health::topics::is_of_users,
    placement::MASTER_ID,
    rocketmq::{tables::missing, topics::Tables},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
pub enum MastersError {
    #[error("{}", text!("no NameServer answers", "没有 NameServer 回答"))]
    NoNamesrv,
    #[error("{}", text!("cannot read the topics and consumer groups of {group}", "无法读取 {group} 的主题和消费组"))]
    Unread {
        group: String,
        #[source]
        source: RemotingError,
    },
    #[error(transparent)]
    Remoting(#[from] RemotingError),
    #[error("{}", text!("{address} confirmed that it created {name}, but does not have it", "{address} 说它建立了 {name}，实际却没有"))]
    NotMade { address: String, name: String },
}

/// Topics and consumer groups by name: what a broker has, should have, or lacks.
#[derive(Debug, Clone, Default)]
pub struct Metadata {
    pub topics: BTreeMap<String, TopicConfig>,
    pub groups: BTreeMap<String, SubscriptionGroup>,
}

impl Metadata {
    /// Returns what a broker has.
    ///
    /// # Errors
    /// It does not answer.
    pub async fn of(broker: &Broker) -> Result<Self, RemotingError> {
        Ok(Self { topics: broker.topics().await?, groups: broker.subscription_groups().await? })
    }

    /// Returns the settings of all, together with a broker's users.
    pub fn tables(&self, users: &Users) -> Tables {
        Tables {
            topics: self.topics.iter().map(|(name, it)| (name.clone(), it.settings())).collect(),
            groups: self.groups.iter().map(|(name, it)| (name.clone(), it.settings())).collect(),
            users: users.table(),
        }
    }

    /// Returns what any of these masters has. The first one's settings count.
    pub fn of_any<'m>(masters: impl DoubleEndedIterator<Item = &'m Master>) -> Self {
        masters.rev().fold(Self::default(), |mut all, Master { has, .. }| {
            all.topics.extend(has.topics.clone());
            all.groups.extend(has.groups.clone());
            all
        })
    }

    /// Returns the part that is missing on a broker.
    #[must_use]
    pub fn missing_in(&self, has: &Self) -> Self {
        Self { topics: missing(&self.topics, &has.topics), groups: missing(&self.groups, &has.groups) }
    }

    /// Returns the part that a member of a group lacks now, without RocketMQ's own topics.
    ///
    /// # Errors
    /// It does not answer.
    pub async fn missing_on(&self, member: &Broker, of: &ExpectedBroker) -> Result<Self, RemotingError> {
        let mut missing = self.missing_in(&Self::of(member).await?);
        missing.topics.retain(|name, _| is_of_users(name, &of.cluster, [of.group.as_str()].into_iter()));
        Ok(missing)
    }

    pub fn is_empty(&self) -> bool {
        self.topics.is_empty() && self.groups.is_empty()
    }

    /// Creates them on a master, and reads them back. The groups come first: a consumer that finds the topic must find
    /// its group. What is there by now stays as it is.
    ///
    /// # Errors
    /// The broker refuses one; those before it are there.
    pub async fn create_on(&self, broker: &Broker) -> Result<(), MastersError> {
        if self.is_empty() {
            return Ok(());
        }
        let missing = self.missing_in(&Self::of(broker).await?);
        for group in missing.groups.values() {
            broker.create_subscription_group(group).await?;
        }
        for topic in missing.topics.values() {
            broker.create_topic(topic).await?;
        }
        let Self { topics, groups } = missing.missing_in(&Self::of(broker).await?);
        let name = topics.into_keys().chain(groups.into_keys()).next();
        name.map_or(Ok(()), |name| Err(MastersError::NotMade { address: broker.address().to_owned(), name }))
    }
}

/// A master and what people made there.
pub struct Master {
    pub group: String,
    pub broker: Broker,
    pub has: Metadata,
}

/// What the first NameServer that answers knows.
///
/// # Errors
/// None answers.
pub async fn view(client: &Client, namesrvs: &[SocketAddr]) -> Result<ClusterInfo, MastersError> {
    for namesrv in namesrvs {
        if let Ok(info) = NameServer::new(client, namesrv.to_string(), TIMEOUT).cluster_info().await {
            return Ok(info);
        }
    }
    Err(MastersError::NoNamesrv)
}

/// The masters of a cluster, by brokerName.
///
/// # Errors
/// One of them does not answer.
pub async fn masters(client: &Client, info: &ClusterInfo, cluster: &str) -> Result<Vec<Master>, MastersError> {
    let of_cluster = || info.groups.iter().filter(|(_, group)| group.cluster == cluster);
    let brokers: BTreeSet<&str> = of_cluster().map(|(name, _)| name.as_str()).collect();
    let mut masters = Vec::new();
    for (group, at) in of_cluster() {
        let Some(address) = at.addresses.get(&MASTER_ID) else { continue };
        let broker = Broker::new(client, address.clone(), TIMEOUT);
        let unread = |source| MastersError::Unread { group: group.clone(), source };
        let mut has = Metadata::of(&broker).await.map_err(unread)?;
        has.topics.retain(|topic, _| is_of_users(topic, cluster, brokers.iter().copied()));
        masters.push(Master { group: group.clone(), broker, has });
    }
    Ok(masters)
}
