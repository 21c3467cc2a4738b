//! The part of systemd's D-Bus interfaces that the agent needs, and a snapshot of a unit's state.
//!
//! Source: org.freedesktop.systemd1(5). systemd 219 and later have every member used here, but for
//! `MemoryHigh` and `MemoryMax`.

use rocketmq_agent_domain::observed::process::Exit;
use zbus::{Connection, OwnedObjectPath, Variant, proxy, proxy::CacheProperties};

#[proxy(
    interface = "org.freedesktop.systemd1.Manager",
    default_service = "org.freedesktop.systemd1",
    default_path = "/org/freedesktop/systemd1"
)]
pub(super) trait Manager {
    /// systemd sends signals only after this call.
    fn subscribe(&self) -> zbus::Result<()>;
    fn start_unit(&self, name: &str, mode: &str) -> zbus::Result<OwnedObjectPath>;
    fn restart_unit(&self, name: &str, mode: &str) -> zbus::Result<OwnedObjectPath>;
    fn stop_unit(&self, name: &str, mode: &str) -> zbus::Result<OwnedObjectPath>;
    /// Returns when systemd has read all units again.
    fn reload(&self) -> zbus::Result<()>;
    #[zbus(name = "GetUnitByPID")]
    fn get_unit_by_pid(&self, pid: u32) -> zbus::Result<OwnedObjectPath>;
    /// With `runtime` the properties last only until the next boot.
    fn set_unit_properties(&self, name: &str, runtime: bool, properties: &[(&str, Variant<'_>)]) -> zbus::Result<()>;
    fn get_unit_file_state(&self, name: &str) -> zbus::Result<String>;
    fn enable_unit_files(
        &self,
        files: &[&str],
        runtime: bool,
        force: bool,
    ) -> zbus::Result<(bool, Vec<(String, String, String)>)>;
    fn disable_unit_files(&self, files: &[&str], runtime: bool) -> zbus::Result<Vec<(String, String, String)>>;
    fn reset_failed_unit(&self, name: &str) -> zbus::Result<()>;
    /// Returns `stopping` while the host shuts down.
    #[zbus(property(emits_changed_signal = "false"))]
    fn system_state(&self) -> zbus::Result<String>;
    #[zbus(property(emits_changed_signal = "false"))]
    fn version(&self) -> zbus::Result<String>;
}

#[proxy(interface = "org.freedesktop.systemd1.Unit", default_service = "org.freedesktop.systemd1")]
pub(super) trait Unit {
    #[zbus(property)]
    fn load_state(&self) -> zbus::Result<String>;
    #[zbus(property)]
    fn active_state(&self) -> zbus::Result<String>;
    #[zbus(property)]
    fn sub_state(&self) -> zbus::Result<String>;
    #[zbus(property)]
    fn bound_by(&self) -> zbus::Result<Vec<String>>;
    #[zbus(property)]
    fn job(&self) -> zbus::Result<(u32, OwnedObjectPath)>;
}

#[proxy(interface = "org.freedesktop.systemd1.Service", default_service = "org.freedesktop.systemd1")]
pub(super) trait Service {
    #[zbus(property, name = "MainPID")]
    fn main_pid(&self) -> zbus::Result<u32>;
    #[zbus(property)]
    fn result(&self) -> zbus::Result<String>;
    #[zbus(property, name = "ExecMainPID")]
    fn exec_main_pid(&self) -> zbus::Result<u32>;
    #[zbus(property)]
    fn exec_main_code(&self) -> zbus::Result<i32>;
    #[zbus(property)]
    fn exec_main_status(&self) -> zbus::Result<i32>;
    #[zbus(property)]
    fn exec_start_pre(&self) -> zbus::Result<Vec<ExecCommand>>;
    #[zbus(property)]
    fn memory_high(&self) -> zbus::Result<u64>;
    #[zbus(property)]
    fn memory_max(&self) -> zbus::Result<u64>;
    #[zbus(property)]
    fn memory_limit(&self) -> zbus::Result<u64>;
}

/// A program, its arguments, whether it may fail, four times, and the pid, code and status of its last run.
pub(super) type ExecCommand = (String, Vec<String>, bool, u64, u64, u64, u64, u32, i32, i32);

/// From this exit status on, systemd could not set the process up (systemd.exec(5)).
const SETUP_FAILURES: i32 = 200;

/// Returns the pid and status of a command that made the start fail. A permit that was withdrawn is no failure.
fn failure((_, words, may_fail, .., pid, code, status): &ExecCommand) -> Option<(u32, i32)> {
    let least = if words.iter().any(|word| word == "await-permit") { SETUP_FAILURES } else { 1 };
    (!may_fail && *code == CLD_EXITED && *status >= least).then_some((*pid, *status))
}

/// The state of a unit as systemd reports it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Snapshot {
    /// The unit's name.
    pub unit: String,
    /// The unit's ActiveState.
    pub active: String,
    /// The unit's SubState.
    pub sub: String,
    /// Whether a job for the unit is waiting or running.
    pub has_job: bool,
    /// The running main process, or 0 if there is none.
    pub main_pid: u32,
    /// The result of the previous run.
    pub result: String,
    /// The last main process, running or not, or the command that failed before it. [`Snapshot::exit`] refers to it.
    pub exec_pid: u32,
    code: i32,
    status: i32,
}

/// `siginfo_t.si_code` of a process that exited, was killed, or was killed and dumped core.
const CLD_EXITED: i32 = 1;
const CLD_KILLED: i32 = 2;
const CLD_DUMPED: i32 = 3;

impl Snapshot {
    /// Reads the unit's state. The properties arrive one by one, so it reads again if the unit restarted meanwhile.
    pub async fn take(connection: &Connection, unit: &str) -> zbus::Result<Self> {
        let path = path(unit);
        let object = UnitProxy::builder(connection).path(path.as_str()).cache_properties(CacheProperties::No);
        let object = object.build().await?;
        let service = ServiceProxy::builder(connection).path(path.as_str()).cache_properties(CacheProperties::No);
        let service = service.build().await?;
        let mut tries = 0;
        loop {
            let before = (service.exec_main_pid().await?, object.active_state().await?);
            let mut snapshot = Self {
                unit: unit.to_owned(),
                active: before.1.clone(),
                sub: object.sub_state().await?,
                has_job: object.job().await?.0 != 0,
                main_pid: service.main_pid().await?,
                result: service.result().await?,
                exec_pid: before.0,
                code: service.exec_main_code().await?,
                status: service.exec_main_status().await?,
            };
            if snapshot.main_pid == 0
                && snapshot.result == "exit-code"
                && let Some((pid, status)) = service.exec_start_pre().await?.iter().find_map(failure)
            {
                (snapshot.exec_pid, snapshot.code, snapshot.status) = (pid, CLD_EXITED, status);
            }
            tries += 1;
            if tries == 5 || before == (service.exec_main_pid().await?, object.active_state().await?) {
                return Ok(snapshot);
            }
        }
    }

    /// Returns how the process with this pid ended, if systemd still knows.
    pub fn exit(&self, pid: u32) -> Exit {
        match (self.exec_pid == pid, self.code) {
            (true, CLD_EXITED) => Exit::Status(self.status),
            (true, CLD_KILLED | CLD_DUMPED) => Exit::Signal(self.status),
            _ => Exit::Unknown,
        }
    }

    /// Whether its process runs and no job would change that.
    pub fn goes_on(&self) -> bool {
        self.active == "active" && self.main_pid != 0 && !self.has_job
    }

    pub fn is_stopping(&self) -> bool {
        self.active == "deactivating"
    }

    /// Whether it stops, or has a job that waits to stop it.
    pub fn is_due_to_stop(&self) -> bool {
        self.is_stopping() || self.active == "active" && self.has_job
    }

    /// Whether a job ended the process with this pid. After any other end, systemd is about to restart it
    /// (`Restart=always`). If a person has changed that setting (`systemctl edit`), a crash still has another result.
    pub fn was_told_to_stop(&self, pid: u32) -> bool {
        let ended = ["inactive", "failed"].contains(&self.active.as_str()) && self.exec_pid == pid && pid != 0;
        ended && ["success", "timeout"].contains(&self.result.as_str())
    }

    /// Whether a stop left the unit failed, because it ended the wait for a permit with a signal. That wait must fail when
    /// it is killed, or the broker would start.
    pub fn has_failed_by_a_stop(&self) -> bool {
        self.active == "failed" && self.result == "signal" && !self.has_job
    }

    /// Whether systemd is about to restart the unit by itself (`auto-restart-queued` from 254 on).
    pub fn waits_for_restart(&self) -> bool {
        self.sub.starts_with("auto-restart")
    }
}

/// Returns a unit's D-Bus path. All bytes except letters and digits are escaped (systemd `bus_label_escape`).
pub(super) fn path(unit: &str) -> String {
    let mut path = String::from("/org/freedesktop/systemd1/unit/");
    for byte in unit.bytes() {
        match byte.is_ascii_alphanumeric() {
            true => path.push(char::from(byte)),
            false => path.push_str(&format!("_{byte:02x}")),
        }
    }
    path
}

/// Returns the D-Bus name of an error that systemd answered with, or `None` if systemd did not answer.
pub(super) fn error_name(error: &zbus::Error) -> Option<&str> {
    match error {
        zbus::Error::MethodError(name, _, _) => Some(name.as_str()),
        zbus::Error::FDO(_) => Some("org.freedesktop.DBus.Error"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_start_fails_by_its_setup_or_an_operators_command_but_not_by_its_permit() {
        let fails = |word: &str, may_fail, status| {
            super::failure(&(String::new(), vec![word.to_owned()], may_fail, 0, 0, 0, 0, 7, 1, status)).is_some()
        };
        assert!(fails("await-permit", false, 226) && fails("/own", false, 1));
        assert!(!fails("await-permit", false, 1) && !fails("/own", true, 1) && !fails("/own", false, 0));
    }

    #[test]
    fn a_unit_has_the_path_that_systemd_gives_it() {
        // The paths are those that `busctl tree org.freedesktop.systemd1` shows.
        assert_eq!(
            super::path("rocketmq-broker_a1.service"),
            "/org/freedesktop/systemd1/unit/rocketmq_2dbroker_5fa1_2eservice"
        );
    }
}
