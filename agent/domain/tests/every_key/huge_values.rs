//! Tests values that are too large for any host. Each key of the cluster file either rejects them with a message or
//! accepts them, and no computation on an accepted file overflows.

use crate::{all_keys, file, written};
use proptest::prelude::*;
use rocketmq_agent_domain::{
    cluster_file::shape::{Key, Kind},
    desired::{HostFacts, Java, desired, memory::fits_limits},
    placement::place,
    rocketmq::catalogue::{self, File},
    topology,
    vocabulary::{Size, Version},
};

const MODES: [&str; 3] = ["2m-2s-sync", "dledger", "controller"];
const HUGE: [&str; 12] = [
    "0",
    "-1",
    "9223372036854775807",
    "18446744073709551615",
    "18446744073709551616",
    "1125899906842624",
    "1125899906842625",
    "16777215T",
    "1024T",
    "99999999999999999999G",
    "8760h",
    "18446744073709551615s",
];

fn is_size(key: &Key) -> bool {
    // The `max_lag` of consumers is a number of messages.
    matches!(key.kind, Kind::Text) && ["heap", "young", "direct_memory", "memory", "max_lag"].contains(&key.name)
}

fn can_be(key: &Key, value: &str) -> bool {
    match key.kind {
        Kind::Text => true,
        Kind::Integer => value.parse::<i64>().is_ok(),
        _ => false,
    }
}

/// Computes everything that follows from the file, for hosts of all sizes.
fn work_out(text: &str) {
    let Ok(topology) = topology::read(text) else { return };
    let Ok(placement) = place(&topology, None) else { return };
    let _ = fits_limits(&topology, &placement);
    for host in &topology.hosts {
        for memory in [0, 1 << 30, u64::MAX] {
            let java = Java { program: "/usr/bin/java".into(), release: 17 };
            let facts = HostFacts { memory: Size(memory), java };
            let _ = desired(&topology, &placement, &host.name, &facts);
        }
    }
}

#[test]
fn no_key_of_the_cluster_file_overflows_anything() {
    let keys = all_keys();
    assert!(keys.len() > 80, "{}", keys.len());
    for (path, key) in keys {
        for value in HUGE.into_iter().filter(|value| can_be(key, value)) {
            for mode in MODES {
                work_out(&file(mode, &[(path.clone(), written(key, value))]));
            }
        }
    }
}

#[test]
fn no_key_of_broker_conf_overflows_anything() {
    for key in catalogue::keys(File::Broker, Version::new(5, 5, 0)) {
        for value in ["9223372036854775807", "18446744073709551615", "-1"] {
            let path = ["broker", "config"].map(str::to_owned).to_vec();
            work_out(&file("2m-2s-sync", &[(path, format!("{} = \"{value}\"", key.name))]));
        }
    }
}

/// The first release accepted such sizes, so they are not refused.
#[test]
fn a_size_above_the_limit_counts_as_the_limit_and_says_so() {
    let sizes: Vec<_> = all_keys().into_iter().filter(|(_, key)| is_size(key)).collect();
    assert!(sizes.len() > 20, "{}", sizes.len());
    for (path, key) in sizes {
        for value in ["1025T", "18446744073709551615"] {
            let text = file("2m-2s-sync", &[(path.clone(), written(key, value))]);
            let at_the_limit = file("2m-2s-sync", &[(path.clone(), written(key, "1024T"))]);
            let read = topology::read(&text);
            assert_eq!(read.is_ok(), topology::read(&at_the_limit).is_ok(), "{path:?} {}", key.name);
            let Ok(topology) = read else { continue };
            let found = topology.warnings.iter().any(|it| it.key.ends_with(key.name) && it.what.contains("1024T"));
            assert!(found, "{path:?} {}: {:?}", key.name, topology.warnings);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..Default::default() })]
    /// Several at once, so that sums could overflow too.
    #[test]
    fn no_keys_together_overflow_anything(
        chosen in prop::collection::vec((any::<prop::sample::Index>(), prop::sample::select(&HUGE[..])), 1..12),
        mode in prop::sample::select(&MODES[..]),
    ) {
        let keys = all_keys();
        let keys: Vec<_> = keys.iter().filter(|(_, key)| matches!(key.kind, Kind::Integer) || is_size(key)).collect();
        let additions: Vec<_> = chosen
            .iter()
            .filter_map(|(index, value)| {
                let (path, key) = index.get(&keys);
                let value = if is_size(key) { "1024T" } else { value };
                can_be(key, value).then(|| (path.clone(), written(key, value)))
            })
            .collect();
        work_out(&file(mode, &additions));
    }
}
