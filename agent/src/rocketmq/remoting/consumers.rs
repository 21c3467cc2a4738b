//! Requests to brokers about consumer groups: how far they have read, and who is connected.

use super::{Broker, Malformation, RemotingError, Request, RequestCode, ResponseCode};
use rocketmq_agent_domain::{
    health::consumers::{Progress, Reading},
    vocabulary::Timestamp,
};
use serde::{
    Deserialize,
    de::{DeserializeOwned, Error},
};
use std::collections::BTreeMap;

const TABLE: &[u8] = b"\"offsetTable\"";
/// The messages a second that the group has got in the last minute.
const RATE: &[u8] = b"\"consumeTps\":";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Queue {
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
        Ok(Reading { queues, is_active: is_active(&answer.body), connections: None })
    }

    /// Returns the addresses of a consumer group's connections (code 203). A proxy answers this too.
    ///
    /// # Errors
    /// Those of [`super::Client::call`], and [`RemotingError::Malformed`].
    pub async fn consumers(&self, group: &str) -> Result<Vec<String>, RemotingError> {
        #[derive(Deserialize)]
        struct Connections {
            #[serde(default, rename = "connectionSet")]
            all: Vec<Connection>,
        }
        let request = Request::new(RequestCode::GetConsumerConnectionList).field("consumerGroup", group);
        match self.endpoint.read::<Connections>(request).await {
            Err(error) if error.response_code() == Some(ResponseCode::CONSUMER_NOT_ONLINE) => Ok(Vec::new()),
            answer => Ok(answer?.all.into_iter().map(|it| it.address).collect()),
        }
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
    #[serde(default, rename = "clientAddr", alias = "remoteIP")]
    address: String,
}

/// Reads `ConsumeStats`. The keys of its table are objects, so the body is not JSON; each key and each value is.
fn progress(body: &[u8]) -> serde_json::Result<Vec<Progress>> {
    let mut rest = after(body, TABLE).ok_or_else(|| Error::missing_field("offsetTable"))?;
    expect(&mut rest, b':')?;
    expect(&mut rest, b'{')?;
    let mut all = Vec::new();
    while !rest.trim_ascii_start().starts_with(b"}") {
        if !all.is_empty() {
            expect(&mut rest, b',')?;
        }
        let Queue { topic, queue_id } = value(&mut rest)?;
        expect(&mut rest, b':')?;
        let Offsets { broker_offset: end, consumer_offset: offset, last_timestamp } = value(&mut rest)?;
        let read_until = u64::try_from(last_timestamp).ok().filter(|at| *at > 0).map(Timestamp);
        all.push(Progress { topic, queue: queue_id, offset, end, read_until });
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
        let first = Progress { topic: "T".to_owned(), queue: 1, offset: 10, end: 20, read_until: Some(Timestamp(7)) };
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
