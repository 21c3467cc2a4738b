//! Disks that should be mounted and are not. A broker would start on an empty store in the place of the one on the disk.

use super::{
    files::{self, Doing, FileError},
    procfs,
    untrusted::{self, paths},
};
use rocketmq_agent_domain::{language::Text, vocabulary::chain};
use std::{
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

/// The mount points in /etc/fstab at which nothing is mounted, or why they are unknown.
pub struct MissingMounts(Result<Vec<PathBuf>, FileError>);

impl MissingMounts {
    pub fn read() -> Self {
        Self(fstab().and_then(|wanted| {
            let failed = files::failed(Doing::Read, Path::new("/proc/self/mounts"));
            Ok(missing_in(
                &wanted,
                &untrusted::if_there(procfs::read("self/mounts")).map_err(failed)?.unwrap_or_default(),
            ))
        }))
    }

    /// Returns why a folder may not show what its disk has, as the end of a sentence about it.
    pub fn obstacle(&self, folder: &Path) -> Option<Text> {
        match &self.0 {
            Ok(all) => all.iter().find(|mount| real(folder).starts_with(mount)).map(|mount| {
                text!("lies on a disk that is not mounted ({})", "所在的磁盘没有挂载（{}）", mount.display())
            }),
            Err(error) => {
                Some(text!("may lie on a disk that is not mounted ({})", "所在的磁盘可能没有挂载（{}）", chain(error)))
            }
        }
    }
}

pub(super) fn fstab() -> Result<String, FileError> {
    let path = Path::new("/etc/fstab");
    let bytes = untrusted::if_there(paths::read(path)).map_err(files::failed(Doing::Read, path))?;
    Ok(String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned())
}

/// Returns the mount points in /etc/fstab. It looks at none of them, because one on the network may hang.
///
/// # Errors
/// The file cannot be read.
pub fn of_fstab() -> Result<Vec<PathBuf>, FileError> {
    Ok(points(&fstab()?))
}

/// Returns whether a folder is known to lie on another device than its parent. The table of mounts would also have
/// those of a unit's sandbox.
pub fn has_disk(folder: &Path) -> bool {
    let device = |path: &Path| fs::metadata(path).ok().map(|it| it.dev());
    device(folder).zip(folder.parent().and_then(device)).is_some_and(|(own, above)| own != above)
}

/// The most links in one path, as in the kernel.
const LINKS: usize = 40;

/// Returns a path without links, as the kernel names mount points. A link to an unmounted disk leads to nothing, so
/// `canonicalize` would fail.
pub fn real(path: &Path) -> PathBuf {
    let mut path = path.to_owned();
    for _ in 0..LINKS {
        let next = path.ancestors().find_map(|part| {
            let target = fs::canonicalize(part).or_else(|_| fs::read_link(part).map(|to| part.with_file_name(to)));
            Some(PathBuf::from_iter(target.ok()?.iter().chain(path.strip_prefix(part).ok()?)))
        });
        let Some(next) = next.filter(|next| *next != path) else { break };
        path = next;
    }
    path
}

/// Returns the mount point and the options of each line of a table of fstab(5), such as /proc/self/mounts.
pub(super) fn entries(table: &str) -> impl Iterator<Item = (PathBuf, &str)> {
    table.lines().filter(|line| !line.trim_start().starts_with('#')).filter_map(|line| {
        let mut words = line.split_whitespace();
        Some((words.nth(1)?.replace("\\040", " ").into(), words.nth(1).unwrap_or_default()))
    })
}

fn points(table: &str) -> Vec<PathBuf> {
    entries(table).map(|(point, _)| point).collect()
}

fn missing_in(wanted: &str, mounted: &str) -> Vec<PathBuf> {
    let mounted = points(mounted);
    // An empty table says nothing of what is mounted.
    let is_missing = |point: &PathBuf| point.is_absolute() && !mounted.is_empty() && !mounted.contains(point);
    points(wanted).into_iter().filter(is_missing).map(|point| real(&point)).filter(is_missing).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    #[test]
    fn links_neither_hide_a_missing_disk_nor_invent_one() {
        let home = tempfile::tempdir().unwrap();
        let [disk, alias, base] = ["disk", "alias", "base"].map(|it| real(home.path()).join(it));
        fs::create_dir(&disk).and_then(|()| symlink("disk", &alias)).and_then(|()| symlink("disk/mq", &base)).unwrap();
        let fstab = format!("UUID=2 {} ext4 nofail 0 2", alias.display());
        let hides = |mounted: &Path| {
            let missing = missing_in(&fstab, &format!("/dev/b {} ext4 rw 0 0", mounted.display()));
            MissingMounts(Ok(missing)).obstacle(&base.join("broker-a/store")).is_some()
        };
        assert_eq!([hides(Path::new("/")), hides(&disk)], [true, false]);
    }

    #[test]
    fn an_unreadable_table_proves_no_mount() {
        let error = files::failed(Doing::Read, Path::new("/etc/fstab"))(rustix::io::Errno::IO.into());
        assert!(MissingMounts(Err(error)).obstacle(Path::new("/data")).unwrap().contains("/etc/fstab"));
    }

    #[test]
    fn a_disk_of_fstab_that_is_not_mounted_is_named() {
        let fstab = "# disks\nUUID=1 / ext4 defaults 0 1\nUUID=2 /data ext4 nofail 0 2\nUUID=3 none swap sw 0 0\n";
        let root = "/dev/a / ext4 rw 0 0\n";
        assert_eq!(missing_in(fstab, root), [Path::new("/data")]);
        assert!(missing_in(fstab, &format!("{root}/dev/b /data ext4 rw 0 0\n")).is_empty());
        assert!(missing_in(fstab, "").is_empty());
    }
}
