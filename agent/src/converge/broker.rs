//! The one writer of a running broker's configuration. After each round of the probe it carries out the plan of
//! `rocketmq_agent_domain::runtime`. A broker that can write its file rewrites it then, and the loop restores it.

mod keys;
#[cfg(test)]
mod tests;
mod writer;

use self::writer::Writer;
use super::{
    Goal, Jvm, TIMEOUT,
    fences::{self, BrokerFences, Running},
    lease::News,
    registration, wake_up,
};
use crate::{
    host::clock,
    rocketmq::remoting::{Broker, OnlineKey},
    store::{alone, branches},
};
use futures_util::FutureExt;
use rocketmq_agent_domain::{
    desired::{Instance, send_fence},
    health::{
        acks::Acks,
        durability::{self, Alone, Step},
        facts::BrokerFacts,
        fence::Process,
        sync_policy::may_be_cut_off,
    },
    runtime::{Action, Config, Facts, Memory, needs_hosts, plan},
    vocabulary::{Fact, Timestamp},
};
use std::{collections::BTreeMap, pin::pin, time::Instant};
use tokio::sync::watch;
use tracing::{debug, info, warn};

/// `news` is what the controllers say between two rounds, and `acks` what the slaves do.
pub(super) async fn run(
    mut jvm: Jvm,
    fenced: watch::Sender<Running>,
    mut news: watch::Receiver<News>,
    mut acks: watch::Receiver<Acks>,
) {
    let mut opened = pin!(registration::until_due(jvm.clone()).fuse());
    let (mut task, mut slave) = (Task::new(jvm.clone(), fenced), wake_up::Slave::default());
    loop {
        // Cancel-safe: the start goes on where it was, and a round stays pending.
        let goal = tokio::select! {
            Some(broker) = &mut opened => {
                registration::force(&broker).await;
                continue;
            }
            goal = jvm.round() => goal,
            Ok(()) = news.changed() => Some(jvm.inputs.goal(&jvm.client)),
            Ok(()) = acks.changed() => Some(jvm.inputs.goal(&jvm.client)),
        };
        let Some(goal) = goal else { return };
        let found = goal.desired.instance(&jvm.name).zip(jvm.facts());
        let Some((instance, mut facts)) = found.filter(|_| !goal.waits) else { continue };
        let News { state, is_unheard } = news.borrow().clone();
        (task.acks, task.is_unheard) = (*acks.borrow(), is_unheard);
        if let (Some(members), Some(state)) = (&mut facts.members, state) {
            members.sync = Some(Fact::Known(state));
        }
        slave.converge(&jvm.client, instance, &facts).await;
        task.converge(&goal, instance, &facts).await;
    }
}

struct Task {
    jvm: Jvm,
    began: Instant,
    answered_at: Option<Timestamp>,
    /// How many members it was last seen to wait for.
    waits_for: Option<u32>,
    acks: Acks,
    is_unheard: bool,
    memory: Memory,
    writer: Writer,
    fenced: watch::Sender<Running>,
}

impl Task {
    fn new(jvm: Jvm, fenced: watch::Sender<Running>) -> Self {
        let writer = Writer::new(jvm.name.clone(), jvm.inputs.changed.clone());
        Self {
            jvm,
            began: Instant::now(),
            answered_at: None,
            waits_for: None,
            acks: Acks::default(),
            is_unheard: false,
            memory: Memory::default(),
            writer,
            fenced,
        }
    }

    async fn converge(&mut self, goal: &Goal, instance: &Instance, broker: &BrokerFacts) {
        let (Some(expected), desired, launch) = (&instance.broker, &*goal.desired, &instance.launch) else { return };
        let expected = &mut expected.clone();
        expected.spare(&self.jvm.inputs.turns.borrow().shutdowns);
        let asks = needs_hosts(expected, broker, self.acks, goal.config_hosts.len());
        let hosts = if asks { self.jvm.inputs.peers.others().await } else { BTreeMap::new() };
        let holds = self.jvm.inputs.turns.borrow().holds.clone();
        let Fact::Known(config) = &broker.config else {
            return self.memory.observe_silence(|| fences::for_file(desired, instance, &holds, Process::default()));
        };
        self.memory.recall_keys(|| keys::read(instance, self.jvm.pid));
        let note = fences::taken(launch);
        let facts = Facts {
            now: self.began.elapsed(),
            instance,
            expected,
            pid: self.jvm.pid,
            broker,
            config,
            fences: fences::facts(desired, instance, &holds, || send_fence::says_so(config)),
            note: note.as_ref(),
            has_forked: expected.sync && !expected.slaves().is_empty() && branches::is_open(launch),
            hosts: &hosts,
            is_in_minority: asks && may_be_cut_off(&desired.host, &goal.config_hosts, &hosts),
            is_unheard: self.is_unheard,
            acknowledging: self.acks.acknowledging,
        };
        if let Some(fencing) = self.memory.observe(&facts) {
            // The report names a fence before the broker shows it.
            let fenced =
                BrokerFences { pid: facts.pid, answered_at: *self.answered_at.get_or_insert_with(clock::now), fencing };
            self.fenced.send_if_modified(|all| all.insert(launch.instance.clone(), fenced.clone()) != Some(fenced));
        }
        self.log_replicas(&facts);
        self.carry_out(&facts).await;
    }

    /// Logs what the broker reports, not what was set: a change may reach it although its answer is lost.
    fn log_replicas(&mut self, facts: &Facts<'_>) {
        let running = durability::policy(facts.expected, facts.config).and(durability::Running::of(facts.config));
        let Some(count) = running.map(|it| it.waits_for) else { return };
        let (key, value) = Step::WaitFor(count).key(facts.config);
        let (name, in_sync) = (&self.jvm.name, facts.expected.in_sync as u32);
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

    async fn carry_out(&mut self, facts: &Facts<'_>) {
        let (broker, mut fresh) = (self.jvm.broker(facts.instance, TIMEOUT), Config::new());
        // A process that the agent did not start gets fences, and nothing else.
        let is_foreign = self.jvm.is_reported(|it| it.foreign);
        let due = |config: &Config| {
            Vec::from_iter(plan(facts, &self.memory, config).into_iter().filter(|it| !is_foreign || it.is_of_fence()))
        };
        let mut actions = due(facts.config);
        if actions.iter().any(Action::needs_fresh_config) {
            fresh = match broker.config().await {
                Ok(config) => config,
                Err(error) => return debug!(instance = %self.jvm.name, "{} stays as it is: {error}", self.jvm.name),
            };
            actions = due(&fresh);
        }
        let mut failed: Vec<Action> = Vec::new();
        for action in actions {
            if failed.iter().any(|failed| failed.is_needed_for(&action)) {
                continue;
            }
            self.memory.begin(&action, facts.now);
            let done = self.perform(&action, facts.instance, &broker, &mut fresh).await;
            if !done.map_err(|error| warn!(instance = %self.jvm.name, "{}: {error:#}", self.jvm.name)).unwrap_or(false)
            {
                failed.push(action);
            }
        }
    }

    /// Returns whether the broker has confirmed the action.
    async fn perform(
        &mut self,
        action: &Action,
        instance: &Instance,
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
            Action::NoteKeys(all) => keys::write(instance, self.jvm.pid, all)?,
            Action::Register => return Ok(registration::force(broker).await),
        }
        self.writer.set(broker, config, keys).await
    }
}
