//! The record of an instance on disk, from which the next agent knows the processes of this one. Each instance has one
//! JSON file, which is always replaced as a whole. It has mode 0600, because it contains the launch's environment.

use super::{
    SupervisorError, locks,
    process::{Identity, boot_id},
};
use crate::host::untrusted::paths;
use rocketmq_agent_domain::{
    desired::launch::Launch,
    observed::{backoff::Backoff, ended, process::Exit},
    vocabulary::{Cause, InstanceName, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
};

/// An instance as it was last started, or as a start was last attempted.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The last launch.
    pub launch: Launch,
    /// The current run, as far as this record knows.
    pub run: Option<Run>,
    /// How the last run ended.
    #[serde(default)]
    pub last_exit: Option<Exit>,
    /// Why the last run ended, or why the instance may not start.
    #[serde(default)]
    pub cause: Option<Cause>,
    /// The pid of a process that was ended because it hung, and the cause to report.
    #[serde(default)]
    pub hung: Option<(u32, Cause)>,
    /// The back-off after its failures.
    #[serde(default)]
    pub backoff: Backoff,
    /// The boot in which somebody other than the agent stopped its unit. Until the next boot only a person may start
    /// it.
    #[serde(default)]
    pub stopped_by_another: Option<String>,
    /// The boot in which a person stopped it through the agent. Until the next boot only a person may start it.
    #[serde(default)]
    pub held: Option<String>,
    /// Whether a job was stopping its unit at the last check.
    #[serde(skip)]
    pub is_being_stopped: bool,
    /// Whether it should be running with exactly this launch.
    #[serde(skip)]
    pub is_wanted: bool,
    /// Whether its process was outside its unit at the last observation.
    #[serde(skip)]
    pub is_outside: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Run {
    /// The process. `None` from just before the start until the pid is known.
    pub process: Option<Identity>,
    pub started_at: Timestamp,
    /// Whether it was told to stop.
    #[serde(default)]
    pub stopping: bool,
    /// Where its output begins.
    #[serde(default)]
    pub marks: Marks,
}

/// Sizes before a start. Everything beyond them belongs to this run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Marks {
    /// Size of the console file in bytes.
    pub console: u64,
    /// Size of each of the launch's logs in bytes.
    pub logs: Vec<u64>,
    /// The kernel's count of out-of-memory kills.
    pub oom_kills: Option<u64>,
}

impl Record {
    /// Creates the record of an instance that has never run.
    pub fn new(launch: &Launch) -> Self {
        Self {
            launch: launch.clone(),
            run: None,
            last_exit: None,
            cause: None,
            hung: None,
            backoff: Backoff::default(),
            stopped_by_another: None,
            held: None,
            is_being_stopped: false,
            is_wanted: false,
            is_outside: false,
        }
    }

    /// Returns the cause if the process with this pid was ended because it hung.
    pub fn hung(&self, pid: u32) -> Option<Cause> {
        self.hung.as_ref().filter(|(hung, _)| *hung == pid).map(|(_, cause)| cause.clone())
    }

    /// Whether somebody other than the agent stopped its unit since the last boot. If the boot id cannot be read, the
    /// answer is no, so that the instance does not stay down.
    pub fn is_stopped_by_another(&self) -> bool {
        self.stopped_by_another.is_some() && self.stopped_by_another == boot_id().ok()
    }

    /// If a person stopped the instance, returns the cause that keeps it down until the next boot.
    /// `unit` is the unit that runs it, if one does.
    pub fn stopped_by_hand(&self, unit: Option<&str>) -> Option<Cause> {
        let is_held = self.held.is_some() && self.held == boot_id().ok();
        match unit {
            Some(unit) if !is_held => self.is_stopped_by_another().then(|| {
                let service = unit.trim_end_matches(".service");
                ended::finding::UNIT_STOPPED_BY_HAND.with(&[("unit", &unit), ("service", &service)])
            }),
            _ => (is_held || self.is_stopped_by_another())
                .then(|| ended::finding::HELD_BY_HAND.with(&[("instance", &self.launch.instance)])),
        }
    }

    /// Keeps the instance stopped until it is released or the host reboots.
    pub fn hold(&mut self) -> Result<(), SupervisorError> {
        let look = |source| SupervisorError::Look { what: "which boot this is".to_owned(), source };
        self.held = Some(boot_id().map_err(look)?);
        Ok(())
    }

    /// Allows the instance to start at once. Returns whether this changes the record.
    pub fn release(&mut self) -> bool {
        let differs = self.held.is_some() || self.stopped_by_another.is_some() || self.backoff.failures() > 0;
        (self.held, self.stopped_by_another) = (None, None);
        self.backoff.settled();
        differs
    }

    /// Reads the record of an instance, or returns `None` if it has none.
    ///
    /// # Errors
    /// The record exists but cannot be read or parsed. Its process may be running.
    pub fn read(folder: &Path, instance: &InstanceName) -> Result<Option<Self>, SupervisorError> {
        let path = path(folder, instance);
        let text = match paths::read(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(SupervisorError::Record { path, source }),
        };
        let record = serde_json::from_slice(&text).map_err(|error| error.into());
        record.map(Some).map_err(|source| SupervisorError::Record { path, source })
    }

    /// Replaces the whole file. After an error the old file is unchanged.
    ///
    /// # Errors
    /// The folder cannot be written.
    pub fn write(&self, folder: &Path) -> io::Result<()> {
        let mut file = tempfile::NamedTempFile::new_in(folder)?;
        // Serialise first: serde_json would write the file in hundreds of small pieces.
        file.write_all(&serde_json::to_vec(self)?)?;
        file.as_file().sync_all()?;
        file.persist(path(folder, &self.launch.instance)).map_err(|error| error.error)?;
        paths::open(folder)?.sync_all()
    }
}

/// Opens the folder of the records and locks out other agents. The lock lasts as long as the returned file is open.
///
/// # Errors
/// The folder cannot be used, or another agent uses it.
pub(super) fn open(folder: &Path) -> Result<fs::File, SupervisorError> {
    let unusable = |source| SupervisorError::StateFolder { path: folder.to_owned(), source };
    fs::create_dir_all(folder).map_err(unusable)?;
    let path = folder.join("agent.lock");
    let lock = paths::create(&path).map_err(unusable)?;
    match locks::lock(&lock).map_err(unusable)? {
        true => Ok(lock),
        false => Err(SupervisorError::AnotherAgent { path }),
    }
}

pub(super) fn path(folder: &Path, instance: &InstanceName) -> PathBuf {
    folder.join(format!("{instance}.json"))
}

/// Returns the instances that have a record, readable or not.
///
/// # Errors
/// The folder cannot be listed.
pub(super) fn names(folder: &Path) -> io::Result<Vec<InstanceName>> {
    let mut names = Vec::new();
    for entry in paths::read_dir(folder)? {
        let name = entry?.file_name();
        names.extend(name.to_str().and_then(|name| name.strip_suffix(".json")?.parse().ok()));
    }
    names.sort();
    Ok(names)
}
