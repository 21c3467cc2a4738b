//! Keeps a record of the requests that a master has refused as busy. In: what its logs have gained. Out: an episode. Pure.
//!
//! No request tells of these refusals. 5.x logs its response codes every second (`RemotingCodeDistributionHandler`). 4.x only
//! logs how long the head of its send queue has waited (`BrokerController.printWaterMark`).

use super::finding;
use crate::vocabulary::{Cause, Timestamp};
use std::{collections::BTreeMap, time::Duration};

/// Refusals with shorter pauses between them are one episode, and its finding lasts as long after the last one.
pub const QUIET: Duration = Duration::from_secs(300);

/// What made requests wait, the least specific first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Bottleneck {
    Rate,
    Slave,
    Disk,
    /// A pause also makes the disk and the slave look slow.
    Collector,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Episode {
    pub first: Timestamp,
    pub last: Timestamp,
    /// `None` if the broker does not count them.
    pub refusals: Option<u64>,
    /// That of its latest burst.
    pub bottleneck: Bottleneck,
}

/// Returns the number after a mark, for each line that has one.
pub(super) fn numbers<'t>(lines: impl Iterator<Item = &'t str>, mark: &str) -> impl Iterator<Item = f64> {
    lines.filter_map(move |line| {
        let rest = line.rsplit_once(mark)?.1;
        rest.split(|sign: char| !sign.is_ascii_digit() && sign != '.').next()?.parse().ok()
    })
}

/// Counts the answers with the code SYSTEM_BUSY in a part of the traffic log.
pub fn refusals(traffic: &str) -> u64 {
    let tables = traffic.lines().filter_map(|line| line.split_once("ResponseCode Distribution: {"));
    let entries = tables.flat_map(|(_, table)| table.split([',', '}']));
    entries.filter_map(|entry| entry.trim().strip_prefix("2:")?.parse().ok()).fold(0, u64::saturating_add)
}

/// Returns whether a broker of 4.x must have refused sends: their queue was nearly full or at its time limit, or one write
/// held the store. The broker empties the head of the queue at that limit, so a sample is just below it.
pub fn has_overflowed(watermark: &str, store: &str, limits: Limits) -> bool {
    let samples = || watermark.lines().filter(|line| line.contains("] Send Queue Size"));
    numbers(samples(), "SlowTimeMills: ").any(|millis| millis >= 900.0 * limits.wait.as_secs_f64())
        || numbers(samples(), "Queue Size: ").any(|size| size >= 0.99 * f64::from(limits.capacity))
        || numbers(store.lines(), " in lock cost time(ms)=").any(|millis| millis > 1000.0 * limits.write.as_secs_f64())
}

/// The limits beyond which a broker refuses sends.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    pub wait: Duration,
    capacity: u32,
    write: Duration,
}

impl Limits {
    /// Below any sensible setting.
    pub const LOWEST: Self = Self { wait: Duration::from_millis(20), capacity: 500, write: Duration::ZERO };

    /// Takes RocketMQ's default for a key that is missing.
    pub fn of(config: &BTreeMap<String, String>) -> Self {
        let number = |key, default: u32| config.get(key).and_then(|it| it.parse().ok()).unwrap_or(default);
        Self {
            wait: Duration::from_millis(number("waitTimeMillsInSendQueue", 200).into()),
            capacity: number("sendThreadPoolQueueCapacity", 10_000),
            write: Duration::from_millis(number("osPageCacheBusyTimeOutMills", 1000).into()),
        }
    }
}

impl Bottleneck {
    /// Reads what the logs of the collector and of the store have gained meanwhile. `limit` is that of the send queue.
    pub fn of(gc: &str, store: &str, limit: Duration) -> Self {
        let of_java_9 = numbers(gc.lines().filter(|line| line.contains(" Pause ") && line.ends_with("ms")), " ");
        let mut pauses = of_java_9.map(|millis| millis / 1000.0).chain(numbers(gc.lines(), " real="));
        let has = |marks: [&str; 2]| marks.iter().any(|mark| store.contains(mark));
        match () {
            () if pauses.any(|seconds| seconds >= limit.as_secs_f64()) => Self::Collector,
            () if has([" in lock cost time", "do groupcommit, wait for flush failed"]) => Self::Disk,
            () if has(["to slave timeout", "do sync transfer other node"]) => Self::Slave,
            () => Self::Rate,
        }
    }
}

impl Episode {
    #[must_use]
    pub fn after(self, before: Option<Self>) -> Self {
        let Some(before) = before.filter(|it| self.first.since(it.last) < QUIET) else { return self };
        let refusals = self.refusals.zip(before.refusals).map(|(new, old)| new.saturating_add(old));
        let bottleneck =
            if self.first > before.last { self.bottleneck } else { self.bottleneck.max(before.bottleneck) };
        Self { first: before.first, refusals, bottleneck, ..self }
    }

    pub fn warning(&self, in_words: fn(Timestamp) -> String) -> Cause {
        let (found, bottleneck) = match self.bottleneck {
            Bottleneck::Rate => (finding::BUSY_BY_RATE, "rate"),
            Bottleneck::Slave => (finding::BUSY_BY_SLAVE, "slave"),
            Bottleneck::Disk => (finding::BUSY_BY_DISK, "disk"),
            Bottleneck::Collector => (finding::BUSY_BY_COLLECTOR, "collector"),
        };
        found.with_known(&[
            ("count", self.refusals.as_ref().map(|it| it as _)),
            ("from", Some(&in_words(self.first))),
            ("seconds", Some(&self.last.since(self.first).as_secs())),
            ("bottleneck", Some(&bottleneck)),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_millis(200);

    #[test]
    fn only_answers_with_the_code_2_count() {
        let log = "Port: 10911, RequestCode Distribution: {2:9}\nResponseCode Distribution: {0:12, 2:700, 22:1}\nResponseCode Distribution: {2:5}";
        assert_eq!(refusals(log), 705);
    }

    #[test]
    fn only_the_send_queue_at_its_limit_has_overflowed() {
        let limits = Limits::of(&BTreeMap::new());
        let of = |queue, size, wait| {
            has_overflowed(&format!("[WATERMARK] {queue} Queue Size: {size} SlowTimeMills: {wait}"), "", limits)
        };
        assert_eq!(
            [of("Send", 90, 196), of("Send", 9998, 50), of("Send", 90, 120), of("Pull", 90, 900)],
            [true, true, false, false]
        );
        assert_eq!(
            [600, 1600].map(|it| has_overflowed("", &format!("put in lock cost time(ms)={it}, x"), limits)),
            [false, true]
        );
    }

    #[test]
    fn a_long_pause_explains_a_slow_store_and_a_short_one_does_not() {
        let pause = |millis| {
            format!("[info][gc] GC(3) Pause Young (Normal) (G1 Evacuation Pause) 99M->9M(256M) {millis}.125ms")
        };
        let of = |gc: &str, store| Bottleneck::of(gc, store, LIMIT);
        let slow = "[NOTIFYME]putMessage in lock cost time(ms)=900";
        assert_eq!(
            [of(&pause(870), slow), of(" [Times: user=0.5 sys=0.0, real=0.87 secs]", "")],
            [Bottleneck::Collector; 2]
        );
        let stores = [slow, "transfer message to slave timeout, offset : 7", ""];
        assert_eq!(stores.map(|it| of(&pause(20), it)), [Bottleneck::Disk, Bottleneck::Slave, Bottleneck::Rate]);
    }

    #[test]
    fn refusals_add_up_until_five_quiet_minutes() {
        let at = |second: u64| {
            let first = Timestamp(second * 1000);
            Episode { first, last: first, refusals: Some(3), bottleneck: Bottleneck::Rate }
        };
        assert_eq!([200, 400].map(|it| at(it).after(Some(at(0))).refusals), [Some(6), Some(3)]);
        let pause = Some(Episode { bottleneck: Bottleneck::Collector, ..at(0) });
        assert_eq!([0, 20].map(|it| at(it).after(pause).bottleneck), [Bottleneck::Collector, Bottleneck::Rate]);
    }
}
