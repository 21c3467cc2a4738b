//! Tests members that return with a store that the group has left behind.

use super::past::{GROUP, create, delivers, expire, grow, is_acknowledged, queue, send};
use crate::{
    lab::Lab,
    members::member,
    one_file::cut_off,
    power::until_back,
    real::{LONG, until},
    vm::DATA,
};
use std::time::Duration;

/// The note that it was in sync lies beside the store, and a promotion trusts it.
pub fn an_emptied_slave_is_stale_while_its_master_is_lost(lab: &mut Lab) {
    create(lab, GROUP, "Stray");
    send(lab, GROUP, "Kept", "before", 5);
    until(LONG, "the slave is in sync", || lab.instance("vm2", GROUP).is_ok_and(|it| it.in_sync_at.is_some()));
    is_stale_after(lab, "rm -r store/*");
}

pub fn so_is_a_slave_whose_store_is_an_older_copy(lab: &mut Lab) {
    while_stopped(lab, "cp -a store /root/older");
    lab.vm("vm2").ok(&["systemctl", "start", "rocketmq-agent", "rocketmq-broker-a"]);
    lab.until_ready();
    send(lab, GROUP, "Kept", "later", 5);
    let noted = || lab.instance("vm2", GROUP).ok().and_then(|it| it.in_sync_at);
    let sent = lab.report("vm2").unwrap().at + Duration::from_secs(15);
    until(LONG, "the note is renewed", || noted() > Some(sent));
    is_stale_after(lab, "rm -r store/*; cp -a /root/older/. store");
}

fn while_stopped(lab: &mut Lab, script: &str) {
    lab.vm("vm2").ok(&["systemctl", "stop", "rocketmq-agent", "rocketmq-broker-a"]);
    lab.vm("vm2").ok(&["sh", "-ec", &format!("cd /{DATA}/{GROUP}; {script}; sync")]);
}

fn is_stale_after(lab: &mut Lab, script: &str) {
    while_stopped(lab, script);
    ["vm2", "vm1"].iter().for_each(|host| lab.vm(host).power_off());
    lab.vm("vm2").boot();
    lab.until_reason("vm2", GROUP, "waits-for-config-host");
    assert_eq!(lab.instance("vm2", GROUP).unwrap().in_sync_at, None);
    until_back(lab, &["vm1"]);
}

/// No repair can close the gap between the two logs.
pub fn a_master_from_a_copy_older_than_the_retention_advises_a_promotion(lab: &mut Lab) {
    let in_folder = |lab: &Lab, script| lab.host("vm1").ok(&["sh", "-ec", &format!("cd /{DATA}/{GROUP}; {script}")]);
    send(lab, GROUP, "Warm", "old", 5);
    in_folder(lab, "cp -a store /root/older");
    grow(lab, GROUP, 40);
    ["vm2", "vm1"].iter().for_each(|host| expire(lab, host));
    create(lab, GROUP, "Young");
    let bodies = send(lab, GROUP, "Young", "young", 20);
    in_folder(lab, "systemctl stop rocketmq-agent rocketmq-broker-a; rm -r store/*; cp -a /root/older/. store");
    lab.vm("vm1").ok(&["systemctl", "start", "--no-block", "rocketmq-agent", "rocketmq-broker-a"]);
    lab.until_reason("vm1", GROUP, "master-behind");
    let reasons = lab.instance("vm1", GROUP).unwrap().reasons;
    assert!(
        reasons.iter().any(|it| it.fix.contains("`rocketmq-agent group promote broker-a --to vm2`")),
        "{reasons:?}"
    );
    lab.vm("vm1").ok(&["rocketmq-agent", "group", "promote", GROUP, "--to", "vm2", "--yes"]);
    lab.until_ready();
    delivers(lab, "Young", "YoungReader", &bodies);
}

/// The new master has deleted all offsets of the old one, so no comparison finds their fork.
pub fn what_an_old_master_acknowledges_behind_the_retention_is_delivered_again(lab: &mut Lab) {
    create(lab, GROUP, "Stray");
    until(LONG, "the slave has the topic", || {
        lab.wait(member(lab, "vm2", GROUP).topics()).is_ok_and(|all| all.contains_key("Stray"))
    });
    lab.vm("vm1").power_off();
    lab.promote("vm2", GROUP);
    cut_off(&lab.vms, true);
    lab.vm("vm1").boot();
    lab.without("vm1", |lab| grow(lab, GROUP, 40));
    expire(lab, "vm2");
    let (old, bodies) = (member(lab, "vm1", GROUP), Vec::from_iter((0..20).map(|it| format!("stray-{it}"))));
    for body in &bodies {
        until(LONG, "the old master acknowledges", || is_acknowledged(lab, &old, "Stray", body.clone()));
    }
    cut_off(&lab.vms, false);
    lab.until_ready();
    until(LONG / 4, "the new master has them", || {
        queue(lab, "vm2", "Stray").is_ok_and(|all| all.len() >= bodies.len())
    });
    lab.receive_all("Stray", "StrayReader", &bodies);
}
