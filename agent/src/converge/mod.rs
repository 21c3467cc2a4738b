//! The only room of the daemon that writes to running JVMs (`tests/layering.rs`). It brings them to the desired state from
//! the facts of the probe. Each process has its own tasks, which end with it. None waits for another, so a silent host
//! cannot delay a fence.

mod bystanders;
pub mod consumers;
mod deadlock;
pub mod election;
pub mod fencing;
pub mod metadata;
mod namesrvs;
mod process;
mod recount;
mod redelivery;
pub mod storage;

use self::{
    consumers::{numbering, offsets, rewind},
    fencing::{acks, broker, fences, lease, registration},
    process::{Jvm, ProcessTask},
    redelivery::{clock, resend, timers},
    storage::{census, flush, queues, reserve, retention},
};
use crate::{
    cluster::{peers::Peers, sync::AddressBook},
    host::accounts::Account,
    probe::{Changed, Pids, Services},
    rocketmq::{acl, remoting::Client},
    supervise::restarts::Restarts,
    tasks::{self, table},
};
use rocketmq_agent_domain::{
    desired::{Desired, ExpectedBroker, Instance},
    health::report::{HostReport, InstanceReport},
    rollout::Turns,
    vocabulary::{HostName, Role},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};
use tokio::{sync::watch, task::JoinSet};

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
    pub restarts: Arc<Restarts>,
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

    /// Waits for the next round of the probe. `None` if the agent ends.
    async fn round(&mut self) -> Option<()> {
        self.rounds.changed().await.ok()
    }
}

fn has_controllers(instance: &Instance) -> bool {
    instance.broker.as_ref().is_some_and(ExpectedBroker::has_controllers)
}

/// Starts the tasks of one process. They end with the returned set.
fn tasks_of(jvm: &Jvm, report: &InstanceReport, fenced: &watch::Sender<fences::Running>) -> JoinSet<()> {
    let (mut all, signals) = (JoinSet::new(), watch::Sender::default());
    let tasks = &mut all;
    if report.role.is_broker() {
        jvm.spawn(tasks, table::FENCE, broker::Fencer::new(jvm, fenced.clone(), signals.subscribe()));
        jvm.spawn(tasks, table::REGISTRATION, registration::FirstRegistration(signals.clone()));
    }
    // A process that the agent did not start gets fences, and nothing else.
    if !report.foreign && report.role == Role::Namesrv {
        jvm.spawn(tasks, table::ACTING, namesrvs::acting::ActingMasters);
    }
    if !report.foreign && report.role == Role::Controller {
        jvm.spawn(tasks, table::RECOUNT, recount::RecountWatch::default());
    }
    if !report.foreign && report.role.is_broker() {
        jvm.spawn(tasks, table::ACKS, acks::AckWatch::new(signals.clone()));
        jvm.spawn(tasks, table::LEASE, lease::LeaseWatch::new(signals.clone()));
        jvm.spawn(tasks, table::REWIND, rewind::Rewinder::default());
        jvm.spawn(tasks, table::NUMBERING, numbering::NumberingCheck);
        jvm.spawn(tasks, table::OFFSETS, offsets::OffsetCopy::default());
        jvm.spawn(tasks, table::TIMERS, timers::TimerRecovery::default());
        jvm.spawn(tasks, table::CLOCK, clock::ClockWatch::default());
        jvm.spawn(tasks, table::CENSUS, census::QueueCensus::default());
        jvm.spawn(tasks, table::QUEUES, queues::QueueCheck::new(signals));
        jvm.spawn(tasks, table::RETENTION, retention::RetentionWatch::default());
        jvm.spawn(tasks, table::LOG_RESERVE, reserve::LogReserve::default());
        jvm.spawn(tasks, table::QUEUE_RESERVE, reserve::QueueReserve::default());
        jvm.spawn(tasks, table::QUEUE_FLUSH, flush::QueueFlush);
        jvm.spawn(tasks, table::METADATA, metadata::Provisioning::default());
        jvm.spawn(tasks, table::STANDBY_TABLES, metadata::standby::StandbyTables::default());
        jvm.spawn(tasks, table::HANDOVER_TABLES, metadata::handover::HandoverTables::default());
        jvm.spawn(tasks, table::HIDDEN_TOPICS, metadata::outdated_topics::HiddenTopics::default());
        jvm.spawn(tasks, table::CANDIDATES, election::CandidateWatch);
        jvm.spawn(tasks, table::DISK_FAILOVER, election::DiskFailover);
        jvm.spawn(tasks, table::DEADLOCK, deadlock::DeadlockWatch::default());
    }
    all
}

/// Gives each process its tasks once the loop has reported it, and ends them with it.
async fn follow_processes(mut inputs: Inputs, mut pids: watch::Receiver<Pids>, fenced: watch::Sender<fences::Running>) {
    let mut tasks: BTreeMap<u32, JoinSet<()>> = BTreeMap::new();
    loop {
        let (running, report) = (pids.borrow_and_update().clone(), inputs.report.borrow_and_update().clone());
        tasks.retain(|pid, _| running.values().any(|it| it == pid));
        for it in report.iter().flat_map(|host| &host.instances) {
            let Some(pid) = it.pid.filter(|pid| running.get(&it.instance) == Some(pid)) else { continue };
            let jvm = || Jvm { name: it.instance.clone(), pid, inputs: inputs.clone(), client: Client::new(TIMEOUT) };
            tasks.entry(pid).or_insert_with(|| tasks_of(&jvm(), it, &fenced));
        }
        tokio::select! {
            Ok(()) = pids.changed() => {}
            Ok(()) = inputs.report.changed() => {}
            else => return,
        }
    }
}

/// Starts the converger, and returns the fences of the brokers that answer. `nsaddr` gets the NameServers that clients
/// may use.
pub fn spawn(
    inputs: Inputs,
    pids: watch::Receiver<Pids>,
    nsaddr: watch::Sender<Arc<str>>,
) -> watch::Receiver<fences::Running> {
    fences::inherit(&inputs.goal.borrow().desired, &inputs.turns.borrow());
    tasks::spawn(table::FORMER_MASTERS, metadata::former_masters::FormerMasters::new(inputs.clone()));
    tasks::spawn(table::NAMESRV_LIST, namesrvs::listing::NamesrvList::new(inputs.goal.clone(), nsaddr));
    tasks::spawn(table::LOST_HOSTS, namesrvs::lost_hosts::LostHosts::new(inputs.clone()));
    tasks::spawn(table::RESEND, resend::Resender::new(inputs.clone()));
    let (fenced, seen) = watch::channel(fences::Running::new());
    tasks::serve("converge", follow_processes(inputs, pids, fenced));
    seen
}
