//! Changes the configuration of running brokers, beside the loop: keys that need no restart, and how many members a
//! sync master waits for. It sends UPDATE_BROKER_CONFIG and reads the result back. A broker that can write its file
//! rewrites it then, and the loop restores it.
//!
//! Nothing is kept on disk: what to change follows from what the broker says it runs with. The rules are in
//! `rocketmq_agent_domain::{online, sync_policy}`.

use super::{
    disk_gate, drained,
    probe::{Changed, Service, Services},
    registration::{Introductions, introduce, is_missed},
};
use crate::{
    peers::Peers,
    rocketmq::{
        acl,
        remoting::{Broker, Client, OnlineConfig, OnlineKey, RemotingError},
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
        facts::{BrokerFacts, MemberFacts, ServiceFacts},
        sync_policy::{Slave, Track, may_be_cut_off, slave_of},
    },
    rocketmq::online::{Due, FENCED, IN_SYNC_REPLICAS, Live, due},
    vocabulary::{Fact, HostName, InstanceName},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;
use tracing::{info, warn};

/// The time limit for an answer of a broker.
const TIMEOUT: Duration = Duration::from_secs(3);
/// The pause before a change that a broker rejected is tried again. Each try makes the broker write its file.
const AGAIN: Duration = Duration::from_secs(30);
/// The pause before a change is tried again that did not reach the broker, or that it did not confirm.
const SOON: Duration = Duration::from_secs(3);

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
    slaves: Track,
    /// The wanted keys when the broker last ran with all of them.
    taken: Option<Live>,
    /// How many members it was last seen to wait for.
    waits_for: Option<u32>,
    introductions: Introductions,
    /// The controllers last counted other members as in sync, so sends wait for them.
    waits_for_members: bool,
    /// Since when it reaches neither a controller nor another member.
    cut_off: Option<Instant>,
    /// The change that it rejected, and when to try again.
    refused: Option<(OnlineConfig, Instant)>,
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
        // Whether an agent will bring a slave back matters only while the slave is away.
        let is_away = |(_, expected, _, facts): &(_, &ExpectedBroker, _, &BrokerFacts)| {
            expected.replicas == Some(SyncPolicy::Available) && facts.lacks_connection()
        };
        let hosts = if brokers.iter().any(is_away) { self.peers.others().await } else { BTreeMap::new() };
        let is_cut_off = may_be_cut_off(&desired.host, &goal.config_hosts, &hosts);
        for (instance, expected, pid, facts) in brokers {
            let name = &instance.launch.instance;
            let release = format!("V{}", instance.version.to_string().replace('.', "_"));
            let known = self.known.entry(name.clone()).or_insert_with(|| Known { pid, ..Known::default() });
            let Fact::Known(config) = &facts.config else {
                // An unknown state is no reason to change anything, now or later.
                known.slaves = Track::default();
                continue;
            };
            let mut change = OnlineConfig::default();
            let broker = Broker::new(&self.client, instance.address.to_string(), TIMEOUT);
            // A broker of another release waits for its restart. It may only seem to accept this release's keys.
            let is_of_release = facts.runtime.known().is_some_and(|runtime| runtime.version.starts_with(&release));
            match due(&expected.live, config, known.taken.as_ref()) {
                Due::Nothing => known.taken = Some(expected.live.clone()),
                Due::Set(keys) if is_of_release => change = keys,
                Due::Set(_) | Due::Drifted => {}
            }
            let before = says_so(config);
            // The next start drops messages that were stored behind a gap.
            let has_gap = facts.runtime.known().is_none_or(|runtime| runtime.gap.is_some());
            let is_fenced = is_due(instance, disk_gate::used(instance), || before)
                || before && has_gap
                || known.is_stuck(facts.members.as_ref())
                || mark::settles_until(instance).is_some();
            // Leave a value alone that somebody else has set.
            if before != is_fenced && (before || config.get(send_fence::KEY.name()).is_some_and(|value| value == "0")) {
                // Both values are valid.
                let _ = change.set(send_fence::KEY, if is_fenced { FENCED } else { "0" });
            }
            if is_of_release && known.introductions.is_due(is_missed(expected, facts), Instant::now()) {
                introduce(&broker, name).await;
            }
            let slaves = expected.partners.iter().zip(&facts.pairs).map(|(partner, pair)| {
                let host = hosts.get(&partner.host).and_then(Fact::known);
                match slave_of(facts, pair, name, host) {
                    _ if partner.is_drained => Slave::Leaves,
                    Slave::Away(_) if is_cut_off => Slave::Unknown,
                    slave => slave,
                }
            });
            let slaves: Vec<Slave> = slaves.collect();
            if let Some(count) = wait_for(self.began.elapsed(), known, expected, config, name, &slaves) {
                // 1 to 5 are valid values.
                let _ = change.set(OnlineKey::InSyncReplicas, &count.to_string());
            }
            if drained::is_noted(instance)
                && let Ok(now) = broker.config().await
                && let Some(permission) = drained::permission(desired, instance, &now)
            {
                // Both values are valid.
                let _ = change.set(OnlineKey::BrokerPermission, &permission);
            }
            if change.is_empty() {
                known.refused = None;
            } else if known
                .refused
                .as_ref()
                .is_none_or(|(refused, again)| *refused != change || *again <= Instant::now())
            {
                let done = set(&broker, name, &change, &self.changed).await;
                known.refused = done.err().map(|error| {
                    let keys = change.body().lines().collect::<Vec<_>>().join(", ");
                    let again = if matches!(error, RemotingError::NotApplied { .. }) { AGAIN } else { SOON };
                    warn!(instance = %name, "{name}: {keys} is not taken while it runs: {error}");
                    (change, Instant::now() + again)
                });
            }
        }
    }
}

/// Returns how many members a master should wait for; `None` if it already does.
fn wait_for(
    now: Duration,
    known: &mut Known,
    expected: &ExpectedBroker,
    config: &BTreeMap<String, String>,
    name: &InstanceName,
    slaves: &[Slave],
) -> Option<u32> {
    let policy = expected.replicas?;
    let (waits_for, in_sync) = (config.get(IN_SYNC_REPLICAS)?.parse().ok()?, expected.in_sync as u32);
    // Log what the broker reports, not what was set: a change may reach it although its answer is lost.
    match known.waits_for.replace(waits_for) {
        before if before != Some(waits_for) && waits_for < in_sync => {
            warn!(instance = %name, "{name}: sends wait for fewer members than the file says ({IN_SYNC_REPLICAS} = {waits_for})");
        }
        Some(before) if before < in_sync && waits_for == in_sync => {
            info!(instance = %name, "{name}: sends wait for its slaves again ({IN_SYNC_REPLICAS} = {waits_for})");
        }
        _ => {}
    }
    match policy {
        SyncPolicy::Strict => (waits_for < in_sync).then_some(in_sync),
        SyncPolicy::Available => known.slaves.look(now, slaves, in_sync, waits_for),
    }
}

/// Sets the keys that still differ. The probe may have read them before the last change.
async fn set(
    broker: &Broker,
    name: &InstanceName,
    change: &OnlineConfig,
    changed: &Changed,
) -> Result<(), RemotingError> {
    let before = broker.config().await?;
    let value_of = |key: OnlineKey| before.get(key.name()).map(String::as_str).unwrap_or_default();
    let mut due = OnlineConfig::default();
    for (key, value) in change.iter().filter(|(key, value)| value_of(*key) != *value) {
        // The pair comes from another `OnlineConfig`, so it is valid.
        let _ = due.set(key, value);
    }
    if due.is_empty() {
        return Ok(());
    }
    broker.update_config(&due).await?;
    changed.notify_one();
    for (key, value) in due.iter() {
        info!(instance = %name, "{name}: {key} = {value}, taken while it runs (was {})", value_of(key));
    }
    Ok(())
}
