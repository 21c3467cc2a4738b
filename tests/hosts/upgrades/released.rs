//! Tests the upgrade of a cluster that a released package has set up. de5c657e started its brokers with ASYNC_FLUSH.

use crate::{
    commit_logs::{GROUPS, all_logs_agree},
    lab::{Lab, package},
    members::{key_of, never},
    one_file::{FILE, apply, generation, until_works_from},
    promoted,
    real::{LONG, poll},
    vm::Vm,
    workload::{Workload, set_aside},
};
use std::time::Duration;

const MEMBERS: [(&str, &str); 4] = [("vm1", GROUPS[0]), ("vm1", GROUPS[1]), ("vm2", GROUPS[0]), ("vm2", GROUPS[1])];

/// Before the upgrade, a promotion leaves a set-aside file, a timeline, and a permit that names the file.
pub fn a_cluster_of_de5c657e_is_upgraded_under_load_and_no_broker_restarts(lab: &mut Lab) {
    promoted::a_promoted_slave_has_every_acknowledged_message_of_a_lost_master(lab);
    promoted::a_master_that_returns_after_a_promotion_follows_and_keeps_what_only_it_had(lab);
    let mut clients = Workload::start(lab, "released");
    let timelines = |lab: &Lab| MEMBERS.map(|(host, group)| lab.instance(host, group).unwrap().timeline);
    let before = (lab.pids(), set_aside(lab));
    assert!(!before.1.is_empty(), "no message was set aside");
    // de5c657e reports only the timelines of slaves.
    assert_eq!(timelines(lab), [None, None, Some(1), Some(2)]);
    upgrade(lab, &mut clients, with_dpkg);
    assert_eq!((lab.pids(), set_aside(lab)), before);
    assert_eq!(timelines(lab), [None, Some(2), Some(1), Some(2)]);
    lab.until_reason("vm2", GROUPS[1], "tail-set-aside");
    says_that_its_brokers_are_exposed(lab);
    never_switches_a_master(lab, &mut clients);
    lab.host("vm2").ok(&["rocketmq-agent", "restart", GROUPS[1], "--wait"]);
    let restarted = poll(LONG, "the restarted slave is ready", || match lab.instance("vm2", GROUPS[1])? {
        it if it.is_ready() => Ok(it),
        it => Err(format!("{:?}", it.reasons)),
    });
    assert!(!restarted.restart_pending && restarted.warnings.iter().all(|it| it.id != "flush-exposed"));
    clients.all_is_delivered(lab);
    all_logs_agree(lab);
}

pub fn an_upgrade_under_load_restarts_no_broker_and_fails_no_send(lab: &mut Lab) {
    upgrade_under_load(lab, with_dpkg);
}

pub fn upgrade_under_load(lab: &Lab, install: fn(&Vm)) {
    let (mut clients, pids) = (Workload::start(lab, "released"), lab.pids());
    upgrade(lab, &mut clients, install);
    assert_eq!(lab.pids(), pids);
    assert!(MEMBERS.iter().all(|(host, group)| !lab.instance(host, group).unwrap().restart_pending));
}

/// Only vm1 gets the new agent. Each host then loses its power, so each agent asks and answers a comparison.
pub fn a_mixed_pair_commits_and_survives_a_power_loss(lab: &mut Lab) {
    let (mut clients, pids, vm1) = (Workload::start(lab, "mixed"), lab.pids(), lab.host("vm1"));
    with_dpkg(vm1);
    lab.until_ready();
    let file = vm1.read(FILE);
    for vm in &lab.vms {
        let next = generation(lab, vm.name) + 1;
        apply(vm, &format!("{file}# changed on {}\n", vm.name));
        until_works_from(lab, &["vm1", "vm2"], next);
    }
    assert_eq!(lab.pids(), pids);
    for host in ["vm1", "vm2"] {
        lab.vm(host).power_off();
        lab.vm(host).boot();
        lab.until_ready();
        GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 100));
    }
    clients.all_is_delivered(lab);
    all_logs_agree(lab);
}

fn with_dpkg(vm: &Vm) {
    vm.copy_in(&package(), "root/rocketmq-agent.deb");
    vm.ok(&["dpkg", "-i", "/root/rocketmq-agent.deb"]);
}

fn upgrade(lab: &Lab, clients: &mut Workload, install: fn(&Vm)) {
    for vm in &lab.vms {
        install(vm);
        lab.until_ready();
        GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 200));
    }
    never(Duration::from_secs(30), "the cluster is not ready", || !lab.cluster("vm1").is_ok_and(|it| it.ready));
    let verdict = clients.all_is_delivered(lab);
    assert!(verdict.failed.is_empty(), "{:?}", verdict.failed);
}

fn says_that_its_brokers_are_exposed(lab: &Lab) {
    for (host, group) in MEMBERS {
        poll(LONG, &format!("{group} of {host} is exposed until its restart"), || {
            let it = lab.instance(host, group)?;
            let warns = it.warnings.iter().any(|warning| warning.id == "flush-exposed");
            if warns && it.restart_pending { Ok(()) } else { Err(format!("{:?}", it.warnings)) }
        });
    }
}

/// A broker that was started with ASYNC_FLUSH fails every send after a switch to SYNC_FLUSH.
fn never_switches_a_master(lab: &Lab, clients: &mut Workload) {
    clients.tell("resume");
    lab.host("vm2").ok(&["rocketmq-agent", "stop", GROUPS[0], "--now"]);
    clients.until_acknowledged_by(GROUPS[0], 500);
    assert_eq!(key_of(lab, "vm1", GROUPS[0], "flushDiskType").as_deref(), Some("ASYNC_FLUSH"));
    lab.host("vm2").ok(&["rocketmq-agent", "start", GROUPS[0]]);
    lab.until_ready();
}
