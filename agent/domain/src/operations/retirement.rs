//! Removes a retiring group: waits until its clients have left and its messages are read, stops its brokers, and takes it
//! out of the cluster file.

use super::{
    drain::clients_have_left,
    finding,
    membership::Operation,
    phases,
    step::{Edit, Facts, Memory, Pause, Progress, Question, not_ready},
};
use crate::{
    health::{fence::Fence, report::InstanceReport},
    register::document::intent::Aim,
    vocabulary::BrokerName,
};
use std::time::Duration;

/// For so long the group must have no unread message. A delayed message that becomes due between the questions of one
/// count is in none of their answers, so this spans two counts.
const READ: Duration = Duration::from_secs(8);

pub(super) fn step(
    group: &BrokerName,
    leave_unread: bool,
    is_read: bool,
    facts: &Facts<'_>,
    memory: &mut Memory,
) -> Progress {
    let placement = facts.document.placement();
    if !placement.retiring.contains_key(group) {
        return Err(Pause::Failure(text!("{group} is not being removed", "{group} 没有在移除中")));
    }
    if !is_read {
        let host = facts.master(group)?;
        let is_fenced = |master: &InstanceReport| master.fences.contains(&Fence::Retiring);
        clients_have_left(group, host, is_fenced, facts, memory)?;
        let master = facts.instance(group.as_str(), host)?;
        if !leave_unread {
            if !master.answers {
                memory.since("read", false, facts.now);
                return Err(not_ready(master, host).into());
            }
            let found = memory.recall(Question::Unread(group.clone()), facts.now)?;
            if !memory.lasts("read", found.is_none(), READ, facts.now) {
                let unread = found.map(|found| finding::UNREAD.with(&[("group", group), ("found", &found)]));
                return Err(unread.unwrap_or_else(|| finding::QUESTION.with(&[])).into());
            }
        }
    }
    // Another operation needs all instances, and the file as it is.
    if let Some(other) = facts.document.intents().find(|it| !matches!(it.aim, Aim::RemoveGroup { .. })) {
        return Err(finding::OTHER_OPERATION.with(&[("name", &other.aim.name())]).into());
    }
    if facts.document.trial().is_some() {
        return Err(finding::ON_TRIAL.with(&[]).into());
    }
    if !is_read {
        let aim = Aim::RemoveGroup { group: group.clone(), leave_unread, is_read: true };
        return Err(Pause::commit(Edit::Nothing, &aim));
    }
    phases::stop_group(group, facts)?;
    Ok(Edit::Operation(Operation::RemoveGroup { group: group.clone() }))
}
