//! Tests two groups of two brokers that controllers elect the masters of. The third host runs only a controller and a
//! NameServer.

use crate::{
    by_hand::run,
    elections,
    lab::{LONG, Lab, Sender, signal, until},
    rollout,
};
use rocketmq_agent::rocketmq::remoting::OutgoingMessage;
use rocketmq_agent_domain::vocabulary::Role;
use rustix::process::Signal;
use std::{collections::BTreeSet, fs};

const GROUPS: [&str; 2] = ["broker-a", "broker-b"];
const TOPIC: &str = "Paired";

pub fn lab() -> Lab {
    let more = format!("hosts = [\"vm1\", \"vm2\"]\n{}", elections::CONTROLLERS);
    let lab = Lab::new(31, "5.5.0", "controller", 3, &more);
    let text = fs::read_to_string(lab.cluster_file()).unwrap();
    let text = text.replace("mode = \"controller\"\n", "mode = \"controller\"\ngroups = 2\nmembers = 2\n");
    fs::write(lab.cluster_file(), text).unwrap();
    lab.with_secret()
}

pub fn two_groups_on_two_hosts_and_a_small_third_one_come_up(lab: &mut Lab) {
    lab.start();
    lab.until_ready();
    let instances = lab.report("vm3").unwrap().instances;
    let names: Vec<&str> = instances.iter().map(|it| it.instance.as_str()).collect();
    assert_eq!(names, ["namesrv", "controller"]);
    for group in GROUPS {
        assert_ne!(lab.master_of(group), "vm3");
        assert_eq!(lab.in_role(group, Role::Slave).len(), 1);
    }
}

pub fn masters_change_hosts_and_no_send_fails(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    lab.warm_up(TOPIC);
    let sender = Sender::start_with_defaults(lab, TOPIC, "switched", 50);
    // Both masters on one host, as after the loss of the other one.
    let (first, second) = (lab.master_of(GROUPS[0]), lab.master_of(GROUPS[1]));
    if first != second {
        let (ok, said) = run(lab, "vm3", &["group", "switchover", GROUPS[1], "--to", first, "--yes"]);
        assert!(ok, "{said}");
        lab.until_ready();
    }
    assert_eq!(GROUPS.map(|group| lab.master_of(group)), [first; 2]);
    let (ok, said) = run(lab, "vm1", &["cluster", "rebalance", "--yes"]);
    assert!(ok, "{said}");
    lab.until_ready();
    assert_ne!(lab.master_of(GROUPS[0]), lab.master_of(GROUPS[1]));
    let (ok, said) = run(lab, "vm1", &["cluster", "rebalance", "--yes"]);
    assert!(ok && said.contains("no host has more than its share of the masters"), "{said}");
    lab.receive_all(TOPIC, "Switched", &sender.stop_all_acknowledged());
}

pub fn a_changed_file_is_rolled_out_and_no_send_fails(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    let sender = Sender::start_with_defaults(lab, TOPIC, "rolled-pairs", 50);
    let text = fs::read_to_string(lab.dir.join("vm1/cluster.toml")).unwrap();
    let next = lab.dir.join("next.toml");
    fs::write(&next, text.replace("heap = \"256M\"", "heap = \"264M\"")).unwrap();
    let (ok, said) = run(lab, "vm1", &["apply", next.to_str().unwrap(), "-m", "more heap", "--yes"]);
    assert!(ok, "{said}");
    let moved = rollout::follow(lab, |_| {});
    assert_eq!(moved.iter().collect::<BTreeSet<_>>().len(), 4, "{moved:?}");
    sender.until_acknowledged(20);
    lab.receive_all(TOPIC, "Rolled", &sender.stop_all_acknowledged());
}

pub fn the_whole_cluster_stops_and_starts_again_with_all_messages(lab: &mut Lab) {
    lab.create_topic("Whole");
    let sender = Sender::start_with_defaults(lab, "Whole", "whole", 50);
    sender.until_acknowledged(100);
    let sent = sender.stop();
    let (ok, said) = run(lab, "vm1", &["cluster", "stop", "--yes"]);
    assert!(ok && said.contains("nobody can send or receive"), "{said}");
    for host in ["vm1", "vm2", "vm3"] {
        let report = lab.report(host).unwrap();
        assert!(report.instances.iter().all(|it| it.pid.is_none()), "{report:?}");
    }
    let (ok, said) = run(lab, "vm1", &["cluster", "start", "--yes"]);
    assert!(ok, "{said}");
    lab.until_ready();
    lab.receive_all("Whole", "AfterTheStop", &sent);
}

/// The agent fences it, because it may have a successor. A client that is refused at once tries the other group.
pub fn a_master_that_reaches_nobody_refuses_sends_at_once(lab: &mut Lab) {
    let host = lab.master_of(GROUPS[0]);
    let other = if host == "vm1" { "vm2" } else { "vm1" };
    let broker = lab.broker(host, GROUPS[0]);
    let send = || lab.wait(broker.send(OutgoingMessage::new(TOPIC, 0, "cut off")));
    lab.create_topic(TOPIC);
    send().unwrap();
    let mut frozen = vec![lab.pid(other, GROUPS[0])];
    frozen.extend(["vm1", "vm2", "vm3"].map(|host| lab.pid(host, "controller")));
    frozen.iter().for_each(|pid| signal(*pid, Signal::STOP));
    lab.until_reason(host, GROUPS[0], "cut-off");
    until(LONG, "it refuses", || send().is_err_and(|error| error.response_code().is_some()));
    frozen.iter().for_each(|pid| signal(*pid, Signal::CONT));
    lab.until_ready();
}
