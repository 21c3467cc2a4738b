//! Tests the planned change of a master, which no client may notice.

use crate::{commit_logs::all_logs_agree, lab::Lab, one_file::share_a_secret, real::Sender};

const GROUP: &str = "broker-b";
const SWITCHOVER: [&str; 5] = ["rocketmq-agent", "group", "switchover", GROUP, "--yes"];

/// Some delayed messages are due shortly before the old master stops, others after the new one has started.
pub fn a_switchover_fails_no_send_and_delivers_delayed_messages_once(lab: &mut Lab) {
    share_a_secret(lab);
    lab.warm_up("Kept");
    lab.create_topic("Later");
    let sender = Sender::start_with_defaults(lab, "Kept", "switched", 100);
    let soon = [("level", "DELAY=3"), ("timer", "TIMER_DELAY_SEC=10")]
        .map(|(prefix, delay)| Sender::start_with_properties(lab, "Later", prefix, 10, delay));
    let late = [("level-late", "DELAY=6"), ("timer-late", "TIMER_DELAY_SEC=120")]
        .map(|(prefix, delay)| lab.send_with("Later", prefix, 16, delay));
    lab.receive_all("Kept", "Carried", &sender.acknowledged().0);
    let offsets = |host| lab.wait(lab.broker(host, GROUP).consumer_offsets()).unwrap().remove("Kept@Carried");
    let before = offsets("vm2");

    println!("{}", lab.vms[0].ok(&SWITCHOVER));
    lab.until_ready();
    assert_eq!(lab.master_of(GROUP), "vm1");
    sender.until_acknowledged_by(GROUP, 100);
    for (mut sent, late) in soon.map(Sender::stop_with_retries).into_iter().zip(late) {
        sent.acknowledged.extend(late);
        lab.receive_all_once("Later", &sent.prefix, &sent);
    }
    assert!(before.is_some() && offsets("vm1") == before, "{before:?} {:?}", offsets("vm1"));
    lab.receive_all("Kept", "Switched", &sender.stop_all_acknowledged());
    all_logs_agree(lab);
}
