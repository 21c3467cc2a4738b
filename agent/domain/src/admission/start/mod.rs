//! The next step of a member that needs a permit. In: its place in the cluster, and the answers of this attempt. Out: what
//! to ask, to repair, to set aside or to wait for, or the grant. Pure.
//!
//! Each call goes through the attempt from its beginning, and takes the answers from [`Memory`] in their order. The first
//! request without an answer is the step. An attempt may be killed at any step, because the next one asks everything anew.

#[macro_use]
mod attempt;
mod controllers;
mod grant;
mod master;
mod partner;
mod rejoin;
mod request;
mod resync;
mod slave;
#[cfg(test)]
mod tests;
mod voters;

pub use grant::{Consumers, Grant, RewindOrder};
pub use request::{Answer, BrokerView, Failure, Group, Note, Notes, Peer, Question, Removal, Repair, Request};

use super::{Grounds, Pending, SILENCE, finding, seat::Seat};
use crate::{
    cluster_file::choices::SyncPolicy,
    desired::{ExpectedBroker, Instance},
    placement::{
        Placement,
        timeline::{FIRST, Timeline},
    },
    vocabulary::{HostName, Role, Timestamp},
};
use attempt::{Attempt, Flow, Halt, Progress, waits};

/// What does not change during an attempt.
#[derive(Debug, Clone, Copy)]
pub struct Facts<'f> {
    pub host: &'f HostName,
    pub instance: &'f Instance,
    pub placement: &'f Placement,
    /// What a master of this cluster does without its slave.
    pub policy: SyncPolicy,
    /// The timeline of its group that the store was last part of.
    pub timeline: u64,
    /// The hosts share a secret or certificates, so their agents can compare logs.
    pub has_channel: bool,
    pub in_words: fn(Timestamp) -> String,
}

impl<'f> Facts<'f> {
    /// Returns the group's timeline, if the store is not part of it yet.
    pub fn missed(&self) -> Option<&'f Timeline> {
        self.instance.broker.as_ref()?.timeline.as_ref().filter(|it| it.number > self.timeline)
    }

    fn newest(&self) -> u64 {
        self.instance.broker.as_ref().map_or(FIRST, ExpectedBroker::newest_timeline)
    }

    fn role(&self) -> Role {
        self.instance.launch.role
    }

    fn partners(&self) -> &'f [HostName] {
        &self.instance.launch.partners
    }
}

/// What happens next. Every step but a request ends the attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// The result goes into [`Memory::answer`].
    Request(Request),
    Wait(Pending),
    /// The next attempt follows, and there is nothing to report.
    Again,
    Grant(Grant),
}

/// What one search for a permit has learned. Losing it only makes the member wait longer.
#[derive(Debug, Clone, Default)]
pub struct Memory {
    /// The state at the beginning of this attempt.
    progress: Progress,
    answers: Vec<Result<Answer, Failure>>,
}

impl Memory {
    /// Takes the result of [`Step::Request`].
    pub fn answer(&mut self, answer: Result<Answer, Failure>) {
        self.answers.push(answer);
    }
}

/// Returns the next step towards a permit.
pub fn step(facts: &Facts<'_>, memory: &mut Memory) -> Step {
    let mut attempt = Attempt::new(*facts, memory.progress.clone(), &memory.answers);
    let step = match attempt.run() {
        Err(Halt::Request(request)) => return Step::Request(*request),
        Err(Halt::Wait(pending)) => Step::Wait(*pending),
        Err(Halt::Again) => Step::Again,
        Err(Halt::Failure(failure)) => {
            let hosts = facts.partners().iter().map(HostName::as_str).collect::<Vec<_>>().join(", ");
            let cause = finding::NOT_COMPARED.with(&[("host", &hosts), ("why", &failure.why())]);
            Step::Wait(Pending { cause, end: attempt.end, lacks: false })
        }
        Ok(grant) => Step::Grant(grant),
    };
    let progress = if matches!(step, Step::Grant(_)) { Progress::default() } else { attempt.progress };
    *memory = Memory { progress, answers: Vec::new() };
    step
}

impl Attempt<'_> {
    fn run(&mut self) -> Flow<Grant> {
        if self.facts.instance.launch.is_voter() {
            return self.ask_voters();
        }
        let Some(partner) = self.facts.partners().first() else {
            return Ok(Grant::plain(self.facts.host, Grounds::Clean));
        };
        let notes = self.notes()?;
        if ask!(self, Question::IsOccupied, Flag)? {
            // The agent stops an instance that missed a promotion, or that is to be resynced.
            let is_to_stop = self.facts.missed().is_some() || notes.is_to_resync;
            return if is_to_stop { Err(Halt::Again) } else { Ok(Grant::plain(partner, Grounds::Runs)) };
        }
        // Before any wait, because a person may promote it meanwhile.
        if self.facts.role() == Role::Slave && self.may_lack_messages(&notes)? {
            self.perform(Note::MayLackMessages)?;
        }
        // A clone has the name, the secret and the stores of its original. Its slave would acknowledge in that one's place.
        ask!(self, Question::MissingAddress, Obstacle)?.map_or(Ok(()), waits)?;
        self.find_seat(notes.keeps_place)?;
        if !ask!(self, Question::Lock, Flag)? {
            return Err(Halt::Again);
        }
        if !self.progress.is_checked && !notes.is_to_resync {
            ask!(self, Repair::Damage, Obstacle)?.map_or(Ok(()), waits)?;
            self.progress.is_checked = true;
        }
        let standing = if self.facts.role() == Role::Member { self.ask_controllers()? } else { self.ask_partners()? };
        self.grant(standing)
    }

    /// Waits until the config hosts confirm that no other host has taken the member's place.
    fn find_seat(&mut self, is_vouched_for: bool) -> Flow<()> {
        if !self.progress.is_seated {
            match ask!(self, Question::Seat, Seat)? {
                Seat::Kept => {}
                Seat::Unknown(_) if is_vouched_for => {}
                Seat::Unknown(cause) if self.silent_for()? >= SILENCE && !finding::WAITS_FOR_MAJORITY.is(&cause) => {}
                Seat::Taken(cause) | Seat::Unknown(cause) => return waits(cause),
            }
        }
        self.progress.is_seated = true;
        Ok(())
    }
}
