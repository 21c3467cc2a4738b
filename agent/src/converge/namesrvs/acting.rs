//! Lets this host's NameServer name slaves in the place of lost masters, without a restart. It does so when the cluster
//! file sets `broker.acting`, and leaves the setting when the file no longer does: without the brokers' own, it has no
//! effect.

use crate::rocketmq::remoting::{Client, NameServer};
use rocketmq_agent_domain::{desired::Desired, health::report::HostReport, vocabulary::InstanceName};
use std::time::Duration;
use tracing::{info, warn};

const TIMEOUT: Duration = Duration::from_secs(5);

/// `told` is the process that has the setting.
pub async fn converge(client: &Client, goal: &Desired, report: &HostReport, told: &mut Option<u32>) {
    let name = InstanceName::namesrv();
    let pid = report.instances.iter().find(|it| it.instance == name).and_then(|it| it.pid);
    let Some(instance) = goal.instance(&name).filter(|_| goal.acting && pid.is_some() && pid != *told) else { return };
    match NameServer::new(client, instance.address.to_string(), TIMEOUT).support_acting_masters().await {
        Ok(true) => {
            info!("namesrv: names slaves in the place of lost masters");
            *told = pid;
        }
        // One of another release waits for its restart.
        Ok(false) => {}
        Err(error) => warn!("namesrv: cannot be told to name slaves in the place of lost masters: {error}"),
    }
}
