//! Tests the main promises: one file starts a cluster, the cluster keeps its messages, and it recovers from crashes.

use crate::lab::{LONG, Lab, Sender, aborts, is_running, kill_9, poll, until};
use rocketmq_agent::{
    host::clock,
    rocketmq::remoting::{NameServer, TopicConfig},
};
use rocketmq_agent_domain::{rocketmq::topics::DrillTopic, vocabulary::Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::Duration,
};

pub fn one_file_brings_up_two_namesrvs_and_four_brokers_in_sync(lab: &mut Lab) {
    lab.start();
    lab.until_ready();
    for namesrv in lab.namesrvs.clone() {
        let info =
            lab.wait(NameServer::new(&lab.client, namesrv.to_string(), Duration::from_secs(5)).cluster_info()).unwrap();
        for (group, master, slave) in [("broker-a", "127.0.0.1", "127.0.0.2"), ("broker-b", "127.0.0.2", "127.0.0.1")] {
            let at = |id| info.address(group, id).unwrap_or_default().to_owned();
            assert!(at(0).starts_with(&format!("{master}:")) && at(1).starts_with(&format!("{slave}:")), "{info:?}");
        }
    }
    for host in ["vm1", "vm2"] {
        assert_eq!(lab.get(host, "/readyz").unwrap(), (200, "ready\n".to_owned()));
    }
    assert_eq!(lab.get("vm1", "/health/broker-a/master").unwrap().0, 200);
    assert_eq!(lab.get("vm1", "/health/broker-b/slave?max_lag=1MB").unwrap().0, 200);
    lab.until_listed("vm2", &lab.namesrv_list());
    let metrics = lab.get("vm2", "/metrics").unwrap().1;
    assert!(metrics.contains("rocketmq_brokeruntime_commitlog_maxoffset") && metrics.ends_with("# EOF\n"));
    // Each instance has its own logs, temporary files and home.
    for name in ["broker-a", "broker-b"] {
        assert!(lab.folder("vm1", name).join("logs/rocketmqlogs/broker.log").exists(), "{name}");
    }
}

/// Collects inode, modification time and length of every file that the agent renders. It skips files written by
/// RocketMQ, their copies, which change with them, and what the agent notes of the present: that a slave is in sync, that
/// a new master has its topics, how far a log has reached, events and curves.
fn rendered(folder: &Path, found: &mut BTreeMap<PathBuf, (u64, i64, u64)>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let written = ["store", "logs", "tmp", "lib", "config-copies", "master-tables"];
        let noted = ["store-owner.json", "notes", "new-master", "events.log", "trends.json"];
        if written.iter().chain(&noted).any(|changes| *changes == name) || name.ends_with(".reached") {
            continue;
        }
        let meta = fs::metadata(&path).unwrap();
        if meta.is_dir() {
            rendered(&path, found);
        } else {
            found.insert(path, (meta.ino(), meta.mtime_nsec() + meta.mtime() * 1_000_000_000, meta.len()));
        }
    }
}

pub fn after_convergence_nothing_is_planned_and_nothing_is_written(lab: &mut Lab) {
    let all = |lab: &Lab| {
        let mut found = BTreeMap::new();
        for host in ["vm1", "vm2"] {
            rendered(&lab.dir.join(host).join("rocketmq"), &mut found);
            rendered(&lab.dir.join(host).join("state"), &mut found);
        }
        found
    };
    // A new slave makes its first log at its master's first heartbeat, which may come after both are ready.
    for permit in ["vm1/state/admission/broker-b.permit", "vm2/state/admission/broker-a.permit"] {
        until(LONG, "the slave's permit names its log", || {
            fs::read_to_string(lab.dir.join(permit)).is_ok_and(|text| text.contains("/commitlog"))
        });
    }
    let before = all(lab);
    assert!(before.keys().any(|path| path.ends_with("broker-a/conf/broker.conf")), "{before:?}");
    for agent in &lab.agents {
        let plan = agent.run(&["plan"]);
        let said = String::from_utf8_lossy(&plan.stdout).into_owned();
        assert_eq!((plan.status.code(), said), (Some(0), format!("{}: nothing to do\n", agent.host)));
    }
    for host in ["vm1", "vm2"] {
        let first = lab.report(host).unwrap();
        assert_eq!(first.steps, Vec::<String>::new());
        // Wait for two more passes.
        let second =
            poll(LONG, "another pass", || Some(lab.report(host)?).filter(|r| r.at > first.at).ok_or("none".to_owned()));
        poll(LONG, "one more pass", || Some(lab.report(host)?).filter(|r| r.at > second.at).ok_or("none".to_owned()));
        assert_eq!(lab.report(host).unwrap().steps, Vec::<String>::new());
    }
    assert_eq!(all(lab), before);
}

pub fn the_java_client_sends_1000_messages_and_receives_them_all(lab: &mut Lab) {
    lab.warm_up("Warm");
    lab.create_topic("Thousand");
    let (ok, said) = lab.java(&["send", "--topic", "Thousand", "--count", "1000", "--prefix", "m"]);
    assert!(ok && said.contains("sent=1000 ok=1000"), "{}", said.lines().last().unwrap_or_default());
    let brokers: BTreeSet<&str> = said.lines().filter_map(|line| line.split(' ').nth(3)).collect();
    assert!(brokers.contains("broker-a") && brokers.contains("broker-b"), "both masters take sends: {brokers:?}");
    let (ok, said) =
        lab.java(&["receive", "--topic", "Thousand", "--group", "G1", "--expect", "1000", "--timeout", "120"]);
    assert!(ok && said.contains("distinct=1000"), "{said}");
}

pub fn smoke_sends_through_every_master(lab: &mut Lab) {
    let smoke = lab.agents[0].run(&["smoke", "--count", "20"]);
    let said = String::from_utf8_lossy(&smoke.stdout).into_owned();
    assert!(smoke.status.success(), "{said}");
    assert_eq!(said.matches("20 sent, all SEND_OK, all read back").count(), 2, "{said}");
    let status = lab.agents[0].run(&["status"]);
    let table = String::from_utf8_lossy(&status.stdout).into_owned();
    assert!(status.status.success() && table.lines().next().unwrap().contains(": ready"), "{table}");
    // Sentences are longer than the table.
    let mut lines = table.lines().filter(|line| line.starts_with(' '));
    assert!(lines.all(|line| line.chars().count() <= 100), "{table}");
}

pub fn a_drill_kills_a_master_and_finds_every_message_again(lab: &mut Lab) {
    let (before, master) = (lab.pid("vm1", "broker-a"), lab.broker("vm1", "broker-a"));
    // One is what a killed drill has left, the other is in use by a second operator.
    let [old, young] = [Timestamp(1), clock::now()].map(DrillTopic);
    let namesrv = NameServer::new(&lab.client, lab.namesrvs[0].to_string(), LONG);
    let has_route = |topic: DrillTopic| lab.wait(namesrv.route_info(&topic.to_string())).unwrap().is_some();
    for topic in [old, young] {
        lab.wait(master.create_topic(&TopicConfig::new(topic.to_string(), 1))).unwrap();
        until(LONG, "the topic has a route", || has_route(topic));
    }
    let elsewhere = || lab.wait(master.max_offset("broker-a", 0)).unwrap();
    let stored = elsewhere();
    let drill = lab.agents[0].run(&["drill", "--kill", "broker", "--messages", "600", "--yes"]);
    let said = String::from_utf8_lossy(&drill.stdout).into_owned();
    assert!(drill.status.success() && said.contains("no acknowledged message is lost"), "{drill:?}");
    assert_ne!(lab.pid("vm1", "broker-a"), before);
    let left = lab.wait(master.topics()).unwrap().into_keys().filter_map(|name| DrillTopic::named(&name));
    assert_eq!((left.collect(), has_route(old), elsewhere()), (vec![young], false, stored));
    lab.until_ready();
}

/// RocketMQ 4.x cannot delete a topic safely, so the drill makes none.
pub fn a_drill_on_4_x_uses_the_brokers_own_topic(lab: &mut Lab) {
    let (ok, said) = crate::by_hand::run(lab, "vm1", &["drill", "--messages", "300", "--yes"]);
    assert!(ok && said.contains("no acknowledged message is lost"), "{said}");
    let master = lab.broker("vm2", "broker-b");
    assert!(lab.wait(master.max_offset("broker-b", 0)).unwrap() >= 100);
    assert!(lab.wait(master.topics()).unwrap().keys().all(|name| DrillTopic::named(name).is_none()));
}

pub fn a_drill_kills_a_whole_host_and_finds_every_message_again(lab: &mut Lab) {
    let pids = |lab: &Lab| ["namesrv", "broker-a", "broker-b"].map(|name| lab.pid("vm2", name));
    let before = pids(lab);
    let drill = lab.agents[1].run(&["drill", "--kill", "host", "--messages", "600", "--yes"]);
    let said = String::from_utf8_lossy(&drill.stdout).into_owned();
    assert!(drill.status.success() && said.contains("no acknowledged message is lost"), "{drill:?}");
    assert!(pids(lab).iter().all(|pid| !before.contains(pid)), "something was not killed");
    assert!(drill.stderr.is_empty(), "its topic is left: {drill:?}");
}

pub fn a_master_killed_under_load_comes_back_and_nothing_acknowledged_is_lost(lab: &mut Lab) {
    let sender = Sender::start(lab, "Thousand", "load", 100);
    let before = lab.pid("vm1", "broker-a");
    kill_9(before);
    until(LONG, "another process runs", || {
        lab.instance("vm1", "broker-a").is_ok_and(|i| i.pid.is_some_and(|pid| pid != before))
    });
    lab.until_ready();
    sender.until_acknowledged(50);
    let acknowledged = sender.stop();
    assert!(acknowledged.len() >= 70, "only {} sends were acknowledged", acknowledged.len());
    lab.receive_all("Thousand", "G2", &acknowledged);
}

pub fn an_agent_killed_and_started_again_disturbs_no_jvm(lab: &mut Lab) {
    let before = lab.pids();
    assert_eq!(before.len(), 6, "{before:?}");
    let agent = lab.agent("vm1");
    agent.kill_9();
    agent.start();
    lab.until_ready();
    assert_eq!(lab.pids(), before);
}

pub fn ending_the_agents_leaves_no_jvm_and_no_abort_file(lab: &mut Lab) {
    let running = aborts(&lab.dir);
    assert!(!running.is_empty(), "a running broker has an abort file");
    lab.stop();
    for store in running.iter().filter_map(|abort| abort.parent()) {
        let unknown = rocketmq_agent::store::parts::unknown(store).unwrap();
        assert!(unknown.is_empty(), "rocketmq::store::PARTS names no {unknown:?}");
    }
}

pub fn it_starts_and_registers(lab: &mut Lab) {
    lab.start();
    lab.until_ready();
    let said = lab.agents[0].run(&["smoke"]);
    assert!(said.status.success(), "{}", String::from_utf8_lossy(&said.stdout));
}

/// Some releases unmap files through internal classes of Java. If Java blocks these, such a release starts once, and
/// never again after a crash.
pub fn after_an_unclean_end_it_starts_again(lab: &mut Lab) {
    let before = lab.pid("vm1", "broker-a");
    kill_9(before);
    until(LONG, "it has ended", || !is_running(before));
    until(LONG, "another process runs", || {
        lab.instance("vm1", "broker-a").is_ok_and(|i| i.pid.is_some_and(|pid| pid != before))
    });
    lab.until_ready();
}
