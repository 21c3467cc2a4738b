//! Watches what the clients of this host's brokers get: backlogs, routes and refusals. Each watch has its own pace and its
//! own connections, so none delays the probe's rounds.

use super::{TIMEOUT, buffers, busy, consumers, spin, topic_routes};
use crate::{
    rocketmq::remoting::Client,
    tasks::{self, Next, Task, table::Job},
};
use rocketmq_agent_domain::{
    desired::Desired,
    health::{
        consumers::{Backlog, warnings},
        finding::{BROKER_SPINS, MASTER_UNREACHABLE, POP_MEMORY_LOW},
        report::{HostReport, InstanceReport},
    },
    vocabulary::{Cause, InstanceName, Role, Size},
};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::sync::watch;

/// What is known of the clients of each broker.
#[derive(Debug, Default)]
pub struct Clients {
    /// The worst ones.
    pub(super) backlogs: BTreeMap<InstanceName, Vec<Backlog>>,
    pub(super) topics: BTreeMap<InstanceName, Vec<Cause>>,
    pub(super) refusals: BTreeMap<InstanceName, Cause>,
    pub(super) spinners: Vec<InstanceName>,
    /// The limits of direct memory that are too low, by pid.
    pub(super) low_limits: BTreeMap<u32, Size>,
}

/// What each watch reads and writes in one pass.
pub(super) struct Post<'p> {
    pub desired: &'p Desired,
    pub report: &'p HostReport,
    pub client: &'p Client,
    pub clients: &'p watch::Sender<Clients>,
}

pub(super) trait ClientWatch: Default + Send + 'static {
    const JOB: Job;
    const EVERY: Duration;

    fn pass(&mut self, post: Post<'_>) -> impl Future<Output = ()> + Send;
}

#[derive(Clone)]
struct Channels {
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    clients: watch::Sender<Clients>,
}

impl Channels {
    fn spawn<W: ClientWatch>(&self) {
        tasks::spawn(W::JOB, Watcher { channels: self.clone(), client: Client::new(TIMEOUT), watch: W::default() });
    }
}

struct Watcher<W> {
    channels: Channels,
    client: Client,
    watch: W,
}

impl<W: ClientWatch> Task for Watcher<W> {
    const FIRST: Next = Next::After(W::EVERY);

    async fn pass(&mut self) -> anyhow::Result<Next> {
        let Channels { desired, report, clients } = &self.channels;
        let (desired, report) = (Arc::clone(&desired.borrow()), report.borrow().clone());
        if let Some(report) = &report {
            self.watch.pass(Post { desired: &desired, report, client: &self.client, clients }).await;
        }
        Ok(Self::FIRST)
    }
}

pub fn spawn(
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
) -> watch::Receiver<Clients> {
    let (clients, seen) = watch::channel(Clients::default());
    let channels = Channels { desired, report, clients };
    channels.spawn::<consumers::BacklogWatch>();
    channels.spawn::<topic_routes::RouteWatch>();
    channels.spawn::<spin::SpinWatch>();
    channels.spawn::<buffers::BufferWatch>();
    channels.spawn::<busy::BusyWatch>();
    seen
}

/// Returns whether clients use this broker: it is a master, or a slave whose master is away.
pub(super) fn has_clients(it: &InstanceReport) -> bool {
    let stands_in = it.role == Role::Slave && it.reasons.iter().any(|cause| MASTER_UNREACHABLE.is(cause));
    it.answers && (it.role == Role::Master || stands_in)
}

impl Clients {
    /// Adds the backlogs and the warnings to a report.
    pub fn tell(&self, report: &mut HostReport) {
        for it in report.instances.iter_mut().filter(|it| self.spinners.contains(&it.instance)) {
            it.warnings.push(BROKER_SPINS.with(&[]));
        }
        for it in report.instances.iter_mut().filter(|it| has_clients(it)) {
            it.backlogs = self.backlogs.get(&it.instance).cloned().unwrap_or_default();
            it.warnings.extend(warnings(&it.backlogs));
            let limit = it.pid.and_then(|pid| self.low_limits.get(&pid));
            it.warnings.extend(limit.map(|limit| POP_MEMORY_LOW.with(&[("limit", limit), ("instance", &it.instance)])));
            let topics = self.topics.get(&it.instance).into_iter().flatten();
            it.warnings.extend(topics.chain(self.refusals.get(&it.instance)).cloned());
        }
    }
}
