//! Reads facts about processes from /proc, such as their start time and open files. Without root, other users' open
//! files are not visible.

use crate::host::procfs;
pub use crate::host::{clock::boot_id, procfs::OpenFile};
use rocketmq_agent_domain::{
    health::hang::Activity,
    observed::ended::Occupant,
    vocabulary::{Boot, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    io,
    path::{Path, PathBuf},
};

/// Clock ticks per second in /proc. USER_HZ is 100 on every architecture that RocketMQ runs on.
const TICKS_PER_SECOND: u64 = 100;

/// Identifies a process, and tells it from later processes with the same pid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    pub pid: u32,
    /// When the process started, in clock ticks since boot (field 22 of /proc/pid/stat).
    pub start_ticks: u64,
    /// The id of the boot that the ticks refer to.
    pub boot_id: String,
}

impl Identity {
    /// Returns the identity of a running process, or `None` if it does not run.
    ///
    /// # Errors
    /// /proc cannot be read.
    pub fn read(pid: u32) -> io::Result<Option<Self>> {
        let boot_id = boot_id()?;
        Ok(start_ticks(pid)?.map(|start_ticks| Self { pid, start_ticks, boot_id }))
    }

    /// Returns when the process started, by this host's clock.
    ///
    /// # Errors
    /// /proc/stat cannot be read.
    pub fn started_at(&self) -> io::Result<Timestamp> {
        let stat = procfs::read("stat")?;
        let boot = procfs::field(&stat, "btime ").and_then(|it| it.parse::<u64>().ok());
        let boot = boot.ok_or_else(|| io::Error::other(text!("no btime in /proc/stat", "/proc/stat 中没有 btime")))?;
        Ok(Timestamp(boot * 1000 + self.start_ticks * 1000 / TICKS_PER_SECOND))
    }

    /// Whether the host has rebooted since the process started.
    ///
    /// # Errors
    /// /proc cannot be read.
    pub fn is_of_an_earlier_boot(&self) -> io::Result<bool> {
        Ok(boot()?.is_after(&self.boot_id, self.start_ticks))
    }

    /// Returns the microseconds from boot to the process's start. The kernel's log uses the same clock.
    pub fn started_after_boot(&self) -> u64 {
        self.start_ticks * 1_000_000 / TICKS_PER_SECOND
    }
}

/// Returns the host's current boot.
///
/// # Errors
/// /proc cannot be read.
pub fn boot() -> io::Result<Boot> {
    // An unprivileged account may not be allowed to read the start time of the first process.
    Ok(Boot { id: boot_id()?, first_process: start_ticks(1).ok().flatten() })
}

/// Returns a process's start time in ticks. `None` if there is no such process, or if it is a zombie.
fn start_ticks(pid: u32) -> io::Result<Option<u64>> {
    let stat = match gone_is_none(procfs::read(format!("{pid}/stat")))? {
        Some(stat) => stat,
        None => return Ok(None),
    };
    let unread = || io::Error::other(text!("/proc/{pid}/stat is not as it should be", "/proc/{pid}/stat 的内容不对"));
    let fields = stat_fields(&stat).ok_or_else(unread)?;
    if matches!(fields.first(), Some(&("Z" | "X"))) {
        return Ok(None);
    }
    fields.get(19).and_then(|ticks| ticks.parse().ok()).map(Some).ok_or_else(unread)
}

/// Returns the fields from the third on. The second is the name, which may contain blanks and brackets.
fn stat_fields(stat: &str) -> Option<Vec<&str>> {
    stat.rsplit_once(')').map(|(_, rest)| rest.split_whitespace().collect())
}

/// Whether a thread of the process is waiting for a disk right now.
///
/// # Errors
/// /proc cannot be read.
pub fn waits_for_disk(pid: u32) -> io::Result<bool> {
    for thread in procfs::threads(pid)? {
        let stat = gone_is_none(procfs::read(format!("{pid}/task/{thread}/stat")))?.unwrap_or_default();
        if stat_fields(&stat).is_some_and(|fields| fields.first() == Some(&"D")) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the id of a process's thread. The kernel keeps 15 bytes of its name.
pub fn thread_named(pid: u32, name: &str) -> Option<u32> {
    let mut all = procfs::threads(pid).ok()?.into_iter();
    all.find(|id| procfs::read(format!("{pid}/task/{id}/comm")).is_ok_and(|it| it.trim_end() == name))
}

/// Returns whether a thread runs or waits for a processor.
pub fn is_runnable(pid: u32, thread: u32) -> bool {
    let stat = procfs::read(format!("{pid}/task/{thread}/stat")).unwrap_or_default();
    stat_fields(&stat).is_some_and(|fields| fields.first() == Some(&"R"))
}

/// Returns what a process is doing right now.
///
/// # Errors
/// /proc cannot be read, or the process has ended.
pub fn activity(pid: u32) -> io::Result<Activity> {
    let stat = procfs::read(format!("{pid}/stat"))?;
    // Linux `fs/proc/array.c`: T means stopped by a signal, t stopped by a tracer. Both stop all threads.
    Ok(match stat_fields(&stat).and_then(|fields| fields.first().copied()) {
        Some("T") => Activity::Stopped,
        Some("t") => Activity::Traced,
        _ if waits_for_disk(pid)? => Activity::WaitsForDisk,
        _ if procfs::read("pressure/cpu").is_ok_and(|text| is_short_of_cpu(&text)) => Activity::WaitsForCpu,
        _ => Activity::Runs,
    })
}

/// Whether some task waited for a CPU during more than half of the last minute. `text` is the content of
/// /proc/pressure/cpu (Linux `Documentation/accounting/psi.rst`), which not every kernel has.
fn is_short_of_cpu(text: &str) -> bool {
    let share = |line: &str| {
        line.strip_prefix("some ")?.split(' ').find_map(|field| field.strip_prefix("avg60="))?.parse().ok()
    };
    text.lines().find_map(share).is_some_and(|share: f64| share > 50.0)
}

/// Returns how many bytes a process has written, counted when pages become dirty. `None` if this account may not read
/// it.
pub fn written_bytes(pid: u32) -> Option<u64> {
    procfs::number(format!("{pid}/io"), "write_bytes:")
}

/// Returns a process's command line, or `None` if it does not run.
///
/// # Errors
/// /proc cannot be read.
pub fn command_line(pid: u32) -> io::Result<Option<Vec<String>>> {
    let text = gone_is_none(procfs::read(format!("{pid}/cmdline")))?;
    Ok(text.map(|text| text.strip_suffix('\0').unwrap_or(&text).split('\0').map(str::to_owned).collect()))
}

/// Returns a pid together with the name of its program.
pub fn occupant(pid: u32) -> Occupant {
    let program = procfs::read(format!("{pid}/comm")).ok().map(|name| name.trim().to_owned());
    Occupant { pid: Some(pid), program }
}

/// Returns the open files whose link in /proc is `wanted`, of all processes that this account may inspect.
///
/// # Errors
/// /proc itself cannot be listed.
pub fn open_files(wanted: impl Fn(&Path) -> bool) -> io::Result<Vec<OpenFile>> {
    Ok(procfs::pids()?.into_iter().flat_map(procfs::open_files).filter(|it| wanted(&it.target)).collect())
}

/// Returns who owns one of these sockets, or an unknown process if none was found.
///
/// # Errors
/// /proc itself cannot be listed.
pub fn socket_owner(inodes: &[u64]) -> io::Result<Occupant> {
    let names: Vec<PathBuf> = inodes.iter().copied().map(procfs::socket).collect();
    let files = open_files(|target| names.iter().any(|name| name == target))?;
    Ok(files.first().map(|file| occupant(file.pid)).unwrap_or_default())
}

fn gone_is_none<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        // Reading a process that is ending fails with ESRCH.
        Err(error) if error.kind() == io::ErrorKind::NotFound || error.raw_os_error() == Some(ESRCH) => Ok(None),
        Err(error) => Err(error),
    }
}

const ESRCH: i32 = rustix::io::Errno::SRCH.raw_os_error();

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;

    #[test]
    fn this_process_is_who_it_is_and_started_before_now() {
        let me = Identity::read(std::process::id()).unwrap().unwrap();
        assert_eq!(Identity::read(me.pid).unwrap(), Some(me.clone()));
        let (now, started) = (crate::host::clock::now(), me.started_at().unwrap());
        // btime has a resolution of a second and may be off by one.
        assert!(started.since(now).as_secs() < 2 && now.since(started).as_secs() < 86_400, "{started:?} {now:?}");
        let command: Vec<String> = std::env::args().collect();
        assert_eq!(command_line(me.pid).unwrap().unwrap(), command);
    }

    #[test]
    fn a_stopped_process_is_told_from_one_that_runs() {
        let mut child = std::process::Command::new("sleep").arg("600").spawn().unwrap();
        let pid = rustix::process::Pid::from_child(&child);
        // On a busy machine the child may be waiting for a CPU.
        assert!(matches!(activity(child.id()).unwrap(), Activity::Runs | Activity::WaitsForCpu));
        rustix::process::kill_process(pid, rustix::process::Signal::STOP).unwrap();
        let deadline = std::time::Instant::now() + std::time::Duration::from_secs(60);
        while activity(child.id()).unwrap() != Activity::Stopped {
            assert!(std::time::Instant::now() < deadline, "it does not stop");
            std::thread::yield_now();
        }
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(activity(child.id()).is_err());
    }

    #[test]
    fn a_machine_is_short_of_cpu_where_something_waited_for_one_most_of_the_time() {
        let text =
            |share: &str| format!("some avg10=99.00 avg60={share} avg300=9.81 total=7\nfull avg10=0.00 avg60=88.00\n");
        assert!(is_short_of_cpu(&text("59.60")));
        assert!(!is_short_of_cpu(&text("27.09")));
        assert!(!is_short_of_cpu(""));
    }

    #[test]
    fn a_process_that_runs_is_of_this_boot_and_one_older_than_the_first_is_not() {
        let me = Identity::read(std::process::id()).unwrap().unwrap();
        assert!(!me.is_of_an_earlier_boot().unwrap());
        let first = start_ticks(1).unwrap().unwrap();
        let before = Identity { start_ticks: first.saturating_sub(1), ..me };
        assert_eq!(before.is_of_an_earlier_boot().unwrap(), before.start_ticks != 0);
    }

    #[test]
    fn a_process_that_is_not_there_is_none_and_no_error() {
        assert_eq!(Identity::read(u32::MAX).unwrap(), None);
        assert_eq!(command_line(u32::MAX).unwrap(), None);
    }

    #[test]
    fn a_name_with_blanks_and_brackets_does_not_shift_the_fields() {
        assert_eq!(stat_fields("12 (a) Z (b) S 1 2").unwrap(), ["S", "1", "2"]);
    }

    #[test]
    fn an_open_file_is_found_by_its_path_and_a_socket_by_its_inode() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().canonicalize().unwrap().join("file");
        let file = std::fs::File::create(&path).unwrap();
        let found = open_files(|target| target == path).unwrap();
        assert_eq!(found.iter().map(|file| file.pid).collect::<Vec<_>>(), [std::process::id()]);
        assert!(found[0].info().unwrap().contains("flags:"));
        drop(file);
        assert_eq!(open_files(|target| target == path).unwrap(), []);
        assert_eq!(socket_owner(&[u64::MAX]).unwrap(), Occupant::default());
    }
}
