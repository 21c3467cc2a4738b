//! Has the controllers elect another master.

use crate::rocketmq::{
    heir,
    remoting::{Broker, Client, Controller, Replica},
};
use anyhow::bail;
use rocketmq_agent_domain::desired::Partner;
use std::{net::SocketAddr, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(3);

/// A planned election in one group.
pub struct Election<'e> {
    pub cluster: &'e str,
    pub group: &'e str,
    /// The present master, on this host.
    pub master: SocketAddr,
    /// The members that may succeed it: all others, or the one that a person wants.
    pub heirs: Vec<&'e Partner>,
}

impl Election<'_> {
    /// Returns the member that was elected; `None` if no suitable one is in sync. It judges each heir now, because
    /// retention goes on while the master drains.
    ///
    /// # Errors
    /// No controller leads or it refuses, or every heir lacks messages that a consumer group still needs.
    pub async fn hold(&self, client: &Client, controllers: &[SocketAddr]) -> anyhow::Result<Option<Replica>> {
        let controller = Controller::leader(client, controllers, TIMEOUT).await.map_err(anyhow::Error::msg)?;
        let state = controller.sync_states(&[self.group]).await?.remove(self.group).unwrap_or_default();
        let (broker, mut lacks) = (|at: SocketAddr| Broker::new(client, at.to_string(), TIMEOUT), None);
        for next in state.in_sync_replicas.into_iter().filter(|it| it.alive) {
            let Some(heir) = self.heirs.iter().find(|it| it.client_address.to_string() == next.broker_address) else {
                continue;
            };
            match heir::missing(&broker(self.master), &broker(heir.address), self.cluster, self.group).await? {
                Some(found) => lacks = Some((&heir.host, found)),
                None => {
                    return Ok(controller.elect(self.cluster, self.group, next.broker_id).await.map(|_| Some(next))?);
                }
            }
        }
        match lacks {
            Some((host, found)) => bail!("its member on {host} lacks unread messages: {found}"),
            None => Ok(None),
        }
    }
}
