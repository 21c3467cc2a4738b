//! A broker's statistics (answer to code 28), parsed from a table of texts. Keys and spellings differ between versions,
//! and some values are wrong in the first minutes. So every number can be missing, which means unknown and never zero.

use std::{collections::BTreeMap, str::FromStr};

use serde::Deserialize;

use super::json;

/// A broker's statistics. The keys are those of `AdminBrokerProcessor.prepareRuntimeInfo`, 4.7.0 to 5.5.0.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct RuntimeInfo {
    /// The `brokerVersionDesc`, such as `V5_5_0`. Empty if missing. (The numeric `brokerVersion` no longer exists from
    /// 5.3.4 on.)
    pub version: String,
    /// When the process started, ms since 1970. A change means a restart.
    pub boot_timestamp_ms: Option<i64>,
    /// Offset of the first byte in the commit log. Also `None` if there is no commit log file yet (-1).
    pub commit_log_min_offset: Option<i64>,
    /// End of the commit log, as an offset in bytes. A slave's lag is the master's value minus the slave's. Ask the
    /// slave first.
    pub commit_log_max_offset: Option<i64>,
    /// Bytes of the commit log that are not in the consume queues yet.
    pub dispatch_behind_bytes: Option<i64>,
    /// Store time of the oldest message, ms since 1970. Also `None` if there is no message (-1).
    pub earliest_message_timestamp_ms: Option<i64>,
    /// 5.x: whether the broker is a master or acting master. `None` on 4.x.
    pub is_active: Option<bool>,
    /// Messages stored since the process started. 5.x does not count system topics, which include the topic with the
    /// brokerName as its name. On 5.x slaves it stays 0.
    pub put_total: Option<i64>,
    /// Messages stored since midnight.
    pub put_total_today: Option<i64>,
    /// Messages read since the process started.
    pub get_total: Option<i64>,
    /// Messages read since midnight.
    pub get_total_today: Option<i64>,
    /// Messages stored per second, averaged over the last 10 s.
    pub put_tps: Option<f64>,
    /// Messages read per second, averaged over the last 10 s.
    pub get_tps: Option<f64>,
    /// Failed stores since the process started. 4.9 and later.
    pub put_failed_times: Option<i64>,
    /// The slowest store since the process started, in ms.
    pub put_entire_time_max_ms: Option<i64>,
    /// How long the current store has held the page cache lock, in ms. Brokers refuse messages when this is high.
    pub page_cache_lock_ms: Option<i64>,
    /// Free buffers of the transient store pool. Also `None` if the pool is off.
    pub transient_store_buffers: Option<i64>,
    /// Used fraction of the commit log's disk, 0 to 1. With several paths (4.9.2 and later) it is that of the least
    /// used one. Also `None` if the directory does not exist yet (-1).
    pub commit_log_disk_ratio: Option<f64>,
    /// Used fraction of each path's disk, 0 to 1. 4.9 and later.
    pub commit_log_disk_ratios: BTreeMap<String, f64>,
    /// Used fraction of the consume queue's disk, 0 to 1.
    pub consume_queue_disk_ratio: Option<f64>,
    /// Waiting requests to store messages.
    pub send_pool: ThreadPool,
    /// Waiting pulls.
    pub pull_pool: ThreadPool,
    /// Waiting queries.
    pub query_pool: ThreadPool,
    /// Waiting requests to end a transaction. Their head wait is never reported.
    pub end_transaction_pool: ThreadPool,
    /// 5.x: waiting acknowledgements.
    pub ack_pool: ThreadPool,
    /// Every key and value as received.
    pub raw: BTreeMap<String, String>,
}

/// How full a thread pool's queue is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ThreadPool {
    /// Number of waiting requests.
    pub queue_size: Option<i64>,
    /// Largest number of waiting requests.
    pub queue_capacity: Option<i64>,
    /// How long the first request has waited, in ms.
    pub head_wait_ms: Option<i64>,
}

#[derive(Deserialize)]
pub(super) struct RuntimeTable {
    #[serde(default, deserialize_with = "json::texts")]
    table: BTreeMap<String, String>,
}

/// Where a broker's commit log starts and ends.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LogEnds {
    /// See [`RuntimeInfo::commit_log_min_offset`].
    pub min_offset: Option<i64>,
    /// See [`RuntimeInfo::commit_log_max_offset`].
    pub max_offset: Option<i64>,
    /// The broker is of 5.x.
    pub is_5: bool,
}

/// The same body, reduced to the two offsets.
#[derive(Deserialize)]
pub(super) struct EndsTable {
    #[serde(default, deserialize_with = "json::or_default")]
    table: Ends,
}

#[derive(Default, Deserialize)]
struct Ends {
    #[serde(default, rename = "commitLogMinOffset", deserialize_with = "json::text")]
    min: Option<String>,
    #[serde(default, rename = "commitLogMaxOffset", deserialize_with = "json::text")]
    max: Option<String>,
    #[serde(default, rename = "brokerVersionDesc", deserialize_with = "json::text")]
    version: Option<String>,
}

impl From<EndsTable> for LogEnds {
    fn from(EndsTable { table }: EndsTable) -> Self {
        let offset = |text: Option<String>| text?.trim().parse().ok().filter(|offset| *offset >= 0);
        let is_5 = table.version.is_some_and(|it| it.starts_with("V5"));
        Self { min_offset: offset(table.min), max_offset: offset(table.max), is_5 }
    }
}

impl From<RuntimeTable> for RuntimeInfo {
    fn from(body: RuntimeTable) -> Self {
        Self::from(body.table)
    }
}

impl From<BTreeMap<String, String>> for RuntimeInfo {
    fn from(raw: BTreeMap<String, String>) -> Self {
        let table = Table(&raw);
        let since_midnight = |now, midnight| {
            let today: i64 = table.value::<i64>(now)?.checked_sub(table.value(midnight)?)?;
            Some(today.max(0))
        };
        let path_key = "commitLogDiskRatio_";
        Self {
            version: raw.get("brokerVersionDesc").cloned().unwrap_or_default(),
            boot_timestamp_ms: table.value("bootTimestamp"),
            commit_log_min_offset: table.not_negative("commitLogMinOffset"),
            commit_log_max_offset: table.not_negative("commitLogMaxOffset"),
            dispatch_behind_bytes: table.value("dispatchBehindBytes"),
            earliest_message_timestamp_ms: table.not_negative("earliestMessageTimeStamp"),
            is_active: table.value("brokerActive"),
            put_total: table.value("msgPutTotalTodayNow"),
            put_total_today: since_midnight("msgPutTotalTodayNow", "msgPutTotalTodayMorning"),
            get_total: table.value("msgGetTotalTodayNow"),
            get_total_today: since_midnight("msgGetTotalTodayNow", "msgGetTotalTodayMorning"),
            put_tps: table.first_number("putTps"),
            // 4.x spells it with one r.
            get_tps: table.first_number("getTransferredTps").or_else(|| table.first_number("getTransferedTps")),
            put_failed_times: table.value("putMessageFailedTimes"),
            put_entire_time_max_ms: table.value("putMessageEntireTimeMax"),
            page_cache_lock_ms: table.value("pageCacheLockTimeMills"),
            transient_store_buffers: table
                .not_negative("remainTransientStoreBufferNumbs")
                .filter(|free| *free != i64::from(i32::MAX)),
            commit_log_disk_ratio: table.not_negative("commitLogDiskRatio"),
            commit_log_disk_ratios: raw
                .iter()
                .filter_map(|(key, value)| Some((key.strip_prefix(path_key)?, value.parse().ok()?)))
                .map(|(path, ratio)| (path.to_owned(), ratio))
                .collect(),
            consume_queue_disk_ratio: table.not_negative("consumeQueueDiskRatio"),
            send_pool: table.pool("send"),
            pull_pool: table.pool("pull"),
            query_pool: table.pool("query"),
            ack_pool: table.pool("ack"),
            end_transaction_pool: ThreadPool {
                queue_size: table.value("EndTransactionQueueSize"),
                queue_capacity: table.value("EndTransactionThreadPoolQueueCapacity"),
                head_wait_ms: None,
            },
            raw,
        }
    }
}

impl RuntimeInfo {
    /// Returns by how many whole seconds the timer lags behind the broker's clock. It is negative if the timer is ahead.
    pub fn timer_behind(&self) -> Option<i64> {
        self.raw.get("timerReadBehind")?.parse().ok()
    }

    /// Returns major, minor and patch of [`RuntimeInfo::version`], if it has the usual format.
    pub fn release(&self) -> Option<(u32, u32, u32)> {
        let mut numbers = self.version.strip_prefix('V')?.split('_');
        let mut next = || numbers.next()?.parse().ok();
        Some((next()?, next()?, next()?))
    }
}

/// Reads values from the table. A value of the wrong type counts as missing.
struct Table<'a>(&'a BTreeMap<String, String>);

impl Table<'_> {
    fn value<T: FromStr>(&self, key: &str) -> Option<T> {
        self.0.get(key)?.trim().parse().ok()
    }

    /// Returns None for negative numbers: RocketMQ writes -1 if there is nothing to count.
    fn not_negative<T: FromStr + PartialOrd + Default>(&self, key: &str) -> Option<T> {
        self.value(key).filter(|number| *number >= T::default())
    }

    /// Reads the first of several rates, "10s 60s 600s". The later ones are missing in the first minutes.
    fn first_number(&self, key: &str) -> Option<f64> {
        self.0.get(key)?.split_whitespace().next()?.parse().ok()
    }

    fn pool(&self, name: &str) -> ThreadPool {
        ThreadPool {
            queue_size: self.value(&format!("{name}ThreadPoolQueueSize")),
            queue_capacity: self.value(&format!("{name}ThreadPoolQueueCapacity")),
            head_wait_ms: self.value(&format!("{name}ThreadPoolQueueHeadWaitTimeMills")),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;
    use crate::json;

    fn info(table: &[(&str, &str)]) -> RuntimeInfo {
        let owned = |(key, value): &(&str, &str)| (key.to_string(), value.to_string());
        table.iter().map(owned).collect::<BTreeMap<_, _>>().into()
    }

    #[test]
    fn the_ends_of_the_log_alone_are_read_as_the_whole_table_has_them() {
        for (min, max) in [(r#""0""#, r#""1234""#), ("7", "1234"), (r#""-1""#, r#""x""#), ("null", "null")] {
            let text = format!(
                r#"{{"table":{{"putTps":"1 2","commitLogMinOffset":{min},"commitLogMaxOffset":{max},"b":true}}}}"#
            );
            let ends = LogEnds::from(json::from_slice::<EndsTable>(text.as_bytes()).unwrap());
            let all = RuntimeInfo::from(json::from_slice::<RuntimeTable>(text.as_bytes()).unwrap());
            assert_eq!((ends.min_offset, ends.max_offset), (all.commit_log_min_offset, all.commit_log_max_offset));
        }
        let none = LogEnds::from(json::from_slice::<EndsTable>(b"{\"table\":null}").unwrap());
        assert_eq!(none, LogEnds::default());
    }

    #[test]
    fn figures_of_a_broker_are_read() {
        let info = info(&[
            ("brokerVersionDesc", "V5_5_0"),
            ("bootTimestamp", "1795255160388"),
            ("brokerActive", "true"),
            ("commitLogMinOffset", "0"),
            ("commitLogMaxOffset", "1234"),
            ("commitLogDiskRatio", "0.19"),
            ("commitLogDiskRatio_/data/a", "0.19"),
            ("commitLogDiskRatio_/data/b", "0.5"),
            ("msgPutTotalTodayNow", "17"),
            ("msgPutTotalTodayMorning", "7"),
            ("putTps", "1.5 0.7 "),
            ("sendThreadPoolQueueSize", "3"),
            ("sendThreadPoolQueueCapacity", "10000"),
            ("sendThreadPoolQueueHeadWaitTimeMills", "12"),
        ]);
        assert_eq!(info.release(), Some((5, 5, 0)));
        assert_eq!(info.boot_timestamp_ms, Some(1_795_255_160_388));
        assert_eq!(info.is_active, Some(true));
        assert_eq!(info.commit_log_min_offset, Some(0));
        assert_eq!(info.commit_log_max_offset, Some(1234));
        assert_eq!(info.commit_log_disk_ratio, Some(0.19));
        assert_eq!(info.commit_log_disk_ratios["/data/b"], 0.5);
        assert_eq!(info.put_total_today, Some(10));
        assert_eq!(info.put_tps, Some(1.5));
        let send = ThreadPool { queue_size: Some(3), queue_capacity: Some(10000), head_wait_ms: Some(12) };
        assert_eq!(info.send_pool, send);
    }

    #[test]
    fn what_an_empty_broker_has_not_is_unknown_and_not_a_number() {
        let info = info(&[
            ("commitLogMinOffset", "-1"),
            ("earliestMessageTimeStamp", "-1"),
            ("commitLogDiskRatio", "-1.0"),
            ("remainTransientStoreBufferNumbs", "2147483647"),
            ("putTps", "  "),
            ("pageCacheLockTimeMills", "null"),
        ]);
        let expected = RuntimeInfo { raw: info.raw.clone(), ..RuntimeInfo::default() };
        assert_eq!(info, expected);
    }

    #[test]
    fn the_spelling_of_4_x_is_read_too() {
        assert_eq!(info(&[("getTransferedTps", "2.5  ")]).get_tps, Some(2.5));
    }

    #[test]
    fn a_version_of_another_form_has_no_release() {
        for version in ["", "V5", "5_5_0", "HIGHER_VERSION"] {
            assert_eq!(info(&[("brokerVersionDesc", version)]).release(), None);
        }
        let snapshot = info(&[("brokerVersionDesc", "V4_9_5_SNAPSHOT")]);
        assert_eq!(snapshot.release(), Some((4, 9, 5)));
    }
}
