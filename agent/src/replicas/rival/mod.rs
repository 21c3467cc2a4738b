//! Compares the stopped brokers of a replaced host with their groups' masters, once after each run. Such a host may ask no
//! agent about a log, so it reads single messages as a client does. The rules are in [`rival`].

use crate::{
    cluster::sync::ledger::{Ledger, LedgerError},
    config::inventory::Inventory,
    host::{accounts::Account, unprivileged},
    rocketmq::{
        remoting::{Broker, RemotingError, StoredMessage, TOOLS_CONSUMER_GROUP},
        unread,
    },
    store::{
        binds,
        commit_log::{LocalLog, boundary},
        delivered,
        notes::Note,
        offsets, rewind,
    },
    tasks::{Next, Task},
};
use anyhow::Context;
use rocketmq_agent_domain::{
    admission::{
        offsets::Offsets,
        rewind::{HeldRewind, queues},
        rival::{self, Departure},
        seat,
    },
    desired::launch::Launch,
    register::Entry,
    rocketmq::commit_log::Extent,
    vocabulary::{BrokerName, Cause, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::Arc,
};
use tokio::sync::watch;

/// What was found after a broker's last run.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Comparison {
    end: u64,
    ran_until: Option<Timestamp>,
    /// The master has this log's last message.
    is_copied: bool,
}

fn compared(launch: &Launch) -> Note<Comparison> {
    Note::new(&launch.directory, "compared")
}

/// The result of a comparison.
#[derive(Debug, Default)]
pub struct Verdict {
    comparison: Option<Comparison>,
    /// The rewind that no earlier comparison has found.
    rewind: Option<HeldRewind>,
}

impl Verdict {
    /// Returns whether the master lacks this store's last message.
    pub fn has_own_messages(&self) -> bool {
        self.comparison.is_some_and(|it| !it.is_copied)
    }

    /// Returns the warning for a rewind of this comparison, or of an earlier one.
    pub fn warning(&self, launch: &Launch) -> Option<Cause> {
        self.rewind.as_ref().map(|_| rival::warning(&launch.instance)).or_else(|| warning(launch))
    }
}

/// Returns the newest document, if it gives a broker's place to another host.
///
/// # Errors
/// The ledger cannot be read.
pub fn replacement(state_dir: &Path, inventory: &Inventory, launch: &Launch) -> Result<Option<Entry>, LedgerError> {
    Ok(Ledger::newest(state_dir)?.filter(|it| seat::replaced(it, &inventory.desired.host, &launch.instance).is_some()))
}

/// Returns a group's master by a document that this host does not work from.
///
/// # Errors
/// No NameServer names one, or this agent cannot read the document's cluster file.
pub async fn master(entry: &Entry, group: &BrokerName) -> anyhow::Result<Broker> {
    let topology = entry.document().taken_topology();
    let topology = topology.context(text!("this agent cannot read the cluster file", "这个 agent 读不了集群文件"))?;
    unread::master(group, &topology, entry.document().placement()).await
}

/// Returns the warning of a replaced broker whose rewind waits for a person.
pub fn warning(launch: &Launch) -> Option<Cause> {
    rewind::held(launch).presence().may_be_present().then(|| rival::warning(&launch.instance))
}

/// Holds a rewind if a stopped broker that `entry` replaces was a rival.
///
/// # Errors
/// As for [`examine`], or a note cannot be written.
pub async fn compare(
    entry: &Entry,
    launch: &Launch,
    state_dir: &Path,
    account: Option<Account>,
) -> anyhow::Result<Verdict> {
    let verdict = examine(entry, launch, state_dir, account).await?;
    if let Some(held) = verdict.rewind.clone() {
        let note = rewind::held(launch);
        note.write(&held.after(note.read().known()?))?;
    }
    // An earlier result needs no write, so it also holds on a disk that has become read-only.
    if let Some(new) = verdict.comparison.filter(|it| compared(launch).read().evidence() != Some(*it)) {
        compared(launch).write(&new)?;
    }
    Ok(verdict)
}

/// Compares a stopped broker that `entry` replaces with its group's master, and writes nothing.
///
/// # Errors
/// The master does not answer, or the store is not mounted or cannot be read.
pub async fn examine(
    entry: &Entry,
    launch: &Launch,
    state_dir: &Path,
    account: Option<Account>,
) -> anyhow::Result<Verdict> {
    let Some(store) = &launch.store else { return Ok(Verdict::default()) };
    binds::require(launch, state_dir)?;
    let ran_until = unprivileged::run(account, || offsets::last_saved(&store.root))?;
    let log = LocalLog::new(store.commit_log.clone(), account);
    let own = log.extent().await?;
    if let Some(before) = compared(launch).read().evidence().filter(|it| (it.end, it.ran_until) == (own.end, ran_until))
    {
        return Ok(Verdict { comparison: Some(before), rewind: None });
    }
    let master = master(entry, &store.broker).await?;
    let is_copied = has_end(&master, &log, &own).await?;
    let mut verdict = Verdict { comparison: Some(Comparison { end: own.end, ran_until, is_copied }), rewind: None };
    if !is_copied {
        // A group may have begun on the rival.
        let mut all = delivered::consumed(&store.root, account)?;
        all.extend(master.consumer_offsets().await?);
        verdict.rewind = departure((&log, &own), &master, &all).await?.and_then(|it| it.rewind(ran_until, &all));
    }
    Ok(verdict)
}

/// Returns whether the master's log has this log's last message. Its queues need not: a topic may have been made again.
async fn has_end(master: &Broker, log: &LocalLog, own: &Extent) -> anyhow::Result<bool> {
    let Some(before) = own.end.checked_sub(1).filter(|_| !own.is_empty()) else { return Ok(true) };
    let last = log.with(move |files| boundary(files, before)).await?;
    let message = log.with(move |files| files.at(last)).await?;
    match master.message_at(last).await {
        // In the middle of another message the broker takes any four bytes for the size, and may send more than a frame holds.
        Err(RemotingError::Malformed { .. }) => Ok(false),
        theirs => Ok(theirs?.is_some_and(|it| it == message)),
    }
}

/// Finds, by halving, the first message in the queues of `offsets` that the master does not have at the same place.
async fn departure(
    (log, own): (&LocalLog, &Extent),
    master: &Broker,
    offsets: &Offsets,
) -> anyhow::Result<Option<Departure>> {
    let topics = master.topics().await?;
    let is_readable = |(topic, queue): &(String, u32)| {
        topics.get(topic).is_some_and(|it| it.perm.is_readable() && *queue < it.read_queue_nums)
    };
    let read: Arc<BTreeSet<_>> =
        Arc::new(queues(offsets).map(|(topic, _, queue, _)| (topic.to_owned(), queue)).filter(is_readable).collect());
    let theirs = master.log_ends().await?.min_offset.and_then(|it| u64::try_from(it).ok());
    let (mut from, mut to) = (own.min.max(theirs).unwrap_or_default(), own.end);
    let (mut shared_at, mut differs) = (None, false);
    while from < to && !read.is_empty() {
        let middle = from + (to - from) / 2;
        match log.first_of(Arc::clone(&read), from, middle..to).await? {
            Some((message, end)) if has(master, &message).await? => {
                (from, shared_at) = (end, u64::try_from(message.store_timestamp_ms).ok().map(Timestamp));
            }
            found => (to, differs) = (middle, differs || found.is_some()),
        }
    }
    if !differs {
        return Ok(None);
    }
    let mut queues = log.queues_at(from).await?;
    queues.retain(|queue, _| read.contains(queue));
    // The logs may have parted in files that one of them has deleted.
    for ((topic, queue), fork) in queues.iter_mut().filter(|_| shared_at.is_none()) {
        *fork = master.min_offset(topic, *queue).await?;
    }
    Ok(Some(Departure { shared_at, queues }))
}

async fn has(master: &Broker, own: &StoredMessage) -> Result<bool, RemotingError> {
    let found = master.pull(TOOLS_CONSUMER_GROUP, &own.topic, own.queue_id, own.queue_offset, 1).await?;
    Ok(found.messages.first() == Some(own))
}

/// The task that compares them.
pub struct Rivals {
    /// The replaced brokers that have stopped.
    pub stopped: watch::Receiver<Vec<Launch>>,
    pub state_dir: PathBuf,
    pub account: Option<Account>,
}

impl Task for Rivals {
    const FIRST: Next = Next::Dormant;

    async fn pass(&mut self) -> anyhow::Result<Next> {
        let (all, mut next) = (self.stopped.borrow_and_update().clone(), Ok(Next::Dormant));
        let Some(entry) = Ledger::newest(&self.state_dir)? else { return next };
        for launch in &all {
            let done = compare(&entry, launch, &self.state_dir, self.account).await;
            next = done.context(launch.instance.clone()).and(next);
        }
        next
    }

    async fn event(&mut self) -> Option<()> {
        self.stopped.changed().await.ok()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        rocketmq::remoting::{
            Client, RemotingCommand,
            scripted_peer::{ScriptedPeer, answer_to},
        },
        store::commit_log::tests::{log, message, store},
    };
    use std::time::Duration;

    #[tokio::test]
    async fn a_refused_request_does_not_show_that_the_master_lacks_a_message() {
        let folder = tempfile::tempdir().unwrap();
        let local = store(folder.path(), &log(&[200, 300], 1));
        let (own, timeout, mut found) = (local.extent().await.unwrap(), Duration::from_secs(20), Vec::new());
        // The same message, another one, none, and SYSTEM_BUSY.
        for (code, body) in [(0, message(200, 300, 1)), (0, message(200, 300, 2)), (1, vec![]), (2, vec![])] {
            let peer = ScriptedPeer::answering(move |request| {
                Some(RemotingCommand { code, body: body.clone().into(), ..answer_to(request) })
            })
            .await;
            found.push(has_end(&Broker::new(&Client::new(timeout), &peer.address, timeout), &local, &own).await.ok());
        }
        assert_eq!(found, [Some(true), Some(false), Some(false), None]);
    }
}
