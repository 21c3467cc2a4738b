//! Counts the backlogs of consumer groups on this host's masters, and on a slave whose master is away. It surveys a broker
//! once a minute, with at most five requests a second. A broker whose messages are all read, and that gets no new ones,
//! is not asked at all.

use super::TIMEOUT;
use crate::{
    host::clock,
    rocketmq::{
        acl,
        remoting::{Broker, Client, RemotingError, RequestCode, TOOLS_CONSUMER_GROUP},
    },
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::Desired,
    health::{
        consumers::{Backlog, DEAD_LETTERS, Kind, Progress, Stillness, warnings, worst},
        finding::MASTER_UNREACHABLE,
        report::{HostReport, InstanceReport},
    },
    topology::{Declared, Thresholds},
    vocabulary::{InstanceName, Role, Timestamp},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};
use tokio::{sync::watch, time::sleep};
use tracing::debug;

const EVERY: Duration = Duration::from_secs(60);
/// The pause before each request about a consumer group.
const PACE: Duration = Duration::from_millis(200);
/// A group that has read a message of this age is not behind enough to fetch its oldest unread message for.
const RECENT: Duration = Duration::from_secs(60);
/// The most queues of a topic whose oldest unread message is fetched.
const DATED: usize = 4;
/// RocketMQ's own consumer groups begin like this (`MixAll.CID_RMQ_SYS_PREFIX`).
const SYSTEM: &str = "CID_RMQ_SYS_";

/// The worst backlogs of each broker.
pub type Backlogs = BTreeMap<InstanceName, Vec<Backlog>>;

/// Looks at the consumer groups of one broker, and remembers which queues stand still.
#[derive(Debug, Default)]
pub struct Survey {
    /// Leave the broker time between requests, and ask nothing more about a group that has read everything.
    is_gentle: bool,
    /// A broker does not know the clients of a proxy.
    proxies: Vec<Broker>,
    groups: BTreeMap<String, Stillness>,
}

impl Survey {
    /// Counts the clients of these proxies too.
    pub fn through(&mut self, client: &Client, proxies: &[SocketAddr]) -> &mut Self {
        self.proxies = proxies.iter().map(|it| Broker::new(client, it.to_string(), TIMEOUT)).collect();
        self
    }

    /// Counts a group's connections; `None` if a silent process may have some. Proxies tell each other of their clients.
    async fn connections(&self, broker: &Broker, group: &str) -> Option<u64> {
        let counts = join_all(self.proxies.iter().chain([broker]).map(|it| it.consumers(group))).await;
        let most = counts.iter().flatten().map(Vec::len).max()?;
        (most > 0 || counts.iter().all(Result::is_ok)).then_some(most as u64)
    }

    /// Returns the backlogs of these consumer groups, or of all that have an offset on the broker.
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
        let groups = offsets.into_keys().filter_map(|entry| Some(entry.split_once('@')?.1.to_owned()));
        let groups = groups.filter(|it| !it.starts_with(SYSTEM) && it != TOOLS_CONSUMER_GROUP);
        let groups: BTreeSet<String> = groups.filter(|it| only.is_empty() || only.contains(it)).collect();
        self.groups.retain(|group, _| groups.contains(group));
        if groups.is_empty() {
            return Ok(Vec::new());
        }
        let hours = broker.config().await?.get("fileReservedTime").and_then(|hours| hours.parse::<u32>().ok());
        let retention = hours.map(|hours| Duration::from_secs(u64::from(hours) * 3600));
        let topics = broker.names(RequestCode::GetAllTopicConfig).await?;
        let dead: BTreeSet<String> = topics.filter(|topic| topic.starts_with(DEAD_LETTERS)).collect();
        let mut all = Vec::new();
        for group in &groups {
            let thresholds = declared.thresholds_of(group);
            all.extend(match self.of_group(broker, group, retention, &thresholds).await {
                // One late answer must not void a survey of minutes, and end its findings.
                Err(_) if self.is_gentle => self.of_group(broker, group, retention, &thresholds).await?,
                found => found?,
            });
            if let Some(topic) = dead.get(&format!("{DEAD_LETTERS}{group}")) {
                self.pause(2).await;
                let count =
                    broker.max_offset(topic, 0).await?.saturating_sub(broker.min_offset(topic, 0).await?.max(0));
                let backlog = |lag| Backlog::new(group, topic, lag, &thresholds);
                // A group that reads its own dead letters has a backlog of them already.
                let is_read = all.iter().rev().take_while(|it| it.group == *group).any(|it| it.topic == *topic);
                all.extend(u64::try_from(count).ok().filter(|count| *count > 0 && !is_read).map(backlog));
            }
        }
        Ok(all)
    }

    async fn of_group(
        &mut self,
        broker: &Broker,
        group: &str,
        retention: Option<Duration>,
        thresholds: &Thresholds,
    ) -> Result<Vec<Backlog>, RemotingError> {
        self.pause(1).await;
        let mut reading = broker.progress(group).await?;
        if !self.is_gentle || reading.queues.iter().any(|it| it.lag() > 0) {
            self.pause(1).await;
            reading.connections = self.connections(broker, group).await;
        }
        let now = clock::now();
        let mut backlogs = self.groups.entry(group.to_owned()).or_default().see(group, &reading, thresholds, now);
        // An estimate must not cross the limit.
        let recent = thresholds.max_age.map_or(RECENT, |limit| limit.min(RECENT));
        reading.queues.sort_by_key(|it| it.read_until);
        for backlog in &mut backlogs {
            let (topic, mut oldest) = (backlog.topic.clone(), None);
            for queue in reading.queues.iter().filter(|it| it.lag() > 0 && topic == it.topic).take(DATED) {
                let at = match queue.read_until {
                    // Its unread messages are younger than those that it has read.
                    Some(at) if oldest.is_some_and(|oldest: Timestamp| oldest.since(at) < Duration::from_secs(1)) => {
                        break;
                    }
                    Some(at) if now.since(at) < recent => Some(at),
                    _ => {
                        self.pause(2).await;
                        let first = broker.min_offset(&queue.topic, queue.queue).await?;
                        backlog.has_expired |= queue.offset < first;
                        stored_at(broker, queue, queue.offset.max(first)).await
                    }
                };
                oldest = oldest.into_iter().chain(at).min();
            }
            match oldest {
                Some(at) => backlog.date(at, now, retention, thresholds),
                None => backlog.lag_seconds = (backlog.lag == 0).then_some(0),
            }
        }
        Ok(backlogs)
    }

    async fn pause(&self, requests: u32) {
        if self.is_gentle {
            sleep(PACE * requests).await;
        }
    }
}

/// Returns when a message was stored; `None` if the broker does not hand it out. The offset must be inside the queue: a
/// master of 4.x stores an event for any other (`PullMessageProcessor`).
async fn stored_at(broker: &Broker, queue: &Progress, offset: i64) -> Option<Timestamp> {
    let pulled = broker.pull(TOOLS_CONSUMER_GROUP, &queue.topic, queue.queue, offset, 1).await.ok()?;
    u64::try_from(pulled.messages.first()?.store_timestamp_ms).ok().map(Timestamp)
}

/// Returns whether consumers commit their offsets to this broker.
fn has_consumers(it: &InstanceReport) -> bool {
    let stands_in = it.role == Role::Slave && it.reasons.iter().any(|cause| MASTER_UNREACHABLE.is(cause));
    it.answers && (it.role == Role::Master || stands_in)
}

/// Adds the backlogs and their warnings to a report.
pub fn tell(backlogs: &Backlogs, report: &mut HostReport) {
    for it in report.instances.iter_mut().filter(|it| has_consumers(it)) {
        it.backlogs = backlogs.get(&it.instance).cloned().unwrap_or_default();
        it.warnings.extend(warnings(&it.backlogs));
    }
}

/// A broker under survey.
struct Watched {
    survey: Survey,
    /// The end of its log when every message was read.
    read_to: Option<u64>,
}

/// Starts the surveys. They end when nobody receives their results any more.
pub fn spawn(
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
) -> watch::Receiver<Backlogs> {
    let (backlogs, seen) = watch::channel(Backlogs::new());
    tokio::spawn(async move {
        let (client, mut watched) = (Client::new(TIMEOUT), BTreeMap::<InstanceName, Watched>::new());
        let mut declared = Declared::default();
        while !backlogs.is_closed() {
            sleep(EVERY).await;
            let (desired, report) = (Arc::clone(&desired.borrow()), report.borrow().clone());
            if desired.declared != declared {
                declared.clone_from(&desired.declared);
                watched.values_mut().for_each(|it| it.read_to = None);
            }
            let brokers: Vec<&InstanceReport> =
                report.iter().flat_map(|it| &it.instances).filter(|it| has_consumers(it)).collect();
            let is_kept = |name: &InstanceName| brokers.iter().any(|it| it.instance == *name);
            watched.retain(|name, _| is_kept(name));
            backlogs.send_modify(|all| all.retain(|name, _| is_kept(name)));
            for it in &brokers {
                let new = || Watched { survey: Survey { is_gentle: true, ..Survey::default() }, read_to: None };
                let watched = watched.entry(it.instance.clone()).or_insert_with(new);
                if let Some(found) = watched.look(&client, &desired, it).await {
                    backlogs.send_modify(|all| drop(all.insert(it.instance.clone(), found)));
                }
            }
        }
    });
    seen
}

impl Watched {
    /// Returns the broker's backlogs; `None` if they cannot have changed. A failed survey knows none.
    async fn look(&mut self, client: &Client, desired: &Desired, it: &InstanceReport) -> Option<Vec<Backlog>> {
        let address = desired.instance(&it.instance).filter(|_| it.max_offset != self.read_to)?.address;
        acl::renew(client, desired);
        let broker = Broker::new(client, address.to_string(), TIMEOUT);
        let found = self.survey.through(client, &desired.proxies).of(&broker, &[], &desired.declared).await;
        // Dead letters with a limit are counted again, so that their finding ends when they are deleted.
        let is_read = |it: &Backlog| it.lag == 0 || it.kind() == Kind::DeadLetters && it.max_lag.is_none();
        self.read_to = it.max_offset.filter(|_| found.as_ref().is_ok_and(|all| all.iter().all(is_read)));
        let found = found.inspect_err(|error| debug!(instance = %it.instance, "cannot count the backlogs: {error}"));
        Some(worst(found.unwrap_or_default()))
    }
}
