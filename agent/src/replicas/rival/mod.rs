//! Compares the stopped brokers of a replaced host with their groups' masters, once after each run. Such a host may ask no
//! agent about a log, so it reads single messages as a client does. The rules are in [`rival`].

use crate::{
    cluster::sync::ledger::Ledger,
    config::inventory::Inventory,
    host::{accounts::Account, unprivileged},
    rocketmq::{
        remoting::{Broker, RemotingError, StoredMessage, TOOLS_CONSUMER_GROUP},
        unread,
    },
    store::{
        commit_log::{LocalLog, LogError, boundary},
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
        rewind::queues,
        rival::{self, Departure},
        seat,
    },
    desired::launch::Launch,
    register::Entry,
    rocketmq::commit_log::Extent,
    vocabulary::{BrokerName, Cause, Timestamp},
};
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::Arc,
};
use tokio::sync::watch;

/// Returns the newest document, if it can be read and gives a broker's place to another host.
pub fn replacement(state_dir: &Path, inventory: &Inventory, launch: &Launch) -> Option<Entry> {
    Ledger::newest(state_dir).ok()?.filter(|it| seat::replaced(it, &inventory.desired.host, &launch.instance).is_some())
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
    rewind::held(launch).presence().is_present().then(|| rival::warning(&launch.instance))
}

/// Holds a rewind if a stopped broker that `entry` replaces was a rival.
///
/// # Errors
/// The master does not answer, or the store or a note cannot be read.
pub async fn compare(entry: &Entry, launch: &Launch, account: Option<Account>) -> anyhow::Result<()> {
    let Some(store) = &launch.store else { return Ok(()) };
    let ran_until = unprivileged::run(account, || offsets::last_saved(&store.root))?;
    let log = LocalLog::new(store.commit_log.clone(), account);
    let (own, compared) = (log.extent().await?, Note::new(&launch.directory, "compared"));
    if compared.read().evidence() == Some((own.end, ran_until)) {
        return Ok(());
    }
    let master = master(entry, &store.broker).await?;
    // A group may have begun on the rival.
    let mut all = delivered::consumed(&store.root, account).unwrap_or_default();
    all.extend(master.consumer_offsets().await?);
    let departure =
        if has_end(&master, &log, &own).await? { None } else { departure((&log, &own), &master, &all).await? };
    if let Some(held) = departure.and_then(|it| it.rewind(ran_until, &all)) {
        let note = rewind::held(launch);
        note.write(&held.after(note.read().known()?))?;
    }
    Ok(compared.write(&(own.end, ran_until))?)
}

/// Returns whether the master's log has this log's last message. Its queues need not: a topic may have been made again.
async fn has_end(master: &Broker, log: &LocalLog, own: &Extent) -> Result<bool, LogError> {
    let Some(before) = own.end.checked_sub(1).filter(|_| !own.is_empty()) else { return Ok(true) };
    let last = log.with(move |files| boundary(files, before)).await?;
    let message = log.with(move |files| files.at(last)).await?;
    Ok(master.message_at(last).await.is_ok_and(|theirs| theirs.is_some_and(|it| it == message)))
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
            let done = compare(&entry, launch, self.account).await;
            next = done.context(launch.instance.clone()).and(next);
        }
        next
    }

    async fn event(&mut self) -> Option<()> {
        self.stopped.changed().await.ok()
    }
}
