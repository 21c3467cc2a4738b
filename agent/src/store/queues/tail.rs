//! Gives the messages that a closed store has fetched from its master their entries in the queues. Its broker then needs no
//! recovery, which would read the log's whole last file and build the queues of deleted topics again.

use super::{Queue, UNIT, write};
use crate::{
    rocketmq::{remoting, tables},
    store::commit_log::{Files, LogError, PIECE},
};
use bytes::Bytes;
use rocketmq_agent_domain::{
    admission::queues::Entry,
    rocketmq::commit_log::{Frame, frame},
};
use std::{collections::BTreeMap, ops::Range, path::Path};

/// The fetched messages of one queue.
#[derive(Debug, PartialEq, Eq)]
pub struct QueueTail {
    pub topic: String,
    pub queue: u32,
    /// The queue offset of the first one.
    first: u64,
    places: Vec<Range<u64>>,
}

impl QueueTail {
    /// Returns the messages from the boundary `from` on, by queue. `None` if they are many, or need more than one entry.
    ///
    /// # Errors
    /// A file cannot be read or written, as in the next functions.
    pub fn all(store: &Path, log: &Files, from: u64) -> Result<Option<Vec<Self>>, LogError> {
        let (end, table) = (log.end()?, tables::topics(store).ok());
        let Some(table) = table.filter(|_| end.saturating_sub(from) <= PIECE) else { return Ok(None) };
        let (mut all, mut at) = (BTreeMap::new(), from);
        while at < end {
            let bytes = log.at(at)?;
            let (kind, start) = (frame(&bytes, at), at);
            let Some(size) = kind.size() else { return Ok(None) };
            at += size;
            if kind == (Frame::Blank { size }) {
                continue;
            }
            let message = remoting::StoredMessage::read(&mut Bytes::from(bytes));
            let Some(it) = message.filter(|it| has_one_entry(it, table.get(&it.topic))) else { return Ok(None) };
            let (topic, queue, first) = (it.topic, it.queue_id, it.queue_offset.cast_unsigned());
            let tail = all.entry((topic.clone(), queue)).or_insert(Self { topic, queue, first, places: Vec::new() });
            tail.places.push(start..at);
        }
        Ok(Some(all.into_values().collect()))
    }

    pub fn offsets(&self) -> Range<u64> {
        self.first..self.first.saturating_add(self.places.len() as u64)
    }

    /// Writes the master's entries. Returns false, and changes nothing, unless they are those of these messages and
    /// continue the queue.
    pub fn append(&self, store: &Path, entries: &[u8]) -> Result<bool, LogError> {
        let places = entries.as_chunks().0.iter().map(|it| Entry::read(it).message());
        if !places.eq(self.places.iter().cloned().map(Some)) {
            return Ok(false);
        }
        let mut queue = Queue::open(store, &self.topic, self.queue)?;
        let own = queue.span(&(self.places[0].start..u64::MAX))?.offsets;
        // A queue that begins in the tail was copied whole.
        if own.start != self.first || own.end > self.offsets().end || queue.files.min().is_none() {
            return Ok(false);
        }
        let (at, size) = (self.first * UNIT, queue.files.file_size().max(UNIT));
        write(&mut queue.files, at, entries, size)?;
        queue.files.sync(at..u64::MAX).map(|()| true)
    }
}

/// Light queues, batch queues and compacted topics have further files, which only the broker can write.
fn has_one_entry(message: &remoting::StoredMessage, topic: Option<&remoting::TopicConfig>) -> bool {
    let is_usual = |key: &str, usual: &str| topic.and_then(|it| it.attributes.get(key)).is_none_or(|it| it == usual);
    !message.properties.contains_key("INNER_MULTI_DISPATCH")
        && is_usual("queue.type", "SimpleCQ")
        && is_usual("cleanup.policy", "DELETE")
}
