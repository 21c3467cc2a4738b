//! Tests that copies of the VMs cannot touch the cluster, and follows docs/operate/clone.md.

use crate::{
    addresses::{agent, runs_no_jvm, set_address, until_quarantined},
    bring_up, clones, joining,
    lab::{Lab, released_package},
    one_file::{FILE, SECRET, apply, apply_with, generation},
    real::{
        LONG, RunningCluster,
        runner::{Suite, claims},
        until,
    },
    tutorials::{Page, ok},
    two_faults::suite,
    vm::{self, Vm},
    workload::Workload,
};
use std::{
    fs,
    net::Ipv4Addr,
    process::{Command, Output},
};

const DESTROY: &str = "cluster destroy --delete-data DefaultCluster --yes --force";
const RECEIVERS: &str = "etc/rocketmq-agent/notify.toml";

pub fn suites() -> Vec<Suite<Lab>> {
    vec![suite!(
        "clones",
        Lab::of_the_readme("5.5.0", "2m-2s-sync").with_sections("[rollout]\nrestart = \"auto\"\n").of_chosen_release(),
        clones::clones_leave_the_loaded_originals_whole_and_become_a_cluster,
        clones::a_clone_is_refused_while_its_original_is_off_or_gets_its_address_late,
    )]
}

/// Running copies of the first hosts, from 10.77.0.11 on.
struct Clones(Vec<Vm>);

impl Clones {
    fn of(lab: &Lab, count: usize) -> Self {
        const COPY: &str = r#"cd "$0" && cp -a --parents --remove-destination etc opt var/lib/rocketmq-agent \
            usr/bin/rocketmq-agent usr/lib/systemd/system/rocketmq* "$1""#;
        let mut all = Vec::new();
        for (original, (name, last)) in lab.vms.iter().zip([("clone1", 11), ("clone2", 12)]).take(count) {
            let _ = fs::remove_dir_all(lab.dir.join(name));
            let clone = Vm::new(&lab.dir, name, Ipv4Addr::new(10, 77, 0, last), "bookworm");
            let mut copy = Command::new("sh");
            copy.args(["-c", COPY]).args([original.path(""), clone.path("")]);
            // A temporary file may vanish meanwhile.
            assert!((0..3).any(|_| copy.status().unwrap().success()));
            original.disk.take_copy();
            fs::rename(lab.dir.join(original.name).join("disk.copy"), lab.dir.join(name).join("disk.copy")).unwrap();
            clone.disk.restore_copy();
            all.push(clone);
        }
        all.iter_mut().for_each(Vm::boot);
        let clones = Self(all);
        clones.0.iter().for_each(|vm| drop(until_quarantined(vm)));
        clones
    }

    /// Types what a person might, who takes the clones for a cluster of their own.
    fn change_nothing(&self, lab: &Lab) {
        let (before, clone) = (generation(lab, "vm2"), &self.0[0]);
        let said = apply_with(clone, &staging(clone), &[]);
        assert_eq!(generation(lab, "vm2"), before, "the original has committed the clone's file");
        names_clones(&said);
        names_clones(&apply_with(clone, &staging(clone), &["--without", "vm2"]));
        for words in [
            DESTROY,
            "stop vm2/broker-b --now",
            "host drain vm2 --yes",
            "smoke",
            "host readdress vm1=10.77.0.11 vm2=10.77.0.12 --yes",
        ] {
            names_clones(&agent(clone, words));
        }
    }
}

impl Drop for Clones {
    fn drop(&mut self) {
        for vm in self.0.iter().filter(|vm| std::thread::panicking() && vm.is_on()) {
            println!("--- {}\n{}{}", vm.name, vm.journal("rocketmq*", 50), vm::text(&agent(vm, "status")));
        }
    }
}

fn staging(clone: &Vm) -> String {
    clone.read(FILE).replace("\"10.77.0.1\"", "\"10.77.0.11\"").replace("\"10.77.0.2\"", "\"10.77.0.12\"")
}

#[track_caller]
fn names_clones(refusal: &Output) {
    let why = String::from_utf8_lossy(&refusal.stderr);
    assert!(!refusal.status.success() && why.contains("clone"), "{}", vm::text(refusal));
}

pub fn the_commands_of_clones_leave_the_originals_whole(lab: &mut Lab) {
    lab.warm_up("Kept");
    let (sent, before) = (lab.send_with("Kept", "kept", 20, "KEYS=kept"), (generation(lab, "vm2"), lab.pids()));
    let clones = Clones::of(lab, 2);
    clones.change_nothing(lab);
    lab.until_ready();
    lab.receive_all("Kept", "KeptReader", &sent);
    assert!(clones.0.iter().all(runs_no_jvm));
    assert_eq!((generation(lab, "vm2"), lab.pids()), before);
}

pub fn clones_leave_the_loaded_originals_whole_and_become_a_cluster(lab: &mut Lab) {
    let mut load = Workload::start(lab, "production");
    let (sent, before) = (lab.send_with("Kept", "kept", 20, "KEYS=kept"), (generation(lab, "vm2"), lab.pids()));
    let clones = Clones::of(lab, 2);
    clones.change_nothing(lab);
    let mut page = Page::read("docs/operate/clone.md");
    let copy = page.next("--copy");
    for vm in &clones.0 {
        assert!(clones.0.iter().all(runs_no_jvm));
        vm.write_secret(RECEIVERS, "");
        println!("{}", ok(vm, &copy));
        assert!(vm.read(SECRET) != lab.vms[0].read(SECRET) && !vm.path(RECEIVERS).exists());
    }
    let at = |port: u16| clones.0.iter().map(move |vm| (vm.address, port).into());
    let hosts = ["vm1", "vm2"].into_iter().zip(at(9877)).collect();
    let staging = RunningCluster::new(lab.version, lab.dir.clone(), hosts, at(9876).collect());
    staging.until_ready();
    assert!(ok(&clones.0[0], &page.next("status")).contains("10.77.0.12:10911"));
    page.is_done();
    staging.warm_up("Kept");
    staging.receive_all("Kept", "StagingReader", &sent);
    let said = agent(&clones.0[0], DESTROY);
    assert!(said.status.success(), "{}", vm::text(&said));
    drop(clones);
    load.all_is_delivered(lab);
    lab.receive_all("Kept", "KeptReader", &sent);
    assert_eq!((generation(lab, "vm2"), lab.pids()), before);
}

pub fn a_clone_is_refused_while_its_original_is_off_or_gets_its_address_late(lab: &mut Lab) {
    let (clones, before) = (Clones::of(lab, 1), (generation(lab, "vm2"), lab.pid("vm2", "namesrv")));
    let clone = &clones.0[0];
    lab.vm("vm1").vanish();
    let said = agent(clone, "host readdress vm1=10.77.0.11 --yes");
    assert!(said.status.code() == Some(3) && vm::text(&said).contains("command on vm2"), "{}", vm::text(&said));
    names_clones(&apply_with(clone, &staging(clone), &[]));
    names_clones(&agent(clone, DESTROY));
    // That agent knows no quarantine, so only the receiver stops it.
    clone.copy_in(&released_package("eee5e6c2"), "root/old.deb");
    clone.ok(&["sh", "-c", "dpkg -x /root/old.deb /root/old && mv /root/old/usr/bin/rocketmq-agent /usr/bin/"]);
    clone.ok(&["systemctl", "restart", "rocketmq-agent"]);
    names_clones(&agent(clone, "stop vm2/broker-b --now"));
    set_address(lab, "vm1", 41);
    lab.vm("vm1").boot();
    until_quarantined(lab.host("vm1"));
    // It keeps that address too, and sends from it.
    lab.host("vm1").ok(&["ip", "address", "add", "10.77.0.1/24", "dev", "eth0"]);
    assert!(!apply_with(clone, &staging(clone), &[]).status.success());
    lab.until_ready();
    assert_eq!((generation(lab, "vm2"), lab.pid("vm2", "namesrv")), before);
    apply(lab.host("vm1"), &(lab.host("vm1").read(FILE) + "# from a second address\n"));
}

pub fn behind_nat_the_host_commits_and_its_clone_stops(lab: &mut Lab) {
    let file = lab.vms[0].read(FILE).replace("\"10.77.0.1\"\n", "\"10.77.0.1\"\nnat = true\n");
    apply(&lab.vms[0], &file);
    apply(&lab.vms[0], &(file + "# from behind NAT\n"));
    until(LONG, "the units follow", || {
        !lab.vms[0].read("etc/systemd/system/rocketmq-broker-b.service").contains("await-address")
    });
    let (pids, mut clones) = (lab.pids(), Clones::of(lab, 1));
    clones.change_nothing(lab);
    until(LONG, "the clone runs nothing", || runs_no_jvm(&clones.0[0]));
    lab.vms[0].ok(&["systemctl", "stop", "rocketmq-agent"]);
    clones.0[0].power_off();
    clones.0[0].boot();
    until_quarantined(&clones.0[0]);
    clones.change_nothing(lab);
    until(LONG, "the clone runs nothing", || runs_no_jvm(&clones.0[0]));
    for unit in ["rocketmq-broker-a", "rocketmq-broker-b"] {
        assert_eq!(clones.0[0].property(unit, "ExecMainPID"), "0", "{unit} has run");
    }
    lab.vms[0].ok(&["systemctl", "start", "rocketmq-agent"]);
    lab.until_ready();
    assert_eq!(lab.pids(), pids);
}
