//! What an agent does to a running broker, and reports of it. Fences, sync policy, durability, cut-off, rewind and
//! readiness are the product's decisions. The glue is a model of `converge` and `reconcile/members.rs`.

use crate::{
    broker::MESSAGE,
    probe::process_state,
    world::{World, index},
};
use rocketmq_agent_domain::{
    admission::{Grounds, offsets::Offsets, rewind::QueueForks},
    desired::Instance,
    health::{
        self,
        cut_off::CutOff,
        durability::{self, Running, Shared, Slaves, Step},
        facts::{BrokerFacts, ServiceFacts},
        fence::{self, Fence, Fences, Shown},
        finding::{PROMOTED_ALONE, SLAVE_AHEAD},
        report::InstanceReport,
        sync_policy::{self, Slave, Track},
    },
    rollout,
    vocabulary::{Fact, Role, Size},
};
use std::time::Duration;

/// The time that load balancers get to leave a drained host.
const BALANCERS_FIRST: Duration = Duration::from_secs(10);

/// What an agent remembers about one process.
#[derive(Clone, Default)]
pub struct Gate {
    pid: u32,
    answered_at: Option<Duration>,
    drained_at: Option<Duration>,
    process: fence::Process,
    shown: Shown,
    cut_off: CutOff,
    slaves: Track,
    shared: Shared,
}

impl World {
    /// Probes an instance, converges it, writes its fences into its file, and returns its report.
    pub fn converge(&mut self, at: usize, instance: &Instance) -> InstanceReport {
        let name = instance.launch.instance.as_str();
        let (facts, unit) = (self.probe(at, instance), &self.hosts[at].units[name]);
        let (pid, role) = unit.process.as_ref().map_or((0, None), |it| (it.pid, Some(it.role)));
        let new = Gate { pid, shown: Shown { fences: unit.file.clone(), ..Shown::default() }, ..Gate::default() };
        let mut gate = self.hosts[at].agent.gates.remove(name).filter(|gate| gate.pid == pid).unwrap_or(new);
        if let Some(ServiceFacts::Broker(facts)) = facts.as_ref().filter(|_| role == Some(instance.launch.role)) {
            match instance.launch.role {
                Role::Master => self.converge_master(at, instance, facts, &mut gate),
                _ => self.resend(at, instance),
            }
        }
        let file = self.fences(at, instance, gate.process.for_file());
        let mut shown = if facts.is_some() { gate.shown.clone() } else { Shown::default() };
        shown.fences.extend(&file);
        self.unit_mut(at, name).file = file;
        self.hosts[at].agent.gates.insert(name.to_owned(), gate);
        self.judge(at, instance, facts.as_ref(), &shown)
    }

    fn judge(&mut self, at: usize, instance: &Instance, facts: Option<&ServiceFacts>, shown: &Shown) -> InstanceReport {
        let (name, clock, host) = (&instance.launch.instance, self.clock(at), &self.hosts[at]);
        let unit = &host.units[name.as_str()];
        let mut report = health::judge_instance(instance, &Fact::Known(process_state(name, unit)), facts);
        fence::tell(instance, shown, || PROMOTED_ALONE.with(&[]), &mut report);
        match report.role {
            Role::Slave => (report.timeline, report.in_sync_at) = (Some(unit.store.timeline()), unit.store.in_sync_at),
            _ => {
                report.timeline =
                    instance.broker.as_ref().and_then(|it| it.timeline.as_ref()).map(|_| unit.store.timeline())
            }
        }
        let is_old = |it: &crate::broker::Process| !it.is_stopping && it.fingerprint != instance.launch.fingerprint;
        report.restart_pending = unit.process.as_ref().is_some_and(is_old);
        report.rollout = host.agent.turns.get(name).cloned();
        rollout::forgive(&mut report);
        health::drained::judge(host.drained(), instance, facts, (clock, |_| String::new()), &mut report);
        if report.role == Role::Slave {
            let (now, unit) = (self.now, self.unit_mut(at, name.as_str()));
            if report.is_ready() {
                unit.store.in_sync_at = Some(clock);
            } else if let Some(cause) = report.reasons.iter().find(|cause| SLAVE_AHEAD.is(cause)) {
                unit.store.lacks = Some(cause.clone());
                unit.revoke(now);
            }
        }
        report
    }

    fn fences(&self, at: usize, instance: &Instance, process: fence::Process) -> Fences {
        let (name, host) = (&instance.launch.instance, &self.hosts[at]);
        let store = &host.units[name.as_str()].store;
        let facts = fence::Facts {
            hold: rollout::holds(host.agent.record.as_ref(), &host.applied.order).get(name).copied(),
            is_host_drained: host.drained().is_some(),
            is_promoted: store.is_promoted || store.promoted_at.is_some_and(|it| self.clock(at) < it + fence::SETTLES),
            is_unverified: store.rewind.as_ref().is_some_and(|order| order.is_fence()),
            ..fence::Facts::default()
        };
        fence::reasons(instance, facts, process)
    }

    fn converge_master(&mut self, at: usize, instance: &Instance, facts: &BrokerFacts, gate: &mut Gate) {
        let (name, expected, now) = (instance.launch.instance.as_str(), instance.broker.as_ref().unwrap(), self.now);
        let is_in_minority = self.is_in_minority(at);
        let is_cut_off = gate.cut_off.look(now, expected, facts, is_in_minority);
        gate.process = fence::Process::of(expected, facts, now - *gate.answered_at.get_or_insert(now), is_cut_off);
        let wanted = self.fences(at, instance, gate.process);
        gate.drained_at = wanted.contains(&Fence::HostDrain).then(|| gate.drained_at.unwrap_or(now));
        let waits = wanted.len() == 1 && gate.drained_at.is_some_and(|since| now < since + BALANCERS_FIRST);
        let unit = self.unit_mut(at, name);
        unit.store.is_promoted &= wanted.contains(&Fence::Promoted);
        let process = unit.process.as_mut().unwrap();
        let (is_lifting, was) = (wanted.is_empty() && process.is_read_only, process.is_read_only);
        let still_refuses = process.refuses && !fence::refuses(&wanted);
        gate.shown.fences.retain(|fence| is_lifting || still_refuses && fence.refuses());
        gate.shown.fences.extend(&wanted);
        gate.shown.is_lifting = is_lifting;
        (process.refuses, process.is_read_only) =
            (fence::refuses(&wanted), if waits { was } else { !wanted.is_empty() });
        if process.is_read_only != was {
            self.note(at, format_args!("{name} has the fences {wanted:?}"));
            wanted.iter().for_each(|fence| self.count(&format!("fence {fence:?}")));
        }
        self.set_replicas(at, instance, facts, gate, is_in_minority);
        self.rewind(at, name);
        self.compare_running(at, instance);
    }

    fn is_in_minority(&self, at: usize) -> bool {
        let (own, voters) = (&self.hosts[at].name, self.hosts[at].applied.document().config_hosts());
        if voters.iter().all(|voter| self.hears(at, index(voter))) {
            return false;
        }
        let heard = self.hosts.iter().filter(|host| self.hears(at, index(&host.name)));
        let heard = heard.filter_map(|host| Some((host.name.clone(), Fact::Known(host.report.as_deref()?.clone()))));
        sync_policy::may_be_cut_off(own, voters, &heard.collect())
    }

    /// Sends one request a step, so that clients see the state between two of them.
    fn set_replicas(
        &mut self,
        at: usize,
        instance: &Instance,
        facts: &BrokerFacts,
        gate: &mut Gate,
        is_in_minority: bool,
    ) {
        let (name, expected, now) = (&instance.launch.instance, instance.broker.as_ref().unwrap(), self.now);
        let (running, store) =
            (Running::of(facts.config.known().unwrap()).unwrap(), &self.hosts[at].units[name.as_str()].store);
        let states = expected.partners.iter().zip(&facts.pairs).map(|(partner, pair)| {
            let other = index(&partner.host);
            let report = self.hosts[other].report.as_deref().filter(|_| self.hears(at, other));
            match sync_policy::slave_of(facts, pair, name, report) {
                Slave::Away(_) if is_in_minority => Slave::Unknown,
                _ if partner.is_drained && !is_in_minority => Slave::Leaves,
                slave => slave,
            }
        });
        let wanted = gate.slaves.look(now, &states.collect::<Vec<_>>(), expected.in_sync as u32, running.waits_for);
        let has_forked = instance.launch.partners.iter().any(|host| store.branches.open_for(host).next().is_some());
        let slaves = Slaves::of(facts, has_forked);
        gate.shared.look(now, running, slaves, store.end());
        let Some(step) = durability::next(running, wanted, slaves, gate.shared.lasts(now)) else { return };
        let process = self.unit_mut(at, name.as_str()).process.as_mut().unwrap();
        match step {
            Step::Flush(flush) => process.flush = flush,
            Step::WaitFor(count) => process.waits_for = count,
        }
        gate.shared = Shared::default();
        self.note(at, format_args!("{name} takes {step:?}"));
        self.count(&format!("{step:?}"));
    }

    /// Carries out the order to move the consumer back. The broker tells the consumer at once.
    fn rewind(&mut self, at: usize, group: &str) {
        let Some(order) = self.unit_mut(at, group).store.rewind.take() else { return };
        let cursor = self.clients.cursors.entry(group.to_owned()).or_default();
        let present = Offsets::from([("T@g".to_owned(), [(0, cursor.offset as i64)].into())]);
        let forks = QueueForks::from([(("T".to_owned(), 0), (order.fork / MESSAGE) as i64)]);
        let resets = order.resets(&present, &forks);
        resets.iter().for_each(|reset| cursor.offset = reset.offset as usize);
        if resets.iter().any(|reset| reset.was_beyond) {
            self.event(at, "consumer rewound");
        }
    }

    /// Closes a master's branches, or stops the member whose log must be compared again.
    fn compare_running(&mut self, at: usize, instance: &Instance) {
        let (name, partner, now) = (instance.launch.instance.as_str(), &instance.launch.partners[0], self.now);
        let other = index(partner);
        let Some(extent) = self.extent_of(at, other, name) else { return };
        let (unit, slave) = (&self.hosts[at].units[name], &self.hosts[other].units[name]);
        let forks = unit.store.branches.forks(partner);
        if extent.role != Role::Slave || extent.timeline != unit.store.timeline() {
            return;
        }
        if forks.is_empty() {
            if extent.end > unit.store.end() && unit.permit != Some(Grounds::LossAccepted) {
                let ahead = Size(extent.end - unit.store.end());
                let unit = self.unit_mut(at, name);
                unit.store.lacks = Some(SLAVE_AHEAD.with(&[("ahead", &ahead)]));
                unit.revoke(now);
            }
        } else if crate::admission::departure(&forks, (&unit.store, true), &slave.store).is_none() {
            self.unit_mut(at, name).store.branches.close(partner);
        } else if extent.running {
            self.unit_mut(other, name).revoke(now);
        }
    }

    /// Sends the messages of a lost branch to the master.
    fn resend(&mut self, at: usize, instance: &Instance) {
        let (name, master) = (instance.launch.instance.as_str(), index(&instance.launch.partners[0]));
        while let Some(number) = self.hosts[at].units[name].store.resend.last().copied()
            && self.reaches(at, master)
            && self.put(master, name, number).is_ok()
        {
            self.unit_mut(at, name).store.resend.pop();
            self.count("message resent");
        }
    }
}
