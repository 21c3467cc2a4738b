//! Closes a running master's branches. A slave that has nothing of another branch closes them; one that has is stopped,
//! and its admission sets that tail aside.

use crate::{
    store::{
        branches,
        commit_log::{LocalLog, Pair, Side, fork},
        mark,
    },
    sync::RemoteLog,
};
use rocketmq_agent_domain::{
    desired::launch::Launch,
    rocketmq::commit_log::Extent,
    vocabulary::{HostName, Role},
};
use tracing::info;

/// Looks at the slave on `host`, for which branches are open at these offsets.
///
/// # Errors
/// The slave's host does not answer, or the note cannot be read or written.
pub(super) async fn settle(
    launch: &Launch,
    (host, forks): (&HostName, &[u64]),
    own: &LocalLog,
    slave: &RemoteLog,
) -> anyhow::Result<()> {
    let other = slave.extent().await?;
    if other.role != Role::Slave || other.timeline != mark::timeline(launch)? {
        return Ok(());
    }
    // After the slave's end, so that the master's is not behind it by timing.
    let (min, end) = own.with(|files| Ok((files.min(), files.end()?))).await?;
    let master = Extent { role: Role::Master, min, end, running: true, ..Extent::default() };
    let pair = Pair { local: own, side: Side::Master, remote: slave };
    if fork(&pair, forks, &master, &other).await?.is_some() {
        if other.running {
            slave.rejoin().await?;
        }
        return Ok(());
    }
    let mut all = branches::of(launch)?;
    // The master may have ended meanwhile, and begun another branch.
    if all.forks(host) == forks {
        all.close(host);
        branches::note(&launch.directory).write(&all)?;
        info!(instance = %launch.instance, "{}: its slave on {host} follows its timeline", launch.instance);
    }
    Ok(())
}
