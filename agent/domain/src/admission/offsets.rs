//! Decides which consumer offsets a master takes over from its slave before it starts after an absence. In: the
//! master's own offsets, the slave's, and the ends of its queues. Out: the offsets to move forward. Pure.
//!
//! A slave copies its master's offsets every 10 s (5.5.0: every minute), whatever its own are (`SlaveSynchronize`,
//! 4.7.0-5.5.0). Offsets that consumers committed to the slave while the master was away are therefore lost soon after
//! it returns.

use super::finding;
use crate::{
    health::topics,
    rocketmq::topics::is_group_of_users,
    vocabulary::{Cause, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
    net::SocketAddr,
    path::PathBuf,
    time::Duration,
};

/// `TOPIC@GROUP` → queueId → the next message to consume, as `ConsumerOffsetManager` stores it (4.7.0-5.5.0).
pub type Offsets = BTreeMap<String, BTreeMap<u32, i64>>;

/// The result of comparing two tables of offsets.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Ahead {
    /// The slave's offsets that the master must move forward to.
    pub offsets: Offsets,
    /// The number of messages between the old and the new offsets.
    pub messages: u64,
    /// Queues in which the slave's offset lies beyond the end of the master's queue. They stay unchanged.
    pub beyond: usize,
}

/// Returns where the slave is ahead. `end` returns the end of a master's queue, if known.
///
/// No offset moves back, and only queues with an offset on the master count. A slave also keeps offsets that were
/// deleted on the master, and with one of those a group would skip messages that it never saw. For the same reason, no
/// offset moves beyond the end of its queue.
pub fn ahead(own: &Offsets, slave: &Offsets, end: impl Fn(&str, u32) -> Option<i64>) -> Ahead {
    let mut found = Ahead::default();
    for (entry, queues) in own {
        let Some((topic, _)) = entry.split_once('@') else { continue };
        for (queue, here) in queues {
            let Some(there) = slave.get(entry).and_then(|queues| queues.get(queue)).filter(|there| *there > here)
            else {
                continue;
            };
            if end(topic, *queue).is_none_or(|end| *there > end) {
                found.beyond += 1;
                continue;
            }
            found.messages += there.abs_diff(*here);
            found.offsets.entry(entry.clone()).or_default().insert(*queue, *there);
        }
    }
    found
}

/// Returns the offsets of both tables, of two for one queue the further one.
pub fn furthest(one: &Offsets, other: &Offsets) -> Offsets {
    merged(one, other, i64::max)
}

pub(super) fn merged(one: &Offsets, other: &Offsets, choose: fn(i64, i64) -> i64) -> Offsets {
    let mut offsets = one.clone();
    for (entry, queues) in other {
        let own = offsets.entry(entry.clone()).or_default();
        for (queue, offset) in queues {
            own.entry(*queue).and_modify(|own| *own = choose(*own, *offset)).or_insert(*offset);
        }
    }
    offsets
}

/// Returns the offsets with which a promoted slave starts: its own or its master's last ones, whichever are further.
/// None lies beyond the end of its queue.
pub fn promoted(own: &Offsets, master: &Offsets, end: impl Fn(&str, u32) -> Option<i64>) -> Offsets {
    let mut offsets = furthest(own, master);
    for (entry, queues) in &mut offsets {
        let Some((topic, _)) = entry.split_once('@') else { continue };
        for (queue, offset) in queues {
            *offset = end(topic, *queue).map_or(*offset, |end| (*offset).min(end));
        }
    }
    offsets
}

/// The record of a take-over of offsets, kept beside the store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Carried {
    pub at: Timestamp,
    pub slave: SocketAddr,
    /// A copy of the old offset file.
    pub backup: PathBuf,
    /// `TOPIC@GROUP` of each changed entry.
    pub entries: Vec<String>,
    /// The number of changed queues.
    pub queues: usize,
    /// The number of messages that would have been consumed again.
    pub messages: u64,
    /// The number of queues that stayed unchanged; see [`Ahead::beyond`].
    pub beyond: usize,
}

/// The most entries that the message names.
const NAMED: usize = 3;
/// How long the report shows the take-over.
const SHOWN: Duration = Duration::from_secs(24 * 3600);

impl Carried {
    /// Returns the warning to show at `now`, if any.
    pub fn warning(&self, now: Timestamp) -> Option<Cause> {
        if now.since(self.at) > SHOWN {
            return None;
        }
        let Self { slave, queues, messages, beyond, .. } = self;
        let named: Vec<&str> = self.entries.iter().take(NAMED).map(String::as_str).collect();
        let more = self.entries.len().saturating_sub(NAMED);
        let (entries, backup) = (named.join(", "), self.backup.display());
        fn known(value: &dyn Display, is_said: bool) -> Option<&dyn Display> {
            is_said.then_some(value)
        }
        Some(finding::OFFSETS_CARRIED.with_known(&[
            ("queues", Some(queues)),
            ("slave", Some(slave)),
            ("messages", Some(messages)),
            ("entries", known(&entries, !named.is_empty())),
            ("more", known(&more, more > 0)),
            ("beyond", known(beyond, *beyond > 0)),
            ("backup", known(&backup, !named.is_empty())),
        ]))
    }
}

/// Returns the consumer groups of which a slave has an entry or offsets, and its master neither. A master that lacks most
/// groups at once may have lost its files, so the slave keeps them then.
pub fn deleted_groups(slave: (&BTreeSet<String>, &Offsets), master: (&BTreeSet<String>, &Offsets)) -> BTreeSet<String> {
    let [slave, master] = [slave, master].map(|(entries, offsets)| {
        let readers = offsets.keys().filter_map(|entry| Some(entry.split_once('@')?.1.to_owned()));
        entries.iter().cloned().chain(readers).filter(|it| is_group_of_users(it)).collect::<BTreeSet<_>>()
    });
    if topics::lost(&slave, &master).is_some() { BTreeSet::new() } else { &slave - &master }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn table(entries: &[(&str, &[(u32, i64)])]) -> Offsets {
        entries.iter().map(|(entry, queues)| ((*entry).to_owned(), queues.iter().copied().collect())).collect()
    }

    #[test]
    fn what_a_slave_knows_of_consumption_is_taken_over_and_nothing_goes_back() {
        let own = table(&[("T@g", &[(0, 5), (1, 9)]), ("T@h", &[(0, 7)])]);
        let slave = table(&[("T@g", &[(0, 8), (1, 3)]), ("T@h", &[(0, 7)])]);
        let found = ahead(&own, &slave, |_, _| Some(100));
        assert_eq!(found, Ahead { offsets: table(&[("T@g", &[(0, 8)])]), messages: 3, beyond: 0 });
    }

    #[test]
    fn what_only_the_slave_has_and_what_the_master_does_not_have_is_left() {
        let own = table(&[("T@g", &[(0, 5)])]);
        // The topic was deleted and created again, or the master has lost messages.
        let slave = table(&[("T@g", &[(0, 500), (1, 4)]), ("T@gone", &[(0, 400)])]);
        assert_eq!(ahead(&own, &slave, |_, _| Some(10)), Ahead { beyond: 1, ..Ahead::default() });
        assert_eq!(ahead(&own, &slave, |_, _| None), Ahead { beyond: 1, ..Ahead::default() });
        assert!(ahead(&own, &slave, |_, queue| (queue == 0).then_some(500)).offsets["T@g"][&0] == 500);
    }

    #[test]
    fn a_promoted_slave_passes_over_nothing_that_is_stored_next() {
        let own = table(&[("T@g", &[(0, 5), (1, 9)])]);
        let master = table(&[("T@g", &[(0, 8), (1, 40)]), ("T@new", &[(0, 7)]), ("Batch@g", &[(0, 90)])]);
        let end = |topic: &str, queue| (topic == "T").then_some(if queue == 0 { 100 } else { 20 });
        let wanted = table(&[("T@g", &[(0, 8), (1, 20)]), ("T@new", &[(0, 7)]), ("Batch@g", &[(0, 90)])]);
        assert_eq!(promoted(&own, &master, end), wanted);
    }

    #[test]
    fn it_is_told_for_a_day_and_names_few() {
        let entries = ["a@g", "b@g", "c@g", "d@g"].map(str::to_owned).into();
        let slave = "10.0.0.2:11911".parse().unwrap();
        let carried =
            Carried { at: Timestamp(1000), slave, backup: "/s/b".into(), entries, queues: 9, messages: 12, beyond: 0 };
        let told = carried.warning(Timestamp(2000)).unwrap();
        assert_eq!(
            told.what,
            "consumer offsets taken over from its slave 10.0.0.2:11911 before its last start: 9; messages that are therefore \
             not consumed again: 12 (a@g, b@g, c@g and 1 more)"
        );
        assert_eq!(carried.warning(Timestamp(1001) + SHOWN), None);
    }

    proptest! {
        #[test]
        fn no_offset_goes_back_or_beyond_its_queue(
            own in proptest::collection::btree_map(0u32..4, 0i64..20, 0..4),
            slave in proptest::collection::btree_map(0u32..4, 0i64..20, 0..4),
            end in 0i64..20,
        ) {
            let of = |queues: &BTreeMap<u32, i64>| BTreeMap::from([("T@g".to_owned(), queues.clone())]);
            let found = ahead(&of(&own), &of(&slave), |_, _| Some(end));
            for (queue, to) in found.offsets.values().flatten() {
                prop_assert!(own[queue] < *to && *to <= end && slave[queue] == *to);
            }
        }
    }

    #[test]
    fn a_slave_drops_only_groups_that_its_master_has_no_trace_of() {
        let of = |groups: &[&str]| Offsets::from_iter(groups.iter().map(|it| (format!("T@{it}"), [(0, 1)].into())));
        let (none, slave) = (BTreeSet::new(), of(&["Gone", "Kept", "Listed", "CID_RMQ_SYS_TRANS"]));
        let dropped = deleted_groups((&none, &slave), (&["Listed".to_owned()].into(), &of(&["Kept"])));
        assert_eq!(dropped, ["Gone".to_owned()].into());
        assert_eq!(deleted_groups((&none, &slave), (&none, &of(&[]))), none, "it may have lost its files");
    }
}
