//! Tests three hosts that vote together: two with brokers and a witness, or three with brokers.

use crate::{
    aged::past::{create, send},
    commit_logs::logs_agree,
    lab::Lab,
    one_file::{cut_off, share_a_secret},
    power::RATE,
    real::{LONG, Sender, poll},
};
use rocketmq_agent::rocketmq::remoting::{OnlineConfig, OnlineKey};
use rocketmq_agent_domain::vocabulary::Role;

const GROUP: &str = "broker-b";

pub fn three_hosts_with_brokers_come_up_in_sync(lab: &mut Lab) {
    lab.install_everywhere();
    share_a_secret(lab);
    assert_eq!(lab.pids().len(), 9);
    lab.create_topic("Kept");
}

/// No host has to be excluded from the cluster or named as lost.
pub fn a_lost_master_is_followed_by_its_slave_while_two_of_three_decide(lab: &mut Lab) {
    share_a_secret(lab);
    let (master, slave) = (lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave)[0]);
    let third = lab.vms.iter().map(|vm| vm.name).find(|name| ![master, slave].contains(name)).unwrap();
    let sender = Sender::start(lab, "Kept", "by-majority", RATE);
    sender.until_acknowledged_by(GROUP, RATE as usize);
    create(lab, GROUP, "Young");
    let young = send(lab, GROUP, "Young", "young", 1);
    lab.vm(master).power_off();
    // That dates the slave's table of topics anew, as a fence does, or the heartbeat of a new consumer group.
    let mut same = OnlineConfig::default();
    same.set(OnlineKey::BrokerPermission, "6").unwrap();
    lab.wait(lab.broker(slave, GROUP).update_config(&same)).unwrap();
    let sent = sender.stop_with_retries();
    lab.without(master, |lab| {
        let said = lab.vm(third).ok(&["rocketmq-agent", "group", "promote", GROUP, "--yes", "--accept-loss"]);
        assert!(said.contains(&format!("{GROUP}: {slave} is its master")), "{said}");
        lab.until_reason(slave, GROUP, "promoted");
        lab.receive_all("Kept", "WhileOneIsOff", &sent.acknowledged);
        lab.receive_all("Young", "YoungReader", &young);
        let status = lab.vm(third).ok(&["rocketmq-agent", "config", "status"]);
        assert_eq!(status.matches("votes").count(), 2, "{status}");
    });
    lab.vm(master).boot();
    lab.until_ready();
    assert_eq!((lab.master_of(GROUP), lab.in_role(GROUP, Role::Slave)), (slave, vec![master]));
    lab.receive_all_stored_once("Kept", "ByMajority", &sent);
    logs_agree(lab, GROUP, [slave, master]);
}

/// Both masters lose their slaves at the same moment. One of them is cut off from all other hosts.
pub fn a_master_that_is_cut_off_from_most_hosts_acknowledges_nothing_alone(lab: &mut Lab) {
    let lowered = |lab: &Lab, host: &str, group: &str| lab.instance(host, group).map(|it| it.sync_lowered);
    let is_told = |lab: &Lab, host: &'static str, group: &str, wanted: bool| {
        poll(LONG, &format!("{group} waits for its slave: {}", !wanted), || match lowered(lab, host, group)? {
            Some(lowered) if lowered == wanted => Ok(()),
            other => Err(format!("{other:?}")),
        });
    };
    is_told(lab, "vm1", "broker-a", false);
    is_told(lab, "vm2", GROUP, false);
    cut_off(&lab.vms, true);
    is_told(lab, "vm2", GROUP, true);
    assert_eq!(lowered(lab, "vm1", "broker-a"), Ok(Some(false)));
    cut_off(&lab.vms, false);
    is_told(lab, "vm2", GROUP, false);
    lab.until_ready();
}
