//! Watches what the clients of this host's brokers get: backlogs, routes and refusals. Each watch has its own pace and its
//! own connections, so none delays the probe's rounds.

use super::{buffers, busy, consumers, spin, topic_routes};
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
use tokio::{sync::watch, time::sleep};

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

/// What each watch reads and writes.
#[derive(Clone)]
pub(super) struct Post {
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    pub(super) clients: watch::Sender<Clients>,
}

impl Post {
    /// Returns the goal and the report after a pause; `None` when nobody wants results any more.
    pub(super) async fn after(&mut self, pause: Duration) -> Option<(Arc<Desired>, Arc<HostReport>)> {
        sleep(pause).await;
        let report = self.report.wait_for(Option::is_some).await.ok()?.clone()?;
        (!self.clients.is_closed()).then(|| (Arc::clone(&self.desired.borrow()), report))
    }
}

pub fn spawn(
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
) -> watch::Receiver<Clients> {
    let (clients, seen) = watch::channel(Clients::default());
    let post = Post { desired, report, clients };
    tokio::spawn(consumers::run(post.clone()));
    tokio::spawn(topic_routes::run(post.clone()));
    tokio::spawn(spin::run(post.clone()));
    tokio::spawn(buffers::run(post.clone()));
    tokio::spawn(busy::run(post));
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
