//! Requests to brokers about consumer groups: how far they have read, and who is connected.

use super::{Broker, Malformation, RemotingError, Request, RequestCode, ResponseCode};
use rocketmq_agent_domain::{
    admission::unread::Position,
    health::{
        consumers::{Progress, Reading},
        readers::{Reader, Readers, Subscription},
    },
    vocabulary::Timestamp,
};
use serde::{
    Deserialize,
    de::{DeserializeOwned, Error},
};
use std::collections::BTreeMap;

const TABLE: &str = "offsetTable";
/// The messages a second that the group has got in the last minute.
const RATE: &[u8] = b"\"consumeTps\":";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Queue {
    #[serde(default)]
    broker_name: String,
    topic: String,
    queue_id: u32,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Offsets {
    broker_offset: i64,
    consumer_offset: i64,
    #[serde(default)]
    last_timestamp: i64,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct End {
    max_offset: i64,
    last_update_timestamp: i64,
}

/// `SubscriptionData`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    topic: String,
    sub_string: Option<String>,
    #[serde(default)]
    sub_version: i64,
}

impl Broker {
    /// Returns how far a consumer group has read each queue (code 208), as `mqadmin consumerProgress` asks it. A slave
    /// answers from its own offsets.
    ///
    /// # Errors
    /// Those of [`super::Client::call`], and [`RemotingError::Malformed`].
    pub async fn progress(&self, group: &str) -> Result<Reading, RemotingError> {
        let code = RequestCode::GetConsumeStats;
        let answer = self.endpoint.call(Request::new(code).field("consumerGroup", group)).await?;
        let queues =
            progress(&answer.body).map_err(|error| self.endpoint.malformed(code, Malformation::Json(error)))?;
        Ok(Reading { queues, is_active: is_active(&answer.body), ..Reading::default() })
    }

    /// Returns the addresses of a consumer group's connections (code 203). A proxy answers this too.
    ///
    /// # Errors
    /// Those of [`super::Client::call`], and [`RemotingError::Malformed`].
    pub async fn consumers(&self, group: &str) -> Result<Vec<String>, RemotingError> {
        Ok(self.readers(group).await?.members.into_iter().map(|it| it.address).collect())
    }

    /// Returns those connections with what the broker knows of them.
    ///
    /// # Errors
    /// See [`Broker::consumers`].
    pub async fn readers(&self, group: &str) -> Result<Readers, RemotingError> {
        #[derive(Default, Deserialize)]
        #[serde(default, rename_all = "camelCase")]
        struct Group {
            connection_set: Vec<Connection>,
            message_model: Option<String>,
            consume_type: Option<String>,
            subscription_table: BTreeMap<String, Entry>,
        }
        let request = Request::new(RequestCode::GetConsumerConnectionList).field("consumerGroup", group);
        let mut found = match self.endpoint.read::<Group>(request).await {
            Ok(found) if !found.connection_set.is_empty() => found,
            Err(error) if error.response_code() != Some(ResponseCode::CONSUMER_NOT_ONLINE) => return Err(error),
            _ => return Ok(Readers::default()),
        };
        found.connection_set.sort_by(|one, other| one.address.cmp(&other.address));
        let member = |Connection { id, address }| Reader { id, address, subscription: None };
        Ok(Readers {
            members: found.connection_set.into_iter().map(member).collect(),
            broadcasts: found.message_model.as_deref() == Some("BROADCASTING"),
            pulls: found.consume_type.as_deref() == Some("CONSUME_ACTIVELY"),
            rebalanced_at: found
                .subscription_table
                .values()
                .filter_map(|it| time(it.sub_version))
                .max()
                .unwrap_or_default(),
            topics: found.subscription_table.into_keys().collect(),
        })
    }

    /// Has the broker ask one client what it subscribes to (code 307).
    ///
    /// # Errors
    /// See [`Broker::consumers`]. Not every client answers.
    pub async fn subscription(&self, group: &str, client: &str) -> Result<Subscription, RemotingError> {
        let read = |body: &[u8]| value(&mut after(body, b"\"subscriptionSet\":").unwrap_or_default());
        let all: Vec<Entry> = self.ask_client(group, client, read).await?;
        Ok(all.into_iter().map(|it| (it.topic, it.sub_string.unwrap_or_default())).collect())
    }

    /// Has the broker ask one client how far it has consumed the queues of a broker group (code 307).
    ///
    /// # Errors
    /// See [`Broker::subscription`].
    pub async fn position(&self, group: &str, client: &str, broker_name: &str) -> Result<Position, RemotingError> {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Info {
            commit_offset: i64,
        }
        let all = self.ask_client(group, client, |body| table::<Info>(body, "mqTable")).await?;
        let own = all.into_iter().filter(|(queue, _)| queue.broker_name == broker_name);
        Ok(own.map(|(queue, it)| ((queue.topic, queue.queue_id), it.commit_offset)).collect())
    }

    async fn ask_client<T>(
        &self,
        group: &str,
        client: &str,
        read: fn(&[u8]) -> serde_json::Result<T>,
    ) -> Result<T, RemotingError> {
        let code = RequestCode::GetConsumerRunningInfo;
        let request = Request::new(code).field("consumerGroup", group).field("clientId", client);
        let answer = self.endpoint.call(request.field("jstackEnable", false)).await?;
        read(&answer.body).map_err(|error| self.endpoint.malformed(code, Malformation::Json(error)))
    }

    /// Returns when a topic's newest message was stored (code 202); `None` if it has none.
    ///
    /// # Errors
    /// See [`Broker::consumers`].
    pub async fn last_send(&self, topic: &str) -> Result<Option<Timestamp>, RemotingError> {
        Ok(self.topic_stats(topic).await?.into_iter().filter_map(|(_, it)| time(it.last_update_timestamp)).max())
    }

    /// Returns where each write queue of a topic ends (code 202).
    ///
    /// # Errors
    /// See [`Broker::consumers`].
    pub async fn queue_ends(&self, topic: &str) -> Result<BTreeMap<u32, i64>, RemotingError> {
        Ok(self.topic_stats(topic).await?.into_iter().map(|(queue, it)| (queue.queue_id, it.max_offset)).collect())
    }

    async fn topic_stats(&self, topic: &str) -> Result<Vec<(Queue, End)>, RemotingError> {
        let code = RequestCode::GetTopicStatsInfo;
        let answer = self.endpoint.call(Request::new(code).field("topic", topic)).await?;
        table(&answer.body, TABLE).map_err(|error| self.endpoint.malformed(code, Malformation::Json(error)))
    }

    /// Returns the producer groups with the addresses of their connections (code 328, from 4.9.4 on).
    ///
    /// # Errors
    /// See [`Broker::consumers`].
    pub async fn producers(&self) -> Result<Vec<(String, String)>, RemotingError> {
        #[derive(Deserialize)]
        struct Producers {
            #[serde(default)]
            data: BTreeMap<String, Vec<Connection>>,
        }
        let all = self.endpoint.read::<Producers>(Request::new(RequestCode::GetAllProducerInfo)).await?.data;
        Ok(all
            .into_iter()
            .flat_map(|(group, all)| all.into_iter().map(move |it| (group.clone(), it.address)))
            .collect())
    }
}

#[derive(Deserialize)]
struct Connection {
    #[serde(default, rename = "clientId")]
    id: String,
    #[serde(default, rename = "clientAddr", alias = "remoteIP")]
    address: String,
}

fn time(millis: i64) -> Option<Timestamp> {
    u64::try_from(millis).ok().filter(|at| *at > 0).map(Timestamp)
}

/// Reads `ConsumeStats`.
fn progress(body: &[u8]) -> serde_json::Result<Vec<Progress>> {
    let of_queue = |(Queue { topic, queue_id: queue, .. }, it): (Queue, Offsets)| {
        let (offset, end, read_until) = (it.consumer_offset, it.broker_offset, time(it.last_timestamp));
        Progress { topic, queue, offset, end, read_until, ..Progress::default() }
    };
    Ok(table(body, TABLE)?.into_iter().map(of_queue).collect())
}

/// Reads a table by queue. Its keys are objects, so the body is not JSON; each key and each value is.
fn table<T: DeserializeOwned>(body: &[u8], name: &'static str) -> serde_json::Result<Vec<(Queue, T)>> {
    let mut rest = after(body, format!("\"{name}\"").as_bytes()).ok_or_else(|| Error::missing_field(name))?;
    expect(&mut rest, b':')?;
    expect(&mut rest, b'{')?;
    let mut all = Vec::new();
    while !rest.trim_ascii_start().starts_with(b"}") {
        if !all.is_empty() {
            expect(&mut rest, b',')?;
        }
        let queue = value(&mut rest)?;
        expect(&mut rest, b':')?;
        all.push((queue, value(&mut rest)?));
    }
    Ok(all)
}

fn is_active(body: &[u8]) -> bool {
    after(body, RATE).is_some_and(|mut rest| value::<f64>(&mut rest).is_ok_and(|rate| rate > 0.0))
}

fn after<'b>(body: &'b [u8], key: &[u8]) -> Option<&'b [u8]> {
    Some(&body[body.windows(key.len()).position(|it| it == key)? + key.len()..])
}

fn expect(rest: &mut &[u8], sign: u8) -> serde_json::Result<()> {
    let after = rest.trim_ascii_start().strip_prefix(&[sign]);
    *rest = after.ok_or_else(|| Error::custom(format_args!("expected `{}` in offsetTable", char::from(sign))))?;
    Ok(())
}

fn value<T: DeserializeOwned>(rest: &mut &[u8]) -> serde_json::Result<T> {
    let mut values = serde_json::Deserializer::from_slice(rest).into_iter();
    let value = values.next().unwrap_or_else(|| Err(Error::custom("offsetTable ends early")))?;
    *rest = &rest[values.byte_offset()..];
    Ok(value)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const BODY: &str = r#"{"consumeTps":0.0,"offsetTable":{{"brokerName":"broker-a","queueId":1,"topic":"T"}:{"brokerOffset":20,"consumerOffset":10,"lastTimestamp":7,"pullOffset":10},{"brokerName":"broker-a","queueId":0,"topic":"%RETRY%G"}:{"brokerOffset":0,"consumerOffset":0,"lastTimestamp":0}}}"#;

    #[test]
    fn a_table_whose_keys_are_objects_is_read() {
        let all = progress(BODY.as_bytes()).unwrap();
        let first = Progress {
            topic: "T".to_owned(),
            queue: 1,
            offset: 10,
            end: 20,
            read_until: Some(Timestamp(7)),
            ..Progress::default()
        };
        assert_eq!((all.len(), &all[0], all[1].read_until), (2, &first, None));
        assert_eq!(progress(br#"{"offsetTable":{}}"#).unwrap(), []);
    }

    #[test]
    fn a_group_is_active_while_it_gets_messages() {
        let found = ["0.0", "0.016", "1.2E-4"].map(|rate| is_active(BODY.replace("0.0", rate).as_bytes()));
        assert_eq!(found, [false, true, true]);
    }

    #[test]
    fn a_table_that_is_cut_short_is_an_error() {
        assert!((0..BODY.len() - 1).all(|end| progress(&BODY.as_bytes()[..end]).is_err()));
    }
}
