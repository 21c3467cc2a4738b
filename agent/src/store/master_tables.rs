//! Keeps copies of a master's topics, consumer groups and offsets on its slave's host.
//!
//! A 5.x slave copies them itself only once a minute (`BrokerController`, 5.0.0-5.5.0). If it were promoted, newer
//! topics would be missing. The copies lie beside each store. Before a promoted slave starts, missing entries are added
//! to its own files.

use crate::{
    host::{
        accounts::Account,
        files::{self, FileError},
        unprivileged, untrusted,
    },
    rocketmq::{
        acl,
        remoting::{self, Broker, Client, RequestCode},
        tables::LONGEST,
    },
    store::offsets,
};
use rocketmq_agent_domain::{
    admission::offsets::{Offsets, promoted},
    desired::{Desired, Instance, launch::Launch},
    vocabulary::Role,
};
use serde_json::Value;
use std::{io, path::Path, sync::Arc, time::Duration};
use tokio::{sync::watch, time};

/// Pause between two copies.
const EVERY: Duration = Duration::from_secs(10);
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
pub fn spawn(desired: watch::Receiver<Arc<Desired>>) {
    tokio::spawn(async move {
        let client = Client::new(TIMEOUT);
        loop {
            let goal = Arc::clone(&desired.borrow());
            acl::renew(&client, &goal);
            for slave in goal.instances.iter().filter(|it| it.launch.role == Role::Slave) {
                if let Err(error) = keep(&client, slave).await {
                    // Other parts of the agent report an unreachable master.
                    tracing::debug!(instance = %slave.launch.instance, "its master's tables are not kept: {error:#}");
                }
            }
            time::sleep(EVERY).await;
        }
    });
}

async fn keep(client: &Client, slave: &Instance) -> anyhow::Result<()> {
    let Some(master) = slave.broker.as_ref().and_then(|broker| broker.master()) else { return Ok(()) };
    // The loop makes this folder, with the rights that RocketMQ's account needs.
    if !slave.launch.directory.exists() {
        return Ok(());
    }
    let broker = Broker::new(client, master.address.to_string(), TIMEOUT);
    fetch(&broker, &slave.launch.directory.join("master-tables"), TABLES.iter()).await
}

/// Writes tables of a broker into a folder, those that have changed.
///
/// # Errors
/// The broker does not answer, or the folder cannot be written.
pub(super) async fn fetch(
    broker: &Broker,
    folder: &Path,
    tables: impl Iterator<Item = &'static Table>,
) -> anyhow::Result<()> {
    for table in tables {
        let (text, path) = (broker.table(table.request).await?, folder.join(table.file));
        let kept = files::read(&path)?.unwrap_or_default();
        if kept == text {
            continue;
        }
        let text = remoting::quote_integer_keys(&text);
        if *kept != *text {
            serde_json::from_slice::<serde::de::IgnoredAny>(&text)?;
            for missing in folder.parent().into_iter().chain([folder]).filter(|it| !it.exists()) {
                files::make_directory(missing, 0o750, None)?;
            }
            files::write_file(&path, &text, MODE, None)?;
        }
    }
    Ok(())
}

/// Adds the last known entries of the master to a promoted slave's own files. Call this before the slave starts.
/// Existing topics, groups and offsets stay. Offsets beyond the end of their queue are reduced, because consumers would
/// skip the messages stored there next.
///
/// # Errors
/// A file cannot be read or written. That file is then unchanged.
pub fn take_over(launch: &Launch, account: Option<Account>) -> Result<(), FileError> {
    let Some(store) = &launch.store else { return Ok(()) };
    for table in &TABLES {
        let kept = files::read(&launch.directory.join("master-tables").join(table.file))?;
        let of_master: Option<Value> = kept.and_then(|kept| serde_json::from_slice(&kept).ok());
        let path = store.root.join("config").join(table.file);
        let merged = unprivileged::run(account, || merge(table, &path, of_master, &store.root.join("consumequeue")));
        merged.unwrap_or_else(|source| Err(files::failed(files::Doing::Read, &path)(source)))?;
    }
    Ok(())
}

fn merge(table: &Table, path: &Path, of_master: Option<Value>, queues: &Path) -> Result<(), FileError> {
    let failed = files::failed(files::Doing::Read, path);
    let text = untrusted::if_there(untrusted::read(path, LONGEST)).map_err(&failed)?;
    let own: Option<Value> = text.as_deref().and_then(|text| remoting::from_json(text).ok());
    let Some(mut merged) = own.clone().or_else(|| of_master.clone()) else { return Ok(()) };
    let other = of_master.unwrap_or_default();
    match (table.file, merged[table.key].as_object_mut(), other[table.key].as_object()) {
        (OFFSETS, ..) => {
            let read = |value: &Value| serde_json::from_value::<Offsets>(value[table.key].clone()).unwrap_or_default();
            let offsets = promoted(&read(&merged), &read(&other), |topic, queue| offsets::end_of(queues, topic, queue));
            merged[table.key] = serde_json::to_value(offsets).map_err(|error| failed(error.into()))?;
        }
        ("delayOffset.json", ..) => {}
        (_, Some(own), Some(other)) => {
            let missing: Vec<_> = other.iter().filter(|(name, _)| !own.contains_key(*name)).collect();
            own.extend(missing.into_iter().map(|(name, entry)| (name.clone(), entry.clone())));
        }
        _ => {}
    }
    if own.as_ref() == Some(&merged) {
        return Ok(());
    }
    let text = serde_json::to_vec(&merged).map_err(|error| failed(io::Error::from(error)))?;
    // An empty store does not have this folder yet.
    if let Some(folder) = path.parent().filter(|folder| !folder.exists()) {
        files::make_directory(folder, 0o750, None)?;
    }
    files::write_file(path, &text, MODE, None)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    fn merged(file: &str, own: Option<&str>, of_master: &str) -> String {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join(file);
        if let Some(own) = own {
            fs::write(&path, own).unwrap();
        }
        let table = TABLES.iter().find(|table| table.file == file).unwrap();
        merge(table, &path, Some(serde_json::from_str(of_master).unwrap()), dir.path()).unwrap();
        fs::read_to_string(path).unwrap()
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
