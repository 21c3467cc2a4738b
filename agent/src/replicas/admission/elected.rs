//! Asks the controllers about a member's group.

use super::{
    channel::{self, NoAnswer},
    seeker::Seeker,
};
use crate::rocketmq::remoting::{Controller, Replica, SyncState};
use rocketmq_agent_domain::{
    admission::{elected::Known, start::Group},
    desired::Instance,
};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(3);

impl Seeker<'_> {
    pub(super) async fn leader(&self) -> Result<Controller, NoAnswer> {
        let desired = &self.inventory.desired;
        Controller::leader(&channel::client(desired), &desired.controllers, TIMEOUT).await.map_err(NoAnswer)
    }

    pub(super) async fn group(&self) -> anyhow::Result<Group> {
        let name = self.store.broker.as_str();
        let state = self.leader().await?.sync_state(name).await?;
        let master = state.master_broker_id;
        Ok(Group {
            in_sync: in_sync(self.facts.instance, &state),
            ids: state.in_sync_replicas.iter().chain(&state.not_in_sync_replicas).map(|it| it.broker_id).collect(),
            master,
            hears_master: state.in_sync_replicas.iter().any(|it| Some(it.broker_id) == master && it.alive),
            epoch: state.master_epoch,
        })
    }
}

/// Returns the members that the controllers may elect.
fn in_sync(instance: &Instance, state: &SyncState) -> Vec<Known> {
    let others = instance.broker.as_ref().map(|broker| broker.others()).unwrap_or_default();
    let known = |it: &Replica| {
        let other = others.iter().find(|other| other.client_address.to_string() == it.broker_address);
        let (host, is_master) = (other.map(|it| it.host.clone()), state.master_broker_id == Some(it.broker_id));
        Known { id: it.broker_id, is_alive: it.alive && host.is_some(), host, is_master }
    };
    state.in_sync_replicas.iter().map(known).collect()
}
