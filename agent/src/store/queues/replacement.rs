//! Replaces a queue of a stopped broker with a copy of its master's. The old files are kept.

use super::{Queue, UNIT, folder, write};
use crate::{
    host::{
        presence,
        untrusted::{self, paths},
    },
    rocketmq::remoting::StoredMessage,
    store::commit_log::{Files, LogError},
};
use bytes::Bytes;
use rocketmq_agent_domain::{
    admission::{
        branch::Part,
        queues::{Difference, FILLER, is_deleted},
    },
    rocketmq::commit_log::frame,
    vocabulary::Timestamp,
};
use std::{
    fs, io,
    ops::Range,
    path::{Path, PathBuf},
};

/// The folder of the copy, in the store.
const DRAFT: &str = "new-queue";
/// The folder of replaced queues, in the store.
const KEPT: &str = "set-aside-queues";

/// The work on one queue. After an interruption, the next comparison begins it again.
#[derive(Debug, Clone)]
pub struct Replacement {
    pub store: PathBuf,
    pub difference: Difference,
    /// `mappedFileSizeConsumeQueue`.
    pub file_size: u64,
}

fn unwritten(path: &Path) -> impl Fn(io::Error) -> LogError {
    move |source| LogError::Write { path: path.to_owned(), source }
}

impl Replacement {
    /// Deletes the copy of an earlier attempt.
    ///
    /// # Errors
    /// A file cannot be read or written, as in the next functions.
    pub fn begin(&self) -> Result<(), LogError> {
        let deleted = untrusted::folder(&self.store).and_then(|store| untrusted::delete(store, DRAFT.as_ref()));
        untrusted::if_there(deleted).map(drop).map_err(unwritten(&self.store))
    }

    /// Appends the entries that begin at the queue offset `first`.
    pub fn append(&self, first: u64, entries: &[u8]) -> Result<(), LogError> {
        let (mut files, size) = (Files::open(&self.store.join(DRAFT))?, self.file_size.max(1).next_multiple_of(UNIT));
        let at = first.saturating_mul(UNIT);
        if files.min().is_none() {
            files.begin(at - at % size, size)?;
            files.write(at - at % size, &FILLER.repeat((at % size / UNIT) as usize), size)?;
        }
        write(&mut files, at, entries, size)
    }

    /// Returns the messages of a log that only the old queue has, and that no deletion of their topic explains.
    pub fn hidden(&self, log: &Files) -> Result<Part, LogError> {
        let mut new = Queue::in_folder(&self.store.join(DRAFT))?;
        let (origin, mut next) = (new.entry(0)?, self.difference.master.offsets.start);
        self.old_messages(log, |place| {
            if is_deleted(place, &origin) {
                return Ok(false);
            }
            next = new.offset_at(next, place.start)?;
            Ok(new.entry(next)?.message().as_ref() != Some(place))
        })
    }

    /// Returns the messages of the old queue that lie before all of the master's.
    pub fn earlier(&self, log: &Files) -> Result<Part, LogError> {
        self.old_messages(log, |place| Ok(self.difference.master.places.is_none_or(|(first, _)| place.start < first)))
    }

    fn old_messages(
        &self,
        log: &Files,
        mut is_wanted: impl FnMut(&Range<u64>) -> Result<bool, LogError>,
    ) -> Result<Part, LogError> {
        let Difference { topic, queue, own, .. } = &self.difference;
        let (mut old, mut found) = (Queue::open(&self.store, topic, *queue)?, Part::default());
        for offset in own.offsets.clone() {
            let Some(place) = old.entry(offset)?.message() else { continue };
            if !is_wanted(&place)? {
                continue;
            }
            // The place may hold a placeholder, or a message of another branch.
            let bytes = log.at(place.start)?;
            if let Some(stored_at) = frame(&bytes, place.start).stored_at()
                && StoredMessage::read(&mut Bytes::from(bytes))
                    .is_some_and(|it| (&it.topic, &it.queue_id) == (topic, queue))
            {
                found.add(place, stored_at);
            }
        }
        Ok(found)
    }

    /// Moves the old queue aside, and puts the copy in its place.
    pub fn finish(&self, now: Timestamp) -> Result<(), LogError> {
        let Difference { topic, queue, master, .. } = &self.difference;
        let (place, draft) = (folder(&self.store, topic, *queue)?, self.store.join(DRAFT));
        let mut new = Queue::in_folder(&draft)?;
        // A broker takes a last filler for a message that ends at 2 GiB, and would drop all entries before that.
        let has_message = new.entry(master.offsets.end.saturating_sub(1))?.message().is_some();
        if has_message {
            new.files.sync(0..u64::MAX)?;
        }
        if presence::of(&place).may_be_present() {
            let kept = self.store.join(KEPT).join(now.0.to_string()).join(topic).join(queue.to_string());
            move_folder(&place, &kept).map_err(unwritten(&kept))?;
        }
        if has_message { move_folder(&draft, &place).map_err(unwritten(&place)) } else { self.begin() }
    }
}

fn move_folder(from: &Path, to: &Path) -> io::Result<()> {
    let above = to.with_file_name("");
    fs::create_dir_all(&above)?;
    fs::rename(from, to)?;
    paths::open(above)?.sync_all()
}
