//! The files of the timer wheel (`TimerLog` and `TimerWheel`, 5.0.0-5.5.1). Both are an index of the commit log.
//!
//! The timer log has one record for each timer message. The records of one second form a list, newest first, and that
//! second's slot in the wheel names both of its ends. RocketMQ flushes the log before the wheel, so after a power loss a
//! slot can name a record that is gone. The next record of that second then links to itself, and the broker follows this
//! list until its heap is full.

use super::online::OnlineKey;
use crate::vocabulary::{Timestamp, Version};
use std::{collections::BTreeMap, ops::Range};

/// Without this key, a broker drops a timer that it cannot store in three tries: on a full disk, or as an acting slave.
/// POP's redeliveries are timers too (`TimerDequeuePutMessageService`).
pub const RETRY: OnlineKey = OnlineKey::TimerEnableRetryUntilSuccess;
/// The first release that has [`RETRY`].
pub const FIRST_TO_RETRY: Version = Version::new(5, 3, 3);

/// The size of a record in bytes.
pub const RECORD: usize = 52;
/// The size of a slot in bytes.
pub const SLOT: usize = 32;
/// `TimerLog.BLANK_MAGIC_CODE`.
const BLANK: u32 = 0xBBCC_DDEE ^ (1_880_681_586 + 8);
/// The flag of a record that cancels another one.
const CANCELS: u32 = 4;
/// The flag of a record in whose slot the broker stores the message again, instead of delivering it.
const ROLLS: u32 = 2;

fn number<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..)?.first_chunk().copied()
}

/// What the timer log has at a record's boundary.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Entry {
    Record(Record),
    /// The filler at the end of a file.
    Blank,
    End,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The offset of the record before it in its slot's list.
    pub previous: Option<u64>,
    /// Where the commit log has its message.
    pub message: Range<u64>,
    pub cancels: bool,
    pub rolls: bool,
    /// The time of its slot.
    pub slot: Timestamp,
}

impl Entry {
    /// Reads the bytes at a boundary, by the rules of `TimerMessageStore.recoverAndRevise`.
    pub fn read(bytes: &[u8]) -> Self {
        let int = |at| number(bytes, at).map(u32::from_be_bytes);
        let offset = |at| number(bytes, at).and_then(|it| u64::try_from(i64::from_be_bytes(it)).ok());
        let delay = number(bytes, 24).map_or(0, i32::from_be_bytes);
        match (int(0), int(12), offset(28).zip(int(36))) {
            (_, Some(BLANK), _) => Self::Blank,
            (Some(size), Some(flags @ ..16), Some((at, length))) if size as usize == RECORD => Self::Record(Record {
                previous: offset(4),
                message: at..at + u64::from(length),
                cancels: flags & CANCELS != 0,
                rolls: flags & ROLLS != 0,
                slot: Timestamp(offset(16).unwrap_or_default().saturating_add_signed(delay.into())),
            }),
            _ => Self::End,
        }
    }
}

/// A slot of the wheel. The default is one that was never used.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Slot {
    /// Its time, in units of `timerPrecisionMs`.
    pub time: u64,
    /// The offsets of its oldest and its newest record.
    pub first: u64,
    pub last: u64,
    /// Its messages, less those that are cancelled.
    pub count: i32,
}

impl Slot {
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let long = |at| number(bytes, at).map(u64::from_be_bytes);
        Some(Self { time: long(0)?, first: long(8)?, last: long(16)?, count: i32::from_be_bytes(number(bytes, 24)?) })
    }

    pub fn bytes(self) -> Vec<u8> {
        let [time, first, last] = [self.time, self.first, self.last].map(u64::to_be_bytes);
        [&time[..], &first, &last, &self.count.to_be_bytes(), &[0; 4]].concat()
    }
}

/// The slots that name a record behind the end of the timer log, and what is left of their lists.
#[derive(Debug)]
pub struct Repair {
    end: u64,
    /// By their place in the wheel.
    slots: BTreeMap<u64, Slot>,
    /// The newest record that was seen of each list, and the place of its slot.
    tails: BTreeMap<u64, u64>,
}

impl Repair {
    pub fn new(end: u64) -> Self {
        Self { end, slots: BTreeMap::new(), tails: BTreeMap::new() }
    }

    /// Takes in the slot at a place of the wheel.
    pub fn see_slot(&mut self, place: u64, slot: Slot) {
        if slot.time == 0 || slot.last < self.end {
            return;
        }
        if slot.first < self.end {
            self.tails.insert(slot.first, place);
            self.slots.insert(place, Slot { last: slot.first, count: 1, ..slot });
        } else {
            self.slots.insert(place, Slot::default());
        }
    }

    /// Returns the offset from which [`Self::see_record`] needs the records, once all slots were seen.
    pub fn oldest(&self) -> u64 {
        self.tails.keys().next().copied().unwrap_or(self.end)
    }

    /// Takes in the next record.
    pub fn see_record(&mut self, offset: u64, record: &Record) {
        let Some(place) = record.previous.and_then(|previous| self.tails.remove(&previous)) else { return };
        self.tails.insert(offset, place);
        self.slots.entry(place).and_modify(|slot| {
            (slot.last, slot.count) = (offset, slot.count.saturating_add(if record.cancels { -1 } else { 1 }));
        });
    }

    /// Returns the slots to write, by their place.
    pub fn slots(self) -> BTreeMap<u64, Slot> {
        self.slots
    }
}

/// Parses `messageDelayLevel`, such as `1s 5s 2h`. Returns no level if one is wrong.
pub fn delay_levels(text: &str) -> Vec<std::time::Duration> {
    let level = |word: &str| {
        let units = [('s', 1), ('m', 60), ('h', 3600), ('d', 86_400)];
        let (number, unit) = units.into_iter().find_map(|(name, unit)| Some((word.strip_suffix(name)?, unit)))?;
        Some(std::time::Duration::from_secs(number.parse::<u64>().ok()?.checked_mul(unit)?))
    };
    text.split_whitespace().map(level).collect::<Option<_>>().unwrap_or_default()
}
