//! A model of RocketMQ's controllers and of the members that follow them. The product decides how a member gets to its
//! start (`admission::elected::way`); the steps of each way are a model of `agent/src/admission/elected.rs`.

use crate::{
    admission::{Attempt, Seeker, common, order_rewind},
    broker::Process,
    probe::fact,
    world::{World, index},
};
use rocketmq_agent_domain::{
    admission::{
        Grounds,
        elected::{Known, Way, way},
        finding,
    },
    desired::{Elections, Instance},
    health::facts::{ControllerFacts, MemberFacts, PartnerFacts, SyncState},
    placement::timeline::Timeline,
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
    /// Where the first master began whose election no agent has seen.
    pub fork: Option<u64>,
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
                    let end = self.hosts[it.hosts[&master]].units[group].store.end();
                    it.fork = (it.epoch > 1).then(|| it.fork.map_or(end, |fork| fork.min(end)));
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
        let is_cut = process.epoch.replace(it.epoch) != Some(it.epoch) && !unit.store.cut(shared).is_empty();
        (process.role, process.master) = if id == master { (Role::Master, None) } else { (Role::Slave, Some(leads)) };
        process.quorum.in_sync = it.in_sync.len();
        if id != master || it.in_sync.len() < 2 {
            process.quorum.looks = 0;
        }
        process.registration = Some((if id == master { 0 } else { id }, process.address.clone()));
        if is_cut {
            self.event(at, "RocketMQ cuts a log");
            self.check_copies();
        }
    }

    /// Lets the agent of an elected master order its consumers back, as `agent/src/converge/epochs.rs` does.
    pub fn watch_master(&mut self, at: usize, instance: &Instance) {
        let (group, clock, has_leader) = (instance.launch.instance.as_str(), self.clock(at), self.leader(at).is_some());
        let unit = self.hosts[at].units.get_mut(group).unwrap();
        let (process, expected) = (unit.process.as_mut().unwrap(), instance.broker.as_ref().unwrap());
        let is_due = expected.needs_quorum() && expected.others().iter().all(|it| !it.is_drained);
        let election = self.elections.get_mut(group).filter(|it| Some(it.epoch) == process.epoch);
        let could_fix = has_leader && election.is_some();
        process.quorum.looks = if is_due { process.quorum.looks + u32::from(could_fix) } else { 0 };
        if let Some(fork) = election.and_then(|it| it.fork.take()) {
            order_rewind(&mut unit.store, fork, clock);
        }
    }

    pub fn controller_facts(&self, at: usize, own: SocketAddr) -> ControllerFacts {
        let seats = self.hosts[at].applied.document().placement().controllers.iter();
        let said = |host| fact(self.ask(at, host, "controller").map(|_| self.leader(host).map(|it| it.to_string())));
        let leaders = self.hosts[at].desired.controllers.iter().copied().zip(seats.map(|it| said(index(&it.host))));
        ControllerFacts { is_leader: self.leader(at) == Some(at), leaders: leaders.collect(), own: Some(own) }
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
        MemberFacts { others: others.collect(), sync: Some(sync), epochs: None }
    }

    fn in_sync(&self, seeker: &Seeker<'_>) -> Vec<Known> {
        let Some(election) = self.elections.get(seeker.name) else { return Vec::new() };
        let known = |id: &u64| {
            let host = (election.hosts[id] == seeker.other).then(|| seeker.member.partner.clone());
            let is_alive = host.is_some() && self.is_alive(seeker.name, *id);
            Known { id: *id, host, is_alive, is_master: election.master == Some(*id) }
        };
        election.in_sync.iter().map(known).collect()
    }

    /// Makes one attempt for a member. `seeker` takes it for a master.
    pub fn ask_controllers(&mut self, seeker: &Seeker<'_>, instance: &Instance, missed: Option<&Timeline>) -> Attempt {
        self.leader(seeker.at).map_or_else(|| seeker.waits(&finding::WAITS_FOR_CONTROLLERS), |_| Ok(Grounds::Clean))?;
        let (store, other) = (self.stores(seeker).0, self.extent_of(seeker.at, seeker.other, seeker.name));
        let (id, is_whole) = (store.id.filter(|_| missed.is_none()), !store.is_unclean && missed.is_none());
        let has_begun = other.as_ref().zip(missed).is_some_and(|(other, missed)| other.timeline >= missed.number);
        let founding = missed.filter(|it| index(&it.from) == seeker.at && !has_begun);
        let grounds = match (way(&self.in_sync(seeker), id, is_whole), founding) {
            (_, Some(missed)) => self.found(seeker, missed),
            (Way::Follow(_), _) if missed.is_some() && !has_begun => seeker.waits(&finding::WAITS_FOR_NEW_MASTER),
            (Way::Follow(_), _) => self.follow(seeker, other.is_some()),
            (Way::Start, _) if missed.is_none() => Ok(Grounds::Clean),
            (Way::Fetch(hosts), _) => match other.filter(|_| !hosts.is_empty()) {
                Some(other) if other.running => seeker.waits(&finding::COMPARING),
                Some(other) => self.compare(seeker, &other),
                None if hosts.is_empty() => Ok(Grounds::Compared),
                None => self.on_silence(seeker),
            }
            .inspect(|_| self.order_rewind(seeker)),
            (Way::LeaveSet, _) => seeker.waits(&finding::WAITS_TO_LEAVE_SET),
            _ => seeker.waits(&finding::WAITS_FOR_ELECTION),
        }?;
        let store = &mut self.unit_mut(seeker.at, instance.launch.instance.as_str()).store;
        store.id.take_if(|_| missed.is_some());
        Ok(grounds)
    }

    fn order_rewind(&mut self, seeker: &Seeker<'_>) {
        let (clock, store) = (self.clock(seeker.at), &mut self.unit_mut(seeker.at, seeker.name).store);
        order_rewind(store, store.end(), clock);
    }

    fn follow(&mut self, seeker: &Seeker<'_>, agent_answers: bool) -> Attempt {
        let (own, theirs) = self.stores(seeker);
        let shared = common(own, theirs);
        if !agent_answers && shared < own.log.len() {
            return seeker.waits(&finding::NO_PREFIX);
        }
        self.unit_mut(seeker.at, seeker.name).store.rewind = None;
        Ok(self.leave_branch(seeker, shared, false))
    }

    fn found(&mut self, seeker: &Seeker<'_>, missed: &Timeline) -> Attempt {
        let grounds = self.rejoin(seeker, missed)?;
        let mut ids = self.elections.get(seeker.name).into_iter().flat_map(|it| it.hosts.keys());
        if ids.any(|id| self.is_alive(seeker.name, *id)) {
            return seeker.waits(&finding::WAITS_FOR_CONTROLLERS);
        }
        self.elections.remove(seeker.name);
        if missed.lost.is_some() || self.stores(seeker).0.is_unclean {
            self.order_rewind(seeker);
        }
        Ok(grounds)
    }
}
