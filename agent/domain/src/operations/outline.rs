//! The cluster file of a new cluster. In: what a person says of it. Out: a short commented file, with nothing in it that follows
//! from the rest.

use super::conversion::OLDEST;
use crate::{
    language::Text,
    topology::{AGENT_PORT, CONTROLLER_PORT, MASTER_PORT, Mode, NAMESRV_PORT, SLAVE_PORT, SYNC_PORT},
    vocabulary::{Address, ClusterName, HostName, Version, Zone},
};
use std::path::PathBuf;
use toml::Value;

const HEAD: &str = "\
#:schema file:///usr/share/rocketmq-agent/cluster.schema.json
# Made by `rocketmq-agent init`. All hosts share this file: change it on one of them, then run `rocketmq-agent apply`.
# docs/cluster-file.md describes every key.
";

const ROLLOUT: &str = "\n[rollout]\nrestart = \"auto\"  # a change restarts the instances one after the other\n";

/// A new cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outline {
    pub name: ClusterName,
    pub mode: Mode,
    pub version: Version,
    /// Where the RocketMQ release lies: a path or a URL.
    pub source: String,
    /// In the order of the ring.
    pub hosts: Vec<OutlinedHost>,
    /// The folder of RocketMQ, if it is not the usual one.
    pub base_dir: Option<PathBuf>,
    /// Added to all usual ports, beside another cluster on these hosts.
    pub port_offset: u16,
}

/// One of its hosts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutlinedHost {
    pub name: HostName,
    /// Where the other hosts reach it.
    pub address: Address,
    pub zone: Option<Zone>,
}

impl Outline {
    /// Returns the text of the cluster file.
    pub fn text(&self) -> String {
        let Self { name, mode, version, source, hosts, base_dir, port_offset } = self;
        let quoted = |text: &str| Value::from(text).to_string();
        let (name, source) = (quoted(name.as_str()), quoted(source));
        let base_dir = base_dir.iter().map(|folder| format!("base_dir = {}\n", quoted(&folder.to_string_lossy())));
        let base_dir: String = base_dir.collect();
        let mut text = format!(
            "{HEAD}\n[cluster]\nname = {name}\nmode = \"{mode}\"  # {}\n{base_dir}\n[rocketmq]\nversion = \"{version}\"\nsource = {source}\n{ROLLOUT}",
            meaning(*mode)
        );
        if *port_offset > 0 {
            text += &ports(*mode, *port_offset);
        }
        if mode.waits_for_slave() && !version.is_5() {
            text += if *port_offset > 0 { "" } else { "\n[broker]\n" };
            text += "alone_on_4x = true  # a master without its slave waits for its disk, and still answers SEND_OK\n";
        }
        for OutlinedHost { name, address, zone } in hosts {
            text += &format!("\n[[host]]\nname = \"{name}\"\naddress = \"{address}\"\n");
            text += &zone.as_ref().map(|zone| format!("zone = \"{zone}\"\n")).unwrap_or_default();
        }
        text
    }
}

/// Returns the sections that move every port.
fn ports(mode: Mode, offset: u16) -> String {
    let [agent, sync, namesrv] = [AGENT_PORT, SYNC_PORT, NAMESRV_PORT].map(|port| port + offset);
    let [master, slave] = [MASTER_PORT, SLAVE_PORT].map(|port| port + offset);
    let mut text = format!(
        "\n# {offset} above the usual ports, which another cluster of these hosts has.\n[agent]\nport = {agent}\n\
         sync_port = {sync}\n\n[namesrv]\nport = {namesrv}\n\n[broker]\nport = {master}\n"
    );
    if mode.has_slaves() {
        text += &format!("slave_port = {slave}\n");
    }
    if mode.has_controllers() {
        text += &format!("\n[controller]\nport = {}\n", CONTROLLER_PORT + offset);
    }
    text
}

/// Returns the mode for so many hosts, where nobody says another one.
pub fn usual_mode(hosts: usize) -> Mode {
    if hosts > 1 { Mode::SyncSlaves } else { Mode::Single }
}

/// Returns what automatic failover costs a new cluster, and how one that could have it gets it.
pub fn failover(mode: Mode, version: Version, hosts: usize) -> Option<Text> {
    let cost = text!(
        "a controller JVM on three hosts, and in groups of two each send waits for the disk",
        "三台主机上各有一个 controller JVM，两个成员的组中每次发送都要等待磁盘"
    );
    if mode.has_controllers() {
        return Some(text!(
            "a lost master is replaced by itself. That costs {cost}",
            "丢失的主节点会自动被接替。代价是：{cost}"
        ));
    }
    let witness = if hosts < 3 { " --witness NAME=ADDRESS" } else { "" };
    (mode.has_slaves() && version >= OLDEST).then(|| {
        text!(
            "a lost master needs a person. `rocketmq-agent cluster convert controller{witness}` adds automatic failover at any time. That costs {cost}",
            "主节点丢失时需要人来处理。`rocketmq-agent cluster convert controller{witness}` 随时可以加上自动故障转移。代价是：{cost}"
        )
    })
}

/// Returns what a mode means, in a line.
pub fn meaning(mode: Mode) -> Text {
    match mode {
        Mode::Single => text!("one broker; its messages have no copy", "一个 broker；消息没有副本"),
        Mode::MultiMaster => text!("a master on each host; no message has a copy", "每台主机一个主节点；消息没有副本"),
        Mode::AsyncSlaves => text!(
            "each master has a slave on the next host, which may lag behind",
            "每个主节点在下一台主机上有一个从节点，它可能落后"
        ),
        Mode::SyncSlaves => text!(
            "each master has a slave on the next host; a send waits until both have the message",
            "每个主节点在下一台主机上有一个从节点；两者都有了消息，发送才算完成"
        ),
        Mode::Controller => text!(
            "controllers elect the master of each group, which needs three hosts",
            "每个组的主节点由 controller 选举，需要三台主机"
        ),
        Mode::Namesrvs => {
            text!("NameServers only, for the brokers of other clusters", "只有 NameServer，供其他集群的 broker 使用")
        }
        Mode::Dledger => text!(
            "the members of each group elect their leader, which needs three hosts",
            "每个组的成员自己选举领导者，需要三台主机"
        ),
    }
}

/// Returns the version that the name of an archive, folder or URL holds, if it holds exactly one.
pub fn version_in(source: &str) -> Option<Version> {
    let name = source.split(['?', '#']).next()?.trim_end_matches('/').rsplit('/').next()?;
    let numbers = name.split(|char: char| !(char.is_ascii_digit() || char == '.'));
    let mut versions = numbers.filter_map(|text| text.trim_matches('.').parse::<Version>().ok());
    let version = versions.next()?;
    versions.all(|other| other == version).then_some(version)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        placement::{openings::openings, place},
        topology,
    };
    use std::collections::BTreeSet;

    fn host(number: usize, zone: Option<&str>) -> OutlinedHost {
        let (name, address) = (format!("vm{number}"), format!("10.0.0.{number}"));
        OutlinedHost {
            name: name.parse().unwrap(),
            address: address.parse().unwrap(),
            zone: zone.map(|zone| zone.parse().unwrap()),
        }
    }

    fn outline(mode: Mode, hosts: usize) -> Outline {
        Outline {
            name: "DefaultCluster".parse().unwrap(),
            mode,
            version: Version::new(5, 5, 0),
            source: "/opt/dist/rocketmq-all-5.5.0-bin-release.zip".to_owned(),
            hosts: (1..=hosts).map(|number| host(number, None)).collect(),
            base_dir: None,
            port_offset: 0,
        }
    }

    #[test]
    fn the_file_of_two_hosts_is_short() {
        let text = "\
#:schema file:///usr/share/rocketmq-agent/cluster.schema.json
# Made by `rocketmq-agent init`. All hosts share this file: change it on one of them, then run `rocketmq-agent apply`.
# docs/cluster-file.md describes every key.

[cluster]
name = \"DefaultCluster\"
mode = \"2m-2s-sync\"  # each master has a slave on the next host; a send waits until both have the message

[rocketmq]
version = \"5.5.0\"
source = \"/opt/dist/rocketmq-all-5.5.0-bin-release.zip\"

[rollout]
restart = \"auto\"  # a change restarts the instances one after the other

[[host]]
name = \"vm1\"
address = \"10.0.0.1\"
zone = \"east\"

[[host]]
name = \"vm2\"
address = \"10.0.0.2\"
";
        let mut two = outline(usual_mode(2), 2);
        two.hosts[0] = host(1, Some("east"));
        assert_eq!(two.text(), text);
    }

    #[test]
    fn the_file_of_every_mode_is_valid() {
        for mode in Mode::ALL {
            let outline = outline(mode, if mode.is_single() { 1 } else { 3 });
            let mut topology = topology::read(&outline.text()).unwrap();
            topology.warnings.retain(|warning| warning.rule != "known-fault");
            assert_eq!(
                (topology.mode, topology.hosts.len(), topology.warnings),
                (mode, outline.hosts.len(), Vec::new())
            );
        }
    }

    #[test]
    fn a_cluster_beside_another_one_has_no_usual_port_and_no_usual_folder() {
        for mode in Mode::ALL {
            let hosts = if mode.is_single() { 1 } else { 3 };
            let usual = outline(mode, hosts);
            let beside =
                Outline { base_dir: Some("/var/lib/rocketmq_orders".into()), port_offset: 100, ..usual.clone() };
            let ports = |outline: &Outline| {
                let topology = topology::read(&outline.text()).unwrap();
                let placement = place(&topology, None).unwrap();
                assert_eq!(
                    Some(&topology.hosts[0].base_dir),
                    outline.base_dir.as_ref().or(Some(&"/var/lib/rocketmq".into()))
                );
                let openings = openings(&topology, &placement, &topology.hosts[0]);
                openings.iter().map(|opening| opening.port).collect::<BTreeSet<u16>>()
            };
            let (usual, beside) = (ports(&usual), ports(&beside));
            assert_eq!(beside, usual.iter().map(|port| port + 100).collect(), "{mode}");
        }
    }

    #[test]
    fn a_version_is_read_from_the_usual_names_only() {
        for name in [
            "/opt/dist/rocketmq-all-5.5.0-bin-release.zip",
            "rocketmq-5.5.0/",
            "https://archive.example.org/4.9.4/rocketmq-all-5.5.0-bin-release.zip?from=1.2.3",
            "/opt/5.5.0",
        ] {
            assert_eq!(version_in(name), Some(Version::new(5, 5, 0)), "{name}");
        }
        for name in ["/opt/5.5.0/release.zip", "rocketmq-5.5.zip", "4.9.4-to-5.5.0.zip", ""] {
            assert_eq!(version_in(name), None, "{name}");
        }
    }
}
