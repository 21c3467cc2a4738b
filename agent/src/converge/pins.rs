//! Ends the resets that a former master still holds. A reset of 5.x pins an offset in memory until the group's next pull
//! (`ConsumerOffsetManager.resetOffsetTable`). If the group reads on at the new master, the pin outlasts every copy of its
//! offsets, and the next election would replay all that it has read since.

use super::rewind::is_taken;
use crate::rocketmq::remoting::{Broker, RemotingError};
use rocketmq_agent_domain::{
    admission::{
        elected::Epoch,
        rewind::{Reset, queues},
    },
    rocketmq::topics::is_group_of_users,
};
use std::time::{Duration, Instant};

/// The longest step. The same task must notice an election; no other may end the pins that it then sets.
const STEP: Duration = Duration::from_millis(200);

/// The queues of a slave that may have a pin.
#[derive(Default)]
pub(super) struct Pins {
    /// The election after which they were listed.
    epoch: Option<Epoch>,
    /// Topic, group, queueId and offset.
    queues: Vec<(String, String, u32, i64)>,
}

impl Pins {
    /// Pulls once for each of the next queues. That commits no offset.
    ///
    /// # Errors
    /// The slave does not answer.
    pub async fn release(&mut self, slave: &Broker, epoch: Option<Epoch>) -> Result<(), RemotingError> {
        if self.epoch != epoch {
            // A pull would make a deleted group again.
            let (offsets, groups) = (slave.consumer_offsets().await?, slave.subscription_groups().await?);
            let all = queues(&offsets).filter(|(_, group, ..)| is_group_of_users(group) && groups.contains_key(*group));
            *self = Self {
                epoch,
                queues: all.map(|(topic, group, id, at)| (topic.into(), group.into(), id, at)).collect(),
            };
        }
        let began = Instant::now();
        while let Some((topic, group, queue, offset)) = self.queues.last().filter(|_| began.elapsed() < STEP) {
            pull(slave, group, topic, *queue, *offset).await?;
            self.queues.pop();
        }
        Ok(())
    }
}

/// Ends the pins of groups that have not come back since a rewind. A pin would move their next consumer, wherever it seeks.
///
/// # Errors
/// The master does not answer.
pub(super) async fn release_idle(master: &Broker, resets: &[Reset]) -> Result<(), RemotingError> {
    let mut groups = master.subscription_groups().await?;
    groups.retain(|group, _| resets.iter().any(|it| it.group == *group));
    for group in groups.keys() {
        if master.consumers(group).await?.is_empty() {
            for it in resets.iter().filter(|it| it.group == *group) {
                pull(master, group, &it.topic, it.queue, it.offset).await?;
            }
        }
    }
    Ok(())
}

async fn pull(broker: &Broker, group: &str, topic: &str, queue: u32, offset: i64) -> Result<(), RemotingError> {
    match broker.pull(group, topic, queue, offset, 1).await {
        Err(RemotingError::Malformed { .. }) => Ok(()),
        answer => is_taken(answer.map(drop)).map(drop),
    }
}
