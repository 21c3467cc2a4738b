//! Finds the messages that a broker's queues still have. The start that a broker names can be too early: 5.x moves it some
//! seconds after retention, and 4.x leaves it where it was if all messages of the queue have expired.

use super::remoting::{Broker, RemotingError, TOOLS_CONSUMER_GROUP, TopicConfig};
use futures_util::{StreamExt, TryStreamExt, stream};
use rocketmq_agent_domain::admission::{offsets::Offsets, rewind::queues, unread::Spans};
use std::{collections::BTreeSet, ops::Range};

/// So many requests wait for their answers together.
pub(super) const AT_ONCE: usize = 16;
/// The most queues of one topic that are asked for.
const MOST_QUEUES: u32 = 1 << 16;
/// The default of `mqadmin updateTopic`.
pub const USUAL_QUEUES: u32 = 8;

/// What a span makes of messages that may have expired, if the broker does not hand them out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Doubt {
    Include,
    Exclude,
}

/// Returns the queues of a broker's topics, and all others in which a consumer has an offset.
pub(super) async fn queues_of(broker: &Broker, offsets: &Offsets) -> Result<BTreeSet<(String, u32)>, RemotingError> {
    let mut all: BTreeSet<_> = queues(offsets).map(|(topic, _, queue, _)| (topic.to_owned(), queue)).collect();
    let count = |(topic, config)| async move { queue_count(broker, &config).await.map(|count| (topic, count)) };
    let counts = stream::iter(broker.topics().await?).map(count).buffer_unordered(AT_ONCE);
    for (topic, count) in counts.try_collect::<Vec<(String, u32)>>().await? {
        all.extend((0..count).map(|queue| (topic.clone(), queue)));
    }
    Ok(all)
}

/// Returns how many queues of a topic may have messages. A topic that was shrunk keeps its further queues, and no request
/// lists them. Beyond [`USUAL_QUEUES`], the search ends at the first one that never had a message.
///
/// # Errors
/// The broker does not answer; so in the next functions.
pub async fn queue_count(broker: &Broker, topic: &TopicConfig) -> Result<u32, RemotingError> {
    let configured = topic.read_queue_nums.max(topic.write_queue_nums).min(MOST_QUEUES);
    let mut count = configured;
    for queue in configured..MOST_QUEUES {
        match broker.max_offset(&topic.topic_name, queue).await {
            Ok(1..) => count = queue + 1,
            Ok(_) if queue + 1 < USUAL_QUEUES && !topic.topic_name.starts_with('%') => {}
            // A static topic refuses a queue that it does not have.
            Err(error) if !error.is_answer() => return Err(error),
            _ => break,
        }
    }
    Ok(count)
}

pub(super) async fn spans(broker: &Broker, all: BTreeSet<(String, u32)>, doubt: Doubt) -> Result<Spans, RemotingError> {
    let one = |queue: (String, u32)| async move { span(broker, &queue.0, queue.1, doubt).await.map(|it| (queue, it)) };
    stream::iter(all).map(one).buffer_unordered(AT_ONCE).try_collect().await
}

/// Returns where each of these queues ends, in their order.
pub(super) async fn ends(broker: &Broker, all: BTreeSet<(String, u32)>) -> Result<Vec<i64>, RemotingError> {
    let one = |(topic, queue): (String, u32)| async move { broker.max_offset(&topic, queue).await };
    stream::iter(all).map(one).buffered(AT_ONCE).try_collect().await
}

pub async fn span(broker: &Broker, topic: &str, queue: u32, doubt: Doubt) -> Result<Range<i64>, RemotingError> {
    let end = broker.max_offset(topic, queue).await?;
    Ok(if end > 0 { start(broker, topic, queue, end, doubt).await? } else { 0 }..end)
}

/// Returns the offset of the first message that a consumer can get.
pub async fn start(broker: &Broker, topic: &str, queue: u32, end: i64, doubt: Doubt) -> Result<i64, RemotingError> {
    // In this order, because a start that moves between the requests must not vouch for the earlier one.
    let has_first = answer(broker.has_first_message(topic, queue).await)?;
    let (mut low, mut high) = (broker.min_offset(topic, queue).await?.max(0), end);
    let mut at = end.saturating_sub(1);
    while has_first != Some(true) && low < high {
        match is_gone(broker, topic, queue, at).await? {
            Some(true) => low = at + 1,
            Some(false) => high = at,
            None if doubt == Doubt::Exclude => return Ok(high),
            None if has_first == Some(false) && is_last_gone(broker, topic, queue, end).await? => return Ok(end),
            None => break,
        }
        at = low.midpoint(high);
    }
    Ok(low)
}

/// Returns whether the broker leads a consumer past this offset; `None` if it refuses to say.
async fn is_gone(broker: &Broker, topic: &str, queue: u32, at: i64) -> Result<Option<bool>, RemotingError> {
    let Some(pulled) = answer(broker.pull(TOOLS_CONSUMER_GROUP, topic, queue, at, 1).await)? else { return Ok(None) };
    Ok(match pulled.messages.first() {
        Some(first) => Some(first.queue_offset > at && pulled.next_offset > at + 1),
        None => (pulled.next_offset > at).then_some(true),
    })
}

/// Returns whether a queue has lost its last message as well as its first. A broker also tells that of a queue that nobody
/// may read, such as one of a topic that was shrunk.
async fn is_last_gone(broker: &Broker, topic: &str, queue: u32, end: i64) -> Result<bool, RemotingError> {
    Ok(end == 1 || answer(broker.newest_offset(topic, queue).await)?.is_some_and(|newest| newest < end - 1))
}

/// Turns a refusal into `None`.
fn answer<T>(result: Result<T, RemotingError>) -> Result<Option<T>, RemotingError> {
    result.map(Some).or_else(|error| if error.is_answer() { Ok(None) } else { Err(error) })
}
