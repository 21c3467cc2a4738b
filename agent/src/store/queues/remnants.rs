//! Removes what lost messages have left in the queues of a store that is about to recover.
//!
//! The broker ends each queue where its log ends, but only in memory (`ConsumeQueue.truncateDirtyLogicFiles`, 4.9.4 and
//! 5.5.0). At a later start the entries behind that end return, and point into other messages. It also takes a blank
//! file for one with a message. That member then numbers the queue otherwise than its partner, and drops an entry.

use super::{FOLDER, Queue, UNIT, ids, topics, write};
use crate::store::{commit_log::LogError, offsets::is_rocksdb};
use rocketmq_agent_domain::admission::queues::{ENTRY, Entry};
use std::path::Path;

/// Ends each queue with its last message before `log_end`, and returns how many have changed. The caller flushes the disk.
///
/// # Errors
/// A file cannot be read or written. The other queues are trimmed all the same.
pub fn trim(store: &Path, log_end: u64) -> Result<usize, LogError> {
    if is_rocksdb(&store.join(FOLDER)) {
        return Ok(0);
    }
    let mut results = Vec::new();
    for topic in topics(store)? {
        match ids(store, &topic) {
            Ok(ids) => results.extend(ids.into_iter().map(|id| Queue::open(store, &topic, id)?.trim(log_end))),
            Err(error) => results.push(Err(error)),
        }
    }
    results.into_iter().map(|it| it.map(usize::from)).sum()
}

impl Queue {
    fn trim(&mut self, log_end: u64) -> Result<bool, LogError> {
        let kept = self.offset_at(self.start(), log_end)?;
        let end = self.offset_at(kept, u64::MAX)?;
        // Entries are in the order of the log. If the last one is within it, an earlier one is only damaged.
        let mut has_changed = end > kept && self.entry(end - 1)?.message().is_some_and(|it| it.end > log_end);
        if has_changed {
            let size = self.files.file_size().max(UNIT);
            write(&mut self.files, kept * UNIT, &vec![0; (end - kept) as usize * ENTRY], size)?;
            self.block = None;
        }
        while let Some(last) = self.files.start_of(u64::MAX)
            && !self.has_message(last, kept)?
        {
            self.files.remove_last()?;
            has_changed = true;
        }
        Ok(has_changed)
    }

    /// Returns whether the last file, which begins at the byte `last`, names a message. Most do before the offset `kept`.
    fn has_message(&mut self, last: u64, kept: u64) -> Result<bool, LogError> {
        if kept * UNIT > last && self.entry(kept - 1)?.message().is_some() {
            return Ok(true);
        }
        Ok(self.files.bytes(last..u64::MAX)?.as_chunks().0.iter().any(|it| Entry::read(it).message().is_some()))
    }
}
