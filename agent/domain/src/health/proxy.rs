//! The rules for a proxy: it answers on both ports, and it has a route to the brokers of its cluster.

use super::{
    Findings,
    facts::{GrpcAnswer, ProxyFacts},
    finding, not_answering,
    report::InstanceReport,
};
use crate::vocabulary::Fact;

/// `Code` of service.proto (rocketmq-apis 2.0).
const OK: u64 = 20_000;
/// The proxy wants a credential, or rejects ours. Without a credential, a proxy with authentication tells the agent no
/// more.
const REFUSALS: [u64; 2] = [40_100, 40_300];

pub(super) fn judge_proxy(facts: &ProxyFacts, report: &mut InstanceReport, findings: &mut Findings) {
    match &facts.route {
        Fact::Unknown(why) => findings.reasons.push(not_answering(&format!("gRPC: {why}"))),
        Fact::Known(GrpcAnswer { code, message }) => {
            report.answers = true;
            let refused = REFUSALS.contains(code);
            if refused && facts.signed {
                // The proxy looks up users at the brokers, as administrator. With a wrong key, or with no broker in
                // reach, it refuses everybody.
                findings.reasons.push(finding::UNAUTHORIZED.with(&[("who", &"it"), ("said", message)]));
            } else if *code != OK && !refused {
                findings.reasons.push(finding::NO_ROUTE.with(&[("code", code), ("message", message)]));
            }
            // Only a warning: a load balancer must not take the proxy from senders.
            if let Some(GrpcAnswer { code, .. }) = facts.assignment.as_ref().filter(|it| *code == OK && it.code != OK) {
                findings.warnings.push(finding::NO_ASSIGNMENT.with(&[("code", code)]));
            }
        }
    }
    if let Fact::Unknown(why) = &facts.remoting {
        findings.reasons.push(finding::REMOTING_SILENT.with(&[("why", why)]));
    }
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
        vocabulary::{InstanceName, Role, Size, Timestamp},
    };

    fn judged(route: Fact<u64>, signed: bool, remoting: Fact<()>) -> (State, Vec<String>) {
        let text = "[cluster]\nmode = \"single\"\n[rocketmq]\nversion = \"5.5.0\"\n[proxy]\n\
                    [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n";
        let topology = read(text).unwrap();
        let facts = HostFacts { memory: Size::mib(8192), java: Java { program: "/j".into(), release: 17 } };
        let desired = desired(&topology, &place(&topology, None).unwrap(), &"vm1".parse().unwrap(), &facts).unwrap();
        let instance = desired.instance(&InstanceName::service(Role::Proxy)).unwrap();
        let route = match route {
            Fact::Known(code) => Fact::Known(GrpcAnswer { code, message: "".into() }),
            Fact::Unknown(why) => Fact::Unknown(why),
        };
        let running = ProcessState::Running { pid: 7, started_at: Timestamp(1), fingerprint: String::new() };
        let assignment = Some(GrpcAnswer { code: 50_001, message: "".into() });
        let has_route = route.known().is_some_and(|it| it.code == OK);
        let facts = ServiceFacts::Proxy(ProxyFacts { route, assignment, signed, remoting });
        let report = judge_instance(instance, &Fact::Known(running), Some(&facts));
        assert_eq!(report.warnings.iter().any(|it| finding::NO_ASSIGNMENT.is(it)), has_route);
        (report.state, report.reasons.into_iter().map(|cause| cause.id.into()).collect())
    }

    #[test]
    fn a_proxy_is_ready_when_it_answers_on_both_ports_and_knows_the_way_to_the_brokers() {
        let silent = || Fact::Unknown("connection refused".into());
        assert_eq!(judged(Fact::Known(OK), true, Fact::Known(())), (State::Ready, vec![]));
        assert_eq!(judged(Fact::Known(40_402), true, Fact::Known(())), (State::NotReady, vec!["no-route".to_owned()]));
        assert_eq!(judged(Fact::Known(OK), false, silent()), (State::NotReady, vec!["remoting-silent".to_owned()]));
        assert_eq!(judged(Fact::Unknown("x".into()), false, Fact::Known(())).0, State::Starting);
    }

    #[test]
    fn one_that_wants_to_know_who_asks_is_ready_unless_it_was_told() {
        let asked = |signed| judged(Fact::Known(40_100), signed, Fact::Known(()));
        assert_eq!(asked(false).0, State::Ready);
        assert_eq!(asked(true), (State::NotReady, vec!["unauthorized".to_owned()]));
    }
}
