//! Sends single messages and pulls messages from a queue, without a full client. Smoke tests and durability drills use
//! it.
//!
//! For a smoke test use queue 0 of the topic that has the brokerName as its name. Every broker creates this topic at
//! its start and accepts messages for it. (SELF_TEST_TOPIC is refused from 4.9.4 on.) Sending to a missing topic may
//! create it.

use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use rocketmq_agent_domain::resend::Resend;

use super::{
    Broker, Malformation, RemotingCommand, RemotingError, Request, RequestCode, ResponseCode, StoredMessage,
    stored_message,
};

/// A consumer group that every broker has, even without autoCreateSubscriptionGroup (`SubscriptionGroupManager.init`).
pub const TOOLS_CONSUMER_GROUP: &str = "TOOLS_CONSUMER";

/// A producer group without special meaning to a broker (`MixAll.CLIENT_INNER_PRODUCER_GROUP`).
const PRODUCER_GROUP: &str = "CLIENT_INNER_PRODUCER";

/// The `MQVersion` ordinal of 3.4.9. A broker ignores maxReconsumeTimes from an older sender (`handleRetryAndDLQ`).
const KNOWS_RETRY_LIMIT: i32 = 121;

/// A message to send.
#[derive(Debug, Clone)]
pub struct OutgoingMessage {
    topic: String,
    queue_id: u32,
    body: Bytes,
    properties: String,
    /// `None` for a new message.
    original: Option<Original>,
}

/// What a message keeps of its first send.
#[derive(Debug, Clone, Copy, Default)]
struct Original {
    flag: i32,
    sys_flag: i32,
    born_ms: i64,
    retries: i32,
}

impl OutgoingMessage {
    /// Creates a message for one queue of a topic.
    pub fn new(topic: impl Into<String>, queue_id: u32, body: impl Into<Bytes>) -> Self {
        Self { topic: topic.into(), queue_id, body: body.into(), properties: String::new(), original: None }
    }

    /// Creates a copy of a stored message. Sending it creates no topic from the template `TBW102`.
    pub fn again(stored: &StoredMessage, resend: Resend) -> Self {
        let (flag, born_ms, retries) = (stored.flag, stored.born_timestamp_ms, stored.reconsume_times);
        let original = Some(Original { flag, sys_flag: resend.sys_flag, born_ms, retries });
        let message = Self { original, ..Self::new(resend.topic, resend.queue, stored.body.clone()) };
        resend.properties.iter().fold(message, |message, (name, value)| message.property(name, value))
    }

    /// Adds a property, such as `KEYS`. The two control characters that separate properties cannot be escaped, so they
    /// become spaces.
    #[must_use]
    pub fn property(mut self, name: &str, value: &str) -> Self {
        for (text, separator) in [(name, '\u{1}'), (value, '\u{2}')] {
            self.properties += &text.replace(['\u{1}', '\u{2}'], " ");
            self.properties.push(separator);
        }
        self
    }
}

/// The result of sending a message that at least this broker has stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SendOutcome {
    pub status: SendStatus,
    /// Its offset in the queue.
    pub queue_offset: i64,
    /// The message id that the broker assigned. Empty if it assigned none.
    pub message_id: String,
}

/// How safely a message is stored (`SendStatus.java`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum SendStatus {
    /// Stored as safely as the broker's configuration requires. On 5.x with `inSyncReplicas=1` this does not include a
    /// slave.
    SendOk,
    /// Stored, but not flushed to disk in time (SYNC_FLUSH).
    FlushDiskTimeout,
    /// Stored, but no slave acknowledged it in time (SYNC_MASTER). 5.x also answers this if there is no slave.
    FlushSlaveTimeout,
    /// Stored on this broker only: there is no slave, or it lags too far behind (SYNC_MASTER).
    SlaveNotAvailable,
}

impl SendStatus {
    fn from_code(code: ResponseCode) -> Option<Self> {
        match code {
            ResponseCode::SUCCESS => Some(Self::SendOk),
            ResponseCode::FLUSH_DISK_TIMEOUT => Some(Self::FlushDiskTimeout),
            ResponseCode::FLUSH_SLAVE_TIMEOUT => Some(Self::FlushSlaveTimeout),
            ResponseCode::SLAVE_NOT_AVAILABLE => Some(Self::SlaveNotAvailable),
            _ => None,
        }
    }
}

/// The result of a pull.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PullOutcome {
    /// Whether there were messages, or why not.
    pub status: PullStatus,
    /// The messages, in order of their offsets.
    pub messages: Vec<StoredMessage>,
    /// Offset for the next pull.
    pub next_offset: i64,
    /// Offset of the queue's oldest message.
    pub min_offset: i64,
    /// Offset that the queue's next message will get.
    pub max_offset: i64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PullStatus {
    /// There are messages.
    Found,
    /// There is no message at this offset yet.
    NotFound,
    /// No message can be delivered now; ask again. A 4.x slave that does not serve reads also answers this.
    Retry,
    /// The offset is outside the queue; `next_offset` is inside.
    OffsetMoved,
}

impl PullStatus {
    fn from_code(code: ResponseCode) -> Option<Self> {
        match code {
            ResponseCode::SUCCESS => Some(Self::Found),
            ResponseCode::PULL_NOT_FOUND => Some(Self::NotFound),
            ResponseCode::PULL_RETRY_IMMEDIATELY => Some(Self::Retry),
            ResponseCode::PULL_OFFSET_MOVED => Some(Self::OffsetMoved),
            _ => None,
        }
    }
}

impl Broker {
    /// Sends a message (code 310). The broker answers once the message is as safe as its configuration requires. With a
    /// frozen slave this takes up to 5 s, so choose a longer timeout.
    ///
    /// # Errors
    /// [`RemotingError::Refused`] if the message was not stored: [`ResponseCode::SERVICE_NOT_AVAILABLE`] from a 4.x
    /// slave or a full disk, [`ResponseCode::SYSTEM_BUSY`] from a 5.x slave or under overload. After any other error
    /// the message may or may not be stored.
    pub async fn send(&self, message: OutgoingMessage) -> Result<SendOutcome, RemotingError> {
        let code = RequestCode::SendMessageV2;
        let born_ms = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |age| age.as_millis() as i64);
        let original = message.original.unwrap_or(Original { born_ms, ..Original::default() });
        // A topic that is missing cannot be its own template.
        let template = if message.original.is_some() { &message.topic } else { "TBW102" };
        // SendMessageRequestHeaderV2.java has the fields of code 10 under one-letter names.
        let mut request = Request::new(code)
            .field("a", PRODUCER_GROUP)
            .field("b", &message.topic)
            .field("c", template) // defaultTopic
            .field("d", 1) // defaultTopicQueueNums
            .field("e", message.queue_id)
            .field("f", original.sys_flag)
            .field("g", original.born_ms)
            .field("h", original.flag)
            .field("i", message.properties)
            .field("j", original.retries) // reconsumeTimes
            .field("k", false) // unitMode
            .field("l", i32::MAX) // maxReconsumeTimes: a retry does not become a dead letter by this send
            .field("m", false) // batch
            .body(message.body);
        request.version = KNOWS_RETRY_LIMIT;
        let mut answer = self.endpoint.call_any(request).await?;
        let Some(status) = SendStatus::from_code(ResponseCode(answer.code)) else {
            return Err(self.endpoint.refused(code, answer));
        };
        Ok(SendOutcome {
            status,
            queue_offset: self.endpoint.number(code, &answer, "queueOffset")?,
            message_id: answer.ext_fields.remove("msgId").unwrap_or_default(),
        })
    }

    /// Reads up to `max_messages` of a queue, starting at `offset` (code 11). It does not wait for new messages and
    /// commits no offset. The broker must have `group` or be able to create it; [`TOOLS_CONSUMER_GROUP`] always exists.
    ///
    /// # Errors
    /// [`RemotingError::Refused`] for a missing topic or group, and from a 5.x slave that does not serve reads. Also
    /// those of [`super::Client::call_any`], and [`RemotingError::Malformed`] if a message cannot be parsed.
    pub async fn pull(
        &self,
        group: &str,
        topic: &str,
        queue_id: u32,
        offset: i64,
        max_messages: u32,
    ) -> Result<PullOutcome, RemotingError> {
        let code = RequestCode::PullMessage;
        let request = Request::new(code)
            .field("consumerGroup", group)
            .field("topic", topic)
            .field("queueId", queue_id)
            .field("queueOffset", offset)
            .field("maxMsgNums", max_messages)
            // This flag puts the subscription into the request, so that no heartbeat is needed first
            // (PullSysFlag.java).
            .field("sysFlag", 4)
            .field("commitOffset", 0)
            .field("suspendTimeoutMillis", 0)
            .field("subscription", "*")
            .field("subVersion", 0)
            .field("expressionType", "TAG");
        let answer = self.endpoint.call_any(request).await?;
        let Some(status) = PullStatus::from_code(ResponseCode(answer.code)) else {
            return Err(self.endpoint.refused(code, answer));
        };
        let messages = match status {
            PullStatus::Found => self.messages(&answer)?,
            _ => Vec::new(),
        };
        Ok(PullOutcome {
            status,
            messages,
            next_offset: self.endpoint.number(code, &answer, "nextBeginOffset")?,
            min_offset: self.endpoint.number(code, &answer, "minOffset")?,
            max_offset: self.endpoint.number(code, &answer, "maxOffset")?,
        })
    }

    fn messages(&self, answer: &RemotingCommand) -> Result<Vec<StoredMessage>, RemotingError> {
        stored_message::parse_all(answer.body.clone()).map_err(|(index, field)| {
            let broken = Malformation::Message { index, field };
            self.endpoint.malformed(RequestCode::PullMessage, broken)
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;
    use crate::{
        Client,
        scripted_peer::{ScriptedPeer, answer_to},
    };
    use std::time::Duration;

    const TIMEOUT: Duration = Duration::from_secs(20);

    /// Starts a peer that answers with this code and these fields, and returns a handle for it.
    async fn broker(code: i32, fields: &[(&str, &str)]) -> (ScriptedPeer, Broker) {
        let owned = |(name, value): &(&str, &str)| (name.to_string(), value.to_string());
        let fields: std::collections::BTreeMap<_, _> = fields.iter().map(owned).collect();
        let peer = ScriptedPeer::answering(move |request| {
            let mut answer = answer_to(request);
            answer.code = code;
            answer.ext_fields = fields.clone();
            Some(answer)
        })
        .await;
        let broker = Broker::new(&Client::new(TIMEOUT), &peer.address, TIMEOUT);
        (peer, broker)
    }

    async fn send(code: i32) -> Result<SendOutcome, RemotingError> {
        let (_peer, broker) = broker(code, &[("queueOffset", "5"), ("msgId", "7F")]).await;
        broker.send(OutgoingMessage::new("broker-a", 0, "x")).await
    }

    #[tokio::test]
    async fn stored_but_not_replicated_is_told_from_stored_as_asked_and_from_refused() {
        for (code, status) in [
            (0, SendStatus::SendOk),
            (10, SendStatus::FlushDiskTimeout),
            (11, SendStatus::SlaveNotAvailable),
            (12, SendStatus::FlushSlaveTimeout),
        ] {
            let stored = SendOutcome { status, queue_offset: 5, message_id: "7F".into() };
            assert_eq!(send(code).await.unwrap(), stored);
        }
        let refused = send(14).await.unwrap_err();
        assert_eq!(refused.response_code(), Some(ResponseCode::SERVICE_NOT_AVAILABLE));
    }

    #[tokio::test]
    async fn an_empty_pull_says_why_and_where_to_go_on() {
        for (code, status) in [(19, PullStatus::NotFound), (20, PullStatus::Retry), (21, PullStatus::OffsetMoved)] {
            let fields = [("nextBeginOffset", "3"), ("minOffset", "1"), ("maxOffset", "3")];
            let (_peer, broker) = broker(code, &fields).await;
            let outcome = broker.pull(TOOLS_CONSUMER_GROUP, "T", 0, 9, 32).await.unwrap();
            assert_eq!((outcome.status, outcome.next_offset), (status, 3));
            assert!(outcome.messages.is_empty());
        }
        let (_peer, broker) = broker(26, &[]).await;
        let refused = broker.pull("nobody", "T", 0, 0, 32).await.unwrap_err();
        let missing = ResponseCode::SUBSCRIPTION_GROUP_NOT_EXIST;
        assert_eq!(refused.response_code(), Some(missing));
    }

    #[test]
    fn properties_cannot_be_broken_out_of() {
        let message = OutgoingMessage::new("T", 0, "").property("KEYS", "a\u{2}WAIT\u{1}false").property("TAGS", "b");
        assert_eq!(message.properties, "KEYS\u{1}a WAIT false\u{2}TAGS\u{1}b\u{2}");
    }
}
