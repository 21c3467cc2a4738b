//! Lets the programs of one start share their check of a log, so that its last files are read once. The proofs lie in an
//! extended attribute of the log's folder, because RocketMQ refuses other files there. Without one, each program reads.

use super::Files;
use crate::host::{clock, untrusted};
use rocketmq_agent_domain::vocabulary::Timestamp;
use rustix::fs::{FlockOperation, OFlags, XattrFlags, fgetxattr, flock, fsetxattr};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    os::{fd::OwnedFd, unix::fs::MetadataExt},
    time::Duration,
};

const ATTRIBUTE: &str = "user.rocketmq-agent.proofs";
/// ext4 has one block for all attributes.
const MOST_BYTES: usize = 4000;
const MOST_PROOFS: usize = 16;
/// Longer than the check of a slow disk. A disk can damage a file without changing its time.
const LIFETIME: Duration = Duration::from_secs(600);
/// A file that has changed this recently can change again and keep its time.
const TICK: Duration = Duration::from_millis(if cfg!(test) { 50 } else { 1100 });

/// A file's inode, and when that last changed. Nobody can set this time back.
pub(super) type Stamp = (u64, Timestamp);

/// The messages of one file are whole up to a boundary.
#[derive(Debug, Serialize, Deserialize)]
struct Proof {
    stamp: Stamp,
    until: u64,
    at: Timestamp,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Proofs {
    /// What was read from the page cache does not outlast a power loss.
    boot: Option<String>,
    files: BTreeMap<u64, Proof>,
}

impl Proofs {
    fn valid(mut self, boot: Option<String>, now: Timestamp) -> Self {
        let is_of_boot = boot.is_some() && self.boot == boot;
        self.files.retain(|_, it| is_of_boot && (it.at..it.at + LIFETIME).contains(&now));
        Self { boot, ..self }
    }

    /// Returns the boundary from which a file must still be read.
    pub fn rest(&self, start: u64, stamp: Option<Stamp>) -> u64 {
        self.files.get(&start).filter(|it| Some(it.stamp) == stamp).map_or(start, |it| it.until)
    }

    /// `stamp` is from before the check.
    pub fn add(&mut self, start: u64, stamp: Option<Stamp>, until: u64) {
        let at = clock::now();
        self.files.extend(stamp.filter(|it| at.since(it.1) > TICK).map(|stamp| (start, Proof { stamp, until, at })));
        if self.files.len() > MOST_PROOFS {
            self.files.pop_first();
        }
    }

    /// A failure only costs another read.
    pub fn write(&self, folder: Option<OwnedFd>) {
        if let (Some(folder), Ok(bytes)) = (folder, serde_json::to_vec(self)) {
            let _ = fsetxattr(folder, ATTRIBUTE, &bytes, XattrFlags::empty());
        }
    }
}

impl Files {
    /// Waits until no other program checks this log. Returns its folder, which holds the lock.
    pub(super) fn turn_to_check(&self) -> Option<OwnedFd> {
        untrusted::folder(&self.folder).ok().filter(|folder| flock(folder, FlockOperation::LockExclusive).is_ok())
    }

    pub(super) fn proofs(&self) -> Proofs {
        let read = || {
            let mut bytes = [0; MOST_BYTES];
            let length = fgetxattr(untrusted::folder(&self.folder).ok()?, ATTRIBUTE, &mut bytes).ok()?;
            serde_json::from_slice::<Proofs>(&bytes[..length]).ok()
        };
        read().unwrap_or_default().valid(clock::boot_id().ok(), clock::now())
    }

    pub(super) fn stamp(&self, start: u64) -> Option<Stamp> {
        let found = self.open_file(start, OFlags::RDONLY).and_then(|it| it.metadata()).ok()?;
        Some((found.ino(), Timestamp(u64::try_from(found.ctime() * 1000 + found.ctime_nsec() / 1_000_000).ok()?)))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::{
        super::{Bounds, tests::message},
        *,
    };
    use std::{fs, os::unix::fs::FileExt, time::Instant};

    fn bytes_read() -> usize {
        fs::read_to_string("/proc/thread-self/io").unwrap().split_whitespace().nth(1).unwrap().parse().unwrap()
    }

    #[test]
    fn a_start_reads_a_file_once_unless_it_changes() {
        let folder = tempfile::tempdir_in("/var/tmp").unwrap();
        let bytes = Vec::from_iter((0..50).flat_map(|it| message(it * 10_000, 10_000, 7)).chain([0; 100]));
        fs::write(folder.path().join("0".repeat(20)), &bytes).unwrap();
        let (files, began) = (Files::open(folder.path()).unwrap(), Instant::now());
        let cost = || {
            let before = bytes_read();
            assert!(files.flaws_at_start(Bounds::default()).unwrap().is_empty());
            assert_eq!(files.end().unwrap(), 500_000);
            bytes_read() - before
        };
        while cost() > bytes.len() / 10 {
            assert!(began.elapsed() < Duration::from_secs(20), "each check reads the whole file");
        }
        files.open_file(0, OFlags::WRONLY).unwrap().write_all_at(&[0], 10_200).unwrap();
        assert_eq!((files.flaws_at_start(Bounds::default()).unwrap().len(), files.end().unwrap()), (1, 10_000));
    }

    #[test]
    fn a_check_beside_a_running_broker_proves_only_full_files() {
        let folder = tempfile::tempdir_in("/var/tmp").unwrap();
        // The last file is written first, so it is old enough for a proof when the other one is.
        for (start, count) in [(50_000, 3), (0, 5)] {
            let mut bytes = Vec::from_iter((0..count).flat_map(|it| message(start + it * 10_000, 10_000, 7)));
            bytes.resize(50_000, 0);
            fs::write(folder.path().join(format!("{start:020}")), bytes).unwrap();
        }
        let (files, began) = (Files::open(folder.path()).unwrap(), Instant::now());
        while !files.proofs().files.contains_key(&0) {
            files.flaws_at_start(Bounds { end: Some(80_000), ..Bounds::default() }).unwrap();
            assert!(began.elapsed() < Duration::from_secs(20), "the full file gets no proof");
        }
        assert_eq!(files.proofs().files.len(), 1);
    }

    #[test]
    fn a_proof_ends_with_its_boot_and_its_time() {
        let (stamp, at) = ((1, Timestamp(1)), Timestamp(5));
        let rest = |(boot, now): (&str, Timestamp)| {
            let all = Proofs { boot: Some("this".into()), files: [(0, Proof { stamp, until: 9, at })].into() };
            all.valid(Some(boot.into()), now).rest(0, Some(stamp))
        };
        assert_eq!(
            [("this", at), ("next", at), ("this", at + LIFETIME), ("this", Timestamp(4))].map(rest),
            [9, 0, 0, 0]
        );
    }
}
