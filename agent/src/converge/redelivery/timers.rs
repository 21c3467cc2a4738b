//! Gives a member that has become the master the long timers that its wheel has lost ([`crate::replicas::resend::lost_timers`]).

use crate::{
    converge::{Goal, Jvm, ProcessTask},
    host::clock,
    replicas::resend::lost_timers,
    rocketmq::{backlog::TIMER, remoting::Broker, succession::roll_window},
    store::state::StoreError,
    tasks::Next,
};
use anyhow::Context;
use rocketmq_agent_domain::{
    desired::{Instance, launch::StoreIdentity},
    resend::{Deliveries, TimerSearch, finding::TIMERS_OWED},
    vocabulary::{Role, Timestamp},
};
use std::{
    ops::Range,
    time::{Duration, Instant},
};
use tokio::time::sleep;
use tracing::warn;

/// Longer than a master waits for its slave or its disk.
const TIMEOUT: Duration = Duration::from_secs(15);
/// How often a master renews its note. A timer that fell due since then can come twice after a change of master.
const NOTED_EVERY: Duration = Duration::from_secs(300);
/// How often a slave asks for it.
const ASKED_EVERY: Duration = Duration::from_secs(60);
/// The pause while timers are left, or while nobody knows how far the group has delivered.
const AGAIN: Duration = Duration::from_secs(20);
const STEP: Duration = Duration::from_secs(1);

/// The lost timers that a master has not sent again.
#[derive(Default)]
struct PendingTimers {
    /// Where its log has the timers that are not sent yet; `None` before the search.
    lost: Option<Vec<Range<u64>>>,
}

#[derive(Default)]
pub(in crate::converge) struct TimerRecovery {
    pending: PendingTimers,
    /// When the note is renewed next, and whether the broker was a slave at the last renewal.
    renewal: Option<(Instant, bool)>,
}

impl ProcessTask for TimerRecovery {
    fn applies(instance: &Instance) -> bool {
        instance.version.is_5() && instance.broker.as_ref().is_some_and(|it| it.has_timer_wheel())
    }

    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let (pending, follows) = (&mut self.pending, jvm.is_reported(|it| it.role == Role::Slave));
        if follows {
            *pending = PendingTimers::default();
        }
        let serves = jvm.is_reported(|it| it.role == Role::Master && it.answers && it.fences.is_empty());
        if serves && !pending.is_done() {
            pending.resend(jvm, instance).await?;
            if !pending.is_done() {
                return Ok(Next::After(AGAIN));
            }
        }
        let is_due = self.renewal.is_none_or(|(at, followed)| followed != follows || Instant::now() >= at);
        if is_due && (follows || pending.is_done()) {
            let usual = if follows { ASKED_EVERY } else { NOTED_EVERY };
            let pause = if renew(jvm, instance, follows).await? { usual } else { AGAIN };
            self.renewal = Some((Instant::now() + pause, follows));
        }
        Ok(Next::Event)
    }
}

/// Returns how far the group has delivered. Without a note, or with a damaged one, no timer is known to be delivered.
fn deliveries(instance: &Instance) -> Result<Option<Deliveries>, StoreError> {
    match lost_timers::deliveries(&instance.launch).read().known() {
        Err(StoreError::Damaged { .. }) => Ok(Some(Deliveries { has_followed: true, ..Deliveries::default() })),
        note => note,
    }
}

/// Writes how far the group has delivered. Returns false if that is unknown.
async fn renew(jvm: &Jvm, instance: &Instance, follows: bool) -> Result<bool, StoreError> {
    let note = lost_timers::deliveries(&instance.launch);
    let own = deliveries(instance)?;
    let deliveries = if follows {
        let hosts = jvm.inputs.peers.others().await;
        let members = hosts.values().filter_map(|it| it.known()).flat_map(|it| &it.instances);
        let of_master = members.filter(|it| it.instance == jvm.name).filter_map(|it| it.timers_delivered_before).max();
        // A time in the future comes from a clock that was ahead.
        Deliveries::of_slave(own.filter(|it| of_master.is_none() || it.before <= clock::now()), of_master)
    } else {
        // The probe's figure may be a minute old. It only tells that the broker's first minute is over.
        let reached = match jvm.fact(|it| it.runtime.known()?.timer_behind) {
            Some(_) => position(&jvm.broker(instance, TIMEOUT)).await.ok().map(|(at, _)| at),
            None => None,
        };
        // A timer that the broker has taken from its wheel may not be stored yet.
        let reached =
            reached.filter(|at| *at <= clock::now()).map(|at| at.0.saturating_sub(TIMEOUT.as_millis() as u64));
        reached.map(|at| Deliveries { before: Timestamp(at), has_followed: false })
    };
    deliveries.iter().filter(|it| own != Some(**it)).try_for_each(|it| note.write(it))?;
    Ok(deliveries.is_some())
}

impl PendingTimers {
    fn is_done(&self) -> bool {
        self.lost.as_ref().is_some_and(Vec::is_empty)
    }

    async fn resend(&mut self, jvm: &Jvm, instance: &Instance) -> anyhow::Result<()> {
        let (name, master) = (&jvm.name, jvm.broker(instance, TIMEOUT));
        let store = instance.launch.store.as_ref().context("it has no store")?;
        let lost = match &mut self.lost {
            Some(lost) => lost,
            None => self.lost.insert(search(jvm, instance, store, &master).await?),
        };
        let owed = lost_timers::owed(&instance.launch);
        if lost.is_empty() {
            return Ok(owed.remove()?);
        }
        let done = lost_timers::resend(lost, store, jvm.inputs.account, &master).await?;
        if done.sent > 0 {
            warn!(instance = %name, "{name}: {} long timers had left its wheel while it was a slave, and were sent again", done.sent);
        }
        if lost.is_empty() {
            return Ok(owed.remove()?);
        }
        let topics = Vec::from_iter(done.topics.iter().map(|it| it.as_str())).join(", ");
        let cause = (jvm.pid, TIMERS_OWED.with(&[("count", &lost.len()), ("topics", &topics)]));
        if !owed.read().is(|it| *it == cause) {
            owed.write(&cause)?;
            // Its slave must learn of them, also if nothing was noted before.
            let note = lost_timers::deliveries(&instance.launch);
            note.write(&deliveries(instance)?.unwrap_or_default())?;
            warn!(instance = %name, "{name}: long timers may be late, and the agent keeps trying: {:?}", done.kept);
        }
        Ok(())
    }
}

async fn search(
    jvm: &Jvm,
    instance: &Instance,
    store: &StoreIdentity,
    master: &Broker,
) -> anyhow::Result<Vec<Range<u64>>> {
    if master.max_offset(TIMER, 0).await? == 0 {
        return Ok(Vec::new());
    }
    // The slots that it passed as a slave end at its present position. The former master's clock may have been ahead.
    let passed = clock::now().max(position(master).await?.0) + STEP;
    while position(master).await?.0 < passed {
        sleep(STEP).await;
    }
    let end = master.max_offset(TIMER, 0).await?;
    while master.max_offset(TIMER, 0).await? - position(master).await?.1 < end {
        sleep(STEP).await;
    }
    // The broker counts a message as indexed a moment before its record is written.
    sleep(STEP).await;
    anyhow::ensure!(jvm.is_reported(|it| it.role == Role::Master), "it is no longer the master");
    let deliveries = deliveries(instance)?.unwrap_or_default();
    let window = roll_window(&master.config().await?).context("it reports no roll window")?;
    lost_timers::find(TimerSearch::new(deliveries, passed, window), 0, store, jvm.inputs.account).await
}

/// Returns a time that the timer has reached, and how many messages it has not indexed.
async fn position(broker: &Broker) -> anyhow::Result<(Timestamp, i64)> {
    let (asked_at, info) = (clock::now(), broker.runtime_info().await?);
    let unindexed = info.raw.get("timerOffsetBehind").and_then(|it| it.parse().ok());
    let (behind, unindexed) = info.timer_behind().zip(unindexed).context("it reports no timer")?;
    // The broker rounds the seconds down.
    let behind = behind.saturating_add(1).saturating_mul(1000);
    Ok((Timestamp(asked_at.0.saturating_add_signed(behind.saturating_neg())), unindexed))
}
