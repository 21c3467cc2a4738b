//! The rules for the disk that holds a store. RocketMQ looks at the used part of the whole partition, so files of other
//! programs count too (DefaultMessageStore.CleanCommitLogService, 4.7.0 to 5.5.0).

use super::{Findings, facts::Runtime, finding};
use super::{fence::Fence, report::InstanceReport};
use crate::rocketmq::DISK_REFUSES;
use crate::vocabulary::{Cause, Role};

/// From this ratio on, RocketMQ deletes its oldest messages, expired or not (diskSpaceCleanForciblyRatio).
const DELETES: f64 = 0.85;
/// Warns some time before that.
const NEARLY: f64 = 0.80;
/// The agent warns if a disk will be full in less time than this: one day to react.
const SOON_MINUTES: u64 = 24 * 60;

/// Returns the findings for a disk of which this part is used, the worst first.
pub fn of_use(used: Option<f64>) -> Vec<Cause> {
    let used = used.unwrap_or_default();
    let found: &[_] = match () {
        () if used >= DISK_REFUSES => &[finding::DISK_REFUSES],
        () if used >= DELETES => &[finding::DISK_DELETES, finding::DISK_NEARLY_FULL],
        () if used >= NEARLY => &[finding::DISK_NEARLY_FULL],
        () => &[],
    };
    found.iter().map(|it| it.with(&[("percent", &(used * 100.0).floor())])).collect()
}

pub(super) fn judge_disk(runtime: &Runtime, findings: &mut Findings) {
    findings.reasons.extend(runtime.has_failed_disk.then(|| finding::DISK_FAILED.with(&[])));
    let Some(used) = runtime.disk_used else { return };
    let percent = (used * 100.0).floor();
    if used >= DISK_REFUSES { &mut findings.reasons } else { &mut findings.warnings }.extend(of_use(Some(used)));
    if let Some(filling) = runtime.filling.filter(|filling| filling.minutes < SOON_MINUTES) {
        let speed = format!("{:.1}", filling.per_hour * 100.0);
        let (unit, left) = match filling.minutes {
            minutes @ 0..120 => ("minutes", minutes),
            minutes => ("hours", minutes / 60),
        };
        findings.warnings.push(finding::DISK_FILLS.with(&[("percent", &percent), ("speed", &speed), (unit, &left)]));
    }
}

/// Returns whether a master takes no sends because of its disk.
pub fn must_hand_over(it: &InstanceReport) -> bool {
    it.role == Role::Master && (it.fences.contains(&Fence::DiskFull) || it.fences.contains(&Fence::DiskFailed))
}

/// Returns whether a member could take the sends of such a master. One that already deletes unexpired files could not for long.
pub fn can_take_over(it: &InstanceReport) -> bool {
    let deletes =
        |cause: &Cause| cause.values.get("percent").and_then(|it| it.parse::<f64>().ok()) >= Some(DELETES * 100.0);
    it.is_ready() && !it.warnings.iter().any(|cause| finding::DISK_NEARLY_FULL.is(cause) && deletes(cause))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::health::forecast::Filling;

    fn found(used: Option<f64>) -> (Vec<String>, Vec<String>) {
        let mut findings = Findings::default();
        judge_disk(&Runtime { disk_used: used, ..Runtime::default() }, &mut findings);
        let words = |causes: Vec<crate::vocabulary::Cause>| causes.into_iter().map(|cause| cause.what.into()).collect();
        (words(findings.reasons), words(findings.warnings))
    }

    #[test]
    fn a_disk_that_will_be_full_within_a_day_is_named_with_the_time_that_is_left() {
        let found = |minutes| {
            let mut findings = Findings::default();
            let filling = Some(Filling { per_hour: 0.0525, minutes });
            judge_disk(&Runtime { disk_used: Some(0.6), filling, ..Runtime::default() }, &mut findings);
            findings.warnings.pop().map(|cause| cause.what)
        };
        let said = "its disk is 60 % full and grows by 5.2 % an hour: it reaches 90 % in about 5 h";
        assert_eq!(found(343).as_deref(), Some(said));
        assert!(found(119).is_some_and(|said| said.ends_with("90 % in about 119 min")));
        assert_eq!(found(24 * 60), None);
    }

    #[test]
    fn a_disk_is_named_before_it_is_full_and_then_as_the_reason() {
        assert_eq!(found(None), (vec![], vec![]));
        assert_eq!(found(Some(0.799)), (vec![], vec![]));
        assert!(found(Some(0.8)).1[0].starts_with("its disk is 80 % full; at 90 %"));
        assert!(found(Some(0.899)).1[0].contains("deletes its oldest messages before they expire"));
        assert!(found(Some(0.9)).0[0].starts_with("its disk is 90 % full; from 90 % on RocketMQ accepts no messages"));
    }
}
