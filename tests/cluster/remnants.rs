//! Tests queues that reached the disk before the log did, as a power loss can leave them.

use crate::lab::{Lab, kill_9};
use std::{fs::OpenOptions, os::unix::fs::FileExt};

const GROUP: &str = "broker-a";

fn create(lab: &Lab, topic: &str) {
    assert!(lab.java(&["create-topic", "--cluster", "DefaultCluster", "--topic", topic, "--queues", "1"]).0);
}

fn send(lab: &Lab, topic: &str, prefix: &str, count: usize) -> Vec<String> {
    lab.send_with(topic, prefix, count, "colour=red")
}

fn end_of_log(lab: &Lab) -> u64 {
    lab.wait(lab.broker("vm1", GROUP).runtime_info()).unwrap().commit_log_max_offset.unwrap().cast_unsigned()
}

/// Kills the agent and the broker, and starts them without what these folders had from these offsets on.
fn crash(lab: &mut Lab, lost: &[(&str, u64)]) {
    let pid = lab.instance("vm1", GROUP).unwrap().pid.unwrap();
    lab.agents[0].kill_9();
    kill_9(pid);
    for (folder, from) in lost {
        let path = lab.folder("vm1", GROUP).join(format!("store/{folder}/{:020}", 0));
        OpenOptions::new().write(true).open(path).unwrap().write_all_at(&[0; 1 << 16], *from).unwrap();
    }
    lab.start();
    lab.until_ready();
}

/// A start reads each queue from its files again.
fn restart(lab: &mut Lab) {
    lab.stop();
    lab.start();
    lab.until_ready();
}

fn has_only(lab: &Lab, topic: &str, bodies: &[String]) {
    let end = lab.wait(lab.broker("vm1", GROUP).max_offset(topic, 0)).unwrap();
    println!("  the queue ends at {end}");
    lab.receive_all(topic, &format!("{topic}Reader"), bodies);
    assert_eq!(end, bodies.len() as i64);
}

pub fn a_queue_whose_first_message_was_lost_delivers_the_next_ones(lab: &mut Lab) {
    create(lab, "New");
    let before = end_of_log(lab);
    send(lab, "New", "lost", 1);
    crash(lab, &[("commitlog", before), ("consumequeue/New/0", 0)]);
    let kept = send(lab, "New", "kept", 5);
    restart(lab);
    has_only(lab, "New", &kept);
}

pub fn the_entries_of_lost_messages_do_not_return_at_a_later_start(lab: &mut Lab) {
    ["Quiet", "Busy"].iter().for_each(|topic| create(lab, topic));
    let mut kept = send(lab, "Quiet", "before", 5);
    let before = end_of_log(lab);
    send(lab, "Quiet", "lost", 5);
    crash(lab, &[("commitlog", before)]);
    send(lab, "Busy", "a-message-of-another-length", 20);
    restart(lab);
    kept.extend(send(lab, "Quiet", "after", 5));
    has_only(lab, "Quiet", &kept);
}
