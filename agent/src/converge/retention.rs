//! Follows the retention of a running slave's master. A slave whose next message has expired is restarted, so that its
//! admission begins a new copy. The files of a copy get their age back once the master has deleted its own.

use super::Jvm;
use crate::{
    store::{commit_log::LocalLog, room::lacks_room},
    sync::RemoteLog,
};
use rocketmq_agent_domain::{admission::running::has_gap, vocabulary::Role};
use std::sync::Arc;
use tracing::{debug, warn};

pub(super) async fn run(mut jvm: Jvm) {
    let mut dated_until = 0;
    while let Some(goal) = jvm.round().await {
        let slave = goal.desired.instance(&jvm.name).map(|it| &it.launch).filter(|it| it.role == Role::Slave);
        let Some((store, host, facts)) =
            slave.and_then(|it| Some((it.store.as_ref()?, it.partners.first()?, jvm.facts()?)))
        else {
            continue;
        };
        let start = facts.pairs.first().and_then(|pair| pair.partner.known()?.min_offset).unwrap_or_default();
        let (name, end) = (&jvm.name, facts.runtime.known().map_or(0, |own| own.max_offset));
        if std::mem::replace(&mut dated_until, start) < start {
            let log = LocalLog::new(store.commit_log.clone(), jvm.inputs.account);
            log.with(move |files| files.restore_ages(start)).await.unwrap_or_else(|error| debug!("{name}: {error}"));
        }
        // Without room it runs on, because only then does its own retention free the disk.
        if let Some(book) = jvm.inputs.book.as_ref().filter(|_| has_gap(end, start))
            && let Ok(master) = RemoteLog::new(host.clone(), Arc::clone(book), store.broker.clone()).extent().await
            && lacks_room(&store.commit_log, master.length(), &goal.desired).is_none()
        {
            warn!(instance = %name, "{name}: its log ends at {end}, and its master's begins at {start}");
            return jvm.inputs.cuts.restart(name);
        }
    }
}
