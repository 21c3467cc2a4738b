//! Ends a process that hangs: SIGTERM, a short grace period, SIGKILL.
//!
//! A stopped or deadlocked JVM leaves its store as after a crash: the written data is in the page cache, and the next
//! start checks the store. The signals never reach a later process with the same pid.

use super::{
    handle::Handle,
    process::{self, Identity},
};
use rocketmq_agent_domain::{
    health::{finding::LEASE_ENDED, hang::Activity},
    vocabulary::{Cause, InstanceName},
};
use rustix::{io::Errno, process::Signal};
use std::{
    io,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// Time for a JVM that recovers to close its store itself.
const GRACE: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(200);

/// Ends the process. Returns when it has ended or SIGKILL was sent.
pub(super) async fn end(name: InstanceName, process: Identity, cause: Cause) {
    let pid = process.pid;
    // A JVM that is cut off serves on while its shutdown waits for the NameServers.
    let grace = if LEASE_ENDED.is(&cause) { Duration::ZERO } else { GRACE };
    match quickly(&process, grace).await {
        Ok(signal) => tracing::warn!(instance = %name, pid, "{name}: ended pid {pid} with {signal}"),
        Err(error) => tracing::error!(instance = %name, pid, %error, "{name}: cannot end pid {pid}"),
    }
}

/// Returns the signal that ended the process.
async fn quickly(process: &Identity, grace: Duration) -> io::Result<&'static str> {
    let handle = Handle::open(process.clone());
    if !handle.signal(Signal::TERM)? {
        return Err(Errno::SRCH.into());
    }
    // A stopped process handles SIGTERM only when it is continued, so skip the grace period.
    if process::activity(process.pid)? != Activity::Stopped {
        let deadline = Instant::now() + grace;
        while Instant::now() < deadline {
            sleep(POLL).await;
            if !handle.lives()? {
                return Ok("SIGTERM");
            }
        }
    }
    handle.signal(Signal::KILL)?;
    Ok("SIGKILL")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rustix::process::{Pid, kill_process};
    use std::process::{Child, Command};

    fn sleeper() -> (Child, Identity) {
        let child = Command::new("sleep").arg("600").spawn().unwrap();
        let identity = Identity::read(child.id()).unwrap().unwrap();
        (child, identity)
    }

    #[tokio::test]
    async fn a_process_that_takes_a_sigterm_gets_no_more() {
        let (mut child, process) = sleeper();
        assert_eq!(quickly(&process, GRACE).await.unwrap(), "SIGTERM");
        child.wait().unwrap();
    }

    #[tokio::test]
    async fn a_stopped_process_is_ended_at_once() {
        let (mut child, process) = sleeper();
        kill_process(Pid::from_child(&child), Signal::STOP).unwrap();
        let deadline = Instant::now() + Duration::from_secs(60);
        while process::activity(process.pid).unwrap() != Activity::Stopped {
            assert!(Instant::now() < deadline, "it does not stop");
            std::thread::yield_now();
        }
        assert_eq!(quickly(&process, GRACE).await.unwrap(), "SIGKILL");
        child.wait().unwrap();
    }

    #[tokio::test]
    async fn a_later_process_with_its_pid_is_not_touched() {
        let (mut child, process) = sleeper();
        let earlier = Identity { start_ticks: process.start_ticks - 1, ..process };
        assert!(quickly(&earlier, GRACE).await.is_err());
        assert!(child.try_wait().unwrap().is_none());
        child.kill().unwrap();
        child.wait().unwrap();
    }
}
