//! Tests that a copy of a host cannot change the cluster, while the host itself can still move.

use crate::{
    lab::Lab,
    one_file::{FILE, apply_with, generation, until_works_from},
    real::{LONG, until},
    vm,
};
use std::{net::Ipv4Addr, process::Output};

fn names_clones(refusal: &Output) {
    println!("{}", vm::text(refusal));
    assert!(!refusal.status.success() && vm::text(refusal).contains("clone"), "{}", vm::text(refusal));
}

pub fn the_commands_of_a_clone_leave_the_originals_whole(lab: &mut Lab) {
    lab.create_topic("Kept");
    lab.warm_up("Kept");
    let (sent, before) = (lab.send_with("Kept", "kept", 20, "KEYS=kept"), (generation(lab, "vm2"), lab.pids()));
    lab.another("vm3");
    lab.lose("vm3");
    let (original, clone) = (lab.host("vm1"), lab.host("vm3"));
    for path in ["etc/rocketmq-agent", "var/lib/rocketmq-agent", "opt"] {
        vm::run("cp", &["-aT", original.path(path).to_str().unwrap(), clone.path(path).to_str().unwrap()]);
    }
    clone.ok(&["sh", "-c", "hostname vm1 && systemctl start rocketmq-agent"]);
    let explanation = || vm::text(&clone.exec(&["rocketmq-agent", "explain"]));
    until(LONG, "the clone misses its address", || explanation().contains("address-not-here"));
    let staging = clone.read(FILE).replace("\"10.77.0.1\"", "\"10.77.0.3\"");
    names_clones(&apply_with(clone, &staging, &[]));
    names_clones(&apply_with(clone, &staging, &["--moved"]));
    names_clones(&clone.exec(&["rocketmq-agent", "cluster", "destroy", "--delete-data", "DefaultCluster", "--yes"]));
    lab.vms.pop().unwrap().power_off();
    lab.until_ready();
    assert_eq!((generation(lab, "vm2"), lab.pids()), before);
    lab.receive_all("Kept", "KeptReader", &sent);
}

pub fn a_host_that_has_lost_its_address_moves_by_the_advised_command(lab: &mut Lab) {
    let (sent, before) = (lab.send_with("Kept", "moved", 20, "KEYS=moved"), generation(lab, "vm1"));
    lab.moves("vm2", Ipv4Addr::new(10, 77, 0, 22));
    let (vm2, file) = (lab.host("vm2"), lab.host("vm2").read(FILE).replace("\"10.77.0.2\"", "\"10.77.0.22\""));
    let file = format!("[rollout]\nrestart = \"auto\"\n{file}");
    names_clones(&apply_with(vm2, &file, &[]));
    let said = apply_with(vm2, &file, &["--moved"]);
    assert!(said.status.success(), "{}", vm::text(&said));
    until_works_from(lab, &["vm1", "vm2"], before + 1);
    lab.until_ready();
    lab.receive_all("Kept", "MovedReader", &sent);
}
