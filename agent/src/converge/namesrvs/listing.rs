//! Keeps a new NameServer out of the list for clients until it has what the others have: every master, and the queues of
//! ordered topics. Brokers take up to two minutes to notice a new NameServer. Nothing in RocketMQ copies ordered topics,
//! so this task does. It asks nothing while all NameServers are known to be complete.

use crate::{
    converge::{Goal, TIMEOUT},
    rocketmq::{
        acl,
        remoting::{Client, NameServer, RemotingError},
    },
    tasks::{Next, Task},
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::conf::address_list, health::listing::Listing, placement::MASTER_ID, rocketmq::tables::missing,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};
use tokio::sync::watch;
use tracing::{debug, info};

const EVERY: Duration = Duration::from_secs(2);

pub struct NamesrvList {
    goals: watch::Receiver<Arc<Goal>>,
    /// In the form of `namesrvAddr`.
    listed: watch::Sender<Arc<str>>,
    listing: Listing,
    client: Client,
}

impl NamesrvList {
    pub fn new(goals: watch::Receiver<Arc<Goal>>, listed: watch::Sender<Arc<str>>) -> Self {
        let listing = Listing::new(&goals.borrow().desired.namesrvs);
        Self { goals, listed, listing, client: Client::new(TIMEOUT) }
    }
}

impl Task for NamesrvList {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let goal = Arc::clone(&self.goals.borrow_and_update());
        let (all, listing) = (&goal.desired.namesrvs, &mut self.listing);
        listing.follow(all);
        if !listing.is_settled() {
            look(&self.client, &goal, listing).await;
        }
        let shown = all.iter().zip(&goal.public_namesrvs).filter(|(address, _)| listing.has(address));
        self.listed.send_replace(address_list(&shown.map(|(_, public)| *public).collect::<Vec<_>>()).into());
        Ok(if listing.is_settled() { Next::Event } else { Next::Within(EVERY) })
    }

    async fn event(&mut self) -> Option<()> {
        self.goals.changed().await.ok()
    }
}

/// What one NameServer has.
struct NamesrvState {
    address: SocketAddr,
    /// The groups of this cluster that have a master; in a cluster of NameServers alone, those of any cluster.
    masters: BTreeSet<String>,
    order_topics: Option<BTreeMap<String, String>>,
}

async fn ask(client: &Client, goal: &Goal, address: SocketAddr) -> Result<NamesrvState, RemotingError> {
    let (namesrv, brokers) = (NameServer::new(client, address.to_string(), TIMEOUT), &goal.desired.brokers);
    let mut groups = namesrv.cluster_info().await?.groups;
    let is_ours = |name: &str| brokers.is_empty() || brokers.iter().any(|(group, _)| group.as_str() == name);
    groups.retain(|name, group| is_ours(name) && group.addresses.contains_key(&MASTER_ID));
    Ok(NamesrvState { address, masters: groups.into_keys().collect(), order_topics: namesrv.order_topics().await? })
}

async fn look(client: &Client, goal: &Goal, listing: &mut Listing) {
    acl::renew(client, &goal.desired);
    let asked = join_all(goal.desired.namesrvs.iter().map(|address| ask(client, goal, *address))).await;
    let all: Vec<NamesrvState> = asked.into_iter().flatten().collect();
    for seen in &all {
        let others: Vec<&NamesrvState> =
            all.iter().filter(|it| it.address != seen.address && listing.has(&it.address)).collect();
        // Silence of the others says nothing about what this one lacks.
        if others.is_empty() && goal.desired.namesrvs.len() > 1 {
            continue;
        }
        let mut is_complete = others.iter().all(|other| other.masters.is_subset(&seen.masters));
        // On any other NameServer, a missing topic may have been deleted on purpose.
        let is_new = !listing.has(&seen.address) || seen.order_topics.is_none();
        if let Some(topics) = others.iter().find_map(|other| other.order_topics.as_ref())
            && is_new
            && goal.owns_namesrvs
        {
            let copied = copy(client, topics, seen).await;
            is_complete &= copied.inspect_err(|error| debug!("ordered topics are copied later: {error}")).is_ok();
        }
        listing.see(seen.address, is_complete);
    }
}

async fn copy(client: &Client, topics: &BTreeMap<String, String>, to: &NamesrvState) -> Result<(), RemotingError> {
    let namesrv = NameServer::new(client, to.address.to_string(), TIMEOUT);
    for (topic, queues) in &missing(topics, &to.order_topics.clone().unwrap_or_default()) {
        namesrv.set_order_topic(topic, queues).await?;
        info!("NameServer {}: created the ordered topic {topic:?}, as on the other NameServers", to.address);
    }
    Ok(())
}
