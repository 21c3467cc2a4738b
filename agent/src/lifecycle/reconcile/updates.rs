//! Finds the JVMs whose Java or libc an update has replaced. It reads a process's mappings once, because a broker has
//! thousands of them. After that it only compares the files.

use crate::host::procfs;
use rocketmq_agent_domain::{
    desired::{Desired, launch::Launch},
    health::{finding::JAVA_REPLACED, report::InstanceReport},
    vocabulary::InstanceName,
};
use std::{
    collections::BTreeMap,
    fs,
    io::{BufRead, BufReader},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// The rest of an update, or the reboot after it, needs no restart beside it.
const QUIET: Duration = Duration::from_secs(120);

/// The device and inode of a file.
type Inode = (u64, u64);

/// What is known about the process of each instance.
#[derive(Debug, Default)]
pub struct Updates(BTreeMap<InstanceName, Process>);

#[derive(Debug)]
struct Process {
    pid: u32,
    /// Its libraries; `None` for one that was gone at the first look.
    libraries: BTreeMap<PathBuf, Option<Inode>>,
    replaced_at: Option<Instant>,
}

impl Updates {
    /// Adds the warning to a report. Returns whether the instance needs a restart.
    pub(super) fn tell(&mut self, desired: &Desired, launch: &Launch, report: &mut InstanceReport) -> bool {
        let Some(pid) = report.pid else { return false };
        // A JVM that answers has loaded its libraries.
        if report.answers && self.0.get(&launch.instance).is_none_or(|known| known.pid != pid) {
            let maps = procfs::open(format!("{pid}/maps"));
            let libraries = maps.map(|maps| libraries(BufReader::new(maps))).unwrap_or_default();
            self.0.insert(launch.instance.clone(), Process { pid, libraries, replaced_at: None });
        }
        let Some(process) = self.0.get_mut(&launch.instance).filter(|known| known.pid == pid) else { return false };
        let Some(file) = replaced(&process.libraries) else { return false };
        let (file, host, instance) = (file.display(), &desired.host, &launch.instance);
        report.warnings.push(JAVA_REPLACED.with(&[("file", &file), ("host", host), ("instance", instance)]));
        process.replaced_at.get_or_insert_with(Instant::now).elapsed() >= QUIET && desired.restarts_after_updates
    }
}

fn inode(path: &Path) -> Option<Inode> {
    fs::metadata(path).ok().map(|found| (found.dev(), found.ino()))
}

fn replaced(libraries: &BTreeMap<PathBuf, Option<Inode>>) -> Option<&PathBuf> {
    libraries.iter().find(|(path, then)| then.is_none() || inode(path) != **then).map(|(path, _)| path)
}

/// Returns the JVM's own library and libc, from the lines of /proc/PID/maps.
fn libraries(maps: impl BufRead) -> BTreeMap<PathBuf, Option<Inode>> {
    let library = |line: String| {
        let named = line.get(line.find('/')?..)?;
        let path = Path::new(named.strip_suffix(" (deleted)").unwrap_or(named));
        let name = path.file_name()?.to_str()?;
        // Before glibc 2.34 the file is libc-2.17.so, for example.
        let is_meant = ["libjvm.so", "libc.so.6"].contains(&name) || name.starts_with("libc-2.");
        is_meant.then(|| (path.to_owned(), inode(path).filter(|_| path.as_os_str() == named)))
    };
    maps.lines().map_while(Result::ok).filter_map(library).take(64).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_library_is_replaced_before_or_after_the_first_look() {
        let folder = tempfile::tempdir().unwrap();
        let [libc, other, new] = ["libc-2.17.so", "libnetty.so", "new"].map(|name| folder.path().join(name));
        [&libc, &new].iter().for_each(|path| fs::write(path, "").unwrap());
        let maps = |end| {
            format!(
                "7f-8f r-xp 0 fe:00 1   {}{end}\n8f-9f r-xp 0 fe:00 2   {} (deleted)\n",
                libc.display(),
                other.display()
            )
        };
        assert_eq!(replaced(&libraries(maps(" (deleted)").as_bytes())), Some(&libc));
        let seen = libraries(maps("").as_bytes());
        assert_eq!(replaced(&seen), None);
        fs::rename(new, &libc).unwrap();
        assert_eq!(replaced(&seen), Some(&libc));
    }
}
