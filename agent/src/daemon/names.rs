//! Looks up the host names of the cluster file regularly, to notice a host with a new address. With a committed
//! document, a person decides whether the address is right. A host that works from its own file takes the new address.

use crate::{
    config::{addresses, cluster::Cluster},
    tasks::{self, Next, Task, table},
};
use rocketmq_agent_domain::{language::Text, vocabulary::Line};
use std::time::Duration;
use tokio::{sync::watch, task::spawn_blocking};

const BETWEEN: Duration = Duration::from_secs(60);

pub(super) struct Names {
    cluster: watch::Sender<Cluster>,
    changed: watch::Receiver<Vec<Text>>,
}

impl Names {
    pub fn watch(cluster: &Cluster) -> Self {
        let cluster = watch::Sender::new(cluster.clone());
        let (found, changed) = watch::channel(Vec::new());
        tasks::spawn(table::NAMES, Resolver { clusters: cluster.subscribe(), changed: found });
        Self { cluster, changed }
    }

    /// Watches the names of another cluster from now on.
    pub fn update(&self, cluster: &Cluster) {
        self.cluster.send_replace(cluster.clone());
    }

    /// Returns whether a name has changed its address since the last call.
    pub fn is_new(&mut self) -> bool {
        // An error means that the agent is ending.
        self.changed.has_changed().unwrap_or(false) && !self.changed.borrow_and_update().is_empty()
    }

    /// Returns the remarks to show if a document is in force.
    pub fn remarks(&self) -> Vec<Line> {
        let changed = self.changed.borrow();
        let remark = |what| {
            text!("{what}: `rocketmq-agent apply` takes the new address", "{what}：`rocketmq-agent apply` 会采用新地址")
        };
        changed.iter().map(|what| remark(what).into()).collect()
    }
}

struct Resolver {
    clusters: watch::Receiver<Cluster>,
    changed: watch::Sender<Vec<Text>>,
}

impl Task for Resolver {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let Cluster { text, placement, .. } = self.clusters.borrow_and_update().clone();
        let found =
            spawn_blocking(move || addresses::changed(&placement, &addresses::looked_up_again(&text, &placement)));
        let found = found.await?;
        self.changed.send_if_modified(|known| {
            let is_new = *known != found;
            *known = found;
            is_new
        });
        Ok(Next::Within(BETWEEN))
    }

    async fn event(&mut self) -> Option<()> {
        self.clusters.changed().await.ok()
    }
}
