//! The lock of a dist folder: only one agent at a time changes its content.
//!
//! The kernel releases the lock when the process ends, so a crash leaves nothing to clean up.

use super::{
    Progress, Report,
    error::{DistributionError, write_error},
};
use crate::host::untrusted::paths;
use rustix::fs::OFlags;
use std::fs::{self, File, Permissions, TryLockError};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

/// Pause between two attempts to take the lock.
const PAUSE: Duration = Duration::from_millis(200);

/// Creates the folder if it is missing and waits for its lock. The lock is held until the returned file is dropped.
///
/// It polls instead of blocking, so that dropping the future ends the wait.
pub(super) async fn take(into: &Path, report: &Report) -> Result<File, DistributionError> {
    let path = into.join(".lock");
    let failed = |source| DistributionError::Lock { path: path.clone(), source };
    make(into).map_err(|e| write_error(into, e))?;
    let file = paths::open_with(&path, OFlags::WRONLY | OFlags::CREATE | OFlags::NOFOLLOW, 0o600).map_err(failed)?;
    let mut waits = false;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::Error(e)) => return Err(failed(e)),
            Err(TryLockError::WouldBlock) if !waits => {
                waits = true;
                report(Progress::Waiting);
            }
            Err(TryLockError::WouldBlock) => {}
        }
        tokio::time::sleep(PAUSE).await;
    }
}

// Only root can change the folder for releases. It is in the base folder that the agent has claimed.
#[expect(clippy::disallowed_methods)]
fn make(into: &Path) -> io::Result<()> {
    if into.is_dir() {
        return Ok(());
    }
    fs::create_dir_all(into)?;
    // Brokers run as another user, so the agent's umask must not apply here.
    fs::set_permissions(into, Permissions::from_mode(0o755))
}
