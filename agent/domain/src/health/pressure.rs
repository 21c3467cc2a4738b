//! The rules for a broker that handles requests more slowly than they arrive. From these limits on it refuses them, and
//! its clients see `broker busy` (4.7.0-5.5.0: `BrokerFastFailure`, `DefaultMessageStore.isOSPageCacheBusy`).

use super::{Findings, busy::Limits, facts::Runtime, finding};
use std::{collections::BTreeMap, time::Duration};

/// A broker refuses a pull that has waited this long (waitTimeMillsInPullQueue).
const PULL_WAIT: Duration = Duration::from_secs(5);
/// A broker refuses all sends while storing one message takes this long (osPageCacheBusyTimeOutMills).
const STORE: Duration = Duration::from_secs(1);

/// Timer messages are normally less than a second late.
const TIMER: Duration = Duration::from_secs(60);

/// Warns of a master whose timer stands still. RocketMQ logs the cause at level INFO only (5.5.0 `TimerMessageStore`).
pub(super) fn judge_timer(runtime: &Runtime, findings: &mut Findings) {
    if let Some(behind) = runtime.timer_behind.filter(|behind| *behind >= TIMER) {
        findings
            .warnings
            .push(finding::TIMER_BEHIND.with(&[("seconds", &behind.as_secs()), ("limit", &TIMER.as_secs())]));
    }
}

pub(super) fn judge_pressure(runtime: &Runtime, config: Option<&BTreeMap<String, String>>, findings: &mut Findings) {
    if let Some(lock) = runtime.page_cache_lock.filter(|lock| *lock >= STORE) {
        let (ms, limit) = (lock.as_millis(), STORE.as_millis());
        findings.warnings.push(finding::PAGE_CACHE_BUSY.with(&[("ms", &ms), ("limit", &limit)]));
    }
    let send_limit = Limits::of(config.unwrap_or(&BTreeMap::new())).wait;
    for (word, wait, limit) in [("send", runtime.send_wait, send_limit), ("pull", runtime.pull_wait, PULL_WAIT)] {
        if let Some(wait) = wait.filter(|wait| *wait >= limit) {
            let (ms, limit) = (wait.as_millis(), limit.as_millis());
            findings.warnings.push(finding::QUEUE_WAITS.with(&[("word", &word), ("ms", &ms), ("limit", &limit)]));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(page_cache_lock: u64, send_wait: u64, pull_wait: u64) -> Vec<String> {
        let mut findings = Findings::default();
        let [page_cache_lock, send_wait, pull_wait] =
            [page_cache_lock, send_wait, pull_wait].map(|ms| Some(Duration::from_millis(ms)));
        judge_pressure(&Runtime { page_cache_lock, send_wait, pull_wait, ..Runtime::default() }, None, &mut findings);
        assert!(findings.reasons.is_empty());
        findings.warnings.into_iter().map(|cause| cause.what.into()).collect()
    }

    #[test]
    fn a_broker_that_refuses_for_want_of_speed_is_named_with_what_waits() {
        assert_eq!(found(999, 199, 4999), Vec::<String>::new());
        assert!(found(1000, 0, 0)[0].starts_with("it has been storing one message for 1000 ms"));
        assert!(found(0, 200, 0)[0].starts_with("the oldest send request in its queue has waited for 200 ms"));
        assert!(found(0, 0, 5000)[0].starts_with("the oldest pull request in its queue has waited for 5000 ms"));
    }

    #[test]
    fn a_send_may_wait_as_long_as_its_broker_allows() {
        let config = BTreeMap::from([("waitTimeMillsInSendQueue".to_owned(), "1000".to_owned())]);
        for (ms, warnings) in [(999, 0), (1000, 1)] {
            let (mut findings, send_wait) = (Findings::default(), Some(Duration::from_millis(ms)));
            judge_pressure(&Runtime { send_wait, ..Runtime::default() }, Some(&config), &mut findings);
            assert_eq!(findings.warnings.len(), warnings);
        }
    }

    #[test]
    fn what_the_broker_does_not_say_is_no_pressure() {
        let mut findings = Findings::default();
        judge_pressure(&Runtime::default(), None, &mut findings);
        assert!(findings.warnings.is_empty());
    }
}
