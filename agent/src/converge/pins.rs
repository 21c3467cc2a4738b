//! Ends the resets that a former master still holds. A reset of 5.x pins an offset in memory until the group's next pull
//! (`ConsumerOffsetManager.resetOffsetTable`). If the group reads on at the new master, the pin outlasts every copy of its
//! offsets, and the next election would replay all that it has read since.

use super::rewind::is_taken;
use crate::rocketmq::remoting::{Broker, RemotingError};
use rocketmq_agent_domain::{
    admission::{elected::Epoch, rewind::queues},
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
            match slave.pull(group, topic, *queue, *offset, 1).await {
                Err(RemotingError::Malformed { .. }) => {}
                answer => _ = is_taken(answer.map(drop))?,
            }
            self.queues.pop();
        }
        Ok(())
    }
}
