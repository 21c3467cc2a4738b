//! Reports the instances of a drained host: they run, but clients must not use them.

use super::{
    finding::{DRAINED, GROUP_LEAVES, NEW_MASTER, READ_ONLY},
    report::{InstanceReport, State},
};
use crate::{desired::Instance, placement::drained::Drained, vocabulary::Timestamp};
use std::fmt::Display;

/// Reports what an operator takes out of service: the host, or the instance's group.
pub fn judge(
    drained: Option<&Drained>,
    instance: &Instance,
    in_words: impl Fn(Timestamp) -> String,
    report: &mut InstanceReport,
) {
    if let Some(drained) = drained {
        tell(drained, in_words, report);
    }
    if instance.broker.as_ref().is_some_and(|broker| broker.is_retiring) {
        leaves(report);
    }
}

/// Reports the drain itself instead of its effects.
fn tell(drained: &Drained, in_words: impl Fn(Timestamp) -> String, report: &mut InstanceReport) {
    report.reasons.retain(|cause| !READ_ONLY.is(cause));
    let why = Some(&drained.why as &dyn Display).filter(|_| !drained.why.is_empty());
    let until = drained.until.map(in_words);
    report.reasons.push(DRAINED.with_known(&[("why", why), ("until", until.as_ref().map(|until| until as _))]));
    if report.state == State::Ready {
        report.state = State::NotReady;
    }
}

/// Reports that the group of an instance is being removed. The instance stays ready: everything on it can be read.
fn leaves(report: &mut InstanceReport) {
    report.reasons.retain(|cause| !READ_ONLY.is(cause));
    report.warnings.push(GROUP_LEAVES.with(&[("group", &report.instance)]));
    if report.state == State::NotReady && report.reasons.is_empty() {
        report.state = State::Ready;
    }
}

/// Reports that a master is fenced because it is new.
pub fn is_new(instance: &Instance, report: &mut InstanceReport) {
    let groups: Vec<&str> = instance.broker.iter().flat_map(|it| &it.topics_from).map(|it| it.as_str()).collect();
    for cause in report.reasons.iter_mut().filter(|cause| READ_ONLY.is(cause)) {
        *cause = NEW_MASTER.with(&[("groups", &groups.join(", "))]);
    }
}

/// Returns whether the agent's own fence is the only thing that keeps an instance from serving.
pub fn could_serve(report: &InstanceReport) -> bool {
    report.answers && report.reasons.iter().all(|cause| DRAINED.is(cause) || NEW_MASTER.is(cause))
}
