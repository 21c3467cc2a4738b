//! Lets this host's NameServer name slaves in the place of lost masters, without a restart. It does so when the cluster
//! file sets `broker.acting`, and leaves the setting when the file no longer does: without the brokers' own, it has no
//! effect.

use crate::{
    converge::{Goal, Jvm, ProcessTask, TIMEOUT},
    rocketmq::remoting::NameServer,
    tasks::Next,
};
use rocketmq_agent_domain::{desired::Instance, vocabulary::Role};
use tracing::info;

pub(in crate::converge) struct ActingMasters;

impl ProcessTask for ActingMasters {
    fn applies(instance: &Instance) -> bool {
        instance.launch.role == Role::Namesrv
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let namesrv = NameServer::new(&jvm.client, instance.address.to_string(), TIMEOUT);
        // One of another release waits for its restart.
        if !goal.desired.acting || !namesrv.support_acting_masters().await? {
            return Ok(Next::Event);
        }
        info!("namesrv: names slaves in the place of lost masters");
        Ok(Next::Never)
    }
}
