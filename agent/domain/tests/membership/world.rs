//! Hosts with stores. Brokers start only if the committed document and the other member's store permit it.

use rocketmq_agent_domain::{
    admission::seat::{Heard, Seat, replaced, seat},
    cluster_file::choices::Admission,
    placement::{BrokerSeat, Placement, place},
    register::{
        Entry,
        document::{Change, Content, Document, config_hosts},
    },
    topology::{self, Topology},
    vocabulary::{BrokerName, HostName, Timestamp},
};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet, HashMap},
    rc::Rc,
};

/// The most messages that a slave receives while its master stores one.
const AT_ONCE: usize = 20;

/// A fault that is injected on purpose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Broken {
    Nothing,
    /// A broker starts on a store of an earlier timeline without a check.
    TimelineIgnored,
    /// A host that boots does not ask whether its brokers still belong there.
    PlaceNotAsked,
    /// An edited file may move a master.
    EditMovesMasters,
    /// A slave is promoted although it never had every message.
    NeverInSyncPromoted,
}

#[derive(Debug, Clone, Default)]
pub struct Store {
    pub log: Vec<u32>,
    /// The number of messages that are safe on disk: those written some seconds ago.
    flushed: usize,
    /// The timeline that the store last belonged to.
    pub timeline: u64,
    pub was_in_sync: bool,
}

#[derive(Debug, Clone)]
pub struct Node {
    pub is_up: bool,
    held: Entry,
    pub stores: BTreeMap<BrokerName, Store>,
    /// The running brokers, and whether each is a master.
    running: BTreeMap<BrokerName, bool>,
}

pub struct World {
    pub nodes: BTreeMap<HostName, Node>,
    pub newest: Entry,
    pub commits: usize,
    pub trace: Vec<String>,
    /// The number of slaves of each master.
    pub slaves: usize,
    pub broken: Broken,
    /// The messages that a master and a slave had, by group. A group that leaves the file takes its messages with it.
    acknowledged: BTreeMap<BrokerName, Vec<u32>>,
    next_message: u32,
    /// Rounds since all running hosts follow the newest document.
    quiet: usize,
}

pub fn name(number: usize) -> HostName {
    format!("vm{number}").parse().unwrap()
}

/// Reads a cluster file once, because most seeds pass through the same ones.
pub fn read(text: &str) -> Option<Rc<Topology>> {
    thread_local!(static FILES: RefCell<HashMap<String, Option<Rc<Topology>>>> = RefCell::default());
    let parse = || topology::read(text).ok().map(Rc::new);
    FILES.with_borrow_mut(|files| files.entry(text.to_owned()).or_insert_with(parse).clone())
}

pub fn file(hosts: &[HostName], slaves: usize, groups: Option<usize>) -> String {
    let groups = groups.map_or(String::new(), |groups| format!("groups = {groups}\n"));
    let host = |host: &HostName| format!("[[host]]\nname = \"{host}\"\naddress = \"10.0.0.{}\"\n", &host.as_str()[2..]);
    let hosts: String = hosts.iter().map(host).collect();
    format!("[cluster]\nmode = \"2m-2s-sync\"\nslaves = {slaves}\n{groups}[rocketmq]\nversion = \"5.5.0\"\n{hosts}")
}

impl World {
    pub fn new(hosts: usize, slaves: usize, broken: Broken) -> Self {
        let hosts: Vec<HostName> = (1..=hosts).map(name).collect();
        let text = file(&hosts, slaves, None);
        let topology = read(&text).unwrap();
        let placement = place(&topology, None).unwrap();
        let config_hosts = config_hosts(&topology);
        let content = Content { text, placement, config_hosts, paused: None, trial: None, intents: Vec::new() };
        let newest = Entry::seatless(Document::first(content).unwrap());
        let mut world = Self {
            nodes: BTreeMap::new(),
            newest,
            commits: 0,
            trace: Vec::new(),
            slaves,
            broken,
            acknowledged: BTreeMap::new(),
            next_message: 0,
            quiet: 0,
        };
        hosts.into_iter().for_each(|host| world.install(host));
        world
    }

    /// Adds a host with the package, and with the file and secret of another host.
    pub fn install(&mut self, host: HostName) {
        let node = Node { is_up: true, held: self.newest.clone(), stores: BTreeMap::new(), running: BTreeMap::new() };
        self.nodes.insert(host, node);
    }

    pub fn placement(&self) -> &Placement {
        self.newest.document().placement()
    }

    pub fn is_up(&self, host: &HostName) -> bool {
        self.nodes.get(host).is_some_and(|node| node.is_up)
    }

    /// Returns whether a host answers, and has a slave that once had every message of the newest timeline.
    pub fn is_in_sync(&self, group: &BrokerName, host: &HostName) -> bool {
        let store = self.nodes.get(host).filter(|node| node.is_up).and_then(|node| node.stores.get(group));
        store.is_some_and(|store| store.was_in_sync && store.timeline == self.placement().timeline(group))
    }

    /// Returns whether a host runs the master of a group, according to the newest document.
    pub fn serves(&self, group: &BrokerName, host: &HostName) -> bool {
        let timeline = self.placement().timeline(group);
        let node = self.nodes.get(host).filter(|node| node.is_up && node.running.get(group) == Some(&true));
        node.and_then(|node| node.stores.get(group)).is_some_and(|store| store.timeline == timeline)
    }

    /// Commits a change if a majority of the config hosts is up, not counting the lost one.
    pub fn commit(&mut self, text: String, placement: Placement, lost: Option<&HostName>, what: &str) -> bool {
        let document = self.newest.document();
        let voters = document.config_hosts();
        let up = voters.iter().filter(|host| self.is_up(host)).count();
        let left_out = lost.filter(|lost| up * 2 <= voters.len() && voters.contains(*lost)).cloned();
        let needed = voters.len() - usize::from(left_out.is_some());
        let topology = read(&text).unwrap();
        // A host that holds no document yet votes later.
        let next: BTreeSet<HostName> = config_hosts(&topology)
            .into_iter()
            .filter(|host| Some(host) != left_out.as_ref() && self.is_up(host))
            .collect();
        if up * 2 <= needed || next.is_empty() {
            return false;
        }
        let change = Change { author: "a".into(), host: name(1), time: Timestamp(0), message: what.into() };
        let content = Content { text, placement, config_hosts: next, paused: None, trial: None, intents: Vec::new() };
        let next = match left_out {
            Some(host) => document.next_without([host].into(), None, content, change),
            None => document.next(content, change),
        };
        self.newest = Entry::seatless(next.unwrap());
        (self.commits, self.quiet) = (self.commits + 1, 0);
        let generation = self.newest.mark().generation;
        self.trace.push(format!("{generation}: {what} {:?}", self.seats()));
        let groups: BTreeSet<&BrokerName> =
            self.newest.document().placement().brokers.iter().map(|it| &it.group).collect();
        self.acknowledged.retain(|group, _| groups.contains(group));
        // When a change is committed, a majority of the config hosts holds it.
        let (newest, voters) = (self.newest.clone(), self.newest.document().config_hosts().clone());
        self.nodes
            .iter_mut()
            .filter(|(host, node)| node.is_up && voters.contains(*host))
            .for_each(|(_, node)| node.held = newest.clone());
        true
    }

    fn seats(&self) -> Vec<String> {
        self.placement().brokers.iter().map(|seat| format!("{}:{}@{}", seat.group, seat.broker_id, seat.host)).collect()
    }

    /// A host loses power, and with it the data that it wrote last.
    pub fn lose_power(&mut self, host: &HostName) {
        self.trace.push(format!("{host} is off"));
        let node = self.nodes.get_mut(host).unwrap();
        (node.is_up, node.running) = (false, BTreeMap::new());
        for store in node.stores.values_mut() {
            store.log.truncate(store.flushed);
            // A slave that lost data counts as incomplete until it is in sync again.
            store.was_in_sync = false;
        }
    }

    pub fn boot(&mut self, host: &HostName) {
        self.trace.push(format!("{host} boots"));
        self.nodes.get_mut(host).unwrap().is_up = true;
    }

    /// Every host does what it can, in random order, a few times.
    pub fn settle(&mut self, random: &mut fastrand::Rng) {
        for store in self.nodes.values_mut().filter(|node| node.is_up).flat_map(|node| node.stores.values_mut()) {
            store.flushed = store.log.len();
        }
        for _ in 0..random.usize(1..6) {
            let mut hosts: Vec<HostName> = self.nodes.keys().filter(|host| self.is_up(host)).cloned().collect();
            random.shuffle(&mut hosts);
            for host in hosts {
                if random.u8(..) < 200 {
                    self.hear(&host);
                }
                self.stop_what_lost_its_place(&host);
                let seats: Vec<BrokerSeat> =
                    self.nodes[&host].held.document().placement().brokers_on(&host).cloned().collect();
                for seat in seats {
                    if !self.nodes[&host].running.contains_key(&seat.group) && self.admits(&host, &seat) {
                        self.nodes.get_mut(&host).unwrap().running.insert(seat.group.clone(), seat.broker_id == 0);
                    }
                }
            }
            self.send();
        }
        let is_known = self.nodes.values().filter(|node| node.is_up).all(|node| node.held == self.newest);
        self.quiet = if is_known { self.quiet + 1 } else { 0 };
    }

    /// Returns whether the last change is over, and everything written before it is on disk. If another host loses
    /// power within seconds of a change of members, the last messages may be on the host that left.
    pub fn is_quiet(&self) -> bool {
        self.quiet > 1
    }

    /// Takes the newest document from any host that has it.
    fn hear(&mut self, host: &HostName) {
        let held = self.nodes.values().filter(|node| node.is_up).map(|node| &node.held);
        let newest = held.max_by_key(|entry| entry.mark().generation).unwrap().clone();
        self.nodes.get_mut(host).unwrap().held = newest;
    }

    fn stop_what_lost_its_place(&mut self, host: &HostName) {
        let ignores_timelines = self.broken == Broken::TimelineIgnored;
        let Node { held, stores, running, .. } = self.nodes.get_mut(host).unwrap();
        let placement = held.document().placement();
        running.retain(|group, is_master| {
            let instance = group.as_str().parse().unwrap();
            let role = placement.master(group) == Some(host);
            let is_newer = placement.timeline(group) > stores[group].timeline && !ignores_timelines;
            replaced(held, host, &instance).is_none() && !is_newer && role == *is_master
        });
    }

    /// Returns whether a broker may start, by the agent's rules for `admission`, applied to lists of numbers.
    fn admits(&mut self, host: &HostName, own_seat: &BrokerSeat) -> bool {
        let held = self.nodes[host].held.clone();
        let (placement, group) = (held.document().placement(), &own_seat.group);
        let others = held.document().config_hosts().iter().filter(|voter| *voter != host);
        let heard: Heard = others
            .map(|voter| (voter.clone(), self.is_up(voter).then(|| Some(self.nodes[voter].held.clone()))))
            .collect();
        let place = seat(&held, placement, &heard, host, &own_seat.instance(), Some(Admission::Majority));
        if place != Seat::Kept && self.broken != Broken::PlaceNotAsked {
            return false;
        }
        let first = Store { timeline: placement.timeline(group).min(1), ..Store::default() };
        let mut own = self.nodes[host].stores.get(group).cloned().unwrap_or(first);
        let number = placement.timeline(group);
        let replicates = |it: &&BrokerSeat| it.host != *host && (own_seat.broker_id == 0 || it.broker_id == 0);
        for partner in placement.members(group).filter(replicates) {
            if !self.compare(&mut own, own_seat, &partner.host, placement) {
                return false;
            }
        }
        own.timeline = number;
        self.nodes.get_mut(host).unwrap().stores.insert(group.clone(), own);
        true
    }

    /// Compares a store with that of another member. Returns whether the broker may start, as far as that one matters.
    fn compare(&self, own: &mut Store, seat: &BrokerSeat, partner: &HostName, placement: &Placement) -> bool {
        let (group, number) = (&seat.group, placement.timeline(&seat.group));
        let other = self.nodes.get(partner).filter(|node| node.is_up);
        let missed = own.timeline < number && self.broken != Broken::TimelineIgnored;
        let theirs = other.map(|node| node.stores.get(group).cloned().unwrap_or_default());
        let runs = other.is_some_and(|node| node.running.contains_key(group));
        let last = placement.timelines.get(group);
        match (seat.broker_id == 0, theirs) {
            (true, _) if missed && !last.is_some_and(|it| it.may_have_more(partner)) => true,
            (true, None) => !missed || last.is_some_and(|it| it.lost.is_some()),
            (true, Some(theirs)) if missed && theirs.timeline < number => {
                let hears = other.is_some_and(|node| node.held.document().placement().timeline(group) >= number);
                !runs && hears && take_back(own, &theirs)
            }
            // The other member will follow when it is back.
            (true, Some(theirs)) if theirs.timeline < own.timeline => true,
            (true, Some(theirs)) => take_back(own, &theirs),
            (false, None) => false,
            (false, Some(theirs)) => {
                let common = own.log.iter().zip(&theirs.log).take_while(|(own, their)| own == their).count();
                if missed && theirs.timeline < number || !missed && common < own.log.len() {
                    return false;
                }
                own.log.truncate(common);
                own.was_in_sync = own.was_in_sync && !missed;
                true
            }
        }
    }

    /// Each master stores a message, and its slaves fetch what they lack. A message that one of them has is acknowledged.
    fn send(&mut self) {
        let masters: Vec<(HostName, BrokerName)> = self
            .masters()
            .into_iter()
            .flat_map(|(group, hosts)| hosts.into_iter().map(move |host| (host, group.clone())))
            .collect();
        for (host, group) in masters {
            self.next_message += 1;
            let store = self.nodes.get_mut(&host).unwrap().stores.get_mut(&group).unwrap();
            store.log.push(self.next_message);
            let (log, timeline) = (store.log.clone(), store.timeline);
            let slaves = self.nodes.values_mut().filter(|node| node.running.get(&group) == Some(&false));
            for slave in slaves.filter_map(|node| node.stores.get_mut(&group)).filter(|it| it.timeline == timeline) {
                slave.log = log[..log.len().min(slave.log.len() + AT_ONCE)].to_vec();
                if slave.log.len() < log.len() {
                    continue;
                }
                slave.was_in_sync = true;
                let acknowledged = self.acknowledged.entry(group.clone()).or_default();
                *acknowledged = [&log[..], &missing(&log, acknowledged)].concat();
            }
        }
    }

    fn masters(&self) -> BTreeMap<BrokerName, Vec<HostName>> {
        let mut masters: BTreeMap<BrokerName, Vec<HostName>> = BTreeMap::new();
        for (host, node) in &self.nodes {
            for group in node.running.iter().filter(|(_, is_master)| **is_master).map(|(group, _)| group) {
                masters.entry(group.clone()).or_default().push(host.clone());
            }
        }
        masters
    }

    /// Checks that no group has two masters, and that each master has every acknowledged message.
    pub fn check(&self) -> Result<(), String> {
        for (group, hosts) in self.masters() {
            if hosts.len() > 1 {
                return Err(format!("{group} has masters on {hosts:?}"));
            }
            let log = &self.nodes[&hosts[0]].stores[&group].log;
            let Some(acknowledged) = self.acknowledged.get(&group) else { continue };
            if let Some(lost) = missing(log, acknowledged).first() {
                return Err(format!("{group} on {} has not {lost}, which was acknowledged", hosts[0]));
            }
        }
        Ok(())
    }
}

/// Returns those of the messages that a log lacks.
fn missing(log: &[u32], messages: &[u32]) -> Vec<u32> {
    if log.starts_with(messages) {
        return Vec::new();
    }
    messages.iter().copied().filter(|message| !log.contains(message)).collect()
}

/// A master fetches what only its slave has. Returns `false` if the two differ at the same position.
fn take_back(own: &mut Store, theirs: &Store) -> bool {
    let common = own.log.iter().zip(&theirs.log).take_while(|(own, their)| own == their).count();
    if common < own.log.len() && common < theirs.log.len() {
        return false;
    }
    if common == own.log.len() {
        own.log.clone_from(&theirs.log);
    }
    true
}
