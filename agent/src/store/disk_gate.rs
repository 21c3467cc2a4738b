//! Checks whether a broker's store can take messages, and whether a full disk has left a gap in its log. Reserves
//! room against such a gap. The rules are in `rocketmq_agent_domain::desired::send_fence`.

use crate::host::{files, untrusted};
use rocketmq_agent_domain::desired::{
    Instance,
    launch::{StoreFormat, StoreIdentity},
};
use rustix::{
    fs::{FallocateFlags, Mode, OFlags, SeekFrom, fallocate, fstat, fsync, open, openat, seek, statvfs},
    io::Errno,
};
use std::{fs::File, io, os::unix::fs::FileExt, path::Path};

/// The most bytes that are reserved for one log: what a broker that writes 50 MiB a second needs until its fence.
const RESERVE: u64 = 256 << 20;
const WRITE: OFlags = OFlags::WRONLY.union(OFlags::NOFOLLOW).union(OFlags::NONBLOCK).union(OFlags::CLOEXEC);

/// Returns the used part of the fullest disk that holds a broker's messages, 0.0 to 1.0. The rule is RocketMQ's
/// (`UtilAll.getDiskPartitionSpaceUsedPercent`, 4.9.0-5.5.0). `None` if a disk cannot be read.
pub fn used(instance: &Instance) -> Option<f64> {
    let store = instance.launch.store.as_ref()?;
    let folders = [&store.root, &store.commit_log, &store.root.join("consumequeue")];
    let used = folders.into_iter().map(|folder| {
        // A missing folder will be created on the disk of its nearest existing ancestor.
        let space = folder.ancestors().map(statvfs).find(|space| !matches!(space, Err(Errno::NOENT)))?.ok()?;
        let used = space.f_blocks.saturating_sub(space.f_bfree) as f64;
        (space.f_blocks > 0).then(|| used / (used + space.f_bavail as f64))
    });
    used.collect::<Option<Vec<f64>>>()?.into_iter().max_by(f64::total_cmp)
}

/// Returns whether the kernel has given up the disk of a commit log. Newer kernels show that in no flag of the mount.
pub fn has_failed(store: &StoreIdentity) -> bool {
    let check = || -> io::Result<()> {
        let folder = untrusted::folder(&store.commit_log)?;
        let Some(name) = untrusted::names(&folder)?.into_iter().max() else { return Ok(()) };
        match openat(&folder, name, WRITE, Mode::empty()) {
            // The agent's sandbox may forbid the write. Only a failed disk also refuses a sync.
            Err(Errno::ROFS) => Ok(fsync(&folder)?),
            opened => Ok(opened.map(drop)?),
        }
    };
    check().is_err_and(|error| matches!(Errno::from_io_error(&error), Some(Errno::ROFS | Errno::IO)))
}

/// Returns the size of a reserve in this folder: a hundredth of its disk, and at most [`RESERVE`].
pub(super) fn budget(folder: &Path) -> io::Result<u64> {
    let disk = statvfs(folder)?;
    Ok(RESERVE.min(disk.f_blocks.saturating_mul(disk.f_frsize) / 100))
}

/// Allocates the disk blocks that follow `end` in the existing files of a commit log. It changes no byte and no length.
/// Returns how many bytes it has covered. The caller must run as the account that owns the files.
///
/// # Errors
/// The disk has no room, or its file system cannot allocate ahead.
pub fn reserve(store: &StoreIdentity, end: u64) -> io::Result<u64> {
    if matches!(store.format, StoreFormat::Dledger { .. }) {
        return Ok(RESERVE);
    }
    let until = end.saturating_add(budget(&store.commit_log)?);
    let mut files = starts(store)?;
    files.drain(..files.partition_point(|(first, _)| *first <= end).saturating_sub(1));
    let mut covered = 0;
    for (first, name) in files.iter().take_while(|(first, _)| *first < until) {
        let file = open(store.commit_log.join(name), WRITE, Mode::empty())?;
        let (from, to) = (end.saturating_sub(*first), fstat(&file)?.st_size.unsigned_abs().min(until - first));
        if from < to {
            fallocate(&file, FallocateFlags::KEEP_SIZE, from, to - from)?;
            covered += to - from;
        }
    }
    Ok(covered)
}

/// Returns the start offset and the name of each file of a commit log, oldest first.
pub(super) fn starts(store: &StoreIdentity) -> io::Result<Vec<(u64, String)>> {
    let names = files::entries(&store.commit_log).map_err(io::Error::other)?;
    let mut files: Vec<_> = names.into_iter().filter_map(|name| Some((name.parse().ok()?, name))).collect();
    files.sort_unstable();
    Ok(files)
}

/// Returns where the file ends that a broker writes to, if it is cut short or missing. The log had this `end` lately.
/// RocketMQ goes on acknowledging what it writes behind that place (seen on 5.5.0). `None` also if it is unknown.
pub fn cut(store: &StoreIdentity, end: u64) -> Option<u64> {
    if matches!(store.format, StoreFormat::Dledger { .. }) {
        return None;
    }
    let files = starts(store).ok()?;
    let size = files.windows(2).map(|pair| pair[1].0 - pair[0].0).min().unwrap_or_default();
    let open = files.partition_point(|(first, _)| *first < end).saturating_sub(1);
    files[open..].iter().find_map(|(first, name)| {
        let file = untrusted::file(&store.commit_log.join(name)).ok()?;
        let length = file.metadata().ok()?.len();
        // A file that RocketMQ is creating has no length yet.
        let is_cut = length < size.max(end.saturating_sub(*first)) && (*first < end || has_data_after(&file, 0));
        is_cut.then_some(first + length)
    })
}

/// Returns whether something was written after an offset. A reserved page counts as data once it has been read.
fn has_data_after(file: &File, offset: u64) -> bool {
    let mut page = [0; 4096];
    seek(file, SeekFrom::Data(offset)).is_ok_and(|at| file.read_at(&mut page, at).is_ok() && page != [0; 4096])
}

/// Returns the first offset before `end` without data in the last two files of a commit log. RocketMQ creates each file
/// as one hole, and what it writes while the disk is full stays a hole (seen on 5.5.0). `None` if there is no gap, or
/// if it is unknown. Also `None` for a raft log, whose end means something else.
pub fn gap(store: &StoreIdentity, end: u64) -> Option<u64> {
    if matches!(store.format, StoreFormat::Dledger { .. }) {
        return None;
    }
    let mut files = starts(store).ok()?;
    files.retain(|(first, _)| *first < end);
    let (last, _) = files.last()?.clone();
    files.iter().rev().take(2).rev().find_map(|(first, name)| {
        let file = untrusted::file(&store.commit_log.join(name)).ok()?;
        let hole = seek(&file, SeekFrom::Hole(0)).ok()?;
        // A file also ends with a hole if the next message did not fit into it.
        let is_gap = if *first == last { first + hole < end } else { has_data_after(&file, hole) };
        is_gap.then_some(first + hole)
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::{fs, os::unix::fs::MetadataExt};

    const SIZE: u64 = 64 << 10;

    fn store(root: &Path, format: StoreFormat) -> StoreIdentity {
        let (cluster, broker) = ("DefaultCluster".to_owned(), "broker-a".parse().unwrap());
        StoreIdentity { root: root.to_owned(), commit_log: root.to_owned(), format, cluster, broker }
    }

    /// Creates a commit log file with data in the given ranges.
    fn file(folder: &Path, first: u64, written: &[(u64, u64)]) {
        let file = File::create(folder.join(format!("{first:020}"))).unwrap();
        file.set_len(SIZE).unwrap();
        for (from, to) in written {
            file.write_all_at(&vec![7; usize::try_from(to - from).unwrap()], *from).unwrap();
        }
    }

    #[test]
    fn a_log_has_a_gap_where_a_page_before_its_end_was_never_written() {
        let dir = tempfile::tempdir().unwrap();
        let log = store(dir.path(), StoreFormat::Plain);
        assert_eq!(gap(&log, 0), None);
        // The next message did not fit into the end of the first file.
        file(dir.path(), 0, &[(0, SIZE - 8192)]);
        file(dir.path(), SIZE, &[(0, 10_000)]);
        file(dir.path(), 2 * SIZE, &[]);
        assert_eq!(gap(&log, SIZE + 10_000), None);
        assert_eq!(gap(&log, SIZE + 16_000), Some(SIZE + 12_288));
        assert_eq!(gap(&log, 2 * SIZE + 1), Some(2 * SIZE));
        let raft = store(dir.path(), StoreFormat::Dledger { self_id: "n0".to_owned() });
        assert_eq!(gap(&raft, SIZE + 16_000), None);
    }

    #[test]
    fn only_the_file_that_a_broker_writes_to_counts_as_cut() {
        let dir = tempfile::tempdir().unwrap();
        let (log, path) = (store(dir.path(), StoreFormat::Plain), |first: u64| dir.path().join(format!("{first:020}")));
        let shorten = |first, length| File::options().write(true).open(path(first)).unwrap().set_len(length).unwrap();
        [(0, SIZE), (SIZE, 10_000), (2 * SIZE, 0)].iter().for_each(|(at, end)| file(dir.path(), *at, &[(0, *end)]));
        shorten(2 * SIZE, 0);
        assert_eq!([0, SIZE, SIZE + 10_000].map(|end| cut(&log, end)), [None; 3]);
        shorten(SIZE, 9000);
        assert_eq!([SIZE - 1, SIZE + 8000, SIZE + 10_000].map(|end| cut(&log, end)), [Some(SIZE + 9000); 3]);
        file(dir.path(), 2 * SIZE, &[(0, 100)]);
        assert_eq!(cut(&log, 2 * SIZE + 100), None, "the scrub repairs a sealed file in place");
        file(dir.path(), SIZE, &[(0, SIZE)]);
        fs::remove_file(path(2 * SIZE)).unwrap();
        assert_eq!(cut(&log, 2 * SIZE + 100), Some(2 * SIZE));
    }

    #[test]
    fn a_reserve_allocates_the_rest_of_the_log_and_changes_no_byte() {
        let dir = tempfile::tempdir().unwrap();
        let log = store(dir.path(), StoreFormat::Plain);
        [(0, 8192), (SIZE, 10_000), (2 * SIZE, 0)]
            .iter()
            .for_each(|(first, end)| file(dir.path(), *first, &[(0, *end)]));
        let paths = [0, SIZE, 2 * SIZE].map(|first| dir.path().join(format!("{first:020}")));
        let before = paths.each_ref().map(|path| fs::read(path).unwrap());
        assert_eq!(reserve(&log, SIZE + 10_000).unwrap(), 2 * SIZE - 10_000);
        assert_eq!(paths.each_ref().map(|path| path.metadata().unwrap().blocks() * 512 >= SIZE), [false, true, true]);
        assert!(paths.each_ref().map(|path| fs::read(path).unwrap()) == before);
        assert_eq!(gap(&log, SIZE + 10_000), None);
    }

    #[test]
    fn a_gap_in_the_file_before_the_last_is_found_too() {
        let dir = tempfile::tempdir().unwrap();
        file(dir.path(), 0, &[(0, 8192), (16_384, SIZE)]);
        file(dir.path(), SIZE, &[(0, 4096)]);
        assert_eq!(gap(&store(dir.path(), StoreFormat::Plain), SIZE + 4096), Some(8192));
    }
}
