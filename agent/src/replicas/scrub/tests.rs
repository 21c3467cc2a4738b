use super::{
    healer::{Healer, Replica},
    *,
};
use crate::store::{
    commit_log::{
        Files, given_up,
        tests::{FILE, log, message, store, stored, wait},
    },
    recovery,
};
use proptest::{prelude::*, test_runner::RngSeed};
use rocketmq_agent_domain::rocketmq::commit_log::Extent;
use std::{
    fs,
    os::unix::fs::{FileExt, MetadataExt, symlink},
    path::PathBuf,
    time::SystemTime,
};

/// Thirteen of these messages fill a file.
const SIZE: u64 = 300;
/// Offsets in a message.
const FLAG: u64 = 19;
const BODY: u64 = 100;

/// Two equal copies of a log, with checksums of both.
struct Copies {
    folder: tempfile::TempDir,
    bytes: Vec<u8>,
}

impl Copies {
    fn new(sizes: &[usize]) -> Self {
        let copies = Self { folder: tempfile::tempdir().unwrap(), bytes: log(sizes, 7) };
        for host in ["vm1", "vm2"] {
            let log = store(&copies.log(host), &copies.bytes);
            for piece in copies.bytes.chunks(1000).zip((0..).step_by(1000)).map(|(it, at)| at..at + it.len() as u64) {
                wait(Sums::new(&copies.home(host)).record(&log, piece)).unwrap();
            }
        }
        copies
    }

    fn usual() -> Self {
        Self::new(&[SIZE as usize; 45])
    }

    fn home(&self, host: &str) -> PathBuf {
        self.folder.path().join(host)
    }

    fn log(&self, host: &str) -> PathBuf {
        self.home(host).join("commitlog")
    }

    fn path(&self, host: &str, offset: u64) -> PathBuf {
        self.log(host).join(format!("{:020}", offset - offset % FILE))
    }

    fn file(&self, host: &str, offset: u64) -> File {
        File::options().write(true).open(self.path(host, offset)).unwrap()
    }

    fn flip(&self, host: &str, at: u64, bit: u8) {
        self.file(host, at).write_all_at(&[self.bytes[at as usize] ^ 1 << bit], at % FILE).unwrap();
    }

    fn healer(&self, host: &str) -> Healer<LocalLog> {
        let (other, end) = (if host == "vm1" { "vm2" } else { "vm1" }, self.bytes.len() as u64);
        let replica = Replica {
            host: other.parse().unwrap(),
            log: LocalLog::new(self.log(other), None),
            extent: Extent { min: Some(0), end, file_size: FILE, ..Extent::default() },
            fork: u64::MAX,
            is_same_timeline: true,
        };
        Healer {
            log: LocalLog::new(self.log(host), None).uncached(),
            store: self.home(host),
            sums: Sums::new(&self.home(host)),
            bounds: Bounds { file_size: Some(FILE), end: Some(end), is_slave: false },
            is_stopped: false,
            replicas: vec![replica],
            silent: Vec::new(),
            orders: Orders::default(),
        }
    }

    fn is_whole(&self, host: &str) -> bool {
        let has = stored(&self.log(host));
        has.starts_with(&self.bytes) && has.len() == self.bytes.len().next_multiple_of(FILE as usize)
    }

    fn at_start(&self, host: &str) -> Vec<(Kind, u64, bool)> {
        let flaws = Files::open(&self.log(host)).unwrap().flaws_at_start(Bounds::default()).unwrap();
        flaws.into_iter().map(|(flaw, is_torn)| (flaw.damage.kind, flaw.damage.from, is_torn)).collect()
    }
}

fn pass(mut healer: Healer<LocalLog>) -> Outcome {
    let (mut outcome, mut stepped) = (Outcome::default(), (Cursor::new(0), false));
    while !stepped.1 {
        stepped = wait(healer.step(stepped.0, &mut outcome)).unwrap();
    }
    outcome
}

fn places(all: &[Damage]) -> Vec<(Kind, u64, u64)> {
    all.iter().map(|it| (it.kind, it.from, it.to)).collect()
}

#[test]
fn a_whole_log_is_read_to_its_end_and_left_alone() {
    let copies = Copies::usual();
    let outcome = pass(copies.healer("vm1"));
    assert_eq!(outcome.checked, copies.bytes.len() as u64);
    assert!(outcome.left.is_empty() && outcome.repaired.is_empty() && outcome.elsewhere.is_empty());
    assert!(copies.at_start("vm1").is_empty() && !copies.home("vm1").join("damaged-log").exists());
}

#[test]
fn a_repair_keeps_the_old_bytes_the_inode_and_the_age_of_the_file() {
    let copies = Copies::usual();
    copies.flip("vm1", SIZE + BODY, 0);
    let damaged = stored(&copies.log("vm1"));
    let then = SystemTime::UNIX_EPOCH + Duration::from_secs(1 << 30);
    copies.file("vm1", 0).set_modified(then).unwrap();
    let inode = fs::metadata(copies.path("vm1", 0)).unwrap().ino();
    assert_eq!(places(&pass(copies.healer("vm1")).repaired), [(Kind::Broken, SIZE, 2 * SIZE)]);
    let after = fs::metadata(copies.path("vm1", 0)).unwrap();
    assert_eq!((after.ino(), after.modified().unwrap(), copies.is_whole("vm1")), (inode, then, true));
    assert_eq!(stored(&copies.home("vm1").join("damaged-log")), damaged[SIZE as usize..2 * SIZE as usize]);
}

#[test]
fn without_a_checksum_a_flipped_header_is_named_until_a_person_chooses() {
    let copies = Copies::usual();
    copies.flip("vm1", SIZE + FLAG, 2);
    for host in ["vm1", "vm2"] {
        fs::remove_dir_all(copies.home(host).join("log-sums")).unwrap();
        assert_eq!(places(&pass(copies.healer(host)).left), [(Kind::Differs, SIZE, 2 * SIZE)]);
    }
    assert!(!copies.is_whole("vm1") && copies.is_whole("vm2"));
    let orders = Orders { takes_from: "vm2".parse().ok(), ..Orders::default() };
    assert!(pass(Healer { orders, ..copies.healer("vm1") }).left.is_empty() && copies.is_whole("vm1"));
}

#[test]
fn nothing_is_taken_from_another_history() {
    let copies = Copies::usual();
    copies.flip("vm1", SIZE + BODY, 0);
    let damaged = stored(&copies.log("vm1"));
    let mut forked = copies.healer("vm1");
    forked.replicas[0].fork = SIZE;
    assert_eq!(places(&pass(forked).left), [(Kind::Broken, SIZE, 2 * SIZE)]);
    store(&copies.log("vm2"), &log(&[&[300, 300, 310][..], &[300; 42]].concat(), 8));
    let orders = Orders { takes_from: "vm2".parse().ok(), ..Orders::default() };
    assert!(pass(Healer { orders, ..copies.healer("vm1") }).repaired.is_empty());
    assert_eq!(stored(&copies.log("vm1")), damaged);
}

#[test]
fn damage_in_both_copies_is_named_and_only_it_is_given_up() {
    let copies = Copies::usual();
    ["vm1", "vm2"].iter().zip(1..).for_each(|(host, bit)| copies.flip(host, FILE + BODY, bit));
    assert_eq!(places(&pass(copies.healer("vm1")).left), [(Kind::Broken, FILE, FILE + SIZE)]);
    let orders = Orders { accepts_loss: true, ..Orders::default() };
    assert_eq!(pass(Healer { orders, ..copies.healer("vm1") }).lost, given_up(&copies.home("vm1")));
    assert_eq!(pass(copies.healer("vm2")).repaired.len(), 1);
    let has = stored(&copies.log("vm1"));
    assert_eq!(has, stored(&copies.log("vm2")));
    assert!(has[(FILE + SIZE) as usize..].starts_with(&copies.bytes[(FILE + SIZE) as usize..]));
    assert!(copies.at_start("vm1").is_empty());
}

#[test]
fn the_advice_for_damage_names_only_a_host_that_may_have_a_copy() {
    let copies = Copies::usual();
    ["vm1", "vm2"].iter().for_each(|host| copies.flip(host, SIZE + BODY, 0));
    let awaited = |silent| pass(Healer { silent, ..copies.healer("vm1") }).left[0].host.clone();
    assert_eq!(awaited(Vec::new()), None);
    assert_eq!(awaited(vec![("vm3".parse().unwrap(), "no answer".into())]), "vm3".parse().ok());
}

#[test]
fn a_message_that_was_given_up_comes_back_with_the_other_member() {
    let copies = Copies::usual();
    copies.flip("vm1", SIZE + BODY, 0);
    let orders = Orders { accepts_loss: true, ..Orders::default() };
    assert_eq!(pass(Healer { orders, replicas: Vec::new(), ..copies.healer("vm1") }).lost.len(), 1);
    assert!(pass(copies.healer("vm2")).repaired.is_empty());
    assert!(pass(copies.healer("vm1")).left.is_empty() && copies.is_whole("vm1"));
    assert!(given_up(&copies.home("vm1")).is_empty());
}

#[test]
fn a_cut_or_missing_file_without_a_copy_is_given_up_so_that_the_log_loads() {
    let copies = Copies::usual();
    copies.file("vm1", 0).set_len(1000).unwrap();
    fs::remove_file(copies.path("vm1", FILE)).unwrap();
    assert_eq!(copies.at_start("vm1"), [(Kind::Cut, 900, false), (Kind::Missing, FILE, false)]);
    let orders = Orders { accepts_loss: true, ..Orders::default() };
    let outcome = pass(Healer { orders, replicas: Vec::new(), ..copies.healer("vm1") });
    assert_eq!(outcome.lost, [900..FILE, FILE..2 * FILE]);
    assert_eq!(Files::open(&copies.log("vm1")).unwrap().walk(0, u64::MAX).unwrap(), copies.bytes.len() as u64);
}

#[test]
fn a_cut_in_the_open_file_needs_a_start_unless_it_is_behind_the_last_message() {
    let copies = Copies::usual();
    let used = copies.bytes.len() as u64 % FILE;
    copies.file("vm1", 3 * FILE).set_len(used + 50).unwrap();
    assert!(!pass(copies.healer("vm1")).needs_start && copies.is_whole("vm1"));
    copies.file("vm1", 3 * FILE).set_len(used - 50).unwrap();
    let orders = Orders { accepts_loss: true, ..Orders::default() };
    let outcome = pass(Healer { orders, ..copies.healer("vm1") });
    assert!(outcome.needs_start && outcome.lost.is_empty() && outcome.repaired.is_empty());
}

#[test]
fn a_pass_continues_behind_files_that_retention_deletes() {
    let copies = Copies::usual();
    let (mut healer, mut outcome) = (copies.healer("vm1"), Outcome::default());
    let (cursor, _) = wait(healer.step(Cursor::new(0), &mut outcome)).unwrap();
    [0, FILE].iter().for_each(|start| fs::remove_file(copies.path("vm1", *start)).unwrap());
    assert!(wait(healer.step(cursor, &mut outcome)).unwrap().0.at > 2 * FILE);
    assert!(outcome.left.is_empty() && outcome.repaired.is_empty() && !copies.path("vm1", FILE).exists());
}

#[test]
fn a_link_in_the_place_of_a_file_is_not_written_through() {
    let copies = Copies::usual();
    let target = copies.home("target");
    fs::rename(copies.path("vm1", FILE), &target).unwrap();
    symlink(&target, copies.path("vm1", FILE)).unwrap();
    let mut files = Files::open(&copies.log("vm1")).unwrap();
    assert!(files.replace(&copies.home("vm1"), FILE, b"new", FILE).is_err() && files.extend(FILE, 2 * FILE).is_err());
    assert_eq!(fs::read(target).unwrap(), copies.bytes[FILE as usize..2 * FILE as usize]);
}

#[test]
fn a_start_tells_damage_from_what_a_power_loss_or_a_truncation_leaves() {
    let copies = Copies::usual();
    let end = copies.bytes.len() as u64;
    copies.file("vm1", end).write_all_at(&message(end, 300, 1)[..120], end % FILE).unwrap();
    assert!(copies.at_start("vm1").is_empty(), "half a message");
    let mut older = message(end + 400, 300, 1);
    older[56..64].fill(0);
    copies.file("vm1", end).write_all_at(&older, end % FILE + 400).unwrap();
    assert!(copies.at_start("vm1").is_empty(), "an older message behind the end");
    copies.file("vm1", 2 * FILE).write_all_at(&[0; FILE as usize - 600], 600).unwrap();
    copies.flip("vm1", 3 * FILE + BODY, 0);
    assert_eq!(copies.at_start("vm1"), [(Kind::Broken, 2 * FILE + 600, true), (Kind::Broken, 3 * FILE, false)]);
}

#[test]
fn a_broker_without_a_copy_keeps_the_messages_behind_a_flipped_bit() {
    let copies = Copies::usual();
    copies.flip("vm1", 3 * FILE + BODY, 0);
    let end = || Files::open(&copies.log("vm1")).unwrap().walk(0, u64::MAX).unwrap();
    assert_eq!(end(), 3 * FILE);
    recovery::prepare(&copies.home("vm1"), &copies.log("vm1"), None);
    assert_eq!((end(), given_up(&copies.home("vm1")).len()), (copies.bytes.len() as u64, 1));
}

fn sizes() -> impl Strategy<Value = Vec<usize>> {
    proptest::collection::vec(130_usize..1500, 30..40)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(40), ..ProptestConfig::default() })]

    #[test]
    fn any_flipped_bit_is_repaired_and_never_reaches_the_good_copy(sizes in sizes(), at: u64, head: bool, bit in 0_u8..8) {
        let copies = Copies::new(&sizes);
        let at = at % copies.bytes.len() as u64;
        // Every file begins with the header of a message.
        copies.flip("vm1", if head { at - at % FILE + at % 88 } else { at }, bit);
        let damaged = stored(&copies.log("vm1"));
        prop_assert!(pass(copies.healer("vm2")).repaired.is_empty() && copies.is_whole("vm2"));
        prop_assert_eq!(&stored(&copies.log("vm1")), &damaged);
        prop_assert!(pass(copies.healer("vm1")).left.is_empty() && copies.is_whole("vm1"));
    }

    #[test]
    fn a_zeroed_range_and_a_cut_or_missing_sealed_file_are_repaired(sizes in sizes(), at: u64, length in 1..FILE, how in 0..3, is_stopped: bool) {
        let copies = Copies::new(&sizes);
        let at = FILE + at % (copies.bytes.len() as u64 / FILE * FILE - FILE);
        match how {
            0 => copies.file("vm1", at).write_all_at(&vec![0; length.min(FILE - at % FILE) as usize], at % FILE).unwrap(),
            1 => copies.file("vm1", at).set_len(at % FILE).unwrap(),
            _ => fs::remove_file(copies.path("vm1", at)).unwrap(),
        }
        prop_assert!(pass(copies.healer("vm2")).repaired.is_empty());
        let healer = copies.healer("vm1");
        let bounds = Bounds { end: healer.bounds.end.filter(|_| !is_stopped), ..healer.bounds };
        let outcome = pass(Healer { bounds, is_stopped, ..healer });
        prop_assert!(copies.is_whole("vm1") && copies.is_whole("vm2"), "{outcome:?}");
    }
}
