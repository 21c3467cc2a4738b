//! Tells a deletion from a loss. A broker loses a table when it loads a damaged file. What one process had and then lacks,
//! somebody has deleted.

use super::lost_tables::{self, Tables};
use crate::rocketmq::{masters::Metadata, remoting::Broker};
use rocketmq_agent_domain::{desired::launch::Launch, vocabulary::InstanceName};
use std::{collections::BTreeMap, fs, time::SystemTime};

/// When each broker has started that was seen with its tables.
#[derive(Default)]
pub(super) struct Deletions(BTreeMap<InstanceName, SystemTime>);

impl Deletions {
    pub async fn look(&mut self, broker: &Broker, launch: &Launch) -> anyhow::Result<()> {
        let Some(store) = &launch.store else { return Ok(()) };
        // Each start writes this file before the broker answers (`DefaultMessageStore.start`, 4.7.0-5.5.0).
        let start = || fs::symlink_metadata(store.root.join("lock"))?.modified();
        let began = start()?;
        if self.0.get(&launch.instance) != Some(&began) {
            let running = Tables { metadata: Metadata::of(broker).await?, offsets: broker.consumer_offsets().await? };
            self.0.extend(lost_tables::is_whole(launch, running)?.then(|| (launch.instance.clone(), began)));
        } else if lost_tables::since(launch).is_some() && broker.runtime_info().await.is_ok() && start()? == began {
            lost_tables::note_deletion(launch)?;
        }
        Ok(())
    }
}
