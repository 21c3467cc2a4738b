//! Unregisters the brokers of a lost host from the NameServers, so that clients stop sending to them after seconds
//! instead of two minutes. In every round of the probe it opens one connection to each other host. It sends
//! UNREGISTER_BROKER once per silence. The rules are in `rocketmq_agent_domain::health::lost_host`.

use crate::{
    converge::online::Goal,
    peers::reach::{self, PortState, Reached, Target, dial},
    rocketmq::{
        acl,
        remoting::{Client, ClusterInfo, NameServer},
    },
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::Desired,
    health::lost_host::{LOST_AFTER, Word, is_lost, may_go},
    language::Text,
    placement::MASTER_ID,
    vocabulary::HostName,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;
use tracing::{info, warn};

/// The time limit for an answer of a NameServer.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Starts the task. Every round of the probe wakes it.
pub fn spawn(goals: watch::Receiver<Arc<Goal>>, rounds: watch::Receiver<()>) {
    let task = Task { client: Client::new(TIMEOUT), silent: BTreeMap::new() };
    tokio::spawn(task.run(goals, rounds));
}

/// A host that does not answer.
struct Silence {
    since: Instant,
    /// Its brokers are already unregistered.
    over: bool,
}

struct Task {
    client: Client,
    silent: BTreeMap<HostName, Silence>,
}

impl Task {
    async fn run(mut self, goals: watch::Receiver<Arc<Goal>>, mut rounds: watch::Receiver<()>) {
        while rounds.changed().await.is_ok() {
            let goal = Arc::clone(&goals.borrow());
            self.listen(&goal).await;
            let due = |silence: &Silence| !silence.over && silence.since.elapsed() >= LOST_AFTER;
            let due: Vec<HostName> =
                self.silent.iter().filter(|(_, it)| due(it)).map(|(host, _)| host.clone()).collect();
            for host in due {
                if self.is_lost(&host, &goal).await {
                    self.forget(&host, &goal.desired).await;
                }
            }
        }
    }

    /// Opens one connection to every other host, and records which hosts are silent.
    async fn listen(&mut self, goal: &Goal) {
        let others = goal.agents.iter().filter(|(host, _)| *host != goal.desired.host);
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
        acl::renew(&self.client, desired.acl.as_ref(), &desired.over_tls);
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
async fn ask(agent: SocketAddr, host: &HostName) -> Word {
    match reach::ask(agent, host.as_str()).await {
        Ok(reached) if !reached.is_empty() => match reached.iter().all(is_silent) {
            true => Word::Silent,
            false => Word::Alive,
        },
        _ => Word::Unknown,
    }
}
