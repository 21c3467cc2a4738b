//! The quarantine of a machine that may be a clone: it lacks its host's address, or another machine has answered there.

use super::{
    files::{self, Doing, FileError},
    machine, presence, untrusted,
};
use rocketmq_agent_domain::{
    plan::{self, finding},
    register::identity::Location,
    topology::Topology,
    vocabulary::{Cause, HostName, chain},
};
use std::{
    fs,
    net::IpAddr,
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
};

static OF_PROCESS: Mutex<Option<Quarantine>> = Mutex::new(None);

/// Returns the cause if no network card is known to have an address.
pub fn missing(address: IpAddr) -> Option<Cause> {
    match machine::addresses() {
        Ok(own) => plan::missing_address(address, &own),
        Err(error) => Some(finding::ADDRESS_UNKNOWN.with(&[("address", &address), ("why", &chain(&error))])),
    }
}

/// The check of this machine against one location.
#[derive(Debug, Clone)]
pub struct Quarantine {
    pub location: Location,
    /// Exists on a clone behind NAT, which must stay one while its original is off.
    note: PathBuf,
}

impl Quarantine {
    pub fn new(state_dir: &Path, location: Location) -> Self {
        Self { location, note: state_dir.join(format!("clone-of-{}", location.address)) }
    }

    pub fn of_host(state_dir: &Path, topology: &Topology, host: &HostName) -> Option<Self> {
        topology.host(host).map(|host| Self::new(state_dir, host.into()))
    }

    /// Returns the check that [`Self::enforce`] has set.
    pub fn of_process() -> Option<Self> {
        OF_PROCESS.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub fn enforce(state_dir: &Path, topology: &Topology, host: &HostName) {
        *OF_PROCESS.lock().unwrap_or_else(PoisonError::into_inner) = Self::of_host(state_dir, topology, host);
    }

    /// Returns why this machine is in quarantine now.
    pub fn cause(&self) -> Option<Cause> {
        let Location { address, nat } = self.location;
        if nat {
            presence::forbids(&self.note).then(|| finding::ADDRESS_OF_ANOTHER.with(&[("address", &address)]))
        } else {
            missing(address)
        }
    }

    /// Records what the other hosts have found at the address.
    ///
    /// # Errors
    /// The note cannot be written or deleted.
    pub fn record(&self, is_clone: bool) -> Result<(), FileError> {
        let note = &self.note;
        match is_clone {
            true if presence::of(note).is_present() => Ok(()),
            true => files::write_file(note, b"", 0o644, None),
            false => untrusted::if_there(fs::remove_file(note)).map(drop).map_err(files::failed(Doing::Remove, note)),
        }
    }
}

/// Returns whether this process must write to no JVM, because the addresses that it knows may be the originals'.
pub fn holds() -> bool {
    Quarantine::of_process().is_some_and(|it| it.cause().is_some())
}
