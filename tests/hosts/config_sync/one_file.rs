//! Tests config sync on booted hosts: a secret, changes from either host, a witness, lost hosts and broken connections.
//! None of this may restart a broker.

use crate::{
    lab::Lab,
    real::{DATA_KEY, LONG, Sender, poll},
    vm::{self, Vm},
};
use std::os::unix::fs::PermissionsExt;

pub const SECRET: &str = "etc/rocketmq-agent/cluster.secret";
pub const FILE: &str = "etc/rocketmq-agent/cluster.toml";
pub const WITNESS: &str = "[sync]\nhosts = [\"vm1\", \"vm2\", \"vm3\"]\n[[host]]\nname = \"vm3\"\naddress = \"10.77.0.3\"\n\
                       witness = true\n";

pub fn until_works_from(lab: &Lab, hosts: &[&str], generation: u64) {
    for host in hosts {
        poll(LONG, &format!("{host} works from generation {generation}"), || match lab.report(host)?.config {
            config if config.generation == Some(generation) => Ok(()),
            config => Err(format!("{config:?}")),
        });
    }
}

/// Returns the cluster file for three hosts with another value for a key that needs no restart.
pub fn text(lab: &Lab, hours: u32) -> String {
    let file = std::fs::read_to_string(lab.cluster_file()).unwrap() + WITNESS;
    file.replacen(DATA_KEY, &format!("{DATA_KEY}fileReservedTime = {hours}\n"), 1)
}

pub fn apply_with(vm: &Vm, text: &str, more: &[&str]) -> std::process::Output {
    vm.write("root/wanted.toml", text);
    vm.exec(&[&["rocketmq-agent", "apply", "/root/wanted.toml", "-m", "why not", "--yes"], more].concat())
}

pub fn apply(vm: &Vm, text: &str) {
    let said = apply_with(vm, text, &[]);
    assert!(said.status.success(), "{}: {}", vm.name, vm::text(&said));
}

pub fn generation(lab: &Lab, host: &str) -> u64 {
    lab.report(host).unwrap().config.generation.unwrap()
}

/// Creates a secret on the first host and copies it to the others, unless they already have one.
pub fn share_a_secret(lab: &mut Lab) {
    if !lab.vm("vm1").path(SECRET).exists() {
        lab.vm("vm1").ok(&["rocketmq-agent", "secret", "new"]);
        let secret = lab.vm("vm1").read(SECRET);
        for vm in &lab.vms {
            vm.write_secret(SECRET, &secret);
            vm.ok(&["systemctl", "restart", "rocketmq-agent"]);
        }
        until_works_from(lab, &lab.vms.iter().map(|vm| vm.name).collect::<Vec<_>>(), 1);
    }
    lab.until_ready();
}

pub fn with_one_secret_and_a_witness_three_hosts_keep_one_file(lab: &mut Lab) {
    let before = lab.pids();
    share_a_secret(lab);
    assert_eq!(lab.vm("vm1").path(SECRET).metadata().unwrap().permissions().mode() & 0o777, 0o600);

    let (first, wanted) = (generation(lab, "vm1"), text(lab, 71));
    lab.another("vm3");
    apply(&lab.vms[0], &wanted);
    let invited = lab.vms[0].ok(&["rocketmq-agent", "invite", "vm3"]);
    lab.vms[2].ok(&["sh", "-c", invited.lines().next().unwrap()]);
    until_works_from(lab, &["vm1", "vm2", "vm3"], first + 1);
    lab.until_ready();
    assert_eq!(lab.get("vm3", "/readyz").unwrap(), (200, "ready\n".to_owned()));
    let status = lab.vm("vm3").ok(&["systemctl", "status", "--no-pager", "rocketmq-agent"]);
    assert!(status.contains("witness: votes"), "{status}");

    apply(&lab.vms[1], &text(lab, 72));
    until_works_from(lab, &["vm1", "vm2", "vm3"], first + 2);
    for vm in &lab.vms {
        poll(LONG, "the file follows", || if vm.read(FILE) == text(lab, 72) { Ok(()) } else { Err(vm.read(FILE)) });
    }
    lab.until_ready();
    assert_eq!(lab.pids(), before);
}

pub fn the_journal_names_an_order_its_outcome_and_its_reason(lab: &mut Lab) {
    let said = lab.vm("vm1").ok(&["journalctl", "--no-pager", "-u", "rocketmq-agent"]);
    let orders: Vec<&str> = said.lines().filter(|line| line.contains("why not")).collect();
    assert!(orders.iter().any(|line| line.contains("apply ") && line.contains("generation")), "{orders:#?}");
}

/// The host loses power during its change. The change is committed everywhere or nowhere, and the other hosts can
/// continue.
pub fn a_host_that_loses_its_power_in_the_middle_of_its_apply_catches_up(lab: &mut Lab) {
    let others = ["vm2", "vm3"];
    let before = generation(lab, "vm2");
    let wanted = text(lab, 73);
    lab.vm("vm1").write("root/wanted.toml", &wanted);
    let mut applying = lab.vm("vm1").begin(&["rocketmq-agent", "apply", "/root/wanted.toml", "-m", "dark", "--yes"]);
    // Wait until the host's vote is on disk, which shows that the change has started.
    let vote = lab.vm("vm1").path("var/lib/rocketmq-agent/ledger/vote");
    let written = |path: &std::path::Path| std::fs::metadata(path).and_then(|it| it.modified()).ok();
    let first = written(&vote);
    poll(LONG, "it votes", || {
        let ended = applying.try_wait().unwrap().is_some();
        if written(&vote) != first || ended { Ok(()) } else { Err("not yet".to_owned()) }
    });
    lab.vm("vm1").power_off();
    let _ = applying.wait();

    let wanted = text(lab, 74);
    poll(LONG, "the other host's change is committed", || {
        let output = apply_with(&lab.vms[1], &wanted, &[]);
        let said = vm::text(&output);
        // If the interrupted change was committed first, the operator is told to look at it and apply again.
        assert!(output.status.success() || said.contains("was committed in the meantime"), "{said}");
        if output.status.success() { Ok(()) } else { Err(said) }
    });
    let after = generation(lab, "vm2");
    assert!((before + 1..=before + 2).contains(&after), "{before} {after}");
    until_works_from(lab, &others, after);
    lab.vm("vm1").boot();
    until_works_from(lab, &["vm1"], after);
    assert_eq!(lab.vm("vm1").read(FILE), text(lab, 74));
    lab.until_ready();
}

/// Cuts the first host off from all others in both directions. This machine still reaches all of them.
pub fn cut_off(vms: &[Vm], cut: bool) {
    for other in &vms[1..] {
        vms[0].sends_nothing_to(other, cut);
        other.sends_nothing_to(&vms[0], cut);
    }
}

pub fn a_host_that_is_cut_off_refuses_changes_and_its_brokers_run_on(lab: &mut Lab) {
    let (pids, before) = (lab.pids(), generation(lab, "vm1"));
    let sender = Sender::start(lab, "Kept", "cut-off", 20);
    cut_off(&lab.vms, true);
    let (refused, taken) = (text(lab, 75), text(lab, 76));
    std::thread::scope(|scope| {
        let (vm1, vm2) = (&lab.vms[0], &lab.vms[1]);
        let alone = scope.spawn(|| apply_with(vm1, &refused, &[]));
        apply(vm2, &taken);
        let alone = alone.join().unwrap();
        let said = vm::text(&alone);
        assert!(!alone.status.success() && said.contains("no majority of the config hosts answered"), "{said}");
    });
    assert_eq!((generation(lab, "vm1"), generation(lab, "vm2")), (before, before + 1));
    assert_eq!(lab.pids(), pids);
    cut_off(&lab.vms, false);
    until_works_from(lab, &["vm1", "vm2", "vm3"], before + 1);
    lab.until_ready();
    sender.until_acknowledged(50);
    let acknowledged = sender.stop();
    lab.receive_all("Kept", "CutOff", &acknowledged);
    assert_eq!(lab.pids(), pids);
}

/// Two of three voters are gone. The third cannot see that only their agents are stopped.
pub fn a_lost_majority_is_left_behind_and_returns(lab: &mut Lab) {
    let before = generation(lab, "vm1");
    for host in ["vm2", "vm3"] {
        lab.vm(host).ok(&["systemctl", "stop", "rocketmq-agent"]);
    }
    let said = apply_with(&lab.vms[0], &text(lab, 77), &["--without", "vm2", "--without", "vm3"]);
    assert!(said.status.success(), "{}", vm::text(&said));
    for host in ["vm2", "vm3"] {
        lab.vm(host).ok(&["systemctl", "start", "rocketmq-agent"]);
    }
    until_works_from(lab, &["vm1", "vm2", "vm3"], before + 1);
    let said = apply_with(&lab.vms[1], &text(lab, 77), &["--with", "vm2", "--with", "vm3"]);
    assert!(said.status.success(), "{}", vm::text(&said));
    poll(LONG, "all vote", || {
        let status = lab.vms[2].ok(&["rocketmq-agent", "config", "status"]);
        if status.matches("votes").count() == 3 { Ok(()) } else { Err(status) }
    });
    lab.until_ready();
}
