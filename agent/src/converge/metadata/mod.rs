//! Creates the topics, consumer groups and users that this host's brokers lack. Only `handover` deletes, and only on a slave.

mod declared;
pub(super) mod former_masters;
pub(super) mod handover;
pub mod new_masters;
pub(super) mod outdated_topics;
pub(super) mod standby;

use super::{Goal, Jvm, ProcessTask};
use crate::{rocketmq::remoting::Broker, tasks::Next};
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Instance, Partner},
    placement::MASTER_ID,
    topology::Declared,
    vocabulary::Fact,
};
use std::time::{Duration, Instant};

pub(super) const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Provisioning {
    /// What the cluster file declared at the last comparison, and when that was.
    comparison: Option<(Declared, Instant)>,
}

impl ProcessTask for Provisioning {
    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        declared::converge(jvm, &goal.desired, instance, &mut self.comparison).await;
        new_masters::converge(jvm, &goal.desired, instance).await.map(|()| Next::Event)
    }
}

/// Returns the other member that a NameServer lists as the master.
pub(super) fn master_of<'e>(jvm: &Jvm, expected: &'e ExpectedBroker) -> Option<&'e Partner> {
    let listed =
        jvm.fact(|it| it.registered.values().filter_map(Fact::known).find_map(|all| all.get(&MASTER_ID)).cloned())?;
    expected.others().into_iter().find(|it| it.client_address.to_string() == listed)
}

pub(super) fn master(jvm: &Jvm, expected: &ExpectedBroker) -> Option<Broker> {
    Some(Broker::new(&jvm.client, master_of(jvm, expected)?.address.to_string(), TIMEOUT))
}
