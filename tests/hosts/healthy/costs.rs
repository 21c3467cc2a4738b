//! Measures what watching and a clean switchover cost. For `make bench`; it asserts no time.

use crate::{
    aged::{
        past::{GROUP, warm_up},
        queues::upgrade,
    },
    bench::{cpu_seconds, everywhere, number, pids_of, processes_of, row},
    lab::Lab,
    operations::ok,
    real::LONG,
};
use rocketmq_agent::rocketmq::remoting::{Broker, NameServer, RequestCode};
use std::{
    fs,
    time::{Duration, Instant},
};

/// The threads that answer the agents: RocketMQ's pools for requests, and Netty's. The kernel cuts their names.
const SERVING: [&str; 7] =
    ["AdminBroker", "ConsumerManage", "RemotingExecut", "NettyServer", "NettyNIO", "NettyEPOLL", "PullMessageThr"];

/// How often a minute the agents ask a master whose log grows, by a trace of one agent.
const REQUESTS: [(RequestCode, u32); 7] = [
    (RequestCode::GetBrokerHaStatus, 28),
    (RequestCode::GetAllConsumerOffset, 12),
    (RequestCode::GetAllTopicConfig, 6),
    (RequestCode::GetAllSubscriptionGroupConfig, 6),
    (RequestCode::GetAllDelayOffset, 6),
    (RequestCode::GetBrokerConfig, 1),
    (RequestCode::GetBrokerRuntimeInfo, 1),
];

/// Sends the JVMs of vm1 the requests of `AGE_MINUTES` at once. A JVM interprets code until it has run it thousands of times.
fn age(lab: &Lab) {
    let address = |port: u16| format!("{}:{port}", lab.vms[0].address);
    let namesrv = NameServer::new(&lab.client, address(9876), LONG);
    let brokers = [10911, 11911].map(|port| Broker::new(&lab.client, address(port), LONG));
    for _ in 0..number("AGE_MINUTES", 360) {
        (0..24).for_each(|_| drop(lab.wait(namesrv.cluster_info()).unwrap()));
        for (code, times) in REQUESTS {
            (0..times).flat_map(|_| &brokers).for_each(|broker| drop(lab.wait(broker.table(code)).unwrap()));
        }
    }
}

/// Returns the CPU seconds of those threads in a JVM. Its other threads work whether anybody asks or not.
fn serving_seconds(pid: u32) -> f64 {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).unwrap().flatten().map(|it| it.path());
    let nanoseconds = threads.filter_map(|thread| {
        let name = fs::read_to_string(thread.join("comm")).ok()?;
        SERVING.iter().find(|it| name.starts_with(**it))?;
        fs::read_to_string(thread.join("schedstat")).ok()?.split(' ').next()?.parse::<f64>().ok()
    });
    nanoseconds.sum::<f64>() / 1e9
}

/// Returns the percent of a core that vm1's agent takes, and that its JVMs take to answer requests.
fn idle(lab: &Lab, has_agent: bool) -> [f64; 2] {
    let pid = |unit: &str| pids_of(&processes_of(&lab.vms[0], &format!("rocketmq-{unit}")))[0];
    let (agent, jvms) = (has_agent.then(|| pid("agent")), ["namesrv", "broker-a", "broker-b"].map(pid));
    let used = || [agent.map_or(0.0, cpu_seconds), jvms.map(serving_seconds).iter().sum()];
    let (before, seconds) = (used(), number("IDLE_SECONDS", 600));
    // The measurement needs this exact time, so there is no condition to poll.
    std::thread::sleep(Duration::from_secs(seconds.into()));
    let after = used();
    [0, 1].map(|at| (after[at] - before[at]) / f64::from(seconds) * 100.0)
}

fn switchover(lab: &Lab) -> f64 {
    warm_up(lab, GROUP);
    let began = Instant::now();
    println!("{}", ok(&lab.vms[0], &format!("group switchover {GROUP} --yes")));
    warm_up(lab, GROUP);
    let took = began.elapsed().as_secs_f64();
    lab.until_ready();
    took
}

pub fn a_switchover_beside_the_last_release(lab: &mut Lab) {
    let old = switchover(lab);
    upgrade(lab);
    let new = switchover(lab);
    let (own, beside) = (format!("{new:.0} s"), format!("last release {old:.0} s"));
    row("switchover to the first SEND_OK", &own, &beside, &format!("{:.2}", new / old), "<= 0.65");
}

pub fn watching_beside_stopped_agents(lab: &mut Lab) {
    // A cluster in use has files in its logs, topics and consumer groups.
    ok(&lab.vms[0], "test smoke");
    let young = idle(lab, true);
    age(lab);
    let (aged, unit) = (idle(lab, true), ["rocketmq-agent".to_owned()]);
    everywhere(lab, &["stop"], &unit);
    let unwatched = idle(lab, false)[1];
    everywhere(lab, &["start"], &unit);
    lab.until_ready();
    let [aged, young] = [aged, young].map(|[agent, jvms]| [agent, jvms - unwatched, agent + jvms - unwatched]);
    for (at, (what, target)) in [("the agent", ""), ("in its JVMs", ""), ("both", "<= 0.75 %")].iter().enumerate() {
        let (own, beside) = (format!("{:.2} %", aged[at]), format!("new JVMs {:.2} %", young[at]));
        row(&format!("idle, CPU of a core: {what}"), &own, &beside, &format!("{:.2}", aged[at] / young[at]), target);
    }
}
