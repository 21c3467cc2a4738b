//! Measures whether the agent's cost grows with a store, for `make bench`. `STORE_GIB` is the size of the larger one.

use crate::{
    aged::past::{GROUP, create, master, slave_host, warm_up},
    bench::{cpu_seconds, memory, number, pids_of, processes_of, row},
    lab::Lab,
    operations::ok,
    real::{LONG, until},
    vm::{DATA, Vm, run},
};
use futures_util::future::join_all;
use rocketmq_agent::rocketmq::remoting::OutgoingMessage;
use std::{
    ops::Range,
    time::{Duration, Instant},
};

const UNIT: &str = "rocketmq-broker-a";
const LINK: &str = "500mbit";
const TOPICS: [Range<u64>; 2] = [0..500, 500..5000];
/// A start checks the last five minutes of a log. After so many seconds, the ballast counts as an old store does.
const REST: u64 = 310;

fn larger() -> u64 {
    number("STORE_GIB", 3).into()
}

/// A pass of the scrub would hide the cost of comparing queues.
pub fn lab() -> Lab {
    let lab = Lab::of_the_readme("5.5.0", "2m-2s-sync").with_optimised_brokers().of_chosen_release();
    lab.with_disks(larger() * 2 + 16)
        .edited(|file| file.replace("256M", "1G"))
        .with_sections("[supervision]\nscrub_every = \"0s\"\n")
}

/// The log stays short, because its own comparison would add to the figure.
pub fn the_comparison_of_queues(lab: &mut Lab) {
    warm_up(lab, GROUP);
    let empty = idle(lab, 120);
    for topics in TOPICS {
        add_topics(lab, topics.clone());
        // The agents compare all queues at least once in this time.
        let cost = idle(lab, 80 + topics.end / 5);
        let (own, beside) = (format!("{cost:.3} %"), format!("no topics: {empty:.3} %"));
        row(
            &format!("{} topics: CPU of an idle agent", topics.end),
            &own,
            &beside,
            &format!("{:.2}", cost / empty),
            "+ 0.3 %",
        );
    }
}

pub fn a_small_store_and_a_large_one(lab: &mut Lab) {
    for (gibibytes, topics) in [1, larger()].into_iter().zip(TOPICS) {
        let name = format!("{gibibytes} GiB, {} topics", topics.end);
        fill(lab, gibibytes);
        add_topics(lab, topics);
        let cost = idle(lab, REST);
        row(&format!("{name}: CPU of an agent that compares the new log"), &format!("{cost:.3} %"), "", "", "");
        warm_up(lab, GROUP);
        copy(lab, &name);
        starts(lab, &name);
    }
}

fn agents(lab: &Lab) -> Vec<u32> {
    lab.vms.iter().map(|vm| pids_of(&processes_of(vm, "rocketmq-agent"))[0]).collect()
}

/// Returns the percent of a core that the busier agent takes.
fn idle(lab: &Lab, seconds: u64) -> f64 {
    let before = Vec::from_iter(agents(lab).into_iter().map(|pid| (pid, cpu_seconds(pid))));
    // The measurement needs this exact time, so there is no condition to poll.
    std::thread::sleep(Duration::from_secs(seconds));
    before.into_iter().map(|(pid, before)| (cpu_seconds(pid) - before) / seconds as f64 * 100.0).fold(0.0, f64::max)
}

/// The last file is nearly full, which is the worst case for a start.
fn fill(lab: &Lab, gibibytes: u64) {
    let (broker, body) = (warm_up(lab, GROUP), "x".repeat(64 << 10));
    create(lab, GROUP, "Ballast");
    let began = Instant::now();
    while lab.wait(broker.max_offset("Ballast", 0)).unwrap() < gibibytes as i64 * 16_300 - 500 {
        lab.wait(join_all((0..32).map(|_| broker.send(OutgoingMessage::new("Ballast", 0, body.clone())))));
        assert!(began.elapsed() < LONG * 10, "the log does not grow");
    }
}

fn add_topics(lab: &Lab, topics: Range<u64>) {
    let broker = master(lab, GROUP);
    for topic in topics.map(|it| format!("Topic{it}")) {
        until(LONG, "the topic has a message", || {
            lab.wait(broker.send(OutgoingMessage::new(&topic, 0, "one"))).is_ok()
        });
    }
    lab.until_ready();
}

/// Returns the seconds of a unit's last start: before Java runs, and from then until it is ready.
fn last_start(vm: &Vm) -> (f64, f64) {
    until(LONG, "the unit is active", || vm.property(UNIT, "ActiveState") == "active");
    let at = |name| vm.property(UNIT, &format!("{name}TimestampMonotonic")).parse::<f64>().unwrap() / 1e6;
    (at("ExecMainStart") - at("InactiveExit"), at("ActiveEnter") - at("ExecMainStart"))
}

fn starts(lab: &mut Lab, name: &str) {
    let show = |lab: &Lab, what: &str| {
        lab.until_ready();
        let (agent, java) = last_start(lab.host(lab.master_of(GROUP)));
        let share = format!("{:.2}", agent / (agent + java));
        row(
            &format!("{name}: {what}"),
            &format!("{agent:.1} s"),
            &format!("Java: {java:.1} s"),
            &share,
            "does not grow",
        );
    };
    lab.host(lab.master_of(GROUP)).ok(&["systemctl", "restart", UNIT]);
    show(lab, "start");
    let began = Instant::now();
    ok(&lab.vms[0], &format!("group switchover {GROUP} --yes"));
    show(lab, &format!("new master in a switchover of {} s", began.elapsed().as_secs()));
    let peak = agents(lab).into_iter().map(|pid| memory(pid, "VmHWM:")).fold(0.0, f64::max);
    row(&format!("{name}: the agent's most memory"), &format!("{peak:.1} MiB"), "", "", "< 64 MiB");
    let host = lab.master_of(GROUP);
    warm_up(lab, GROUP);
    lab.vm(host).power_off();
    lab.vm(host).boot();
    show(lab, "recovery from a power loss");
}

/// Returns the MiB a second at which `cat` brings the first file to the other host.
fn plain_copy(from: &Vm, to: &Vm) -> f64 {
    let file = format!("/{DATA}/{GROUP}/store/commitlog/{:020}", 0);
    from.ok(&[
        "systemd-run",
        "--collect",
        "--unit=plain",
        "systemd-socket-activate",
        "-l",
        "7000",
        "-a",
        "--inetd",
        "cat",
        &file,
    ]);
    let (fetch, began) = (format!("cat </dev/tcp/{}/7000 >/{DATA}/plain", from.address), Instant::now());
    until(LONG, "the file has come", || to.exec(&["bash", "-c", &fetch]).status.success());
    let (seconds, copy) = (began.elapsed().as_secs_f64(), to.path(&format!("{DATA}/plain")));
    assert_eq!(copy.metadata().unwrap().len(), 1 << 30);
    std::fs::remove_file(copy).unwrap();
    from.ok(&["systemctl", "stop", "plain"]);
    1024.0 / seconds
}

/// Empties the slave's store, and times the copy without the start of Java.
fn copy(lab: &Lab, name: &str) {
    let (from, to) = (lab.host(lab.master_of(GROUP)), lab.host(slave_host(lab)));
    run("tc", &["qdisc", "add", "dev", &to.cable(), "root", "tbf", "rate", LINK, "burst", "1mb", "latency", "50ms"]);
    let (plain, slave) = (plain_copy(from, to), lab.broker(to.name, GROUP));
    let end = lab.wait(master(lab, GROUP).runtime_info()).unwrap().raw["commitLogMaxOffset"].clone();
    to.ok(&["sh", "-c", &format!("systemctl stop {UNIT} && rm -r /{DATA}/{GROUP}/store/*")]);
    let began = Instant::now();
    to.ok(&["systemctl", "start", UNIT]);
    until(LONG * 10, "the slave has all", || {
        lab.wait(slave.runtime_info()).is_ok_and(|it| it.raw["commitLogMaxOffset"] == end)
    });
    let speed = end.parse::<f64>().unwrap() / f64::from(1 << 20) / (began.elapsed().as_secs_f64() - last_start(to).1);
    run("tc", &["qdisc", "del", "dev", &to.cable(), "root"]);
    let (own, beside) = (format!("{speed:.0} MiB/s"), format!("cat: {plain:.0} MiB/s"));
    row(&format!("{name}: whole copy over {LINK}"), &own, &beside, &format!("{:.2}", speed / plain), ">= 0.7");
    lab.until_ready();
}
