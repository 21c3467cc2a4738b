//! Derives the state of an instance from systemd's report and the record. It reads /proc to identify processes and
//! their configuration.

use super::bus::Snapshot;
use crate::{
    host::procfs,
    supervise::{SupervisorError, embedded::UNKNOWN_FINGERPRINT, now, process::Identity, record::Record},
};
use rocketmq_agent_domain::{desired::unit::FINGERPRINT, observed::process::ProcessState};

/// Returns the main process of a unit. `None` if there is none, or if it has ended since systemd was asked.
pub(super) fn process(snapshot: &Snapshot) -> Result<Option<Identity>, SupervisorError> {
    let pid = snapshot.main_pid;
    let look = |source| SupervisorError::Look { what: format!("pid {pid}"), source };
    if pid == 0 { Ok(None) } else { Identity::read(pid).map_err(look) }
}

/// Returns the recorded process if it runs outside the unit. An agent that used the embedded supervisor started it.
pub(super) fn outside(record: &Record, snapshot: &Snapshot) -> Result<Option<Identity>, SupervisorError> {
    let Some(recorded) = record.run.as_ref().and_then(|run| run.process.clone()) else { return Ok(None) };
    if recorded.pid == snapshot.main_pid {
        return Ok(None);
    }
    let look = |source| SupervisorError::Look { what: format!("pid {}", recorded.pid), source };
    Ok(Identity::read(recorded.pid).map_err(look)?.filter(|found| *found == recorded))
}

/// Returns the fingerprint of the launch that a process was started with, from its environment. `None` if it was
/// started by other means, or if it has not exec'd java yet.
pub(super) fn fingerprint(pid: u32) -> Option<String> {
    procfs::environment(pid).into_iter().find(|(name, _)| name == FINGERPRINT).map(|(_, value)| value)
}

/// Returns the state as the rest of the agent sees it.
pub(super) fn state(record: Option<&Record>, snapshot: &Snapshot) -> Result<ProcessState, SupervisorError> {
    let run = record.and_then(|record| record.run.as_ref());
    if let Some((record, run)) = record.zip(run)
        && let Some(Identity { pid, .. }) = outside(record, snapshot)?
    {
        let (started_at, fingerprint) = (run.started_at, record.launch.fingerprint.clone());
        return Ok(match run.stopping {
            true => ProcessState::Stopping { pid },
            false => ProcessState::Running { pid, started_at, fingerprint },
        });
    }
    let pid = snapshot.main_pid;
    let told_to_stop = run.is_some_and(|run| run.stopping);
    if snapshot.is_stopping() || (pid != 0 && told_to_stop) {
        let recorded = run.and_then(|run| run.process.as_ref()).map_or(0, |process| process.pid);
        return Ok(ProcessState::Stopping { pid: if pid == 0 { recorded } else { pid } });
    }
    if let Some(process) = process(snapshot)? {
        let look = |source| SupervisorError::Look { what: format!("pid {pid}"), source };
        let started_at = process.started_at().map_err(look)?;
        let recorded = || match snapshot.active.as_str() {
            // The process has not exec'd java yet. It was started from the current unit.
            "activating" => record.map(|record| record.launch.fingerprint.clone()),
            _ => None,
        };
        let fingerprint = fingerprint(pid).or_else(recorded).unwrap_or_else(|| UNKNOWN_FINGERPRINT.to_owned());
        return Ok(ProcessState::Running { pid, started_at, fingerprint });
    }
    let backoff = record.map(|record| record.backoff.clone()).unwrap_or_default();
    if pid != 0 {
        // The process has ended, but systemd has not noticed yet.
        return Ok(ProcessState::Stopping { pid });
    }
    if let Some((record, cause)) =
        record.and_then(|record| Some((record, record.stopped_by_hand(Some(&snapshot.unit))?)))
    {
        return Ok(ProcessState::held(record.last_exit, cause));
    }
    Ok(ProcessState::Stopped {
        last_exit: record.and_then(|record| record.last_exit),
        cause: record.and_then(|record| record.cause.clone()),
        failures: backoff.failures(),
        // Its start is in progress and waits for its permit.
        backing_off: backoff.hold(now()).is_some() || snapshot.sub == "start-pre",
        quarantined: backoff.quarantined(),
        next_start_at: backoff.next_start_at(now()),
    })
}
