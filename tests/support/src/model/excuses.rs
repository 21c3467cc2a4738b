//! The exceptions that the checker grants, and how often it did. One that applies often may hide a fault.

use std::{collections::BTreeMap, fmt};

/// Why something that breaks a rule is no finding. docs/internals/campaign.md has the conditions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Excuse {
    Expired,
    TopicDeleted,
    ClockAhead,
    SetAside,
    NotPromised,
    Blackout,
    BothCopies,
    OnlyCopy,
    OnlyCopyToldLate,
    YoungGroup,
    RetryMetFault,
    Promotion,
    EpochUnknown,
}

#[derive(Debug, Default)]
pub struct Excuses(BTreeMap<Excuse, usize>);

impl Excuses {
    pub(super) fn add(&mut self, excuse: Excuse, count: usize) {
        if count > 0 {
            *self.0.entry(excuse).or_default() += count;
        }
    }
}

impl fmt::Display for Excuses {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all = Vec::from_iter(self.0.iter().map(|(excuse, count)| format!("{excuse:?} {count}"))).join(", ");
        to.write_str(if all.is_empty() { "none" } else { &all })
    }
}
