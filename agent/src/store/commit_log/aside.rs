//! Finds the messages of a lost branch in a commit log, and copies them into a separate file before the branch is cut
//! off.

use super::{Files, LocalLog, LogError, PIECE, Source};
use crate::{
    host::{files, unprivileged},
    rocketmq::remoting::StoredMessage,
};
use bytes::Bytes;
use rocketmq_agent_domain::{
    admission::{branch::LostBranch, rewind::QueueForks},
    rocketmq::commit_log::{Frame, frame},
    vocabulary::Timestamp,
};
use std::{
    collections::BTreeSet,
    io::{self, Write},
    ops::Range,
    path::PathBuf,
    sync::Arc,
};

/// Bytes to read at once, plus at most one message.
const AT_ONCE: u64 = 4 << 20;

/// A whole message as the log has it.
struct Entry {
    offset: u64,
    stored_at: Timestamp,
    bytes: Bytes,
}

impl Entry {
    fn end(&self) -> u64 {
        self.offset + self.bytes.len() as u64
    }

    /// Notes its queue offset, if it is the first message of its queue.
    fn note_in(&self, queues: &mut QueueForks) {
        if let Some(message) = StoredMessage::read(&mut self.bytes.clone()) {
            queues.entry((message.topic, message.queue_id)).or_insert(message.queue_offset);
        }
    }
}

/// Returns the next whole messages of a range, without the fillers between files, and the offset behind them.
fn read(files: &Files, range: Range<u64>) -> Result<(Vec<Entry>, u64), LogError> {
    let (mut entries, mut next) = (Vec::new(), range.start);
    while next < range.end && next - range.start < AT_ONCE {
        let bytes = files.at(next)?;
        next += match frame(&bytes, next) {
            Frame::Message { size, stored_at } => {
                entries.push(Entry { offset: next, stored_at, bytes: bytes.into() });
                size
            }
            Frame::Blank { size } => size,
            Frame::Broken => files.after(next).unwrap_or(range.end).saturating_sub(next).max(1),
        };
    }
    Ok((entries, next))
}

/// Returns the first message from the boundary `at` on that was stored after a time.
fn first_later(files: &Files, mut at: u64, time: Timestamp) -> Result<Option<Entry>, LogError> {
    while at < u64::MAX {
        let (entries, next) = read(files, at..u64::MAX)?;
        if let Some(first) = entries.into_iter().find(|it| it.stored_at > time) {
            return Ok(Some(first));
        }
        at = next;
    }
    Ok(None)
}

/// Finds the messages that the other log lacks in a range of this host's log. A slave that went on replicating also has
/// messages of the other log there. Without a time, all are late.
///
/// # Errors
/// One of the logs cannot be read.
pub async fn lost_branch<R, E>(
    own: &LocalLog,
    other: &R,
    range: Range<u64>,
    time: Option<Timestamp>,
) -> Result<LostBranch, E>
where
    R: Source<Error = E>,
    E: From<LogError>,
{
    let (mut tail, mut at) = (LostBranch::default(), range.start);
    while at < range.end {
        let (entries, next) = own.with(move |files| read(files, at..range.end)).await?;
        let (mut theirs, end) = (Vec::new(), entries.last().map_or(at, Entry::end));
        while let from = at + theirs.len() as u64
            && from < end
        {
            match other.bytes(from..end.min(from + PIECE)).await? {
                piece if piece.is_empty() => break,
                piece => theirs.extend(piece),
            }
        }
        let place = |offset: u64| usize::try_from(offset - at).unwrap_or(usize::MAX);
        for entry in entries.iter().filter(|it| theirs.get(place(it.offset)..place(it.end())) != Some(&it.bytes)) {
            entry.note_in(&mut tail.queues);
            let is_early = time.is_some_and(|time| entry.stored_at <= time);
            if is_early { &mut tail.early } else { &mut tail.late }.add(entry.offset..entry.end(), entry.stored_at);
        }
        at = next;
    }
    Ok(tail)
}

impl LocalLog {
    /// Returns when the first message from the boundary `from` on was stored.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn first_time(&self, from: u64) -> Result<Option<Timestamp>, LogError> {
        // A placeholder has the time 0.
        self.with(move |files| Ok(first_later(files, from, Timestamp(0))?.map(|it| it.stored_at))).await
    }

    /// Returns the offset of the first message that was stored after a time. It reads one file, and the heads of later ones.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn first_after(&self, time: Timestamp) -> Result<Option<u64>, LogError> {
        self.with(move |files| {
            let mut at = u64::MAX;
            for (start, _) in files.files.iter().rev() {
                at = *start;
                if read(files, at..at + 1)?.0.first().is_some_and(|first| first.stored_at <= time) {
                    break;
                }
            }
            Ok(first_later(files, at, time)?.map(|it| it.offset))
        })
        .await
    }

    /// Returns the first message of some queues that begins in a range, and its end. `boundary` is one before the range.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn first_of(
        &self,
        queues: Arc<BTreeSet<(String, u32)>>,
        boundary: u64,
        range: Range<u64>,
    ) -> Result<Option<(StoredMessage, u64)>, LogError> {
        self.with(move |files| {
            let mut at = files.start_of(range.start).unwrap_or_default().max(boundary);
            while at < range.end {
                let (entries, next) = read(files, at..range.end)?;
                let within = entries.iter().filter(|it| it.offset >= range.start);
                let mut messages =
                    within.filter_map(|it| Some((StoredMessage::read(&mut it.bytes.clone())?, it.end())));
                if let Some(first) = messages.find(|(it, _)| queues.contains(&(it.topic.clone(), it.queue_id))) {
                    return Ok(Some(first));
                }
                at = next;
            }
            Ok(None)
        })
        .await
    }

    /// Returns the queue offset of each queue's first message from the boundary `from` on.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn queues_at(&self, from: u64) -> Result<QueueForks, LogError> {
        self.with(move |files| {
            let (mut queues, mut at) = (QueueForks::new(), from);
            while at < u64::MAX {
                let (entries, next) = read(files, at..u64::MAX)?;
                entries.iter().for_each(|entry| entry.note_in(&mut queues));
                at = next;
            }
            Ok(queues)
        })
        .await
    }

    /// Copies the whole messages of some ranges into a file that belongs to this process's account. Returns their number.
    ///
    /// # Errors
    /// The log cannot be read, or the file cannot be written.
    pub async fn copy_out(&self, ranges: Vec<Range<u64>>, path: PathBuf) -> Result<u64, LogError> {
        let Self { folder, account, .. } = self.clone();
        let failed = {
            let path = path.clone();
            move |source| LogError::Write { path, source }
        };
        let copied = tokio::task::spawn_blocking(move || {
            let mut count = 0;
            let written = files::write_with(&path, 0o640, None, |file| {
                for mut range in ranges {
                    while !range.is_empty() {
                        let next = || read(&Files::open(&folder)?, range.clone());
                        let (entries, next) = unprivileged::run(account, next)?.map_err(io::Error::other)?;
                        entries.iter().try_for_each(|entry| file.write_all(&entry.bytes))?;
                        (range.start, count) = (next, count + entries.len() as u64);
                    }
                }
                Ok(())
            });
            written.map(|()| count).map_err(io::Error::other)
        });
        copied.await.unwrap_or_else(|gone| Err(io::Error::other(gone))).map_err(failed)
    }
}
