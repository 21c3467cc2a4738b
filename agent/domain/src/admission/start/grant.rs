//! The one exit of a start. It checks the store once more, whatever the other members have said, and derives what the
//! start means for consumers and for the group's timeline.

use super::{
    Facts, Notes,
    attempt::{Attempt, Flow, Halt},
};
use crate::{
    admission::{
        Grounds, finding,
        offsets::{Offsets, furthest},
        rewind::Rewind,
    },
    rocketmq::commit_log::Extent,
    vocabulary::{HostName, Role, Size, Timestamp},
};
use std::collections::{BTreeMap, BTreeSet};

/// What a member is to its group once it runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    Master,
    /// The controllers may elect it. `may_be_short`: consumers may have read what its log has lost.
    Candidate {
        may_be_short: bool,
    },
    Follower,
}

/// A permit, and what must be on disk before it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grant {
    /// The member that the grounds say least about.
    pub partner: HostName,
    pub grounds: Grounds,
    pub consumers: Consumers,
    /// The hosts whose slaves know nothing of the branch that begins at `end`. No branch begins without any.
    pub unheard: BTreeSet<HostName>,
    /// The committed timeline that the store becomes part of.
    pub joins: Option<u64>,
    /// How far the log is known to reach from now on, at most; 0 for a follower. `None` if the store was not looked at.
    pub end: Option<u64>,
    /// It continues exactly where its former master has closed its store, so no consumer can be ahead of it.
    pub is_seamless: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consumers {
    Stay,
    GoBack(RewindOrder),
    /// An order from the member's time as master ends.
    FollowMaster,
}

/// Where consumers go back to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RewindOrder {
    pub fork: u64,
    /// The slaves' offsets are of the same branch.
    pub asks_slaves: bool,
}

impl RewindOrder {
    /// Returns the order to keep. No consumer goes on behind the furthest of its stored offsets.
    pub fn with(self, own: &Offsets, of_slaves: Option<Offsets>, now: Timestamp) -> Rewind {
        Rewind {
            // A group may have begun on another member, or after the last save.
            may_lack_groups: of_slaves.is_none(),
            ceilings: furthest(own, &of_slaves.unwrap_or_default()),
            ..Rewind::to(self.fork, now)
        }
    }
}

impl Grant {
    pub(super) fn plain(partner: &HostName, grounds: Grounds) -> Self {
        Self {
            partner: partner.clone(),
            grounds,
            consumers: Consumers::Stay,
            unheard: BTreeSet::new(),
            joins: None,
            end: None,
            is_seamless: false,
        }
    }

    /// Returns the grant of a person who gives up what a log with this `end` lacks. `None` for a member with controllers
    /// that has missed a timeline: without a comparison, it could found a second group of the same name.
    pub fn by_hand(facts: &Facts<'_>, end: u64) -> Option<Self> {
        let joins = facts.missed().map(|it| it.number);
        let consumers = match facts.role() {
            Role::Member if joins.is_some() => return None,
            Role::Slave => Consumers::Stay,
            _ => Consumers::GoBack(RewindOrder { fork: end, asks_slaves: false }),
        };
        Some(Self { consumers, joins, end: Some(end), ..Self::plain(facts.partners().first()?, Grounds::LossAccepted) })
    }
}

impl Attempt<'_> {
    pub(super) fn grant(&mut self, standing: Standing) -> Flow<Grant> {
        // If the store fails a check, all members are asked again.
        let (all, longest) = (std::mem::take(&mut self.progress.grounds), std::mem::take(&mut self.progress.longest));
        let clean = std::mem::take(&mut self.progress.clean_masters);
        let (partner, grounds) = all.iter().max_by_key(|(_, grounds)| grounds.doubt()).ok_or(Halt::Again)?;
        let grant = Grant { joins: self.facts.missed().map(|it| it.number), ..Grant::plain(partner, grounds.clone()) };
        if standing == Standing::Follower {
            return Ok(Grant { consumers: Consumers::FollowMaster, end: Some(0), ..grant });
        }
        let (own, notes) = (self.log()?, self.notes()?);
        if own.end < longest {
            self.progress.is_checked = false;
            return Err(Halt::Again);
        }
        if self.is_older(&own, &notes) {
            let (size, instance) = (Size(notes.reached - own.end), &self.facts.instance.launch.instance);
            return self.waits(finding::STORE_SHORT.with(&[
                ("size", &size),
                ("host", partner),
                ("instance", instance),
            ]));
        }
        let order = RewindOrder { fork: own.end, asks_slaves: false };
        let (order, unheard) = match standing {
            Standing::Candidate { may_be_short } => (may_be_short.then_some(order), BTreeSet::new()),
            _ => self.of_master(&all, &own, &notes),
        };
        let is_proven = |(host, grounds): (&HostName, &Grounds)| match grounds {
            Grounds::Compared | Grounds::Repaired { .. } => clean.contains(host),
            _ => self.facts.missed().is_some_and(|it| !it.may_have_more(host)),
        };
        let is_seamless = order.is_none() && !clean.is_empty() && all.iter().all(is_proven);
        let consumers = order.map_or(Consumers::Stay, Consumers::GoBack);
        // What an heir fetches from a closed master was not lost.
        let is_tail = is_seamless && matches!(grant.grounds, Grounds::Repaired { .. });
        let grounds = if is_tail { Grounds::Compared } else { grant.grounds };
        Ok(Grant { grounds, consumers, unheard, end: Some(own.end), is_seamless, ..grant })
    }

    /// Returns whether a log lacks messages that were on its disk, and that no person has given up.
    fn is_older(&self, own: &Extent, notes: &Notes) -> bool {
        let is_given_up = self.facts.missed().is_some_and(|it| it.lost.is_some() || self.facts.role() == Role::Member);
        // That a log has messages is noted at once, and a power loss can take all of a young log.
        let is_young = notes.reached == 1 && notes.is_unclean;
        own.end < notes.reached && !is_given_up && !is_young
    }

    /// Returns the rewind of a placed master, and the hosts for which it begins a branch.
    fn of_master(
        &self,
        all: &BTreeMap<HostName, Grounds>,
        own: &Extent,
        notes: &Notes,
    ) -> (Option<RewindOrder>, BTreeSet<HostName>) {
        let silent = all.iter().filter(|(_, grounds)| grounds.begins_branch(own.is_empty()));
        let (mut unheard, missed): (BTreeSet<_>, _) =
            (silent.map(|(host, _)| host.clone()).collect(), self.facts.missed());
        let asks_slaves = missed.is_none() && unheard.is_empty();
        // Without a channel no agent could ever close the branch.
        unheard.retain(|_| self.facts.has_channel);
        // While it was away, consumers may have read a slave that is still on the other branch.
        let has_branch = !unheard.is_empty() || notes.branches.is_open();
        let goes_back = missed.map_or(notes.is_unclean || has_branch, |missed| missed.lost.is_some());
        // A log that has lost its own branch, and has taken the slave's in its place.
        let lost_forks = all.iter().filter_map(|(host, grounds)| match grounds {
            Grounds::Repaired { from, .. } => notes.branches.forks(host).into_iter().find(|fork| fork >= from),
            _ => None,
        });
        let fork = lost_forks.fold(own.end, u64::min);
        (goes_back.then_some(RewindOrder { fork, asks_slaves }), unheard)
    }
}
