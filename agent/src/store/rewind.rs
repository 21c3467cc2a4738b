//! The note that orders a master's consumers back to a fork. `converge::rewind` carries it out.

use super::{notes::Note, state::StoreError};
use rocketmq_agent_domain::{
    admission::rewind::{HeldRewind, Rewind},
    desired::launch::Launch,
    vocabulary::{Cause, Role},
};
use std::path::Path;

/// Returns an instance's note.
pub fn note(launch: &Launch) -> Note<Rewind> {
    note_in(&launch.directory)
}

pub(super) fn note_in(home: &Path) -> Note<Rewind> {
    Note::new(home, "rewind")
}

/// Orders a rewind, in addition to one that has not ended.
///
/// # Errors
/// The note cannot be written.
pub fn order(launch: &Launch, rewind: Rewind) -> Result<(), StoreError> {
    let note = note(launch);
    note.write(&rewind.after(note.read().unwrap_or_default()))
}

/// Returns whether a master's consumers may hold offsets of messages that its log has lost.
pub fn is_pending(launch: &Launch) -> bool {
    launch.role != Role::Slave && note(launch).read().is_ok_and(|note| note.is_some_and(|it| it.is_fence()))
}

/// Returns the note of a rewind that waits for a person.
pub fn held(launch: &Launch) -> Note<HeldRewind> {
    Note::new(&launch.directory, "rewind-held")
}

/// Returns the warnings for a broker whose consumers are not moved back.
pub fn warnings(launch: &Launch) -> impl Iterator<Item = Cause> {
    let held =
        held(launch).read().unwrap_or_default().map(|it| it.warning(&launch.instance, crate::host::clock::in_words));
    note(launch).read().unwrap_or_default().and_then(|it| it.warning()).into_iter().chain(held)
}
