//! Moves the consumers of a master back to the fork, after its log was shortened. Every round of the probe wakes it.
//! Admission, [`numbering`] or a [`Review`] leaves the order; the rules are in `rocketmq_agent_domain::admission::rewind`.

use super::{
    Goal, Jvm,
    epochs::Review,
    numbering,
    pins::{self, Pins},
};
use crate::{
    host::clock,
    rocketmq::remoting::{Broker, RemotingError},
    store::{commit_log::LocalLog, rewind},
};
use futures_util::{StreamExt, stream};
use rocketmq_agent_domain::{
    admission::{
        offsets::Offsets,
        rewind::{LONGEST_REPLAY, QueueForks, Reset, Rewind, queues},
    },
    desired::{ExpectedBroker, Instance},
    rocketmq::topics::is_group_of_users,
    vocabulary::{Role, Timestamp},
};
use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::time::timeout;
use tracing::{debug, error, info, warn};

const TIMEOUT: Duration = Duration::from_secs(5);
/// The longest pause between two looks at a member that may be elected.
const LOOK: Duration = Duration::from_secs(1);
/// How long an order lasts once the master answers. Clients ask for routes every 30 s, and send a heartbeat as often.
const WINDOW: Duration = Duration::from_secs(120);

/// So many requests wait for their answers together. The master refuses sends until all are done.
const AT_ONCE: usize = 16;

/// The progress of one order on one process.
struct Run {
    ordered_at: Timestamp,
    began: Instant,
    /// The offsets at the first look; `None` before it.
    first: Option<Offsets>,
    /// The entries and queueIds that need no further reset.
    done: BTreeSet<(String, u32)>,
    forks: QueueForks,
    /// The resets that were only meant for a running consumer: no stored offset was behind the fork.
    precautions: Vec<Reset>,
}

/// A running master.
struct Master<'m> {
    instance: &'m Instance,
    broker: Broker,
    log: LocalLog,
    /// It moves consumers at their next pull; otherwise it can only tell those that are connected.
    resets_itself: bool,
}

pub(super) async fn run(mut jvm: Jvm) {
    numbering::at_start(&mut jvm).await;
    let (mut last, mut review, mut pins) = (None::<Run>, Review::default(), Pins::default());
    while let Some(goal) = next_look(&mut jvm).await {
        let Some(instance) = goal.desired.instance(&jvm.name).filter(|it| it.launch.role != Role::Slave) else {
            continue;
        };
        let reviewed = if has_controllers(instance) { review.look(&jvm, &goal, instance).await } else { Ok(false) };
        let Ok(has_master_id) = reviewed.map_err(|error| debug!("{}: no look at its epochs: {error}", jvm.name)) else {
            continue;
        };
        let (name, home) = (&jvm.name, &instance.launch.directory);
        let follows = !has_master_id && jvm.is_reported(|it| it.role == Role::Slave && it.is_ready());
        if follows && let Err(error) = pins.release(&jvm.broker(instance, TIMEOUT), review.epoch).await {
            debug!(instance = %name, "{name}: its old resets are not ended yet: {error}");
        }
        let (Some(order), Some(store)) = (rewind::read(home), &instance.launch.store) else { continue };
        let advance = |next: Option<Rewind>| {
            rewind::advance(home, &order, next.as_ref())
                .unwrap_or_else(|error| warn!("{:#}", anyhow::Error::from(error)));
        };
        let leads = has_master_id && order.is_unfenced || jvm.is_reported(|it| it.role == Role::Master);
        if instance.launch.role == Role::Member && !leads {
            // Another member was elected, and this one takes its offsets.
            if follows {
                advance(None);
            }
            continue;
        }
        let Some(resets_itself) = resets_itself(&jvm, instance.launch.role) else { continue };
        let (broker, log) =
            (jvm.broker(instance, TIMEOUT), LocalLog::new(store.commit_log.clone(), jvm.inputs.account));
        last.take_if(|run| run.ordered_at != order.at);
        let run = last.get_or_insert_with(|| Run::new(order.at));
        match run.step(&Master { instance, broker, log, resets_itself }, &order).await {
            Ok(()) if !order.is_applied => jvm.inputs.changed.notify_one(),
            Ok(()) => {}
            Err(_) if run.began.elapsed() >= WINDOW && order.is_applied => advance(None),
            Err(error) if order.is_overdue => debug!(instance = %name, "{name}: no rewind yet: {error:#}"),
            // The master is fenced meanwhile, and that must end.
            Err(error) if run.began.elapsed() >= WINDOW => {
                error!(instance = %name, "{name}: its consumers are not moved back, and may skip messages: {error:#}");
                advance(Some(Rewind { is_overdue: true, ..order.clone() }));
            }
            Err(error) => warn!(instance = %name, "{name}: cannot move its consumers back yet: {error:#}"),
        }
    }
}

fn has_controllers(instance: &Instance) -> bool {
    instance.broker.as_ref().is_some_and(ExpectedBroker::has_controllers)
}

/// Waits for the next round. An election must be seen before clients come, and a round is slow while a host is silent.
async fn next_look(jvm: &mut Jvm) -> Option<Arc<Goal>> {
    let goal = Arc::clone(&jvm.inputs.goal.borrow());
    match !goal.waits && goal.desired.instance(&jvm.name).is_some_and(has_controllers) {
        true => timeout(LOOK, jvm.round()).await.unwrap_or_else(|_| Some(jvm.inputs.goal(&jvm.client))),
        false => jvm.round().await,
    }
}

/// Returns whether a broker resets offsets itself; `None` unless it answers as master. The configuration of a member
/// does not show its election.
fn resets_itself(jvm: &Jvm, role: Role) -> Option<bool> {
    let facts = jvm.facts()?;
    let config = facts
        .config
        .known()
        .filter(|config| role == Role::Member || config.get("brokerId").is_some_and(|id| id == "0"))?;
    Some(config.get("useServerSideResetOffset").is_some_and(|value| value == "true"))
}

impl Run {
    fn new(ordered_at: Timestamp) -> Self {
        Self {
            ordered_at,
            began: Instant::now(),
            first: None,
            done: BTreeSet::new(),
            forks: QueueForks::new(),
            precautions: Vec::new(),
        }
    }

    async fn step(&mut self, master: &Master<'_>, order: &Rewind) -> anyhow::Result<()> {
        let mut present = master.broker.consumer_offsets().await?;
        if !order.is_applied
            && master
                .log
                .first_time(order.fork)
                .await?
                .is_some_and(|first| clock::now().since(first.max(order.at)) > LONGEST_REPLAY)
        {
            return self.late_step(master, order, &present).await;
        }
        let due = self.due(order, &present);
        self.find_forks(master, order.fork, &due).await?;
        let (resets, mut next) = (order.resets(&due, &self.forks), Rewind { is_applied: true, ..order.clone() });
        self.first.get_or_insert_with(|| present.clone());
        let (broker, resets_itself, at) = (&master.broker, master.resets_itself, order.at);
        let entries = resets.chunk_by(|one, other| (&one.topic, &one.group) == (&other.topic, &other.group));
        let requests =
            Vec::from_iter(entries.map(|all| async move { (all, reset(broker, resets_itself, all, at).await) }));
        let mut answers = stream::iter(requests).buffer_unordered(AT_ONCE);
        while let Some((resets, follows)) = answers.next().await {
            if follows? {
                self.done.extend(resets.iter().map(|reset| (reset.entry(), reset.queue)));
            }
        }
        for table in [&mut next.ceilings, &mut present] {
            for reset in &resets {
                table.entry(reset.entry()).or_default().insert(reset.queue, reset.offset);
            }
        }
        next.forget_moved(&present);
        let (name, home) = (&master.instance.launch.instance, &master.instance.launch.directory);
        if !order.is_applied {
            self.precautions = resets.iter().filter(|it| resets_itself && !it.was_beyond).cloned().collect();
            let (all, beyond) = (resets.len(), resets.iter().filter(|reset| reset.was_beyond).count());
            info!(instance = %name, "{name}: set {all} consumer offsets, {beyond} of them back to the fork at {}", order.fork);
        }
        let is_over = order.is_applied && self.began.elapsed() >= WINDOW;
        // A newer order needs the pins.
        if is_over && rewind::read(home).as_ref() == Some(order) {
            self.precautions.retain(|it| next.ceilings.get(&it.entry()).is_some_and(|all| all.contains_key(&it.queue)));
            pins::release_idle(broker, &self.precautions).await?;
        }
        Ok(rewind::advance(home, order, (!is_over).then_some(&next))?)
    }

    /// Ends an order that would replay too much, and leaves the rest of it to a person.
    async fn late_step(&mut self, master: &Master<'_>, order: &Rewind, present: &Offsets) -> anyhow::Result<()> {
        let launch = &master.instance.launch;
        let (name, home) = (&launch.instance, &launch.directory);
        // The log behind the fork may take long to read, and a fence comes too late anyway.
        if order.is_fence() {
            return Ok(rewind::advance(home, order, Some(&Rewind { is_unfenced: true, ..order.clone() }))?);
        }
        self.find_forks(master, order.fork, present).await?;
        let (resets, held) = order.late_resets(&master.broker.consumer_offsets().await?, &self.forks);
        if let Some(held) = held {
            warn!(instance = %name, "{name}: {}", held.warning(name, clock::in_words).what);
            rewind::held(launch).write(&held.after(rewind::held(launch).read().unwrap_or_default()))?;
        }
        // These consumers have not run since, and read their offsets when they start.
        for it in resets {
            is_taken(master.broker.set_offset(&it.group, &it.topic, it.queue, it.offset).await)?;
        }
        Ok(rewind::advance(home, order, None)?)
    }

    /// Returns the present offsets that need a reset.
    fn due(&self, order: &Rewind, present: &Offsets) -> Offsets {
        let mut due = Offsets::new();
        for (topic, group, queue, offset) in queues(present) {
            let key = (format!("{topic}@{group}"), queue);
            let is_in = |table: &Offsets| table.get(&key.0).is_some_and(|queues| queues.contains_key(&queue));
            let is_late = order.may_lack_groups && self.first.as_ref().is_some_and(|first| !is_in(first));
            if (!order.is_applied || is_in(&order.ceilings) || is_late) && !self.done.contains(&key) {
                due.entry(key.0).or_default().insert(queue, offset);
            }
        }
        due
    }

    /// Finds where queues stood at the fork: at their first message behind it, or else at their end.
    async fn find_forks(&mut self, master: &Master<'_>, fork: u64, due: &Offsets) -> anyhow::Result<()> {
        let mut unknown: BTreeSet<_> = queues(due).map(|(topic, _, queue, _)| (topic.to_owned(), queue)).collect();
        unknown.retain(|key| !self.forks.contains_key(key));
        let broker = &master.broker;
        let end = |key: (String, u32)| async move { broker.max_offset(&key.0, key.1).await.map(|end| (key, end)) };
        let (mut answers, mut ends, mut result) =
            (stream::iter(unknown).map(end).buffer_unordered(AT_ONCE), QueueForks::new(), Ok(()));
        // What was found before a timeout stays.
        while let Some(answer) = answers.next().await.filter(|_| result.is_ok()) {
            result = answer.map(|(key, end)| _ = ends.insert(key, end));
        }
        if !ends.is_empty() {
            // Read the log after the ends, so that it has every message that they count.
            let first = master.log.queues_at(fork).await?;
            self.forks.extend(ends.into_iter().map(|(key, end)| {
                let fork = first.get(&key).map_or(end, |first| end.min(*first));
                (key, fork)
            }));
        }
        Ok(result?)
    }
}

/// Sets the offsets of one group in one topic. Returns whether its running consumers will follow.
///
/// # Errors
/// The master does not answer.
pub async fn reset(
    broker: &Broker,
    resets_itself: bool,
    resets: &[Reset],
    at: Timestamp,
) -> Result<bool, RemotingError> {
    for reset in resets {
        // A reset pins an offset until the next pull. RocketMQ's own groups never pull: the check of transactions
        // would begin there in every round, and commit them again (5.5.0 `ConsumerOffsetManager.queryOffset`).
        let is_pinned = resets_itself && is_group_of_users(&reset.group);
        // The broker refuses an offset whose message has expired, and a topic or group that is gone.
        if !is_pinned || !is_taken(broker.reset_queue(reset).await)? {
            is_taken(broker.set_offset(&reset.group, &reset.topic, reset.queue, reset.offset).await)?;
        }
    }
    let Some(first) = resets.first().filter(|_| !resets_itself) else { return Ok(true) };
    is_taken(broker.reset_consumers(&first.topic, &first.group, at).await)
}

/// Returns whether the broker did what it was asked.
///
/// # Errors
/// It did not answer, or does not accept the agent.
pub(super) fn is_taken(answer: Result<(), RemotingError>) -> Result<bool, RemotingError> {
    match answer {
        Err(error) if error.response_code().is_some() && error.unauthorized().is_none() => {
            debug!("a consumer offset is not set: {error}");
            Ok(false)
        }
        answer => answer.map(|()| true),
    }
}
