//! Asks a disk how much the agent may add to it.

use rocketmq_agent_domain::{
    admission::room::{Disk, limit},
    desired::Desired,
    vocabulary::Cause,
};
use std::path::Path;

/// Returns why so many bytes of messages do not fit on the disk of a folder, which need not exist yet.
pub fn lacks_room(folder: &Path, messages: u64, desired: &Desired) -> Option<Cause> {
    let space = folder.ancestors().find_map(|it| rustix::fs::statvfs(it).ok())?;
    let [used, available] =
        [space.f_blocks.saturating_sub(space.f_bfree), space.f_bavail].map(|it| it * space.f_frsize);
    Disk { used, available }.lacks_room(messages, limit(desired))
}
