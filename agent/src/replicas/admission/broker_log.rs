//! Reads the commit log of a running broker through the broker itself, for hosts whose agent does not answer.

use crate::{
    cluster::sync::{LinkError, PairError},
    rocketmq::remoting::Broker,
    store::commit_log::Source,
};
use bytes::Bytes;
use rocketmq_agent_domain::vocabulary::chain;
use std::ops::Range;
use tokio::sync::Mutex;

/// A broker gives out one message at a time. A range must therefore begin at a message boundary, or in the message that
/// was read last.
#[derive(Debug)]
pub(super) struct BrokerLog {
    broker: Broker,
    /// The offset and the bytes of the message that was read last.
    last: Mutex<(u64, Bytes)>,
}

impl BrokerLog {
    pub fn new(broker: Broker) -> Self {
        Self { broker, last: Mutex::default() }
    }
}

impl Source for BrokerLog {
    type Error = PairError;

    async fn bytes(&self, range: Range<u64>) -> Result<Vec<u8>, PairError> {
        let (mut last, mut bytes) = (self.last.lock().await, Vec::new());
        while let at = range.start + bytes.len() as u64
            && at < range.end
        {
            if !(last.0..last.0 + last.1.len() as u64).contains(&at) {
                let message = self.broker.message_at(at).await.map_err(|error| LinkError::Body(chain(&error)))?;
                let Some(message) = message else { break };
                *last = (at, message);
            }
            let place = |offset: u64| usize::try_from(offset - last.0).unwrap_or(usize::MAX).min(last.1.len());
            bytes.extend(&last.1[place(at)..place(range.end)]);
        }
        Ok(bytes)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::rocketmq::remoting::{
        Client,
        scripted_peer::{ScriptedPeer, answer_to},
    };
    use std::time::Duration;

    #[tokio::test]
    async fn a_range_is_put_together_from_messages_up_to_the_last_whole_one() {
        let peer = ScriptedPeer::answering(|request| {
            let mut answer = answer_to(request);
            match request.ext_fields["offset"].as_str() {
                "0" => answer.body = "first".into(),
                "5" => answer.body = "second".into(),
                _ => answer.code = 1,
            }
            Some(answer)
        })
        .await;
        let timeout = Duration::from_secs(20);
        let log = BrokerLog::new(Broker::new(&Client::new(timeout), &peer.address, timeout));
        assert_eq!(log.bytes(0..8).await.unwrap(), b"firstsec");
        assert_eq!(log.bytes(8..99).await.unwrap(), b"ond");
        assert_eq!(log.bytes(11..99).await.unwrap(), b"");
    }
}
