//! The configuration keys that may be changed on a running broker, and their valid values. Nothing else is ever sent,
//! because a broker accepts any key over the wire. It registers a changed brokerName, listenPort or brokerRole within
//! 30 s without rebinding anything (a ghost broker, seen on 4.7.0, 4.9.4 and 5.5.0). It answers SUCCESS to bad values
//! and unknown keys, and then overwrites its file with its whole effective configuration.

mod live;

pub use live::{Due, Live, changes, due, live, live_key, unnamed};

use std::{collections::BTreeMap, fmt, net::SocketAddr, str::FromStr};

/// The value of `startAcceptSendRequestTimeStamp` with which the agent holds back sends: 1 January 2100. The agent
/// recognises its own fence by it.
pub const FENCED: &str = "4102444800000";

/// For so many milliseconds a send may wait for a thread: by RocketMQ's default, and on a sync broker whose file does not
/// say. A JVM that starts beside a master can stall it for longer than 200 ms, and no client repeats an asynchronous send
/// that is refused as "broker busy". Clients wait 3 s.
pub const SEND_QUEUE: [&str; 2] = ["200", "1000"];
/// The key in broker.conf that masks the permission of all topics in the route.
pub const PERMISSION: &str = OnlineKey::BrokerPermission.name();
/// The key in broker.conf of 5.x: how many members must have a message before its send is acknowledged.
pub const IN_SYNC_REPLICAS: &str = OnlineKey::InSyncReplicas.name();

/// A key that a broker reads at each use, so a change takes effect at once and safely.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum OnlineKey {
    /// How many hours messages are kept. A smaller value deletes data at the next `deleteWhen`.
    FileReservedTime,
    /// Hours of the day at which expired files are deleted: `04` or `04;16`.
    DeleteWhen,
    /// Used part of the disk, in percent, at which old files are deleted at any hour.
    DiskMaxUsedSpaceRatio,
    /// Longest message body in bytes. On 4.x, a change needs a restart.
    MaxMessageSize,
    /// Only `false` can be set: `true` needs a restart, which creates TBW102.
    AutoCreateTopicEnable,
    /// Whether the broker creates unknown consumer groups.
    AutoCreateSubscriptionGroup,
    /// Masks the permission of every topic in the route, at once and at every NameServer. 4 drains a broker
    /// of its writers.
    BrokerPermission,
    /// Whether a slave may be read from.
    SlaveReadEnable,
    /// Milliseconds between flushes of the commitlog with ASYNC_FLUSH.
    FlushIntervalCommitLog,
    /// Pages that must be dirty for such a flush.
    FlushCommitLogLeastPages,
    /// Milliseconds after which it flushes whatever is dirty.
    FlushCommitLogThoroughInterval,
    /// Milliseconds between flushes of the consume queues.
    FlushIntervalConsumeQueue,
    /// Pages that must be dirty for such a flush.
    FlushConsumeQueueLeastPages,
    /// Milliseconds after which it flushes whatever is dirty.
    FlushConsumeQueueThoroughInterval,
    /// Milliseconds a send may wait for a thread before it is refused.
    WaitTimeMillsInSendQueue,
    /// 5.x: copies a message must have before it is acknowledged.
    InSyncReplicas,
    /// 5.x: how many copies there should be.
    TotalReplicas,
    /// 5.x: with fewer copies than this, sends fail.
    MinInSyncReplicas,
    /// 5.x: how many bytes a slave may lag and still count as in sync.
    HaMaxGapNotInSync,
    /// 4.x: how many bytes a slave may lag and still count as available.
    HaSlaveFallbehindMax,
    /// Whether clients can use message tracing.
    TraceOn,
    /// Sends are refused before this time, in milliseconds since 1970. Set only as in [`crate::desired::send_fence`].
    StartAcceptSendRequestTimeStamp,
    /// The NameServers, `ip:port` separated by `;`. From 4.9.4 on, a broker reads the key again every two minutes.
    NamesrvAddr,
    /// Whether sends wait for the disk. Only a broker that [`super::flush::is_switchable`] may get it.
    FlushDiskType,
    /// 5.x: whether an elected master waits for its in-sync set, or for `inSyncReplicas` members.
    AllAckInSyncStateSet,
    /// Milliseconds after which a silent replication connection is closed.
    HaHousekeepingInterval,
    /// From 5.3.3: whether a timer that is due waits until the broker can store it.
    TimerEnableRetryUntilSuccess,
    /// 4.x: whether a master waits for its slave. It is not in [`Self::ALL`], so no name leads to it.
    BrokerRole,
}

impl OnlineKey {
    /// Returns whether a key says whom an elected master waits for.
    pub fn is_of_quorum(key: &str) -> bool {
        [Self::AllAckInSyncStateSet, Self::InSyncReplicas].iter().any(|it| it.name() == key)
    }

    pub const ALL: [Self; 27] = [
        Self::FileReservedTime,
        Self::DeleteWhen,
        Self::DiskMaxUsedSpaceRatio,
        Self::MaxMessageSize,
        Self::AutoCreateTopicEnable,
        Self::AutoCreateSubscriptionGroup,
        Self::BrokerPermission,
        Self::SlaveReadEnable,
        Self::FlushIntervalCommitLog,
        Self::FlushCommitLogLeastPages,
        Self::FlushCommitLogThoroughInterval,
        Self::FlushIntervalConsumeQueue,
        Self::FlushConsumeQueueLeastPages,
        Self::FlushConsumeQueueThoroughInterval,
        Self::WaitTimeMillsInSendQueue,
        Self::InSyncReplicas,
        Self::TotalReplicas,
        Self::MinInSyncReplicas,
        Self::HaMaxGapNotInSync,
        Self::HaSlaveFallbehindMax,
        Self::TraceOn,
        Self::StartAcceptSendRequestTimeStamp,
        Self::NamesrvAddr,
        Self::FlushDiskType,
        Self::AllAckInSyncStateSet,
        Self::HaHousekeepingInterval,
        Self::TimerEnableRetryUntilSuccess,
    ];

    /// The key in broker.conf.
    pub const fn name(self) -> &'static str {
        match self {
            Self::FileReservedTime => "fileReservedTime",
            Self::DeleteWhen => "deleteWhen",
            Self::DiskMaxUsedSpaceRatio => "diskMaxUsedSpaceRatio",
            Self::MaxMessageSize => "maxMessageSize",
            Self::AutoCreateTopicEnable => "autoCreateTopicEnable",
            Self::AutoCreateSubscriptionGroup => "autoCreateSubscriptionGroup",
            Self::BrokerPermission => "brokerPermission",
            Self::SlaveReadEnable => "slaveReadEnable",
            Self::FlushIntervalCommitLog => "flushIntervalCommitLog",
            Self::FlushCommitLogLeastPages => "flushCommitLogLeastPages",
            Self::FlushCommitLogThoroughInterval => "flushCommitLogThoroughInterval",
            Self::FlushIntervalConsumeQueue => "flushIntervalConsumeQueue",
            Self::FlushConsumeQueueLeastPages => "flushConsumeQueueLeastPages",
            Self::FlushConsumeQueueThoroughInterval => "flushConsumeQueueThoroughInterval",
            Self::WaitTimeMillsInSendQueue => "waitTimeMillsInSendQueue",
            Self::InSyncReplicas => "inSyncReplicas",
            Self::TotalReplicas => "totalReplicas",
            Self::MinInSyncReplicas => "minInSyncReplicas",
            Self::HaMaxGapNotInSync => "haMaxGapNotInSync",
            Self::HaSlaveFallbehindMax => "haSlaveFallbehindMax",
            Self::TraceOn => "traceOn",
            Self::StartAcceptSendRequestTimeStamp => "startAcceptSendRequestTimeStamp",
            Self::NamesrvAddr => "namesrvAddr",
            Self::FlushDiskType => "flushDiskType",
            Self::AllAckInSyncStateSet => "allAckInSyncStateSet",
            Self::HaHousekeepingInterval => "haHousekeepingInterval",
            Self::TimerEnableRetryUntilSuccess => "timerEnableRetryUntilSuccess",
            Self::BrokerRole => "brokerRole",
        }
    }

    /// Returns the value as the broker will report it, or the valid values if it is not one of them.
    fn normal(self, value: &str) -> Result<String, &'static str> {
        let number = |from: i64, to: i64| {
            let number: i64 = value.parse().ok()?;
            (from..=to).contains(&number).then(|| number.to_string())
        };
        let int = || number(1, i32::MAX.into());
        let flag = || matches!(value, "true" | "false").then(|| value.to_owned());
        let (normal, rule) = match self {
            Self::DeleteWhen => {
                let is_hour = |hour: &str| matches!(hour.parse(), Ok(0_u8..=23));
                let hours = value.split(';').all(is_hour).then(|| value.to_owned());
                (hours, "hours of the day, as in 04 or 04;16")
            }
            Self::DiskMaxUsedSpaceRatio => (number(10, 95), "10 to 95"),
            Self::AutoCreateTopicEnable => (flag().filter(|flag| flag == "false"), "false; true needs a restart"),
            Self::BrokerPermission => (number(1, 7), "2 (write), 4 (read) or 6 (both), or 1 more (inherit)"),
            Self::StartAcceptSendRequestTimeStamp => {
                (["0", FENCED].contains(&value).then(|| value.to_owned()), "0, or what the agent holds sends back with")
            }
            Self::AutoCreateSubscriptionGroup
            | Self::SlaveReadEnable
            | Self::TraceOn
            | Self::AllAckInSyncStateSet
            | Self::TimerEnableRetryUntilSuccess => (flag(), "true or false"),
            Self::BrokerRole => {
                (matches!(value, "SYNC_MASTER" | "ASYNC_MASTER").then(|| value.to_owned()), "a role of a master")
            }
            Self::FlushDiskType => {
                (matches!(value, "SYNC_FLUSH" | "ASYNC_FLUSH").then(|| value.to_owned()), "SYNC_FLUSH or ASYNC_FLUSH")
            }
            Self::NamesrvAddr => {
                let is_list = value.split(';').all(|address| address.parse::<SocketAddr>().is_ok());
                (is_list.then(|| value.to_owned()), "addresses with ports, as in 10.0.0.1:9876;10.0.0.2:9876")
            }
            Self::FlushCommitLogLeastPages | Self::FlushConsumeQueueLeastPages => {
                (number(0, i32::MAX.into()), "0 to 2147483647")
            }
            Self::FileReservedTime
            | Self::MaxMessageSize
            | Self::FlushIntervalCommitLog
            | Self::FlushCommitLogThoroughInterval
            | Self::FlushIntervalConsumeQueue
            | Self::FlushConsumeQueueThoroughInterval
            | Self::WaitTimeMillsInSendQueue
            | Self::InSyncReplicas
            | Self::TotalReplicas
            | Self::MinInSyncReplicas
            | Self::HaMaxGapNotInSync
            | Self::HaHousekeepingInterval
            | Self::HaSlaveFallbehindMax => (int(), "1 to 2147483647"),
        };
        normal.ok_or(rule)
    }
}

impl fmt::Display for OnlineKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for OnlineKey {
    type Err = OnlineConfigError;

    fn from_str(name: &str) -> Result<Self, OnlineConfigError> {
        let mut all = Self::ALL.into_iter();
        all.find(|key| key.name() == name).ok_or_else(|| OnlineConfigError::Key(name.to_owned()))
    }
}

/// Why a value cannot be changed on a running broker.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OnlineConfigError {
    /// The key is none of [`OnlineKey`].
    #[error("{0} cannot be changed safely while a broker runs")]
    Key(String),
    /// The broker would answer SUCCESS and keep the old value, or worse.
    #[error("{key}={value} is not possible: it must be {rule}")]
    Value {
        key: OnlineKey,
        value: String,
        /// The valid values.
        rule: &'static str,
    },
}

/// Keys and values that may be sent to a running broker.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OnlineConfig(BTreeMap<OnlineKey, String>);

impl OnlineConfig {
    /// Adds a key or replaces its value.
    ///
    /// # Errors
    /// [`OnlineConfigError::Value`] if the key cannot have the value.
    pub fn set(&mut self, key: OnlineKey, value: &str) -> Result<(), OnlineConfigError> {
        let value = value.trim();
        let normal =
            key.normal(value).map_err(|rule| OnlineConfigError::Value { key, value: value.to_owned(), rule })?;
        self.0.insert(key, normal);
        Ok(())
    }

    /// Adds a key and value in the form of broker.conf.
    ///
    /// # Errors
    /// [`OnlineConfigError`] if the key needs a restart, or cannot have the value.
    pub fn set_named(&mut self, name: &str, value: &str) -> Result<(), OnlineConfigError> {
        self.set(name.parse()?, value)
    }

    pub fn iter(&self) -> impl Iterator<Item = (OnlineKey, &str)> {
        self.0.iter().map(|(key, value)| (*key, value.as_str()))
    }

    /// Returns whether there is nothing to send.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the body of request code 25. The broker reads it as a .properties file; no valid value needs an escape.
    pub fn body(&self) -> String {
        self.iter().map(|(key, value)| format!("{key}={value}\n")).collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;

    #[test]
    fn every_key_is_found_by_its_name() {
        for key in OnlineKey::ALL {
            assert_eq!(key.name().parse(), Ok(key));
        }
    }

    #[test]
    fn keys_that_make_a_ghost_broker_or_run_code_are_refused() {
        let mut config = OnlineConfig::default();
        for name in ["brokerName", "listenPort", "brokerRole", "rocketmqHome", "storePathRootDir"] {
            let refused = Err(OnlineConfigError::Key(name.into()));
            assert_eq!(config.set_named(name, "1"), refused);
        }
        assert_eq!(config, OnlineConfig::default());
    }

    #[test]
    fn values_are_sent_as_the_broker_will_report_them() {
        let mut config = OnlineConfig::default();
        config.set_named("fileReservedTime", " 048 ").unwrap();
        config.set_named("deleteWhen", "04;16").unwrap();
        config.set_named("slaveReadEnable", "true").unwrap();
        assert_eq!(config.body(), "fileReservedTime=48\ndeleteWhen=04;16\nslaveReadEnable=true\n");
    }

    #[test]
    fn values_a_broker_would_ignore_or_regret_are_refused() {
        for (name, value) in [
            ("fileReservedTime", "0"),
            ("fileReservedTime", "2d"),
            ("fileReservedTime", "2147483648"),
            ("deleteWhen", "24"),
            ("deleteWhen", "04;"),
            ("diskMaxUsedSpaceRatio", "96"),
            ("autoCreateTopicEnable", "true"),
            ("brokerPermission", "0"),
            ("slaveReadEnable", "TRUE"),
            ("slaveReadEnable", "true\nbrokerName=x"),
            ("startAcceptSendRequestTimeStamp", "1"),
            ("namesrvAddr", "10.0.0.1:9876;"),
            ("namesrvAddr", "10.0.0.1:9876\nbrokerName=x"),
        ] {
            let result = OnlineConfig::default().set_named(name, value);
            assert!(matches!(result, Err(OnlineConfigError::Value { .. })), "{name}={value}");
        }
    }
}
