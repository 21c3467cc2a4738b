//! Gives a stopped member those queues of its master that differ from its own.

use super::seeker::Seeker;
use crate::{
    cluster::sync::{LinkError, PairError, QueueComparison, RemoteLog},
    host::{clock, presence},
    store::{
        commit_log, copies, delivered, mark, master_tables,
        queues::{QueueTail, Replacement},
    },
};
use anyhow::bail;
use rocketmq_agent_domain::{
    admission::{
        branch::Part,
        queue_repair::is_dormant,
        queues::{Difference, Kind, are_plain, has_only_files},
    },
    health::report::in_words,
    rocketmq::file_lengths::QUEUE,
    vocabulary::{HostName, Role, Timestamp, chain},
};
use std::collections::BTreeSet;
use tracing::{info, warn};

impl Seeker<'_> {
    /// Returns whether the repair relies on the broker's recovery.
    pub(super) async fn repair_queues(&self, master: &HostName, end: u64, is_resync: bool) -> anyhow::Result<bool> {
        let Some(config) = self.facts.instance.broker.as_ref().map(|it| &it.config).filter(|it| are_plain(it)) else {
            return Ok(true);
        };
        let (name, store, master) = (self.name(), &self.store.root, self.log_on(master)?);
        let Some(mut found) = self.compare_queues(master, end).await? else { return Ok(true) };
        // With controllers, the queues end at the last confirmed message.
        let may_lag = self.launch.role == Role::Member || self.in_store(|store| presence::known(&store.abort()))??;
        found.differences.retain(|it| is_resync || it.needs_repair(may_lag));
        let file_size = config
            .get(QUEUE.name_in(self.facts.instance.version))
            .and_then(|it| it.parse().ok())
            .unwrap_or(QUEUE.default);
        let work = |difference: Difference| Replacement { store: store.clone(), difference, file_size };
        let refilled = Vec::from_iter(found.differences.iter().filter(|it| it.kind == Kind::Refilled && !is_resync));
        for topic in refilled.chunk_by(|one, other| one.topic == other.topic) {
            self.keep_earlier(topic.iter().map(|it| work((*it).clone())).collect()).await?;
        }
        // The offsets go first: once the queues agree, nothing shows that they belong to others.
        let topics: BTreeSet<&str> =
            found.differences.iter().filter(|it| it.own.offsets.end > 0).map(|it| it.topic.as_str()).collect();
        // No consumer reads a topic that stays deleted.
        let may_have_consumers_ahead = |it: &Difference| it.may_be_longer() && !is_dormant(it, &found.tables);
        if self.launch.role == Role::Master && found.differences.iter().any(may_have_consumers_ahead) {
            mark::requeued(self.launch).write(&())?;
        }
        if !topics.is_empty() {
            delivered::replace(store, self.admission.account, &topics, &found.tables.offsets)?;
            // A full disk must not keep the member down for the sake of a copy.
            if let Err(error) = copies::keep_edited(self.launch, self.admission.account) {
                warn!(instance = %name, "{name}: its repaired offsets may count as lost: {}", chain(&error));
            }
        }
        let has_batch_queue = master_tables::may_have_batch_queue(self.launch, &topics);
        if has_batch_queue {
            // Only the broker's recovery builds the batch queue, and only if it knows the topic.
            if self.launch.role != Role::Master {
                self.take_tables();
            }
            self.leave_open().await?;
        }
        let now = clock::now();
        for difference in found.differences {
            let (topic, queue) = (&difference.topic, difference.queue);
            let (own, theirs) = (&difference.own.offsets, &difference.master.offsets);
            info!(instance = %name, "{name}: takes queue {queue} of {topic} from its master: offsets {theirs:?} instead of {own:?}");
            self.replace_queue(master, work(difference), now).await?;
        }
        Ok(has_batch_queue)
    }

    /// Closes the store again, if the master has all entries for the [`Self::tail`]. The store has the master's topics.
    pub(super) async fn spare_recovery(&self, master: &RemoteLog, tail: Option<u64>) -> anyhow::Result<()> {
        let is_plain = self.facts.instance.broker.as_ref().is_some_and(|it| has_only_files(&it.config));
        let (Some(from), store) = (tail.filter(|_| is_plain), self.store.root.clone()) else { return Ok(()) };
        let Some(tails) = self.log.with(move |log| QueueTail::all(&store, log, from)).await? else { return Ok(()) };
        for tail in tails {
            let (_, entries) = master.entries(&tail.topic, tail.queue, tail.offsets()).await?;
            if !self.in_store(|store| tail.append(&store.root, &entries))?? {
                return Ok(());
            }
        }
        Ok(self.in_store(|store| commit_log::close(&store.root))??)
    }

    /// A promoted slave is never compared again. So it takes the renewed queues of an old master that has crashed too.
    async fn compare_queues(&self, master: &RemoteLog, end: u64) -> Result<Option<QueueComparison>, PairError> {
        let whole = master.compare_queues(&self.log, &self.store.root, end).await?;
        if whole.is_some() || self.launch.role != Role::Master {
            return Ok(whole);
        }
        let start = master.extent().await?.offsets().start;
        let mut found = match master.compare_topics(&self.log, &self.store.root, BTreeSet::new(), start..end).await {
            Err(PairError::Other(LinkError::Older)) => None,
            found => found?,
        };
        found.iter_mut().for_each(|it| it.differences.retain(Difference::is_renewal));
        Ok(found)
    }

    async fn replace_queue(&self, master: &RemoteLog, work: Replacement, now: Timestamp) -> anyhow::Result<()> {
        self.in_store(|_| work.begin())??;
        let (mut next, Difference { topic, queue, master: span, .. }) = (0, &work.difference);
        while next < span.offsets.end {
            let (offsets, entries) = master.entries(topic, *queue, next..span.offsets.end).await?;
            self.in_store(|_| work.append(offsets.start, &entries))??;
            next = offsets.end;
        }
        let (hidden, work) = self.log.with(move |log| Ok((work.hidden(log)?, work))).await?;
        self.keep(hidden, true).await?;
        Ok(self.log.with(move |_| work.finish(now)).await?)
    }

    /// Leaves the messages from before a topic's new beginning to a person, who knows whether it was deleted.
    async fn keep_earlier(&self, queues: Vec<Replacement>) -> anyhow::Result<()> {
        let earlier = self.log.with(move |log| {
            let mut all = Part::default();
            queues.iter().try_for_each(|it| it.earlier(log).map(|part| all.merge(part))).map(|()| all)
        });
        self.keep(earlier.await?, false).await
    }

    async fn keep(&self, part: Part, is_resent: bool) -> anyhow::Result<()> {
        if part.ranges.is_empty() {
            return Ok(());
        }
        // One copy is set aside, and one comes back through the master.
        if let Some(cause) = self.lacks_room(part.ranges.iter().map(|it| 2 * (it.end - it.start)).sum()) {
            bail!(in_words(&cause));
        }
        self.copy_out(part, is_resent).await.map(drop)
    }
}
