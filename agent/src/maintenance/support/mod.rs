//! One archive for whoever helps: what this host should run, what it runs, and what it says about it. The `.tar.gz` is
//! readable by its owner only, and secrets in it are blanked. It also names what could not be collected, because it is
//! made for a host in trouble.

mod archive;
mod host;
mod others;
mod threads;

pub use archive::Archive;
pub use others::{add_other_hosts, for_other_hosts};
pub use threads::Dumped;

use crate::{
    config::{cluster::Applied, inventory::Inventory, settings::Settings},
    host::{
        accounts::{self, Account},
        unprivileged, untrusted,
    },
};
use rocketmq_agent_domain::cluster_file::LONGEST_FILE;
use std::{
    fs,
    path::{Path, PathBuf},
};

/// The folder of this host's own units.
const UNITS: &str = "/etc/systemd/system";
/// How much of the end of each log is kept, in bytes.
const LOG_TAIL: u64 = 512 << 10;
/// How many logs of each instance are kept, newest first.
const LOGS: usize = 24;

/// Adds the cluster files. They come first, because the archive learns from them which values to leave out.
///
/// # Errors
/// The archive cannot be written.
pub fn add_cluster_files(archive: &mut Archive, settings: &Settings) -> std::io::Result<()> {
    match untrusted::read(&settings.cluster_file, LONGEST_FILE) {
        Ok(bytes) => archive.add_cluster_file("cluster.toml", &bytes)?,
        Err(error) => archive.add_read("cluster.toml", &settings.cluster_file, Err(error))?,
    }
    match Applied::read(&settings.state_dir) {
        Ok(Some(applied)) => {
            archive.add_cluster_file("applied/cluster.toml", applied.cluster_file.as_bytes())?;
            archive.add("applied/placement.json", &serde_json::to_string_pretty(&applied.placement)?)?;
        }
        Ok(None) => archive.lacks(
            "applied",
            text!("no cluster file has been applied on this host yet", "这台主机上还没有应用过任何内容"),
        ),
        Err(error) => archive.lacks("applied", format!("{:#}", anyhow::Error::from(error))),
    }
    Ok(())
}

/// Collects everything else that lies on this host.
///
/// # Errors
/// The archive cannot be written.
pub fn gather(archive: &mut Archive, settings: &Settings, config: &Path, dumped: &Dumped) -> std::io::Result<()> {
    let account = accounts::intended(settings.embedded.run_as);
    archive.add("versions.txt", &host::versions())?;
    archive.add_file("agent.toml", config)?;
    match Inventory::applied(settings) {
        Ok(Some(inventory)) => {
            for instance in &inventory.desired.instances {
                let name = instance.launch.instance.as_str();
                let home = &instance.launch.directory;
                let logs = instance.launch.written.iter().find(|folder| folder.ends_with("logs"));
                let logs = logs.cloned().unwrap_or_else(|| home.join("logs"));
                if dumped.contains(&instance.launch.instance) {
                    threads::add(archive, &format!("instances/{name}"), &instance.launch, account)?;
                }
                add_instance(archive, &format!("instances/{name}"), (home, &logs), account)?;
            }
        }
        Ok(None) => {
            archive.lacks("instances", text!("the cluster file of this host is unknown", "不知道这台主机的集群文件"))
        }
        Err(error) => archive.lacks("instances", format!("{error:#}")),
    }
    let of_ours = |path: &PathBuf| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("rocketmq"));
    for unit in files(Path::new(UNITS)).into_iter().filter(of_ours) {
        archive.add_file(&format!("units/{}", name_of(&unit)), &unit)?;
    }
    match host::journal() {
        Ok(text) => archive.add("journal.txt", &text),
        Err(why) => {
            archive.lacks("journal.txt", why);
            Ok(())
        }
    }
}

/// Adds an instance's configuration, its console, and the ends of its logs. The logs are read as its account.
fn add_instance(
    archive: &mut Archive,
    folder: &str,
    (home, logs): (&Path, &Path),
    account: Option<Account>,
) -> std::io::Result<()> {
    for file in files(&home.join("conf")) {
        archive.add_file(&format!("{folder}/conf/{}", name_of(&file)), &file)?;
    }
    let console = home.join("console.log");
    if console.exists() {
        archive.add_tail(&format!("{folder}/console.log"), &console, LOG_TAIL)?;
    }
    let found = unprivileged::run(account, || logs_in(logs))?;
    if found.is_empty() {
        archive.lacks(&format!("{folder}/logs"), text!("there are no logs in {}", "{} 中没有日志", logs.display()));
    }
    for (log, text) in found {
        archive.add_read(&format!("{folder}/logs/{}", name_of(&log)), &log, text)?;
    }
    Ok(())
}

/// Returns the newest logs, each with its end.
fn logs_in(logs: &Path) -> Vec<(PathBuf, std::io::Result<String>)> {
    let mut found = files(logs);
    found.extend(files(&logs.join("rocketmqlogs")));
    found.retain(|path| path.extension().is_some_and(|it| it == "log"));
    found.sort_by_key(|path| std::cmp::Reverse(fs::symlink_metadata(path).and_then(|it| it.modified()).ok()));
    found.truncate(LOGS);
    found.into_iter().map(|log| (log.clone(), archive::tail(&log, LOG_TAIL))).collect()
}

/// Returns the plain files of a folder; empty if there is no such folder.
fn files(folder: &Path) -> Vec<PathBuf> {
    let names = untrusted::folder(folder).and_then(untrusted::names).unwrap_or_default();
    let paths = names.into_iter().map(|name| folder.join(name));
    let mut found: Vec<PathBuf> =
        paths.filter(|path| fs::symlink_metadata(path).is_ok_and(|it| it.is_file())).collect();
    found.sort();
    found
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests;
