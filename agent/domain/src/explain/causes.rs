//! Folds the effects of a problem under it. A lost host makes a dozen findings on the other hosts, and is one problem.
//! In: the cluster's report. Out: every [`Point`] exactly once, as a cause or as an effect.

use super::{Point, Weight, backlogs::group_of, cluster};
use crate::{
    admission::finding::WAITS_FOR_ELECTION,
    health::{
        access::Serves,
        cluster::{ClusterReport, DOWN},
        finding,
        service::{Member, members},
        sighting::Presence,
    },
    messages::Effect,
    observed::ended::finding::ENDED_UNSEEN,
    plan::finding::ADDRESS_ON_NO_CARD,
    vocabulary::{HostName, Role},
};
use serde::Serialize;
use std::time::Duration;

/// A cause with its effects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Problem {
    #[serde(flatten)]
    pub point: Point,
    pub effects: Vec<Point>,
}

/// A process that has run for this long is not late because of how the one before it ended.
const RESTART: Duration = Duration::from_secs(60);

/// How near a point is to the origin of an incident, nearest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Depth {
    /// A host on which no instance answers.
    Host,
    /// Why an instance does not answer.
    Absence,
    /// That an instance does not answer.
    State,
    /// Why a master that answers takes no sends or no slaves.
    Refusal,
    Other,
    /// What others find of that.
    Echo,
    Verdict,
}

struct Scene<'r> {
    report: &'r ClusterReport,
    members: Vec<Member<'r>>,
}

/// Returns the problems of a cluster. The one that clients suffer from most comes first.
pub fn causes(report: &ClusterReport) -> Vec<Problem> {
    let scene = Scene { report, members: members(report) };
    let mut points: Vec<(Depth, Point)> = cluster(report).into_iter().map(|it| (scene.depth(&it), it)).collect();
    points.sort_by_key(|(depth, _)| *depth);
    let (verdicts, points): (Vec<_>, Vec<_>) = points.into_iter().partition(|(depth, _)| *depth == Depth::Verdict);
    let mut problems: Vec<(Depth, Problem)> = Vec::new();
    for (depth, point) in points {
        match problems.iter_mut().find(|(at, cause)| scene.explains(*at, &cause.point, &point)) {
            Some((_, cause)) => cause.effects.push(point),
            None => problems.push((depth, Problem { point, effects: Vec::new() })),
        }
    }
    // After a move, the other hosts only seem lost.
    problems.sort_by_key(|(depth, it)| {
        (!ADDRESS_ON_NO_CARD.is(&it.point.cause), (*depth).min(Depth::Other), it.point.weight)
    });
    let mut problems: Vec<Problem> = problems.into_iter().map(|(_, problem)| problem).collect();
    for (_, point) in verdicts {
        match problems.first_mut() {
            Some(first) => first.effects.push(point),
            None => problems.push(Problem { point, effects: Vec::new() }),
        }
    }
    problems
}

fn is_silent_host(point: &Point) -> bool {
    finding::HOST_UNKNOWN.is(&point.cause) && point.host.is_some() && point.instance.is_none()
}

impl Scene<'_> {
    fn member(&self, point: &Point) -> Option<&Member<'_>> {
        let place = point.host.as_ref().zip(point.instance.as_ref())?;
        self.members.iter().find(|it| (it.host, it.instance) == place)
    }

    fn depth(&self, point: &Point) -> Depth {
        let member = self.member(point);
        let is_away = member.is_some_and(|it| it.answers == Serves::No);
        let is_echo = point.has(Effect::GroupEcho)
            || point.has(Effect::ControllerEcho)
            || finding::NAMESRV_UNREACHABLE.is(&point.cause);
        let presence = point.host.as_ref().and_then(|host| self.report.sightings.get(host)).map(|it| it.presence);
        match point.weight {
            _ if point.id == DOWN => Depth::Verdict,
            _ if is_silent_host(point) && presence != Some(Presence::Runs) => Depth::Host,
            _ if is_echo || WAITS_FOR_ELECTION.is(&point.cause) && self.is_in_group_ahead(point) => Depth::Echo,
            _ if finding::EPOCH_AHEAD.is(&point.cause) => Depth::Refusal,
            _ if is_away && self.has_just_ended(point) => Depth::Absence,
            _ if group_of(&point.cause).is_some() => Depth::Other,
            Weight::Notice => Depth::Other,
            // Something blocks a host on which nothing runs.
            _ if point.instance.is_none() && self.is_idle(point.host.as_ref()) => Depth::Absence,
            _ if is_away && point.has(Effect::State) => Depth::State,
            _ if is_away => Depth::Absence,
            _ if member.is_some_and(|it| it.takes_sends == Some(Serves::No)) => Depth::Refusal,
            _ => Depth::Other,
        }
    }

    /// Returns whether a point tells why an instance has ended a moment ago.
    fn has_just_ended(&self, point: &Point) -> bool {
        let is_new = || {
            let host = self.report.of_host(point.host.as_ref()?)?;
            let it = self.report.instance(point.instance.as_ref()?.as_str(), &host.host)?;
            Some(host.at.since(it.started_at?) < RESTART)
        };
        point.cause.is_of_previous_process() && !ENDED_UNSEEN.is(&point.cause) && is_new() == Some(true)
    }

    fn is_in_group_ahead(&self, point: &Point) -> bool {
        let group = self.report.instances().filter(|(_, it)| Some(&it.instance) == point.instance.as_ref());
        group.flat_map(|(_, it)| it.reasons.iter().chain(&it.warnings)).any(|it| finding::EPOCH_AHEAD.is(it))
    }

    fn is_idle(&self, host: Option<&HostName>) -> bool {
        self.members.iter().filter(|it| Some(it.host) == host).map(|it| it.answers).max() == Some(Serves::No)
    }

    fn explains(&self, depth: Depth, cause: &Point, effect: &Point) -> bool {
        let is_here = cause.host == effect.host;
        let is_in_group = cause.instance == effect.instance && effect.has(Effect::GroupEcho);
        if cause.id == effect.id && is_here && cause.what == effect.what {
            return true;
        }
        if finding::DISK_DELETES.is(&cause.cause) && finding::DISK_NEARLY_FULL.is(&effect.cause) {
            return is_here;
        }
        if finding::EPOCH_AHEAD.is(&cause.cause) {
            return is_in_group || cause.instance == effect.instance && WAITS_FOR_ELECTION.is(&effect.cause);
        }
        if let Some(group) = group_of(&cause.cause) {
            let is_symptom = finding::CONSUMER_STUCK.is(&effect.cause) && cause.has(Effect::Alarm);
            return (is_symptom || finding::CONSUMER_BEHIND.is(&effect.cause))
                && group_of(&effect.cause) == Some(group);
        }
        if let Some(host) = cause.host.as_ref().filter(|_| is_silent_host(cause)) {
            return waits_for(effect, host) || depth == Depth::Host && self.follows_from_loss(effect, host);
        }
        let is_its_state = is_here && (effect.has(Effect::State) || effect.cause.is_of_previous_process());
        match (depth, self.member(cause).map(|it| it.role)) {
            (Depth::Absence, None) => {
                is_its_state || cause.host.as_ref().is_some_and(|it| self.follows_from_loss(effect, it))
            }
            (Depth::Absence | Depth::State, _) if is_its_state => cause.instance == effect.instance,
            (Depth::Absence | Depth::State, Some(Role::Namesrv)) => finding::NAMESRV_UNREACHABLE.is(&effect.cause),
            (Depth::Absence | Depth::State, Some(Role::Controller)) => effect.has(Effect::ControllerEcho),
            (Depth::Absence | Depth::State, _) => is_in_group,
            (Depth::Echo, _) => is_in_group && cause.has(Effect::GroupEcho),
            _ => false,
        }
    }

    /// Returns whether another host would find this if nothing ran on `host`.
    fn follows_from_loss(&self, effect: &Point, host: &HostName) -> bool {
        let there: Vec<&Member> = self.members.iter().filter(|it| it.host == host).collect();
        let is_unseen = self.report.hosts.iter().any(|it| it.host == *host && it.report.is_none())
            && !self.report.sightings.contains_key(host);
        let has = |is_it: &dyn Fn(&Member) -> bool| is_unseen || there.iter().any(|it| is_it(it));
        if let Some(named) = effect.cause.values.get("host").filter(|_| effect.has(Effect::GroupEcho)) {
            return *named == host.as_str();
        }
        effect.has(Effect::GroupEcho) && has(&|it| Some(it.instance) == effect.instance.as_ref())
            || finding::NAMESRV_UNREACHABLE.is(&effect.cause) && has(&|it| it.role == Role::Namesrv)
            || effect.has(Effect::ControllerEcho)
    }
}

/// Returns whether a restart or an operation waits for this host.
fn waits_for(effect: &Point, host: &HostName) -> bool {
    let names = |value| effect.cause.values.get(value).is_some_and(|named| *named == host.as_str());
    effect.weight == Weight::Waits && (names("host") || names("other"))
}
