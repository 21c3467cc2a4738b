//! Sets keys of one running broker, and backs off from changes that the broker does not take.

use crate::{
    probe::Changed,
    rocketmq::remoting::{Broker, OnlineConfig, OnlineKey, RemotingError},
};
use rocketmq_agent_domain::vocabulary::InstanceName;
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};
use tracing::{debug, info, warn};

/// The pause before a change that a broker rejected is tried again. Each try makes the broker write its file.
const AGAIN: Duration = Duration::from_secs(30);
/// The pause before a change is tried again that did not reach the broker, or that it did not confirm.
const SOON: Duration = Duration::from_secs(3);

pub(super) type Config = BTreeMap<String, String>;

/// The changes that a process did not take, and when to try each again.
pub(super) type Refused = Vec<(OnlineConfig, Instant)>;

pub(super) struct Writer<'w> {
    pub broker: Broker,
    pub name: &'w InstanceName,
    pub changed: &'w Changed,
    pub refused: &'w mut Refused,
}

impl Writer<'_> {
    /// Reads the configuration anew. The probe may have read it before the last change.
    pub async fn read(&self) -> Option<Config> {
        let name = self.name;
        self.broker.config().await.inspect_err(|error| debug!(instance = %name, "{name} stays as it is: {error}")).ok()
    }

    /// Sets the keys that differ from `running` in one request, reads them back, and updates `running`. Returns whether
    /// the broker runs with all of them.
    pub async fn set<'v>(
        &mut self,
        running: &mut Config,
        keys: impl IntoIterator<Item = (OnlineKey, &'v str)>,
    ) -> bool {
        let (name, mut change) = (self.name, OnlineConfig::default());
        for (key, value) in keys.into_iter().filter(|(key, value)| running.get(key.name()).is_none_or(|it| it != value))
        {
            if let Err(error) = change.set(key, value) {
                warn!(instance = %name, "{name}: {error}");
                return false;
            }
        }
        self.refused.retain(|(_, again)| Instant::now() < *again);
        if change.is_empty() || self.refused.iter().any(|(refused, _)| *refused == change) {
            return change.is_empty();
        }
        let done = self.broker.update_config(&change).await;
        // A change may reach the broker although its answer is lost.
        self.changed.notify_one();
        if let Err(error) = done {
            let keys = change.body().lines().collect::<Vec<_>>().join(", ");
            warn!(instance = %name, "{name}: could not apply {keys} without a restart: {error}");
            let again = if matches!(error, RemotingError::NotApplied { .. }) { AGAIN } else { SOON };
            self.refused.push((change, Instant::now() + again));
            return false;
        }
        for (key, value) in change.iter() {
            let was = running.insert(key.name().to_owned(), value.to_owned()).unwrap_or_default();
            info!(instance = %name, "{name}: {key} = {value}, taken while it runs (was {was})");
        }
        true
    }
}
