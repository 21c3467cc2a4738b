//! The one writer of a running broker's configuration. After each round of the probe it carries out the plan of
//! `rocketmq_agent_domain::runtime`. A broker that can write its file rewrites it then, and the loop restores it.

mod keys;
#[cfg(test)]
pub(in crate::converge) mod tests;
mod writer;

use self::writer::Writer;
use super::{
    fences::{self, BrokerFences, Running},
    lease::News,
    registration, wake_up,
};
use crate::{
    converge::{Goal, Inputs, Jvm, ProcessTask, TIMEOUT},
    host::clock,
    rocketmq::{
        backlog,
        remoting::{Broker, OnlineKey},
    },
    store::{alone, branches, disk_gate, queues},
    tasks::Next,
};
use rocketmq_agent_domain::{
    desired::{Instance, send_fence},
    health::{
        acks::Acks,
        durability::{self, Alone, Step},
        facts::{BrokerFacts, Runtime},
        fence::Process,
        sync_policy::may_be_cut_off,
    },
    runtime::{Action, Config, Facts, Memory, needs_hosts, plan},
    vocabulary::{Fact, Role, Timestamp},
};
use std::{borrow::Cow, collections::BTreeMap, time::Instant};
use tokio::sync::watch;
use tracing::{info, warn};

/// What other tasks find between two rounds of the probe.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::converge) struct Signals {
    pub controllers: News,
    pub acks: Acks,
    /// The port of a starting broker has opened, and it should register now.
    pub must_register: bool,
    /// The last comparison of a slave's queues has found one that would mislead consumers.
    pub has_other_queues: bool,
}

pub(in crate::converge) struct Fencer {
    began: Instant,
    answered_at: Option<Timestamp>,
    /// How many members it was last seen to wait for.
    waits_for: Option<u32>,
    signals: watch::Receiver<Signals>,
    has_registered: bool,
    slave: wake_up::Slave,
    memory: Memory,
    writer: Writer,
    /// Why the last request for a fence or for replication failed. It holds while the writer backs off.
    refusal: String,
    fenced: watch::Sender<Running>,
}

impl ProcessTask for Fencer {
    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let Signals { controllers, must_register, .. } = self.signals.borrow_and_update().clone();
        if must_register && !std::mem::replace(&mut self.has_registered, true) {
            registration::force(&jvm.broker(instance, registration::BY_ITSELF)).await;
        }
        let Some(mut facts) = jvm.fact(|it| Some(it.clone())) else { return Ok(Next::Event) };
        if let (Some(members), Some(state)) = (&mut facts.members, controllers.state) {
            members.sync = Some(Fact::Known(state));
        }
        self.slave.converge(&jvm.client, instance, &facts).await;
        self.converge(jvm, goal, instance, &facts).await.map(|()| Next::Event)
    }

    async fn event(&mut self, inputs: &mut Inputs) -> Option<()> {
        tokio::select! {
            round = inputs.round() => round,
            Ok(()) = self.signals.changed() => Some(()),
        }
    }
}

impl Fencer {
    pub fn new(jvm: &Jvm, fenced: watch::Sender<Running>, signals: watch::Receiver<Signals>) -> Self {
        Self {
            began: Instant::now(),
            answered_at: None,
            waits_for: None,
            signals,
            has_registered: false,
            slave: wake_up::Slave::default(),
            memory: Memory::default(),
            writer: Writer::new(jvm.name.clone(), jvm.inputs.changed.clone()),
            refusal: String::new(),
            fenced,
        }
    }

    async fn converge(
        &mut self,
        jvm: &Jvm,
        goal: &Goal,
        instance: &Instance,
        broker: &BrokerFacts,
    ) -> anyhow::Result<()> {
        let (Some(expected), desired, launch) = (&instance.broker, &*goal.desired, &instance.launch) else {
            return Ok(());
        };
        let Signals { controllers: News { is_unheard, .. }, acks, has_other_queues, .. } = *self.signals.borrow();
        let broker = &*with_cut(jvm, instance, broker);
        let expected = &mut expected.clone();
        expected.spare(&jvm.inputs.turns.borrow().shutdowns);
        jvm.inputs.turns.borrow().leaving_slaves.get(&jvm.name).into_iter().for_each(|hosts| expected.spare(hosts));
        let asks = needs_hosts(expected, broker, acks, goal.config_hosts.len());
        let hosts = if asks { jvm.inputs.peers.others().await } else { BTreeMap::new() };
        let holds = jvm.inputs.turns.borrow().holds.clone();
        let Fact::Known(config) = &broker.config else {
            self.memory.observe_silence(|| fences::for_file(desired, instance, &holds, Process::default()));
            return Ok(());
        };
        self.memory.recall_keys(|| keys::read(instance, jvm.pid));
        let note = fences::taken(launch);
        let mut facts = Facts {
            now: self.began.elapsed(),
            instance,
            expected,
            pid: jvm.pid,
            broker,
            config,
            fences: fences::facts(desired, instance, &holds, || send_fence::says_so(config)),
            note: note.as_ref(),
            has_forked: expected.sync && !expected.slaves().is_empty() && branches::is_open(launch),
            hosts: &hosts,
            is_in_minority: asks && may_be_cut_off(&desired.host, &goal.config_hosts, &hosts),
            is_unheard,
            acknowledging: acks.acknowledging,
            has_pop: false,
            has_other_queues: if has_other_queues { Some(true) } else { queues::are_noted_to_differ(launch, jvm.pid) },
        };
        if self.memory.may_have_old_routes(&facts) {
            facts.has_pop =
                backlog::has_served_pop(&jvm.broker(instance, TIMEOUT), &desired.cluster).await.unwrap_or(true);
        }
        if let Some(fencing) = self.memory.observe(&facts) {
            // The report names a fence before the broker shows it.
            let fenced =
                BrokerFences { pid: facts.pid, answered_at: *self.answered_at.get_or_insert_with(clock::now), fencing };
            self.fenced.send_if_modified(|all| all.insert(launch.instance.clone(), fenced.clone()) != Some(fenced));
        }
        self.log_replicas(&facts);
        self.carry_out(jvm, &facts).await
    }

    /// Logs what the broker reports, not what was set: a change may reach it although its answer is lost.
    fn log_replicas(&mut self, facts: &Facts<'_>) {
        let running = durability::policy(facts.expected, facts.config).and(durability::Running::of(facts.config));
        let Some(count) = running.map(|it| it.waits_for) else { return };
        let (key, value) = Step::WaitFor(count).key(facts.config);
        let (name, in_sync) = (&facts.instance.launch.instance, facts.expected.in_sync as u32);
        match self.waits_for.replace(count) {
            before if before != Some(count) && count < in_sync => {
                warn!(instance = %name, "{name}: sends wait for fewer members than the file says ({key} = {value})");
            }
            Some(before) if before < in_sync && count == in_sync => {
                info!(instance = %name, "{name}: sends wait for its slaves again ({key} = {value})");
            }
            _ => {}
        }
    }

    async fn carry_out(&mut self, jvm: &Jvm, facts: &Facts<'_>) -> anyhow::Result<()> {
        let (broker, mut fresh) = (jvm.broker(facts.instance, TIMEOUT), Config::new());
        // A process that the agent did not start gets fences, and nothing else.
        let is_foreign = jvm.is_reported(|it| it.foreign);
        let due = |config: &Config| {
            Vec::from_iter(plan(facts, &self.memory, config).into_iter().filter(|it| !is_foreign || it.is_of_fence()))
        };
        let mut actions = due(facts.config);
        if actions.iter().any(Action::needs_fresh_config) {
            fresh = broker.config().await?;
            actions = due(&fresh);
        }
        let mut failed: Vec<Action> = Vec::new();
        for action in actions {
            if failed.iter().any(|failed| failed.is_needed_for(&action)) {
                continue;
            }
            self.memory.begin(&action, facts.now);
            match self.perform(&action, facts, &broker, &mut fresh).await {
                Ok(true) => continue,
                Ok(false) => {}
                Err(error) => {
                    warn!(instance = %jvm.name, "{}: {error:#}", jvm.name);
                    if guards_sends(&action) {
                        self.refusal = format!("{error:#}");
                    }
                }
            }
            failed.push(action);
        }
        anyhow::ensure!(!failed.iter().any(guards_sends), "{}", self.refusal);
        Ok(())
    }

    /// Returns whether the broker has confirmed the action.
    async fn perform(
        &mut self,
        action: &Action,
        &Facts { instance, pid, .. }: &Facts<'_>,
        broker: &Broker,
        config: &mut Config,
    ) -> anyhow::Result<bool> {
        let (launch, mut keys) = (&instance.launch, Vec::new());
        match action {
            Action::NoteFence(note) => fences::note_taken(launch, note)?,
            Action::SetFence { refusal, permission } => {
                keys.extend(refusal.map(|value| (send_fence::KEY, value.to_owned())));
                let permission = permission.clone().filter(|_| fences::taken(launch).is_some());
                keys.extend(permission.map(|value| (OnlineKey::BrokerPermission, value)));
            }
            Action::ReleaseFence => fences::release(instance),
            Action::EndPromotion => fences::end_promotion(instance),
            &Action::NoteAlone { offset, flushed } => {
                alone::begin(launch, Alone { since: clock::now(), offset, flushed })?
            }
            Action::EndAlone => alone::end(launch),
            Action::Replicate(step) => keys.push(step.key(config)),
            Action::FixQuorum(is_fixed) => keys.push((OnlineKey::AllAckInSyncStateSet, (!is_fixed).to_string())),
            Action::SetKeys(all) => keys.extend(all.iter().map(|(key, value)| (key, value.to_owned()))),
            Action::NoteKeys(all) => keys::write(instance, pid, all)?,
            Action::Register => return Ok(registration::force(broker).await),
        }
        self.writer.set(broker, config, keys).await
    }
}

/// Adds the gap of a master whose open file is cut. That stalls its slave at once, so the probe's last round may be too
/// old for the decision to go on alone.
fn with_cut<'f>(jvm: &Jvm, instance: &Instance, facts: &'f BrokerFacts) -> Cow<'f, BrokerFacts> {
    let store = instance.launch.store.as_ref().filter(|_| !jvm.is_reported(|it| it.foreign || it.role != Role::Master));
    let cut = store.zip(facts.runtime.known()).and_then(|(store, runtime)| {
        Some(Runtime { gap: Some(disk_gate::cut(store, runtime.max_offset)?), ..runtime.clone() })
    });
    cut.map_or(Cow::Borrowed(facts), |it| Cow::Owned(BrokerFacts { runtime: Fact::Known(it), ..facts.clone() }))
}

/// A key that a broker does not take waits for a restart, and a missing registration has its own finding.
fn guards_sends(action: &Action) -> bool {
    !matches!(action, Action::SetKeys(_) | Action::Register)
}
