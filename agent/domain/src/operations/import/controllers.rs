//! The controllers of a running cluster, as its brokers' `controllerAddr` names them.

use super::{found::Found, put};
use crate::{
    desired::folders::Folders,
    language::Text,
    placement::Placement,
    topology::Topology,
    vocabulary::{HostName, InstanceName, Role},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
};
use toml::{Table, Value};

fn entries(found: &Found) -> BTreeSet<&str> {
    let lists =
        found.brokers.iter().filter(|it| it.role() == Role::Member).filter_map(|it| it.config.get("controllerAddr"));
    lists.flat_map(|list| list.split(';')).map(str::trim).filter(|entry| !entry.is_empty()).collect()
}

/// Returns the port of each host's controller.
pub(super) fn ports(found: &Found) -> BTreeMap<IpAddr, u16> {
    let addresses = entries(found).into_iter().filter_map(|entry| entry.parse::<SocketAddr>().ok());
    addresses.map(|it| (found.host(it.ip()), it.port())).collect()
}

/// Writes where the controllers run. Returns a note for each one that has no IP address.
pub(super) fn write(found: &Found, hosts: &BTreeMap<IpAddr, HostName>, file: &mut Table) -> Vec<Text> {
    let names: Vec<Value> = ports(found).keys().filter_map(|it| hosts.get(it)).map(|it| it.as_str().into()).collect();
    if !names.is_empty() {
        put(file, &["controller", "hosts"], names);
    }
    let is_inside =
        |config: &BTreeMap<String, String>| config.get("enableControllerInNamesrv").is_some_and(|it| it == "true");
    if found.namesrvs.values().any(is_inside) {
        put(file, &["controller", "in_namesrv"], true);
    }
    let named = entries(found).into_iter().filter(|entry| entry.parse::<SocketAddr>().is_err());
    let note = |entry| {
        text!(
            "the controller {entry} was left out: add its host by hand",
            "controller {entry} 没有写入：请手工添加它的主机"
        )
    };
    named.map(note).collect()
}

/// Returns what a person does to hand the controllers over. They know the ids in the brokers' stores.
pub(super) fn hand_over(topology: &Topology, placement: &Placement) -> Option<Text> {
    let folders = placement.controllers.iter().filter_map(|seat| {
        let (name, role) = match seat.in_namesrv {
            true => (InstanceName::namesrv(), Role::Namesrv),
            false => (InstanceName::controller(), Role::Controller),
        };
        let store = Folders::new(&topology.host(&seat.host)?.base_dir, topology.layout, &name, role).store();
        Some(format!("{}:{}/dledger-{}", seat.host, store.display(), seat.self_id()))
    });
    let folders = folders.collect::<Vec<_>>().join(", ");
    (!folders.is_empty()).then(|| {
        text!(
            "the agent's controllers do not talk to others. Stop all controllers before it starts one, and move their folders dledger-* to {folders}",
            "agent 的 controller 不与其他 controller 通信。在它启动任何一个之前，请停止所有 controller，并把它们的 dledger-* 目录移到 {folders}"
        )
    })
}
