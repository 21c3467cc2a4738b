//! A model of a store: one commit log with a page cache, its queues, and what retention has left of them.

use rocketmq_agent_domain::{
    admission::{
        branch::Branches,
        elected::Epoch,
        offsets::Offsets,
        rewind::{HeldRewind, QueueForks, Rewind},
        unread::Spans,
    },
    health::permission::FenceNote,
    placement::timeline::FIRST,
    vocabulary::{Cause, Timestamp},
};
use std::array::from_fn;

/// The length of every message, in bytes.
pub const MESSAGE: u64 = 64 << 10;
/// The messages of one file of a log.
pub const FILE: usize = 8;
pub const QUEUES: usize = 3;
const TOPIC: &str = "T";

/// An offset in each queue.
pub type Position = [usize; QUEUES];

/// Returns the queue of a message. The last one is quiet, so that it often has nothing behind a fork, or nothing at all.
pub fn queue_of(number: usize) -> usize {
    (number.wrapping_mul(2_654_435_761) >> 8) % 9 / 4
}

/// Returns the number, the queue and the queue offset of each message.
pub fn entries(log: &[usize]) -> impl Iterator<Item = (usize, usize, usize)> {
    let mut ends = Position::default();
    log.iter().map(move |number| {
        let queue = queue_of(*number);
        ends[queue] += 1;
        (*number, queue, ends[queue] - 1)
    })
}

/// Returns the consumer's offsets as the product reads them.
pub fn table(position: Position) -> Offsets {
    [(format!("{TOPIC}@g"), (0..).zip(position.map(|offset| offset as i64)).collect())].into()
}

/// A commit log, and the agent's notes beside it.
#[derive(Clone, Default)]
pub struct Store {
    /// The numbers of its messages. Expired ones stay, because they give the others their offsets.
    pub log: Vec<usize>,
    /// How many of them have expired.
    pub start: usize,
    /// Somebody has deleted its files.
    pub is_emptied: bool,
    /// How many of them are on the disk.
    pub flushed: usize,
    /// How many of them the next flush writes.
    pub dirty: usize,
    pub is_unclean: bool,
    pub ran_until: Option<Timestamp>,
    /// How far the agent knows that a master's log once reached.
    pub reached: u64,
    /// How far it has seen that log grow after a start.
    pub seen: u64,
    /// The timeline that it has joined, unless that is the first.
    pub joined: Option<u64>,
    /// Its id among the controllers.
    pub id: Option<u64>,
    pub in_sync_at: Option<Timestamp>,
    pub in_sync_end: Option<u64>,
    pub promoted_at: Option<Timestamp>,
    /// It was promoted, and has taken no sends since.
    pub is_promoted: bool,
    pub is_seamless: bool,
    pub branches: Branches,
    /// The note that the agent fences it.
    pub taken: Option<FenceNote>,
    pub rewind: Option<Rewind>,
    pub held_rewind: Option<HeldRewind>,
    /// `ran_until` when the store of a replaced host was compared with its master's.
    pub compared: Option<Option<Timestamp>>,
    /// Where each elected master began, and the agent's note of the last one that needs no rewind.
    pub epochs: Vec<Epoch>,
    pub noted_epoch: Option<Epoch>,
    /// The consumer's offsets, as it last committed them to this master or was set by it.
    pub offsets: Position,
    /// Why the other member is known to have more.
    pub lacks: Option<Cause>,
    /// Messages of a lost branch that are kept and named.
    pub aside: Vec<usize>,
    /// Messages of a lost branch that the agent sends again.
    pub resend: Vec<usize>,
}

impl Store {
    pub fn timeline(&self) -> u64 {
        self.joined.unwrap_or(FIRST)
    }

    pub fn end(&self) -> u64 {
        self.log.len() as u64 * MESSAGE
    }

    /// Returns where its first file begins, if it has one.
    pub fn min(&self) -> Option<u64> {
        (!self.is_emptied || !self.log.is_empty()).then_some(self.start as u64 * MESSAGE)
    }

    pub fn messages(&self) -> &[usize] {
        &self.log[self.start..]
    }

    /// Returns where the queues stand after so many messages.
    pub fn position(&self, length: usize) -> Position {
        let mut ends = Position::default();
        self.log.iter().take(length).for_each(|number| ends[queue_of(*number)] += 1);
        ends
    }

    pub fn forks(&self, offset: u64) -> QueueForks {
        (0..)
            .zip(self.position((offset / MESSAGE) as usize))
            .map(|(queue, at)| ((TOPIC.to_owned(), queue), at as i64))
            .collect()
    }

    pub fn spans(&self) -> Spans {
        let (first, ends) = (self.position(self.start), self.position(self.log.len()));
        (0..QUEUES).map(|queue| ((TOPIC.to_owned(), queue as u32), first[queue] as i64..ends[queue] as i64)).collect()
    }

    /// Moves offsets that lie beyond their queues back, as RocketMQ's recovery does.
    pub fn clamp_offsets(&mut self) {
        let ends = self.position(self.log.len());
        self.offsets = from_fn(|queue| self.offsets[queue].min(ends[queue]));
    }

    /// Lets an empty log begin behind these messages of its master.
    pub fn begin(&mut self, before: Vec<usize>) {
        (self.start, self.log) = (before.len(), before);
        self.flush();
    }

    /// Deletes all files. The notes beside them stay.
    pub fn empty(&mut self) {
        self.cut(0);
        (self.is_emptied, self.is_unclean, self.offsets) = (true, false, Position::default());
    }

    pub fn flush(&mut self) {
        (self.flushed, self.dirty) = (self.log.len(), self.log.len());
    }

    /// Cuts the log, and returns its tail.
    pub fn cut(&mut self, length: usize) -> Vec<usize> {
        let tail = self.log.split_off(length.min(self.log.len()));
        self.start = self.start.min(length);
        self.flush();
        tail
    }
}
