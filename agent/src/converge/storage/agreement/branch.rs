//! Closes a running master's branches. A slave that has nothing of another branch closes them; one that has is stopped,
//! and its admission sets that tail aside.

use crate::{
    cluster::sync::RemoteLog,
    store::{
        branches,
        commit_log::{LocalLog, Pair, Side, fork},
        mark,
    },
};
use rocketmq_agent_domain::{
    admission::running::{BranchStep, open_branch},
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
    // After the slave's end, so that the master's is not behind it by timing.
    let master = Extent { role: Role::Master, running: true, ..own.extent().await? };
    let pair = Pair { local: own, side: Side::Master, remote: slave };
    match open_branch(&other, mark::timeline(launch)?, fork(&pair, forks, &master, &other).await?) {
        BranchStep::Wait => return Ok(()),
        BranchStep::RestartSlave => return Ok(slave.rejoin().await?),
        BranchStep::Close => {}
    }
    // The master may have ended meanwhile, and begun another branch.
    if branches::update(launch, |all| (all.forks(host) == forks).then(|| all.close(host)))?.is_some() {
        info!(instance = %launch.instance, "{}: its slave on {host} follows its timeline", launch.instance);
    }
    Ok(())
}
