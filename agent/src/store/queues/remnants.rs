//! Removes what a power loss has left in the queues of a store that is about to recover.
//!
//! The broker ends each queue where its log ends, but only in memory (`ConsumeQueue.truncateDirtyLogicFiles`, 5.5.0).
//! At a later start the entries behind that end return, and point into other messages. It also takes a blank file for
//! one with a message. That member then numbers the queue otherwise than its partner, and drops an entry.

use super::{FOLDER, Queue, UNIT, names, write};
use crate::{
    rocketmq::{backlog::DELAYED, remoting::StoredMessage},
    store::{
        commit_log::{Files, LogError},
        offsets::is_rocksdb,
    },
};
use bytes::Bytes;
use rocketmq_agent_domain::admission::queues::Entry;
use std::path::Path;

/// The folder of each kind of queue, and the length of its entries. An entry of a batch queue begins like a plain one.
const KINDS: [(&str, u64); 2] = [(FOLDER, UNIT), ("batchconsumequeue", 46)];
const PAGE: u64 = 4096;

/// Ends each queue with its last whole entry of a message in the log, and returns how many have changed. Without a log,
/// it only removes blank files. The caller flushes the disk.
///
/// # Errors
/// A file cannot be read or written. The other queues are trimmed all the same.
pub fn trim(store: &Path, log: Option<&Files>) -> Result<usize, LogError> {
    let log_end = log.filter(|it| it.min().is_some()).map_or(Ok(u64::MAX), Files::end)?;
    let mut results = Vec::new();
    for (kind, unit) in KINDS.map(|(name, unit)| (store.join(name), unit)).iter().filter(|it| !is_rocksdb(&it.0)) {
        for topic in names(kind)?.iter().map(|name| kind.join(name)) {
            let trim = |id: &String| Queue { unit: *unit, ..Queue::in_folder(&topic.join(id))? }.trim(log, log_end);
            match names(&topic) {
                Ok(ids) => results.extend(ids.iter().map(trim)),
                Err(error) => results.push(Err(error)),
            }
        }
    }
    results.into_iter().map(|it| it.map(usize::from)).sum()
}

impl Queue {
    fn trim(&mut self, log: Option<&Files>, log_end: u64) -> Result<bool, LogError> {
        let mut kept = self.offset_at(self.start(), log_end)?;
        let end = self.offset_at(kept, u64::MAX)?;
        // Entries are in the order of the log. If the last one is within it, an earlier one is only damaged.
        if end > kept && self.entry(end - 1)?.message().is_none_or(|it| it.end <= log_end) {
            return Ok(false);
        }
        if let Some(log) = log.filter(|_| kept > self.start()) {
            kept -= u64::from(self.has_lost_tag(kept - 1, log)?);
        }
        let mut has_changed = end > kept;
        if has_changed {
            let size = self.files.file_size().max(self.unit);
            write(&mut self.files, kept * self.unit, &vec![0; ((end - kept) * self.unit) as usize], size)?;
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

    /// Returns whether the hash of an entry's tag lay in a page that never reached the disk. The recovery keeps such an
    /// entry, and a consumer that subscribes to the tag passes over it. For a delayed message, the field says when it is due.
    fn has_lost_tag(&mut self, offset: u64, log: &Files) -> Result<bool, LogError> {
        let (at, end) = (offset * self.unit, offset * self.unit + UNIT);
        let in_page = (at - self.files.start_of(at).unwrap_or_default()) % PAGE;
        if in_page + UNIT <= PAGE || self.files.bytes(end - 4..end)? != [0; 4] {
            return Ok(false);
        }
        let Some(place) = self.entry(offset)?.message() else { return Ok(false) };
        let message = StoredMessage::read(&mut Bytes::from(log.at(place.start)?));
        Ok(message.is_some_and(|it| it.topic == DELAYED || it.properties.get("TAGS").is_some_and(|it| !it.is_empty())))
    }

    /// Returns whether the last file, which begins at the byte `last`, names a message. Most do before the offset `kept`.
    fn has_message(&mut self, last: u64, kept: u64) -> Result<bool, LogError> {
        if kept * self.unit > last && self.entry(kept - 1)?.message().is_some() {
            return Ok(true);
        }
        let bytes = self.files.bytes(last..u64::MAX)?;
        let mut entries = bytes.chunks(self.unit as usize).filter_map(<[u8]>::first_chunk);
        Ok(entries.any(|it| Entry::read(it).message().is_some()))
    }
}
