//! Recognises the text of a client's error, as a person pastes it. The words are those of the clients and brokers of
//! 4.5-5.5.0.

use crate::{health::finding, messages::Effect, vocabulary::Cause};

#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Complaint {
    NoRoute,
    Busy,
    DiskFull,
    NoSlave,
    SlowFlush,
    Forbidden,
    Unauthorized,
    Subscription,
    TooLarge,
    NoFilter,
    SecondClient,
    NoBroker,
    NoConnection,
    Timeout,
}

/// The first match counts: a missing route or a timeout may wrap the error that caused it.
const MARKS: [(Complaint, &[&str]); 15] = [
    (Complaint::NoConnection, &["remotingconnectexception", "no name server address"]),
    (
        Complaint::NoRoute,
        &[
            "no route info",
            "no topic route info",
            "apply first please",
            "topic not exist",
            "can not find message queue",
        ],
    ),
    (Complaint::Busy, &["broker busy", "system busy", "timeout_clean_queue", "system_busy", "flow control"]),
    (
        Complaint::DiskFull,
        &["service not available", "service_not_available", "disk full", "disk is full", "create mapped file failed"],
    ),
    (Complaint::NoSlave, &["slave_not_available", "flush_slave_timeout", "in-sync replicas not enough"]),
    (Complaint::SlowFlush, &["flush_disk_timeout"]),
    (Complaint::Forbidden, &["message is forbidden", "broker unable to service"]),
    (
        Complaint::Unauthorized,
        &[
            "aclexception",
            "accesskey",
            "check signature",
            "has no permission",
            "no default permission",
            "username cannot be null",
            "authenticationexception",
        ],
    ),
    (Complaint::Subscription, &["subscription not", "subscription group", "group info not exist", "not online"]),
    (Complaint::TooLarge, &["size over max value", "message is illegal", "size exceed"]),
    (Complaint::NoFilter, &["by sql92"]),
    (Complaint::SecondClient, &["has been created before"]),
    (Complaint::NoBroker, &["the broker["]),
    (Complaint::NoConnection, &["connect to ", "send request to ", "connection refused"]),
    (
        Complaint::Timeout,
        &[
            "call timeout",
            "remotingtimeoutexception",
            "wait response on the channel",
            "toomuchrequest",
            "deadline_exceeded",
        ],
    ),
];

impl Complaint {
    pub fn of(text: &str) -> Option<Self> {
        let text = text.to_lowercase();
        MARKS.iter().find(|(_, marks)| marks.iter().any(|mark| text.contains(mark))).map(|it| it.0)
    }

    /// Returns whether a finding would give a client this error.
    pub fn follows_from(self, cause: &Cause) -> bool {
        let has = |effect| super::findings::effects(&cause.id).contains(&effect);
        let is_in = |all: &[crate::messages::Finding]| all.iter().any(|it| it.is(cause));
        let is_slow = is_in(&[finding::BUSY_BY_RATE, finding::QUEUE_WAITS, finding::PAGE_CACHE_BUSY]);
        let is_away =
            has(Effect::State) || is_in(&[finding::MASTER_UNREACHABLE, finding::NO_MASTER, finding::NOT_REGISTERED]);
        let is_closed = has(Effect::NoSends) || is_in(&[finding::WRITES_WIPED, finding::RESTART_FENCE]);
        let lacks_slave =
            has(Effect::GroupEcho) || is_in(&[finding::LAGGING_MASTER, finding::REPLICATION_GAP_OF_MASTER]);
        match self {
            Self::NoRoute => {
                is_closed
                    || is_away
                    || is_in(&[finding::TOPIC_NO_ROUTE, finding::TOPIC_NO_MASTER, finding::TOPIC_READ_ONLY])
            }
            Self::Busy | Self::SlowFlush => is_slow,
            Self::DiskFull => {
                is_in(&[finding::DISK_REFUSES, finding::DISK_FAILED, finding::SENDS_HELD, finding::LOG_GAP])
            }
            Self::NoSlave => lacks_slave,
            Self::Forbidden => is_closed,
            Self::Unauthorized => is_in(&[finding::UNAUTHORIZED, finding::USERS_DIFFER]),
            Self::Subscription => is_in(&[finding::SUBSCRIPTIONS_DIFFER]),
            Self::NoBroker => is_away,
            Self::NoConnection => is_away || is_in(&[finding::NAMESRV_UNREACHABLE, finding::ADDRESS_LOST]),
            Self::Timeout => is_away || is_slow || lacks_slave,
            Self::TooLarge | Self::NoFilter | Self::SecondClient => false,
        }
    }
}

fn name_after<'t>(text: &'t str, marks: &[&str]) -> Option<&'t str> {
    let rest = marks.iter().find_map(|mark| text.split_once(mark))?.1.trim_start();
    rest.split(|sign: char| !sign.is_ascii_alphanumeric() && !"%|_-".contains(sign)).next().filter(|it| !it.is_empty())
}

pub fn topic_in(text: &str) -> Option<&str> {
    name_after(text, &["topic:", "topic,", "topic[", "topic=", "Topic:"])
}

pub fn group_in(text: &str) -> Option<&str> {
    name_after(text, &["group[", "group [", "group:", "group=", "group no permission,"])
}

/// Returns the first `HOST:PORT`. A stack trace has `File.java:LINE`, which is none.
pub fn address_in(text: &str) -> Option<&str> {
    let is_address = |word: &&str| {
        word.rsplit_once(':').is_some_and(|(host, port)| {
            !host.is_empty() && !host.ends_with(".java") && port.parse::<u16>().is_ok_and(|it| it > 1023)
        })
    };
    text.split(|sign: char| !sign.is_ascii_alphanumeric() && !".:-".contains(sign)).find(is_address)
}

#[cfg(test)]
mod tests {
    use super::{Complaint::*, *};

    #[test]
    fn the_errors_that_people_quote_are_recognised() {
        for (text, complaint) in [
            ("MQClientException: No route info of this topic: Orders", NoRoute),
            ("CODE: 2  DESC: [TIMEOUT_CLEAN_QUEUE]broker busy, start flow control for a while", Busy),
            ("CODE: 14  DESC: service not available now, maybe disk full, CL:  0.91", DiskFull),
            ("SendResult [sendStatus=SLAVE_NOT_AVAILABLE, msgId=7F", NoSlave),
            ("CODE: 1  DESC: broker unable to service, until 2100-01-01", Forbidden),
            ("Can not find Message Queue for this topic, T Caused by: RemotingConnectException", NoConnection),
            ("FLUSH_DISK_TIMEOUT", SlowFlush),
            ("CODE: 16  DESC: the broker[10.0.0.1] sending message is forbidden", Forbidden),
            ("AclException: No accessKey is configured", Unauthorized),
            ("CODE: 24  DESC: the consumer's subscription not exist", Subscription),
            ("CODE: 13  DESC: the message body size over max value, MAX: 4194304", TooLarge),
            ("The broker does not support consumer to filter message by SQL92", NoFilter),
            ("The producer group[pay] has been created before, specify another name please.", SecondClient),
            ("MQClientException: The broker[broker-a] not exist", NoBroker),
            ("RemotingConnectException: connect to <172.17.0.2:10911> failed", NoConnection),
            ("RemotingTooMuchRequestException: sendDefaultImpl call timeout", Timeout),
        ] {
            assert_eq!(Complaint::of(text), Some(complaint), "{text}");
        }
        assert_eq!(Complaint::of("OrderTimeout"), None);
    }

    #[test]
    fn names_and_addresses_are_taken_from_the_text() {
        let texts = ["No route info of this topic, Or-1", "for the topic: Or-1\nSee http://x", "topic[Or-1] not exist"];
        assert_eq!(texts.map(topic_in), [Some("Or-1"); 3]);
        assert_eq!(group_in("subscription group no permission, Billing BROKER: x"), Some("Billing"));
        assert_eq!(group_in("subscription group [Billing] does not exist"), Some("Billing"));
        assert_eq!(
            address_in("12:01:07 (Client.java:1400) connect to </10.0.0.1:10909> failed"),
            Some("10.0.0.1:10909")
        );
    }
}
