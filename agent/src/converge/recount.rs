//! Restarts a controller that has counted elections twice, before it can lead (`health::recount`).

use super::{Goal, Jvm, ProcessTask, TIMEOUT};
use crate::{rocketmq::remoting::Controller, supervise::restarts::Reason, tasks::Next};
use anyhow::Context;
use rocketmq_agent_domain::{
    desired::{Desired, Instance},
    health::{
        facts::ServiceFacts,
        recount::{Cure, Recount},
    },
    vocabulary::Role,
};
use std::time::Instant;

#[derive(Default)]
pub(super) struct RecountWatch {
    began: Option<Instant>,
    recount: Recount,
    has_woken_leader: bool,
}

impl ProcessTask for RecountWatch {
    fn applies(instance: &Instance) -> bool {
        instance.launch.role == Role::Controller
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, _: &Instance) -> anyhow::Result<Next> {
        let failures = jvm.service(|facts| match facts {
            ServiceFacts::Controller(facts) => facts.known()?.recounts(),
            _ => None,
        });
        match self.recount.cure(failures, self.began.get_or_insert_with(Instant::now).elapsed()) {
            Some(Cure::Restart) => jvm.restart(Reason::Recount),
            Some(Cure::WakeLeader) if !self.has_woken_leader => {
                wake_leader(jvm, &goal.desired).await?;
                self.has_woken_leader = true;
            }
            _ => {}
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
