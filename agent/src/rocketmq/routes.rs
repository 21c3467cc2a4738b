//! Finds a cluster's brokers and topics as a client does: through its NameServers. It only reads.

use super::{
    masters::MastersError,
    remoting::{Broker, BrokerGroup, Client, ClusterInfo, NameServer, RemotingError, TopicRoute},
};
use crate::host::clock;
use futures_util::{StreamExt, future::join_all, stream};
use rocketmq_agent_domain::{
    desired::{Desired, namesrv_addresses},
    health::{
        finding::{SOLE_MASTER, SOLE_MASTER_UNKNOWN},
        routes::{Queues, Route, about},
        topics::is_of_users,
    },
    placement::{MASTER_ID, Placement},
    topology::Topology,
    vocabulary::Cause,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::time::{Instant, timeout_at};

const TIMEOUT: Duration = Duration::from_secs(3);
/// A topic without a message for so long is idle.
const IDLE: Duration = Duration::from_secs(600);
/// The time for a look at sole topics. One that is not known to be idle by then counts as in use.
const LOOK: Duration = Duration::from_secs(10);
const AT_ONCE: usize = 8;

/// Topic → its queues on one broker.
pub type Table = BTreeMap<String, Queues>;

/// The NameServers that answer, and the broker groups that they list.
pub struct Atlas {
    pub client: Client,
    pub namesrvs: Vec<(NameServer, ClusterInfo)>,
    pub groups: BTreeMap<String, BrokerGroup>,
}

impl Atlas {
    /// Asks all NameServers. Without a cluster's name it takes every group.
    ///
    /// # Errors
    /// None answers; so in the next two functions.
    pub async fn open(
        client: &Client,
        namesrvs: &[impl ToString],
        cluster: Option<&str>,
    ) -> Result<Self, MastersError> {
        let all = Vec::from_iter(namesrvs.iter().map(|it| NameServer::new(client, it.to_string(), TIMEOUT)));
        let views = join_all(all.iter().map(NameServer::cluster_info)).await;
        let namesrvs = Vec::from_iter(all.into_iter().zip(views).filter_map(|(it, view)| Some((it, view.ok()?))));
        let mut groups = BTreeMap::<String, BrokerGroup>::new();
        for (name, group) in namesrvs.iter().flat_map(|(_, view)| &view.groups) {
            if cluster.is_none_or(|cluster| group.cluster == cluster) {
                groups.entry(name.clone()).or_insert_with(|| group.clone()).addresses.extend(group.addresses.clone());
            }
        }
        if namesrvs.is_empty() {
            Err(MastersError::NoNamesrv)
        } else {
            Ok(Self { client: client.clone(), namesrvs, groups })
        }
    }

    pub async fn of_host(client: &Client, desired: &Desired) -> Result<Self, MastersError> {
        Self::open(client, &desired.namesrvs, Some(&desired.cluster)).await
    }

    pub async fn of_file(topology: &Topology, placement: &Placement) -> anyhow::Result<Self> {
        let client = super::acl::client(topology, placement, TIMEOUT)?;
        let namesrvs = namesrv_addresses(topology, placement, |host| host.address);
        Ok(Self::open(&client, &namesrvs, Some(topology.name.as_str())).await?)
    }

    /// Returns a group's members, the master first.
    pub fn members(&self, group: &str) -> Vec<Broker> {
        let addresses = self.groups.get(group).into_iter().flat_map(|it| it.addresses.values());
        addresses.map(|it| Broker::new(&self.client, it, super::unread::TIMEOUT)).collect()
    }

    /// Returns the member that a group's consumers use.
    pub fn head(&self, group: &str) -> Option<Broker> {
        self.members(group).into_iter().next()
    }

    /// Returns that member of each other group.
    pub fn others(&self, own: &str) -> impl Iterator<Item = Broker> {
        self.groups.keys().filter(move |it| *it != own).filter_map(|it| self.head(it))
    }

    /// Returns a topic's route on each NameServer that answers and lists brokers.
    pub async fn routes(&self, topic: &str) -> BTreeMap<String, Route> {
        let mut routes = BTreeMap::new();
        for (namesrv, _) in self.namesrvs.iter().filter(|(_, view)| !view.groups.is_empty()) {
            if let Ok(route) = namesrv.route_info(topic).await {
                routes.insert(namesrv.address().to_owned(), as_clients_see(route.unwrap_or_default()));
            }
        }
        routes
    }

    /// Returns the users' topics on a broker.
    ///
    /// # Errors
    /// It does not answer.
    pub async fn table(&self, broker: &Broker) -> Result<Table, RemotingError> {
        let clusters: BTreeSet<&str> = self.groups.values().map(|it| it.cluster.as_str()).collect();
        let is_wanted =
            |topic: &str| clusters.iter().all(|it| is_of_users(topic, it, self.groups.keys().map(String::as_str)));
        let all = broker.topics().await?.into_iter().filter(|(topic, _)| is_wanted(topic));
        Ok(all.map(|(topic, config)| (topic, config.queues())).collect())
    }

    /// Returns whether clients send to a group. Every broker has a topic of its group's name, unless that is switched off.
    pub async fn takes_sends(&self, group: &str) -> bool {
        let routes = self.routes(group).await;
        self.groups.get(group).is_some_and(|it| it.addresses.contains_key(&MASTER_ID))
            && routes.values().filter_map(|it| it.get(group)).all(|it| it.writable() > 0)
    }

    /// Keeps the topics that no group but these takes sends for. Returns false if no other group is known to take any.
    ///
    /// # Errors
    /// A master does not answer.
    pub async fn keep_sole(&self, topics: &mut Table, groups: &[&str]) -> Result<bool, RemotingError> {
        let mut has_others = false;
        for group in self.groups.keys().filter(|it| !groups.contains(&it.as_str())) {
            if !topics.is_empty()
                && self.takes_sends(group).await
                && let Some(master) = self.head(group)
            {
                let table = self.table(&master).await?;
                topics.retain(|topic, _| table.get(topic).is_none_or(|it| it.writable() == 0));
                has_others = true;
            }
        }
        Ok(has_others)
    }

    /// Names the topics in use that lose their last writable queue if these groups are fenced together. Where no other
    /// master serves, all topics do, and other rules say so.
    pub async fn sole_topics(&self, groups: &[&str]) -> Option<Cause> {
        self.groups.keys().find(|it| !groups.contains(&it.as_str()))?;
        let (mut found, names, end) = (BTreeSet::new(), groups.join(", "), Instant::now() + LOOK);
        for group in groups {
            let Some(master) = &self.head(group) else { continue };
            let sole = async {
                let mut topics = self.table(master).await?;
                topics.retain(|_, it| it.writable() > 0);
                self.keep_sole(&mut topics, groups).await.map(|has_others| has_others.then_some(topics))
            };
            let Ok(Ok(topics)) = timeout_at(end, sole).await else {
                return Some(SOLE_MASTER_UNKNOWN.with(&[("broker", &names)]));
            };
            let check = |topic: String| async move {
                let is_old = |at| clock::now().since(at) > IDLE;
                let is_idle =
                    Instant::now() < end && master.last_send(&topic).await.is_ok_and(|at| at.is_none_or(is_old));
                (!is_idle).then_some(topic)
            };
            let checks = stream::iter(topics.unwrap_or_default().into_keys()).map(check);
            found.extend(checks.buffer_unordered(AT_ONCE).collect::<Vec<_>>().await.into_iter().flatten());
        }
        about(SOLE_MASTER, &names, &found)
    }
}

fn as_clients_see(TopicRoute { groups, queues }: TopicRoute) -> Route {
    let has_master =
        |name: &str| groups.iter().any(|it| it.broker_name == name && it.addresses.contains_key(&MASTER_ID));
    let seen = queues.into_iter().map(|it| {
        let write = if has_master(&it.broker_name) { it.write_queue_nums } else { 0 };
        (it.broker_name, Queues { read: it.read_queue_nums, write, perm: it.perm.0 })
    });
    seen.collect()
}
