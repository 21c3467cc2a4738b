//! Whole files of a log: moves them between folders, and gives copies their age.

use super::{Files, LogError};
use crate::host::untrusted::paths;
use rocketmq_agent_domain::rocketmq::commit_log::frame;
use rustix::fs::OFlags;
use std::{
    fs, io,
    path::Path,
    time::{Duration, SystemTime},
};

/// A file that is so much younger than its messages is a copy.
const COPIED: Duration = Duration::from_secs(3600);

fn unwritten(path: &Path) -> impl Fn(io::Error) -> LogError {
    move |source| LogError::Write { path: path.to_owned(), source }
}

impl Files {
    /// Moves the files from an offset on into another folder of the same disk. The newest goes first, so that an
    /// interruption leaves no hole.
    ///
    /// # Errors
    /// A file cannot be moved.
    pub fn move_from(&mut self, offset: u64, folder: &Path) -> Result<(), LogError> {
        fs::create_dir_all(folder).map_err(unwritten(folder))?;
        while let Some((start, _)) = self.files.pop_if(|(start, _)| *start >= offset) {
            fs::rename(self.path(start), folder.join(format!("{start:020}"))).map_err(unwritten(folder))?;
        }
        [folder, &self.folder].into_iter().try_for_each(|it| paths::open(it)?.sync_all()).map_err(unwritten(folder))
    }

    /// Dates the copied files that end by an offset back to the time at which they became full. Retention goes by the
    /// time of a file (`MappedFileQueue.deleteExpiredFileByTime`), so a copy would keep them twice as long.
    ///
    /// # Errors
    /// A file cannot be read or dated.
    pub fn restore_ages(&self, until: u64) -> Result<(), LogError> {
        for (start, end) in self.files.iter().map(|(start, length)| (*start, start + length)).filter(|it| it.1 <= until)
        {
            // A placeholder has the time 0.
            let Some(full) = frame(&self.at(end)?, end).stored_at().filter(|it| it.0 > 0).map(SystemTime::from) else {
                continue;
            };
            let dated = self.open_file(start, OFlags::RDONLY).and_then(|file| {
                if file.metadata()?.modified()? > full + COPIED { file.set_modified(full) } else { Ok(()) }
            });
            dated.map_err(unwritten(&self.path(start)))?;
        }
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::store::commit_log::tests::{FILE, log, store};

    #[test]
    fn only_files_that_the_master_has_deleted_get_their_age_back() {
        let folder = tempfile::tempdir().unwrap();
        store(folder.path(), &log(&[1500; 6], 1));
        let files = Files::open(folder.path()).unwrap();
        files.restore_ages(FILE).unwrap();
        let is_old = |start| files.path(start).metadata().unwrap().modified().unwrap().elapsed().unwrap() > COPIED;
        assert_eq!([0, FILE].map(is_old), [true, false]);
    }
}
