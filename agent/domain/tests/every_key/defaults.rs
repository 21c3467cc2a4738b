//! Tests that a key's documented default is the real one: `docs/reference/cluster-file.md` is generated from the same
//! table.

use crate::{all_keys, file, written};
use rocketmq_agent_domain::{
    cluster_file::shape::Key,
    desired::{HostFacts, Java, desired},
    placement::place,
    topology,
    vocabulary::Size,
};

/// Returns everything that follows from a file: what each host runs, and how the agents behave.
fn outcome(text: &str) -> Result<String, String> {
    let topology = topology::read(text).map_err(|problems| format!("{problems:?}"))?;
    let placement = place(&topology, None).map_err(|error| error.to_string())?;
    let java = Java { program: "/usr/bin/java".into(), release: 17 };
    let facts = HostFacts { memory: Size(64 << 30), java };
    let hosts = topology.hosts.iter().map(|host| desired(&topology, &placement, &host.name, &facts));
    let hosts = hosts.collect::<Result<Vec<_>, _>>().map_err(|error| error.to_string())?;
    let follows = (topology.max_lag, topology.sync, topology.restart, topology.hangs, &topology.hosts, &topology.acl);
    Ok(format!("{follows:?} {hosts:?}"))
}

/// Defaults that refer to the value of another key.
const OTHER_KEYS: [&str; 6] =
    ["address", "rocketmq.version", "rocketmq.java_home", "cluster.base_dir", "agent.port", "agent.sync_port"];

fn literal(key: &Key) -> Option<&'static str> {
    let value = key.default.strip_prefix('`')?.strip_suffix('`')?;
    // A default with two values in backticks is a sentence.
    (!OTHER_KEYS.contains(&value) && !value.contains('`')).then_some(value)
}

#[test]
fn a_key_that_is_left_out_has_its_documented_default() {
    let mut compared = Vec::new();
    for (path, key) in all_keys() {
        let Some(default) = literal(key) else { continue };
        for mode in ["2m-2s-sync", "controller"] {
            // A service runs if its table exists. Its jar and the administrator's name have no default.
            let table = match path.first().map(String::as_str) {
                Some("dashboard" | "exporter") => format!("source = \"/s.jar\"\nsha256 = \"{}\"", "1".repeat(64)),
                Some("acl") => "access_key = \"administrator\"".to_owned(),
                _ => String::new(),
            };
            let without = [(path.clone(), table)];
            let with = [without[0].clone(), (path.clone(), written(key, default))];
            let Ok(left_out) = outcome(&file(mode, &without)) else { continue };
            assert!(outcome(&file(mode, &with)) == Ok(left_out), "{path:?} {} = {default}", key.name);
            compared.push(key.name);
            break;
        }
    }
    assert!(compared.len() > 20, "{compared:?}");
}
