//! Tests a master that has acknowledged messages without its slave, and then loses its power.

use crate::{
    commit_logs::{Log, all_logs_agree},
    lab::Lab,
    members::{member, until_it_has_the_topic},
    power::{TAIL, until_back},
    real::{LONG, until},
    workload::{OFFSETS, TOPIC, Workload},
};

const GROUP: &str = "broker-a";
/// The port on which broker-a's master serves its slave.
const REPLICATION: u16 = 10912;

/// The consumer runs all the time, so it holds offsets of everything that the master had.
pub fn a_master_that_acknowledges_alone_loses_nothing_with_its_power(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "alone");
    lab.vm("vm2").power_off();
    clients.until_acknowledged_by(GROUP, 150);
    lab.vm("vm1").power_off();
    until_back(lab, &["vm1", "vm2"]);
    clients.until_acknowledged_by(GROUP, 200);
    clients.all_is_delivered(lab);
    all_logs_agree(lab);
}

/// The consumer reads what only the master has, commits these offsets to the slave, and stops. It starts again when the
/// queues have grown beyond them. Delayed messages and retries become due while the master's host is off.
fn lose_a_master_whose_consumer_is_ahead_of_the_slave(
    lab: &mut Lab,
    prefix: &str,
    loss: fn(&Lab),
    back: fn(&mut Lab),
) -> Workload {
    let mut clients = Workload::start(lab, prefix);
    until_it_has_the_topic(lab, "vm2", GROUP);
    lab.vm("vm1").drops_what_comes_to(Some(REPLICATION));
    clients.until_acknowledged_by(GROUP, 1500);
    lab.vm("vm1").power_off();
    loss(lab);
    clients.tell("pause");
    let slave = member(lab, "vm2", GROUP);
    until(LONG, "the slave has an offset beyond its queue", || {
        let offset = lab.wait(slave.consumer_offsets()).ok().and_then(|all| all.get(OFFSETS)?.get(&0).copied());
        lab.wait(slave.max_offset(TOPIC, 0)).is_ok_and(|end| offset > Some(end))
    });
    clients.tell("stop");
    lab.vm("vm1").drops_what_comes_to(None);
    back(lab);
    clients.tell("resume");
    clients.until_acknowledged_by(GROUP, 500);
    clients.tell("start");
    clients
}

fn boot(lab: &mut Lab) {
    until_back(lab, &["vm1"]);
}

pub fn a_consumer_that_read_what_only_the_master_had_misses_nothing(lab: &mut Lab) {
    lose_a_master_whose_consumer_is_ahead_of_the_slave(lab, "ahead", |_| (), boot).all_is_delivered(lab);
    all_logs_agree(lab);
}

pub fn a_consumer_that_read_a_lost_tail_skips_no_new_message(lab: &mut Lab) {
    lose_what_the_consumer_has_read(lab, "tail", boot);
}

pub fn a_slave_that_is_promoted_before_the_rewind_moves_the_consumer_back(lab: &mut Lab) {
    lose_what_the_consumer_has_read(lab, "heir", |lab| {
        lab.vm("vm1").boot();
        until(LONG, "the master has its permit", || lab.instance("vm1", GROUP).is_ok_and(|it| it.pid.is_some()));
        lab.vm("vm1").ok(&["rocketmq-agent", "stop", GROUP, "--now"]);
        lab.vm("vm2").ok(&["rocketmq-agent", "group", "promote", GROUP, "--yes", "--accept-stale"]);
        lab.vm("vm1").ok(&["rocketmq-agent", "start", GROUP]);
        lab.until_ready();
        let journal = lab.vm("vm2").ok(&["journalctl", "-u", "rocketmq-agent"]);
        assert!(journal.contains("back to the fork"), "{journal}");
    });
}

/// An asynchronous master waits for no disk, so messages that the consumer has read are gone.
fn lose_what_the_consumer_has_read(lab: &mut Lab, prefix: &str, back: fn(&mut Lab)) {
    let loss = |lab: &Lab| {
        let log = Log::new(lab, "vm1", GROUP);
        log.cut(log.start_of_last(5 * TAIL));
    };
    let verdict = lose_a_master_whose_consumer_is_ahead_of_the_slave(lab, prefix, loss, back).nothing_is_skipped(lab);
    assert!(!verdict.lost.is_empty(), "the master lost no message");
    all_logs_agree(lab);
}
