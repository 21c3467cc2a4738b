//! Stops the agent first, because it would start again what is stopped. Then stops the instances through their
//! supervisor.

use super::Known;
use crate::{
    config::settings::{Settings, SupervisorKind},
    host::accounts::Account,
    host::untrusted::paths,
    supervise::{
        Embedded, Supervisor, SupervisorError, Systemd, Timing, occupant_of,
        systemd::{self, removal},
    },
};
use rocketmq_agent_domain::{
    desired::launch::Launch, observed::process::ProcessState, operations::removal::waves, vocabulary::InstanceName,
};
use std::{path::PathBuf, time::Duration};
use tokio::time::sleep;

const LOOK_EVERY: Duration = Duration::from_millis(200);

/// Whether an agent works on this host now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AgentState {
    Away,
    /// The agent's own unit, which systemd can be asked to stop.
    Unit,
    /// An agent that somebody started in another way.
    ByHand {
        /// The lock that it holds.
        lock: PathBuf,
    },
}

/// Returns whether an agent works on this host, and how it was started.
///
/// # Errors
/// systemd does not answer.
pub async fn agent_state(settings: &Settings) -> Result<AgentState, SupervisorError> {
    if removal::agent_runs(&settings.names.agent_unit()).await? {
        return Ok(AgentState::Unit);
    }
    let lock = settings.state_dir.join("run/agent.lock");
    let Ok(file) = paths::open(&lock) else { return Ok(AgentState::Away) };
    match file.try_lock_shared() {
        Err(std::fs::TryLockError::WouldBlock) => Ok(AgentState::ByHand { lock }),
        _ => Ok(AgentState::Away),
    }
}

/// Stops and disables the agent's unit.
///
/// # Errors
/// systemd refuses.
pub async fn stop_agent(settings: &Settings) -> Result<(), SupervisorError> {
    removal::stop_agent(&settings.names.agent_unit()).await
}

/// Disables the agent's unit and lets systemd end it, which is this process.
///
/// # Errors
/// systemd refuses.
pub async fn end_agent(settings: &Settings) -> Result<(), SupervisorError> {
    removal::end_agent(&settings.names.agent_unit()).await
}

/// Stops these instances cleanly, slaves first and the NameServer last, however long it takes. Then removes their
/// units. Returns the unit files that were deleted.
///
/// # Errors
/// An instance cannot be stopped. The ones after it were not stopped either.
pub async fn stop_instances(
    settings: &Settings,
    account: Option<Account>,
    known: &[Known],
    units: &removal::UnitFiles,
    told: impl Fn(&InstanceName),
) -> Result<Vec<PathBuf>, SupervisorError> {
    let order = waves(known.iter().map(|it| (&it.launch.instance, it.launch.role)));
    let by_units = !units.instances.is_empty() && systemd::is_booted();
    if settings.supervisor == SupervisorKind::Systemd || by_units {
        let backend = Systemd::open(&settings.names, &settings.state_dir, account)?;
        stop_in_waves(&backend, known, &order, &told).await?;
        for it in known {
            systemd::mounts::unbind(&it.launch).await?;
        }
        return backend.remove_units(units).await;
    }
    let backend = Embedded::open(&settings.state_dir, account, Timing::default())?;
    stop_in_waves(&backend, known, &order, &told).await?;
    Ok(Vec::new())
}

async fn stop_in_waves(
    backend: &impl Supervisor,
    known: &[Known],
    order: &[Vec<InstanceName>],
    told: &impl Fn(&InstanceName),
) -> Result<(), SupervisorError> {
    let launch_of = |name: &InstanceName| known.iter().map(|it| &it.launch).find(|launch| launch.instance == *name);
    for wave in order {
        for name in wave {
            if launch_of(name).map(runs).transpose()?.unwrap_or_default() {
                told(name);
            }
            // Stop it even if nothing runs: systemd may be about to start the unit again.
            backend.stop(name).await?;
        }
        for name in wave {
            while !matches!(backend.observe(name).await?, ProcessState::Stopped { .. }) {
                sleep(LOOK_EVERY).await;
            }
        }
    }
    Ok(())
}

fn runs(launch: &Launch) -> Result<bool, SupervisorError> {
    Ok(occupant_of(launch)?.is_some())
}
