//! Asks the NameServer and brokers of another host directly, because a silent agent says nothing about them. It asks a
//! host only while that host's agent or one of its instances does not answer. A healthy cluster costs no request.

use crate::{
    host::clock,
    rocketmq::{
        acl,
        remoting::{Broker, Client, ClusterInfo, NameServer, RemotingError},
    },
    tasks::{self, Next, Task, table},
};
use futures_util::future::{join, join_all};
use rocketmq_agent_domain::{
    desired::{Desired, send_fence},
    health::{
        access::Access,
        durability::Running,
        report::HostReport,
        sighting::{Presence, Sighted, Sighting, Sightings, unanswered},
    },
    placement::{MASTER_ID, Placement},
    rocketmq::{DISK_REFUSES, online::PERMISSION},
    topology::{Layout, Topology},
    vocabulary::{HostName, InstanceName, Role},
};
use std::{
    collections::BTreeMap,
    io::ErrorKind,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// The time limit for one answer.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The pause between two looks at a host.
const EVERY: Duration = Duration::from_secs(5);
/// An older sighting is not shown, and does not date the next one.
const STALE: Duration = Duration::from_secs(15);

/// The place of a NameServer or broker on another host.
#[derive(Debug, Clone)]
struct Seat {
    host: HostName,
    instance: InstanceName,
    role: Role,
    /// The address that hosts use.
    address: SocketAddr,
    client_address: SocketAddr,
    timeline: Option<u64>,
}

/// What there is to look at.
#[derive(Debug)]
pub struct Seats {
    desired: Arc<Desired>,
    all: Vec<Seat>,
    /// Every other host, and whether it is drained.
    hosts: BTreeMap<HostName, bool>,
}

impl Seats {
    pub fn new(topology: &Topology, placement: &Placement, desired: &Arc<Desired>) -> Self {
        let namesrvs =
            placement.namesrvs.iter().map(|it| (&it.host, InstanceName::namesrv(), Role::Namesrv, it.port, None));
        let brokers = placement.brokers.iter().map(|it| {
            let can_promote = it.role() == Role::Master && topology.layout != Layout::Role;
            (&it.host, it.instance(), it.role(), it.port, can_promote.then(|| placement.timeline(&it.group)))
        });
        let seat = |(host, instance, role, port, timeline)| {
            let host = topology.host(host).filter(|it| it.name != desired.host)?;
            let [address, client_address] = [host.address, host.public_address].map(|ip| SocketAddr::new(ip, port));
            Some(Seat { host: host.name.clone(), instance, role, address, client_address, timeline })
        };
        let others = topology.hosts.iter().map(|it| &it.name).filter(|name| **name != desired.host);
        let hosts = others.map(|name| (name.clone(), placement.drained.contains_key(name))).collect();
        Self { desired: Arc::clone(desired), all: namesrvs.chain(brokers).filter_map(seat).collect(), hosts }
    }

    /// Returns the hosts with an instance that has not answered this host's probe.
    fn suspects(&self, report: &HostReport) -> Vec<HostName> {
        let is_named = |seat: &Seat, name: &str| {
            seat.host.as_str() == name || name.parse().is_ok_and(|it| [seat.address, seat.client_address].contains(&it))
        };
        let named = unanswered(report).filter_map(|name| self.all.iter().find(|seat| is_named(seat, name)));
        named.map(|seat| seat.host.clone()).collect()
    }
}

#[derive(Debug)]
struct State {
    seats: Arc<Seats>,
    seen: BTreeMap<HostName, (Instant, Sighting)>,
    /// The looks that have begun. The channel closes when one has ended.
    looks: BTreeMap<HostName, (Instant, watch::Receiver<()>)>,
}

/// The sightings of the other hosts.
#[derive(Debug, Clone)]
pub struct Lookout(Arc<Mutex<State>>);

impl Lookout {
    pub fn new(seats: Seats) -> Self {
        Self(Arc::new(Mutex::new(State { seats: Arc::new(seats), seen: BTreeMap::new(), looks: BTreeMap::new() })))
    }

    /// Takes the seats of another cluster file. The next question looks again.
    pub fn set(&self, seats: Seats) {
        let mut state = self.state();
        state.seats = Arc::new(seats);
        state.looks.clear();
    }

    /// Looks at the hosts that this host's reports suspect, until the reports end. That dates the loss of a host.
    pub fn follow(self, reports: watch::Receiver<Option<Arc<HostReport>>>) {
        tasks::spawn(table::LOOKOUT, SuspectWatch { lookout: self, reports });
    }

    /// Returns the sightings of these hosts. It waits only for a host without a recent one, and for one time limit.
    pub(super) async fn of(&self, hosts: &[HostName]) -> Sightings {
        let recent = self.recent();
        let looks = hosts.iter().filter_map(|host| {
            let (is_new, over) = self.look(host);
            let is_outdated = recent.get(host).is_none_or(|it| is_new && it.presence != Presence::Silent);
            is_outdated.then_some(over)
        });
        // The channel only closes, so the error is the news.
        join_all(looks.map(|mut over| async move { drop(over.changed().await) })).await;
        let mut found = self.recent();
        found.retain(|host, _| hosts.contains(host));
        found
    }

    /// Returns the recent sightings, without a request.
    pub(super) fn recent(&self) -> Sightings {
        let state = self.state();
        let recent = state.seen.iter().filter(|(_, (at, _))| at.elapsed() < STALE);
        recent.map(|(host, (_, sighting))| (host.clone(), sighting.clone())).collect()
    }

    /// Begins a look at a host, unless one began a moment ago. Returns whether it is a new one.
    fn look(&self, host: &HostName) -> (bool, watch::Receiver<()>) {
        let mut state = self.state();
        if let Some((_, over)) = state.looks.get(host).filter(|(began, _)| began.elapsed() < EVERY - TIMEOUT) {
            return (false, over.clone());
        }
        let (running, over) = watch::channel(());
        state.looks.insert(host.clone(), (Instant::now(), over.clone()));
        let (lookout, seats, host) = (self.clone(), Arc::clone(&state.seats), host.clone());
        tokio::spawn(async move {
            if let Some(mut sighting) = sight(&seats, &host).await {
                let mut state = lookout.state();
                let before =
                    state.seen.get(&host).filter(|(at, it)| at.elapsed() < STALE && it.presence == sighting.presence);
                sighting.since = before.map_or(sighting.since, |(_, it)| it.since);
                state.seen.insert(host, (Instant::now(), sighting));
            }
            drop(running);
        });
        (true, over)
    }

    /// Nothing under the lock can leave half a change behind.
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Asks all instances of a host at once; `None` if it has none. New connections tell a silent host from a frozen JVM.
async fn sight(seats: &Seats, host: &HostName) -> Option<Sighting> {
    let (is_drained, since, client) = (*seats.hosts.get(host)?, clock::now(), Client::new(TIMEOUT));
    acl::renew(&client, &seats.desired);
    let routes = join_all(
        seats
            .desired
            .namesrvs
            .iter()
            .map(async |address| NameServer::new(&client, address.to_string(), TIMEOUT).cluster_info().await.ok()),
    );
    let its = || seats.all.iter().filter(|seat| seat.host == *host);
    let (routes, answers) = join(routes, join_all(its().map(|seat| ask(&client, seat)))).await;
    let routes: Vec<ClusterInfo> = routes.into_iter().flatten().collect();
    let presence = answers.iter().map(|(presence, _)| *presence).max()?;
    let instances = its().zip(answers).map(|(seat, (_, it))| routed(it, seat, &routes)).collect();
    Some(Sighting { presence, since, is_drained, instances })
}

async fn ask(client: &Client, seat: &Seat) -> (Presence, Sighted) {
    let address = seat.address.to_string();
    let (config, disk) = if seat.role == Role::Namesrv {
        (NameServer::new(client, address, TIMEOUT).cluster_info().await.map(|_| BTreeMap::new()), None)
    } else {
        let broker = Broker::new(client, address, TIMEOUT);
        let (config, runtime) = join(broker.config(), broker.runtime_info()).await;
        (config, runtime.ok().and_then(|it| it.commit_log_disk_ratio))
    };
    let presence = config.as_ref().map_or_else(presence_of, |_| Presence::Runs);
    let config = config.unwrap_or_default();
    let access = Access {
        permission: config.get(PERMISSION).and_then(|bits| bits.parse().ok()),
        waits_for: Running::of(&config).filter(|_| seat.role == Role::Master).map(|it| it.waits_for.into()),
        ..Access::default()
    };
    let sighted = Sighted {
        instance: seat.instance.clone(),
        role: seat.role,
        address: seat.client_address.to_string().into(),
        answers: presence == Presence::Runs,
        refuses: send_fence::says_so(&config) || disk.is_some_and(|used| used >= DISK_REFUSES),
        access,
        timeline: seat.timeline,
    };
    (presence, sighted)
}

fn presence_of(error: &RemotingError) -> Presence {
    match error {
        _ if error.is_answer() => Presence::Runs,
        RemotingError::Connect { source, .. } if source.kind() != ErrorKind::ConnectionRefused => Presence::Silent,
        _ => Presence::Idle,
    }
}

/// Adds what the NameServers say of a broker. In a group that elects its master, they also tell its role.
fn routed(mut it: Sighted, seat: &Seat, routes: &[ClusterInfo]) -> Sighted {
    let own = seat.client_address.to_string();
    let id = |route: &ClusterInfo| {
        let addresses = &route.groups.get(seat.instance.as_str())?.addresses;
        addresses.iter().find(|(_, address)| **address == own).map(|(id, _)| *id)
    };
    if seat.role.is_broker() {
        it.access.listed = routes.iter().map(|route| id(route).is_some()).max();
    }
    if let Some(id) = routes.iter().filter_map(id).min().filter(|_| seat.role == Role::Member && it.answers) {
        it.role = if id == MASTER_ID { Role::Master } else { Role::Slave };
    }
    it
}

struct SuspectWatch {
    lookout: Lookout,
    reports: watch::Receiver<Option<Arc<HostReport>>>,
}

impl Task for SuspectWatch {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let report = self.reports.borrow_and_update().clone();
        let suspects = report.map(|report| self.lookout.state().seats.suspects(&report)).unwrap_or_default();
        suspects.iter().for_each(|host| drop(self.lookout.look(host)));
        Ok(if suspects.is_empty() { Next::Event } else { Next::After(EVERY) })
    }

    async fn event(&mut self) -> Option<()> {
        self.reports.changed().await.ok()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
