//! A broker, and those that it replicates with.

use super::*;

#[test]
fn a_sync_master_without_its_slave_is_not_ready_and_an_async_one_is_warned() {
    let gone = |facts: &mut BrokerFacts| {
        facts.pairs[0].partner = Fact::Unknown("connection refused".into());
        facts.pairs[0].ha_connection = Fact::Known(HaConnection::Missing);
    };
    assert_eq!(ids(&judged("2m-2s-sync", "broker-a", gone).reasons), ["slave-unreachable"]);
    let warned = judged("2m-2s-async", "broker-a", gone);
    assert_eq!((warned.state, ids(&warned.warnings)), (State::Ready, vec!["slave-unreachable"]));
}

#[test]
fn a_sync_master_with_two_slaves_needs_as_many_as_its_sends_wait_for() {
    let judged = |in_sync: usize, gone: usize| {
        let third = "[[host]]\nname = \"vm3\"\naddress = \"10.0.0.3\"\n";
        let keys = format!("mode = \"2m-2s-sync\"\nslaves = 2\nin_sync = {in_sync}");
        let instance = of_file(&(FILE.replace("mode = \"MODE\"", &keys) + third), "broker-a");
        let mut facts = healthy(&instance);
        for pair in facts.pairs.iter_mut().rev().take(gone) {
            pair.partner = Fact::Known(PartnerFacts { min_offset: Some(0), max_offset: 900 });
            pair.ha_connection = Fact::Known(HaConnection::Missing);
        }
        judge_instance(&instance, &running(), Some(&ServiceFacts::Broker(Box::new(facts))))
    };
    let one = judged(2, 1);
    assert_eq!((one.state, one.lag, ids(&one.warnings)), (State::Ready, Some(Lag(100)), vec!["no-replication"]));
    assert_eq!(one.warnings[0].what, "1 of its 2 slaves are not connected to its HA port");
    assert_eq!(ids(&judged(2, 2).reasons), ["no-replication"]);
    assert_eq!(judged(3, 1).state, State::NotReady);
}

#[test]
fn a_slave_without_a_connection_to_the_ha_port_is_not_ready_though_it_answers() {
    let report =
        judged("2m-2s-async", "broker-b", |facts| facts.pairs[0].ha_connection = Fact::Known(HaConnection::Missing));
    assert_eq!(ids(&report.reasons), ["no-replication"]);
    assert!(report.reasons[0].what.contains("10.0.0.2:10912"), "{:?}", report.reasons);
}

#[test]
fn a_sync_master_is_not_ready_while_its_slave_has_just_connected() {
    let report =
        judged("2m-2s-sync", "broker-a", |facts| facts.pairs[0].ha_connection = Fact::Known(HaConnection::Settling));
    assert_eq!(ids(&report.reasons), ["replication-settling"]);
}

#[test]
fn a_slave_beyond_its_lag_limit_is_not_ready() {
    let report = judged("2m-2s-sync", "broker-b", |facts| {
        facts.pairs[0].partner = Fact::Known(PartnerFacts { min_offset: Some(0), max_offset: 1000 + (17 << 20) });
    });
    assert_eq!((ids(&report.reasons), report.lag), (vec!["lagging"], Some(Lag(17 << 20))));
}

#[test]
fn an_empty_slave_is_not_in_sync_however_little_its_master_has() {
    let slave = judged("2m-2s-sync", "broker-b", |facts| {
        let Fact::Known(runtime) = &mut facts.runtime else { panic!() };
        (runtime.min_offset, runtime.max_offset) = (None, 0);
    });
    let master = judged("2m-2s-sync", "broker-a", |facts| {
        facts.pairs[0].partner = Fact::Known(PartnerFacts { min_offset: None, max_offset: 0 });
    });
    assert_eq!((ids(&slave.reasons), ids(&master.reasons)), (vec!["slave-empty"], vec!["slave-empty"]));
}

#[test]
fn a_slave_ahead_of_its_master_is_an_alarm_on_both() {
    for (name, change) in [("broker-b", 400u64), ("broker-a", 2000)] {
        let report = judged("2m-2s-async", name, |facts| {
            facts.pairs[0].partner = Fact::Known(PartnerFacts { min_offset: Some(0), max_offset: change });
        });
        assert_eq!(ids(&report.reasons), ["slave-ahead"], "{name}");
    }
}

#[test]
fn members_that_still_run_in_their_former_roles_are_not_ahead() {
    for (name, other_end, id) in [("broker-b", 400u64, "0"), ("broker-a", 2000, "1")] {
        let report = judged("2m-2s-async", name, |facts| {
            facts.pairs[0].partner = Fact::Known(PartnerFacts { min_offset: Some(0), max_offset: other_end });
            if let Fact::Known(config) = &mut facts.config {
                config.insert("brokerId".to_owned(), id.to_owned());
            }
        });
        assert_eq!(ids(&report.reasons), ["config-differs"], "{name}");
    }
}

#[test]
fn a_slave_whose_next_byte_its_master_has_deleted_is_told_to_begin_anew() {
    let slave = judged("2m-2s-sync", "broker-b", |facts| {
        facts.pairs[0].partner = Fact::Known(PartnerFacts { min_offset: Some(1001), max_offset: 2000 });
    });
    assert_eq!(ids(&slave.reasons), ["replication-gap"]);
    assert!(
        slave.reasons[0].what.starts_with("its log ends at offset 1000, but its master's starts at 1001"),
        "{slave:?}"
    );
    let master = judged("2m-2s-sync", "broker-a", |facts| {
        let Fact::Known(runtime) = &mut facts.runtime else { panic!() };
        (runtime.min_offset, runtime.max_offset) = (Some(1001), 2000);
    });
    assert_eq!(ids(&master.reasons), ["replication-gap"]);
    assert!(
        master.reasons[0].what.starts_with("the log of its slave ends at offset 1000, but its own starts at 1001"),
        "{master:?}"
    );
}

#[test]
fn the_lag_is_told_in_seconds_too() {
    let report =
        judged("2m-2s-sync", "broker-b", |facts| facts.pairs[0].behind_for = Some(Duration::from_millis(12_999)));
    assert_eq!(report.lag_seconds, Some(12));
}
