//! Tests what an operator does on purpose, under all kinds of clients, and with a mishap in the middle.

use crate::{
    commit_logs::all_logs_agree,
    lab::Lab,
    real::{LONG, until},
    silence::all_is_well,
    workload::Workload,
};

pub fn a_switchover_and_a_rebalance_fail_only_ordered_sends(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "planned");
    // Nobody tells it of a refusal, so its messages would be missing at the end.
    clients.tell("one-way");
    for (command, masters) in [(&["group", "switchover", "broker-b"][..], "vm1"), (&["cluster", "rebalance"], "vm2")] {
        lab.vm("vm1").ok(&[&["rocketmq-agent"], command, &["--yes"]].concat());
        lab.until_ready();
        assert_eq!(["broker-a", "broker-b"].map(|group| lab.master_of(group)), ["vm1", masters]);
        clients.until_acknowledged_by("broker-b", 200);
    }
    assert!(clients.acknowledged_by("unknown") > 200);
    let mut verdict = clients.all_is_delivered(lab);
    verdict.failed.remove("ordered");
    assert!(verdict.failed.is_empty(), "{:?}", verdict.failed);
    assert_eq!(verdict.lost_retries, 0);
    all_logs_agree(lab);
}

pub fn a_restarted_master_takes_sends_although_the_other_host_is_lost_meanwhile(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "restarted");
    let pid = lab.pid("vm1", "broker-a");
    let mut restart = lab.vm("vm1").begin(&["timeout", "400", "rocketmq-agent", "restart", "broker-a", "--wait"]);
    until(LONG, "the master's JVM ends", || lab.instance("vm1", "broker-a").is_ok_and(|it| it.pid != Some(pid)));
    lab.vm("vm2").power_off();
    clients.until_acknowledged_by("broker-a", 200);
    lab.vm("vm2").boot();
    all_is_well(lab, clients);
    restart.wait().unwrap();
}

pub fn a_typo_in_the_agents_settings_keeps_no_broker_down_after_a_reboot(lab: &mut Lab) {
    const SETTINGS: &str = "etc/rocketmq-agent/agent.toml";
    let mut clients = Workload::start(lab, "typo");
    let vm = lab.vm("vm1");
    let settings = vm.read(SETTINGS);
    vm.write(SETTINGS, &format!("lisen = \"0.0.0.0\"\n{settings}"));
    vm.reboot();
    clients.until_acknowledged_by("broker-a", 200);
    crate::bring_up::until_active(vm, "rocketmq-broker-b");
    vm.write(SETTINGS, &settings);
    vm.ok(&["systemctl", "restart", "rocketmq-agent"]);
    all_is_well(lab, clients);
}
