//! The agent's own unit. Starts it when a host becomes a member, and limits its memory. A compromised broker may write
//! tables of any size, and the host's memory must stay available for the brokers. The limits are set at run time, and only
//! if no JVM runs in the agent's control group.

use super::{
    ANSWER, SupervisorError,
    bus::{self, ManagerProxy, ServiceProxy, Snapshot, UnitProxy},
    journal, manager, release,
};
use crate::host::clock;
use rocketmq_agent_domain::{desired::unit::SystemdRelease, language::Text};
use std::time::Duration;
use tokio::time::sleep;
use tracing::{debug, warn};
use zbus::{Connection, Variant, connection::Builder, proxy::CacheProperties};

/// Above this many bytes the kernel slows the agent down. It is ten times the observed use on a busy host.
const HIGH: u64 = 512 << 20;
/// At this many bytes the kernel kills the agent, and systemd restarts it.
const MAX: u64 = 1 << 30;
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// How systemd represents `infinity`.
const NONE: u64 = u64::MAX;

/// Limits the memory of this agent's unit, or removes these limits if JVMs are its children (`has_jvms`). Limits set by
/// the operator stay. If systemd does not answer, the agent runs without limits. `unit` is that of the packages: an agent
/// in another unit or in a session gets its limits from there.
pub async fn limit_memory(unit: &str, has_jvms: bool) {
    if let Err(error) = set(unit, has_jvms).await {
        warn!("the agent's memory is not limited: {:#}", anyhow::Error::from(error));
    }
}

/// Returns whether systemd says that it has no file for a unit.
pub async fn lacks_unit(unit: &str) -> bool {
    let state = async {
        let (connection, path) = (Builder::system().method_timeout(ANSWER).build().await?, bus::path(unit));
        let unit = UnitProxy::builder(&connection).path(path.as_str()).cache_properties(CacheProperties::No);
        unit.build().await?.load_state().await
    };
    state.await.is_ok_and(|state| state == "not-found")
}

/// Enables the agent's unit and waits until it is up. `anew` restarts one that runs, as it has other files now.
///
/// # Errors
/// systemd does not start it; with the agent's last words.
pub async fn start_agent(unit: &str, anew: bool) -> Result<(), SupervisorError> {
    let failed = |source| SupervisorError::bus(text!("start {unit}", "启动 {unit}"), source);
    let connection = Builder::system().method_timeout(ANSWER).build().await.map_err(failed)?;
    let manager = manager(&connection).await?;
    let began = clock::now();
    let ended = async {
        manager.enable_unit_files(&[unit], false, false).await?;
        manager.reload().await?;
        match anew {
            true => manager.restart_unit(unit, "replace").await?,
            false => manager.start_unit(unit, "replace").await?,
        };
        loop {
            let found = Snapshot::take(&connection, unit).await?;
            if !found.has_job {
                return Ok(found);
            }
            sleep(LOOK_EVERY).await;
        }
    };
    // systemd itself gives up after five minutes (TimeoutStartSec).
    let found = ended.await.map_err(failed)?;
    if found.active == "active" {
        return Ok(());
    }
    let said = journal::said_by(unit, began).pop();
    let why = said.map(Text::from).unwrap_or_else(|| {
        text!("it is {}; `journalctl -u {unit}` says why", "它是 {}；`journalctl -u {unit}` 说明原因", found.active)
    });
    Err(failed(zbus::Error::Failure(why.into())))
}

async fn set(unit: &str, has_jvms: bool) -> Result<(), SupervisorError> {
    let failed = |source| SupervisorError::bus(text!("limit the agent's memory", "限制 agent 的内存"), source);
    let connection = Builder::system().method_timeout(ANSWER).build().await.map_err(failed)?;
    let manager = manager(&connection).await?;
    let release = release::ask(&manager).await?;
    change(&connection, &manager, release, unit, has_jvms).await.map_err(failed)
}

async fn change(
    connection: &Connection,
    manager: &ManagerProxy<'_>,
    release: SystemdRelease,
    unit: &str,
    has_jvms: bool,
) -> zbus::Result<()> {
    let path = bus::path(unit);
    if manager.get_unit_by_pid(std::process::id()).await?.as_str() != path {
        return Ok(());
    }
    let service = ServiceProxy::builder(connection).path(path.as_str()).cache_properties(CacheProperties::No);
    let service = service.build().await?;
    if !release.knows("MemoryMax=") {
        // There is one limit only.
        let limit = service.memory_limit().await?;
        let found = (if limit == MAX { HIGH } else { NONE }, limit);
        let Some((_, max)) = wanted(found, has_jvms) else { return Ok(()) };
        return manager.set_unit_properties(unit, true, &[("MemoryLimit", Variant::from(max))]).await;
    }
    let found = (service.memory_high().await?, service.memory_max().await?);
    let Some((high, max)) = wanted(found, has_jvms) else { return Ok(()) };
    let properties = [("MemoryHigh", Variant::from(high)), ("MemoryMax", Variant::from(max))];
    manager.set_unit_properties(unit, true, &properties).await?;
    debug!(high, max, "the limits of the agent's memory were set");
    Ok(())
}

/// Returns the `MemoryHigh` and `MemoryMax` to set, or None if the operator has set other values.
fn wanted(found: (u64, u64), has_jvms: bool) -> Option<(u64, u64)> {
    match (found, has_jvms) {
        ((NONE, NONE), false) => Some((HIGH, MAX)),
        ((HIGH, MAX), true) => Some((NONE, NONE)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_are_the_agents_only_where_nobody_set_others() {
        assert_eq!(wanted((NONE, NONE), false), Some((HIGH, MAX)));
        assert_eq!(wanted((HIGH, MAX), false), None);
        assert_eq!(wanted((HIGH, MAX), true), Some((NONE, NONE)));
        for has_jvms in [true, false] {
            assert_eq!(wanted((NONE, 2 << 30), has_jvms), None, "the operator's");
            assert_eq!(wanted((300 << 20, NONE), has_jvms), None, "the operator's");
        }
        assert_eq!(wanted((NONE, NONE), true), None);
    }
}
