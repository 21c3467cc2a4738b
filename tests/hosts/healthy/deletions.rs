//! An administrator deletes topics and consumer groups.

use super::day::{Day, SOLE};
use crate::{
    addresses::agent,
    aged::past::{GROUP, create, delete, delivers, master, mqadmin, send, slave_host, until_members_agree},
    lab::Lab,
    members::never,
    operations::ok,
    real::{LONG, Sender, poll, until},
    vm::{self, DATA},
};
use rocketmq_agent::rocketmq::remoting::{SubscriptionGroup, TopicConfig};
use std::time::Duration;

/// Gives a topic a consumer group that has read ten messages, and is stopped.
pub fn add_reader(lab: &Lab, topic: &str, group: &str) {
    let broker = master(lab, GROUP);
    lab.wait(broker.create_subscription_group(&SubscriptionGroup::new(group))).unwrap();
    lab.wait(broker.set_offset(group, topic, 0, 10)).unwrap();
}

pub fn fill(lab: &Lab, topic: &str, prefix: &str, count: usize) -> Vec<String> {
    create(lab, GROUP, topic);
    send(lab, GROUP, topic, prefix, count)
}

/// Deletes a topic and fills it again at once. Returns when both members have its new messages.
pub fn refill(lab: &Lab, topic: &str) -> Vec<String> {
    delete(lab, topic);
    let new = fill(lab, topic, "new", 30);
    until_members_agree(lab, topic);
    lab.until_ready();
    new
}

/// The agent finds the difference within half a minute.
pub fn a_deleted_topic_restarts_nothing(lab: &mut Lab) {
    let (mut day, pids) = (Day::begin(lab, "scratch"), lab.pids());
    fill(lab, "Scratch", "old", 30);
    delete(lab, "Scratch");
    never(Duration::from_secs(75), "the slave restarts", || {
        day.is_undisturbed(lab);
        lab.instance(slave_host(lab), GROUP).unwrap().rollout.is_some()
    });
    assert_eq!(lab.pids(), pids);
    let new = fill(lab, "Scratch", "new", 5);
    until_members_agree(lab, "Scratch");
    lab.until_ready();
    delivers(lab, "Scratch", "ScratchReader", &new);
    day.end(lab);
}

/// Most consumer groups read only this topic, and the agent has a copy of their offsets.
pub fn a_refilled_topic_fails_no_send_and_is_no_loss(lab: &mut Lab) {
    let slave = lab.host(slave_host(lab));
    fill(lab, "Refilled", "old", 100);
    (0..8).for_each(|number| add_reader(lab, "Refilled", &format!("Stopped{number}")));
    let (day, offsets) = (Day::begin(lab, "refill"), format!("/{DATA}/{GROUP}/store/config/consumerOffset.json"));
    until(LONG, "the slave has saved the offsets", || {
        std::fs::read_to_string(slave.path(&offsets)).is_ok_and(|it| it.contains("Refilled@Stopped7"))
    });
    ok(slave, &format!("backup now {GROUP}"));
    let new = refill(lab, "Refilled");
    delivers(lab, "Refilled", "RefilledReader", &new);
    // The agent looks at the tables every 20 s.
    never(Duration::from_secs(30), "the repair counts as a loss", || !lab.cluster("vm1").unwrap().ready);
    day.end(lab);
}

/// The slave copies its master's topics once a minute, and builds a plain queue until then.
pub fn a_young_topic_with_batch_queues_fails_no_send(lab: &mut Lab) {
    let (day, host) = (Day::begin(lab, "batch"), slave_host(lab));
    let (slave, plain) =
        (lab.broker(host, GROUP), lab.host(host).path(&format!("{DATA}/{GROUP}/store/consumequeue/Batches/0")));
    let attributes = [("queue.type".to_owned(), "BatchCQ".to_owned())].into();
    lab.wait(master(lab, GROUP).create_topic(&TopicConfig { attributes, ..TopicConfig::new("Batches", 1) })).unwrap();
    let mut sent = send(lab, GROUP, "Batches", "early", 20);
    until(LONG / 8, "the slave has built a plain queue", || plain.exists());
    until(LONG, "that queue is gone", || !plain.exists());
    lab.until_ready();
    sent.extend(send(lab, GROUP, "Batches", "late", 5));
    until(LONG / 4, "the slave numbers as its master does", || {
        lab.wait(slave.max_offset("Batches", 0)).ok() == Some(25)
    });
    assert_eq!(lab.wait(slave.min_offset("Batches", 0)).unwrap(), 0, "the slave lacks the first messages");
    assert!(!lab.host(host).journal("rocketmq-agent", 10_000).contains("Batches have messages"), "a false alarm");
    delivers(lab, "Batches", "BatchesReader", &sent);
    day.end(lab);
}

/// It types the older name of `group unread`, which every release knows.
pub fn counts_know_a_19th_delay_level_and_dead_letters(lab: &mut Lab) {
    fill(lab, "Counted", "counted", 30);
    lab.send_with("Counted", "tomorrow", 50, "DELAY=19");
    fill(lab, "%DLQ%Buried", "dead", 7);
    let unread = vm::text(&agent(&lab.vms[0], &format!("unread {GROUP}")));
    assert!(unread.contains("SCHEDULE_TOPIC_XXXX: 50") && unread.contains("%DLQ%Buried: 7"), "{unread}");
}

/// A broker of 5.5.0 creates such a group again while it deletes it (`LiteMetadataUtil.isLiteGroupType`).
pub fn a_group_deleted_without_its_offsets_is_shown_as_deleted(lab: &mut Lab) {
    let said = |words: &str| vm::text(&agent(&lab.vms[0], words));
    fill(lab, "Left", "left", 30);
    add_reader(lab, "Left", "Dropped");
    mqadmin(lab, "deleteSubGroup -c DefaultCluster -g Dropped");
    let unread = said(&format!("group unread {GROUP}"));
    assert!(unread.contains("Dropped (deleted): 20"), "{unread}");
    assert!(said("consumers").lines().any(|it| it.contains("Dropped") && it.contains("deleted")));
    let advice = poll(LONG, "the group is shown as deleted", || {
        let all = said("explain");
        let command = all.split('`').find(|it| it.starts_with("mqadmin") && it.contains("Dropped"));
        command.map(str::to_owned).ok_or(all)
    });
    mqadmin(lab, advice.strip_prefix("mqadmin ").unwrap().split(" -n ").next().unwrap());
    until(LONG, "the finding ends", || !said("explain").contains("Dropped") && !said("consumers").contains("Dropped"));
}

/// An elected master cannot go on alone for its slave.
pub fn a_repair_that_would_fail_sends_waits_for_a_person(lab: &mut Lab) {
    send(lab, GROUP, SOLE, "first", 1);
    let (sender, slave) = (Sender::start_with_defaults(lab, SOLE, "waiting", 10), slave_host(lab));
    fill(lab, "Anew", "old", 100);
    // An agent that looks before the topic is filled again needs no restart.
    let pids = lab.pids();
    lab.host(slave).ok(&["systemctl", "stop", "rocketmq-agent"]);
    delete(lab, "Anew");
    let new = fill(lab, "Anew", "new", 30);
    lab.host(slave).ok(&["systemctl", "start", "rocketmq-agent"]);
    poll(LONG, "the agent asks for a person", || {
        let said = vm::text(&agent(&lab.vms[0], "explain"));
        let asks = said.contains("repair-waits") && said.contains(SOLE) && said.contains("restart");
        if asks { Ok(()) } else { Err(said) }
    });
    lab.receive_all(SOLE, "WaitingReader", &sender.stop_all_acknowledged());
    assert_eq!(lab.pids(), pids);
    println!("{}", ok(lab.host(slave), &format!("restart {GROUP}")));
    until_members_agree(lab, "Anew");
    lab.until_ready();
    delivers(lab, "Anew", "AnewReader", &new);
}
