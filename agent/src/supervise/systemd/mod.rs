//! Runs the JVMs under systemd, each instance in its own unit. Stopping, upgrading or killing the agent does not affect
//! them.
//!
//! While the agent runs, it restarts an ended instance at once, with all checks of a normal start. If the instance must
//! back off, the agent stops its unit. systemd itself restarts only after `unit::RESTART_SECONDS`, so only if no agent
//! runs. The records are the same as those of the embedded supervisor (`record`).

mod bus;
mod calls;
mod clock;
mod drain;
mod ended;
pub mod foreign;
mod journal;
pub mod mounts;
mod own;
mod release;
pub mod removal;
mod session;
mod still;
mod units;
mod view;

pub use clock::{await_time_server, clock_is_synchronised};
pub use drain::is_stopping;
pub use own::{lacks_unit, limit_memory, start_agent};
pub use release::{fit_packaged_units, misfits, release, release_for};
pub use session::await_stop;

use self::{bus::Snapshot, session::manager, still::Still};
use super::{
    Gate, SupervisorError, now,
    preflight::{self, Preflight},
    random,
    record::{self, Record},
};
use crate::host::{accounts::Account, hands};
use futures_util::{StreamExt, stream};
use rocketmq_agent_domain::{
    desired::unit,
    observed::ended::finding,
    vocabulary::{InstanceName, LocalNames, Size},
};
use std::{
    collections::BTreeMap,
    fs::File,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
    time::{Duration, Instant},
};
use tokio::{
    sync::{mpsc, watch as channel},
    task::JoinSet,
};
use zbus::{Connection, MatchRule, MessageStream, OwnedObjectPath, connection::Builder, message::Type};

/// The folder of the unit files: systemd's place for local units.
const UNITS: &str = "/etc/systemd/system";
/// flock is part of util-linux, which every host with systemd has.
const FLOCK: [&str; 2] = ["/usr/bin/flock", "/bin/flock"];

/// Longest wait for an answer from systemd. If the reconcile loop waited forever, its watchdog would end the agent.
/// Reloading all units takes some seconds on a large host.
const ANSWER: Duration = Duration::from_secs(15);

/// The systemd supervisor. Dropping it leaves every process running.
pub struct Systemd {
    shared: Arc<Shared>,
    seen: tokio::sync::Mutex<channel::Receiver<u64>>,
    // Keep other agents out while this supervisor exists.
    locks: Vec<File>,
}

/// The programs that the units call, besides java.
struct Programs {
    flock: PathBuf,
    /// The agent's own program, which waits until an instance serves. Without it, a unit is active as soon as it
    /// starts.
    agent: Option<PathBuf>,
}

/// The state shared by the calls and the tasks.
struct Shared {
    folder: PathBuf,
    /// What the units of the instances are called.
    names: LocalNames,
    units: PathBuf,
    flock: PathBuf,
    agent: Option<PathBuf>,
    account: Option<Account>,
    /// The connection to systemd. It is opened again after it breaks.
    bus: tokio::sync::Mutex<Option<Connection>>,
    /// Allows only one check or order at a time, so that the end of a process is recorded once.
    turn: tokio::sync::Mutex<()>,
    records: Mutex<BTreeMap<InstanceName, Record>>,
    still: Mutex<Still>,
    /// Sizes of the stores and when they were measured. `None` if a size is unknown.
    sizes: Mutex<BTreeMap<InstanceName, (Instant, Option<Size>)>>,
    changes: channel::Sender<u64>,
    tasks: Mutex<JoinSet<()>>,
    /// The release that units are written for, once systemd has told it.
    release: tokio::sync::OnceCell<unit::SystemdRelease>,
    /// Decides which instances may start, if set.
    gate: OnceLock<Arc<dyn Gate>>,
}

/// Whether systemd is this host's init process (sd_booted(3)).
pub fn is_booted() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

impl Systemd {
    /// Takes over the units with these names, and the records below `state`. Must be called in a tokio runtime.
    ///
    /// # Errors
    /// The folder cannot be used, another agent uses it, or flock is missing. If systemd does not answer, only the
    /// later observations fail.
    pub fn open(names: &LocalNames, state: &Path, account: Option<Account>) -> Result<Self, SupervisorError> {
        let flock = FLOCK.iter().map(Path::new).find(|path| path.is_file());
        let flock = flock.ok_or(SupervisorError::NoFlock)?.to_owned();
        // After an upgrade the path of the running program no longer exists. The new program has its own path.
        let agent = std::env::current_exe().ok().filter(|path| path.is_file());
        // Keeps out a second agent that would take these units for its own.
        let host = record::open(&names.runtime())?;
        let found = (Programs { flock, agent }, names.clone());
        let mut opened = Self::with(state, found, account, PathBuf::from(UNITS), None)?;
        opened.locks.push(host);
        Ok(opened)
    }

    /// Sets the gate. The supervisor tells it which instances run and so may restart.
    pub fn admitted_by(&self, gate: Arc<dyn Gate>) {
        // The gate is set only once in an agent's life.
        let _ = self.shared.gate.set(gate);
    }

    fn with(
        state: &Path,
        (programs, names): (Programs, LocalNames),
        account: Option<Account>,
        units: PathBuf,
        bus: Option<Connection>,
    ) -> Result<Self, SupervisorError> {
        let Programs { flock, agent } = programs;
        let folder = state.join("run");
        let only_one = record::open(&folder)?;
        let (changes, seen) = channel::channel(0);
        let shared = Arc::new(Shared {
            folder,
            names,
            units,
            flock,
            agent,
            account,
            bus: tokio::sync::Mutex::default(),
            turn: tokio::sync::Mutex::default(),
            records: Mutex::default(),
            still: Mutex::default(),
            sizes: Mutex::default(),
            changes,
            tasks: Mutex::default(),
            release: tokio::sync::OnceCell::new(),
            gate: OnceLock::new(),
        });
        if let Some(connection) = bus {
            // The connection to a test's fake systemd. There is no other one to connect to.
            if let Ok(mut slot) = shared.bus.try_lock() {
                *slot = Some(connection.clone());
            }
            shared.watch(connection);
        }
        Ok(Self { shared, seen: tokio::sync::Mutex::new(seen), locks: vec![only_one] })
    }
}

impl Drop for Systemd {
    fn drop(&mut self) {
        self.shared.tasks().abort_all();
    }
}

impl Shared {
    /// Locks the records. Never hold this lock across an await.
    fn lock(&self) -> MutexGuard<'_, BTreeMap<InstanceName, Record>> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks the cached states. Never hold this lock across an await.
    fn still(&self) -> MutexGuard<'_, Still> {
        self.still.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn tasks(&self) -> MutexGuard<'_, JoinSet<()>> {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let mut tasks = self.tasks();
        while tasks.try_join_next().is_some() {}
        tasks.spawn(task);
    }

    /// Returns the name of an instance's unit.
    fn unit(&self, name: &InstanceName) -> Result<String, SupervisorError> {
        unit::name(&self.names, name).map_err(SupervisorError::unit)
    }

    /// Wakes the caller that waits for a change.
    fn tell(&self) {
        self.changes.send_modify(|count| *count += 1);
    }

    fn write(&self, record: &Record) {
        if let Err(error) = record.write(&self.folder) {
            let name = &record.launch.instance;
            tracing::warn!(instance = %name, %error, "{name}: cannot write its record");
        }
    }

    /// Loads the instance's record if it is not loaded yet.
    fn know(&self, name: &InstanceName) -> Result<(), SupervisorError> {
        if !self.lock().contains_key(name)
            && let Some(record) = Record::read(&self.folder, name)?
        {
            self.lock().insert(name.clone(), record);
        }
        Ok(())
    }

    /// Returns the connection to systemd. A new one is also subscribed to systemd's signals.
    async fn connection(self: &Arc<Self>) -> Result<Connection, SupervisorError> {
        let mut slot = self.bus.lock().await;
        if let Some(connection) = &*slot {
            return Ok(connection.clone());
        }
        let failed = |source| SupervisorError::bus(text!("reach systemd", "连接 systemd"), source);
        let builder = Builder::system().method_timeout(ANSWER);
        let connection = builder.build().await.map_err(failed)?;
        manager(&connection).await?.subscribe().await.map_err(failed)?;
        *slot = Some(connection.clone());
        self.watch(connection.clone());
        Ok(connection)
    }

    /// Checks an instance whenever systemd reports a change of its unit, until the connection breaks.
    fn watch(self: &Arc<Self>, connection: Connection) {
        let shared = Arc::clone(self);
        self.spawn(async move {
            if let Err(error) = shared.follow(&connection).await {
                tracing::warn!(%error, "cannot follow systemd's signals");
            }
            shared.still().follow(false);
            *shared.bus.lock().await = None;
            shared.tell();
        });
    }

    async fn follow(self: &Arc<Self>, connection: &Connection) -> zbus::Result<()> {
        let rule = MatchRule::builder()
            .msg_type(Type::Signal)
            .interface("org.freedesktop.DBus.Properties")
            .member("PropertiesChanged")
            .path_namespace("/org/freedesktop/systemd1/unit")
            .build()?;
        let changes = MessageStream::for_match_rule(rule, connection, None).await?;
        let rule = MatchRule::builder()
            .msg_type(Type::Signal)
            .interface("org.freedesktop.systemd1.Manager")
            .member("JobRemoved")
            .build()?;
        let jobs = MessageStream::for_match_rule(rule, connection, None).await?;
        let mut signals = stream::select(changes, jobs);
        self.still().follow(true);
        let (sender, mut changed) = mpsc::unbounded_channel();
        // Do not wait for anything else in this block. systemd's answers arrive behind its signals, and zbus reads on
        // only while its signal queue has room. A reload of systemd sends hundreds of signals.
        let read = async {
            while let Some(signal) = signals.next().await {
                let signal = signal?;
                let header = signal.header();
                let (mut path, mut failed) = (header.path().map(ToString::to_string), false);
                if header.member().is_some_and(|member| member == "JobRemoved") {
                    let (_, _, unit, result): (u32, OwnedObjectPath, String, String) = signal.body().deserialize()?;
                    (path, failed) = (Some(bus::path(&unit)), result == "dependency");
                }
                let is_its = |name: &&InstanceName| self.unit(name).ok().map(|unit| bus::path(&unit)) == path;
                let name = self.lock().keys().find(is_its).cloned();
                if let Some(name) = name {
                    self.still().changed(&name);
                    // The receiver exists as long as this block runs.
                    let _ = sender.send((name, failed));
                }
            }
            Ok(())
        };
        let look = async {
            while let Some((name, failed)) = changed.recv().await {
                let _turn = self.turn.lock().await;
                if failed {
                    self.dependency_failed(&name);
                }
                if let Err(error) = self.look(connection, &name).await {
                    let error = anyhow::Error::new(error);
                    tracing::warn!(instance = %name, "{name}: cannot read its state: {error:#}");
                }
                self.tell();
            }
        };
        // Ends with the connection. If this interrupts a check, the next check catches up.
        tokio::select! {
            ended = read => ended,
            () = look => Ok(()),
        }
    }

    /// Checks the unit of an instance and records what has happened since the last check.
    async fn look(self: &Arc<Self>, connection: &Connection, name: &InstanceName) -> Result<Snapshot, SupervisorError> {
        let unit = self.unit(name)?;
        let asked = |source| SupervisorError::bus(text!("ask systemd about {unit}", "向 systemd 查询 {unit}"), source);
        let snapshot = Snapshot::take(connection, &unit).await.map_err(asked)?;
        if hands::are_off() {
            return self.note(connection, name, &snapshot).await.map(|_| snapshot);
        }
        // Restart first and record the end afterwards: the evidence of why it ended stays available for a while.
        self.restart_at_once(connection, name, &snapshot).await?;
        if self.note(connection, name, &snapshot).await? {
            // The instance must back off or may not start at all, so systemd must not start it either.
            manager(connection).await?.stop_unit(&unit, "replace").await.map_err(asked)?;
        }
        if snapshot.has_failed_by_a_stop() && self.lock().get(name).is_some_and(|record| record.run.is_none()) {
            // The state is only cosmetic, so a refusal is no error.
            let _ = manager(connection).await?.reset_failed_unit(&unit).await;
        }
        Ok(snapshot)
    }

    /// Executes systemd's pending restart at once if the instance has no failures and nothing prevents a start.
    /// Otherwise it does nothing: the reconcile loop reports the reason.
    async fn restart_at_once(
        self: &Arc<Self>,
        connection: &Connection,
        name: &InstanceName,
        snapshot: &Snapshot,
    ) -> Result<(), SupervisorError> {
        let crashed = |record: &Record| {
            let ended = record.run.as_ref().is_some_and(|run| {
                !run.stopping && run.process.as_ref().is_some_and(|process| process.pid == snapshot.exec_pid)
            });
            ended && record.is_wanted && record.backoff.failures() == 0
        };
        let launch = self.lock().get(name).filter(|record| crashed(record)).map(|record| record.launch.clone());
        let Some(launch) = launch.filter(|_| snapshot.waits_for_restart() && !snapshot.has_job) else { return Ok(()) };
        let Preflight::Clear(lock) = preflight::check(&launch, self.account)? else { return Ok(()) };
        drop(lock);
        let unit = self.unit(name)?;
        if let Err(error) = manager(connection).await?.restart_unit(&unit, "replace").await {
            tracing::debug!(instance = %name, %error, "{name}: not restarted at once");
        }
        Ok(())
    }

    /// Records that a start failed before there was a process.
    fn dependency_failed(self: &Arc<Self>, name: &InstanceName) {
        let mut records = self.lock();
        let Some(record) = records.get_mut(name) else { return };
        if record.run.as_ref().is_some_and(|run| run.process.is_some()) {
            return;
        }
        let unit = unit::name(&self.names, name).unwrap_or_default();
        let cause = finding::DEPENDENCY_FAILED.with(&[("unit", &unit)]);
        tracing::warn!(instance = %name, cause = %cause.id, "{name}: not started: {}", cause.what);
        record.run = None;
        record.cause = Some(cause);
        record.backoff.failed(&record.launch.fingerprint.clone(), now(), random());
        self.write(record);
        drop(records);
        self.wake_after_backoff(name);
    }

    fn wake_after_backoff(self: &Arc<Self>, name: &InstanceName) {
        let (shared, name) = (Arc::clone(self), name.clone());
        self.spawn(async move {
            let hold = || shared.lock().get(&name).and_then(|record| record.backoff.hold(now()));
            while let Some(rest) = hold() {
                tokio::time::sleep(rest).await;
            }
            shared.tell();
        });
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests;
