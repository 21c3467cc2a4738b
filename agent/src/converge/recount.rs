//! Restarts a controller that has counted elections twice, before it can lead (`health::deadlock`). It has the whole log
//! by then, so its next process applies each entry once.

use super::{Goal, Jvm, ProcessTask, TIMEOUT};
use crate::{rocketmq::remoting::Controller, supervise::restarts::Reason, tasks::Next};
use anyhow::Context;
use rocketmq_agent_domain::{
    desired::{Desired, Instance},
    health::facts::ServiceFacts,
    vocabulary::Role,
};
use std::time::{Duration, Instant};

/// A controller that still lacks entries fails at least once a second.
const CALM: Duration = Duration::from_secs(2);
/// One that fails for so long does not get them.
const OVERLOOKED: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct RecountWatch {
    /// The number of failures, and since when it has stayed the same.
    failures: Option<(u64, Instant)>,
    first_failure: Option<Instant>,
    has_woken_leader: bool,
}

impl ProcessTask for RecountWatch {
    fn applies(instance: &Instance) -> bool {
        instance.launch.role == Role::Controller
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, _: &Instance) -> anyhow::Result<Next> {
        let recounts = jvm.service(|facts| match facts {
            ServiceFacts::Controller(facts) => facts.known()?.recounts(),
            _ => None,
        });
        let now = Instant::now();
        self.failures = recounts.map(|count| self.failures.filter(|(last, _)| *last == count).unwrap_or((count, now)));
        self.first_failure = recounts.and(self.first_failure.or(Some(now)));
        if self.failures.take_if(|(_, since)| since.elapsed() >= CALM).is_some() {
            jvm.restart(Reason::Recount);
        } else if !self.has_woken_leader && self.first_failure.is_some_and(|at| at.elapsed() >= OVERLOOKED) {
            wake_leader(jvm, &goal.desired).await?;
            self.has_woken_leader = true;
        }
        Ok(Next::Event)
    }
}

/// Has the leader log an entry without an effect. Only when it sends an entry does it notice that a follower's store is
/// older than it was, or empty (DLedger 0.3.2 `DLedgerEntryPusher`).
async fn wake_leader(jvm: &Jvm, desired: &Desired) -> anyhow::Result<()> {
    let leader = Controller::leader(&jvm.client, &desired.controllers, TIMEOUT).await.map_err(anyhow::Error::msg)?;
    let groups = Vec::from_iter(desired.brokers.iter().map(|(group, _)| group.as_str()));
    let mut states = leader.sync_states(&groups).await?.into_iter();
    let (group, _) = states.find(|(_, it)| !it.in_sync_replicas.is_empty()).context("no group has had a master yet")?;
    Ok(leader.log_blank_entry(&desired.cluster, &group).await?)
}
