//! The rules for a controller: it answers, and all controllers that answer name the same leader. Without a leader there
//! are no elections, but running masters keep serving.

use super::{Findings, facts::ControllerFacts, finding, report::InstanceReport};
use crate::vocabulary::Fact;
use std::collections::BTreeSet;

pub(super) fn judge_controller(facts: &ControllerFacts, report: &mut InstanceReport, findings: &mut Findings) {
    report.answers = true;
    report.leader = Some(facts.is_leader);
    let all = facts.leaders.len();
    let answering = facts.leaders.values().filter(|leader| leader.known().is_some()).count();
    for (address, said) in &facts.leaders {
        if let Fact::Unknown(why) = said {
            findings.warnings.push(finding::CONTROLLER_UNREACHABLE.with(&[("address", address), ("why", why)]));
        }
    }
    let own = facts.own.and_then(|own| facts.leaders.get(&own)).and_then(|said| said.known().cloned().flatten());
    let named: BTreeSet<&String> = facts.leaders.values().filter_map(|said| said.known()?.as_ref()).collect();
    let leaderless = facts.leaders.values().filter(|said| said.known().is_some_and(Option::is_none)).count();
    if own.is_none() {
        findings.reasons.push(finding::NO_LEADER.with(&[("answering", &answering), ("all", &all)]));
    } else if facts.is_leader && leaderless > 0 && leaderless + 1 == answering {
        // DLedger times its heartbeats by the wall clock, and nobody is elected while one says that it leads.
        findings.reasons.push(finding::NO_FOLLOWER.with(&[]));
    } else if named.len() > 1 {
        let named = named.into_iter().map(String::as_str).collect::<Vec<_>>().join(" and ");
        findings.reasons.push(finding::LEADERS_DIFFER.with(&[("named", &named)]));
    }
    findings.reasons.extend(facts.recounts().map(|_| finding::RECOUNT.with(&[])));
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        desired::{HostFacts, Java, desired},
        health::{facts::ServiceFacts, judge_instance, report::State},
        observed::process::ProcessState,
        placement::place,
        topology::read,
        vocabulary::{InstanceName, Size, Timestamp},
    };

    /// Judges a controller that runs as its own instance, or inside a NameServer that answers.
    fn judged(inside: bool, leaders: [Fact<Option<&str>>; 3]) -> InstanceReport {
        with_failures(inside, leaders, 0)
    }

    fn with_failures(inside: bool, leaders: [Fact<Option<&str>>; 3], failures: u64) -> InstanceReport {
        let mut text = "[cluster]\nmode = \"controller\"\n[rocketmq]\nversion = \"5.5.0\"\n".to_owned();
        text += if inside { "[controller]\nin_namesrv = true\n" } else { "" };
        for host in 1..=3 {
            text += &format!("[[host]]\nname = \"vm{host}\"\naddress = \"10.0.0.{host}\"\n");
        }
        let topology = read(&text).unwrap();
        let facts = HostFacts { memory: Size::mib(8192), java: Java { program: "/j".into(), release: 17 } };
        let desired = desired(&topology, &place(&topology, None).unwrap(), &"vm1".parse().unwrap(), &facts).unwrap();
        let (its, other) = (InstanceName::controller(), InstanceName::namesrv());
        let instance = desired.instance(if inside { &other } else { &its }).unwrap();
        assert_eq!(desired.instance(&its).is_none(), inside);
        let said = |fact| match fact {
            Fact::Known(leader) => Fact::Known(Option::<&str>::map(leader, str::to_owned)),
            Fact::Unknown(why) => Fact::Unknown(why),
        };
        let facts = ControllerFacts {
            is_leader: leaders[0] == Fact::Known(Some("10.0.0.1:9879")),
            leaders: desired.controllers.iter().copied().zip(leaders.map(said)).collect(),
            own: Some(instance.launch.controller_inside().unwrap_or(instance.address)),
            failed_applies: Some(failures),
        };
        let running = ProcessState::Running { pid: 7, started_at: Timestamp(1), fingerprint: String::new() };
        let facts = match inside {
            true => ServiceFacts::Namesrv(Fact::Known(BTreeSet::new()), Some(Fact::Known(facts))),
            false => ServiceFacts::Controller(Fact::Known(facts)),
        };
        judge_instance(instance, &Fact::Known(running), Some(&facts))
    }

    #[test]
    fn a_leader_that_nobody_follows_is_told_to_restart() {
        let own = || Fact::Known(Some("10.0.0.1:9879"));
        assert!(judged(false, [own(), Fact::Known(None), Fact::Known(None)]).reasons[0].fix.contains("--now"));
        assert!(judged(false, [own(), own(), Fact::Known(None)]).is_ready());
    }

    #[test]
    fn only_a_follower_is_not_ready_after_it_has_failed_to_apply_its_log() {
        let follower = || [(); 3].map(|()| Fact::Known(Some("10.0.0.2:9879")));
        let leader = || [(); 3].map(|()| Fact::Known(Some("10.0.0.1:9879")));
        assert_eq!(with_failures(false, follower(), 1).reasons[0].id, "controller-recount");
        assert!(with_failures(false, follower(), 0).is_ready() && with_failures(false, leader(), 1).is_ready());
    }

    #[test]
    fn a_controller_is_ready_when_all_that_answer_name_one_leader() {
        let leader = || Fact::Known(Some("10.0.0.2:9879"));
        for inside in [false, true] {
            let report = judged(inside, [leader(), leader(), Fact::Unknown("connection refused".into())]);
            assert_eq!((report.state, report.warnings[0].id.as_str()), (State::Ready, "controller-unreachable"));
            assert_eq!(report.leader, Some(false));
            let differ = judged(inside, [leader(), leader(), Fact::Known(Some("10.0.0.3:9879"))]);
            assert_eq!(differ.reasons[0].id, "leaders-differ");
            let none = judged(inside, [Fact::Known(None), Fact::Known(None), Fact::Unknown("x".into())]);
            assert_eq!(none.reasons[0].what, "it knows no leader of the controllers (2 of 3 answer)");
            assert!(none.answers, "clients get their routes");
        }
    }
}
