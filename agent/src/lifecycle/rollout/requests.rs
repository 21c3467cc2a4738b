//! The requests that a turn sends to its broker.

use super::{Goal, TIMEOUT, Task};
use crate::{
    converge::election::{Choice, Election},
    host::clock,
    rocketmq::{backlog, remoting::Broker},
};
use rocketmq_agent_domain::{
    health::{quiescence::WITH_BACKLOG, turn::Phase},
    rocketmq::online::PERMISSION,
    rollout::Record,
    vocabulary::{Cause, Fact, InstanceName, Role},
};
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    time::{Duration, Instant},
};

/// The age at which a refused handover is judged again.
const REFUSAL: Duration = Duration::from_secs(15);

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

    fn election<'g>(&self, goal: &'g Goal, name: &'g InstanceName, master: SocketAddr) -> Election<'g> {
        let mut candidates =
            goal.desired.instance(name).and_then(|it| it.broker.as_ref()).map_or(Vec::new(), |it| it.others());
        candidates.retain(|it| self.orders.1.to().is_none_or(|to| *to == it.host));
        Election { cluster: &goal.desired.cluster, group: name.as_str(), master, candidates }
    }

    /// Has another in-sync member elected as master. The next step checks whether that worked.
    pub(super) async fn hand_over(&mut self, goal: &Goal, name: &InstanceName, master: SocketAddr) {
        if let Choice::Refusal(cause) =
            self.election(goal, name, master).hand_over(&self.client, &goal.desired.controllers).await
        {
            self.refusals.insert(name.clone(), (cause, Instant::now()));
        }
    }

    /// Returns the refusals that still hold. It judges the candidates again without a drain.
    pub(super) async fn unfit_heirs(&mut self, goal: &Goal) -> BTreeMap<InstanceName, Cause> {
        for (name, _) in Vec::from_iter(self.refusals.extract_if(.., |_, (_, at)| at.elapsed() >= REFUSAL)) {
            let Some(master) = goal.desired.instance(&name).map(|it| it.address) else { continue };
            let choice = self.election(goal, &name, master).choose(&self.client, &goal.desired.controllers).await;
            if let Ok((Choice::Refusal(cause), _)) = choice {
                self.refusals.insert(name, (cause, Instant::now()));
            }
        }
        self.refusals.iter().map(|(name, (cause, _))| (name.clone(), cause.clone())).collect()
    }
}
