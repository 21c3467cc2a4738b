//! Checks one stretch of a commit log, and repairs it from the other members. It writes only whole frames at their own
//! offsets. It replaces a whole message only if a checksum or a person says that the other copy is the good one.

use super::sums::Sums;
use crate::store::commit_log::{self, Bounds, Cursor, Flaw, LocalLog, Log, LogError, PIECE, Source, leave_open};
use rocketmq_agent_domain::{
    language::Text,
    rocketmq::commit_log::{Extent, Frame, WINDOW, are_messages, chunks, frame, is_one_message, is_placeholder},
    scrub::{Damage, Good, Kind, Witness, good_copy},
    vocabulary::{HostName, chain},
};
use std::{error::Error, ops::Range, path::PathBuf};

/// The log of another member that answers.
#[derive(Debug)]
pub(super) struct Replica<R> {
    pub host: HostName,
    pub log: R,
    pub extent: Extent,
    /// From this offset on, it may have another branch.
    pub fork: u64,
    /// Both stores belong to one timeline.
    pub is_same_timeline: bool,
}

impl<R> Replica<R> {
    /// Returns the part of a range that it should have too.
    fn shared(&self, range: &Range<u64>) -> Range<u64> {
        range.start.max(self.extent.min.unwrap_or(u64::MAX))..range.end.min(self.extent.end).min(self.fork)
    }
}

/// What a person has decided.
#[derive(Debug, Clone, Default)]
pub struct Orders {
    /// Damage that cannot be repaired is given up.
    pub accepts_loss: bool,
    /// Where two copies of a message differ, the one on that host is right.
    pub takes_from: Option<HostName>,
}

/// What a scrub found and did.
#[derive(Debug, Default)]
pub struct Outcome {
    /// The bytes that were checked.
    pub checked: u64,
    pub repaired: Vec<Damage>,
    /// The damage that is left.
    pub left: Vec<Damage>,
    /// The ranges that were given up.
    pub lost: Vec<Range<u64>>,
    /// Offsets at which the copy on another host is, or may be, the damaged one.
    pub elsewhere: Vec<(HostName, u64)>,
    /// The file that the broker writes to is cut. Only a new start repairs that.
    pub needs_start: bool,
}

impl Outcome {
    pub fn add(&mut self, other: Self) {
        self.checked += other.checked;
        self.repaired.extend(other.repaired);
        self.left.extend(other.left);
        self.lost.extend(other.lost);
        self.elsewhere.extend(other.elsewhere);
        self.needs_start |= other.needs_start;
    }
}

/// A log of this host, and its other copies.
#[derive(Debug)]
pub(super) struct Healer<R> {
    pub log: LocalLog,
    /// `storePathRootDir`.
    pub store: PathBuf,
    pub sums: Sums,
    pub bounds: Bounds,
    /// No process works on the store.
    pub is_stopped: bool,
    pub replicas: Vec<Replica<R>>,
    /// The other members that were not compared with, and why.
    pub silent: Vec<(HostName, Text)>,
    pub orders: Orders,
}

/// Why a repair or a comparison ended early.
enum Halt {
    Own(LogError),
    /// The other member does not answer.
    Other(Text),
    /// It answers, and its copy does not help.
    NoCopy(Text),
}

impl From<LogError> for Halt {
    fn from(error: LogError) -> Self {
        Self::Own(error)
    }
}

fn of_other(error: impl Error + 'static) -> Halt {
    Halt::Other(chain(&error))
}

/// Returns the bytes of a range, or those that a log has of it.
async fn read<R: Source>(log: &R, range: Range<u64>) -> Result<Vec<u8>, R::Error> {
    let mut bytes = Vec::new();
    while let from = range.start + bytes.len() as u64
        && from < range.end
    {
        match log.bytes(from..range.end.min(from + PIECE)).await? {
            piece if piece.is_empty() => break,
            piece => bytes.extend(piece),
        }
    }
    Ok(bytes)
}

impl<R: Log<Error: Error + 'static> + Sync> Healer<R> {
    /// Checks and repairs the stretch at a cursor. Returns the cursor behind it, and whether the log ends there.
    pub async fn step(&mut self, from: Cursor, outcome: &mut Outcome) -> Result<(Cursor, bool), LogError> {
        let bounds = self.bounds;
        let stretch = self.log.with(move |files| files.survey(from, bounds)).await?;
        outcome.checked += stretch.frames.iter().map(|frame| frame.end - frame.start).sum::<u64>();
        for index in (0..self.replicas.len()).rev() {
            match self.compare(&self.replicas[index], &stretch.frames, outcome).await {
                Ok(()) => {}
                Err(Halt::Own(error)) => return Err(error),
                Err(Halt::Other(why) | Halt::NoCopy(why)) => self.silent.push((self.replicas.remove(index).host, why)),
            }
        }
        if let Some(flaw) = stretch.flaw {
            self.heal(flaw, outcome).await?;
        }
        Ok((stretch.next, stretch.is_last))
    }

    async fn file_size(&self) -> Result<u64, LogError> {
        let bounds = self.bounds;
        self.log.with(move |files| Ok(files.full_size(bounds))).await
    }

    async fn replace(&self, at: u64, bytes: Vec<u8>) -> Result<(), LogError> {
        let (store, bounds) = (self.store.clone(), self.bounds);
        self.log.with(move |files| files.replace(&store, at, &bytes, files.full_size(bounds))).await
    }

    /// Repairs a flaw as far as some member has its frames.
    pub async fn heal(&self, mut flaw: Flaw, outcome: &mut Outcome) -> Result<(), LogError> {
        let (bounds, from) = (self.bounds, flaw.damage.from);
        if flaw.is_harmless {
            return self.log.with(move |files| files.extend(from, files.full_size(bounds))).await;
        }
        let alone = || (None, text!("no other member has a copy", "没有其他成员有副本"));
        let mut hindrance = self.silent.first().map_or_else(alone, |(host, why)| (Some(host.clone()), why.clone()));
        // Its broker may have written beyond the cut, so only a comparison before a start finds the log's end.
        let is_open = flaw.is_tail && flaw.damage.kind == Kind::Cut;
        if is_open && !(self.replicas.is_empty() && self.silent.is_empty()) {
            outcome.needs_start = true;
            hindrance.1 = text!(
                "the agent repairs this file before the broker's next start",
                "agent 会在 broker 下次启动前修复这个文件"
            );
            hindrance.0 = hindrance.0.or(self.replicas.first().map(|it| it.host.clone()));
        }
        for replica in self.replicas.iter().filter(|_| !is_open) {
            let from = flaw.damage.from;
            let copied = self.copy(replica, &mut flaw).await;
            if flaw.damage.from > from {
                let damage = Damage::new(flaw.damage.kind, from..flaw.damage.from);
                outcome.repaired.push(Damage { host: Some(replica.host.clone()), ..damage });
            }
            match copied {
                Ok(()) => return Ok(()),
                Err(Halt::Own(error)) => return Err(error),
                Err(Halt::Other(why)) => hindrance = (Some(replica.host.clone()), why),
                // A silent member may still have a copy.
                Err(Halt::NoCopy(_)) if hindrance.0.is_some() => {}
                Err(Halt::NoCopy(why)) => hindrance.1 = why,
            }
        }
        if self.orders.accepts_loss && !outcome.needs_start && (self.is_stopped || !is_open) {
            outcome.lost.push(flaw.damage.from..flaw.damage.to);
            let store = self.store.clone();
            return self.log.with(move |files| files.give_up(&store, &flaw, bounds)).await;
        }
        if is_open && !outcome.needs_start && !self.is_stopped {
            hindrance.1 =
                text!("its broker writes to this file: stop it first", "它的 broker 正在写这个文件：请先停止它");
        }
        outcome.left.push(Damage { host: hindrance.0, why: Some(hindrance.1), ..flaw.damage });
        Ok(())
    }

    /// Checks that a replica has this log's history around a flaw. Returns whether the message behind it proves that.
    async fn is_anchored(&self, replica: &Replica<R>, flaw: &Flaw) -> Result<bool, Halt> {
        let theirs = async |at: u64| match replica.shared(&(at..at + 1)).is_empty() {
            true => Ok(None),
            false => commit_log::at(&replica.log, at).await.map(|bytes| Some(frame(&bytes, at))).map_err(of_other),
        };
        let to = flaw.damage.to;
        let behind = frame(&self.log.with(move |files| files.at(to)).await?, to);
        let other_history =
            || Halt::NoCopy(text!("the other member has other messages there", "另一个成员在那里有别的消息"));
        if !flaw.is_tail && behind.stored_at().is_some() {
            match theirs(to).await? {
                Some(found) if found == behind => return Ok(true),
                Some(Frame::Broken) => {
                    return Err(Halt::NoCopy(text!("the other copy is damaged too", "另一个副本也损坏了")));
                }
                Some(_) => return Err(other_history()),
                None => {}
            }
        }
        if let Some((at, before)) = flaw.before
            && theirs(at).await?.is_some_and(|found| found != before && found != Frame::Broken)
        {
            return Err(other_history());
        }
        if replica.is_same_timeline { Ok(false) } else { Err(other_history()) }
    }

    /// Copies a replica's frames over a flaw, and moves the flaw's start behind what it has written.
    async fn copy(&self, replica: &Replica<R>, flaw: &mut Flaw) -> Result<(), Halt> {
        let lacks = || Halt::NoCopy(text!("the other member has no whole copy of it", "另一个成员没有它的完整副本"));
        let (size, shared) = (self.file_size().await?, replica.shared(&(flaw.damage.from..flaw.damage.to)));
        if shared.start != flaw.damage.from || shared.is_empty() || size != replica.extent.file_size {
            return Err(lacks());
        }
        if !self.is_anchored(replica, flaw).await? && self.is_stopped {
            let store = self.store.clone();
            self.log.with(move |_| leave_open(&store)).await?;
        }
        while flaw.damage.from < flaw.damage.to {
            let at = flaw.damage.from;
            let file_end = at + size - at % size;
            let room = shared.end.min(file_end).saturating_sub(at);
            let mut bytes = commit_log::at(&replica.log, at).await.map_err(of_other)?;
            let mut whole = 0;
            if frame(&bytes, at) == (Frame::Blank { size: file_end - at }) && at + room == file_end {
                (bytes, whole) = (read(&replica.log, at..file_end).await.map_err(of_other)?, room);
            }
            while let Some(rest) = bytes.get(whole as usize..)
                && let Frame::Message { size, .. } = frame(rest, at + whole)
                && whole + size <= room
            {
                whole += size;
            }
            if whole == 0 || whole > bytes.len() as u64 {
                return Err(lacks());
            }
            bytes.truncate(whole as usize);
            self.replace(at, bytes).await?;
            flaw.damage.from += whole;
        }
        Ok(())
    }

    /// Compares whole frames with a replica's.
    async fn compare(&self, replica: &Replica<R>, frames: &[Range<u64>], outcome: &mut Outcome) -> Result<(), Halt> {
        let is_shared = |frame: &&Range<u64>| replica.is_same_timeline && replica.shared(frame) == **frame;
        let frames: Vec<&Range<u64>> = frames.iter().filter(is_shared).collect();
        let (Some(first), Some(last)) = (frames.first(), frames.last()) else { return Ok(()) };
        // A filler for lost messages can be as long as a file.
        let range = first.start..last.end.min(first.start + WINDOW);
        let ours = self.log.hashes(range.clone()).await?;
        let theirs = replica.log.hashes(range.clone()).await.map_err(of_other)?;
        let mut done = range.start;
        for (_, chunk) in chunks(range).enumerate().filter(|(index, _)| ours.get(*index) != theirs.get(*index)) {
            let inside = |it: &&Range<u64>| it.start >= done && it.start < chunk.end && chunk.start < it.end;
            let frames: Vec<&Range<u64>> = frames.iter().copied().filter(inside).collect();
            let (Some(first), Some(last)) = (frames.first(), frames.last()) else { continue };
            let both = first.start..last.end;
            let own = read(&self.log, both.clone()).await?;
            let other = read(&replica.log, both.clone()).await.map_err(of_other)?;
            for it in &frames {
                let place = (it.start - both.start) as usize..(it.end - both.start) as usize;
                let (Some(own), other) = (own.get(place.clone()), other.get(place).unwrap_or_default()) else { break };
                if own != other && !self.settle(replica, it.start, (own, other), outcome).await? {
                    return Ok(());
                }
            }
            done = both.end;
        }
        Ok(())
    }

    /// Decides between two copies of a frame. Returns false if the logs have different messages from here on.
    async fn settle(
        &self,
        replica: &Replica<R>,
        at: u64,
        (own, other): (&[u8], &[u8]),
        outcome: &mut Outcome,
    ) -> Result<bool, Halt> {
        let range = at..at + own.len() as u64;
        let damage = Damage { host: Some(replica.host.clone()), ..Damage::new(Kind::Differs, range.clone()) };
        let good = match (frame(own, at), frame(other, at)) {
            // The bytes behind the header of a filler have no meaning, but both logs should be equal.
            (Frame::Blank { size }, Frame::Blank { size: theirs }) if size == theirs && other.len() == own.len() => {
                self.good_copy(replica, at, own, other).await?.or(Some(Good::Other))
            }
            (_, Frame::Broken | Frame::Blank { .. }) => Some(Good::Own),
            _ if is_placeholder(at, other) => Some(Good::Own),
            // What was given up here has turned up after all.
            _ if is_placeholder(at, own) && other.len() == own.len() && are_messages(at, other) => Some(Good::Other),
            _ if !is_one_message(at, own, other) => {
                outcome.left.push(damage);
                return Ok(false);
            }
            _ if self.orders.takes_from.as_ref() == Some(&replica.host) => Some(Good::Other),
            _ => self.good_copy(replica, at, own, other).await?,
        };
        if good == Some(Good::Other) {
            self.replace(at, other.to_vec()).await?;
            outcome.repaired.push(damage);
            return Ok(true);
        }
        if outcome.elsewhere.iter().all(|(host, _)| *host != replica.host) {
            outcome.elsewhere.push((replica.host.clone(), at));
        }
        // Both hosts may hold their own copy to be the good one.
        if frame(other, at).stored_at().is_some() {
            outcome.left.push(damage);
        }
        Ok(true)
    }

    /// Lets the recorded checksums decide between two copies of one frame.
    async fn good_copy(&self, replica: &Replica<R>, at: u64, own: &[u8], other: &[u8]) -> Result<Option<Good>, Halt> {
        let mut witnesses = Vec::new();
        for (piece, checksum) in self.sums.of(&(at..at + own.len() as u64)) {
            let own = read(&self.log, piece.clone()).await?;
            let other = read(&replica.log, piece.clone()).await.map_err(of_other)?;
            witnesses.push(Witness { from: piece.start, checksum, own, other });
        }
        Ok(good_copy(at, own, other, &witnesses))
    }
}
