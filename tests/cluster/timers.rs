//! Tests the timer of a broker with a small heap.

use crate::{
    by_hand::run,
    lab::{Lab, NO_TIMERS, Sender},
    rollout::with_file,
};
use std::fs;

const TOO_LITTLE: &str = "direct_memory = \"112M\"\n";

pub fn lab() -> Lab {
    let lab = Lab::new(41, "5.5.0", "single", 1, TOO_LITTLE);
    fs::write(lab.cluster_file(), fs::read_to_string(lab.cluster_file()).unwrap().replace(NO_TIMERS, "")).unwrap();
    lab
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
    assert!(run(lab, "vm1", &["restart", "broker-a", "--now"]).0);
    lab.until_ready();
    lab.receive_all("Timed", "Timers", &[stuck, send("timely")].concat());
}
