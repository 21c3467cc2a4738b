//! Tests that members agree queue by queue, and that no change of master loses what a consumer could read.

use super::past::{
    GROUP, create, delete, delivers, expire, grow, master, queue, send, slave_host, until_members_agree,
};
use crate::{
    lab::{Lab, package},
    operations::ok,
    real::{LONG, Sender, poll, until},
    truth::application::Application,
    vm,
};
use rocketmq_agent::rocketmq::remoting::Broker;
use rocketmq_agent_domain::{admission::rewind::Reset, health::turn::Phase};
use std::fs;

pub(super) fn switch_over(lab: &Lab) {
    let heir = slave_host(lab);
    let rewinds = || lab.host(heir).journal("rocketmq-agent", 10_000).matches("back to the fork").count();
    let before = rewinds();
    println!("{}", ok(&lab.vms[0], &format!("group switchover {GROUP} --yes")));
    lab.until_ready();
    assert_eq!(lab.master_of(GROUP), heir);
    if lab.instance(heir, "controller").is_ok() {
        until(LONG / 4, "the elected master has moved its consumers", || rewinds() > before);
    }
}

pub fn upgrade(lab: &Lab) {
    for vm in &lab.vms {
        vm.copy_in(&package(), "root/rocketmq-agent.deb");
        vm.ok(&["dpkg", "-i", "/root/rocketmq-agent.deb"]);
    }
    lab.until_ready();
}

/// Fills a topic, deletes it, and makes it again with so many messages. Returns those.
fn make_again(lab: &Lab, topic: &str, count: usize) -> Vec<String> {
    create(lab, GROUP, topic);
    send(lab, GROUP, topic, "old", 100);
    delete(lab, topic);
    create(lab, GROUP, topic);
    send(lab, GROUP, topic, "new", count)
}

pub fn a_switchover_keeps_the_messages_of_a_topic_that_was_made_again(lab: &mut Lab) {
    let new = make_again(lab, "Again", 30);
    switch_over(lab);
    delivers(lab, "Again", "AgainReader", &new);
}

fn turn(lab: &Lab, host: &str) -> Option<Phase> {
    Some(lab.instance(host, GROUP).ok()?.rollout?.phase)
}

/// Makes a topic again, whose group has read 10 messages. Returns the 140 that follow.
fn leave_backlog(lab: &Lab, slave: &Broker, topic: &str) -> Vec<String> {
    let group = format!("{topic}Reader");
    lab.receive_all(topic, &group, &make_again(lab, topic, 10));
    let unread = send(lab, GROUP, topic, "unread", 140);
    until(LONG, "the slave has the group's offset", || offset(lab, slave, topic) == Some(10));
    unread
}

fn offset(lab: &Lab, member: &Broker, topic: &str) -> Option<i64> {
    lab.wait(member.consumer_offsets()).unwrap().get(&format!("{topic}@{topic}Reader")).map(|it| it[&0])
}

fn until_it_has(reader: &Application, bodies: &[String]) {
    poll(LONG, "the consumer has every message", || {
        let got = reader.lines("body ");
        let missing = bodies.iter().filter(|it| !got.contains(it)).count();
        if missing == 0 { Ok(()) } else { Err(format!("{missing} are missing")) }
    });
}

/// The slave's agent has not seen the difference, because the port for comparisons was closed.
pub fn a_consumer_that_read_the_slaves_old_queue_skips_nothing_on_the_master(lab: &mut Lab) {
    let slave = &lab.broker("vm2", GROUP);
    lab.host("vm1").drops_what_comes_to(Some(9878));
    let unread = leave_backlog(lab, slave, "Anew");
    ok(&lab.vms[0], &format!("stop {GROUP} --now"));
    let reader = Application::start(lab, "AnewReader:Anew:*:reader");
    until(LONG, "the group has read the slave's queue", || offset(lab, slave, "Anew") == Some(150));
    assert!(!reader.lines("body old-").is_empty());
    lab.host("vm1").drops_what_comes_to(None);
    ok(&lab.vms[0], &format!("start {GROUP}"));
    until_it_has(&reader, &unread);
    until_members_agree(lab, "Anew");
    lab.until_ready();
}

/// The pause keeps the slave from its repair. A switchover has the same steps, with less time between them.
pub fn a_consumer_skips_nothing_between_the_stops_of_a_master_and_its_differing_heir(lab: &mut Lab) {
    let slave = &lab.broker("vm2", GROUP);
    ok(&lab.vms[0], "pause --message test");
    let unread = leave_backlog(lab, slave, "Between");
    println!("{}", lab.until_reason("vm2", GROUP, "queues-differ"));
    lab.host("vm2").ok(&["systemctl", "restart", "rocketmq-agent"]);
    ok(&lab.vms[0], &format!("stop {GROUP} --now"));
    let reader = Application::start(lab, "BetweenReader:Between:*:reader");
    // The client has the broker's jars, and with them its logback file.
    let log = || fs::read_to_string(lab.dir.join("logs/rocketmqlogs/broker_default.log")).unwrap_or_default();
    until(LONG, "the consumer has asked the slave", || {
        !reader.lines("body ").is_empty() || log().contains("pulling message is forbidden")
    });
    println!("{}", ok(&lab.vms[0], &format!("group promote {GROUP} --yes")));
    until_it_has(&reader, &unread);
    assert_eq!(reader.lines("body old-"), [""; 0]);
    ok(&lab.vms[0], "resume");
    ok(&lab.vms[0], &format!("start {GROUP}"));
    until_members_agree(lab, "Between");
    lab.until_ready();
}

pub fn a_quiet_queue_keeps_its_end_in_a_resync_and_two_switchovers(lab: &mut Lab) {
    create(lab, GROUP, "Idle");
    lab.receive_all("Idle", "IdleReader", &send(lab, GROUP, "Idle", "old", 100));
    grow(lab, GROUP, 30);
    ["vm1", "vm2"].into_iter().for_each(|host| expire(lab, host));
    ok(lab.host(slave_host(lab)), &format!("resync {GROUP} --yes"));
    lab.until_ready();
    switch_over(lab);
    let new = send(lab, GROUP, "Idle", "new", 20);
    switch_over(lab);
    delivers(lab, "Idle", "IdleReader", &new);
}

/// An election pins the offset of a group that does not run, as this reset does.
pub fn a_former_master_forgets_a_reset_that_no_consumer_has_fetched(lab: &mut Lab) {
    create(lab, GROUP, "Pinned");
    lab.receive_all("Pinned", "PinnedReader", &send(lab, GROUP, "Pinned", "old", 10));
    let (former, topic, group) = (master(lab, GROUP), "Pinned".into(), "PinnedReader".into());
    lab.wait(former.reset_queue(&Reset { topic, group, queue: 0, offset: 10, was_beyond: false })).unwrap();
    switch_over(lab);
    lab.receive_all("Pinned", "PinnedReader", &send(lab, GROUP, "Pinned", "new", 20));
    until(LONG / 4, "the former master has the group's offset", || {
        lab.wait(former.consumer_offsets()).is_ok_and(|all| all["Pinned@PinnedReader"][&0] == 30)
    });
    assert_eq!(lab.wait(former.pull("PinnedReader", "Pinned", 0, 30, 1)).unwrap().next_offset, 30);
}

pub fn no_switchover_leaves_unread_messages_behind(lab: &mut Lab) {
    create(lab, GROUP, "Late");
    lab.receive_all("Late", "LateReader", &send(lab, GROUP, "Late", "read", 10));
    let unread = send(lab, GROUP, "Late", "unread", 70);
    grow(lab, GROUP, 30);
    expire(lab, slave_host(lab));
    let switchover = |how| lab.vms[0].exec(&["rocketmq-agent", "group", "switchover", GROUP, how]);
    let refusal = switchover("--yes");
    println!("{}", vm::text(&refusal));
    assert!(refusal.status.code() == Some(1) && vm::text(&refusal).contains("Late@LateReader: 70"));
    lab.receive_all("Late", "LateReader", &unread);
    let preview = switchover("--dry-run");
    assert_eq!(preview.status.code(), Some(3), "{}", vm::text(&preview));
}

pub fn a_host_cannot_be_spared_while_an_election_would_skip_messages(lab: &mut Lab) {
    create(lab, GROUP, "Behind");
    lab.receive_all("Behind", "BehindReader", &send(lab, GROUP, "Behind", "read", 10));
    let (unread, host) = (send(lab, GROUP, "Behind", "unread", 50), lab.host(lab.master_of(GROUP)));
    grow(lab, GROUP, 30);
    expire(lab, slave_host(lab));
    until(LONG / 2, "the patch tool learns what would be skipped", || {
        let answer = host.exec(&["rocketmq-agent", "host", "can-reboot"]);
        answer.status.code() == Some(3) && vm::text(&answer).contains("Behind@BehindReader: 50")
    });
    lab.receive_all("Behind", "BehindReader", &unread);
    until(LONG, "the warning ends", || {
        lab.instance(host.name, GROUP).unwrap().warnings.iter().all(|it| it.id != "heir-unfit")
    });
}

/// A reset during the drain makes messages unread that only the master has.
pub fn a_master_whose_heir_becomes_unfit_serves_again_after_one_drain(lab: &mut Lab) {
    create(lab, GROUP, "Reset");
    lab.receive_all("Reset", "ResetReader", &send(lab, GROUP, "Reset", "read", 40));
    grow(lab, GROUP, 30);
    let (host, heir) = (lab.master_of(GROUP), slave_host(lab));
    expire(lab, heir);
    let seek = |offset| lab.wait(lab.broker(host, GROUP).set_offset("ResetReader", "Reset", 0, offset)).unwrap();
    let mut switchover = lab.vms[0].begin(&["rocketmq-agent", "group", "switchover", GROUP, "--yes"]);
    until(LONG, "the master drains", || turn(lab, host) == Some(Phase::Draining));
    seek(0);
    until(LONG, "the drain ends", || turn(lab, host) != Some(Phase::Draining));
    until(LONG, "the switchover ends", || {
        assert_ne!(turn(lab, host), Some(Phase::Draining), "the master is drained again");
        switchover.try_wait().unwrap().is_some()
    });
    assert_eq!((switchover.wait().unwrap().code(), lab.master_of(GROUP)), (Some(1), host));
    assert!(lab.instance(host, GROUP).unwrap().fences.is_empty());
    until(LONG, "its order is gone", || turn(lab, host).is_none());
    let restart = vm::text(&lab.host(host).exec(&["timeout", "120", "rocketmq-agent", "restart", GROUP]));
    assert!(restart.contains("Reset@ResetReader: 40"), "{restart}");
    seek(40);
    switch_over(lab);
}

/// After the switchover of 42e761c6, the master is the member with the wrong queue.
pub fn messages_that_an_earlier_switchover_hid_arrive_after_the_upgrade(lab: &mut Lab) {
    let new = make_again(lab, "Hidden", 30);
    switch_over(lab);
    let readable = queue(lab, lab.master_of(GROUP), "Hidden").unwrap();
    assert_eq!(readable.iter().filter(|(_, body)| new.contains(body)).count(), 1);
    let later = send(lab, GROUP, "Hidden", "later", 5);
    upgrade(lab);
    println!("{}", lab.until_reason(slave_host(lab), GROUP, "queues-differ"));
    lab.receive_all("Hidden", "HiddenReader", &[new, later].concat());
    until_members_agree(lab, "Hidden");
    lab.until_ready();
}

pub fn a_deleted_topic_leaves_the_slave_without_a_restart(lab: &mut Lab) {
    let (pids, slave) = (lab.pids(), lab.broker(slave_host(lab), GROUP));
    let end = || lab.wait(slave.max_offset("Gone", 0)).unwrap();
    make_again(lab, "Gone", 0);
    until(LONG, "the slave has dropped the queue", || end() == 0);
    send(lab, GROUP, "Gone", "new", 30);
    until(LONG, "the slave counts as its master does", || end() == 30);
    assert_eq!((lab.wait(master(lab, GROUP).max_offset("Gone", 0)).unwrap(), lab.pids()), (30, pids));
}

/// Both queues have the same end then.
pub fn a_topic_that_outgrew_its_old_end_heals_under_load(lab: &mut Lab) {
    lab.create_topic("Beside");
    lab.warm_up("Beside");
    let sender = Sender::start_with_defaults(lab, "Beside", "beside", 30);
    let new = make_again(lab, "Outgrown", 150);
    until_members_agree(lab, "Outgrown");
    lab.until_ready();
    delivers(lab, "Outgrown", "OutgrownReader", &new);
    lab.receive_all("Beside", "BesideReader", &sender.stop_all_acknowledged());
}
