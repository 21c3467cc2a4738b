//! Sends the long timers again that a master's wheel has lost. `rocketmq_agent_domain::resend::Orphans` has the reason.
//! It needs no journal: the next search finds the copies that this one has sent.

use super::{Entry, master, sender};
use crate::{
    host::{accounts::Account, clock},
    rocketmq::remoting::{Broker, OutgoingMessage},
    store::{
        commit_log::{LocalLog, Source},
        timers,
    },
};
use rocketmq_agent_domain::{
    desired::launch::StoreIdentity,
    resend::{Orphans, Progress, revival},
};

/// Searches a master's store, and sends what it finds to that master.
///
/// # Errors
/// The store cannot be read, or the master takes no sends now.
pub async fn revive(
    mut search: Orphans,
    store: &StoreIdentity,
    account: Option<Account>,
    master: &Broker,
) -> anyhow::Result<Progress> {
    let (log, root) = (LocalLog::new(store.commit_log.clone(), account).uncached(), store.root.clone());
    let found = log.with(move |messages| {
        timers::read_all(&root, |record| {
            if search.needs(record)
                && let Some(entry) = Entry::parse(0, messages.bytes(record.message.clone())?)
            {
                search.see(record, &entry.record());
            }
            Ok(())
        })?;
        Ok(search.messages())
    });
    let (found, mut progress) = (found.await?, Progress::default());
    if found.is_empty() {
        return Ok(progress);
    }
    let destination = master::destination(master, &store.broker).await?;
    for range in found {
        let Some(entry) = Entry::parse(0, log.bytes(range).await?) else { continue };
        let obstacle = match revival(&entry.record(), &destination, clock::now()) {
            Ok(Some(to)) => sender::send(master, OutgoingMessage::again(&entry.message, to)).await?,
            Ok(None) => continue,
            Err(obstacle) => Some(obstacle),
        };
        match obstacle {
            Some(obstacle) => progress.keep(obstacle, entry.record().real_topic()),
            None => progress.sent += 1,
        }
    }
    Ok(progress)
}
