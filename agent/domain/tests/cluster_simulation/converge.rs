//! What an agent does to a running broker, and reports of it. The product decides: `runtime::plan`, the rewind and every
//! judgement in a report. The glue is a model of `converge/fencing/broker.rs` and `reconcile/members.rs`.

use crate::{
    probe::process_state,
    store::MESSAGE,
    world::{World, index},
};
use rocketmq_agent_domain::{
    admission::running::{self, BranchStep, EndWatch, GrowthWatch},
    desired::{ExpectedBroker, Instance},
    health::{
        self,
        acks::{AckClock, Acks},
        durability::Step,
        facts::{BrokerFacts, HaConnection, PairFacts, ServiceFacts},
        fence::{self, Fences, Shown},
        finding::{PROMOTED_ALONE, SLAVE_AHEAD},
        permission::READ_ONLY,
        report::{HostReport, InstanceReport},
        sync_policy,
    },
    resend::finding::RESENDING,
    rewind,
    rocketmq::online::FENCED,
    rollout,
    runtime::{self, Action, Fencing, Memory},
    vocabulary::{Cause, Fact, HostName, Role, Size},
};
use std::{borrow::Cow, collections::BTreeMap, time::Duration};

/// What an agent remembers about one process.
#[derive(Clone, Default)]
pub struct Gate {
    pid: u32,
    memory: Memory,
    fencing: Fencing,
    ends: EndWatch,
    growth: GrowthWatch,
    acks: AckClock,
    rewind: rewind::Memory,
}

impl World {
    /// Probes an instance, converges it, writes its fences into its file, and returns its report.
    pub fn converge(&mut self, at: usize, instance: &Instance) -> InstanceReport {
        let name = instance.launch.instance.as_str();
        let (facts, unit) = (self.probe(at, instance), &self.hosts[at].units[name]);
        let (pid, role) = unit.process.as_ref().map_or((0, None), |it| (it.pid, Some(it.role)));
        let is_member = unit.process.as_ref().is_some_and(|it| it.epoch.is_some());
        let new = Gate { pid, ..Gate::default() };
        let mut gate = self.hosts[at].agent.gates.remove(name).filter(|gate| gate.pid == pid).unwrap_or(new);
        let is_current = if is_member { Some(Role::Member) } else { role } == Some(instance.launch.role);
        match facts.as_ref().filter(|_| is_current) {
            Some(ServiceFacts::Broker(facts)) if is_member => {
                self.converge_master(at, instance, facts, &mut gate);
                if role == Some(Role::Master) {
                    self.watch_master(at, instance);
                }
                if role != Some(Role::Member) {
                    self.resend(at, instance);
                }
                self.rewind(at, instance, facts, &mut gate.rewind);
            }
            Some(ServiceFacts::Broker(facts)) if role == Some(Role::Master) => {
                self.converge_master(at, instance, facts, &mut gate);
                self.rewind(at, instance, facts, &mut gate.rewind);
                self.compare_running(at, instance);
                self.resend(at, instance);
                self.watch_end(at, name, &mut gate);
            }
            Some(ServiceFacts::Broker(facts)) => {
                self.resend(at, instance);
                self.follow_retention(at, name, facts);
            }
            _ => gate.memory.observe_silence(|| self.hosts[at].units[name].file.clone()),
        }
        let file: Fences = fence::reasons(instance, self.fences(at, instance), gate.fencing.process.for_file());
        let mut shown = if facts.is_some() { gate.fencing.shown.clone() } else { Shown::default() };
        shown.fences.extend(&file);
        let unit = self.unit_mut(at, name);
        if !file.is_empty() {
            unit.store.taken.get_or_insert_default();
        }
        unit.file = file;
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
        let open = instance.launch.partners.iter().filter_map(|host| unit.store.branches.warning(host));
        report.warnings.extend(open.filter(|_| unit.process.is_some()));
        report.warnings.extend(unit.store.resend.first().map(|_| RESENDING.with(&[("file", &"tail"), ("sent", &0)])));
        let held = unit.store.held_rewind.as_ref().map(|it| it.warning(name, |_| String::new()));
        let rewinds = unit.store.rewind.as_ref().and_then(|it| it.warning()).into_iter().chain(held);
        report.warnings.extend(rewinds.filter(|_| unit.process.is_some()));
        let is_old = |it: &crate::broker::Process| !it.is_stopping && it.fingerprint != instance.launch.fingerprint;
        report.restart_pending = unit.process.as_ref().is_some_and(is_old);
        report.rollout = host.agent.turns.get(name).cloned();
        rollout::excuse_pending_restart(&mut report);
        health::drained::judge(host.drained(), instance, facts, (clock, |_| String::new()), &mut report);
        if report.role == Role::Slave && self.hosts[at].agent.master_ends.is_reached(&report) {
            let store = &mut self.unit_mut(at, name.as_str()).store;
            (store.in_sync_at, store.in_sync_end) = (Some(clock), report.max_offset);
        }
        if let Some(cause) = report.reasons.iter().find(|cause| SLAVE_AHEAD.is(cause)) {
            self.keep_apart(at, name.as_str(), report.role, cause);
        }
        report
    }

    fn watch_end(&mut self, at: usize, name: &str, gate: &mut Gate) {
        let (now, unit) = (self.now, self.unit_mut(at, name));
        let store = &mut unit.store;
        if running::has_shrunk(Role::Master, store.end(), store.reached) {
            return unit.revoke(now);
        }
        store.reached = store.reached.max(gate.ends.see(gate.pid, store.end(), now).unwrap_or_default());
        store.seen = store.seen.max(gate.growth.see(gate.pid, store.end()).unwrap_or_default());
    }

    fn follow_retention(&mut self, at: usize, name: &str, facts: &BrokerFacts) {
        let start = facts.pairs.first().and_then(|pair| pair.partner.known()?.min_offset).unwrap_or_default();
        let (now, unit) = (self.now, self.unit_mut(at, name));
        if running::has_gap(unit.store.end(), start) {
            unit.revoke(now);
        }
    }

    fn keep_apart(&mut self, at: usize, name: &str, role: Role, cause: &Cause) {
        let (now, unit) = (self.now, self.unit_mut(at, name));
        let exit = running::beside_longer_slave(role, unit.permit.as_ref(), unit.store.branches.is_open());
        if exit.is_some() && unit.process.is_some() {
            unit.store.lacks = Some(cause.clone());
            unit.revoke(now);
        }
    }

    fn fences(&self, at: usize, instance: &Instance) -> fence::Facts {
        let (name, host) = (&instance.launch.instance, &self.hosts[at]);
        let store = &host.units[name.as_str()].store;
        fence::Facts {
            hold: rollout::holds(host.agent.record.as_ref(), &host.applied.order).get(name).copied(),
            is_host_drained: host.drained().is_some(),
            is_promoted: store.is_promoted
                || !store.is_seamless && store.promoted_at.is_some_and(|it| self.clock(at) < it + fence::SETTLES),
            is_seamless: store.is_seamless,
            is_unverified: !self.reads_notes(at) || store.rewind.as_ref().is_some_and(|order| order.is_fence()),
            ..fence::Facts::default()
        }
    }

    /// Returns what is expected of a master, whose agent has heard which slaves restart while it goes on alone.
    fn without_leaving_slaves<'i>(&self, at: usize, instance: &'i Instance) -> Cow<'i, ExpectedBroker> {
        let mut expected = Cow::Borrowed(instance.broker.as_ref().unwrap());
        if self.hosts.iter().any(|it| it.agent.record.as_ref().is_some_and(|it| it.leaves_master_alone)) {
            let leaves =
                |report: &HostReport| rollout::leaving_slaves(report).any(|it| *it == instance.launch.instance);
            let hosts = self.answers(at).into_iter().filter(|(_, it)| it.known().is_some_and(leaves));
            expected.to_mut().spare(&hosts.map(|(host, _)| host).collect());
        }
        expected
    }

    fn converge_master(&mut self, at: usize, instance: &Instance, broker: &BrokerFacts, gate: &mut Gate) {
        let (name, host) = (instance.launch.instance.as_str(), &self.hosts[at]);
        let expected = &*self.without_leaving_slaves(at, instance);
        let (store, voters) = (&host.units[name].store, host.applied.document().config_hosts());
        // A tick has four of the agent's looks. A slave that answers keeps up.
        let end = broker.runtime.known().map_or(0, |it| it.max_offset);
        let heard =
            |it: &&PairFacts| it.ha_connection == Fact::Known(HaConnection::Standing) && it.partner.known().is_some();
        let confirmed = vec![end; broker.pairs.iter().filter(heard).count()];
        let looks = (0..4).map(|second| self.now + Duration::from_secs(second));
        let acks = looks.fold(Acks::default(), |_, now| gate.acks.look(now, end, confirmed.clone()));
        let asks = runtime::needs_hosts(expected, broker, acks, voters.len());
        let (hosts, note) = (if asks { self.answers(at) } else { BTreeMap::new() }, store.taken.clone());
        let facts = runtime::Facts {
            now: self.now,
            instance,
            expected,
            pid: gate.pid,
            broker,
            config: broker.config.known().unwrap(),
            fences: self.fences(at, instance),
            note: note.as_ref(),
            has_forked: instance.launch.partners.iter().any(|host| store.branches.open_for(host).next().is_some()),
            hosts: &hosts,
            is_in_minority: asks && sync_policy::may_be_cut_off(&host.name, voters, &hosts),
            is_unheard: false,
            acknowledging: acks.acknowledging,
            has_pop: false,
            has_other_queues: Some(false),
        };
        if let Some(fencing) = gate.memory.observe(&facts) {
            gate.fencing = fencing;
        }
        for action in runtime::plan(&facts, &gate.memory, facts.config) {
            gate.memory.begin(&action, self.now);
            self.perform(at, name, &action, &gate.fencing.shown.fences);
            // Clients see the state between two requests.
            if matches!(action, Action::Replicate(_)) {
                break;
            }
        }
    }

    fn answers(&self, at: usize) -> BTreeMap<HostName, Fact<HostReport>> {
        let heard = self.hosts.iter().filter(|host| self.hears(at, index(&host.name)));
        heard.filter_map(|host| Some((host.name.clone(), Fact::Known(host.report.as_deref()?.clone())))).collect()
    }

    fn perform(&mut self, at: usize, name: &str, action: &Action, fences: &Fences) {
        let unit = self.unit_mut(at, name);
        let process = unit.process.as_mut().unwrap();
        match action {
            Action::NoteFence(note) => unit.store.taken = Some(note.clone()),
            Action::ReleaseFence if unit.file.is_empty() => unit.store.taken = None,
            Action::EndPromotion => unit.store.is_promoted = false,
            Action::SetFence { refusal, permission } => {
                process.refuses = refusal.map_or(process.refuses, |value| value == FENCED);
                process.is_read_only = permission.as_ref().map_or(process.is_read_only, |value| value == READ_ONLY);
                self.note(at, format_args!("{name} takes {action:?} for {fences:?}"));
                fences.iter().for_each(|fence| self.count(&format!("fence {fence:?}")));
            }
            Action::FixQuorum(is_fixed) => {
                process.quorum.is_fixed = *is_fixed;
                self.event(at, &format!("{action:?}"));
            }
            Action::Replicate(step) => {
                match *step {
                    Step::Flush(flush) => process.flush = flush,
                    Step::WaitFor(count) => process.waits_for = count,
                }
                self.note(at, format_args!("{name} takes {step:?}"));
                self.count(&format!("{step:?}"));
            }
            _ => {}
        }
    }

    /// Closes a master's branches, or stops the member whose log must be compared again.
    fn compare_running(&mut self, at: usize, instance: &Instance) {
        let (name, partner, now) = (instance.launch.instance.as_str(), &instance.launch.partners[0], self.now);
        let other = index(partner);
        let Some(extent) = self.extent_of(at, other, name) else { return };
        let (unit, slave) = (&self.hosts[at].units[name], &self.hosts[other].units[name]);
        let forks = unit.store.branches.forks(partner);
        if forks.is_empty() {
            if let Some(ahead) = running::lead_of_stopped(&extent, unit.store.end(), unit.store.timeline()) {
                self.keep_apart(at, name, Role::Master, &SLAVE_AHEAD.with(&[("ahead", &Size(ahead))]));
            }
            return;
        }
        let fork = crate::admission::departure(&forks, (&unit.store, true), &slave.store);
        match running::open_branch(&extent, unit.store.timeline(), fork.map(|fork| fork as u64 * MESSAGE)) {
            BranchStep::Close => self.unit_mut(at, name).store.branches.close(partner),
            BranchStep::RestartSlave => self.unit_mut(other, name).revoke(now),
            BranchStep::Wait => {}
        }
    }

    /// Sends the messages of a lost branch to the master.
    fn resend(&mut self, at: usize, instance: &Instance) {
        let name = instance.launch.instance.as_str();
        let master = if self.hosts[at].units[name].is_master() { at } else { index(&instance.launch.partners[0]) };
        while let Some(number) = self.hosts[at].units[name].store.resend.last().copied()
            && self.reaches(at, master)
            && self.put(master, name, number).is_ok()
        {
            self.unit_mut(at, name).store.resend.pop();
            self.count("message resent");
        }
    }
}
