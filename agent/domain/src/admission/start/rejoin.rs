//! A store of an earlier timeline: the group has had another master since. A promoted slave waits until the old master
//! has stopped, and takes back what it lacks. An old master gives up what its successor does not have, and follows it.
//!
//! However long the other host is silent, such a store never starts by itself: `docs/decisions/0057-timelines.md`.

use super::{
    Note, Peer, Question, Repair, RewindOrder,
    attempt::{Attempt, Flow, heard},
    partner::no_secret,
};
use crate::{
    admission::{Grounds, Lengths, finding, rewind::Rewind},
    language::Text,
    placement::timeline::Timeline,
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::{Cause, Role, Timestamp},
};

impl Attempt<'_> {
    pub(super) fn rejoin(&mut self, peer: &Peer, timeline: &Timeline) -> Flow<Grounds> {
        let is_promoted = peer.own_role != Role::Slave;
        if is_promoted && !timeline.may_have_more(&peer.host) {
            return Ok(Grounds::Promoted);
        }
        let own = self.log()?;
        if !self.facts.has_channel {
            return self.lacks(self.other_master(peer, Some(no_secret())));
        }
        let other = match self.log_on(&peer.host)? {
            Ok(other) => other,
            // Silence is an answer only if the host is lost, and its broker is silent too.
            Err(_) if is_promoted && timeline.lost.is_some() => {
                let view = ask!(self, Question::Broker(peer.host.clone()), Broker)?;
                let serves = view.log.is_some_and(|it| it.role == Role::Master);
                let why = text!(
                    "its agent is unreachable, but its broker serves",
                    "它的 agent 没有回答，但它的 broker 仍在服务"
                );
                return if serves { self.lacks(self.other_master(peer, Some(why))) } else { Ok(Grounds::Promoted) };
            }
            Err(failure) => return self.lacks(self.other_master(peer, Some(failure.why()))),
        };
        let outcome = match (is_promoted, other.timeline >= timeline.number) {
            // The slave is already part of the timeline. This store was restored from a copy, or lost its note.
            (true, true) => self.compare(peer, &own, &other),
            (true, false) if !other.running && other.newest >= timeline.number => {
                self.inherit(peer, timeline, &own, &other)
            }
            (false, true) => {
                let gives_up = timeline.gives_up(!self.notes()?.branches.forks(&peer.host).is_empty());
                let promoted_at = self.time_of_promotion(&other)?;
                let until = if gives_up { promoted_at.unwrap_or(Timestamp(u64::MAX)) } else { Timestamp::default() };
                self.follow(peer, &own, &Extent { promoted_at, ..other }, Some(until))
            }
            (_, false) => self.lacks(self.other_master(peer, None)),
        };
        heard(outcome)?.or_else(|failure| self.lacks(self.other_master(peer, Some(failure.why()))))
    }

    /// Returns when the other member was promoted, by the slower of both clocks. By a clock that is ahead, all that this
    /// member stored as a second master would seem older, and no consumer would be moved back.
    fn time_of_promotion(&mut self, other: &Extent) -> Flow<Option<Timestamp>> {
        let (Some(at), Some(clock)) = (other.promoted_at, other.clock) else { return Ok(other.promoted_at) };
        let (_, now) = ask!(self, Question::Clock, Clock)?;
        Ok(Some(Timestamp(at.0.saturating_sub(clock.0.saturating_sub(now.0)))))
    }

    /// Lets a promoted slave continue where the old master stopped, with the rewind that this master owed.
    fn inherit(&mut self, peer: &Peer, timeline: &Timeline, own: &Extent, other: &Extent) -> Flow<Grounds> {
        self.progress.clean_masters.remove(&peer.host);
        // Consumers have the offsets of the old master's branch.
        if let Some(fork) = self.fork_of_heir(peer, own, other)? {
            self.perform(Note::Rewind(RewindOrder { fork, asks_slaves: false }))?;
            return Ok(Grounds::Promoted);
        }
        let grounds = self.compare(peer, own, other)?;
        // In a conversion the master stays, and has delivered more than the other member knows.
        let stays = self.facts.role() == Role::Member || self.notes()?.has_epochs;
        if timeline.lost.is_none() && !stays {
            let (end, (_, now)) = (self.end.unwrap_or_default(), ask!(self, Question::Clock, Clock)?);
            if end == other.end {
                self.perform(Repair::Queues { host: peer.host.clone(), end, is_resync: false })?;
                self.perform(Repair::Deliveries(peer.host.clone()))?;
            }
            // A master that has never started has not noted the rewind for its own promotion.
            let has_started = other.timeline + 1 >= timeline.number;
            let unnoted = (!has_started).then(|| Rewind::of_new_master(end, now));
            if let Some(order) = Rewind::of_heir(other, end, now).or(unnoted) {
                self.perform(Note::InheritedRewind(order))?;
            } else if end == other.end && other.forks.is_empty() && other.clock.is_some() {
                // An agent that tells no clock may not tell of an open store either.
                self.progress.clean_masters.insert(peer.host.clone());
            }
        }
        Ok(grounds)
    }

    /// Returns where the old master has another branch than its heir. It began one before the heir heard of it, or the
    /// heir was its predecessor and has never rejoined.
    fn fork_of_heir(&mut self, peer: &Peer, own: &Extent, other: &Extent) -> Flow<Option<u64>> {
        if self.facts.timeline < other.timeline
            && let Lengths::Compare(range) = self.member(peer).lengths(own, other)
            && let Some(TailState::Diverged { at, .. }) = self.tails(peer, &range, Role::Master)?
        {
            // Without a common part, they may have parted in files that the old master has deleted.
            return Ok(Some(if at > range.start { at } else { own.offsets().start }));
        }
        self.fork(&Peer { own_role: Role::Slave, ..peer.clone() }, &other.forks, other, own)
    }

    /// Returns the wait for the old master to stop, or for the new one to start.
    pub(super) fn other_master(&self, peer: &Peer, why: Option<Text>) -> Cause {
        let finding =
            if peer.own_role == Role::Slave { finding::WAITS_FOR_NEW_MASTER } else { finding::WAITS_FOR_OLD_MASTER };
        let instance = &self.facts.instance.launch.instance;
        finding.with_known(&[
            ("host", Some(&peer.host)),
            ("why", why.as_ref().map(|it| it as _)),
            ("instance", Some(instance)),
        ])
    }
}
