//! Tests surveys and replacements on queues whose messages have 100 bytes each.

use super::*;
use proptest::prelude::*;
use rocketmq_agent_domain::{
    admission::{
        census::Census,
        queues::{Difference, Kind, differences},
    },
    vocabulary::Timestamp,
};
use std::{collections::BTreeSet, fs};
use tempfile::{TempDir, tempdir};

const ALL: Range<u64> = 0..100_000;

/// Returns a store whose queue begins at the offset `first`, with the messages of these numbers.
fn store(first: u64, numbers: &[u64]) -> TempDir {
    let (store, master) =
        (tempdir().unwrap(), Span { offsets: first..first + numbers.len() as u64, ..Span::default() });
    let difference =
        Difference { topic: "T".to_owned(), queue: 0, kind: Kind::Misnumbered, own: Span::default(), master };
    let work = Replacement { store: store.path().to_owned(), difference, file_size: 7 * UNIT };
    work.append(first, &entries(numbers)).unwrap();
    work.finish(Timestamp(0)).unwrap();
    store
}

fn surveyed(store: &TempDir, window: &Range<u64>) -> Survey {
    survey(store.path(), &topics(store.path()).unwrap(), window).unwrap()
}

fn message(number: u64) -> Vec<u8> {
    let (mut bytes, body) = (vec![0; 100], [0; 8]);
    bytes[..8].copy_from_slice(&[0, 0, 0, 100, 0xda, 0xa3, 0x20, 0xa7]);
    bytes[8..12].copy_from_slice(&(crc32fast::hash(&body) & 0x7fff_ffff).to_be_bytes());
    bytes[20..28].copy_from_slice(&number.to_be_bytes());
    bytes[28..36].copy_from_slice(&(number * 100).to_be_bytes());
    (bytes[87], bytes[96], bytes[97]) = (8, 1, b'T');
    bytes
}

/// Repairs a member's queue. Returns the numbers of the messages that its master hides.
fn repaired(own: &TempDir, master: &TempDir) -> Vec<u64> {
    let log = tempdir().unwrap();
    fs::write(log.path().join("0".repeat(20)), (0..20).flat_map(message).collect::<Vec<u8>>()).unwrap();
    let difference = differences(&surveyed(own, &ALL), &surveyed(master, &ALL)).remove(0);
    let (first, entries) =
        Queue::open(master.path(), "T", 0).unwrap().entries(0..difference.master.offsets.end, 99).unwrap();
    let work = Replacement { store: own.path().to_owned(), difference, file_size: 5 * UNIT };
    work.begin().and_then(|()| work.append(first, &entries)).unwrap();
    let hidden = work.hidden(&Files::open(log.path()).unwrap()).unwrap();
    work.finish(Timestamp(1)).unwrap();
    assert_eq!(differences(&surveyed(own, &ALL), &surveyed(master, &ALL)), []);
    assert!(own.path().join("set-aside-queues/1/T/0").is_dir());
    hidden.ranges.into_iter().flat_map(|it| it.start / 100..it.end / 100).collect()
}

#[test]
fn the_log_says_which_messages_were_deleted_and_which_the_master_hides() {
    // The topic was deleted after message 7.
    let (stale, fresh) = (|| store(0, &[0, 1, 2, 3, 4, 5, 6, 7, 8]), || store(0, &[8, 9, 10]));
    assert_eq!(repaired(&stale(), &fresh()), [0; 0]);
    assert_eq!(repaired(&stale(), &store(0, &[])), [0; 0]);
    assert_eq!(repaired(&fresh(), &stale()), [9, 10]);
    assert_eq!(repaired(&fresh(), &store(100, &[8])), [9, 10]);
}

/// Returns the entries of these messages.
fn entries(numbers: &[u64]) -> Vec<u8> {
    let entry = |number: &u64| [&(number * 100).to_be_bytes()[..], &100_u32.to_be_bytes(), &[0; 8]].concat();
    numbers.iter().flat_map(entry).collect()
}

/// Returns the tail of a log of nine messages, from the sixth on. Its topic has these attributes.
fn tail(store: &TempDir, attributes: &str) -> Option<QueueTail> {
    let (log, config) = (tempdir().unwrap(), store.path().join("config"));
    fs::write(log.path().join("0".repeat(20)), (0..9).flat_map(message).collect::<Vec<u8>>()).unwrap();
    let topic =
        format!(r#""topicName":"T","readQueueNums":1,"writeQueueNums":1,"perm":6,"attributes":{{{attributes}}}"#);
    fs::create_dir_all(&config).unwrap();
    fs::write(config.join("topics.json"), format!(r#"{{"topicConfigTable":{{"T":{{{topic}}}}}}}"#)).unwrap();
    QueueTail::all(store.path(), &Files::open(log.path()).unwrap(), 500).unwrap()?.pop()
}

#[test]
fn a_tail_continues_its_queue_into_the_next_file() {
    let (own, master) = (store(0, &[0, 1, 2, 3, 4]), store(0, &[0, 1, 2, 3, 4, 5, 6, 7, 8]));
    assert_eq!(census::reach(own.path()).unwrap(), 500);
    assert!(tail(&own, "").unwrap().append(own.path(), &entries(&[5, 6, 7, 8])).unwrap());
    assert_eq!((surveyed(&own, &ALL), census::reach(own.path()).unwrap()), (surveyed(&master, &ALL), 900));
}

#[test]
fn a_tail_is_left_to_the_recovery_unless_each_message_gets_its_only_entry() {
    let appends = |own: &[u64], of_master: &[u64]| {
        let own = store(0, own);
        tail(&own, "").unwrap().append(own.path(), &entries(of_master)).unwrap()
    };
    assert!(!appends(&[0, 1, 2, 3, 4], &[5, 6, 7]) && !appends(&[0, 1, 2, 3, 4], &[5, 6, 7, 9]));
    assert!(!appends(&[0, 1, 2, 3], &[5, 6, 7, 8]) && !appends(&[], &[5, 6, 7, 8]));
    for attribute in [r#""queue.type":"BatchCQ""#, r#""cleanup.policy":"COMPACTION""#] {
        assert_eq!(tail(&store(0, &[0, 1, 2, 3, 4]), attribute), None);
    }
}

/// Returns the files of a store's queue after a trim beside a log of so many messages.
fn trimmed(store: &TempDir, count: u64) -> Vec<(String, Vec<u8>)> {
    trim(store, (0..count).flat_map(message).collect());
    files_of(store)
}

fn trim(store: &TempDir, messages: Vec<u8>) -> usize {
    let log = tempdir().unwrap();
    fs::write(log.path().join("0".repeat(20)), [messages, vec![0; 100]].concat()).unwrap();
    remnants::trim(store.path(), Some(&Files::open(log.path()).unwrap())).unwrap()
}

/// Returns a store whose queue has one file with these bytes, and the path of that file.
fn with_file(kind: &str, bytes: &[u8]) -> (TempDir, PathBuf) {
    let store = tempdir().unwrap();
    let folder = store.path().join(kind).join("T/0");
    fs::create_dir_all(&folder).and_then(|()| fs::write(folder.join("0".repeat(20)), bytes)).unwrap();
    (store, folder.join("0".repeat(20)))
}

fn files_of(store: &TempDir) -> Vec<(String, Vec<u8>)> {
    let folder = folder(store.path(), "T", 0).unwrap();
    let all = BTreeSet::from_iter(names(&folder).unwrap());
    all.into_iter().map(|name| (name.clone(), fs::read(folder.join(name)).unwrap())).collect()
}

fn overwrite(store: &TempDir, offset: u64, bytes: &[u8]) {
    write(&mut Queue::open(store.path(), "T", 0).unwrap().files, offset * UNIT, bytes, 7 * UNIT).unwrap();
}

#[test]
fn a_last_file_without_a_message_is_removed() {
    let numbers = Vec::from_iter(0..9);
    for (first, kept) in [(0, 0), (3, 0), (0, 7)] {
        let own = store(first, &numbers[..kept + 2]);
        overwrite(&own, first + kept as u64, &[0; 2 * ENTRY]);
        assert_eq!(trimmed(&own, 9), files_of(&store(first, &numbers[..kept])));
    }
}

#[test]
fn a_queue_that_a_power_loss_has_emptied_is_not_taken_for_a_deleted_one() {
    let count = |before: Option<&Census>, store: &TempDir, end| {
        let found = [("T".to_owned(), census::origins(store.path(), "T").unwrap())];
        Census::begin(before, Timestamp(end), &found.into(), end)
    };
    let (blank, refilled) = (with_file(FOLDER, &[0; 3 * ENTRY]).0, store(0, &[5]));
    let (without_file, file) = with_file(FOLDER, &[]);
    fs::remove_file(file).unwrap();
    for before in [count(None, &store(0, &[1, 2]), 300), Census::default()] {
        for emptied in [&blank, &without_file] {
            let mut after = count(Some(&before), emptied, 400);
            after.renew(census::counts(refilled.path()).unwrap(), 600);
            assert_eq!(after.deleted("T", &census::origins(refilled.path(), "T").unwrap()), Some(400..500));
        }
    }
}

#[test]
fn a_batch_queue_is_trimmed_too() {
    let long = |number| [entries(&[number]), vec![1; 26]].concat();
    let (store, file) = with_file("batchconsumequeue", &(0..5).flat_map(long).collect::<Vec<u8>>());
    trim(&store, (0..2).flat_map(message).collect());
    assert_eq!(fs::read(file).unwrap(), [long(0), long(1), vec![0; 3 * 46]].concat());
}

#[test]
fn an_entry_across_two_pages_goes_only_if_it_lacks_the_tag_of_its_message() {
    let with_tag = |number| {
        let mut bytes = [&message(number)[..98], b"\0\x07TAGS\x01a\x02"].concat();
        bytes[3] = 107;
        bytes
    };
    for (count, is_tagged, changed) in [(205, true, 1), (205, false, 0), (204, true, 0)] {
        let (store, _) = with_file(FOLDER, &entries(&Vec::from_iter(0..count)));
        let last = if is_tagged { with_tag(count - 1) } else { message(count - 1) };
        assert_eq!(trim(&store, (0..count - 1).flat_map(message).chain(last).collect()), changed);
        assert_eq!(surveyed(&store, &ALL)["T"][&0].offsets, 0..count - changed as u64);
    }
}

#[test]
fn messages_behind_a_blank_or_damaged_entry_stay() {
    for (offset, bytes) in [(0, vec![0; ENTRY]), (7, vec![0; ENTRY]), (3, entries(&[5000]))] {
        let own = store(0, &Vec::from_iter(0..10));
        overwrite(&own, offset, &bytes);
        assert_eq!(files_of(&own), trimmed(&own, 10));
    }
}

#[test]
fn a_topic_cannot_name_a_folder_outside_the_queues() {
    assert!(
        ["..", "../config", "/etc", "", "a/"].iter().all(|topic| Queue::open(Path::new("/store"), topic, 0).is_err())
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn a_trimmed_queue_looks_as_if_the_lost_messages_had_never_come(first in 0_u64..10, count in 1_u64..30, kept in 0_u64..30) {
        let (all, within) = (Vec::from_iter(0..count), Vec::from_iter(0..kept.min(count)));
        prop_assert_eq!(trimmed(&store(first, &all), kept), files_of(&store(first, &within)));
    }

    #[test]
    fn a_span_has_the_messages_of_its_window(first in 0_u64..30, count in 1_u64..250, from in 0_u64..500, length in 0_u64..500) {
        let numbers: Vec<u64> = (0..count).map(|it| 2 * it).collect();
        let before = |place| first + numbers.iter().filter(|it| **it < place).count() as u64;
        let found = surveyed(&store(first, &numbers), &(from * 100..(from + length) * 100));
        prop_assert_eq!(&found["T"][&0].offsets, &(before(from)..before(from + length)));
    }
}
