//! Unregisters the brokers of a lost host from the NameServers, so that clients stop sending to them after seconds
//! instead of two minutes. In every round of the probe it opens one connection to each other host, unless a broker
//! there has just answered. It sends UNREGISTER_BROKER once per silence. The rules are in `rocketmq_agent_domain::health::lost_host`.

use crate::{
    cluster::peers::reach::{self, PortState, Reached, Target, dial},
    converge::{Goal, Inputs, TIMEOUT},
    probe::Services,
    rocketmq::remoting::{Client, ClusterInfo, NameServer},
    tasks::{Next, Task},
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::Desired,
    health::{
        facts::ServiceFacts,
        lost_host::{LOST_AFTER, Testimony, is_lost, may_go},
    },
    language::Text,
    placement::MASTER_ID,
    vocabulary::HostName,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Instant,
};
use tracing::{info, warn};

impl Task for LostHosts {
    const FIRST: Next = Next::Event;

    async fn pass(&mut self) -> anyhow::Result<Next> {
        let goal = self.inputs.goal(&self.client);
        if goal.waits {
            return Ok(Next::Dormant);
        }
        let heard = heard(&goal.desired, &self.inputs.services.borrow());
        self.listen(&goal, &heard).await;
        let due = self.silent.iter().filter(|(_, it)| !it.over && it.since.elapsed() >= LOST_AFTER);
        for host in due.map(|(host, _)| host.clone()).collect::<Vec<_>>() {
            if self.is_lost(&host, &goal).await {
                self.forget(&host, &goal.desired).await;
            }
        }
        Ok(Next::Event)
    }

    async fn event(&mut self) -> Option<()> {
        self.inputs.round().await
    }
}

/// Returns this host, and those on which a broker has answered the probe.
fn heard(desired: &Desired, services: &Services) -> BTreeSet<HostName> {
    let mut hosts = BTreeSet::from([desired.host.clone()]);
    for launch in desired.instances.iter().map(|it| &it.launch) {
        if let Some(ServiceFacts::Broker(facts)) = services.get(&launch.instance).map(|it| &it.facts) {
            let pairs = launch.partners.iter().zip(&facts.pairs);
            hosts.extend(pairs.filter(|(_, pair)| pair.partner.known().is_some()).map(|(host, _)| host.clone()));
        }
    }
    hosts
}

/// A host that does not answer.
struct Silence {
    since: Instant,
    /// Its brokers are already unregistered.
    over: bool,
}

pub(in crate::converge) struct LostHosts {
    inputs: Inputs,
    client: Client,
    silent: BTreeMap<HostName, Silence>,
}

impl LostHosts {
    pub fn new(inputs: Inputs) -> Self {
        Self { inputs, client: Client::new(TIMEOUT), silent: BTreeMap::new() }
    }

    /// Opens one connection to every host that was not heard, and records which hosts are silent.
    async fn listen(&mut self, goal: &Goal, heard: &BTreeSet<HostName>) {
        let others = goal.agents.iter().filter(|(host, _)| !heard.contains(host));
        let knocked = dial(&others.map(|(host, address)| target(host, *address)).collect::<Vec<_>>()).await;
        let silent: BTreeSet<&str> = knocked.iter().filter(|it| is_silent(it)).map(|it| it.host.as_str()).collect();
        self.silent.retain(|host, _| silent.contains(host.as_str()));
        for (host, _) in goal.agents.iter().filter(|(host, _)| silent.contains(host.as_str())) {
            self.silent.entry(host.clone()).or_insert(Silence { since: Instant::now(), over: false });
        }
    }

    /// Returns whether the host's brokers are silent too, as seen from here and from the other hosts.
    async fn is_lost(&self, host: &HostName, goal: &Goal) -> bool {
        let brokers = goal.desired.brokers.iter().filter(|(_, broker)| broker.host == *host);
        let ports: Vec<Target> = brokers.map(|(_, broker)| target(host, broker.address)).collect();
        if ports.is_empty() || !dial(&ports).await.iter().all(is_silent) {
            return false;
        }
        let others = goal.agents.iter().filter(|(other, _)| *other != goal.desired.host && other != host);
        let words = join_all(others.map(|(_, address)| ask(*address, host))).await;
        let Some(silence) = self.silent.get(host) else { return false };
        is_lost(silence.since.elapsed(), &words)
    }

    async fn forget(&mut self, host: &HostName, desired: &Desired) {
        let host_of = |address: &str| {
            let mut brokers = desired.brokers.iter().map(|(_, broker)| broker);
            brokers.find(|broker| broker.client_address.to_string() == address).map(|broker| &broker.host)
        };
        let answers = |address: &&str| host_of(address).is_none_or(|host| !self.silent.contains_key(host));
        let groups: BTreeSet<_> = desired.brokers.iter().map(|(group, _)| group).collect();
        for namesrv in &desired.namesrvs {
            let server = NameServer::new(&self.client, namesrv.to_string(), TIMEOUT);
            // Skip a NameServer that does not answer. On a lost host its entries soon expire.
            let Ok(view) = server.cluster_info().await else { continue };
            let masters = view.groups.keys().filter_map(|group| view.address(group, MASTER_ID));
            if !may_go(masters.filter(answers).count(), groups.len()) {
                warn!("{host} does not answer, and nor do most masters: this host may be cut off itself");
                break;
            }
            for (group, id, address) in registered(&view).filter(|(.., address)| host_of(address) == Some(host)) {
                match server.unregister_broker(&desired.cluster, group, id, address).await {
                    Ok(()) => info!("{host} is lost: {group} at {address} was taken out of the NameServer {namesrv}"),
                    Err(error) => warn!("{group} at {address} stays in {namesrv}: {:#}", anyhow::Error::from(error)),
                }
            }
        }
        if let Some(silence) = self.silent.get_mut(host) {
            silence.over = true;
        }
    }
}

/// Returns every broker registered with a NameServer.
fn registered(view: &ClusterInfo) -> impl Iterator<Item = (&str, u64, &str)> {
    view.groups.iter().flat_map(|(name, group)| {
        group.addresses.iter().map(move |(id, address)| (name.as_str(), *id, address.as_str()))
    })
}

fn target(host: &HostName, address: SocketAddr) -> Target {
    Target { host: host.to_string(), address, what: Text::default() }
}

fn is_silent(reached: &Reached) -> bool {
    reached.outcome == PortState::Silent
}

/// Asks another agent whether it reaches that host.
async fn ask(agent: SocketAddr, host: &HostName) -> Testimony {
    match reach::ask(agent, host.as_str()).await {
        Ok(reached) if !reached.is_empty() => match reached.iter().all(is_silent) {
            true => Testimony::Silent,
            false => Testimony::Alive,
        },
        _ => Testimony::Unknown,
    }
}
