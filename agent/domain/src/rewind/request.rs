//! What a pass asks of the broker, the store and the other hosts.

use crate::{
    admission::{
        elected::{Epoch, Leader},
        offsets::Offsets,
        rewind::{HeldRewind, QueueForks, Reset, Rewind},
    },
    rocketmq::commit_log::Extent,
    runtime::Config,
    vocabulary::Timestamp,
};
use std::collections::BTreeSet;

/// How a new offset reaches a consumer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// The broker keeps the reset in memory, and answers the group's next pull with it (5.x).
    AtNextPull,
    /// The broker stores the offset, and tells the consumers that are connected (4.x).
    Notification,
}

impl Method {
    /// Returns how a master with this configuration moves running consumers.
    pub fn of(config: &Config) -> Self {
        let resets_itself = config.get("useServerSideResetOffset").is_some_and(|it| it == "true");
        if resets_itself { Self::AtNextPull } else { Self::Notification }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    /// The member's epochs, and whether it has the id of a master. It also has that before its first role.
    Epochs,
    Leader,
    /// The last epoch that needs no order.
    ReadEpoch,
    WriteEpoch(Epoch),
    ReadOrder,
    /// Adds an order to one that has not ended.
    AddOrder(Rewind),
    /// Replaces or ends the order that was `seen`. One that has come since stays.
    Advance {
        seen: Rewind,
        next: Option<Rewind>,
    },
    /// Leaves these offsets to a person.
    Hold(HeldRewind),
    /// When the first message behind an offset of the log was stored.
    FirstTime(u64),
    /// The offsets of all consumer groups.
    Offsets,
    /// Where these queues stood at an offset of the log.
    Forks(u64, BTreeSet<(String, u32)>),
    /// Sets offsets. `at` is the time of the fork.
    Reset {
        resets: Vec<Reset>,
        method: Method,
        at: Timestamp,
    },
    /// Ends these pending resets of a master, for the groups that have no consumer.
    ReleaseIdle(Vec<Reset>),
    /// Ends some more pending resets of a member that follows in this epoch.
    ReleaseAll(Epoch),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    Done,
    Failure,
    Epochs((Vec<Epoch>, bool)),
    /// With the extent of another member's log, if the hosts have a channel for that.
    Leader((Leader, Option<Extent>)),
    Epoch(Option<Epoch>),
    Order(Option<Rewind>),
    Time(Option<Timestamp>),
    Offsets(Offsets),
    /// The queues that were found before any failure.
    Forks(QueueForks),
    /// The resets that were made before any failure, each with whether running consumers will follow it.
    Resets(Vec<(Reset, bool)>),
}
