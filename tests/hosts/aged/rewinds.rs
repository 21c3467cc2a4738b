//! Tests the rewinds that come late.

use super::past::{GROUP, create, is_acknowledged, send, slave_host};
use crate::{
    lab::Lab,
    members::{member, never},
    one_file::cut_off,
    operations::ok,
    real::{LONG, poll, until},
    vm::{self, DATA, Vm},
};
use rocketmq_agent::rocketmq::remoting::Broker;
use std::{process::Stdio, time::Duration};

/// Longer than the time that a rewind may replay unasked.
const SERVICE: Duration = Duration::from_secs(310);

pub fn an_agent_that_starts_late_replays_nothing_unasked(lab: &mut Lab) {
    create(lab, GROUP, "Read");
    lab.receive_all("Read", "Reader", &send(lab, GROUP, "Read", "before", 10));
    lab.host("vm1").ok(&["sh", "-c", "systemctl disable --now rocketmq-agent && sync"]);
    lab.vm("vm1").power_off();
    lab.vm("vm1").boot();
    let (broker, mut since) = (member(lab, "vm1", GROUP), Vec::new());
    until(LONG, "the master serves", || is_acknowledged(lab, &broker, "Warm", "up".to_owned()));
    never(SERVICE, "a send fails", || {
        since.push(format!("since-{}", since.len()));
        !is_acknowledged(lab, &broker, "Read", since.last().unwrap().clone())
    });
    lab.receive_all("Read", "Reader", &since);
    let offset = || lab.wait(broker.consumer_offsets()).unwrap()["Read@Reader"][&0];
    let read = offset();
    lab.host("vm1").ok(&["systemctl", "enable", "--now", "rocketmq-agent"]);
    never(Duration::from_secs(30), "the consumer is moved back", || offset() < read);
    println!("{}", lab.until_reason("vm1", GROUP, "rewind-held"));
    lab.until_ready();
    println!("{}", ok(lab.host("vm1"), &format!("rewind {GROUP} --yes")));
    until(LONG, "the consumer is back at the fork", || offset() <= 10);
    lab.receive_all("Read", "Reader", &since);
}

/// Lets `Reader` read ten messages of a new topic, and cuts the hosts off from each other. Returns the master on `old`.
fn split(lab: &Lab, topic: &str, [old, new]: [&str; 2]) -> Broker {
    create(lab, GROUP, topic);
    lab.receive_all(topic, "Reader", &send(lab, GROUP, topic, "shared", 10));
    until(LONG, "the slave has the offset", || offset_on(lab, &member(lab, new, GROUP), topic) == Some(10));
    let master = member(lab, old, GROUP);
    cut_off(&lab.vms, true);
    master
}

fn offset_on(lab: &Lab, broker: &Broker, topic: &str) -> Option<i64> {
    lab.wait(broker.consumer_offsets()).ok()?.get(&format!("{topic}@Reader"))?.get(&0).copied()
}

/// Lets a master acknowledge twenty messages. Returns their bodies.
fn branch(lab: &Lab, master: &Broker, topic: &str, prefix: &str) -> Vec<String> {
    until(LONG, "the master takes sends", || is_acknowledged(lab, master, "Warm", "up".to_owned()));
    let bodies = Vec::from_iter((0..20).map(|number| format!("{prefix}-{number}")));
    bodies.iter().for_each(|body| assert!(is_acknowledged(lab, master, topic, body.clone()), "{body}"));
    bodies
}

/// The consumer knows only the old master's NameServer. It reads that branch to offset 30, and goes on at the new master.
/// If it gets there before the order, the rewind is held. The group `Slow` always comes after the order.
pub fn a_consumer_that_comes_from_the_old_master_after_a_long_partition_skips_nothing(lab: &mut Lab) {
    let old = split(lab, "Split", ["vm1", "vm2"]);
    lab.promote("vm2", GROUP);
    let (new, bodies) = (member(lab, "vm2", GROUP), lab.dir.join("split.bodies"));
    std::fs::write(&bodies, [branch(lab, &old, "Split", "old"), branch(lab, &new, "Split", "new")].concat().join("\n"))
        .unwrap();
    lab.wait(new.pull("Slow", "Split", 0, 10, 1)).unwrap();
    lab.wait(new.set_offset("Slow", "Split", 0, 10)).unwrap();
    let receive =
        ["receive", "--topic", "Split", "--group", "Reader", "--timeout", "720", "--bodies", bodies.to_str().unwrap()];
    let mut client = lab.java_client_of(&receive, &format!("{}:9876", lab.host("vm1").address));
    let consumer = client.stdout(Stdio::piped()).spawn().unwrap();
    until(LONG, "the consumer has read the old branch", || offset_on(lab, &old, "Split") == Some(30));
    never(SERVICE, "the consumer has read on the new master", || offset_on(lab, &new, "Split") > Some(10));
    cut_off(&lab.vms, false);
    let order = lab.host("vm2").path(&format!("{DATA}/{GROUP}/notes/rewind.json"));
    until(LONG, "the order is applied", || {
        std::fs::read(&order)
            .is_ok_and(|it| serde_json::from_slice::<serde_json::Value>(&it).unwrap()["is_applied"] == true)
    });
    // 4.x moves only connected clients, and a bare pull is none.
    if !lab.version.starts_with("4.") {
        let answer = lab.wait(new.pull("Slow", "Split", 0, 30, 1)).unwrap();
        let next = answer.messages.first().map_or(answer.next_offset, |it| it.queue_offset);
        assert_eq!(next, 10, "{:?}", answer.status);
    }
    lab.until_ready();
    let advice = format!("store rewind {GROUP}");
    if ok(lab.host("vm2"), "status").contains(&advice) {
        println!("{}", ok(lab.host("vm2"), &format!("{advice} --yes")));
    }
    let said = consumer.wait_with_output().unwrap();
    assert!(said.status.success(), "acknowledged and not received: {}", vm::text(&said));
}

pub fn a_host_that_was_left_out_of_the_vote_is_told_how_to_vote_again(lab: &mut Lab) {
    let names_it = || ok(lab.host("vm1"), "status").contains("rocketmq-agent apply --with vm1 -m votes");
    until(LONG, "the status names the command", names_it);
    println!("{}", ok(lab.host("vm1"), "apply --with vm1 -m votes --yes"));
    lab.until_ready();
    assert!(!names_it());
}

/// The consumer reads the old branch to offset 30, and commits that on the new master.
pub fn a_replaced_host_that_went_on_serving_names_the_command_for_skipped_messages(lab: &mut Lab) {
    let (lost, heir) = (lab.master_of(GROUP), slave_host(lab));
    let old = split(lab, "Rival", [lost, heir]);
    let replace =
        ["rocketmq-agent", "host", "replace", lost, "vm3", "--address", "10.77.0.3", "--yes", "--accept-loss"];
    poll(LONG, "the host is replaced", || {
        let said = lab.host(heir).exec(&replace);
        if said.status.success() { Ok(()) } else { Err(vm::text(&said)) }
    });
    let new = member(lab, heir, GROUP);
    branch(lab, &old, "Rival", "old");
    let skipped = branch(lab, &new, "Rival", "new");
    let order = lab.host(heir).path(&format!("{DATA}/{GROUP}/notes/rewind.json"));
    until(LONG, "the rewind of the promotion has ended", || !order.exists());
    lab.wait(new.set_offset("Reader", "Rival", 0, 30)).unwrap();
    cut_off(&lab.vms, false);

    let (rival, advice) = (lab.host(lost), format!("rocketmq-agent store rewind {GROUP}"));
    let status = poll(LONG, "it says what to type", || {
        let said = vm::text(&rival.exec(&["rocketmq-agent", "status"]));
        if said.contains(&advice) { Ok(said) } else { Err(said) }
    });
    println!("{status}");
    let refuses = |flags: &[&str], why: &str| {
        let refused = rival.exec(&[&["rocketmq-agent", "host", "teardown"], flags].concat());
        assert!(!refused.status.success() && vm::text(&refused).contains(why), "{}", vm::text(&refused));
    };
    let compared = rival.path(&format!("{DATA}/{GROUP}/notes/compared.json"));
    until(LONG, "the comparison is noted", || compared.exists());
    let written = || compared.metadata().unwrap().modified().unwrap();
    let first = written();
    refuses(&[], &advice);
    assert_eq!(written(), first, "an unchanged comparison is not written again");
    without_its_disk(rival, || refuses(&[], "lies on a disk that is not mounted"));
    cut_off(&lab.vms, true);
    std::fs::remove_file(compared).unwrap();
    refuses(&[], "was not compared");
    cut_off(&lab.vms, false);
    refuses(&[], &advice);
    let said = ok(rival, &format!("store rewind {GROUP} --yes"));
    assert!(said.contains("Reader has passed 20 messages of Rival"), "{said}");
    lab.receive_all("Rival", "Reader", &skipped);
    let plan = ok(rival, "host teardown --dry-run --delete-data DefaultCluster");
    assert!(plan.contains("does not have its last messages"), "{plan}");
    refuses(&["--delete-data", "DefaultCluster"], "does not have its last messages");
    println!("{}", ok(rival, "host teardown"));
}

/// Runs `work` while the stopped broker's folder is missing, and /etc/fstab has a disk for it.
fn without_its_disk(vm: &Vm, work: impl FnOnce()) {
    let home = format!("/{DATA}/{GROUP}");
    vm.ok(&["sh", "-c", &format!("echo 'disk {home} tmpfs nofail 0 0' >> /etc/fstab && mv {home} {home}.away")]);
    work();
    vm.ok(&["sh", "-c", &format!("mv -T {home}.away {home} && sed -i '$d' /etc/fstab")]);
}
