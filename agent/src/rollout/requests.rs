//! The requests that a turn sends to its broker.

use super::{Goal, TIMEOUT, Task};
use crate::{
    converge::election::Election,
    host::clock,
    rocketmq::{backlog, remoting::Broker},
};
use rocketmq_agent_domain::{
    health::{quiescence::WITH_BACKLOG, turn::Phase},
    rocketmq::online::PERMISSION,
    rollout::Record,
    vocabulary::{Fact, Role},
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
    pub(super) async fn hand_over(&self, goal: &Goal, record: &Record) {
        let name = &record.instance;
        let mut heirs =
            goal.desired.instance(name).and_then(|it| it.broker.as_ref()).map_or(Vec::new(), |it| it.others());
        heirs.retain(|it| self.orders.1.to().is_none_or(|to| *to == it.host));
        let election = Election { cluster: &goal.desired.cluster, group: name.as_str(), master: record.address, heirs };
        match election.hold(&self.client, &goal.desired.controllers).await {
            Ok(Some(next)) => info!(instance = %name, "{name}: {} is to be its master", next.broker_address),
            Ok(None) => warn!(instance = %name, "{name}: no other member is in sync to be its master"),
            Err(error) => warn!(instance = %name, "{name}: no other master is elected: {error:#}"),
        }
    }
}
