//! Makes brokers register sooner than they would by themselves. The task here acts when the port of a starting 5.x broker
//! opens, because a round of the probe takes seconds while JVMs start. After each round, [`super::online`] tries again for
//! every broker that [`is_missed`].

use super::online::{Goal, Permissions};
use crate::probe::Pids;
use crate::rocketmq::{
    acl,
    remoting::{Broker, Client, NameServer},
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Instance},
    health::facts::BrokerFacts,
    placement::MASTER_ID,
    vocabulary::{Fact, InstanceName},
};
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    net::TcpStream,
    sync::watch,
    task::JoinHandle,
    time::{sleep, timeout},
};
use tracing::debug;

const PAUSE: Duration = Duration::from_millis(200);
/// After this time a broker registers by itself (5.5.0 `BrokerController.start`).
const BY_ITSELF: Duration = Duration::from_secs(10);
/// The time limit for a NameServer.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How often a broker is made to register, until it helps.
const INTRODUCTIONS: u8 = 6;
/// The pause between two of them. A broker registers only with NameServers that it has reached, and tries the others
/// every 3 s (`NettyRemotingClient.scanAvailableNameSrv`, 5.5.0).
const BETWEEN_INTRODUCTIONS: Duration = Duration::from_secs(2);

/// Starts the task. Every new process wakes it.
pub fn spawn(goals: watch::Receiver<Arc<Goal>>, mut pids: watch::Receiver<Pids>, permissions: Permissions) {
    tokio::spawn(async move {
        let mut starts: BTreeMap<u32, JoinHandle<()>> = BTreeMap::new();
        while pids.changed().await.is_ok() {
            let (goal, running) = (Arc::clone(&goals.borrow()), pids.borrow_and_update().clone());
            let (kept, ended) = starts.into_iter().partition(|(pid, _)| running.values().any(|it| it == pid));
            starts = kept;
            ended.values().for_each(JoinHandle::abort);
            for (name, pid) in running {
                let Some(instance) = goal.desired.instance(&name).filter(|it| it.version.is_5()) else { continue };
                starts
                    .entry(pid)
                    .or_insert_with(|| tokio::spawn(follow(instance.clone(), goals.clone(), permissions.clone())));
            }
        }
    });
}

/// Waits for the port of a broker, and makes the broker register once. Leaves alone a broker that listens already.
async fn follow(instance: Instance, goals: watch::Receiver<Arc<Goal>>, permissions: Permissions) {
    let Some(expected) = instance.broker.as_ref().filter(|it| it.elections.is_none() && !it.is_acting()) else {
        return;
    };
    let mut was_closed = false;
    while TcpStream::connect(instance.address).await.is_err() {
        was_closed = true;
        sleep(PAUSE).await;
    }
    let goal = Arc::clone(&goals.borrow());
    if !was_closed || goal.waits {
        return;
    }
    let (name, client) = (&instance.launch.instance, Client::new(TIMEOUT));
    acl::renew(&client, goal.desired.acl.as_ref(), &goal.desired.over_tls);
    if timeout(BY_ITSELF, is_due(&client, expected, &goal.desired.namesrvs)).await.unwrap_or(false) {
        introduce(&Broker::new(&client, instance.address.to_string(), BY_ITSELF), name, &permissions).await;
    }
}

/// Returns whether a NameServer lacks a master. A slave first waits for its master, whose address comes with the answer.
async fn is_due(client: &Client, expected: &ExpectedBroker, namesrvs: &[SocketAddr]) -> bool {
    let has_master = async |namesrv: &SocketAddr| {
        let info = NameServer::new(client, namesrv.to_string(), TIMEOUT).cluster_info().await.ok()?;
        Some(info.address(expected.group.as_str(), MASTER_ID).is_some())
    };
    loop {
        let is_missing = join_all(namesrvs.iter().map(has_master)).await.contains(&Some(false));
        match expected.broker_id {
            MASTER_ID => return is_missing,
            _ if is_missing => sleep(PAUSE).await,
            _ => return true,
        }
    }
}

/// Returns whether a broker should register now. A 5.x broker does so 10 s after its start at the earliest, and then every
/// 30 s (5.5.0 `BrokerController.start`). Until a master has, no client finds it. A slave learns where its master is only
/// from the answer, so the master has no slave until then.
pub(super) fn is_missed(expected: &ExpectedBroker, facts: &BrokerFacts) -> bool {
    let lacks = |id: u64| {
        let mut namesrvs = facts.registered.values().filter_map(Fact::known);
        namesrvs.any(|brokers| !brokers.contains_key(&id))
    };
    match expected.broker_id {
        _ if expected.elections.is_some() => false,
        // An acting slave first gives its master the newer offsets.
        MASTER_ID => !expected.is_acting() && lacks(MASTER_ID),
        slave => lacks(slave) || facts.lacks_connection() && !lacks(MASTER_ID),
    }
}

/// Makes a broker register at once.
pub(super) async fn introduce(broker: &Broker, name: &InstanceName, permissions: &Permissions) {
    if let Err(error) = permissions.set_again(broker, name).await {
        debug!(instance = %name, "{name} registers later: {error}");
    }
}

/// How often one process was made to register in vain, and when last. Each try makes the broker write its file.
#[derive(Debug, Default)]
pub(super) struct Introductions {
    count: u8,
    last: Option<Instant>,
}

impl Introductions {
    /// Returns whether to try now, and counts that try.
    pub(super) fn is_due(&mut self, is_missed: bool, now: Instant) -> bool {
        if !is_missed {
            self.count = 0;
            return false;
        }
        let is_due = self.count < INTRODUCTIONS && self.last.is_none_or(|at| at + BETWEEN_INTRODUCTIONS <= now);
        if is_due {
            *self = Self { count: self.count + 1, last: Some(now) };
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broker_gets_six_tries_each_time_that_it_is_missed() {
        let (mut tries, began) = (Introductions::default(), Instant::now());
        let due = (0..24).filter(|second| tries.is_due(*second != 20, began + Duration::from_secs(*second)));
        assert_eq!(Vec::from_iter(due), [0, 2, 4, 6, 8, 10, 21, 23]);
    }
}
