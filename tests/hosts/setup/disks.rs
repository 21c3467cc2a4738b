//! Tests a broker whose store, commit log and logs are on disks of their own.

use crate::{
    lab::Lab,
    real::{LONG, poll},
};
use std::fs;

const DIRS: &str = "store_dir = \"/data/store\"\ncommit_log_dir = \"/data/log\"\nlog_dir = \"/data/logs\"\n";

pub fn lab() -> Lab {
    let lab = Lab::new("bookworm", "5.5.0", "single", &["vm1"]);
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    fs::write(lab.cluster_file(), text.replacen("[broker]\n", &format!("[broker]\n{DIRS}"), 1)).unwrap();
    lab
}

fn until_it_waits_for(lab: &Lab, what: &str) {
    poll(LONG, what, || {
        let blocked = lab.report("vm1")?.blocked;
        let said = blocked.iter().any(|it| it.cause.what.contains(what));
        if said { Ok(()) } else { Err(format!("{blocked:?}")) }
    });
    assert!(lab.instance("vm1", "broker-a").unwrap().pid.is_none(), "it started without its disk");
}

pub fn a_broker_starts_when_its_disks_are_mounted_and_not_before(lab: &mut Lab) {
    lab.install_everywhere();
    until_it_waits_for(lab, "/data/store is missing: mount its disk, or create it");
    let vm = &lab.vms[0];
    vm.ok(&["mkdir", "-p", "/data/store", "/data/log", "/data/logs"]);
    vm.ok(&["sh", "-c", "echo 'disk /data/log tmpfs size=512m 0 0' >> /etc/fstab"]);
    until_it_waits_for(lab, "/data/log lies on a disk that is not mounted");
    vm.ok(&["mount", "/data/log"]);
    lab.until_ready();
}

pub fn each_part_is_on_its_disk_and_goes_when_that_is_wanted(lab: &mut Lab) {
    let vm = &lab.vms[0];
    for file in ["store/broker-a/config/topics.json", "logs/broker-a/logs/rocketmqlogs/broker.log"] {
        assert!(vm.path(&format!("data/{file}")).exists(), "{file}");
    }
    // Another disk than the root's.
    vm.ok(&["sh", "-c", "test -n \"$(ls /data/log/broker-a/commitlog)\""]);
    let removed = vm.ok(&["rocketmq-agent", "remove", "--delete-data", "DefaultCluster", "--force"]);
    assert!(
        removed.contains("deleted /data/store/broker-a") && removed.contains("deleted /data/log/broker-a"),
        "{removed}"
    );
    assert_eq!(vm.ok(&["sh", "-c", "ls /data/store /data/log /data/logs | grep broker || true"]), "");
}
