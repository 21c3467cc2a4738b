//! Tests the README's cluster on old hosts: from the signed rpm, with Java 8, the units of an old systemd, and the system
//! calls of an old kernel. `OLD_ROOT=NAME` boots another root of `target/hosts/roots`, such as one with that systemd itself.

use crate::{
    boundary, bring_up, joining,
    lab::Lab,
    old,
    one_file::{FILE, SECRET, apply_with},
    power, promoted,
    real::{
        self, LONG, Sender,
        runner::{Suite, claims},
        until,
    },
    released,
    vm::{self, Age, DATA, Vm},
};
use std::fs;

const CENTOS_7: Age = Age { systemd: 219, last_call: 313 };
const EL_8: Age = Age { systemd: 239, last_call: 334 };
const BROKER: &str = "rocketmq-broker-a";

fn lab(age: Age, mode: &str, names: &[&'static str]) -> Lab {
    let root = std::env::var("OLD_ROOT").unwrap_or_else(|_| "old".to_owned());
    let mut lab = Lab::new(&root, "4.9.4", mode, names).with_sections("[rollout]\nrestart = \"auto\"\n");
    lab.vms.iter_mut().for_each(|vm| vm.make_old(age));
    lab
}

pub fn suites() -> Vec<Suite<Lab>> {
    let claims = || {
        claims![Lab:
            old::the_signed_rpm_init_and_join_bring_up_four_brokers_in_sync,
            old::the_units_fit_and_doctor_names_what_they_lack,
            old::jcmd_jstack_and_jmap_attach_to_a_broker_on_java_8,
            boundary::boundary_an_instances_folder_is_roots_and_its_account_changes_nothing_in_it,
            bring_up::a_client_sends_and_receives,
            old::an_upgrade_with_dnf_disturbs_no_jvm_and_no_send,
            old::a_frozen_broker_is_ended_without_a_pidfd,
            old::a_roll_out_with_new_limits_fails_no_send,
            power::what_was_acknowledged_survives_hosts_that_lose_their_power,
            promoted::a_promoted_slave_has_every_acknowledged_message_of_a_lost_master,
            old::the_lost_host_returns_and_a_removal_with_dnf_leaves_the_brokers,
            bring_up::stopping_the_hosts_leaves_no_abort_file,
        ]
    };
    vec![
        Suite { name: "systemd-219", lab: || lab(CENTOS_7, "2m-2s-sync", &["vm1", "vm2"]), claims: claims() },
        Suite { name: "systemd-239", lab: || lab(EL_8, "2m-2s-sync", &["vm1", "vm2"]), claims: claims() },
        Suite {
            name: "rpm-from-eee5e6c2",
            lab: || lab(CENTOS_7, "2m-2s-sync", &["vm1", "vm2"]),
            claims: claims![Lab:
                old::dnf_upgrades_a_loaded_cluster_with_no_restarted_broker_and_no_failed_send,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "repositories",
            lab: || lab(CENTOS_7, "single", &["vm1"]),
            claims: claims![Lab: old::apt_and_dnf_install_only_what_was_signed, old::the_tar_archive_installs_and_upgrades],
        },
    ]
}

fn shell(vm: &Vm, command: &str) -> String {
    vm.ok(&["sh", "-c", command])
}

/// Boots a host, and gives it the repositories with their signature checks on.
fn boot_with_repositories(vm: &mut Vm) {
    let signed = real::root().join("target/packages/signed");
    assert!(signed.exists(), "{} is missing: run tests/hosts/repositories.sh", signed.display());
    vm::run("cp", &["-r", signed.to_str().unwrap(), vm.path("srv/signed").to_str().unwrap()]);
    vm.boot();
    let repository = |name, folder| {
        format!(
            "[{name}]\nname={name}\nbaseurl=file:///srv/signed/{folder}\ngpgcheck=1\nrepo_gpgcheck=1\n\
             gpgkey=file:///srv/signed/rocketmq-agent.asc\nskip_if_unavailable=0\nenabled=0\n"
        )
    };
    fs::create_dir_all(vm.path("etc/yum.repos.d")).unwrap();
    vm.write("etc/yum.repos.d/signed.repo", &(repository("first", "dnf") + &repository("next", "next/dnf")));
    vm.write(
        "etc/apt/sources.list",
        "deb [signed-by=/srv/signed/rocketmq-agent.asc] copy:/srv/signed/apt stable main\n",
    );
    shell(vm, "HOME=/root rpm --install --force-debian /srv/signed/system.rpm");
}

fn dnf(words: &str) -> String {
    format!("HOME=/root dnf --assumeyes --releasever=7 {words}")
}

pub fn the_signed_rpm_init_and_join_bring_up_four_brokers_in_sync(lab: &mut Lab) {
    for vm in &mut lab.vms {
        boot_with_repositories(vm);
        let said = shell(vm, &dnf("--repo=first install rocketmq-agent"));
        assert!(said.contains("rocketmq-agent init") && !said.contains("scriptlet failed"), "{said}");
        assert_eq!(shell(vm, "id -u rocketmq; id -g rocketmq"), "3000\n3000\n");
    }
    joining::installed_hosts_become_a_cluster(lab);
}

pub fn the_units_fit_and_doctor_names_what_they_lack(lab: &mut Lab) {
    let vm = &lab.vms[0];
    let journal = shell(vm, "journalctl --no-pager _PID=1");
    let is_complaint =
        |line: &&str| line.contains("/rocketmq") && (line.contains("gnoring") || line.contains("Unknown"));
    assert_eq!(journal.lines().filter(is_complaint).collect::<Vec<_>>(), [""; 0]);
    assert!(journal.contains("RocketMQ broker-a"), "{journal}");
    let doctor = shell(vm, "rocketmq-agent doctor systemd java native");
    println!("{}{doctor}", shell(vm, "systemctl --version | head -1"));
    assert!(doctor.contains("ProtectProc") && doctor.contains("/usr/local/jdk8"), "{doctor}");
    let status = shell(vm, &format!("cat /proc/{}/status", vm.property(BROKER, "MainPID")));
    for line in ["Name:\tjava", "Uid:\t3000\t3000", "NoNewPrivs:\t1", "CapBnd:\t0000000000000000"] {
        assert!(status.contains(line), "{line} in {status}");
    }
    assert!(vm.read(&format!("{DATA}/broker-a/console.log")).contains("boot success"));
    assert!(has_limit(vm, "rocketmq-agent", 1 << 30));
    shell(vm, "systemctl stop rocketmq-agent && ls /run/rocketmq-agent/admission/* && systemctl start rocketmq-agent");
    lab.until_ready();
}

fn has_limit(vm: &Vm, unit: &str, bytes: u64) -> bool {
    ["MemoryLimit", "MemoryMax"].iter().any(|key| vm.property(unit, key) == bytes.to_string())
}

/// The command of docs/reference/systems.md.
pub fn jcmd_jstack_and_jmap_attach_to_a_broker_on_java_8(lab: &mut Lab) {
    let pid = lab.pid("vm1", "broker-a");
    for words in [format!("jcmd {pid} Thread.print"), format!("jstack {pid}"), format!("jmap -histo {pid}")] {
        let said = shell(&lab.vms[0], &format!("nsenter -t {pid} -m -S 3000 -G 3000 /usr/local/jdk8/bin/{words}"));
        assert!(said.contains("org.apache.rocketmq.store"), "{words}: {said}");
    }
}

pub fn an_upgrade_with_dnf_disturbs_no_jvm_and_no_send(lab: &mut Lab) {
    let (before, sender) = (lab.pids(), Sender::start_with_defaults(lab, "Kept", "upgrade", 50));
    for vm in &lab.vms {
        let (agent, file) = (vm.property("rocketmq-agent", "MainPID"), vm.read(FILE));
        shell(vm, &dnf("--repo=next upgrade rocketmq-agent"));
        assert!(shell(vm, "HOME=/root rpm -q rocketmq-agent").contains("-2.x86_64"));
        assert_eq!(vm.read(FILE), file);
        assert_ne!(vm.property("rocketmq-agent", "MainPID"), agent, "the upgrade restarts the agent");
    }
    lab.until_ready();
    sender.until_acknowledged(20);
    sender.stop_all_acknowledged();
    assert_eq!(lab.pids(), before);
}

pub fn dnf_upgrades_a_loaded_cluster_with_no_restarted_broker_and_no_failed_send(lab: &mut Lab) {
    for vm in &mut lab.vms {
        boot_with_repositories(vm);
        vm.copy_in(&real::root().join("target/packages/eee5e6c2/rocketmq-agent-0.3.0-1.x86_64.rpm"), "root/old.rpm");
        shell(vm, &dnf("--repo=first install /root/old.rpm"));
        assert!(shell(vm, "rocketmq-agent --version").contains("0.3.0"));
    }
    joining::installed_hosts_become_a_cluster(lab);
    released::upgrade_under_load(lab, |vm| {
        let agent = vm.property("rocketmq-agent", "MainPID");
        shell(vm, &dnf("--repo=first upgrade rocketmq-agent"));
        assert!(shell(vm, "rocketmq-agent --version").contains(env!("CARGO_PKG_VERSION")));
        assert_ne!(vm.property("rocketmq-agent", "MainPID"), agent, "the upgrade restarts the agent");
    });
}

pub fn a_frozen_broker_is_ended_without_a_pidfd(lab: &mut Lab) {
    let frozen = lab.pid("vm1", "broker-b");
    lab.vms[0].signal(frozen, "STOP");
    let pid = || lab.instance("vm1", "broker-b").ok()?.pid;
    until(2 * LONG, "another one runs", || pid().is_some_and(|pid| pid != frozen));
    lab.until_ready();
}

pub fn a_roll_out_with_new_limits_fails_no_send(lab: &mut Lab) {
    let (before, sender) = (lab.pids(), Sender::start_with_defaults(lab, "Kept", "rolled", 50));
    let file = lab.vms[0].read(FILE).replace("\"256M\"", "\"264M\"\nlimits = { memory = \"3G\" }");
    let said = apply_with(&lab.vms[0], &file, &["--wait"]);
    assert!(said.status.success(), "{}", vm::text(&said));
    assert_eq!(lab.pids().iter().filter(|(name, pid)| before[*name] != **pid).count(), 4);
    assert!(lab.vms.iter().all(|vm| has_limit(vm, BROKER, 3 << 30)));
    lab.receive_all("Kept", "Rolled", &sender.stop_all_acknowledged());
}

pub fn the_lost_host_returns_and_a_removal_with_dnf_leaves_the_brokers(lab: &mut Lab) {
    lab.vm("vm2").boot();
    lab.until_ready();
    assert_eq!(lab.master_of("broker-b"), "vm1");
    let vm = &lab.vms[0];
    let pid = vm.property(BROKER, "MainPID");
    shell(vm, &dnf("--repo=first remove rocketmq-agent"));
    assert!(
        !vm.path("usr/bin/rocketmq-agent").exists() && !vm.path("etc/systemd/system/rocketmq-agent.service").exists()
    );
    assert_eq!([vm.property("rocketmq-agent", "MainPID"), vm.property(BROKER, "MainPID")], ["0", &pid]);
}

/// Changes one byte in the middle of a file, runs a command that must refuse it, and changes the byte back.
fn refuses_a_changed_byte(vm: &Vm, pattern: &str, command: &str) {
    let path = vm.path(shell(vm, &format!("ls /srv/signed/{pattern}")).trim());
    let flip = || {
        let mut bytes = fs::read(&path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        fs::write(&path, bytes).unwrap();
    };
    flip();
    let said = vm.exec(&["sh", "-c", command]);
    println!("  {pattern}: {}", vm::text(&said).lines().rfind(|it| it.starts_with('E')).unwrap_or_default());
    assert!(!said.status.success() && !vm.path("usr/bin/rocketmq-agent").exists(), "{pattern}: {}", vm::text(&said));
    flip();
}

pub fn apt_and_dnf_install_only_what_was_signed(lab: &mut Lab) {
    let vm = &mut lab.vms[0];
    boot_with_repositories(vm);
    let apt =
        "rm -rf /var/lib/apt/lists/*; apt-get update && apt-get install --yes --no-install-recommends rocketmq-agent";
    let with_dnf = format!("rm -rf /var/cache/dnf; {}", dnf("--repo=first install rocketmq-agent"));
    for (install, remove, patterns) in [
        (apt, "apt-get purge --yes rocketmq-agent".to_owned(), ["apt/dists/stable/InRelease", "apt/pool/*_amd64.deb"]),
        (&with_dnf, dnf("--repo=first remove rocketmq-agent"), ["dnf/repodata/repomd.xml", "dnf/*.x86_64.rpm"]),
    ] {
        patterns.iter().for_each(|pattern| refuses_a_changed_byte(vm, pattern, install));
        shell(vm, install);
        shell(vm, "rocketmq-agent doctor systemd && id rocketmq");
        shell(vm, &remove);
        assert!(!vm.path("etc/systemd/system/rocketmq-agent.service").exists());
    }
}

/// Its JVMs are the agent's children, on a kernel without pidfd.
pub fn the_tar_archive_installs_and_upgrades(lab: &mut Lab) {
    const INSTALL: &str = "cd /root && tar -xf /srv/signed/*x86_64.tar.gz && rocketmq-agent-*/install.sh";
    let vm = &lab.vms[0];
    assert!(shell(vm, INSTALL).contains("rocketmq-agent init"));
    vm.copy_in(&real::zip(lab.version), "opt/rocketmq.zip");
    let init = "mv /usr/local/jdk8 /srv; PATH=/srv/jdk8/bin:$PATH rocketmq-agent init --host vm1=10.77.0.1 --version 4.9.4 \
                --release /opt/rocketmq.zip; mv /srv/jdk8 /usr/local";
    let said = shell(vm, init);
    assert!(said.contains("only this shell's PATH") && !vm.path(SECRET).exists(), "{said}");
    shell(vm, "sed -i '1i supervisor = \"embedded\"' /etc/rocketmq-agent/agent.toml");
    vm.copy_in(&lab.cluster_file(), FILE);
    shell(vm, "systemctl start rocketmq-agent");
    lab.until_ready();
    let (before, agent) = (lab.pids(), vm.property("rocketmq-agent", "MainPID"));
    shell(vm, INSTALL);
    assert_ne!(vm.property("rocketmq-agent", "MainPID"), agent);
    lab.until_ready();
    assert_eq!(lab.pids(), before);
    shell(vm, "rocketmq-agent smoke && rocketmq-agent stop broker-a --now");
    until(LONG, "the store is closed", || real::aborts(&vm.path(DATA)).is_empty());
}
