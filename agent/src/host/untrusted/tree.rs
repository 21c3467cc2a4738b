//! Walks and deletes whole trees by descriptor, without recursion and never through a link. Every name has one
//! component, so no path leads out of the tree.

use super::{kind, resolve::LIST};
use rustix::{
    fd::{AsFd, BorrowedFd, OwnedFd},
    fs::{AtFlags, Dir, FileType, Mode, Stat, openat, renameat, statat, unlinkat},
    io::Errno,
};
use std::{
    ffi::{CStr, CString, OsStr},
    io,
    os::unix::ffi::OsStrExt,
    path::PathBuf,
    time::{Duration, Instant},
};

/// The deepest nesting that [`walk`] accepts. RocketMQ's own trees are five levels deep.
const DEPTH: usize = 32;
/// The most folders held open while a tree is deleted. Deeper folders are moved up first.
const MOST_OPEN: usize = 200;
/// The most rounds of [`delete_below`] while others keep adding entries, and the most rounds in total.
const STALLS: usize = 16;
const ROUNDS: usize = 10_000;

/// Limits how much of a tree is inspected. RocketMQ decides how large its trees are, and it may be compromised.
#[derive(Debug, Clone, Copy)]
pub struct Budget {
    entries: usize,
    until: Instant,
}

impl Budget {
    /// Allows a million entries and this much time.
    pub fn new(time: Duration) -> Self {
        Self { entries: 1_000_000, until: Instant::now() + time }
    }

    fn spend(&mut self) -> io::Result<()> {
        self.entries = self.entries.saturating_sub(1);
        match self.entries {
            0 => Err(io::Error::new(
                io::ErrorKind::TimedOut,
                text!("it has too many files to check", "它的文件太多，无法检查"),
            )),
            left if left % 64 == 0 && Instant::now() > self.until => {
                Err(io::Error::new(io::ErrorKind::TimedOut, text!("checking it takes too long", "检查它用时太长")))
            }
            _ => Ok(()),
        }
    }
}

/// One entry of a tree.
#[derive(Debug)]
pub struct Entry<'e> {
    pub folder: BorrowedFd<'e>,
    pub name: &'e CStr,
    /// The path relative to the folder that is walked.
    pub path: PathBuf,
    /// Describes the entry itself, even if it is a link.
    pub stat: Stat,
}

impl Entry<'_> {
    pub fn kind(&self) -> FileType {
        kind(&self.stat)
    }
}

struct Level {
    folder: OwnedFd,
    entries: Dir,
    path: PathBuf,
}

impl Level {
    fn new(folder: OwnedFd, path: PathBuf) -> Result<Self, Errno> {
        Ok(Self { entries: Dir::read_from(&folder)?, folder, path })
    }

    /// Returns the next name; `None` at the end of the folder.
    fn next(&mut self) -> Result<Option<CString>, Errno> {
        loop {
            match self.entries.read() {
                None => return Ok(None),
                Some(Err(error)) => return Err(error),
                Some(Ok(entry)) if matches!(entry.file_name().to_bytes(), b"." | b"..") => {}
                Some(Ok(entry)) => return Ok(Some(entry.file_name().to_owned())),
            }
        }
    }
}

/// Calls `visit` for everything below a folder, parents first. Skips entries that vanish meanwhile.
///
/// # Errors
/// A folder cannot be listed, the tree is too large or too deep, or `visit` fails.
pub fn walk(
    folder: impl AsFd,
    mut budget: Budget,
    mut visit: impl FnMut(&Entry<'_>) -> io::Result<()>,
) -> io::Result<()> {
    let mut levels = vec![Level::new(openat(folder, c".", LIST, Mode::empty())?, PathBuf::new())?];
    while let Some(level) = levels.last_mut() {
        let Some(name) = level.next()? else {
            levels.pop();
            continue;
        };
        budget.spend()?;
        let stat = match statat(&level.folder, &name, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(stat) => stat,
            // RocketMQ deletes files as they expire.
            Err(Errno::NOENT) => continue,
            Err(error) => return Err(error.into()),
        };
        let path = level.path.join(OsStr::from_bytes(name.to_bytes()));
        let entry = Entry { folder: level.folder.as_fd(), name: &name, path, stat };
        visit(&entry)?;
        if entry.kind() != FileType::Directory {
            continue;
        }
        let path = entry.path;
        let below = match openat(&level.folder, &name, LIST, Mode::empty()) {
            Ok(below) => below,
            Err(Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => continue,
            Err(error) => return Err(error.into()),
        };
        if levels.len() >= DEPTH {
            return Err(io::Error::other(text!(
                "its folders are nested deeper than {DEPTH} levels",
                "它的目录嵌套超过 {DEPTH} 层"
            )));
        }
        levels.push(Level::new(below, path)?);
    }
    Ok(())
}

/// Deletes an entry of a folder and everything below it. A missing entry is no error.
///
/// # Errors
/// An entry cannot be deleted, for example because it is a mount point.
pub fn delete(folder: impl AsFd, name: &OsStr) -> io::Result<()> {
    let folder = folder.as_fd();
    match unlinkat(folder, name, AtFlags::empty()) {
        Ok(()) | Err(Errno::NOENT) => return Ok(()),
        Err(Errno::ISDIR | Errno::PERM) => {}
        Err(error) => return Err(error.into()),
    }
    let own = openat(folder, name, LIST, Mode::empty())?;
    delete_below(&own)?;
    match unlinkat(folder, name, AtFlags::REMOVEDIR) {
        Ok(()) | Err(Errno::NOENT) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Deletes everything below a folder.
///
/// # Errors
/// As for [`delete`].
pub fn delete_below(folder: impl AsFd) -> io::Result<()> {
    let folder = folder.as_fd();
    let mut stalls = 0;
    for round in 0..ROUNDS {
        let mut moved = 0;
        if empty(folder, round, &mut moved)? == 0 {
            return Ok(());
        }
        stalls += usize::from(moved == 0);
        if stalls > STALLS {
            break;
        }
    }
    Err(io::Error::other(text!("other users keep writing to it", "别的用户一直在往里写")))
}

/// Deletes what it can in one round, and returns how many entries there were. Moves deeply nested folders to the top,
/// for the next round.
fn empty(top: BorrowedFd<'_>, round: usize, moved: &mut usize) -> io::Result<usize> {
    let mut count = 0;
    let mut levels = vec![(Level::new(openat(top, c".", LIST, Mode::empty())?, PathBuf::new())?, CString::default())];
    loop {
        let depth = levels.len();
        let Some((level, _)) = levels.last_mut() else { return Ok(count) };
        let Some(name) = level.next()? else {
            let Some((_, name)) = levels.pop() else { return Ok(count) };
            if let Some((above, _)) = levels.last() {
                match unlinkat(&above.folder, &name, AtFlags::REMOVEDIR) {
                    // Others added to the folder or replaced it. The next round handles that.
                    Ok(()) | Err(Errno::NOENT | Errno::NOTEMPTY | Errno::NOTDIR) => {}
                    Err(error) => return Err(error.into()),
                }
            }
            continue;
        };
        count += 1;
        match unlinkat(&level.folder, &name, AtFlags::empty()) {
            Ok(()) | Err(Errno::NOENT) => continue,
            Err(Errno::ISDIR | Errno::PERM) => {}
            Err(error) => return Err(error.into()),
        }
        let below = match openat(&level.folder, &name, LIST, Mode::empty()) {
            Ok(below) => below,
            Err(Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => continue,
            Err(error) => return Err(error.into()),
        };
        if depth >= MOST_OPEN {
            *moved += 1;
            renameat(&level.folder, &name, top, format!(".rocketmq-agent-deep-{round}-{moved}"))?;
            continue;
        }
        let below = Level::new(below, PathBuf::new())?;
        levels.push((below, name));
    }
}
