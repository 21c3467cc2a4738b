//! Tests two hosts that were set up with an earlier release of the package and then upgraded to this one.

use crate::{
    lab::{Lab, released_package},
    one_file::{FILE, apply, generation, share_a_secret, until_works_from},
    real::{DATA_KEY, Sender},
    vm::{self, Vm},
};

const PROMOTE: [&str; 5] = ["rocketmq-agent", "group", "promote", "broker-b", "--yes"];

fn install(vm: &Vm, package: &str) {
    vm.ok(&["dpkg", "--force-downgrade", "--force-confold", "-i", &format!("/root/{package}.deb")]);
}

pub fn a_cluster_of_an_earlier_package_is_taken_over_and_then_changes_members(lab: &mut Lab) {
    let earlier = released_package("8194ca7");
    for vm in &lab.vms {
        vm.copy_in(&earlier, "root/earlier.deb");
        install(vm, "earlier");
    }
    lab.until_ready();
    share_a_secret(lab);
    let file = lab.vms[0].read(FILE).replacen(DATA_KEY, &format!("{DATA_KEY}fileReservedTime = 71\n"), 1);
    apply(&lab.vms[0], &file);
    until_works_from(lab, &["vm1", "vm2"], 2);
    lab.until_ready();

    let (pids, sender) = (lab.pids(), Sender::start_with_defaults(lab, "Kept", "upgraded", 50));
    install(&lab.vms[0], "rocketmq-agent");
    lab.until_ready();
    let refused = lab.vms[0].exec(&PROMOTE);
    let said = vm::text(&refused);
    assert!(!refused.status.success() && said.contains("the agent on vm2 is older"), "{said}");
    install(&lab.vms[1], "rocketmq-agent");
    lab.until_ready();
    assert_eq!((lab.pids(), generation(lab, "vm2")), (pids, 2));
    let acknowledged = sender.stop_all_acknowledged();

    lab.vms[0].ok(&PROMOTE);
    lab.until_ready();
    assert_eq!(lab.master_of("broker-b"), "vm1");
    lab.receive_all("Kept", "AfterTheUpgrade", &acknowledged);
}
