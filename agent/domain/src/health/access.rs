//! What decides whether clients can use a broker: its place in the routes, its permission and its slaves. Readiness asks
//! for more. A master that acknowledges alone is not ready, but it takes sends.

use super::{
    durability::{self, Running},
    facts::{BrokerFacts, HaConnection},
    registration::registers_as,
};
use crate::{
    desired::ExpectedBroker,
    vocabulary::{Fact, Timestamp},
};
use serde::{Deserialize, Serialize};

/// `PermName.PERM_WRITE` and `PERM_READ` (4.7.0-5.5.0).
const WRITE: u64 = 2;
const READ: u64 = 4;

/// Whether something serves clients. The better of two compares greater.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Serves {
    No,
    Unknown,
    Yes,
}

impl Serves {
    pub(super) fn of(does: bool) -> Self {
        if does { Self::Yes } else { Self::No }
    }

    pub fn known(self) -> Option<bool> {
        (self != Self::Unknown).then_some(self == Self::Yes)
    }
}

impl std::fmt::Display for Serves {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(&match self {
            Self::Yes => text!("yes", "是"),
            Self::No => text!("no", "否"),
            Self::Unknown => text!("unknown", "未知"),
        })
    }
}

/// A broker from the clients' side. `None` is unknown, as everything is in the report of an older agent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Access {
    /// A NameServer that answers lists it.
    pub listed: Option<bool>,
    /// `brokerPermission`.
    pub permission: Option<u64>,
    /// For a sync master: how many members must have a message before it answers SEND_OK.
    pub waits_for: Option<u64>,
    /// For a master: itself and the slaves that may be connected.
    pub connected: Option<u64>,
    /// Itself and the members that are in sync with it.
    pub copies: Option<u64>,
    /// For a master that can go on alone from its disk while a slave restarts: whether it does so now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_alone: Option<bool>,
    /// When its agent first saw it take sends and serve reads as it does now.
    pub since: Option<Timestamp>,
}

impl Access {
    /// Reads the facts of a broker. The rules for replication add `copies`.
    pub(super) fn of(expected: &ExpectedBroker, facts: &BrokerFacts) -> Self {
        let own = registers_as(expected, facts).to_string();
        let routes = facts.registered.values().filter_map(Fact::known);
        let slaves = facts.pairs.iter().filter(|pair| pair.ha_connection != Fact::Known(HaConnection::Missing));
        let running = facts.config.known().and_then(Running::of).filter(|_| !expected.slaves().is_empty());
        Self {
            listed: routes.map(|route| route.values().any(|address| *address == own)).max(),
            permission: facts.permission,
            waits_for: running.map(|running| running.waits_for.into()),
            connected: running.map(|_| 1 + slaves.count() as u64),
            is_alone: facts.config.known().and_then(|config| durability::does_without_slave(expected, config)),
            ..Self::default()
        }
    }

    /// Returns whether a master that answers, and has no fence, acknowledges sends.
    pub(super) fn takes_sends(&self) -> Serves {
        let lacks_slaves = self.connected.zip(self.waits_for).is_some_and(|(connected, needed)| connected < needed);
        if lacks_slaves || !self.allows(WRITE) {
            return Serves::No;
        }
        // Sends wait for a slave that is connected but silent or behind. They may time out.
        if self.waits_for.is_some_and(|needed| self.copies.unwrap_or(1) < needed) {
            Serves::Unknown
        } else {
            Serves::Yes
        }
    }

    /// Returns whether consumers can read from a broker that answers.
    pub(super) fn serves_reads(&self) -> Serves {
        Serves::of(self.allows(READ))
    }

    fn allows(&self, bit: u64) -> bool {
        self.listed != Some(false) && self.permission.is_none_or(|bits| bits & bit != 0)
    }
}
