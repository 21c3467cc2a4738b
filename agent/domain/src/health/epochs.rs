//! The rules for an elected member whose epoch differs from the controllers'. [`super::deadlock`] says how that comes about.

use super::{Findings, facts::Epochs, finding, report::InstanceReport};
use std::fmt::Display;

pub(super) fn judge_epochs(epochs: Epochs, report: &InstanceReport, findings: &mut Findings) {
    let values: [(&str, &dyn Display); 3] =
        [("own", &epochs.own), ("other", &epochs.of_controllers), ("instance", &report.instance)];
    if epochs.are_stuck() {
        findings.reasons.push(finding::EPOCH_AHEAD.with(&values));
    } else if epochs.are_ahead() {
        findings.warnings.push(finding::GROUP_AHEAD.with(&values));
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::health::member::tests::{ids, judged};

    #[test]
    fn a_member_that_counts_more_elections_than_the_controllers_is_not_ready() {
        for (own, leads, is_stuck) in [(8, true, true), (6, false, true), (6, true, false), (5, false, false)] {
            let epochs = Some(Epochs { own, of_controllers: 6, leads, has_heir: false });
            let report = judged("controller", 1, |facts| facts.members.as_mut().unwrap().epochs = epochs);
            assert_eq!(ids(&report.reasons) == ["epoch-ahead"], is_stuck, "{epochs:?}");
        }
    }

    #[test]
    fn a_whole_group_that_is_ahead_is_ready_and_names_a_switchover() {
        let epochs = Some(Epochs { own: 602, of_controllers: 6, leads: true, has_heir: true });
        let report = judged("controller", 1, |facts| facts.members.as_mut().unwrap().epochs = epochs);
        assert!(report.is_ready() && report.warnings[0].fix.contains("group switchover"), "{report:?}");
    }
}
