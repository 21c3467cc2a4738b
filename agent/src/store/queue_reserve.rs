//! Reserves room ahead of a store's queues. On a full disk a broker drops the entries that reach a new page, without an
//! error (seen on 5.5.0). Their messages are acknowledged and in the log, but no consumer gets them. A failed write
//! to the index of keys can end the thread that fills all queues.

use super::disk_gate;
use crate::host::{files, untrusted};
use rustix::fs::{FallocateFlags, Mode, OFlags, fallocate, openat};
use std::{
    fs::File,
    io,
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
};

/// The least reserve of a queue, which holds about 200 messages.
const PAGE: u64 = 4096;
/// Longer than an entry of any kind of queue, so that only unused room has this many zeros.
const BLANK: [u8; 64] = [0; 64];
/// The most that a busy file gets beyond its share. It is more than a whole file of a queue.
const BUSY: u64 = 8 << 20;
/// An index begins with a header and the default `maxHashSlotNum` slots, which are written in any order.
const SLOTS: u64 = 40 + 4 * 5_000_000;

/// Allocates disk blocks ahead of every queue, the timer log and the index, and returns the result for each. It changes
/// no byte and no length. The caller must run as the account that owns the files.
///
/// # Errors
/// The store's disk cannot be read.
pub fn renew(store: &Path) -> io::Result<Vec<io::Result<()>>> {
    let kinds = ["consumequeue", "batchconsumequeue"].map(|name| store.join(name));
    let queues = kinds.into_iter().flat_map(children).flat_map(children);
    let queues: Vec<_> =
        queues.map(|it| (it, 0)).chain([(store.join("timerlog"), 0), (store.join("index"), SLOTS)]).collect();
    // A queue has between one and two shares ahead of it.
    let share = PAGE.max(disk_gate::budget(store)? / 2 / queues.len() as u64);
    Ok(queues.iter().map(|(queue, head)| untrusted::if_there(extend(queue, *head, share)).map(drop)).collect())
}

/// A deleted topic has no children, and neither has a file of RocksDB.
fn children(folder: PathBuf) -> impl Iterator<Item = PathBuf> {
    files::entries(&folder).unwrap_or_default().into_iter().map(move |name| folder.join(name))
}

/// A file is filled in order after its `head`, so the number of its blocks tells where its reserve ends.
fn extend(queue: &Path, head: u64, share: u64) -> io::Result<()> {
    let folder = untrusted::folder(queue)?;
    let names = untrusted::names(&folder)?;
    let Some(last) = names.iter().filter(|it| it.parse::<u64>().is_ok()).max() else { return Ok(()) };
    let flags = OFlags::RDWR | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let file = File::from(openat(&folder, last, flags, Mode::empty())?);
    let (allocated, length) = file.metadata().map(|it| (it.blocks() * 512, it.len()))?;
    if allocated >= length {
        return Ok(());
    }
    // A busy queue among thousands needs more than its share.
    let ahead = share.max(BUSY.min(allocated / 2));
    let mut sample = BLANK;
    file.read_exact_at(&mut sample, allocated.saturating_sub(ahead))?;
    if allocated < head + ahead || sample != BLANK {
        fallocate(&file, FallocateFlags::KEEP_SIZE, 0, length.min(allocated.max(head) + ahead))?;
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    const LENGTH: u64 = 64 * PAGE;

    fn queue(folder: &Path, written: u64) -> PathBuf {
        fs::create_dir_all(folder).unwrap();
        let path = folder.join("0".repeat(20));
        fs::write(&path, vec![7; written as usize]).unwrap();
        File::options().write(true).open(&path).unwrap().set_len(LENGTH).unwrap();
        path
    }

    fn allocated(path: &Path) -> u64 {
        path.metadata().unwrap().blocks() * 512
    }

    #[test]
    fn every_kind_of_queue_gets_a_reserve_and_keeps_its_bytes() {
        let store = tempfile::tempdir().unwrap();
        let folders = ["consumequeue/A/0", "consumequeue/B/3", "batchconsumequeue/C/0", "timerlog", "index"];
        let paths = folders.map(|it| queue(&store.path().join(it), 100));
        fs::write(store.path().join("consumequeue/CURRENT"), "").unwrap();
        let before = fs::read(&paths[0]).unwrap();
        assert_eq!(renew(store.path()).unwrap().iter().map(Result::is_ok).collect::<Vec<_>>(), [true; 5]);
        assert!(paths.iter().all(|it| allocated(it) > PAGE && fs::read(it).unwrap() == before));
    }

    #[test]
    fn the_slots_of_an_index_are_allocated_at_once() {
        let folder = tempfile::tempdir().unwrap();
        let path = queue(folder.path(), 40);
        extend(folder.path(), 30 * PAGE, PAGE).unwrap();
        assert_eq!(allocated(&path), 31 * PAGE);
    }

    #[test]
    fn a_reserve_grows_with_its_queue_and_not_with_time() {
        for (written, pages) in [(0, 1..=1), (PAGE - 16, 2..=2), (10 * PAGE, 20..=30), (60 * PAGE, 64..=65)] {
            let folder = tempfile::tempdir().unwrap();
            let path = queue(folder.path(), written);
            (0..20).for_each(|_| extend(folder.path(), 0, PAGE).unwrap());
            assert!(pages.contains(&(allocated(&path) / PAGE)), "{written}: {}", allocated(&path));
            assert_eq!(path.metadata().unwrap().len(), LENGTH);
        }
    }
}
