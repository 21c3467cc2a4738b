//! Sets keys of one running broker, and backs off from changes that the broker does not take.

use crate::{
    probe::Changed,
    rocketmq::remoting::{Broker, OnlineConfig, OnlineKey, RemotingError},
};
use anyhow::bail;
use rocketmq_agent_domain::{runtime::Config, vocabulary::InstanceName};
use std::time::{Duration, Instant};
use tracing::info;

/// The pause before a change that a broker rejected is tried again. Each try makes the broker write its file.
const AGAIN: Duration = Duration::from_secs(30);
/// The pause before a change is tried again that did not reach the broker, or that it did not confirm.
const SOON: Duration = Duration::from_secs(3);

pub(super) struct Writer {
    name: InstanceName,
    changed: Changed,
    /// The changes that the process did not take, and when to try each again.
    refusals: Vec<(OnlineConfig, Instant)>,
}

impl Writer {
    pub fn new(name: InstanceName, changed: Changed) -> Self {
        Self { name, changed, refusals: Vec::new() }
    }

    /// Sets keys in one request, reads them back, and updates `running`. Returns false while it backs off from them.
    pub async fn set(
        &mut self,
        broker: &Broker,
        running: &mut Config,
        keys: Vec<(OnlineKey, String)>,
    ) -> anyhow::Result<bool> {
        let (name, mut change) = (&self.name, OnlineConfig::default());
        keys.iter().try_for_each(|(key, value)| change.set(*key, value))?;
        self.refusals.retain(|(_, again)| Instant::now() < *again);
        if change.is_empty() || self.refusals.iter().any(|(refused, _)| *refused == change) {
            return Ok(change.is_empty());
        }
        let done = broker.update_config(&change).await;
        // A change may reach the broker although its answer is lost.
        self.changed.notify_one();
        if let Err(error) = done {
            let keys = change.body().lines().collect::<Vec<_>>().join(", ");
            let again = if matches!(error, RemotingError::NotApplied { .. }) { AGAIN } else { SOON };
            self.refusals.push((change, Instant::now() + again));
            bail!("could not apply {keys} without a restart: {error}");
        }
        for (key, value) in keys {
            let was = running.insert(key.name().to_owned(), value.clone()).unwrap_or_default();
            info!(instance = %name, "{name}: {key} = {value}, taken while it runs (was {was})");
        }
        Ok(true)
    }
}
