//! Tests cluster files with host names, and a host that moves to another address.

use crate::{
    lab::Lab,
    one_file::{FILE, apply, generation, share_a_secret, until_works_from},
    real::{LONG, Sender, poll},
};
use std::net::Ipv4Addr;

const MOVED: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 22);

const GROUP: &str = "broker-b";

/// Sets the address that every host resolves for the second host's name.
fn second_host_is(lab: &Lab, address: &str) {
    for vm in &lab.vms {
        let own = vm.read("etc/hosts");
        let others = own.lines().filter(|line| !line.ends_with(".example")).collect::<Vec<_>>().join("\n");
        vm.write("etc/hosts", &format!("{others}\n10.77.0.1 mq1.example\n{address} mq2.example\n"));
    }
}

pub fn host_names_in_the_file_restart_no_broker(lab: &mut Lab) {
    share_a_secret(lab);
    let pids = lab.pids();
    second_host_is(lab, "10.77.0.2");
    let vm1 = lab.vm("vm1");
    let file = vm1.read(FILE).replace("\"10.77.0.1\"", "\"mq1.example\"").replace("\"10.77.0.2\"", "\"mq2.example\"");
    apply(vm1, &format!("[rollout]\nrestart = \"auto\"\n{file}"));
    let fine = vm1.ok(&["rocketmq-agent", "check"]);
    assert!(fine.contains("vm2 (mq2.example, 10.77.0.2)"), "{fine}");
    until_works_from(lab, &["vm1", "vm2"], 2);
    lab.until_ready();
    assert_eq!(lab.pids(), pids);
}

/// The old address disappears as soon as the new one is committed. The master restarts although its slave still waits
/// for it.
pub fn a_host_that_moves_is_told_and_its_brokers_follow_once_the_file_is_applied(lab: &mut Lab) {
    let before = generation(lab, "vm1");
    let receives = |lab: &Lab, name: &str| {
        let sender = Sender::start(lab, "Kept", name, 20);
        sender.until_acknowledged_by(GROUP, 20);
        lab.receive_all("Kept", name, &sender.stop());
    };
    assert_eq!(lab.master_of(GROUP), "vm2");
    receives(lab, "BeforeTheMove");
    lab.vm("vm2").ok(&["ip", "address", "add", &format!("{MOVED}/24"), "dev", "eth0"]);
    second_host_is(lab, &MOVED.to_string());
    let told = format!("mq2.example was 10.77.0.2 and is {MOVED} now");
    poll(LONG, "status tells", || {
        let said = lab.vms[0].ok(&["rocketmq-agent", "status"]);
        if said.contains(&told) { Ok(()) } else { Err(said) }
    });
    assert_eq!(generation(lab, "vm1"), before, "nobody takes it unasked");
    let file = lab.vms[0].read(FILE);
    apply(&lab.vms[0], &file);
    lab.moves("vm2", MOVED);
    until_works_from(lab, &["vm1", "vm2"], before + 1);
    lab.until_ready();
    receives(lab, "AfterTheMove");
}
