//! Removes a host's instances for good: the order in which they stop, what speaks against the removal, and which files
//! in their folders belong to the agent. In: what the host has, and the reports of the other hosts. Out: objections and
//! waves. Nothing is removed here.

use crate::{
    desired::{Desired, ExpectedBroker, Instance, Partner},
    health::{
        in_sync::Lag,
        report::{HostReport, State},
    },
    language::Text,
    vocabulary::{Fact, HostName, InstanceName, Role},
};
use std::collections::{BTreeMap, BTreeSet};

/// The reports of the other hosts' agents.
pub type Others = BTreeMap<HostName, Fact<HostReport>>;

/// Returns the order for stopping, in waves: services, slaves, masters, the controller, and at last the NameServer,
/// when the brokers have unregistered from it.
pub fn waves<'i>(instances: impl Iterator<Item = (&'i InstanceName, Role)>) -> Vec<Vec<InstanceName>> {
    let all: Vec<(&InstanceName, Role)> = instances.collect();
    let of = |role: Role| -> Vec<InstanceName> {
        all.iter().filter(|(_, its)| *its == role).map(|(name, _)| (*name).clone()).collect()
    };
    let brokers = [of(Role::Slave), of(Role::Master).into_iter().chain(of(Role::Member)).collect()];
    let services = [Role::Proxy, Role::Dashboard, Role::Exporter].into_iter().flat_map(of).collect();
    let all = [services].into_iter().chain(brokers).chain([of(Role::Controller), of(Role::Namesrv)]);
    all.filter(|wave| !wave.is_empty()).collect()
}

/// Returns why this host should not leave now, one sentence each; empty if nothing speaks against it. An instance that
/// does not run causes an objection only if its data are deleted too.
pub fn objections(
    desired: &Desired,
    running: &BTreeSet<InstanceName>,
    others: &Others,
    deletes_data: bool,
) -> Vec<Text> {
    let mut objections = Vec::new();
    for instance in &desired.instances {
        let name = &instance.launch.instance;
        if !running.contains(name) && !deletes_data {
            continue;
        }
        if instance.launch.role == Role::Namesrv {
            if desired.namesrvs.len() == 1 && !others.is_empty() && running.contains(name) {
                objections.push(text!(
                    "this host has the only NameServer: without it, clients cannot find any broker",
                    "唯一的 NameServer 在这台主机上：没有它，集群的客户端找不到任何 broker"
                ));
            }
        } else if instance.launch.role == Role::Proxy {
            objections.extend(only_proxy(name, running, others));
        } else if instance.launch.role == Role::Member {
            objections.extend(other_members(instance, others));
        } else {
            objections.extend(replicating_members(instance, others, deletes_data));
        }
    }
    objections
}

/// gRPC clients need at least one ready proxy.
fn only_proxy(name: &InstanceName, running: &BTreeSet<InstanceName>, others: &Others) -> Option<Text> {
    let reports = others.values().filter_map(Fact::known);
    let has = |report: &HostReport| report.instances.iter().any(|it| it.role == Role::Proxy && it.is_ready());
    let alone = running.contains(name) && !others.is_empty() && !reports.into_iter().any(has);
    alone.then(|| {
        text!(
            "no other host is known to have a ready proxy, so gRPC clients may be unable to connect",
            "没有看到别的主机上有就绪的 proxy：gRPC 客户端找不到别的"
        )
    })
}

/// Returns what is wrong with the members that a broker replicates with. After the removal, one of them has to serve.
fn replicating_members(instance: &Instance, others: &Others, deletes_data: bool) -> Option<Text> {
    let broker = instance.broker.as_ref()?;
    let objections =
        broker.partners.iter().map(|partner| other_member(instance, broker, partner, others, deletes_data));
    objections.reduce(Option::and)?
}

fn other_member(
    instance: &Instance,
    broker: &ExpectedBroker,
    partner: &Partner,
    others: &Others,
    deletes_data: bool,
) -> Option<Text> {
    let own = instance.launch.role;
    let its = if own == Role::Master { Role::Slave } else { Role::Master };
    let (group, host) = (&broker.group, &partner.host);
    let without = text!(
        "removing the {own} of {group} leaves only its {its} on {host}, ",
        "去掉这里 {group} 的{own}，就只剩 {host} 上它的{its}，而"
    );
    let report = match others.get(host) {
        Some(Fact::Known(report)) => report,
        Some(Fact::Unknown(why)) => {
            return Some(text!("{without}whose state is unknown: {why}", "{without}不知道那一个怎样：{why}"));
        }
        None => {
            return Some(text!(
                "{without}whose state is unknown, because its agent was not asked",
                "{without}没有向谁问过那一个怎样"
            ));
        }
    };
    let Some(other) = report.instances.iter().find(|it| it.instance == instance.launch.instance) else {
        return Some(text!("{without}which the agent there does not know", "{without}那里的 agent 不知道它"));
    };
    if other.state != State::Ready {
        let why = other.reasons.first().map(|cause| text!(": {}", "：{}", cause.what)).unwrap_or_default();
        return Some(text!("{without}which is {}{why}", "{without}那一个{}{why}", other.state));
    }
    if !deletes_data || own != Role::Master {
        return None;
    }
    // Messages that only this store has would be lost for good.
    Some(match (other.lag, other.missing_history) {
        (Some(lag), None | Some(0)) if lag.is_zero() => return None,
        (Some(lag), Some(bytes)) if lag.is_zero() => {
            text!("{without}which lacks {bytes} bytes of older messages", "{without}它缺少 {bytes} 字节较早的消息")
        }
        (Some(Lag(bytes)), _) => text!("{without}which is {bytes} bytes behind", "{without}它落后 {bytes} 字节"),
        (None, _) => text!("{without}whose lag is unknown", "{without}不知道它落后多少"),
    })
}

/// Returns what is wrong with the other members of a group that elects its master. Enough of them must be in sync to
/// continue without this one; they then have every acknowledged message.
fn other_members(instance: &Instance, others: &Others) -> Option<Text> {
    let broker = instance.broker.as_ref()?;
    let elections = broker.elections.as_ref()?;
    let is_ready = |host: &HostName| {
        let report = others.get(host).and_then(Fact::known);
        let its = report.and_then(|report| report.instances.iter().find(|it| it.instance == instance.launch.instance));
        its.is_some_and(|it| it.state == State::Ready)
    };
    let ready = elections.others.iter().filter(|other| is_ready(&other.host)).count();
    let (group, least, all) = (&broker.group, elections.least, elections.others.len());
    (ready < least).then(|| {
        text!(
            "ready members of {group} without this host: {ready} of {all}; it needs {least}",
            "去掉这里 {group} 的成员，它另外 {all} 个成员中已知就绪的有 {ready} 个，而它需要 {least} 个"
        )
    })
}

/// The owner of an entry in an instance's folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// The agent, or the program that it runs: the entry is removed.
    Own,
    /// A folder with some entries that belong to the agent.
    Folder,
    /// Data of users: it stays, unless the operator explicitly asks for its removal.
    Data,
    /// Unknown: the entry stays and is reported.
    Foreign,
}

/// Returns the owner of an entry in the instance's home.
pub fn in_home(name: &str) -> Part {
    match name {
        "supervisor.lock"
        | "log-sums"
        | "scrub.lock"
        | "tmp"
        | "config-copies"
        | "offsets-carried.json"
        | "master-tables"
        | "notes"
        | "drained"
        | "new-master" => Part::Own,
        "conf" | "logs" => Part::Folder,
        // `namesrv` contains kvConfig.json, which NamesrvController keeps below user.home (4.7.0-5.5.0 NamesrvConfig).
        "store" | "store-owner.json" | "namesrv" => Part::Data,
        other if is_half_written(other) || other.starts_with("console.log") => Part::Own,
        _ => Part::Foreign,
    }
}

/// Returns the owner of an entry in `conf`; `rendered` are the names that the agent writes there.
pub fn in_conf(name: &str, rendered: &[&str]) -> Part {
    // RocketMQ keeps a copy of the text before its own change (`MixAll.string2File`, 4.7.0-5.5.0).
    let plain = name.strip_suffix(".bak").or_else(|| name.strip_suffix(".tmp")).unwrap_or(name);
    if rendered.contains(&plain) || is_half_written(name) { Part::Own } else { Part::Foreign }
}

/// Returns the owner of an entry in `logs`.
pub fn in_logs(name: &str) -> Part {
    let begins = ["console.log", "gc.log", "hs_err_"].iter().any(|prefix| name.starts_with(prefix));
    if begins || ["rocketmqlogs", "dashboardlogs", "exporterlogs"].contains(&name) { Part::Own } else { Part::Foreign }
}

/// Returns whether a file in the dist folder is a jar that the agent fetched.
pub fn is_jar(name: &str) -> bool {
    let roles = [Role::Dashboard, Role::Exporter];
    let sum = roles.iter().find_map(|role| name.strip_prefix(role.word())?.strip_prefix('-')?.strip_suffix(".jar"));
    sum.is_some_and(|sum| sum.len() == 64 && sum.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// Returns whether the agent was killed while it wrote this file.
fn is_half_written(name: &str) -> bool {
    name.starts_with(".rocketmq-agent-")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        desired::{HostFacts, Java, desired},
        placement::place,
        topology::read,
        vocabulary::{Size, Timestamp},
    };

    const FILE: &str = "[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n\
        [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n";

    fn host(name: &str) -> Desired {
        let topology = read(FILE).unwrap();
        let facts = HostFacts { memory: Size::mib(16384), java: Java { program: "/j".into(), release: 17 } };
        desired(&topology, &place(&topology, None).unwrap(), &name.parse().unwrap(), &facts).unwrap()
    }

    fn others(change: impl Fn(&mut crate::health::report::InstanceReport)) -> Others {
        let vm2 = host("vm2");
        let instances = vm2.instances.iter().map(|instance| {
            let mut report = crate::health::report::InstanceReport::new(instance);
            report.state = State::Ready;
            report.lag = Some(Lag(0));
            change(&mut report);
            report
        });
        let report = HostReport {
            host: vm2.host.clone(),
            cluster: "DefaultCluster".into(),
            mode: crate::topology::Mode::SyncSlaves,
            rocketmq: vm2.version,
            agent: "".into(),
            at: Timestamp::default(),
            cluster_file: "".into(),
            placement: "".into(),
            ready: true,
            blocked: Vec::new(),
            steps: Vec::new(),
            not_in_file: Vec::new(),
            witness: false,
            zone: None,
            certificates: Default::default(),
            config: Default::default(),
            instances: instances.collect(),
            events: Vec::new(),
            operations: Vec::new(),
        };
        [(vm2.host, Fact::Known(report))].into()
    }

    fn all(desired: &Desired) -> BTreeSet<InstanceName> {
        desired.instances.iter().map(|instance| instance.launch.instance.clone()).collect()
    }

    #[test]
    fn brokers_stop_before_the_namesrv_and_slaves_before_masters() {
        let vm1 = host("vm1");
        let waves = waves(vm1.instances.iter().map(|it| (&it.launch.instance, it.launch.role)));
        let names: Vec<Vec<&str>> = waves.iter().map(|w| w.iter().map(InstanceName::as_str).collect()).collect();
        assert_eq!(names, [["broker-b"], ["broker-a"], ["namesrv"]]);
    }

    #[test]
    fn what_clients_come_by_stops_before_the_brokers() {
        let names = ["namesrv", "broker-a", "proxy", "exporter"].map(|name| name.parse().unwrap());
        let roles = [Role::Namesrv, Role::Master, Role::Proxy, Role::Exporter];
        let waves = waves(names.iter().zip(roles));
        let names: Vec<Vec<&str>> = waves.iter().map(|w| w.iter().map(InstanceName::as_str).collect()).collect();
        assert_eq!(names, [vec!["proxy", "exporter"], vec!["broker-a"], vec!["namesrv"]]);
    }

    #[test]
    fn a_jar_is_the_agents_where_its_name_is_one_that_it_gives() {
        assert!(is_jar(&format!("exporter-{}.jar", "0".repeat(64))));
        assert!(!is_jar("exporter-0.0.2.jar") && !is_jar(&format!("mine-{}.jar", "0".repeat(64))));
    }

    #[test]
    fn a_host_whose_groups_are_whole_elsewhere_may_go() {
        let vm1 = host("vm1");
        assert_eq!(objections(&vm1, &all(&vm1), &others(|_| {}), false), [""; 0]);
        assert_eq!(objections(&vm1, &all(&vm1), &others(|_| {}), true), [""; 0]);
    }

    #[test]
    fn a_member_whose_other_one_is_not_ready_is_not_taken_away() {
        let vm1 = host("vm1");
        let lame = others(|report| {
            if report.instance.as_str() == "broker-a" {
                report.state = State::NotReady;
            }
        });
        let said = objections(&vm1, &all(&vm1), &lame, false);
        assert_eq!(said, ["removing the master of broker-a leaves only its slave on vm2, which is not ready"]);
        let silent: Others = [("vm2".parse().unwrap(), Fact::Unknown("no answer".into()))].into();
        assert_eq!(objections(&vm1, &all(&vm1), &silent, false).len(), 2);
        assert_eq!(objections(&vm1, &BTreeSet::new(), &silent, false), [""; 0], "what does not run is not missed");
        assert_eq!(objections(&vm1, &BTreeSet::new(), &silent, true).len(), 2, "its data are");
    }

    #[test]
    fn data_that_only_this_host_has_are_not_deleted() {
        let vm1 = host("vm1");
        let behind = others(|report| report.lag = Some(Lag(7)));
        assert_eq!(objections(&vm1, &all(&vm1), &behind, false), [""; 0]);
        let said = objections(&vm1, &all(&vm1), &behind, true);
        assert!(said.len() == 1 && said[0].contains("7 bytes behind"), "{said:?}");
        let short = others(|report| report.missing_history = Some(9));
        assert!(objections(&vm1, &all(&vm1), &short, true)[0].contains("lacks 9 bytes"));
    }

    #[test]
    fn only_what_the_agent_made_is_its_own() {
        assert_eq!(in_home("store"), Part::Data);
        assert!(["supervisor.lock", "master-tables", "new-master"].iter().all(|name| in_home(name) == Part::Own));
        assert_eq!(in_home("notes.txt"), Part::Foreign);
        assert_eq!(in_conf("broker.conf.bak", &["broker.conf"]), Part::Own);
        assert_eq!(in_conf("broker.conf.before-rocketmq-agent", &["broker.conf"]), Part::Foreign);
        assert_eq!(in_logs("gc.log.3"), Part::Own);
        assert_eq!(in_logs("audit.csv"), Part::Foreign);
    }
}
