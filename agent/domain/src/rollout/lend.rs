//! Drains a master while its slave restarts, if its sends wait for the slave and other masters can take them. No agent
//! sends commands to a broker on another host. The slave's agent announces its turn. The master's agent sees that in
//! the report, drains its own master, and reports it; only then does the slave stop. The master is restored when the
//! slave is in sync again. It is also restored if the slave's turn ends in any other way, because the slave's host may
//! be lost. Groups whose masters the controllers elect do the same.

use super::{
    InstanceRef,
    drain::drain,
    finding,
    gate::{host_obstacle, instance_of, obstacle},
    record::{Act, Facts, Next, Record},
};
use crate::{
    health::{
        in_sync::Lag,
        quiescence::WITH_BACKLOG,
        report::{HostReport, HostView, InstanceReport, State},
        turn::{Phase, Turn, Verb},
    },
    vocabulary::{HostName, InstanceName, Role, Timestamp},
};
use std::time::Duration;

/// The longest time that a master stays drained for its slave, and that a slave waits for the drain.
pub(super) const LONGEST_LOAN: Duration = Duration::from_secs(600);
/// If a slave's agent does not answer for this long, its host may be lost.
const PATIENCE: Duration = Duration::from_secs(30);

/// Returns whether a slave's turn starts with a drain of its master: sends wait for the slave, and another group can
/// take them.
pub(super) fn is_wanted(group: &InstanceName, facts: &Facts<'_>) -> bool {
    // A group that is being removed has senders until their routes expire.
    let counts = |seat: &&InstanceRef| seat.instance == *group || !facts.is_retiring(&seat.instance);
    facts.sync && has_several_groups(facts.order.iter().filter(counts))
}

pub(super) fn has_several_groups<'o>(order: impl Iterator<Item = &'o InstanceRef>) -> bool {
    let mut groups = order.filter(|seat| seat.role.is_broker()).map(|seat| &seat.instance);
    let first = groups.next();
    groups.any(|group| Some(group) != first)
}

/// Returns the hosts whose slaves may need a master on `host` to drain.
pub fn hosts_of_slaves<'o>(order: &'o [InstanceRef], host: &'o HostName) -> impl Iterator<Item = &'o HostName> {
    let own = order.iter().filter(move |seat| seat.host == *host && matches!(seat.role, Role::Master | Role::Member));
    own.flat_map(move |seat| others_of(order, &seat.instance, host)).map(|seat| &seat.host)
}

/// Returns whether one of a host's slaves waits for its master to drain.
pub fn asks(report: &HostReport) -> bool {
    report.instances.iter().any(|it| phase(it) == Some(Phase::MasterDrains) && !leaves_master_alone(it))
}

fn leaves_master_alone(slave: &InstanceReport) -> bool {
    slave.rollout.as_ref().is_some_and(|turn| turn.leaves_master_alone)
}

/// Returns whether this host's master in that seat must drain for its slave.
pub(super) fn is_due(seat: &InstanceRef, facts: &Facts<'_>) -> bool {
    let leads = || instance_of(facts.own, seat).is_some_and(|it| it.role == Role::Master);
    let is_own_master = seat.role.is_broker() && seat.host == facts.own.host && leads();
    is_own_master
        && is_wanted(&seat.instance, facts)
        && slave(&seat.instance, facts) == Slave::Moves(Phase::MasterDrains)
}

/// Returns the turn of a group's master, if it drains for its slave.
pub(super) fn master<'f>(name: &InstanceName, facts: &'f Facts<'_>) -> Option<&'f Turn> {
    others_of(facts.order, name, &facts.own.host).find_map(|seat| {
        let report = facts.hosts.iter().find(|view| view.host == seat.host)?.report.as_ref()?;
        instance_of(report, seat)?.rollout.as_ref().filter(|turn| turn.verb == Verb::Lend)
    })
}

/// Takes one step with a master that drains for its slave.
pub(super) fn go_on(mut record: Record, seen: &InstanceReport, facts: &Facts<'_>) -> Next {
    let slave = slave(&record.instance, facts);
    let is_same_process = seen.pid == Some(record.pid) && seen.state != State::Stopping;
    let is_late = facts.now.since(record.since) > LONGEST_LOAN;
    match record.phase {
        Phase::Announced => match others(&record.instance, facts) {
            _ if !is_same_process || !seen.is_ready() || slave != Slave::Moves(Phase::MasterDrains) => {
                (None, Act::Nothing, None)
            }
            Others::Move => (None, Act::Nothing, None),
            Others::Announced => (Some(record), Act::Nothing, None),
            Others::Rest => (Some(record.to(Phase::Draining, facts.now)), Act::Nothing, None),
        },
        Phase::Draining if is_same_process && !is_late && matches!(slave, Slave::Moves(_) | Slave::Silent) => {
            let handover = is_to_hand_over(&record, facts).then(|| finding::HANDOVER_NEXT.with(&[]));
            let (record, act, waits) = drain(record, seen, facts);
            (record, act, handover.or(waits))
        }
        Phase::Drained if is_same_process && !is_late && !may_write(slave, seen) => {
            record.puts.count(seen, facts.now);
            (Some(record), Act::Nothing, Some(finding::DRAINING_LENT.with(&[])))
        }
        Phase::Draining | Phase::Drained if is_same_process && slave == Slave::Rests => {
            let long_ago = Timestamp(facts.now.0.saturating_sub(WITH_BACKLOG.as_millis() as u64));
            let since = if record.phase == Phase::Drained { long_ago } else { record.since };
            let record = match sequel(&record, seen, facts) {
                Some(verb) => Record { verb, phase: Phase::Draining, since, ..record },
                None => record.to(Phase::Restoring, facts.now),
            };
            (Some(record), Act::Nothing, None)
        }
        _ => (Some(record.to(Phase::Restoring, facts.now)), Act::Nothing, None),
    }
}

fn is_to_hand_over(record: &Record, facts: &Facts<'_>) -> bool {
    !facts.by_controllers && facts.wish.is_some_and(|it| it.instance == record.instance && it.verb == Verb::HandOver)
}

/// Returns whether a slave gives up its turn, because the promotion that waits for it restarts the slave too.
pub(super) fn gives_way(slave: &Record, master: &Turn) -> bool {
    slave.verb == Verb::Restart && master.waits.as_ref().is_some_and(|it| finding::HANDOVER_NEXT.is(it))
}

/// Returns the master's own turn, if it follows that of its slave at once. A second drain would take another half minute.
/// Controllers first elect another master, so those groups keep the usual order.
fn sequel(record: &Record, seen: &InstanceReport, facts: &Facts<'_>) -> Option<Verb> {
    let renews = !facts.by_controllers && seen.restart_pending && record.phase == Phase::Drained;
    let verb = if is_to_hand_over(record, facts) { Verb::HandOver } else { renews.then_some(Verb::Renew)? };
    obstacle(verb, facts, facts.seat(&record.instance)?, Phase::Draining).is_none().then_some(verb)
}

/// Returns whether the master should get its writers back: sends would succeed now, or waiting longer would not help.
fn may_write(slave: Slave, master: &InstanceReport) -> bool {
    match (slave, master.sync_lowered) {
        (Slave::Lost, _) | (_, Some(true)) => true,
        (Slave::Moves(_) | Slave::Silent, _) => false,
        // The master waits for its slave in any case, so a longer drain does not help.
        (Slave::Stays, None) => true,
        (Slave::Stays | Slave::Rests, _) => master.is_ready() && master.lag.is_some_and(Lag::is_zero),
    }
}

/// The state of a master's slave.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Slave {
    /// It is in this phase of a turn.
    Moves(Phase),
    /// It has no turn, or its host disagrees with this one about the cluster.
    Rests,
    /// It has no turn, because an operator stopped it.
    Stays,
    /// Its agent does not answer.
    Silent,
    /// Its agent has been silent for so long that it may not come back.
    Lost,
}

/// Returns the state of the slave of this host's master. A group of several slaves has the weightiest of their states.
fn slave(name: &InstanceName, facts: &Facts<'_>) -> Slave {
    let weight = |slave: &Slave| match slave {
        Slave::Rests => 0,
        Slave::Stays => 1,
        Slave::Silent => 2,
        Slave::Lost => 3,
        Slave::Moves(_) => 4,
    };
    let slaves = others_of(facts.order, name, &facts.own.host).map(|seat| state(seat, facts));
    slaves.max_by_key(weight).unwrap_or(Slave::Rests)
}

fn state(seat: &InstanceRef, facts: &Facts<'_>) -> Slave {
    let Some(view) = facts.hosts.iter().find(|view| view.host == seat.host) else { return Slave::Silent };
    let report = match (&view.report, view.unknown_since) {
        (Some(report), None) => report,
        (_, Some(since)) if facts.now.since(since) > PATIENCE => return Slave::Lost,
        _ => return Slave::Silent,
    };
    let Some(instance) = instance_of(report, seat) else { return Slave::Rests };
    match phase(instance) {
        _ if leaves_master_alone(instance) => Slave::Rests,
        Some(Phase::MasterDrains) if host_obstacle(facts.own, view).is_some() => Slave::Rests,
        Some(phase) if phase.is_in_flight() => Slave::Moves(phase),
        _ if instance.is_held() => Slave::Stays,
        _ => Slave::Rests,
    }
}

/// What all instances except this master and its slave do.
enum Others {
    Rest,
    Announced,
    Move,
}

fn others(name: &InstanceName, facts: &Facts<'_>) -> Others {
    let known = |view: &HostView| view.report.is_some() && host_obstacle(facts.own, view).is_none();
    if !facts.hosts.iter().all(known) {
        return Others::Move;
    }
    let all = facts.hosts.iter().filter_map(|view| view.report.as_ref()).flat_map(|report| &report.instances);
    let phases = all.filter(|it| it.instance != *name).filter_map(phase);
    phases.fold(Others::Rest, |found, phase| match (found, phase) {
        (found, Phase::Waits) => found,
        (Others::Rest | Others::Announced, Phase::Announced) => Others::Announced,
        _ => Others::Move,
    })
}

/// Returns the members of a broker group on other hosts.
pub(super) fn others_of<'o>(
    order: &'o [InstanceRef],
    group: &InstanceName,
    own: &HostName,
) -> impl Iterator<Item = &'o InstanceRef> {
    order.iter().filter(move |seat| seat.role.is_broker() && seat.instance == *group && seat.host != *own)
}

fn phase(instance: &InstanceReport) -> Option<Phase> {
    Some(instance.rollout.as_ref()?.phase)
}
