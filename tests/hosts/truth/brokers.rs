//! Brokers under load, under an administrator's hands, and seen from outside.

use super::json;
use crate::{
    aged::past::{GROUP, master, warm_up},
    commit_logs::GROUPS,
    lab::Lab,
    members::{key_of, never},
    operations::ok,
    real::{LONG, until},
};
use rocketmq_agent::rocketmq::remoting::{OnlineConfig, OnlineKey};
use std::{
    io::{BufReader, Read, Write},
    iter,
    net::TcpStream,
    thread,
    time::{Duration, Instant},
};

/// Sends the request of `mqadmin updateBrokerConfig`.
fn set(lab: &Lab, key: OnlineKey, value: &str) {
    let mut change = OnlineConfig::default();
    change.set(key, value).unwrap();
    lab.wait(master(lab, GROUP).update_config(&change)).unwrap();
}

pub fn smoke_measures_each_master_under_a_load(lab: &mut Lab) {
    let masters = GROUPS.map(|group| (group, warm_up(lab, group)));
    let said = ok(lab.host("vm1"), "smoke --rate 50 --size 2K --duration 3s");
    println!("{said}");
    let counts =
        said.lines().filter(|it| it.contains("p99")).map(|it| it.split_whitespace().next().unwrap().parse().unwrap());
    let stored = masters.map(|(group, master)| lab.wait(master.max_offset(group, 0)).unwrap() - 10);
    assert_eq!(counts.collect::<Vec<i64>>(), stored);
}

pub fn a_look_from_outside_needs_no_root_and_no_file(lab: &mut Lab) {
    let look = |words: &str| {
        let user = "setpriv --reuid=nobody --regid=nogroup --clear-groups";
        lab.host("vm2").ok(&["sh", "-c", &format!("{user} rocketmq-agent --config /none {words} --namesrv 10.77.0.1")])
    };
    println!("{}", look("status --exit-code"));
    let seen: serde_json::Value = serde_json::from_str(&look("status --json")).unwrap();
    let has = |id: &str| seen["points"].as_array().unwrap().iter().any(|it| it["id"] == id);
    assert_eq!(["sole-master", "one-host", "waits-for-nobody", "queues-differ"].map(has), [true, false, false, false]);
    assert_eq!(seen["groups"][1]["members"][1]["version"], lab.version);
    assert_eq!(look("consumers").lines().count(), ok(lab.host("vm2"), "consumers").lines().count());
    assert!(look("explain 'connect to <10.77.0.1:10909> failed'").contains("VIP"));
}

/// Writes 5,000 sends at once, faster than a client of an unoptimised build could. Returns how many got SYSTEM_BUSY.
pub(super) fn burst(address: &str) -> usize {
    let head = r#"{"code":310,"extFields":{"a":"p","b":"Warm","c":"TBW102","d":"1","e":"0","f":"0","g":"1","h":"0","m":"false"}}"#;
    let length = head.len() as u32;
    let frame = [&(length + 5).to_be_bytes()[..], &length.to_be_bytes(), head.as_bytes(), b"x"].concat();
    let mut link = BufReader::new(TcpStream::connect(address).unwrap());
    link.get_ref().set_read_timeout(Some(LONG)).unwrap();
    link.get_mut().write_all(&frame.repeat(5000)).unwrap();
    let is_busy = |_: &u32| {
        let mut length = [0; 4];
        link.read_exact(&mut length).unwrap();
        let mut answer = vec![0; u32::from_be_bytes(length) as usize];
        link.read_exact(&mut answer).unwrap();
        answer[4..].starts_with(br#"{"code":2,"#)
    };
    (0..5000).filter(is_busy).count()
}

/// Keeps the queue filled for ten seconds, from two connections that take no pause. Returns the refusals.
fn flood(address: &str) -> usize {
    let began = Instant::now();
    let bursts = || iter::from_fn(|| (began.elapsed().as_secs() < 10).then(|| burst(address))).sum::<usize>();
    thread::scope(|scope| {
        let other = scope.spawn(bursts);
        bursts() + other.join().unwrap()
    })
}

/// 4.x samples its queue once a second, so a single burst can pass unseen there.
pub fn refused_sends_are_on_record_after_the_burst(lab: &mut Lab) {
    let (broker, key) = (warm_up(lab, GROUP), OnlineKey::WaitTimeMillsInSendQueue);
    let (before, mut refusals) = (key_of(lab, "vm1", GROUP, key.name()).unwrap(), 0);
    let load = if lab.version.starts_with('5') { burst } else { flood };
    set(lab, key, "20");
    until(LONG, "the broker refuses sends", || {
        refusals += load(broker.address());
        refusals > 0
    });
    println!("  {refusals} refusals: {}", lab.until_reason("vm1", GROUP, "broker-busy"));
    until(LONG, "5.x has counted all", || {
        let found = lab.instance("vm1", GROUP).unwrap().warnings.into_iter().find(|it| it.id == "broker-busy").unwrap();
        found.values.get("count").map(|it| it.parse().unwrap()) == lab.version.starts_with('5').then_some(refusals)
    });
    set(lab, key, &before);
    assert_eq!(json(lab, "explain TIMEOUT_CLEAN_QUEUE")[0]["id"], "broker-busy");
    assert!(ok(lab.host("vm1"), "events").contains("broker busy"));
}

pub fn a_value_from_mqadmin_survives_a_restart_of_the_agent(lab: &mut Lab) {
    let key = OnlineKey::FileReservedTime;
    set(lab, key, "720");
    lab.host("vm1").ok(&["systemctl", "restart", "rocketmq-agent"]);
    never(Duration::from_secs(15), "the agent shortens the retention", || {
        key_of(lab, "vm1", GROUP, key.name()).unwrap() != "720"
    });
    lab.until_reason("vm1", GROUP, "config-differs");
    assert!(ok(lab.host("vm1"), "explain").contains("`fileReservedTime = \"720\"`"));
    set(lab, key, "48");
    lab.until_ready();
}

pub fn only_a_master_that_spins_after_transactions_is_named(lab: &mut Lab) {
    let spins = || lab.instance("vm2", "broker-b").unwrap().warnings.iter().any(|it| it.id == "broker-spins");
    assert!(!spins());
    if lab.version.starts_with('5') {
        let mut clients = crate::workload::Workload::start(lab, "spin");
        clients.tell("transactions");
        clients.until_acknowledged_by("broker-b", 600);
        drop(clients);
        until(LONG, "it is named", spins);
    }
}

pub fn a_master_of_5_5_1_rests_after_transactions_and_repeats_none(lab: &mut Lab) {
    let mut clients = crate::workload::Workload::start(lab, "rest");
    clients.tell("transactions");
    clients.until_acknowledged_by("broker-b", 2000);
    clients.all_is_delivered(lab);
    let master = lab.broker("vm2", "broker-b");
    let count = |topic| lab.wait(master.max_offset(topic, 0)).unwrap();
    let halves = count("RMQ_SYS_TRANS_HALF_TOPIC");
    // The probe needs 50 s to name it. The broker checks open transactions every 30 s, and stores each of them again.
    never(Duration::from_secs(80), "it spins", || {
        lab.instance("vm2", "broker-b").unwrap().warnings.iter().any(|it| it.id == "broker-spins")
    });
    assert!(halves > 0 && count("RMQ_SYS_TRANS_HALF_TOPIC") == halves);
}

/// No receiver of notifications may exist yet, because they make the agent look.
pub fn a_silent_agent_is_dated_from_its_end_and_not_from_the_first_look(lab: &mut Lab) {
    lab.host("vm2").ok(&["systemctl", "stop", "rocketmq-agent"]);
    never(Duration::from_secs(45), "a broker ends with its agent", || key_of(lab, "vm2", GROUP, "brokerId").is_none());
    let (asked_at, since) = (rocketmq_agent::host::clock::now(), lab.cluster("vm1").unwrap().hosts[1].unknown_since);
    lab.host("vm2").ok(&["systemctl", "start", "rocketmq-agent"]);
    assert!(since.unwrap() < asked_at);
    lab.until_ready();
}
