//! A model of RocketMQ's controllers and of the members that follow them.

use crate::{
    admission::common,
    broker::Process,
    probe::fact,
    requests::{Seeker, heard},
    world::{World, index},
};
use rocketmq_agent_domain::{
    admission::{
        elected::{Epoch, Known, Leader},
        start::{Failure, Group},
    },
    desired::{Elections, Instance},
    health::facts::{ControllerFacts, MemberFacts, PartnerFacts, SyncState},
    rocketmq::commit_log::Extent,
    vocabulary::{Fact, Role},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

/// The controllers miss a master after this time, and a master drops a slave from the set.
const PATIENCE: Duration = Duration::from_secs(12);

/// What the controllers know of a group. A majority of them keeps it on its disks.
#[derive(Clone, Default)]
pub struct Election {
    /// The host of each id.
    hosts: BTreeMap<u64, usize>,
    master: Option<u64>,
    in_sync: BTreeSet<u64>,
    /// When each member was last alive, and a slave also connected.
    seen: BTreeMap<u64, Duration>,
    epoch: u64,
}

/// Whom a member waits for as master.
#[derive(Clone, Default)]
pub struct Quorum {
    /// `allAckInSyncStateSet` is off.
    pub is_fixed: bool,
    /// The size of the controllers' set, as it last heard.
    in_sync: usize,
    /// How often its agent has looked at it since the group is whole.
    looks: u32,
}

impl Quorum {
    /// RocketMQ does without a slave whose connection has closed. Until the agent could fix the quorum, the lease guards
    /// against that, and the model takes the lease for granted.
    pub fn waits(&self, has_slave: bool) -> bool {
        self.in_sync > 1 && (has_slave || self.looks < 3)
    }
}

impl World {
    /// Returns the host of the leading controller, if this host reaches it.
    fn leader(&self, from: usize) -> Option<usize> {
        let all: Vec<usize> = self.placement().controllers.iter().map(|seat| index(&seat.host)).collect();
        let votes = |at: usize| all.iter().filter(|other| self.ask(at, **other, "controller").is_some()).count();
        all.iter().copied().find(|at| self.ask(from, *at, "controller").is_some() && votes(*at) * 2 > all.len())
    }

    /// Returns a member's process if the controllers hear it.
    fn heard(&self, at: usize, group: &str) -> Option<&Process> {
        self.ask(at, at, group).filter(|it| it.epoch.is_some() && self.leader(at).is_some())
    }

    fn is_alive(&self, group: &str, id: u64) -> bool {
        let at = self.elections[group].hosts[&id];
        self.heard(at, group).is_some() && self.hosts[at].units[group].store.id == Some(id)
    }

    pub fn is_newest(&self, group: &str, epoch: u64) -> bool {
        self.elections.get(group).is_some_and(|it| it.epoch == epoch)
    }

    /// Lets members register, the controllers elect, and masters change their in-sync sets.
    pub fn elect(&mut self) {
        let goal = self.newest().clone();
        for group in goal.document().placement().group_names().into_iter().map(|group| group.as_str()) {
            let heard: Vec<usize> = (0..self.hosts.len()).filter(|at| self.heard(*at, group).is_some()).collect();
            if !heard.is_empty() {
                heard.iter().for_each(|at| self.register(*at, group));
                self.choose_master(group);
                heard.iter().for_each(|at| self.tell_role(*at, group));
            }
        }
    }

    fn register(&mut self, at: usize, group: &str) {
        let (now, election) = (self.now, self.elections.entry(group.to_owned()).or_default());
        let unit = self.hosts[at].units.get_mut(group).unwrap();
        let process = unit.process.as_ref().unwrap();
        let id = *unit.store.id.get_or_insert(u64::from(process.pid));
        election.hosts.insert(id, at);
        if election.in_sync.is_empty() {
            election.in_sync.insert(id);
        }
        if election.master == Some(id) || process.has_heartbeat(now) {
            election.seen.insert(id, now);
        }
    }

    fn choose_master(&mut self, group: &str) {
        let mut it = self.elections[group].clone();
        let is_late = |id: &u64| it.seen.get(id).is_none_or(|seen| self.now >= *seen + PATIENCE);
        match it.master.filter(|id| !is_late(id)) {
            Some(master) if self.is_alive(group, master) => {
                let (at, log) = (it.hosts[&master], |at: usize| &self.hosts[at].units[group].store.log);
                let follower = self.follower(at, group).filter(|slave| log(*slave).len() + 2 >= log(at).len());
                it.in_sync = it.in_sync.iter().copied().filter(|id| !is_late(id)).collect();
                if let Some(slave) = follower {
                    self.fetch(slave, at, group);
                    it.in_sync.extend(self.hosts[slave].units[group].store.id);
                }
            }
            Some(_) => {}
            None => {
                it.master = it.in_sync.iter().copied().find(|id| self.is_alive(group, *id));
                if let Some(master) = it.master {
                    (it.in_sync, it.epoch) = ([master].into(), it.epoch + 1);
                    it.seen.insert(master, self.now);
                    self.event(it.hosts[&master], if it.epoch > 1 { "election" } else { "first election" });
                }
            }
        }
        self.elections.insert(group.to_owned(), it);
    }

    fn tell_role(&mut self, at: usize, group: &str) {
        let it = self.elections[group].clone();
        let Some(master) = it.master.filter(|id| self.is_alive(group, *id)) else { return };
        let (id, leads) = (self.hosts[at].units[group].store.id.unwrap(), it.hosts[&master]);
        // RocketMQ cuts a slave's log where it departs from its master's, without a word.
        let shared = common(&self.hosts[at].units[group].store, &self.hosts[leads].units[group].store);
        let unit = self.unit_mut(at, group);
        let process = unit.process.as_mut().unwrap();
        let is_new = process.epoch.replace(it.epoch) != Some(it.epoch);
        let is_cut = is_new && !unit.store.cut(shared).is_empty();
        (process.role, process.master) = if id == master { (Role::Master, None) } else { (Role::Slave, Some(leads)) };
        process.quorum.in_sync = it.in_sync.len();
        if id != master || it.in_sync.len() < 2 {
            process.quorum.looks = 0;
        }
        process.registration = Some((if id == master { 0 } else { id }, process.address.clone()));
        let start_offset = unit.store.end();
        if is_new && id == master {
            // `EpochFileCache.appendEntry` and `truncateSuffixByOffset`.
            unit.store.epochs.retain(|own| own.start_offset <= start_offset && u64::from(own.epoch) < it.epoch);
            if unit.store.epochs.last().is_none_or(|last| last.start_offset < start_offset) {
                unit.store.epochs.push(Epoch { epoch: it.epoch as u32, start_offset });
            }
        }
        if is_cut {
            self.event(at, "RocketMQ cuts a log");
            self.check_copies();
        }
    }

    /// Returns whom the controllers name, as the agent on this host finds out.
    pub fn named_master(&self, at: usize, group: &str) -> (Leader, Option<Extent>) {
        let election = self.elections.get(group).filter(|_| self.leader(at).is_some());
        let leads = |host: usize| {
            let mut all = self.hosts[host].report.iter().flat_map(|it| &it.instances);
            self.hears(at, host) && all.any(|it| it.instance.as_str() == group && it.role == Role::Master)
        };
        match election.and_then(|it| Some(it.hosts[&it.master?])) {
            Some(host) if host == at => (Leader::Own, None),
            Some(host) if leads(host) => (Leader::Other, self.extent(host, group)),
            _ => (Leader::Unknown, None),
        }
    }

    /// Counts the looks in which the agent of an elected master could fix its quorum.
    pub fn watch_master(&mut self, at: usize, instance: &Instance) {
        let (group, has_leader) = (instance.launch.instance.as_str(), self.leader(at).is_some());
        let unit = self.hosts[at].units.get_mut(group).unwrap();
        let (process, expected) = (unit.process.as_mut().unwrap(), instance.broker.as_ref().unwrap());
        let is_due = expected.needs_quorum() && expected.others().iter().all(|it| !it.is_drained);
        let election = self.elections.get(group).filter(|it| Some(it.epoch) == process.epoch);
        let could_fix = has_leader && election.is_some();
        process.quorum.looks = if is_due { process.quorum.looks + u32::from(could_fix) } else { 0 };
    }

    pub fn controller_facts(&self, at: usize, own: SocketAddr) -> ControllerFacts {
        let seats = self.hosts[at].applied.document().placement().controllers.iter();
        let said = |host| fact(self.ask(at, host, "controller").map(|_| self.leader(host).map(|it| it.to_string())));
        let leaders = self.hosts[at].desired.controllers.iter().copied().zip(seats.map(|it| said(index(&it.host))));
        let is_leader = self.leader(at) == Some(at);
        ControllerFacts { is_leader, leaders: leaders.collect(), own: Some(own), failed_applies: None }
    }

    pub fn member_facts(&self, at: usize, group: &str, elections: &Elections) -> MemberFacts {
        let others = elections.others.iter().map(|other| {
            let end = |_| self.hosts[index(&other.host)].units[group].store.end();
            let end = self.ask(at, index(&other.host), group).map(end);
            (other.client_address, fact(end.map(|max_offset| PartnerFacts { min_offset: Some(0), max_offset })))
        });
        let election = self.elections.get(group).cloned().unwrap_or_default();
        let address = |id| {
            let mut brokers = self.hosts[at].desired.brokers.iter();
            let found = brokers.find(|(name, it)| name.as_str() == group && index(&it.host) == election.hosts[id]);
            Some(found?.1.client_address.to_string())
        };
        let in_sync = election.in_sync.iter().filter_map(address).collect();
        let master = election.master.as_ref().and_then(address);
        let sync: Fact<SyncState> =
            fact(self.leader(at).map(|_| SyncState { in_sync, master, ..SyncState::default() }));
        MemberFacts { others: others.collect(), sync: Some(sync), epochs: None, uncounted_epoch: None }
    }

    pub fn group(&self, &Seeker { at, other, name, .. }: &Seeker<'_>) -> Result<Group, Failure> {
        heard(self.leader(at))?;
        let Some(Election { hosts, master, in_sync, epoch, .. }) = self.elections.get(name) else {
            return Ok(Group::default());
        };
        let known = |id: &u64| {
            let host = (hosts[id] == other).then(|| self.hosts[other].name.clone());
            Known {
                id: *id,
                is_alive: host.is_some() && self.is_alive(name, *id),
                host,
                is_master: *master == Some(*id),
            }
        };
        let (in_sync, ids) = (in_sync.iter().map(known).collect(), hosts.keys().copied().collect());
        let hears_master = master.is_some_and(|id| self.is_alive(name, id));
        Ok(Group { in_sync, ids, master: *master, hears_master, epoch: Some(*epoch as u32) })
    }

    pub fn depose(&mut self, group: &str) {
        self.elections.get_mut(group).unwrap().master = None;
    }

    /// The controllers refuse to forget a member that is alive.
    pub fn forget(&mut self, group: &str, ids: &[u64]) -> Result<(), Failure> {
        heard(ids.iter().all(|id| !self.is_alive(group, *id)).then(|| drop(self.elections.remove(group))))
    }
}
