//! The rules about second deliveries: duplicates end and are recent, and a retry that a consumer asks for comes.

use super::{
    Finding, Rule,
    excuses::{Excuse, Excuses},
    history::{History, Millis, TENANTS, kind_and_number},
};
use std::collections::HashMap;

/// Each fault may repeat a message. More deliveries of one than this come from a loop.
const REPEATS: usize = 50;
/// A consumer notices a fault within this time.
const NOTICED: Millis = 180_000;
/// How far back before its cause a replay may reach, and that of a long timer (docs/concepts/safeguards.md).
const REPLAY: [Millis; 2] = [300_000, 630_000];
/// A retry is on two hosts or on a disk after this time.
const SAFE: Millis = 10_000;

pub fn findings(history: &History, excuses: &mut Excuses) -> impl Iterator<Item = Finding> {
    [repetition(history), long_replay(history), lost_retry(history, excuses)].into_iter().flatten()
}

fn kind(body: &str) -> &str {
    kind_and_number(body).map_or("", |it| it.0)
}

/// The administrator sets the tenants back on purpose.
fn unasked<'h>(history: &History<'h>) -> impl Iterator<Item = (Millis, &'h str)> {
    history.deliveries.iter().copied().filter(|it| !TENANTS.contains(&kind(it.1)))
}

fn repetition(history: &History) -> Option<Finding> {
    let mut counts = HashMap::<&str, usize>::new();
    let (at, body) =
        unasked(history).find(|it| *counts.entry(it.1).and_modify(|count| *count += 1).or_insert(1) > REPEATS)?;
    Some(Finding { rule: Rule::DuplicatesEnd, at, what: format!("{body} was delivered more than {REPEATS} times") })
}

fn long_replay(history: &History) -> Option<Finding> {
    let mut latest = HashMap::new();
    unasked(history).find_map(|(at, body)| {
        let before = latest.insert(body, at)?;
        let cause = history.episodes.get(history.episode_at(at.saturating_sub(NOTICED)))?.from;
        let what = || format!("{body} came again after {} s", (at - before) / 1000);
        let reach = REPLAY[usize::from(kind(body) == "long")];
        (before + reach < cause).then(|| Finding { rule: Rule::ReplayIsBounded, at, what: what() })
    })
}

/// RocketMQ waits for no disk and no slave when it takes a retry, so a fault may take one until its episode has ended.
/// One in a set-aside file has survived, and the agent must resend it.
fn lost_retry(history: &History, excuses: &mut Excuses) -> Option<Finding> {
    let meets_fault = |at: Millis| {
        let episodes = history.episodes.iter().filter(|it| at <= it.to);
        episodes.flat_map(|it| &it.spans).any(|it| it.action.is_fault() && it.from <= at + SAFE)
    };
    let overdue = history.retries.iter().filter_map(|(body, at)| Some(((*at)?, body)));
    let (excused, lost): (Vec<_>, Vec<_>) = overdue
        .filter(|(at, _)| at + NOTICED < history.end)
        .partition(|(at, body)| meets_fault(*at) && !history.retries_aside.contains(*body));
    excuses.add(Excuse::RetryMetFault, excused.len());
    let (at, body) = lost.into_iter().min()?;
    Some(Finding { rule: Rule::RetriesArrive, at, what: format!("the retry of {body} never came") })
}
