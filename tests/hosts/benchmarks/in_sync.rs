//! Measures how soon a cluster is in sync after a start, a kill and a rolling restart, for `make bench`. RocketMQ itself
//! is asked, so that agents and hand-written units are measured alike.

use crate::{
    bench::{INSTANCES, everywhere, median, number, row, write_by_hand},
    campaign::variable,
    commit_logs::GROUPS,
    lab::Lab,
    one_file::{FILE, apply_with, share_a_secret},
    real::{LONG, Sender, until},
    vm,
};
use rocketmq_agent::rocketmq::remoting::{Broker, HaStatus, NameServer};
use std::{
    net::{SocketAddr, TcpStream},
    time::{Duration, Instant},
};

const TIMEOUT: Duration = Duration::from_secs(1);
/// What is measured, and the target for its ratio.
const MEASURED: [(&str, &str); 4] =
    [("start", "<= 0.8"), ("four open ports", ""), ("killed master", "<= 0.8"), ("killed slave", "<= 0.8")];
/// A JVM of this age has finished its start, and leaves the cores to the one that is measured.
const WARM: Duration = Duration::from_secs(20);

/// Returns the hosts to measure. `RELEASE` gives them the package of a released commit.
pub fn lab() -> Lab {
    let lab = Lab::new("bookworm", "5.5.0", "2m-2s-sync", &["vm1", "vm2"]).without_shortcuts();
    match variable("RELEASE") {
        Some(commit) => lab.of_release(&commit),
        None => lab,
    }
}

/// Returns whether all NameServers know all four brokers, and each slave has reported to its master that it lacks nothing.
fn is_in_sync(lab: &Lab) -> bool {
    let knows_all = |namesrv: &SocketAddr| {
        let info = lab.wait(NameServer::new(&lab.client, namesrv.to_string(), TIMEOUT).cluster_info());
        info.is_ok_and(|info| GROUPS.iter().all(|group| [0, 1].iter().all(|id| info.address(group, *id).is_some())))
    };
    let has_slave = |vm: &vm::Vm| {
        let master = Broker::new(&lab.client, format!("{}:10911", vm.address), TIMEOUT);
        let status = lab.wait(master.ha_status_of_5());
        matches!(status, Ok(HaStatus::Master { slaves, .. }) if slaves.iter().any(|it| it.behind_bytes == 0))
    };
    lab.namesrvs.iter().all(knows_all) && lab.vms.iter().all(has_slave)
}

/// Returns the seconds from an event until the cluster is in sync.
fn seconds_after(lab: &Lab, event: impl FnOnce()) -> f64 {
    let began = Instant::now();
    event();
    until(LONG, "the event shows", || !is_in_sync(lab));
    until(LONG, "the cluster is in sync", || is_in_sync(lab));
    began.elapsed().as_secs_f64()
}

/// Starts these units, kills a master and a slave, and stops the units. Returns the times of [`MEASURED`].
fn round(lab: &Lab, units: &[String]) -> [f64; 4] {
    let began = Instant::now();
    everywhere(lab, &["start", "--no-block"], units);
    for (vm, port) in lab.vms.iter().flat_map(|vm| [(vm, 10911), (vm, 11911)]) {
        until(LONG, "the broker listens", || TcpStream::connect(format!("{}:{port}", vm.address)).is_ok());
    }
    let listened = Instant::now();
    until(LONG, "the cluster is in sync", || is_in_sync(lab));
    let [start, ports] = [began, listened].map(|since| since.elapsed().as_secs_f64());
    let unit = units.iter().find(|unit| unit.ends_with(GROUPS[0])).unwrap();
    let [master, slave] = [&lab.vms[0], &lab.vms[1]].map(|vm| {
        // The measurement needs this time, so there is no condition to poll.
        std::thread::sleep(WARM);
        let pid = vm.property(unit, "MainPID").parse().unwrap();
        seconds_after(lab, || vm.signal(pid, "KILL"))
    });
    everywhere(lab, &["stop"], units);
    [start, ports, master, slave]
}

pub fn starts_and_kills_beside_units_written_by_hand(lab: &mut Lab) {
    share_a_secret(lab);
    lab.warm_up("Kept");
    lab.vms.iter().for_each(write_by_hand);
    let by_hand: Vec<String> = INSTANCES.iter().map(|name| format!("hand-{name}")).collect();
    // All units start, as at a boot. The agent alone would not start units that a person stopped.
    let by_agent: Vec<String> = ["agent"].iter().chain(&INSTANCES).map(|name| format!("rocketmq-{name}")).collect();
    everywhere(lab, &["stop"], &by_agent);
    let (mut agents, mut hands) = (Vec::new(), Vec::new());
    for number in 0..number("ROUNDS", 5) {
        let mut turns = [(&by_hand, &mut hands), (&by_agent, &mut agents)];
        // Take turns, because the first measurement changes the machine for the second.
        turns.rotate_left(number as usize % 2);
        turns.into_iter().for_each(|(units, times)| times.push(round(lab, units)));
    }
    everywhere(lab, &["start", "--no-block"], &by_agent);
    lab.until_ready();
    println!("  all rounds: agent {agents:.1?}, by hand {hands:.1?}");
    for (at, (what, target)) in MEASURED.iter().enumerate() {
        let [agent, hand] = [&agents, &hands].map(|rounds| median(rounds.iter().map(|times| times[at]).collect()));
        let (what, ratio) = (format!("{what} to in sync"), format!("{:.2}", agent / hand));
        row(&what, &format!("{agent:.1} s"), &format!("by hand {hand:.1} s"), &ratio, target);
    }
}

pub fn a_rolling_restart_under_load(lab: &mut Lab) {
    share_a_secret(lab);
    lab.warm_up("Kept");
    let (before, sender) = (lab.pids(), Sender::start_with_defaults(lab, "Kept", "rolled", 100));
    let began = Instant::now();
    let said = apply_with(&lab.vms[0], &lab.vms[0].read(FILE).replace("\"256M\"", "\"264M\""), &["--wait"]);
    let took = began.elapsed().as_secs();
    assert!(said.status.success(), "{}", vm::text(&said));
    assert_eq!(lab.pids().iter().filter(|(name, pid)| before[*name] != **pid).count(), 4);
    GROUPS.iter().for_each(|group| sender.until_acknowledged_by(group, 100));
    let acknowledged = sender.stop_all_acknowledged();
    let sends = format!("0 of {} sends failed", acknowledged.len());
    row("rolling restart of four brokers", &format!("{took} s"), &sends, "", "<= 180 s");
    lab.receive_all("Kept", "Rolled", &acknowledged);
}
