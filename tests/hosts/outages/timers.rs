//! Tests timer messages whose index was only partly on the disk.

use crate::{
    lab::Lab,
    members::member,
    power::until_back,
    real::{LONG, until},
    vm::DATA,
};
use rocketmq_agent::rocketmq::{backlog, remoting::OutgoingMessage};
use rocketmq_agent_domain::rocketmq::timers::RECORD;
use std::{
    fs::File,
    os::unix::fs::{FileExt, chown},
};

const TOPIC: &str = "Later";
const MESSAGES: usize = 20;

/// A power loss leaves this state only now and then, so the claim makes it: the wheel has all slots, and the timer log
/// lacks the second half of its records.
pub fn timer_messages_are_delivered_although_their_records_are_lost(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    let broker = member(lab, "vm1", "broker-a");
    for seconds in (60..).take(MESSAGES) {
        let message = OutgoingMessage::new(TOPIC, 0, "tick").property("TIMER_DELAY_SEC", &seconds.to_string());
        lab.wait(broker.send(message)).unwrap();
    }
    until(LONG, "the wheel has all messages", || {
        lab.wait(broker.runtime_info()).is_ok_and(|info| backlog::timers(&info) >= MESSAGES as u64)
    });
    let vm = lab.vm("vm1");
    vm.shut_down();
    let (store, half) = (format!("{DATA}/broker-a/store"), MESSAGES / 2 * RECORD);
    let log = File::options().write(true).open(vm.path(&format!("{store}/timerlog/{:020}", 0))).unwrap();
    log.write_all_at(&vec![0; half], half as u64).unwrap();
    vm.write(&format!("{store}/abort"), "");
    chown(vm.path(&format!("{store}/abort")), Some(3000), Some(3000)).unwrap();
    until_back(lab, &["vm1"]);
    let broker = member(lab, "vm1", "broker-a");
    until(LONG, "every message is delivered once", || {
        lab.wait(broker.max_offset(TOPIC, 0)).is_ok_and(|end| end == MESSAGES as i64)
    });
    let console = lab.vms[0].read(&format!("{DATA}/broker-a/console.log"));
    assert!(console.contains("slots of the timer wheel"), "{console}");
}
