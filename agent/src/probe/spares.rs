//! Keeps the last costly answer of each broker of 5.x, for the time in which that broker is short of CPU. Its statistics then
//! take seconds, and it goes on working on a request that has timed out. More requests would only make it slower.

use crate::rocketmq::remoting::RemotingError;
use futures_util::future::{Either, select};
use std::{
    collections::BTreeMap,
    pin::pin,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// An answer that takes this long is slow.
const SLOW: Duration = Duration::from_secs(1);
/// The pause after a slow request is so many times as long as the request took.
const SPARING: u32 = 5;

/// A costly answer.
pub(super) trait Costly: Clone {
    /// The age up to which it may stand in for a fresh one.
    const OLDEST: Duration;

    /// Returns whether its broker has a cheap request for the end of its log.
    fn is_of_5(&self) -> bool;
    fn with_end(self, end: u64) -> Self;
}

struct Spare<T> {
    answer: T,
    at: Instant,
    paused_until: Instant,
}

/// The key names a broker.
pub(super) struct Spares<K, T>(Mutex<BTreeMap<K, Spare<T>>>);

impl<K, T> Default for Spares<K, T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Ord, T: Costly> Spares<K, T> {
    fn all(&self) -> MutexGuard<'_, BTreeMap<K, Spare<T>>> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, it| it.at.elapsed() < T::OLDEST);
        all
    }

    /// Returns a broker's answer, and whether all but the end of its log is that of an earlier one. `kept` says up to which
    /// age an earlier one will do although the broker is fast. A silent broker takes no longer than `costly` does.
    pub async fn ask<E: Future<Output = Result<Option<u64>, RemotingError>>>(
        &self,
        key: K,
        kept: impl Fn(&T) -> Duration,
        costly: impl Future<Output = Result<T, RemotingError>>,
        end: impl Fn() -> E,
    ) -> Result<(T, bool), RemotingError> {
        let spare = self.all().remove(&key);
        let is_enough = |it: &Spare<T>| Instant::now() < it.paused_until || it.at.elapsed() < kept(&it.answer);
        let spare = match spare {
            Some(spare) if is_enough(&spare) => match end().await {
                Ok(Some(end)) => return Ok(self.stand_in(key, spare, end)),
                Err(error) if !error.is_answer() => return Err(error),
                _ => None,
            },
            spare => spare,
        };
        let began = Instant::now();
        let (answer, end) = match spare {
            Some(_) => hedged(costly, end()).await,
            None => (costly.await, None),
        };
        let (at, took) = (Instant::now(), began.elapsed());
        let paused_until = if took < SLOW { at } else { at + took * SPARING };
        match (answer, spare.zip(end)) {
            (Ok(answer), _) => {
                self.all().extend(answer.is_of_5().then(|| (key, Spare { answer: answer.clone(), at, paused_until })));
                Ok((answer, false))
            }
            (Err(RemotingError::Timeout { .. }), Some((spare, end))) => {
                Ok(self.stand_in(key, Spare { paused_until, ..spare }, end))
            }
            (Err(error), _) => Err(error),
        }
    }

    fn stand_in(&self, key: K, spare: Spare<T>, end: u64) -> (T, bool) {
        let answer = spare.answer.clone().with_end(end);
        self.all().insert(key, spare);
        (answer, true)
    }
}

/// Waits for a costly answer. If that is slow, it asks for the end of the log meanwhile.
async fn hedged<A>(
    costly: impl Future<Output = A>,
    end: impl Future<Output = Result<Option<u64>, RemotingError>>,
) -> (A, Option<u64>) {
    let end = async {
        sleep(SLOW).await;
        end.await.ok().flatten()
    };
    match select(pin!(costly), pin!(end)).await {
        Either::Left((answer, _)) => (answer, None),
        Either::Right((end, costly)) => (costly.await, end),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{probe::TIMEOUT, rocketmq::remoting::RequestCode};
    use std::cell::Cell;

    /// The end of a log.
    impl Costly for u64 {
        const OLDEST: Duration = Duration::from_secs(80);

        fn is_of_5(&self) -> bool {
            true
        }

        fn with_end(self, end: u64) -> Self {
            end
        }
    }

    async fn after(seconds: u64, end: u64) -> Result<u64, RemotingError> {
        let (address, request) = (String::new(), RequestCode::GetBrokerRuntimeInfo);
        let answer = tokio::time::timeout(TIMEOUT, sleep(Duration::from_secs(seconds))).await;
        answer.map(|()| end).map_err(|_| RemotingError::Timeout { address, request, timeout: TIMEOUT })
    }

    #[derive(Default)]
    struct Probe {
        spares: Spares<(), u64>,
        costly_requests: Cell<u32>,
    }

    impl Probe {
        /// The costly request takes so many seconds and says 1, and the cheap one 2.
        async fn round(&self, costly: u64, cheap: u64) -> Option<(u64, bool)> {
            let costly = async {
                self.costly_requests.set(self.costly_requests.get() + 1);
                after(costly, 1).await
            };
            self.spares
                .ask((), |_| Duration::ZERO, costly, || async move { after(cheap, 2).await.map(Some) })
                .await
                .ok()
        }
    }

    #[tokio::test(start_paused = true)]
    async fn slow_statistics_are_asked_for_rarely_and_are_no_silence_until_the_last_ones_are_too_old() {
        let (probe, began) = (Probe::default(), Instant::now());
        assert_eq!([probe.round(0, 0).await, probe.round(0, 0).await], [Some((1, false)); 2]);
        while began.elapsed() < u64::OLDEST {
            assert_eq!(probe.round(9, 0).await, Some((2, true)));
            sleep(Duration::from_secs(1)).await;
        }
        assert_eq!(probe.costly_requests.get(), 2 + 5);
        assert_eq!(probe.round(9, 0).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_hung_broker_is_silent_after_one_time_limit() {
        for before in [0, 2] {
            let probe = Probe::default();
            assert_eq!(probe.round(before, 0).await, Some((1, false)));
            let began = Instant::now();
            assert_eq!((probe.round(9, 9).await, began.elapsed()), (None, TIMEOUT));
            assert_eq!(probe.round(9, 0).await, None, "its next process may be another");
        }
    }
}
