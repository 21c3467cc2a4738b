//! Collects [`Evidence`] of why a process ended. Data that cannot be read is left out, because the end itself is
//! already known.

use super::{
    locks,
    process::{self, Identity},
    record::Marks,
    sockets::Sockets,
};
use crate::host::{accounts::Account, procfs, unprivileged, untrusted};
use rocketmq_agent_domain::{
    desired::launch::Launch,
    observed::{
        ended::{Disk, Evidence, Memory, Oom},
        process::Exit,
    },
};
use std::{
    fs,
    io::{Read, Seek, SeekFrom},
    os::unix::fs::OpenOptionsExt,
    path::Path,
};

/// How much of the end of a file is read, in bytes.
const TAIL: u64 = 64 << 10;

/// Collects the evidence. Files that the process wrote are read with the rights of its account.
pub(super) fn gather<'a>(
    launch: &'a Launch,
    exit: Exit,
    process: &Identity,
    marks: &Marks,
    account: Option<Account>,
) -> Evidence<'a> {
    let log = |(index, path): (usize, &std::path::PathBuf)| tail(path, marks.logs.get(index).copied().unwrap_or(0));
    let store = launch.store.as_ref();
    let logs = || launch.logs.iter().enumerate().map(log).collect::<Vec<_>>();
    let abort = || store.is_some_and(|store| store.abort().exists());
    let (logs, abort) = unprivileged::run(account, || (logs(), abort())).unwrap_or_default();
    let mut disks = vec![launch.directory.as_path()];
    disks.extend(store.iter().flat_map(|store| [store.root.as_path(), store.commit_log.as_path()]));
    Evidence {
        launch,
        exit,
        console: tail(&launch.console, marks.console),
        logs,
        busy_ports: busy_ports(launch),
        store_holder: store.and_then(|store| locks::store_holder(store, account).ok().flatten()),
        disks: disks.into_iter().filter_map(disk).collect(),
        memory: memory(),
        oom: match exit {
            Exit::Signal(9) | Exit::Unknown => oom(process, marks),
            _ => Oom::Quiet,
        },
        abort,
    }
}

/// Returns the end of a file, starting no earlier than `from`. A file shorter than `from` was replaced and is read from
/// its start.
pub(super) fn tail(path: &Path, from: u64) -> String {
    let read = || {
        let mut file = untrusted::file(path)?;
        let length = file.metadata()?.len();
        let from = if from > length { 0 } else { from };
        file.seek(SeekFrom::Start(from.max(length.saturating_sub(TAIL))))?;
        let mut text = Vec::new();
        file.take(TAIL).read_to_end(&mut text)?;
        Ok::<_, std::io::Error>(String::from_utf8_lossy(&text).into_owned())
    };
    read().unwrap_or_default()
}

fn busy_ports(launch: &Launch) -> Vec<(u16, rocketmq_agent_domain::observed::ended::Occupant)> {
    let Ok(sockets) = Sockets::read() else { return Vec::new() };
    let busy = launch.ports.iter().filter_map(|port| {
        let inodes = sockets.using(*port);
        (!inodes.is_empty()).then(|| (*port, process::socket_owner(&inodes).unwrap_or_default()))
    });
    busy.collect()
}

fn disk(path: &Path) -> Option<Disk> {
    let space = rustix::fs::statvfs(path).ok()?;
    let bytes = |blocks: u64| blocks.saturating_mul(space.f_frsize);
    Some(Disk { path: path.to_owned(), free: bytes(space.f_bavail), total: bytes(space.f_blocks) })
}

/// Returns this host's total and available memory.
pub(super) fn memory() -> Option<Memory> {
    let bytes = |name: &str| Some(procfs::number("meminfo", &format!("{name}:"))? << 10);
    Some(Memory { total: bytes("MemTotal")?, available: bytes("MemAvailable")? })
}

/// Returns how often the kernel has killed a process for lack of memory since boot (Linux 4.13 and later).
pub(super) fn oom_kills() -> Option<u64> {
    procfs::number("vmstat", "oom_kill ")
}

fn oom(process: &Identity, marks: &Marks) -> Oom {
    match kernel_log() {
        Some(log) if names(&log, process) => Oom::Named,
        // The log is readable and uses the same pids as this process, and it reports no kill.
        Some(_) if in_first_pid_namespace() => Oom::Quiet,
        _ if marks.oom_kills.is_some() && oom_kills() > marks.oom_kills => Oom::Struck,
        _ => Oom::Quiet,
    }
}

fn in_first_pid_namespace() -> bool {
    // Linux `include/linux/proc_ns.h`: PROC_PID_INIT_INO.
    procfs::link("self/ns/pid").is_ok_and(|name| name == Path::new("pid:[4026531836]"))
}

/// Returns the kernel's log, one record per line. `None` without permission to read it.
fn kernel_log() -> Option<String> {
    let nonblock = rustix::fs::OFlags::NONBLOCK.bits().cast_signed();
    let mut file = fs::OpenOptions::new().read(true).custom_flags(nonblock).open("/dev/kmsg").ok()?;
    let mut log = String::new();
    let mut record = [0; 8192];
    loop {
        match file.read(&mut record) {
            Ok(0) => return Some(log),
            Ok(length) => log.push_str(&String::from_utf8_lossy(&record[..length])),
            // Records were overwritten during this read. Continue with the oldest remaining one.
            Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => {}
            Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => return Some(log),
            Err(_) => return None,
        }
    }
}

/// Whether the kernel's log reports that it killed this process:
/// `6,1234,5678901,-;Out of memory: Killed process 812 (java)` (Linux `mm/oom_kill.c`, also for memory cgroups). The
/// third field is in microseconds since boot.
fn names(log: &str, process: &Identity) -> bool {
    let killed = format!("Killed process {} ", process.pid);
    log.lines().filter(|line| line.contains(&killed)).any(|line| {
        let time = line.split(',').nth(2).and_then(|time| time.parse::<u64>().ok());
        // An earlier process may have had the same pid.
        time.is_none_or(|time| time >= process.started_after_boot())
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;

    #[test]
    fn only_a_kill_of_this_pid_after_its_start_counts() {
        let process = Identity { pid: 812, start_ticks: 1_000, boot_id: String::new() };
        let line = |pid: u32, time: u64| {
            format!(
                "6,1234,{time},-;Memory cgroup out of memory: Killed process {pid} (java) total-vm:9000kB\n SUBSYSTEM=x"
            )
        };
        assert!(names(&line(812, 10_000_001), &process));
        assert!(!names(&line(812, 9_999_999), &process));
        assert!(!names(&line(8120, 10_000_001), &process));
        assert!(!names("6,1,10000001,-;Out of memory: Killed process 81 (java)", &process));
    }

    #[test]
    fn a_tail_begins_at_the_start_of_the_run_or_where_the_file_was_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("log");
        fs::write(&path, "before after").unwrap();
        assert_eq!(tail(&path, 7), "after");
        assert_eq!(tail(&path, 700), "before after");
        fs::write(&path, "x".repeat(100_000)).unwrap();
        assert_eq!(tail(&path, 0).len(), TAIL as usize);
        assert_eq!(tail(&folder.path().join("none"), 0), "");
    }
}
