//! Deletes what was found. Links are deleted, never followed, and a folder that is not empty stays. Everything is
//! deleted by descriptor, so that a replaced entry cannot lead elsewhere.

use super::{Data, Remains, RemoveError, failed};
use crate::host::files::Doing;
use crate::host::untrusted;
use rustix::{
    fd::OwnedFd,
    fs::{AtFlags, unlinkat},
    io::Errno,
};
use std::{ffi::OsStr, io, path::Path};

/// Deletes the agent's files and folders. A folder that holds anything else stays.
///
/// # Errors
/// An entry cannot be deleted. Earlier ones are gone, and another try goes on from there.
pub fn sweep(remains: &Remains) -> Result<(), RemoveError> {
    for tree in &remains.trees {
        delete(tree).map_err(failed(Doing::Delete, tree))?;
    }
    // These include the note of what was applied. Until now, another try would have found everything again.
    for file in &remains.files {
        unlink(file, AtFlags::empty()).map_err(failed(Doing::Delete, file))?;
    }
    for folder in &remains.folders {
        unlink(folder, AtFlags::REMOVEDIR).or_else(stays).map_err(failed(Doing::DeleteFolder, folder))?;
    }
    Ok(())
}

/// Deletes what users stored, and then the note of its owner.
///
/// # Errors
/// It cannot be deleted.
pub fn delete_data(data: &Data) -> Result<(), RemoveError> {
    let path = data.path.as_path();
    // Delete the content first: the store may be a mount point, which cannot be unlinked.
    let below = open_itself(path).and_then(|folder| untrusted::delete_below(&folder));
    below.map_err(failed(Doing::DeleteContent, path))?;
    unlink(path, AtFlags::REMOVEDIR).or_else(stays).map_err(failed(Doing::DeleteFolder, path))?;
    if path.ends_with("store") || data.mark.parent().is_some_and(|home| !path.starts_with(home)) {
        unlink(&data.mark, AtFlags::empty()).map_err(failed(Doing::Delete, &data.mark))?;
    }
    let above = path.parent().unwrap_or(Path::new("/"));
    let flushed = untrusted::folder(above).and_then(|folder| Ok(rustix::fs::fsync(&folder)?));
    flushed.map_err(failed(Doing::FlushFolder, above))
}

/// Opens a folder, but never through a link.
fn open_itself(path: &Path) -> io::Result<OwnedFd> {
    let (above, name) = place(path)?;
    untrusted::folder_in(&above, name)
}

fn delete(path: &Path) -> io::Result<()> {
    match place(path) {
        Ok((above, name)) => untrusted::delete(&above, name),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

fn unlink(path: &Path, flags: AtFlags) -> io::Result<()> {
    let gone = |error: io::Error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) };
    let removed = place(path).and_then(|(above, name)| Ok(unlinkat(&above, name, flags)?));
    removed.or_else(gone)
}

fn place(path: &Path) -> io::Result<(OwnedFd, &OsStr)> {
    let (Some(above), Some(name)) = (path.parent(), path.file_name()) else { return Err(Errno::INVAL.into()) };
    Ok((untrusted::folder(above)?, name))
}

/// Accepts the error if the folder must stay: it is not empty, is a mount point, or is a link.
fn stays(error: io::Error) -> io::Result<()> {
    let stays = [io::ErrorKind::DirectoryNotEmpty, io::ErrorKind::ResourceBusy, io::ErrorKind::NotADirectory]
        .contains(&error.kind());
    if stays { Ok(()) } else { Err(error) }
}
