//! Keys of a broker.conf that a running broker takes without a restart. In: the file's values, and the broker's running
//! values. Out: what to set online. For each key, RocketMQ's source shows that the broker reads it at each use, not
//! once at its start.

use super::{OnlineConfig, OnlineKey};
use crate::vocabulary::Version;
use std::collections::BTreeMap;

/// Keys with their expected or reported values.
pub type Live = BTreeMap<OnlineKey, String>;

/// Returns the key with that name, if a broker of that release can change it online.
pub fn live_key(version: Version, name: &str) -> Option<OnlineKey> {
    let key: OnlineKey = name.parse().ok()?;
    let is_live = match key {
        // `CleanCommitLogService`, `PullMessageProcessor`, `FlushRealTimeService`, `FlushConsumeQueueService` and
        // `BrokerFastFailure` of 4.5.2, 4.9.4 and 5.3.3; traceOn in `AbstractSendMessageProcessor`.
        OnlineKey::FileReservedTime
        | OnlineKey::DeleteWhen
        | OnlineKey::DiskMaxUsedSpaceRatio
        | OnlineKey::AutoCreateSubscriptionGroup
        | OnlineKey::SlaveReadEnable
        | OnlineKey::FlushIntervalCommitLog
        | OnlineKey::FlushCommitLogLeastPages
        | OnlineKey::FlushCommitLogThoroughInterval
        | OnlineKey::FlushIntervalConsumeQueue
        | OnlineKey::FlushConsumeQueueLeastPages
        | OnlineKey::FlushConsumeQueueThoroughInterval
        | OnlineKey::WaitTimeMillsInSendQueue
        | OnlineKey::TraceOn => true,
        // `CommitLog.updateMaxMessageSize` exists from 5.0.0 on. Before that, the threads keep the encoder that they
        // started with.
        OnlineKey::MaxMessageSize | OnlineKey::HaMaxGapNotInSync => version.is_5(),
        OnlineKey::HaSlaveFallbehindMax => !version.is_5(),
        // `BrokerController.initialize` schedules `updateNameServerAddressList` from 4.9.4 on.
        OnlineKey::NamesrvAddr => version >= Version::new(4, 9, 4),
        // `true` needs the topic TBW102, which a broker creates only at its start.
        OnlineKey::AutoCreateTopicEnable => false,
        // A broker chooses its flush thread at its start.
        OnlineKey::FlushDiskType => false,
        // Reserved for fences and for the sync policy. A file cannot set them, or only through
        // its mode.
        OnlineKey::BrokerPermission
        | OnlineKey::StartAcceptSendRequestTimeStamp
        | OnlineKey::InSyncReplicas
        | OnlineKey::TotalReplicas
        | OnlineKey::AllAckInSyncStateSet
        | OnlineKey::BrokerRole
        | OnlineKey::MinInSyncReplicas => false,
        // In a file it is part of the fingerprints that running brokers have.
        OnlineKey::HaHousekeepingInterval | OnlineKey::TimerEnableRetryUntilSuccess => false,
    };
    is_live.then_some(key)
}

/// Returns the value that a broker uses if its file does not set the key. 4.7.0, 4.9.4 and 5.5.0 have the same defaults
/// (their config classes).
fn default_of(key: OnlineKey) -> Option<&'static str> {
    Some(match key {
        OnlineKey::FileReservedTime => "72",
        OnlineKey::DeleteWhen => "04",
        OnlineKey::DiskMaxUsedSpaceRatio => "75",
        OnlineKey::MaxMessageSize => "4194304",
        OnlineKey::AutoCreateSubscriptionGroup | OnlineKey::TraceOn => "true",
        OnlineKey::SlaveReadEnable => "false",
        OnlineKey::FlushIntervalCommitLog => "500",
        OnlineKey::FlushCommitLogLeastPages => "4",
        OnlineKey::FlushCommitLogThoroughInterval => "10000",
        OnlineKey::FlushIntervalConsumeQueue => "1000",
        OnlineKey::FlushConsumeQueueLeastPages => "2",
        OnlineKey::FlushConsumeQueueThoroughInterval => "60000",
        OnlineKey::WaitTimeMillsInSendQueue => "200",
        OnlineKey::HaMaxGapNotInSync | OnlineKey::HaSlaveFallbehindMax => "268435456",
        OnlineKey::NamesrvAddr
        | OnlineKey::AutoCreateTopicEnable
        | OnlineKey::FlushDiskType
        | OnlineKey::BrokerPermission
        | OnlineKey::StartAcceptSendRequestTimeStamp
        | OnlineKey::InSyncReplicas
        | OnlineKey::TotalReplicas
        | OnlineKey::AllAckInSyncStateSet
        | OnlineKey::HaHousekeepingInterval
        | OnlineKey::TimerEnableRetryUntilSuccess
        | OnlineKey::BrokerRole
        | OnlineKey::MinInSyncReplicas => return None,
    })
}

/// Returns the expected values of all online keys that the file sets. The agent leaves alone what somebody set on a
/// broker before the agent came.
pub fn live(version: Version, file: &BTreeMap<String, String>) -> Live {
    let keys = OnlineKey::ALL.into_iter().filter(|key| live_key(version, key.name()).is_some());
    keys.filter_map(|key| Some((key, file.get(key.name())?.clone()))).collect()
}

/// Returns the defaults of all online keys that the file does not set.
pub fn unnamed(version: Version, file: &BTreeMap<String, String>) -> Live {
    let keys = OnlineKey::ALL.into_iter().filter(|key| live_key(version, key.name()).is_some());
    keys.filter(|key| !file.contains_key(key.name()))
        .filter_map(|key| Some((key, default_of(key)?.to_owned())))
        .collect()
}

/// Returns the wanted values, and the defaults of keys that only `before` has: a key that left the file returns to its
/// default.
fn after(before: &Live, wanted: &Live) -> Live {
    let left = before.keys().filter(|key| !wanted.contains_key(key));
    let defaults = left.filter_map(|key| Some((*key, default_of(*key)?.to_owned())));
    defaults.chain(wanted.iter().map(|(key, value)| (*key, value.clone()))).collect()
}

/// Returns the values that a running broker must take when its file changes.
pub fn changes(before: &Live, wanted: &Live) -> Live {
    let mut changes = after(before, wanted);
    changes.retain(|key, value| before.get(key).map(String::as_str).or(default_of(*key)) != Some(value));
    changes
}

/// What the agent does about a running broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Due {
    /// Nothing: the broker runs with the right values.
    Nothing,
    /// It reports the difference and leaves it alone: somebody changed a value that was right before.
    Drifted,
    /// It sets these values.
    Set(OnlineConfig),
}

/// Compares the wanted values with those that the broker reports. `before` holds the wanted values at the last time
/// that this process ran with all of them. Where one is still wanted, a person caused the difference, and it stays.
pub fn due(wanted: &Live, running: &BTreeMap<String, String>, before: Option<&Live>) -> Due {
    let mut change = OnlineConfig::default();
    let all = before.map_or_else(|| wanted.clone(), |before| after(before, wanted));
    // An invalid value is not sent; the broker's report shows it as different from the rendered one.
    for (key, value) in &all {
        let _ = change.set(*key, value);
    }
    // The release does not have a key that the broker does not report.
    change.0.retain(|key, value| running.get(key.name()).is_some_and(|found| found != value));
    let agrees = change.is_empty();
    change.0.retain(|key, _| before.is_none_or(|before| before.get(key) != wanted.get(key)));
    match (agrees, change.is_empty()) {
        (true, _) => Due::Nothing,
        (false, true) => Due::Drifted,
        (false, false) => Due::Set(change),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const V5: Version = Version::new(5, 5, 0);

    fn file(lines: &[(&str, &str)]) -> BTreeMap<String, String> {
        lines.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    /// Returns the values of a broker that was started with this file.
    fn running(version: Version, lines: &[(&str, &str)]) -> BTreeMap<String, String> {
        let keys = OnlineKey::ALL.into_iter().filter(|key| live_key(version, key.name()).is_some());
        let defaults = keys.filter_map(|key| Some((key.to_string(), default_of(key)?.to_owned())));
        defaults.chain(file(lines)).collect()
    }

    fn set(lines: &[(&str, &str)]) -> Due {
        let mut change = OnlineConfig::default();
        lines.iter().for_each(|(key, value)| change.set_named(key, value).unwrap());
        Due::Set(change)
    }

    #[test]
    fn a_changed_key_is_set_and_one_that_left_the_file_goes_back_to_its_default() {
        let broker = running(V5, &[("fileReservedTime", "48"), ("deleteWhen", "05")]);
        let before = live(V5, &file(&[("fileReservedTime", "48"), ("deleteWhen", "05")]));
        let wanted = live(V5, &file(&[("fileReservedTime", "24")]));
        assert_eq!(due(&wanted, &broker, Some(&before)), set(&[("fileReservedTime", "24"), ("deleteWhen", "04")]));
        assert_eq!(due(&wanted, &broker, None), set(&[("fileReservedTime", "24")]), "it may be a person's");
        assert_eq!(due(&before, &broker, None), Due::Nothing);
    }

    /// An agent that was killed before it set the value remembers nothing.
    #[test]
    fn a_change_that_was_under_way_is_gone_on_with() {
        let broker = running(V5, &[]);
        let wanted = live(V5, &file(&[("fileReservedTime", "24")]));
        assert_eq!(due(&wanted, &broker, None), set(&[("fileReservedTime", "24")]));
    }

    #[test]
    fn what_somebody_else_changed_is_left_alone_until_the_file_changes_that_key() {
        let wanted = live(V5, &file(&[("fileReservedTime", "24")]));
        let broker = running(V5, &[("fileReservedTime", "48")]);
        assert_eq!(due(&wanted, &broker, Some(&wanted)), Due::Drifted);
        let next = live(V5, &file(&[("fileReservedTime", "24"), ("traceOn", "false")]));
        assert_eq!(due(&next, &broker, Some(&wanted)), set(&[("traceOn", "false")]));
        let longer = live(V5, &file(&[("fileReservedTime", "96")]));
        assert_eq!(due(&longer, &broker, Some(&wanted)), set(&[("fileReservedTime", "96")]));
    }

    #[test]
    fn a_value_that_the_broker_would_drop_and_a_key_that_it_does_not_have_are_not_sent() {
        let wanted = live(V5, &file(&[("fileReservedTime", "2d")]));
        assert_eq!(due(&wanted, &running(V5, &[]), None), Due::Nothing);
        assert_eq!(due(&live(V5, &file(&[("traceOn", "false")])), &BTreeMap::new(), None), Due::Nothing);
    }

    #[test]
    fn what_is_taken_while_it_runs_depends_on_the_release() {
        let takes = |name, version: (u16, u16, u16)| live_key(Version::new(version.0, version.1, version.2), name);
        assert_eq!(takes("namesrvAddr", (4, 9, 3)), None);
        assert_eq!(takes("namesrvAddr", (4, 9, 4)), Some(OnlineKey::NamesrvAddr));
        assert_eq!(takes("maxMessageSize", (4, 9, 7)), None);
        assert_eq!(takes("maxMessageSize", (5, 0, 0)), Some(OnlineKey::MaxMessageSize));
        assert_eq!(takes("haMaxGapNotInSync", (4, 9, 4)), None);
        for never in ["brokerRole", "brokerPermission", "inSyncReplicas", "autoCreateTopicEnable", "flushDiskType"] {
            assert_eq!(takes(never, (5, 5, 0)), None, "{never}");
        }
    }
}
