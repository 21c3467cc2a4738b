//! Changes bytes inside a commit log, and keeps what was there in the store's folder `damaged-log`.
//!
//! A running broker has its files mapped, so they are changed in place. A cut file grows only by what is written: with
//! zeros in between, its broker would hand them to consumers.

use super::{Bounds, Files, Flaw, LogError};
use crate::host::untrusted::paths;
use crate::host::{clock, files, untrusted};
use rocketmq_agent_domain::rocketmq::commit_log::placeholder;
use rustix::fs::OFlags;
use std::{
    fs::{self, File},
    io::{self, Write},
    ops::Range,
    os::unix::fs::FileExt,
    path::Path,
};

const FOLDER: &str = "damaged-log";
/// The end of the name of a file with bytes that were given up.
const LOST: &str = ".lost";
/// Bytes to copy at once.
const COPY: u64 = 1 << 20;

impl Files {
    /// Replaces bytes within one file. A missing file is created, unless it would be the first: retention has deleted
    /// that. Both the old and the new bytes are on disk when it returns.
    ///
    /// # Errors
    /// A file cannot be read or written.
    pub fn replace(&mut self, store: &Path, offset: u64, bytes: &[u8], file_size: u64) -> Result<(), LogError> {
        let range = offset..offset + bytes.len() as u64;
        if self.room(offset) > 0 {
            self.keep(store, &range, &format!("-{}.replaced", clock::now().0))?;
        }
        let Some(before) = self.start_of(offset) else { return Ok(()) };
        let start = offset - (offset - before) % file_size.max(1);
        self.change(start, start != before, |file| file.write_all_at(bytes, offset - start))?;
        // Usually there is no such file: the range was not given up before.
        let name = |suffix: &str| store.join(FOLDER).join(format!("{}-{}{suffix}", range.start, range.end));
        let _ = fs::rename(name(LOST), name(".replaced"));
        Ok(())
    }

    /// Gives the cut file that contains an offset its full length.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn extend(&mut self, offset: u64, file_size: u64) -> Result<(), LogError> {
        let Some(start) = self.start_of(offset) else { return Ok(()) };
        self.change(start, false, |file| file.set_len(file.metadata()?.len().max(file_size)))
    }

    /// Gives damaged messages up: puts placeholders there, so that a recovery keeps what follows.
    ///
    /// # Errors
    /// A file cannot be read or written.
    pub fn give_up(&mut self, store: &Path, flaw: &Flaw, bounds: Bounds) -> Result<(), LogError> {
        let (size, Range { start: mut at, end }) = (self.full_size(bounds), flaw.damage.from..flaw.damage.to);
        self.keep(store, &(at..end), LOST)?;
        while let Some(before) = self.start_of(at).filter(|_| at < end) {
            let start = at - (at - before) % size.max(1);
            let to = end.min(start + size);
            let ends_file = to == start + size;
            let bytes = match placeholder(at, to - at, ends_file) {
                // The log ends here, and its broker continues in this file.
                Some(header) if ends_file && flaw.is_tail => vec![0; header.len()],
                Some(bytes) => bytes,
                None => {
                    let why = text!("no message fits into the damaged range", "损坏的这一段放不下任何消息");
                    return Err(LogError::Write { path: self.path(start), source: io::Error::other(why) });
                }
            };
            self.change(start, start != before, |file| {
                file.write_all_at(&bytes, at - start)?;
                if ends_file { file.set_len(size) } else { Ok(()) }
            })?;
            at = if ends_file { to } else { at + bytes.len() as u64 };
        }
        Ok(())
    }

    /// Changes a file, and lists the files again.
    fn change(&mut self, start: u64, is_new: bool, work: impl FnOnce(&File) -> io::Result<()>) -> Result<(), LogError> {
        let modified = |start| fs::symlink_metadata(self.path(start)).and_then(|it| it.modified()).ok();
        // Retention goes by this time, and stops at the first file that is too young (`MappedFileQueue`, 4.5-5.5.0).
        let age = self.after(start).and_then(modified).map(|next| modified(start).map_or(next, |own| own.min(next)));
        let changed = || {
            let file = self.open_file(start, if is_new { OFlags::WRONLY | OFlags::CREATE } else { OFlags::WRONLY })?;
            work(&file)?;
            age.map_or(Ok(()), |age| file.set_modified(age))?;
            file.sync_all()?;
            if is_new { paths::open(&self.folder)?.sync_all() } else { Ok(()) }
        };
        changed().map_err(|source| LogError::Write { path: self.path(start), source })?;
        self.files = Self::open(&self.folder)?.files;
        Ok(())
    }

    /// Copies what the log has of a range into a file that is named after the range.
    fn keep(&self, store: &Path, range: &Range<u64>, suffix: &str) -> Result<(), LogError> {
        let folder = store.join(FOLDER);
        let path = folder.join(format!("{}-{}{suffix}", range.start, range.end));
        let kept = || {
            fs::create_dir_all(&folder)?;
            let mut file = untrusted::open_or_make(&path, OFlags::WRONLY, 0o640)?;
            let end = range.end.min(range.start + self.room(range.start));
            // An attempt that was interrupted has kept bytes that may be replaced by now.
            let has = file.metadata()?.len();
            io::Seek::seek(&mut file, io::SeekFrom::Start(has))?;
            for from in (range.start + has..end).step_by(COPY as usize) {
                file.write_all(&self.bytes(from..end.min(from + COPY)).map_err(io::Error::other)?)?;
            }
            file.sync_all()?;
            paths::open(&folder)?.sync_all()
        };
        kept().map_err(|source| LogError::Write { path: path.clone(), source })
    }
}

/// Returns the ranges that were given up in a store, by offset. The caller must run as the store's account.
pub fn given_up(store: &Path) -> Vec<Range<u64>> {
    let range = |name: &String| {
        let (from, to) = name.strip_suffix(LOST)?.split_once('-')?;
        Some(from.parse().ok()?..to.parse().ok()?)
    };
    let mut all: Vec<Range<u64>> =
        files::entries(&store.join(FOLDER)).unwrap_or_default().iter().filter_map(range).collect();
    all.sort_by_key(|range| range.start);
    all
}

/// Marks a store as not closed cleanly, so that its broker builds its queues over what the log has then.
///
/// # Errors
/// The file cannot be created.
pub fn leave_open(store: &Path) -> Result<(), LogError> {
    let path = store.join("abort");
    let made = untrusted::open_or_make(&path, OFlags::WRONLY, 0o640).and_then(|file| file.sync_all());
    made.map_err(|source| LogError::Write { path, source })
}

/// Takes [`leave_open`] back. The log and its queues must be complete, and on disk.
///
/// # Errors
/// The file cannot be deleted.
pub fn close(store: &Path) -> Result<(), LogError> {
    let deleted = untrusted::folder(store).and_then(|store| untrusted::delete(store, "abort".as_ref()));
    deleted.map_err(|source| LogError::Write { path: store.join("abort"), source })
}
