//! One pass over the answers of an attempt.

use super::{Answer, Facts, Failure, Notes, Peer, Question, Request};
use crate::{
    admission::{Grounds, Member, Pending, enough, finding},
    health::report::InstanceReport,
    rocketmq::commit_log::{Extent, TailState},
    vocabulary::{Cause, HostName, Role},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    slice,
    time::Duration,
};

/// Why a pass ends before a grant.
#[derive(Debug)]
pub(super) enum Halt {
    Request(Box<Request>),
    Wait(Box<Pending>),
    Failure(Failure),
    Again,
}

pub(super) type Flow<T> = Result<T, Halt>;

/// Returns the content of the answer to a request, which must be of this kind.
macro_rules! ask {
    ($attempt:expr, $request:expr, $kind:ident) => {
        $attempt.perform($request).and_then(|answer| match answer {
            $crate::admission::start::Answer::$kind(content) => Ok(content.clone()),
            other => Err($crate::admission::start::attempt::unexpected(other)),
        })
    };
}

pub(super) fn unexpected(answer: &Answer) -> Halt {
    Halt::Failure(Failure::Own(text!("unexpected answer: {answer:?}", "意外的回答：{answer:?}")))
}

/// Waits without a word about the log.
pub(super) fn waits<T>(cause: Cause) -> Flow<T> {
    Err(Halt::Wait(Box::new(Pending { cause, end: None, lacks: false })))
}

/// Separates the failures of the other side from all that ends the pass.
pub(super) fn heard<T>(flow: Flow<T>) -> Flow<Result<T, Failure>> {
    match flow {
        Err(Halt::Failure(failure @ (Failure::Silence(_) | Failure::Older))) => Ok(Err(failure)),
        flow => flow.map(Ok),
    }
}

/// What is remembered from one attempt to the next.
#[derive(Debug, Clone, Default)]
pub(super) struct Progress {
    /// Since when other hosts have not answered.
    pub silent_since: Option<Duration>,
    pub is_seated: bool,
    /// The former masters that have closed the same log cleanly, and owe no rewind.
    pub clean_masters: BTreeSet<HostName>,
    /// The last files of its log were found whole, or repaired.
    pub is_checked: bool,
    /// When the place of a difference was last scrubbed in vain.
    pub scrubbed_at: Option<Duration>,
    /// Up to where a resync has found its files equal to its master's.
    pub equal_until: Option<u64>,
    /// The present slave was asked to cut its log.
    pub has_cut: bool,
    /// What was taken back from the present member so far: the first offset and the number of bytes.
    pub repair: Option<(u64, u64)>,
    /// The members that need not be asked again, by their hosts.
    pub grounds: BTreeMap<HostName, Grounds>,
    /// How far its own log reached when they were asked. Their answers do not hold for a shorter log.
    pub longest: u64,
    /// The timeline of the group in which they were asked.
    pub timeline: u64,
}

pub(super) struct Attempt<'a> {
    pub facts: Facts<'a>,
    pub progress: Progress,
    /// The end of its log at the last look.
    pub end: Option<u64>,
    answers: slice::Iter<'a, Result<Answer, Failure>>,
}

impl<'a> Attempt<'a> {
    pub fn new(facts: Facts<'a>, progress: Progress, answers: &'a [Result<Answer, Failure>]) -> Self {
        Self { facts, progress, end: None, answers: answers.iter() }
    }

    pub fn perform(&mut self, request: impl Into<Request>) -> Flow<&'a Answer> {
        let answer = self.answers.next().ok_or_else(|| Halt::Request(Box::new(request.into())))?;
        answer.as_ref().map_err(|failure| Halt::Failure(failure.clone()))
    }

    pub fn notes(&mut self) -> Flow<Box<Notes>> {
        ask!(self, Question::Notes, Notes)
    }

    /// Returns how far its own log reaches now.
    pub fn log(&mut self) -> Flow<Extent> {
        let log = ask!(self, Question::Log, Extent)?;
        (self.end, self.progress.longest) = (Some(log.end), self.progress.longest.max(log.end));
        Ok(log)
    }

    /// Asks the agent of another host about its member's log. Waits if that host has a promotion that this one has not
    /// heard of, because its place was then granted on silence.
    pub fn log_on(&mut self, host: &HostName) -> Flow<Result<Extent, Failure>> {
        let answer = heard(ask!(self, Question::Extent(host.clone()), Extent))?;
        if answer.as_ref().is_ok_and(|other| other.newest > self.facts.newest()) {
            self.progress.is_seated = false;
            return self.waits(finding::COMPARING.with(&[("host", host)]));
        }
        Ok(answer)
    }

    /// Returns what the agent of another host reports of its member; `None` if it is silent or has none.
    pub fn report_of(&mut self, host: &HostName) -> Flow<Option<Box<InstanceReport>>> {
        Ok(heard(ask!(self, Question::Report(host.clone()), Report))?.ok().flatten())
    }

    /// Returns the first difference in a range. It looks as far back as a member in the role `depth` may have lost pages.
    pub fn tails(&mut self, peer: &Peer, range: &Range<u64>, depth: Role) -> Flow<Option<TailState>> {
        ask!(self, Question::Tails { peer: peer.clone(), range: range.clone(), enough: enough(depth) }, Tails)
    }

    /// Returns the first of a master's forks behind which its slave has another branch.
    pub fn fork(&mut self, peer: &Peer, forks: &[u64], master: &Extent, slave: &Extent) -> Flow<Option<u64>> {
        if forks.is_empty() {
            return Ok(None);
        }
        let (master, slave) = (Box::new(master.clone()), Box::new(slave.clone()));
        ask!(self, Question::Fork { peer: peer.clone(), forks: forks.to_vec(), master, slave }, Offset)
    }

    pub fn silent_for(&mut self) -> Flow<Duration> {
        let (now, _) = ask!(self, Question::Clock, Clock)?;
        Ok(now.saturating_sub(*self.progress.silent_since.get_or_insert(now)))
    }

    pub fn member<'m>(&self, peer: &'m Peer) -> Member<'m>
    where
        'a: 'm,
    {
        Member { instance: &self.facts.instance.launch.instance, role: peer.own_role, partner: &peer.host }
    }

    pub fn waits<T>(&self, cause: Cause) -> Flow<T> {
        Err(Halt::Wait(Box::new(Pending { cause, end: self.end, lacks: false })))
    }

    /// Waits for a cause that no silence ends.
    pub fn lacks<T>(&self, cause: Cause) -> Flow<T> {
        Err(Halt::Wait(Box::new(Pending { cause, end: self.end, lacks: true })))
    }

    pub fn diverges<T>(&self, peer: &Peer, tails: TailState, own: &Extent, other: &Extent) -> Flow<T> {
        let cause = self.member(peer).diverged(tails, own, other, self.facts.in_words);
        let cause = cause.unwrap_or_else(|| finding::COMPARING.with(&[("host", &peer.host)]));
        if peer.own_role == Role::Slave { self.waits(cause) } else { self.lacks(cause) }
    }
}
