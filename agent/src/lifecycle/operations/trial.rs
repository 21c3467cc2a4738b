//! Reverts a change that nobody confirmed, by proposing the document before it again. Every config host does this by
//! its own clock and from its own disk, so no particular host has to survive. The register makes one change of all
//! proposals. A release stays if the one before cannot read what it has stored.

use crate::{
    cluster::sync::{Ended, Handle, proposal},
    host::clock,
    lifecycle::control::audit::{Audit, Line, Who},
    rocketmq::downgrade,
    tasks::{Next, Task},
};
use rocketmq_agent_domain::register::{
    ChangeOutcome, Entry,
    document::{Change, Countdown, Document},
};
use std::time::{Duration, Instant};
use tracing::{info, warn};

/// The longest wait before checking again, because somebody may set the clock meanwhile.
const LONGEST_WAIT: Duration = Duration::from_secs(30);
/// The head start that each config host gives the one before it.
const APART: Duration = Duration::from_secs(3);
/// The pause between two tries.
const PAUSE: Duration = Duration::from_secs(5);

/// Watches the document in force for as long as the agent runs.
pub(super) struct TrialWatch {
    handle: Handle,
    audit: Audit,
    countdown: Countdown,
    began: Instant,
}

impl TrialWatch {
    pub fn new(handle: Handle, audit: Audit) -> Self {
        Self { handle, audit, countdown: Countdown::default(), began: Instant::now() }
    }
}

impl Task for TrialWatch {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let Some(held) = self.handle.view.borrow_and_update().held.clone() else { return Ok(Next::Event) };
        let rest = rest(&held, &self.handle, &mut self.countdown, self.began.elapsed()).unwrap_or(LONGEST_WAIT);
        if !rest.is_zero() {
            return Ok(Next::Within(rest.min(LONGEST_WAIT)));
        }
        if self.handle.has_majority().await {
            revert(&self.handle, &held, &self.audit).await;
        }
        Ok(Next::After(PAUSE))
    }

    async fn event(&mut self) -> Option<()> {
        self.handle.view.changed().await.ok()
    }
}

/// Returns how long this host must still wait; `None` if it has nothing to revert.
fn rest(held: &Entry, handle: &Handle, countdown: &mut Countdown, now: Duration) -> Option<Duration> {
    // An upgrade ends its own trials, unless its file is one that this host cannot work from.
    if held.document().upgrade().is_some() && handle.state().runs == Some(held.mark().generation) {
        return None;
    }
    let place = held.document().config_hosts().iter().position(|host| host == handle.book.me())?;
    let history = || handle.history().iter().flatten().map(|entry| entry.document().clone()).collect();
    countdown.rest(held.document(), history, APART * u32::try_from(place).ok()?, clock::now(), now)
}

async fn revert(handle: &Handle, held: &Entry, audit: &Audit) {
    let number = held.mark().generation;
    let (verb, document) = match document(handle, held).await {
        Ok(document) => document,
        Err(why) => return warn!("generation {number} was not confirmed, and cannot be taken back here: {why}"),
    };
    let who = Who::from_uid(rustix::process::geteuid().as_raw());
    let what = format!("generation {number}");
    let line = Line::asked(who, "rocketmq-agent", verb, what, "nobody confirmed it");
    match handle.propose(document.clone()).await {
        Ended::Decided(ChangeOutcome::Committed { .. }) => {
            let outcome = text!("committed as generation {}", "已提交为第 {} 代", document.generation());
            audit.note(Line { outcome, ..line });
        }
        // Another host may have reverted it, or somebody may have confirmed it. The document in force tells which.
        other => info!("generation {number} is not taken back by this host: {other:?}"),
    }
}

/// Returns the document that ends a trial, with the verb for the audit log.
async fn document(handle: &Handle, held: &Entry) -> Result<(&'static str, Document), String> {
    let words = |error: anyhow::Error| format!("{error:#}");
    let trial = held.document().trial().ok_or("it holds")?;
    let history = handle.history().map_err(|error| words(error.into()))?;
    let before = history.iter().find(|entry| entry.mark().hash == trial.back_to);
    let before = before.ok_or("this host never held the document before it")?.document();
    let change = Change {
        author: "rocketmq-agent".to_owned(),
        host: handle.book.me().clone(),
        time: clock::now(),
        message: format!("nobody confirmed generation {}", held.mark().generation),
    };
    if let Ok(topology) = before.topology()
        && let Some(why) = downgrade::obstacles(held.document(), &topology).await.first()
    {
        let message = format!("{}, but it stays: {why}", change.message);
        warn!("{message}");
        let kept = proposal::confirming(held, Change { message, ..change });
        return Ok(("confirm", kept.map_err(|error| words(error.into()))?));
    }
    Ok(("take back", proposal::reverting(held, before, change).map_err(|error| words(error.into()))?))
}
