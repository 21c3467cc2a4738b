//! A slave copies its master's messages again. Its old store is kept beside the new one. If the disk has no room for both,
//! it keeps the files that are proven equal.

use super::{
    Note, Notes, Peer, Question, Removal, Repair,
    attempt::{Attempt, Flow},
};
use crate::{
    admission::{
        Lengths, finding,
        surplus::{Surplus, shared_files},
    },
    rocketmq::commit_log::Extent,
    vocabulary::{Cause, Role, Size},
};
use std::path::PathBuf;

impl Attempt<'_> {
    /// Sets the store aside if a person has ordered that, or if its log ends before its master's begins.
    pub(super) fn resync(&mut self, peer: &Peer, notes: &Notes, own: &Extent, other: &Extent) -> Flow<Option<PathBuf>> {
        let member = self.member(peer);
        let has_gap =
            matches!(member.lengths(own, other), Lengths::Refused(cause) if finding::SLAVE_TOO_SHORT.is(&cause));
        if !has_gap && !notes.is_to_resync {
            return Ok(None);
        }
        if !has_gap && !notes.is_resyncing {
            let tails = self.tails(peer, &Surplus::common(own, other), Role::Master)?;
            let tail = Surplus::of(own, other, tails).tail;
            if !tail.is_empty() && notes.gives_up_from.is_none_or(|from| tail.start < from) {
                let size = Size(tail.end - tail.start);
                return self.waits(finding::RESYNC_WOULD_LOSE.with(&[("size", &size), ("instance", member.instance)]));
            }
        }
        match ask!(self, Question::Room(other.length()), Obstacle)? {
            None => ask!(self, Removal::Store, Folder).map(Some),
            Some(cause) if has_gap => self.waits(self.beside_expired_store(&cause, own)),
            Some(cause) if shared_files(own, other, u64::MAX).is_empty() => self.waits(cause),
            Some(_) => self.keep_equal_files(peer, own, other).map(Some),
        }
    }

    fn keep_equal_files(&mut self, peer: &Peer, own: &Extent, other: &Extent) -> Flow<PathBuf> {
        let shared = shared_files(own, other, u64::MAX);
        let end = match self.progress.equal_until {
            Some(end) => end.clamp(shared.start, shared.end),
            None => {
                self.perform(Note::Resync)?;
                ask!(self, Question::UnequalFile(peer.host.clone(), shared.clone()), Offset)?.unwrap_or(shared.end)
            }
        };
        self.progress.equal_until = Some(end);
        if let Some(cause) = ask!(self, Question::Room(other.length() - (end - shared.start)), Obstacle)? {
            return self.waits(cause);
        }
        if end == shared.start {
            return ask!(self, Removal::Store, Folder);
        }
        self.perform(Note::MayLackMessages)?;
        if other.offsets().start < shared.start {
            self.perform(Repair::History(peer.host.clone(), other.offsets().start..shared.start))?;
        }
        ask!(self, Removal::Files(end), Folder)
    }

    /// Returns a lack of room that a person can end by deleting the slave's store.
    fn beside_expired_store(&self, cause: &Cause, own: &Extent) -> Cause {
        let Some(store) = &self.facts.instance.launch.store else { return cause.clone() };
        let log = Some(&store.commit_log).filter(|log| !log.starts_with(&store.root));
        let folders = Vec::from_iter([&store.root].into_iter().chain(log).map(|it| format!("{}/*", it.display())));
        let (size, folders) = (Size(own.length()), folders.join(" "));
        finding::NO_ROOM_BESIDE_STORE.telling(Some(cause), &[("size", Some(&size)), ("folders", Some(&folders))])
    }
}
