//! Orders the consumers of a newly elected master back to where it began. Its predecessor may have delivered messages
//! that no other member got. A note has the last epoch that needs no order, so an agent that was away catches up.

use super::{Goal, Jvm, TIMEOUT, lease};
use crate::{
    host::clock,
    store::{notes::Note, rewind},
};
use rocketmq_agent_domain::{
    admission::{
        elected::{Epoch, fork_since},
        rewind::Rewind,
    },
    desired::Instance,
    vocabulary::{Fact, Role},
};

/// Returns whether the member has the id of a master. It also has that before its first role.
///
/// # Errors
/// It does not answer, or a note cannot be written.
pub(super) async fn review(jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<bool> {
    let (epochs, is_master) = jvm.broker(instance, TIMEOUT).epochs().await?;
    let note = Note::<Epoch>::new(&instance.launch.directory, "epoch");
    let noted = note.read().unwrap_or_default();
    let Some(last) = epochs.last().filter(|last| noted != Some(**last)) else { return Ok(is_master) };
    let start = jvm.facts().and_then(|it| it.runtime.known()?.min_offset).unwrap_or_default();
    match noted.and_then(|noted| fork_since(noted, &epochs)) {
        Some(_) if is_master && !is_elected(jvm, goal, instance).await => return Ok(true),
        Some(fork) if is_master => {
            rewind::order(&instance.launch, Rewind { is_unfenced: true, ..Rewind::to(fork.max(start), clock::now()) })?;
        }
        Some(_) if !has_watched_master(jvm).await => return Ok(false),
        _ => {}
    }
    note.write(last)?;
    Ok(is_master)
}

async fn is_elected(jvm: &Jvm, goal: &Goal, instance: &Instance) -> bool {
    let Some(expected) = &instance.broker else { return false };
    let (_, state) = lease::ask(jvm, goal, instance, expected).await;
    state.and_then(|it| it.master) == Some(expected.client_address.to_string())
}

/// Returns whether the agent of another member has seen that one lead, and so has given the order.
async fn has_watched_master(jvm: &Jvm) -> bool {
    let hosts = jvm.inputs.peers.others().await;
    let mut all = hosts.values().filter_map(Fact::known).flat_map(|host| &host.instances);
    all.any(|it| it.instance == jvm.name && it.role == Role::Master)
}
