//! Reads and writes the files of one commit log. The caller must run as the account that owns them.
//!
//! Each file is named after its start offset in 20 digits. From its creation on it has the length
//! `mappedFileSizeCommitLog` (`MappedFileQueue`, 4.5-5.5.0).

use super::Hash;
use crate::host::untrusted;
use crate::host::untrusted::paths;
use ring::digest::{Context, SHA256};
use rocketmq_agent_domain::rocketmq::commit_log::{Frame, HEADER, chunks, frame, frame_size};
use rustix::fs::{Advice, OFlags, fadvise};
use std::{
    fs::{self, File},
    io,
    num::NonZeroU64,
    ops::Range,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

/// Bytes to read at once while walking over messages.
const READ: u64 = 1 << 20;
/// Longest message in bytes that a repair handles. The default of `maxMessageSize` is 4 MiB.
pub(super) const LONGEST_MESSAGE: u64 = 128 << 20;
/// Longest file in bytes: `mappedFileSizeCommitLog` is a Java `int` (4.5-5.5.0).
const LONGEST_FILE: u64 = i32::MAX as u64;
/// Highest start offset of a file. With it, sums of offsets and lengths cannot overflow.
const LAST: u64 = i64::MAX as u64 - LONGEST_FILE;
/// Largest number of files: a thousand terabytes in files of 1 GiB.
const MOST_FILES: usize = 1 << 20;
/// The mode that files get from the JVM's own umask.
const MODE: u32 = 0o640;

#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// A file or folder cannot be read.
    #[error("{}", text!("cannot read {path}", "无法读取 {path}", path = path.display()))]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// A file or folder cannot be written.
    #[error("{}", text!("cannot write {path}", "无法写入 {path}", path = path.display()))]
    Write {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// A file is missing between the others.
    #[error("{}", text!("{folder} lacks the file that starts at {offset}", "{folder} 中缺少从 {offset} 开始的文件", folder = folder.display()))]
    Hole {
        folder: PathBuf,
        /// The start offset of the missing file.
        offset: u64,
    },
}

impl LogError {
    /// Returns the error for a failed read.
    pub fn read(path: &Path, source: io::Error) -> Self {
        Self::Read { path: path.to_owned(), source }
    }

    fn write(path: &Path) -> impl Fn(io::Error) -> Self {
        move |source| Self::Write { path: path.to_owned(), source }
    }
}

/// The files of a commit log at the time of listing.
#[derive(Debug)]
pub struct Files {
    pub(super) folder: PathBuf,
    /// Start offset and length of each file, in ascending order.
    pub(super) files: Vec<(u64, u64)>,
    /// What is read stays in the page cache.
    pub(super) is_cached: bool,
}

impl Files {
    /// Lists the files. A missing folder has none.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn open(folder: &Path) -> Result<Self, LogError> {
        let failed = |source| LogError::read(folder, source);
        let mut files = Vec::new();
        let entries = match paths::read_dir(folder) {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Ok(Self { folder: folder.to_owned(), files, is_cached: true });
            }
            Err(error) => return Err(failed(error)),
        };
        for entry in entries {
            let entry = entry.map_err(failed)?;
            let name = entry.file_name();
            let digits = name.to_str().filter(|name| name.len() == 20 && name.bytes().all(|b| b.is_ascii_digit()));
            let Some(start) = digits.and_then(|name| name.parse::<u64>().ok()) else { continue };
            // Retention may delete a file at any moment.
            let Some(length) = untrusted::if_there(entry.metadata()).map_err(failed)?.map(|it| it.len()) else {
                continue;
            };
            // The broker controls names, lengths and messages. Refuse what RocketMQ never writes, instead of reading it
            // into memory.
            if length > LONGEST_FILE || start > LAST || files.len() >= MOST_FILES {
                let path = entry.path();
                return Err(LogError::read(
                    &path,
                    io::Error::other(text!(
                        "RocketMQ never writes such a file into a commit log",
                        "RocketMQ 从不在 commit log 中写这样的文件"
                    )),
                ));
            }
            files.push((start, length));
        }
        files.sort_unstable();
        Ok(Self { folder: folder.to_owned(), files, is_cached: true })
    }

    /// Returns the start offset of the first file.
    pub fn min(&self) -> Option<u64> {
        self.files.first().map(|(start, _)| *start)
    }

    /// Returns the length of a file in bytes, or 0 if there is no file.
    pub fn file_size(&self) -> u64 {
        // The last file may be so new that it has no length yet.
        self.files.iter().map(|(_, length)| *length).max().unwrap_or_default()
    }

    /// Returns the start offset of the file that contains an offset.
    pub fn start_of(&self, offset: u64) -> Option<u64> {
        self.files.iter().map(|(start, _)| *start).rfind(|start| *start <= offset)
    }

    /// Returns the start offset of the file that lies so many bytes before the last one, or that of the first file.
    pub fn start_before_last(&self, bytes: u64) -> u64 {
        let last = self.start_of(u64::MAX).unwrap_or_default();
        self.start_of(last.saturating_sub(bytes)).or(self.min()).unwrap_or_default()
    }

    /// Returns the start offset of the first file that begins after an offset.
    pub fn after(&self, offset: u64) -> Option<u64> {
        self.files.iter().map(|(start, _)| *start).find(|start| *start > offset)
    }

    pub(super) fn path(&self, start: u64) -> PathBuf {
        self.folder.join(format!("{start:020}"))
    }

    pub(super) fn open_file(&self, start: u64, how: OFlags) -> Result<File, io::Error> {
        // Open regular files only, and never block on a FIFO or follow a link, even as RocketMQ's account.
        let flags = how | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file = paths::open_with(self.path(start), flags, MODE)?;
        if file.metadata()?.is_file() {
            Ok(file)
        } else {
            Err(io::Error::other(text!("it is no regular file", "它不是普通文件")))
        }
    }

    /// Returns the bytes of a range, up to the end of the files.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn bytes(&self, range: Range<u64>) -> Result<Vec<u8>, LogError> {
        let mut bytes = Vec::new();
        let mut at = range.start;
        while at < range.end {
            let Some((start, length)) = self.files.iter().copied().rfind(|(start, _)| *start <= at) else { break };
            let end = range.end.min(start + length);
            if end <= at {
                break;
            }
            let mut piece = vec![0; usize::try_from(end - at).unwrap_or_default()];
            let path = self.path(start);
            let read = self
                .open_file(start, OFlags::RDONLY)
                .and_then(|it| it.read_exact_at(&mut piece, at - start).map(|()| it));
            let file = read.map_err(|source| LogError::read(&path, source))?;
            if !self.is_cached {
                // The kernel keeps the pages that the broker has mapped. It is only advice, so a failure does no harm.
                let _ = fadvise(&file, at - start, NonZeroU64::new(end - at), Advice::DontNeed);
            }
            bytes.append(&mut piece);
            at = end;
        }
        Ok(bytes)
    }

    /// Returns the hashes of a range's chunks, up to the end of the files. The hash includes the chunk's length, so a
    /// chunk that the end of the files cut short has another hash.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn hashes(&self, range: Range<u64>) -> Result<Vec<Hash>, LogError> {
        let mut hashes = Vec::new();
        for chunk in chunks(range) {
            let bytes = self.bytes(chunk)?;
            if bytes.is_empty() {
                break;
            }
            // Hashing must be cheap: it runs every 20 s while messages arrive.
            let mut hash = Context::new(&SHA256);
            hash.update(&(bytes.len() as u64).to_be_bytes());
            hash.update(&bytes);
            let mut found = Hash::default();
            found.copy_from_slice(hash.finish().as_ref());
            hashes.push(found);
        }
        Ok(hashes)
    }

    /// Returns the bytes at a message boundary: the whole message if its length is plausible, otherwise its header or
    /// less.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn at(&self, offset: u64) -> Result<Vec<u8>, LogError> {
        let header = self.bytes(offset..offset + HEADER as u64)?;
        match frame_size(&header, self.room(offset)) {
            // A filler may be as long as a file, but its header is enough.
            Some(size) if size <= LONGEST_MESSAGE => self.bytes(offset..offset + size),
            _ => Ok(header),
        }
    }

    /// Returns how many bytes a message at this offset can have. No message continues in the next file.
    pub(super) fn room(&self, offset: u64) -> u64 {
        let file = self.files.iter().rfind(|(start, _)| *start <= offset);
        file.map_or(0, |(start, length)| (start + length).saturating_sub(offset))
    }

    /// Walks over whole messages from the boundary `from` and returns the boundary where it stops. It stops before a
    /// message that is broken or reaches past `until`. Every message on the way is read and checked.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn walk(&self, from: u64, until: u64) -> Result<u64, LogError> {
        let mut at = from;
        let (mut buffer, mut begins) = (Vec::new(), from);
        while at < until {
            let mut offset = usize::try_from(at - begins).unwrap_or(usize::MAX);
            if buffer.len().saturating_sub(offset) < HEADER {
                (buffer, begins, offset) = (self.bytes(at..at + READ)?, at, 0);
            }
            let header = buffer.get(offset..).unwrap_or_default();
            let Some(size) = frame_size(header, self.room(at)) else { break };
            let has_body = size <= header.len() as u64 || frame(header, at) == (Frame::Blank { size });
            if !has_body && size > LONGEST_MESSAGE {
                break;
            }
            if !has_body {
                (buffer, begins, offset) = (self.bytes(at..at + size.max(READ))?, at, 0);
            }
            let Some(size) = frame(buffer.get(offset..).unwrap_or_default(), at).size() else { break };
            if at + size > until {
                break;
            }
            at += size;
        }
        Ok(at)
    }

    /// Returns the end of the last whole message. A broker that recovers from these files ends there too
    /// (`CommitLog.recoverAbnormally`).
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn end(&self) -> Result<u64, LogError> {
        for (start, _) in self.files.iter().rev() {
            let end = self.walk(self.proofs().rest(*start, self.stamp(*start)), u64::MAX)?;
            if end > *start || Some(*start) == self.min() {
                return Ok(end);
            }
        }
        Ok(0)
    }

    /// Writes bytes to one file at an offset. If the offset begins the file after the last one, that file is created
    /// with the same length as the others. Call [`Files::sync`] to make the write durable.
    ///
    /// # Errors
    /// The file cannot be written, or files before it are missing.
    pub fn write(&mut self, offset: u64, bytes: &[u8], file_size: u64) -> Result<(), LogError> {
        let hole = |offset| LogError::Hole { folder: self.folder.clone(), offset };
        let found = self.files.iter().position(|(start, length)| (*start..start + length.max(&1)).contains(&offset));
        let index = match (found, self.files.last()) {
            (Some(index), _) => index,
            (None, Some((last, length))) if offset == last + length && *length == file_size => {
                self.files.push((offset, 0));
                self.files.len() - 1
            }
            (None, _) => return Err(hole(offset)),
        };
        let (start, length) = self.files[index];
        let path = self.path(start);
        let failed = LogError::write(&path);
        let file = self.open_file(start, OFlags::WRONLY | OFlags::CREATE).map_err(&failed)?;
        if length < file_size && index + 1 == self.files.len() {
            file.set_len(file_size).map_err(&failed)?;
            self.files[index].1 = file_size;
        }
        file.write_all_at(bytes, offset - start).map_err(&failed)
    }

    /// Overwrites the header of the message at a boundary, so that recovery cuts the log there.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn blank(&mut self, offset: u64) -> Result<(), LogError> {
        let file_size = self.file_size();
        self.write(offset, &[0; HEADER], file_size)?;
        self.sync(offset..offset + HEADER as u64)
    }

    /// Ends the log at an offset: removes all later files and clears the rest of the file that contains the offset.
    /// Clearing alone is not enough, because RocketMQ recovers from the last file that looks complete
    /// (`CommitLog.recoverAbnormally`).
    ///
    /// # Errors
    /// A file cannot be written or removed.
    pub fn truncate(&mut self, offset: u64) -> Result<(), LogError> {
        while let Some((start, length)) = self.files.last().copied() {
            if start >= offset && self.files.len() > 1 {
                self.remove_last()?;
                continue;
            }
            let path = self.path(start);
            let failed = LogError::write(&path);
            let file = self.open_file(start, OFlags::WRONLY).map_err(&failed)?;
            // Shortening the file and extending it again fills the rest with zeros.
            file.set_len(offset.saturating_sub(start)).and_then(|()| file.set_len(length)).map_err(failed)?;
            return self.sync(start..start + length);
        }
        Ok(())
    }

    /// Removes the last file.
    ///
    /// # Errors
    /// It cannot be removed.
    pub fn remove_last(&mut self) -> Result<(), LogError> {
        let Some(path) = self.files.pop().map(|(start, _)| self.path(start)) else { return Ok(()) };
        fs::remove_file(&path).map_err(LogError::write(&path))
    }

    /// Creates the first file of an empty log.
    ///
    /// # Errors
    /// The file cannot be created.
    pub fn begin(&mut self, start: u64, file_size: u64) -> Result<(), LogError> {
        if self.files.is_empty() {
            fs::create_dir_all(&self.folder).map_err(LogError::write(&self.folder))?;
            let path = self.path(start);
            let made = self.open_file(start, OFlags::WRONLY | OFlags::CREATE);
            made.and_then(|file| file.set_len(file_size)).map_err(LogError::write(&path))?;
            self.files.push((start, file_size));
        }
        Ok(())
    }

    /// Removes all files if nothing was ever written to the log. Returns false and changes nothing if it contains data.
    ///
    /// # Errors
    /// A file cannot be read or removed.
    pub fn remove_blank(&mut self) -> Result<bool, LogError> {
        for (start, length) in &self.files {
            let mut at = *start;
            while at < start + length {
                let piece = self.bytes(at..(at + READ).min(start + length))?;
                if piece.iter().any(|byte| *byte != 0) {
                    return Ok(false);
                }
                at += READ;
            }
        }
        (0..self.files.len()).try_for_each(|_| self.remove_last()).map(|()| true)
    }

    /// Waits until the data of a range and the names of the files are on disk.
    ///
    /// # Errors
    /// The sync fails.
    pub fn sync(&self, range: Range<u64>) -> Result<(), LogError> {
        for (start, length) in &self.files {
            if *start < range.end && range.start < start + length {
                let path = self.path(*start);
                let file = self.open_file(*start, OFlags::WRONLY).map_err(LogError::write(&path))?;
                file.sync_all().map_err(LogError::write(&path))?;
            }
        }
        let folder = paths::open(&self.folder).map_err(LogError::write(&self.folder))?;
        folder.sync_all().map_err(LogError::write(&self.folder))
    }
}
