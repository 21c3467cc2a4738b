//! Finds the JVM that somebody else has started for an instance, and reads how it runs.

use crate::{
    host::{java, procfs},
    supervise::{
        process::{Identity, command_line},
        sockets::Sockets,
    },
};
use anyhow::{Context, ensure};
use rocketmq_agent_domain::{
    desired::{java_options::main_class, launch::Launch},
    operations::adoption::Predecessor,
    rocketmq::javas,
};
use std::{
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

const VARIABLES: [&str; 8] = ["ROCKETMQ_HOME", "NAMESRV_ADDR", "JAVA_HOME", "HOME", "LANG", "LC_ALL", "TZ", "PATH"];

/// Returns a file of a process; empty if that has ended.
pub(super) fn read(pid: u32, file: &str) -> String {
    procfs::read(format!("{pid}/{file}")).unwrap_or_default()
}

/// Returns the numbers in a line of such a file.
pub(super) fn numbers(pid: u32, file: &str, start: &str) -> Vec<u32> {
    let text = read(pid, file);
    let line = procfs::field(&text, start).unwrap_or_default();
    line.split_whitespace().filter_map(|it| it.parse().ok()).collect()
}

pub(super) fn lives(process: &Identity) -> bool {
    Identity::read(process.pid).map_or(true, |now| now.as_ref() == Some(process))
}

/// Returns the process with the instance's class that listens on its port, on the host or in a container.
pub(super) fn find(launch: &Launch) -> Option<Identity> {
    let (class, port) = (main_class(launch.role), *launch.ports.first()?);
    let listens = |pid: &u32| {
        let sockets = Sockets::of(if super::starter::container(*pid).is_some() { *pid } else { std::process::id() });
        let names = Vec::from_iter(sockets.listening(port).iter().copied().map(procfs::socket));
        procfs::open_files(*pid).any(|it| names.contains(&it.target))
    };
    let pid = procfs::pids()
        .ok()?
        .into_iter()
        .filter(|pid| read(*pid, "cmdline").split('\0').any(|word| word == class))
        .find(listens)?;
    Identity::read(pid).ok()?
}

/// Returns all but what has started it.
pub(super) fn describe(pid: u32, launch: &Launch) -> anyhow::Result<Predecessor> {
    let (uids, gids) = (numbers(pid, "status", "Uid:"), numbers(pid, "status", "Gid:"));
    let (uid, gid) = uids.first().zip(gids.first()).context(text!("it has ended", "它已结束"))?;
    ensure!(uids.iter().all(|it| it == uid), text!("it runs with several user ids", "它以多个用户 id 运行"));
    // An update replaces the program of a running process.
    let link = |name| {
        procfs::link(format!("{pid}/{name}"))
            .map(|it| PathBuf::from(it.to_string_lossy().trim_end_matches(" (deleted)")))
    };
    let program = link("exe")?;
    Ok(Predecessor {
        pid,
        uid: *uid,
        gid: *gid,
        arguments: command_line(pid)?.into_iter().flatten().skip(1).collect(),
        directory: link("cwd")?,
        environment: procfs::environment(pid).into_iter().filter(|it| VARIABLES.contains(&it.0.as_str())).collect(),
        files: numbers(pid, "limits", "Max open files").first().map(|it| u64::from(*it)),
        java_home: java_home(&program).filter(|_| !is_same_java(&program, launch)),
        program,
        ..Predecessor::default()
    })
}

pub(super) fn is_same_java(program: &Path, launch: &Launch) -> bool {
    fs::canonicalize(&launch.program).is_ok_and(|own| own == program)
}

/// Returns the home of a Java that everybody may run and only root can change.
fn java_home(program: &Path) -> Option<PathBuf> {
    let is_safe = |path| fs::symlink_metadata(path).is_ok_and(|it| it.uid() == 0 && it.mode() & 0o023 == 1);
    let home = program.parent()?.parent().filter(|_| program.ancestors().all(is_safe))?;
    Some(java::find(Some(home), javas::accepts).ok()?.home)
}
