//! A third host must not make things worse than they are with two.

use crate::{
    aged::past::fill_to,
    lab::Lab,
    members::never,
    one_file::{FILE, WITNESS, apply},
    operations::ok,
    real::{LONG, poll, until},
    vm::{self, DATA},
    workload::TOPIC,
};
use rocketmq_agent::rocketmq::remoting::{Broker, OutgoingMessage, SendStatus};
use std::time::Duration;

const GROUPS: [&str; 2] = ["broker-a", "broker-b"];

/// Returns the hosts of a group's master and slave.
fn hosts_of(lab: &Lab, group: &str) -> (&'static str, &'static str) {
    if lab.master_of(group) == "vm1" { ("vm1", "vm2") } else { ("vm2", "vm1") }
}

/// Sends a message to the address that this member reports. Returns whether the answer was SEND_OK.
fn acknowledges(lab: &Lab, host: &str, group: &str, body: &str) -> bool {
    let member = Broker::new(&lab.client, lab.instance(host, group).unwrap().address, Duration::from_secs(8));
    lab.wait(member.send(OutgoingMessage::new(TOPIC, 0, body.to_owned())))
        .is_ok_and(|it| it.status == SendStatus::SendOk)
}

/// The witness is off, and then the other host shuts down. Its drain has lifted the quorum.
pub fn the_last_master_stays_readable_while_both_other_hosts_are_off(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    let [group, _] = GROUPS;
    let (last, other) = hosts_of(lab, group);
    let (pid, sent) = (lab.pid(last, group), lab.send_with(TOPIC, "before", 40, "kind=plain"));
    lab.vm("vm3").power_off();
    lab.vm(other).shut_down();
    lab.until_reason(last, group, "cut-off");
    never(Duration::from_secs(20), "it has ended, or acknowledges", || {
        lab.instance(last, group).unwrap().pid != Some(pid) || acknowledges(lab, last, group, "alone")
    });
    lab.without(other, |lab| lab.receive_all(TOPIC, "Meanwhile", &sent));
    [other, "vm3"].iter().for_each(|host| lab.vm(host).boot());
    lab.until_ready();
    until(LONG, "both groups take sends", || {
        GROUPS.iter().all(|group| acknowledges(lab, lab.master_of(group), group, "again"))
    });
}

pub fn a_master_with_a_full_disk_hands_over(lab: &mut Lab) {
    let [group, _] = GROUPS;
    let ((full, other), sent) = (hosts_of(lab, group), lab.send_with(TOPIC, "kept", 40, "kind=plain"));
    fill_to(lab.host(full), 95);
    until(LONG, "the other host takes its sends", || acknowledges(lab, other, group, "elsewhere"));
    lab.host(full).ok(&["rm", &format!("/{DATA}/ballast")]);
    lab.until_ready();
    assert_eq!(lab.master_of(group), other);
    lab.receive_all(TOPIC, "Afterwards", &sent);
}

pub fn a_host_joins_that_only_votes(lab: &mut Lab) {
    lab.another("vm3");
    apply(lab.host("vm1"), &(lab.host("vm1").read(FILE) + WITNESS));
    let invited = ok(lab.host("vm1"), "invite vm3");
    lab.host("vm3").ok(&["sh", "-c", invited.lines().next().unwrap()]);
    lab.until_ready();
    // It gets its vote with the next commit.
    apply(lab.host("vm1"), &(lab.host("vm1").read(FILE) + "# vm3 votes\n"));
    lab.until_ready();
}

/// The third host only votes. With two hosts, vm1's master would go on alone.
pub fn explain_names_the_way_to_go_on_without_a_majority(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    ["vm3", "vm2"].iter().for_each(|host| lab.vm(host).vanish());
    let command = poll(LONG, "explain has the command", || {
        let said = vm::text(&lab.host("vm1").exec(&["rocketmq-agent", "explain"]));
        let words = said.split_whitespace().collect::<Vec<_>>().join(" ");
        words.split('`').find_map(|it| it.strip_prefix("rocketmq-agent apply --without")).map(str::to_owned).ok_or(said)
    });
    assert!(!acknowledges(lab, "vm1", GROUPS[0], "too early"));
    ok(lab.host("vm1"), &format!("apply --without {command} --yes"));
    until(LONG, "the master goes on alone", || acknowledges(lab, "vm1", GROUPS[0], "alone"));
    ["vm2", "vm3"].iter().for_each(|host| lab.vm(host).boot());
    lab.until_ready();
}
