//! Tests a master that has lost the end of its log, and starts while the other host or its agent is silent.

use crate::{
    commit_logs::{Log, all_logs_agree},
    lab::Lab,
    members::{PATIENCE, never, runs_as_master},
    one_file::cut_off,
    power::{lose_power_and_tail, until_back},
    real::{LONG, poll, until},
    vm,
    workload::{Workload, set_aside},
};
use rocketmq_agent_domain::{admission::rewind::Rewind, vocabulary::Role};
use std::{collections::BTreeSet, fs, time::Duration};

const GROUP: &str = "broker-a";
const ADMISSION: &str = "rocketmq-admission@broker-a";

/// Checks that the group serves again, has every acknowledged message, and that its members agree.
pub fn all_is_well(lab: &Lab, mut clients: Workload) {
    lab.until_ready();
    clients.tell("resume");
    clients.until_acknowledged_by(GROUP, 200);
    clients.all_is_delivered(lab);
    all_logs_agree(lab);
}

/// vm1 loses its power, vm2 shuts down with the only copy of the last messages, and vm1 returns first.
fn return_first(lab: &mut Lab, prefix: &str) -> Workload {
    let clients = Workload::start(lab, prefix);
    lose_power_and_tail(lab, "vm1", GROUP, "vm2");
    lab.vm("vm2").shut_down();
    lab.vm("vm1").boot();
    clients
}

pub fn a_tail_that_only_the_slave_kept_is_delivered_again_without_a_command(lab: &mut Lab) {
    let before = set_aside(lab);
    let mut clients = return_first(lab, "fork");
    poll(LONG, "the master starts", || runs_as_master(lab, "vm1", GROUP).then_some(()).ok_or("not yet".to_owned()));
    clients.until_acknowledged_by(GROUP, 500);
    lab.vm("vm2").boot();
    all_is_well(lab, clients);
    assert_ne!(set_aside(lab), before, "the slave kept no file with its tail");
}

/// Lets vm1 acknowledge on a branch. Then boots vm2 in a partition, and freezes the admission of its slave.
fn branch_unknown_to_the_slave(lab: &mut Lab, prefix: &str) -> Workload {
    let mut clients = return_first(lab, prefix);
    until(LONG, "the master starts", || runs_as_master(lab, "vm1", GROUP));
    clients.until_acknowledged_by(GROUP, 500);
    clients.tell("pause");
    cut_off(&lab.vms, true);
    lab.vm("vm2").boot();
    lab.until_reason("vm2", GROUP, "waits-for-config-host");
    lab.vm("vm2").ok(&["systemctl", "kill", "--signal", "STOP", ADMISSION]);
    clients
}

fn promote_stale_slave(lab: &mut Lab, options: &str) {
    let promote = format!("timeout 30 rocketmq-agent group promote {GROUP} --yes --accept-stale {options}");
    poll(LONG, "the promotion is committed", || {
        let said = lab.host("vm2").exec(&["sh", "-c", &promote]);
        (lab.instance("vm2", GROUP)?.role == Role::Master).then_some(()).ok_or(vm::text(&said))
    });
}

/// Lets the frozen slave go on when the old master has stopped.
fn thaw_promoted_slave(lab: &mut Lab) {
    lab.until_reason("vm1", GROUP, "waits-for-new-master");
    lab.vm("vm2").ok(&["systemctl", "kill", "--signal", "CONT", ADMISSION]);
    lab.until_ready();
}

/// The partition ends between the promotion and the slave's start, so the slave sees the old master's branch.
pub fn a_promotion_outranks_the_branch_of_a_master_that_returns_at_once(lab: &mut Lab) {
    let clients = branch_unknown_to_the_slave(lab, "outranked");
    promote_stale_slave(lab, "--accept-loss");
    cut_off(&lab.vms, false);
    thaw_promoted_slave(lab);
    let resend = format!("rocketmq-agent messages /var/lib/rocketmq/{GROUP}/set-aside/*.messages --resend --ordered");
    lab.vm("vm1").ok(&["sh", "-c", &resend]);
    all_is_well(lab, clients);
}

pub fn a_promotion_that_gives_up_no_host_delivers_the_old_masters_branch_again(lab: &mut Lab) {
    let clients = branch_unknown_to_the_slave(lab, "resent");
    cut_off(&lab.vms, false);
    // Beside a master that answers, the command refuses a slave that is not in sync. Its stop wakes the master.
    lab.host("vm1").signal(lab.pid("vm1", GROUP), "STOP");
    promote_stale_slave(lab, "");
    thaw_promoted_slave(lab);
    all_is_well(lab, clients);
}

/// Consumers may have read the slave's branch meanwhile.
pub fn a_master_with_an_open_branch_sets_consumers_back_after_a_clean_boot(lab: &mut Lab) {
    let clients = branch_unknown_to_the_slave(lab, "reopened");
    lab.vm("vm1").shut_down();
    let note = lab.host("vm1").path(&format!("{}/{GROUP}/notes/rewind.json", vm::DATA));
    let fork = || Some(serde_json::from_slice::<Rewind>(&fs::read(&note).ok()?).unwrap().fork);
    let before = fork();
    cut_off(&lab.vms, false);
    lab.vm("vm1").boot();
    until(LONG, "it has a new order", || fork() > before);
    until(LONG, "it has started on the slave's answer", || {
        lab.host("vm1").journal(ADMISSION, 20).contains("may start (Promoted)")
    });
    lab.vm("vm2").ok(&["systemctl", "kill", "--signal", "CONT", ADMISSION]);
    all_is_well(lab, clients);
}

/// The agent has not seen the first messages, so nothing on vm1 knows that the log ever had one.
pub fn first_messages_that_only_the_slave_kept_are_delivered_again_without_a_command(lab: &mut Lab) {
    lab.vm("vm1").ok(&["systemctl", "stop", "rocketmq-agent"]);
    let mut clients = Workload::start(lab, "first");
    lab.vm("vm1").power_off();
    Log::new(lab, "vm1", GROUP).cut(0);
    lab.vm("vm2").shut_down();
    lab.vm("vm1").boot();
    until(LONG, "the master starts", || runs_as_master(lab, "vm1", GROUP));
    clients.until_acknowledged_by(GROUP, 500);
    lab.vm("vm2").boot();
    all_is_well(lab, clients);
}

pub fn a_strict_master_waits_for_the_tail_that_only_its_slave_kept(lab: &mut Lab) {
    let clients = return_first(lab, "strict");
    never(PATIENCE, "the master started without its slave", || runs_as_master(lab, "vm1", GROUP));
    lab.vm("vm2").boot();
    all_is_well(lab, clients);
    assert_eq!(set_aside(lab), BTreeSet::new());
}

pub fn a_master_takes_its_tail_from_a_slave_whose_agent_is_stopped(lab: &mut Lab) {
    let before = set_aside(lab);
    let mut clients = Workload::start(lab, "agentless");
    lab.vm("vm2").ok(&["systemctl", "stop", "rocketmq-agent"]);
    lose_power_and_tail(lab, "vm1", GROUP, "vm2");
    lab.vm("vm1").boot();
    let (acknowledged, mut pids) = (clients.acknowledged_by(GROUP), BTreeSet::new());
    poll(LONG + PATIENCE, "the master acknowledges sends", || {
        pids.extend(lab.instance("vm1", GROUP)?.pid);
        assert!(pids.len() <= 1, "the master started more than once: {pids:?}");
        let more = clients.acknowledged_by(GROUP) - acknowledged;
        if more >= 1000 { Ok(()) } else { Err(format!("{more} so far")) }
    });
    lab.vm("vm2").ok(&["systemctl", "start", "rocketmq-agent"]);
    all_is_well(lab, clients);
    assert_eq!((BTreeSet::from([lab.pid("vm1", GROUP)]), set_aside(lab)), (pids, before));
}

/// The master learns that its slave has more, but cannot write it: the file of its log is immutable until the next boot.
pub fn a_master_that_knows_it_lacks_messages_still_waits_after_a_reboot(lab: &mut Lab) {
    let clients = Workload::start(lab, "lacks");
    lose_power_and_tail(lab, "vm1", GROUP, "vm2");
    let file = Log::new(lab, "vm1", GROUP).files()[0].1.display().to_string();
    vm::run("chattr", &["+i", &file]);
    lab.vm("vm1").boot();
    poll(LONG, "the repair fails", || match lab.instance("vm1", GROUP)?.reasons {
        reasons if reasons.iter().any(|it| it.what.contains("Operation not permitted")) => Ok(()),
        reasons => Err(format!("{reasons:?}")),
    });
    ["vm2", "vm1"].iter().for_each(|host| lab.vm(host).shut_down());
    vm::run("chattr", &["-i", &file]);
    lab.vm("vm1").boot();
    never(PATIENCE, "the master started without its tail", || runs_as_master(lab, "vm1", GROUP));
    lab.vm("vm2").boot();
    all_is_well(lab, clients);
}

pub fn a_slave_that_has_lost_its_power_is_stale_while_it_waits_for_the_other_host(lab: &mut Lab) {
    until(LONG, "the slave is in sync", || lab.instance("vm2", GROUP).is_ok_and(|it| it.in_sync_at.is_some()));
    lab.vm("vm2").ok(&["sync"]);
    ["vm2", "vm1"].iter().for_each(|host| lab.vm(host).power_off());
    lab.vm("vm2").boot();
    lab.until_reason("vm2", GROUP, "waits-for-config-host");
    assert_eq!(lab.instance("vm2", GROUP).unwrap().in_sync_at, None);
    until_back(lab, &["vm1"]);
}

/// Waits until the master's unit runs this command before its start. Returns the command's pid.
pub fn until_step(vm: &vm::Vm, step: &str) -> u32 {
    poll(LONG, &format!("the unit runs {step}"), || {
        let pid = vm.property("rocketmq-broker-a", "ControlPID");
        let command = vm::text(&vm.exec(&["cat", &format!("/proc/{pid}/cmdline")]));
        if command.contains(step) { Ok(pid.parse().unwrap()) } else { Err(command) }
    })
}

/// The other host is off, so the permit cannot come before the master has asked it for a minute.
pub fn a_killed_wait_for_the_permit_starts_no_broker(lab: &mut Lab) {
    let clients = return_first(lab, "unpermitted");
    let vm = lab.host("vm1");
    vm.signal(until_step(vm, "await-permit"), "KILL");
    never(Duration::from_secs(20), "the broker started without a permit", || {
        vm.exec(&["pgrep", "--full", "BrokerStartup.*/broker-a/"]).status.success()
    });
    until_back(lab, &["vm2"]);
    all_is_well(lab, clients);
}

pub fn a_start_goes_on_although_its_admission_has_ended_without_a_permit(lab: &mut Lab) {
    let clients = return_first(lab, "unsought");
    until_step(lab.host("vm1"), "await-permit");
    lab.vm("vm1").ok(&["systemctl", "stop", ADMISSION]);
    until_back(lab, &["vm2"]);
    all_is_well(lab, clients);
}
