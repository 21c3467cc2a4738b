//! One pass of an agent. The product decides: `operations::step`, `rollout::step`, and every judgement in a report. The
//! loop around these calls is a model of `reconcile`, `rollout` and `operations/runner.rs`.

use crate::{
    converge::Gate,
    register::{Proposal, Refusal},
    world::{World, index},
};
use rocketmq_agent_domain::{
    admission::seat,
    cluster_file::choices::Restart,
    health::{
        cluster::ClusterReport,
        in_sync::MasterEnds,
        permission,
        report::{ConfigReport, HostReport, HostView, InstanceReport, OperationReport},
        turn::{self, Phase, Turn},
    },
    language::Text,
    operations::{
        course, finding,
        running::{self, Running},
        step::{self, Memory, Order, Question, Step, Verb},
    },
    register::document::{Change, Countdown, intent::Aim},
    rollout::{self, Record, TurnOrder},
    vocabulary::{Cause, Fact, InstanceName, Line, Timestamp},
};
use std::{collections::BTreeMap, rc::Rc, time::Duration};

/// The head start that each host gives the one before it for a commit.
const APART: Duration = Duration::from_secs(3);

/// What an agent forgets when it dies.
#[derive(Clone, Default)]
pub struct Agent {
    pub record: Option<Record>,
    pub turns: BTreeMap<InstanceName, Turn>,
    pub gates: BTreeMap<String, Gate>,
    pub master_ends: MasterEnds,
    pub countdown: Countdown,
    runs: BTreeMap<String, Run>,
    wish: Option<TurnOrder>,
    /// The last report of each host, and since when the host has been silent.
    peers: BTreeMap<usize, (Option<Rc<HostReport>>, Option<Timestamp>)>,
}

#[derive(Clone)]
struct Run {
    asked: Option<Change>,
    memory: Memory,
    waits: Cause,
    /// When this host proposes the commit that is due.
    proposes_at: Option<Duration>,
}

impl Agent {
    pub fn resume(record: Option<Record>) -> Self {
        let record = record.and_then(rollout::resumed);
        Self { turns: record.iter().map(|it| (it.instance.clone(), it.turn())).collect(), record, ..Self::default() }
    }
}

fn asked(operation: &Running) -> Option<Change> {
    if let Running::Intent(intent) = operation { Some(intent.asked.clone()) } else { None }
}

impl World {
    pub fn pass(&mut self, at: usize) {
        // A long poll may take a step or two.
        if self.random.u8(0..4) > 0 {
            self.pull(at);
        }
        self.watch_trial(at);
        let host = &self.hosts[at];
        let is_shown = |own: &Rc<HostReport>| own.config.generation == Some(host.held.document().generation());
        if let Some(own) = host.report.clone().filter(is_shown) {
            let mut report = None;
            self.run_operations(at, &own, &mut report);
            self.roll_out(at, &own, &mut report);
        }
        self.reconcile(at);
    }

    /// Asks all agents for their reports.
    pub fn cluster_report(&mut self, at: usize, own: &HostReport) -> ClusterReport {
        let (clock, goal) = (self.clock(at), self.hosts[at].applied.clone());
        let views = goal.topology.hosts.iter().map(|host| {
            let other = index(&host.name);
            let answer = self.hosts[other].report.clone().filter(|_| self.hears(at, other));
            let known = self.hosts[at].agent.peers.entry(other).or_default();
            *known = match answer {
                Some(report) => (Some(report), None),
                None => (known.0.take(), known.1.or(Some(clock))),
            };
            let (report, unknown_since) = (known.0.as_deref().cloned(), known.1);
            HostView { host: host.name.clone(), address: Line::default(), report, unknown_since, error: None }
        });
        let views: Vec<HostView> = views.collect();
        let silent = views.iter().map(|view| &view.host).filter(|host| !self.hears(at, index(host)));
        let sightings = silent.map(|host| (host.clone(), self.sighting(at, host))).collect();
        ClusterReport::with_sightings(own, views, sightings)
    }

    fn run_operations(&mut self, at: usize, own: &HostReport, report: &mut Option<ClusterReport>) {
        let (goal, host) = (self.hosts[at].held.clone(), &mut self.hosts[at]);
        let document = goal.document();
        host.undrained.take_if(|ended| document.placement().drained.get(&host.name) != Some(ended));
        let (is_undrained, mut runs) = (host.undrained.is_some(), std::mem::take(&mut host.agent.runs));
        host.agent.wish = None;
        let all = running::all(document, own);
        if all.is_empty() {
            return;
        }
        let report = report.insert(self.cluster_report(at, own));
        let (now, clock) = (Timestamp::default() + self.now, self.clock(at));
        let facts = step::Facts { now, clock, document, topology: &goal.topology, report, is_undrained };
        for operation in &all {
            let (name, asked) = (operation.name(), asked(operation));
            let mut run = runs.remove(&name).filter(|run| run.asked == asked).unwrap_or_else(|| Run {
                asked,
                memory: Memory::default(),
                waits: finding::COMMIT.with(&[]),
                proposes_at: None,
            });
            let waits = self.advance(at, operation, &facts, &mut run);
            if waits.what != run.waits.what {
                self.note(at, format_args!("{name} waits: {}", waits.what));
            }
            self.hosts[at].agent.runs.insert(name, Run { waits, ..run });
        }
    }

    fn advance(&mut self, at: usize, operation: &Running, facts: &step::Facts<'_>, run: &mut Run) -> Cause {
        loop {
            match course::step(operation, facts, &mut run.memory) {
                Step::Ask(question) => {
                    let found = self.answer(at, &question);
                    run.memory.answer(question, found, facts.now);
                }
                Step::Wait(cause, orders) => {
                    run.proposes_at = None;
                    let own = orders.iter().filter(|order| index(&order.host) == at);
                    own.for_each(|order| self.obey(at, order, operation));
                    return cause;
                }
                Step::Commit(amendment) => {
                    let answering = facts.report.hosts.iter().filter(|view| view.unknown_since.is_none());
                    let rank = answering.take_while(|view| view.host != facts.report.seen_from).count() as u32;
                    let rank = if run.asked.is_some() { rank } else { 0 };
                    if *run.proposes_at.get_or_insert(self.now + APART * rank) <= self.now {
                        let proposal =
                            Proposal::new(facts.document, amendment.edit, amendment.intents, amendment.message);
                        if let Err(Refusal::Impossible(why)) = self.propose(at, proposal) {
                            self.note(at, format_args!("cannot commit: {why}"));
                            run.memory.fail(why.into());
                        }
                    }
                    return finding::COMMIT.with(&[]);
                }
            }
        }
    }

    fn answer(&self, at: usize, question: &Question) -> Option<Text> {
        match question {
            Question::Unread(group) => self.unread(at, group, None),
            Question::Missing((group, heir)) => self.unread(at, group, Some(heir)),
            _ => None,
        }
    }

    fn obey(&mut self, at: usize, order: &Order, operation: &Running) {
        let (now, host) = (self.now, &mut self.hosts[at]);
        if let Running::Intent(intent) = operation
            && let Aim::Stop(boots) = &intent.aim
            && boots.get(&host.name).is_some_and(|boot| *boot != host.boot())
        {
            return self
                .violate(format!("a `cluster stop` from before its boot stops {} on {}", order.instance, order.host));
        }
        let Some(unit) = host.units.get_mut(order.instance.as_str()) else { return };
        match order.verb {
            Verb::HandOver(_) if unit.process.is_none() => {}
            Verb::HandOver(_) => {
                host.agent.wish =
                    Some(TurnOrder { instance: order.instance.clone(), verb: turn::Verb::HandOver, is_repair: false });
            }
            Verb::Stop => {
                unit.is_held = true;
                unit.stop(now);
            }
            Verb::Start => unit.is_held = false,
            Verb::Resync { .. } => self.violate(format!("nobody asked for a resync of {}", order.instance)),
        }
    }

    fn roll_out(&mut self, at: usize, own: &HostReport, report: &mut Option<ClusterReport>) {
        let (goal, agent) = (self.hosts[at].applied.clone(), &self.hosts[at].agent);
        let mut others = (0..self.hosts.len()).filter(|other| self.hears(at, *other));
        let is_asked = others.any(|other| self.hosts[other].report.as_deref().is_some_and(rollout::asks));
        let is_pending = own.instances.iter().any(|it| it.restart_pending);
        if agent.record.is_none() && agent.wish.is_none() && !is_pending && !is_asked {
            return self.hosts[at].agent.turns.clear();
        }
        let report = report.get_or_insert_with(|| self.cluster_report(at, own));
        let host = &self.hosts[at];
        let before = host.agent.record.clone();
        let permission = match before.as_ref().and_then(|it| self.ask(at, at, it.instance.as_str())) {
            Some(process) => Fact::Known(if process.is_read_only { permission::READ_ONLY } else { "6" }.to_owned()),
            None => Fact::Unknown("no answer".into()),
        };
        let facts = rollout::Facts {
            now: self.clock(at),
            restart: if goal.document().upgrade().is_some() { Restart::Auto } else { goal.topology.restart },
            paused: None,
            wish: host.agent.wish.as_ref(),
            order: &goal.order,
            own,
            hosts: &report.hosts,
            endpoints: &rollout::endpoints(&host.desired),
            sync: true,
            by_controllers: false,
            permission,
            has_backlog: false,
            sole_topics: Default::default(),
            unfit_heirs: Default::default(),
            unreadable: Default::default(),
        };
        let result = rollout::step(before.clone(), &facts, &host.agent.turns);
        let phase = |record: &Option<Record>| record.as_ref().map(|it| (it.instance.clone(), it.verb, it.phase));
        match phase(&result.record) {
            same if same == phase(&before) => {}
            Some((instance, verb, phase)) => self.note(at, format_args!("turn of {instance}: {verb:?} {phase:?}")),
            None => self.note(at, "its turn is over"),
        }
        let host = &mut self.hosts[at];
        host.record = result.record.clone().filter(|it| it.phase.is_in_flight());
        (host.agent.record, host.agent.turns) = (result.record, result.turns);
    }

    /// Follows the held document: stops and starts instances, converges the running ones, and publishes the report.
    fn reconcile(&mut self, at: usize) {
        let (now, host) = (self.now, &mut self.hosts[at]);
        if let Some(desired) = host.held.desired.get(&host.name) {
            (host.applied, host.desired) = (host.held.clone(), desired.clone());
        }
        let desired = host.desired.clone();
        for instance in &desired.instances {
            let (name, unit) =
                (&instance.launch.instance, host.units.entry(instance.launch.instance.to_string()).or_default());
            unit.is_retired = instance.broker.is_some() && seat::replaced(&host.held.entry, &host.name, name).is_some();
            let is_superseded = instance.broker.as_ref().is_some_and(|it| it.newest_timeline() > unit.store.timeline());
            if unit.is_retired || is_superseded && (unit.process.is_some() || unit.permit.is_some()) {
                unit.revoke(now);
            }
            let stops = |it: &&Record| it.phase == Phase::Stopping && it.instance == *name;
            if let Some(record) = host.agent.record.as_ref().filter(stops)
                && unit.process.as_ref().is_some_and(|process| process.pid == record.pid)
            {
                unit.is_in_turn = instance.broker.is_some();
                unit.stop(now);
            }
            unit.is_starting = unit.process.is_none() && !unit.is_held && !unit.is_retired;
        }
        desired.instances.iter().for_each(|it| self.compare_rival(at, it.launch.instance.as_str()));
        let instances = desired.instances.iter().map(|instance| self.converge(at, instance)).collect();
        self.publish(at, instances);
    }

    fn publish(&mut self, at: usize, instances: Vec<InstanceReport>) {
        let (clock, host) = (self.clock(at), &mut self.hosts[at]);
        let goal = &host.applied;
        let operations = host.agent.runs.iter().map(|(name, run)| OperationReport {
            name: name.into(),
            author: None,
            asked_on: None,
            asked_at: None,
            waits: run.waits.clone(),
            waits_since: clock,
            group: None,
            is_overdue: false,
        });
        let (generation, boot) = (Some(goal.document().generation()), Some(host.boot()));
        host.report = Some(Rc::new(HostReport {
            host: host.name.clone(),
            cluster: Line::default(),
            mode: goal.topology.mode,
            rocketmq: host.desired.version,
            agent: Line::default(),
            at: clock,
            cluster_file: goal.file_digest.clone(),
            placement: goal.placement_digest.clone(),
            ready: instances.iter().all(InstanceReport::is_ready),
            blocked: Vec::new(),
            steps: Vec::new(),
            not_in_file: Vec::new(),
            witness: goal.topology.is_witness(&host.name),
            zone: None,
            certificates: BTreeMap::new(),
            config: ConfigReport { synced: true, generation, boot, ..ConfigReport::default() },
            instances,
            events: Vec::new(),
            operations: operations.collect(),
        }));
    }
}
