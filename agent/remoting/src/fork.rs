//! Requests to brokers after a log has lost a part: look for a message, and move running consumers back.

use super::{Broker, RemotingError, Request, RequestCode, ResponseCode};
use bytes::Bytes;
use rocketmq_agent_domain::{admission::rewind::Reset, vocabulary::Timestamp};

impl Broker {
    /// Returns the message or filler at an offset of the commit log, as it is stored (code 33; 4.7.0-5.5.0
    /// `QueryMessageProcessor.viewMessageById`). `None` if no whole one is there. Slaves answer too.
    ///
    /// # Errors
    /// See [`super::Client::call`].
    pub async fn message_at(&self, offset: u64) -> Result<Option<Bytes>, RemotingError> {
        // Access control wants a topic; the broker does not compare it with the message's.
        let request = Request::new(RequestCode::ViewMessageById).field("offset", offset).field("topic", "TBW102");
        match self.endpoint.call(request).await {
            Ok(answer) => Ok(Some(answer.body).filter(|body| !body.is_empty())),
            Err(error) if error.response_code() == Some(ResponseCode::SYSTEM_ERROR) => match error.unauthorized() {
                Some(_) => Err(error),
                None => Ok(None),
            },
            Err(error) => Err(error),
        }
    }

    /// Returns whether the log still has the message at a queue's smallest offset (code 32). Retention deletes the log's
    /// files first, and moves that offset seconds later.
    ///
    /// # Errors
    /// See [`super::Client::call`].
    pub async fn has_first_message(&self, topic: &str, queue: u32) -> Result<bool, RemotingError> {
        let code = RequestCode::GetEarliestMsgStoretime;
        let answer = self.endpoint.call(Request::new(code).field("topic", topic).field("queueId", queue)).await?;
        let stored: i64 = self.endpoint.number(code, &answer, "timestamp")?;
        Ok(stored > 0)
    }

    /// Returns at least the offset of a queue's last message, if the log still has it (code 29). If all messages have
    /// expired, 4.x names the start of the queue's last file (`ConsumeQueue.getOffsetInQueueByTime`).
    ///
    /// # Errors
    /// See [`super::Client::call`].
    pub async fn newest_offset(&self, topic: &str, queue: u32) -> Result<i64, RemotingError> {
        let code = RequestCode::SearchOffsetByTimestamp;
        let request = Request::new(code).field("topic", topic).field("queueId", queue).field("timestamp", i64::MAX);
        self.endpoint.number(code, &self.endpoint.call(request).await?, "offset")
    }

    /// Has the next pull of a group from one queue go on at another offset (code 222). Only for a master with
    /// `useServerSideResetOffset` (5.x): it keeps the order in memory, and ignores the group's commits until that pull.
    ///
    /// # Errors
    /// See [`super::Client::call`].
    pub async fn reset_queue(&self, reset: &Reset) -> Result<(), RemotingError> {
        let request = reset_request(&reset.topic, &reset.group, Timestamp(0));
        self.endpoint.call(request.field("queueId", reset.queue).field("offset", reset.offset)).await.map(drop)
    }

    /// Tells the connected consumers of a group to go back to a time, or to their stored offsets if those are earlier
    /// (code 222). Only for a master without `useServerSideResetOffset` (`Broker2Client.resetOffset`).
    ///
    /// # Errors
    /// See [`super::Client::call`]. The broker refuses if no consumer is connected.
    pub async fn reset_consumers(&self, topic: &str, group: &str, to: Timestamp) -> Result<(), RemotingError> {
        self.endpoint.call(reset_request(topic, group, to)).await.map(drop)
    }
}

fn reset_request(topic: &str, group: &str, to: Timestamp) -> Request {
    let request = Request::new(RequestCode::InvokeBrokerToResetOffset).field("topic", topic).field("group", group);
    request.field("timestamp", to.0).field("isForce", false)
}
