//! Keeps copies of a broker's files with topics, consumer groups and offsets. They are needed if both a file and
//! RocketMQ's `.bak` beside it are damaged.
//!
//! The copies are outside the store. A damaged file is never copied, and a copy is restored only when a person orders
//! it.

use super::{deletions::Deletions, exported, lost_tables};
use crate::{
    host::{
        accounts::Account,
        clock,
        files::{self, FileError},
        presence, unprivileged, untrusted,
    },
    rocketmq::{
        acl,
        remoting::{Broker, Client},
        tables::{self, LONGEST},
    },
    tasks::{self, Next, Task, table},
};
use rocketmq_agent_domain::{
    desired::{Desired, launch::Launch},
    vocabulary::Timestamp,
};
use std::{
    fs::{self, File},
    io::{self, Read, Seek},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use tokio::{sync::watch, task};

/// Pause between two checks of all files.
const LOOK: Duration = Duration::from_secs(20);
const TIMEOUT: Duration = Duration::from_secs(5);
/// Shortest time between two copies of a file, and the number of copies to keep of each.
const EVERY: Duration = Duration::from_secs(600);
const KEPT: usize = 5;
/// Number of days of which the last copy is kept too: a deleted topic may be missed only after a weekend.
const DAYS: u64 = 14;
const DAY: Duration = Duration::from_secs(24 * 3600);

/// Files in `store/config`, each with the key that a valid file must have (4.7.0-5.5.0).
pub const FILES: [(&str, &str); 3] = [
    ("topics.json", "topicConfigTable"),
    ("subscriptionGroup.json", "subscriptionGroupTable"),
    ("consumerOffset.json", "offsetTable"),
];

/// Starts to keep copies of the files of all brokers on this host, for as long as the agent runs.
pub fn spawn(desired: watch::Receiver<Arc<Desired>>, owner: Option<Account>) {
    let (client, deletions) = (Client::new(TIMEOUT), Deletions::default());
    tasks::spawn(table::TABLE_COPIES, TableCopies { desired, owner, client, deletions });
}

struct TableCopies {
    desired: watch::Receiver<Arc<Desired>>,
    owner: Option<Account>,
    client: Client,
    deletions: Deletions,
}

impl Task for TableCopies {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let (goal, client, owner) = (Arc::clone(&self.desired.borrow()), &self.client, self.owner);
        acl::renew(client, &goal);
        let mut exports = Ok(());
        for it in goal.instances.iter().filter(|it| is_kept(&it.launch)) {
            exports = exports.and(super::master_tables::unless_silent(exported::export(client, it).await, it));
        }
        // Files may be long, so read them in a blocking task and not on the async runtime.
        let shared = Arc::clone(&goal);
        let copies = task::spawn_blocking(move || keep_all(&shared, owner)).await?;
        for it in goal.instances.iter().filter(|it| is_kept(&it.launch)) {
            // Without an answer, whatever is missing counts as lost.
            let _ = self.deletions.look(&Broker::new(client, it.address.to_string(), TIMEOUT), &it.launch).await;
        }
        copies?;
        exports.map(|()| Next::After(LOOK))
    }
}

/// A broker that the agent only watches has no folder of the agent.
pub(super) fn is_kept(launch: &Launch) -> bool {
    !crate::host::hands::are_off() || super::mark::read(launch).is_ok_and(|mark| mark.is_some())
}

/// A broker whose files fail does not hold up the others.
fn keep_all(goal: &Desired, owner: Option<Account>) -> Result<(), FileError> {
    let all = goal.instances.iter().map(|instance| &instance.launch).filter(|it| is_kept(it));
    Vec::from_iter(all.map(|launch| keep(launch, owner, clock::now(), false))).into_iter().collect()
}

/// Copies each valid file that has changed since its last copy, if that copy is old enough or a person asks. The
/// broker's files are opened as the account; the copies belong to the agent and are in its own folder.
///
/// # Errors
/// A file cannot be read or written.
pub fn keep(launch: &Launch, account: Option<Account>, now: Timestamp, is_asked: bool) -> Result<(), FileError> {
    copy(launch, account, now, if is_asked { Occasion::Order } else { Occasion::Routine })
}

/// Copies the files of a stopped broker after the agent has removed entries on purpose. They then count as no loss. A
/// loss that was found before stays.
///
/// # Errors
/// A file cannot be read or written.
pub fn keep_edited(launch: &Launch, account: Option<Account>) -> Result<(), FileError> {
    if lost_tables::has_loss(launch) { Ok(()) } else { copy(launch, account, clock::now(), Occasion::Edit) }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Occasion {
    Routine,
    Order,
    Edit,
}

fn copy(launch: &Launch, account: Option<Account>, now: Timestamp, occasion: Occasion) -> Result<(), FileError> {
    let Some(store) = &launch.store else { return Ok(()) };
    let (folder, exported) = (folder(launch), exported::folder(launch));
    // The export belongs to the agent itself.
    let (from, account) =
        if presence::known(&exported)? { (exported, None) } else { (store.root.join("config"), account) };
    for (name, table) in FILES {
        let path = from.join(name);
        let Some((file, written)) = open(&path, account)? else { continue };
        let copies = copies(launch, name)?;
        if let Some((at, copy)) = copies.last() {
            let is_early = occasion == Occasion::Routine && now < *at + EVERY;
            // Earlier checks have compared an older file.
            let is_compared = is_early && written + 3 * LOOK < now;
            if *at >= written
                || is_compared
                || occasion != Occasion::Edit
                    && lost_tables::has_lost(launch, (name, table), copy, (&file, written), now)?
                || is_early
            {
                continue;
            }
        }
        if !presence::known(&folder)? {
            files::make_directory(&folder, 0o750, None)?;
        }
        let mut is_good = true;
        // Check the copy and not the original, because the broker may write to the file while it is read.
        (&file).rewind().map_err(files::failed(files::Doing::Read, &path))?;
        let copied = files::write_with(&folder.join(format!("{name}.{}", written.0)), 0o640, None, |copy| {
            io::copy(&mut (&file).take(LONGEST), copy)?;
            copy.rewind()?;
            is_good = tables::is_whole(copy, table);
            if is_good { Ok(()) } else { Err(io::ErrorKind::InvalidData.into()) }
        });
        match copied {
            Err(_) if !is_good => continue,
            copied => copied?,
        }
        for (_, old) in outdated(&copies, now) {
            fs::remove_file(old).map_err(files::failed(files::Doing::Remove, old))?;
        }
    }
    Ok(())
}

/// Returns the copies to delete when a new one is there. The newest stay, and the last one of each day.
fn outdated(copies: &[(Timestamp, PathBuf)], now: Timestamp) -> impl Iterator<Item = &(Timestamp, PathBuf)> {
    let day = |at: Timestamp| at.0 / DAY.as_millis() as u64;
    let older = &copies[..(copies.len() + 1).saturating_sub(KEPT)];
    let is_last = move |index: usize| copies.get(index + 1).is_some_and(|(next, _)| day(*next) > day(copies[index].0));
    let old = older.iter().enumerate().filter(move |(index, (at, _))| !is_last(*index) || day(*at) + DAYS < day(now));
    old.map(|(_, copy)| copy)
}

/// A file that RocketMQ cannot read, and its newest valid copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Torn {
    /// The damaged file.
    pub path: PathBuf,
    /// When the copied version was written, and the path of the copy. None if there is no copy.
    pub copy: Option<(Timestamp, PathBuf)>,
}

/// Returns the files that are damaged together with their `.bak`.
///
/// # Errors
/// A file cannot be read.
pub fn torn(launch: &Launch, account: Option<Account>) -> Result<Vec<Torn>, FileError> {
    // Without an export: RocksDB notices damage itself.
    let has_export = presence::known(&exported::folder(launch))?;
    let Some(store) = launch.store.as_ref().filter(|_| !has_export) else {
        return Ok(Vec::new());
    };
    let mut found = Vec::new();
    for (name, table) in FILES {
        let path = store.root.join("config").join(name);
        if is_good(&path, table, account)? || is_good(&path.with_extension("json.bak"), table, account)? {
            continue;
        }
        let copy = copies(launch, name)?.pop();
        // A file that never existed is not damaged.
        if copy.is_some() || fs::symlink_metadata(&path).is_ok() {
            found.push(Torn { path, copy });
        }
    }
    Ok(found)
}

/// Replaces a damaged file with its copy and keeps the damaged one beside it. Nothing may run on the store meanwhile.
///
/// # Errors
/// A file cannot be read or written.
pub fn put_back(torn: &Torn, account: Option<Account>) -> Result<(), FileError> {
    let Some((_, copy)) = &torn.copy else { return Ok(()) };
    let mut good = untrusted::file(copy).map_err(files::failed(files::Doing::Read, copy))?;
    // Write to the store as the account, not as the caller. A planted link then leads only to files that the account
    // can write anyway.
    let put = || {
        let before = torn.path.with_extension("json.torn");
        match untrusted::file(&torn.path) {
            Ok(found) => {
                files::write_with(&before, 0o640, None, |file| io::copy(&mut found.take(LONGEST), file).map(drop))?
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            // It is not a regular file, or it is a link.
            Err(_) => fs::rename(&torn.path, &before).map_err(files::failed(files::Doing::PutAside, &torn.path))?,
        }
        files::write_with(&torn.path, 0o640, None, |file| io::copy(&mut good, file).map(drop))
    };
    unprivileged::run(account, put).map_err(files::failed(files::Doing::PutBack, &torn.path))?
}

pub(super) fn folder(launch: &Launch) -> PathBuf {
    launch.directory.join("config-copies")
}

/// Opens a file for copying and returns when it was written. None if it is missing or too long.
fn open(path: &Path, account: Option<Account>) -> Result<Option<(File, Timestamp)>, FileError> {
    let failed = files::failed(files::Doing::LookAt, path);
    let file = match unprivileged::run(account, || untrusted::file(path)).and_then(|opened| opened) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(failed(source)),
    };
    let found = file.metadata().map_err(&failed)?;
    let at = found.modified().map_err(failed)?;
    Ok((found.len() <= LONGEST).then(|| (file, at.into())))
}

/// Whether RocketMQ can read the file. False if it is missing, empty, damaged or not a regular file.
fn is_good(path: &Path, table: &str, account: Option<Account>) -> Result<bool, FileError> {
    match unprivileged::run(account, || untrusted::file(path)).and_then(|opened| opened) {
        Ok(file) => Ok(tables::is_whole(&file, table)),
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::Other) => Ok(false),
        // A table of another owner may be whole, and newer than every copy.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied && path.is_symlink() => Ok(false),
        Err(error) => Err(files::failed(files::Doing::Read, path)(error)),
    }
}

/// Returns all copies of a file with the time when the copied version was written, oldest first.
pub fn copies(launch: &Launch, name: &str) -> Result<Vec<(Timestamp, PathBuf)>, FileError> {
    let folder = folder(launch);
    let of = |entry: &String| {
        let at = entry.strip_prefix(name)?.strip_prefix('.')?.parse().ok().map(Timestamp)?;
        Some((at, folder.join(entry)))
    };
    let mut found: Vec<(Timestamp, PathBuf)> = files::entries(&folder)?.iter().filter_map(of).collect();
    found.sort();
    Ok(found)
}

/// Returns the launch of a broker with its store in this folder.
#[cfg(test)]
#[allow(clippy::unwrap_used)]
pub(crate) fn launch_for_tests(home: &Path) -> Launch {
    use rocketmq_agent_domain::{desired::launch::StoreIdentity, vocabulary::Role};
    use std::collections::BTreeMap;
    Launch {
        instance: "broker-a".parse().unwrap(),
        role: Role::Master,
        program: "/j".into(),
        java_release: None,
        arguments: Vec::new(),
        environment: BTreeMap::new(),
        directory: home.to_owned(),
        console: home.join("console.log"),
        logs: Vec::new(),
        store: Some(StoreIdentity {
            root: home.join("store"),
            commit_log: home.join("store/commitlog"),
            format: Default::default(),
            cluster: "C".to_owned(),
            broker: "broker-a".parse().unwrap(),
        }),
        service: None,
        offsets_of: Vec::new(),
        partners: Vec::new(),
        ports: Vec::new(),
        stop_deadline: Duration::ZERO,
        limits: Default::default(),
        written: Vec::new(),
        binds: Default::default(),
        fingerprint: String::new(),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn launch(home: &Path) -> Launch {
        fs::create_dir_all(home.join("store/config")).unwrap();
        launch_for_tests(home)
    }

    fn write(launch: &Launch, name: &str, text: &str, second: u64) {
        let path = launch.directory.join("store/config").join(name);
        fs::write(&path, text).unwrap();
        let file = File::options().write(true).open(path).unwrap();
        file.set_modified(Timestamp(second * 1000).into()).unwrap();
    }

    #[test]
    fn good_files_are_copied_when_they_change_and_few_copies_are_kept() {
        let home = tempfile::tempdir().unwrap();
        let launch = launch(home.path());
        keep(&launch, None, Timestamp::default(), false).unwrap();
        assert!(!folder(&launch).exists(), "nothing to copy");
        let looks = |at: u64, text: &str| {
            write(&launch, "topics.json", text, at);
            keep(&launch, None, Timestamp(at * 1000), false).unwrap();
            let copies = copies(&launch, "topics.json").unwrap();
            copies.iter().map(|(at, _)| at.0 / 1000).collect::<Vec<_>>()
        };
        for at in (1000..9000).step_by(1000) {
            looks(at, &format!("{{\"topicConfigTable\":{{\"T{at}\":{{}}}}}}"));
        }
        assert_eq!(looks(9000, r#"{"topicConfigTable":{}}"#), [5000, 6000, 7000, 8000, 9000]);
        assert_eq!(looks(9599, r#"{"topicConfigTable":{"T":{}}}"#)[4], 9000, "not every few seconds");
        assert_eq!(looks(9600, r#"{"topicConfigTable":{"T":{}}}"#)[4], 9600);
        assert_eq!(looks(99_000, r#"{"topicConfigTable":{"T"#)[4], 9600, "it is torn");
        let of_day = |day: u64| looks(day * 86400, &format!("{{\"topicConfigTable\":{{\"D{day}\":{{}}}}}}"));
        (2..20).for_each(|day| drop(of_day(day)));
        let days: Vec<u64> = of_day(20).into_iter().map(|at| at / 86400).collect();
        assert_eq!(days, (6..=20).collect::<Vec<_>>(), "one of each day, for two weeks");
    }

    #[test]
    fn the_newest_copy_is_put_back_where_the_file_and_rocketmqs_own_copy_are_torn() {
        let home = tempfile::tempdir().unwrap();
        let launch = launch(home.path());
        let (first, second) = (r#"{"offsetTable":{"T@g":{0:5}}}"#, r#"{"offsetTable":{"T@g":{0:6}}}"#);
        for (text, at) in [(first, 1), (second, 2000)] {
            write(&launch, "consumerOffset.json", text, at);
            keep(&launch, None, Timestamp(at * 1000), false).unwrap();
        }
        write(&launch, "consumerOffset.json", "", 3);
        write(&launch, "consumerOffset.json.bak", first, 3);
        assert_eq!(torn(&launch, None).unwrap(), [], "RocketMQ takes its own");
        write(&launch, "consumerOffset.json.bak", "{\"offset", 3);
        let found = torn(&launch, None).unwrap();
        assert_eq!(found.len(), 1);
        put_back(&found[0], None).unwrap();
        let config = launch.directory.join("store/config");
        assert_eq!(fs::read_to_string(config.join("consumerOffset.json")).unwrap(), second);
        assert_eq!(fs::read_to_string(config.join("consumerOffset.json.torn")).unwrap(), "");
        assert_eq!(torn(&launch, None).unwrap(), []);
    }
}
