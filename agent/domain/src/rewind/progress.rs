//! Takes one order from pending to applied, and then to its end. One that keeps failing becomes overdue, and one that comes
//! too late is held for a person.

use super::{Flow, Halt, Method, Pass, Request, attempt};
use crate::{
    admission::{
        offsets::Offsets,
        rewind::{LONGEST_REPLAY, QueueForks, Reset, Rewind, queues},
    },
    vocabulary::{Exception, Timestamp},
};
use std::{collections::BTreeSet, time::Duration};

/// How long an order fences at most, and how long it lasts once it is applied. Clients ask for routes every 30 s, and send
/// a heartbeat as often.
pub const WINDOW: Duration = Exception::OverdueRewind.patience();

/// The progress of one order on one process.
#[derive(Debug, Clone, Default)]
pub(super) struct Progress {
    /// The order's fork and time.
    order: (u64, Timestamp),
    /// When the present [`WINDOW`] began.
    since: Duration,
    /// The order was applied when the last pass ended.
    was_applied: bool,
    /// The offsets at the first look; `None` before it.
    first: Option<Offsets>,
    /// The entries and queueIds that need no further reset.
    done: BTreeSet<(String, u32)>,
    forks: QueueForks,
    /// The resets that were only meant for a running consumer: no stored offset was behind the fork.
    precautions: Vec<Reset>,
}

impl Progress {
    /// Returns whether this is the progress of an order. A second order can have the time and the fork of the first.
    fn is_of(&self, order: &Rewind) -> bool {
        self.order == (order.fork, order.at) && (order.is_applied || !self.was_applied)
    }

    fn note_precautions(&mut self, resets: Vec<Reset>, method: Method) {
        self.precautions.extend(resets.into_iter().filter(|it| method == Method::AtNextPull && !it.was_beyond));
    }

    /// Returns the present offsets that need a reset.
    fn due(&self, order: &Rewind, present: &Offsets) -> Offsets {
        let mut due = Offsets::new();
        for (topic, group, queue, offset) in queues(present) {
            let key = (format!("{topic}@{group}"), queue);
            let is_in = |table: &Offsets| table.get(&key.0).is_some_and(|queues| queues.contains_key(&queue));
            let is_late = order.may_lack_groups && self.first.as_ref().is_some_and(|first| !is_in(first));
            if (!order.is_applied || is_in(&order.ceilings) || is_late) && !self.done.contains(&key) {
                due.entry(key.0).or_default().insert(queue, offset);
            }
        }
        due
    }
}

impl Pass<'_> {
    pub(super) fn advance(&mut self, seen: &Rewind, next: Option<Rewind>) -> Flow<()> {
        self.perform(Request::Advance { seen: seen.clone(), next }).map(drop)
    }

    pub(super) fn carry_out(&mut self, progress: &mut Option<Progress>, order: &Rewind, method: Method) -> Flow<()> {
        let now = self.facts.now;
        progress.take_if(|it| !it.is_of(order));
        let new = || Progress { order: (order.fork, order.at), since: now, ..Progress::default() };
        let progress = progress.get_or_insert_with(new);
        progress.was_applied = order.is_applied;
        let is_over = now >= progress.since + WINDOW;
        match attempt(self.apply(progress, order, method, is_over))? {
            None if is_over && order.is_applied => self.advance(order, None),
            // The master is fenced meanwhile, and that must end.
            None if is_over && !order.is_overdue => {
                self.advance(order, Some(Rewind { is_overdue: true, ..order.clone() }))
            }
            _ => Ok(()),
        }
    }

    fn apply(&mut self, progress: &mut Progress, order: &Rewind, method: Method, is_over: bool) -> Flow<()> {
        let mut present = ask!(self, Request::Offsets, Offsets)?;
        if !order.is_applied && self.is_late(order)? {
            return self.hold(progress, order, method, &present);
        }
        let due = progress.due(order, &present);
        self.find_forks(progress, order.fork, &due)?;
        let (resets, mut next) = (order.resets(&due, &progress.forks), Rewind { is_applied: true, ..order.clone() });
        progress.first.get_or_insert_with(|| present.clone());
        self.reset(progress, &resets, method, order.at)?;
        for table in [&mut next.ceilings, &mut present] {
            resets.iter().for_each(|it| it.enter(table));
        }
        next.forget_moved(&present);
        if order.is_applied && is_over {
            return self.end(progress, order, &next.ceilings);
        }
        if !order.is_applied {
            progress.note_precautions(resets, method);
        }
        self.note_applied(progress, order, next)
    }

    fn is_late(&mut self, order: &Rewind) -> Flow<bool> {
        let first = ask!(self, Request::FirstTime(order.fork), Time)?;
        Ok(first.is_some_and(|first| self.facts.clock.since(first.max(order.at)) > LONGEST_REPLAY))
    }

    /// Ends an applied order. `unmoved` has the queues whose consumers have not come back.
    fn end(&mut self, progress: &mut Progress, order: &Rewind, unmoved: &Offsets) -> Flow<()> {
        progress.precautions.retain(|it| it.offset_in(unmoved).is_some());
        // A newer order needs the pending resets.
        if ask!(self, Request::ReadOrder, Order)?.as_ref() == Some(order) {
            self.perform(Request::ReleaseIdle(progress.precautions.clone()))?;
        }
        self.advance(order, None)
    }

    /// Applies a late order to the consumers that have not moved. It would replay too much for the others, so a person decides.
    fn hold(&mut self, progress: &mut Progress, order: &Rewind, method: Method, present: &Offsets) -> Flow<()> {
        // The log behind the fork may take long to read, and a fence comes too late anyway.
        if order.is_fence() {
            return self.advance(order, Some(Rewind { is_unfenced: true, ..order.clone() }));
        }
        self.find_forks(progress, order.fork, present)?;
        let (resets, held) = order.late_resets(&ask!(self, Request::Offsets, Offsets)?, &progress.forks);
        if let Some(held) = held {
            self.perform(Request::Hold(held))?;
        }
        // Such a consumer may be stuck and not stopped. It then holds its own offsets.
        self.reset(progress, &resets, method, order.at)?;
        let mut next = Rewind { is_applied: true, ..Rewind::to(order.fork, order.at) };
        resets.iter().for_each(|it| it.enter(&mut next.ceilings));
        progress.note_precautions(resets, method);
        self.note_applied(progress, order, next)
    }

    fn note_applied(&mut self, progress: &mut Progress, order: &Rewind, next: Rewind) -> Flow<()> {
        self.advance(order, Some(next))?;
        if !order.is_applied {
            (progress.was_applied, progress.since) = (true, self.facts.now);
        }
        Ok(())
    }

    fn reset(&mut self, progress: &mut Progress, resets: &[Reset], method: Method, at: Timestamp) -> Flow<()> {
        let made = ask!(self, Request::Reset { resets: resets.to_vec(), method, at }, Resets)?;
        progress.done.extend(made.iter().filter(|(_, follows)| *follows).map(|(it, _)| (it.entry(), it.queue)));
        if made.len() < resets.len() { Err(Halt::Failure) } else { Ok(()) }
    }

    /// Finds where queues stood at the fork. What was found before a failure stays.
    fn find_forks(&mut self, progress: &mut Progress, fork: u64, due: &Offsets) -> Flow<()> {
        let mut unknown: BTreeSet<_> = queues(due).map(|(topic, _, queue, _)| (topic.to_owned(), queue)).collect();
        unknown.retain(|key| !progress.forks.contains_key(key));
        if !unknown.is_empty() {
            progress.forks.extend(ask!(self, Request::Forks(fork, unknown.clone()), Forks)?);
        }
        if unknown.iter().all(|key| progress.forks.contains_key(key)) { Ok(()) } else { Err(Halt::Failure) }
    }
}
