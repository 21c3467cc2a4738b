//! Disks that should be mounted and are not. A broker would start on an empty store in the place of the one on the disk.

use crate::host::untrusted::paths;
use std::path::PathBuf;

/// Returns the mount points in /etc/fstab at which nothing is mounted.
pub fn missing() -> Vec<PathBuf> {
    let read = |file| paths::read_to_string(file).unwrap_or_default();
    missing_in(&read("/etc/fstab"), &read("/proc/self/mounts"))
}

/// Both tables have the mount point as their second word (fstab(5)).
fn missing_in(wanted: &str, mounted: &str) -> Vec<PathBuf> {
    let points = |table: &str| -> Vec<PathBuf> {
        let lines = table.lines().filter(|line| !line.trim_start().starts_with('#'));
        lines.filter_map(|line| Some(line.split_whitespace().nth(1)?.replace("\\040", " ").into())).collect()
    };
    let mounted = points(mounted);
    // An empty table says nothing of what is mounted.
    let is_missing = |point: &PathBuf| point.is_absolute() && !mounted.is_empty() && !mounted.contains(point);
    points(wanted).into_iter().filter(is_missing).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    #[test]
    fn a_disk_of_fstab_that_is_not_mounted_is_named() {
        let fstab = "# disks\nUUID=1 / ext4 defaults 0 1\nUUID=2 /data ext4 nofail 0 2\nUUID=3 none swap sw 0 0\n";
        let root = "/dev/a / ext4 rw 0 0\n";
        assert_eq!(missing_in(fstab, root), [Path::new("/data")]);
        assert!(missing_in(fstab, &format!("{root}/dev/b /data ext4 rw 0 0\n")).is_empty());
        assert!(missing_in(fstab, "").is_empty());
    }
}
