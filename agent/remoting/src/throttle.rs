//! Lets a client have one request for statistics at a time in a broker.
//!
//! A broker of 5.x reads all 1.2 million slots of its timer wheel for each (`TimerWheel.getAllNum`), even if the caller has
//! left. On a host that is short of CPU, repeated requests fill its admin threads, and then no admin request is answered.

use super::{
    RemotingCommand, RequestCode,
    connection::{CallError, Connection},
};
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::Mutex,
    time::{Instant, error::Elapsed, timeout, timeout_at},
};

/// How long a late answer holds back the next request. A host that has lost its power never sends it.
const GRACE: Duration = Duration::from_secs(20);

/// The turn at one address. Clones share it.
#[derive(Debug, Default, Clone)]
pub(super) struct Throttle(Arc<Mutex<()>>);

impl Throttle {
    /// Sends a command, and waits for its answer until the deadline.
    pub(super) async fn call(
        self,
        connection: Connection,
        command: RemotingCommand,
        deadline: Instant,
    ) -> Result<Result<RemotingCommand, CallError>, Elapsed> {
        if command.code != RequestCode::GetBrokerRuntimeInfo.number() {
            return timeout_at(deadline, connection.call(command)).await;
        }
        let turn = timeout_at(deadline, self.0.lock_owned()).await?;
        let mut call = Box::pin(async move {
            let _turn = turn;
            connection.call(command).await
        });
        let answer = timeout_at(deadline, &mut call).await;
        if answer.is_err() {
            tokio::spawn(timeout(GRACE, call));
        }
        answer
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        Client, Request,
        scripted_peer::{ScriptedPeer, answer_to},
    };
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[tokio::test]
    async fn a_slow_broker_is_asked_for_statistics_again_only_after_its_answer() {
        let (long, short) = (Duration::from_secs(10), Duration::from_millis(300));
        let broker = Arc::new((AtomicUsize::new(0), Mutex::new(())));
        let (shared, busy) = (Arc::clone(&broker), broker.1.lock().await);
        let peer = ScriptedPeer::start(move |mut peer| {
            let broker = Arc::clone(&shared);
            async move {
                while let Some(request) = peer.request().await {
                    if request.code == RequestCode::GetBrokerRuntimeInfo.number() {
                        broker.0.fetch_add(1, Ordering::SeqCst);
                        drop(broker.1.lock().await);
                    }
                    peer.send(&answer_to(&request)).await;
                }
            }
        })
        .await;
        let client = Client::new(long);
        let ask = |code, time| client.call(&peer.address, Request::new(code), time);
        for _ in 0..3 {
            ask(RequestCode::GetBrokerConfig, long).await.unwrap();
            ask(RequestCode::GetBrokerRuntimeInfo, short).await.unwrap_err();
        }
        drop(busy);
        ask(RequestCode::GetBrokerRuntimeInfo, long).await.unwrap();
        assert_eq!(broker.0.load(Ordering::SeqCst), 2);
    }
}
