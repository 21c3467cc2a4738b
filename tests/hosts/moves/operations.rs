//! Tests operations whose command dies half way, and whose other host is lost half way.

use crate::{
    commit_logs::all_logs_agree,
    lab::Lab,
    members::{key_of, until_it_has_the_topic},
    one_file::{FILE, SECRET, apply_with, cut_off},
    real::{LONG, poll, until, zip},
    replaced::bring_up_vm3,
    silence::all_is_well,
    vm::{self, Vm},
    workload::{TOPIC, Workload},
};
use rocketmq_agent_domain::{health::fence::Fence, rocketmq::online::PERMISSION, vocabulary::Role};

const GROUP: &str = "broker-b";

/// Runs a command of the agent that must succeed.
pub fn ok(vm: &Vm, words: &str) -> String {
    vm.ok(&["sh", "-c", &format!("rocketmq-agent {words}")])
}

fn said(vm: &Vm, words: &str) -> String {
    vm::text(&vm.exec(&["sh", "-c", &format!("rocketmq-agent {words}")]))
}

/// Starts a command on a host, and kills it as soon as the operation is half way.
fn interrupt(lab: &Lab, host: &str, words: &str, is_half_way: impl FnMut() -> bool) {
    let vm = lab.host(host);
    let mut command = vm.begin_killable(&format!("{words} --yes"));
    until(LONG, &format!("{words} is half way"), is_half_way);
    vm.kill_the_command();
    assert!(!command.wait().unwrap().success());
}

fn is_fenced(lab: &Lab, host: &str, group: &str) -> bool {
    key_of(lab, host, group, PERMISSION).is_some_and(|permission| permission == "4")
}

fn runs(lab: &Lab, name: &str) -> bool {
    lab.cluster("vm1").is_ok_and(|report| report.operations().iter().any(|it| it.name == name))
}

/// Waits until `operation show` prints these words.
fn until_shown(lab: &Lab, name: &str, words: &str) {
    poll(3 * LONG, &format!("{name} shows {words}"), || {
        let shown = said(&lab.vms[0], &format!("operation show {name}"));
        assert!(shown.contains(words) || !shown.contains("has ended without"), "{shown}");
        if shown.contains(words) { Ok(()) } else { Err(shown) }
    });
}

fn until_done(lab: &Lab, name: &str) {
    until_shown(lab, name, &format!("{name} is done"));
}

/// Runs the command that `explain` names, which begins with these words.
fn follow_the_advice(vm: &Vm, start: &str) -> String {
    let command = poll(LONG, &format!("explain names {start}"), || {
        let advice = said(vm, "explain").split_whitespace().collect::<Vec<_>>().join(" ");
        let named =
            advice.split('`').filter_map(|it| it.strip_prefix("rocketmq-agent ")).find(|it| it.starts_with(start));
        named.map(str::to_owned).ok_or(advice.clone())
    });
    vm.ok(&["sh", "-c", &format!("timeout {} rocketmq-agent {command} --yes", LONG.as_secs())])
}

fn no_send_has_failed(lab: &Lab, mut clients: Workload) {
    let mut verdict = clients.all_is_delivered(lab);
    verdict.failed.remove("ordered");
    assert!(verdict.failed.is_empty(), "{:?}", verdict.failed);
}

pub fn a_switchover_outlives_its_command_and_both_agents(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "switched");
    until_it_has_the_topic(lab, "vm1", GROUP);
    interrupt(lab, "vm1", "group switchover broker-b", || is_fenced(lab, "vm2", GROUP));
    let vm2 = lab.host("vm2");
    for view in ["status", "events", "explain", "operation list"] {
        let shown = said(vm2, view);
        println!("{shown}");
        assert!(shown.contains("operation switchover-broker-b"), "{view}");
    }
    let refused = said(vm2, "host drain vm1 --yes");
    assert!(refused.contains("switchover-broker-b of uid 0 on vm1 is still running"), "{refused}");
    lab.vms.iter().for_each(|vm| drop(vm.ok(&["systemctl", "kill", "--signal=KILL", "rocketmq-agent"])));
    until(LONG, "the agents are back", || runs(lab, "switchover-broker-b") && lab.cluster("vm2").is_ok());
    let followed = ok(vm2, "group switchover broker-b --yes");
    println!("{followed}");
    assert!(followed.contains("is running already") && followed.contains("broker-b: vm1 is its master"));
    lab.until_ready();
    assert_eq!(lab.master_of(GROUP), "vm1");
    clients.until_acknowledged_by(GROUP, 200);
    no_send_has_failed(lab, clients);
}

pub fn an_aborted_switchover_gives_the_master_its_writers_back(lab: &mut Lab) {
    let (before, master) = (lab.pids(), lab.master_of("broker-a"));
    interrupt(lab, "vm1", "group switchover broker-a", || is_fenced(lab, master, "broker-a"));
    ok(&lab.vms[1], "operation abort switchover-broker-a --yes -m later");
    until_shown(lab, "switchover-broker-a", "aborted it (later)");
    until(LONG, "the master accepts messages again", || !is_fenced(lab, master, "broker-a"));
    lab.until_ready();
    assert_eq!(lab.pids(), before);
}

/// Both masters are on vm1.
pub fn a_rebalance_waits_for_a_lost_host_while_its_master_takes_sends(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "spread");
    interrupt(lab, "vm2", "cluster rebalance", || is_fenced(lab, "vm1", GROUP));
    lab.vm("vm2").power_off();
    until(LONG, "the master accepts messages again", || !is_fenced(lab, "vm1", GROUP));
    clients.until_acknowledged_by(GROUP, 200);
    lab.vm("vm2").boot();
    until_done(lab, "rebalance");
    assert_eq!(lab.master_of(GROUP), "vm2");
    all_is_well(lab, clients);
}

/// The drain outlives its command, and its end needs no majority.
pub fn a_drained_host_serves_by_one_command_when_the_other_is_lost(lab: &mut Lab) {
    interrupt(lab, "vm1", "host drain vm2", || is_fenced(lab, "vm2", GROUP));
    lab.vm("vm1").power_off();
    println!("{}", follow_the_advice(lab.host("vm2"), "host undrain vm2"));
    until(LONG, "the master accepts messages again", || !is_fenced(lab, "vm2", GROUP));
    lab.vm("vm1").boot();
    lab.until_ready();
    until(LONG, "the operation has ended", || !runs(lab, "drain-vm2"));
}

pub fn clients_send_again_after_the_undrain_beside_a_lost_host(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "undrained");
    interrupt(lab, "vm1", "host drain vm2 --keep", || is_fenced(lab, "vm2", GROUP));
    until_shown(lab, "drain-vm2", "vm2 can be switched off");
    lab.vm("vm1").power_off();
    follow_the_advice(lab.host("vm2"), "host undrain vm2");
    lab.host("vm2").ok(&["systemctl", "restart", "rocketmq-agent"]);
    clients.until_acknowledged_by(GROUP, 200);
    lab.vm("vm1").boot();
    all_is_well(lab, clients);
}

pub fn an_undrain_ends_without_its_command_when_the_host_is_in_sync(lab: &mut Lab) {
    let screen = ok(&lab.vms[0], "host drain vm2 --keep --yes");
    assert!(screen.contains("1 of 2: clients leave vm2") && screen.contains("2 of 2: "), "{screen}");
    ok(&lab.vms[1], "stop broker-a --now");
    interrupt(lab, "vm1", "host undrain vm2", || runs(lab, "undrain-vm2"));
    until_shown(lab, "undrain-vm2", "broker-a on vm2 is not ready");
    ok(&lab.vms[1], "start broker-a");
    lab.until_ready();
}

pub fn a_promotion_outranks_a_drain_a_pause_and_a_trial(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "outranks");
    until_it_has_the_topic(lab, "vm1", GROUP);
    let vm1 = lab.host("vm1");
    ok(vm1, "host drain vm1 --yes");
    ok(vm1, "pause -m look");
    let tried = apply_with(vm1, &format!("{}# tried\n", vm1.read(FILE)), &["--confirm-within", "1h"]);
    assert!(tried.status.success(), "{}", vm::text(&tried));
    lab.vm("vm2").power_off();
    let preview = poll(LONG, "the promotion is possible", || {
        let preview = said(lab.host("vm1"), "group promote broker-b --dry-run");
        if preview.contains("the drain of vm1 ends") { Ok(preview) } else { Err(preview) }
    });
    assert!(preview.contains("the change that is on trial stays"), "{preview}");
    lab.promote("vm1", GROUP);
    clients.until_acknowledged_by(GROUP, 200);
    lab.vm("vm2").boot();
    resend_what_was_given_up(lab, GROUP);
    all_is_well(lab, clients);
}

/// A master whose slave is drained or restarts acknowledges alone, and `--accept-loss` gives those messages up.
fn resend_what_was_given_up(lab: &Lab, group: &str) {
    lab.until_ready();
    let warnings = lab.instance("vm2", group).unwrap().warnings;
    for warning in warnings.iter().filter(|it| it.id == "messages-set-aside") {
        let resent = lab.host("vm2").exec(&["sh", "-c", warning.fix.split('`').nth(1).unwrap()]);
        // With 3, it has kept ordered messages.
        assert!(matches!(resent.status.code(), Some(0 | 3)), "{resent:?}");
    }
}

fn bring_the_next_release(lab: &Lab) -> &'static str {
    lab.vms.iter().for_each(|vm| vm.copy_in(&zip("5.5.1"), "opt/next.zip"));
    "upgrade 5.5.1 --source /opt/next.zip --observe 5s"
}

fn runs_the_next_release(lab: &Lab, host: &str, group: &str) -> bool {
    lab.instance(host, group).is_ok_and(|it| it.version.as_deref() == Some("V5_5_1"))
}

/// The file leaves restarts to the operator.
pub fn an_upgrade_ends_without_its_command(lab: &mut Lab) {
    let (clients, upgrade) = (Workload::start(lab, "upgraded"), bring_the_next_release(lab));
    interrupt(lab, "vm1", upgrade, || runs(lab, "upgrade-5.5.1"));
    until_done(lab, "upgrade-5.5.1");
    assert!(
        ["vm1", "vm2"].iter().all(|host| ["broker-a", GROUP].iter().all(|it| runs_the_next_release(lab, host, it)))
    );
    assert_eq!(lab.report("vm1").unwrap().config.confirm_until, None);
    no_send_has_failed(lab, clients);
}

pub fn a_promotion_interrupts_an_upgrade_which_can_be_typed_again(lab: &mut Lab) {
    let (mut clients, upgrade) = (Workload::start(lab, "interrupted"), bring_the_next_release(lab));
    until_it_has_the_topic(lab, "vm1", GROUP);
    interrupt(lab, "vm2", upgrade, || is_fenced(lab, "vm1", "broker-a"));
    lab.vm("vm2").power_off();
    clients.until_acknowledged_by("broker-a", 200);
    lab.promote("vm1", GROUP);
    clients.until_acknowledged_by(GROUP, 200);
    until(LONG, "the operation has ended", || !runs(lab, "upgrade-5.5.1"));
    lab.vm("vm2").boot();
    resend_what_was_given_up(lab, GROUP);
    println!("{}", ok(&lab.vms[0], &format!("{upgrade} --yes")));
    assert!(runs_the_next_release(lab, "vm1", "broker-a") && runs_the_next_release(lab, "vm1", GROUP));
    all_is_well(lab, clients);
}

pub fn an_added_group_gets_its_topics_although_a_host_is_lost_meanwhile(lab: &mut Lab) {
    lab.warm_up("Kept");
    ok(&lab.vms[0], "group add --yes");
    lab.vm("vm2").power_off();
    until(LONG, "the operation shows", || runs(lab, "add-broker-c"));
    let again = said(&lab.vms[0], "group add --dry-run");
    assert!(again.contains("add-broker-c is running already"), "{again}");
    lab.vm("vm2").boot();
    lab.until_ready();
    assert!(lab.wait(lab.broker("vm1", "broker-c").topics()).unwrap().contains_key("Kept"));
}

pub fn a_removal_waits_for_consumers_and_can_be_taken_back(lab: &mut Lab) {
    let (master, topic) = (lab.broker("vm1", "broker-c"), "Kept");
    lab.wait(master.send(rocketmq_agent::rocketmq::remoting::OutgoingMessage::new(topic, 0, "unread"))).unwrap();
    interrupt(lab, "vm2", "group remove broker-c", || runs(lab, "remove-group-broker-c"));
    until_shown(lab, "remove-group-broker-c", "unread messages of broker-c");
    ok(&lab.vms[0], "group recommission broker-c --yes");
    until(LONG, "the master accepts messages again", || lab.wait(master.config()).unwrap()[PERMISSION] == "6");
    until(LONG, "the operation has ended", || !runs(lab, "remove-group-broker-c"));
}

pub fn a_group_whose_brokers_are_stopping_gets_its_senders_back_when_it_is_ready(lab: &mut Lab) {
    let (vm, slave) = (lab.host("vm2"), lab.pid("vm2", "broker-c"));
    // The removal cannot end while the slave is frozen.
    let is_stopping = || lab.instance("vm1", "broker-c").is_ok_and(|it| !it.answers);
    interrupt(lab, "vm2", "group remove broker-c --leave-unread", is_stopping);
    vm.signal(slave, "STOP");
    interrupt(lab, "vm2", "group recommission broker-c", || runs(lab, "start-broker-c"));
    assert!(lab.instance("vm1", "broker-c").unwrap().fences.contains(&Fence::Retiring));
    vm.signal(slave, "CONT");
    ok(vm, "group recommission broker-c --yes");
    until(LONG, "the master accepts messages", || {
        key_of(lab, "vm1", "broker-c", PERMISSION).is_some_and(|it| it == "6")
    });
    lab.until_ready();
}

pub fn a_removal_outlives_its_command_other_commits_and_a_lost_host(lab: &mut Lab) {
    interrupt(lab, "vm2", "group remove broker-c --leave-unread", || runs(lab, "remove-group-broker-c"));
    ["pause -m look", "resume"].iter().for_each(|words| drop(ok(&lab.vms[0], words)));
    lab.vm("vm2").power_off();
    until_shown(lab, "remove-group-broker-c", "most of them do not answer");
    assert!(lab.instance("vm1", "broker-c").unwrap().answers);
    lab.vm("vm2").boot();
    until_done(lab, "remove-group-broker-c");
    lab.until_ready();
    assert!(lab.vms.iter().all(|vm| vm.property("rocketmq-broker-c", "MainPID") == "0"));
    // The slave may not have run since its power loss, so its store may be open.
    lab.vm("vm2").ok(&["rm", "-rf", "/var/lib/rocketmq/broker-c/store"]);
}

pub fn a_stop_and_a_start_of_the_cluster_outlive_their_commands(lab: &mut Lab) {
    interrupt(lab, "vm1", "cluster stop", || runs(lab, "stop"));
    until_done(lab, "stop");
    assert!(["vm1", "vm2"].iter().all(|host| lab.report(host).unwrap().instances.iter().all(|it| it.pid.is_none())));
    interrupt(lab, "vm2", "cluster start", || runs(lab, "start"));
    until_done(lab, "start");
    lab.until_ready();
}

/// The power cut comes before the stop has ended.
pub fn a_stop_does_not_go_on_after_a_host_has_booted(lab: &mut Lab) {
    interrupt(lab, "vm1", "cluster stop", || lab.instance("vm1", "broker-a").is_ok_and(|it| !it.is_ready()));
    lab.vm("vm2").power_off();
    let started = said(&lab.vms[0], "cluster start --yes");
    assert!(started.contains("vm2 does not answer, and got no order"), "{started}");
    assert!(lab.instance("vm1", "broker-a").unwrap().answers);
    lab.vm("vm2").boot();
    until_shown(lab, "stop", "has ended without its result");
    lab.until_ready();
}

/// Three hosts with a master each.
pub fn the_removal_of_a_lost_masters_host_warns_of_its_messages_until_it_has_rejoined(lab: &mut Lab) {
    const WARNING: &str = "vm3 may have messages of broker-c";
    lab.vm("vm3").power_off();
    lab.promote("vm1", "broker-c");
    let preview = said(&lab.vms[0], "host remove vm3 --dry-run");
    assert!(preview.contains(WARNING), "{preview}");
    lab.vm("vm3").boot();
    lab.until_ready();
    let preview = said(&lab.vms[0], "host remove vm3 --dry-run");
    assert!(preview.contains("vm3 leaves") && !preview.contains(WARNING), "{preview}");
    ok(&lab.vms[0], "group switchover broker-c --yes");
    lab.until_ready();
}

pub fn the_removal_of_a_host_outlives_its_command_and_a_lost_host(lab: &mut Lab) {
    let fenced = || lab.instance("vm3", "broker-c").is_ok_and(|it| !it.fences.is_empty());
    interrupt(lab, "vm2", "host remove vm3", fenced);
    lab.vm("vm2").power_off();
    until_shown(lab, "remove-host-vm3", "vm2 does not answer");
    lab.vm("vm2").boot();
    until_done(lab, "remove-host-vm3");
    lab.lose("vm3");
    lab.until_ready();
    assert!(lab.instance("vm1", "broker-c").is_ok() && lab.instance("vm2", "broker-c").is_ok());
}

pub fn the_replacement_of_a_running_host_outlives_its_command_and_both_agents(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "replaced");
    until_it_has_the_topic(lab, "vm1", GROUP);
    let is_promoted = || lab.instance("vm1", GROUP).is_ok_and(|it| it.role == Role::Master);
    interrupt(lab, "vm1", "host replace vm2 vm3 --address 10.77.0.3", is_promoted);
    lab.vms.iter().for_each(|vm| drop(vm.ok(&["systemctl", "kill", "--signal=KILL", "rocketmq-agent"])));
    until_done(lab, "replace-vm2");
    assert_eq!(key_of(lab, "vm1", "broker-a", "flushDiskType").as_deref(), Some("SYNC_FLUSH"));
    until(LONG, "its NameServer stops", || lab.host("vm2").property("rocketmq-namesrv", "MainPID") == "0");
    lab.lose("vm2");
    bring_up_vm3(lab);
    assert_eq!(lab.master_of(GROUP), "vm1");
    clients.until_acknowledged_by(GROUP, 200);
    clients.all_is_delivered(lab);
}

/// Nobody has typed `host rebuild`, so the host is still a master's and a config host.
pub fn explain_leads_a_host_without_store_and_vote_back(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "wiped");
    until_it_has_the_topic(lab, "vm1", GROUP);
    clients.tell("pause");
    let vm2 = lab.vm("vm2");
    vm2.ok(&["systemctl", "stop", "rocketmq-agent", "rocketmq-broker-b"]);
    vm2.ok(&["sh", "-c", "rm -r /var/lib/rocketmq-agent/* /var/lib/rocketmq/broker-b/store/*"]);
    vm2.reboot();
    lab.until_reason("vm2", GROUP, "master-empty");
    let refusal = said(&lab.vms[0], "group promote broker-b --yes");
    assert!(refusal.contains("too few config hosts can vote"), "{refusal}");
    follow_the_advice(&lab.vms[0], "apply --without vm2");
    follow_the_advice(&lab.vms[1], "group promote broker-b");
    all_is_well(lab, clients);
    assert!(lab.report("vm2").unwrap().config.votes);
}

/// The mark of the last promotion is lost with the broker's folder. That promotion must not look as if it still ran.
pub fn explain_leads_back_from_an_emptied_master_that_was_once_promoted(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "emptied-heir");
    if lab.master_of(GROUP) != "vm1" {
        ok(&lab.vms[0], "group switchover broker-b --yes");
    }
    until_it_has_the_topic(lab, "vm2", GROUP);
    clients.tell("pause");
    let vm1 = lab.vm("vm1");
    vm1.ok(&["systemctl", "stop", "rocketmq-agent", "rocketmq-broker-b"]);
    vm1.ok(&["sh", "-c", "rm -r /var/lib/rocketmq/broker-b"]);
    vm1.reboot();
    lab.until_reason("vm1", GROUP, "master-empty");
    until(std::time::Duration::from_secs(30), "no promotion is listed", || !runs(lab, "promote-broker-b"));
    follow_the_advice(&lab.vms[0], "group promote broker-b");
    all_is_well(lab, clients);
    assert_eq!(lab.master_of(GROUP), "vm2");
}

pub fn a_promoted_slave_stops_waiting_for_an_old_master_whose_host_is_replaced(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "heir");
    until_it_has_the_topic(lab, "vm1", GROUP);
    let is_promoted = || lab.instance("vm1", GROUP).is_ok_and(|it| it.role == Role::Master);
    interrupt(lab, "vm1", "group promote broker-b", is_promoted);
    lab.vm("vm2").power_off();
    lab.lose("vm2");
    lab.until_reason("vm1", GROUP, "waits-for-old-master");
    ok(&lab.vms[0], "host replace vm2 vm3 --address 10.77.0.3 --yes --accept-loss");
    clients.until_acknowledged_by(GROUP, 200);
    lab.vm("vm2").boot();
    bring_up_vm3(lab);
    clients.all_is_delivered(lab);
    // Its brokers never start again, so their stores stay as the power loss left them.
    lab.vm("vm2").shut_down();
    lab.vms.retain(|vm| vm.name != "vm2");
}

pub fn the_replacement_of_a_running_host_survives_the_loss_of_that_host(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "replaced");
    until_it_has_the_topic(lab, "vm1", GROUP);
    let is_promoted = || lab.instance("vm1", GROUP).is_ok_and(|it| it.role == Role::Master);
    interrupt(lab, "vm1", "host replace vm2 vm3 --address 10.77.0.3", is_promoted);
    lab.vm("vm2").power_off();
    clients.until_acknowledged_by("broker-a", 200);
    // The old master may still run, so the new one waits for it or for a person.
    until_shown(lab, "replace-vm2", "`rocketmq-agent start broker-b --accept-loss`");
    lab.vm("vm2").boot();
    until_done(lab, "replace-vm2");
    lab.lose("vm2");
    bring_up_vm3(lab);
    clients.all_is_delivered(lab);
}

/// `host add` is one commit. What takes time is the new host's `join`.
pub fn an_added_host_serves_although_its_join_is_killed_and_a_host_is_lost(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "added");
    lab.another("vm3");
    ok(&lab.vms[0], "host add vm3 --address 10.77.0.3 --yes");
    let invitation = ok(&lab.vms[0], "invite vm3");
    let join = invitation.lines().next().unwrap().split_once("rocketmq-agent ").unwrap().1;
    let mut command = lab.vms[2].begin_killable(join);
    until(LONG, "the token is used", || lab.vms[2].path(SECRET).exists());
    lab.vms[2].kill_the_command();
    command.wait().unwrap();
    lab.vm("vm2").power_off();
    ok(&lab.vms[2], join);
    clients.until_acknowledged_by("broker-a", 200);
    lab.vm("vm2").boot();
    lab.until_ready();
    clients.until_acknowledged_by("broker-c", 200);
    clients.all_is_delivered(lab);
}

/// The slave keeps its store for as long as its master is away.
pub fn a_resync_outlives_its_command_and_the_loss_of_the_masters_host(lab: &mut Lab) {
    const NAME: &str = "resync-vm1-broker-b";
    let clients = Workload::start(lab, "resynced");
    until_it_has_the_topic(lab, "vm1", GROUP);
    interrupt(lab, "vm1", "resync broker-b --wait", || runs(lab, NAME));
    lab.vm("vm2").power_off();
    until_shown(lab, NAME, "vm2 does not answer");
    assert_eq!(lab.instance("vm1", GROUP).unwrap().resynced_at, None);
    lab.vm("vm2").boot();
    until_done(lab, NAME);
    assert!(lab.instance("vm1", GROUP).unwrap().resynced_at.is_some());
    all_is_well(lab, clients);
}

/// A consumer that starts while the master is away asks the slave where to begin.
pub fn a_resynced_slave_starts_with_the_consumer_offsets_of_its_master(lab: &mut Lab) {
    let (clients, pid) = (Workload::start(lab, "offsets"), lab.pid("vm1", GROUP));
    let consumed = |folder: &str| {
        let file = lab.host("vm1").exec(&["cat", &format!("/var/lib/rocketmq/{GROUP}/{folder}/consumerOffset.json")]);
        let all = rocketmq_agent::rocketmq::remoting::offsets_of(&file.stdout).unwrap_or_default();
        all.iter()
            .filter(|(entry, _)| entry.starts_with(&format!("{TOPIC}@")))
            .flat_map(|(_, it)| it.values())
            .sum::<i64>()
    };
    until(LONG, "the slave's host has a copy of them", || consumed("master-tables") > 0);
    let known = consumed("master-tables");
    let starts = || lab.instance("vm1", GROUP).is_ok_and(|it| it.pid.is_some_and(|it| it != pid));
    interrupt(lab, "vm1", "resync broker-b --wait", starts);
    let at_start = consumed("store/config");
    until_done(lab, "resync-vm1-broker-b");
    all_is_well(lab, clients);
    assert!(at_start >= known, "{at_start} of {known}");
}

pub fn one_command_chooses_a_side_after_promotions_on_both_sides(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "overruled");
    until_it_has_the_topic(lab, "vm1", GROUP);
    until_it_has_the_topic(lab, "vm2", "broker-a");
    cut_off(&lab.vms, true);
    lab.promote("vm1", GROUP);
    lab.promote("vm2", "broker-a");
    cut_off(&lab.vms, false);
    println!("{}", follow_the_advice(lab.host("vm1"), "config overrule vm2"));
    lab.until_ready();
    assert_eq!(["broker-a", GROUP].map(|group| lab.master_of(group)), ["vm1"; 2]);
    clients.until_acknowledged_by("broker-a", 200);
    ["broker-a", GROUP].iter().for_each(|group| resend_what_was_given_up(lab, group));
    clients.all_is_delivered(lab);
    all_logs_agree(lab);
    ["pause -m both", "resume"].iter().for_each(|words| drop(ok(lab.host("vm2"), words)));
}
