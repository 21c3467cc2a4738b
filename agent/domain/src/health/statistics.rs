//! Decides when the probe may keep a broker's statistics. For each request, a broker of 5.x walks 1.2 million slots of its
//! timer wheel (`TimerWheel.getAllNum`). While nothing is amiss, the probe asks only for the end of the log in between.

use super::{
    busy::numbers,
    delays::{self, delay_levels},
    facts::{BrokerFacts, Runtime},
    in_sync::Lag,
    permission,
};
use crate::{
    desired::{ExpectedBroker, send_fence},
    rocketmq::online::PERMISSION,
};
use std::{collections::BTreeMap, time::Duration};

/// How long they are kept. With the pause between two rounds, no figure is older than a minute.
pub const KEPT: Duration = Duration::from_secs(52);
/// The same for a slave whose log stands still. Only waiting pulls could become a finding, and it logs those itself.
pub const KEPT_AT_REST: Duration = Duration::from_secs(300);
/// A request that has waited this long may be the first sign of a busy broker.
const WAIT: Duration = Duration::from_millis(100);
/// A timer that keeps up is at most a second behind. A slave's shows its master's saved position, which it copies every
/// 3 s (`SlaveSynchronize.syncTimerCheckPoint`).
const TIMER: Duration = Duration::from_secs(8);

/// Returns how long the start of another member's log is kept, which only retention moves. No finding follows from a log
/// that begins where this member's does, and the probe asks again when this one loses a file.
pub fn start_kept(own: Option<u64>, other: Option<u64>) -> Duration {
    Duration::from_secs(if own == other { 900 } else { 180 })
}

/// Returns whether a broker with this configuration takes sends as usual. Drains and fences count its messages.
pub fn is_unfenced(config: &BTreeMap<String, String>) -> bool {
    config.get(PERMISSION).is_none_or(|it| permission::writes(it)) && !send_fence::says_so(config)
}

/// Returns whether the next rounds may do with the statistics in these facts.
pub fn may_be_kept(expected: &ExpectedBroker, facts: &BrokerFacts) -> bool {
    let (Some(runtime), Some(config)) = (facts.runtime.known(), facts.config.known()) else { return false };
    // DLedger has no cheaper request.
    let is_costly = runtime.version.starts_with("V5")
        && expected.has_timer_wheel()
        && (expected.elections.is_none() || expected.has_controllers());
    let elected = facts.members.iter().flat_map(|it| it.others.values());
    let mut others = facts.pairs.iter().map(|it| &it.partner).chain(elected);
    let is_near = |end: u64| Lag::between(end.max(runtime.max_offset), end.min(runtime.max_offset)).has_caught_up();
    is_costly
        && is_unfenced(config)
        && is_calm(runtime, config)
        && facts.is_connected()
        && others.all(|it| it.known().is_some_and(|it| is_near(it.max_offset)))
}

/// Returns whether the end of `watermark.log` shows that no pull waits (`BrokerController.printWaterMark`, 5.0.0-5.5.1).
pub fn has_no_waiting_pull(watermark: &str) -> bool {
    let samples = watermark.lines().filter(|line| line.contains("] Pull Queue Size"));
    numbers(samples, "SlowTimeMills: ").last().is_some_and(|millis| millis < 1000.0 * WAIT.as_secs_f64())
}

/// Returns whether no figure is on its way to a finding.
fn is_calm(runtime: &Runtime, config: &BTreeMap<String, String>) -> bool {
    let levels = delay_levels(config.get(delays::KEY).map_or("", String::as_str));
    let is_late = |level: usize, wait| level.checked_sub(1).and_then(|at| levels.get(at)).is_some_and(|it| wait > *it);
    [runtime.page_cache_lock, runtime.send_wait, runtime.pull_wait].iter().flatten().all(|it| *it < WAIT)
        && runtime.timer_behind.is_some_and(|it| it <= TIMER)
        && runtime.dispatch.is_none_or(|it| it.bytes == 0)
        && !runtime.delay_queues.iter().any(|(level, it)| is_late(*level, it.wait))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::health::{delays::DelayQueue, dispatch::DispatchLag};

    #[test]
    fn a_figure_that_may_become_a_finding_is_asked_for_in_every_round() {
        let (second, config) = (Duration::from_secs(1), [(delays::KEY.to_owned(), "1s 2h".to_owned())].into());
        let calm = Runtime { timer_behind: Some(second), ..Runtime::default() };
        let waiting = |level| [(level, DelayQueue { offsets: 0..1, wait: 50 * second })].into();
        assert!(is_calm(&Runtime { delay_queues: waiting(2), ..calm.clone() }, &config));
        let others = [
            Runtime { delay_queues: waiting(1), ..calm.clone() },
            Runtime { send_wait: Some(second), ..calm.clone() },
            Runtime { timer_behind: Some(9 * second), ..calm.clone() },
            Runtime { dispatch: Some(DispatchLag { bytes: 1, ..DispatchLag::default() }), ..calm },
        ];
        assert_eq!(others.map(|it| is_calm(&it, &config)), [false; 4]);
    }

    #[test]
    fn the_usual_lag_of_a_slaves_timer_is_calm() {
        assert!(is_calm(&Runtime { timer_behind: Some(Duration::from_secs(5)), ..Runtime::default() }, &[].into()));
    }

    #[test]
    fn only_the_last_sample_of_the_pull_queue_shows_that_no_pull_waits() {
        let line = |queue, wait| format!("[WATERMARK] {queue} Queue Size: 3 SlowTimeMills: {wait}\n");
        let logs = [line("Pull", 900) + &line("Pull", 0), line("Pull", 900) + &line("Lite Pull", 0), line("Send", 0)];
        assert_eq!(logs.map(|it| has_no_waiting_pull(&it)), [true, false, false]);
    }

    #[test]
    fn a_drained_master_is_asked_in_every_round() {
        assert_eq!(["6", "4"].map(|it| is_unfenced(&[(PERMISSION.to_owned(), it.to_owned())].into())), [true, false]);
    }
}
