//! Decides whether an instance is ready, in the sense of RocketMQ's clients, and if not, why. In: what was expected and
//! what was found. Out: reasons that a person can act on; no reason means ready.

pub mod access;
pub mod acks;
pub mod advice;
pub(crate) mod broker;
pub mod busy;
pub mod cluster;
pub mod consumers;
mod controller;
pub mod cut_off;
pub mod deadlock;
pub mod delays;
pub mod disk;
pub mod dispatch;
pub mod drained;
pub mod durability;
mod epochs;
pub mod facts;
pub mod fence;
pub mod finding;
pub mod forecast;
pub mod hang;
pub mod in_sync;
pub mod lag;
pub mod lease;
pub mod listing;
pub mod lost_host;
pub(crate) mod member;
pub mod namesrv;
pub mod permission;
mod pressure;
mod proxy;
pub mod quiescence;
pub mod readers;
pub mod reboot;
pub mod recount;
pub mod recovery;
mod registration;
pub mod report;
pub mod routes;
pub mod service;
pub mod sighting;
pub mod statistics;
pub mod summary;
pub mod sync_policy;
pub mod topics;
pub mod turn;
pub mod verdict;
pub mod witness;

use crate::{
    desired::Instance,
    observed::{self, process::ProcessState},
    vocabulary::{Cause, Fact},
};
use facts::ServiceFacts;
use report::{InstanceReport, State};

/// The reasons and warnings found for an instance.
#[derive(Debug, Default)]
struct Findings {
    reasons: Vec<Cause>,
    warnings: Vec<Cause>,
}

/// Judges one instance. `service` is `None` until the agent has probed the process for the first time.
pub fn judge_instance(
    instance: &Instance,
    process: &Fact<ProcessState>,
    service: Option<&ServiceFacts>,
) -> InstanceReport {
    let mut report = InstanceReport::new(instance);
    let mut findings = Findings::default();
    let running = judge_process(process, &mut report, &mut findings);
    if running {
        match service {
            None => findings.reasons.push(finding::STARTING.with(&[])),
            Some(ServiceFacts::Namesrv(Fact::Known(lacks), inside)) => {
                namesrv::judge_namesrv(lacks, &mut findings);
                match inside {
                    Some(Fact::Known(facts)) => controller::judge_controller(facts, &mut report, &mut findings),
                    Some(Fact::Unknown(why)) => findings.reasons.push(not_answering(why)),
                    None => {}
                }
                report.answers = true;
            }
            Some(ServiceFacts::Jar(Fact::Known(()))) => report.answers = true,
            Some(ServiceFacts::Namesrv(Fact::Unknown(why), _)) => findings.reasons.push(not_answering(why)),
            Some(ServiceFacts::Jar(Fact::Unknown(why))) => findings.reasons.push(not_answering(why)),
            Some(ServiceFacts::Proxy(facts)) => proxy::judge_proxy(facts, &mut report, &mut findings),
            Some(ServiceFacts::Controller(Fact::Known(facts))) => {
                controller::judge_controller(facts, &mut report, &mut findings)
            }
            Some(ServiceFacts::Controller(Fact::Unknown(why))) => findings.reasons.push(not_answering(why)),
            Some(ServiceFacts::Broker(facts)) => broker::judge_broker(instance, facts, &mut report, &mut findings),
        }
        report.state = match (&findings.reasons[..], report.answers) {
            ([], _) => State::Ready,
            (_, true) => State::NotReady,
            (_, false) => State::Starting,
        };
    }
    report.reasons = findings.reasons;
    report.warnings = findings.warnings;
    report
}

fn not_answering(why: &str) -> Cause {
    finding::NOT_ANSWERING.with(&[("why", &why)])
}

/// Reports the state of the process; returns whether it runs.
fn judge_process(process: &Fact<ProcessState>, report: &mut InstanceReport, findings: &mut Findings) -> bool {
    match process {
        Fact::Unknown(why) => {
            report.state = State::Unknown;
            findings.reasons.push(observed::finding::PROCESS_UNKNOWN.with(&[("why", why)]));
        }
        Fact::Known(ProcessState::Running { pid, started_at, .. }) => {
            report.pid = Some(*pid);
            report.started_at = Some(*started_at);
            return true;
        }
        Fact::Known(ProcessState::Stopping { pid }) => {
            report.state = State::Stopping;
            report.pid = Some(*pid);
            findings.reasons.push(finding::STOPPING.with(&[]));
        }
        Fact::Known(ProcessState::Stopped { last_exit, cause: why, failures, quarantined, next_start_at, .. }) => {
            report.state = if *quarantined { State::Quarantined } else { State::Stopped };
            report.next_start_at = *next_start_at;
            report.failures = *failures;
            findings.reasons.push(why.clone().unwrap_or_else(|| match last_exit {
                Some(exit) => finding::STOPPED_WITH.with(&[("exit", exit)]),
                None => finding::STOPPED.with(&[]),
            }));
        }
    }
    false
}

#[cfg(test)]
mod tests;
