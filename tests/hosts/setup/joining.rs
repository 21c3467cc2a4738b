//! From bare hosts to a cluster, with one command on each.

use crate::{
    bring_up,
    lab::{Lab, package},
    one_file::{FILE, SECRET, until_works_from},
    real::zip,
    vm::Vm,
};
use rocketmq_agent::rocketmq::remoting::Credential;
use std::{fs, os::unix::fs::PermissionsExt, path::Path, time::Instant};

const RELEASE: &str = "/opt/rocketmq.zip";

/// Makes one file on the first host, and installs both hosts from it. None of them has a network beyond the two.
fn install_from_a_bundle(lab: &mut Lab) {
    let (zip, package) = (zip(lab.version), package());
    lab.vms[0].boot();
    lab.vms[1].boot();
    let (vm1, vm2) = (&lab.vms[0], &lab.vms[1]);
    let name = |path: &Path| path.file_name().unwrap().to_str().unwrap().to_owned();
    let (release, deb) = (format!("/root/{}", name(&zip)), format!("/root/{}", name(&package)));
    vm1.copy_in(&zip, &release);
    vm1.copy_in(&package, &deb);
    vm1.ok(&["dpkg", "--install", &deb]);
    let said = vm1.ok(&["rocketmq-agent", "bundle", "/root/all.tar", "--package", &deb, "--release", &release]);
    assert!(said.contains("sudo rocketmq-offline/install.sh"), "{said}");
    vm2.copy_in(&vm1.path("/root/all.tar"), "/root/all.tar");
    for vm in [vm1, vm2] {
        let said = vm.ok(&["sh", "-c", "cd /root && tar -xf all.tar && rocketmq-offline/install.sh"]);
        assert!(said.contains("rocketmq-agent init"), "{said}");
        fs::rename(vm.path("/opt/dist").join(name(&zip)), vm.path(RELEASE)).unwrap();
    }
}

/// Makes the cluster on the first host, where the release lies, and returns the command for the second one.
fn init(lab: &Lab) -> String {
    init_with(lab, "")
}

fn init_with(lab: &Lab, more: &str) -> String {
    let vm1 = &lab.vms[0];
    if !vm1.path(RELEASE).exists() {
        vm1.copy_in(&zip(lab.version), RELEASE);
    }
    let hosts = lab.vms.iter().map(|vm| format!("--host {}={}", vm.name, vm.address)).collect::<Vec<_>>().join(" ");
    let mode = if lab.mode == "2m-2s-sync" { String::new() } else { format!("--mode {}", lab.mode) };
    let command = format!("rocketmq-agent init {hosts} --release {RELEASE} --version {} {mode} {more}", lab.version);
    let said = vm1.ok(&["sh", "-c", &command]);
    assert!(lab.release.is_some() || said.contains("admits everybody") == more.is_empty(), "{said}");
    assert_eq!(vm1.property("rocketmq-agent", "ActiveState"), "active");
    let line = said.lines().skip_while(|line| *line != "run this on vm2 within an hour:").nth(1);
    line.unwrap_or_else(|| panic!("{said}")).trim().to_owned()
}

/// Runs the command on the second host, and looks at what it brought there.
fn join(lab: &Lab, command: &str) {
    let (vm1, vm2) = (&lab.vms[0], &lab.vms[1]);
    let said = vm2.ok(&["sh", "-c", command]);
    assert!(said.contains("vm1 sees this host"), "{said}");
    assert!(fs::read(vm2.path(RELEASE)).unwrap() == fs::read(vm1.path(RELEASE)).unwrap());
    assert_eq!((vm2.read(FILE), vm2.read(SECRET)), (vm1.read(FILE), vm1.read(SECRET)));
    assert_eq!(vm2.path(SECRET).metadata().unwrap().permissions().mode() & 0o777, 0o600);
    let token = command.rsplit(' ').next().unwrap();
    for vm in [vm1, vm2] {
        assert_eq!(vm.property("rocketmq-agent", "UnitFileState"), "enabled");
        assert!(!vm.ok(&["journalctl", "--no-pager"]).contains(token), "{} logs the token", vm.name);
    }
    let again = vm2.exec(&["sh", "-c", command]);
    assert!(again.status.success(), "{again:?}");
    until_works_from(lab, &["vm1", "vm2"], 1);
}

/// A host for which the agent computes small heaps: it sees the memory of the machine that all hosts of the lab share.
pub fn has_little_memory(vm: &Vm) {
    vm.write("root/meminfo", "MemTotal: 2097152 kB\nMemFree: 1048576 kB\nMemAvailable: 1048576 kB\n");
    let service = "[Service]\nType=oneshot\nExecStart=mount --bind /root/meminfo /proc/meminfo\n";
    let unit = format!("[Unit]\nBefore=rocketmq-agent.service\n{service}[Install]\nWantedBy=multi-user.target\n");
    vm.write("etc/systemd/system/little-memory.service", &unit);
    // The agent's unit mounts its own /proc.
    vm.ok(&["mkdir", "-p", "/etc/systemd/system/rocketmq-agent.service.d"]);
    let bind = "[Service]\nBindReadOnlyPaths=/root/meminfo:/proc/meminfo\n";
    vm.write("etc/systemd/system/rocketmq-agent.service.d/little-memory.conf", bind);
    vm.ok(&["systemctl", "enable", "--now", "little-memory"]);
}

/// Nobody edits a file, and nothing comes from a network.
pub fn two_bare_hosts_become_a_cluster_with_one_command_on_each(lab: &mut Lab) {
    install_from_a_bundle(lab);
    lab.vms.iter().for_each(has_little_memory);
    let began = Instant::now();
    let command = init(lab);
    join(lab, &command);
    bring_up::four_brokers_are_in_sync(lab);
    println!("  four brokers in sync {} s after the first command", began.elapsed().as_secs());
}

/// As for an operator who edits the file before the second host joins: it gets the sizes that the other claims need.
pub fn init_and_join_bring_up_four_brokers_in_sync(lab: &mut Lab) {
    lab.install_package_everywhere();
    installed_hosts_become_a_cluster(lab);
}

pub fn installed_hosts_become_a_cluster(lab: &mut Lab) {
    hosts_become_a_cluster(lab);
    bring_up::four_brokers_are_in_sync(lab);
}

/// Types `init` and `join`, with the lab's file in between.
pub fn hosts_become_a_cluster(lab: &Lab) {
    let command = init(lab);
    // The `init` of de5c657e leaves restarts to a person.
    assert!(lab.release.is_some() || lab.vms[0].read(FILE).contains("restart = \"auto\""));
    lab.vms[0].copy_in(&lab.cluster_file(), FILE);
    join(lab, &command);
}

/// Nobody copies a key by hand.
pub fn a_cluster_of_init_with_acl_admits_only_those_with_its_key(lab: &mut Lab) {
    lab.install_package_everywhere();
    lab.vms.iter().for_each(has_little_memory);
    join(lab, &init_with(lab, "--acl"));
    lab.until_ready();
    let refused = lab.wait(lab.broker("vm2", "broker-b").config()).unwrap_err();
    assert!(refused.unauthorized().is_some(), "{refused}");
    assert_eq!(crate::truth::errors::explanation(lab, &refused.to_string())["name"], "unauthorized");
    lab.vms[1].ok(&["rocketmq-agent", "smoke"]);
    let key = lab.vms[1].read("etc/rocketmq-agent/acl.key");
    assert!(lab.vms.iter().all(|vm| !vm.ok(&["journalctl", "--no-pager"]).contains(key.trim())));
    lab.client.sign_as(Some(Credential::new("rocketmq-admin", key.trim())));
    lab.wait(lab.broker("vm2", "broker-b").config()).unwrap();
}
