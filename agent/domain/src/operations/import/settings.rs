//! Keys that were set on running brokers. Each one is written once, at the level of all brokers that share it.

use super::{found::Running, put};
use crate::{
    observed::adoption::is_set,
    rocketmq::{acl, flush},
    vocabulary::{Role, Version, is_secret},
};
use std::collections::BTreeMap;
use toml::{Table, Value};

type Config = BTreeMap<String, String>;

/// A broker with the keys that must be written for it alone.
pub(super) type Own<'f> = (&'f Running, Config);

/// Writes the keys that all brokers, all masters or all slaves share. Returns the others.
pub(super) fn write<'f>(brokers: &[&'f Running], version: Version, file: &mut Table) -> Vec<Own<'f>> {
    let mut left: Vec<Own<'_>> = brokers.iter().map(|broker| (*broker, set(broker, version))).collect();
    if !brokers.is_empty() && brokers.iter().all(|broker| serves_metrics(broker)) {
        put(file, &["metrics", "native"], "prom");
        left.iter_mut().for_each(|(_, config)| config.retain(|key, _| !METRICS.contains(&key.as_str())));
    }
    let levels: [(&[Role], &[&str]); 3] = [
        (&[Role::Master, Role::Slave], &["broker", "config"]),
        (&[Role::Master], &["broker", "master", "config"]),
        (&[Role::Slave], &["broker", "slave", "config"]),
    ];
    for (roles, path) in levels {
        let mut those: Vec<&mut Config> =
            left.iter_mut().filter(|(broker, _)| roles.contains(&broker.role())).map(|(_, config)| config).collect();
        let mut shared = those.first().map(|config| (**config).clone()).unwrap_or_default();
        shared.retain(|key, value| those.iter().all(|config| config.get(key) == Some(&*value)));
        put_keys(file, path, &shared);
        those.iter_mut().for_each(|config| config.retain(|key, _| !shared.contains_key(key)));
    }
    left
}

/// The keys that `[metrics]` stands for: the kind, the address, and the port before listenPort.
const METRICS: [&str; 3] = ["metricsExporterType", "metricsPromExporterHost", "metricsPromExporterPort"];

/// Returns whether a broker serves its metrics as `[metrics]` would have it.
fn serves_metrics(broker: &Running) -> bool {
    let wanted = ["PROM".to_owned(), broker.host().to_string(), (broker.address.port() - 1).to_string()];
    METRICS.iter().zip(wanted).all(|(key, value)| broker.config.get(*key) == Some(&value))
}

/// Returns the keys that somebody set. Keys of access control are left out, because it has its own table. So are
/// secrets, because others can read the file, and a flush mode that an agent manages.
fn set(broker: &Running, version: Version) -> Config {
    let keys = broker.config.iter().map(|(key, value)| (key.clone(), value.trim().to_owned()));
    let is_of_acl = |key: &str| is_secret(key) || acl::derived_key(key).is_some();
    let is_managed = |key: &str| key == flush::KEY && flush::is_switchable(&broker.config);
    keys.filter(|(key, value)| !is_of_acl(key) && !is_managed(key) && is_set(key, value, version)).collect()
}

/// Writes keys as a person would: numbers and flags without quotes.
pub(super) fn put_keys(table: &mut Table, path: &[&str], config: &Config) {
    for (key, value) in config {
        let value = match (value.parse::<i64>(), value.parse::<bool>()) {
            (Ok(number), _) if number.to_string() == *value => Value::Integer(number),
            (_, Ok(flag)) => Value::Boolean(flag),
            _ => Value::String(value.clone()),
        };
        put(table, &[path, &[key.as_str()]].concat(), value);
    }
}
