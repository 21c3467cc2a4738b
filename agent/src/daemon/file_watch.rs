//! Notices that a file was replaced, edited, removed or restored, and waits until it is stable. A file that is written
//! in place is incomplete for a moment, and half a cluster file can be valid.

use std::{
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// How long a file must stay unchanged before it is read.
const STILL: Duration = Duration::from_secs(1);
/// The pause between two checks while the loop rests.
const POLL: Duration = Duration::from_secs(5);

/// A file, what was last seen of it and what was last taken.
pub(super) struct FileWatch {
    path: PathBuf,
    taken: Option<Stamp>,
    seen: Option<Stamp>,
    since: Instant,
}

/// What distinguishes one state of a file from the next. `changed` is the last change of content, permissions or name.
#[derive(Clone, PartialEq, Eq)]
struct Stamp {
    inode: (u64, u64),
    length: u64,
    changed: (i64, i64),
}

impl FileWatch {
    /// Starts with the file's current state as taken.
    pub fn new(path: &Path) -> Self {
        let found = Stamp::read(path);
        Self { path: path.to_owned(), taken: found.clone(), seen: found, since: Instant::now() }
    }

    /// Checks the file. Returns whether it is stable: already taken, or unchanged for [`STILL`]. An unreadable file is
    /// a state like any other, and reading it later shows why.
    pub fn is_still(&mut self, now: Instant) -> bool {
        let found = Stamp::read(&self.path);
        if found != self.seen {
            self.seen = found;
            self.since = now;
        }
        !self.is_new() || now.saturating_duration_since(self.since) >= STILL
    }

    /// Waits until the file is worth another check: it has changed, or has had the time to become stable.
    pub async fn changed(&self) {
        tokio::time::sleep(if self.is_new() { STILL } else { POLL }).await;
        while !self.is_new() && Stamp::read(&self.path) == self.seen {
            tokio::time::sleep(POLL).await;
        }
    }

    /// Returns whether the file differs from what was taken.
    pub fn is_new(&self) -> bool {
        self.seen != self.taken
    }

    /// Records that the file was read. Returns false if it changed meanwhile, so that the text may be incomplete.
    pub fn take(&mut self) -> bool {
        let whole = Stamp::read(&self.path) == self.seen;
        if whole {
            self.taken.clone_from(&self.seen);
        }
        whole
    }
}

impl Stamp {
    fn read(path: &Path) -> Option<Self> {
        let found = fs::metadata(path).ok()?;
        let changed = (found.ctime(), found.ctime_nsec());
        Some(Self { inode: (found.dev(), found.ino()), length: found.len(), changed })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_is_being_written_is_not_taken_before_it_stands_still() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("cluster.toml");
        fs::write(&path, "whole").unwrap();
        let mut watch = FileWatch::new(&path);
        let start = Instant::now();
        assert!(watch.is_still(start) && !watch.is_new());

        fs::write(&path, "ha").unwrap();
        assert!(!watch.is_still(start) && watch.is_new());
        fs::write(&path, "half").unwrap();
        assert!(!watch.is_still(start + STILL), "it was written since the last look");
        assert!(watch.is_still(start + 2 * STILL) && watch.is_new());
        // The file is written again while it is read.
        fs::write(&path, "half and half").unwrap();
        assert!(!watch.take());
        assert!(!watch.is_still(start + 3 * STILL));
        assert!(watch.is_still(start + 4 * STILL) && watch.take() && !watch.is_new());
    }

    #[test]
    fn a_file_that_is_gone_for_a_moment_is_not_taken_for_gone() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("cluster.toml");
        fs::write(&path, "whole").unwrap();
        let mut watch = FileWatch::new(&path);
        let start = Instant::now();
        let aside = folder.path().join("aside");
        fs::rename(&path, &aside).unwrap();
        assert!(!watch.is_still(start));
        assert!(watch.is_still(start + STILL) && watch.is_new());
    }
}
