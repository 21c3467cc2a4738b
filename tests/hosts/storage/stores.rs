//! Tests stores that are empty, older than they were, different from the other member's, or in RocksDB.

use crate::{
    commit_logs::{Log, all_logs_agree},
    lab::Lab,
    members::{PATIENCE, acknowledges, member, never, runs_as_master, until_it_has_the_topic},
    power::until_back,
    real::{LONG, poll, until},
    silence::{all_is_well, until_step},
    truth::notices,
    vm::{self, DATA},
    workload::{OFFSETS, Workload},
};
use std::{fs::File, os::unix::fs::FileExt, time::Duration};

const GROUP: &str = "broker-a";
/// The first byte of a message's time of birth. No checksum covers it, so the scrub cannot tell which copy is right.
const BORN_AT: u64 = 40;
pub const ROCKSDB: &str = "storeType = \"defaultRocksDB\"";
const FLOCK: &str = "/usr/bin/flock";
/// Holds the step `carry-offsets` until the real program is back. By itself the step lasts two seconds at most.
const HOLDING_FLOCK: &str = r#"#!/bin/sh
case "$*" in *carry-offsets*) ;; *) exec "$0.hidden" "$@" ;; esac
while [ -e "$0.hidden" ]; do sleep 0.1; done
exec "$0" "$@"
"#;

pub fn an_emptied_store_does_not_start_as_master_while_the_slave_is_off(lab: &mut Lab) {
    let clients = silence_slave(lab);
    let pid = lab.pid("vm1", GROUP);
    lab.vm("vm1").signal(pid, "STOP");
    empty_store(lab);
    lab.vm("vm1").signal(pid, "KILL");
    waits_for_its_slave(lab, clients);
}

pub fn a_store_that_is_emptied_while_the_slave_is_asked_does_not_start_as_master(lab: &mut Lab) {
    let clients = silence_slave(lab);
    lab.vm("vm1").ok(&["sync"]);
    lab.vm("vm1").power_off();
    lab.vm("vm1").boot();
    let vm = lab.host("vm1");
    // Without the agent, only the admission connects to the slave's port, 11911. It has read its own log by then.
    vm.ok(&["systemctl", "stop", "rocketmq-agent"]);
    until(LONG, "it asks the slave", || vm.ok(&["cat", "/proc/net/tcp"]).contains(" 02004D0A:2E87 02 "));
    empty_store(lab);
    vm.ok(&["systemctl", "start", "rocketmq-agent"]);
    lab.until_reason("vm1", GROUP, "master-empty");
    waits_for_its_slave(lab, clients);
}

pub fn a_store_that_is_emptied_after_its_permit_does_not_start_as_master(lab: &mut Lab) {
    let clients = silence_slave(lab);
    let vm = lab.host("vm1");
    vm.set_program(FLOCK, false);
    vm.write_program(FLOCK, HOLDING_FLOCK);
    vm.signal(lab.pid("vm1", GROUP), "KILL");
    until_step(vm, "carry-offsets");
    empty_store(lab);
    vm.set_program(FLOCK, true);
    waits_for_its_slave(lab, clients);
}

/// No check before the start can see this, because Java opens the store seconds later.
pub fn a_master_whose_store_is_emptied_under_its_starting_jvm_is_ended(lab: &mut Lab) {
    let clients = silence_slave(lab);
    let (vm, old) = (lab.host("vm1"), lab.pid("vm1", GROUP));
    let main = || vm.property("rocketmq-broker-a", "MainPID").parse::<u32>().unwrap();
    vm.signal(old, "KILL");
    let pid = poll(LONG, "Java starts", || Some(main()).filter(|it| ![0, old].contains(it)).ok_or(String::new()));
    vm.signal(pid, "STOP");
    empty_store(lab);
    vm.signal(pid, "CONT");
    until(PATIENCE, "the empty master has ended", || main() != pid);
    waits_for_its_slave(lab, clients);
}

/// Shuts the slave's host down after both members have stored messages.
fn silence_slave(lab: &mut Lab) -> Workload {
    let mut clients = Workload::start(lab, "emptied");
    clients.all_is_delivered(lab);
    until_it_has_the_topic(lab, "vm2", GROUP);
    lab.vm("vm2").shut_down();
    // A refused connection would end each question to the slave at once.
    lab.vm("vm2").drops_what_comes_to(Some(11911));
    clients
}

fn empty_store(lab: &Lab) {
    lab.host("vm1").ok(&["sh", "-c", &format!("rm -r /{DATA}/{GROUP}/store/*")]);
}

fn waits_for_its_slave(lab: &mut Lab, clients: Workload) {
    lab.vm("vm2").drops_what_comes_to(None);
    never(PATIENCE, "an empty master started", || runs_as_master(lab, "vm1", GROUP));
    lab.vm("vm2").boot();
    lab.until_reason("vm1", GROUP, "master-empty");
    lab.promote("vm2", GROUP);
    all_is_well(lab, clients);
}

/// The agent notes how far a log has reached every two minutes, so the copy is older than that.
pub fn a_store_from_an_older_copy_does_not_start_as_master_while_the_slave_is_off(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "restored");
    clients.all_is_delivered(lab);
    let store = lab.host("vm1").path(&format!("{DATA}/{GROUP}/store")).display().to_string();
    let copy = lab.dir.join("copy").display().to_string();
    vm::run("cp", &["--archive", "--sparse=always", &store, &copy]);
    clients.tell("resume");
    clients.until_acknowledged_by(GROUP, 200);
    never(Duration::from_secs(130), "the master ended", || lab.instance("vm1", GROUP).is_ok_and(|it| it.pid.is_none()));
    clients.all_is_delivered(lab);
    ["vm2", "vm1"].iter().for_each(|host| lab.vm(host).shut_down());
    vm::run("sh", &["-c", r#"rm -r "$1"/* && cp --archive --sparse=always "$2"/. "$1""#, "sh", &store, &copy]);
    lab.vm("vm1").boot();
    never(PATIENCE, "a master started on the older store", || runs_as_master(lab, "vm1", GROUP));
    lab.vm("vm2").boot();
    all_is_well(lab, clients);
}

/// A new agent compares only the last megabytes of two logs, and by then the difference is far behind them.
pub fn diverged_survives_restarts_of_both_agents_and_a_longer_log(lab: &mut Lab) {
    let restart_agents =
        |lab: &Lab| lab.vms.iter().for_each(|vm| drop(vm.ok(&["systemctl", "restart", "rocketmq-agent"])));
    let until_diverged = |lab: &Lab| {
        until(LONG, "status says diverged", || {
            let mut members = ["vm1", "vm2"].into_iter().filter_map(|host| lab.instance(host, GROUP).ok());
            members.any(|it| it.reasons.iter().any(|reason| reason.id == "diverged"))
        });
    };
    drop(Workload::start(lab, "diverged"));
    let slave = Log::new(lab, "vm2", GROUP);
    let (at, file) = (slave.start_of_last(10) + BORN_AT, slave.files().swap_remove(0).1);
    File::options().write(true).open(file).unwrap().write_all_at(b"?", at).unwrap();
    restart_agents(lab);
    until_diverged(lab);
    let body = "x".repeat(64 << 10);
    (0..320).for_each(|_| until(LONG, "the master acknowledges", || acknowledges(lab, "vm1", GROUP, &body)));
    restart_agents(lab);
    never(Duration::from_secs(60), "the cluster is ready although its logs differ", || {
        ["vm1", "vm2"].iter().any(|host| lab.cluster(host).is_ok_and(|it| it.ready))
    });
    until_diverged(lab);
    lab.vm("vm2").ok(&["rocketmq-agent", "resync", GROUP, "--yes", "--accept-loss"]);
    lab.until_ready();
    all_logs_agree(lab);
}

/// Status uses another port than the comparison, so nothing else would show that the logs may differ.
pub fn logs_that_cannot_be_compared_for_minutes_are_a_warning(lab: &mut Lab) {
    let warns = |lab: &Lab| {
        assert!(acknowledges(lab, "vm1", GROUP, "not compared"));
        lab.instance("vm1", GROUP).map(|it| it.warnings.iter().any(|warning| warning.id == "logs-not-compared"))
    };
    drop(Workload::start(lab, "compared"));
    lab.host("vm2").drops_what_comes_to(Some(9878));
    until(2 * LONG, "the master warns", || warns(lab) == Ok(true));
    lab.host("vm2").drops_what_comes_to(None);
    until(LONG, "the warning ends", || warns(lab) == Ok(false));
    lab.until_ready();
}

/// RocksDB creates its files for the queues at the start, and the commit log comes with the first message.
pub fn a_rocksdb_broker_without_messages_restarts(lab: &mut Lab) {
    assert_eq!(lab.instance("vm1", GROUP).unwrap().max_offset, Some(0));
    let pid = lab.pid("vm1", GROUP);
    lab.vm("vm1").ok(&["rocketmq-agent", "stop", GROUP, "--now"]);
    lab.vm("vm1").exec(&["timeout", "20", "rocketmq-agent", "start", GROUP]);
    poll(LONG, "the broker runs again", || match lab.instance("vm1", GROUP)? {
        it if it.pid.is_some_and(|now| now != pid) => Ok(()),
        it => Err(format!("{:?}", it.reasons)),
    });
    lab.until_ready();
}

pub fn a_promotion_with_rocksdb_keeps_the_consumer_offsets(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "rocksdb");
    clients.until_acknowledged_by(GROUP, 2000);
    clients.all_is_delivered(lab);
    clients.tell("stop");
    let offsets = |lab: &Lab, host| lab.wait(member(lab, host, GROUP).consumer_offsets()).unwrap().remove(OFFSETS);
    let before = offsets(lab, "vm1").unwrap();
    assert!(before.len() == 4 && before.values().all(|offset| *offset > 0), "{before:?}");
    lab.vm("vm2").ok(&["rocketmq-agent", "group", "switchover", GROUP, "--yes"]);
    lab.until_ready();
    let after = offsets(lab, "vm2").unwrap_or_default();
    assert!(before.iter().all(|(queue, offset)| after.get(queue) >= Some(offset)), "{before:?} became {after:?}");
    clients.tell("start");
    all_is_well(lab, clients);
}

/// The second JVM takes the queues that it finds for flushed, and closes the store without writing them.
pub fn what_a_killed_broker_left_in_the_page_cache_survives_a_later_power_loss(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "killed");
    let (vm, unit) = (lab.host("vm1"), "rocketmq-broker-a.service");
    let pid = vm.property(unit, "MainPID");
    vm.ok(&["systemctl", "stop", "rocketmq-agent"]);
    // The kernel writes a file back 30 s after its first change.
    vm.ok(&["sync", "--file-system", DATA]);
    clients.until_acknowledged_by(GROUP, 100);
    clients.tell("pause");
    vm.signal(pid.parse().unwrap(), "KILL");
    until(LONG, "another JVM runs", || {
        vm.property(unit, "MainPID") != pid && vm.property(unit, "SubState") == "running"
    });
    vm.ok(&["systemctl", "stop", "--no-block", unit]);
    until(LONG, "the store is closed", || !vm.path("/var/lib/rocketmq/broker-a/store/abort").exists());
    lab.vm("vm1").power_off();
    until_back(lab, &["vm1"]);
    clients.all_is_delivered(lab);
}

/// Without its reserve, each write to the index fails, and one of those errors ends the thread.
pub fn a_master_that_fills_no_queues_after_a_full_disk_says_what_to_type(lab: &mut Lab) {
    notices::listen(lab);
    let mut clients = Workload::start(lab, "dispatch");
    let (vm, home) = (lab.host("vm1"), "/var/lib/rocketmq/broker-a");
    // By then, every queue has its reserve.
    clients.until_acknowledged_by(GROUP, 2500);
    vm.ok(&["systemctl", "stop", "rocketmq-agent"]);
    until(LONG, "the thread has ended", || {
        clients.until_acknowledged_by(GROUP, 100);
        let holes = format!("fallocate --punch-hole -o 4096 -l 19M {home}/store/index/*");
        let fill = "sync -f .; fallocate -l 6G filler; timeout 4 sh -c 'while :; do cat /dev/zero >>more; done'";
        vm.ok(&["sh", "-c", &format!("cd /{DATA}; {holes}; {fill}; rm -f filler more")]);
        vm.read(&format!("{home}/console.log")).contains("thread \"ReputMessageService\"")
    });
    vm.ok(&["systemctl", "start", "rocketmq-agent"]);
    let says = |id| lab.instance("vm1", GROUP).is_ok_and(|it| it.warnings.iter().any(|it| it.id.as_str() == id));
    until(LONG, "the agent says so", || says("dispatch-stalled"));
    notices::until_told(lab, "dispatch-stalled", GROUP);
    vm.ok(&["rocketmq-agent", "restart", GROUP]);
    lab.until_ready();
    clients.all_is_delivered(lab);
}
