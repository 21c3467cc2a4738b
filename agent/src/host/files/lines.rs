//! A file with one JSON value per line, for the agent's own records.

use super::{Doing, failed, reserve};
use crate::host::untrusted::paths;
use rustix::fs::OFlags;
use serde::{Serialize, de::DeserializeOwned};
use std::{
    fs,
    io::{self, Write},
    os::unix::fs::{MetadataExt, fchown},
    path::{Path, PathBuf},
};

/// A file that only its owner can read. When it is full, it is put aside and a new one begins.
#[derive(Debug, Clone)]
pub struct Lines(PathBuf);

impl Lines {
    /// The size at which a file is put aside, in bytes. One old file is kept.
    pub const LONGEST: u64 = 1 << 20;

    /// Names the file, such as `audit.log`.
    pub fn new(path: PathBuf) -> Self {
        Self(path)
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Returns where the file before this one is.
    pub fn aside(&self) -> PathBuf {
        self.0.with_extension("log.1")
    }

    /// Adds a value.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn append(&self, value: &impl Serialize) -> io::Result<()> {
        if fs::metadata(&self.0).is_ok_and(|file| file.len() >= Self::LONGEST) {
            fs::rename(&self.0, self.aside())?;
        }
        let mut file = paths::open_with(&self.0, OFlags::WRONLY | OFlags::CREATE | OFlags::APPEND, 0o600)?;
        let (owner, own) = (fs::metadata(self.0.with_file_name(""))?, file.metadata()?);
        if own.uid() != owner.uid() {
            // Root's command created the file, and the agent, which is another user, must be able to write to it.
            fchown(&file, Some(owner.uid()), Some(owner.gid()))?;
        }
        // Write it in one go, so that a line is whole or missing.
        let line = format!("{}\n", serde_json::to_string(value)?);
        let mut rest = line.as_bytes();
        let written = reserve::with_room(&self.0, || {
            while !rest.is_empty() {
                let count = match file.write(rest) {
                    Ok(0) => Err(io::ErrorKind::WriteZero.into()),
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => Ok(0),
                    count => count,
                };
                rest = &rest[count.map_err(failed(Doing::Write, &self.0))?..];
            }
            Ok(())
        });
        written.map_err(|error| error.source)
    }

    /// Returns all values that are kept, oldest first. Skips a line that a crash cut off.
    ///
    /// # Errors
    /// An existing file cannot be read.
    pub fn read<T: DeserializeOwned>(&self) -> io::Result<Vec<T>> {
        let mut values = Vec::new();
        for path in [self.aside(), self.0.clone()] {
            let text = match paths::read_to_string(path) {
                Ok(text) => text,
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error),
            };
            values.extend(text.lines().filter_map(|line| serde_json::from_str(line).ok()));
        }
        Ok(values)
    }
}
