//! Orders a rewind when a master starts beside a slave whose queues are not repaired yet. Consumers that have read such a
//! queue hold offsets of other messages, and would skip the master's.

use crate::{
    cluster::sync::RemoteLog,
    converge::{Goal, Jvm, ProcessTask},
    host::clock,
    store::{commit_log::LocalLog, offsets, rewind},
    tasks::Next,
};
use rocketmq_agent_domain::{
    admission::{
        queues::are_plain,
        rewind::{Rewind, queues},
    },
    desired::Instance,
    rocketmq::topics::is_group_of_users,
    vocabulary::Role,
};
use std::{collections::BTreeSet, path::Path, sync::Arc, time::Duration};
use tokio::time::timeout;
use tracing::{debug, warn};

/// The time limit for an answer. It is shorter than a broker's start.
const TIMEOUT: Duration = Duration::from_secs(4);

/// Compares once, while the JVM starts.
pub(in crate::converge) struct NumberingCheck;

impl ProcessTask for NumberingCheck {
    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let has_round = !jvm.inputs.services.borrow().is_empty();
        match jvm.fact(|it| Some(it.config.known().is_none())).or(has_round.then_some(true)) {
            _ if instance.launch.role != Role::Master => {}
            // Before the probe's first round, a running master looks like one that starts.
            None => return Ok(Next::Event),
            Some(true) => order(jvm, instance).await.inspect_err(|error| {
                warn!(instance = %jvm.name, "{}: its consumers' queues are not compared with the slave's: {error:#}", jvm.name);
            })?,
            Some(false) => {}
        }
        Ok(Next::Never)
    }
}

async fn order(jvm: &Jvm, master: &Instance) -> anyhow::Result<()> {
    let (name, account, at) = (&jvm.name, jvm.inputs.account, clock::now());
    let book = jvm.inputs.book.as_ref().filter(|it| it.has_trust());
    let broker = master.broker.as_ref().filter(|it| are_plain(&it.config) && !it.has_tables_in_rocksdb());
    let (Some(book), Some(broker), Some(store)) = (book, broker, &master.launch.store) else { return Ok(()) };
    let (log, ceilings) = (LocalLog::new(store.commit_log.clone(), account), offsets::own(&store.root, account)?);
    let read: BTreeSet<_> = queues(&ceilings).filter(|it| is_group_of_users(it.1)).map(|it| it.0.to_owned()).collect();
    let (read, mut topics) = (Vec::from_iter(read), BTreeSet::new());
    for partner in broker.partners.iter().filter(|_| !read.is_empty()) {
        let slave = RemoteLog::new(partner.host.clone(), Arc::clone(book), broker.group.clone());
        if let Err(error) = compare(&slave, &log, &store.root, &read, &mut topics).await {
            // Other parts of the agent report silent hosts.
            debug!(instance = %name, "{name}: the queues on {} are unknown: {error:#}", partner.host);
        }
    }
    if topics.is_empty() {
        return Ok(());
    }
    warn!(instance = %name, "{name}: its slave has other queues of {topics:?}, so their consumers go back to its own offsets");
    let end = log.extent().await?.end;
    Ok(rewind::order(&master.launch.directory, Rewind::of_renumbered(&topics, ceilings, end, at))?)
}

/// Adds the topics that differ to `found`, which keeps them after an error.
async fn compare(
    slave: &RemoteLog,
    own: &LocalLog,
    store: &Path,
    topics: &[String],
    found: &mut BTreeSet<String>,
) -> anyhow::Result<()> {
    let Some(start) = timeout(TIMEOUT, slave.start_of_queues()).await?? else { return Ok(()) };
    let start = own.with(|files| Ok(files.min())).await?.map_or(start, |own| own.max(start));
    for page in topics.chunks(RemoteLog::PAGE) {
        found.extend(timeout(TIMEOUT, slave.renumbered(own, store, page, start)).await??);
    }
    Ok(())
}
