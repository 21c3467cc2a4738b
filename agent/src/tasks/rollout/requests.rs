//! The requests that a turn sends to its broker and to the controllers.

use super::{Goal, TIMEOUT, Task};
use crate::{
    host::clock,
    rocketmq::{
        backlog,
        remoting::{Broker, Controller, Replica},
    },
};
use rocketmq_agent_domain::{
    health::{report::HostReport, turn::Phase},
    rocketmq::online::PERMISSION,
    rollout::{Record, WITH_BACKLOG},
    vocabulary::{Fact, InstanceName, Role},
};
use tracing::{info, warn};

impl Task {
    /// Returns whether the recorded master has a backlog. The count takes dozens of requests, so only a long drain asks.
    pub(super) async fn has_backlog(&self) -> bool {
        let is_long = |it: &&Record| it.phase == Phase::Draining && clock::now().since(it.since) >= WITH_BACKLOG;
        let Some(record) = self.record.as_ref().filter(is_long) else { return false };
        let broker = Broker::new(&self.client, record.address.to_string(), TIMEOUT);
        backlog::of(&broker).await.is_ok_and(|found| !found.is_empty())
    }

    /// Reads the brokerPermission of a master that is being drained.
    pub(super) async fn permission(&self) -> Fact<String> {
        let Some(record) = self.record.as_ref().filter(|it| it.role == Role::Master && it.phase == Phase::Draining)
        else {
            return Fact::Unknown(text!("it was not asked", "还没有问它"));
        };
        let broker = Broker::new(&self.client, record.address.to_string(), TIMEOUT);
        match broker.config().await {
            Ok(mut config) => match config.remove(PERMISSION) {
                Some(value) => Fact::Known(value),
                None => Fact::Unknown(text!("it says nothing of {PERMISSION}", "它没有说 {PERMISSION}")),
            },
            Err(error) => Fact::from(Err(error)),
        }
    }

    /// Has another in-sync member elected as master. The next step checks whether that worked.
    pub(super) async fn hand_over(&self, goal: &Goal, record: &Record, own: &HostReport) {
        let name = &record.instance;
        let Some(report) = own.instances.iter().find(|it| it.instance == *name) else { return };
        match self.elect_another(goal, name, &report.address).await {
            Ok(Some(next)) => info!(instance = %name, "{name}: {} is to be its master", next.broker_address),
            Ok(None) => warn!(instance = %name, "{name}: no other member is in sync to be its master"),
            Err(error) => warn!(instance = %name, "{name}: no other master is elected: {error:#}"),
        }
    }

    async fn elect_another(&self, goal: &Goal, name: &InstanceName, own: &str) -> anyhow::Result<Option<Replica>> {
        for address in &goal.controllers {
            let controller = Controller::new(&self.client, address.to_string(), TIMEOUT);
            if !controller.metadata().await.is_ok_and(|said| said.is_leader) {
                continue;
            }
            let mut states = controller.sync_states(&[name.as_str()]).await?;
            let state = states.remove(name.as_str()).unwrap_or_default();
            let wanted = self.orders.1.to().map(|to| {
                let member = goal.brokers.iter().find(|(group, at)| group.as_str() == name.as_str() && at.host == *to);
                member.map(|(_, at)| at.client_address.to_string())
            });
            let is_wanted =
                |it: &Replica| wanted.as_ref().is_none_or(|it_is| it_is.as_ref() == Some(&it.broker_address));
            let mut others = state.in_sync_replicas.into_iter().filter(|it| it.alive && it.broker_address != own);
            let next = others.find(is_wanted);
            if let Some(next) = &next {
                controller.elect(&goal.cluster, name.as_str(), next.broker_id).await?;
            }
            return Ok(next);
        }
        anyhow::bail!(text!("no controller leads", "没有 controller 是 leader"))
    }
}
