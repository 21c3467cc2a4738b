//! Takes a hand-written unit out of service, and puts it back. The agent never stops such a unit: its `ExecStop=` is often
//! `mqshutdown`, which ends all brokers of the host, and units that require it would stop too.

use super::{
    SupervisorError,
    bus::{self, Snapshot, UnitProxy},
    session::{Session, failed},
    units,
};
use crate::host::{files, untrusted::if_there};
use rocketmq_agent_domain::{desired::unit::FIRST_LINE, observed::adoption::KEPT_AS};
use std::{fs, path::PathBuf};

/// With these lines nothing follows the end of the unit's process.
const QUIET: &str = "[Service]\nRestart=no\nRemainAfterExit=no\nExecStop=\nExecStopPost=\n";

#[derive(Debug)]
pub struct Service {
    pub main_pid: u32,
    /// `None` for a unit that nobody enables, such as a transient one.
    pub is_enabled: Option<bool>,
    /// The units that stop when it ends.
    pub dependants: Vec<String>,
}

/// # Errors
/// Here and below: systemd fails, or a file cannot be changed.
pub async fn look(unit: &str) -> Result<Service, SupervisorError> {
    let (session, path) = (Session::open().await?, bus::path(unit));
    let state = session.manager.get_unit_file_state(unit).await.unwrap_or_default();
    let is_enabled = ["enabled", "disabled"].contains(&state.as_str()).then(|| state == "enabled");
    let rest = async {
        let dependants = UnitProxy::builder(&session.connection).path(path.as_str()).build().await?.bound_by().await?;
        Ok(Service { main_pid: Snapshot::take(&session.connection, unit).await?.main_pid, is_enabled, dependants })
    };
    rest.await.map_err(failed(unit))
}

fn drop_in(unit: &str) -> PathBuf {
    format!("/run/systemd/system/{unit}.d/zz-rocketmq-agent.conf").into()
}

/// Disables a unit before its process gets the signal.
pub async fn silence(unit: &str) -> anyhow::Result<()> {
    let (session, file) = (Session::open().await?, drop_in(unit));
    file.parent().into_iter().try_for_each(|folder| files::make_directory(folder, 0o755, None))?;
    units::write(&file, QUIET)?;
    session.manager.disable_unit_files(&[unit], false).await?;
    Ok(units::reload(&session.manager).await?)
}

/// Waits for the end of that unit.
pub async fn release(unit: &str) -> anyhow::Result<()> {
    let session = Session::open().await?;
    session.until(unit, false).await?;
    // A JVM ends with 143, which the unit may count as a failure. Otherwise there is nothing to reset.
    let _ = session.manager.reset_failed_unit(unit).await;
    if_there(fs::remove_file(drop_in(unit)))?;
    Ok(units::reload(&session.manager).await?)
}

/// Returns the places of a unit's drop-ins and file, each with the place where it is kept.
fn places(unit: &str) -> [[PathBuf; 2]; 2] {
    [".d", ""].map(|end| [units::path(&format!("{unit}{end}")), units::path(&format!("{unit}{end}{KEPT_AS}"))])
}

/// Renames a hand-written unit that has the name of the agent's.
pub fn make_room(unit: &str) -> anyhow::Result<()> {
    if units::read(&units::path(unit))?.is_some_and(|text| !text.starts_with(FIRST_LINE)) {
        places(unit).iter().try_for_each(|[place, kept]| if_there(fs::rename(place, kept)).map(drop))?;
    }
    Ok(())
}

/// Undoes [`make_room`].
pub fn put_back(unit: &str) -> anyhow::Result<()> {
    Ok(places(unit).iter().try_for_each(|[place, kept]| if_there(fs::rename(kept, place)).map(drop))?)
}

pub async fn start(unit: &str, enables: bool) -> anyhow::Result<()> {
    if_there(fs::remove_file(drop_in(unit)))?;
    Ok(Session::open().await?.start(unit, enables).await?)
}
