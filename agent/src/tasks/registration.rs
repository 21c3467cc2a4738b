//! Makes a starting broker of 5.x register as soon as its port opens. [`super::online`] does the same for every broker that
//! a NameServer lacks, but only after a round of the probe. While JVMs start, such a round takes seconds.

use super::{
    online::{Goal, introduce},
    probe::Pids,
};
use crate::rocketmq::{
    acl,
    remoting::{Broker, Client, NameServer},
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Instance},
    placement::MASTER_ID,
};
use std::{collections::BTreeMap, net::SocketAddr, sync::Arc, time::Duration};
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

/// Starts the task. Every new process wakes it.
pub fn spawn(goals: watch::Receiver<Arc<Goal>>, mut pids: watch::Receiver<Pids>) {
    tokio::spawn(async move {
        let mut starts: BTreeMap<u32, JoinHandle<()>> = BTreeMap::new();
        while pids.changed().await.is_ok() {
            let (goal, running) = (Arc::clone(&goals.borrow()), pids.borrow_and_update().clone());
            let (kept, ended) = starts.into_iter().partition(|(pid, _)| running.values().any(|it| it == pid));
            starts = kept;
            ended.values().for_each(JoinHandle::abort);
            for (name, pid) in running {
                let Some(instance) = goal.desired.instance(&name).filter(|it| it.version.is_5()) else { continue };
                starts.entry(pid).or_insert_with(|| tokio::spawn(follow(instance.clone(), goals.clone())));
            }
        }
    });
}

/// Waits for the port of a broker, and makes the broker register once. Leaves alone a broker that listens already.
async fn follow(instance: Instance, goals: watch::Receiver<Arc<Goal>>) {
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
    if timeout(BY_ITSELF, is_due(&client, expected, &goal.desired.namesrvs)).await.unwrap_or(false)
        && let Err(error) = introduce(&Broker::new(&client, instance.address.to_string(), BY_ITSELF)).await
    {
        debug!(instance = %name, "{name} registers later: {error}");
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
