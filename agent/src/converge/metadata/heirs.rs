//! Gives an elected master the topics, consumer groups and users of the master before it, whose host may be lost for good.
//! RocketMQ copies the first two every 10 s, and users never (5.5.0 `SlaveSynchronize`). So a slave's agent reads them
//! about once a second.

use super::{TIMEOUT, master};
use crate::{
    converge::{Goal, Jvm},
    rocketmq::{
        masters::{MastersError, Metadata},
        remoting::Broker,
        users::Users,
    },
};
use rocketmq_agent_domain::{
    desired::{Desired, ExpectedBroker},
    health::topics::is_of_users,
    rocketmq::acl::Generation,
    vocabulary::Role,
};
use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::time::sleep;
use tracing::{debug, warn};

const EVERY: Duration = Duration::from_secs(1);
/// The pause is at least so many times as long as the last reading took, so that long tables cost little.
const SPARING: u32 = 50;
/// An older reading may have what a person has deleted since.
const OUTDATED: Duration = Duration::from_secs(120);

/// What a master had at the last reading.
struct Estate {
    metadata: Metadata,
    users: Users,
    /// The users that differed on this member then. What a person changes here later must stay.
    differing: BTreeSet<String>,
    at: Instant,
}

pub(in crate::converge) async fn run(mut jvm: Jvm) {
    let (name, mut estate) = (jvm.name.clone(), None::<Estate>);
    let elects = |goal: &Arc<Goal>| {
        let broker = goal.desired.instance(&name).and_then(|it| it.broker.as_ref());
        !goal.waits && broker.is_some_and(|it| it.elections.is_some())
    };
    while jvm.inputs.goal.wait_for(elects).await.is_ok() {
        let (goal, began, mut pause) = (jvm.inputs.goal(&jvm.client), Instant::now(), EVERY);
        let Some((instance, expected)) = goal.desired.instance(&name).and_then(|it| Some((it, it.broker.as_ref()?)))
        else {
            continue;
        };
        let own = jvm.broker(instance, TIMEOUT);
        estate.take_if(|it| it.at.elapsed() > OUTDATED);
        let done = match (jvm.is_reported(|it| it.role == Role::Master), &estate, master(&jvm, expected)) {
            (true, Some(it), _) => it.give_to(&own, expected).await.map(|()| estate = None),
            (false, _, Some(master)) => Estate::read(&master, &own, &goal.desired).await.map(|it| {
                (estate, pause) = (Some(it), (began.elapsed() * SPARING).clamp(EVERY, OUTDATED / 4));
            }),
            _ => Ok(()),
        };
        if let Err(error) = done {
            // Other parts of the agent report silent brokers.
            debug!(instance = %name, "{name}: its tables are not compared: {:#}", anyhow::Error::from(error));
        }
        sleep(pause).await;
    }
}

impl Estate {
    async fn read(master: &Broker, own: &Broker, desired: &Desired) -> Result<Self, MastersError> {
        let (mut users, mut differing) = (Users::default(), BTreeSet::new());
        if let Some(acl) = desired.acl.as_ref().filter(|acl| acl.generation == Generation::Two) {
            users = Users::of(master).await?;
            differing = users.differing(&Users::of(own).await?);
            // A user of the cluster file can reach this member before its master.
            let (declared, has) = (desired.declared.users.iter().map(|it| &it.name), users.table());
            for name in declared.chain([&acl.access_key]).filter(|it| !has.contains_key(it.as_str())) {
                differing.remove(name.as_str());
            }
        }
        Ok(Self { metadata: Metadata::of(master).await?, users, differing, at: Instant::now() })
    }

    async fn give_to(&self, own: &Broker, expected: &ExpectedBroker) -> Result<(), MastersError> {
        let users = &self.differing;
        if !users.is_empty() {
            self.users.impose(users, own).await?;
        }
        let (group, mut missing) =
            (expected.group.as_str(), self.metadata.clone().missing_in(&Metadata::of(own).await?));
        missing.topics.retain(|name, _| is_of_users(name, &expected.cluster, [group].into_iter()));
        missing.create_on(own).await?;
        if !missing.is_empty() || !users.is_empty() {
            let (topics, groups) = (missing.topics.len(), missing.groups.len());
            warn!(
                group,
                "{group}: created {topics} topics and {groups} consumer groups, and set the users {users:?}, as on its former master"
            );
        }
        Ok(())
    }
}
