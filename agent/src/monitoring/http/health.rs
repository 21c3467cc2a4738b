//! The texts and the status of `/readyz` and `/health/…`, from a host's report. Nothing is judged here: the report
//! already says what is ready.

use super::answer::Answer;
use axum::http::StatusCode;
use rocketmq_agent_domain::{
    health::{
        access::Serves,
        finding,
        report::{HostReport, InstanceReport, State, in_words},
        service::Member,
    },
    language::Text,
    vocabulary::{Cause, InstanceName, Role, Size},
};
use std::fmt::Write;

/// Reasons that a NameServer may have while it serves clients: they concern the controller inside it.
const OF_THE_CONTROLLER: [&str; 3] = [finding::NO_LEADER.id, finding::LEADERS_DIFFER.id, finding::NOT_ANSWERING.id];

/// Answers `/readyz`.
pub(super) fn readyz(report: &HostReport) -> Answer {
    if report.ready {
        return Answer::text(StatusCode::OK, "ready\n");
    }
    let lines: String = why_not(report).iter().map(|reason| format!("{}\n", reason)).collect();
    Answer::text(StatusCode::SERVICE_UNAVAILABLE, lines)
}

/// Answers `/readyz?verbose`.
pub(super) fn verbose(report: &HostReport) -> Answer {
    let mut text = String::from(if report.ready { "ready\n" } else { "not ready\n" });
    // Writing to a String cannot fail.
    for instance in &report.instances {
        let mark = if instance.is_ready() { '+' } else { '-' };
        let _ = write!(text, "[{mark}] {} {} {}: ", instance.instance, instance.role_in_words(), instance.address);
        let _ = match (instance.role, instance.lag) {
            (Role::Slave, Some(lag)) => writeln!(text, "{}, {} behind its master", instance.state, lag),
            (Role::Master, Some(lag)) => writeln!(text, "{}, its slave is {} behind", instance.state, lag),
            _ => writeln!(text, "{}", instance.state),
        };
        for (word, causes) in [("why", &instance.reasons), ("warning", &instance.warnings)] {
            for cause in causes {
                let _ = writeln!(text, "    {word}: {}", in_words(cause));
            }
        }
    }
    if report.witness {
        let mark = if report.ready { '+' } else { '-' };
        let _ = writeln!(text, "[{mark}] witness: runs no instance; config sync: {}", report.config.standing);
    }
    for blocked in &report.blocked {
        let scope = blocked.instance.as_ref().map_or(report.host.as_str(), InstanceName::as_str);
        let _ = writeln!(text, "[-] {scope}: {}", in_words(&blocked.cause));
    }
    for instance in &report.not_in_file {
        let _ = writeln!(text, "[!] {instance}: runs but is not in the cluster file");
    }
    for remark in &report.config.remarks {
        let _ = writeln!(text, "[!] config: {}", remark);
    }
    for step in &report.steps {
        let _ = writeln!(text, "doing: {}", step);
    }
    let status = if report.ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    Answer::text(status, text)
}

/// Returns why the host is not ready. Never empty, or a person would see a blank 503.
fn why_not(report: &HostReport) -> Vec<Text> {
    let reasons = report.reasons();
    match (reasons.is_empty(), report.steps.is_empty()) {
        (false, _) => reasons,
        (true, false) => report.steps.iter().map(|step| text!("{}: {step}", "{}：{step}", report.host)).collect(),
        (true, true) => vec![text!("{}: not ready, for an unknown reason", "{}：未就绪，原因未知", report.host)],
    }
}

/// The answers for one instance, by the role that is asked for.
#[derive(Debug)]
pub(super) struct InstanceAnswers {
    pub any: Answer,
    pub master: Answer,
    pub slave: Answer,
}

impl InstanceAnswers {
    pub fn new(instance: &InstanceReport) -> Self {
        let any = any_role(instance);
        let as_role = |role| if instance.role == role { any.clone() } else { other_role(instance, role) };
        Self { master: as_role(Role::Master), slave: as_role(Role::Slave), any }
    }
}

fn any_role(instance: &InstanceReport) -> Answer {
    if instance.is_ready() {
        return Answer::text(StatusCode::OK, "ready\n");
    }
    // Without a leader, all NameServers are in this state at once. Clients must still find the brokers that serve.
    let is_its = |cause: &Cause| OF_THE_CONTROLLER.contains(&cause.id.as_str());
    if instance.role == Role::Namesrv && instance.answers && instance.reasons.iter().all(is_its) {
        return Answer::text(StatusCode::OK, "serves clients; its controller is not ready\n");
    }
    let reasons = instance.reasons.iter().map(|cause| format!("{}\n", in_words(cause)));
    let text: String = std::iter::once(format!("{}\n", instance.state)).chain(reasons).collect();
    Answer::text(StatusCode::SERVICE_UNAVAILABLE, text)
}

/// Answers 503 for a broker that runs here in the other role. A role can move between hosts. A load balancer that asks
/// every host for the master must see "not this one", not "wrong question".
fn other_role(instance: &InstanceReport, asked: Role) -> Answer {
    let name = &instance.instance;
    match instance.role {
        role if !role.is_broker() => {
            let what = if role == Role::Namesrv { "NameServer" } else { role.word() };
            Answer::text(StatusCode::NOT_FOUND, format!("{name} is a {what}, never a {asked}\n"))
        }
        role => Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{name} is a {role} here\n")),
    }
}

/// Answers `/health/{instance}/slave?max_lag=…`. The limit of the request replaces the cluster file's.
pub(super) fn slave_within(instance: &InstanceReport, max_lag: Size) -> Answer {
    if instance.role != Role::Slave {
        return other_role(instance, Role::Slave);
    }
    let only_lags =
        instance.state == State::NotReady && instance.reasons.iter().all(|cause| finding::LAGGING_SLAVE.is(cause));
    if !instance.is_ready() && !only_lags {
        return any_role(instance);
    }
    let (status, text) = match instance.lag {
        Some(lag) if lag.is_within(max_lag) => (StatusCode::OK, format!("ready, {lag} behind\n")),
        Some(lag) => {
            let text = format!("it is {lag} behind its master, and at most {max_lag} is asked for\n");
            (StatusCode::SERVICE_UNAVAILABLE, text)
        }
        None => (StatusCode::SERVICE_UNAVAILABLE, "how far it is behind its master is unknown\n".to_owned()),
    };
    Answer::text(status, text)
}

/// Answers `/health/{instance}/writable`: whether this host's member of the group acknowledges sends, ready or not.
pub(super) fn writable(report: &HostReport, instance: &InstanceReport) -> Answer {
    match (Member::reported(&report.host, report.mode, instance).takes_sends, instance.access.copies) {
        (Some(Serves::Yes), Some(copies)) => Answer::text(StatusCode::OK, format!("writable; copies: {copies}\n")),
        (Some(Serves::Yes), None) => Answer::text(StatusCode::OK, "writable\n"),
        (Some(serves), _) => refusal("writable", serves, instance),
        (None, _) => other_role(instance, Role::Master),
    }
}

/// Answers `/health/{instance}/readable`: whether consumers can read from this host's member of the group.
pub(super) fn readable(report: &HostReport, instance: &InstanceReport) -> Answer {
    match Member::reported(&report.host, report.mode, instance).serves_reads {
        _ if !instance.role.is_broker() => other_role(instance, Role::Master),
        Serves::Yes => Answer::text(StatusCode::OK, "readable\n"),
        serves => refusal("readable", serves, instance),
    }
}

fn refusal(word: &str, serves: Serves, instance: &InstanceReport) -> Answer {
    let first = if serves == Serves::No { format!("not {word}\n") } else { format!("not known to be {word}\n") };
    let causes = instance.reasons.iter().chain(&instance.warnings).map(|cause| format!("{}\n", in_words(cause)));
    Answer::text(StatusCode::SERVICE_UNAVAILABLE, std::iter::once(first).chain(causes).collect::<String>())
}

/// Answers 404 and lists what runs here.
pub(super) fn not_here(report: &HostReport) -> Answer {
    let instances: Vec<String> = report
        .instances
        .iter()
        .map(|instance| match instance.role {
            role if role.is_broker() => format!("{} ({role})", instance.instance),
            _ => instance.instance.to_string(),
        })
        .collect();
    let has = if instances.is_empty() { "nothing".to_owned() } else { instances.join(", ") };
    Answer::text(StatusCode::NOT_FOUND, format!("{} does not run it; it runs {has}\n", report.host))
}
