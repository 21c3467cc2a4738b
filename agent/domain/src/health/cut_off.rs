//! Decides when a master must stop taking sends because its host is cut off.

use super::{
    durability::Running,
    facts::{BrokerFacts, MemberFacts},
};
use crate::desired::{ExpectedBroker, send_fence};
use std::time::Duration;

/// How long a master is cut off before it refuses sends. A promoted slave refuses them for much longer.
const PATIENCE: Duration = Duration::from_secs(10);

/// What the looks at one process have found so far.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CutOff {
    since: Option<Duration>,
    /// The controllers last counted other members as in sync, so sends wait for them.
    waits_for_members: bool,
}

impl CutOff {
    /// Takes in a look at `now`, by a clock that never goes back. Returns whether the broker is cut off.
    ///
    /// An elected master is, if it reaches none of those that its sends wait for: clients should learn that at once, and
    /// not after 3 s for each send. A lowered master is, if its host hears no majority: the others may promote its slave.
    pub fn look(
        &mut self,
        now: Duration,
        expected: &ExpectedBroker,
        facts: &BrokerFacts,
        is_in_minority: bool,
    ) -> bool {
        if let Some(sync) = facts.members.as_ref().and_then(MemberFacts::state) {
            self.waits_for_members = sync.in_sync.len() > 1;
        }
        let is_cut_off = match &facts.members {
            Some(members) => members.reaches_nobody() && self.waits_for_members,
            None => is_in_minority && is_lowered(expected, facts),
        };
        self.since = is_cut_off.then(|| self.since.unwrap_or(now));
        // An agent that restarts must not open the master for another wait.
        let refuses = facts.config.known().is_some_and(send_fence::says_so);
        self.since.is_some_and(|since| refuses || now.saturating_sub(since) >= PATIENCE)
    }
}

/// Returns whether a sync master waits for fewer members than its file says.
pub fn is_lowered(expected: &ExpectedBroker, facts: &BrokerFacts) -> bool {
    facts.config.known().and_then(Running::of).is_some_and(|running| (running.waits_for as usize) < expected.in_sync)
}
