//! Keeps the cause of the last end while an instance starts again. An instance that fails repeatedly runs for a moment
//! in between, and people must still see the cause.

use rocketmq_agent_domain::{
    health::report::{InstanceReport, State},
    observed::process::ProcessState,
    vocabulary::{Cause, Fact, InstanceName},
};
use std::collections::BTreeMap;

pub(super) fn remember(
    ends: &mut BTreeMap<InstanceName, Cause>,
    name: &InstanceName,
    process: &Fact<ProcessState>,
    report: &mut InstanceReport,
) {
    match process {
        Fact::Known(ProcessState::Stopped { cause: Some(cause), failures: 1.., .. }) => {
            ends.insert(name.clone(), cause.clone());
        }
        // That end explains no later stop or silence, also if the instance never became ready.
        Fact::Known(ProcessState::Stopped { .. }) => drop(ends.remove(name)),
        _ if report.answers => drop(ends.remove(name)),
        _ => {}
    }
    if let Some(cause) = ends.get(name).filter(|_| report.state == State::Starting) {
        report.warnings.push(cause.of_previous_process());
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::{
        health::cluster::ClusterReport,
        vocabulary::{Timestamp, cause},
    };

    #[test]
    fn an_end_is_forgotten_when_the_next_process_answers_or_is_stopped() {
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
        let cluster: ClusterReport = serde_json::from_str(text).unwrap();
        let blank = InstanceReport { warnings: Vec::new(), ..cluster.instances().next().unwrap().1.clone() };
        let runs = ProcessState::Running { pid: 7, started_at: Timestamp(0), fingerprint: String::new() };
        let mut crashed = ProcessState::held(None, cause("ended", "it ended", ""));
        if let ProcessState::Stopped { failures, .. } = &mut crashed {
            *failures = 1;
        }
        for (process, state) in [(runs.clone(), State::NotReady), (ProcessState::never_started(), State::Stopped)] {
            let mut ends = BTreeMap::new();
            let mut warnings = |process: &ProcessState, state| {
                let mut report = InstanceReport { state, answers: state == State::NotReady, ..blank.clone() };
                remember(&mut ends, &blank.instance, &Fact::Known(process.clone()), &mut report);
                report.warnings.len()
            };
            assert_eq!([warnings(&crashed, State::Stopped), warnings(&runs, State::Starting)], [0, 1]);
            assert_eq!([warnings(&process, state), warnings(&runs, State::Starting)], [0, 0]);
        }
    }
}
