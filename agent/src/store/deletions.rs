//! Tells a deletion from a loss. A broker loses a table when it loads a damaged file. What one process had and then lacks,
//! somebody has deleted.

use super::lost_tables::{self, Tables};
use crate::rocketmq::{masters::Metadata, remoting::Broker};
use rocketmq_agent_domain::{
    desired::launch::Launch,
    vocabulary::{InstanceName, Timestamp},
};
use std::collections::BTreeMap;

/// When each broker has started that was seen with its tables.
#[derive(Default)]
pub(super) struct Deletions(BTreeMap<InstanceName, Timestamp>);

impl Deletions {
    pub async fn look(&mut self, broker: &Broker, launch: &Launch) -> anyhow::Result<()> {
        let Some(store) = &launch.store else { return Ok(()) };
        let start = || super::queues::census::process(&store.root);
        let began = start()?;
        if self.0.get(&launch.instance) != Some(&began) {
            let running = Tables { metadata: Metadata::of(broker).await?, offsets: broker.consumer_offsets().await? };
            self.0.extend(lost_tables::is_whole(launch, running)?.then(|| (launch.instance.clone(), began)));
        } else if lost_tables::has_loss(launch) && broker.config().await.is_ok() && start()? == began {
            lost_tables::note_deletion(launch)?;
        }
        Ok(())
    }
}
