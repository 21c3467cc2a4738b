//! Orders the consumers of a newly elected master back to where it began. Its predecessor may have delivered messages
//! that no other member got. A note has the last epoch that needs no order, so an agent that was away catches up.

use super::{Goal, Jvm, TIMEOUT, lease};
use crate::{
    host::clock,
    rocketmq::remoting::RemotingError,
    store::{commit_log::LocalLog, notes::Note, rewind},
};
use rocketmq_agent_domain::{
    admission::{
        elected::{Epoch, Leader, fork_since},
        rewind::Rewind,
    },
    desired::Instance,
    vocabulary::{Fact, Role, Timestamp},
};
use tracing::error;

#[derive(Default)]
pub(super) struct Review {
    /// The last look could not write, and has said so.
    has_failed: bool,
    /// The newest epoch at the last look.
    pub epoch: Option<Epoch>,
}

impl Review {
    /// Returns whether the member has the id of a master. It also has that before its first role.
    ///
    /// # Errors
    /// It does not answer.
    pub async fn look(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> Result<bool, RemotingError> {
        let (epochs, is_master) = jvm.broker(instance, TIMEOUT).epochs().await?;
        let failure = note(jvm, goal, instance, &epochs, is_master).await.err();
        if let Some(error) = failure.as_ref().filter(|_| !self.has_failed) {
            error!(instance = %jvm.name, "{}: cannot note an election, so consumers may skip messages: {error:#}", jvm.name);
        }
        *self = Self { has_failed: failure.is_some(), epoch: epochs.last().copied() };
        Ok(is_master)
    }
}

async fn note(jvm: &Jvm, goal: &Goal, instance: &Instance, epochs: &[Epoch], is_master: bool) -> anyhow::Result<()> {
    let note = Note::<Epoch>::new(&instance.launch.directory, "epoch");
    let noted = note.read().unwrap_or_default();
    let extent = jvm.facts().and_then(|it| it.runtime.known().map(|it| (it.min_offset, it.max_offset)));
    // The log of a member that the probe has not heard counts as it did before.
    let (start, end) = extent.unwrap_or((None, if noted == Some(Epoch::OPEN) { 0 } else { u64::MAX }));
    let next = epochs.last().map(|last| last.note(is_master, end));
    let Some(next) = next.filter(|next| noted != Some(*next)) else { return Ok(()) };
    if let Some(fork) = noted.and_then(|noted| fork_since(noted, epochs)) {
        let Some(is_owed) = leader(jvm, goal, instance).await.owes_rewind(is_master) else { return Ok(()) };
        if is_owed {
            let (fork, now) = (fork.max(start.unwrap_or_default()), clock::now());
            let at = first_time(jvm, instance, fork).await.map_or(now, |first| first.min(now));
            rewind::order(&instance.launch.directory, Rewind { is_unfenced: true, ..Rewind::of_new_master(fork, at) })?;
        }
    }
    Ok(note.write(&next)?)
}

/// Returns when the first message after an election was stored. This agent may have been away since.
async fn first_time(jvm: &Jvm, instance: &Instance, fork: u64) -> Option<Timestamp> {
    LocalLog::new(instance.launch.store.as_ref()?.commit_log.clone(), jvm.inputs.account).first_time(fork).await.ok()?
}

async fn leader(jvm: &Jvm, goal: &Goal, instance: &Instance) -> Leader {
    let Some(expected) = &instance.broker else { return Leader::Unknown };
    let master = lease::state(jvm, goal, expected).await.ok().and_then(|it| it.master);
    if master == Some(expected.client_address.to_string()) {
        return Leader::Own;
    }
    let Some(other) = expected.others().into_iter().find(|it| master == Some(it.client_address.to_string())) else {
        return Leader::Unknown;
    };
    // Only that host counts: the report of the former master names it as one for some seconds more.
    let hosts = jvm.inputs.peers.others().await;
    let mut all = hosts.get(&other.host).and_then(Fact::known).into_iter().flat_map(|host| &host.instances);
    if all.any(|it| it.instance == jvm.name && it.role == Role::Master) { Leader::Other } else { Leader::Unknown }
}
