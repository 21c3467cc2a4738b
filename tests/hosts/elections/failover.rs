//! Tests two hosts and a witness that `init --witness` has set up: how soon they fail over, and their operations.

use crate::{
    bring_up,
    commit_logs::{GROUPS, Log, all_logs_agree},
    epochs, failover,
    joining::has_little_memory,
    lab::Lab,
    one_file::FILE,
    operations::ok,
    real::{
        DATA_KEY, LONG, poll,
        runner::{Suite, claims},
        until, zip,
    },
    recounts, scrub,
    vm::Vm,
    workload::{TOPIC, Workload},
};
use rocketmq_agent::rocketmq::remoting::{Broker, OutgoingMessage, SendStatus};
use rocketmq_agent_domain::{placement::place, runtime::quorum, topology, vocabulary::Role};
use std::{
    collections::BTreeSet,
    fs::{self, File},
    os::unix::fs::FileExt,
    time::{Duration, Instant},
};

/// The time limit of a send that looks whether a group serves.
const HASTE: Duration = Duration::from_millis(500);

pub fn suites() -> Vec<Suite<Lab>> {
    let lab = || Lab::with_defaults("5.5.0", "controller", &["vm1", "vm2", "vm3"]);
    vec![
        Suite {
            name: "failovers",
            lab,
            claims: claims![Lab:
                failover::init_sets_up_two_hosts_and_a_witness,
                epochs::an_election_in_a_quiet_group_moves_consumers_back,
                failover::a_killed_master_is_compared_before_it_follows,
                failover::a_master_that_systemctl_restarts_is_compared_before_it_follows,
                epochs::members_that_ignore_the_controllers_serve_again_without_a_person,
                epochs::a_master_whose_epoch_the_controllers_lack_says_what_to_type,
                failover::masters_go_on_without_the_host_of_their_slaves,
                failover::ten_losses_of_a_host_need_no_person_and_lose_nothing,
                scrub::a_slave_sends_the_operator_to_the_damaged_member_that_it_waits_for,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "recounts",
            lab,
            claims: claims![Lab:
                failover::init_sets_up_two_hosts_and_a_witness,
                recounts::a_controller_with_an_older_or_empty_store_catches_up_in_a_quiet_cluster,
                recounts::a_slave_that_has_copied_a_high_epoch_hides_no_message_after_its_election,
                recounts::groups_that_are_far_ahead_outlive_a_host,
                recounts::a_controller_that_has_caught_up_counts_right_when_it_leads,
                recounts::groups_that_are_far_ahead_name_the_command_that_mends_them,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
        Suite {
            name: "citizen",
            lab,
            claims: claims![Lab:
                failover::init_sets_up_two_hosts_and_a_witness,
                failover::an_import_places_what_runs,
                failover::a_member_that_rejoins_repairs_a_damaged_master,
                failover::the_members_follow_again_after_a_blackout,
                failover::a_member_on_another_branch_can_be_promoted,
                failover::a_member_is_resynced_and_a_host_is_drained,
                failover::a_host_comes_and_goes_with_its_group,
                failover::the_witness_and_then_a_lost_host_are_replaced,
                bring_up::stopping_the_hosts_leaves_no_abort_file,
            ],
        },
    ]
}

fn join(from: &Vm, new: &Vm) {
    has_little_memory(new);
    let invitation = ok(from, &format!("invite {}", new.name));
    ok(new, invitation.lines().next().unwrap().split_once("rocketmq-agent ").unwrap().1);
}

/// Before the others join, the file gets the options and keys that make tests cheap.
pub fn init_sets_up_two_hosts_and_a_witness(lab: &mut Lab) {
    lab.install_package_everywhere();
    let (vm1, cheap) = (&lab.vms[0], fs::read_to_string(lab.cluster_file()).unwrap().parse::<toml::Table>().unwrap());
    has_little_memory(vm1);
    vm1.copy_in(&zip(lab.version), "opt/rocketmq.zip");
    let hosts = "--host vm1=10.77.0.1 --host vm2=10.77.0.2 --witness vm3=10.77.0.3";
    let said = ok(vm1, &format!("init {hosts} --release /opt/rocketmq.zip --version {}", lab.version));
    assert!(said.contains("a lost master is replaced by itself"), "{said}");
    let mut file: toml::Table = vm1.read(FILE).parse().unwrap();
    for (section, like) in [("namesrv", "namesrv"), ("controller", "namesrv"), ("broker", "broker")] {
        file[section].as_table_mut().unwrap().extend(cheap[like].as_table().unwrap().clone());
    }
    assert!(file.to_string().contains(DATA_KEY));
    vm1.write(FILE, &file.to_string());
    lab.vms[1..].iter().for_each(|vm| join(vm1, vm));
    lab.lacks_namesrv("vm3");
    lab.until_ready();
}

fn takes_sends(lab: &Lab, member: &Broker) -> bool {
    let sent = lab.wait(member.send(OutgoingMessage::new(TOPIC, 0, "after-the-loss")));
    sent.is_ok_and(|sent| sent.status == SendStatus::SendOk)
}

pub fn until_both_have_two_copies(lab: &Lab) {
    lab.until_ready();
    let copies = |group| lab.instance(lab.master_of(group), group).ok().and_then(|it| it.access.copies);
    until(LONG, "all members are in sync", || GROUPS.map(copies) == [Some(2); 2]);
}

/// Prints how soon both groups acknowledge a direct send, and how soon a default client has a send acknowledged.
pub fn ten_losses_of_a_host_need_no_person_and_lose_nothing(lab: &mut Lab) {
    let (mut clients, mut times) = (Workload::start(lab, "failover"), [Vec::new(), Vec::new()]);
    for _ in 0..10 {
        let lost = lab.master_of(GROUPS[0]);
        let other = if lost == "vm1" { "vm2" } else { "vm1" };
        let addresses = GROUPS.map(|group| lab.instance(other, group).unwrap().address.to_string());
        let members = addresses.map(|address| Broker::new(&lab.client, address, HASTE));
        let began = Instant::now();
        lab.vm(lost).vanish();
        let before = clients.acknowledged_by(GROUPS[0]);
        until(LONG, "both groups take sends", || members.iter().all(|member| takes_sends(lab, member)));
        times[0].push(began.elapsed().as_secs_f64());
        // Some answers were on their way.
        until(LONG, "the client finds the new master", || clients.acknowledged_by(GROUPS[0]) > before + 10);
        times[1].push(began.elapsed().as_secs_f64());
        println!("  {lost}: {:.1?} s", times.each_ref().map(|all| all[all.len() - 1]));
        lab.vm(lost).boot();
        until_both_have_two_copies(lab);
    }
    for (what, mut all) in ["the groups take sends", "a default client sends"].into_iter().zip(times) {
        all.sort_by(f64::total_cmp);
        println!("  {what} after {:.1} s in the median, {:.1} s to {:.1} s", (all[4] + all[5]) / 2.0, all[0], all[9]);
    }
    clients.all_is_delivered(lab);
    all_logs_agree(lab);
}

pub fn all_is_well(lab: &Lab, mut clients: Workload) {
    until_both_have_two_copies(lab);
    GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 100));
    clients.all_is_delivered(lab);
}

/// `verb` is how `systemctl` ends the master of the first group.
fn master_gets_a_new_permit(lab: &Lab, clients: Workload, verb: [&str; 2], limit: Duration) {
    let group = GROUPS[0];
    let vm = lab.host(lab.master_of(group));
    let permits = || vm.journal(&format!("rocketmq-admission@{group}"), 500).matches("may start").count();
    let before = permits();
    assert!(vm.exec(&["systemctl", verb[0], verb[1], &format!("rocketmq-{group}")]).status.success());
    until(limit, "it has a new permit", || permits() > before);
    all_is_well(lab, clients);
}

pub fn a_killed_master_is_compared_before_it_follows(lab: &mut Lab) {
    master_gets_a_new_permit(lab, Workload::start(lab, "killed"), ["kill", "--signal=KILL"], LONG);
}

/// systemd starts the admission while the JVM still stops. The limit ends before the unit would give up and try again.
pub fn a_master_that_systemctl_restarts_is_compared_before_it_follows(lab: &mut Lab) {
    let clients = Workload::start(lab, "restarted");
    master_gets_a_new_permit(lab, clients, ["restart", "--no-block"], Duration::from_secs(110));
}

/// Prints how soon a master that waited for all members acknowledges alone.
pub fn masters_go_on_without_the_host_of_their_slaves(lab: &mut Lab) {
    let (clients, group) = (Workload::start(lab, "alone"), GROUPS[0]);
    for _ in 0..3 {
        let (host, lost) = (lab.master_of(group), lab.in_role(group, Role::Slave)[0]);
        let is_fixed = || lab.wait(lab.broker(host, group).config()).is_ok_and(|it| quorum::is_fixed(&it));
        until(LONG, "it waits for all members", is_fixed);
        let master = Broker::new(&lab.client, lab.instance(host, group).unwrap().address.to_string(), HASTE);
        let began = Instant::now();
        lab.vm(lost).vanish();
        until(LONG, "it takes sends", || takes_sends(lab, &master));
        println!("  {lost}: {:.1?}", began.elapsed());
        lab.vm(lost).boot();
        until_both_have_two_copies(lab);
    }
    all_is_well(lab, clients);
}

pub fn an_import_places_what_runs(lab: &mut Lab) {
    let (vm1, hosts) = (&lab.vms[0], "--host vm1=10.77.0.1 --host vm2=10.77.0.2 --host vm3=10.77.0.3");
    let notes = ok(vm1, &format!("import 10.77.0.1 {hosts} >/root/imported.toml"));
    print!("{notes}");
    assert!(notes.contains("vm3:/var/lib/rocketmq/controller/store/dledger-n2") && notes.lines().count() == 2);
    let seats = |path| {
        let placement = place(&topology::read(&vm1.read(path)).unwrap(), None).unwrap();
        let brokers: BTreeSet<_> = placement.brokers.into_iter().map(|it| (it.group, it.host, it.port)).collect();
        (brokers, placement.controllers, placement.namesrvs)
    };
    assert_eq!(seats("root/imported.toml"), seats(FILE));
}

/// The damage looks like a fork, behind which the member would cut its good copy off.
pub fn a_member_that_rejoins_repairs_a_damaged_master(lab: &mut Lab) {
    const FIRST_BODY: u64 = 88;
    let (clients, group) = (Workload::start(lab, "damaged"), GROUPS[0]);
    let hosts = [lab.master_of(group), lab.in_role(group, Role::Slave)[0]];
    let file = |host| File::options().read(true).write(true).open(&Log::new(lab, host, group).files()[0].1).unwrap();
    let read = |host| {
        let mut byte = [0];
        file(host).read_exact_at(&mut byte, FIRST_BODY).unwrap();
        byte[0]
    };
    let (good, pid) = (read(hosts[1]), lab.instance(hosts[1], group).unwrap().pid);
    file(hosts[0]).write_all_at(&[!good], FIRST_BODY).unwrap();
    lab.host(hosts[1]).ok(&["systemctl", "kill", "--signal=KILL", &format!("rocketmq-{group}")]);
    until(LONG, "it runs again", || lab.instance(hosts[1], group).is_ok_and(|it| it.is_ready() && it.pid != pid));
    assert_eq!(hosts.map(read), [good; 2]);
    all_is_well(lab, clients);
}

/// No controller sees the masters end.
pub fn the_members_follow_again_after_a_blackout(lab: &mut Lab) {
    let clients = Workload::start(lab, "blackout");
    let epochs = |lab: &Lab| GROUPS.map(|it| lab.wait(lab.broker(lab.master_of(it), it).epochs()).unwrap().0);
    let before = epochs(lab);
    lab.vms.iter_mut().rev().for_each(Vm::vanish);
    lab.vms.iter_mut().for_each(Vm::boot);
    all_is_well(lab, clients);
    for (now, before) in epochs(lab).iter().zip(before) {
        assert!(now.last() != before.last() && before.iter().all(|it| now.contains(it)), "{before:?} became {now:?}");
    }
}

/// Each member has messages that the other lacks, and the only one in sync is stopped.
pub fn a_member_on_another_branch_can_be_promoted(lab: &mut Lab) {
    let (mut clients, group) = (Workload::start(lab, "forked"), GROUPS[0]);
    let (old, new) = (lab.master_of(group), lab.in_role(group, Role::Slave)[0]);
    let address = lab.instance(old, group).unwrap().address;
    lab.host(old).sends_nothing_to(lab.host(new), true);
    assert!(!takes_sends(lab, &Broker::new(&lab.client, address.to_string(), 2 * HASTE)));
    lab.vm(old).vanish();
    lab.host(old).sends_nothing_to(lab.host(new), false);
    clients.until_acknowledged_by(group, 100);
    ok(lab.host(new), &format!("stop {group} --now"));
    until(LONG, "it has stopped", || lab.instance(new, group).is_ok_and(|it| it.pid.is_none()));
    lab.vm(old).boot();
    lab.until_reason(old, group, "waits-for-election");
    print!("{}", ok(lab.host(old), &format!("group promote {group} --to {old} --yes")));
    ok(lab.host(new), &format!("start {group}"));
    all_is_well(lab, clients);
    assert_eq!(lab.master_of(group), old);
    let warnings = lab.instance(new, group).unwrap().warnings;
    assert!(!warnings.iter().any(|it| it.what.contains("%RETRY%")), "retries were not sent again: {warnings:?}");
    all_logs_agree(lab);
}

pub fn a_member_is_resynced_and_a_host_is_drained(lab: &mut Lab) {
    let (clients, group) = (Workload::start(lab, "resynced"), GROUPS[0]);
    let (master, slave) = (lab.master_of(group), lab.in_role(group, Role::Slave)[0]);
    assert!(!lab.host(master).exec(&["rocketmq-agent", "resync", group, "--yes"]).status.success());
    print!("{}", ok(lab.host(slave), &format!("resync {group} --yes --wait")));
    assert!(lab.instance(slave, group).unwrap().resynced_at.is_some());
    until_both_have_two_copies(lab);
    print!("{}", ok(lab.host(slave), &format!("host drain {master} --yes")));
    assert_eq!(GROUPS.map(|group| lab.master_of(group)), [slave; 2]);
    lab.vm(master).reboot();
    // The drain ends by itself.
    all_is_well(lab, clients);
    all_logs_agree(lab);
}

pub fn a_host_comes_and_goes_with_its_group(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "grown");
    lab.another("vm4");
    print!("{}", ok(&lab.vms[0], "host add vm4 --address 10.77.0.4 --yes"));
    join(&lab.vms[0], &lab.vms[3]);
    lab.until_ready();
    if lab.in_role("broker-c", Role::Master).is_empty() {
        print!("{}", ok(&lab.vms[0], "group add --yes"));
    }
    clients.until_acknowledged_by("broker-c", 100);
    clients.all_is_delivered(lab);
    drop(clients);
    print!("{}", ok(&lab.vms[0], "group remove broker-c --leave-unread --yes"));
    print!("{}", ok(&lab.vms[0], "host remove vm4 --yes"));
    lab.lose("vm4");
    lab.vm("vm4").shut_down();
    lab.until_ready();
}

/// Replaces a host that has lost its power, as soon as the command accepts that.
fn replace(lab: &mut Lab, lost: &str, by: &'static str) {
    lab.vm(lost).vanish();
    lab.lose(lost);
    let command =
        format!("rocketmq-agent host replace {lost} {by} --address {} --yes --accept-loss", lab.another(by).address);
    let said = poll(LONG, &format!("{lost} is replaced"), || {
        let said = lab.vms[0].exec(&["sh", "-c", &command]);
        if said.status.success() { Ok(crate::vm::text(&said)) } else { Err(crate::vm::text(&said)) }
    });
    print!("{said}");
    join(&lab.vms[0], lab.host(by));
    poll(5 * LONG, "the others have restarted for the new controller", || {
        let report = lab.cluster("vm1")?;
        let late = report.instances().find(|(_, it)| !it.is_ready() || it.restart_pending);
        late.map_or(Ok(()), |(host, it)| Err(format!("{} on {host}: {:?} {:?}", it.instance, it.reasons, it.rollout)))
    });
}

/// The second loss needs the vote of the new witness.
pub fn the_witness_and_then_a_lost_host_are_replaced(lab: &mut Lab) {
    let clients = Workload::start(lab, "replaced");
    replace(lab, "vm3", "vm5");
    until_both_have_two_copies(lab);
    replace(lab, "vm2", "vm6");
    all_is_well(lab, clients);
    lab.vms.retain(Vm::is_on);
}
