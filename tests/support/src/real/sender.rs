//! A load generator: the official Java client sends one message after another until it is stopped.

use super::{LONG, RunningCluster, poll, until};
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{BufRead, BufReader},
    path::PathBuf,
    process::{Child, Stdio},
};

/// The results of a sender that was stopped.
pub struct Sent {
    /// The prefix of all bodies.
    pub prefix: String,
    /// Bodies acknowledged with SEND_OK.
    pub acknowledged: Vec<String>,
    /// Bodies that the client sent more than once, and how often.
    pub retried: BTreeMap<String, usize>,
}

/// A running Java client that sends until it is stopped.
pub struct Sender {
    child: Child,
    prefix: String,
    log: PathBuf,
    /// Number of sends before the sender counted as started. On a busy machine, a client's first attempts to find a
    /// route may fail.
    before: usize,
}

impl Sender {
    pub fn start(cluster: &RunningCluster, topic: &str, prefix: &str, rate: u32) -> Self {
        Self::start_sized(cluster, topic, prefix, rate, 0)
    }

    /// Uses the client's default settings, because promises about failed sends refer to them. The client then learns of
    /// a new route within 30 s.
    pub fn start_with_defaults(cluster: &RunningCluster, topic: &str, prefix: &str, rate: u32) -> Self {
        Self::start_with(cluster, topic, prefix, rate, 0, &["--defaults"])
    }

    /// Does the same with properties for each message, such as `DELAY=3`.
    pub fn start_with_properties(
        cluster: &RunningCluster,
        topic: &str,
        prefix: &str,
        rate: u32,
        properties: &str,
    ) -> Self {
        Self::start_with(cluster, topic, prefix, rate, 0, &["--defaults", "--properties", properties])
    }

    /// Does the same with bodies of this many bytes.
    pub fn start_sized(cluster: &RunningCluster, topic: &str, prefix: &str, rate: u32, size: usize) -> Self {
        Self::start_with(cluster, topic, prefix, rate, size, &[])
    }

    fn start_with(cluster: &RunningCluster, topic: &str, prefix: &str, rate: u32, size: usize, more: &[&str]) -> Self {
        let log = cluster.dir.join(format!("{prefix}.log"));
        let (rate, size) = (rate.to_string(), size.to_string());
        let arguments = [
            "send",
            "--topic",
            topic,
            "--count",
            "0",
            "--rate",
            &rate,
            "--size",
            &size,
            "--prefix",
            prefix,
            "--log",
            log.to_str().unwrap(),
        ];
        let child = cluster
            .java_client(&[&arguments[..], more].concat())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut sender = Self { child, prefix: prefix.to_owned(), log, before: 0 };
        sender.until_acknowledged(20);
        sender.before = sender.acknowledged().1;
        sender
    }

    /// Returns the bodies acknowledged with SEND_OK so far, and the number of all sends.
    pub fn acknowledged(&self) -> (Vec<String>, usize) {
        let Ok(file) = File::open(&self.log) else { return (Vec::new(), 0) };
        let lines: Vec<String> = BufReader::new(file).lines().map_while(Result::ok).collect();
        let ok = lines.iter().filter_map(|line| line.strip_prefix("SEND_OK ")?.split(' ').next().map(str::to_owned));
        (ok.collect(), lines.len())
    }

    /// Waits for this many more acknowledged sends.
    pub fn until_acknowledged(&self, more: usize) {
        let before = self.acknowledged().0.len();
        until(LONG, "sends are acknowledged", || self.acknowledged().0.len() >= before + more);
    }

    /// Waits for this many more sends, successful or not.
    pub fn until_sent(&self, more: usize) {
        let before = self.acknowledged().1;
        until(LONG, "sends end", || self.acknowledged().1 >= before + more);
    }

    /// Stops the sender and returns the acknowledged bodies.
    pub fn stop(mut self) -> Vec<String> {
        drop(self.child.stdin.take());
        poll(LONG, "the sender ends", || self.child.try_wait().unwrap().ok_or("it runs".to_owned()));
        self.acknowledged().0
    }

    /// Stops the sender and returns the results of all sends.
    pub fn stop_with_retries(self) -> Sent {
        let (prefix, log) = (self.prefix.clone(), self.log.clone());
        let acknowledged = self.stop();
        let lines = fs::read_to_string(log).unwrap();
        let retried = lines.lines().filter_map(|line| {
            let tries = line.rsplit_once(" tries=")?.1.parse().ok()?;
            Some((line.split(' ').nth(1)?.to_owned(), tries))
        });
        Sent { prefix, acknowledged, retried: retried.collect() }
    }

    /// Stops the sender and checks that no send has failed since it started.
    pub fn stop_all_acknowledged(self) -> Vec<String> {
        let (log, before) = (self.log.clone(), self.before);
        let acknowledged = self.stop();
        let lines = fs::read_to_string(log).unwrap();
        let wrong: Vec<&str> =
            lines.lines().skip(before).filter(|line| !line.starts_with("SEND_OK ")).take(5).collect();
        assert!(wrong.is_empty(), "{wrong:?}");
        acknowledged
    }

    /// Waits until this group has acknowledged this many more sends.
    pub fn until_acknowledged_by(&self, group: &str, more: usize) {
        let by_group = || {
            let lines = fs::read_to_string(&self.log).unwrap_or_default();
            lines.lines().filter(|line| line.starts_with("SEND_OK ") && line.split(' ').nth(3) == Some(group)).count()
        };
        let before = by_group();
        until(LONG, &format!("{group} acknowledges sends"), || by_group() >= before + more);
    }
}
