//! The tree being unpacked: takes entries of an archive or directory and writes plain files and folders into a new
//! folder.
//!
//! All writes go through this module, so the same rules apply to every source: names stay inside the tree, nothing is
//! written twice, limits count real bytes, and the agent sets the modes. Links are never written: a link inside the
//! tree becomes a copy of its file. So no entry can redirect a later one to the outside.

use super::{
    Limits, Progress,
    error::{DistributionError, Refusal, unpack_error, write_error},
    name,
};
use crate::host::untrusted::paths;
use rocketmq_agent_domain::language::Text;
use std::collections::BTreeSet;
use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// Bytes between two reports of progress.
const REPORT: u64 = 1 << 20;
/// The ratio is checked from this many unpacked bytes on. Small text archives may well shrink more.
const RATIO_FROM: u64 = 16 << 20;

pub(super) struct Tree<'a> {
    origin: &'a Path,
    root: &'a Path,
    limits: &'a Limits,
    /// Size of the archive in bytes. None for a directory, whose sizes cannot be forged.
    packed: Option<u64>,
    progress: &'a dyn Fn(Progress),
    entries: usize,
    written: u64,
    folders: BTreeSet<PathBuf>,
    links: Vec<Link>,
}

struct Link {
    name: Vec<u8>,
    path: PathBuf,
    target: PathBuf,
    shown: String,
}

impl<'a> Tree<'a> {
    /// Creates a tree in `root`, which must exist and be empty, and which no other process may use.
    pub(super) fn new(
        origin: &'a Path,
        root: &'a Path,
        limits: &'a Limits,
        packed: Option<u64>,
        progress: &'a dyn Fn(Progress),
    ) -> Self {
        Self {
            origin,
            root,
            limits,
            packed,
            progress,
            entries: 0,
            written: 0,
            folders: BTreeSet::from([PathBuf::new()]),
            links: Vec::new(),
        }
    }

    /// Adds a folder. It may exist already, because archives list folders in any order.
    pub(super) fn folder(&mut self, name: &[u8]) -> Result<(), DistributionError> {
        self.count()?;
        let path = name::relative(name).map_err(|why| self.refused(name, why))?;
        self.make_folders(name, &path)
    }

    /// Adds a file with the whole content of the reader.
    pub(super) fn file(&mut self, name: &[u8], content: &mut dyn Read) -> Result<(), DistributionError> {
        self.count()?;
        let path = name::relative(name).map_err(|why| self.refused(name, why))?;
        self.write(name, &path, content)
    }

    /// Adds a symbolic link. [`Tree::finish`] resolves it.
    pub(super) fn symlink(&mut self, name: &[u8], target: &[u8]) -> Result<(), DistributionError> {
        self.link(name, target, |path| name::symlink_target(path, target))
    }

    /// Adds a hard link of a tar. [`Tree::finish`] resolves it.
    pub(super) fn hard_link(&mut self, name: &[u8], target: &[u8]) -> Result<(), DistributionError> {
        self.link(name, target, |_| name::hard_link_target(target))
    }

    /// Returns the error for a refused entry.
    pub(super) fn refused(&self, name: &[u8], why: Refusal) -> DistributionError {
        DistributionError::Refused { archive: self.origin.to_owned(), entry: name::shown(name), why }
    }

    pub(super) fn too_big(&self, limit: Text) -> DistributionError {
        DistributionError::TooBig { origin: self.origin.display().to_string(), limit }
    }

    /// Replaces links by copies of their targets and syncs every folder to disk. Files are synced already.
    pub(super) fn finish(mut self) -> Result<(), DistributionError> {
        // A link may point to a link that comes later, so repeat until a round resolves none.
        let mut waiting = std::mem::take(&mut self.links);
        while !waiting.is_empty() {
            let before = waiting.len();
            let mut still = Vec::new();
            for link in waiting {
                let from = self.root.join(&link.target);
                match paths::open(&from) {
                    Ok(mut file) if file.metadata().is_ok_and(|m| m.is_file()) => {
                        self.write(&link.name, &link.path, &mut file)?;
                    }
                    _ => still.push(link),
                }
            }
            if let Some(link) = still.first().filter(|_| still.len() == before) {
                return Err(self.refused(&link.name, Refusal::LinkToNoFile(link.shown.clone())));
            }
            waiting = still;
        }
        for folder in &self.folders {
            let path = self.root.join(folder);
            sync(&path).map_err(|e| write_error(&path, e))?;
        }
        (self.progress)(Progress::Unpacking { bytes: self.written });
        Ok(())
    }

    fn link(
        &mut self,
        name: &[u8],
        target: &[u8],
        resolve: impl FnOnce(&Path) -> Result<PathBuf, Refusal>,
    ) -> Result<(), DistributionError> {
        self.count()?;
        let path = name::relative(name).map_err(|why| self.refused(name, why))?;
        let target_path = resolve(&path).map_err(|why| self.refused(name, why))?;
        self.links.push(Link { name: name.to_owned(), path, target: target_path, shown: name::shown(target) });
        Ok(())
    }

    fn count(&mut self) -> Result<(), DistributionError> {
        self.entries += 1;
        if self.entries > self.limits.entries {
            return Err(self.too_big(text!("{} entries", "{} 个条目", self.limits.entries)));
        }
        Ok(())
    }

    // Only root can change the folder for releases.
    #[expect(clippy::disallowed_methods)]
    fn make_folders(&mut self, name: &[u8], path: &Path) -> Result<(), DistributionError> {
        let mut so_far = PathBuf::new();
        for part in path {
            so_far.push(part);
            if self.folders.contains(&so_far) {
                continue;
            }
            let full = self.root.join(&so_far);
            match DirBuilder::new().mode(0o755).create(&full) {
                Ok(()) => {}
                // A folder of this tree would be in `folders`, so this is a file of the same archive.
                Err(e) if e.kind() == ErrorKind::AlreadyExists => {
                    return Err(self.refused(name, Refusal::Duplicate));
                }
                Err(e) => return Err(write_error(&full, e)),
            }
            // The umask may have removed mode bits.
            fs::set_permissions(&full, Permissions::from_mode(0o755)).map_err(|e| write_error(&full, e))?;
            self.folders.insert(so_far.clone());
        }
        Ok(())
    }

    fn write(&mut self, name: &[u8], path: &Path, content: &mut dyn Read) -> Result<(), DistributionError> {
        if path.as_os_str().is_empty() {
            return Err(self.refused(name, Refusal::NoName));
        }
        if let Some(parent) = path.parent() {
            self.make_folders(name, parent)?;
        }
        let full = self.root.join(path);
        let mut file = paths::create_new(&full, 0o644).map_err(|e| match e.kind() {
            ErrorKind::AlreadyExists => self.refused(name, Refusal::Duplicate),
            _ => write_error(&full, e),
        })?;
        self.copy(content, &mut file, &full)?;
        file.set_permissions(Permissions::from_mode(0o644))
            .and_then(|()| file.sync_all())
            .map_err(|e| write_error(&full, e))
    }

    fn copy(&mut self, from: &mut dyn Read, to: &mut File, path: &Path) -> Result<(), DistributionError> {
        let mut buffer = vec![0; 64 << 10];
        loop {
            let read = match from.read(&mut buffer) {
                Ok(0) => return Ok(()),
                Ok(read) => read,
                Err(e) if e.kind() == ErrorKind::Interrupted => continue,
                Err(e) => return Err(unpack_error(self.origin, e)),
            };
            let before = self.written;
            self.written += read as u64;
            self.check_size()?;
            to.write_all(&buffer[..read]).map_err(|e| write_error(path, e))?;
            if before / REPORT != self.written / REPORT {
                (self.progress)(Progress::Unpacking { bytes: self.written });
            }
        }
    }

    fn check_size(&self) -> Result<(), DistributionError> {
        if self.written > self.limits.bytes {
            return Err(self.too_big(text!("{} bytes unpacked", "解开后 {} 字节", self.limits.bytes)));
        }
        let bomb = self
            .packed
            .is_some_and(|packed| self.written > RATIO_FROM && self.written / packed.max(1) >= self.limits.ratio);
        if bomb {
            return Err(self.too_big(text!("{} times its own size", "它自身大小的 {} 倍", self.limits.ratio)));
        }
        Ok(())
    }
}

/// Syncs a folder's directory entries to disk.
pub(super) fn sync(folder: &Path) -> std::io::Result<()> {
    paths::open(folder)?.sync_all()
}
