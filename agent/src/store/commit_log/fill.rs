//! Copies messages that this host's commit log lacks from the other member's log. It writes only whole messages at
//! their own offsets, and never overwrites a different whole message.
//!
//! It can be interrupted at any moment and started again: data already written is then equal, and the rest is still
//! missing.

use super::{Files, LocalLog, LogError, PIECE, Source, compare::at};
use rocketmq_agent_domain::rocketmq::commit_log::{Filled, Frame, TailState, compare_tails, frame};
use std::ops::Range;

/// Copies the whole messages of `range` that this host's log lacks. They are on disk when it returns. The range must
/// begin at a message boundary. `file_size` is the length of both logs' files. `progress` receives each offset reached.
///
/// # Errors
/// The other log cannot be read, or this one cannot be written.
pub async fn fill<R, E>(
    own: &LocalLog,
    other: &R,
    range: Range<u64>,
    file_size: u64,
    mut progress: impl FnMut(u64),
) -> Result<Filled, E>
where
    R: Source<Error = E>,
    E: From<LogError>,
{
    let (first, mut next) = (range.start, range.start);
    let mut diverged = None;
    while next < range.end {
        let mut bytes = other.bytes(next..(next + PIECE).min(range.end)).await?;
        let mut begins = frame(&bytes, next);
        if begins == Frame::Broken {
            bytes = at(other, next).await?;
            begins = frame(&bytes, next);
        }
        let from = next;
        let filled = match begins {
            Frame::Broken => break,
            Frame::Blank { size } => {
                let end = (next + size).min(range.end);
                copy(own, other, next..end, file_size).await?;
                Filled::To(end)
            }
            Frame::Message { .. } => own.with(move |files| write(files, from, &bytes, range.end, file_size)).await?,
        };
        match filled {
            Filled::To(reached) if reached > next => next = reached,
            Filled::To(_) => break,
            found @ Filled::Diverged { .. } => {
                diverged = Some(found);
                break;
            }
        }
        progress(next);
    }
    own.with(move |files| files.sync(first..next)).await?;
    Ok(diverged.unwrap_or(Filled::To(next)))
}

/// Writes the messages at the start of `bytes`. Stops at an incomplete message, at a filler, or at `end`.
fn write(files: &mut Files, from: u64, bytes: &[u8], end: u64, file_size: u64) -> Result<Filled, LogError> {
    let mut next = from;
    let mut diverged = None;
    while next < end {
        let rest = usize::try_from(next - from).ok().and_then(|at| bytes.get(at..)).unwrap_or_default();
        let room = end.min(next + file_size - next % file_size) - next;
        let Frame::Message { size, .. } = frame(rest, next) else { break };
        let Some(message) = usize::try_from(size).ok().filter(|_| size <= room).and_then(|size| rest.get(..size))
        else {
            break;
        };
        // `compare_tails` treats this log as the master's. Copy what is missing or has a blank page in it.
        match compare_tails(next, &files.at(next)?, message) {
            TailState::MasterLacks { .. } => files.write(next, message, file_size)?,
            TailState::Same { .. } | TailState::SlaveTorn { .. } => {}
            TailState::SlaveEnds { .. } => break,
            TailState::Diverged { at, master, slave } => {
                diverged = Some(Filled::Diverged { at, own: master, other: slave });
                break;
            }
        }
        next += size;
    }
    Ok(diverged.unwrap_or(Filled::To(next)))
}

/// Copies a filler with all its bytes. They have no meaning, but both logs should be identical.
async fn copy<R, E>(own: &LocalLog, other: &R, range: Range<u64>, file_size: u64) -> Result<(), E>
where
    R: Source<Error = E>,
    E: From<LogError>,
{
    let mut next = range.start;
    while next < range.end {
        let bytes = other.bytes(next..(next + PIECE).min(range.end)).await?;
        if bytes.is_empty() {
            break;
        }
        let (at, length) = (next, bytes.len() as u64);
        own.with(move |files| files.write(at, &bytes, file_size)).await?;
        next += length;
    }
    Ok(())
}
