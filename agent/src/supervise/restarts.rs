//! The one way to ask for a restart that no person or changed file has ordered. The reason says how urgent it is. The member
//! loses its permit, so its admission compares and repairs it before it starts again.

use rocketmq_agent_domain::{
    admission::finding::STORE_SHRANK,
    health::finding::{LEASE_ENDED, RECOUNT},
    vocabulary::{Cause, InstanceName},
};
use std::{
    fmt,
    sync::{Mutex, MutexGuard, PoisonError},
};
use tokio::sync::Notify;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restart {
    pub instance: InstanceName,
    /// The process that it is about; `None` for whichever runs.
    pub pid: Option<u32>,
    pub reason: Reason,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reason {
    /// An elected master may have a successor.
    LeaseEnded,
    /// A master's log is shorter than it was.
    StoreShrank,
    /// A slave is longer than its master, and has a log with this end.
    AheadOfMaster(Cause, Option<u64>),
    /// A master is shorter than its slave.
    BehindSlave(Cause),
    /// A slave's log is cut at this offset first.
    TornMessage(u64),
    OtherBranch,
    Retention,
    CutFile,
    Deadlock,
    FollowsSlave,
    OtherEpoch,
    /// A controller has applied entries of its log again.
    Recount,
    /// Until the clock has caught up, a slave copies no topics or offsets, and an idle one sends no heartbeats.
    ClockWentBack {
        replicates: bool,
    },
    QueuesDiffer(Cause),
    TimersAhead(Cause),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Urgency {
    /// It could acknowledge messages that get lost. The loop kills it, and records this cause.
    Kill(Cause),
    /// It does not replicate any more. The loop stops it cleanly.
    Stop,
    /// It still serves its group, so it waits for a turn of the roll-out.
    Turn,
}

impl Reason {
    pub fn urgency(&self) -> Urgency {
        match self {
            Self::LeaseEnded => Urgency::Kill(LEASE_ENDED.with(&[])),
            Self::StoreShrank => Urgency::Kill(STORE_SHRANK.with(&[])),
            Self::AheadOfMaster(cause, _) => Urgency::Kill(cause.clone()),
            Self::BehindSlave(_)
            | Self::TornMessage(_)
            | Self::OtherBranch
            | Self::Retention
            | Self::CutFile
            | Self::ClockWentBack { replicates: false }
            | Self::FollowsSlave
            | Self::OtherEpoch
            | Self::Recount
            | Self::Deadlock => Urgency::Stop,
            Self::QueuesDiffer(_) | Self::TimersAhead(_) | Self::ClockWentBack { replicates: true } => Urgency::Turn,
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::LeaseEnded => f.write_str(&LEASE_ENDED.with(&[]).what),
            Self::StoreShrank => f.write_str(&STORE_SHRANK.with(&[]).what),
            Self::AheadOfMaster(cause, _) => {
                write!(f, "ended before it acknowledges what it does not have: {}", cause.what)
            }
            Self::BehindSlave(_) => f.write_str("its slave has more than it"),
            Self::TornMessage(at) => write!(f, "its log ends in an incomplete message at {at}"),
            Self::OtherBranch => f.write_str("its log is on another branch than its master's"),
            Self::Retention => f.write_str("its master has deleted the next message that it needs"),
            Self::CutFile => f.write_str("a file of its log is cut while it has it open"),
            Self::Deadlock => f.write_str("it does not do what the controllers have decided"),
            Self::FollowsSlave => f.write_str("it copies from another slave, and so never gets in sync"),
            Self::OtherEpoch => f.write_str("its master does not know its last epoch, so it never gets in sync"),
            Self::Recount => f.write_str(&RECOUNT.with(&[]).what),
            Self::ClockWentBack { .. } => f.write_str("its periodic work has stopped since the clock went back"),
            Self::QueuesDiffer(cause) | Self::TimersAhead(cause) => f.write_str(&cause.what),
        }
    }
}

/// The requests that nobody has taken yet.
#[derive(Debug, Default)]
pub struct Restarts {
    /// For the loop.
    pub urgent: RestartQueue,
    /// For the task `repairs`.
    pub turns: RestartQueue,
}

impl Restarts {
    /// A request replaces an earlier one of the same urgency for its instance.
    pub fn request(&self, instance: &InstanceName, pid: Option<u32>, reason: Reason) {
        let urgency = reason.urgency();
        let queue = if urgency == Urgency::Turn { &self.turns } else { &self.urgent };
        let mut all = queue.requests();
        all.retain(|it| it.instance != *instance || it.reason.urgency() != urgency);
        all.push(Restart { instance: instance.clone(), pid, reason });
        queue.changed.notify_one();
    }
}

#[derive(Debug, Default)]
pub struct RestartQueue {
    requests: Mutex<Vec<Restart>>,
    changed: Notify,
}

impl RestartQueue {
    fn requests(&self) -> MutexGuard<'_, Vec<Restart>> {
        self.requests.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns and clears the requests, kills first.
    pub fn take(&self) -> Vec<Restart> {
        let mut all = std::mem::take(&mut *self.requests());
        all.sort_by_key(|it| !matches!(it.reason.urgency(), Urgency::Kill(_)));
        all
    }

    /// Waits for the next request. Cancel-safe.
    pub async fn changed(&self) {
        self.changed.notified().await;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn no_request_replaces_or_delays_a_more_urgent_one() {
        let (restarts, repair) = (Restarts::default(), Reason::QueuesDiffer(LEASE_ENDED.with(&[])));
        for reason in [Reason::Deadlock, Reason::Deadlock, Reason::LeaseEnded, repair.clone()] {
            restarts.request(&"broker-a".parse().unwrap(), Some(7), reason);
        }
        let reasons = |queue: &RestartQueue| Vec::from_iter(queue.take().into_iter().map(|it| it.reason));
        assert_eq!(reasons(&restarts.urgent), [Reason::LeaseEnded, Reason::Deadlock]);
        assert_eq!((reasons(&restarts.turns), reasons(&restarts.urgent)), (vec![repair], vec![]));
    }
}
