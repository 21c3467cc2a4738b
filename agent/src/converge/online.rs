//! Changes the configuration of running brokers, beside the loop: fences, how many members a sync master waits for and
//! whether it waits for its disk, and keys that need no restart. It sends UPDATE_BROKER_CONFIG and reads the result back.
//! A broker that can write its file rewrites it then, and the loop restores it.

mod fence;
mod replicas;
#[cfg(test)]
mod tests;
mod writer;

pub use fence::Permissions;

use self::{
    fence::Gate,
    replicas::Replicas,
    writer::{Config, Refused, Writer},
};
use super::{
    fences::{self, Holds, Running},
    registration::{Introductions, introduce, is_missed},
};
use crate::{
    peers::Peers,
    probe::{Changed, Service, Services},
    rocketmq::{
        acl,
        remoting::{Broker, Client},
    },
    sync::RemoteReports,
};
use rocketmq_agent_domain::{
    cluster_file::choices::SyncPolicy,
    desired::{Desired, ExpectedBroker, Instance},
    health::{
        cut_off::is_lowered,
        facts::{BrokerFacts, ServiceFacts},
        fence::Process,
        report::HostReport,
        sync_policy::may_be_cut_off,
    },
    rocketmq::online::{Due, Live, due},
    rollout::Turns,
    vocabulary::{Fact, HostName, InstanceName},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;
use tracing::warn;

/// The time limit for an answer of a broker.
const TIMEOUT: Duration = Duration::from_secs(3);

/// What running brokers should have, and who else is in the cluster.
#[derive(Debug)]
pub struct Goal {
    /// This host's part of the desired state.
    pub desired: Desired,
    /// The agents of all hosts.
    pub agents: Vec<(HostName, SocketAddr)>,
    /// The hosts that take part in config sync; empty without it. A master may go on without its slave only while this
    /// host hears from most of them.
    pub config_hosts: BTreeSet<HostName>,
    /// The NameServers of `desired`, at the addresses that clients use.
    pub public_namesrvs: Vec<SocketAddr>,
    /// The agents of this cluster run the NameServers.
    pub owns_namesrvs: bool,
    /// Nothing may be changed on this host yet.
    pub waits: bool,
}

/// Starts the task, and returns the fences of the brokers that answer. Every round of the probe wakes it. `reports` asks
/// the other agents if they can prove their identity.
pub fn spawn(
    goals: watch::Receiver<Arc<Goal>>,
    (services, rounds, changed): (watch::Receiver<Services>, watch::Receiver<()>, Changed),
    turns: watch::Receiver<Turns>,
    reports: Option<Arc<RemoteReports>>,
    permissions: Permissions,
) -> watch::Receiver<Running> {
    let task = Task::new(&goals.borrow(), turns, reports, changed, permissions);
    let fenced = task.fenced.subscribe();
    tokio::spawn(task.run(goals, services, rounds));
    fenced
}

/// What the task remembers about one process.
#[derive(Debug, Default)]
struct Known {
    pid: u32,
    gate: Gate,
    replicas: Replicas,
    /// The wanted keys when the broker last ran with all of them.
    taken: Option<Live>,
    introductions: Introductions,
    refused: Refused,
}

/// What one round of the probe found of a broker that tells its configuration.
struct Look<'l> {
    /// The time, by a clock that never goes back.
    now: Duration,
    desired: &'l Desired,
    holds: &'l Holds,
    instance: &'l Instance,
    pid: u32,
    expected: &'l ExpectedBroker,
    facts: &'l BrokerFacts,
    config: &'l Config,
    /// The answers of the other agents, if they matter.
    hosts: &'l BTreeMap<HostName, Fact<HostReport>>,
    /// This host hears no majority of three or more config hosts.
    is_in_minority: bool,
}

impl Look<'_> {
    fn name(&self) -> &InstanceName {
        &self.instance.launch.instance
    }

    /// A broker of another release waits for its restart. It may only seem to accept this release's keys.
    fn is_of_release(&self) -> bool {
        let release = format!("V{}", self.instance.version.to_string().replace('.', "_"));
        self.facts.runtime.known().is_some_and(|runtime| runtime.version.starts_with(&release))
    }
}

struct Task {
    peers: Peers,
    client: Client,
    began: Instant,
    known: BTreeMap<InstanceName, Known>,
    changed: Changed,
    turns: watch::Receiver<Turns>,
    permissions: Permissions,
    fenced: watch::Sender<Running>,
}

impl Task {
    fn new(
        goal: &Goal,
        turns: watch::Receiver<Turns>,
        reports: Option<Arc<RemoteReports>>,
        changed: Changed,
        permissions: Permissions,
    ) -> Self {
        let inherited = turns.borrow().inherited.as_ref().and_then(|name| goal.desired.instance(name));
        if let Some(Err(error)) = inherited.map(|instance| fences::claim(&instance.launch)) {
            warn!("cannot take over the fence of a restart: {:#}", anyhow::Error::from(error));
        }
        let peers = Peers::new(goal.desired.host.clone(), goal.agents.clone()).trusted(reports);
        let (client, began, fenced) = (Client::new(TIMEOUT), Instant::now(), watch::Sender::default());
        Self { peers, client, began, known: BTreeMap::new(), changed, turns, permissions, fenced }
    }

    async fn run(
        mut self,
        mut goals: watch::Receiver<Arc<Goal>>,
        services: watch::Receiver<Services>,
        mut rounds: watch::Receiver<()>,
    ) {
        while rounds.changed().await.is_ok() {
            if goals.has_changed().unwrap_or(false) {
                self.peers.set(goals.borrow().agents.clone());
            }
            let goal = Arc::clone(&goals.borrow_and_update());
            let services = services.borrow().clone();
            self.known.retain(|name, known| services.get(name).is_some_and(|service| service.pid == known.pid));
            if !goal.waits {
                self.look(&goal, &services).await;
            }
        }
    }

    async fn look(&mut self, goal: &Goal, services: &Services) {
        let desired = &goal.desired;
        acl::renew(&self.client, desired.acl.as_ref(), &desired.over_tls);
        let brokers = desired.instances.iter().filter_map(|instance| {
            let Service { pid, facts: ServiceFacts::Broker(facts), .. } = services.get(&instance.launch.instance)?
            else {
                return None;
            };
            Some((instance, instance.broker.as_ref()?, *pid, &**facts))
        });
        let brokers: Vec<(&Instance, &ExpectedBroker, u32, &BrokerFacts)> = brokers.collect();
        let asks = brokers.iter().any(|(_, expected, _, facts)| needs_hosts(goal, expected, facts));
        let hosts = if asks { self.peers.others().await } else { BTreeMap::new() };
        let is_in_minority = asks && may_be_cut_off(&desired.host, &goal.config_hosts, &hosts);
        for (instance, expected, pid, facts) in brokers {
            let name = &instance.launch.instance;
            let known = self.known.entry(name.clone()).or_insert_with(|| Known { pid, ..Known::default() });
            let (now, holds) = (self.began.elapsed(), &self.turns.borrow().holds.clone());
            let Fact::Known(config) = &facts.config else {
                known.replicas.forget();
                known.gate.starts_with(|| fences::for_file(desired, instance, holds, Process::default()));
                continue;
            };
            let hosts = &hosts;
            let look = Look { now, desired, holds, instance, pid, expected, facts, config, hosts, is_in_minority };
            let broker = Broker::new(&self.client, instance.address.to_string(), TIMEOUT);
            let mut writer = Writer { broker, name, changed: &self.changed, refused: &mut known.refused };
            if let Some(fenced) = known.gate.judge(&look) {
                // The report names a fence before the broker shows it.
                self.fenced.send_if_modified(|all| all.insert(name.clone(), fenced.clone()) != Some(fenced));
                known.gate.apply(&look, &self.permissions, &mut writer).await;
            }
            known.replicas.converge(&look, &mut writer).await;
            take_keys(&look, &mut known.taken, &mut writer).await;
            if look.is_of_release() && known.introductions.is_due(is_missed(expected, facts), Instant::now()) {
                introduce(&writer.broker, name, &self.permissions).await;
            }
        }
    }
}

/// Returns whether the answers of the other agents matter for a broker: whether one will bring a slave back, and whether
/// this host still hears a majority.
fn needs_hosts(goal: &Goal, expected: &ExpectedBroker, facts: &BrokerFacts) -> bool {
    let does_without = is_lowered(expected, facts) || expected.partners.iter().any(|partner| partner.is_drained);
    expected.replicas == Some(SyncPolicy::Available)
        && (facts.lacks_connection() || does_without && goal.config_hosts.len() > 2)
}

/// Sets the keys of the cluster file that need no restart. `taken` holds them as of the last time that it had them all.
async fn take_keys(look: &Look<'_>, taken: &mut Option<Live>, writer: &mut Writer<'_>) {
    if taken.as_ref() == Some(&look.expected.live) {
        return;
    }
    // The probe keeps only the keys of the file that it asked for, and that may be the file before this one.
    let Some(mut config) = writer.read().await else { return };
    match due(&look.expected.live, &config, taken.as_ref()) {
        Due::Nothing => *taken = Some(look.expected.live.clone()),
        Due::Set(keys) if look.is_of_release() => {
            writer.set(&mut config, keys.iter()).await;
        }
        Due::Set(_) | Due::Drifted => {}
    }
}
