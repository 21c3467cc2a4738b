//! Tests how soon a sync master goes on without its slave.

use crate::{
    lab::Lab,
    members::{key_of, member, never},
    power::until_back,
    real::{LONG, until},
    vm,
    workload::TOPIC,
};
use rocketmq_agent::rocketmq::remoting::{Broker, OutgoingMessage, SendStatus};
use std::{
    io::{BufRead, BufReader, Write},
    process::Stdio,
    time::{Duration, Instant},
};

const GROUP: &str = "broker-a";

/// Sends to the master on vm1, and gives up long before the master does.
fn acknowledges(lab: &Lab) -> bool {
    let master = Broker::new(&lab.client, member(lab, "vm1", GROUP).address(), Duration::from_millis(250));
    lab.wait(master.send(OutgoingMessage::new(GROUP, 0, "probe"))).is_ok_and(|it| it.status == SendStatus::SendOk)
}

fn is_alone(lab: &Lab) -> bool {
    lab.instance("vm1", GROUP).is_ok_and(|it| it.sync_lowered == Some(true))
}

fn until_in_sync(lab: &Lab) {
    lab.until_ready();
    until(LONG, "the master waits for its slave, and not for its disk", || {
        acknowledges(lab) && key_of(lab, "vm1", GROUP, "flushDiskType").as_deref() == Some("ASYNC_FLUSH")
    });
}

/// RocketMQ closes the connection of a silent slave after 20 s. `ROUNDS=10` measures the time.
pub fn a_master_goes_on_before_rocketmq_gives_its_silent_slave_up(lab: &mut Lab) {
    for _ in 0..crate::campaign::variable("ROUNDS").map_or(1, |it| it.parse().unwrap()) {
        until_in_sync(lab);
        let (vm1, vm2) = (lab.host("vm1"), lab.host("vm2"));
        [vm1, vm2].iter().for_each(|vm| vm.set_reachable(false));
        let began = Instant::now();
        until(LONG, "the master acknowledges", || acknowledges(lab));
        println!("  the master acknowledged after {:.1} s", began.elapsed().as_secs_f64());
        let connections = vm::text(&vm1.exec(&["ss", "-Htn", "state", "established", "sport", "=", ":10912"]));
        let flush = key_of(lab, "vm1", GROUP, "flushDiskType");
        [vm1, vm2].iter().for_each(|vm| vm.set_reachable(true));
        assert!(connections.contains(&vm2.address.to_string()), "{connections}");
        assert_eq!(flush.as_deref(), Some("SYNC_FLUSH"));
    }
    until_in_sync(lab);
}

pub fn pauses_of_two_seconds_lower_nothing(lab: &mut Lab) {
    until_in_sync(lab);
    for host in ["vm1", "vm2"].repeat(3) {
        let pid = lab.pid(host, GROUP);
        let pause = format!("kill -s STOP {pid}; sleep 2; kill -s CONT {pid}");
        let mut pause = lab.host(host).begin(&["sh", "-c", &pause]);
        never(Duration::from_secs(6), "the master goes on alone", || {
            acknowledges(lab);
            is_alone(lab)
        });
        pause.wait().unwrap();
    }
    assert_eq!(key_of(lab, "vm1", GROUP, "flushDiskType").as_deref(), Some("ASYNC_FLUSH"));
}

/// No send waits meanwhile, so only the other agent's report tells. A crashed slave would have a minute.
pub fn a_master_does_not_wait_for_a_slave_that_was_stopped(lab: &mut Lab) {
    until_in_sync(lab);
    let unit = format!("rocketmq-{GROUP}");
    lab.host("vm2").ok(&["systemctl", "stop", &unit]);
    until(Duration::from_secs(40), "the master goes on alone", || is_alone(lab));
    assert!(acknowledges(lab));
    lab.host("vm2").ok(&["systemctl", "start", &unit]);
    until_in_sync(lab);
}

/// The manual has the figures that this prints.
pub fn client_options_spare_sends_when_a_host_is_lost(lab: &mut Lab) {
    until_in_sync(lab);
    lab.create_topic(TOPIC);
    let mut java = lab.java_program("Options");
    let mut java = java.arg(lab.namesrv_list()).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(java.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|it| it == "READY"));
    writeln!(java.stdin.as_ref().unwrap()).unwrap();
    lab.vm("vm2").vanish();
    let results = Vec::from_iter(lines.filter_map(|it| it.strip_prefix("RESULT ").map(str::to_owned)));
    assert!(java.wait().unwrap().success());
    println!("  failed, slow and all sends: {results:?}");
    let failed = |line: &String| line.split(' ').nth(1).unwrap().parse::<u32>().unwrap();
    assert!(failed(results.last().unwrap()) < failed(&results[0]));
    until_back(lab, &["vm2"]);
}
