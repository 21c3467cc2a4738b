//! Creates the topics, consumer groups, users and offsets that this host's brokers lack. It never deletes any.

mod declared;
pub(super) mod former_masters;
pub(super) mod heirs;
pub mod new_masters;
pub(super) mod offsets;
pub(super) mod outdated_topics;

use super::Jvm;
use crate::rocketmq::remoting::Broker;
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Partner},
    placement::MASTER_ID,
    vocabulary::Fact,
};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn run(mut jvm: Jvm) {
    let mut comparison = None;
    while let Some(goal) = jvm.round().await {
        if let Some(instance) = goal.desired.instance(&jvm.name) {
            declared::converge(&jvm, &goal.desired, instance, &mut comparison).await;
            new_masters::converge(&jvm, &goal.desired, instance).await;
        }
    }
}

/// Returns the other member that a NameServer lists as the master.
pub(super) fn master_of<'e>(jvm: &Jvm, expected: &'e ExpectedBroker) -> Option<&'e Partner> {
    let facts = jvm.facts()?;
    let listed = facts.registered.values().filter_map(Fact::known).find_map(|all| all.get(&MASTER_ID))?;
    expected.others().into_iter().find(|it| it.client_address.to_string() == *listed)
}

fn master(jvm: &Jvm, expected: &ExpectedBroker) -> Option<Broker> {
    Some(Broker::new(&jvm.client, master_of(jvm, expected)?.address.to_string(), TIMEOUT))
}
