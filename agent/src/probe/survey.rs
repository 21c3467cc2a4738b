//! Counts what each consumer group has not got from one broker. The broker's own count leaves out queues that are not
//! readable and topics that the last heartbeat lacked, and it includes expired messages.

use super::TIMEOUT;
use crate::{
    host::clock,
    rocketmq::{
        readers::ask_members,
        remoting::{Broker, Client, RemotingError, RequestCode, TOOLS_CONSUMER_GROUP, TopicConfig},
        spans::{Doubt, USUAL_QUEUES, queue_count, span, start},
    },
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    admission::offsets::Offsets,
    health::{
        consumers::{Backlog, DEAD_LETTERS, Progress, Reading, Stillness, unread},
        readers::{Duplicates, Reader, Readers},
    },
    rocketmq::store::retention,
    topology::{Declared, Thresholds},
    vocabulary::Timestamp,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// The pause before a request for one offset. A request about a whole group costs a broker so many of these.
const PACE: Duration = Duration::from_millis(50);
const GROUP_COST: u32 = 4;
/// A group that has read a message of this age is not behind enough to fetch its oldest unread message for.
const RECENT: Duration = Duration::from_secs(60);
/// The most queues of a topic whose oldest unread message is fetched.
const DATED: usize = 4;
/// The most other brokers that are asked which topics a group reads.
const NEIGHBOURS: usize = 3;
/// How long the subscriptions of the same members count.
const REMEMBERED: Duration = Duration::from_secs(1800);
/// RocketMQ's own consumer groups begin like this (`MixAll.CID_RMQ_SYS_PREFIX`).
const SYSTEM: &str = "CID_RMQ_SYS_";
/// 5.x notes the slowest member of a broadcasting group under such a name (`BroadcastOffsetManager`). It is no group.
const BROADCAST: &str = "@broadcast";

/// Looks at the consumer groups of one broker, and remembers which queues stand still.
#[derive(Debug, Default)]
pub struct Survey {
    /// Leave the broker time between requests, and ask nothing more about an idle group that has read everything. Such a
    /// survey is repeated, so it reports members with one id only when they last.
    is_gentle: bool,
    /// A person has named the groups, and their members are asked even just after a rebalance.
    is_by_name: bool,
    /// A broker does not know the clients of a proxy.
    proxies: Vec<Broker>,
    /// A group that reads a topic on one of these waits for it here too.
    neighbours: Vec<Broker>,
    groups: BTreeMap<String, Memory>,
    /// For each topic: its configured queues, and those that may have messages.
    extents: BTreeMap<String, (u32, u32)>,
}

#[derive(Debug, Default)]
struct Memory {
    stillness: Stillness,
    /// The sum of its offsets.
    position: i64,
    has_flaw: bool,
    duplicates: Duplicates,
    /// Its members have not been asked yet.
    is_unsettled: bool,
    /// When they were asked, a digest of who they were, and whether all answered.
    question: Option<(Instant, u64, bool)>,
}

/// A broker with the tables that one survey reads once.
struct Source<'b> {
    broker: &'b Broker,
    offsets: Offsets,
    topics: BTreeMap<String, TopicConfig>,
    retention: Option<Duration>,
}

/// Returns the groups that have offsets on a broker, and no entry. A group of light queues never has one.
async fn deleted_groups<'o>(broker: &Broker, offsets: &'o Offsets) -> Result<BTreeSet<&'o str>, RemotingError> {
    let known = BTreeSet::from_iter(broker.names(RequestCode::GetAllSubscriptionGroupConfig).await?);
    let readers = offsets.keys().filter_map(|entry| Some(entry.split_once('@')?.1));
    Ok(readers.filter(|it| !known.contains(*it) && !it.starts_with("%LMQ%")).collect())
}

impl Survey {
    pub fn gentle() -> Self {
        Self { is_gentle: true, ..Self::default() }
    }

    pub fn new(is_by_name: bool) -> Self {
        Self { is_by_name, ..Self::default() }
    }

    /// Counts the clients of these proxies too.
    pub fn through(&mut self, client: &Client, proxies: &[SocketAddr]) -> &mut Self {
        self.proxies = proxies.iter().map(|it| Broker::new(client, it.to_string(), TIMEOUT)).collect();
        self
    }

    /// Returns whether a group's members are still to be asked or counted.
    pub fn has_questions(&self) -> bool {
        self.groups.values().any(|it| it.is_unsettled || it.duplicates.are_in_doubt())
    }

    /// Takes the brokers of the other groups.
    pub fn beside(&mut self, others: impl Iterator<Item = Broker>) -> &mut Self {
        self.neighbours = others.take(NEIGHBOURS).collect();
        self
    }

    /// Returns the backlogs of these consumer groups, or of all that have an offset.
    ///
    /// # Errors
    /// The broker does not answer.
    pub async fn of(
        &mut self,
        broker: &Broker,
        only: &[String],
        declared: &Declared,
    ) -> Result<Vec<Backlog>, RemotingError> {
        let offsets = broker.consumer_offsets().await?;
        let groups = self.topics_by_group(&offsets, only).await;
        self.groups.retain(|group, _| groups.contains_key(group));
        if groups.is_empty() {
            return Ok(Vec::new());
        }
        let retention = retention(&broker.config().await?);
        let (source, mut all) = (Source { broker, offsets, topics: broker.topics().await?, retention }, Vec::new());
        self.extents.retain(|topic, _| source.topics.contains_key(topic));
        let deleted = deleted_groups(broker, &source.offsets).await?;
        for (group, topics) in &groups {
            let (thresholds, dead) = (declared.thresholds_of(group), format!("{DEAD_LETTERS}{group}"));
            all.extend(match self.of_group(&source, group, topics, &thresholds).await {
                // One late answer must not void a survey of minutes, and end its findings.
                Err(_) if self.is_gentle => self.of_group(&source, group, topics, &thresholds).await?,
                found => found?,
            });
            // A group that reads its own dead letters has a backlog of them already.
            if source.topics.contains_key(&dead) && !topics.contains(&dead) {
                self.pause(3).await;
                let count = unread(&span(broker, &dead, 0, Doubt::Include).await?, 0);
                all.extend((count > 0).then(|| Backlog::new(group, &dead, count, &thresholds)));
            }
        }
        all.iter_mut().for_each(|it| {
            it.is_deleted = deleted.contains(it.group.as_str()) && it.consumers.is_none_or(|count| count == 0)
        });
        Ok(all)
    }

    async fn topics_by_group(&self, own: &Offsets, only: &[String]) -> BTreeMap<String, BTreeSet<String>> {
        let mut groups: BTreeMap<_, BTreeSet<_>> = only.iter().map(|it| (it.clone(), BTreeSet::new())).collect();
        let mut add = |offsets: &Offsets| {
            for (topic, group) in offsets.keys().filter_map(|entry| entry.split_once('@')) {
                let is_wanted = only.is_empty() || groups.contains_key(group);
                if is_wanted
                    && !group.starts_with(SYSTEM)
                    && !group.ends_with(BROADCAST)
                    && group != TOOLS_CONSUMER_GROUP
                {
                    groups.entry(group.to_owned()).or_default().insert(topic.to_owned());
                }
            }
        };
        add(own);
        for neighbour in &self.neighbours {
            neighbour.consumer_offsets().await.iter().for_each(&mut add);
        }
        groups
    }

    async fn of_group(
        &mut self,
        source: &Source<'_>,
        group: &str,
        topics: &BTreeSet<String>,
        thresholds: &Thresholds,
    ) -> Result<Vec<Backlog>, RemotingError> {
        self.pause(GROUP_COST).await;
        let mut reading = source.broker.progress(group).await?;
        let position = reading.queues.iter().fold(0, |sum: i64, it| sum.wrapping_add(it.offset));
        let is_listed =
            |topic: &String| !source.topics.contains_key(topic) || reading.queues.iter().any(|it| it.topic == *topic);
        let is_read = reading.queues.iter().all(|it| it.lag() == 0) && topics.iter().all(is_listed);
        let is_idle = self
            .groups
            .get(group)
            .map_or(position == 0, |it| it.position == position && !it.has_flaw && !it.is_unsettled);
        if !(self.is_gentle && is_read && is_idle) {
            self.add_readers(source.broker, group, &mut reading).await;
        }
        let readers = &reading.readers;
        for topic in topics.iter().chain(readers.subscribed()).collect::<BTreeSet<_>>() {
            if let Some(config) = source.topics.get(topic).filter(|_| readers.waits_for(topic)) {
                self.complete(source, group, config, &mut reading.queues).await?;
            }
        }
        let memory = self.groups.entry(group.to_owned()).or_default();
        let mut backlogs = memory.stillness.see(group, &reading, thresholds, clock::now());
        memory.position = position;
        memory.has_flaw = backlogs.iter().any(|it| it.subscribers.is_some() || it.twins.is_some());
        memory.duplicates.see(readers, clock::now());
        if self.is_gentle && memory.duplicates.are_in_doubt() {
            backlogs.iter_mut().for_each(|it| it.twins = None);
        }
        reading.queues.sort_by_key(|it| it.read_until);
        for backlog in &mut backlogs {
            match self.oldest(source.broker, backlog, &reading.queues, thresholds).await {
                Some(at) => backlog.date(at, clock::now(), source.retention, thresholds),
                None => backlog.lag_seconds = (backlog.lag == 0).then_some(0),
            }
        }
        Ok(backlogs)
    }

    /// The connections stay unknown if a silent process may have some. Proxies tell each other of their clients.
    async fn add_readers(&mut self, broker: &Broker, group: &str, reading: &mut Reading) {
        self.pause(GROUP_COST).await;
        let mut answers = join_all(self.proxies.iter().chain([broker]).map(|it| it.readers(group))).await;
        let most = answers.iter().flatten().map(|it| it.members.len() as u64).max();
        reading.connections = most.filter(|most| *most > 0 || answers.iter().all(Result::is_ok));
        let readers = &mut reading.readers;
        *readers = answers.pop().and_then(Result::ok).unwrap_or_default();
        let (memory, digest) = (self.groups.entry(group.to_owned()).or_default(), digest(readers));
        let last = memory.question.filter(|(at, of, _)| *of == digest && at.elapsed() < REMEMBERED && !memory.has_flaw);
        memory.is_unsettled = readers.share_queues() && !self.is_by_name && !readers.is_settled(clock::now());
        if let Some((.., have_answered)) = last {
            let common = have_answered.then(|| readers.topics.iter().map(|it| (it.clone(), String::new())).collect());
            readers.members.iter_mut().for_each(|it| it.subscription.clone_from(&common));
        } else if readers.share_queues() && !memory.is_unsettled {
            ask_members(broker, group, readers).await;
            memory.question =
                Some((Instant::now(), digest, readers.members.iter().all(|it| it.subscription.is_some())));
            self.pause(readers.members.iter().filter(|it| it.subscription.is_some()).count() as u32).await;
        }
    }

    /// Adds the queues of a topic that the broker has left out, and where those begin that the group may have fallen out of.
    async fn complete(
        &mut self,
        source: &Source<'_>,
        group: &str,
        config: &TopicConfig,
        queues: &mut Vec<Progress>,
    ) -> Result<(), RemotingError> {
        let (broker, topic) = (source.broker, &config.topic_name);
        let offsets = source.offsets.get(&format!("{topic}@{group}"));
        let offset = |queue| offsets.and_then(|all| all.get(&queue).copied());
        let mut missing: BTreeSet<u32> = (0..self.extent(broker, config).await?).collect();
        missing.extend(offsets.into_iter().flat_map(BTreeMap::keys));
        queues.iter().filter(|it| it.topic == *topic).for_each(|it| _ = missing.remove(&it.queue));
        for queue in missing {
            self.pause(1).await;
            let (offset, end) = (offset(queue).unwrap_or_default(), broker.max_offset(topic, queue).await?);
            queues.push(Progress { topic: topic.clone(), queue, offset, end, ..Progress::default() });
        }
        for it in queues.iter_mut().filter(|it| it.topic == *topic && it.lag() > 0) {
            it.has_offset = offset(it.queue).is_some();
            it.is_hidden = it.queue >= config.queues().readable();
            if it.read_until.is_none() {
                self.pause(2).await;
                it.start = start(broker, topic, it.queue, it.end, Doubt::Include).await?;
            }
        }
        Ok(())
    }

    async fn extent(&mut self, broker: &Broker, topic: &TopicConfig) -> Result<u32, RemotingError> {
        let configured = topic.read_queue_nums.max(topic.write_queue_nums);
        if let Some((_, extent)) = self.extents.get(&topic.topic_name).filter(|it| it.0 == configured) {
            return Ok(*extent);
        }
        self.pause(USUAL_QUEUES.saturating_sub(configured).max(1)).await;
        let extent = queue_count(broker, topic).await?;
        self.extents.insert(topic.topic_name.clone(), (configured, extent));
        Ok(extent)
    }

    /// Returns when the oldest unread message was stored. `queues` begins with those that were read least far.
    async fn oldest(
        &self,
        broker: &Broker,
        of: &Backlog,
        queues: &[Progress],
        limits: &Thresholds,
    ) -> Option<Timestamp> {
        // An estimate must not cross the limit.
        let (recent, mut oldest) = (limits.max_age.map_or(RECENT, |limit| limit.min(RECENT)), None::<Timestamp>);
        for queue in queues.iter().filter(|it| of.lag > 0 && it.lag() > 0 && of.topic == it.topic).take(DATED) {
            let at = match queue.read_until {
                // Its unread messages are younger than those that it has read.
                Some(at) if oldest.is_some_and(|oldest| oldest.since(at) < Duration::from_secs(1)) => break,
                Some(at) if clock::now().since(at) < recent => Some(at),
                _ => {
                    self.pause(GROUP_COST).await;
                    stored_at(broker, queue).await
                }
            };
            oldest = oldest.into_iter().chain(at).min();
        }
        oldest
    }

    async fn pause(&self, cost: u32) {
        if self.is_gentle {
            sleep(PACE * cost).await;
        }
    }
}

fn digest(readers: &Readers) -> u64 {
    use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
    let members = Vec::from_iter(readers.members.iter().map(|Reader { id, address, .. }| (id, address)));
    BuildHasherDefault::<DefaultHasher>::new().hash_one((members, &readers.topics))
}

/// Returns when a group's next message was stored; `None` if the broker does not hand it out. The offset must be inside the
/// queue: a master of 4.x stores an event for any other (`PullMessageProcessor`).
async fn stored_at(broker: &Broker, queue: &Progress) -> Option<Timestamp> {
    let pulled =
        broker.pull(TOOLS_CONSUMER_GROUP, &queue.topic, queue.queue, queue.offset.max(queue.start), 1).await.ok()?;
    u64::try_from(pulled.messages.first()?.store_timestamp_ms).ok().map(Timestamp)
}
