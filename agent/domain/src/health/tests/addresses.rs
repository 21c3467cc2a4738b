//! Brokers that were started with another address than their host has or will have.

use super::*;

/// Judged by its new address, the broker would block every restart in the cluster, including its own.
#[test]
fn a_broker_whose_address_is_about_to_change_is_found_where_it_was_started() {
    let instance = instance("2m-2s-sync", "broker-a");
    let mut facts = healthy(&instance);
    let Fact::Known(config) = &mut facts.config else { panic!() };
    config.insert("brokerIP1".to_owned(), "10.9.9.9".to_owned());
    let registered = BTreeMap::from([(0, "10.9.9.9:10911".to_owned())]);
    facts.registered.values_mut().for_each(|it| *it = Fact::Known(registered.clone()));
    let mut report = judge_instance(&instance, &running(), Some(&ServiceFacts::Broker(Box::new(facts))));
    assert_eq!(ids(&report.reasons), ["config-differs"]);
    report.restart_pending = true;
    crate::rollout::excuse_pending_restart(&mut report);
    assert_eq!(report.state, State::Ready);
}

/// A slave connects to its master, so it can be in sync and its turn can come.
#[test]
fn a_lost_address_makes_a_broker_unready_but_no_slave_that_waits_for_its_turn() {
    for (name, state) in [("broker-a", State::NotReady), ("broker-b", State::Ready)] {
        let mut report = judged("2m-2s-sync", name, |facts| facts.lost_address = "10.9.9.9".parse().ok());
        assert_eq!(ids(&report.reasons), ["address-lost"]);
        report.restart_pending = true;
        crate::rollout::excuse_pending_restart(&mut report);
        assert_eq!(report.state, state, "{name}");
    }
}
