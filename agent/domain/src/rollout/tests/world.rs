//! A whole cluster in miniature. Its agents know each other only through reports that they fetched one by one.

use super::super::*;
use crate::{
    cluster_file::choices::Restart,
    desired::{HostFacts, Java, desired},
    health::{
        fence::Fence,
        in_sync::Lag,
        report::{HostReport, HostView, InstanceReport, State},
        turn::Phase,
    },
    placement::place,
    topology::read,
    vocabulary::{Cause, Fact, HostName, InstanceName, Line, Role, Size, Timestamp},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

pub struct Agent {
    /// The real state of its host; `published` may be older.
    pub truth: HostReport,
    pub published: HostReport,
    pub record: Option<Record>,
    pub turns: BTreeMap<InstanceName, Turn>,
    pub fetched: BTreeMap<HostName, HostView>,
    /// Since when each host's agent has not answered this one.
    pub silent: BTreeMap<HostName, Timestamp>,
    pub permission: BTreeMap<InstanceName, String>,
    /// The order that an operator at its terminal waits for.
    pub wish: Option<TurnOrder>,
    /// Instances that were stopped by hand.
    pub held: BTreeSet<InstanceName>,
    pub paused: Option<Cause>,
    pub alive: bool,
}

pub struct World {
    pub order: Vec<InstanceRef>,
    pub agents: Vec<Agent>,
    pub now: Timestamp,
    pub next_pid: u32,
    pub restart: Restart,
    pub moved: Vec<String>,
    pub by_controllers: bool,
    pub sync: bool,
    pub has_backlog: bool,
    pub sole_topics: crate::rollout::SoleTopics,
    pub unfit_heirs: BTreeMap<InstanceName, Cause>,
    pub unreadable: BTreeMap<InstanceName, crate::language::Text>,
}

impl World {
    pub fn new(hosts: usize) -> Self {
        Self::in_mode("2m-2s-sync", hosts)
    }

    /// Among controllers, and in a group that elects its master, vm1 leads.
    pub fn in_mode(mode: &str, hosts: usize) -> Self {
        Self::with(mode, hosts, "")
    }

    /// Returns the same with additional lines in the cluster file. Lines after the mode go into its section.
    pub fn with(mode: &str, hosts: usize, more: &str) -> Self {
        let (mode, keys) = mode.split_once('\n').unwrap_or((mode, ""));
        let mut text = format!("{more}[cluster]\nmode = \"{mode}\"\n{keys}\n[rocketmq]\nversion = \"5.5.0\"\n");
        for host in 1..=hosts {
            text += &format!("[[host]]\nname = \"vm{host}\"\naddress = \"10.0.0.{host}\"\n");
        }
        let topology = read(&text).unwrap();
        let placement = place(&topology, None).unwrap();
        let facts = HostFacts { memory: Size::mib(16384), java: Java { program: "/j".into(), release: 17 } };
        let (mut next_pid, order) = (0, order(&placement));
        let agents = topology.hosts.iter().map(|host| {
            let desired = desired(&topology, &placement, &host.name, &facts).unwrap();
            let instances = desired.instances.iter().map(|instance| {
                next_pid += 1;
                let mut report = InstanceReport::new(instance);
                (report.state, report.lag, report.pid) = (State::Ready, Some(Lag(0)), Some(next_pid));
                report.figures.insert("rocketmq_brokeruntime_msg_put_total_today_now".to_owned(), 7.0);
                report.restart_pending = true;
                let leads = host.name.as_str() == "vm1";
                let first = order.iter().find(|seat| seat.instance == report.instance).map(|seat| &seat.host);
                match report.role {
                    Role::Member => report.role = if first == Some(&host.name) { Role::Master } else { Role::Slave },
                    Role::Controller => report.leader = Some(leads),
                    Role::Namesrv => report.leader = instance.launch.controller_inside().map(|_| leads),
                    _ => {}
                }
                report
            });
            let truth = HostReport {
                host: host.name.clone(),
                cluster: Line::default(),
                mode: topology.mode,
                rocketmq: topology.version,
                agent: Line::default(),
                at: Timestamp::default(),
                cluster_file: "a".into(),
                placement: Line::default(),
                ready: true,
                blocked: Vec::new(),
                steps: Vec::new(),
                not_in_file: Vec::new(),
                witness: false,
                zone: None,
                certificates: Default::default(),
                config: Default::default(),
                instances: instances.collect(),
                events: Vec::new(),
                operations: Vec::new(),
            };
            Agent {
                published: truth.clone(),
                truth,
                record: None,
                turns: BTreeMap::new(),
                fetched: BTreeMap::new(),
                silent: BTreeMap::new(),
                permission: BTreeMap::new(),
                wish: None,
                held: BTreeSet::new(),
                paused: None,
                alive: true,
            }
        });
        let agents: Vec<Agent> = agents.collect();
        let by_controllers = mode == "controller";
        let sync = by_controllers || mode == "2m-2s-sync";
        let (restart, moved) = (Restart::Auto, Vec::new());
        Self {
            sole_topics: Default::default(),
            unfit_heirs: BTreeMap::new(),
            unreadable: BTreeMap::new(),
            order,
            agents,
            now: Timestamp(1),
            next_pid,
            restart,
            moved,
            by_controllers,
            sync,
            has_backlog: false,
        }
    }

    /// Elects another member than that host's as master, if the group elects its master and another member runs.
    pub fn elect(&mut self, not: usize, group: &InstanceName) {
        if !self.order.iter().any(|seat| seat.role == Role::Member) {
            return;
        }
        let member = |agent: &Agent| agent.truth.instances.iter().position(|it| it.instance == *group);
        let runs = |agent: &Agent| member(agent).is_some_and(|at| agent.truth.instances[at].pid.is_some());
        let Some(next) = (0..self.agents.len()).find(|at| *at != not && runs(&self.agents[*at])) else { return };
        for (at, agent) in self.agents.iter_mut().enumerate() {
            if let Some(index) = member(agent) {
                agent.truth.instances[index].role = if at == next { Role::Master } else { Role::Slave };
            }
        }
    }

    /// One pass of the agent's loop: publishes the recorded turn, fences for it, and stops the process that it wants stopped.
    pub fn publish(&mut self, at: usize) {
        let agent = &mut self.agents[at];
        if !agent.alive {
            return;
        }
        let mut lost_master = None;
        let holds = holds(agent.record.as_ref(), &self.order);
        for instance in &mut agent.truth.instances {
            let is_able = instance.is_ready() || instance.sync_lowered == Some(true);
            let is_fenced = holds.get(&instance.instance).is_some_and(|hold| *hold == Hold::Throughout || !is_able);
            instance.fences = is_fenced.then_some(Fence::Restart).into_iter().collect();
            agent.permission.insert(instance.instance.clone(), if is_fenced { "4" } else { "6" }.to_owned());
            instance.rollout = agent.turns.get(&instance.instance).cloned();
            if let Some(record) = &agent.record
                && record.phase == Phase::Stopping
                && record.instance == instance.instance
                && instance.pid == Some(record.pid)
            {
                (instance.state, instance.pid) = (State::Stopped, None);
                if instance.role == Role::Master {
                    lost_master = Some(instance.instance.clone());
                }
                let name = format!("{}/{}", agent.truth.host, instance.instance);
                self.moved.push(name);
                if record.verb == Verb::Stop {
                    agent.held.insert(instance.instance.clone());
                }
            }
        }
        if let Some(group) = lost_master {
            self.elect(at, &group);
        }
        let agent = &mut self.agents[at];
        agent.published = agent.truth.clone();
    }

    pub fn fetch(&mut self, at: usize, from: usize) {
        // An agent asks the others only after its own published report shows the announcement.
        let agent = &self.agents[at];
        let announced = agent.record.as_ref().is_none_or(|record| {
            let own = agent.published.instances.iter().find(|it| it.instance == record.instance);
            own.and_then(|it| it.rollout.as_ref()).is_some_and(|turn| turn.phase == record.phase)
        });
        if !announced || !agent.alive {
            return;
        }
        let (alive, report) = (self.agents[from].alive, self.agents[from].published.clone());
        let (agent, host) = (&mut self.agents[at], report.host.clone());
        let unknown_since = if alive { None } else { Some(*agent.silent.entry(host.clone()).or_insert(self.now)) };
        if alive {
            agent.silent.remove(&host);
        }
        let view =
            HostView { host: host.clone(), address: Line::default(), report: Some(report), unknown_since, error: None };
        agent.fetched.insert(host, view);
    }

    pub fn step(&mut self, at: usize) {
        let all = self.agents.len();
        let agent = &mut self.agents[at];
        if agent.fetched.len() < all || !agent.alive {
            return;
        }
        let fetched = std::mem::take(&mut agent.fetched);
        let hosts: Vec<HostView> = fetched.into_values().collect();
        let address: SocketAddr = "10.0.0.1:1".parse().unwrap();
        let endpoints =
            agent.truth.instances.iter().map(|it| (it.instance.clone(), (address, "6".to_owned()))).collect();
        let has = agent.record.as_ref().and_then(|record| agent.permission.get(&record.instance).cloned());
        let facts = Facts {
            now: self.now,
            restart: self.restart,
            paused: agent.paused.as_ref(),
            wish: agent.wish.as_ref(),
            order: &self.order,
            own: &agent.published,
            hosts: &hosts,
            endpoints: &endpoints,
            sync: self.sync,
            by_controllers: self.by_controllers,
            permission: Fact::Known(has.unwrap_or("6".to_owned())),
            has_backlog: self.has_backlog,
            sole_topics: self.sole_topics.clone(),
            unfit_heirs: self.unfit_heirs.clone(),
            unreadable: self.unreadable.clone(),
        };
        let before = agent.record.take();
        let outcome = step(before.clone(), &facts, &agent.turns);
        // The operator's terminal learns how the order ended.
        if let (Some(before), None) = (before.filter(|it| it.phase.is_in_flight()), &outcome.record)
            && agent.wish.as_ref().is_some_and(|wish| wish.instance == before.instance)
        {
            agent.wish = None;
        }
        let hands_over = outcome.record.as_ref().filter(|_| outcome.act == Act::HandOver);
        let group = hands_over.map(|record| record.instance.clone());
        agent.record = outcome.record;
        agent.turns = outcome.turns;
        if let Some(group) = group {
            self.elect(at, &group);
        }
        self.now = self.now + Duration::from_secs(3);
    }

    pub fn start(&mut self, at: usize) {
        let agent = &mut self.agents[at];
        for instance in &mut agent.truth.instances {
            if instance.pid.is_none() && !agent.held.contains(&instance.instance) {
                self.next_pid += 1;
                instance.pid = Some(self.next_pid);
                instance.state = State::Ready;
                instance.reasons.clear();
                instance.restart_pending = false;
                agent.permission.remove(&instance.instance);
            }
        }
    }

    pub fn crash(&mut self, at: usize, which: usize) {
        let instances = &mut self.agents[at].truth.instances;
        let which = which % instances.len();
        (instances[which].state, instances[which].pid) = (State::Stopped, None);
        if instances[which].role == Role::Master {
            let group = instances[which].instance.clone();
            self.elect(at, &group);
        }
    }

    pub fn restart_agent(&mut self, at: usize) {
        let agent = &mut self.agents[at];
        agent.alive = true;
        agent.fetched.clear();
        agent.wish = None;
        // Records are on disk from `Draining` on.
        agent.record = agent.record.take().and_then(resumed);
        agent.turns.clear();
        if let Some(record) = &agent.record {
            let turn = Turn { since: Timestamp::default(), ..record.turn() };
            agent.turns.insert(record.instance.clone(), turn);
        }
    }

    pub fn other_file(&mut self, at: usize, digest: u8) {
        let truth = &mut self.agents[at].truth;
        let digest = Line::from(format!("{digest}"));
        if truth.cluster_file != digest {
            truth.cluster_file = digest;
            truth.instances.iter_mut().for_each(|it| it.restart_pending = true);
            // Reports and answers from before the new file no longer count.
            self.agents[at].fetched.clear();
            self.publish(at);
        }
    }

    /// Returns the instances that the roll-out has stopped, or is about to stop.
    pub fn in_flight(&self) -> Vec<(Role, String)> {
        let records = self.records().filter(|it| it.verb != Verb::Lend);
        let taken = records.filter(|it| it.phase.is_in_flight() && it.phase != Phase::Restoring);
        taken.map(|it| (it.role, it.instance.to_string())).collect()
    }

    pub fn records(&self) -> impl Iterator<Item = &Record> {
        self.agents.iter().filter_map(|agent| agent.record.as_ref())
    }

    /// Checks that at most one instance is in flight, and that no master but its own is drained for it.
    pub fn check(&self) -> Result<(), String> {
        let (in_flight, lent) = (self.in_flight(), self.records().filter(|it| it.verb == Verb::Lend));
        let lent: Vec<&Record> = lent.filter(|it| matches!(it.phase, Phase::Draining | Phase::Drained)).collect();
        let strange =
            lent.iter().find(|lent| in_flight.iter().any(|it| *it != (Role::Slave, lent.instance.to_string())));
        match (in_flight.len(), lent.len(), strange) {
            (0..=1, 0..=1, None) => Ok(()),
            _ => Err(format!("{in_flight:?} {lent:?}")),
        }
    }

    /// Returns the masters that run without write permission.
    pub fn read_only(&self, at: usize) -> Vec<&InstanceName> {
        let agent = &self.agents[at];
        let runs =
            |name: &InstanceName| agent.truth.instances.iter().any(|it| it.instance == *name && it.pid.is_some());
        agent.permission.iter().filter(|(name, has)| *has == "4" && runs(name)).map(|(name, _)| name).collect()
    }

    pub fn look(&mut self, at: usize) {
        self.publish(at);
        (0..self.agents.len()).for_each(|from| self.fetch(at, from));
    }

    pub fn everybody_in_turn(&mut self) {
        for at in 0..self.agents.len() {
            self.start(at);
            self.look(at);
            self.step(at);
            self.publish(at);
        }
    }

    pub fn is_over(&self) -> bool {
        let all_new = self.agents.iter().flat_map(|it| &it.truth.instances).all(|it| !it.restart_pending);
        all_new && self.agents.iter().all(|it| it.record.is_none() && it.permission.values().all(|it| it == "6"))
    }
}
