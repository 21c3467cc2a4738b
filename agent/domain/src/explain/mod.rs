//! Lists the problems of a cluster or of one instance, the most severe first. Each one says since when it exists, why
//! it matters and what to do next. In: the report of the whole cluster. Out: [`Point`]s. [`meaning`] explains what each
//! id means in general.

pub mod answer;
pub mod backlogs;
pub mod brief;
pub mod causes;
pub mod changes;
pub mod clocks;
pub mod complaint;
pub mod errors;
pub mod findings;
pub mod meaning;
pub mod mixed;
pub mod notice;
pub mod outside;
pub mod planned;
mod promotion;
mod silent_host;

use crate::{
    health::{
        self,
        advice::named,
        cluster::{ClusterReport, DOWN},
        report::{HostReport, InstanceReport, State},
        turn::Verb,
    },
    language::Text,
    messages::Effect,
    plan, rollout,
    vocabulary::{Cause, HostName, InstanceName, Line, Role, Timestamp, cause},
};
use serde::Serialize;

/// The severity of a problem, worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Weight {
    /// No message can be sent, or some messages cannot be read.
    Down,
    /// Something does not serve as it should.
    Wrong,
    /// Something is unknown.
    Unknown,
    /// Something is in progress, or waits for its turn.
    Waits,
    /// Everything serves, but the operator should know this.
    Notice,
}

/// One problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Point {
    pub weight: Weight,
    /// The affected host; `None` for the whole cluster.
    pub host: Option<HostName>,
    /// The affected instance; `None` for the whole host.
    pub instance: Option<InstanceName>,
    /// The id, which [`meaning::find`] explains.
    pub id: Line,
    /// What is wrong.
    pub what: Line,
    /// The original cause, with its fix.
    #[serde(skip)]
    pub cause: Cause,
    /// Since when, if known.
    pub since: Option<Timestamp>,
    /// Why it matters.
    pub why: Text,
    /// What to do next, the first step first.
    pub next: Vec<Line>,
}

/// One instance with its problems.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Portrait {
    pub host: HostName,
    pub instance: InstanceName,
    pub role: Role,
    /// The address that clients use.
    pub address: Line,
    /// Its state; if its agent does not answer, `Unknown`.
    pub state: State,
    /// When its agent first saw this state; for a silent agent, when it stopped answering.
    pub since: Option<Timestamp>,
    pub pid: Option<u32>,
    /// Crashes and failed starts in a row.
    pub failures: u32,
    /// The time of its next start, while the agent backs off.
    pub next_start_at: Option<Timestamp>,
    pub points: Vec<Point>,
}

/// Returns all problems of the cluster. What a planned step is expected to cause is none.
pub fn cluster(report: &ClusterReport) -> Vec<Point> {
    let down = report.found().into_iter().filter(|cause| cause.id == DOWN);
    let mut points: Vec<Point> = down.map(|cause| Point::new(Weight::Down, None, None, &cause, None)).collect();
    let own = report.hosts.iter().find(|view| view.host == report.seen_from).and_then(|view| view.report.as_ref());
    for view in &report.hosts {
        match &view.report {
            Some(host) if view.unknown_since.is_none() => of_host(host, own, &mut points),
            _ => points.push(silent_host::point(report, view)),
        }
    }
    let plans = planned::Plans::of(report);
    points.retain(|point| !plans.explain(point));
    points.extend(notices(report));
    points.iter_mut().for_each(|point| promotion::complete(report, point));
    points.extend(report.operations().into_iter().map(|it| {
        let what = text!("operation {}: {}", "操作 {}：{}", it.name, it.waits.what).into();
        Point::new(Weight::Waits, None, None, &Cause { what, ..it.waits.clone() }, Some(it.waits_since))
    }));
    points.extend(backlogs::points(report));
    let holes = report.vulnerabilities.iter();
    points.extend(holes.map(|hole| Point::of_cluster(Weight::Notice, "known-vulnerability", hole)));
    mixed::respell_points(report, &mut points);
    // The sort is stable, so equally severe problems stay in the order of the file.
    points.sort_by_key(|point| point.weight);
    points
}

/// Returns the warnings that belong to no single host.
pub fn notices(report: &ClusterReport) -> impl Iterator<Item = Point> {
    [planned::masters_on_one_host, planned::sole_voter, clocks::difference].into_iter().filter_map(|it| it(report))
}

/// Returns one instance on every host that has it.
pub fn instance(report: &ClusterReport, name: &str) -> Vec<Portrait> {
    let points = cluster(report);
    let mut portraits = Vec::new();
    for view in &report.hosts {
        for it in view.report.iter().flat_map(|host| &host.instances).filter(|it| it.instance.as_str() == name) {
            let about = |point: &&Point| {
                point.host.as_ref() == Some(&view.host) && point.instance.as_ref().is_none_or(|of| *of == it.instance)
            };
            portraits.push(Portrait {
                host: view.host.clone(),
                instance: it.instance.clone(),
                role: it.role,
                address: it.address.clone(),
                state: if view.unknown_since.is_some() { State::Unknown } else { it.state },
                since: view.unknown_since.or(it.state_since),
                pid: it.pid,
                failures: it.failures,
                next_start_at: it.next_start_at,
                points: points.iter().filter(about).cloned().collect(),
            });
        }
    }
    portraits
}

fn of_host(host: &HostReport, own: Option<&HostReport>, points: &mut Vec<Point>) {
    if let Some(own) = own
        && let Some(difference) = host.difference(own)
    {
        let mut found = difference.with(&[("host", &host.host), ("own", &own.host)]);
        if difference != health::finding::CONFLICTING_OVERRIDES {
            // The general fix for this kind of problem applies.
            found.fix = Line::default();
        }
        points.push(Point::new(Weight::Wrong, Some(&host.host), None, &found, None));
    }
    for blocked in &host.blocked {
        let weight = if plan::finding::INSTALLING.is(&blocked.cause) { Weight::Waits } else { Weight::Wrong };
        points.push(Point::new(weight, Some(&host.host), blocked.instance.as_ref(), &blocked.cause, None));
    }
    let failures = host.config.notify_failures.iter();
    points.extend(failures.map(|cause| Point::new(Weight::Notice, Some(&host.host), None, cause, None)));
    let faults = host.expiring_certificates().chain(host.config.task_failures.iter().cloned());
    points.extend(faults.map(|it| Point::new(Weight::Wrong, Some(&host.host), None, &it, None)));
    for instance in &host.instances {
        of_instance(&host.host, instance, points);
    }
}

fn of_instance(host: &HostName, it: &InstanceReport, points: &mut Vec<Point>) {
    let weight = match it.state {
        State::Starting | State::Stopping => Weight::Waits,
        State::Unknown => Weight::Unknown,
        _ => Weight::Wrong,
    };
    let mut put =
        |weight, cause: &Cause, since| points.push(Point::new(weight, Some(host), Some(&it.instance), cause, since));
    it.reasons.iter().for_each(|cause| put(weight, cause, it.state_since));
    let own = it.warnings.iter().filter(|cause| backlogs::group_of(cause).is_none());
    let asks = |cause: &Cause| findings::effects(&cause.id).contains(&Effect::Alarm);
    own.for_each(|cause| put(if asks(cause) { Weight::Wrong } else { Weight::Notice }, cause, None));
    match &it.rollout {
        Some(turn) => {
            let waits = turn.waits.clone().unwrap_or_else(|| cause("in-flight", "", ""));
            let what = if waits.what.is_empty() { Text::default() } else { text!(": {}", "：{}", waits.what) };
            let what = match turn.verb {
                Verb::Renew => text!(
                    "it restarts to apply a changed configuration and {}{what}",
                    "因配置改变而重启（{}）{what}",
                    turn.phase
                ),
                _ => text!("it {}{what}", "它{}{what}", turn.in_words()),
            };
            put(Weight::Waits, &Cause { what: what.into(), ..waits }, Some(turn.since));
        }
        None if it.restart_pending => {
            put(Weight::Waits, &rollout::finding::MANUAL_PENDING.with(&[]), None);
        }
        None => {}
    }
}

impl Point {
    pub fn has(&self, effect: Effect) -> bool {
        findings::effects(&self.id).contains(&effect)
    }

    fn new(
        weight: Weight,
        host: Option<&HostName>,
        instance: Option<&InstanceName>,
        cause: &Cause,
        since: Option<Timestamp>,
    ) -> Self {
        let meaning = meaning::find(&cause.id);
        let general = meaning.map(|meaning| meaning.act.clone().into());
        let next = Some(cause.fix.clone()).filter(|fix| !fix.is_empty()).into_iter().chain(general);
        Self {
            weight,
            host: host.cloned(),
            instance: instance.cloned(),
            id: cause.id.clone(),
            what: cause.what.clone(),
            cause: cause.clone(),
            since,
            why: meaning.map(|meaning| meaning.matters.clone()).unwrap_or_default(),
            next: next.map(|step| host.map_or_else(|| step.clone(), |host| named(&step, host, instance))).collect(),
        }
    }

    fn of_cluster(weight: Weight, id: &str, what: &str) -> Self {
        Self::new(weight, None, None, &cause(id, what, ""), None)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn report() -> ClusterReport {
        serde_json::from_str(include_str!(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../tests/fixtures/status/cluster.json"
        )))
        .unwrap()
    }

    #[test]
    fn the_weightiest_comes_first_and_everything_that_is_not_well_is_there() {
        let points = cluster(&report());
        let told: Vec<(Weight, &str)> = points.iter().map(|point| (point.weight, point.id.as_str())).collect();
        assert_eq!(
            told,
            [
                (Weight::Wrong, "no-replication"),
                (Weight::Unknown, "host-unknown"),
                (Weight::Waits, "manual"),
                (Weight::Notice, "no-history"),
            ]
        );
        assert!(points.iter().all(|point| !point.why.is_empty() && !point.next.is_empty()), "{points:#?}");
        assert_eq!(points[0].next[0], "check host vm2", "what fits the case comes before what holds in general");
    }

    #[test]
    fn an_instance_is_told_with_what_is_not_well_with_it_and_its_host() {
        let portraits = instance(&report(), "broker-a");
        let [portrait] = &portraits[..] else { unreachable!("{portraits:?}") };
        let ids: Vec<&str> = portrait.points.iter().map(|point| point.id.as_str()).collect();
        assert_eq!(
            (portrait.host.as_str(), portrait.state, ids),
            ("vm1", State::NotReady, vec!["no-replication", "manual"])
        );
        assert_eq!(instance(&report(), "namesrv")[0].points, []);
        assert_eq!(instance(&report(), "broker-c"), []);
    }

    #[test]
    fn what_waits_in_a_roll_out_is_told_with_what_it_waits_for() {
        let mut report = report();
        let it = &mut report.hosts[0].report.as_mut().unwrap().instances[1];
        it.rollout = serde_json::from_value(serde_json::json!({
            "phase": "waits", "since": 7, "waits": {"id": "not-ready", "what": "vm2 broker-b is stopped", "fix": ""},
        }))
        .unwrap();
        let points = cluster(&report);
        let waits = points.iter().find(|point| point.id == "not-ready").unwrap();
        assert_eq!(
            waits.what,
            "it restarts to apply a changed configuration and waits for its turn: vm2 broker-b is stopped"
        );
        assert_eq!((waits.weight, waits.since), (Weight::Waits, Some(Timestamp(7))));
        let it = &mut report.hosts[0].report.as_mut().unwrap().instances[1];
        it.rollout = serde_json::from_value(serde_json::json!({
            "verb": "lend", "phase": "drained", "since": 7,
            "waits": {"id": "draining", "what": "its slave is not back in sync yet", "fix": ""},
        }))
        .unwrap();
        let points = cluster(&report);
        let waits = points.iter().find(|point| point.id == "draining").unwrap();
        assert_eq!(waits.what, "it is drained while its slave restarts: its slave is not back in sync yet");
    }

    #[test]
    fn a_cluster_that_is_well_has_no_points() {
        let mut report = report();
        report.hosts.truncate(1);
        for it in &mut report.hosts[0].report.as_mut().unwrap().instances {
            (it.state, it.restart_pending) = (State::Ready, false);
            it.reasons.clear();
            it.warnings.clear();
        }
        assert_eq!(cluster(&report), []);
    }
}
