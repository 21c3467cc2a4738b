//! Tests what systemd does for a cluster from its first day to its last: limits for single components, and the end.

use crate::{
    lab::Lab,
    one_file::{FILE, apply},
    real::{LONG, poll, until},
};

const UNIT: &str = "rocketmq-broker-a";

/// They hold for the processes that run.
pub fn limits_of_the_brokers_hold_at_once_and_restart_nothing(lab: &mut Lab) {
    let before = lab.pids();
    let text = lab.vms[0].read(FILE);
    let limits = "limits = { memory = \"3G\", cpu = \"300%\", cpu_weight = 200 }\n";
    apply(&lab.vms[0], &text.replacen("[broker]\n", &format!("[broker]\n{limits}"), 1));
    for vm in &lab.vms {
        poll(LONG, "systemd has the limits", || {
            let found = ["MemoryMax", "CPUQuotaPerSecUSec", "CPUWeight"].map(|name| vm.property(UNIT, name));
            if found == ["3221225472", "3s", "200"] { Ok(()) } else { Err(format!("{found:?}")) }
        });
    }
    assert_eq!(lab.pids(), before);
    apply(&lab.vms[0], &text);
    lab.until_ready();
}

/// Its slave has the messages. systemd starts the unit again at once, but the unit waits.
pub fn a_master_whose_store_was_deleted_does_not_start_on_an_empty_one(lab: &mut Lab) {
    // After a power loss, that can be later than its readiness. Until then, a promotion needs `--accept-stale`.
    until(LONG, "the slave is known to have all messages", || {
        lab.instance("vm2", "broker-a").is_ok_and(|it| it.in_sync_at.is_some())
    });
    let vm = &lab.vms[0];
    let [pid, slave] = ["vm1", "vm2"].map(|host| lab.pid(host, "broker-a"));
    vm.ok(&["rm", "-rf", "/var/lib/rocketmq/broker-a/store"]);
    vm.signal(pid, "KILL");
    lab.until_reason("vm1", "broker-a", "master-empty");
    vm.ok(&["rocketmq-agent", "group", "promote", "broker-a", "--yes", "--accept-loss", "-m", "its disk is lost"]);
    assert_ne!(lab.pid("vm2", "broker-a"), slave, "the command ended while the slave's process ran");
    lab.until_ready();
    assert!(!lab.instance("vm1", "broker-a").unwrap().restart_pending, "it started from the unit of a master");
    assert_eq!(lab.master_of("broker-a"), "vm2");
}

pub fn a_cluster_that_is_given_up_leaves_only_its_stores(lab: &mut Lab) {
    lab.vms[0].ok(&["rocketmq-agent", "cluster", "destroy", "--yes", "-m", "moved to other hosts"]);
    for vm in &lab.vms {
        poll(LONG, "the agent has removed itself", || {
            let found = ["ActiveState", "UnitFileState"].map(|name| vm.property("rocketmq-agent", name));
            if found == ["inactive", "disabled"] { Ok(()) } else { Err(format!("{found:?}")) }
        });
        let journal = vm.journal("rocketmq-agent", 100);
        assert!(journal.contains("kept the data of broker-a: "), "{journal}");
        assert!(!vm.path(&format!("etc/systemd/system/{UNIT}.service")).exists());
        assert!(!vm.path("var/lib/rocketmq-agent/ledger").exists());
        assert!(vm.path("var/lib/rocketmq/broker-a/store/commitlog").exists());
        assert!(!vm.path("var/lib/rocketmq/broker-a/conf").exists());
    }
}
