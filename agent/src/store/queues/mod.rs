//! The consume queues of a store. Each is a folder `consumequeue/TOPIC/ID` with files like those of a commit log. Call
//! everything here as the store's account.

pub mod census;
pub mod remnants;
mod replacement;
mod tail;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

pub use replacement::Replacement;
pub use tail::QueueTail;

use super::{
    commit_log::{Files, LogError},
    notes::Note,
};
use crate::host::untrusted;
use rocketmq_agent_domain::{
    admission::{
        finding::QUEUES_DIFFER,
        queues::{ENTRY, Entry, Span, Survey},
    },
    desired::launch::Launch,
    vocabulary::Cause,
};
use std::{
    io,
    ops::Range,
    path::{Path, PathBuf},
};

const FOLDER: &str = "consumequeue";
const UNIT: u64 = ENTRY as u64;
/// So many entries are read at once: one page.
const BLOCK: u64 = 204;

/// Returns the note of how a member's queues differ from its master's, with the pid of the process that was compared.
pub fn note(launch: &Launch) -> Note<(u32, Vec<Cause>)> {
    Note::new(&launch.directory, "queues")
}

/// Returns whether that note asks for a repair of this process, also after a restart of the agent; `None` if it is unreadable.
pub fn are_noted_to_differ(launch: &Launch, pid: u32) -> Option<bool> {
    let noted = note(launch).read().known().ok()?;
    Some(noted.is_some_and(|(of, all)| of == pid && all.iter().any(|it| QUEUES_DIFFER.is(it))))
}

/// One queue.
#[derive(Debug)]
pub struct Queue {
    files: Files,
    /// The length of an entry.
    unit: u64,
    /// The offset of the entries that were read last, and their bytes.
    block: Option<(u64, Vec<u8>)>,
}

/// Returns the folder of a queue. Another host may have named the topic.
fn folder(store: &Path, topic: &str, queue: u32) -> Result<PathBuf, LogError> {
    match Path::new(topic).file_name().is_some_and(|name| name == topic) {
        true => Ok(store.join(FOLDER).join(topic).join(queue.to_string())),
        false => Err(LogError::read(&store.join(FOLDER), io::ErrorKind::InvalidFilename.into())),
    }
}

impl Queue {
    /// A missing queue has no entries.
    ///
    /// # Errors
    /// Its files cannot be read, as in the next functions.
    pub fn open(store: &Path, topic: &str, queue: u32) -> Result<Self, LogError> {
        Self::in_folder(&folder(store, topic, queue)?)
    }

    fn in_folder(folder: &Path) -> Result<Self, LogError> {
        Ok(Self { files: Files::open(folder)?, unit: UNIT, block: None })
    }

    /// Returns the offset at which its oldest file begins.
    fn start(&self) -> u64 {
        self.files.min().unwrap_or_default() / self.unit
    }

    /// Returns the offset and the bytes of the first entries in a range that it has a file for, at most `most`.
    pub fn entries(&self, range: Range<u64>, most: u64) -> Result<(u64, Vec<u8>), LogError> {
        let first = range.start.max(self.start());
        let end = range.end.min(first.saturating_add(most));
        Ok((first, self.files.bytes(first.saturating_mul(self.unit)..end.saturating_mul(self.unit))?))
    }

    fn entry(&mut self, offset: u64) -> Result<Entry, LogError> {
        let Some(index) = offset.checked_sub(self.start()).map(|index| index % BLOCK) else { return Ok(Entry::Filler) };
        let block = match self.block.take().filter(|(first, _)| *first == offset - index) {
            Some(block) => block,
            None => self.entries(offset - index..u64::MAX, BLOCK)?,
        };
        let bytes = self.block.insert(block).1.get((index * self.unit) as usize..);
        Ok(bytes.and_then(<[u8]>::first_chunk).map_or(Entry::Blank, Entry::read))
    }

    /// Returns the first offset from `low` on whose message does not end by `place`. The steps grow from there, so that
    /// the search seldom reads the empty part of a file into the page cache.
    fn offset_at(&mut self, mut low: u64, place: u64) -> Result<u64, LogError> {
        let mut is_before = |offset| {
            self.entry(offset).map(|entry| entry == Entry::Filler || entry.message().is_some_and(|it| it.end <= place))
        };
        let (mut high, mut step) = (low, 1);
        while is_before(high)? {
            (low, high, step) = (high + 1, high + step, step * 2);
        }
        while low < high {
            let middle = low.midpoint(high);
            if is_before(middle)? { low = middle + 1 } else { high = middle }
        }
        Ok(low)
    }

    pub fn span(&mut self, window: &Range<u64>) -> Result<Span, LogError> {
        let first = self.offset_at(self.start(), window.start)?;
        let lacks_head = first > 0 && self.entry(first - 1)? == Entry::Filler;
        let (head, end) = (self.entry(first)?.message(), self.offset_at(first, window.end)?);
        let last = if end > first { self.entry(end - 1)?.message() } else { None };
        let places = head.zip(last).map(|(head, last)| (head.start, last.start));
        Ok(Span { offsets: first..end, places, continues: self.entry(end)? != Entry::Blank, lacks_head })
    }
}

/// Writes entries from a byte offset on, into as many files of this size as they need.
fn write(files: &mut Files, mut at: u64, mut entries: &[u8], size: u64) -> Result<(), LogError> {
    while !entries.is_empty() {
        let (piece, rest) = entries.split_at(entries.len().min((size - at % size) as usize));
        files.write(at, piece, size)?;
        (at, entries) = (at + piece.len() as u64, rest);
    }
    Ok(())
}

fn names(folder: &Path) -> Result<Vec<String>, LogError> {
    let names = untrusted::if_there(untrusted::folder(folder).and_then(untrusted::names));
    Ok(names.map_err(|source| LogError::read(folder, source))?.unwrap_or_default())
}

/// Returns the topics that have queues, in order.
pub fn topics(store: &Path) -> Result<Vec<String>, LogError> {
    let mut all = names(&store.join(FOLDER))?;
    all.sort_unstable();
    Ok(all)
}

/// Returns the queues that a topic has files for.
pub fn ids(store: &Path, topic: &str) -> Result<Vec<u32>, LogError> {
    Ok(names(&folder(store, topic, 0)?.with_file_name(""))?.iter().filter_map(|name| name.parse().ok()).collect())
}

/// Returns the span of each queue of these topics within a part of the log.
pub fn survey(store: &Path, topics: &[String], window: &Range<u64>) -> Result<Survey, LogError> {
    let of_topic = |topic: &String| {
        let spans =
            ids(store, topic)?.into_iter().map(|queue| Ok((queue, Queue::open(store, topic, queue)?.span(window)?)));
        Ok((topic.clone(), spans.collect::<Result<_, LogError>>()?))
    };
    topics.iter().map(of_topic).collect()
}

/// Returns a number that changes when a topic gets its first queue or loses its last one.
pub fn stamp(store: &Path) -> u64 {
    let changed = store.join(FOLDER).metadata().and_then(|it| it.modified());
    changed.map_or(0, |at| rocketmq_agent_domain::vocabulary::Timestamp::from(at).0)
}
