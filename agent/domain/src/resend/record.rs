//! A record of a commit log, and how far it has come on its way to a consumer. The broker stores a message that it
//! holds back under a topic of its own, and later stores a copy under the real topic (`ScheduleMessageService`,
//! `TimerMessageStore`, `EndTransactionProcessor`; 4.9.4 and 5.3.3).

use crate::vocabulary::Timestamp;
use std::collections::BTreeMap;

pub(super) const SCHEDULE: &str = "SCHEDULE_TOPIC_XXXX";
pub(super) const TIMER: &str = "rmq_sys_wheel_timer";
pub(super) const HALF: &str = "RMQ_SYS_TRANS_HALF_TOPIC";
/// Its bodies list the queue offsets of half messages whose transactions have ended.
pub(super) const ENDED_HALVES: &str = "RMQ_SYS_TRANS_OP_HALF_TOPIC";
/// Half messages whose producer never answered.
const UNANSWERED: &str = "TRANS_CHECK_MAX_TIME_TOPIC";
/// The topics of `TopicValidator` that have no prefix of the system.
const OF_THE_SYSTEM: [&str; 6] =
    [SCHEDULE, "BenchmarkTest", "CHECKPOINT_TOPIC", "OFFSET_MOVED_EVENT", "SELF_TEST_TOPIC", "TBW102"];

/// Names of properties (`MessageConst`).
pub(super) mod property {
    pub const DELAY: &str = "DELAY";
    pub const REAL_QUEUE: &str = "REAL_QID";
    pub const REAL_TOPIC: &str = "REAL_TOPIC";
    pub const TIMER_DELIVER: &str = "TIMER_DELIVER_MS";
    pub const TIMER_OUT: &str = "TIMER_OUT_MS";
    pub const TIMER_RECALL: &str = "TIMER_DEL_UNIQKEY";
    pub const TIMER_ROLLS: &str = "TIMER_ROLL_TIMES";
    pub const UNIQUE_KEY: &str = "UNIQ_KEY";
}

/// A record as the broker stored it.
#[derive(Debug, Clone, Copy)]
pub struct Record<'r> {
    pub topic: &'r str,
    pub queue: u32,
    pub queue_offset: i64,
    pub sys_flag: i32,
    /// Milliseconds since 1970, by the producer's clock.
    pub born: i64,
    pub stored: Timestamp,
    pub retries: i32,
    pub properties: &'r BTreeMap<String, String>,
    pub body: &'r [u8],
    /// Its body matches its checksum.
    pub is_whole: bool,
}

/// How far a message has come. A copy has a later stage than the record that it was made from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// RocketMQ's own record.
    Internal,
    /// It waits for the end of its transaction.
    Half,
    /// It waits for its time.
    Waiting,
    /// Consumers can read it.
    Delivered,
}

impl<'r> Record<'r> {
    /// Returns the topic that its producer named.
    pub fn real_topic(&self) -> &'r str {
        self.destination().map_or(self.topic, |(topic, _)| topic)
    }

    pub(super) fn property(&self, name: &str) -> Option<&'r str> {
        self.properties.get(name).map(String::as_str)
    }

    pub(super) fn number(&self, name: &str) -> Option<u64> {
        self.property(name)?.parse().ok()
    }

    fn is_half(&self) -> bool {
        self.topic == UNANSWERED || self.topic.starts_with("RMQ_SYS_") && self.topic.ends_with("_TRANS_HALF_TOPIC")
    }

    /// Returns the topic and queue where consumers read it; `None` if a held record does not say.
    pub(super) fn destination(&self) -> Option<(&'r str, u32)> {
        if !self.is_half() && ![SCHEDULE, TIMER].contains(&self.topic) {
            return Some((self.topic, self.queue));
        }
        Some((self.property(property::REAL_TOPIC)?, self.property(property::REAL_QUEUE)?.parse().ok()?))
    }

    pub(super) fn stage(&self) -> Stage {
        let has = |name| self.property(name).is_some();
        match self.topic {
            _ if self.is_half() => Stage::Half,
            // A roll repeats a record that lies earlier, in this file or in the log that the group kept.
            TIMER if has(property::TIMER_ROLLS) || has(property::TIMER_RECALL) => Stage::Internal,
            _ if self.destination().is_some_and(|(topic, _)| is_of_the_system(topic)) => Stage::Internal,
            SCHEDULE | TIMER => Stage::Waiting,
            _ => Stage::Delivered,
        }
    }
}

fn is_of_the_system(topic: &str) -> bool {
    OF_THE_SYSTEM.contains(&topic) || topic.starts_with("rmq_sys_") || topic.starts_with("RMQ_SYS_")
}
