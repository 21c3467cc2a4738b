//! Follows docs/operate/addresses.md.

use crate::{
    bring_up::four_brokers_are_in_sync,
    lab::Lab,
    members::never,
    one_file::share_a_secret,
    real::{LONG, Sender, poll},
    tutorials::{Page, answer, ok},
    vm::{self, Vm, run},
};
use std::{
    net::Ipv4Addr,
    process::Output,
    time::{Duration, Instant},
};

const PAGE: &str = "docs/operate/addresses.md";

pub fn agent(vm: &Vm, words: &str) -> Output {
    vm.exec(&["sh", "-c", &format!("rocketmq-agent {words}")])
}

/// Returns what `explain` says then.
pub fn until_quarantined(vm: &Vm) -> String {
    poll(LONG, &format!("{} is in quarantine", vm.name), || {
        let said = vm::text(&agent(vm, "explain"));
        if said.contains("address-not-here") { Ok(said) } else { Err(said) }
    })
}

pub fn runs_no_jvm(vm: &Vm) -> bool {
    !vm::text(&vm.exec(&["sh", "-c", "cat /proc/[0-9]*/comm"])).lines().any(|name| name == "java")
}

/// Replaces the address of a host, also while it is off.
pub fn set_address(lab: &mut Lab, name: &'static str, last: u8) {
    lab.lose(name);
    let vm = lab.vm(name);
    vm.address = Ipv4Addr::new(10, 77, 0, last);
    run("ip", &["-n", &vm.namespace(), "-4", "address", "flush", "dev", "eth0"]);
    run("ip", &["-n", &vm.namespace(), "address", "add", &format!("{}/24", vm.address), "dev", "eth0"]);
    lab.is_back(name);
}

/// Shuts all hosts down under load, and boots them from 10.77.0.21 on. Returns the acknowledged bodies.
fn boot_elsewhere(lab: &mut Lab) -> Vec<String> {
    let sender = Sender::start_with_defaults(lab, "Kept", "before", 50);
    sender.until_acknowledged(200);
    lab.vms.iter().for_each(|vm| drop(vm.exec(&["systemctl", "poweroff"])));
    lab.vms.iter_mut().for_each(Vm::until_off);
    for (at, last) in (0..lab.vms.len()).zip(21..) {
        set_address(lab, lab.vms[at].name, last);
    }
    lab.vms.iter_mut().for_each(Vm::boot);
    sender.stop()
}

pub fn both_hosts_boot_with_new_addresses_and_keep_their_messages(lab: &mut Lab) {
    // As in a cloud: its agent then finds its host neither by name nor by address.
    lab.host("vm2").write("etc/hostname", "ip-10-77-0-22\n");
    lab.host("vm2").write("etc/hosts", "127.0.0.1 localhost\n127.0.1.1 ip-10-77-0-22\n");
    let mut sent = boot_elsewhere(lab);
    let (advice, mut page) = (until_quarantined(lab.host("vm1")), Page::read(PAGE));
    assert!(advice.contains("readdress") && lab.vms.iter().all(runs_no_jvm), "{advice}");
    let status = vm::text(&agent(lab.host("vm1"), "status"));
    assert!(status.lines().any(|line| line.starts_with("Next:") && line.contains("readdress")), "{status}");
    let command = page.next("readdress");
    let (is_done, screen) = answer(lab.host("vm1"), &command, "y");
    assert!(!is_done && screen.contains("run the same command"), "{screen}");
    println!("{screen}{}", ok(lab.host("vm2"), &command));
    four_brokers_are_in_sync(lab);
    ok(lab.host("vm1"), &page.next("status"));
    sent.extend(Sender::start_with_defaults(lab, "Kept", "after", 50).stop());
    lab.receive_all("Kept", "BootReader", &sent);
}

pub fn a_host_that_has_lost_its_address_moves_by_the_advised_command(lab: &mut Lab) {
    let mut page = Page::read(PAGE);
    let [.., command] = ["readdress", "status", "readdress"].map(|about| page.next(about));
    page.is_done();
    let sender = Sender::start_with_defaults(lab, "Kept", "moving", 20);
    sender.until_acknowledged_by("broker-b", 50);
    let (master, began) = (lab.pid("vm2", "broker-b"), Instant::now());
    set_address(lab, "vm2", 32);
    println!("{}", ok(lab.host("vm1"), &command));
    // The wait for the topics of a drained master would take three minutes.
    poll(Duration::from_secs(120), "the master restarts", || match lab.instance("vm2", "broker-b")? {
        it if it.pid != Some(master) => Ok(()),
        it => Err(format!("{:?}", it.rollout)),
    });
    sender.until_acknowledged_by("broker-b", 50);
    println!("  broker-b takes sends after {} s", began.elapsed().as_secs());
    poll(LONG, "the slave restarts", || match lab.instance("vm2", "broker-a")? {
        it if it.is_ready() && !it.restart_pending => Ok(()),
        it => Err(format!("{:?}", it.rollout)),
    });
    lab.until_ready();
    lab.receive_all("Kept", "MovedReader", &sender.stop());
}

pub fn dledger_starts_nothing_at_new_addresses_until_all_hosts_move(lab: &mut Lab) {
    share_a_secret(lab);
    lab.vms.iter().for_each(|vm| drop(vm.ok(&["systemctl", "disable", "rocketmq-agent"])));
    let mut sent = boot_elsewhere(lab);
    never(Duration::from_secs(5), "a unit starts without its agent", || !lab.vms.iter().all(runs_no_jvm));
    let said = agent(&lab.vms[0], "host readdress vm1=10.77.0.21 --yes");
    assert!(said.status.code() == Some(1) && vm::text(&said).contains("DLedger"), "{}", vm::text(&said));
    for (vm, status) in lab.vms.iter().zip([3, 3, 0]) {
        let said = agent(vm, "host readdress vm1=10.77.0.21 vm2=10.77.0.22 vm3=10.77.0.23 --yes");
        assert_eq!(said.status.code(), Some(status), "{}", vm::text(&said));
    }
    lab.until_ready();
    sent.extend(Sender::start_with_defaults(lab, "Kept", "after", 50).stop());
    lab.receive_all("Kept", "BootReader", &sent);
    lab.vms.iter().for_each(|vm| drop(vm.ok(&["systemctl", "enable", "rocketmq-agent"])));
}
