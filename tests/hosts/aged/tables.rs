//! Tests that a table of topics which is older than the log hides no message.

use super::past::{GROUP, create, master, slave_host, warm_up};
use crate::{
    lab::Lab,
    real::{LONG, until},
    vm::DATA,
};
use rocketmq_agent::rocketmq::remoting::{OutgoingMessage, SendStatus, TopicConfig};

/// Gives a topic eight queues, and the last one a message.
fn widen(lab: &Lab, topic: &str) {
    let broker = warm_up(lab, GROUP);
    lab.wait(broker.create_topic(&TopicConfig::new(topic, 8))).unwrap();
    assert_eq!(lab.wait(broker.send(OutgoingMessage::new(topic, 7, "last-0"))).unwrap().status, SendStatus::SendOk);
}

fn until_readable(lab: &Lab, host: &str, topic: &str) {
    until(LONG / 4, "the master shows the last queue", || {
        lab.wait(lab.broker(host, GROUP).topics())
            .is_ok_and(|all| all.get(topic).is_some_and(|it| it.read_queue_nums == 8))
    });
    lab.receive_all(topic, &format!("{topic}Reader"), &["last-0".to_owned()]);
}

pub fn a_power_loss_hides_no_new_topic_or_queue_and_brings_back_no_removed_one(lab: &mut Lab) {
    let (host, table) = (lab.master_of(GROUP), format!("/{DATA}/{GROUP}/store/config/topics.json"));
    // Later claims let the messages of the removed queues expire. Those must then keep no switchover waiting.
    ["Shrunk", "Twice", "Twice", "Deleted"].into_iter().for_each(|topic| widen(lab, topic));
    lab.wait(master(lab, GROUP).delete_queues("Deleted")).unwrap();
    ["Shrunk", "Twice", "Widened"].into_iter().for_each(|topic| create(lab, GROUP, topic));
    lab.host(host).ok(&["cp", "-a", &table, "/root/flushed"]);
    ["Widened", "Fresh"].into_iter().for_each(|topic| widen(lab, topic));
    // The kernel might have written the new table by chance.
    lab.host(host).signal(lab.pid(host, GROUP), "STOP");
    lab.host(host).ok(&["sh", "-c", &format!("cp -a /root/flushed {table} && sync {table}")]);
    lab.vm(host).power_off();
    lab.vm(host).boot();
    lab.until_ready();
    ["Widened", "Fresh"].into_iter().for_each(|topic| until_readable(lab, host, topic));
    let all = lab.wait(master(lab, GROUP).topics()).unwrap();
    let queues = |topic: &str| all.get(topic).map(|it| (it.read_queue_nums, it.write_queue_nums));
    assert_eq!(["Widened", "Shrunk", "Deleted"].map(queues), [Some((8, 8)), Some((1, 1)), None]);
}

/// Checks the tables at the start that `renewal` causes. The controllers may elect it before its broker has copied them.
fn starts_with_tables(lab: &Lab, topic: &str, renewal: &str) {
    widen(lab, topic);
    until_readable(lab, lab.master_of(GROUP), topic);
    let (vm, unit) = (lab.host(slave_host(lab)), format!("rocketmq-{GROUP}"));
    let old = [vm.property(&unit, "MainPID"), "0".to_owned()];
    let mut renewal = vm.begin(&["sh", "-ec", renewal]);
    until(LONG, "the next process runs", || !old.contains(&vm.property(&unit, "MainPID")));
    let table = |name| vm.read(&format!("/{DATA}/{GROUP}/store/config/{name}.json"));
    assert!(table("topics").contains(topic) && table("consumerOffset").contains(&format!("{topic}@{topic}Reader")));
    assert!(renewal.wait().unwrap().success());
    lab.until_ready();
}

pub fn a_resynced_member_starts_with_its_masters_topics_and_offsets(lab: &mut Lab) {
    starts_with_tables(lab, "Known", &format!("rocketmq-agent resync {GROUP} --yes --wait"));
}

pub fn an_emptied_member_starts_with_its_masters_topics_and_offsets(lab: &mut Lab) {
    let empty =
        format!("rocketmq-agent stop {GROUP} --now; rm -r /{DATA}/{GROUP}/store/*; rocketmq-agent start {GROUP}");
    starts_with_tables(lab, "Kept", &empty);
}

pub fn an_election_hides_no_new_queue(lab: &mut Lab) {
    let (host, heir) = (lab.master_of(GROUP), slave_host(lab));
    create(lab, GROUP, "Widened");
    until(LONG, "the slave has just copied the table", || {
        lab.wait(lab.broker(heir, GROUP).topics()).unwrap().contains_key("Widened")
    });
    widen(lab, "Widened");
    lab.vm(host).power_off();
    lab.without(host, |lab| until_readable(lab, heir, "Widened"));
    assert!(lab.host(heir).journal("rocketmq-agent", 1000).contains("messages of Widened"));
    lab.vm(host).boot();
    lab.until_ready();
}
