//! Tests that what falls due comes late at worst: timers, delay levels and POP redeliveries.

use super::{
    past::{GROUP, create, fill_to, master, send, slave_host, warm_up},
    queues::{switch_over, upgrade},
};
use crate::{
    lab::Lab,
    members::never,
    operations::ok,
    real::{LONG, until},
    vm::DATA,
};
use rocketmq_agent::rocketmq::remoting::{OutgoingMessage, Perm, SendStatus, TopicConfig};
use std::time::{Duration, Instant};

/// `timerRollWindowSlot` in seconds, in place of 48 hours.
pub const WINDOW: u64 = 300;

/// Sends one message for each value of a property. Returns their bodies.
pub fn send_later(lab: &Lab, topic: &str, property: &str, values: impl Iterator<Item = u64>) -> Vec<String> {
    let broker = warm_up(lab, GROUP);
    let send = |(number, value): (usize, u64)| {
        let body = format!("{property}-{number}");
        let message = OutgoingMessage::new(topic, 0, body.clone()).property(property, &value.to_string());
        assert_eq!(lab.wait(broker.send(message)).unwrap().status, SendStatus::SendOk);
        body
    };
    values.enumerate().map(send).collect()
}

fn delivered(lab: &Lab, topic: &str) -> i64 {
    lab.wait(master(lab, GROUP).max_offset(topic, 0)).unwrap()
}

fn pop(lab: &Lab, topic: &str, how: &[&str]) {
    lab.pop(master(lab, GROUP).address(), topic, how);
}

pub fn what_falls_due_on_a_full_disk_arrives_when_it_has_room(lab: &mut Lab) {
    ["Due", "Popped"].into_iter().for_each(|topic| create(lab, GROUP, topic));
    send(lab, GROUP, "Popped", "popped", 20);
    pop(lab, "Popped", &["unacknowledged"]);
    // Level 5 is a minute.
    let due = [send_later(lab, "Due", "TIMER_DELAY_SEC", 60..80), send_later(lab, "Due", "DELAY", [5; 5].into_iter())];
    let vm = lab.host(lab.master_of(GROUP));
    fill_to(vm, 93);
    never(Duration::from_secs(95), "a full disk takes a message", || delivered(lab, "Due") > 0);
    // Five percent of the disk.
    vm.ok(&["truncate", "--size", "-100M", &format!("/{DATA}/ballast")]);
    never(Duration::from_secs(25), "it is ready at 88 %", || lab.instance(vm.name, GROUP).unwrap().is_ready());
    vm.ok(&["rm", &format!("/{DATA}/ballast")]);
    until(LONG, "the fence ends", || lab.instance(vm.name, GROUP).unwrap().fences.is_empty());
    let first = lab.wait(master(lab, GROUP).send(OutgoingMessage::new("Due", 0, "first")));
    assert_eq!(first.unwrap().status, SendStatus::SendOk);
    lab.until_ready();
    lab.receive_all("Due", "DueReader", &due.concat());
    pop(lab, "Popped", &[]);
}

/// The first master holds them in a slot at half the window. It passes that slot as a slave, and then leads again.
fn through_two_switchovers(lab: &Lab, before: impl FnOnce()) -> Vec<String> {
    create(lab, GROUP, "Long");
    let began = Instant::now();
    let bodies = send_later(lab, "Long", "TIMER_DELAY_SEC", [WINDOW; 50].into_iter());
    before();
    switch_over(lab);
    let half = Duration::from_secs(WINDOW / 2 - 15).saturating_sub(began.elapsed());
    never(half, "a timer comes early", || delivered(lab, "Long") > 0);
    switch_over(lab);
    bodies
}

pub fn long_timers_of_an_earlier_agent_wait_for_their_topic_through_a_change_of_master(lab: &mut Lab) {
    let began = Instant::now();
    let bodies = through_two_switchovers(lab, || {
        let read_only = TopicConfig { perm: Perm(4), ..TopicConfig::new("Long", 1) };
        lab.wait(master(lab, GROUP).create_topic(&read_only)).unwrap();
        upgrade(lab);
    });
    assert!(lab.until_reason("vm1", GROUP, "timers-owed").contains("Long"));
    never(Duration::from_secs(WINDOW + 30).saturating_sub(began.elapsed()), "a read-only topic gets them", || {
        delivered(lab, "Long") == 50
    });
    // The other member has passed their final slot by now.
    switch_over(lab);
    assert!(lab.until_reason("vm2", GROUP, "timers-owed").contains("Long"));
    create(lab, GROUP, "Long");
    lab.receive_all("Long", "LongReader", &bodies);
    until(LONG, "the finding ends", || {
        lab.instance("vm2", GROUP).unwrap().warnings.iter().all(|it| it.id != "timers-owed")
    });
}

pub fn long_timers_survive_two_switchovers(lab: &mut Lab) {
    lab.receive_all("Long", "LongReader", &through_two_switchovers(lab, || {}));
    let count = delivered(lab, "Long");
    lab.host(lab.master_of(GROUP)).ok(&["systemctl", "restart", "rocketmq-agent"]);
    never(Duration::from_secs(30), "a new agent sends them again", || delivered(lab, "Long") > count);
}

pub fn a_restart_beside_an_acting_slave_loses_no_timer(lab: &mut Lab) {
    create(lab, GROUP, "Ticks");
    let bodies = send_later(lab, "Ticks", "TIMER_DELAY_SEC", 20..110);
    ok(lab.host(lab.master_of(GROUP)), &format!("restart {GROUP}"));
    lab.until_ready();
    lab.receive_all("Ticks", "TickReader", &bodies);
    let slave = lab.broker(slave_host(lab), GROUP);
    until(LONG, "the slave's timer follows its master's again", || {
        lab.wait(slave.runtime_info()).is_ok_and(|it| it.raw["timerReadBehind"].parse::<u64>().unwrap() < 10)
    });
}
