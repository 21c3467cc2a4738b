//! Keeps the unit that drains this host at its shutdown. It lies in /run, so no boot and no removal finds it.

use super::{
    ANSWER, Systemd,
    bus::ManagerProxy,
    manager,
    units::{read, reload},
};
use crate::{host::files, supervise::SupervisorError};
use rocketmq_agent_domain::{desired::unit::drain, vocabulary::InstanceName};
use std::path::Path;
use zbus::connection::Builder;

const RUNTIME_UNITS: &str = "/run/systemd/system";

impl Systemd {
    /// Writes and starts the unit for these instances. `socket` is the agent's control socket.
    ///
    /// # Errors
    /// The unit cannot be written, or systemd does not start it.
    pub async fn arm_drain(&self, instances: &[InstanceName], socket: &Path) -> Result<(), SupervisorError> {
        let Some(agent) = &self.shared.agent else { return Ok(()) };
        let (name, manager) = (drain::name(&self.shared.names), manager(&self.shared.connection().await?).await?);
        let text = drain::render(&self.shared.names, instances, agent, socket).map_err(SupervisorError::unit)?;
        let path = Path::new(RUNTIME_UNITS).join(&name);
        if read(&path)?.as_ref() != Some(&text) {
            let failed = |source| SupervisorError::UnitFile { source };
            files::write_file(&path, text.as_bytes(), 0o644, None).map_err(failed)?;
            reload(&manager).await?;
        }
        // Its order is for the stop. A start in that order would wait until every instance is ready.
        let started = manager.start_unit(&name, "ignore-dependencies").await;
        started.map(drop).map_err(|source| SupervisorError::bus(text!("start {name}", "启动 {name}"), source))
    }
}

/// Returns whether this host shuts down.
///
/// # Errors
/// systemd does not answer.
pub async fn is_stopping() -> Result<bool, SupervisorError> {
    let state = async {
        let connection = Builder::system().method_timeout(ANSWER).build().await?;
        ManagerProxy::new(&connection).await?.system_state().await
    };
    let failed = |source| SupervisorError::bus(text!("reach systemd", "连接 systemd"), source);
    Ok(state.await.map_err(failed)? == "stopping")
}
