//! Decides what becomes of each message of a lost branch of the commit log. In: the records of a set-aside file, and
//! what the group's master has. Out: a message to send, a reason to keep it, or nothing to do. Pure.
//!
//! ```text
//! all records ─Copies→ those that a later record replaces      one record ─fate→ Send | Keep | Skip ─→ Progress
//! ```
//!
//! See `docs/decisions/0085-branches.md`.

mod copies;
pub mod finding;
mod lost_timers;
mod progress;
mod record;

pub use copies::Copies;
pub use lost_timers::{Deliveries, TimerSearch, resend_of_timer};
pub use progress::{Progress, Settled};
pub use record::Record;

use crate::{language::Text, vocabulary::Timestamp};
use record::{Stage, property};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The bits of `MessageSysFlag` that describe the content: compressed, several tags, and the kind of compression.
const OF_CONTENT: i32 = 1 | 2 | 7 << 8;
/// `MessageSysFlag.INNER_BATCH_FLAG` (5.x): the body holds several messages.
const INNER_BATCH: i32 = 1 << 7;
const RETRY: &str = "%RETRY%";
const DEAD_LETTERS: &str = "%DLQ%";

/// Properties that describe one stored copy, or that would make the broker hold the message back again. A delivered
/// copy can still have `DELAY` and `TRAN_MSG` (4.x). With `WAIT=false` the broker answers SEND_OK before the message is
/// safe.
const OF_THE_COPY: [&str; 17] = [
    "CLUSTER",
    property::DELAY,
    "INNER_MULTI_QUEUE_OFFSET",
    property::REAL_QUEUE,
    property::REAL_TOPIC,
    "TIMER_DELAY_MS",
    "TIMER_DELAY_SEC",
    property::TIMER_DELIVER,
    "TIMER_DEQUEUE_MS",
    "TIMER_ENQUEUE_MS",
    property::TIMER_OUT,
    property::TIMER_ROLLS,
    "TRANSACTION_CHECK_TIMES",
    "TRAN_MSG",
    "TRAN_PREPARED_QUEUE_OFFSET",
    "WAIT",
    "__CRC32#",
];

/// What the master has that receives the messages.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Destination {
    /// The topics that accept sends.
    pub topics: BTreeMap<String, Topic>,
    pub consumer_groups: BTreeSet<String>,
    /// The delay of level 1, 2 and so on.
    pub delay_levels: Vec<Duration>,
    pub has_timer: bool,
}

/// A topic of the master.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Topic {
    /// How many queues can be both written and read.
    pub queues: u32,
    pub is_ordered: bool,
}

/// What becomes of a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fate {
    Send(Resend),
    /// It stays in the file, and a person is told.
    Keep(Obstacle),
    /// It is one of RocketMQ's own records, and no consumer waits for it.
    Skip,
}

/// Where and how a record is sent. Body, flag, born time and number of retries stay as they are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resend {
    pub topic: String,
    pub queue: u32,
    pub sys_flag: i32,
    pub properties: BTreeMap<String, String>,
}

/// Why a message is not sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Obstacle {
    /// It would arrive after newer messages of its queue.
    Ordered,
    /// Its transaction was neither committed nor rolled back.
    Transaction,
    NoTopic,
    /// A retry for no consumer group of the master. A pop consumer's retry is one: only the broker may write it.
    Retry,
    Batch,
    /// Its time has not come, and the master cannot hold it back.
    Delay,
    Damaged,
    Refused,
}

impl Obstacle {
    pub fn in_words(self) -> Text {
        match self {
            Self::Ordered => text!("ordered", "顺序消息"),
            Self::Transaction => text!("open transaction", "事务未结束"),
            Self::NoTopic => text!("topic missing or read-only", "主题不存在或只读"),
            Self::Retry => text!("retry of a pop consumer or an unknown group", "pop 消费者或未知消费组的重试"),
            Self::Batch => text!("stored as a batch", "按批存储"),
            Self::Delay => text!("the master cannot delay it", "主节点无法延迟投递"),
            Self::Damaged => text!("damaged", "已损坏"),
            Self::Refused => text!("refused by the master", "被主节点拒绝"),
        }
    }
}

/// Returns what becomes of a record that no later one replaces. `with_ordered`: a person accepts a changed order.
pub fn fate(record: &Record<'_>, master: &Destination, with_ordered: bool, now: Timestamp) -> Fate {
    if !record.is_whole {
        return Fate::Keep(Obstacle::Damaged);
    }
    match record.stage() {
        Stage::Internal => Fate::Skip,
        Stage::Half => Fate::Keep(Obstacle::Transaction),
        Stage::Waiting | Stage::Delivered => {
            resend(record, master, with_ordered, now).map_or_else(Fate::Keep, Fate::Send)
        }
    }
}

fn resend(record: &Record<'_>, master: &Destination, with_ordered: bool, now: Timestamp) -> Result<Resend, Obstacle> {
    let (name, queue) = record.destination().ok_or(Obstacle::Damaged)?;
    // The broker would create the consumer group that the rest of the name spells (`handleRetryAndDLQ`).
    if name.strip_prefix(RETRY).is_some_and(|group| !master.consumer_groups.contains(group)) {
        return Err(Obstacle::Retry);
    }
    let topic = master.topics.get(name).filter(|topic| topic.queues > 0).ok_or(Obstacle::NoTopic)?;
    // 5.x marks the retry topic as ordered if the group reads any ordered topic (`ClientManageProcessor.heartBeat`).
    let has_left_its_queue = name.starts_with(RETRY) || name.starts_with(DEAD_LETTERS);
    let is_ordered = !has_left_its_queue && (topic.is_ordered || record.property("__SHARDINGKEY").is_some());
    if is_ordered && !with_ordered {
        return Err(Obstacle::Ordered);
    }
    if record.sys_flag & INNER_BATCH != 0 {
        return Err(Obstacle::Batch);
    }
    let mut properties = record.properties.clone();
    properties.retain(|name, _| !OF_THE_COPY.contains(&name.as_str()));
    properties.extend(delay(record, master, now)?.map(|(name, value)| (name.to_owned(), value.to_string())));
    Ok(Resend {
        topic: name.to_owned(),
        queue: queue % topic.queues,
        sys_flag: record.sys_flag & OF_CONTENT,
        properties,
    })
}

/// Returns the property that holds a message back for the rest of its delay; `None` if it is due.
fn delay(record: &Record<'_>, master: &Destination, now: Timestamp) -> Result<Option<(&'static str, u64)>, Obstacle> {
    match record.topic {
        record::SCHEDULE => {
            // The queue is the level minus 1. The broker treats a level that it lacks as its highest.
            let levels = &master.delay_levels;
            let whole = levels.get(record.queue as usize).or(levels.last()).ok_or(Obstacle::Delay)?;
            let rest = (record.stored + *whole).since(now).min(*whole);
            let covering = (1..).zip(levels).filter(|(_, delay)| **delay >= rest).min_by_key(|(_, delay)| **delay);
            Ok(covering.filter(|_| !rest.is_zero()).map(|(level, _)| (property::DELAY, level)))
        }
        record::TIMER => {
            // The broker rounds a time down to its slot, and a time on the boundary to the slot before
            // (`HookUtils.transformTimerMessage`). One millisecond more gives the same slot again.
            let due = record.number(property::TIMER_OUT).ok_or(Obstacle::Damaged)?.saturating_add(1);
            match due > now.0 {
                true if master.has_timer => Ok(Some((property::TIMER_DELIVER, due))),
                true => Err(Obstacle::Delay),
                false => Ok(None),
            }
        }
        _ => Ok(None),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests;
