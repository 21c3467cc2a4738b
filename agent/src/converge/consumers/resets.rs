//! Sets consumer offsets, and ends the resets that a broker still holds. A reset of 5.x is pending in memory until the group's
//! next pull (`ConsumerOffsetManager.resetOffsetTable`). If the group reads on at a new master, the reset outlasts every copy
//! of its offsets, and the next election would replay all that it has read since.

use crate::rocketmq::remoting::{Broker, RemotingError};
use futures_util::{StreamExt, stream};
use rocketmq_agent_domain::{
    admission::{
        elected::Epoch,
        rewind::{Reset, queues},
    },
    rewind::Method,
    rocketmq::topics::is_group_of_users,
    vocabulary::Timestamp,
};
use std::time::{Duration, Instant};
use tracing::debug;

/// The longest step. The same task must notice an election; no other may end the pending resets that it then sets.
const STEP: Duration = Duration::from_millis(200);

/// So many requests wait for their answers together. The master refuses sends until all are done.
pub(in crate::converge) const AT_ONCE: usize = 16;

/// Sets offsets for a fork at this time. `made` gets each one that is set, with whether running consumers will follow it.
///
/// # Errors
/// The master does not answer, or is busy.
pub async fn make(
    master: &Broker,
    method: Method,
    resets: &[Reset],
    at: Timestamp,
    made: &mut Vec<(Reset, bool)>,
) -> Result<(), RemotingError> {
    let entries = resets.chunk_by(|one, other| (&one.topic, &one.group) == (&other.topic, &other.group));
    let requests = Vec::from_iter(entries.map(|all| async move { (all, of_entry(master, method, all, at).await) }));
    let mut answers = stream::iter(requests).buffer_unordered(AT_ONCE);
    while let Some((resets, follows)) = answers.next().await {
        made.extend(resets.iter().cloned().zip(std::iter::repeat(follows?)));
    }
    Ok(())
}

/// Sets the offsets of one group in one topic. Returns whether its running consumers will follow.
async fn of_entry(broker: &Broker, method: Method, resets: &[Reset], at: Timestamp) -> Result<bool, RemotingError> {
    for reset in resets {
        // RocketMQ's own groups never pull. With a pending reset, the check of transactions would begin there in every
        // round, and commit them again (5.5.0 `ConsumerOffsetManager.queryOffset`).
        let is_pending = method == Method::AtNextPull && is_group_of_users(&reset.group);
        // The broker refuses an offset whose message has expired, and a topic or group that is gone.
        if !is_pending || !is_taken(broker.reset_queue(reset).await)? {
            is_taken(broker.set_offset(&reset.group, &reset.topic, reset.queue, reset.offset).await)?;
        }
    }
    let Some(first) = resets.first().filter(|_| method == Method::Notification) else { return Ok(true) };
    is_taken(broker.reset_consumers(&first.topic, &first.group, at).await)
}

/// Returns whether the broker did what it was asked.
///
/// # Errors
/// It did not answer, is busy, or does not accept the agent.
pub(in crate::converge) fn is_taken(answer: Result<(), RemotingError>) -> Result<bool, RemotingError> {
    match answer {
        Err(error) if is_refusal(&error) && !error.is_retryable() => {
            debug!("a consumer offset is not set: {error}");
            Ok(false)
        }
        answer => answer.map(|()| true),
    }
}

fn is_refusal(error: &RemotingError) -> bool {
    error.response_code().is_some() && error.unauthorized().is_none()
}

/// The queues of a slave that may have a pending reset.
#[derive(Default)]
pub(in crate::converge) struct PendingResets {
    /// The election after which they were listed.
    epoch: Option<Epoch>,
    /// Topic, group, queueId and offset.
    queues: Vec<(String, String, u32, i64)>,
}

impl PendingResets {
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
            match pull(slave, group, topic, *queue, *offset).await {
                // A former master refuses all pulls for a moment. Otherwise a person has closed this topic or group.
                Err(error) if error.unauthorized().is_some() && slave.refuses_reads().await? => break,
                Err(error) if error.unauthorized().is_none() => return Err(error),
                _ => {}
            }
            self.queues.pop();
        }
        Ok(())
    }
}

/// Ends the pending resets of groups that have not come back since a rewind. One would move their next consumer, wherever it seeks.
///
/// # Errors
/// The master does not answer.
pub(in crate::converge) async fn release_idle(master: &Broker, resets: &[Reset]) -> Result<(), RemotingError> {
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
        // A slave that serves no pulls says that it is busy.
        Err(error) if is_refusal(&error) => Ok(()),
        answer => answer.map(drop),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rocketmq::remoting::{
        Client, RemotingCommand, RequestCode,
        scripted_peer::{ScriptedPeer, answer_to},
    };

    #[tokio::test]
    async fn a_refused_pull_is_no_failure_and_is_repeated_if_the_slave_refuses_all() {
        for (permission, left) in [(3, 1), (6, 0)] {
            let peer = ScriptedPeer::answering(move |it| {
                let code = if it.code == RequestCode::GetBrokerConfig as i32 { 0 } else { 16 };
                Some(RemotingCommand { code, body: format!("brokerPermission={permission}").into(), ..answer_to(it) })
            });
            let (peer, time) = (peer.await, Duration::from_secs(30));
            let mut pending = PendingResets { epoch: None, queues: vec![("T".into(), "g".into(), 0, 5)] };
            let result = pending.release(&Broker::new(&Client::new(time), peer.address.clone(), time), None).await;
            assert_eq!((result.is_ok(), pending.queues.len()), (true, left));
        }
    }

    #[tokio::test]
    async fn a_busy_broker_has_made_no_reset_and_a_deleted_group_needs_none() {
        let reset = [Reset { topic: "T".into(), group: "g".into(), queue: 0, offset: 5, was_beyond: true }];
        // SYSTEM_BUSY and SUBSCRIPTION_GROUP_NOT_EXIST.
        for (code, expected) in [(2, (false, 0)), (26, (true, 1))] {
            let peer = ScriptedPeer::answering(move |it| Some(RemotingCommand { code, ..answer_to(it) })).await;
            let (time, mut made) = (Duration::from_secs(30), Vec::new());
            let master = Broker::new(&Client::new(time), peer.address.clone(), time);
            let result = make(&master, Method::AtNextPull, &reset, Timestamp(1), &mut made).await;
            assert_eq!((result.is_ok(), made.len()), expected);
        }
    }
}
