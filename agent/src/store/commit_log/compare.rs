//! Compares the content of a master's commit log with its slave's. One of the logs is on this host. The result
//! describes the first place where they differ.

use super::{Files, LocalLog, Log, LogError, PIECE, Source, files::LONGEST_MESSAGE};
use rocketmq_agent_domain::rocketmq::commit_log::{
    HEADER, Search, TailState, compare_tails, first_difference, frame_size,
};
use std::ops::Range;

/// Which of the two logs is on this host. Message boundaries are found there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    Master,
    Slave,
}

#[derive(Debug)]
pub struct Pair<'l, R> {
    /// The log on this host.
    pub local: &'l LocalLog,
    /// The member that the local log belongs to.
    pub side: Side,
    /// The log on the other host.
    pub remote: &'l R,
}

/// The result of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// The logs are equal wherever both should have the same data.
    Equal,
    /// The logs differ from a message boundary on.
    Differs(TailState),
}

impl Comparison {
    pub fn difference(self) -> Option<TailState> {
        match self {
            Self::Equal => None,
            Self::Differs(tails) => Some(tails),
        }
    }
}

/// Compares the logs over a range that both should have, from its end backwards. The search stops when `enough` bytes
/// below every difference are equal.
///
/// # Errors
/// One of the logs cannot be read.
pub async fn compare<R, E>(pair: &Pair<'_, R>, range: Range<u64>, enough: u64) -> Result<Comparison, E>
where
    R: Log<Error = E> + Sync,
    E: From<LogError>,
{
    let mut range = range;
    loop {
        let Some(chunk) = search(pair, range.clone(), enough).await? else { return Ok(Comparison::Equal) };
        let (local, remote) = (pair.local.bytes(chunk.clone()).await?, pair.remote.bytes(chunk.clone()).await?);
        if local == remote {
            // The hash was wrong, or the data has changed since it was computed.
            range.start = chunk.end;
            continue;
        }
        let difference = chunk.start + first_difference(&local, &remote) as u64;
        let boundary = pair.local.with(move |files| boundary(files, difference)).await?;
        match compare_at(pair, boundary, range.end).await? {
            TailState::Same { end } if end < range.end => range.start = end,
            TailState::Same { .. } => return Ok(Comparison::Equal),
            tails @ (TailState::SlaveEnds { .. } | TailState::SlaveTorn { .. }) if pair.side == Side::Master => {
                let lacks = behind_gap(pair, boundary, range.end, enough).await?;
                return Ok(Comparison::Differs(lacks.unwrap_or(tails)));
            }
            tails => return Ok(Comparison::Differs(tails)),
        }
    }
}

/// Compares both logs at a message boundary. The slave's log ends at `end`.
async fn compare_at<R, E>(pair: &Pair<'_, R>, boundary: u64, end: u64) -> Result<TailState, E>
where
    R: Log<Error = E> + Sync,
    E: From<LogError>,
{
    let local = pair.local.with(move |files| files.at(boundary)).await?;
    let remote = at(pair.remote, boundary).await?;
    // Data beyond the slave's end does not belong to its log, even if it looks like a message.
    let room = usize::try_from(end.saturating_sub(boundary)).unwrap_or(usize::MAX);
    let within = |slave: Vec<u8>| slave.into_iter().take(room).collect::<Vec<u8>>();
    Ok(match pair.side {
        Side::Master => compare_tails(boundary, &local, &within(remote)),
        Side::Slave => compare_tails(boundary, &remote, &within(local)),
    })
}

/// Returns where the master's log lacks data above `gap`, if it does. The slave may have lost a message in the middle
/// of its log, at `gap`, while the master has lost the end of its log. Then each lacks data that the other has. The
/// master is on this host.
async fn behind_gap<R, E>(pair: &Pair<'_, R>, gap: u64, end: u64, enough: u64) -> Result<Option<TailState>, E>
where
    R: Log<Error = E> + Sync,
    E: From<LogError>,
{
    let whole = move |files: &mut Files| {
        let late = files.start_of(end.saturating_sub(enough)).unwrap_or_default();
        files.walk(gap.max(late), end)
    };
    let tails = compare_at(pair, pair.local.with(whole).await?, end).await?;
    Ok(Some(tails).filter(|tails| matches!(tails, TailState::MasterLacks { .. })))
}

/// Returns the lowest chunk that differs.
async fn search<R, E>(pair: &Pair<'_, R>, range: Range<u64>, enough: u64) -> Result<Option<Range<u64>>, E>
where
    R: Log<Error = E> + Sync,
    E: From<LogError>,
{
    let mut search = Search::new(range, enough);
    while let Some(window) = search.window() {
        let (local, remote) = (pair.local.hashes(window.clone()).await?, pair.remote.hashes(window).await?);
        search.take(&local, &remote);
    }
    Ok(search.difference())
}

/// Returns the last message boundary at or below `offset`.
///
/// # Errors
/// A file cannot be read.
pub fn boundary(files: &Files, offset: u64) -> Result<u64, LogError> {
    match files.start_of(offset) {
        Some(start) => files.walk(start, offset),
        None => Ok(offset),
    }
}

/// Returns the bytes of the message at a boundary of a remote log, or fewer if there is no whole message.
///
/// # Errors
/// The log cannot be read.
pub async fn at<R: Source>(log: &R, offset: u64) -> Result<Vec<u8>, R::Error> {
    let bytes = log.bytes(offset..offset + PIECE).await?;
    let size = frame_size(bytes.get(..HEADER).unwrap_or_default(), u64::from(u32::MAX));
    match size.filter(|size| *size > bytes.len() as u64) {
        // The message is longer than one piece, so read the rest too. A filler may be as long as a file, but its header
        // is enough.
        Some(size) if bytes.len() as u64 == PIECE && size <= LONGEST_MESSAGE => {
            let mut bytes = bytes;
            while (bytes.len() as u64) < size {
                let next = offset + bytes.len() as u64;
                let piece = log.bytes(next..(next + PIECE).min(offset + size)).await?;
                if piece.is_empty() {
                    break;
                }
                bytes.extend(piece);
            }
            Ok(bytes)
        }
        _ => Ok(bytes),
    }
}
