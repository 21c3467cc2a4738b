//! Leads the other slaves to the new master in a planned election. Without this, one that registers before the new master
//! follows the former one for good (`deadlock::awaited_master`). A failure here does not stop the election: it only costs time.

use crate::rocketmq::remoting::{Broker, Client, HaStatus, NameServer, RemotingError};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::{Desired, ExpectedBroker, Partner},
    placement::MASTER_ID,
};
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tracing::info;

/// The limit for each of the two steps.
const PATIENCE: Duration = Duration::from_secs(1);
const PAUSE: Duration = Duration::from_millis(20);

/// The members that are slaves both before and after an election.
pub(super) struct Bystanders<'b> {
    master: &'b ExpectedBroker,
    heir: &'b Partner,
    all: Vec<&'b Partner>,
}

impl<'b> Bystanders<'b> {
    /// `heir` is a registered address. Returns `None` for a group of two.
    pub fn of(master: &'b ExpectedBroker, heir: &str) -> Option<Self> {
        let (heirs, all): (Vec<_>, Vec<_>) =
            master.others().into_iter().partition(|it| it.client_address.to_string() == heir);
        Some(Self { master, heir: heirs.first()?, all }).filter(|it| !it.all.is_empty())
    }

    /// Takes the master out of the NameServers, just before the election. It registers again when it hears the result, or
    /// within 30 s if the election fails.
    pub async fn hide_master(&self, client: &Client, desired: &Desired) {
        let (group, address) = (self.master.group.as_str(), &self.master.client_address.to_string());
        let requests = desired.namesrvs.iter().map(|it| async move {
            let server = NameServer::new(client, it.to_string(), PATIENCE);
            server.unregister_broker(&desired.cluster, group, MASTER_ID, address).await?;
            while server.cluster_info().await?.address(group, MASTER_ID) == Some(address) {
                sleep(PAUSE).await;
            }
            Ok(())
        });
        self.attempt("a NameServer may still list the master", requests.collect()).await;
    }

    /// Tells them the heir's address once they have dropped the former one. They would ask again only within 30 s.
    pub async fn introduce_heir(&self, client: &Client) {
        let wanted = &self.heir.ha_address.to_string();
        let requests = self.all.iter().map(|it| async move {
            let slave = Broker::new(client, it.address.to_string(), PATIENCE);
            loop {
                match slave.ha_status_of_5().await? {
                    HaStatus::Slave { master_address, .. } if master_address.is_empty() => {
                        break slave.follow(self.heir).await;
                    }
                    HaStatus::Slave { master_address, .. } if master_address != *wanted => sleep(PAUSE).await,
                    _ => break Ok(()),
                }
            }
        });
        self.attempt("a slave may not know its new master yet", requests.collect()).await;
    }

    /// Sends the requests side by side, and logs the `consequence` of each failure.
    async fn attempt(&self, consequence: &str, requests: Vec<impl Future<Output = Result<(), RemotingError>>>) {
        let group = &self.master.group;
        for answer in join_all(requests.into_iter().map(|it| timeout(PATIENCE, it))).await {
            if let Err(error) = answer.map_err(anyhow::Error::from).and_then(|it| Ok(it?)) {
                info!(instance = %group, "{group}: {consequence}: {error:#}");
            }
        }
    }
}
