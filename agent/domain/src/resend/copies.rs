//! Finds the records of a file that a later one replaces: a delayed message and its delivered copy count as one, and so
//! do a half message and its committed copy. A rollback or a recall leaves none.

use super::{
    Settled,
    record::{self, Record, Stage, property},
};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// How many held records are remembered at once; each takes about 150 bytes. A further one is not paired: it is sent
/// twice or, as a half message, kept.
const MOST: usize = 200_000;

type Key = [u8; 16];

/// Pairs the records of one file. Give it all of them, in their order.
#[derive(Debug, Default)]
pub struct Copies {
    /// The held records by message and number, each with its stage and its key in `handles`.
    held: BTreeMap<(Key, u64), (Stage, Option<Key>)>,
    /// The held records by the name that a rollback or a recall uses.
    handles: BTreeMap<Key, (Key, u64)>,
}

impl Copies {
    /// Takes in the record with this number, and settles those that it replaces.
    pub fn take_in(&mut self, number: u64, record: &Record<'_>, settled: &mut Settled) {
        if !record.is_whole {
            return;
        }
        for handle in ended_by(record) {
            if let Some(held) = self.handles.get(&handle).copied() {
                self.release(held, settled);
            }
        }
        let stage = record.stage();
        if stage == Stage::Internal || stage == Stage::Delivered && self.held.is_empty() {
            return;
        }
        let Some(message) = identity(record) else { return };
        // The broker also stores a half message again, each time that it asks the producer.
        let mut same = self.held.range((message, 0)..(message, number));
        let replaced = same.find(|(_, (earlier, _))| *earlier < stage || *earlier == Stage::Half);
        if let Some(held) = replaced.map(|(held, _)| *held) {
            self.release(held, settled);
        }
        if stage != Stage::Delivered && self.held.len() < MOST {
            let handle = handle(record);
            self.held.insert((message, number), (stage, handle));
            self.handles.extend(handle.map(|handle| (handle, (message, number))));
        }
    }

    fn release(&mut self, held: (Key, u64), settled: &mut Settled) {
        if let Some((_, Some(handle))) = self.held.remove(&held) {
            self.handles.remove(&handle);
        }
        settled.insert(held.1);
    }
}

/// Returns what all copies of a message share. `UNIQ_KEY` is not enough: an application may send one message object
/// twice, and a retry keeps the key.
fn identity(record: &Record<'_>) -> Option<Key> {
    let (topic, queue) = record.destination()?;
    let unique = record.property(property::UNIQUE_KEY).unwrap_or_default();
    Some(key(&format!("{topic} {queue} {} {} {unique} ", record.born, record.retries), record.body))
}

fn handle(record: &Record<'_>) -> Option<Key> {
    match record.topic {
        record::HALF => Some(of_half(record.queue, &record.queue_offset.to_string())),
        record::TIMER => of_timer(record, record.property(property::UNIQUE_KEY)?),
        _ => None,
    }
}

/// Returns the handles of the records that this one ends. The copy of a commit lies before the record of the end.
fn ended_by(record: &Record<'_>) -> Vec<Key> {
    match (record.topic, record.property(property::TIMER_RECALL)) {
        (record::ENDED_HALVES, _) => {
            String::from_utf8_lossy(record.body).split(',').map(|offset| of_half(record.queue, offset)).collect()
        }
        // 5.1.4 names the key alone, 5.3.3 the topic and the key.
        (record::TIMER, Some(recalled)) => {
            let unique = recalled.strip_prefix(record.real_topic()).and_then(|rest| rest.strip_prefix('+'));
            of_timer(record, unique.unwrap_or(recalled)).into_iter().collect()
        }
        _ => Vec::new(),
    }
}

fn of_half(queue: u32, offset: &str) -> Key {
    key(&format!("half {queue} {offset}"), &[])
}

/// A recall reaches only the messages of its own slot.
fn of_timer(record: &Record<'_>, unique: &str) -> Option<Key> {
    Some(key(&format!("timer {} {} {unique}", record.real_topic(), record.number(property::TIMER_OUT)?), &[]))
}

fn key(text: &str, body: &[u8]) -> Key {
    let digest = Sha256::new().chain_update(text).chain_update(body).finalize();
    std::array::from_fn(|at| digest[at])
}
