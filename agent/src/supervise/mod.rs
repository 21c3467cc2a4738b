//! Runs the processes of this host's instances.
//!
//! A supervisor starts, stops and observes them; its caller decides when. It refuses every start that could damage a
//! store in use, whoever orders it.

mod backend;
pub mod embedded;
mod ending;
mod evidence;
mod gate;
mod handle;
mod locks;
mod occupied;
mod output;
mod preflight;
pub mod process;
mod record;
pub mod restarts;
pub mod sockets;
pub mod systemd;

pub use backend::Backend;
pub use embedded::{Embedded, Timing};
pub use gate::Gate;
pub use occupied::{has_open_store, lock, occupant_of, recorded, was_started};
pub use systemd::Systemd;

use crate::host::{clock::now, files::FileError};
use rocketmq_agent_domain::{
    desired::{
        launch::Launch,
        unit::{SystemdRelease, UnitError},
    },
    language::Text,
    observed::process::ProcessState,
    vocabulary::{Cause, InstanceName, Limits, Timestamp},
};
use std::{future::Future, io, path::PathBuf};

/// The result of a start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Start {
    /// The instance runs. It was started now or was already running.
    Running {
        /// The JVM's process id.
        pid: u32,
    },
    /// The instance may not start yet: it is backing off, or its previous process is still stopping.
    /// [`Supervisor::changed`] reports when to try again.
    HeldBack {
        /// When the back-off ends; `None` if the end of the wait is unknown.
        until: Option<Timestamp>,
    },
    /// The start was refused. This counts as a failed start, so the next attempt has to back off.
    Refused(Cause),
}

/// What the supervisor could not find out or do. No variant means that a process is not running.
#[derive(Debug, thiserror::Error)]
pub enum SupervisorError {
    /// The folder with the process records cannot be used.
    #[error("cannot use the state folder {path}")]
    StateFolder {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// Another agent uses the state folder. Two agents would control each other's processes.
    #[error("{}", text!("another agent holds {path}", "另一个 agent 持有 {path}", path = path.display()))]
    AnotherAgent {
        /// The lock file that the other agent holds.
        path: PathBuf,
    },
    /// A record exists but cannot be read. Its process may be running.
    #[error("{}", text!("cannot read the record {path}", "无法读取记录 {path}", path = path.display()))]
    Record {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// Something about a process cannot be read, usually from /proc.
    #[error("{}", text!("cannot look at {what}", "无法查看 {what}"))]
    Look {
        /// What was to be read, for the message.
        what: String,
        #[source]
        source: io::Error,
    },
    /// A process runs but cannot be signalled.
    #[error("{}", text!("cannot signal pid {pid}", "无法向进程 {pid} 发信号"))]
    Signal {
        pid: u32,
        #[source]
        source: io::Error,
    },
    /// systemd does not answer, or refuses a request.
    #[error("{}", text!("cannot {doing}", "无法{doing}"))]
    Bus {
        /// The request, as the verb phrase of the message.
        doing: Text,
        #[source]
        source: Box<zbus::Error>,
    },
    /// The host's systemd cannot run the units.
    #[error("{}", text!("this host has systemd {found}, and the agent needs {} or newer", "这台主机的 systemd 是 {found}，agent 需要 {} 或更新的版本", SystemdRelease::OLDEST))]
    OldSystemd { found: SystemdRelease },
    /// A unit file cannot be read or written.
    #[error("{}", text!("cannot manage the unit file", "无法管理单元文件"))]
    UnitFile {
        #[source]
        source: FileError,
    },
    /// The instance cannot have a unit.
    #[error("{}", text!("cannot generate a unit", "无法生成单元"))]
    Unit {
        #[source]
        source: UnitError,
    },
    /// flock is missing. The units need it.
    #[error("{}", text!("flock is missing: install the package util-linux", "没有 flock（在软件包 util-linux 中）"))]
    NoFlock,
}

impl SupervisorError {
    fn bus(doing: Text, source: zbus::Error) -> Self {
        Self::Bus { doing, source: Box::new(source) }
    }

    fn unit(source: UnitError) -> Self {
        Self::Unit { source }
    }
}

/// Starts, stops and watches instances. Only one task may call it. Every method except [`Supervisor::changed`] returns
/// soon.
pub trait Supervisor {
    /// Returns all known instances, running or not.
    fn instances(&self) -> impl Future<Output = Result<Vec<InstanceName>, SupervisorError>> + Send;

    /// Returns the state of the instance's process. An error means "unknown", never "stopped".
    fn observe(&self, instance: &InstanceName) -> impl Future<Output = Result<ProcessState, SupervisorError>> + Send;

    /// Starts the instance unless something prevents it. Call this whenever it should run: the call does nothing while
    /// it runs and costs little while it backs off. A launch with another fingerprint than the failed one need not back
    /// off.
    fn start(&self, launch: &Launch) -> impl Future<Output = Result<Start, SupervisorError>> + Send;

    /// Asks the instance to stop and returns. [`Supervisor::observe`] then shows `Stopping` until it is gone.
    /// Idempotent.
    fn stop(&self, instance: &InstanceName) -> impl Future<Output = Result<(), SupervisorError>> + Send;

    /// Keeps the instance stopped, once it has stopped, until [`Supervisor::release`] or the next boot. A restart of
    /// the agent does not change this.
    fn hold(&self, launch: &Launch) -> impl Future<Output = Result<(), SupervisorError>> + Send;

    /// Allows the instance to start at once, even if a person stopped it or it failed too often. Idempotent.
    fn release(&self, instance: &InstanceName) -> Result<(), SupervisorError>;

    /// Ends the process at once for this cause, and returns. [`Supervisor::observe`] shows `Running` until it is gone,
    /// and then a crash. Use it for a process that hangs and would not react to [`Supervisor::stop`].
    fn end(&self, instance: &InstanceName, cause: &Cause) -> impl Future<Output = Result<(), SupervisorError>> + Send;

    /// Updates what can start a running instance without the agent, so that every later start uses this launch. Does
    /// nothing if only the agent starts it.
    fn keep(&self, launch: &Launch) -> impl Future<Output = Result<(), SupervisorError>> + Send {
        let _ = launch;
        async { Ok(()) }
    }

    /// Gives this launch to a start that still waits for its permit. A promotion can change its role meanwhile.
    /// Also makes sure that the permit is still being sought.
    fn update_start(&self, launch: &Launch) -> impl Future<Output = Result<(), SupervisorError>> + Send {
        let _ = launch;
        async { Ok(()) }
    }

    /// Tells the supervisor which launch comes next. If another launch failed, even under an earlier agent, this one
    /// need not back off.
    fn wants(&self, launch: &Launch);

    /// Limits the resources of all instances together, without a restart. Does nothing if the backend cannot do it.
    fn limit(&self, limits: &Limits) -> impl Future<Output = Result<(), SupervisorError>> + Send {
        let _ = limits;
        async { Ok(()) }
    }

    /// Handles an instance that left the cluster file. Its process is left alone, but the instance does not start at
    /// the next boot.
    fn retire(&self, instance: &InstanceName) -> impl Future<Output = Result<(), SupervisorError>> + Send {
        let _ = instance;
        async { Ok(()) }
    }

    /// Deletes the unit and the record of a stopped instance, which somebody else runs from now on.
    fn forget(&self, instance: &InstanceName) -> impl Future<Output = Result<(), SupervisorError>> + Send {
        let _ = instance;
        async { Ok(()) }
    }

    /// Returns warnings about how the instance runs, from its last observation.
    fn warnings(&self, instance: &InstanceName) -> Vec<Cause> {
        let _ = instance;
        Vec::new()
    }

    /// Forgets the instance's failures, because it serves.
    fn settled(&self, instance: &InstanceName);

    /// Resolves when something has changed since the last call: a process ended, or a back-off ended.
    fn changed(&self) -> impl Future<Output = ()> + Send;

    /// Returns the last lines of the instance's console output, oldest first. Empty if it never ran.
    fn last_lines(
        &self,
        instance: &InstanceName,
        count: usize,
    ) -> impl Future<Output = Result<Vec<String>, SupervisorError>> + Send;
}

/// Asks a process that the agent did not start to stop cleanly.
///
/// # Errors
/// The signal is not permitted.
pub fn terminate(process: process::Identity) -> io::Result<()> {
    handle::Handle::open(process).signal(rustix::process::Signal::TERM).map(drop)
}

/// Returns a number from 0 to 1, random enough to spread restarts.
fn random() -> f64 {
    use std::hash::{BuildHasher, Hasher, RandomState};
    f64::from(u32::try_from(RandomState::new().build_hasher().finish() >> 32).unwrap_or(0)) / f64::from(u32::MAX)
}
