//! Drains a master or hands its group over before it stops, and waits until its fence has ended.

use super::{
    finding,
    lend::is_wanted,
    record::{Act, Facts, Next, Record},
};
use crate::{
    health::{
        self,
        fence::Fence,
        in_sync::Lag,
        permission,
        quiescence::Clients,
        report::InstanceReport,
        turn::{Phase, Verb},
    },
    rocketmq::online::PERMISSION,
    vocabulary::{Cause, Fact, Role},
};
use std::time::Duration;

/// The longest drain. A client that still sends by then does not ask for routes.
const LONGEST_DRAIN: Duration = Duration::from_secs(300);
/// The agent repeats its request for another master after this time.
const ELECTION: Duration = Duration::from_secs(20);
/// After a change of the master, the others are in sync again within seconds. If it takes longer than this, the
/// operator must look.
const LONGEST_HANDOVER: Duration = Duration::from_secs(180);

/// Waits until a master has lost its write permission, and until clients no longer send to it.
pub(super) fn drain(mut record: Record, seen: &InstanceReport, facts: &Facts<'_>) -> Next {
    match &facts.permission {
        Fact::Known(has) if !permission::writes(has) => {}
        Fact::Known(_) => {
            record.since = facts.now;
            return (Some(record), Act::Nothing, Some(finding::DRAINING_BEGINS.with(&[])));
        }
        Fact::Unknown(why) => {
            return (Some(record), Act::Nothing, Some(health::finding::CONFIG_UNKNOWN.with(&[("why", why)])));
        }
    }
    record.puts.count(seen, facts.now);
    let clients = record.puts.clients(record.since, facts.has_backlog, facts.now);
    let waits = if clients == Clients::Routed {
        finding::DRAINING_ROUTES
    } else if clients == Clients::Sending && facts.now.since(record.since) < LONGEST_DRAIN {
        finding::DRAINING_SENDS
    } else if !seen.lag.is_some_and(Lag::is_zero) {
        finding::DRAINING_SLAVE
    } else {
        let next = match record.verb {
            Verb::Lend => Phase::Drained,
            _ if facts.by_controllers => Phase::HandingOver,
            Verb::HandOver => Phase::Drained,
            _ => Phase::Stopping,
        };
        return (Some(record.to(next, facts.now)), Act::Nothing, None);
    };
    (Some(record), Act::Nothing, Some(waits.with(&[])))
}

/// Has another master elected, and waits until all members of the group are in sync again. A master that was drained
/// first then gets its permission back, and takes another turn as a slave: sends to the new master would wait for it.
pub(super) fn hand_over(mut record: Record, seen: &InstanceReport, obstacle: Option<Cause>, facts: &Facts<'_>) -> Next {
    if let Some(cause) = facts.unfit_heir(&record.instance) {
        return (Some(record.to(Phase::Restoring, facts.now)), Act::Nothing, Some(cause));
    }
    let took = facts.now.since(record.since);
    match (seen.role, obstacle) {
        (Role::Slave, None) if is_wanted(&record.instance, facts) || record.verb == Verb::HandOver => {
            (Some(record.to(Phase::Restoring, facts.now)), Act::Nothing, None)
        }
        (Role::Slave, None) => {
            record.role = Role::Slave;
            (Some(record.to(Phase::Stopping, facts.now)), Act::Nothing, None)
        }
        (_, obstacle) if took > LONGEST_HANDOVER => {
            let waits = obstacle.or(Some(finding::NO_HANDOVER.with(&[])));
            (Some(record.to(Phase::Restoring, facts.now)), Act::Nothing, waits)
        }
        (Role::Master, None) => {
            let act = match record.asked {
                Some(at) if facts.now.since(at) < ELECTION => Act::Nothing,
                _ => {
                    record.asked = Some(facts.now);
                    Act::HandOver
                }
            };
            (Some(record), act, Some(finding::HANDING_OVER.with(&[])))
        }
        (_, obstacle) => (Some(record), Act::Nothing, obstacle),
    }
}

/// Ends the turn when its fence has ended. A master that has other fences stays without its permission.
pub(super) fn restore(record: Record, seen: &InstanceReport) -> Next {
    if !seen.fences.contains(&Fence::Restart) {
        return (None, Act::Nothing, None);
    }
    let waits = finding::PERMISSION.with(&[("key", &PERMISSION), ("has", &permission::READ_ONLY)]);
    (Some(record), Act::Nothing, Some(waits))
}
