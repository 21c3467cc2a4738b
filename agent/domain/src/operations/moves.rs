//! Gives groups other masters, one after the other, so that the other groups take the sends meanwhile. The master's own
//! agent drains it in a turn of the roll-out. If no promotion follows, that agent restores the master by itself.

use super::{
    drain, finding,
    membership::Operation,
    step::{Edit, Facts, Memory, Order, Pause, Progress, Question, Verb, in_turn, not_ready},
    tails,
};
use crate::{
    admission,
    cluster_file::without_host,
    health::{
        drained::could_serve,
        fence::Fence,
        finding::USERS_DIFFER,
        report::{InstanceReport, in_words},
        sighting::{Presence, Sighted},
        turn::{self, Phase},
    },
    messages::Finding,
    placement::{Placement, drained::Drained, lineage::hand_overs_from, timeline::Heirs},
    register::document::intent::{Aim, Move},
    vocabulary::{BrokerName, Cause, HostName, Role, Seen},
};
use std::{fmt::Display, time::Duration};

/// A move fails when its heir has lacked messages for so long. One request that fails does not end it.
const LACKS: Duration = Duration::from_secs(15);

pub(super) fn step(aim: &Aim, facts: &Facts<'_>, memory: &mut Memory) -> Progress {
    let placement = facts.document.placement();
    for next in aim.moves() {
        match placement.master(&next.0) {
            None => elect(next, facts, memory)?,
            Some(master) if *master == next.1 => takes_sends(next, facts)?,
            Some(master) => {
                // A host that is replaced may be too ill for the gate of a turn.
                if !matches!(aim, Aim::Replace { .. }) {
                    fence(next, master, facts, memory)?;
                }
                has_everything(next, facts, memory)?;
                let promote = Operation::Promote { group: next.0.clone(), to: Some(next.1.clone()), is_lost: false };
                return Err(Pause::commit(Edit::Operation(promote), aim));
            }
        }
    }
    let (Aim::Replace { host, .. } | Aim::RemoveHost { host, .. }) = aim else { return Ok(Edit::Nothing) };
    // Until a master serves that was promoted earlier, it may need the former one on the host that leaves.
    hand_overs_from(placement, host, |_, _| false).iter().try_for_each(|next| takes_sends(next, facts))?;
    if let Some(group) = placement.masters_on(host).next() {
        return Err(Pause::Failure(text!(
            "{host} has the master of {group} again",
            "{host} 上又有了 {group} 的主节点"
        )));
    }
    facts.leads_nowhere(host)?;
    leaves_nothing(aim, host, facts)?;
    match aim {
        Aim::Replace { by, address, .. } => {
            if facts.topology.needs_every_slave()
                && placement.slaves_on(host).next().is_some()
                && placement.conversion.is_none()
            {
                release(aim, host, facts, memory)?;
            }
            let (lost, by, address) = (host.clone(), by.clone(), address.clone());
            Ok(Edit::Operation(Operation::Replace { lost, by, address, heirs: Heirs::new() }))
        }
        _ => leave(aim, host, facts, memory),
    }
}

/// Judges an heir at the point of no return: it must have all that any consumer group still needs.
fn has_everything(next @ (group, host): &Move, facts: &Facts<'_>, memory: &mut Memory) -> Result<(), Pause> {
    let cause =
        |finding: Finding, found: &dyn Display| finding.with(&[("group", group), ("host", host), ("found", found)]);
    let heir = facts.instance(group.as_str(), host)?;
    if !could_serve(heir) {
        // It may be restarting for a repair, and then cannot say what it has.
        memory.since("heir lacks", false, facts.now);
        return Err(not_ready(heir, host).into());
    }
    let missing = memory.recall(Question::Missing(next.clone()), facts.now)?;
    let lasts = memory.lasts("heir lacks", missing.is_some(), LACKS, facts.now);
    if let Some(cause) = missing.map(|found| cause(finding::HEIR_LACKS, &found)) {
        return Err(if lasts { Pause::Failure(in_words(&cause)) } else { cause.into() });
    }
    if let Some(users) = heir.warnings.iter().find(|it| USERS_DIFFER.is(it)).and_then(|it| it.values.get("users")) {
        return Err(cause(finding::HEIR_ADMITS, users).into());
    }
    // An elected heir does not restart, so its queues must agree before the election.
    let heir = Some(heir).filter(|_| facts.document.placement().is_elected(group));
    let warning = |finding: Finding| heir?.warnings.iter().find(|it| finding.is(it))?.values.get("topics");
    let differs = match (warning(admission::finding::QUEUES_DIFFER), warning(admission::finding::QUEUES_IN_DOUBT)) {
        (Some(topics), _) => Some(topics.clone().into()),
        // This move is the cure.
        (None, Some(_)) => None,
        (None, None) => memory.recall(Question::Numbering(next.clone()), facts.now)?,
    };
    differs.map_or(Ok(()), |found| Err(cause(finding::HEIR_DIFFERS, &found).into()))
}

/// Waits while a host would leave with messages of its own, or with brokers that no agent stops.
fn leaves_nothing(aim: &Aim, host: &HostName, facts: &Facts<'_>) -> Result<(), Cause> {
    let is_silent = facts.report.of_host(host).is_none();
    if is_silent && facts.report.sightings.get(host).is_some_and(|it| it.presence == Presence::Runs) {
        return Err(finding::HOST_SILENT.with(&[("host", host)]));
    }
    for group in facts.document.placement().brokers_on(host).map(|seat| &seat.group) {
        if matches!(facts.report.seen(group.as_str(), host), Seen::Unknown(it) if it.is_none_or(Sighted::may_run)) {
            return Err(finding::MAY_SERVE.with(&[("group", group), ("host", host)]));
        }
    }
    // Only this aim can begin with a lost host. Its preview has named the tails.
    let is_given_up = is_silent && matches!(aim, Aim::RemoveHost { moves, .. } if moves.is_empty());
    if !is_given_up && facts.report.hosts.iter().any(|view| view.host == *host && view.report.is_none()) {
        return Err(finding::HOST_SILENT.with(&[("host", host)]));
    }
    match tails::on(host, facts.document.placement(), facts.report).next() {
        Some(group) if !is_given_up => Err(finding::OWN_TAIL.with(&[("group", group), ("host", host)])),
        _ => Ok(()),
    }
}

/// Drains a host without masters, and waits until no master relies on its slaves for a send or for a second copy.
fn release(aim: &Aim, host: &HostName, facts: &Facts<'_>, memory: &mut Memory) -> Result<(), Pause> {
    if !facts.document.placement().drained.contains_key(host) {
        let force = matches!(aim, Aim::Replace { .. });
        let drain = Operation::Drain { host: host.clone(), drained: Drained::default(), force };
        return Err(Pause::commit(Edit::Operation(drain), aim));
    }
    drain::can_go(host, facts, memory)
}

/// Takes a host without masters out of the file.
fn leave(aim: &Aim, host: &HostName, facts: &Facts<'_>, memory: &mut Memory) -> Progress {
    release(aim, host, facts, memory)?;
    let text = without_host(facts.document.text(), host);
    let failure =
        || Pause::Failure(text!("take {host} out of the cluster file by hand", "请手工把 {host} 从集群文件中去掉"));
    Ok(Edit::File(text.ok_or_else(failure)?, None))
}

/// Waits until no client sends to a group's master, and its slave has everything.
fn fence(next: &Move, host: &HostName, facts: &Facts<'_>, memory: &mut Memory) -> Result<(), Pause> {
    let (placement, master) = (facts.document.placement(), facts.instance(next.0.as_str(), host)?);
    let turn = master.rollout.as_ref().filter(|turn| turn.verb == turn::Verb::HandOver);
    if placement.only_serving_group() == Some(&next.0) || turn.is_some_and(|turn| turn.phase == Phase::Drained) {
        return Ok(());
    }
    if placement.drained.contains_key(host) {
        return drain::clients_have_left(&next.0, host, drain::is_fenced, facts, memory);
    }
    Err(hand_over(master, host, &next.1))
}

fn hand_over(master: &InstanceReport, host: &HostName, to: &HostName) -> Pause {
    let order = Order { host: host.clone(), instance: master.instance.clone(), verb: Verb::HandOver(to.clone()) };
    Pause::Wait(Box::new(in_turn(master, host)), vec![order])
}

/// Waits until the controllers have elected the member on a host, and the former master's turn is over.
fn elect(next @ (group, to): &Move, facts: &Facts<'_>, memory: &mut Memory) -> Result<(), Pause> {
    let hosts = facts.document.placement().members(group).map(|seat| &seat.host);
    let members: Vec<_> = hosts.filter_map(|host| Some((host, facts.report.instance(group.as_str(), host)?))).collect();
    let hands_over = |it: &InstanceReport| it.rollout.as_ref().is_some_and(|turn| turn.verb == turn::Verb::HandOver);
    match members.iter().find(|(host, it)| *host != to && (it.role == Role::Master || hands_over(it))) {
        Some((host, master)) => {
            // A turn that has begun ends in the election without another step.
            if !hands_over(master) || master.rollout.as_ref().is_some_and(|turn| turn.phase == Phase::Waits) {
                has_everything(next, facts, memory)?;
            }
            Err(hand_over(master, host, to))
        }
        None if facts.instance(group.as_str(), to)?.role == Role::Master => Ok(()),
        None => Err(finding::NO_MASTER.with(&[("group", group)]).into()),
    }
}

/// Returns whether the last promotion of a group has not ended. `master` is the report of the promoted member.
///
/// A master on a new disk lacks the mark of its timeline, as an heir does. But it needs another promotion.
pub fn promotion_runs(placement: &Placement, group: &BrokerName, master: &InstanceReport) -> bool {
    let is_new = |number| master.timeline.is_some_and(|own| own < number) || master.fences.contains(&Fence::Promoted);
    placement.timelines.get(group).is_some_and(|timeline| master.role != Role::Master || is_new(timeline.number))
        && !master.reasons.iter().any(|it| admission::finding::MASTER_EMPTY.is(it))
}

fn takes_sends((group, host): &Move, facts: &Facts<'_>) -> Result<(), Cause> {
    let master = facts.instance(group.as_str(), host)?;
    match master.answers && !promotion_runs(facts.document.placement(), group, master) {
        true => Ok(()),
        false => Err(first_sends(group, facts)),
    }
}

/// Returns what keeps a promoted or added master from its first sends.
pub(super) fn first_sends(group: &BrokerName, facts: &Facts<'_>) -> Cause {
    let Some(host) = facts.document.placement().master(group) else {
        return finding::NO_MASTER.with(&[("group", group)]);
    };
    // Its planned stop and start are no news.
    let is_news = |master: &&InstanceReport| {
        let waits = master.reasons.iter().any(|it| admission::finding::ALL.iter().any(|finding| finding.is(it)));
        master.role == Role::Master && master.answers
            || master.failures > 0 && master.pid.is_none()
            || waits
            || master.is_held()
    };
    let why = facts.report.instance(group.as_str(), host).filter(is_news).and_then(|master| master.reasons.first());
    finding::NEW_MASTER.telling(why, &[("group", Some(group)), ("host", Some(host))])
}
