use super::*;
use crate::store::{commit_log::tests::message, recovery};
use proptest::prelude::*;
use std::{collections::BTreeMap, fs};
use tempfile::TempDir;

const MESSAGE: usize = 200;
/// A file of the timer log has three records and a filler.
const FILE: usize = 3 * RECORD + 20;
const SLOTS: u64 = 4;

/// Returns the timer log and the wheel of a broker that has indexed one message for each of these seconds.
fn index(seconds: &[u64]) -> (Vec<u8>, Vec<u8>) {
    let (mut log, mut slots) = (Vec::new(), BTreeMap::<u64, Slot>::new());
    for (number, second) in seconds.iter().enumerate() {
        if log.len() % FILE == 3 * RECORD {
            log.extend([20, 0, 0, 0xcbd4_3194_u32, 0].map(u32::to_be_bytes).concat());
        }
        let at = log.len() as u64;
        let slot = slots.entry(*second).or_insert(Slot { time: 1000 + second, first: at, last: u64::MAX, count: 0 });
        let (size, offset) = ((RECORD as u32).to_be_bytes(), ((number * MESSAGE) as u64).to_be_bytes());
        let (previous, length) = (slot.last.to_be_bytes(), (MESSAGE as u32).to_be_bytes());
        log.extend([&size[..], &previous, &1_u32.to_be_bytes(), &[0; 12], &offset, &length, &[0; 12]].concat());
        (slot.last, slot.count) = (at, slot.count + 1);
    }
    (log, (0..SLOTS).flat_map(|second| slots.get(&second).copied().unwrap_or_default().bytes()).collect())
}

pub fn write_files(folder: &Path, bytes: &[u8], length: usize) {
    fs::create_dir_all(folder).unwrap();
    for start in (0..bytes.len().max(1)).step_by(length) {
        let mut file = bytes[start..].to_vec();
        file.resize(length, 0);
        fs::write(folder.join(format!("{start:020}")), file).unwrap();
    }
}

/// Returns a store after a power loss. Its wheel knows all messages, and the two logs have only the first ones.
fn store(seconds: &[u64], records: usize, messages: usize) -> TempDir {
    let store = tempfile::tempdir().unwrap();
    let stored: Vec<u8> = (0..messages).flat_map(|number| message((number * MESSAGE) as u64, MESSAGE, 7)).collect();
    write_files(&store.path().join("commitlog"), &stored, 1 << 14);
    write_files(&store.path().join("timerlog"), &index(&seconds[..records]).0, FILE);
    fs::write(store.path().join("timerwheel"), index(seconds).1).unwrap();
    fs::write(store.path().join("abort"), "").unwrap();
    store
}

/// Prepares a store, and returns its records and its wheel.
fn prepared(store: &TempDir) -> (usize, Vec<u8>) {
    recovery::prepare(store.path(), &store.path().join("commitlog"), None);
    let (log, mut records) = (Files::open(&store.path().join("timerlog")).unwrap(), 0);
    scan(&log, 0..u64::MAX, |_, _| records += 1).unwrap();
    (records, fs::read(store.path().join("timerwheel")).unwrap())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn the_index_becomes_that_of_the_messages_which_both_logs_kept(
        seconds in prop::collection::vec(0..SLOTS, 14), records in 0..=14_usize, messages in 0..=14_usize,
    ) {
        let (store, kept) = (store(&seconds, records, messages), records.min(messages));
        let wanted = (kept, index(&seconds[..kept]).1);
        prop_assert_eq!(&prepared(&store), &wanted);
        prop_assert_eq!(&prepared(&store), &wanted, "a second time");
    }
}

#[test]
fn records_behind_a_page_that_was_not_written_are_cleared() {
    let store = store(&[0, 1, 2], 3, 3);
    let first = store.path().join(format!("timerlog/{:020}", 0));
    File::options().write(true).open(&first).unwrap().write_all_at(&[0; RECORD], RECORD as u64).unwrap();
    assert_eq!(prepared(&store), (1, index(&[0]).1));
    assert_eq!(fs::read(first).unwrap()[RECORD..], [0; FILE - RECORD]);
}

#[test]
fn a_store_that_was_closed_or_has_a_snapshot_stays_as_it_is() {
    let changes: [fn(&Path); 2] = [
        |store| fs::rename(store.join("abort"), store.join("abort.bak")).unwrap(),
        |store| fs::write(store.join("timerwheel.52"), "").unwrap(),
    ];
    for change in changes {
        let store = store(&[0, 1, 2], 2, 1);
        change(store.path());
        assert_eq!(prepared(&store), (2, index(&[0, 1, 2]).1));
    }
}

#[test]
fn the_records_of_a_dledger_store_are_not_looked_for_in_its_commit_log() {
    let store = store(&[0, 1, 2], 2, 0);
    fs::create_dir(store.path().join("dledger-n0")).unwrap();
    assert_eq!(prepared(&store), (2, index(&[0, 1]).1));
}
