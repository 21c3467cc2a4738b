//! Keeps copies of a master's topics, consumer groups and offsets on its slave's host.
//!
//! A 5.x slave copies them itself only once a minute (`BrokerController`, 5.0.0-5.5.0). If it were promoted, newer
//! topics would be missing. The copies lie beside each store. Before a promoted slave starts, missing entries are added
//! to its own files.

use crate::{
    host::{
        accounts::Account,
        files::{self, FileError},
        presence, unprivileged, untrusted,
    },
    rocketmq::{
        acl,
        remoting::{self, Broker, Client, RemotingError, RequestCode},
        tables::LONGEST,
    },
    store::{first_topics, offsets},
    tasks::{self, Next, Task},
};
use rocketmq_agent_domain::{
    admission::offsets::{Offsets, promoted},
    desired::{Desired, Instance, launch::Launch},
    health::report::HostReport,
    rocketmq::tables::{Difference, differences},
    vocabulary::{InstanceName, Role},
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, Read},
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// Pause between two copies.
const EVERY: Duration = Duration::from_secs(10);
/// The same for all but the offsets, once a log has stood still for so long. No message depends on a newer topic then.
const AT_REST: Duration = Duration::from_secs(50);
const TIMEOUT: Duration = Duration::from_secs(5);
/// The mode that files get from the JVM's own umask.
const MODE: u32 = 0o640;

/// A table in `store/config` (4.5-5.5.0).
pub(super) struct Table {
    request: RequestCode,
    pub file: &'static str,
    /// The key whose value contains the entries.
    key: &'static str,
}

const OFFSETS: &str = "consumerOffset.json";
pub(super) const TABLES: [Table; 4] = [
    Table { request: RequestCode::GetAllTopicConfig, file: "topics.json", key: "topicConfigTable" },
    Table {
        request: RequestCode::GetAllSubscriptionGroupConfig,
        file: "subscriptionGroup.json",
        key: "subscriptionGroupTable",
    },
    Table { request: RequestCode::GetAllConsumerOffset, file: OFFSETS, key: "offsetTable" },
    // These offsets must never move forward: delayed messages in between would be lost.
    Table { request: RequestCode::GetAllDelayOffset, file: "delayOffset.json", key: "offsetTable" },
];

/// Starts to keep these copies for all slaves on this host, for as long as the agent runs.
pub fn spawn(desired: watch::Receiver<Arc<Desired>>, report: watch::Receiver<Option<Arc<HostReport>>>) {
    let task = MasterTables { desired, report, client: Client::new(TIMEOUT), paces: BTreeMap::new() };
    tasks::spawn(tasks::table::MASTER_TABLES, task);
}

/// When a slave's log last grew, and when all tables were last copied.
#[derive(Default)]
struct Pace {
    end: Option<(u64, Instant)>,
    copied_at: Option<Instant>,
}

impl Pace {
    /// Returns whether all tables are due. `end` is that of the log of a ready slave.
    fn is_due(&mut self, end: Option<u64>, now: Instant) -> bool {
        self.end = end.map(|end| self.end.filter(|it| it.0 == end).unwrap_or((end, now)));
        let is_at_rest = self.end.is_some_and(|(_, since)| now >= since + AT_REST);
        !is_at_rest || self.copied_at.is_none_or(|at| now >= at + AT_REST)
    }
}

struct MasterTables {
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    client: Client,
    paces: BTreeMap<InstanceName, Pace>,
}

impl Task for MasterTables {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let (goal, mut all) = (Arc::clone(&self.desired.borrow()), Ok(()));
        acl::renew(&self.client, &goal);
        for slave in goal.instances.iter().filter(|it| it.launch.role == Role::Slave) {
            let (name, report, now) = (&slave.launch.instance, self.report.borrow().clone(), Instant::now());
            let seen = report.iter().flat_map(|it| &it.instances).find(|it| it.instance == *name && it.is_ready());
            let pace = self.paces.entry(name.clone()).or_default();
            let is_due = pace.is_due(seen.and_then(|it| it.max_offset), now);
            let kept = keep(&self.client, slave, is_due).await;
            if is_due && kept.is_ok() {
                pace.copied_at = Some(now);
            }
            all = all.and(unless_silent(kept, slave));
        }
        all.map(|()| Next::After(EVERY))
    }
}

async fn keep(client: &Client, slave: &Instance, wants_all: bool) -> anyhow::Result<()> {
    let Some(master) = slave.broker.as_ref().and_then(|broker| broker.master()) else { return Ok(()) };
    // The loop makes this folder, with the rights that RocketMQ's account needs.
    if !presence::known(&slave.launch.directory)? || !super::copies::is_kept(&slave.launch) {
        return Ok(());
    }
    let tables = TABLES.iter().filter(|it| wants_all || it.file == OFFSETS);
    let master = Broker::new(client, master.address.to_string(), TIMEOUT);
    fetch(&master, &slave.launch.directory.join("master-tables"), tables).await
}

/// Copies a master's tables now.
///
/// # Errors
/// The master does not answer, or a table cannot be written.
pub async fn renew(master: &Broker, launch: &Launch) -> anyhow::Result<()> {
    fetch(master, &launch.directory.join("master-tables"), TABLES.iter()).await
}

/// Returns whether one of these topics may have a batch queue, by the copy of the master's topics. A copy that cannot be read
/// rules nothing out.
pub fn may_have_batch_queue(launch: &Launch, topics: &BTreeSet<&str>) -> bool {
    let is_batch = |it: &remoting::TopicConfig| it.attributes.get("queue.type").is_some_and(|it| it == "BatchCQ");
    let names_one = |text: Vec<u8>| {
        remoting::topics_of(&text).map_or(true, |all| topics.iter().filter_map(|it| all.get(*it)).any(is_batch))
    };
    let copy = launch.directory.join("master-tables").join(TABLES[0].file);
    !topics.is_empty() && files::read(&copy).map_or(true, |text| text.is_some_and(names_one))
}

fn is_silence(error: &anyhow::Error) -> bool {
    error.downcast_ref::<RemotingError>().is_some_and(|error| !error.is_answer())
}

/// Keeps a failure to fetch tables for an instance, unless the broker did not answer. Other findings name that.
pub(super) fn unless_silent(fetched: anyhow::Result<()>, instance: &Instance) -> anyhow::Result<()> {
    match fetched {
        Err(error) if is_silence(&error) => Ok(()),
        fetched => fetched.map_err(|error| error.context(instance.launch.instance.clone())),
    }
}

/// Writes tables of a broker into a folder, those that have changed. A table that fails does not keep back the others.
///
/// # Errors
/// The broker does not answer, or the first table that cannot be read or written.
pub(super) async fn fetch(
    broker: &Broker,
    folder: &Path,
    tables: impl Iterator<Item = &'static Table>,
) -> anyhow::Result<()> {
    let mut all = Ok(());
    for table in tables {
        match fetch_table(broker, folder, table).await {
            Err(error) if matches!(error.downcast_ref(), Some(RemotingError::Connect { .. })) => return Err(error),
            fetched => all = all.and(fetched),
        }
    }
    all
}

async fn fetch_table(broker: &Broker, folder: &Path, table: &Table) -> anyhow::Result<()> {
    let (text, path) = (broker.table(table.request).await?, folder.join(table.file));
    if holds(&path, &text) {
        return Ok(());
    }
    let text = remoting::quote_integer_keys(&text);
    if !holds(&path, &text) {
        serde_json::from_slice::<serde::de::IgnoredAny>(&text)?;
        for missing in folder.parent().into_iter().chain([folder]).filter(|it| !presence::of(it).is_present()) {
            files::make_directory(missing, 0o750, None)?;
        }
        files::write_file(&path, &text, MODE, None)?;
    }
    Ok(())
}

/// Returns whether a file has this content. It reads in parts, because a table can have megabytes.
fn holds(path: &Path, content: &[u8]) -> bool {
    let Ok(mut file) = untrusted::file(path) else { return content.is_empty() };
    let mut buffer = [0; 32 << 10];
    file.metadata().is_ok_and(|it| it.len() == content.len() as u64)
        && content.chunks(buffer.len()).all(|part| {
            let kept = &mut buffer[..part.len()];
            // `==` calls memcmp, which takes one byte at a time in musl.
            file.read_exact(kept).is_ok() && memchr::arch::all::is_equal(kept, part)
        })
}

/// Adds the last known entries of the master to the own files of a new or promoted slave. Call this before it starts.
/// Existing ones stay, unless a topic has fewer queues.
///
/// After a promotion, offsets beyond the end of their queue are reduced, because consumers would skip the messages stored
/// there next. A new slave keeps them: its queues are still empty, and consumers that ask it would read all messages again.
///
/// # Errors
/// A file cannot be read or written. That file is then unchanged.
pub fn take_over(launch: &Launch, account: Option<Account>) -> Result<(), FileError> {
    let Some(store) = &launch.store else { return Ok(()) };
    let queues = (launch.role == Role::Master).then(|| store.root.join("consumequeue"));
    for table in &TABLES {
        let kept = files::read(&launch.directory.join("master-tables").join(table.file))?;
        let of_master: Option<Value> = kept.as_ref().and_then(|kept| serde_json::from_slice(kept).ok());
        let first = kept.filter(|_| launch.role == Role::Master && table.file == TABLES[0].file && of_master.is_some());
        let path = store.root.join("config").join(table.file);
        let merged = unprivileged::run(account, || {
            merge(table, &path, of_master, queues.as_deref())?;
            first.map_or(Ok(()), |text| first_topics::set(&store.root, &text))
        });
        merged.unwrap_or_else(|source| Err(files::failed(files::Doing::Read, &path)(source)))?;
    }
    Ok(())
}

/// Deletes the copies of a member with controllers. Nothing renews them, and a later promotion would bring deleted
/// topics back.
///
/// # Errors
/// A file cannot be removed.
pub fn forget(launch: &Launch) -> io::Result<()> {
    let folder = launch.directory.join("master-tables");
    TABLES.iter().try_for_each(|table| untrusted::if_there(std::fs::remove_file(folder.join(table.file))).map(drop))
}

/// `queues` is the folder of the queues whose ends limit the offsets.
fn merge(table: &Table, path: &Path, of_master: Option<Value>, queues: Option<&Path>) -> Result<(), FileError> {
    let failed = files::failed(files::Doing::Read, path);
    let text = untrusted::if_there(untrusted::read(path, LONGEST)).map_err(&failed)?;
    let own: Option<Value> = text.as_deref().and_then(|text| remoting::from_json(text).ok());
    let Some(mut merged) = own.clone().or_else(|| of_master.clone()) else { return Ok(()) };
    let other = of_master.unwrap_or_default();
    match (table.file, merged[table.key].as_object_mut(), other[table.key].as_object()) {
        (OFFSETS, ..) => {
            let read = |value: &Value| serde_json::from_value::<Offsets>(value[table.key].clone()).unwrap_or_default();
            let offsets =
                promoted(&read(&merged), &read(&other), |topic, queue| offsets::end_of(queues?, topic, queue));
            merged[table.key] = serde_json::to_value(offsets).map_err(|error| failed(error.into()))?;
        }
        ("delayOffset.json", ..) => {}
        (_, Some(own), Some(other)) => {
            let queues = |entry: &Value| entry["readQueueNums"].as_u64();
            let due = differences(other, &*own).filter(|it| it.target.map(queues) < it.source.map(queues));
            let due = Vec::from_iter(due.filter_map(Difference::update).map(|(name, it)| (name.clone(), it.clone())));
            own.extend(due);
        }
        _ => {}
    }
    if own.as_ref() == Some(&merged) {
        return Ok(());
    }
    let text = serde_json::to_vec(&merged).map_err(|error| failed(io::Error::from(error)))?;
    // An empty store does not have this folder yet.
    if let Some(folder) = path.parent().filter(|folder| !presence::of(folder).is_present()) {
        files::make_directory(folder, 0o750, None)?;
    }
    files::write_file(path, &text, MODE, None)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::rocketmq::remoting::{
        FrameCodec, LARGEST_FRAME_LIMIT, RemotingCommand,
        scripted_peer::{ScriptedPeer, answer_to},
    };
    use std::fs;
    use tokio_util::codec::Encoder;

    #[test]
    fn topics_are_copied_in_every_pass_unless_the_log_stands_still() {
        let (mut pace, began) = (Pace::default(), Instant::now());
        let passes = [(0, Some(7)), (40, Some(7)), (50, Some(7)), (90, Some(7)), (100, Some(7)), (110, Some(8))];
        let due = passes.into_iter().chain([(170, Some(8)), (180, Some(8)), (190, None)]).map(|(second, end)| {
            let now = began + Duration::from_secs(second);
            pace.is_due(end, now).then(|| pace.copied_at = Some(now)).is_some()
        });
        assert_eq!(Vec::from_iter(due), [true, true, false, true, false, true, true, false, true]);
    }

    #[test]
    fn a_copy_is_outdated_by_any_byte_or_another_length() {
        let (file, table) = (tempfile::NamedTempFile::new().unwrap(), vec![b'x'; 70_001]);
        fs::write(&file, &table).unwrap();
        assert!(holds(file.path(), &table) && !holds(file.path(), &table[1..]));
        for at in [0, 32 << 10, 70_000] {
            let mut other = table.clone();
            other[at] = b'y';
            assert!(!holds(file.path(), &other), "{at}");
        }
    }

    /// Copies the tables of a master whose table of topics has this length. Returns the lengths of the copies.
    async fn copied(length: usize) -> (anyhow::Result<()>, Vec<Option<usize>>) {
        let master = ScriptedPeer::start(move |mut peer| async move {
            while let Some(request) = peer.request().await {
                let is_topics = request.code == RequestCode::GetAllTopicConfig as i32;
                if is_topics && length > LARGEST_FRAME_LIMIT {
                    return peer.send_bytes(&u32::try_from(length).unwrap().to_be_bytes()).await;
                }
                let body = format!("\"{}\"", "t".repeat(if is_topics { length - 2 } else { 0 })).into();
                let (answer, mut bytes) = (RemotingCommand { body, ..answer_to(&request) }, bytes::BytesMut::new());
                FrameCodec::with_limit(LARGEST_FRAME_LIMIT).encode(&answer, &mut bytes).unwrap();
                peer.send_bytes(&bytes).await;
            }
        })
        .await;
        let (folder, patience) = (tempfile::tempdir().unwrap(), Duration::from_secs(60));
        let broker = Broker::new(&Client::new(patience), master.address.clone(), patience);
        let fetched = fetch(&broker, folder.path(), TABLES.iter()).await;
        (fetched, TABLES.iter().map(|it| fs::read(folder.path().join(it.file)).ok().map(|it| it.len())).collect())
    }

    #[tokio::test]
    async fn a_table_of_more_than_16_mib_is_copied() {
        let (fetched, lengths) = copied(17 << 20).await;
        fetched.unwrap();
        assert_eq!(lengths, [Some(17 << 20), Some(2), Some(2), Some(2)]);
    }

    #[tokio::test]
    async fn a_table_that_is_too_long_is_an_error_and_the_others_are_copied() {
        let (fetched, lengths) = copied(LARGEST_FRAME_LIMIT + 1).await;
        assert!(!is_silence(&fetched.unwrap_err()));
        assert_eq!(lengths, [None, Some(2), Some(2), Some(2)]);
    }

    fn merged(file: &str, own: Option<&str>, of_master: &str) -> String {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join(file);
        if let Some(own) = own {
            fs::write(&path, own).unwrap();
        }
        let table = TABLES.iter().find(|table| table.file == file).unwrap();
        merge(table, &path, Some(serde_json::from_str(of_master).unwrap()), Some(dir.path())).unwrap();
        fs::read_to_string(path).unwrap()
    }

    #[test]
    fn queues_of_the_last_minute_are_there_after_a_promotion() {
        let [narrow, wide] =
            [1, 8].map(|count| format!(r#"{{"topicConfigTable":{{"A":{{"readQueueNums":{count}}}}}}}"#));
        assert_eq!(merged("topics.json", Some(&narrow), &wide), wide);
        assert_eq!(merged("topics.json", Some(&wide), &narrow), wide);
    }

    #[test]
    fn a_topic_of_the_last_minute_is_there_after_a_promotion_and_none_is_changed() {
        let own = r#"{"dataVersion":{"counter":1},"topicConfigTable":{"A":{"perm":6}}}"#;
        let master = r#"{"dataVersion":{"counter":2},"topicConfigTable":{"A":{"perm":2},"B":{"perm":6}}}"#;
        let wanted = r#"{"dataVersion":{"counter":1},"topicConfigTable":{"A":{"perm":6},"B":{"perm":6}}}"#;
        assert_eq!(merged("topics.json", Some(own), master), wanted);
        assert_eq!(merged("topics.json", None, master), master);
        assert_eq!(merged("topics.json", Some(wanted), master), wanted);
    }

    #[test]
    fn delayed_messages_are_never_passed_over() {
        let own = r#"{"offsetTable":{"3":7}}"#;
        assert_eq!(merged("delayOffset.json", Some(own), r#"{"offsetTable":{"3":9}}"#), own);
    }
}
