//! Tests controllers that count elections again while they catch up, and the brokers that have believed them.

use super::epochs::{STORE, elect, leader, slave_waits_for_its_master};
use crate::{
    aged::past::{GROUP, create, is_acknowledged, send},
    commit_logs::{GROUPS, all_logs_agree},
    failover::{all_is_well, until_both_have_two_copies},
    lab::Lab,
    members::never,
    operations::ok,
    real::{LONG, until},
    workload::Workload,
};
use rocketmq_agent::rocketmq::remoting::{Broker, Controller, ControllerMetadata};
use rocketmq_agent_domain::vocabulary::Role;
use std::time::{Duration, Instant};

const HOSTS: [&str; 3] = ["vm1", "vm2", "vm3"];
/// A controller can receive a few entries before it applies the first one, and then counts right.
const MISSED: usize = 200;

fn systemctl(lab: &Lab, hosts: &[&str], verb: &str, unit: &str) {
    // The start of a controller ends only when it knows a leader.
    let wait = if verb == "start" { "--no-block" } else { "" };
    for host in hosts {
        lab.host(host).ok(&["sh", "-c", &format!("systemctl {verb} {wait} rocketmq-{unit}")]);
    }
}

/// Returns how many elections of each group the leader counts.
fn counts(lab: &Lab) -> Option<[u32; 2]> {
    let states = lab.wait(leader(lab)?.sync_states(&GROUPS)).ok()?;
    Some([states.get(GROUPS[0])?.master_epoch?, states.get(GROUPS[1])?.master_epoch?])
}

fn metadata(lab: &Lab, host: &str) -> ControllerMetadata {
    let controller = Controller::new(&lab.client, format!("{}:9879", lab.host(host).address), Duration::from_secs(3));
    lab.wait(controller.metadata()).unwrap_or_default()
}

/// Returns how often the agent has restarted the controller of a host for its count.
fn restarts(lab: &Lab, host: &str) -> usize {
    lab.host(host).journal("rocketmq-agent", 10_000).matches("it restarts: it may have counted").count()
}

fn members(lab: &Lab) -> [[Broker; 2]; 2] {
    GROUPS.map(|group| ["vm1", "vm2"].map(|host| lab.broker(host, group)))
}

/// Returns the last epoch that each member of a group lists.
fn listed(lab: &Lab, group: &[Broker; 2]) -> [Option<u32>; 2] {
    group.each_ref().map(|member| last_epoch(lab, member))
}

fn last_epoch(lab: &Lab, member: &Broker) -> Option<u32> {
    Some(lab.wait(member.epochs()).ok()?.0.last()?.epoch)
}

/// Adds entries without an effect to the controllers' log, as a busy hour would.
fn log_grows(lab: &Lab, entries: usize) {
    let logs = || leader(lab).is_some_and(|it| lab.wait(it.log_blank_entry("DefaultCluster", GROUPS[0])).is_ok());
    (0..entries).for_each(|_| until(LONG, "the controllers log an entry", logs));
}

/// Returns the host of the leading controller, and then the others.
fn by_rank(lab: &Lab) -> [&'static str; 3] {
    until(LONG, "a controller leads", || counts(lab).is_some());
    let mut hosts = HOSTS;
    hosts.sort_by_cached_key(|host| !metadata(lab, host).is_leader);
    hosts
}

/// Has the brokers learn epochs from a controller that has counted many times, and then has the controllers count right.
/// No agent watches, so none restarts that controller. `running` counts each group's members that run.
fn brokers_get_ahead(lab: &Lab, running: [usize; 2]) {
    let [first, late, third] = by_rank(lab);
    let (before, members) = (counts(lab).unwrap(), members(lab));
    systemctl(lab, &HOSTS, "stop", "agent");
    systemctl(lab, &[late], "stop", "controller");
    log_grows(lab, MISSED);
    systemctl(lab, &[late], "start", "controller");
    until(LONG, "it follows", || metadata(lab, late).leader.is_some());
    // Only a controller with the whole log is elected.
    systemctl(lab, &[third], "stop", "controller");
    log_grows(lab, 1);
    systemctl(lab, &[first], "stop", "controller");
    systemctl(lab, &[third], "start", "controller");
    let are_ahead =
        |at: usize| listed(lab, &members[at]).iter().filter(|it| **it > Some(before[at] + 10)).count() == running[at];
    until(LONG, "the brokers believe it", || are_ahead(0) && are_ahead(1));
    systemctl(lab, &[late, third], "stop", "controller");
    systemctl(lab, &[late, third], "start", "controller");
    until(LONG, "the controllers count right", || counts(lab).is_some() && are_ahead(0) && are_ahead(1));
    println!("  {:?} elections, and the brokers list {:?}", counts(lab), members.each_ref().map(|it| listed(lab, it)));
    assert!(counts(lab).unwrap().iter().zip(before).all(|(now, before)| *now < before + 5));
    systemctl(lab, &[first], "start", "controller");
    systemctl(lab, &HOSTS, "start", "agent");
}

/// Shows that elections work again, and that nothing was lost on the way.
fn elections_work(lab: &Lab, mut clients: Workload) {
    until_both_have_two_copies(lab);
    // A broker lists no epoch that follows one without messages.
    GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 100));
    elect(lab, GROUPS.map(|group| lab.in_role(group, Role::Slave)[0]));
    all_is_well(lab, clients);
    all_logs_agree(lab);
    let expected = || counts(lab).map(|all| all.map(|count| [Some(count); 2]));
    until(LONG, "all members list the last election", || Some(members(lab).map(|it| listed(lab, &it))) == expected());
}

pub fn a_controller_that_has_caught_up_counts_right_when_it_leads(lab: &mut Lab) {
    let (clients, [first, late, third]) = (Workload::start(lab, "recount"), by_rank(lab));
    let (before, brokers) = (counts(lab), || GROUPS.map(|group| ["vm1", "vm2"].map(|host| lab.pid(host, group))));
    let pids = brokers();
    let earlier = restarts(lab, late);
    ok(lab.host(late), "stop controller --now");
    log_grows(lab, MISSED);
    ok(lab.host(late), "start controller");
    until(Duration::from_secs(60), "it restarts", || restarts(lab, late) > earlier);
    lab.until_ready();
    ok(lab.host(third), "stop controller --now");
    log_grows(lab, 1);
    ok(lab.host(first), "stop controller --now");
    ok(lab.host(third), "start controller");
    assert_eq!(by_rank(lab)[0], late);
    assert_eq!(counts(lab), before);
    ok(lab.host(first), "start controller");
    all_is_well(lab, clients);
    assert_eq!(brokers(), pids);
}

/// Its leader believes that it has the whole log, and nothing happens that would add an entry.
pub fn a_controller_with_an_older_or_empty_store_catches_up_in_a_quiet_cluster(lab: &mut Lab) {
    let vm = lab.host(by_rank(lab)[1]);
    let is_ready = || lab.instance(vm.name, "controller").is_ok_and(|it| it.is_ready());
    vm.ok(&["cp", "-a", STORE, "/var/tmp/restored"]);
    log_grows(lab, 2);
    for script in [format!("rm -r {STORE}/* && cp -a /var/tmp/restored/. {STORE}"), format!("rm -r {STORE}/*")] {
        let earlier = restarts(lab, vm.name);
        systemctl(lab, &[vm.name], "stop", "agent");
        systemctl(lab, &[vm.name], "stop", "controller");
        vm.ok(&["sh", "-c", &script]);
        systemctl(lab, &[vm.name], "start", "controller");
        systemctl(lab, &[vm.name], "start", "agent");
        until(Duration::from_secs(90), "it restarts, and is ready", || restarts(lab, vm.name) > earlier && is_ready());
        assert_eq!(vm.read("var/lib/rocketmq/controller/tmp/failed-applies"), "");
    }
    until_both_have_two_copies(lab);
}

/// One group loses its master, and the other one its slave.
pub fn groups_that_are_far_ahead_outlive_a_host(lab: &mut Lab) {
    elect(lab, ["vm1", "vm2"]);
    let mut clients = Workload::start(lab, "ahead");
    brokers_get_ahead(lab, [2, 2]);
    until_both_have_two_copies(lab);
    let began = Instant::now();
    lab.vm("vm1").vanish();
    for group in GROUPS {
        clients.until_acknowledged_by(group, 100);
        println!("  clients send to {group} after {:.0?}", began.elapsed());
    }
    lab.vm("vm1").boot();
    elections_work(lab, clients);
}

/// Tells only the master of a high epoch, which its slave then copies with the log. Returns that epoch.
fn slave_copies_high_epoch(lab: &Lab, group: &str, members: &[Broker; 2], lead: u32) -> u32 {
    let state = lab.wait(leader(lab).unwrap().sync_state(group)).unwrap();
    let high = state.master_epoch.unwrap() + lead;
    let append = || until(LONG, "the master takes a send", || is_acknowledged(lab, &members[0], "Warm", "up".into()));
    append();
    lab.wait(members[0].announce_epoch(high, state.master().unwrap())).unwrap();
    append();
    until(LONG, "both members list the epoch", || listed(lab, members) == [Some(high); 2]);
    high
}

/// No agent sees the elections. Each tells the first group's slave alone. The second group's slave copies its epoch after both
/// have stopped.
pub fn a_slave_that_has_copied_a_high_epoch_hides_no_message_after_its_election(lab: &mut Lab) {
    elect(lab, ["vm1", "vm1"]);
    create(lab, GROUP, "Copied");
    let (all, mut sent) = (members(lab), send(lab, GROUP, "Copied", "old", 20));
    let heir = &all[0][1];
    until(LONG, "the slave has the topic", || lab.wait(heir.topics()).unwrap().contains_key("Copied"));
    for (running, stopped, lead) in [("vm2", "vm1", 600), ("vm1", "vm2", 700)] {
        systemctl(lab, &[stopped], "stop", "agent");
        systemctl(lab, &[running], "start", "agent");
        let line = format!("uncounted epoch {}", slave_copies_high_epoch(lab, GROUP, &all[0], lead));
        until(LONG / 4, "the agent has told the slave", || {
            lab.host(running).journal("rocketmq-agent", 1000).contains(&line)
        });
    }
    systemctl(lab, &["vm1"], "stop", "agent");
    slave_copies_high_epoch(lab, GROUPS[1], &all[1], 600);
    lab.vm("vm1").vanish();
    until(LONG, "the other slave obeys its election", || lab.wait(all[1][1].epochs()).unwrap().1);
    let mut bodies = (0..).map(|number| format!("new-{number}"));
    never(Duration::from_secs(20), "an acknowledged message is not in its queue", || {
        sent.extend(bodies.next().filter(|body| is_acknowledged(lab, heir, "Copied", body.clone())));
        lab.wait(heir.max_offset("Copied", 0)).unwrap() + 1 < sent.len() as i64
    });
    systemctl(lab, &["vm2"], "start", "agent");
    until(LONG / 2, "both lead in a counted epoch", || {
        counts(lab).is_some_and(|counts| all.each_ref().map(|[_, heir]| last_epoch(lab, heir)) == counts.map(Some))
    });
    lab.vm("vm1").boot();
    until_both_have_two_copies(lab);
    sent.extend(send(lab, GROUP, "Copied", "late", 5));
    lab.receive_all("Copied", "CopiedReader", &sent);
}

/// The slave of the second group is stopped, so no switchover can mend that one.
pub fn groups_that_are_far_ahead_name_the_command_that_mends_them(lab: &mut Lab) {
    let (clients, [whole, short]) = (Workload::start(lab, "mended"), GROUPS);
    let follows_advice = |group, command: String, flag| {
        let master = lab.master_of(group);
        let causes = || lab.instance(master, group).map(|it| [it.reasons, it.warnings].concat()).unwrap_or_default();
        until(LONG, "it warns", || causes().iter().any(|it| it.id == "epoch-ahead" && it.fix.contains(&command)));
        let began = Instant::now();
        print!("{}", ok(lab.host(master), &format!("{command} {flag}")));
        println!("  `{command}` took {:.0?}", began.elapsed());
    };
    let (master, slave) = (lab.master_of(short), lab.host(lab.in_role(short, Role::Slave)[0]));
    ok(slave, &format!("stop {short} --now"));
    until(LONG, "it is alone", || lab.instance(master, short).is_ok_and(|it| it.access.copies == Some(1)));
    brokers_get_ahead(lab, [2, 1]);
    slave_waits_for_its_master(lab, slave.name, short);
    follows_advice(short, format!("restart {short}"), "--now");
    let is_counted = || counts(lab).is_some_and(|all| listed(lab, &members(lab)[1]).contains(&Some(all[1])));
    until(Duration::from_secs(90), "one restart replaces its epochs", is_counted);
    until_both_have_two_copies(lab);
    let master = lab.master_of(whole);
    follows_advice(whole, format!("group switchover {whole}"), "--yes");
    assert_ne!(lab.master_of(whole), master);
    elections_work(lab, clients);
}
