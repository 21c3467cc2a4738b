//! Tests the switch, and that the agent respects what people do by hand.

use super::{blog::sh, requests::Requests};
use crate::{
    aged::past,
    lab::{Lab, package},
    one_file::FILE,
    operations::ok,
    real::{LONG, until},
    vm::DATA,
};
use rocketmq_agent::rocketmq::remoting::{OnlineConfig, OnlineKey, SubscriptionGroup};
use std::time::Duration;

/// Waits until an agent has made its rounds for longer than any of its powers hesitates.
fn until_it_would_have_acted(lab: &Lab, host: &str) {
    let due = lab.report(host).unwrap().at + Duration::from_secs(45);
    until(LONG, "the agent goes on reporting", || lab.report(host).is_ok_and(|it| it.at > due));
}

pub fn no_power_gets_past_the_switch(lab: &mut Lab) {
    let (vm1, vm2, master) = (&lab.vms[0], &lab.vms[1], lab.broker("vm1", "broker-a"));
    ["Warm", "Kept"].iter().for_each(|topic| past::create(lab, "broker-a", topic));
    past::send(lab, "broker-a", "Kept", "old", 20);
    print!("{}", ok(vm1, "hands-off --all -m surgery"));
    let (requests, mut flush) = (Requests::record(vm1), OnlineConfig::default());
    sh(
        vm1,
        &format!(
            "systemctl disable rocketmq-namesrv; echo '# mine' >>/{DATA}/broker-a/conf/broker.conf; systemctl restart rocketmq-agent"
        ),
    );
    let files =
        || sh(vm1, &format!("cat /{DATA}/*/conf/* /etc/systemd/system/multi-user.target.wants/rocketmq*; pidof java"));
    let before = files();
    flush.set(OnlineKey::FlushDiskType, "SYNC_FLUSH").unwrap();
    lab.wait(lab.broker("vm2", "broker-b").update_config(&flush)).unwrap();
    let file = vm1.read(FILE).replace("[broker.config]\n", "[broker.config]\nfileReservedTime = 500\n");
    vm1.write("root/next.toml", &format!("{file}[[topic]]\nname = \"Declared\"\n"));
    ok(vm1, "apply /root/next.toml --yes -m more");
    for words in [
        "restart broker-a --now",
        "stop vm2/namesrv",
        "group switchover broker-a --yes",
        "host drain vm2 --yes",
        "group remove broker-b --dry-run",
        "upgrade 5.5.1 --source /opt/rocketmq.zip --dry-run",
        "host can-reboot",
    ] {
        let said = vm1.exec(&["sh", "-c", &format!("rocketmq-agent {words}")]);
        assert!(!said.status.success(), "{words}: {said:?}");
        assert!(!words.ends_with("--dry-run") || said.status.code() == Some(1), "{words}: {said:?}");
    }
    vm2.ok(&["systemctl", "stop", "rocketmq-broker-a"]);
    until_it_would_have_acted(lab, "vm1");
    assert_eq!((requests.writes(), files()), ([].into(), before));
    assert_eq!(lab.wait(master.config()).unwrap()["inSyncReplicas"], "2");
    assert_eq!(lab.wait(lab.broker("vm2", "broker-b").config()).unwrap()["flushDiskType"], "SYNC_FLUSH");
    print!("{}", crate::vm::text(&vm1.exec(&["rocketmq-agent", "status"])));
    vm2.ok(&["systemctl", "start", "rocketmq-broker-a"]);

    let requests = Requests::record(vm1);
    vm1.ok(&["systemctl", "restart", "rocketmq-agent"]);
    let plan = ok(vm1, "hands-on --all --yes");
    assert!(plan.contains(&format!("vm1: write /{DATA}/broker-a/conf/broker.conf")), "{plan}");
    lab.until_ready();
    until(LONG, "the topic is made", || lab.wait(master.topics()).is_ok_and(|it| it.contains_key("Declared")));
    assert!(requests.writes().is_superset(&[17, 25].into()), "the record shows writes");
    assert_eq!(vm1.property("rocketmq-namesrv", "UnitFileState"), "enabled");
}

pub fn the_switch_needs_no_majority_survives_a_boot_and_starts_no_empty_master(lab: &mut Lab) {
    lab.vms[1].ok(&["systemctl", "stop", "rocketmq-agent"]);
    ok(&lab.vms[0], "hands-off");
    lab.vm("vm1").reboot();
    until(LONG, "its master starts", || lab.instance("vm1", "broker-a").is_ok_and(|it| it.answers));
    lab.vms[1].ok(&["systemctl", "start", "rocketmq-agent"]);
    lab.until_ready();
    assert!(lab.report("vm1").unwrap().config.hands_off.is_some());
    let (vm1, home) = (&lab.vms[0], format!("cd /{DATA}/broker-a; systemctl stop rocketmq-broker-a"));
    sh(
        vm1,
        &format!(
            "{home}; mv store mine; install -d -o 3000 -g 3000 store; systemctl start --no-block rocketmq-broker-a"
        ),
    );
    lab.until_reason("vm1", "broker-a", "master-empty");
    sh(vm1, &format!("{home}; rmdir store && mv mine store && systemctl start --no-block rocketmq-broker-a"));
    lab.until_ready();
    super::blog::has_backlog(lab, "Untouched");
    ok(vm1, "hands-on --yes");
}

pub fn deleting_most_topics_leaves_the_cluster_ready(lab: &mut Lab) {
    let topics = ["GoneA", "GoneB", "GoneC", "GoneD", "GoneE"];
    topics.iter().for_each(|topic| past::create(lab, "broker-a", topic));
    until_it_would_have_acted(lab, "vm1");
    let tables = format!("{DATA}/broker-a/store/config/topics.json");
    until(LONG, "the slave has copied them", || lab.vms[1].read(&tables).contains("GoneE"));
    lab.vms.iter().for_each(|vm| _ = ok(vm, "backup now broker-a"));
    topics.iter().for_each(|topic| past::delete(lab, topic));
    for host in ["vm1", "vm2"] {
        let is_noted =
            || lab.instance(host, "broker-a").is_ok_and(|it| it.warnings.iter().any(|it| it.id == "topics-deleted"));
        until(LONG, "the deletion is noted", is_noted);
    }
    lab.until_ready();
    ok(&lab.vms[0], "restore broker-a --yes");
    assert!(lab.wait(past::master(lab, "broker-a").topics()).unwrap().contains_key("GoneE"));
}

pub fn a_consumer_that_seeks_after_a_rewind_is_not_moved(lab: &mut Lab) {
    let (master, home) = (lab.broker("vm1", "broker-a"), format!("{DATA}/broker-a"));
    lab.wait(master.create_subscription_group(&SubscriptionGroup::new("Seeker"))).unwrap();
    lab.wait(master.set_offset("Seeker", "Kept", 0, 15)).unwrap();
    until(LONG, "the offset is stored", || {
        lab.vms[0].read(&format!("{home}/store/config/consumerOffset.json")).contains("Seeker")
    });
    lab.vms[0].ok(&["sync", "-f", &format!("/{home}")]);
    lab.vm("vm1").power_off();
    lab.vm("vm1").boot();
    let order = lab.vms[0].path(&format!("{home}/notes/rewind.json"));
    until(LONG, "a rewind is ordered", || order.exists());
    lab.until_ready();
    until(LONG, "it has ended", || !order.exists());
    let pulled = lab.wait(master.pull("Seeker", "Kept", 0, 0, 1)).unwrap();
    assert_eq!(pulled.messages.first().map(|it| &it.body[..]), Some(&b"old-0"[..]));
}

pub fn removing_the_package_names_the_fence_that_stays(lab: &mut Lab) {
    let vm2 = &lab.vms[1];
    ok(vm2, "host drain vm2 --yes");
    let said = vm2.ok(&["dpkg", "--remove", "rocketmq-agent"]);
    assert!(said.contains("-b 10.77.0.2:10911 -k brokerPermission -v 6"), "{said}");
    vm2.copy_in(&package(), "root/again.deb");
    sh(vm2, "dpkg -i /root/again.deb; systemctl start rocketmq-agent");
    ok(vm2, "host undrain vm2 --yes");
    lab.until_ready();
}
