//! Decides when a broker that has run with 5.x may start with 4.x, which never delivers timer messages. Its turn asks the
//! running process. A crash or a boot has no turn, so a *bar* keeps its unit from starting until the agent has looked.

use crate::{desired::Instance, observed::process::ProcessState};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Facts {
    /// It has run with 5.x. The bar replaces this note.
    pub has_run_5: bool,
    pub is_barred: bool,
    /// A person has given up what 4.x cannot read.
    pub is_waived: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Set the bar, before the unit gets 4.x.
    Bar,
    /// Lift the bar if the store shows nothing that needs 5.x. Otherwise the broker waits for a person.
    CheckStore,
    Lift,
    /// The cluster file has 5.x again. A start that waits at the bar has 4.x, so stop it before the bar goes.
    Cancel,
}

/// Returns what is due before the loop writes a broker's unit, or starts it.
pub fn step(instance: &Instance, process: Option<&ProcessState>, facts: Facts) -> Option<Step> {
    let is_stopped = matches!(process, Some(ProcessState::Stopped { .. }));
    let is_back = matches!(process, Some(ProcessState::Running { fingerprint, .. }) if *fingerprint == instance.launch.fingerprint);
    match facts {
        _ if instance.version.is_5() => (facts.is_barred && is_stopped).then_some(Step::Cancel),
        Facts { has_run_5: false, is_barred: false, .. } => None,
        _ if facts.is_waived || is_back => Some(Step::Lift),
        _ if is_stopped => Some(Step::CheckStore),
        _ => (!facts.is_barred).then_some(Step::Bar),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        health::member::tests::instance,
        vocabulary::{Timestamp, Version},
    };

    const OF_5: Facts = Facts { has_run_5: true, is_barred: false, is_waived: false };
    const BARRED: Facts = Facts { has_run_5: false, is_barred: true, is_waived: false };

    /// Returns the steps for a process that is unknown, has another launch, has the wanted one, and is stopped.
    fn steps(major: u16, facts: Facts) -> [Option<Step>; 4] {
        let instance = Instance { version: Version::new(major, 5, 0), ..instance("controller") };
        let running =
            |it: &str| Some(ProcessState::Running { pid: 7, started_at: Timestamp(1), fingerprint: it.into() });
        [None, running("other"), running(&instance.launch.fingerprint), Some(ProcessState::never_started())]
            .map(|process| step(&instance, process.as_ref(), facts))
    }

    #[test]
    fn a_broker_of_5_x_starts_with_4_x_only_after_a_look_at_its_store() {
        assert_eq!(steps(4, OF_5), [Step::Bar, Step::Bar, Step::Lift, Step::CheckStore].map(Some));
        assert_eq!(steps(4, BARRED), [None, None, Some(Step::Lift), Some(Step::CheckStore)]);
        assert_eq!(steps(4, Facts { is_waived: true, ..BARRED }), [Some(Step::Lift); 4]);
    }

    #[test]
    fn a_broker_that_keeps_its_release_is_not_barred() {
        assert_eq!([steps(4, Facts::default()), steps(5, OF_5)], [[None; 4]; 2]);
        assert_eq!(steps(5, BARRED), [None, None, None, Some(Step::Cancel)]);
    }
}
