//! The gate decides whether an instance may start with the data in its store.

use rocketmq_agent_domain::{desired::launch::Launch, vocabulary::InstanceName};
use std::{fmt::Debug, sync::Arc};

/// Decides which instances may start.
pub trait Gate: Debug + Send + Sync {
    /// Whether the instance may start now.
    fn admits(&self, launch: &Launch) -> bool;

    /// Withdraws the permit of a stopped instance whose commit log is damaged. It reads files, and may take seconds.
    fn review(&self, instance: &InstanceName);

    /// Whether the gate is currently trying to obtain a permit for the instance.
    fn is_seeking(&self, instance: &InstanceName) -> bool;

    /// Tries to obtain a permit in the background and calls `tell` when it is there. Does nothing if an attempt is
    /// already running.
    fn seek(self: Arc<Self>, launch: &Launch, tell: Box<dyn FnOnce() + Send>);

    /// Whether the master had all of its slave's data when it was admitted. Then the slave's consumer offsets are valid
    /// for it.
    fn has_all_of_slave(&self, instance: &InstanceName) -> bool;

    /// Records that the instance runs. It may then restart without a new check until the host's next boot.
    fn runs(&self, launch: &Launch);
}
