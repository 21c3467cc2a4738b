//! Keeps the units that mount stores into their instances' folders.

use super::{SupervisorError, session::Session, units};
use rocketmq_agent_domain::desired::{launch::Launch, unit::mount};
use std::path::Path;

/// Mounts a folder, now and at every boot. systemd makes the mount point, which only root can write to.
///
/// # Errors
/// Here and below: the unit cannot be written, or systemd fails.
pub async fn bind(point: &Path, source: &Path) -> Result<(), SupervisorError> {
    let (session, unit) = (Session::open().await?, mount::name(point));
    units::write(&units::path(&unit), &mount::render(point, source).map_err(SupervisorError::unit)?)?;
    session.start(&unit, true).await?;
    session.until(&unit, true).await
}

/// Ends the mounts of an instance. Their sources stay as they are.
pub async fn unbind(launch: &Launch) -> Result<(), SupervisorError> {
    for unit in launch.binds.keys().map(|it| mount::name(it)).filter(|it| units::path(it).exists()) {
        Session::open().await?.remove(&unit).await?;
    }
    Ok(())
}
