//! Damages one copy of a commit log, and checks that the agents heal it from the other.

use crate::{
    bring_up,
    commit_logs::{GROUPS, Log, all_logs_agree, logs_agree},
    failover::until_both_have_two_copies,
    lab::Lab,
    losses::BODY,
    members::runs_as_master,
    one_file::share_a_secret,
    operations::ok,
    power::until_back,
    real::{
        LONG, Sender,
        runner::{Suite, claims},
        until,
    },
    scrub,
    truth::notices,
    vm::{self, DATA},
    workload::TOPIC,
};
use rocketmq_agent_domain::vocabulary::Role;
use serde_json::Value;
use std::{fs, os::unix::fs::FileExt, path::PathBuf};

/// The last byte of a message's flag. It is zero, and no CRC covers it.
const FLAG: u64 = 19;

pub fn suites() -> Vec<Suite<Lab>> {
    vec![Suite {
        name: "scrub",
        lab: || Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]).of_chosen_release(),
        claims: claims![Lab:
            bring_up::the_package_and_one_file_bring_up_four_brokers_in_sync,
            scrub::scrub_repairs_flipped_bits_and_cut_files_under_running_brokers,
            scrub::damage_is_repaired_before_a_killed_broker_or_a_booted_host_starts,
            scrub::a_broker_whose_open_file_is_cut_restarts_and_loses_nothing,
            scrub::a_former_master_keeps_its_copy_until_the_new_one_is_repaired,
            scrub::damage_in_both_copies_costs_only_the_damaged_message,
        ],
    }]
}

/// Sends until each log has grown by four files, does the damage, and checks that nothing is lost.
fn with_messages(lab: &mut Lab, prefix: &str, damage: impl FnOnce(&mut Lab)) {
    let sender = Sender::start_sized(lab, "Kept", prefix, 50, 32 << 10);
    GROUPS.iter().for_each(|group| sender.until_acknowledged_by(group, 130));
    let sent = sender.stop_with_retries();
    until_recorded(lab);
    damage(lab);
    lab.until_ready();
    all_logs_agree(lab);
    lab.receive_all_stored_once("Kept", prefix, &sent);
}

/// Waits until the agents have checksums of all sealed files, and of the beginning of the open ones.
fn until_recorded(lab: &Lab) {
    for (vm, group) in lab.vms.iter().flat_map(|vm| GROUPS.map(|group| (vm, group))) {
        let last = Log::new(lab, vm.name, group).start_of_last(1);
        until(LONG, &format!("{group} of {} has its checksums", vm.name), || {
            let sums = fs::read(vm.path(&format!("{DATA}/{group}/log-sums/0"))).unwrap_or_default();
            let end = |record: u128| (record >> 64) as u64 + u64::from((record >> 32) as u32);
            sums.last_chunk().is_some_and(|record| end(u128::from_be_bytes(*record)) > last)
        });
    }
}

/// Returns the file of a member that lies this many files before the one with its last message.
fn file(lab: &Lab, host: &str, group: &str, back: usize) -> PathBuf {
    let log = Log::new(lab, host, group);
    let last = log.start_of_last(1);
    log.files().into_iter().rev().filter(|(start, _)| *start <= last).nth(back).unwrap().1
}

pub fn flip(path: PathBuf, at: u64) {
    let (file, mut byte) = (fs::File::options().read(true).write(true).open(path).unwrap(), [0]);
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 4], at).unwrap();
    file.sync_all().unwrap();
}

fn cut(path: PathBuf, length: u64) {
    let file = fs::File::options().write(true).open(path).unwrap();
    file.set_len(length).unwrap();
    file.sync_all().unwrap();
}

/// Runs `scrub`, which must end with this status. Returns its answer.
fn scrubbed(lab: &Lab, host: &str, options: &[&str], status: i32) -> Value {
    let said = lab.host(host).exec(&[&["rocketmq-agent", "scrub", "--json"], options].concat());
    assert_eq!(said.status.code(), Some(status), "{}", vm::text(&said));
    serde_json::from_slice(&said.stdout).unwrap()
}

pub fn scrub_repairs_flipped_bits_and_cut_files_under_running_brokers(lab: &mut Lab) {
    share_a_secret(lab);
    with_messages(lab, "running", |lab| {
        let pids = GROUPS.map(|group| lab.pid("vm1", group));
        for group in GROUPS {
            let [open, last, earlier, first] = [0, 1, 2, 3].map(|back| file(lab, "vm1", group, back));
            flip(open, BODY);
            flip(last, FLAG);
            cut(earlier, 500_000);
            flip(first, 2);
        }
        println!("{}", lab.host("vm1").ok(&["rocketmq-agent", "scrub"]));
        all_logs_agree(lab);
        for log in scrubbed(lab, "vm2", &[], 0)["logs"].as_array().unwrap() {
            assert!(log["checked_bytes"].as_u64().unwrap() > 4 << 20, "{log}");
        }
        for group in GROUPS {
            println!("  {}", lab.until_reason("vm1", group, "log-repaired"));
            let kept = |host| lab.host(host).path(&format!("{DATA}/{group}/store/damaged-log")).exists();
            assert!(kept("vm1") && !kept("vm2"), "only the damaged copy is written to");
        }
        assert_eq!(pids, GROUPS.map(|group| lab.pid("vm1", group)));
    });
}

/// Nobody types `scrub`. RocketMQ alone would drop what follows a flipped bit, and refuse a cut file.
pub fn damage_is_repaired_before_a_killed_broker_or_a_booted_host_starts(lab: &mut Lab) {
    with_messages(lab, "starts", |lab| {
        let pid = lab.pid("vm1", "broker-a");
        lab.vm("vm1").signal(pid, "STOP");
        flip(file(lab, "vm1", "broker-a", 0), BODY);
        flip(file(lab, "vm1", "broker-a", 1), BODY);
        lab.vm("vm1").signal(pid, "KILL");
        until(LONG, "broker-a is back", || {
            lab.instance("vm1", "broker-a").is_ok_and(|it| it.is_ready() && it.pid != Some(pid))
        });
        lab.until_ready();
        all_logs_agree(lab);
        lab.vm("vm2").shut_down();
        let [open, last, earlier] = [0, 1, 2].map(|back| file(lab, "vm2", "broker-b", back));
        flip(open, FLAG);
        flip(last, BODY);
        cut(earlier, 70_000);
        let [open, last] = [0, 1].map(|back| file(lab, "vm2", "broker-a", back));
        fs::remove_file(last).unwrap();
        cut(open, 5000);
        until_back(lab, &["vm2"]);
    });
}

pub fn a_broker_whose_open_file_is_cut_restarts_and_loses_nothing(lab: &mut Lab) {
    let sender = Sender::start_sized(lab, "Kept", "open", 50, 100);
    sender.until_acknowledged_by("broker-a", 50);
    let pid = lab.pid("vm1", "broker-a");
    cut(file(lab, "vm1", "broker-a", 0), 100);
    scrubbed(lab, "vm1", &["broker-a"], 0);
    lab.until_ready();
    assert_ne!(lab.pid("vm1", "broker-a"), pid);
    sender.until_acknowledged_by("broker-a", 50);
    let sent = sender.stop_with_retries();
    all_logs_agree(lab);
    lab.receive_all_stored_once("Kept", "open", &sent);
}

pub fn damage_in_both_copies_costs_only_the_damaged_message(lab: &mut Lab) {
    notices::listen(lab);
    let end = lab.instance("vm1", "broker-b").unwrap().max_offset;
    for host in ["vm1", "vm2"] {
        flip(file(lab, host, "broker-b", 0), BODY);
    }
    assert_eq!(scrubbed(lab, "vm2", &["broker-b"], 3)["logs"][0]["damaged"][0]["kind"], "broken");
    notices::until_told(lab, "log-damaged", "broker-b");
    let pid = lab.pid("vm2", "broker-b");
    lab.vm("vm2").signal(pid, "KILL");
    until(LONG, "broker-b waits", || {
        lab.instance("vm2", "broker-b").is_ok_and(|it| it.reasons.iter().any(|cause| cause.id == "log-damaged"))
    });
    let said = vm::text(&lab.host("vm2").exec(&["rocketmq-agent", "explain"]));
    assert!(said.contains("--accept-loss"), "{said}");
    scrubbed(lab, "vm2", &["broker-b", "--accept-loss"], 0);
    lab.until_ready();
    scrubbed(lab, "vm1", &["broker-b"], 0);
    all_logs_agree(lab);
    assert!(lab.instance("vm2", "broker-b").unwrap().max_offset >= end, "the messages behind it are kept");
    println!("  {}", lab.until_reason("vm2", "broker-b", "log-range-lost"));
}

/// Only the master has the damaged message, and the controllers may elect no other member.
pub fn a_slave_sends_the_operator_to_the_damaged_member_that_it_waits_for(lab: &mut Lab) {
    let group = GROUPS[0];
    let (master, slave) = (lab.master_of(group), lab.in_role(group, Role::Slave)[0]);
    ok(lab.host(slave), &format!("stop {group} --now"));
    until(LONG, "it is alone", || lab.instance(master, group).is_ok_and(|it| it.access.copies == Some(1)));
    let sender = Sender::start_sized(lab, TOPIC, "alone", 50, 1 << 10);
    sender.until_acknowledged_by(group, 50);
    sender.stop_with_retries();
    let log = Log::new(lab, master, group);
    let at = log.start_of_last(10);
    let (start, path) = log.files().into_iter().rfind(|(start, _)| *start <= at).unwrap();
    flip(path, at - start + BODY);
    lab.host(master).ok(&["systemctl", "kill", "--signal=KILL", &format!("rocketmq-{group}")]);
    lab.until_reason(master, group, "log-damaged");
    // The command waits with the slave.
    lab.host(slave).exec(&["timeout", "10", "rocketmq-agent", "start", group]);
    let look = format!("run `rocketmq-agent explain {group}` on {master}");
    until(LONG, "the slave names the master's host", || {
        lab.instance(slave, group).is_ok_and(|it| it.reasons.iter().any(|cause| cause.fix.contains(&look)))
    });
    let said = vm::text(&lab.host(slave).exec(&["rocketmq-agent", "explain"]));
    let misleads = said.contains("group promote") || said.contains(&format!("if {slave} is down"));
    assert!(said.contains("--accept-loss") && !misleads, "{said}");
    scrubbed(lab, master, &[group, "--accept-loss"], 0);
    until_both_have_two_copies(lab);
    logs_agree(lab, group, [master, slave]);
}

/// A file in the place of the folder for replaced bytes lets every repair fail.
pub fn a_former_master_keeps_its_copy_until_the_new_one_is_repaired(lab: &mut Lab) {
    with_messages(lab, "rejoined", |lab| {
        let (group, folder) = (GROUPS[0], format!("/{DATA}/{}/store/damaged-log", GROUPS[0]));
        lab.host("vm1").ok(&["sync"]);
        lab.vm("vm1").power_off();
        lab.promote("vm2", group);
        until(LONG, "the heir runs", || runs_as_master(lab, "vm2", group));
        lab.host("vm2").ok(&["touch", &folder]);
        flip(file(lab, "vm2", group, 0), BODY);
        lab.vm("vm1").boot();
        println!("  {}", lab.until_reason("vm1", group, "master-damaged"));
        lab.host("vm2").ok(&["rm", &folder]);
        scrubbed(lab, "vm2", &[group], 0);
    });
}
