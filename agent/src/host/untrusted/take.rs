//! Makes root the owner of what RocketMQ's account owned, in place and by descriptor. What a running JVM holds open
//! stays the same file. The folders come from an earlier agent or from a tree made by hand.

use super::{Budget, kind, resolve, tree, walk};
use crate::host::accounts;
use rustix::{
    fd::{AsFd, OwnedFd},
    fs::{AtFlags, FileType, Gid, Mode, OFlags, Stat, Uid, chownat, fchmod, fchown, fstat, openat, statat},
    io::Errno,
};
use std::{
    ffi::{CStr, CString, OsStr},
    io,
    os::unix::ffi::OsStrExt,
    path::Path,
    time::Duration,
};

/// Returns root as the owner, and the account's group, so that a JVM can still read its files.
fn owner() -> (Option<Uid>, Option<Gid>) {
    (Some(Uid::ROOT), Some(Gid::from_raw(accounts::ID)))
}

/// The flags to refer to an entry without opening it, because opening a device or a FIFO could block.
const PIN: OFlags = OFlags::PATH.union(OFlags::NOFOLLOW).union(OFlags::CLOEXEC);
/// The time limit for one tree. The trees are small: configuration, copies of it, a release.
const TIME: Duration = Duration::from_secs(60);

/// The agent's own files in an instance's folder. systemd opens `console.log` as root.
const FILES: [&str; 8] = [
    "supervisor.lock",
    "scrub.lock",
    "store-owner.json",
    "offsets-carried.json",
    "new-master",
    "drained",
    "console.log",
    "console.log.1",
];
/// The agent's own folders there, with their modes.
const TREES: [(&str, u32); 6] = [
    ("conf", 0o755),
    ("notes", 0o755),
    ("config-copies", 0o750),
    ("master-tables", 0o750),
    ("set-aside", 0o750),
    ("log-sums", 0o700),
];

/// Returns whether a folder belongs to root and nobody else can change its entries.
///
/// # Errors
/// The folder cannot be inspected.
pub fn is_sealed(folder: impl AsFd) -> io::Result<bool> {
    Ok(is_roots(&fstat(folder)?))
}

fn is_roots(found: &Stat) -> bool {
    found.st_uid == 0 && found.st_mode & 0o022 == 0
}

/// Returns whether root also owns what the agent keeps in an instance's folder.
///
/// # Errors
/// The folder cannot be inspected.
pub fn owned_by_root(home: impl AsFd) -> io::Result<bool> {
    let home = home.as_fd();
    for name in FILES.into_iter().chain(TREES.map(|(name, _)| name)) {
        match statat(home, name, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(found) if found.st_uid != 0 => return Ok(false),
            Ok(_) | Err(Errno::NOENT) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(true)
}

/// Makes root the owner of a folder, in place, and sets its mode.
///
/// # Errors
/// It is not a folder, or its owner cannot be changed.
pub fn seal(path: &Path, mode: u32) -> io::Result<OwnedFd> {
    let folder = resolve::folder(path)?;
    take_folder(&folder, mode)?;
    Ok(folder)
}

fn take_folder(folder: &OwnedFd, mode: u32) -> io::Result<()> {
    fchown(folder, owner().0, owner().1)?;
    // Set the mode last: as owner, the account could change it back.
    Ok(fchmod(folder, Mode::from_raw_mode(mode))?)
}

/// Takes over the agent's own files in an instance's folder, which must be sealed already. Deletes entries that are not
/// plain files, or that have a second hard link. Keeps links that belong to root.
///
/// # Errors
/// An entry cannot be taken over.
pub fn take_home(home: impl AsFd) -> io::Result<()> {
    let home = home.as_fd();
    for name in FILES {
        take_file(home, &CString::new(name)?)?;
    }
    for (name, mode) in TREES {
        match statat(home, name, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(found) if kind(&found) == FileType::Directory => {
                let own = resolve::folder_in(home, OsStr::new(name))?;
                take_folder(&own, mode)?;
                seal_tree(&own)?;
            }
            Ok(found) if found.st_uid == 0 => {}
            Ok(_) => tree::delete(home, OsStr::new(name))?,
            Err(Errno::NOENT) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// Makes root the owner of everything below a folder, which must be sealed already. Deletes other accounts' links,
/// files with a second hard link, and everything that is neither file nor folder.
///
/// # Errors
/// An entry cannot be taken over, or the tree is too large.
pub fn seal_tree(folder: impl AsFd) -> io::Result<()> {
    walk(folder, Budget::new(TIME), |entry| match entry.kind() {
        FileType::Directory => {
            let own = resolve::folder_in(entry.folder, OsStr::from_bytes(entry.name.to_bytes()))?;
            take_folder(&own, fstat(&own)?.st_mode & 0o755 | 0o750)
        }
        _ => take_file(entry.folder, entry.name),
    })
}

fn take_file(folder: impl AsFd, name: &CStr) -> io::Result<()> {
    let folder = folder.as_fd();
    let pinned = match openat(folder, name, PIN, Mode::empty()) {
        Ok(pinned) => pinned,
        Err(Errno::NOENT) => return Ok(()),
        Err(error) => return Err(error.into()),
    };
    let found = fstat(&pinned)?;
    match kind(&found) {
        // Only the operator can have made this link, and only root can move it now.
        FileType::Symlink if found.st_uid == 0 => return Ok(()),
        FileType::RegularFile if is_roots(&found) => return Ok(()),
        FileType::RegularFile if found.st_nlink == 1 => {}
        _ => {
            tracing::warn!("removed {} where the agent keeps a file of its own", name.to_string_lossy());
            return tree::delete(folder, OsStr::from_bytes(name.to_bytes()));
        }
    }
    let (uid, gid) = owner();
    chownat(&pinned, c"", uid, gid, AtFlags::EMPTY_PATH)?;
    // Root owns the file now, so nobody else can replace it.
    let file = resolve::at_once(folder, OsStr::from_bytes(name.to_bytes()))?;
    Ok(fchmod(&file, Mode::from_raw_mode(found.st_mode & 0o644 | 0o640))?)
}
