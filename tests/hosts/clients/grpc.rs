//! The official gRPC PushConsumer, while a group has only its slave.

use crate::{
    lab::Lab,
    operations::ok,
    real::{LONG, grpc_client, grpc_command, poll, until},
};
use rocketmq_agent::rocketmq::grpc::{Proxy, query_route};
use std::{process::Stdio, time::Instant};

const PROXY: &str = "10.77.0.1:8081";
const TOPIC: &str = "Pushed";

fn push<'a>(group: &'a str, prefix: &'a str) -> [&'a str; 9] {
    ["push", "--topic", TOPIC, "--group", group, "--prefix", prefix, "--count", "40"]
}

fn send(lab: &Lab, prefix: &str) {
    lab.create_topic(TOPIC);
    let sent = grpc_client(&["send", "--topic", TOPIC, "--prefix", prefix, "--count", "40"], PROXY);
    assert!(sent.status.success(), "{sent:?}");
}

pub fn consumers_behind_a_proxy_are_counted(lab: &mut Lab) {
    send(lab, "first");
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
    let preview = lab.host("vm1").exec(&["rocketmq-agent", "host", "drain", "vm2", "--dry-run"]);
    send(lab, "before");
    assert!(grpc_client(&push("Pushers", "before"), PROXY).status.success());
    send(lab, "held");
    lab.vm("vm2").shut_down();
    let received = grpc_client(&[&push("Pushers", "held")[..], &["--millis", "30000"]].concat(), PROXY);
    println!("  the consumer: {}", String::from_utf8_lossy(&received.stdout).trim());
    assert!(!received.status.success(), "the warning is wrong");
    let said = crate::vm::text(&preview);
    assert!(said.contains("gRPC PushConsumers that start while vm2 is off get no messages"), "{said}");
    assert_eq!(preview.status.code(), Some(3));
    lab.until_reason("vm1", "proxy", "no-assignment");
    assert_eq!(lab.get("vm1", "/health/proxy").unwrap().0, 200, "senders keep their proxy");
    println!("{}", crate::vm::text(&lab.host("vm1").exec(&["rocketmq-agent", "status"])));
    lab.vm("vm2").boot();
    lab.until_ready();
    assert!(grpc_client(&push("Pushers", "held"), PROXY).status.success());
}

/// A proxy remembers for 20 s that a NameServer had no route, also if the brokers had only not registered yet.
pub fn a_proxy_keeps_its_routes_unless_all_namesrvs_restart_together(lab: &mut Lab) {
    let proxy = Proxy { address: PROXY.parse().unwrap(), over_tls: false, signer: None };
    let has_route = |topic| lab.wait(query_route(proxy, topic, LONG)).unwrap().code == 20000;
    for vm in &lab.vms {
        let mut restart = vm.begin(&["rocketmq-agent", "restart", "namesrv"]);
        until(LONG, "it has restarted", || {
            assert!(has_route("broker-a"));
            restart.try_wait().unwrap().is_some_and(|it| it.success())
        });
    }
    let pids = Vec::from_iter(lab.vms.iter().map(|vm| lab.pid(vm.name, "namesrv")));
    lab.vms.iter().zip(pids).for_each(|(vm, pid)| vm.signal(pid, "KILL"));
    let began = Instant::now();
    until(LONG, "a topic that it did not know has a route", || has_route("broker-b"));
    println!("  no route for {} s", began.elapsed().as_secs());
    lab.until_ready();
}
