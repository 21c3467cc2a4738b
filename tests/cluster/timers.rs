//! Tests the timer and the delay levels of brokers with too little memory.

use crate::{
    by_hand::run,
    lab::{Lab, NO_TIMERS, Sender},
    rollout::with_file,
};
use rocketmq_agent_domain::vocabulary::Role;
use std::fs;

const TOO_LITTLE: &str = "direct_memory = \"112M\"\n";
const FOR_TIMERS: &str = "direct_memory = \"128M\"\n";

pub fn lab() -> Lab {
    let lab = Lab::new(41, "5.5.0", "single", 1, TOO_LITTLE);
    fs::write(lab.cluster_file(), fs::read_to_string(lab.cluster_file()).unwrap().replace(NO_TIMERS, "")).unwrap();
    lab
}

fn restart(lab: &Lab) {
    assert!(run(lab, "vm1", &["restart", "broker-a", "--now"]).0);
    lab.until_ready();
}

/// The threads of the delay levels take all direct memory before the first timer is due.
pub fn a_timer_without_memory_is_reported_and_runs_with_the_default(lab: &mut Lab) {
    lab.create_topic("Timed");
    let send = |prefix: &str| {
        let timed = lab.send_with("Timed", prefix, 8, "TIMER_DELAY_SEC=30");
        let delayed = Sender::start_with_properties(lab, "Timed", &format!("delayed-{prefix}"), 50, "DELAY=1");
        delayed.until_sent(1000);
        delayed.stop();
        timed
    };
    let stuck = send("stuck");
    println!("  {}", lab.until_reason("vm1", "broker-a", "timer-behind"));
    with_file(lab, &fs::read_to_string(lab.cluster_file()).unwrap().replace(TOO_LITTLE, ""));
    restart(lab);
    lab.receive_all("Timed", "Timers", &[stuck, send("timely")].concat());
}

/// The timer's threads get their memory first. Those of the delay levels then take theirs, before a redelivery is due.
fn pop_beside_other_threads(lab: &Lab, topic: &str) {
    let flood = |property: &str, count| {
        let sender = Sender::start_with_properties(lab, "Timed", "flood", 50, property);
        sender.until_sent(count);
        sender.stop();
    };
    flood("TIMER_DELAY_SEC=1", 300);
    lab.send_with(topic, "popped", 20, "kind=plain");
    lab.pop(lab.broker("vm1", "broker-a").address(), topic, &["unacknowledged"]);
    flood("DELAY=1", 1000);
}

pub fn too_little_memory_for_redeliveries_is_reported_and_the_default_has_enough(lab: &mut Lab) {
    let file = fs::read_to_string(lab.cluster_file()).unwrap().replace(TOO_LITTLE, "");
    with_file(lab, &file.replacen("[broker]\n", &format!("[broker]\n{FOR_TIMERS}"), 1));
    restart(lab);
    ["Timed", "Dropped", "Kept"].into_iter().for_each(|topic| lab.create_topic(topic));
    pop_beside_other_threads(lab, "Dropped");
    // As after an upgrade of the agent, only the process has the low limit.
    with_file(lab, &file);
    println!("  {}", lab.until_reason("vm1", "broker-a", "pop-memory-low"));
    restart(lab);
    pop_beside_other_threads(lab, "Kept");
    lab.pop(lab.broker("vm1", "broker-a").address(), "Kept", &[]);
    assert!(lab.instance("vm1", "broker-a").unwrap().warnings.iter().all(|it| it.id != "pop-memory-low"));
}

pub fn dledger_lab() -> Lab {
    let levels = format!("[broker.config]\nmessageDelayLevel = \"{}\"\n", ["1s"; 30].join(" "));
    let lab = Lab::new(58, "4.9.4", "dledger", 3, &levels);
    fs::write(lab.cluster_file(), fs::read_to_string(lab.cluster_file()).unwrap().replace("256M", "130M")).unwrap();
    lab
}

/// The broker has a thread for each delay level, and each takes 5 MiB of heap with its first message.
pub fn a_delay_level_without_heap_is_reported_and_runs_with_more(lab: &mut Lab) {
    lab.create_topic("Delayed");
    println!("  {}", lab.until_reason("vm1", "broker-a", "harmful-setting"));
    let leader = lab.master_of("broker-a");
    let sender = Sender::start_with_properties(lab, "Delayed", "stuck", 10, "DELAY=1");
    println!("  {}", lab.until_reason(leader, "broker-a", "delays-stalled"));
    let stuck = sender.stop();
    with_file(lab, &fs::read_to_string(lab.cluster_file()).unwrap().replace("130M", "512M"));
    for host in lab.in_role("broker-a", Role::Slave).into_iter().chain([leader]) {
        let (is_done, screen) = run(lab, host, &["restart", "broker-a"]);
        assert!(is_done, "{screen}");
        lab.until_ready();
    }
    lab.receive_all("Delayed", "Delays", &stuck);
}
