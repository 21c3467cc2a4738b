//! The official gRPC PushConsumer, while a group has only its slave.

use crate::{
    lab::Lab,
    operations::ok,
    real::{LONG, grpc_client, grpc_command, poll, until},
};
use std::process::Stdio;

const PROXY: &str = "10.77.0.1:8081";
const TOPIC: &str = "Pushed";

fn push<'a>(group: &'a str, prefix: &'a str) -> [&'a str; 9] {
    ["push", "--topic", TOPIC, "--group", group, "--prefix", prefix, "--count", "40"]
}

pub fn consumers_behind_a_proxy_are_counted(lab: &mut Lab) {
    lab.create_topic(TOPIC);
    let sent = grpc_client(&["send", "--topic", TOPIC, "--prefix", "first", "--count", "40"], PROXY);
    assert!(sent.status.success(), "{sent:?}");
    let mut command = grpc_command(&[&push("Pushers", "first")[..], &["--stay", "true"]].concat(), PROXY);
    let consumer = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    poll(LONG, "it is counted, and has read all", || {
        let found: serde_json::Value = serde_json::from_str(&ok(lab.host("vm2"), "consumers Pushers --json")).unwrap();
        let row = &found["backlogs"][0];
        if row["consumers"] == 1 && row["lag"] == 0 { Ok(()) } else { Err(found.to_string()) }
    });
    assert!(consumer.wait_with_output().unwrap().status.success());
}

/// The messages lie on both groups, and one of them has lost its master.
pub fn a_push_consumer_that_starts_while_a_host_is_off_reads_both_groups(lab: &mut Lab) {
    let before = lab.instance("vm1", "broker-b").unwrap().max_offset;
    let sent = lab.send_with(TOPIC, "second", 40, "kind=plain");
    until(LONG, "broker-b has some", || lab.instance("vm1", "broker-b").unwrap().max_offset > before);
    let slave = lab.broker("vm1", "broker-b");
    until(LONG, "its slave knows topic and group", || {
        let (topics, groups) = (lab.wait(slave.topics()).unwrap(), lab.wait(slave.subscription_groups()).unwrap());
        topics.contains_key(TOPIC) && groups.contains_key("Pushers")
    });
    lab.vm("vm2").shut_down();
    lab.without("vm2", |lab| {
        let received = grpc_client(&push("Pushers", "second"), PROXY);
        assert!(received.status.success(), "{}", String::from_utf8_lossy(&received.stdout));
        lab.receive_all(TOPIC, "Classic", &sent);
        assert!(lab.instance("vm1", "proxy").unwrap().warnings.iter().all(|it| it.id != "no-assignment"));
    });
    lab.vm("vm2").boot();
    lab.until_ready();
}

pub fn without_acting_slaves_the_drain_and_the_proxy_say_who_cannot_read(lab: &mut Lab) {
    assert!(lab.instance("vm1", "proxy").unwrap().warnings.is_empty());
    let said = ok(lab.host("vm1"), "host drain vm2 --dry-run");
    assert!(said.contains("gRPC PushConsumers that start while vm2 is off get no messages"), "{said}");
    lab.vm("vm2").power_off();
    lab.until_reason("vm1", "proxy", "no-assignment");
    assert_eq!(lab.get("vm1", "/health/proxy").unwrap().0, 200, "senders keep their proxy");
    println!("{}", crate::vm::text(&lab.host("vm1").exec(&["rocketmq-agent", "status"])));
    lab.vm("vm2").boot();
    lab.until_ready();
}
