//! Counts the messages that wait in RocketMQ's own topics. The broker or a consumer writes each of them again later, and no
//! fence stops that.

use super::{
    remoting::{Broker, RemotingError, RuntimeInfo, TOOLS_CONSUMER_GROUP},
    spans::{Doubt, span},
};
use rocketmq_agent_domain::health::{consumers::unread, delays};
use std::collections::BTreeMap;

/// The topic of delayed messages, with one queue per level (`ScheduleMessageService`, 4.5-5.5.0).
pub const DELAYED: &str = "SCHEDULE_TOPIC_XXXX";
/// The topic of messages with a time of their own (5.x). POP keeps its unacknowledged deliveries there too.
pub const TIMER: &str = "rmq_sys_wheel_timer";
/// The topic of transactional messages, with one queue (`TransactionalMessageBridge`, 4.5-5.5.0).
const HALF: &str = "RMQ_SYS_TRANS_HALF_TOPIC";
pub(super) const RETRY: &str = "%RETRY%";
/// The start of the topic in which POP's checkpoints and acknowledgements arrive when they are due (`PopAckConstants`, 5.5.0).
pub const REVIVE: &str = "rmq_sys_REVIVE_LOG_";
/// The default of `reviveQueueNum`. Checkpoints take these queues in turn.
const REVIVE_QUEUES: u32 = 8;

/// Returns whether [`of`] counts a topic that also has consumer offsets.
pub fn counts(topic: &str) -> bool {
    topic == HALF || topic.starts_with(RETRY) || topic.starts_with(REVIVE)
}

/// Returns whether a checkpoint of a POP consumer has ever been due on a broker.
///
/// # Errors
/// The broker does not answer.
pub async fn has_served_pop(broker: &Broker, cluster: &str) -> Result<bool, RemotingError> {
    for queue in 0..REVIVE_QUEUES {
        if broker.max_offset(&format!("{REVIVE}{cluster}"), queue).await? > 0 {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the delayed, timer, POP, half and retry messages of a master, by topic. Topics without any are left out.
///
/// # Errors
/// The broker does not answer.
pub async fn of(broker: &Broker) -> Result<BTreeMap<String, u64>, RemotingError> {
    let mut found = BTreeMap::from([(TIMER.to_owned(), timers(&broker.runtime_info().await?))]);
    for (queue, offset) in delivered_delays(broker).await? {
        *found.entry(DELAYED.to_owned()).or_default() += left(broker, DELAYED, queue, Some(offset)).await?;
    }
    let (offsets, topics) = (broker.consumer_offsets().await?, broker.topics().await?);
    let listed = topics.iter().filter(|(topic, _)| counts(topic) && *topic != HALF);
    for (topic, queues) in listed.map(|(topic, it)| (topic.as_str(), it.read_queue_nums)).chain([(HALF, 1)]) {
        let prefix = format!("{topic}@");
        let readers = offsets.range(prefix.clone()..).take_while(|(entry, _)| entry.starts_with(&prefix));
        for queue in 0..queues {
            let offset = readers.clone().filter_map(|(_, queues)| queues.get(&queue).copied()).min();
            *found.entry(topic.to_owned()).or_default() += match topic.starts_with(REVIVE) {
                true => unchecked(broker, topic, queue, offset).await?,
                false => left(broker, topic, queue, offset).await?,
            };
        }
    }
    found.retain(|_, count| *count > 0);
    Ok(found)
}

/// Returns how far a broker has delivered the queue of each delay level. A level that its configuration no longer has
/// can still hold messages.
pub(super) async fn delivered_delays(broker: &Broker) -> Result<BTreeMap<u32, i64>, RemotingError> {
    let (config, table) = (broker.config().await?, broker.delay_offsets().await?);
    let levels = config.get(delays::KEY).map_or(0, |it| it.split_whitespace().count() as u32);
    let used = table["offsetTable"].as_object().into_iter().flat_map(|all| all.keys()).filter_map(|it| it.parse().ok());
    let offset = |level: u32| table["offsetTable"][level.to_string()].as_i64().unwrap_or_default();
    Ok((1..=levels).chain(used).filter_map(|level| Some((level.checked_sub(1)?, offset(level)))).collect())
}

/// Returns the messages in a broker's timer wheel, and those on their way into it (5.5.0 `prepareRuntimeInfo`).
pub fn timers(runtime: &RuntimeInfo) -> u64 {
    let count = |key: &str| runtime.raw.get(key).and_then(|count| count.parse::<u64>().ok()).unwrap_or_default();
    count("timerCongestNum").saturating_add(count("timerOffsetBehind"))
}

/// Returns the messages of a queue behind an offset. A queue has no offset until its first message was handled.
async fn left(broker: &Broker, topic: &str, queue: u32, offset: Option<i64>) -> Result<u64, RemotingError> {
    Ok(unread(&span(broker, topic, queue, Doubt::Include).await?, offset.unwrap_or_default()))
}

/// Returns the entries of a revive queue from its first open checkpoint on. The broker commits the offset of the last
/// checkpoint that it has handled, and never passes the acknowledgements behind it (`PopReviveService`, 5.5.0).
async fn unchecked(broker: &Broker, topic: &str, queue: u32, handled: Option<i64>) -> Result<u64, RemotingError> {
    let (mut from, end) = (handled.map_or(0, |at| at.saturating_add(1)), broker.max_offset(topic, queue).await?);
    while from < end {
        let pulled = broker.pull(TOOLS_CONSUMER_GROUP, topic, queue, from, 32).await?;
        let checkpoint = pulled.messages.iter().find(|it| it.properties.get("TAGS").is_some_and(|tag| tag == "ck"));
        match checkpoint.map_or(pulled.next_offset, |it| it.queue_offset) {
            next if next > from => from = next,
            _ => break,
        }
    }
    Ok(u64::try_from(end.saturating_sub(from)).unwrap_or_default())
}
