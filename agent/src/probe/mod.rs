//! Asks RocketMQ itself, beside the loop: this host's instances, every NameServer, and the other member of each group.
//! Publishes [`Services`], where each fact names the process that it is about.

mod answers;
mod buffers;
mod busy;
pub mod clients;
mod consumers;
mod controllers;
mod copied;
mod figures;
mod members;
mod namesrvs;
mod others;
pub mod outside;
mod pairs;
mod replication;
mod round;
mod routes;
mod services;
mod silence;
mod spares;
mod spin;
mod statistics;
pub mod survey;
pub mod topic_routes;
mod topics;
mod users;

use crate::tasks::{self, Next, Task, table};
use rocketmq_agent_domain::{
    desired::Desired,
    health::{
        facts::{ControllerFacts, ServiceFacts},
        hang::Silence,
    },
    vocabulary::{Fact, InstanceName},
};
use round::Prober;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::sync::{Notify, watch};

/// The time limit for one answer. A broker that needs longer for a few figures is unhealthy.
const TIMEOUT: Duration = Duration::from_secs(3);

/// What is known about each instance.
pub type Services = BTreeMap<InstanceName, Service>;

/// What is known about one instance.
#[derive(Debug, Clone, PartialEq)]
pub struct Service {
    /// The process that the facts are about.
    pub pid: u32,
    pub facts: ServiceFacts,
    /// Set while the process does not answer, although it answered or accepted a connection before.
    pub silence: Option<Silence>,
}

/// The running processes of this host.
pub type Pids = BTreeMap<InstanceName, u32>;

/// Asks for a round now, because the agent has changed an instance.
pub type Changed = Arc<Notify>;

/// The pauses between two rounds: while facts still change, and once they are stable.
const SOON: Duration = Duration::from_secs(1);
const LATER: Duration = Duration::from_secs(5);

/// Starts the probe. It ends when nobody receives its results any more. The second receiver changes with every round,
/// even if no fact changed. The third tells whether a NameServer has a master of the cluster.
pub fn spawn(
    desired: watch::Receiver<Arc<Desired>>,
    pids: watch::Receiver<Pids>,
    changed: Changed,
) -> (watch::Receiver<Services>, watch::Receiver<()>, watch::Receiver<Fact<bool>>) {
    let (services, seen) = watch::channel(Services::new());
    let (rounds, counted) = watch::channel(());
    let (master, master_seen) =
        watch::channel(Fact::Unknown(text!("no NameServer has been asked yet", "还没有询问过 NameServer")));
    tasks::spawn(table::PROBE, Probe { prober: Prober::default(), desired, pids, changed, services, rounds, master });
    (seen, counted, master_seen)
}

struct Probe {
    prober: Prober,
    desired: watch::Receiver<Arc<Desired>>,
    pids: watch::Receiver<Pids>,
    changed: Changed,
    services: watch::Sender<Services>,
    rounds: watch::Sender<()>,
    master: watch::Sender<Fact<bool>>,
}

impl Task for Probe {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let Self { prober, desired, pids, services, rounds, master, .. } = self;
        let goal = Arc::clone(&desired.borrow_and_update());
        let running = pids.borrow_and_update().clone();
        let (found, has_master) = prober.round(&goal, &running).await;
        master.send_if_modified(|current| {
            let differs = *current != has_master;
            *current = has_master;
            differs
        });
        let settled = found.values().all(|service| is_settled(&service.facts));
        services.send_if_modified(|current| {
            let differs = *current != found;
            *current = found;
            differs
        });
        rounds.send_replace(());
        Ok(Next::Within(if settled { LATER } else { SOON }))
    }

    async fn event(&mut self) -> Option<()> {
        tokio::select! {
            changed = self.pids.changed() => changed.ok()?,
            changed = self.desired.changed() => changed.ok()?,
            () = self.changed.notified() => self.prober.forget_configs(),
        }
        Some(())
    }
}

/// Returns whether longer pauses are enough, because everything that was asked has answered.
fn is_settled(facts: &ServiceFacts) -> bool {
    match facts {
        ServiceFacts::Jar(answer) => answer.known().is_some(),
        ServiceFacts::Namesrv(lacks, inside) => {
            lacks.known().is_some_and(BTreeSet::is_empty) && inside.as_ref().is_none_or(know_leader)
        }
        ServiceFacts::Proxy(facts) => facts.route.known().is_some() && facts.remoting.known().is_some(),
        ServiceFacts::Controller(facts) => know_leader(facts),
        ServiceFacts::Broker(broker) => {
            broker.runtime.known().is_some()
                && broker.registered.values().all(|known| known.known().is_some_and(|addresses| !addresses.is_empty()))
                && broker.pairs.iter().all(|pair| pair.partner.known().is_some())
                && broker.members.as_ref().is_none_or(|members| {
                    members.others.values().all(|other| other.known().is_some())
                        && members.in_sync(|_, _| true).known().is_some_and(|count| *count > members.others.len())
                })
                && broker.is_connected()
        }
    }
}

/// Returns whether all controllers have answered and know a leader.
fn know_leader(facts: &Fact<ControllerFacts>) -> bool {
    let knows = |leader: &Fact<Option<String>>| leader.known().is_some_and(Option::is_some);
    facts.known().is_some_and(|facts| facts.leaders.values().all(knows))
}
