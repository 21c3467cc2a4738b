//! Requests to brokers about statistics, configuration, topics and offsets. `message.rs` sends and pulls
//! messages. `ha_status.rs` asks about replication. No request here changes a role.

use super::{
    Client, LogEnds, OnlineConfig, OnlineKey, Perm, RemotingError, Request, RequestCode, ResponseCode, RuntimeInfo,
    SubscriptionGroup, TopicConfig,
    endpoint::Endpoint,
    properties,
    runtime_info::{EndsTable, RuntimeTable},
    subscription_group::GroupTable,
    topic::{TopicList, TopicTable},
};
use bytes::Bytes;
use rocketmq_agent_domain::rocketmq::topics::DrillTopic;
use rocketmq_agent_domain::{admission::offsets::Offsets, vocabulary::Line};
use serde::{
    Deserialize,
    de::{DeserializeOwned, IgnoredAny},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// A broker's address and the timeout of each request to it.
#[derive(Debug, Clone)]
pub struct Broker {
    pub(super) endpoint: Endpoint,
}

impl Broker {
    /// Creates a handle for the broker at `host:port`. This must be its listenPort, because the fast port does not
    /// serve pulls. Each request ends within `timeout`.
    pub fn new(client: &Client, address: impl Into<String>, timeout: Duration) -> Self {
        Self { endpoint: Endpoint { client: client.clone(), address: address.into(), timeout } }
    }

    /// Returns `host:port` as given.
    pub fn address(&self) -> &str {
        &self.endpoint.address
    }

    /// Returns the broker's statistics (code 28). This request works as a liveness check on every version.
    ///
    /// # Errors
    /// [`RemotingError::NotSampledYet`] in the first second after the broker's start, when the broker fails with a Java
    /// NoSuchElementException (4.7.0 to 5.5.0). Otherwise those of [`Client::call`], and [`RemotingError::Malformed`].
    pub async fn runtime_info(&self) -> Result<RuntimeInfo, RemotingError> {
        Ok(self.runtime::<RuntimeTable>().await?.into())
    }

    /// Returns only the start and end of the broker's commit log. This costs the agent less than reading the whole table,
    /// and the broker the same.
    ///
    /// # Errors
    /// See [`Broker::runtime_info`].
    pub async fn log_ends(&self) -> Result<LogEnds, RemotingError> {
        Ok(self.runtime::<EndsTable>().await?.into())
    }

    async fn runtime<T: DeserializeOwned>(&self) -> Result<T, RemotingError> {
        let request = Request::new(RequestCode::GetBrokerRuntimeInfo);
        match self.endpoint.read(request).await {
            Ok(body) => Ok(body),
            Err(RemotingError::Refused { address, code: ResponseCode::SYSTEM_ERROR, remark, .. })
                if remark.contains("NoSuchElementException") =>
            {
                Err(RemotingError::NotSampledYet { address })
            }
            Err(error) => Err(error),
        }
    }

    /// Returns the effective configuration (code 26): every key that this version has, not only those in its file.
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn config(&self) -> Result<BTreeMap<String, String>, RemotingError> {
        let request = Request::new(RequestCode::GetBrokerConfig);
        let answer = self.endpoint.call(request).await?;
        Ok(properties::parse(&answer.body))
    }

    /// Returns whether its `brokerPermission` refuses all pulls.
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn refuses_reads(&self) -> Result<bool, RemotingError> {
        let permission = self.config().await?.remove(OnlineKey::BrokerPermission.name());
        Ok(permission.is_some_and(|it| !it.parse().map(Perm).is_ok_and(Perm::is_readable)))
    }

    /// Changes configuration while the broker runs (code 25). It then reads the configuration back, because the broker
    /// answers SUCCESS even for changes that it ignores. The broker overwrites its configuration file with its whole
    /// configuration.
    ///
    /// # Errors
    /// [`RemotingError::NotApplied`] for the first key that does not have the new value, and those of [`Client::call`].
    pub async fn update_config(&self, changes: &OnlineConfig) -> Result<(), RemotingError> {
        let request = Request::new(RequestCode::UpdateBrokerConfig).body(changes.body());
        self.endpoint.call(request).await?;
        let mut config = self.config().await?;
        for (key, wanted) in changes.iter() {
            let found = config.remove(key.name());
            if found.as_deref() != Some(wanted) {
                return Err(RemotingError::NotApplied {
                    address: self.address().to_owned(),
                    key,
                    wanted: wanted.to_owned(),
                    found: found.as_deref().map(Line::excerpt),
                });
            }
        }
        Ok(())
    }

    /// Returns every topic by name, including system topics (code 21).
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`]. An answer longer than the client's frame limit
    /// counts as malformed and closes the connection.
    pub async fn topics(&self) -> Result<BTreeMap<String, TopicConfig>, RemotingError> {
        let request = Request::new(RequestCode::GetAllTopicConfig);
        let body: TopicTable = self.endpoint.read(request).await?;
        Ok(body.topic_config_table)
    }

    /// Returns the topics that the broker has made for itself (code 305).
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`].
    pub async fn system_topics(&self) -> Result<BTreeSet<String>, RemotingError> {
        Ok(self.endpoint.read::<TopicList>(Request::new(RequestCode::GetSystemTopicListFromBroker)).await?.all)
    }

    /// Creates a topic (code 17). If the topic exists, the broker replaces its queue numbers and permission without a
    /// warning, so compare first. Send it to masters only: a slave may answer SUCCESS and lose the topic at its next
    /// synchronisation.
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn create_topic(&self, topic: &TopicConfig) -> Result<(), RemotingError> {
        self.endpoint.call(topic.create_request()).await.map(drop)
    }

    /// Deletes the topic of a drill (code 215). Send it only to 5.1.4 or newer: 4.x also destroys the queues of every
    /// topic that its table lacks (`AdminBrokerProcessor.deleteTopic`).
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn delete_topic(&self, topic: DrillTopic) -> Result<(), RemotingError> {
        self.delete_queues(&topic.to_string()).await
    }

    /// Does the same for any topic. Only a deletion on its master justifies that.
    pub async fn delete_queues(&self, topic: &str) -> Result<(), RemotingError> {
        match self.endpoint.call(Request::new(RequestCode::DeleteTopicInBroker).field("topic", topic)).await {
            // Without a timer wheel, the broker throws after it has deleted the topic (`deleteTopicInBroker`, 5.3.3-5.5.1).
            Err(error) if self.topics().await?.contains_key(topic) => Err(error),
            _ => Ok(()),
        }
    }

    /// Returns every consumer group by name, except RocketMQ's own groups (code 201).
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`].
    pub async fn subscription_groups(&self) -> Result<BTreeMap<String, SubscriptionGroup>, RemotingError> {
        let request = Request::new(RequestCode::GetAllSubscriptionGroupConfig);
        Ok(self.endpoint.read::<GroupTable>(request).await?.groups())
    }

    /// Creates a consumer group, or replaces an existing one without a warning (code 200), so compare first. Send it to
    /// masters only.
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn create_subscription_group(&self, group: &SubscriptionGroup) -> Result<(), RemotingError> {
        let request = Request::new(RequestCode::UpdateAndCreateSubscriptionGroup).body(group.config.to_string());
        self.endpoint.call(request).await.map(drop)
    }

    /// Deletes a consumer group with its offsets (code 207). Only a deletion on its master justifies that.
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn delete_group(&self, group: &str) -> Result<(), RemotingError> {
        let request = Request::new(RequestCode::DeleteSubscriptionGroup).field("groupName", group);
        // 4.x and 5.x name the option differently.
        self.endpoint.call(request.field("removeOffset", true).field("cleanOffset", true)).await.map(drop)
    }

    /// Returns the offset that the queue's next message will get (code 30). It is also 0 if the topic or queue does not
    /// exist.
    ///
    /// # Errors
    /// See [`Broker::runtime_info`].
    pub async fn max_offset(&self, topic: &str, queue_id: u32) -> Result<i64, RemotingError> {
        self.offset(RequestCode::GetMaxOffset, topic, queue_id).await
    }

    /// Returns the offset of the queue's oldest message (code 31).
    ///
    /// # Errors
    /// See [`Broker::runtime_info`].
    pub async fn min_offset(&self, topic: &str, queue_id: u32) -> Result<i64, RemotingError> {
        self.offset(RequestCode::GetMinOffset, topic, queue_id).await
    }

    /// Sets the next message that a consumer group reads from a queue (code 15, as consumers do; 4.7.0-5.5.0).
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn set_offset(&self, group: &str, topic: &str, queue: u32, offset: i64) -> Result<(), RemotingError> {
        let request = Request::new(RequestCode::UpdateConsumerOffset)
            .field("consumerGroup", group)
            .field("topic", topic)
            .field("queueId", queue)
            .field("commitOffset", offset);
        self.endpoint.call(request).await.map(drop)
    }

    /// Returns the current consumer offsets of every group (code 43; 4.7.0-5.5.0). A slave answers with its own copy.
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`].
    pub async fn consumer_offsets(&self) -> Result<Offsets, RemotingError> {
        let request = Request::new(RequestCode::GetAllConsumerOffset);
        Ok(self.endpoint.read::<OffsetTable>(request).await?.offset_table)
    }

    /// Returns one of the tables that slaves copy, in the format of their files: topics (21), groups (201), offsets
    /// (43, 45). It is not parsed, because it may have megabytes.
    ///
    /// # Errors
    /// See [`Client::call`].
    pub async fn table(&self, code: RequestCode) -> Result<Bytes, RemotingError> {
        Ok(self.endpoint.call(Request::new(code)).await?.body)
    }

    /// Returns how far each level of delayed messages is delivered.
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`].
    pub async fn delay_offsets(&self) -> Result<serde_json::Value, RemotingError> {
        self.endpoint.read(Request::new(RequestCode::GetAllDelayOffset)).await
    }

    /// Returns only the names in the table of topics (21) or of consumer groups (201), RocketMQ's own included.
    ///
    /// # Errors
    /// Those of [`Client::call`], and [`RemotingError::Malformed`].
    pub async fn names(&self, code: RequestCode) -> Result<impl Iterator<Item = String>, RemotingError> {
        #[derive(Deserialize)]
        struct Table {
            #[serde(default, alias = "topicConfigTable", alias = "subscriptionGroupTable")]
            entries: BTreeMap<String, IgnoredAny>,
        }
        Ok(self.endpoint.read::<Table>(Request::new(code)).await?.entries.into_keys())
    }

    async fn offset(&self, code: RequestCode, topic: &str, queue_id: u32) -> Result<i64, RemotingError> {
        let request = Request::new(code).field("topic", topic).field("queueId", queue_id);
        let answer = self.endpoint.call(request).await?;
        self.endpoint.number(code, &answer, "offset")
    }
}

/// Returns the offsets in a broker's `consumerOffset.json`. The file has the format of the answer to code 43.
///
/// # Errors
/// The text has another format.
pub fn offsets_of(text: &[u8]) -> serde_json::Result<Offsets> {
    Ok(super::from_json::<OffsetTable>(text)?.offset_table)
}

/// The body of the answer to code 43 (`ConsumerOffsetManager`).
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct OffsetTable {
    #[serde(default)]
    offset_table: Offsets,
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;
    use crate::{
        HaStatus, Malformation, OnlineKey, RemotingCommand,
        scripted_peer::{ScriptedPeer, answer_to},
    };

    const TIMEOUT: Duration = Duration::from_secs(20);

    /// Starts a peer whose answers `fill` completes, and returns a handle for it.
    async fn broker<F>(fill: F) -> (ScriptedPeer, Broker)
    where
        F: Fn(&RemotingCommand, &mut RemotingCommand) + Send + Sync + 'static,
    {
        let peer = ScriptedPeer::answering(move |request| {
            let mut answer = answer_to(request);
            fill(request, &mut answer);
            Some(answer)
        })
        .await;
        let broker = Broker::new(&Client::new(TIMEOUT), &peer.address, TIMEOUT);
        (peer, broker)
    }

    fn version(version: &str) -> RuntimeInfo {
        RuntimeInfo { version: version.into(), ..RuntimeInfo::default() }
    }

    #[tokio::test]
    async fn a_broker_in_its_first_second_is_not_sampled_yet() {
        let (_peer, broker) = broker(|_, answer| {
            answer.code = 1;
            answer.remark = Some("java.util.NoSuchElementException, null, java.util.LinkedList.getLast".into());
        })
        .await;
        let error = broker.runtime_info().await.unwrap_err();
        assert!(matches!(error, RemotingError::NotSampledYet { .. }), "{error:?}");
        assert!(error.is_retryable());
    }

    #[tokio::test]
    async fn brokers_that_might_never_answer_are_not_asked_for_their_ha_status() {
        let (_peer, broker) = broker(|_, answer| answer.body = r#"{"master":true}"#.into()).await;
        for old in ["V4_9_4", "V4_7_0", ""] {
            let result = broker.ha_status(&version(old)).await;
            assert!(matches!(result, Err(RemotingError::Unsupported { .. })), "{old}");
        }
        let status = broker.ha_status(&version("V5_0_0")).await.unwrap();
        assert!(matches!(status, HaStatus::Master { .. }));
    }

    #[tokio::test]
    async fn a_change_that_the_broker_ignored_is_an_error() {
        let (_peer, broker) = broker(|request, answer| {
            if request.code == RequestCode::GetBrokerConfig.number() {
                answer.body = "slaveReadEnable=true\nfileReservedTime=72\n".into();
            }
        })
        .await;
        let mut changes = OnlineConfig::default();
        changes.set(OnlineKey::SlaveReadEnable, "true").unwrap();
        broker.update_config(&changes).await.unwrap();
        changes.set(OnlineKey::FileReservedTime, "48").unwrap();
        match broker.update_config(&changes).await {
            Err(RemotingError::NotApplied { key, found, .. }) => {
                assert_eq!(key, OnlineKey::FileReservedTime);
                assert_eq!(found.as_deref(), Some("72"));
            }
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn what_is_read_of_a_topic_can_be_written_back() {
        let (_peer, broker) = broker(|request, answer| {
            if request.code == RequestCode::GetAllTopicConfig.number() {
                answer.body = r#"{"dataVersion":{"counter":1},"topicConfigTable":{"T":{"attributes":{"message.type":"FIFO"},"order":true,"perm":4,"readQueueNums":3,"topicFilterType":"SINGLE_TAG","topicName":"T","topicSysFlag":1,"writeQueueNums":2}}}"#.into();
                return;
            }
            let fields = &request.ext_fields;
            let same = fields["attributes"] == "+message.type=FIFO"
                && fields["topic"] == "T"
                && fields["readQueueNums"] == "3"
                && fields["writeQueueNums"] == "2"
                && fields["perm"] == "4"
                && fields["order"] == "true"
                && fields["topicSysFlag"] == "1";
            answer.code = if same { 0 } else { 29 };
        })
        .await;
        let topics = broker.topics().await.unwrap();
        broker.create_topic(&topics["T"]).await.unwrap();
    }

    #[tokio::test]
    async fn an_offset_that_is_no_number_is_malformed() {
        let (_peer, broker) = broker(|request, answer| {
            if request.ext_fields["queueId"] == "0" {
                answer.ext_fields.insert("offset".into(), "7".into());
            }
        })
        .await;
        assert_eq!(broker.max_offset("T", 0).await.unwrap(), 7);
        let error = broker.min_offset("T", 1).await.unwrap_err();
        let field = Malformation::Field { name: "offset", value: None };
        match error {
            RemotingError::Malformed { source, .. } => {
                assert_eq!(source.to_string(), field.to_string())
            }
            other => panic!("{other:?}"),
        }
    }
}
