//! A ready instance, and every way of not being ready.
#![allow(clippy::unwrap_used, clippy::panic)]

use super::{facts::*, in_sync::Lag, *};
use crate::{
    desired::{HostFacts, Java, desired},
    placement::place,
    rocketmq::online::IN_SYNC_REPLICAS,
    topology::read,
    vocabulary::{InstanceName, Size, Timestamp},
};
use std::{collections::BTreeMap, time::Duration};

mod addresses;
mod drains;
mod durability;
mod fences;
mod replication;

const FILE: &str = r#"
[cluster]
mode = "MODE"
[rocketmq]
version = "5.5.0"
[[host]]
name = "vm1"
address = "10.0.0.1"
[[host]]
name = "vm2"
address = "10.0.0.2"
"#;

/// vm1's broker with that name: broker-a is a master there, broker-b a slave.
fn instance(mode: &str, name: &str) -> Instance {
    of_file(&FILE.replace("MODE", mode), name)
}

fn of_file(text: &str, name: &str) -> Instance {
    let topology = read(text).unwrap();
    let placement = place(&topology, None).unwrap();
    let facts = HostFacts { memory: Size::mib(8192), java: Java { program: "/usr/bin/java".into(), release: 17 } };
    let desired = desired(&topology, &placement, &"vm1".parse().unwrap(), &facts).unwrap();
    desired.instance(&name.parse::<InstanceName>().unwrap()).unwrap().clone()
}

fn running() -> Fact<ProcessState> {
    Fact::Known(ProcessState::Running { pid: 7, started_at: Timestamp(1), fingerprint: String::new() })
}

fn in_sync() -> PairFacts {
    PairFacts {
        partner: Fact::Known(PartnerFacts { min_offset: Some(0), max_offset: 1000 }),
        ha_connection: Fact::Known(HaConnection::Standing),
        ha_reconnects: 1,
        minutes_left: None,
        behind_for: Some(Duration::ZERO),
        unauthorized: None,
    }
}

/// Facts of a healthy broker; both members have 1,000 bytes in their log.
fn healthy(instance: &Instance) -> BrokerFacts {
    let expected = instance.broker.as_ref().unwrap();
    let addresses = BTreeMap::from([(expected.broker_id, expected.client_address.to_string())]);
    let runtime = Runtime { min_offset: Some(0), max_offset: 1000, ..Runtime::default() };
    BrokerFacts {
        unauthorized: None,
        runtime: Fact::Known(runtime),
        config: Fact::Known(expected.config.clone()),
        registered: ["10.0.0.1:9876", "10.0.0.2:9876"]
            .map(|n| (n.parse().unwrap(), Fact::Known(addresses.clone())))
            .into(),
        pairs: expected.partners.iter().map(|_| in_sync()).collect(),
        members: None,
        permission: Some(6),
        missing_topics: Default::default(),
        unreached: Vec::new(),
        lost_address: None,
        wiped_at: Vec::new(),
    }
}

fn judged(mode: &str, name: &str, change: impl FnOnce(&mut BrokerFacts)) -> InstanceReport {
    let instance = instance(mode, name);
    let mut facts = healthy(&instance);
    change(&mut facts);
    judge_instance(&instance, &running(), Some(&ServiceFacts::Broker(Box::new(facts))))
}

fn ids(causes: &[Cause]) -> Vec<&str> {
    causes.iter().map(|cause| cause.id.as_str()).collect()
}

#[test]
fn a_differing_value_is_quoted_only_if_it_is_known_to_be_harmless() {
    let expected = instance("2m-2s-sync", "broker-a").broker.unwrap();
    let quotes = |key, value: &str| {
        format!("{:?}", broker::difference(&expected, key, Some(&value.to_owned()), value)).contains(value)
    };
    assert_eq!(
        [quotes("maxMessageSize", "8388608"), quotes("metricsGrpcExporterHeader", "auth:hunter2")],
        [true, false]
    );
}

#[test]
fn a_broker_as_it_should_be_is_ready() {
    for name in ["broker-a", "broker-b"] {
        let report = judged("2m-2s-sync", name, |_| {});
        assert_eq!(
            (report.state, report.lag, ids(&report.warnings)),
            (State::Ready, Some(Lag(0)), vec![]),
            "{report:?}"
        );
    }
}

#[test]
fn a_broker_that_one_namesrv_does_not_know_is_not_ready() {
    let report = judged("2m-2s-sync", "broker-a", |facts| {
        facts.registered.insert("10.0.0.2:9876".parse().unwrap(), Fact::Known(BTreeMap::new()));
    });
    assert_eq!(report.state, State::NotReady);
    assert_eq!(report.reasons[0].what, "broker-a with brokerId 0 is not registered with NameServer 10.0.0.2:9876");
}

#[test]
fn a_broker_is_ready_while_a_namesrv_that_answers_has_it_and_not_when_none_answers() {
    let refused = || Fact::Unknown("connection refused".into());
    let report = judged("2m-2s-sync", "broker-a", |facts| {
        facts.registered.insert("10.0.0.2:9876".parse().unwrap(), refused());
    });
    assert_eq!((report.state, ids(&report.warnings)), (State::Ready, vec!["namesrv-unreachable"]));
    let report = judged("2m-2s-sync", "broker-a", |facts| {
        facts.registered.insert("10.0.0.1:9876".parse().unwrap(), Fact::Known(BTreeMap::new()));
        facts.registered.insert("10.0.0.2:9876".parse().unwrap(), refused());
    });
    assert_eq!((report.state, ids(&report.reasons)), (State::NotReady, vec!["not-registered"]));
    let report = judged("2m-2s-sync", "broker-a", |facts| {
        facts.registered.values_mut().for_each(|it| *it = refused());
    });
    assert_eq!(ids(&report.reasons), ["namesrv-unreachable"; 2]);
}

#[test]
fn a_second_claimant_of_the_same_name_and_id_is_named() {
    let report = judged("2m-2s-sync", "broker-a", |facts| {
        let flapped = BTreeMap::from([(0, "10.9.9.9:10911".to_owned())]);
        facts.registered.insert("10.0.0.1:9876".parse().unwrap(), Fact::Known(flapped));
    });
    assert_eq!(ids(&report.reasons), ["two-claimants"]);
    assert!(report.reasons[0].what.contains("10.9.9.9:10911"), "{:?}", report.reasons);
}

#[test]
fn a_slave_that_runs_as_a_master_is_not_ready() {
    let report = judged("2m-2s-sync", "broker-b", |facts| {
        let Fact::Known(config) = &mut facts.config else { panic!() };
        config.insert("brokerRole".to_owned(), "ASYNC_MASTER".to_owned());
    });
    assert_eq!(
        report.reasons[0].what,
        "it runs with brokerRole = \"ASYNC_MASTER\", but the rendered value is \"SLAVE\""
    );
}

fn lowered(facts: &mut BrokerFacts) {
    let Fact::Known(config) = &mut facts.config else { panic!() };
    config.insert(IN_SYNC_REPLICAS.to_owned(), "1".to_owned());
}

#[test]
fn a_master_that_acknowledges_alone_is_not_ready_and_that_is_no_drift() {
    let report = judged("2m-2s-sync", "broker-a", lowered);
    assert_eq!((ids(&report.reasons), report.sync_lowered), (vec!["sync-lowered"], Some(true)));
    assert_eq!((report.state, judged("2m-2s-sync", "broker-a", |_| {}).sync_lowered), (State::NotReady, Some(false)));
    // A slave acknowledges no sends, so the agent never lowers the key there.
    let slave = judged("2m-2s-sync", "broker-b", lowered);
    assert_eq!((ids(&slave.reasons), slave.sync_lowered), (vec!["config-differs"], None));
}

#[test]
fn what_sends_are_answered_meanwhile_is_said_where_it_stays_so() {
    let gone = |file: &str, replaced: &str| {
        let instance = of_file(&FILE.replace("MODE", "2m-2s-sync").replace(file, replaced), "broker-a");
        let mut facts = healthy(&instance);
        facts.pairs[0].partner = Fact::Unknown("connection refused".into());
        facts.pairs[0].ha_connection = Fact::Known(HaConnection::Missing);
        let report = judge_instance(&instance, &running(), Some(&ServiceFacts::Broker(Box::new(facts))));
        ids(&report.warnings).join(" ")
    };
    assert_eq!(gone("5.5.0", "5.5.0"), "");
    assert_eq!(gone("[rocketmq]", "[broker]\nsync = \"strict\"\n[rocketmq]"), "sync-strict");
    assert_eq!(gone("5.5.0", "4.9.4"), "sync-not-lowered");
}

#[test]
fn a_key_that_the_file_does_not_name_may_be_another_and_that_is_said() {
    let report = judged("2m-2s-sync", "broker-a", |facts| {
        let Fact::Known(config) = &mut facts.config else { panic!() };
        config.insert("fileReservedTime".to_owned(), "1".to_owned());
        config.insert("waitTimeMillsInSendQueue".to_owned(), "1000".to_owned());
    });
    assert_eq!((report.state, ids(&report.warnings)), (State::Ready, vec!["config-unnamed"]));
    let said = "it runs with fileReservedTime = \"1\", which cluster.toml does not set (RocketMQ's default is \"72\")";
    assert_eq!(report.warnings[0].what, said);
}

/// A reason that only a restart can cure must not block that restart.
#[test]
fn what_waits_for_a_restart_is_no_reason_while_that_is_pending() {
    let changed = |facts: &mut BrokerFacts| {
        let Fact::Known(config) = &mut facts.config else { panic!() };
        config.insert("namesrvAddr".to_owned(), "10.0.0.1:9876".to_owned());
        facts.registered.insert("10.0.0.2:9876".parse().unwrap(), Fact::Known(BTreeMap::new()));
    };
    let mut report = judged("2m-2s-sync", "broker-a", changed);
    assert_eq!(ids(&report.reasons), ["namesrv-not-told", "config-differs"]);
    crate::rollout::excuse_pending_restart(&mut report);
    assert_eq!(report.state, State::NotReady);
    report.restart_pending = true;
    crate::rollout::excuse_pending_restart(&mut report);
    assert_eq!((report.state, ids(&report.warnings)), (State::Ready, vec!["namesrv-not-told"]));
    let mut gone = judged("2m-2s-sync", "broker-a", |facts| {
        changed(facts);
        lowered(facts);
    });
    gone.restart_pending = true;
    crate::rollout::excuse_pending_restart(&mut gone);
    assert_eq!((gone.state, ids(&gone.reasons)), (State::NotReady, vec!["sync-lowered"]));
}

#[test]
fn a_master_without_write_permission_is_not_ready_and_a_slave_needs_none() {
    let taken = |facts: &mut BrokerFacts| facts.permission = Some(4);
    let report = judged("2m-2s-sync", "broker-a", taken);
    assert_eq!(ids(&report.reasons), ["read-only"]);
    assert_eq!(report.reasons[0].what, "it accepts no messages, because it runs with brokerPermission = 4");
    assert_eq!(judged("2m-2s-sync", "broker-b", taken).state, State::Ready);
    let unknown = |facts: &mut BrokerFacts| facts.permission = None;
    assert_eq!(judged("2m-2s-sync", "broker-a", unknown).state, State::Ready);
}

#[test]
fn a_fenced_master_says_why_and_a_slave_only_names_a_gap() {
    let held = |gap: Option<u64>| {
        move |facts: &mut BrokerFacts| {
            let (Fact::Known(config), Fact::Known(runtime)) = (&mut facts.config, &mut facts.runtime) else { return };
            config.insert("startAcceptSendRequestTimeStamp".to_owned(), "4102444800000".to_owned());
            runtime.gap = gap;
        }
    };
    let reasons = |name, gap| {
        let report = judged("2m-2s-sync", name, held(gap));
        report.reasons.into_iter().map(|it| it.id).collect::<Vec<_>>()
    };
    assert_eq!(reasons("broker-a", None), ["sends-held"]);
    assert_eq!(reasons("broker-a", Some(512)), ["log-gap"]);
    assert!(reasons("broker-b", None).is_empty());
    assert_eq!(reasons("broker-b", Some(512)), ["log-gap"]);
}

/// For example, a broker that is about to be retired.
#[test]
fn a_master_whose_file_takes_its_write_permission_is_as_it_should_be() {
    let mut instance = instance("2m-2s-sync", "broker-a");
    instance.broker.as_mut().unwrap().config.insert("brokerPermission".to_owned(), "4".to_owned());
    let judged = |permission: &str| {
        let mut facts = healthy(&instance);
        let config = instance.broker.as_ref().unwrap().config.clone();
        let config = config.into_iter().chain([("brokerPermission".to_owned(), permission.to_owned())]);
        (facts.config, facts.permission) = (Fact::Known(config.collect()), permission.parse().ok());
        judge_instance(&instance, &running(), Some(&ServiceFacts::Broker(Box::new(facts))))
    };
    assert_eq!(judged("4").state, State::Ready);
    assert_eq!(ids(&judged("2").reasons), ["config-differs"]);
}

#[test]
fn a_slave_that_connects_again_and_again_is_named_on_both() {
    for name in ["broker-a", "broker-b"] {
        assert_eq!(judged("2m-2s-sync", name, |facts| facts.pairs[0].ha_reconnects = 5).state, State::Ready);
        assert_eq!(
            ids(&judged("2m-2s-sync", name, |facts| facts.pairs[0].ha_reconnects = 6).reasons),
            ["replication-loops"]
        );
    }
    let warned = judged("2m-2s-async", "broker-a", |facts| facts.pairs[0].ha_reconnects = 6);
    assert_eq!((warned.state, ids(&warned.warnings)), (State::Ready, vec!["replication-loops"]));
}

#[test]
fn a_new_slave_says_that_it_has_no_history() {
    let report = judged("2m-2s-sync", "broker-b", |facts| {
        let Fact::Known(runtime) = &mut facts.runtime else { panic!() };
        runtime.min_offset = Some(800);
        runtime.earliest_message = Some(Timestamp(1_790_000_000_000));
    });
    assert_eq!((report.state, report.no_history_before), (State::Ready, Some(Timestamp(1_790_000_000_000))));
    assert!(
        report.warnings[0].what.starts_with("it has no messages before offset 800: 800 B"),
        "{:?}",
        report.warnings
    );
}

#[test]
fn a_process_that_cannot_be_looked_at_is_unknown_not_stopped() {
    let report = judge_instance(&instance("2m-2s-sync", "broker-a"), &Fact::Unknown("no rights".into()), None);
    assert_eq!(report.state, State::Unknown);
}

#[test]
fn a_broker_that_does_not_answer_yet_is_starting() {
    let report = judged("2m-2s-sync", "broker-a", |facts| facts.runtime = Fact::Unknown("connection refused".into()));
    assert_eq!((report.state, ids(&report.reasons)), (State::Starting, vec!["not-answering"]));
}

#[test]
fn a_broker_that_does_not_take_the_credential_is_neither_down_nor_silent() {
    let refused = || Fact::Unknown("refused".into());
    let report = judged("2m-2s-sync", "broker-a", |facts| {
        facts.runtime = Fact::Unknown("refused".into());
        facts.unauthorized = Some("check signature failed.".to_owned());
    });
    assert_eq!((report.state, report.answers, ids(&report.reasons)), (State::NotReady, true, vec!["unauthorized"]));
    let report = judged("2m-2s-sync", "broker-a", |facts| {
        facts.pairs[0].partner = refused();
        facts.pairs[0].unauthorized = Some("check signature failed.".to_owned());
    });
    assert_eq!(ids(&report.reasons), ["unauthorized"]);
    assert!(report.reasons[0].what.starts_with("its slave rejects this host's credential"), "{report:?}");
}
