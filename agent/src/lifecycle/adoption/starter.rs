//! Finds what has started a process, and what would start it again.

use super::process::{numbers, read};
use crate::{
    host::{files, procfs},
    supervise::systemd::foreign,
};
use anyhow::{bail, ensure};
use rocketmq_agent_domain::{language::Text, operations::adoption::Starter};
use std::{iter::successors, path::Path};

/// The programs that only wait for their child.
const WRAPPERS: [&str; 9] = ["sh", "bash", "dash", "nohup", "su", "sudo", "runuser", "mqbroker", "mqnamesrv"];
/// The beginnings of the names of programs that start their child again.
const SUPERVISORS: [&str; 7] = ["supervis", "runsv", "s6-", "PM2", "conmon", "containerd", "wrapper"];
/// Files and folders with commands that run at a boot or by the clock.
const SCHEDULES: [&str; 7] = [
    "/etc/rc.local",
    "/etc/crontab",
    "/etc/cron.d",
    "/etc/init.d",
    "/etc/monit.d",
    "/var/spool/cron",
    "/var/spool/cron/crontabs",
];

/// Returns the control group in which systemd has a process.
fn group(pid: u32) -> String {
    let text = read(pid, "cgroup");
    let of = |mark| text.lines().find_map(|line| Some(line.split_once(mark)?.1.to_owned()));
    of(":name=systemd:").or_else(|| of("0::")).unwrap_or_default()
}

/// Returns the id of the container of Docker that a process runs in.
pub(super) fn container(pid: u32) -> Option<String> {
    let group = group(pid);
    let id = group.strip_prefix("/docker/").or_else(|| group.strip_prefix("/system.slice/docker-"))?.get(..64)?;
    id.bytes().all(|it| it.is_ascii_hexdigit()).then(|| id.to_owned())
}

/// # Errors
/// The process would come back, or its end would stop others.
pub(super) async fn of(pid: u32) -> anyhow::Result<Starter> {
    let group = group(pid);
    let name = |pid: u32| read(pid, "comm").trim().to_owned();
    let line = Vec::from_iter(successors(Some(pid), |it| numbers(*it, "status", "PPid:").pop()).take(32));
    let waits = |it: &&u32| **it == pid || WRAPPERS.contains(&name(**it).as_str()) || name(**it).ends_with(".sh");
    let (own, above) = line.split_at(line.iter().take_while(waits).count());
    let mut others = procfs::pids().into_iter().flatten().filter(|it| !own.contains(it) && self::group(*it) == group);
    if let Some(id) = container(pid) {
        ensure!(
            !others.any(|it| name(it) == "java"),
            text!("its container runs another JVM", "它的容器还运行另一个 JVM")
        );
        return stays_stopped(&id).map(|()| Starter::Container(id));
    }
    if let Some(parent) =
        above.iter().map(|it| name(*it)).find(|name| SUPERVISORS.iter().any(|it| name.starts_with(it)))
    {
        bail!(text!("{parent} would start it again", "{parent} 会再次启动它"));
    }
    let Some(unit) = group.rsplit('/').next().filter(|it| it.ends_with(".service")) else { return Ok(Starter::Script) };
    ensure!(!group.starts_with("/user.slice"), text!("the user's unit {unit} runs it", "它由用户单元 {unit} 运行"));
    let (is_alone, service) = (others.next().is_none(), foreign::look(unit).await?);
    let ends_unit = is_alone || own.contains(&service.main_pid);
    ensure!(
        !ends_unit || is_alone && service.dependants.is_empty(),
        text!("its end would stop other processes through {unit}", "它结束时会通过 {unit} 停止其他进程")
    );
    Ok(match service.is_enabled.filter(|_| is_alone && unit != "rc-local.service") {
        Some(is_enabled) => Starter::Unit { name: unit.to_owned(), is_enabled },
        None => Starter::Script,
    })
}

fn stays_stopped(id: &str) -> anyhow::Result<()> {
    let json = |path: &Path| serde_json::from_slice::<serde_json::Value>(&files::read(path).ok()??).ok();
    let settings = json(Path::new("/etc/docker/daemon.json")).unwrap_or_default();
    let root = Path::new(settings["data-root"].as_str().unwrap_or("/var/lib/docker"));
    let own = json(&root.join("containers").join(id).join("hostconfig.json")).unwrap_or_default();
    ensure!(
        own["AutoRemove"] != true,
        text!("Docker would delete its container and unnamed volumes", "Docker 会删除它的容器和匿名卷")
    );
    ensure!(
        matches!(own["RestartPolicy"]["Name"].as_str(), Some("" | "no")),
        text!(
            "Docker may start it again: run `docker update --restart=no {id:.12}`",
            "Docker 可能再次启动它：请运行 `docker update --restart=no {id:.12}`"
        )
    );
    Ok(())
}

/// Names a service that a script's process shares with others.
pub(super) fn shared_unit(pid: u32) -> Option<Text> {
    let unit = group(pid).rsplit('/').next().filter(|it| it.ends_with(".service"))?.to_owned();
    Some(text!(
        "{unit} stays enabled: see that it does not start RocketMQ again",
        "{unit} 仍然启用：请确保它不再启动 RocketMQ"
    ))
}

/// Names the lines that may start RocketMQ at a boot or by the clock.
pub(super) fn schedules() -> Vec<Text> {
    let places = SCHEDULES.iter().map(Path::new).flat_map(|it| {
        files::entries(it).unwrap_or_default().into_iter().map(|name| it.join(name)).chain([it.to_owned()])
    });
    let starts = |line: &str| {
        let line = line.trim().to_lowercase().replace("rocketmq-agent", "");
        !line.starts_with('#') && ["mqbroker", "mqnamesrv", "rocketmq"].iter().any(|it| line.contains(it))
    };
    let found = places.filter_map(|path| {
        let line = 1 + String::from_utf8_lossy(&files::read(&path).ok()??).lines().position(starts)?;
        Some(text!(
            "{}:{line} may start RocketMQ again: disable that first",
            "{}:{line} 可能再次启动 RocketMQ：请先停用它",
            path.display()
        ))
    });
    found.collect()
}
