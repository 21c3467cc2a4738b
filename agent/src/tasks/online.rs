//! Changes the configuration of running brokers, beside the loop: fences, how many members a sync master waits for and
//! whether it waits for its disk, and keys that need no restart. It sends UPDATE_BROKER_CONFIG and reads the result back.
//! A broker that can write its file rewrites it then, and the loop restores it.

mod replicas;
mod writer;

use self::{
    replicas::Replicas,
    writer::{Config, Refused, Writer},
};
use super::{
    disk_gate, drained,
    probe::{Changed, Service, Services},
    registration::{Introductions, introduce, is_missed},
};
use crate::{
    peers::Peers,
    rocketmq::{
        acl,
        remoting::{Broker, Client, OnlineKey},
    },
    store::mark,
    sync::RemoteReports,
};
use rocketmq_agent_domain::{
    cluster_file::choices::SyncPolicy,
    desired::{
        Desired, ExpectedBroker, Instance,
        send_fence::{self, is_due, says_so},
    },
    health::{
        durability::Running,
        facts::{BrokerFacts, MemberFacts, ServiceFacts},
        report::HostReport,
        sync_policy::may_be_cut_off,
    },
    rocketmq::online::{Due, FENCED, Live, due},
    vocabulary::{Fact, HostName, InstanceName},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// The time limit for an answer of a broker.
const TIMEOUT: Duration = Duration::from_secs(3);

/// How long a master of a group that elects it reaches nobody before it refuses messages.
const CUT_OFF: Duration = Duration::from_secs(10);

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

/// Starts the task. Every round of the probe wakes it. `reports` asks the other agents if they can prove their
/// identity.
pub fn spawn(
    goals: watch::Receiver<Arc<Goal>>,
    services: watch::Receiver<Services>,
    rounds: watch::Receiver<()>,
    reports: Option<Arc<RemoteReports>>,
    changed: Changed,
) {
    let (host, agents) = (goals.borrow().desired.host.clone(), goals.borrow().agents.clone());
    let task = Task {
        peers: Peers::new(host, agents).trusted(reports),
        client: Client::new(TIMEOUT),
        began: Instant::now(),
        known: BTreeMap::new(),
        changed,
    };
    tokio::spawn(task.run(goals, services, rounds));
}

/// What the task remembers about one process.
#[derive(Debug, Default)]
struct Known {
    pid: u32,
    replicas: Replicas,
    /// The wanted keys when the broker last ran with all of them.
    taken: Option<Live>,
    introductions: Introductions,
    /// The controllers last counted other members as in sync, so sends wait for them.
    waits_for_members: bool,
    /// Since when it reaches neither a controller nor another member.
    cut_off: Option<Instant>,
    refused: Refused,
}

impl Known {
    /// Returns whether sends to this broker cannot succeed, because it is cut off from members that they wait for.
    /// Clients should learn that at once, and not after 3 s for each send.
    fn is_stuck(&mut self, members: Option<&MemberFacts>) -> bool {
        let Some(members) = members else { return false };
        if let Some(Fact::Known(sync)) = &members.sync {
            self.waits_for_members = sync.in_sync.len() > 1;
        }
        if !members.reaches_nobody() {
            self.cut_off = None;
            return false;
        }
        self.cut_off.get_or_insert_with(Instant::now).elapsed() >= CUT_OFF && self.waits_for_members
    }
}

/// What one round of the probe found of a broker that tells its configuration.
struct Look<'l> {
    /// The time, by a clock that never goes back.
    now: Duration,
    instance: &'l Instance,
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
}

impl Task {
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
                drained::note_all(&goal.desired);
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
            let Fact::Known(config) = &facts.config else {
                known.replicas.forget();
                continue;
            };
            let now = self.began.elapsed();
            let look = Look { now, instance, expected, facts, config, hosts: &hosts, is_in_minority };
            let is_stuck = known.is_stuck(facts.members.as_ref());
            let broker = Broker::new(&self.client, instance.address.to_string(), TIMEOUT);
            let mut writer = Writer { broker, name, changed: &self.changed, refused: &mut known.refused };
            fence(desired, &look, is_stuck, &mut writer).await;
            known.replicas.converge(&look, &mut writer).await;
            take_keys(&look, &mut known.taken, &mut writer).await;
            if look.is_of_release() && known.introductions.is_due(is_missed(expected, facts), Instant::now()) {
                introduce(&writer.broker, name).await;
            }
        }
    }
}

/// Returns whether the answers of the other agents matter for a broker: whether one will bring a slave back, and whether
/// this host still hears a majority.
fn needs_hosts(goal: &Goal, expected: &ExpectedBroker, facts: &BrokerFacts) -> bool {
    let is_lowered =
        facts.config.known().and_then(Running::of).is_some_and(|it| it.waits_for < expected.in_sync as u32);
    let does_without = is_lowered || expected.partners.iter().any(|partner| partner.is_drained);
    expected.replicas == Some(SyncPolicy::Available)
        && (facts.lacks_connection() || does_without && goal.config_hosts.len() > 2)
}

/// Sets the keys of the cluster file that need no restart. `taken` holds them as of the last time that it had them all.
async fn take_keys(look: &Look<'_>, taken: &mut Option<Live>, writer: &mut Writer<'_>) {
    match due(&look.expected.live, look.config, taken.as_ref()) {
        Due::Nothing => *taken = Some(look.expected.live.clone()),
        Due::Set(keys) if look.is_of_release() => {
            if let Some(mut config) = writer.read().await {
                writer.set(&mut config, keys.iter()).await;
            }
        }
        Due::Set(_) | Due::Drifted => {}
    }
}

async fn fence(desired: &Desired, look: &Look<'_>, is_stuck: bool, writer: &mut Writer<'_>) {
    let (instance, before) = (look.instance, says_so(look.config));
    // The next start drops messages that were stored behind a gap.
    let has_gap = look.facts.runtime.known().is_none_or(|runtime| runtime.gap.is_some());
    let is_fenced = is_due(instance, disk_gate::used(instance), || before)
        || before && has_gap
        || is_stuck
        || mark::settles_until(instance).is_some();
    // Leave a value alone that somebody else has set.
    let differs =
        before != is_fenced && (before || look.config.get(send_fence::KEY.name()).is_some_and(|it| it == "0"));
    if (differs || drained::is_noted(instance))
        && let Some(mut config) = writer.read().await
    {
        let permission = drained::is_noted(instance).then(|| drained::permission(desired, instance, &config)).flatten();
        let permission = permission.as_deref().map(|value| (OnlineKey::BrokerPermission, value));
        let refusal = differs.then_some((send_fence::KEY, if is_fenced { FENCED } else { "0" }));
        writer.set(&mut config, refusal.into_iter().chain(permission)).await;
    }
}
