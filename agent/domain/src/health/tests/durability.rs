//! The flush mode of a sync master.

use super::*;
use crate::{
    health::durability::{Alone, Running, Shared, Slaves, Step, next},
    rocketmq::{
        flush::{self, Flush},
        properties,
    },
};

const LONG: Duration = Duration::from_secs(60);
const THERE: Slaves = Slaves::Reach(1000);

/// Returns all steps that follow each other without a pause.
fn steps(flush: Option<Flush>, waits_for: u32, wanted: Option<u32>, slaves: Slaves, shared: Duration) -> Vec<Step> {
    let mut running = Running { flush, waits_for };
    let take = || {
        let step = next(running, wanted, slaves, shared)?;
        match step {
            Step::Flush(flush) => running.flush = Some(flush),
            Step::WaitFor(count) => running.waits_for = count,
        }
        Some(step)
    };
    std::iter::from_fn(take).take(5).collect()
}

#[test]
fn a_master_waits_for_its_disk_before_it_acknowledges_alone() {
    let lowered = steps(Some(Flush::Async), 2, Some(1), THERE, LONG);
    assert_eq!(lowered, [Step::Flush(Flush::Sync), Step::WaitFor(1)]);
    assert_eq!(steps(Some(Flush::Async), 3, Some(2), THERE, LONG), [Step::WaitFor(2)], "two hosts still have it");
}

#[test]
fn a_master_stops_waiting_for_its_disk_after_sends_in_flight_have_ended() {
    assert_eq!(steps(Some(Flush::Sync), 1, Some(2), THERE, Duration::ZERO), [Step::WaitFor(2)]);
    assert_eq!(steps(Some(Flush::Sync), 2, None, THERE, Duration::from_secs(4)), []);
    assert_eq!(steps(Some(Flush::Sync), 2, None, THERE, Duration::from_secs(5)), [Step::Flush(Flush::Async)]);
}

#[test]
fn a_master_that_is_alone_or_doubts_its_slave_waits_for_its_disk_at_once() {
    for (waits_for, slaves) in [(1, THERE), (1, Slaves::Unknown), (2, Slaves::Doubtful)] {
        assert_eq!(steps(Some(Flush::Async), waits_for, None, slaves, LONG), [Step::Flush(Flush::Sync)]);
        assert_eq!(steps(Some(Flush::Sync), waits_for, None, slaves, LONG), []);
    }
}

#[test]
fn a_slave_is_doubted_if_it_is_longer_or_its_master_has_forked() {
    let mut facts = healthy(&instance("2m-2s-sync", "broker-a"));
    assert_eq!([Slaves::of(&facts, false), Slaves::of(&facts, true)], [THERE, Slaves::Doubtful]);
    facts.pairs[0].ha_connection = Fact::Known(HaConnection::Missing);
    assert_eq!(Slaves::of(&facts, false), Slaves::Unknown);
    facts.pairs[0].partner = Fact::Known(PartnerFacts { min_offset: Some(0), max_offset: 1001 });
    assert_eq!(Slaves::of(&facts, false), Slaves::Doubtful);
}

#[test]
fn only_a_sync_master_that_started_with_the_marker_is_switched() {
    let of = |text: &str| Running::of(&properties::parse(text.as_bytes()));
    let switched = format!("brokerRole=SYNC_MASTER\n{}flushDiskType=ASYNC_FLUSH\n", flush::lines());
    assert_eq!(of(&switched), Some(Running { flush: Some(Flush::Async), waits_for: 2 }));
    assert_eq!(of(&switched.replace("SYNC_MASTER", "SLAVE")), None);
    let earlier = of("brokerRole=SYNC_MASTER\nflushDiskType=ASYNC_FLUSH\ninSyncReplicas=1\n");
    assert_eq!(earlier, Some(Running { flush: None, waits_for: 1 }));
    assert_eq!(steps(None, 2, Some(1), Slaves::Doubtful, LONG), [Step::WaitFor(1)]);
}

#[test]
fn a_slave_has_caught_up_when_it_has_all_that_was_acknowledged_alone() {
    let (mut shared, at) = (Shared::default(), Duration::from_secs);
    let running = |waits_for| Running { flush: None, waits_for };
    shared.look(at(1), running(1), THERE, 1000);
    assert!(!shared.has_caught_up(THERE), "it still acknowledges alone");
    shared.look(at(2), running(2), THERE, 1200);
    assert!(!shared.has_caught_up(THERE));
    shared.look(at(9), running(2), Slaves::Reach(1200), 5000);
    assert_eq!((shared.has_caught_up(Slaves::Reach(1200)), shared.lasts(at(9))), (true, at(7)));
    shared.look(at(10), running(2), Slaves::Unknown, 5000);
    assert_eq!(shared.lasts(at(20)), Duration::ZERO);
}

#[test]
fn a_second_time_alone_keeps_the_first_start_and_the_weaker_promise() {
    let first = Alone { since: Timestamp(1), offset: 10, flushed: false };
    assert_eq!(first.and(Alone { since: Timestamp(2), offset: 20, flushed: true }), first);
}

#[test]
fn a_broker_of_an_earlier_agent_is_exposed_and_stays_ready() {
    let with = |mode: &str, lines: String| {
        let report = judged(mode, "broker-a", |facts| {
            let Fact::Known(config) = &mut facts.config else { panic!() };
            config.extend(properties::parse(format!("{lines}flushDiskType=ASYNC_FLUSH\n").as_bytes()));
        });
        (report.state, ids(&report.warnings).join(" "))
    };
    assert_eq!(with("2m-2s-sync", String::new()), (State::Ready, "flush-exposed".to_owned()));
    assert_eq!(with("2m-2s-sync", flush::lines()), (State::Ready, String::new()));
    assert_eq!(with("2m-2s-async", String::new()), (State::Ready, String::new()));
}

#[test]
fn the_agent_manages_the_flush_mode_unless_the_file_decides_it() {
    let manages = |version: &str, line: &str| {
        let file = format!("[broker.config]\n{line}\n{FILE}").replace("MODE", "2m-2s-sync").replace("5.5.0", version);
        ["broker-a", "broker-b"].map(|name| of_file(&file, name).broker.unwrap().manages_flush)
    };
    assert_eq!([manages("5.5.0", ""), manages("4.9.4", "transientStorePoolEnable = false")], [[true; 2]; 2]);
    for line in [
        "flushDiskType = \"ASYNC_FLUSH\"",
        "flushDiskType = \"SYNC_FLUSH\"",
        "transientStorePoolEnable = true\ntransientStorePoolSize = 1",
    ] {
        assert_eq!(manages("5.5.0", line), [false; 2], "{line}");
    }
}
