//! Whether a file or folder is there. `Path::exists` says no after any error.

use super::{
    files::{self, Doing, FileError},
    untrusted,
};
use rocketmq_agent_domain::vocabulary::Seen;
use std::{fs, path::Path};

pub fn of(path: &Path) -> Seen<(), FileError> {
    look(path).map_err(files::failed(Doing::LookAt, path)).into()
}

/// # Errors
/// It is unknown.
pub fn known(path: &Path) -> Result<bool, FileError> {
    Ok(of(path).known()?.is_some())
}

/// Returns whether a note that forbids something is there. A failing disk does not lift it, but an account that may not
/// look is no sign of it.
pub fn forbids(note: &Path) -> bool {
    known(note).unwrap_or_else(|error| !error.is_denied())
}

fn look(path: &Path) -> std::io::Result<Option<()>> {
    #[cfg(test)]
    untrusted::faults::check(path, untrusted::faults::Access::Read)?;
    untrusted::if_there(fs::metadata(path).map(drop))
}
