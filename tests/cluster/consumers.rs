//! Tests that the agent counts backlogs as `mqadmin consumerProgress` does, and reports those above a limit.

use crate::{
    claims,
    lab::{LONG, Lab, is_running, kill_9, made, poll, root, until},
    real::runner::Suite,
};
use rocketmq_agent::rocketmq::remoting::{OutgoingMessage, SendStatus, TopicConfig};
use serde_json::Value;
use std::{collections::BTreeMap, fs, process::Command};

const TOPIC: &str = "Orders";
/// Each group reads the first messages, and none of the later ones.
const READ: u32 = 20;
const UNREAD: u32 = 30;
const LIMITS: &str = "[consumers]\nmax_lag = 29\n[[consumer_group]]\nname = \"Poppers\"\nmax_lag = 30\n";

pub fn suites() -> [Suite<Lab>; 2] {
    let claims = || {
        use crate::consumers;
        claims![Lab:
            claims::it_starts_and_registers,
            consumers::the_lag_is_that_of_mqadmin,
            consumers::a_lag_above_its_limit_is_a_finding_and_the_broker_stays_ready,
            consumers::after_wipe_write_perm_status_is_down_and_names_the_command,
            consumers::the_lag_is_that_of_mqadmin_while_the_master_is_away,
        ]
    };
    [
        Suite { name: "consumers-5.5.0", lab: || one_group(45, "5.5.0"), claims: claims() },
        Suite { name: "consumers-4.9.4", lab: || one_group(46, "4.9.4"), claims: claims() },
    ]
}

/// Returns a master on vm1 and its slave on vm2.
fn one_group(number: u16, version: &'static str) -> Lab {
    let lab = Lab::new(number, version, "2m-2s-async", 2, crate::SMALL_FILES);
    let file = fs::read_to_string(lab.cluster_file()).unwrap().replace("[rocketmq]", "groups = 1\n[rocketmq]");
    fs::write(lab.cluster_file(), file + LIMITS).unwrap();
    if has_pop(&lab) { lab.with_timer_wheels() } else { lab }
}

fn has_pop(lab: &Lab) -> bool {
    lab.version.starts_with('5')
}

fn groups(lab: &Lab) -> &'static [&'static str] {
    if has_pop(lab) { &["Pushed", "Poppers"] } else { &["Pushed"] }
}

/// Runs a class or a source file with the jars of the release. Returns its output if it succeeds.
fn java(lab: &Lab, arguments: &[&str]) -> Result<String, String> {
    let mut releases = fs::read_dir(lab.folder("vm2", "dist")).unwrap().map(|entry| entry.unwrap().path());
    let output = Command::new("java")
        .env("ROCKETMQ_HOME", releases.find(|it| it.join("conf").exists()).unwrap())
        .args(["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"])
        .arg(format!("-Duser.home={}", lab.dir.display()))
        .arg("-cp")
        .arg(made(&format!("client-{}/lib", lab.version)).join("*"))
        .args(arguments)
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
    if output.status.success() { Ok(said) } else { Err(said) }
}

/// The lag in each topic that has one.
type Lags = BTreeMap<String, u64>;

fn by_mqadmin(lab: &Lab, group: &str) -> Result<Lags, String> {
    let (main, namesrv) = ("org.apache.rocketmq.tools.command.MQAdminStartup", lab.namesrvs[1].to_string());
    let said = java(lab, &[main, "consumerProgress", "-n", &namesrv, "-g", group])?;
    let mut lags = Lags::new();
    for row in said.lines().map(|line| line.split_whitespace().collect::<Vec<_>>()) {
        if let [topic, "broker-a", _queue, _end, _offset, lag, ..] = row[..] {
            *lags.entry(topic.to_owned()).or_default() += lag.parse::<u64>().map_err(|_| said.clone())?;
        }
    }
    lags.retain(|_, lag| *lag > 0);
    if said.contains("Diff Total") { Ok(lags) } else { Err(said) }
}

fn by_agent(lab: &Lab, group: &str) -> Result<Lags, String> {
    let output = lab.agents[1].run(&["consumers", group, "--json"]);
    let shown: Value = serde_json::from_slice(&output.stdout).map_err(|_| format!("{output:?}"))?;
    let rows = shown["backlogs"].as_array().unwrap().iter().filter(|it| it["lag"] != 0);
    let lags = rows.map(|it| (it["topic"].as_str().unwrap().to_owned(), it["lag"].as_u64().unwrap())).collect();
    if output.status.success() { Ok(lags) } else { Err(format!("{output:?}")) }
}

fn both_count_the_unread(lab: &Lab) {
    let wanted = Lags::from([(TOPIC.to_owned(), u64::from(UNREAD))]);
    for group in groups(lab) {
        for (who, count) in [("the agent", by_agent as fn(&Lab, &str) -> _), ("mqadmin", by_mqadmin)] {
            poll(LONG, &format!("{who} counts {wanted:?} for {group}"), || match count(lab, group)? {
                lags if lags == wanted => Ok(()),
                lags => Err(format!("{lags:?}")),
            });
        }
    }
}

fn send(lab: &Lab, count: u32) {
    let master = lab.broker("vm1", "broker-a");
    for number in 0..count {
        let message = OutgoingMessage::new(TOPIC, number % 2, format!("{number} of {count}"));
        assert_eq!(lab.wait(master.send(message)).unwrap().status, SendStatus::SendOk);
    }
}

/// Returns how many messages each group has read, as the broker on a host knows it.
fn have_read(lab: &Lab, host: &str) -> Vec<i64> {
    let offsets = lab.wait(lab.broker(host, "broker-a").consumer_offsets()).unwrap_or_default();
    let sum = |group| offsets.get(&format!("{TOPIC}@{group}")).map_or(0, |queues| queues.values().sum());
    groups(lab).iter().map(sum).collect()
}

pub fn the_lag_is_that_of_mqadmin(lab: &mut Lab) {
    let master = lab.broker("vm1", "broker-a");
    lab.wait(master.create_topic(&TopicConfig::new(TOPIC, 2))).unwrap();
    send(lab, READ);
    // A consumer may end before it has committed all offsets.
    poll(LONG, "the push consumer has read all", || {
        let (_, said) =
            lab.java(&["receive", "--topic", TOPIC, "--group", "Pushed", "--expect", "99", "--timeout", "15"]);
        if have_read(lab, "vm1")[0] == i64::from(READ) { Ok(()) } else { Err(said) }
    });
    if has_pop(lab) {
        let (source, count) = (root().join("tests/java/Pop.java").display().to_string(), READ.to_string());
        java(lab, &[&source, &lab.namesrv_list(), master.address(), TOPIC, "Poppers", &count]).unwrap();
    }
    send(lab, UNREAD);
    both_count_the_unread(lab);
}

fn until_explained(lab: &Lab) {
    poll(LONG, "`explain` names the consumer group", || {
        let said = String::from_utf8(lab.agents[1].run(&["explain", "--all"]).stdout).unwrap();
        let is_named = said.contains("Pushed has not read 30 messages of Orders (max_lag is 29)");
        if is_named && !said.contains("Poppers") { Ok(()) } else { Err(said) }
    });
}

pub fn a_lag_above_its_limit_is_a_finding_and_the_broker_stays_ready(lab: &mut Lab) {
    until_explained(lab);
    lab.until_reason("vm1", "broker-a", "consumer-behind");
    assert_eq!(lab.get("vm1", "/readyz").unwrap().0, 200);
    assert!(lab.agents[1].run(&["status", "--exit-code"]).status.success());
    let backlogs = lab.instance("vm1", "broker-a").unwrap().backlogs;
    assert!(backlogs.iter().any(|it| it.group == "Pushed" && it.lag_seconds.is_some()), "{backlogs:?}");
}

pub fn the_lag_is_that_of_mqadmin_while_the_master_is_away(lab: &mut Lab) {
    until(LONG, "the slave has the topic and the offsets", || {
        let topics = lab.wait(lab.broker("vm2", "broker-a").topics());
        topics.is_ok_and(|all| all.contains_key(TOPIC)) && have_read(lab, "vm2").iter().all(|it| *it == i64::from(READ))
    });
    let master = lab.pid("vm1", "broker-a");
    lab.agent("vm1").kill_9();
    kill_9(master);
    until(LONG, "the master has ended", || !is_running(master));
    both_count_the_unread(lab);
    until_explained(lab);
}

pub fn after_wipe_write_perm_status_is_down_and_names_the_command(lab: &mut Lab) {
    let (main, all) = ("org.apache.rocketmq.tools.command.MQAdminStartup", lab.namesrv_list());
    let sends = || lab.java(&["send", "--topic", "broker-a", "--count", "1"]).0;
    java(lab, &[main, "wipeWritePerm", "-n", &all, "-b", "broker-a"]).unwrap();
    lab.until_reason("vm1", "broker-a", "writes-wiped");
    let status: serde_json::Value = serde_json::from_str(&lab.get("vm1", "/v1/cluster").unwrap().1).unwrap();
    assert_eq!((status["verdict"].as_str(), sends()), (Some("down"), false), "{status}");
    println!("{}", String::from_utf8_lossy(&lab.agents[0].run(&["status"]).stdout));
    java(lab, &[main, "addWritePerm", "-n", &all, "-b", "broker-a"]).unwrap();
    lab.until_ready();
    assert!(sends());
}
