//! Copies a master's consumer offsets to its slave, where RocketMQ does not. A slave of 5.5.0 cannot parse its master's
//! table once a consumer has pulled (apache/rocketmq#10284). A consumer that starts while the master is away would find no
//! offset, and begin at the end of its queues.

use super::resets::is_taken;
use crate::{
    converge::{
        Goal, Jvm, ProcessTask,
        metadata::{TIMEOUT, master},
    },
    rocketmq::remoting::{Broker, RemotingError, SubscriptionGroup},
    tasks::Next,
};
use rocketmq_agent_domain::{
    admission::{offsets::Offsets, rewind::queues},
    desired::Instance,
    rocketmq::tables::{Difference, differences},
    vocabulary::{Role, Version},
};
use std::time::{Duration, Instant};

const AFFECTED: Version = Version::new(5, 5, 0);
/// The reader of POP's checkpoints. It is no consumer group on any broker, so a slave refuses its offsets. An heir without
/// them hands out every message again that has ever timed out (`PopReviveService`, 5.5.0).
const REVIVER: &str = "CID_RMQ_SYS_REVIVE_GROUP";
/// The shortest and the longest pause. RocketMQ's own are 10 s for an elected group and 60 s for another.
const PAUSES: [Duration; 2] = [Duration::from_secs(10), Duration::from_secs(60)];
/// Between these, the pause is so many times as long as the last copy took.
const SPARING: u32 = 100;

#[derive(Default)]
pub(in crate::converge) struct OffsetCopy {
    /// The master's offsets, if the slave had all of them after the last pass.
    copied: Option<Offsets>,
}

impl ProcessTask for OffsetCopy {
    fn applies(instance: &Instance) -> bool {
        instance.launch.role != Role::Master
    }

    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let (before, began) = (self.copied.take(), Instant::now());
        let is_due = jvm.is_reported(|it| it.role == Role::Slave && it.version == Some(AFFECTED.as_reported().into()));
        let Some(master) = instance.broker.as_ref().filter(|_| is_due).and_then(|it| master(jvm, it)) else {
            return Ok(Next::Event);
        };
        self.copied = copy(&master, &jvm.broker(instance, TIMEOUT), before).await?;
        let took = self.copied.as_ref().map_or(Duration::ZERO, |_| began.elapsed());
        Ok(Next::After((took * SPARING).clamp(PAUSES[0], PAUSES[1])))
    }
}

/// Returns the master's offsets if the slave has all of them now. It refuses those of topics that it has not copied yet,
/// and silently ignores those that a reset has pinned.
pub(in crate::converge) async fn copy(
    master: &Broker,
    slave: &Broker,
    before: Option<Offsets>,
) -> Result<Option<Offsets>, RemotingError> {
    let wanted = master.consumer_offsets().await?;
    if before.as_ref() == Some(&wanted) {
        return Ok(before);
    }
    let due = lacking(slave, &wanted).await?;
    if due.iter().any(|((_, group, _), _)| group == REVIVER) {
        // The slave drops the group with its next copy of the table, and keeps the offsets.
        is_taken(slave.create_subscription_group(&SubscriptionGroup::new(REVIVER)).await)?;
    }
    for ((topic, group, queue), offset) in &due {
        is_taken(slave.set_offset(group, topic, *queue, *offset).await)?;
    }
    let is_complete = due.is_empty() || lacking(slave, &wanted).await?.is_empty();
    Ok(is_complete.then_some(wanted))
}

/// Topic, group and queueId, and the offset there.
type Entry = ((String, String, u32), i64);

async fn lacking(slave: &Broker, wanted: &Offsets) -> Result<Vec<Entry>, RemotingError> {
    let has = slave.consumer_offsets().await?;
    let [wanted, has] =
        [wanted, &has].map(|it| queues(it).map(|(topic, group, queue, at)| ((topic, group, queue), at)));
    let due = differences(wanted, has).filter_map(Difference::update);
    Ok(due.map(|((topic, group, queue), at)| ((topic.into(), group.into(), queue), at)).collect())
}
