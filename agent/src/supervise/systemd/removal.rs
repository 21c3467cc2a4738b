//! Removes the units and stops the agent's own unit when a host leaves service. Units that the agent did not create are
//! never touched.

use super::{
    SupervisorError, Systemd, UNITS,
    bus::{ManagerProxy, Snapshot},
    is_booted, manager, units,
};
use crate::host::untrusted::paths;
use rocketmq_agent_domain::{
    desired::unit::{self, FIRST_LINE},
    vocabulary::{InstanceName, LocalNames},
};
use std::{
    fs, io,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::time::sleep;
use zbus::Connection;

const LOOK_EVERY: Duration = Duration::from_millis(200);

/// The unit files that this agent created, and drop-ins that others added to them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UnitFiles {
    /// The instances that have a unit file.
    pub instances: Vec<InstanceName>,
    /// The unit files that the agent created.
    pub own: Vec<PathBuf>,
    /// Drop-in folders, usually created by `systemctl edit`.
    pub foreign: Vec<PathBuf>,
}

/// Finds the unit files with these names.
///
/// # Errors
/// The folder cannot be listed.
pub fn unit_files(names: &LocalNames) -> Result<UnitFiles, SupervisorError> {
    unit_files_in(Path::new(UNITS), names)
}

fn unit_files_in(folder: &Path, own: &LocalNames) -> Result<UnitFiles, SupervisorError> {
    let look = |source| SupervisorError::Look { what: folder.display().to_string(), source };
    let mut found = UnitFiles { instances: units::instances(folder, own).map_err(look)?, ..UnitFiles::default() };
    found.instances.sort();
    let names = found.instances.iter().filter_map(|instance| unit::name(own, instance).ok());
    for name in names.chain([own.slice()]) {
        let file = folder.join(&name);
        if paths::read_to_string(&file).is_ok_and(|text| text.starts_with(FIRST_LINE)) {
            found.own.push(file);
        }
        let drop_ins = folder.join(format!("{name}.d"));
        found.foreign.extend(drop_ins.exists().then_some(drop_ins));
    }
    Ok(found)
}

/// Whether this unit of an agent is running.
///
/// # Errors
/// systemd does not answer.
pub async fn agent_runs(agent: &str) -> Result<bool, SupervisorError> {
    if !is_booted() {
        return Ok(false);
    }
    let asked = |source| SupervisorError::bus(text!("ask systemd about {agent}", "向 systemd 查询 {agent}"), source);
    let connection = Connection::system().await.map_err(asked)?;
    let state = Snapshot::take(&connection, agent).await.map_err(asked)?.active;
    Ok(!matches!(state.as_str(), "inactive" | "failed"))
}

/// Stops the agent's unit, waits until it has stopped, and disables it, so that it does not return at the next boot.
///
/// # Errors
/// systemd refuses or does not answer.
pub async fn stop_agent(agent: &str) -> Result<(), SupervisorError> {
    let asked = |source| SupervisorError::bus(text!("stop {agent}", "停止 {agent}"), source);
    let connection = Connection::system().await.map_err(asked)?;
    let manager = manager(&connection).await?;
    manager.stop_unit(agent, "replace").await.map_err(asked)?;
    // With on_exit = "stop" the agent first stops the JVMs, which may take long.
    while !matches!(Snapshot::take(&connection, agent).await.map_err(asked)?.active.as_str(), "inactive" | "failed") {
        sleep(LOOK_EVERY).await;
    }
    disable(&manager, &[agent]).await
}

/// Disables the agent's unit and orders its stop. The caller is its process, and need not wait.
///
/// # Errors
/// systemd refuses or does not answer.
pub async fn end_agent(agent: &str) -> Result<(), SupervisorError> {
    let asked = |source| SupervisorError::bus(text!("stop {agent}", "停止 {agent}"), source);
    let manager = manager(&Connection::system().await.map_err(asked)?).await?;
    disable(&manager, &[agent]).await?;
    manager.stop_unit(agent, "replace").await.map(drop).map_err(asked)
}

async fn disable(manager: &ManagerProxy<'static>, names: &[&str]) -> Result<(), SupervisorError> {
    let failed = |source| SupervisorError::bus(text!("disable {}", "禁用 {}", names.join(", ")), source);
    manager.disable_unit_files(names, false).await.map_err(failed)?;
    manager
        .reload()
        .await
        .map_err(|source| SupervisorError::bus(text!("reload systemd", "让 systemd 重新读取单元"), source))
}

impl Systemd {
    /// Disables and deletes the units of these instances and the slice, if this agent created them. Returns the deleted
    /// files.
    ///
    /// # Errors
    /// systemd refuses or does not answer, or a file cannot be deleted.
    pub async fn remove_units(&self, files: &UnitFiles) -> Result<Vec<PathBuf>, SupervisorError> {
        if files.own.is_empty() {
            return Ok(Vec::new());
        }
        let connection = self.shared.connection().await?;
        let manager = manager(&connection).await?;
        let names: Vec<String> =
            files.own.iter().filter_map(|file| Some(file.file_name()?.to_str()?.to_owned())).collect();
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        disable(&manager, &names).await?;
        for file in &files.own {
            match fs::remove_file(file) {
                Ok(()) => {}
                // Disabling a linked unit deletes its file.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(source) => {
                    return Err(SupervisorError::Look { what: format!("{} to remove it", file.display()), source });
                }
            }
        }
        manager
            .reload()
            .await
            .map_err(|source| SupervisorError::bus(text!("reload systemd", "让 systemd 重新读取单元"), source))?;
        for name in names {
            // systemd now remembers only the failed units. For the others this call fails, which does not matter.
            let _ = manager.reset_failed_unit(name).await;
        }
        Ok(files.own.clone())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::vocabulary::LocalName;

    #[test]
    fn only_units_with_the_agents_first_line_are_its_own_and_drop_ins_are_foreign() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
        write("rocketmq-broker-a.service", &format!("{FIRST_LINE}\n[Unit]\n"));
        write("rocketmq-exporter.service", "[Unit]\n");
        write("rocketmq.slice", &format!("{FIRST_LINE}\n[Slice]\n"));
        fs::create_dir(folder.path().join("rocketmq-broker-a.service.d")).unwrap();
        write("rocketmq_orders-broker-a.service", &format!("{FIRST_LINE}\n[Unit]\n"));
        write("rocketmq_orders.slice", &format!("{FIRST_LINE}\n[Slice]\n"));
        let found = unit_files_in(folder.path(), &LocalNames::default()).unwrap();
        let names = |paths: &[PathBuf]| -> Vec<String> {
            paths.iter().map(|path| path.file_name().unwrap().to_string_lossy().into_owned()).collect()
        };
        assert_eq!(names(&found.own), ["rocketmq-broker-a.service", "rocketmq.slice"]);
        assert_eq!(names(&found.foreign), ["rocketmq-broker-a.service.d"]);
        let orders = unit_files_in(folder.path(), &"orders".parse::<LocalName>().unwrap().into()).unwrap();
        assert_eq!(names(&orders.own), ["rocketmq_orders-broker-a.service", "rocketmq_orders.slice"]);
    }
}
