//! Has the controllers elect another master.

use crate::rocketmq::remoting::{Client, Controller, Replica};
use std::{net::SocketAddr, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(3);

/// A planned election in one group.
pub struct Election<'e> {
    pub cluster: &'e str,
    pub group: &'e str,
    /// The client address of the present master.
    pub master: &'e str,
    /// The client address of the member that a person wants, if the group has one on that host. `None` for any member.
    pub heir: Option<Option<String>>,
}

impl Election<'_> {
    /// Returns the member that was elected; `None` if no suitable one is in sync.
    ///
    /// # Errors
    /// No controller leads, or it refuses.
    pub async fn hold(&self, client: &Client, controllers: &[SocketAddr]) -> anyhow::Result<Option<Replica>> {
        let controller = Controller::leader(client, controllers, TIMEOUT).await.map_err(anyhow::Error::msg)?;
        let state = controller.sync_states(&[self.group]).await?.remove(self.group).unwrap_or_default();
        let is_wanted = |it: &Replica| self.heir.as_ref().is_none_or(|heir| heir.as_ref() == Some(&it.broker_address));
        let mut others = state.in_sync_replicas.into_iter().filter(|it| it.alive && it.broker_address != self.master);
        let next = others.find(is_wanted);
        if let Some(next) = &next {
            controller.elect(self.cluster, self.group, next.broker_id).await?;
        }
        Ok(next)
    }
}
