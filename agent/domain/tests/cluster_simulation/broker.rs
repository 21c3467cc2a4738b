//! A model of RocketMQ under systemd: processes, and replication by offset. As in RocketMQ, a
//! slave continues at its own end, whatever its log holds.

use crate::{
    admission::Search,
    elections::Quorum,
    store::{FILE, QUEUES, Store},
    world::{TICK, World, index},
};
use rocketmq_agent_domain::{
    admission::Grounds,
    desired::Instance,
    health::fence::{self, Fences},
    rocketmq::flush::Flush,
    vocabulary::{Cause, Role, Version},
};
use std::time::Duration;

/// The most messages that a slave fetches at once.
const BATCH: usize = 40;
/// A master counts a slave only after its first heartbeat.
const HEARTBEAT: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct Process {
    pub pid: u32,
    pub role: Role,
    pub version: Version,
    pub fingerprint: String,
    /// Its brokerId and address at the NameServers.
    pub registration: Option<(u64, String)>,
    pub address: String,
    /// The election that a member last heard of; `None` for a master or a slave.
    pub epoch: Option<u64>,
    /// The host of a slave's master.
    pub master: Option<usize>,
    /// The process that a slave replicates from, and since when.
    pub connection: Option<(u32, Duration)>,
    pub answers: bool,
    pub is_stopping: bool,
    /// When its start or its stop is over.
    due: Duration,
    pub is_read_only: bool,
    pub refuses: bool,
    pub flush: Flush,
    /// `inSyncReplicas`
    pub waits_for: u32,
    /// Whom a member waits for.
    pub quorum: Quorum,
    pub puts: u32,
    /// Where the consumer's next pull from each queue goes on.
    pub pending_resets: [Option<usize>; QUEUES],
    /// How many sends in a row it has acknowledged alone, while its agent could see that it is cut off.
    pub cut_off_puts: u32,
}

impl Process {
    /// Returns whether a send waits for a slave.
    pub fn waits(&self, has_slave: bool) -> bool {
        if self.epoch.is_none() || self.quorum.is_fixed { self.waits_for > 1 } else { self.quorum.waits(has_slave) }
    }

    pub fn has_heartbeat(&self, now: Duration) -> bool {
        self.connection.is_some_and(|(_, since)| now >= since + HEARTBEAT)
    }
}

/// One instance on one host.
#[derive(Clone, Default)]
pub struct Unit {
    pub store: Store,
    pub process: Option<Process>,
    /// The fences in its broker.conf.
    pub file: Fences,
    /// systemd has a job to start it.
    pub is_starting: bool,
    /// It was stopped by hand, until a start or a boot.
    pub is_held: bool,
    /// Another host has its place.
    pub is_retired: bool,
    /// A turn has stopped it, and it has not answered since.
    pub is_in_turn: bool,
    pub failures: u32,
    next_start: Duration,
    pub permit: Option<Grounds>,
    /// What its permit waits for.
    pub pending: Option<Cause>,
    pub search: Search,
    /// A person has said that no other host has its place.
    pub keeps_place: bool,
}

impl Unit {
    pub fn answering(&self) -> Option<&Process> {
        self.process.as_ref().filter(|process| process.answers)
    }

    pub fn is_master(&self) -> bool {
        self.answering().is_some_and(|process| process.role == Role::Master)
    }

    pub fn boot(&mut self) {
        let (store, file) = (std::mem::take(&mut self.store), std::mem::take(&mut self.file));
        *self = Self { store, file, is_starting: !self.is_retired, is_retired: self.is_retired, ..Self::default() };
    }

    pub fn switch_off(&mut self, is_clean: bool) {
        if self.process.take().is_some() && is_clean {
            self.store.is_unclean = false;
        }
        self.store.cut(if is_clean { self.store.log.len() } else { self.store.flushed });
        self.is_in_turn = false;
    }

    pub fn stop(&mut self, now: Duration) {
        self.is_starting = false;
        if let Some(process) = self.process.as_mut().filter(|process| !process.is_stopping) {
            (process.answers, process.is_stopping, process.due) = (false, true, now + TICK);
        }
    }

    /// Stops it, so that its log is compared before its next start.
    pub fn revoke(&mut self, now: Duration) {
        (self.permit, self.search) = (None, Search::default());
        self.stop(now);
    }
}

impl World {
    pub fn unit(&self, at: usize, name: &str) -> Option<&Unit> {
        self.hosts[at].units.get(name)
    }

    pub fn unit_mut(&mut self, at: usize, name: &str) -> &mut Unit {
        self.hosts[at].units.get_mut(name).unwrap()
    }

    /// Returns the process on `to`, if it answers a question from another host.
    pub fn ask(&self, from: usize, to: usize, name: &str) -> Option<&Process> {
        self.unit(to, name)?.answering().filter(|_| self.reaches(from, to))
    }

    /// Lets the kernel flush, processes start and end, and systemd carry out its jobs.
    pub fn supervise(&mut self, at: usize) {
        let (now, clock, broken) = (self.now, self.clock(at), self.broken_release);
        for unit in self.hosts[at].units.values_mut() {
            let store = &mut unit.store;
            (store.flushed, store.dirty) = (store.flushed.max(store.dirty), store.log.len());
            store.ran_until = unit.process.as_ref().map(|_| clock).or(store.ran_until);
            match &mut unit.process {
                Some(process) if process.answers || now < process.due => {}
                Some(process) if process.is_stopping => {
                    store.flush();
                    if process.role == Role::Member {
                        (unit.permit, unit.search) = (None, Search::default());
                    }
                    (store.is_unclean, unit.process) = (false, None);
                }
                Some(process) if Some(process.version) == broken => {
                    (unit.process, unit.failures, unit.next_start) = (None, unit.failures + 1, now + 3 * TICK);
                }
                Some(process) => (process.answers, unit.is_in_turn, unit.failures) = (true, false, 0),
                None => {}
            }
        }
        let desired = self.hosts[at].desired.clone();
        for instance in &desired.instances {
            let unit = self.unit(at, instance.launch.instance.as_str());
            match unit.filter(|unit| unit.is_starting && unit.process.is_none() && unit.next_start <= now) {
                Some(unit) if unit.permit.is_some() || instance.broker.is_none() => self.start(at, instance),
                Some(_) => self.seek_permit(at, instance),
                None => {}
            }
        }
    }

    fn start(&mut self, at: usize, instance: &Instance) {
        let (launch, broker) = (&instance.launch, instance.broker.as_ref());
        let is_member = launch.role == Role::Member;
        self.last_pid += 1;
        let (pid, due) = (self.last_pid, self.now + TICK * self.random.u32(1..4));
        let unit = self.unit_mut(at, launch.instance.as_str());
        // A promoted master waits until the agent has written its fence.
        if launch.role == Role::Master && unit.store.is_promoted && !fence::refuses(&unit.file) {
            return;
        }
        (unit.is_starting, unit.store.is_unclean) = (false, true);
        unit.process = Some(Process {
            pid,
            role: launch.role,
            version: instance.version,
            fingerprint: launch.fingerprint.clone(),
            registration: broker.filter(|_| !is_member).map(|it| (it.broker_id, it.client_address.to_string())),
            address: broker.map(|broker| broker.client_address.to_string()).unwrap_or_default(),
            epoch: is_member.then_some(0),
            master: broker.and_then(|broker| broker.master()).map(|master| index(&master.host)),
            connection: None,
            answers: false,
            is_stopping: false,
            due,
            is_read_only: !unit.file.is_empty(),
            refuses: fence::refuses(&unit.file),
            flush: Flush::Sync,
            waits_for: if is_member { 1 } else { 2 },
            quorum: Quorum::default(),
            puts: 0,
            pending_resets: Default::default(),
            cut_off_puts: 0,
        });
        self.note(at, format_args!("{} starts as {} of {}", launch.instance, launch.role, instance.version));
    }

    /// Connects slaves to their masters, and lets them fetch.
    pub fn replicate(&mut self) {
        let now = self.now;
        let slaves = self.hosts.iter().enumerate().flat_map(|(at, host)| {
            host.units.iter().filter_map(move |(name, unit)| Some((at, name.clone(), unit.process.as_ref()?.master?)))
        });
        for (at, name, master) in slaves.collect::<Vec<_>>() {
            let pid = self.ask(at, master, &name).filter(|it| it.role == Role::Master).map(|it| it.pid);
            let process = self.unit_mut(at, &name).process.as_mut().unwrap();
            let before = process.connection.filter(|(before, _)| Some(*before) == pid);
            process.connection = pid.filter(|_| process.answers).map(|pid| before.unwrap_or((pid, now)));
            if process.has_heartbeat(now) {
                self.fetch(at, master, &name);
            }
        }
    }

    pub fn fetch(&mut self, slave: usize, master: usize, group: &str) {
        let Ok([slave, master]) = self.hosts.get_disjoint_mut([slave, master]) else { return };
        let (own, master) = (&mut slave.units.get_mut(group).unwrap().store, &master.units[group].store);
        // A slave without a file gets only the last one.
        if own.log.is_empty() && (own.is_emptied || master.start > 0) {
            own.begin(master.log[..master.log.len().saturating_sub(1) / FILE * FILE].to_vec());
        }
        if !self.has_slow_slaves && own.log.len() >= master.start {
            own.log.extend(master.log.iter().skip(own.log.len()).take(BATCH));
        }
        own.offsets = master.offsets;
        own.epochs = master.epochs.iter().copied().filter(|it| it.start_offset <= own.end()).collect();
    }

    /// Returns the host of a slave that the master on this host counts.
    pub fn follower(&self, at: usize, group: &str) -> Option<usize> {
        let pid = self.unit(at, group)?.answering()?.pid;
        let follows = |it: &Process| it.has_heartbeat(self.now) && it.connection.is_some_and(|(to, _)| to == pid);
        (0..self.hosts.len()).find(|other| self.ask(at, *other, group).is_some_and(follows))
    }
}
