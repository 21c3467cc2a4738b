//! The supervisor chosen for this host. It forwards every call to the embedded or the systemd supervisor.
//! While the agent's hands are off, it forwards none that changes a process or a unit.

use super::{Embedded, Gate, Start, Supervisor, SupervisorError, Systemd};
use crate::host::hands;
use rocketmq_agent_domain::{
    desired::launch::Launch,
    observed::process::ProcessState,
    vocabulary::{Cause, InstanceName, Limits},
};
use std::sync::{Arc, Once};

static UNLIMITED: Once = Once::new();

/// The supervisor that runs the JVMs.
pub enum Backend {
    /// The agent itself is the parent of the JVMs.
    Embedded(Embedded),
    /// systemd runs each instance in its own unit.
    Systemd(Systemd),
}

impl Backend {
    /// Sets the gate that decides which instances may start.
    pub fn admitted_by(&self, gate: Arc<dyn Gate>) {
        match self {
            Backend::Embedded(embedded) => embedded.admitted_by(gate),
            Backend::Systemd(systemd) => systemd.admitted_by(gate),
        }
    }

    /// Stops all instances in this order and waits until they are gone. Does nothing under systemd.
    pub async fn shutdown(&self, waves: &[Vec<InstanceName>]) {
        match self {
            _ if hands::are_off() => {}
            Backend::Embedded(embedded) => embedded.shutdown(waves).await,
            Backend::Systemd(_) => {}
        }
    }
}

impl Supervisor for Backend {
    async fn instances(&self) -> Result<Vec<InstanceName>, SupervisorError> {
        match self {
            Backend::Embedded(embedded) => embedded.instances().await,
            Backend::Systemd(systemd) => systemd.instances().await,
        }
    }

    async fn observe(&self, instance: &InstanceName) -> Result<ProcessState, SupervisorError> {
        match self {
            Backend::Embedded(embedded) => embedded.observe(instance).await,
            Backend::Systemd(systemd) => systemd.observe(instance).await,
        }
    }

    async fn start(&self, launch: &Launch) -> Result<Start, SupervisorError> {
        match self {
            _ if hands::are_off() => Ok(Start::HeldBack { until: None }),
            Backend::Embedded(embedded) => embedded.start(launch).await,
            Backend::Systemd(systemd) => systemd.start(launch).await,
        }
    }

    async fn stop(&self, instance: &InstanceName) -> Result<(), SupervisorError> {
        match self {
            _ if hands::are_off() => Ok(()),
            Backend::Embedded(embedded) => embedded.stop(instance).await,
            Backend::Systemd(systemd) => systemd.stop(instance).await,
        }
    }

    async fn hold(&self, launch: &Launch) -> Result<(), SupervisorError> {
        match self {
            _ if hands::are_off() => Ok(()),
            Backend::Embedded(embedded) => embedded.hold(launch).await,
            Backend::Systemd(systemd) => systemd.hold(launch).await,
        }
    }

    fn release(&self, instance: &InstanceName) -> Result<(), SupervisorError> {
        match self {
            Backend::Embedded(embedded) => embedded.release(instance),
            Backend::Systemd(systemd) => systemd.release(instance),
        }
    }

    async fn end(&self, instance: &InstanceName, cause: &Cause) -> Result<(), SupervisorError> {
        match self {
            _ if hands::are_off() => Ok(()),
            Backend::Embedded(embedded) => embedded.end(instance, cause).await,
            Backend::Systemd(systemd) => systemd.end(instance, cause).await,
        }
    }

    async fn keep(&self, launch: &Launch) -> Result<(), SupervisorError> {
        match self {
            _ if hands::are_off() => Ok(()),
            Backend::Embedded(embedded) => embedded.keep(launch).await,
            Backend::Systemd(systemd) => systemd.keep(launch).await,
        }
    }

    async fn update_start(&self, launch: &Launch) -> Result<(), SupervisorError> {
        match self {
            _ if hands::are_off() => Ok(()),
            Backend::Embedded(embedded) => embedded.update_start(launch).await,
            Backend::Systemd(systemd) => systemd.update_start(launch).await,
        }
    }

    fn wants(&self, launch: &Launch) {
        match self {
            Backend::Embedded(embedded) => embedded.wants(launch),
            Backend::Systemd(systemd) => systemd.wants(launch),
        }
    }

    async fn limit(&self, limits: &Limits) -> Result<(), SupervisorError> {
        match self {
            _ if hands::are_off() => Ok(()),
            Backend::Embedded(_) => {
                if *limits != Limits::default() {
                    UNLIMITED.call_once(|| {
                        tracing::warn!(
                            "supervisor = \"embedded\" cannot enforce [limits] of cluster.toml; only the heaps follow them"
                        )
                    });
                }
                Ok(())
            }
            Backend::Systemd(systemd) => systemd.limit(limits).await,
        }
    }

    async fn retire(&self, instance: &InstanceName) -> Result<(), SupervisorError> {
        match self {
            _ if hands::are_off() => Ok(()),
            Backend::Embedded(embedded) => embedded.retire(instance).await,
            Backend::Systemd(systemd) => systemd.retire(instance).await,
        }
    }

    async fn forget(&self, instance: &InstanceName) -> Result<(), SupervisorError> {
        match self {
            Backend::Systemd(systemd) if !hands::are_off() => systemd.forget(instance).await,
            _ => Ok(()),
        }
    }

    fn warnings(&self, instance: &InstanceName) -> Vec<Cause> {
        match self {
            Backend::Embedded(embedded) => embedded.warnings(instance),
            Backend::Systemd(systemd) => systemd.warnings(instance),
        }
    }

    fn settled(&self, instance: &InstanceName) {
        match self {
            Backend::Embedded(embedded) => embedded.settled(instance),
            Backend::Systemd(systemd) => systemd.settled(instance),
        }
    }

    async fn changed(&self) {
        match self {
            Backend::Embedded(embedded) => embedded.changed().await,
            Backend::Systemd(systemd) => systemd.changed().await,
        }
    }

    async fn last_lines(&self, instance: &InstanceName, count: usize) -> Result<Vec<String>, SupervisorError> {
        match self {
            Backend::Embedded(embedded) => embedded.last_lines(instance, count).await,
            Backend::Systemd(systemd) => systemd.last_lines(instance, count).await,
        }
    }
}
