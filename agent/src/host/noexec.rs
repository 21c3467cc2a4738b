//! Finds the mount option `noexec` below a JVM's temporary folder, into which RocksDB unpacks its library.

use super::{mounts, procfs};
use rocketmq_agent_domain::{
    desired::{Instance, launch::Launch},
    observed::ended::finding::NOEXEC,
    vocabulary::{Cause, Version},
};
use std::{
    fs,
    path::{Path, PathBuf},
};

/// Returns the finding for a broker that always loads RocksDB.
pub fn warning(instance: &Instance) -> Option<Cause> {
    instance.broker.as_ref().filter(|it| instance.version >= Version::new(5, 5, 0) || it.has_tables_in_rocksdb())?;
    Some(NOEXEC.with(&[("mount", &mount(&instance.launch)?.display())]))
}

/// Returns the mount point that has the option now, or gets it at the next boot.
pub fn mount(launch: &Launch) -> Option<PathBuf> {
    let folder = launch.arguments.iter().rev().find_map(|it| it.strip_prefix("-Djava.io.tmpdir="))?;
    let folder = Path::new(folder).ancestors().find_map(|it| fs::canonicalize(it).ok())?;
    // A remount does not reach the agent's own namespace.
    let mounted = procfs::read("1/mounts").or_else(|_| procfs::read("self/mounts")).ok()?;
    let (point, has_option) = entry(&mounted, &folder)?;
    let gets_it = || mounts::fstab().is_ok_and(|it| entry(&it, &folder) == Some((point.clone(), true)));
    (has_option || gets_it()).then_some(point)
}

/// Returns a folder's mount point in a table of fstab(5), and whether it has the option. The last word on it counts.
fn entry(table: &str, folder: &Path) -> Option<(PathBuf, bool)> {
    let all = mounts::entries(table).map(|(point, options)| {
        let last = options.rsplit(',').find(|it| ["exec", "noexec", "user", "users"].contains(it));
        (point, last.is_some_and(|it| it != "exec"))
    });
    all.filter(|(point, _)| folder.starts_with(point)).max_by_key(|(point, _)| point.components().count())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_innermost_mount_and_its_last_option_count() {
        let table = "a / ext4 rw 0 0\nb /var xfs nodev,noexec 0 0\nc /var/mq xfs user,exec 0 0\n#d /srv xfs noexec 0 0";
        let found = ["/var/lib", "/var/mq/tmp", "/srv"].map(|it| entry(table, Path::new(it)).map(|it| it.1));
        assert_eq!(found, [Some(true), Some(false), Some(false)]);
    }
}
