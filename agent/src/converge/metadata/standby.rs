//! Gives an elected master the topics, consumer groups and users of the master before it, whose host may be lost for good.
//! RocketMQ copies the first two every 10 s, and users never (5.5.0 `SlaveSynchronize`). So a slave's agent reads them
//! about once a second. A slave that restarts loses that reading, and has only what `first_topics` keeps.

use super::{TIMEOUT, master};
use crate::{
    converge::{Goal, Jvm, ProcessTask},
    host::unprivileged,
    rocketmq::{
        masters::{MastersError, Metadata},
        remoting::Broker,
        users::Users,
    },
    store::first_topics,
    tasks::Next,
};
use rocketmq_agent_domain::{
    desired::{Desired, ExpectedBroker, Instance},
    rocketmq::acl::Generation,
    vocabulary::Role,
};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};
use tracing::warn;

const EVERY: Duration = Duration::from_secs(1);
/// The pause is at least so many times as long as the last reading took, so that long tables cost little.
const SPARING: u32 = 50;
/// An older reading may have what a person has deleted since.
const OUTDATED: Duration = Duration::from_secs(120);

/// What a master had at the last reading.
struct Snapshot {
    metadata: Metadata,
    users: Users,
    /// The users that differed on this member then. What a person changes here later must stay.
    differing: BTreeSet<String>,
    at: Instant,
    /// The member had these topics too when its table was last copied.
    is_copied: bool,
}

#[derive(Default)]
pub(in crate::converge) struct StandbyTables(Option<Snapshot>);

impl ProcessTask for StandbyTables {
    fn applies(instance: &Instance) -> bool {
        instance.broker.as_ref().is_some_and(|it| it.elections.is_some())
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let (Some(expected), began) = (&instance.broker, Instant::now()) else { return Ok(Next::Never) };
        let own = jvm.broker(instance, TIMEOUT);
        self.0.take_if(|it| it.at.elapsed() > OUTDATED);
        match (jvm.is_reported(|it| it.role == Role::Master), &self.0, master(jvm, expected)) {
            (true, Some(snapshot), _) => {
                snapshot.give_to(&own, expected).await?;
                self.0 = None;
            }
            (false, before, Some(master)) => {
                let mut now = Snapshot::read(&master, &own, &goal.desired).await?;
                now.is_copied =
                    before.as_ref().is_some_and(|it| it.is_copied && it.metadata.topics == now.metadata.topics);
                let now = self.0.insert(now);
                let is_due = !now.is_copied && !expected.has_tables_in_rocksdb();
                if let Some(store) = instance.launch.store.as_ref().filter(|_| is_due) {
                    let (root, topics) = (store.root.clone(), now.metadata.topics.clone());
                    let renew = move || first_topics::renew(&root, &topics);
                    now.is_copied =
                        unprivileged::beside(jvm.inputs.account, vec![store.root.clone()], TIMEOUT, renew).await??;
                }
                return Ok(Next::After((began.elapsed() * SPARING).clamp(EVERY, OUTDATED / 4)));
            }
            _ => {}
        }
        Ok(Next::After(EVERY))
    }
}

impl Snapshot {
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
        Ok(Self { metadata: Metadata::of(master).await?, users, differing, at: Instant::now(), is_copied: false })
    }

    async fn give_to(&self, own: &Broker, expected: &ExpectedBroker) -> Result<(), MastersError> {
        let users = &self.differing;
        if !users.is_empty() {
            self.users.impose(users, own).await?;
        }
        let (group, missing) = (expected.group.as_str(), self.metadata.missing_on(own, expected).await?);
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
