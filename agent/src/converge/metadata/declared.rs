//! Creates the topics and consumer groups of the cluster file on this host's masters, adds queues where a master has
//! fewer, and creates users on all its brokers. It never deletes anything.

use super::TIMEOUT;
use crate::rocketmq::{
    masters::{self, MastersError},
    remoting::{Broker, Client, RemotingError, SubscriptionGroup, TopicConfig},
    users::MissingUsers,
};
use rocketmq_agent_domain::{
    cluster_file::choices::MessageType,
    desired::Desired,
    health::report::HostReport,
    language::Text,
    topology::{Declared, DeclaredTopic},
    vocabulary::{InstanceName, Role},
};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};
use tracing::{info, warn};

/// The pauses before a broker is looked at again: one that has everything, and one that refused something.
const RARELY: Duration = Duration::from_secs(600);
const SOON: Duration = Duration::from_secs(30);

/// The last look at each broker: its process id, what the file had then, and the time of the next look.
pub(super) type Looks = BTreeMap<InstanceName, (u32, Declared, Instant)>;

pub(super) async fn converge(client: &Client, goal: &Desired, report: &HostReport, looks: &mut Looks) {
    // With a topic come sends. They would time out until a slave replicates, so wait until the master is ready.
    for it in report.instances.iter().filter(|it| it.role.is_broker() && it.is_ready() && !goal.declared.is_empty()) {
        let name = &it.instance;
        let Some((instance, pid)) = goal.instance(name).zip(it.pid) else { continue };
        if looks
            .get(name)
            .is_some_and(|(of, what, again)| *of == pid && *what == goal.declared && Instant::now() < *again)
        {
            continue;
        }
        let broker = Broker::new(client, instance.address.to_string(), TIMEOUT);
        let pause = match complete(&broker, it.role, &goal.declared).await {
            Ok(made) => {
                made.in_words().iter().for_each(|made| info!(instance = %name, "{name} {made}, as in cluster.toml"));
                RARELY
            }
            Err(error) => {
                warn!(instance = %name, "{name} lacks something of cluster.toml: {:#}", anyhow::Error::from(error));
                SOON
            }
        };
        looks.insert(name.clone(), (pid, goal.declared.clone(), Instant::now() + pause));
    }
}

/// What a broker lacks of the file.
#[derive(Default)]
pub struct Missing {
    topics: Vec<TopicConfig>,
    groups: Vec<SubscriptionGroup>,
    /// Topics that have too few queues, as they should be.
    short: Vec<TopicConfig>,
    users: MissingUsers,
}

impl Missing {
    /// Compares a broker with the file. A slave copies topics and consumer groups from its master, so it lacks only users.
    ///
    /// # Errors
    /// The broker does not answer.
    pub async fn of(broker: &Broker, role: Role, declared: &Declared) -> Result<Self, RemotingError> {
        let users = MissingUsers::of(broker, &declared.users).await?;
        if role != Role::Master || declared.topics.is_empty() && declared.groups.is_empty() {
            return Ok(Self { users, ..Self::default() });
        }
        let (has, knows) = (broker.topics().await?, broker.subscription_groups().await?);
        let topics = declared.topics.iter().filter(|it| !has.contains_key(it.name.as_str())).map(config);
        let groups = declared.groups.iter().filter(|it| !knows.contains_key(it.name.as_str()));
        let groups = groups.map(|it| SubscriptionGroup::new(it.name.as_str()).with_retries(it.retries));
        let short = declared.topics.iter().filter_map(|topic| {
            let now = has.get(topic.name.as_str())?;
            let (read, write) = (now.read_queue_nums.max(topic.queues), now.write_queue_nums.max(topic.queues));
            // The broker keeps the attributes, and refuses a change of the message type.
            let attributes = BTreeMap::new();
            let more = TopicConfig { read_queue_nums: read, write_queue_nums: write, attributes, ..now.clone() };
            ((read, write) != (now.read_queue_nums, now.write_queue_nums)).then_some(more)
        });
        Ok(Self { topics: topics.collect(), groups: groups.collect(), short: short.collect(), users })
    }

    /// Says what the broker gets, a line each.
    pub fn in_words(&self) -> Vec<Text> {
        let topics = self.topics.iter().map(|it| text!("gets topic {}", "会有主题 {}", it.topic_name));
        let groups = self.groups.iter().map(|it| text!("gets consumer group {}", "会有消费组 {}", it.name));
        let short = self.short.iter().map(|it| {
            text!("gets {1} queues for topic {0}", "主题 {0} 会有 {1} 个队列", it.topic_name, it.write_queue_nums)
        });
        topics.chain(groups).chain(short).chain(self.users.in_words()).collect()
    }

    async fn create(&self, broker: &Broker) -> Result<(), MastersError> {
        self.users.create(broker).await?;
        let (topics, groups): (Vec<_>, Vec<_>) = (self.topics.iter().collect(), self.groups.iter().collect());
        if !topics.is_empty() || !groups.is_empty() {
            masters::create(broker, &topics, &groups).await?;
        }
        for topic in &self.short {
            broker.create_topic(topic).await?;
        }
        Ok(())
    }
}

async fn complete(broker: &Broker, role: Role, declared: &Declared) -> Result<Missing, MastersError> {
    let mut missing = Missing::of(broker, role, declared).await?;
    missing.create(broker).await?;
    match missing.users.without_key.pop() {
        None => Ok(missing),
        Some(error) => Err(error.into()),
    }
}

fn config(topic: &DeclaredTopic) -> TopicConfig {
    let kind = match topic.kind {
        MessageType::Normal => None,
        MessageType::Fifo => Some("FIFO"),
        MessageType::Delay => Some("DELAY"),
        MessageType::Transaction => Some("TRANSACTION"),
    };
    let attributes = kind.map(|kind| ("message.type".to_owned(), kind.to_owned())).into_iter().collect();
    TopicConfig { attributes, ..TopicConfig::new(topic.name.as_str(), topic.queues) }
}
