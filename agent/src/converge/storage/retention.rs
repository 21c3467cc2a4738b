//! Follows the retention of a running slave's master. A slave whose next message has expired is restarted, so that its
//! admission begins a new copy. The files of a copy get their age back once the master has deleted its own.

use crate::{
    cluster::sync::RemoteLog,
    converge::{Goal, Jvm, ProcessTask},
    store::{commit_log::LocalLog, room::lacks_room},
    supervise::restarts::Reason,
    tasks::Next,
};
use rocketmq_agent_domain::{admission::running::has_gap, desired::Instance, vocabulary::Role};
use std::sync::Arc;
use tracing::warn;

#[derive(Default)]
pub(in crate::converge) struct RetentionWatch {
    /// The files before this offset have their age back.
    dated_until: u64,
}

impl ProcessTask for RetentionWatch {
    fn applies(instance: &Instance) -> bool {
        instance.launch.role == Role::Slave
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let (name, launch) = (&jvm.name, &instance.launch);
        let Some((store, host)) = launch.store.as_ref().zip(launch.partners.first()) else { return Ok(Next::Event) };
        let start = jvm.fact(|it| it.pairs.first()?.partner.known()?.min_offset).unwrap_or_default();
        let (end, mut dated) = (jvm.fact(|it| Some(it.runtime.known()?.max_offset)).unwrap_or_default(), Ok(()));
        if self.dated_until < start {
            let log = LocalLog::new(store.commit_log.clone(), jvm.inputs.account);
            dated = log.with(move |files| files.restore_ages(start)).await.map(|()| self.dated_until = start);
        }
        if let Some(book) = jvm.inputs.book.as_ref().filter(|_| has_gap(end, start)) {
            let master = RemoteLog::new(host.clone(), Arc::clone(book), store.broker.clone()).extent().await?;
            // Without room it runs on, because only then does its own retention free the disk.
            if lacks_room(&store.commit_log, master.length(), &goal.desired).is_none() {
                warn!(instance = %name, "{name}: its log ends at {end}, and its master's begins at {start}");
                jvm.restart(Reason::Retention);
                return Ok(Next::Never);
            }
        }
        Ok(dated.map(|()| Next::Event)?)
    }
}
