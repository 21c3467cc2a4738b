//! The files of a predecessor: its data, which change their owner, and its configuration, which stays its own. A process can
//! name any path. So the agent reads and writes as its account, and gives away only what that account owns.

use super::bars;
use crate::{
    host::{
        accounts::{self, Account},
        files, owners, presence, procfs, unprivileged,
        untrusted::{self, paths},
    },
    store::binds,
};
use anyhow::{Context, bail, ensure};
use rocketmq_agent_domain::{
    desired::{folders::Folders, launch::Launch},
    observed::DirectoryState,
    operations::adoption::{BarKind, Predecessor},
    rocketmq::properties,
};
use rustix::fs::OFlags;
use std::{
    collections::BTreeSet,
    fs,
    io::{self, Write},
    os::{fd::OwnedFd, unix::fs::MetadataExt},
    path::{Component, Path, PathBuf},
};

const LARGEST_KEYS: u64 = 16 << 20;
pub(super) const ROCKETMQ: Account = Account { uid: accounts::ID, gid: accounts::ID };

pub(super) fn account(process: &Predecessor) -> Account {
    Account { uid: process.uid, gid: process.gid }
}

/// Returns the trees that change their owner, without links on their way.
///
/// # Errors
/// The instance could not work in them, or they are not this process's data alone.
pub(super) fn trees(process: &Predecessor, launch: &Launch) -> anyhow::Result<Vec<PathBuf>> {
    let home = process.environment.get("ROCKETMQ_HOME").and_then(|it| process.on_host(Path::new(it)));
    let own = [process.conf(), home, process.on_host(&process.program)].into_iter().flatten();
    let own = Vec::from_iter(own.filter_map(|it| fs::canonicalize(it).ok()));
    for (point, source) in &launch.binds {
        if let Some(DirectoryState::Unusable(why)) = binds::observe(point, source) {
            bail!(text!("{} {why}", "{} {why}", point.display()));
        }
    }
    for tree in launch.data().into_iter().chain([&launch.directory]) {
        let real = fs::canonicalize(tree).unwrap_or_else(|_| tree.clone());
        if let Some(file) = own.iter().find(|it| it.starts_with(&real)) {
            bail!(text!(
                "{} lies in {}, which the agent takes over",
                "{} 位于 agent 要接管的 {} 中",
                file.display(),
                tree.display()
            ));
        }
    }
    let mut trees = Vec::new();
    for tree in launch.data() {
        let real = fs::canonicalize(tree).with_context(|| elsewhere(tree))?;
        ensure!(is_used(&real, process.pid)?, elsewhere(tree));
        let is_bound = launch.binds.values().any(|it| it == tree);
        if let Some(closed) =
            [tree, &real].into_iter().find_map(|it| files::closed_to(it, ROCKETMQ)).filter(|_| !is_bound)
        {
            bail!(text!(
                "user id {} may not enter {}: open it with `chmod o+x`, or run the broker on a store elsewhere",
                "用户 id {} 不能进入 {}：请用 `chmod o+x` 开放它，或让 broker 使用别处的存储",
                ROCKETMQ.uid,
                closed.display()
            ));
        }
        owners::check(&real, account(process), ROCKETMQ)?;
        trees.push(real);
    }
    // A store without a message has no log yet.
    if let Some((store, root)) = launch.store.as_ref().zip(trees.first())
        && let Ok(log) = store.commit_log.strip_prefix(&store.root).map(|it| root.join(it))
        && !files::entries(&root.join("consumequeue"))?.is_empty()
    {
        ensure!(is_used(&log, process.pid)?, elsewhere(&log));
    }
    Ok(trees)
}

fn elsewhere(folder: &Path) -> rocketmq_agent_domain::language::Text {
    text!(
        "it does not work in {}: name its folders in [host.stores] and [host.commit_logs]",
        "它不在 {} 中工作：请在 [host.stores] 和 [host.commit_logs] 中写明它的目录",
        folder.display()
    )
}

/// Returns whether a process has the lock or a log file in a folder open. In a container it knows them by other paths.
fn is_used(folder: &Path, pid: u32) -> anyhow::Result<bool> {
    let open = BTreeSet::from_iter(procfs::open_files(pid).flat_map(|it| it.metadata()).map(|it| (it.dev(), it.ino())));
    let names = files::entries(folder)?.into_iter().filter(|it| it == "lock" || it.parse::<u64>().is_ok());
    Ok(names.flat_map(|it| fs::symlink_metadata(folder.join(it))).any(|it| open.contains(&(it.dev(), it.ino()))))
}

pub(super) fn read(process: &Predecessor, path: &Path) -> anyhow::Result<Option<Vec<u8>>> {
    Ok(unprivileged::run(Some(account(process)), || files::read(path))??)
}

/// Reads a file of a container as its account, over no link.
fn read_inside(process: &Predecessor, path: &Path) -> io::Result<Option<Vec<u8>>> {
    let (Some(above), Some(name)) = (path.parent(), path.file_name()) else { return Ok(None) };
    let mut parts = above.components().filter(|it| matches!(it, Component::Normal(_)));
    let root = OwnedFd::from(procfs::open(format_args!("{}/root", process.pid))?);
    unprivileged::run(Some(account(process)), || {
        let folder = parts.try_fold(root, |folder, part| untrusted::folder_in(folder, part.as_os_str()));
        untrusted::if_there(folder.and_then(|it| untrusted::read_some(&untrusted::at_once(it, name)?, LARGEST_KEYS)))
    })?
}

pub(super) fn conf(process: &Predecessor) -> Option<Vec<u8>> {
    match process.bar(BarKind::Conf) {
        Some(bar) => bars::read(&bar.path).ok(),
        None => read(process, &process.conf()?).ok()?,
    }
}

pub(super) fn may_write(process: &Predecessor, path: &Path) -> bool {
    let open = || paths::open_with(path, OFlags::WRONLY | OFlags::NONBLOCK, 0);
    unprivileged::run(Some(account(process)), open).flatten().is_ok()
}

/// Writes its configuration file. The agent's unit cannot in most of /etc; the file then stays as RocketMQ last wrote it.
pub(super) fn restore(process: &Predecessor, text: &[u8]) {
    let Some(path) = process.conf().filter(|_| conf(process).is_some_and(|now| now != text)) else { return };
    let write = || paths::create(&path).and_then(|mut file| file.write_all(text).and_then(|()| file.sync_all()));
    let written = match process.bar(BarKind::Conf) {
        Some(bar) => bars::write(&bar.path, text),
        None => unprivileged::run(Some(account(process)), write).flatten(),
    };
    if let Err(error) = written {
        tracing::warn!(
            "cannot restore {}; look at its brokerPermission before you start it by hand: {error}",
            path.display()
        );
    }
}

/// Copies a NameServer's keys, such as the queues of ordered topics, while its process still shows where they are.
pub(super) fn copy_keys(process: &Predecessor, launch: &Launch) -> anyhow::Result<()> {
    let named = properties::parse(&conf(process).unwrap_or_default()).remove("kvConfigPath");
    let home = process.options().filter_map(|it| it.strip_prefix("-Duser.home=")).last().map(PathBuf::from);
    let home = home.or_else(|| match process.container {
        Some(_) => process.environment.get("HOME").map(PathBuf::from),
        None => Some(nix::unistd::User::from_uid(process.uid.into()).ok()??.dir),
    });
    let path = named.map(PathBuf::from).or_else(|| Some(home?.join("namesrv/kvConfig.json")));
    let Some(path) = path.map(|it| process.directory.join(it)) else { return Ok(()) };
    let text = match process.container {
        Some(_) => read_inside(process, &path)?,
        None if presence::of(&path).may_be_present() => read(process, &path)?,
        None => None,
    };
    let Some(text) = text else { return Ok(()) };
    let copy = Folders::at(launch.directory.clone()).namesrv().join("kvConfig.json");
    Ok(unprivileged::run(Some(ROCKETMQ), || paths::write(copy, text))??)
}
