//! Tests brokers that end before their turn to go back to 4.x.

use crate::{
    aged::{
        due::send_later,
        past::{GROUP, create, warm_up},
    },
    lab::Lab,
    members::never,
    one_file::{FILE, apply},
    real::{LONG, until, zip},
    vm::{self, DATA},
};
use rocketmq_agent::rocketmq::remoting::{OutgoingMessage, SendStatus, TopicConfig};
use std::time::Duration;

/// The file leaves restarts to the operator. vm1 has the master with the timers, and a slave without any.
pub fn a_crash_takes_no_broker_with_timer_messages_back_to_4_x(lab: &mut Lab) {
    let (vm, unit) = (lab.host("vm1"), format!("rocketmq-{GROUP}"));
    let newer = vm.read(FILE);
    lab.vms.iter().for_each(|vm| vm.copy_in(&zip("4.9.4"), "opt/older.zip"));
    create(lab, GROUP, "Timed");
    apply(vm, &newer.replace("5.5.1", "4.9.4").replace("/opt/rocketmq.zip", "/opt/older.zip"));
    until(LONG, "the unit has the older release", || vm.ok(&["systemctl", "cat", &unit]).contains("4.9.4"));
    let timers = send_later(lab, "Timed", "TIMER_DELAY_SEC", [60; 10].into_iter());

    let pids = [GROUP, "broker-b"].map(|name| lab.pid("vm1", name));
    vm.ok(&["systemctl", "stop", "rocketmq-agent"]);
    pids.iter().for_each(|pid| vm.signal(*pid, "KILL"));
    let has_started = || !["0".to_owned(), pids[0].to_string()].contains(&vm.property(&unit, "MainPID"));
    never(Duration::from_secs(20), "systemd starts the master", has_started);
    vm.ok(&["systemctl", "start", "rocketmq-agent"]);
    until(LONG, "the slave has gone back", || {
        lab.instance("vm1", "broker-b").is_ok_and(|it| it.version.as_deref() == Some("V4_9_4"))
    });
    let status = vm::text(&vm.exec(&["rocketmq-agent", "status"]));
    println!("{status}");
    assert!(status.contains("may have timer messages") && !has_started());
    let compacted = a_late_topic_holds_a_master_that_has_no_note(lab);

    apply(vm, &newer);
    lab.until_ready();
    assert_eq!(lab.instance("vm1", GROUP).unwrap().version.as_deref(), Some("V5_5_1"));
    lab.receive_all("Timed", "TimedReader", &timers);
    lab.receive_all("Compacted", "CompactedReader", &compacted);
}

/// vm2 has the master of broker-b, which has never had a timer. Returns the bodies of the topic.
fn a_late_topic_holds_a_master_that_has_no_note(lab: &Lab) -> Vec<String> {
    let (vm, bar) = (lab.host("vm2"), format!("{DATA}/broker-b/notes/downgrade.json"));
    // An agent of 0.3.0 that has begun the downgrade leaves no file.
    vm.ok(&["systemctl", "stop", "rocketmq-agent"]);
    std::fs::remove_file(vm.path(&bar)).unwrap();
    vm.ok(&["systemctl", "start", "rocketmq-agent"]);
    until(LONG, "the bar is back", || vm.path(&bar).exists());

    let attributes = [("cleanup.policy".to_owned(), "COMPACTION".to_owned())].into();
    let topic = TopicConfig { attributes, ..TopicConfig::new("Compacted", 1) };
    let (master, sent) = (warm_up(lab, "broker-b"), Vec::from_iter((0..5).map(|number| format!("compacted-{number}"))));
    lab.wait(master.create_topic(&topic)).unwrap();
    for body in &sent {
        let message = OutgoingMessage::new("Compacted", 0, body.clone()).property("KEYS", body);
        assert_eq!(lab.wait(master.send(message)).unwrap().status, SendStatus::SendOk);
    }
    vm.signal(lab.pid("vm2", "broker-b"), "KILL");
    until(LONG, "the master is held", || {
        vm::text(&vm.exec(&["rocketmq-agent", "status"])).contains("may have the topic Compacted")
    });
    assert_eq!(vm.property("rocketmq-broker-b", "MainPID"), "0");
    sent
}
