//! The cluster from the clients' side. In: the hosts' reports, and sightings of hosts whose agents are silent. Out: for
//! the cluster and each group, whether clients can send and read, and how many copies a new message gets.
//!
//! Only what was observed counts as yes or no. An instance that this host cannot reach counts as not serving, unless
//! another host reaches it.

use super::{
    access::{Access, Serves},
    cluster::ClusterReport,
    report::{HostReport, HostView, InstanceReport},
    sighting::{Presence, Sighted, Sighting, is_unreachable},
    verdict::{answers_now, takes_messages},
};
use crate::{
    topology::Mode,
    vocabulary::{HostName, InstanceName, Role, Timestamp},
};
use serde::Serialize;
use std::{collections::BTreeMap, time::Duration};

/// Another host's probe has noticed a lost host after this long: a pause of 5 s, and two time limits of 3 s.
const NOTICED: Duration = Duration::from_secs(15);

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Service {
    /// A NameServer answers.
    pub routes: Serves,
    /// Clients find a master that takes sends.
    pub writable: Serves,
    /// Clients can read the messages of every group.
    pub readable: Serves,
    /// The fewest copies that a group which takes sends gives a new message.
    pub copies: Option<u64>,
    /// Since when clients cannot send or cannot read, in the cluster or else in a group.
    pub since: Option<Timestamp>,
    pub groups: Vec<GroupService>,
    /// No host runs instances that this one does not know of.
    pub complete: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct GroupService {
    pub group: InstanceName,
    /// The host of its master, whether or not that answers.
    pub master: Option<HostName>,
    pub writable: Serves,
    pub readable: Serves,
    /// How many members get a new message; `None` unless it takes sends.
    pub copies: Option<u64>,
    pub members: u64,
    /// The members that may answer.
    pub answering: u64,
    /// Since when it takes sends and serves reads as it does now.
    pub since: Option<Timestamp>,
}

/// A NameServer or broker, however it was observed.
#[derive(Debug, Clone)]
pub struct Member<'r> {
    pub host: &'r HostName,
    pub instance: &'r InstanceName,
    pub role: Role,
    pub answers: Serves,
    /// `None` for one that cannot be a master.
    pub takes_sends: Option<Serves>,
    pub serves_reads: Serves,
    access: Access,
}

impl<'r> Member<'r> {
    /// Judges an instance by its own agent's report.
    pub fn reported(host: &'r HostName, mode: Mode, it: &'r InstanceReport) -> Self {
        let answers = answers_now(it);
        let takes = takes_messages(mode, it, answers);
        let if_so = |so: Serves, then: Serves| if so == Serves::Yes { then } else { so };
        Self {
            host,
            instance: &it.instance,
            role: it.role,
            answers,
            takes_sends: takes.map(|takes| if_so(takes, it.access.takes_sends())),
            serves_reads: if_so(answers, it.access.serves_reads()),
            access: it.access,
        }
    }

    /// `copies` is what the reports of its slaves tell.
    fn sighted(host: &'r HostName, it: &'r Sighted, since: Timestamp, copies: Option<u64>) -> Self {
        let access = Access { copies, since: Some(since), ..it.access };
        let answers = Serves::of(it.answers);
        let takes = match it.role {
            _ if !it.answers || it.refuses => Serves::No,
            Role::Master if access.permission.is_some() => access.takes_sends(),
            _ => Serves::Unknown,
        };
        let takes_sends = matches!(it.role, Role::Master | Role::Member).then_some(takes);
        let serves_reads = answers.min(access.serves_reads());
        Self { host, instance: &it.instance, role: it.role, answers, takes_sends, serves_reads, access }
    }

    fn unknown(self) -> Self {
        let (answers, takes_sends) = (Serves::Unknown, self.takes_sends.map(|_| Serves::Unknown));
        Self { answers, takes_sends, serves_reads: answers, access: Access::default(), ..self }
    }
}

/// Returns every instance of the cluster that is known.
pub fn members(report: &ClusterReport) -> Vec<Member<'_>> {
    report.hosts.iter().flat_map(|view| of_host(report, view)).collect()
}

fn of_host<'r>(report: &'r ClusterReport, view: &'r HostView) -> Vec<Member<'r>> {
    let host = &view.host;
    let reported =
        view.report.iter().flat_map(|own| own.instances.iter().map(|it| Member::reported(host, own.mode, it)));
    if report.of_host(host).is_some() {
        return reported.collect();
    }
    let Some(sighting) = report.sightings.get(host) else { return reported.map(Member::unknown).collect() };
    let is_cut_off = reached_by(report, host).is_some();
    let sighted = |it: &'r Sighted| {
        let slaves = answering(report).flat_map(|other| &other.instances);
        let slaves = slaves.filter(|slave| slave.instance == it.instance && slave.role == Role::Slave);
        let copies = slaves.filter_map(|slave| slave.access.copies).reduce(|sum, its| sum + its.saturating_sub(1));
        let member = Member::sighted(host, it, sighting.since, copies);
        if is_cut_off { member.unknown() } else { member }
    };
    sighting.instances.iter().map(sighted).collect()
}

fn answering(report: &ClusterReport) -> impl Iterator<Item = &HostReport> {
    report.hosts.iter().filter_map(|view| report.of_host(&view.host))
}

/// Returns a third host whose broker still talks to a host that is silent here.
pub fn reached_by<'r>(report: &'r ClusterReport, host: &HostName) -> Option<&'r HostName> {
    let Sighting { since, instances, .. } = report.sightings.get(host).filter(|it| it.presence == Presence::Silent)?;
    let talks = |it: &InstanceReport| {
        // Two slaves of one master do not talk to each other.
        let is_partner =
            |other: &Sighted| other.instance == it.instance && [other.role, it.role].contains(&Role::Master);
        let hears_all = !it.reasons.iter().chain(&it.warnings).any(is_unreachable);
        it.answers && it.access.copies.is_some() && hears_all && instances.iter().any(is_partner)
    };
    let mut others = answering(report).filter(|other| other.host != report.seen_from && other.at >= *since + NOTICED);
    others.find(|other| other.instances.iter().any(talks)).map(|other| &other.host)
}

impl Service {
    /// Returns whether all groups but this one are known to take no sends.
    pub fn depends_on(&self, group: &str) -> bool {
        self.groups.iter().all(|it| it.group.as_str() == group || it.writable == Serves::No)
    }

    pub fn of(report: &ClusterReport) -> Self {
        let all = members(report);
        let complete = report.hosts.iter().all(|it| it.report.is_some() || report.sightings.contains_key(&it.host));
        let mut by_group: BTreeMap<&InstanceName, Vec<&Member>> = BTreeMap::new();
        for member in all.iter().filter(|member| member.role.is_broker()) {
            by_group.entry(member.instance).or_default().push(member);
        }
        let groups =
            by_group.into_iter().map(|(name, members)| GroupService::of(name, &members, complete, report.mode));
        let groups: Vec<GroupService> = groups.collect();
        let namesrvs = || all.iter().filter(|member| member.role == Role::Namesrv);
        let routes = best(namesrvs().map(|it| it.answers), complete);
        // Clients that run keep their routes, but nobody else finds a broker.
        let routed = |serves: Serves| if routes == Serves::No { routes } else { serves };
        let writable = routed(best(groups.iter().map(|it| it.writable), complete));
        let readable = groups.iter().map(|it| it.readable).chain((!complete).then_some(Serves::Unknown)).min();
        let failing = groups.iter().filter(|it| it.writable.min(it.readable) == Serves::No).filter_map(|it| it.since);
        let since = match (routes, writable) {
            (Serves::No, _) => namesrvs().filter_map(|it| it.access.since).max(),
            (_, Serves::No) => failing.max(),
            _ => failing.min(),
        };
        let copies = groups.iter().filter_map(|it| it.copies).min();
        Self {
            routes,
            writable,
            readable: routed(readable.unwrap_or(Serves::Unknown)),
            copies,
            since,
            groups,
            complete,
        }
    }
}

/// Returns whether one of several serves. That none does is only certain if all are known.
fn best(all: impl Iterator<Item = Serves>, are_all_known: bool) -> Serves {
    all.chain((!are_all_known).then_some(Serves::Unknown)).max().unwrap_or(Serves::Unknown)
}

impl GroupService {
    fn of(group: &InstanceName, members: &[&Member], complete: bool, mode: Mode) -> Self {
        let master = members.iter().filter(|it| it.role == Role::Master).max_by_key(|it| it.takes_sends);
        let has_no_rival = master.is_some() && !mode.is_elected();
        let writable = best(members.iter().filter_map(|it| it.takes_sends), complete || has_no_rival);
        let readable = best(members.iter().map(|it| it.serves_reads), complete);
        let deciding = members.iter().filter(|it| readable == Serves::No || it.takes_sends == Some(writable));
        Self {
            group: group.clone(),
            master: master.map(|it| it.host.clone()),
            writable,
            readable,
            copies: master.filter(|_| writable == Serves::Yes).and_then(|it| it.access.copies),
            members: members.len() as u64,
            answering: members.iter().filter(|it| it.answers != Serves::No).count() as u64,
            since: deciding.filter_map(|it| it.access.since).max(),
        }
    }
}

/// Notes in a new report since when each instance serves as it does.
pub fn date(report: &mut HostReport, before: Option<&HostReport>) {
    let (host, mode) = (&report.host, report.mode);
    let standing = |it: &InstanceReport| {
        let member = Member::reported(host, mode, it);
        (member.takes_sends, member.serves_reads)
    };
    for it in &mut report.instances {
        let same = before.iter().flat_map(|before| &before.instances).find(|old| old.instance == it.instance);
        let kept = same.filter(|old| standing(old) == standing(it)).and_then(|old| old.access.since);
        it.access.since = kept.or(Some(report.at));
    }
}
