//! The rules for a member of a group that elects its master. Its role comes from the NameServers, as clients see it:
//! any member may have brokerId 0. A master is ready when enough others follow. A slave is ready when it has its
//! master's data and counts as in sync.

use super::{
    Findings,
    epochs::judge_epochs,
    facts::{BrokerFacts, MemberFacts, PartnerFacts, Runtime},
    finding,
    in_sync::Lag,
    registration::{registers_as, registrations},
    report::InstanceReport,
};
use crate::{
    desired::{Elections, ExpectedBroker},
    vocabulary::{Fact, Role, Size},
};
use std::{collections::BTreeSet, fmt::Display, net::SocketAddr};

pub(super) fn judge_member(
    expected: &ExpectedBroker,
    elections: &Elections,
    facts: &BrokerFacts,
    members: &MemberFacts,
    runtime: &Runtime,
    report: &mut InstanceReport,
    findings: &mut Findings,
) {
    members.epochs.into_iter().for_each(|it| judge_epochs(it, report, findings));
    let master = judge_registration(expected, elections, facts, report, findings);
    let own = registers_as(expected, facts);
    match master {
        Some(master) if master == own => {
            report.role = Role::Master;
            judge_master((expected, elections), facts, members, runtime, report, findings);
        }
        // A master that was paused registers again before it hears of its successor, which must not pass for its slave.
        Some(master) if let Some(other) = elected(members).filter(|it| **it != master.to_string()) => {
            let values: [(&str, &dyn Display); 3] = [("group", &expected.group), ("master", &master), ("other", other)];
            findings.reasons.push(finding::MASTER_NOT_ELECTED.with(&values));
        }
        Some(master) => {
            report.role = Role::Slave;
            judge_slave(expected, members, master, runtime, report, findings);
        }
        None => {}
    }
}

/// Returns the master that the controllers name.
fn elected(members: &MemberFacts) -> Option<&String> {
    members.state()?.master.as_ref()
}

/// Judges its own entry in every NameServer, and returns the master that they agree on.
fn judge_registration(
    expected: &ExpectedBroker,
    elections: &Elections,
    facts: &BrokerFacts,
    report: &mut InstanceReport,
    findings: &mut Findings,
) -> Option<SocketAddr> {
    let group = &expected.group;
    let own = registers_as(expected, facts).to_string();
    let mut ids = BTreeSet::new();
    let mut masters = BTreeSet::new();
    for (namesrv, addresses) in registrations(facts, findings) {
        match addresses.iter().find(|(_, address)| **address == own) {
            Some((id, _)) => {
                ids.insert(*id);
            }
            None => {
                let by = if elections.by_controllers { "controller" } else { "leader" };
                let values: [(&str, &dyn Display); 3] = [("namesrv", &namesrv), ("group", group), (by, &by)];
                findings.reasons.push(finding::MEMBER_NOT_REGISTERED.with(&values));
            }
        }
        match addresses.get(&0) {
            Some(address) => {
                masters.insert(address.as_str());
            }
            None => {
                let by = if elections.by_controllers { "controller" } else { "members" };
                let values: [(&str, &dyn Display); 3] = [("namesrv", &namesrv), ("group", group), (by, &by)];
                findings.reasons.push(finding::NO_MASTER.with(&values));
            }
        }
    }
    report.broker_id = if ids.len() == 1 { ids.first().copied() } else { None };
    let mut masters = masters.into_iter();
    let (master, second) = (masters.next()?, masters.next());
    if let Some(other) = second {
        let values: [(&str, &dyn Display); 3] = [("group", group), ("master", &master), ("other", &other)];
        findings.reasons.push(finding::MASTERS_DIFFER.with(&values));
        return None;
    }
    let known = elections.others.iter().map(|other| other.client_address).chain([registers_as(expected, facts)]);
    let found = known.into_iter().find(|address| address.to_string() == master);
    if found.is_none() {
        findings.reasons.push(finding::MASTER_OF_NOBODY.with(&[("group", group), ("master", &master)]));
    }
    found
}

fn judge_master(
    (expected, elections): (&ExpectedBroker, &Elections),
    facts: &BrokerFacts,
    members: &MemberFacts,
    runtime: &Runtime,
    report: &mut InstanceReport,
    findings: &mut Findings,
) {
    let group = &expected.group;
    let known = members.others.values().filter_map(Fact::known);
    report.lag = known.map(|other| Lag::between(runtime.max_offset, other.max_offset)).max();
    for (address, other) in &members.others {
        if let Fact::Unknown(why) = other {
            let values: [(&str, &dyn Display); 3] = [("group", group), ("address", address), ("why", why)];
            findings.warnings.push(finding::MEMBER_UNREACHABLE.with(&values));
        }
    }
    let (least, all) = (elections.least, elections.others.len() + 1);
    // A member that the others do not know has no role, and so does not register.
    let replicates = |address: &SocketAddr, other: &PartnerFacts| {
        let mut listed = facts.registered.values().filter_map(Fact::known).flat_map(|it| it.values());
        listed.any(|it| *it == address.to_string())
            && Lag::between(runtime.max_offset, other.max_offset).is_within(expected.max_lag)
    };
    let in_sync = match members.in_sync(replicates) {
        Fact::Known(count) => count,
        Fact::Unknown(why) => {
            findings.warnings.push(finding::SYNC_UNKNOWN_OF_GROUP.with(&[("group", group), ("why", &why)]));
            return;
        }
    };
    report.access.copies = Some(in_sync as u64);
    let values: [(&str, &dyn Display); 4] = [("count", &in_sync), ("all", &all), ("group", group), ("least", &least)];
    if in_sync < least {
        findings.reasons.push(finding::TOO_FEW_IN_SYNC.with(&values));
    } else if in_sync < all {
        findings.warnings.push(finding::MEMBER_NOT_IN_SYNC.with(&values));
    }
}

fn judge_slave(
    expected: &ExpectedBroker,
    members: &MemberFacts,
    master: SocketAddr,
    runtime: &Runtime,
    report: &mut InstanceReport,
    findings: &mut Findings,
) {
    if let Some(sync) = &members.sync {
        match sync {
            Fact::Known(sync) if sync.in_sync.contains(report.address.as_str()) => {}
            Fact::Known(_) => findings.reasons.push(finding::NOT_IN_SYNC.with(&[("instance", &report.instance)])),
            Fact::Unknown(why) => findings.reasons.push(finding::SYNC_UNKNOWN.with(&[("why", why)])),
        }
    }
    let other = match members.others.get(&master) {
        Some(Fact::Known(other)) => other,
        Some(Fact::Unknown(why)) => {
            let values: [(&str, &dyn Display); 2] = [("master", &master), ("why", why)];
            findings.reasons.push(finding::MASTER_UNREACHABLE.with(&values));
            return;
        }
        None => return,
    };
    // This member was asked first, so it can be ahead only if its master lacks something.
    if runtime.max_offset > other.max_offset {
        // That finding ends the member, so the NameServers' word is not enough.
        if members.sync.is_some() && elected(members).is_none() {
            return findings.reasons.push(
                finding::SYNC_UNKNOWN
                    .with(&[("why", &text!("the controllers name no master", "controller 没有指出主节点"))]),
            );
        }
        let ahead = Size(runtime.max_offset - other.max_offset);
        findings.reasons.push(finding::MEMBER_AHEAD.with(&[("ahead", &ahead)]));
        return;
    }
    let lag = Lag::between(other.max_offset, runtime.max_offset);
    report.lag = Some(lag);
    if !lag.is_within(expected.max_lag) {
        findings.reasons.push(finding::LAGGING_SLAVE.with(&[("lag", &lag), ("limit", &expected.max_lag)]));
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
pub(crate) mod tests {
    use super::*;
    use crate::{
        desired::{HostFacts, Instance, Java, desired},
        health::{facts::*, judge_instance, report::State},
        observed::process::ProcessState,
        placement::place,
        topology::read,
        vocabulary::Timestamp,
    };
    use std::collections::BTreeMap;

    /// vm1's member of a group of three on vm1, vm2 and vm3.
    pub fn instance(mode: &str) -> Instance {
        let mut text = format!("[cluster]\nmode = \"{mode}\"\n[rocketmq]\nversion = \"5.5.0\"\n");
        for host in 1..=3 {
            text += &format!("[[host]]\nname = \"vm{host}\"\naddress = \"10.0.0.{host}\"\n");
        }
        let topology = read(&text).unwrap();
        let placement = place(&topology, None).unwrap();
        let facts = HostFacts { memory: Size::mib(8192), java: Java { program: "/j".into(), release: 17 } };
        let desired = desired(&topology, &placement, &"vm1".parse().unwrap(), &facts).unwrap();
        desired.instance(&"broker-a".parse().unwrap()).unwrap().clone()
    }

    pub fn address(host: u8) -> String {
        format!("10.0.0.{host}:10911")
    }

    /// Returns the facts of vm1's member of a group whose master is on host `master`. All have 1,000 bytes and are in sync.
    pub fn healthy(mode: &str, master: u8) -> BrokerFacts {
        let instance = instance(mode);
        let expected = instance.broker.as_ref().unwrap();
        let seen = (1..=3).map(|host| (if host == master { 0 } else { u64::from(host) + 1 }, address(host)));
        let seen: BTreeMap<u64, String> = seen.collect();
        let others = [2, 3].map(|host| {
            let facts = PartnerFacts { min_offset: Some(0), max_offset: 1000 };
            (address(host).parse().unwrap(), Fact::Known(facts))
        });
        let sync = SyncState {
            in_sync: (1..=3).map(address).collect(),
            master: Some(address(master)),
            ..SyncState::default()
        };
        BrokerFacts {
            unauthorized: None,
            missing_topics: Default::default(),
            unreached: Vec::new(),
            lost_address: None,
            wiped_at: Vec::new(),
            permission: None,
            runtime: Fact::Known(Runtime { min_offset: Some(0), max_offset: 1000, ..Runtime::default() }),
            config: Fact::Known(expected.config.clone()),
            registered: ["10.0.0.1:9876", "10.0.0.2:9876"]
                .map(|it| (it.parse().unwrap(), Fact::Known(seen.clone())))
                .into(),
            pairs: Vec::new(),
            members: Some(MemberFacts {
                others: others.into(),
                sync: (mode == "controller").then_some(Fact::Known(sync)),
                epochs: None,
                uncounted_epoch: None,
            }),
        }
    }

    pub fn judged(mode: &str, master: u8, change: impl FnOnce(&mut BrokerFacts)) -> InstanceReport {
        let (instance, mut facts) = (instance(mode), healthy(mode, master));
        change(&mut facts);
        let running = ProcessState::Running { pid: 7, started_at: Timestamp(1), fingerprint: String::new() };
        judge_instance(&instance, &Fact::Known(running), Some(&ServiceFacts::Broker(Box::new(facts))))
    }

    /// The expected configuration, with these keys replaced.
    fn expected_with(others: BTreeMap<String, String>) -> BTreeMap<String, String> {
        instance("dledger").broker.unwrap().config.into_iter().chain(others).collect()
    }

    pub fn ids(causes: &[crate::vocabulary::Cause]) -> Vec<&str> {
        causes.iter().map(|cause| cause.id.as_str()).collect()
    }

    fn in_sync(facts: &mut BrokerFacts, hosts: &[u8]) {
        let sync = SyncState { in_sync: hosts.iter().map(|host| address(*host)).collect(), ..SyncState::default() };
        facts.members.as_mut().unwrap().sync = Some(Fact::Known(sync));
    }

    fn lost(facts: &mut BrokerFacts, host: u8) {
        let others = &mut facts.members.as_mut().unwrap().others;
        others.insert(address(host).parse().unwrap(), Fact::Unknown("connection refused".into()));
    }

    #[test]
    fn the_role_is_what_the_namesrvs_say_it_is_now() {
        for mode in ["controller", "dledger"] {
            let (master, slave) = (judged(mode, 1, |_| {}), judged(mode, 3, |_| {}));
            assert_eq!(
                (master.state, master.role, master.broker_id, master.lag),
                (State::Ready, Role::Master, Some(0), Some(Lag(0)))
            );
            assert_eq!(
                (slave.state, slave.role, slave.broker_id, slave.lag),
                (State::Ready, Role::Slave, Some(2), Some(Lag(0)))
            );
        }
    }

    #[test]
    fn a_group_without_a_master_is_named_and_the_role_is_not_known() {
        let report = judged("controller", 0, |_| {});
        assert_eq!((report.state, report.role), (State::NotReady, Role::Member));
        assert_eq!(
            report.reasons[0].what,
            "broker-a has no master at NameServer 10.0.0.1:9876, so clients cannot send to it"
        );
    }

    #[test]
    fn the_elected_master_is_no_slave_of_one_that_has_taken_its_route() {
        let reasons = [Some(address(1)), None].map(|master| {
            let report = judged("controller", 2, |facts| {
                facts.runtime = Fact::Known(Runtime { max_offset: 2000, ..Runtime::default() });
                let sync = SyncState { in_sync: [address(1)].into(), master, ..SyncState::default() };
                facts.members.as_mut().unwrap().sync = Some(Fact::Known(sync));
            });
            ids(&report.reasons).concat()
        });
        assert_eq!(reasons, ["masters-differ", "sync-unknown"]);
    }

    #[test]
    fn a_master_that_not_all_namesrvs_name_is_none() {
        let report = judged("dledger", 2, |facts| {
            let seen = BTreeMap::from([(0, address(1)), (3, address(2))]);
            facts.registered.insert("10.0.0.2:9876".parse().unwrap(), Fact::Known(seen));
        });
        assert_eq!((ids(&report.reasons), report.role), (vec!["masters-differ"], Role::Member));
        let stranger = judged("dledger", 0, |facts| {
            let seen = BTreeMap::from([(0, "10.9.9.9:10911".to_owned()), (2, address(1))]);
            facts.registered.values_mut().for_each(|it| *it = Fact::Known(seen.clone()));
        });
        assert_eq!(ids(&stranger.reasons), ["two-claimants"]);
    }

    /// Up to 4.9.3 a broker learns of a new NameServer only by a restart. That restart must not wait for what it cures.
    #[test]
    fn a_member_that_was_never_told_of_a_namesrv_may_be_restarted_for_it() {
        let mut report = judged("dledger", 1, |facts| {
            let config = BTreeMap::from([("namesrvAddr".to_owned(), "10.0.0.1:9876".to_owned())]);
            facts.config = Fact::Known(expected_with(config));
            facts.registered.insert("10.0.0.2:9876".parse().unwrap(), Fact::Known(BTreeMap::new()));
        });
        assert_eq!(ids(&report.reasons), ["namesrv-not-told", "config-differs"]);
        assert_eq!(report.role, Role::Master, "those that it was told of say so");
        report.restart_pending = true;
        crate::rollout::excuse_pending_restart(&mut report);
        assert_eq!(report.state, State::Ready);
    }

    #[test]
    fn a_master_with_enough_others_is_ready_and_one_with_too_few_is_not() {
        let warned = judged("controller", 1, |facts| {
            lost(facts, 3);
            in_sync(facts, &[1, 2]);
        });
        assert_eq!(
            (warned.state, ids(&warned.warnings)),
            (State::Ready, vec!["member-unreachable", "member-not-in-sync"])
        );
        let alone = judged("controller", 1, |facts| in_sync(facts, &[1]));
        assert_eq!(
            alone.reasons[0].what,
            "too few members of broker-a are in sync to accept messages (1 of 3, at least 2 needed)"
        );
        let alone = judged("dledger", 1, |facts| [2, 3].into_iter().for_each(|host| lost(facts, host)));
        assert_eq!(ids(&alone.reasons), ["too-few-in-sync"]);
        let group = || Fact::Known(BTreeMap::from([(0, address(1)), (3, address(2))]));
        let beside_stranger = judged("dledger", 1, |facts| facts.registered.values_mut().for_each(|it| *it = group()));
        assert_eq!(beside_stranger.access.copies, Some(2));
    }

    #[test]
    fn a_slave_that_the_controllers_do_not_count_or_that_lacks_something_is_not_ready() {
        assert_eq!(ids(&judged("controller", 2, |facts| in_sync(facts, &[2, 3])).reasons), ["not-in-sync"]);
        let unknown = judged("controller", 2, |facts| {
            facts.members.as_mut().unwrap().sync = Some(Fact::Unknown("no controller leads".into()));
        });
        assert_eq!(ids(&unknown.reasons), ["sync-unknown"]);
        let with = |max_offset| {
            judged("dledger", 2, |facts| {
                let others = &mut facts.members.as_mut().unwrap().others;
                let master = PartnerFacts { min_offset: Some(0), max_offset };
                others.insert(address(2).parse().unwrap(), Fact::Known(master));
            })
        };
        assert_eq!(ids(&with(1000 + (17 << 20)).reasons), ["lagging"]);
        assert_eq!(ids(&with(400).reasons), ["slave-ahead"]);
    }
}
