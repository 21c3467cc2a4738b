//! Prepares a store for the broker's own recovery.

use super::{
    checkpoint,
    commit_log::{Bounds, Files, LogError},
    dledger_queues, elected, first_topics,
    queues::remnants,
    timers,
};
use crate::host::{accounts::Account, clock, presence, unprivileged, untrusted};
use rocketmq_agent_domain::scrub::{Kind, lost};
use rustix::fs::{FlockOperation, OFlags, fcntl_lock, fstat, syncfs};
use std::{collections::BTreeSet, path::Path};

/// Prepares a store as its `owner`, and logs a failure. The caller must hold the instance's lock.
pub fn prepare(store: &Path, commit_log: &Path, owner: Option<Account>) {
    let prepared = unprivileged::run(owner, || {
        if let Err(error) = elected::cover_log(store, commit_log) {
            tracing::warn!("cannot check the epochs of {}: {error:#}", store.display());
        }
        if let Err(error) = first_topics::keep(store) {
            tracing::warn!("cannot keep the topics of {}: {:#}", store.display(), anyhow::Error::from(error));
        }
        let prepared = prepare_files(store, commit_log);
        match timers::position::set_back(store, clock::now()) {
            Ok(None) => {}
            Ok(Some(to)) => {
                tracing::warn!("{}: set the timer position back to {}", store.display(), clock::in_words(to))
            }
            Err(error) => tracing::warn!("cannot check the timer position: {:#}", anyhow::Error::from(error)),
        }
        flush_if_unclean(store, commit_log).and(prepared)
    });
    match prepared.unwrap_or_else(|source| Err(LogError::read(store, source))) {
        Ok(0) => {}
        Ok(slots) => tracing::warn!("{}: repaired {slots} slots of the timer wheel", store.display()),
        Err(error) => {
            tracing::warn!("cannot prepare {} for its recovery: {:#}", store.display(), anyhow::Error::from(error));
        }
    }
}

/// Writes what a killed broker left in the page cache. The next one takes all that it finds for flushed: it moves its
/// checkpoint past it, and closes the store without writing it. No recovery would then rebuild it after a power loss.
fn flush_if_unclean(store: &Path, commit_log: &Path) -> Result<(), LogError> {
    if !presence::of(&store.join("abort")).may_be_present() {
        return Ok(());
    }
    flush(&[commit_log, &store.join("consumequeue"), store])
}

/// Flushes the disks of those folders that exist. One call for a disk costs less than one for each of thousands of queues.
///
/// # Errors
/// A disk cannot be written.
pub fn flush(folders: &[&Path]) -> Result<(), LogError> {
    let mut disks = BTreeSet::new();
    folders.iter().try_for_each(|&path| {
        let flushed = untrusted::folder(path).and_then(|folder| match disks.insert(fstat(&folder)?.st_dev) {
            true => Ok(syncfs(folder)?),
            false => Ok(()),
        });
        untrusted::if_there(flushed).map(drop).map_err(|source| LogError::Write { path: path.to_owned(), source })
    })
}

fn prepare_files(store: &Path, commit_log: &Path) -> Result<usize, LogError> {
    let names = dledger_queues::names(store)?;
    let has = |prefix: &str| names.iter().any(|name| name.starts_with(prefix));
    // A member of an elected group fetches again what its recovery drops.
    let is_elected = has("dledger-") || has("epochFileCheckpoint");
    let mut flaws = if is_elected { Vec::new() } else { Files::open(commit_log)?.flaws_at_start(Bounds::default())? };
    flaws.retain(|(flaw, is_torn)| !is_torn && flaw.damage.kind == Kind::Broken);
    let is_unclean = names.iter().any(|name| name == "abort");
    if !is_unclean && flaws.is_empty() {
        return Ok(0);
    }
    // A broker that somebody started by hand has this lock, and not the instance's.
    let lock = untrusted::open_or_make(&store.join("lock"), OFlags::WRONLY, 0o640);
    let lock = lock.and_then(|lock| Ok(fcntl_lock(&lock, FlockOperation::NonBlockingLockExclusive).map(|()| lock)?));
    let _lock = lock.map_err(|source| LogError::Write { path: store.join("lock"), source })?;
    // No copy has repaired this damage, and the recovery would drop every message behind it.
    for (flaw, _) in &flaws {
        Files::open(commit_log)?.give_up(store, flaw, Bounds::default())?;
        tracing::warn!("{}: {}", store.display(), lost(&(flaw.damage.from..flaw.damage.to), 0).what);
    }
    if !is_unclean {
        return Ok(0);
    }
    checkpoint::advance(store).map_err(|source| LogError::Write { path: store.join("checkpoint"), source })?;
    // DLedger keeps the messages in a log of its own.
    let messages = if has("dledger-") { None } else { Some(Files::open(commit_log)?) };
    if messages.is_none() {
        repair_queues(store, commit_log);
    }
    trim_queues(store, messages.as_ref());
    // With `timerWheelSnapshotFlush` the broker recovers from a snapshot.
    if has("timerwheel.") {
        return Ok(0);
    }
    timers::repair(store, messages.as_ref())
}

/// Only logs a failure, as the next function does.
fn trim_queues(store: &Path, log: Option<&Files>) {
    let name = store.display();
    match remnants::trim(store, log) {
        Ok(0) => {}
        Ok(count) => tracing::info!("{name}: ended {count} consume queues at their last message"),
        Err(error) => tracing::warn!("cannot trim the consume queues of {name}: {:#}", anyhow::Error::from(error)),
    }
}

/// Only logs a failure, because the timer wheel can still be repaired.
fn repair_queues(store: &Path, commit_log: &Path) {
    let name = store.display();
    match Files::open(commit_log).and_then(|log| dledger_queues::repair(store, &log)) {
        Ok(None) => {}
        Ok(Some(gap)) => {
            tracing::warn!("{name}: a consume queue lacks offset {gap}; the broker indexes its log again from there");
        }
        Err(error) => tracing::warn!("cannot repair the consume queues of {name}: {:#}", anyhow::Error::from(error)),
    }
}
