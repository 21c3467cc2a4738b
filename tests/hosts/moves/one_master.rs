//! Tests promotions beside an old master that still runs, or that returns without having heard of them.

use crate::{
    commit_logs::all_logs_agree,
    lab::Lab,
    members::{PATIENCE, acknowledges, member, never, runs_as_master, until_it_has_the_topic},
    one_file::{cut_off, generation},
    real::{LONG, until},
    silence::all_is_well,
    vm,
    workload::{TOPIC, Workload},
};
use rocketmq_agent::rocketmq::remoting::SubscriptionGroup;
use std::time::Duration;

const GROUP: &str = "broker-b";

/// With a witness, the two other hosts have the majority for a promotion.
pub fn a_master_that_acknowledged_alone_stops_when_it_is_cut_off(lab: &mut Lab) {
    const GROUP: &str = "broker-a";
    drop(Workload::start(lab, "lowered"));
    until_it_has_the_topic(lab, "vm2", GROUP);
    lab.vm("vm2").ok(&["rocketmq-agent", "stop", GROUP, "--now"]);
    until(LONG, "the master acknowledges alone", || acknowledges(lab, "vm1", GROUP, "alone"));
    cut_off(&lab.vms, true);
    // The command waits for a readiness that cannot come.
    lab.vm("vm2").exec(&["timeout", "10", "rocketmq-agent", "start", GROUP]);
    lab.promote("vm2", GROUP);
    until(LONG, "the new master acknowledges", || acknowledges(lab, "vm2", GROUP, "new"));
    a_group_that_the_heir_did_not_know_goes_back(lab, "vm2", GROUP);
    never(Duration::from_secs(20), "both masters acknowledge", || acknowledges(lab, "vm1", GROUP, "old"));
    let order = lab.host("vm2").path(&format!("{}/{GROUP}/notes/rewind.json", vm::DATA));
    until(LONG, "the promotion's own rewind ends", || !order.exists());
    let new = ["new".to_owned()];
    lab.without("vm1", |lab| lab.receive_all(TOPIC, "Crossing", &new));
    cut_off(&lab.vms, false);
    lab.until_ready();
    assert_eq!(lab.master_of(GROUP), "vm2");
    // A consumer may have reached that offset on the old master, by reading "alone".
    lab.receive_all(TOPIC, "Crossing", &new);
    all_logs_agree(lab);
}

fn a_group_that_the_heir_did_not_know_goes_back(lab: &Lab, host: &str, group: &str) {
    let heir = member(lab, host, group);
    let beyond = lab.wait(heir.max_offset(TOPIC, 0)).unwrap() + 1;
    lab.wait(heir.create_subscription_group(&SubscriptionGroup::new("Young"))).unwrap();
    lab.wait(heir.set_offset("Young", TOPIC, 0, beyond)).unwrap();
    until(LONG, "the young group goes back", || {
        lab.wait(heir.consumer_offsets()).is_ok_and(|all| all[&format!("{TOPIC}@Young")][&0] < beyond)
    });
}

fn promote_while_vm2_is_off(lab: &mut Lab, prefix: &str) -> Workload {
    let mut clients = Workload::start(lab, prefix);
    until_it_has_the_topic(lab, "vm1", GROUP);
    lab.vm("vm2").power_off();
    lab.promote("vm1", GROUP);
    clients.until_acknowledged_by(GROUP, 200);
    clients
}

pub fn an_old_master_does_not_start_while_only_the_other_agent_is_stopped(lab: &mut Lab) {
    let clients = promote_while_vm2_is_off(lab, "returned");
    lab.vm("vm1").ok(&["systemctl", "stop", "rocketmq-agent"]);
    lab.vm("vm2").boot();
    let bound = PATIENCE + Duration::from_secs(30);
    never(bound, "both members run as brokerId 0", || runs_as_master(lab, "vm2", GROUP));
    lab.vm("vm1").ok(&["systemctl", "start", "rocketmq-agent"]);
    all_is_well(lab, clients);
    assert_eq!(lab.master_of(GROUP), "vm1");
}

/// Nothing can tell the old master about the promotion, so it starts and acknowledges.
pub fn what_an_old_master_acknowledged_in_a_partition_is_delivered_again(lab: &mut Lab) {
    let mut clients = promote_while_vm2_is_off(lab, "partition");
    cut_off(&lab.vms, true);
    lab.vm("vm2").boot();
    until(LONG, "the old master starts", || runs_as_master(lab, "vm2", GROUP));
    for number in 0..100 {
        let body = format!("partition-stale-{number}");
        until(LONG, "the old master acknowledges", || acknowledges(lab, "vm2", GROUP, &body));
        clients.ledger().record(&format!("0 OK {body} {GROUP}"));
    }
    cut_off(&lab.vms, false);
    all_is_well(lab, clients);
    assert_eq!(lab.master_of(GROUP), "vm1");
}

pub fn a_master_whose_agent_is_stopped_is_not_replaced_by_a_promotion(lab: &mut Lab) {
    let clients = Workload::start(lab, "unlost");
    let before = (lab.pids(), generation(lab, "vm1"));
    lab.vm("vm2").ok(&["systemctl", "stop", "rocketmq-agent"]);
    let promote = ["timeout", "120", "rocketmq-agent", "group", "promote", GROUP, "--yes", "--accept-loss"];
    let output = lab.vm("vm1").exec(&promote);
    let said = vm::text(&output);
    assert!(!output.status.success() && generation(lab, "vm1") == before.1, "it was not refused: {said}");
    assert!(said.contains("vm2"), "{said}");
    lab.vm("vm2").ok(&["systemctl", "start", "rocketmq-agent"]);
    all_is_well(lab, clients);
    assert_eq!((lab.pids(), generation(lab, "vm1")), before);
}

/// A clone has the disk of its original and another address. Here the original is off meanwhile.
pub fn a_clone_of_a_host_starts_no_broker(lab: &mut Lab) {
    let (clients, original) = (Workload::start(lab, "clone"), lab.vm("vm2").address);
    lab.moves("vm2", [10, 77, 0, 42].into());
    lab.vm("vm2").reboot();
    let vm = lab.host("vm2");
    until(LONG, "the clone names the address that it lacks", || {
        let journal = vm.ok(&["journalctl", "-b", "-u", "rocketmq-admission@*"]);
        journal.contains(&format!("does not have the address {original}"))
    });
    never(PATIENCE, "a broker runs on the clone", || {
        ["rocketmq-broker-a", "rocketmq-broker-b"].iter().any(|unit| vm.property(unit, "MainPID") != "0")
    });
    lab.moves("vm2", original);
    all_is_well(lab, clients);
}
