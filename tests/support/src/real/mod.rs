//! Helpers for all tests on real clusters: waiting, signals, the files from `make distribution client`, and the state
//! of a running cluster.

mod outside;
mod report;
pub mod runner;
mod running;
mod sender;

pub use outside::{grpc_client, grpc_command, make_jar, sha256};
pub use running::RunningCluster;
pub use sender::{Sender, Sent};

use std::{
    fs,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// Timeout that is long enough for a JVM on two busy cores to boot, register and connect. Only a failing test waits
/// this long.
pub const LONG: Duration = Duration::from_secs(240);

/// JVM options for processes that live for minutes. They skip the expensive optimiser and the key pair for TLS clients,
/// which these tests do not have. A broker then starts in a third of the time.
pub const SHORT_LIVED: &str = "java_options = [\"-XX:TieredStopAtLevel=1\", \"-Dtls.server.mode=disabled\"]\n";

/// The heading of the section with the keys of all brokers.
pub const DATA_KEY: &str = "[broker.config]\n";
/// Without these keys a 5.5.0 broker uses a whole core for 10 s after its start (`TransactionMetricsFlushService`). It
/// also visits all slots of its timer wheel each second, which takes half a core with [`SHORT_LIVED`].
pub const IDLE: &str = "transactionMetricFlushInterval = 1000\ntimerWheelEnable = false\n";
/// The line of [`IDLE`] that acting slaves and gRPC consumers do not allow.
pub const NO_TIMERS: &str = "timerWheelEnable = false\n";

/// Returns a cluster file whose brokers use as little CPU as their release allows.
pub fn with_idle_brokers(text: &str, version: &str) -> String {
    let idle = if text.contains("[proxy]") { IDLE.replace(NO_TIMERS, "") } else { IDLE.to_owned() };
    match text.contains(DATA_KEY) {
        _ if version != "5.5.0" => text.to_owned(),
        true => text.replacen(DATA_KEY, &format!("{DATA_KEY}{idle}"), 1),
        false => format!("{text}{DATA_KEY}{idle}"),
    }
}

/// Returns the cluster file with other JVM options for its brokers.
pub fn with_broker_options(text: &str, options: &[&str]) -> String {
    let (head, section) = text.split_at(text.find("[broker]\n").expect("the file has brokers"));
    let (before, after) = section.split_once(SHORT_LIVED).expect("brokers have the options of all tests");
    format!("{head}{before}java_options = {options:?}\n{after}")
}

pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}

/// Cargo puts the agent beside the folder of the test programs.
pub fn binary() -> PathBuf {
    std::env::current_exe().unwrap().parent().unwrap().with_file_name("rocketmq-agent")
}

/// Returns the path of a file that `make distribution client` created.
pub fn made(name: &str) -> PathBuf {
    let path = root().join("target/rocketmq").join(name);
    assert!(path.exists(), "{} is missing: run `make client`, or `make more` for the longer lane", path.display());
    path
}

pub fn zip(version: &str) -> PathBuf {
    made(&format!("rocketmq-all-{version}-bin-release.zip"))
}

/// Polls until `look` succeeds. Panics after `bound`.
pub fn poll<T>(bound: Duration, what: &str, mut look: impl FnMut() -> Result<T, String>) -> T {
    let deadline = Instant::now() + bound;
    loop {
        match look() {
            Ok(found) => return found,
            Err(why) if Instant::now() > deadline => panic!("{what}: not within {bound:?}: {why}"),
            Err(_) => std::thread::sleep(Duration::from_millis(100)),
        }
    }
}

pub fn until(bound: Duration, what: &str, mut condition: impl FnMut() -> bool) {
    poll(bound, what, || if condition() { Ok(()) } else { Err("it is not so".to_owned()) });
}

pub fn is_running(pid: u32) -> bool {
    // A zombie has ended, but its parent has not reaped it yet.
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

pub fn signal(pid: u32, signal: rustix::process::Signal) {
    let pid = rustix::process::Pid::from_raw(i32::try_from(pid).unwrap()).unwrap();
    rustix::process::kill_process(pid, signal).unwrap();
}

pub fn kill_9(pid: u32) {
    signal(pid, rustix::process::Signal::KILL);
}

/// Returns the `abort` files of stores that were not closed properly, except in stores that were set aside.
pub fn aborts(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.file_name().is_some_and(|name| name == "abort") {
            found.push(path);
        } else if path.is_dir() && !path.to_string_lossy().contains("set-aside") {
            found.extend(aborts(&path));
        }
    }
    found
}
