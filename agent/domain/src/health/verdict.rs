//! The state of the cluster in one word, for scripts and monitoring. In: what clients get. Out: ok, degraded or down,
//! and why it is down.
//!
//! A cluster counts as down only when that was observed. A host of which nothing is known may still serve, so it means
//! degraded.

use super::{
    access::Serves,
    finding,
    report::{HostReport, InstanceReport, State},
    service::{GroupService, Service},
};
use crate::{
    messages::Effect,
    topology::Mode,
    vocabulary::{Cause, Role},
};
use serde::{Deserialize, Serialize};

/// The state of a cluster, from best to worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    Ok,
    /// Something is not ready, or its state is unknown.
    #[default]
    Degraded,
    /// No message can be sent, or the messages of some broker group cannot be read.
    Down,
}

/// A master with this reason takes no sends, but only where controllers say who is in sync. A DLedger group is only seen
/// from outside.
const TOO_FEW: &str = finding::TOO_FEW_IN_SYNC.id;
/// Findings with which a group may have a master that this member's host does not see.
const MAY_HAVE_MASTER: [&str; 2] = [finding::MASTERS_DIFFER.id, finding::TWO_CLAIMANTS.id];

/// Returns why the cluster is down; empty if it is not down, or if that is not certain.
pub(crate) fn down(service: &Service) -> Vec<Cause> {
    let has_no_master = service.complete && service.groups.iter().map(|it| it.writable).max() == Some(Serves::No);
    let whole = [(service.routes == Serves::No, finding::DOWN_NAMESRVS), (has_no_master, finding::DOWN_MASTERS)];
    let unread = |it: &GroupService| {
        if it.answering == 0 { finding::DOWN_GROUP } else { finding::DOWN_UNREADABLE }.with(&[("group", &it.group)])
    };
    let groups = service.groups.iter().filter(|it| it.readable == Serves::No).map(unread);
    whole.into_iter().filter(|(holds, _)| *holds).map(|(_, found)| found.with(&[])).chain(groups).collect()
}

/// Returns whether a master is known to refuse messages; `None` for a slave.
pub fn refuses_sends(report: &HostReport, instance: &InstanceReport) -> Option<bool> {
    takes_messages(report.mode, instance, answers_now(instance)).map(|takes| takes == Serves::No)
}

/// Returns whether an instance accepts messages as a master; `None` for a slave.
pub(super) fn takes_messages(mode: Mode, instance: &InstanceReport, answers: Serves) -> Option<Serves> {
    let has = |id: &str| instance.reasons.iter().any(|cause| cause.id == id);
    let by_controllers = mode.has_controllers();
    let is_refusal = |cause: &Cause| {
        finding::ALL.into_iter().flatten().any(|it| it.effects.contains(&Effect::NoSends) && it.is(cause))
    };
    let refuses =
        !instance.fences.is_empty() || instance.reasons.iter().any(is_refusal) || (by_controllers && has(TOO_FEW));
    match (instance.role, answers) {
        (Role::Master, Serves::Yes) if refuses => Some(Serves::No),
        (Role::Master, answers) => Some(answers),
        // The role of this member is unknown. It is no master if no NameServer that its host reaches has one.
        (Role::Member, Serves::Yes) if has("no-master") && !MAY_HAVE_MASTER.into_iter().any(has) => Some(Serves::No),
        (Role::Member, Serves::Yes) => Some(Serves::Unknown),
        (Role::Member, answers) => Some(answers),
        _ => None,
    }
}

pub(super) fn answers_now(instance: &InstanceReport) -> Serves {
    match instance.state {
        State::Unknown => Serves::Unknown,
        _ if instance.answers => Serves::Yes,
        _ => Serves::No,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::health::{cluster::ClusterReport, report::HostView};
    use crate::vocabulary::Timestamp;
    use serde_json::{Value, json};

    fn instance(name: &str, role: &str) -> Value {
        json!({
            "instance": name, "role": role, "broker_id": null, "address": "", "state": "ready", "answers": true,
            "pid": 1, "started_at": 1, "version": null, "reasons": [], "warnings": [], "lag": null,
            "max_offset": null, "no_history_before": null, "missing_history": null, "restart_pending": false,
            "failures": 0, "next_start_at": null, "figures": {},
        })
    }

    /// Two hosts, each with the other's slave; all ready.
    fn pair() -> Vec<HostView> {
        let host = |host: &str, master: &str, slave: &str| {
            let report: HostReport = serde_json::from_value(json!({
                "host": host, "cluster": "c", "mode": "2m-2s-sync", "rocketmq": "5.5.0", "agent": "0.1.0", "at": 0,
                "cluster_file": "", "placement": "", "ready": true, "blocked": [], "steps": [], "not_in_file": [],
                "instances": [instance("namesrv", "namesrv"), instance(master, "master"), instance(slave, "slave")],
            }))
            .unwrap();
            HostView {
                host: host.parse().unwrap(),
                address: "".into(),
                report: Some(report),
                unknown_since: None,
                error: None,
            }
        };
        vec![host("vm1", "broker-a", "broker-b"), host("vm2", "broker-b", "broker-a")]
    }

    fn at(views: &mut [HostView], host: usize, instance: usize) -> &mut InstanceReport {
        &mut views[host].report.as_mut().unwrap().instances[instance]
    }

    fn stop(views: &mut [HostView], host: usize, instance: usize) {
        let it = at(views, host, instance);
        (it.state, it.answers) = (State::Stopped, false);
        views[host].report.as_mut().unwrap().ready = false;
    }

    fn judged(views: Vec<HostView>) -> (Verdict, Vec<String>) {
        let own = views.iter().find_map(|view| view.report.clone()).unwrap();
        let report = ClusterReport::new(&own, views);
        (report.verdict, report.problems.into_iter().map(String::from).collect())
    }

    #[test]
    fn a_cluster_with_everything_ready_is_ok() {
        assert_eq!(judged(pair()), (Verdict::Ok, vec![]));
    }

    #[test]
    fn one_of_each_gone_is_degraded() {
        for instance in 0..3 {
            let mut views = pair();
            stop(&mut views, 0, instance);
            assert_eq!(judged(views), (Verdict::Degraded, vec![]), "{instance}");
        }
    }

    #[test]
    fn without_a_name_server_it_is_down() {
        let mut views = pair();
        (0..2).for_each(|host| stop(&mut views, host, 0));
        let (verdict, why) = judged(views);
        assert_eq!(verdict, Verdict::Down);
        assert_eq!(why, ["down: no NameServer answers, so clients find no broker"]);
    }

    #[test]
    fn with_no_master_that_takes_messages_it_is_down_and_one_is_enough() {
        for id in ["new-master", "drained", "disk-full", "disk-read-only", "sends-held", "log-gap", "read-only"] {
            let mut views = pair();
            let refuse = |it: &mut InstanceReport| {
                it.state = State::NotReady;
                it.reasons = vec![crate::vocabulary::cause(id, "", "")];
            };
            refuse(at(&mut views, 0, 1));
            views[0].report.as_mut().unwrap().ready = false;
            assert_eq!(judged(views.clone()).0, Verdict::Degraded, "{id}");
            refuse(at(&mut views, 1, 1));
            assert_eq!(judged(views), (Verdict::Down, vec!["down: no master accepts messages".to_owned()]), "{id}");
        }
    }

    /// Three hosts with a controller each, and a group whose elected master is on vm1.
    fn electing(mode: &str) -> Vec<HostView> {
        let view = |host: &str, role: &str| {
            let mut view = pair().remove(0);
            view.host = host.parse().unwrap();
            let report = view.report.as_mut().unwrap();
            (report.host, report.mode) = (view.host.clone(), serde_json::from_value(json!(mode)).unwrap());
            let instances = [("namesrv", "namesrv"), ("controller", "controller"), ("broker-a", role)];
            let instances = instances.map(|(name, role)| instance(name, role));
            report.instances = serde_json::from_value(json!(instances)).unwrap();
            view
        };
        vec![view("vm1", "master"), view("vm2", "slave"), view("vm3", "slave")]
    }

    #[test]
    fn without_controllers_what_serves_goes_on_serving() {
        let mut views = electing("controller");
        (0..3).for_each(|host| stop(&mut views, host, 1));
        assert_eq!(judged(views), (Verdict::Degraded, vec![]));
    }

    #[test]
    fn a_group_that_has_no_master_is_down_and_one_of_which_that_is_not_known_is_not() {
        let mut views = electing("dledger");
        for host in 0..3 {
            let it = at(&mut views, host, 2);
            (it.role, it.state) = (Role::Member, State::NotReady);
            it.reasons = vec![crate::vocabulary::cause("no-master", "", "")];
            views[host].report.as_mut().unwrap().ready = false;
        }
        assert_eq!(judged(views.clone()), (Verdict::Down, vec!["down: no master accepts messages".to_owned()]));
        for id in MAY_HAVE_MASTER {
            let mut views = views.clone();
            at(&mut views, 1, 2).reasons.push(crate::vocabulary::cause(id, "", ""));
            assert_eq!(judged(views).0, Verdict::Degraded, "{id}");
        }
        at(&mut views, 1, 2).warnings.push(crate::vocabulary::cause(finding::NAMESRV_UNREACHABLE.id, "", ""));
        assert_eq!(judged(views).0, Verdict::Down, "a lost host takes its NameServer with it");
    }

    #[test]
    fn a_master_of_whom_controllers_say_that_it_is_alone_takes_no_messages() {
        for (mode, verdict) in [("controller", Verdict::Down), ("dledger", Verdict::Degraded)] {
            let mut views = electing(mode);
            let it = at(&mut views, 0, 2);
            (it.state, it.reasons) = (State::NotReady, vec![crate::vocabulary::cause(TOO_FEW, "", "")]);
            views[0].report.as_mut().unwrap().ready = false;
            assert_eq!(judged(views).0, verdict, "{mode}");
        }
    }

    #[test]
    fn a_broker_of_which_no_member_answers_is_down_though_others_take_messages() {
        let mut views = pair();
        stop(&mut views, 0, 1);
        stop(&mut views, 1, 2);
        let (verdict, why) = judged(views);
        assert_eq!(verdict, Verdict::Down);
        assert_eq!(why, ["down: no member of broker-a answers, so its messages cannot be read"]);
    }

    #[test]
    fn what_is_not_known_is_degraded_and_never_down() {
        let mut views = pair();
        (0..3).for_each(|instance| stop(&mut views, 0, instance));
        let mut silent = views.clone();
        silent[1].unknown_since = Some(Timestamp(1));
        let mut never_heard = views.clone();
        (never_heard[1].report, never_heard[1].unknown_since) = (None, Some(Timestamp(1)));
        let mut unseen = views;
        for instance in 0..3 {
            let it = at(&mut unseen, 1, instance);
            (it.state, it.answers) = (State::Unknown, false);
        }
        unseen[1].report.as_mut().unwrap().ready = false;
        for views in [silent, never_heard, unseen] {
            assert_eq!(judged(views).0, Verdict::Degraded);
        }
    }
}
