//! Finds the long timers that a member's wheel has lost. In: the records of its timer log in order, and their messages.
//! Out: the messages to send again. Pure.
//!
//! A timer beyond `timerRollWindowSlot` waits in an intermediate slot, where the master stores it again. Each member
//! chooses that slot by its own clock, and a slave passes it without acting (`TimerMessageStore.doEnqueue`,
//! 5.0.0-5.5.1). If that slave becomes the master before the other member has stored the copy, no wheel has the timer.

use super::{
    Destination, Obstacle, Record, Resend,
    record::{TIMER, property},
};
use crate::{rocketmq::timers, vocabulary::Timestamp};
use sha2::{Digest, Sha256};
use std::{collections::BTreeMap, ops::Range};

/// What all copies of one timer have in common: when it is due, and a digest.
type Identity = (Timestamp, [u8; 16]);

/// One pass over a master's timer log.
#[derive(Debug)]
pub struct Orphans {
    /// Timers that were due before this time have been delivered.
    delivered: Timestamp,
    /// The master has left all slots before this time, and has indexed the copies that it made there.
    passed: Timestamp,
    found: BTreeMap<Identity, Range<u64>>,
}

impl Orphans {
    pub fn new(delivered: Timestamp, passed: Timestamp) -> Self {
        Self { delivered, passed, found: BTreeMap::new() }
    }

    fn is_passed(&self, record: &timers::Record) -> bool {
        record.rolls && record.slot < self.passed
    }

    /// Returns whether [`Self::see`] needs a record. Most timers never roll, and their messages are not read.
    pub fn needs(&self, record: &timers::Record) -> bool {
        let mut of_slot = self.found.range((record.slot, [0; 16])..=(record.slot, [u8::MAX; 16]));
        self.is_passed(record) || if record.rolls { !self.found.is_empty() } else { of_slot.next().is_some() }
    }

    /// Takes in the next record. A later copy of a timer replaces the earlier one.
    pub fn see(&mut self, record: &timers::Record, message: &Record<'_>) {
        let Some(identity) = identity(message) else { return };
        if self.is_passed(record) && identity.0 >= self.delivered {
            self.found.insert(identity, record.message.clone());
        } else {
            self.found.remove(&identity);
        }
    }

    /// Returns where the commit log has the orphans, the earliest due first.
    pub fn messages(self) -> Vec<Range<u64>> {
        self.found.into_values().collect()
    }
}

fn identity(message: &Record<'_>) -> Option<Identity> {
    let due = message.number(property::TIMER_OUT).filter(|_| message.topic == TIMER)?;
    let mut digest = Sha256::new_with_prefix(message.born.to_be_bytes());
    for name in [property::REAL_TOPIC, property::UNIQUE_KEY, property::TIMER_RECALL] {
        digest.update(message.property(name).unwrap_or_default());
        digest.update([0]);
    }
    Some((Timestamp(due), *digest.chain_update(message.body).finalize().first_chunk()?))
}

/// Returns how an orphan is sent; `None` for a recall whose time is over.
///
/// # Errors
/// The master cannot take it.
pub fn revival(orphan: &Record<'_>, master: &Destination, now: Timestamp) -> Result<Option<Resend>, Obstacle> {
    // No consumer has seen it, so it changes no order.
    let resend = super::resend(orphan, master, true, now)?;
    let has = |name| resend.properties.contains_key(name);
    let is_void = has(property::TIMER_RECALL) && !has(property::TIMER_DELIVER);
    Ok((!is_void).then_some(resend))
}

#[cfg(test)]
mod tests {
    use super::*;

    const DUE: u64 = 1000;

    /// Returns the places of the orphans among records of one body each: whether it rolls, and its slot.
    fn orphans(delivered: u64, passed: u64, records: &[(&str, bool, u64)]) -> Vec<u64> {
        let properties = [(property::TIMER_OUT.to_owned(), DUE.to_string())].into();
        let mut search = Orphans::new(Timestamp(delivered), Timestamp(passed));
        for (at, (body, rolls, slot)) in (0..).zip(records.iter().copied()) {
            let record =
                timers::Record { previous: None, message: at..at + 1, cancels: false, rolls, slot: Timestamp(slot) };
            let message = Record {
                topic: TIMER,
                queue: 0,
                queue_offset: 0,
                sys_flag: 0,
                born: 1,
                stored: Timestamp(at),
                retries: 0,
                properties: &properties,
                body: body.as_bytes(),
                is_whole: true,
            };
            if search.needs(&record) {
                search.see(&record, &message);
            }
        }
        search.messages().into_iter().map(|it| it.start).collect()
    }

    #[test]
    fn a_passed_slot_without_a_later_copy_is_an_orphan() {
        assert_eq!(orphans(0, 600, &[("a", true, 500), ("b", true, 500), ("b", false, DUE)]), [0]);
        assert_eq!(orphans(0, 800, &[("a", true, 500), ("a", true, 700)]), [1]);
    }

    #[test]
    fn a_timer_that_the_wheel_still_has_is_none() {
        assert!(orphans(0, 500, &[("a", true, 500)]).is_empty());
        assert!(orphans(0, 600, &[("a", true, 500), ("a", true, 700)]).is_empty());
    }

    #[test]
    fn one_that_fell_due_since_the_last_master_left_is_still_an_orphan() {
        assert_eq!([DUE, DUE + 1].map(|delivered| orphans(delivered, 2000, &[("a", true, 500)]).len()), [1, 0]);
    }
}
