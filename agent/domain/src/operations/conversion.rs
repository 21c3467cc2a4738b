//! Converts a cluster between a mode with slaves and the mode `controller`, one group at a time. The other groups take
//! the sends meanwhile. A group is drained, stopped, given the other mode in one commit, and started. Admission prepares
//! its stores. See `docs/decisions/0087-conversion.md`.

#[cfg(test)]
mod tests;

pub use super::shift::{NotConverted, OLDEST, Shift, Witness, outcome, with_broker_host, with_witness};

use super::{
    drain, finding,
    membership::Operation,
    phases,
    step::{Edit, Facts, Memory, Order, PATIENCE, Pause, Progress, Verb, given_up, in_turn, not_ready},
};
use crate::{
    health::{fence::Fence, report::InstanceReport, turn::Phase},
    placement::{Placement, conversion::Stage},
    plan::finding::CLUSTER_FILE_NOT_TAKEN,
    register::document::intent::{Aim, Intent},
    rollout,
    topology::Mode,
    vocabulary::{BrokerName, Cause, HostName, InstanceName, Role},
};
use std::time::Duration;

/// The time that a person has to set up the witness. The command for it is valid as long.
pub const JOINS: Duration = Duration::from_secs(3600);
/// A group's turn ends if the host of a member is silent for so long, so that the other members serve again.
const SILENCE: Duration = Duration::from_secs(20);
/// brokerPermission without the right to write.
const READ_ONLY: u64 = 4;

/// The members of a group with their hosts.
type Members<'f> = Vec<(&'f HostName, &'f InstanceReport)>;

pub(super) fn step(to: Mode, facts: &Facts<'_>, memory: &mut Memory) -> Progress {
    let placement = facts.document.placement();
    if placement.conversion.is_none() {
        return Err(Pause::Failure(text!("the cluster is not being converted", "集群没有在转换中")));
    }
    if let Some(cause) = facts.report.hosts.iter().find_map(|view| refusal(facts, &view.host)) {
        return Err(Pause::Failure(cause.what.into()));
    }
    // A host must fetch the release, or even be set up, before its controller runs.
    let controllers = if to.is_elected() && placement.turn().is_none() { controllers(facts) } else { Ok(()) };
    let (limit, is_joined) = (if controllers.is_ok() { PATIENCE } else { JOINS }, controllers.is_ok());
    let is_late =
        memory.lasts("joins", !is_joined, limit, facts.now) | memory.lasts("runs", is_joined, limit, facts.now);
    match controllers.and_then(|()| next(to, facts, memory)) {
        Err(Pause::Wait(cause, _)) if is_late => Err(given_up(&cause, limit)),
        progress => progress,
    }
}

/// Returns the intent that starts a group again which a conversion has stopped.
pub(super) fn restart(placement: &Placement, intent: &Intent) -> Option<Intent> {
    let (group, _) = placement.turn().filter(|(_, stage)| *stage != Stage::Drains)?;
    Some(Intent { aim: Aim::Start(Some(group.clone())), ..intent.clone() })
}

/// Returns why a host cannot work from the converted file, for example because its memory is too small.
fn refusal(facts: &Facts<'_>, host: &HostName) -> Option<Cause> {
    let report = facts.report.of_host(host).filter(|it| it.config.generation == Some(facts.document.generation()))?;
    let blocked = report.blocked.iter().find(|it| CLUSTER_FILE_NOT_TAKEN.is(&it.cause))?;
    Some(finding::NOT_READY.telling(Some(&blocked.cause), &[("instance", Some(&"agent")), ("host", Some(host))]))
}

fn next(to: Mode, facts: &Facts<'_>, memory: &mut Memory) -> Progress {
    let placement = facts.document.placement();
    let shift = match placement.turn() {
        Some((group, stage)) => in_its_turn(group, stage, facts, memory)?,
        None => match placement.brokers.iter().find(|seat| seat.elected != to.is_elected()) {
            Some(seat) => {
                all_serve(facts, None)?;
                Shift::Turn(Some((seat.group.clone(), Stage::Drains)))
            }
            None => {
                all_serve(facts, None)?;
                if !to.is_elected() {
                    stop_controllers(facts)?;
                }
                return Ok(Edit::Operation(Operation::Convert(Shift::End(to))));
            }
        },
    };
    Err(Pause::commit(Edit::Operation(Operation::Convert(shift)), &Aim::Convert(to)))
}

fn in_its_turn(group: &BrokerName, stage: &Stage, facts: &Facts<'_>, memory: &mut Memory) -> Result<Shift, Pause> {
    let placement = facts.document.placement();
    let silent = placement.members(group).find(|seat| facts.report.of_host(&seat.host).is_none());
    if let (true, Some(seat)) = (memory.lasts("silence", silent.is_some(), SILENCE, facts.now), silent) {
        return Err(given_up(&finding::HOST_SILENT.with(&[("host", &seat.host)]), SILENCE));
    }
    let members = members(group, facts)?;
    match stage {
        Stage::Drains => {
            let (host, master) = master(group, &members)?;
            if placement.groups() > 1 {
                let is_fenced = |it: &InstanceReport| {
                    it.fences.contains(&Fence::Restart) && it.access.permission == Some(READ_ONLY)
                };
                if !is_fenced(master) || !master.answers {
                    memory.since(&format!("{} {group}", drain::FENCED), false, facts.now);
                    return Err(finding::ROUTES.with(&[("group", group)]).into());
                }
                drain::clients_have_left(group, host, is_fenced, facts, memory)?;
            }
            all_serve(facts, Some(group))?;
            Ok(Shift::Turn(Some((group.clone(), Stage::Stops(host.clone())))))
        }
        Stage::Stops(master) => stop(group, master, &members, facts).map(|()| Shift::Switch),
        Stage::Starts => {
            phases::start(Some(group), facts)?;
            is_whole(group, &members, facts)?;
            Ok(Shift::Turn(None))
        }
    }
}

fn members<'f>(group: &'f BrokerName, facts: &Facts<'f>) -> Result<Members<'f>, Cause> {
    let seats = facts.document.placement().members(group);
    seats.map(|seat| Ok((&seat.host, facts.instance(group.as_str(), &seat.host)?))).collect()
}

fn master<'f>(group: &BrokerName, members: &Members<'f>) -> Result<(&'f HostName, &'f InstanceReport), Cause> {
    let found = members.iter().find(|(_, it)| it.role == Role::Master);
    found.copied().ok_or_else(|| finding::NO_MASTER.with(&[("group", group)]))
}

/// Waits until all members of a group are ready, and any of them could take over.
fn is_whole(group: &BrokerName, members: &Members<'_>, facts: &Facts<'_>) -> Result<(), Cause> {
    if let Some((host, member)) = members.iter().find(|(_, it)| !it.is_ready()) {
        return Err(not_ready(member, host));
    }
    let (_, master) = master(group, members)?;
    let is_followed = match facts.document.placement().is_elected(group) {
        true => master.access.copies == Some(members.len() as u64),
        false => master.sync_lowered != Some(true),
    };
    if is_followed { Ok(()) } else { Err(finding::NOT_FOLLOWED.with(&[("group", group)])) }
}

/// Waits until nothing restarts, all groups are whole, and all but the `drained` one take sends.
fn all_serve(facts: &Facts<'_>, drained: Option<&BrokerName>) -> Result<(), Cause> {
    let moves = |it: &InstanceReport| it.rollout.as_ref().is_some_and(|turn| turn.phase.is_in_flight());
    if let Some((host, instance)) = facts.report.instances().find(|(_, it)| moves(it)) {
        return Err(in_turn(instance, host));
    }
    for group in facts.document.placement().group_names() {
        let members = members(group, facts)?;
        is_whole(group, &members, facts)?;
        let (_, master) = master(group, &members)?;
        if drained != Some(group) && (!master.fences.is_empty() || master.access.permission == Some(READ_ONLY)) {
            return Err(finding::FENCED.with(&[("group", group)]));
        }
    }
    Ok(())
}

/// A placed master stops first, so that its slaves have everything. An elected one stops last, so that none is elected.
fn stop(group: &BrokerName, master: &HostName, members: &Members<'_>, facts: &Facts<'_>) -> Result<(), Pause> {
    if let Some((host, _)) = members.iter().find(|(host, it)| *host != master && it.role == Role::Master) {
        return Err(Pause::Failure(text!(
            "{host} became the master of {group} meanwhile",
            "{host} 在此期间成为了 {group} 的主节点"
        )));
    }
    let is_elected = facts.document.placement().is_elected(group);
    for is_master in [!is_elected, is_elected] {
        let late = members.iter().filter(|(host, it)| (*host == master) == is_master && !it.is_held());
        until_stopped(late.copied().collect())?;
    }
    Ok(())
}

fn until_stopped(late: Members<'_>) -> Result<(), Pause> {
    let Some((host, first)) = late.first() else { return Ok(()) };
    let cause = finding::TURN.with(&[("instance", &first.instance), ("host", host), ("phase", &Phase::Stopping)]);
    Err(Pause::Wait(Box::new(cause), late.iter().map(|(host, it)| order(host, it, Verb::Stop)).collect()))
}

fn order(host: &HostName, instance: &InstanceReport, verb: Verb) -> Order {
    Order { host: host.clone(), instance: instance.instance.clone(), verb }
}

/// Waits until all controllers and NameServers are ready. The way back has stopped the controllers of an earlier time.
fn controllers(facts: &Facts<'_>) -> Result<(), Pause> {
    let (mut waits, mut orders) = (None, Vec::new());
    let seats = rollout::order(facts.document.placement());
    for seat in seats.iter().filter(|seat| matches!(seat.role, Role::Namesrv | Role::Controller)) {
        let cause = match facts.instance(seat.instance.as_str(), &seat.host) {
            Ok(it) if it.is_ready() => continue,
            Ok(it) => {
                let is_due = seat.role == Role::Controller && it.is_held();
                orders.extend(is_due.then(|| order(&seat.host, it, Verb::Start)));
                not_ready(it, &seat.host)
            }
            Err(_) if seat.role == Role::Controller && facts.report.of_host(&seat.host).is_none() => {
                // This cause asks for a person, so it goes before the others.
                waits = None;
                finding::NOT_JOINED.with(&[("host", &seat.host)])
            }
            Err(cause) => cause,
        };
        waits.get_or_insert(cause);
    }
    waits.map_or(Ok(()), |cause| Err(Pause::Wait(Box::new(cause), orders)))
}

/// An instance that leaves the file would keep running. A silent host holds nobody back.
fn stop_controllers(facts: &Facts<'_>) -> Result<(), Pause> {
    let (name, hosts) = (InstanceName::controller(), facts.document.placement().controllers.iter().map(|it| &it.host));
    let known = hosts.filter_map(|host| Some((host, facts.report.instance(name.as_str(), host)?)));
    until_stopped(known.filter(|(_, it)| !it.is_held()).collect())
}
