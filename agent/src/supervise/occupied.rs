//! Finds out whether processes work in an instance's folders, and which instances an agent ever started. Commands use
//! it before they touch these folders.

use super::{
    SupervisorError, locks, process,
    record::{self, Record},
};
use crate::host::accounts::Account;
use rocketmq_agent_domain::{desired::launch::Launch, observed::ended::Occupant};
use std::{fs::File, io, path::Path};

/// Returns a process that works in the instance's folders: the holder of its lock, whoever started it, or a foreign
/// process that uses its store.
///
/// # Errors
/// The processes cannot be checked, so one may be working there.
pub fn occupant_of(launch: &Launch) -> Result<Option<Occupant>, SupervisorError> {
    let look = |source| SupervisorError::Look { what: format!("who works in {}", launch.directory.display()), source };
    if let Some(pid) = locks::holders(launch).map_err(look)?.first() {
        return Ok(Some(process::occupant(*pid)));
    }
    let Some(store) = &launch.store else { return Ok(None) };
    if let Some(holder) = locks::store_holder(store, None).map_err(look)? {
        return Ok(Some(holder));
    }
    Ok(locks::store_writer(store).map_err(look)?.map(|file| process::occupant(file.pid)))
}

/// Returns whether a broker has the instance's store open. One that is stopping has, and still writes to it.
///
/// # Errors
/// RocketMQ's lock cannot be checked.
pub fn has_open_store(launch: &Launch, account: Option<Account>) -> Result<bool, SupervisorError> {
    let Some(store) = &launch.store else { return Ok(false) };
    let look = |source| SupervisorError::Look { what: format!("who works in {}", store.root.display()), source };
    Ok(locks::store_holder(store, account).map_err(look)?.is_some())
}

/// Takes the instance's own lock, which prevents every start. Returns `None` if another process holds it.
///
/// # Errors
/// The lock file cannot be created.
pub fn lock(launch: &Launch) -> Result<Option<File>, SupervisorError> {
    let what = || locks::path(launch).display().to_string();
    locks::take(launch).map_err(|source| SupervisorError::Look { what: what(), source })
}

/// Whether an agent ever tried to start the instance. The lock file is created just before a start.
pub fn was_started(launch: &Launch) -> bool {
    // Does not follow links.
    std::fs::symlink_metadata(locks::path(launch)).is_ok()
}

/// Returns the last launch of each instance that an agent with this state folder ever started.
///
/// # Errors
/// A record exists but cannot be read. Its process may be running.
pub fn recorded(state: &Path) -> Result<Vec<Launch>, SupervisorError> {
    let folder = state.join("run");
    let names = match record::names(&folder) {
        Ok(names) => names,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(source) => return Err(SupervisorError::StateFolder { path: folder, source }),
    };
    let mut launches = Vec::new();
    for name in names {
        launches.extend(Record::read(&folder, &name)?.map(|record| record.launch));
    }
    Ok(launches)
}
