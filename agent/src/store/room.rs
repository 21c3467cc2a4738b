//! Asks a disk how much the agent may add to it.

use rocketmq_agent_domain::{
    admission::room::{Disk, limit},
    desired::Desired,
    plan::finding::NO_ROOM_FOR_INSTALL,
    vocabulary::{Cause, Size},
};
use std::{fs, os::unix::fs::MetadataExt, path::Path};

/// More than the archive of a release and its unpacked files, or than a jar.
const INSTALLATION: Size = Size::mib(300);

/// Returns the disk of a folder, which need not exist yet.
fn disk(folder: &Path) -> Option<Disk> {
    let space = folder.ancestors().find_map(|it| rustix::fs::statvfs(it).ok())?;
    let [used, available] =
        [space.f_blocks.saturating_sub(space.f_bfree), space.f_bavail].map(|it| it * space.f_frsize);
    Some(Disk { used, available })
}

/// Returns why so many bytes of messages do not fit on the disk of a folder.
pub fn lacks_room(folder: &Path, messages: u64, desired: &Desired) -> Option<Cause> {
    disk(folder)?.lacks_room(messages, limit(desired))
}

/// Returns how much may be written at a path before a broker deletes messages; `None` on a disk without a store.
pub fn beside_stores(path: &Path, desired: &Desired) -> Option<Size> {
    let path = &std::path::absolute(path).ok()?;
    let device = path.ancestors().find_map(|it| fs::metadata(it).ok())?.dev();
    let mut logs = desired.instances.iter().filter_map(|it| Some(&it.launch.store.as_ref()?.commit_log));
    logs.find(|log| fs::symlink_metadata(log).is_ok_and(|it| it.dev() == device))?;
    Some(Size(disk(path)?.room(limit(desired))))
}

/// Returns why a release or a jar must not be installed at a path.
pub fn lacks_room_to_install(path: &Path, desired: &Desired) -> Option<Cause> {
    let (free, limit, path) = (beside_stores(path, desired)?, limit(desired), path.display());
    (free < INSTALLATION).then(|| {
        NO_ROOM_FOR_INSTALL.with(&[("path", &path), ("needed", &INSTALLATION), ("free", &free), ("limit", &limit)])
    })
}
