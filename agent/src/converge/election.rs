//! Has the controllers elect another master.

use super::Jvm;
use crate::rocketmq::{
    heir,
    remoting::{Broker, Client, Controller, Replica},
};
use rocketmq_agent_domain::{desired::Partner, health::disk, rollout::finding::NO_HEIR, vocabulary::Cause};
use std::{net::SocketAddr, time::Duration};
use tokio::time::sleep;
use tracing::warn;

const TIMEOUT: Duration = Duration::from_secs(3);
/// The pause after each attempt to leave a bad disk.
const AGAIN: Duration = Duration::from_secs(20);

/// A planned election in one group.
pub struct Election<'e> {
    pub cluster: &'e str,
    pub group: &'e str,
    /// The present master, on this host.
    pub master: SocketAddr,
    /// The members that may succeed it: all others, or the one that a person wants.
    pub heirs: Vec<&'e Partner>,
}

pub enum Choice {
    Heir(Replica),
    /// No suitable member is in sync.
    Nobody,
    /// Every heir lacks messages that a consumer group still needs.
    Refusal(Cause),
}

impl Election<'_> {
    /// Has an heir elected. It judges each one now, because retention goes on while the master drains.
    ///
    /// # Errors
    /// No controller leads or it refuses, or a member does not answer.
    pub async fn hold(&self, client: &Client, controllers: &[SocketAddr]) -> anyhow::Result<Choice> {
        let (choice, controller) = self.choose(client, controllers).await?;
        if let Choice::Heir(next) = &choice {
            controller.elect(self.cluster, self.group, next.broker_id).await?;
        }
        Ok(choice)
    }

    /// Returns whom [`Self::hold`] would have elected, and the leading controller. It changes nothing.
    ///
    /// # Errors
    /// No controller leads, or a member does not answer.
    pub async fn choose(&self, client: &Client, controllers: &[SocketAddr]) -> anyhow::Result<(Choice, Controller)> {
        let controller = Controller::leader(client, controllers, TIMEOUT).await.map_err(anyhow::Error::msg)?;
        let state = controller.sync_states(&[self.group]).await?.remove(self.group).unwrap_or_default();
        let (broker, mut lacks) = (|at: SocketAddr| Broker::new(client, at.to_string(), TIMEOUT), None);
        for next in state.in_sync_replicas.into_iter().filter(|it| it.alive) {
            let Some(heir) = self.heirs.iter().find(|it| it.client_address.to_string() == next.broker_address) else {
                continue;
            };
            match heir::missing(&broker(self.master), &broker(heir.address), self.cluster, self.group).await? {
                Some(found) => {
                    lacks = Some(NO_HEIR.with(&[("host", &heir.host), ("found", &found), ("group", &self.group)]))
                }
                None => return Ok((Choice::Heir(next), controller)),
            }
        }
        Ok((lacks.map_or(Choice::Nobody, Choice::Refusal), controller))
    }
}

/// Has another member elected while this master's disk is full or has failed. Its fence would stop the group's sends.
pub(super) async fn off_bad_disk(mut jvm: Jvm) {
    while let Some(goal) = jvm.round().await {
        let (name, desired) = (&jvm.name, &goal.desired);
        let Some(instance) = desired.instance(name).filter(|_| jvm.is_reported(disk::must_hand_over)) else { continue };
        let Some(expected) = instance.broker.as_ref().filter(|it| it.has_controllers()) else { continue };
        let hosts = jvm.inputs.peers.others().await;
        let is_fit = |other: &&Partner| {
            let mut all = hosts.get(&other.host).and_then(|it| it.known()).into_iter().flat_map(|it| &it.instances);
            !other.is_drained && all.any(|it| it.instance == *name && disk::can_take_over(it))
        };
        let (heirs, master) = (Vec::from_iter(expected.others().into_iter().filter(is_fit)), instance.address);
        let election = Election { cluster: &desired.cluster, group: name.as_str(), master, heirs };
        match election.hold(&jvm.client, &desired.controllers).await {
            Ok(Choice::Nobody) => {}
            Ok(Choice::Refusal(cause)) => {
                warn!(instance = %name, "{name}: its disk takes no messages, and {}", cause.what);
            }
            Ok(Choice::Heir(heir)) => {
                warn!(instance = %name, "{name}: its disk takes no messages, so {} is the master now", heir.broker_address);
            }
            Err(error) => {
                warn!(instance = %name, "{name}: its disk takes no messages, and it cannot hand over: {error:#}")
            }
        }
        sleep(AGAIN).await;
    }
}
