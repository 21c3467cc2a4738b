//! Restarts a slave with the order to set its store aside. Its admission carries the order out, and records that.

use super::step::{Edit, Facts, Order, Pause, Progress, Verb, in_turn, not_ready};
use crate::{
    admission::finding::{RESYNC_IN_PLACE, RESYNC_WOULD_LOSE},
    health::{
        report::in_words,
        turn::{self, Phase},
    },
    register::document::intent::Resync,
    rollout::finding::IN_FLIGHT,
};

pub(super) fn step(resync: &Resync, facts: &Facts<'_>) -> Progress {
    let Resync { host, group, last, gives_up_from, is_at_once, waits } = resync;
    let master = facts.master(group)?;
    if master == host {
        return Err(Pause::Failure(text!("{group} is no slave on {host}", "{group} 在 {host} 上不是从节点")));
    }
    let slave = facts.instance(group.as_str(), host)?;
    if slave.resynced_at != *last {
        // A large store takes longer than an operation may, and needs none any more.
        return if slave.answers || slave.reasons.iter().any(|cause| RESYNC_IN_PLACE.is(cause)) {
            Ok(Edit::Nothing)
        } else {
            Err(not_ready(slave, host).into())
        };
    }
    let turn = slave.rollout.as_ref().filter(|turn| turn.verb == turn::Verb::Restart);
    let gate = turn.filter(|turn| turn.phase == Phase::Waits && !waits).and_then(|turn| turn.waits.as_ref());
    let loss = slave.reasons.iter().find(|cause| RESYNC_WOULD_LOSE.is(cause));
    if let Some(cause) = loss.or(gate.filter(|cause| !IN_FLIGHT.is(cause))) {
        return Err(Pause::Failure(in_words(cause)));
    }
    // Without the master's agent, the slave would start on the store that it has.
    facts.instance(group.as_str(), master)?;
    let verb = Verb::Resync { runs: slave.pid.is_some(), is_at_once: *is_at_once, gives_up_from: *gives_up_from };
    let cause = if turn.is_some() { in_turn(slave, host) } else { not_ready(slave, host) };
    Err(Pause::Wait(Box::new(cause), vec![Order { host: host.clone(), instance: slave.instance.clone(), verb }]))
}
