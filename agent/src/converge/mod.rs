//! The only room of the daemon that writes to running JVMs (`tests/layering.rs`). It brings them to the desired state from
//! the facts of the probe. Each process has a task of its own, which ends with it. Slow work runs beside the writes of
//! its configuration, so that a silent host cannot delay a fence.

mod acks;
pub mod agreement;
mod broker;
mod census;
pub mod election;
pub mod fences;
mod lease;
pub mod metadata;
mod namesrvs;
mod numbering;
mod queues;
mod registration;
mod resend;
mod reserve;
pub mod resets;
mod retention;
mod rewind;
mod timers;
mod wake_up;

use crate::{
    host::accounts::Account,
    peers::Peers,
    probe::{Changed, Pids, Services},
    rocketmq::{
        acl,
        remoting::{Broker, Client},
    },
    sync::{AddressBook, Cuts},
};
use rocketmq_agent_domain::{
    desired::{Desired, Instance},
    health::{
        acks::Acks,
        facts::{BrokerFacts, ServiceFacts},
        report::{HostReport, InstanceReport},
    },
    rollout::Turns,
    vocabulary::{HostName, InstanceName},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};
use tokio::{sync::watch, task::JoinHandle};

/// The time limit for an answer of a broker or NameServer.
const TIMEOUT: Duration = Duration::from_secs(3);

/// What running JVMs should have, and who else is in the cluster.
#[derive(Debug, Clone)]
pub struct Goal {
    /// This host's part of the desired state.
    pub desired: Arc<Desired>,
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

/// What the converger works from.
#[derive(Clone)]
pub struct Inputs {
    pub goal: watch::Receiver<Arc<Goal>>,
    pub services: watch::Receiver<Services>,
    /// Changes with every round of the probe.
    pub rounds: watch::Receiver<()>,
    pub changed: Changed,
    pub report: watch::Receiver<Option<Arc<HostReport>>>,
    pub turns: watch::Receiver<Turns>,
    /// The other agents, as far as they prove their identity.
    pub peers: Arc<Peers>,
    pub account: Option<Account>,
    pub cuts: Arc<Cuts>,
    /// The way to the other hosts' logs.
    pub book: Option<Arc<AddressBook>>,
}

impl Inputs {
    /// Returns the goal, and makes a client talk as it says.
    fn goal(&self, client: &Client) -> Arc<Goal> {
        let goal = Arc::clone(&self.goal.borrow());
        acl::renew(client, &goal.desired);
        goal
    }

    /// Waits for the next round of the probe in which something may be changed. `None` if the agent ends.
    async fn round(&mut self, client: &Client) -> Option<Arc<Goal>> {
        loop {
            self.rounds.changed().await.ok()?;
            if !self.goal.borrow().waits {
                return Some(self.goal(client));
            }
        }
    }
}

/// One process of this host.
#[derive(Clone)]
struct Jvm {
    name: InstanceName,
    pid: u32,
    inputs: Inputs,
    client: Client,
}

impl Jvm {
    async fn round(&mut self) -> Option<Arc<Goal>> {
        self.inputs.round(&self.client).await
    }

    /// Reads from what the probe found, if this process is a broker.
    fn fact<T>(&self, read: impl FnOnce(&BrokerFacts) -> Option<T>) -> Option<T> {
        match &self.inputs.services.borrow().get(&self.name).filter(|service| service.pid == self.pid)?.facts {
            ServiceFacts::Broker(facts) => read(facts),
            _ => None,
        }
    }

    /// Reads from the loop's last report of this process.
    fn report<T>(&self, read: impl FnOnce(&InstanceReport) -> T) -> Option<T> {
        self.inputs
            .report
            .borrow()
            .iter()
            .flat_map(|host| &host.instances)
            .find(|it| it.pid == Some(self.pid))
            .map(read)
    }

    /// Returns what the probe found, if this process is a broker.
    fn facts(&self) -> Option<Box<BrokerFacts>> {
        match &self.inputs.services.borrow().get(&self.name).filter(|service| service.pid == self.pid)?.facts {
            ServiceFacts::Broker(facts) => Some(facts.clone()),
            _ => None,
        }
    }

    /// Returns whether the loop's last report of this process passes a test.
    fn is_reported(&self, test: impl Fn(&InstanceReport) -> bool) -> bool {
        let report = self.inputs.report.borrow();
        report.iter().flat_map(|host| &host.instances).any(|it| it.pid == Some(self.pid) && test(it))
    }

    fn broker(&self, instance: &Instance, timeout: Duration) -> Broker {
        Broker::new(&self.client, instance.address.to_string(), timeout)
    }

    async fn converge(mut self, fenced: watch::Sender<fences::Running>) {
        let has_pid = |host: &Arc<HostReport>| host.instances.iter().any(|it| it.pid == Some(self.pid));
        // Without a report the agent ends, and so do all tasks below.
        let _ = self.inputs.report.wait_for(|report| report.iter().any(has_pid)).await;
        let is_foreign = self.is_reported(|it| it.foreign);
        if self.name == InstanceName::namesrv() && !is_foreign {
            return namesrvs::acting::run(self).await;
        }
        // Long tables must not hold up the connection that sets fences.
        let beside = || Self { client: Client::new(TIMEOUT), ..self.clone() };
        let (told, news) = watch::channel(lease::News::default());
        let (counted, acks) = watch::channel(Acks::default());
        if is_foreign {
            return broker::run(self, fenced, news, acks).await;
        }
        tokio::join!(
            broker::run(self.clone(), fenced, news, acks),
            acks::run(beside(), counted),
            timers::run(beside()),
            lease::run(beside(), told),
            election::off_bad_disk(beside()),
            election::watch_heirs(beside()),
            election::end_deadlock(self.clone()),
            rewind::run(beside()),
            census::run(beside()),
            queues::run(beside()),
            retention::run(self.clone()),
            metadata::run(beside()),
            metadata::heirs::run(beside()),
            metadata::offsets::run(beside()),
            metadata::outdated_topics::run(beside()),
            reserve::for_log(self.clone()),
            reserve::for_queues(self.clone())
        );
    }
}

/// Starts the converger, and returns the fences of the brokers that answer. `nsaddr` gets the NameServers that clients
/// may use.
pub fn spawn(
    inputs: Inputs,
    mut pids: watch::Receiver<Pids>,
    nsaddr: watch::Sender<Arc<str>>,
) -> watch::Receiver<fences::Running> {
    fences::inherit(&inputs.goal.borrow().desired, &inputs.turns.borrow());
    tokio::spawn(metadata::former_masters::run(inputs.clone()));
    tokio::spawn(namesrvs::listing::run(inputs.goal.clone(), nsaddr));
    tokio::spawn(namesrvs::lost_hosts::run(inputs.clone()));
    tokio::spawn(resend::run(inputs.clone()));
    let (fenced, seen) = watch::channel(fences::Running::new());
    tokio::spawn(async move {
        let mut tasks: BTreeMap<u32, JoinHandle<()>> = BTreeMap::new();
        while pids.changed().await.is_ok() {
            let running = pids.borrow_and_update().clone();
            tasks.extract_if(.., |pid, _| !running.values().any(|it| it == pid)).for_each(|(_, task)| task.abort());
            for (name, pid) in running {
                let jvm = || Jvm { name, pid, inputs: inputs.clone(), client: Client::new(TIMEOUT) };
                tasks.entry(pid).or_insert_with(|| tokio::spawn(jvm().converge(fenced.clone())));
            }
        }
    });
    seen
}
