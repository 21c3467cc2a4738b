//! Chooses the next step of an operation by its kind.

use super::{
    adoption, conversion, drain, finding, moves, phases, precedence, resync, retirement,
    running::Running,
    step::{Amendment, Facts, Memory, PATIENCE, Pause, Progress, Step, given_up},
    upgrade,
};
use crate::register::document::intent::{Aim, Intent, Outcome};

/// Returns the next step of an operation.
pub fn step(operation: &Running, facts: &Facts<'_>, memory: &mut Memory) -> Step {
    memory.enter(facts.document.generation(), drain::FENCED);
    if let Some(cause) = facts.report.hands_off().filter(|_| matches!(operation, Running::Intent(_))) {
        return Step::Wait(cause, Vec::new());
    }
    let progress = match operation {
        Running::Intent(intent) => of_intent(intent, facts, memory),
        Running::Drain(host) | Running::Undrain(host) => drain::step(host, facts, memory),
        Running::Promotion(group) | Running::NewGroup(group) => Err(moves::first_sends(group, facts).into()),
    };
    let (document, name) = (facts.document, operation.name());
    Step::Commit(match (progress, operation) {
        (Err(Pause::Wait(cause, orders)), _) => return Step::Wait(*cause, orders),
        (Err(Pause::Ask(question)), _) => return Step::Ask(question),
        (Err(Pause::Commit(next)), _) => {
            let ((edit, aim), message) = (*next, text!("{name}: next step", "{name}：下一步"));
            Amendment { edit, intents: precedence::with(document, &name, |it| it.aim = aim), message }
        }
        (Err(Pause::Failure(why)), Running::Intent(intent)) => precedence::ending(document, intent, memory.fail(why)),
        (Err(Pause::Failure(why)), _) => return Step::Wait(finding::COMMIT.with(&[("why", &why)]), Vec::new()),
        (Ok(edit), _) => {
            let intents = precedence::with(document, &name, |it| it.outcome = Some(Outcome::Done));
            Amendment { edit, intents, message: text!("{name} is done", "{name} 已完成") }
        }
    })
}

fn of_intent(intent: &Intent, facts: &Facts<'_>, memory: &mut Memory) -> Progress {
    if let Some(why) = &memory.failure {
        return Err(Pause::Failure(why.clone()));
    }
    let aim = &intent.aim;
    let progress = match aim {
        Aim::Switchover(_) | Aim::Rebalance(_) | Aim::Replace { .. } | Aim::RemoveHost { .. } => {
            moves::step(aim, facts, memory)
        }
        Aim::Stop(boots) => phases::stop(boots, facts, memory),
        Aim::Start(None) => phases::start(None, facts),
        Aim::Start(Some(group)) => phases::start(Some(group), facts).and_then(|_| retirement::take_back(group, facts)),
        Aim::Resync(it) if !it.waits => resync::step(it, facts),
        // These take as long as consumers and restarts do. They have limits and ways out of their own.
        Aim::RemoveGroup { group, leave_unread, is_read } => {
            return retirement::step(group, *leave_unread, *is_read, facts, memory);
        }
        Aim::Resync(it) => return resync::step(it, facts),
        Aim::Adopt | Aim::GiveBack => return adoption::step(*aim == Aim::Adopt, facts),
        Aim::Convert(mode) => return conversion::step(*mode, facts, memory),
        Aim::Upgrade(it) => return upgrade::step(it, facts, memory),
    };
    match (memory.lasts("runs", true, PATIENCE, facts.now), progress) {
        (true, Err(Pause::Wait(cause, _))) => Err(given_up(&cause, PATIENCE)),
        (_, progress) => progress,
    }
}
