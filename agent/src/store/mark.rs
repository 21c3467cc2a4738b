//! The agent's note about a store: which broker it belongs to, and which timeline of the group.

use super::{
    branches,
    notes::{self, Note},
    state::StoreError,
};
use crate::host::{clock, files, presence};
use rocketmq_agent_domain::{
    desired::{
        Instance,
        launch::{Launch, StoreIdentity},
        send_fence,
    },
    health::fence::SETTLES,
    observed::StoreMark,
    placement::timeline::FIRST,
    vocabulary::Timestamp,
};
use std::{path::PathBuf, time::Duration};

/// How often the note of a slave in sync is updated.
const NOTED_EVERY: Duration = Duration::from_secs(60);

/// The note lies beside the store, because only RocketMQ writes inside it.
fn path(launch: &Launch) -> PathBuf {
    launch.directory.join("store-owner.json")
}

/// Returns whether a broker was ever started on the store, or is about to be.
pub fn exists(launch: &Launch) -> bool {
    presence::of(&path(launch)).is_present()
}

/// Records which broker a store belongs to. The timeline in an existing note stays.
pub fn mark(launch: &Launch, identity: &StoreIdentity) -> Result<(), StoreError> {
    let _lock = notes::lock(&launch.directory)?;
    let new = new(identity, FIRST);
    let before = read(launch)?.unwrap_or_else(|| new.clone());
    write(launch, &StoreMark { cluster: new.cluster, broker: new.broker, commit_log: new.commit_log, ..before })
}

/// Records that a store belongs to this timeline of its group from now on. `promoted_at` is set if its broker was
/// promoted to master. `is_seamless`: its admission has proved that no consumer is ahead of it.
///
/// # Errors
/// The note cannot be written.
pub fn join(
    launch: &Launch,
    identity: &StoreIdentity,
    timeline: u64,
    promoted_at: Option<Timestamp>,
    is_seamless: bool,
) -> Result<(), StoreError> {
    let _lock = notes::lock(&launch.directory)?;
    // A committed timeline outranks every branch.
    branches::note(&launch.directory).remove()?;
    let is_seamless = is_seamless && !requeued(launch).presence().may_be_present();
    write(launch, &StoreMark { promoted_at, is_seamless, ..new(identity, timeline) })?;
    requeued(launch).remove()
}

/// Returns the note that an heir has taken shorter queues from its former master. Consumers may have read its own.
pub fn requeued(launch: &Launch) -> Note<()> {
    Note::new(&launch.directory, "requeued")
}

/// Returns the note that a master was promoted, and has taken no sends since.
pub fn promotion(launch: &Launch) -> Note<()> {
    Note::new(&launch.directory, "promoted")
}

/// Returns whether the last promotion of a store needs no time to settle.
pub fn is_seamless(launch: &Launch) -> bool {
    read(launch).ok().flatten().is_some_and(|mark| mark.is_seamless)
}

/// Records that a slave has all messages of its master. The note is written at most once a minute.
///
/// # Errors
/// The note cannot be read or written.
pub fn is_in_sync(launch: &Launch, end: Option<u64>) -> Result<(), StoreError> {
    let is_due = |mark: &StoreMark| mark.in_sync_at.is_none_or(|at| clock::now().since(at) >= NOTED_EVERY);
    let Some(mark) = read(launch)?.filter(is_due) else { return Ok(()) };
    let _lock = notes::lock(&launch.directory)?;
    // A start that has changed the note meanwhile knows better.
    if read(launch)?.as_ref() != Some(&mark) {
        return Ok(());
    }
    write(launch, &StoreMark { in_sync_at: Some(clock::now()), in_sync_end: end, ..mark })
}

/// Records that a slave may lack messages until it is in sync again. This is the case when it starts with an empty
/// or older store, or after a power loss, which can destroy data not yet on disk.
///
/// # Errors
/// The note cannot be read or written.
pub fn may_lack_messages(launch: &Launch) -> Result<(), StoreError> {
    let _lock = notes::lock(&launch.directory)?;
    match read(launch)?.filter(|mark| mark.in_sync_at.is_some()) {
        Some(mark) => write(launch, &StoreMark { in_sync_at: None, in_sync_end: None, ..mark }),
        None => Ok(()),
    }
}

/// Returns the timeline that a slave's store belongs to, and when the slave last had all messages of its master. The
/// latter is None if it may lack some since.
pub fn of_slave(launch: &Launch) -> (Option<u64>, Option<Timestamp>) {
    let mark = read(launch).ok().flatten();
    mark.map_or((None, None), |mark| (Some(mark.timeline), mark.in_sync_at))
}

/// Returns where a slave's log ended when it was last in sync.
pub fn in_sync_end(launch: &Launch) -> Option<u64> {
    read(launch).ok()??.in_sync_end
}

/// Returns the file that exists until a broker on a new store has the users, and a master the topics, of the others.
pub fn newcomer(launch: &Launch) -> PathBuf {
    launch.directory.join("new-master")
}

/// Returns the note of when a slave last set its store aside.
pub fn resync(launch: &Launch) -> Note<Timestamp> {
    Note::new(&launch.directory, "resynced")
}

fn new(identity: &StoreIdentity, timeline: u64) -> StoreMark {
    StoreMark {
        cluster: identity.cluster.clone(),
        broker: identity.broker.to_string(),
        commit_log: identity.commit_log.clone(),
        timeline,
        promoted_at: None,
        is_seamless: false,
        in_sync_at: None,
        in_sync_end: None,
    }
}

fn write(launch: &Launch, mark: &StoreMark) -> Result<(), StoreError> {
    let path = path(launch);
    let text = serde_json::to_vec_pretty(mark).map_err(|source| StoreError::Damaged { path: path.clone(), source })?;
    Ok(files::write_file(&path, &text, 0o644, None)?)
}

/// Returns the timeline that an instance's store last belonged to. Without a note this is the first one.
///
/// # Errors
/// The note cannot be read.
pub fn timeline(launch: &Launch) -> Result<u64, StoreError> {
    Ok(read(launch)?.map_or(FIRST, |mark| mark.timeline))
}

/// Returns when an instance's store was promoted to master, if that is known.
pub fn promoted_at(launch: &Launch) -> Option<Timestamp> {
    read(launch).ok()??.promoted_at
}

/// Returns whether the agent fences a broker after its promotion. The cluster file may set that time itself.
pub fn is_fenced_when_promoted(instance: &Instance) -> bool {
    instance.broker.as_ref().is_some_and(|it| it.timeline.is_some() && !it.config.contains_key(send_fence::KEY.name()))
}

/// Returns until when a promoted broker refuses messages at least. None if that time has passed, or if there is none.
pub fn settles_until(instance: &Instance) -> Option<Timestamp> {
    let mark = is_fenced_when_promoted(instance).then(|| read(&instance.launch))?.ok()??;
    Some(mark.promoted_at? + SETTLES).filter(|until| !mark.is_seamless && clock::now() < *until)
}

/// Returns the note of a store, or None if it has none.
pub(super) fn read(launch: &Launch) -> Result<Option<StoreMark>, StoreError> {
    let path = path(launch);
    match files::read(&path)? {
        Some(bytes) => serde_json::from_slice(&bytes).map(Some).map_err(|source| StoreError::Damaged { path, source }),
        None => Ok(None),
    }
}
