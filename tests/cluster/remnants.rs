//! Tests queues that reached the disk before the log did, as a power loss can leave them.

use crate::lab::{Lab, kill_9};
use rocketmq_agent::rocketmq::remoting::TopicConfig;
use std::{fs::OpenOptions, os::unix::fs::FileExt};

const GROUP: &str = "broker-a";

/// 4.x ignores the kind of queue.
fn create(lab: &Lab, topic: &str, kind: &str) {
    let attributes = [("queue.type".to_owned(), kind.to_owned())].into();
    let config = TopicConfig { attributes, ..TopicConfig::new(topic, 1) };
    lab.wait(lab.broker("vm1", GROUP).create_topic(&config)).unwrap();
}

fn send(lab: &Lab, topic: &str, prefix: &str, count: usize) -> Vec<String> {
    lab.send_with(topic, prefix, count, "TAGS=paid")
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
    assert_eq!(lab.wait(lab.broker("vm1", GROUP).max_offset(topic, 0)).unwrap(), bodies.len() as i64, "{topic}");
    lab.receive(topic, &format!("{topic}Reader"), bodies, &["--tags", "paid"]);
}

pub fn a_queue_whose_first_message_was_lost_delivers_the_next_ones(lab: &mut Lab) {
    create(lab, "New", "SimpleCQ");
    let before = end_of_log(lab);
    send(lab, "New", "lost", 1);
    crash(lab, &[("commitlog", before), ("consumequeue/New/0", 0)]);
    let kept = send(lab, "New", "kept", 5);
    restart(lab);
    has_only(lab, "New", &kept);
}

pub fn the_entries_of_lost_messages_do_not_return_at_a_later_start(lab: &mut Lab) {
    let topics = ["Batches", "Quiet"];
    [("Batches", "BatchCQ"), ("Quiet", "SimpleCQ"), ("Busy", "SimpleCQ")].iter().for_each(|it| create(lab, it.0, it.1));
    let kept = topics.map(|topic| send(lab, topic, "before", 5));
    let before = end_of_log(lab);
    topics.iter().for_each(|topic| drop(send(lab, topic, "lost", 5)));
    crash(lab, &[("commitlog", before)]);
    send(lab, "Busy", "a-message-of-another-length", 20);
    restart(lab);
    for (topic, kept) in topics.into_iter().zip(kept) {
        has_only(lab, topic, &[kept, send(lab, topic, "after", 5)].concat());
    }
}

/// The 205th entry of a queue has the hash of its tag in the second page.
pub fn a_consumer_of_a_tag_gets_the_message_whose_entry_was_half_written(lab: &mut Lab) {
    create(lab, "Tagged", "SimpleCQ");
    let kept = send(lab, "Tagged", "kept", 210);
    crash(lab, &[("consumequeue/Tagged/0", 4096)]);
    has_only(lab, "Tagged", &kept);
}
