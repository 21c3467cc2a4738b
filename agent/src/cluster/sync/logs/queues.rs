//! Both ends of `POST /log/GROUP/queues`, by which a member compares its queues with its master's and copies them.

use super::{Logs, PairError, RemoteLog, failed};
use crate::{
    cluster::sync::LinkError,
    host::{presence, web::Refusal},
    rocketmq::tables,
    store::{
        commit_log::{LocalLog, LogError},
        delivered,
        queues::{self, Queue, census},
    },
};
use bytes::{Buf, Bytes};
use rocketmq_agent_domain::{
    admission::{
        census::Census,
        queues::{Difference, ENTRY, Survey, Tables, are_plain, differences, doubt, renumbered},
    },
    desired::Instance,
    vocabulary::{HostName, chain},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    path::Path,
};

/// The most topics and entries in one answer.
const TOPICS: usize = 100;
const ENTRIES: u64 = 50_000;

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Query {
    /// [`queues::stamp`].
    Stamp,
    /// Where the log begins, and the topics with queues; `null` unless the queues have all messages up to this offset.
    Topics(u64),
    Survey(Vec<String>, Range<u64>),
    /// The [`Tables`], as far as they are about these topics.
    Tables(BTreeSet<String>),
    /// The offset of the first entry in 8 bytes, then the entries.
    Entries(String, u32, Range<u64>),
}

fn json(answer: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(answer).unwrap_or_default()
}

impl Logs {
    pub(in crate::cluster::sync) async fn queues(
        &self,
        group: &str,
        from: &HostName,
        query: &[u8],
    ) -> Result<Bytes, Refusal> {
        let (member, query) =
            (self.member(group, from)?, serde_json::from_slice(query).map_err(|error| failed(chain(&error)))?);
        let (log, store) = self
            .log(&member)
            .zip(member.launch.store.clone())
            .ok_or_else(|| failed(text!("it has no store", "它没有存储")))?;
        let dispatched = if matches!(query, Query::Topics(_)) { self.dispatched(&member).await } else { None };
        let is_plain = member.broker.as_ref().is_some_and(|it| are_plain(&it.config));
        let census =
            matches!(query, Query::Tables(_)).then(|| census::note(&member.launch).read().evidence()).flatten();
        let _turn = self.turn.lock().await;
        let answer = log.with(move |files| {
            Ok(match query {
                Query::Stamp => json(&queues::stamp(&store.root)),
                Query::Topics(end) => {
                    // A broker closes its store only if its queues have all messages.
                    let has_all = match dispatched {
                        Some(dispatched) => dispatched >= end,
                        None => !presence::of(&store.abort()).may_be_present() && files.end()? >= end,
                    };
                    let start = files.min().filter(|_| has_all && is_plain);
                    json(&start.map(|start| queues::topics(&store.root).map(|all| (start, all))).transpose()?)
                }
                Query::Survey(topics, window) => {
                    json(&queues::survey(&store.root, &topics[..topics.len().min(TOPICS)], &window)?)
                }
                Query::Tables(topics) => json(&tables(&store.root, topics, census.as_ref())?),
                Query::Entries(topic, queue, range) => {
                    let (first, entries) = Queue::open(&store.root, &topic, queue)?.entries(range, ENTRIES)?;
                    [&first.to_be_bytes()[..], &entries].concat()
                }
            })
        });
        answer.await.map(Bytes::from).map_err(|error| failed(chain(&error)))
    }

    async fn dispatched(&self, member: &Instance) -> Option<u64> {
        let (name, mut all) = (&member.launch.instance, self.dispatches.lock().await);
        let pid = self.pids.borrow().get(name).copied();
        all.entry(name.clone()).or_default().ask(&self.broker(member), pid).await.ok()?
    }
}

fn tables(store: &Path, mut topics: BTreeSet<String>, census: Option<&Census>) -> Result<Tables, LogError> {
    let mut offsets =
        delivered::consumed(store, None).map_err(|error| LogError::read(store, std::io::Error::other(error)))?;
    offsets.retain(|entry, _| entry.split_once('@').is_some_and(|(topic, _)| topics.contains(topic)));
    let mut deleted = BTreeMap::new();
    for topic in &topics {
        let origins = census::origins(store, topic)?;
        // A slave that did not know the topic yet has put its messages into a plain queue, where none belongs.
        let is_batch = origins.is_empty() && presence::of(&store.join("batchconsumequeue").join(topic)).is_present();
        let part = is_batch.then_some(0..u64::MAX).or_else(|| census?.deleted(topic, &origins));
        deleted.extend(part.map(|part| (topic.clone(), part)));
    }
    let deletions = topics.iter().filter_map(|topic| Some((topic.clone(), *census?.deletions.get(topic)?))).collect();
    // A table that cannot be read is no deletion.
    let table = tables::topics(store).ok();
    topics.retain(|topic| table.as_ref().is_none_or(|all| all.contains_key(topic)));
    Ok(Tables { topics, offsets, deleted, deletions })
}

/// The result of a comparison of queues.
#[derive(Debug, Default)]
pub struct QueueComparison {
    pub differences: Vec<Difference>,
    /// The master's tables, as far as they are about the topics that differ.
    pub tables: Tables,
    /// How many queues the member has.
    pub queues: usize,
}

impl RemoteLog {
    pub const PAGE: usize = TOPICS;

    async fn query<T: DeserializeOwned>(&self, query: Query) -> Result<T, LinkError> {
        serde_json::from_slice(&self.post("/queues", json(&query)).await?).map_err(LinkError::Nonsense)
    }

    /// Returns a number that changes when the member there deletes a topic.
    ///
    /// # Errors
    /// The host did not answer, or has an older agent.
    pub async fn stamp(&self) -> Result<u64, LinkError> {
        self.query(Query::Stamp).await
    }

    /// Compares the queues of a local store with this master's, in both logs up to `end`. `None` if the master's
    /// queues may lack messages, or if its agent is older.
    ///
    /// # Errors
    /// The queues of one member cannot be read.
    pub async fn compare_queues(
        &self,
        own: &LocalLog,
        store: &Path,
        end: u64,
    ) -> Result<Option<QueueComparison>, PairError> {
        let (start, topics): (u64, BTreeSet<String>) = match self.query(Query::Topics(end)).await {
            Ok(Some(found)) => found,
            Ok(None) | Err(LinkError::Older) => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        self.compare_topics(own, store, topics, start..end).await
    }

    /// Does the same for these topics and the member's own, whether the master's queues are complete or not.
    ///
    /// # Errors
    /// The queues of one member cannot be read.
    pub async fn compare_topics(
        &self,
        own: &LocalLog,
        store: &Path,
        mut topics: BTreeSet<String>,
        Range { start, end }: Range<u64>,
    ) -> Result<Option<QueueComparison>, PairError> {
        let root = store.to_owned();
        let (own_start, own_topics) = own.with(move |files| Ok((files.min(), queues::topics(&root)?))).await?;
        let Some(window) = own_start.map(|own| own.max(start)..end).filter(|it| !it.is_empty()) else {
            return Ok(None);
        };
        let mut found = QueueComparison::default();
        topics.extend(own_topics);
        for page in Vec::from_iter(topics).chunks(TOPICS).map(<[String]>::to_vec) {
            let master: Survey = self.query(Query::Survey(page.clone(), window.clone())).await?;
            let (root, window) = (store.to_owned(), window.clone());
            let survey = own.with(move |_| queues::survey(&root, &page, &window)).await?;
            found.queues += survey.values().map(|queues| queues.len()).sum::<usize>();
            found.differences.extend(differences(&survey, &master));
        }
        if !found.differences.is_empty() {
            found.tables =
                self.query(Query::Tables(found.differences.iter().map(|it| it.topic.clone()).collect())).await?;
            doubt(&mut found.differences, &found.tables);
        }
        Ok(Some(found))
    }

    /// Returns where the log there begins; `None` if its queues cannot be compared.
    ///
    /// # Errors
    /// The host did not answer, or has an older agent.
    pub async fn start_of_queues(&self) -> Result<Option<u64>, LinkError> {
        let found: Option<(u64, serde::de::IgnoredAny)> = self.query(Query::Topics(0)).await?;
        Ok(found.map(|(start, _)| start))
    }

    /// Returns which of at most [`Self::PAGE`] topics this slave numbers otherwise than a local master, from an offset in
    /// both logs on.
    ///
    /// # Errors
    /// The queues of one member cannot be read.
    pub async fn renumbered(
        &self,
        own: &LocalLog,
        store: &Path,
        topics: &[String],
        start: u64,
    ) -> Result<BTreeSet<String>, PairError> {
        let (root, topics, window) = (store.to_owned(), topics.to_vec(), start..u64::MAX);
        let slave: Survey = self.query(Query::Survey(topics.clone(), window.clone())).await?;
        Ok(renumbered(&slave, &own.with(move |_| queues::survey(&root, &topics, &window)).await?))
    }

    /// Returns the first entries of a range of the master's queue, and the offsets that they have.
    ///
    /// # Errors
    /// The host did not answer, or the queue has changed since the comparison.
    pub async fn entries(&self, topic: &str, queue: u32, range: Range<u64>) -> Result<(Range<u64>, Bytes), LinkError> {
        let Range { start: from, end } = range;
        let mut bytes = self.post("/queues", json(&Query::Entries(topic.to_owned(), queue, range))).await?;
        let offsets = bytes.try_get_u64().ok().map(|first| first..first.saturating_add((bytes.len() / ENTRY) as u64));
        let follows =
            |it: &Range<u64>| (from == 0 || it.start == from) && it.end <= end && (!it.is_empty() || it.end == end);
        let changed = || LinkError::Body(text!("its queue has changed meanwhile", "它的队列在此期间发生了变化"));
        Ok((offsets.filter(follows).ok_or_else(changed)?, bytes))
    }
}
