//! Instances of a drained host, and the end of a drain.

use super::*;
use crate::{
    health::{drained, report::HostReport},
    placement::drained::Drained,
    vocabulary::Boot,
};

/// Judges the master of a host that was due back at 5.
fn master(permission: u64, now: u64) -> InstanceReport {
    let instance = instance("2m-2s-sync", "broker-a");
    let facts = ServiceFacts::Broker(Box::new(BrokerFacts { permission: Some(permission), ..healthy(&instance) }));
    let mut report = judge_instance(&instance, &running(), Some(&facts));
    let shown = fence::Shown { fences: [fence::Fence::HostDrain].into(), ..fence::Shown::default() };
    fence::tell(&instance, &shown, || unreachable!(), &mut report);
    let drain = Drained { until: Some(Timestamp(5)), ..Drained::default() };
    drained::judge(Some(&drain), &instance, Some(&facts), (Timestamp(now), |at| at.0.to_string()), &mut report);
    report
}

#[test]
fn a_drain_reports_a_missing_fence_and_that_it_is_overdue() {
    assert_eq!(ids(&master(6, 1).warnings), ["fence-pending"]);
    assert_eq!(ids(&master(4, 5).warnings), [""; 0]);
    assert_eq!(ids(&master(4, 6).warnings), ["drain-overdue"]);
}

#[test]
fn a_drain_ends_by_itself_only_after_a_boot_and_in_sync() {
    let boot = |first_process| Some(Boot { id: "kernel".to_owned(), first_process: Some(first_process) });
    let placement = place(&read(&FILE.replace("MODE", "2m-2s-sync")).unwrap(), None).unwrap();
    let ends = |then: Option<Boot>, now: Option<Boot>, instance: InstanceReport| {
        let mut report: HostReport = serde_json::from_value(serde_json::json!({
            "host": "vm1", "cluster": "", "mode": "2m-2s-sync", "rocketmq": "5.5.0", "agent": "", "at": 1, "cluster_file": "",
            "placement": "", "ready": false, "blocked": [], "steps": [], "not_in_file": [], "instances": [instance],
        }))
        .unwrap();
        report.config.boot = now;
        let drain = Drained { boot: then, ..Drained::default() };
        drained::has_returned(&placement.drain(&report.host, drain, false).unwrap(), &report)
    };
    let in_sync = || master(4, 6);
    assert!(ends(boot(1), boot(2), in_sync()));
    assert!(!ends(boot(1), boot(1), in_sync()), "it is overdue, but was never off");
    assert!(!ends(None, boot(2), in_sync()), "--keep");
    let behind =
        judged("2m-2s-sync", "broker-b", |facts| facts.pairs[0].ha_connection = Fact::Known(HaConnection::Missing));
    assert!(!ends(boot(1), boot(2), behind));
}
