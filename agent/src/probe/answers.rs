//! Turns the answers of brokers, and the sockets between them, into facts. What an answer lacks is unknown.

use super::{figures, replication::OpenSocket};
use crate::{
    host::{clock, machine::HostError},
    rocketmq::remoting::{LogEnds, RemotingError, RuntimeInfo},
    supervise::sockets::{Socket, Sockets},
};
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Instance},
    health::{
        delays::DelayQueue,
        dispatch::DispatchLag,
        facts::{PartnerFacts, Runtime},
    },
    vocabulary::{Fact, Timestamp},
};
use std::{collections::BTreeMap, net::IpAddr, time::Duration};

pub(super) fn is_answer<T>(answer: &Result<T, RemotingError>) -> bool {
    answer.as_ref().err().is_none_or(RemotingError::is_answer)
}

fn unsigned(number: Option<i64>) -> Option<u64> {
    number.and_then(|number| u64::try_from(number).ok())
}

fn time(milliseconds: Option<i64>) -> Option<Duration> {
    unsigned(milliseconds).map(Duration::from_millis)
}

/// Returns a broker's facts. Without the end of its log they are unknown: with 0 instead, a broker would look empty, or its
/// partner ahead.
pub(super) fn own(info: RuntimeInfo) -> Fact<Runtime> {
    let end = |info: &RuntimeInfo| info.commit_log_max_offset;
    known_end(Ok(info), end, |info, max_offset| Runtime {
        version: info.version.clone(),
        min_offset: unsigned(info.commit_log_min_offset),
        max_offset,
        gap: None,
        disk_used: fullest(info),
        has_failed_disk: false,
        filling: None,
        page_cache_lock: time(info.page_cache_lock_ms),
        send_wait: time(info.send_pool.head_wait_ms),
        pull_wait: time(info.pull_pool.head_wait_ms),
        timer_behind: timer_behind(info, clock::now()),
        delay_queues: info.raw.iter().filter_map(|(key, value)| delay_queue(key, value)).collect(),
        dispatch: unsigned(info.dispatch_behind_bytes).map(|bytes| DispatchLag { bytes, ..DispatchLag::default() }),
        earliest_message: unsigned(info.earliest_message_timestamp_ms).map(Timestamp),
        figures: figures::read(&info.raw),
    })
}

/// Returns how late a broker's timer is; `None` in the broker's first minute. The timer of a new store begins days in the
/// past, and catches up within seconds (seen with 5.3.3).
fn timer_behind(info: &RuntimeInfo, now: Timestamp) -> Option<Duration> {
    let has_caught_up = Timestamp(unsigned(info.boot_timestamp_ms)?) + Duration::from_secs(60) <= now;
    unsigned(info.timer_behind()).filter(|_| has_caught_up).map(Duration::from_secs)
}

/// Parses a level's next offset and its end, such as `scheduleMessageOffset_2` = `7,20`.
fn delay_queue(key: &str, value: &str) -> Option<(usize, DelayQueue)> {
    let level = key.strip_prefix("scheduleMessageOffset_")?.parse().ok()?;
    let (next, end) = value.split_once(',')?;
    Some((level, DelayQueue { offsets: next.parse().ok()?..end.parse().ok()?, wait: Duration::ZERO }))
}

fn fullest(info: &RuntimeInfo) -> Option<f64> {
    let paths = info.commit_log_disk_ratios.values().copied();
    paths.chain(info.commit_log_disk_ratio).chain(info.consume_queue_disk_ratio).reduce(f64::max)
}

/// Returns what a broker says that rejects this host's credential.
pub(super) fn unauthorized<T>(answer: &Result<T, RemotingError>) -> Option<String> {
    answer.as_ref().err().and_then(RemotingError::unauthorized).map(str::to_owned)
}

pub(super) fn others(answer: Result<LogEnds, RemotingError>) -> Fact<PartnerFacts> {
    let facts = |ends: &LogEnds, max_offset| PartnerFacts { min_offset: unsigned(ends.min_offset), max_offset };
    known_end(answer, |ends| ends.max_offset, facts)
}

fn known_end<A, T>(
    answer: Result<A, RemotingError>,
    end: impl FnOnce(&A) -> Option<i64>,
    make: impl FnOnce(&A, u64) -> T,
) -> Fact<T> {
    match answer {
        Ok(said) => match unsigned(end(&said)) {
            Some(end) => Fact::Known(make(&said, end)),
            None => {
                Fact::Unknown(text!("it does not say where its commit log ends", "它没有说它的 commit log 到哪里为止"))
            }
        },
        Err(error) => Fact::from(Err(error)),
    }
}

/// Returns the address that clients or slaves were given (`brokerIP1`, `brokerIP2`), if this host has lost it and has
/// the cluster file's address instead. A translated address (NAT) is on no network card, so it proves nothing.
pub(super) fn lost_address(
    running: &BTreeMap<String, String>,
    wanted: &BTreeMap<String, String>,
    own: impl FnOnce() -> Result<Vec<IpAddr>, HostError>,
) -> Option<IpAddr> {
    let address = |of: &BTreeMap<String, String>, key: &str| of.get(key)?.parse::<IpAddr>().ok();
    let pairs = ["brokerIP1", "brokerIP2"].map(|key| address(running, key).zip(address(wanted, key)));
    let mut changed = pairs.into_iter().flatten().filter(|(had, has)| had != has).peekable();
    changed.peek()?;
    let own = own().ok()?;
    changed.find(|(had, has)| own.contains(has) && !own.contains(had)).map(|(had, _)| had)
}

/// Returns the replication connections. The kernel lists these TCP connections whatever the release: a slave connects
/// to its master's HA port, a master accepts on its own.
pub(super) fn connections(
    instance: &Instance,
    pid: u32,
    expected: &ExpectedBroker,
    sockets: &Fact<Sockets>,
) -> Fact<Vec<Socket>> {
    match (sockets, expected.master()) {
        (Fact::Unknown(why), _) => Fact::Unknown(why.clone()),
        (Fact::Known(sockets), Some(master)) => {
            let mut found = sockets.established(master.ha_address);
            if found.is_empty() {
                // A slave keeps copying from an earlier address of its master for as long as that address exists.
                found = sockets.to_port(master.ha_address.port());
                found.retain(|socket| OpenSocket::find(pid, socket.clone()).is_some());
            }
            Fact::Known(found)
        }
        // listenPort + 1, see BrokerSeat::ha_port.
        (Fact::Known(sockets), _) => Fact::Known(sockets.accepted(instance.address.port() + 1)),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_is_not_late_in_the_first_minute_of_its_broker() {
        let raw = [("timerReadBehind".to_owned(), "369032".to_owned())].into();
        let info = RuntimeInfo { boot_timestamp_ms: Some(1000), raw, ..RuntimeInfo::default() };
        assert_eq!(timer_behind(&info, Timestamp(60_999)), None);
        assert_eq!(timer_behind(&info, Timestamp(61_000)), Some(Duration::from_secs(369_032)));
    }

    #[test]
    fn an_address_is_lost_where_the_host_has_the_files_instead() {
        let config = |ip: &str| BTreeMap::from([("brokerIP1".to_owned(), ip.to_owned())]);
        let lost = |own: &[&str]| {
            let own = own.iter().map(|ip| ip.parse().unwrap()).collect();
            lost_address(&config("10.0.0.2"), &config("10.0.0.22"), || Ok(own)).map(|ip| ip.to_string())
        };
        assert_eq!(lost(&["127.0.0.1", "10.0.0.22"]).as_deref(), Some("10.0.0.2"));
        assert_eq!(lost(&["10.0.0.2", "10.0.0.22"]), None, "it is still found there");
        assert_eq!(lost(&["192.168.0.2"]), None, "both are translated on the way");
        let nobody_asks = || -> Result<_, HostError> { unreachable!() };
        assert_eq!(lost_address(&config("10.0.0.2"), &config("10.0.0.2"), nobody_asks), None);
    }
}
