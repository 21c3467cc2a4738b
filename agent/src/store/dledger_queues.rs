//! Closes the gaps that a power loss leaves in the consume queues of a DLedger store.
//!
//! Each queue reaches the disk at its own time. The broker indexes its log from the newest entry of any queue on (4.9.4
//! `DLedgerCommitLog.recoverAbnormally`), so a queue that lost more lacks those messages for good, and misplaces all later
//! ones. If every queue ends before the first missing message, the broker indexes the rest again.

use super::{
    commit_log::{Files, LogError},
    offsets::{UNIT, is_rocksdb},
};
use crate::{host::files, rocketmq::remoting::StoredMessage};
use bytes::{Buf, Bytes};
use std::{collections::BTreeMap, io, path::Path};

/// The size in the entries that pad the first file of a queue.
const PADDING: u32 = i32::MAX as u32;
/// The bytes of a DLedger entry before its message. They begin with u32 magic and u32 size.
const ENVELOPE: usize = 48;
/// The magic of the filler at the end of a file.
const FILLER: u32 = u32::MAX;
/// How far before the log's last file a gap can be. The broker flushes every queue once a minute.
const WINDOW: u64 = 1 << 30;
/// Bytes to read at once.
const PIECE: u64 = UNIT << 12;
/// The bit of `sys_flag` in prepared and rolled-back transactions, which no queue gets.
const NOT_QUEUED: i32 = 4;

struct Queue {
    files: Files,
    /// The position of its first empty entry, where the broker ends it.
    end: u64,
    /// The log offset of its last message, or 0.
    last: u64,
}

impl Queue {
    fn open(folder: &Path) -> Result<Self, LogError> {
        let files = Files::open(folder)?;
        // As the broker does, trust all but the last three files.
        let mut end = files.start_before_last(2 * files.file_size());
        loop {
            let piece = files.bytes(end..end + PIECE)?;
            let written = piece.chunks_exact(UNIT as usize).take_while(|it| it[8..12] != [0; 4]).count() as u64 * UNIT;
            end += written;
            if written < PIECE {
                return Ok(Self { last: offset_before(&files, end)?, files, end });
            }
        }
    }

    /// Drops the entries of the messages from a log offset on.
    fn cut(&mut self, offset: u64) -> Result<(), LogError> {
        let first = self.files.min().unwrap_or_default();
        let (mut kept, mut dropped) = (first / UNIT, self.end / UNIT);
        while kept < dropped {
            let middle = kept.midpoint(dropped);
            if offset_before(&self.files, (middle + 1) * UNIT)? < offset { kept = middle + 1 } else { dropped = middle }
        }
        if offset_before(&self.files, kept * UNIT)? > 0 {
            return self.files.truncate(kept * UNIT);
        }
        // The broker would take padding at the end for a message, and pads only a new file.
        self.files.truncate(first)?;
        self.files.remove_blank().map(drop)
    }
}

/// Returns the log offset in the entry that ends at a position, or 0 if that names no message.
fn offset_before(queue: &Files, position: u64) -> Result<u64, LogError> {
    let mut entry = Bytes::from(queue.bytes(position.saturating_sub(UNIT)..position)?);
    Ok(entry.try_get_u64().ok().filter(|_| entry.try_get_u32() != Ok(PADDING)).unwrap_or_default())
}

pub(super) fn names(folder: &Path) -> Result<Vec<String>, LogError> {
    files::entries(folder).map_err(|error| LogError::read(folder, io::Error::other(error)))
}

/// Cuts all queues at the first message that its queue lacks, and returns its offset. It may be interrupted and called
/// again. It leaves a store alone that has queues of another kind.
///
/// # Errors
/// A file cannot be read or written.
pub(super) fn repair(store: &Path, log: &Files) -> Result<Option<u64>, LogError> {
    let (folder, mut queues) = (store.join("consumequeue"), BTreeMap::new());
    if is_rocksdb(&folder) || !names(&store.join("batchconsumequeue"))?.is_empty() {
        return Ok(None);
    }
    for topic in names(&folder)?.into_iter().filter(|it| folder.join(it).is_dir()) {
        for id in names(&folder.join(&topic))?.iter().filter_map(|it| it.parse::<u32>().ok()) {
            queues.insert((topic.clone(), id), Queue::open(&folder.join(&topic).join(id.to_string()))?);
        }
    }
    let Some(gap) = first_gap(log, &queues)? else { return Ok(None) };
    queues.values_mut().filter(|it| it.last > gap).try_for_each(|it| it.cut(gap))?;
    Ok(Some(gap))
}

/// A message without a queue's folder is no gap: its topic was deleted.
fn first_gap(log: &Files, queues: &BTreeMap<(String, u32), Queue>) -> Result<Option<u64>, LogError> {
    let newest = queues.values().map(|it| it.last).max().unwrap_or_default();
    let (mut at, mut piece) = (log.start_before_last(WINDOW), Bytes::new());
    while at < newest {
        if piece.len() < ENVELOPE {
            piece = log.bytes(at..at + PIECE)?.into();
        }
        let mut head = &piece[..];
        let (Ok(magic), Ok(size)) = (head.try_get_u32(), head.try_get_u32()) else { break };
        if magic == FILLER {
            (at, piece) = (log.after(at).unwrap_or(newest), Bytes::new());
            continue;
        }
        if piece.len() < size as usize && u64::from(size) <= log.file_size() {
            piece = log.bytes(at..at + PIECE.max(size.into()))?.into();
        }
        if !(ENVELOPE..=piece.len()).contains(&(size as usize)) {
            break;
        }
        let offset = at + ENVELOPE as u64;
        if let Some(message) = StoredMessage::read(&mut piece.split_to(size as usize).slice(ENVELOPE..))
            && message.sys_flag & NOT_QUEUED == 0
            && queues.get(&(message.topic, message.queue_id)).is_some_and(|it| it.last < offset)
        {
            return Ok(Some(offset));
        }
        at += u64::from(size);
    }
    Ok(None)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::{commit_log::tests::message, recovery, timers::tests::write_files};
    use proptest::prelude::*;
    use std::fs;
    use tempfile::TempDir;

    /// A file of the log has three entries of 200 bytes and a filler.
    const FILE: usize = 700;

    /// Returns a store with a message for each of these queues. `kept` says how many entries each queue has on the disk.
    fn store(ids: &[usize], kept: &[usize], padding: usize) -> TempDir {
        let entry = |offset: u64, size: u32| [&offset.to_be_bytes()[..], &size.to_be_bytes(), &[0; 8]].concat();
        let (mut log, mut queues) = (Vec::new(), vec![entry(0, PADDING).repeat(padding); 3]);
        for id in ids {
            if log.len() % FILE == 600 {
                log.extend([[FILLER, 100].map(u32::to_be_bytes).concat(), vec![0; 92]].concat());
            }
            log.extend([[1, 200].map(u32::to_be_bytes).concat(), vec![0; 40]].concat());
            queues[*id].extend(entry(log.len() as u64, 152));
            let mut message = message(log.len() as u64, 152, 7);
            message[15] = *id as u8;
            log.extend(message);
        }
        let store = tempfile::tempdir().unwrap();
        write_files(&store.path().join("dledger-n0/data"), &log, FILE);
        for (id, (queue, kept)) in queues.iter_mut().zip(kept).enumerate() {
            queue.truncate((padding + kept) * 20);
            write_files(&store.path().join(format!("consumequeue/Top/{id}")), queue, 60);
        }
        fs::write(store.path().join("abort"), "").unwrap();
        store
    }

    /// Prepares a store, and returns the number of entries in each queue.
    fn entries(store: &TempDir) -> [usize; 3] {
        recovery::prepare(store.path(), &store.path().join("dledger-n0/data"), None);
        [0, 1, 2].map(|id| Queue::open(&store.path().join(format!("consumequeue/Top/{id}"))).unwrap().end as usize / 20)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn the_queues_keep_exactly_the_messages_before_the_first_gap(
            ids in prop::collection::vec(0..3_usize, 1..40),
            kept in [0..16_usize, 0..16, 0..16],
        ) {
            let mut expected = [0; 3];
            for id in &ids {
                if expected[*id] == kept[*id] {
                    break;
                }
                expected[*id] += 1;
            }
            let store = store(&ids, &kept, 0);
            prop_assert_eq!([entries(&store), entries(&store)], [expected; 2]);
        }
    }

    #[test]
    fn a_deleted_queue_is_no_gap() {
        assert_eq!(entries(&store(&[0, 2, 1, 0], &[2, 1], 0)), [2, 1, 0]);
    }

    #[test]
    fn a_queue_does_not_end_in_padding() {
        assert_eq!(entries(&store(&[0, 0, 1], &[1, 1], 2)), [3, 0, 0]);
    }
}
