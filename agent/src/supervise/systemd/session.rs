//! A short connection to systemd, for units that the supervisor does not follow.

use super::{
    ANSWER, SupervisorError,
    bus::{self, ManagerProxy, Snapshot, UnitProxy},
    units,
};
use crate::host::files::{self, Doing};
use rocketmq_agent_domain::{
    desired::unit::{self, FIRST_LINE},
    vocabulary::{InstanceName, LocalNames},
};
use std::time::{Duration, Instant};
use zbus::{Connection, connection::Builder, proxy::CacheProperties};

const PAUSE: Duration = Duration::from_millis(100);

pub(super) struct Session {
    pub connection: Connection,
    pub manager: ManagerProxy<'static>,
}

pub(super) fn failed(unit: &str) -> impl Fn(zbus::Error) -> SupervisorError {
    move |source| SupervisorError::bus(text!("manage {unit}", "管理 {unit}"), source)
}

pub(super) async fn manager(connection: &Connection) -> Result<ManagerProxy<'static>, SupervisorError> {
    let proxy = ManagerProxy::new(connection).await;
    proxy.map_err(|source| SupervisorError::bus(text!("reach systemd", "连接 systemd"), source))
}

/// Waits while systemd stops an instance, or is about to.
///
/// # Errors
/// systemd does not answer.
pub async fn await_stop(names: &LocalNames, instance: &InstanceName) -> Result<(), SupervisorError> {
    let (unit, session) = (unit::name(names, instance).map_err(SupervisorError::unit)?, Session::open().await?);
    while Snapshot::take(&session.connection, &unit).await.map_err(failed(&unit))?.is_due_to_stop() {
        tokio::time::sleep(PAUSE).await;
    }
    Ok(())
}

impl Session {
    pub async fn open() -> Result<Self, SupervisorError> {
        let connection = Builder::system().method_timeout(ANSWER).build().await.map_err(failed("systemd"))?;
        Ok(Self { manager: manager(&connection).await?, connection })
    }

    pub async fn start(&self, unit: &str, enables: bool) -> Result<(), SupervisorError> {
        if enables {
            self.manager.enable_unit_files(&[unit], false, true).await.map_err(failed(unit))?;
        }
        units::reload(&self.manager).await?;
        self.manager.start_unit(unit, "replace").await.map(drop).map_err(failed(unit))
    }

    /// Waits until a unit is active, or until it has ended. Without a job it may still change: a script outlives its JVM.
    pub async fn until(&self, unit: &str, is_active: bool) -> Result<(), SupervisorError> {
        let (began, path) = (Instant::now(), bus::path(unit));
        let wait = async {
            let proxy = UnitProxy::builder(&self.connection).path(path.as_str()).cache_properties(CacheProperties::No);
            let proxy = proxy.build().await?;
            loop {
                match (proxy.job().await?.0, proxy.active_state().await?.as_str(), is_active) {
                    (0, "active", true) | (0, "inactive" | "failed", false) => return Ok(()),
                    (job, state, _) if (job, state) == (0, "failed") || began.elapsed() > ANSWER => {
                        return Err(zbus::Error::Failure(format!("ActiveState={state}")));
                    }
                    _ => tokio::time::sleep(PAUSE).await,
                }
            }
        };
        wait.await.map_err(failed(unit))
    }

    /// Stops, disables and deletes a unit, if the agent has written it.
    pub async fn remove(&self, unit: &str) -> Result<(), SupervisorError> {
        let path = units::path(unit);
        if !units::read(&path)?.is_some_and(|text| text.starts_with(FIRST_LINE)) {
            return Ok(());
        }
        self.manager.stop_unit(unit, "replace").await.map_err(failed(unit))?;
        self.until(unit, false).await?;
        self.manager.disable_unit_files(&[unit], false).await.map_err(failed(unit))?;
        let removed = std::fs::remove_file(&path).map_err(files::failed(Doing::Remove, &path));
        removed.map_err(|source| SupervisorError::UnitFile { source })?;
        units::reload(&self.manager).await
    }
}
