//! Who is told when. The tests pass the time in.

use super::{
    stand_ins::{self, answer, silent, smtp, web, webhook},
    write,
};
use crate::{host::accounts, monitoring::notify::dispatch::Dispatcher};
use rocketmq_agent_domain::{health::cluster::ClusterReport, vocabulary::Role};
use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicU16, Ordering},
    },
    time::{Duration, Instant},
};
use tempfile::TempDir;

/// An agent that sees a cluster with problems, in which vm1 sends.
struct Host {
    folder: TempDir,
    dispatcher: Dispatcher,
    cluster: ClusterReport,
    began: Instant,
}

impl Host {
    fn new(name: &str, receivers: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let dispatcher = Dispatcher::new(&write(folder.path(), receivers), folder.path());
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
        let mut cluster: ClusterReport = serde_json::from_str(text).unwrap();
        cluster.seen_from = name.parse().unwrap();
        cluster.hosts[0].report.as_mut().unwrap().config.notifies = true;
        let mut host = Self { folder, dispatcher, cluster, began: Instant::now() };
        host.dispatcher.look(&host.cluster, host.began);
        host
    }

    fn restart(&mut self) {
        self.dispatcher = Dispatcher::new(&self.folder.path().join("notify.toml"), self.folder.path());
    }

    /// Runs a round at this second. Returns how many attempts it made.
    async fn at(&mut self, second: u64) -> usize {
        let (now, mut attempts) = (self.began + Duration::from_secs(second), 0);
        loop {
            self.dispatcher.look(&self.cluster, now);
            let Some(ended) = self.dispatcher.next_ended().await else { return attempts };
            self.dispatcher.note(ended, now);
            attempts += 1;
        }
    }

    /// Runs a round every 15 s. Returns the seconds at which it made attempts.
    async fn rounds(&mut self, from: u64, to: u64) -> Vec<u64> {
        let mut seconds = Vec::new();
        for second in (from..=to).step_by(15) {
            seconds.extend(std::iter::repeat_n(second, self.at(second).await));
        }
        seconds
    }

    fn findings(&self) -> Vec<String> {
        self.dispatcher.failures().iter().map(|cause| format!("{}: {}", cause.id, cause.what)).collect()
    }
}

#[tokio::test]
async fn a_silent_mail_server_delays_no_other_receiver() {
    let ((port, _listener), (first, _other)) = (silent().await, silent().await);
    let (chat, post) = (web(|_, _| answer(200, &[], "ok")).await, smtp().await);
    let hang = webhook(first, "json") + &stand_ins::mail(port, &["ann@example.com"]);
    let mut host =
        Host::new("vm1", &(hang + &webhook(chat.port, "slack") + &stand_ins::mail(post.port, &["bo@example.com"])));
    host.dispatcher.look(&host.cluster, host.began + Duration::from_secs(30));
    for _ in 0..2 {
        host.dispatcher.next_ended().await.unwrap();
    }
    assert_eq!((chat.got().len(), post.got().len()), (1, 1));
}

#[tokio::test]
async fn a_failing_receiver_backs_off_is_a_finding_and_is_told_once_it_can() {
    let status = Arc::new(AtomicU16::new(500));
    let shared = Arc::clone(&status);
    let server = web(move |_, _| answer(shared.load(Ordering::Relaxed), &[], "broken")).await;
    let mut host = Host::new("vm1", &webhook(server.port, "json"));
    assert_eq!((host.rounds(15, 30).await, host.findings()), (vec![30], vec![]));
    assert_eq!(host.rounds(45, 1100).await, [45, 75, 135, 255, 495, 795, 1095]);
    let name = format!("notify-fails: receiver 1 (127.0.0.1:{})", server.port);
    assert!(
        matches!(&host.findings()[..], [it] if it.starts_with(&name) && it.ends_with(": broken")),
        "{:?}",
        host.findings()
    );
    status.store(200, Ordering::Relaxed);
    assert_eq!((host.rounds(1110, 2000).await, host.findings()), (vec![1395], vec![]));
    host.restart();
    assert!(host.rounds(2010, 2100).await.is_empty());
}

#[tokio::test]
async fn retry_after_is_kept_until_the_settings_change() {
    let server = web(|_, _| answer(429, &[("retry-after", "900")], "")).await;
    let mut host = Host::new("vm1", &webhook(server.port, "slack"));
    assert_eq!(host.rounds(15, 1000).await, [30, 930]);
    write(host.folder.path(), &webhook(server.port, "json"));
    assert_eq!((host.at(1005).await, host.findings()), (1, vec![]));
    write(host.folder.path(), "[[webhook]]\nurl = s3cret\n");
    assert_eq!(host.at(1020).await, 0);
    assert!(
        matches!(&host.findings()[..], [it] if it.ends_with("notify.toml cannot be used")),
        "{:?}",
        host.findings()
    );
}

#[tokio::test]
async fn problems_that_keep_changing_are_told_too() {
    let server = web(|_, _| answer(200, &[], "")).await;
    let (mut host, mut told) = (Host::new("vm1", &webhook(server.port, "json")), Vec::new());
    for second in (15..=150).step_by(15) {
        host.cluster.hosts[0].report.as_mut().unwrap().instances[1].reasons[0].id = format!("reason-{second}").into();
        told.extend(host.rounds(second, second).await);
    }
    assert_eq!(told, [120]);
}

#[tokio::test]
async fn only_the_recipient_that_refuses_is_tried_again() {
    let server = smtp().await;
    let mut host = Host::new("vm1", &stand_ins::mail(server.port, &["gone@example.com", "ann@example.com"]));
    assert_eq!((host.rounds(15, 75).await, server.got().len()), (vec![30, 30, 45, 75], 1));
    assert!(matches!(&host.findings()[..], [it] if it.contains("mail to gone@")), "{:?}", host.findings());
}

#[tokio::test]
async fn a_host_that_takes_over_tells_only_what_the_sender_may_not_have_told() {
    let server = web(|_, _| answer(200, &[], "")).await;
    let failure = rocketmq_agent_domain::vocabulary::cause("notify-fails", "it fails", "");
    for (until, failures, repeats) in [(600, vec![], 0), (600, vec![failure], 1), (60, vec![], 1)] {
        let mut host = Host::new("vm2", &webhook(server.port, "json"));
        host.cluster.hosts[0].report.as_mut().unwrap().config.notify_failures = failures;
        assert!(host.rounds(15, until).await.is_empty());
        host.cluster.seen_from = "vm1".parse().unwrap();
        assert_eq!(host.rounds(until + 15, until + 60).await.len(), repeats);
    }
}

#[tokio::test]
async fn the_next_host_tells_only_the_receivers_that_the_first_cannot_reach() {
    let (reached, limited) =
        (web(|_, _| answer(200, &[], "")).await, web(|_, _| answer(429, &[("retry-after", "9")], "")).await);
    // What a proxy answers to the first host, which has no route.
    let cut = web(|_, body| answer(if body["seen_from"] == "vm1" { 502 } else { 200 }, &[], "")).await;
    let receivers = [reached.port, limited.port, cut.port].map(|port| webhook(port, "json")).concat();
    let (mut first, mut next) = (Host::new("vm1", &receivers), Host::new("vm2", &receivers));
    let mut rounds = async |first: &mut Host, from: u64, to: u64| {
        let mut seconds = Vec::new();
        for second in (from..=to).step_by(15) {
            first.at(second).await;
            next.cluster.hosts[0].report.as_mut().unwrap().config.notify_failures = first.dispatcher.failures();
            seconds.extend(next.rounds(second, second).await);
        }
        seconds
    };
    assert_eq!(rounds(&mut first, 15, 600).await, [45]);
    let of_next = |got: Vec<serde_json::Value>| got.iter().filter(|body| body["seen_from"] == "vm2").count();
    assert_eq!([reached.got(), limited.got(), cut.got()].map(of_next), [0, 0, 1]);
    write(first.folder.path(), "[[webhook]]\nurl = s3cret\n");
    assert_eq!(rounds(&mut first, 615, 615).await, [615, 615], "a host with a broken file hands all on");
}

#[tokio::test]
async fn a_program_of_each_host_runs_there_after_a_start_and_when_masters_change() {
    let out = tempfile::NamedTempFile::new().unwrap();
    fs::set_permissions(out.path(), std::os::unix::fs::PermissionsExt::from_mode(0o666)).unwrap();
    let script =
        format!("echo \"[$ROCKETMQ_MASTERS_HERE]\" | dd of={} oflag=append conv=notrunc,nocreat", out.path().display());
    let user = if accounts::is_root() { "user = \"nobody\"" } else { "" };
    let program = format!("[[program]]\ncommand = [\"/bin/sh\", \"-c\", '{script}']\neach_host = true\n{user}\n");
    let mut host = Host::new("vm2", &program);
    assert_eq!(host.rounds(0, 60).await, [0]);
    host.restart();
    host.cluster.seen_from = "vm1".parse().unwrap();
    assert_eq!(host.rounds(75, 120).await, [75]);
    host.cluster.hosts[0].report.as_mut().unwrap().instances[1].answers = false;
    assert_eq!(host.rounds(135, 180).await, [135]);
    assert_eq!(fs::read_to_string(out.path()).unwrap(), "[]\n[broker-a]\n[]\n");
}

/// Swaps the roles of broker-a's members, while an operation does so or without one.
async fn attempts_after_a_new_master(format: &str, is_planned: bool) -> usize {
    let server = web(|_, _| answer(200, &[], "ok")).await;
    let mut host = Host::new("vm1", &webhook(server.port, format));
    let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/incidents/healthy.json"));
    host.cluster = ClusterReport { seen_from: host.cluster.seen_from.clone(), ..serde_json::from_str(text).unwrap() };
    host.rounds(0, 90).await;
    let operation = serde_json::json!([{
        "name": "switchover-broker-a", "author": null, "asked_on": null, "asked_at": null, "waits_since": 0,
        "waits": {"id": "operation-waits", "what": "", "fix": ""}, "group": "broker-a",
    }]);
    if is_planned {
        host.cluster.hosts[0].report.as_mut().unwrap().operations = serde_json::from_value(operation).unwrap();
    }
    host.at(105).await;
    for report in host.cluster.hosts.iter_mut().filter_map(|it| it.report.as_mut()) {
        report.operations.clear();
        let member = report.instances.iter_mut().find(|it| it.instance.as_str() == "broker-a").unwrap();
        member.role = if member.role == Role::Master { Role::Slave } else { Role::Master };
    }
    host.rounds(120, 300).await.len()
}

#[tokio::test]
async fn a_planned_change_of_master_reaches_only_those_that_may_move_an_address() {
    assert_eq!(attempts_after_a_new_master("slack", true).await, 0);
    assert_eq!(attempts_after_a_new_master("slack", false).await, 1);
    assert_eq!(attempts_after_a_new_master("json", true).await, 1);
}
