//! Wakes a slave of this host as soon as it could connect to its master. Until it does, sends to a sync master time out.
//! The slave only does sooner what it would do within 5 s: it gets no address that it does not have already.

use crate::{
    converge::TIMEOUT,
    rocketmq::remoting::{Broker, Client, HA_HEARTBEAT, HaStatus, RemotingError, WakeUp},
    store::mark,
};
use rocketmq_agent_domain::{
    desired::{Instance, Partner, conf::ACTING},
    health::facts::BrokerFacts,
    vocabulary::Version,
};
use std::{ops::RangeInclusive, time::Duration};
use tokio::{task::JoinHandle, time::sleep};
use tracing::{debug, info};

/// The releases whose handling of the requests is known.
const RELEASES: RangeInclusive<Version> = Version::new(5, 3, 3)..=Version::new(5, 5, 1);
/// The pause between two checks whether both members answer, and how many checks fit between two slow rounds of the probe.
const PAUSE: Duration = Duration::from_millis(200);
const CHECKS: u32 = 15;

/// Returns the master of a slave that may be woken. Keys that the cluster file sets are the operator's.
fn master_of(instance: &Instance) -> Option<&Partner> {
    let broker = instance.broker.as_ref().filter(|_| RELEASES.contains(&instance.version))?;
    broker.master().filter(|_| ![ACTING, HA_HEARTBEAT].iter().any(|key| broker.config.contains_key(*key)))
}

/// The wake-ups of one process.
#[derive(Default)]
pub(in crate::converge) struct Slave {
    /// Ends with whether the slave was woken.
    attempt: Option<JoinHandle<bool>>,
    /// It was woken and has not connected since. A second wake-up would not help it.
    is_woken: bool,
}

impl Slave {
    /// Begins an attempt that wakes the slave, or that finishes an earlier wake-up, if one is due.
    pub async fn converge(&mut self, client: &Client, instance: &Instance, facts: &BrokerFacts) {
        let Some((master, broker)) = master_of(instance).zip(instance.broker.as_ref()) else { return };
        if let Some(attempt) = self.attempt.take_if(|it| it.is_finished()) {
            self.is_woken |= attempt.await.unwrap_or_default();
        }
        self.is_woken &= !facts.is_connected();
        // The loop is about to stop a store of an earlier timeline. It must not follow the new master before that.
        let is_current = || mark::timeline(&instance.launch).is_ok_and(|own| own >= broker.newest_timeline());
        let wakes = facts.lacks_connection() && !self.is_woken && is_current();
        let is_unfinished = facts.config.known().is_some_and(|config| WakeUp::of(config) == WakeUp::Unfinished);
        if self.attempt.is_none() && (wakes || is_unfinished) {
            // The attempt waits for the master, and the slave's registration must not wait for that.
            let master = (!is_unfinished).then(|| master.clone());
            self.attempt = Some(tokio::spawn(attempt(client.clone(), instance.clone(), master)));
        }
    }
}

/// Wakes a slave if it can reach `master` within 3 s, and leaves no setting behind. Returns whether it did.
async fn attempt(client: Client, instance: Instance, master: Option<Partner>) -> bool {
    let (name, slave) = (&instance.launch.instance, Broker::new(&client, instance.address.to_string(), TIMEOUT));
    if let Some(master) = &master {
        let mut checks = 1..CHECKS;
        while !could_connect(&client, &slave, master).await.unwrap_or(false) {
            if checks.next().is_none() {
                return false;
            }
            sleep(PAUSE).await;
        }
        match slave.wake_up(master).await {
            Ok(()) => info!(instance = %name, "{name}: told that its master answers"),
            Err(error) => debug!(instance = %name, "{name} connects to its master later: {error}"),
        }
    }
    if let Err(error) = slave.finish_wake_up().await {
        debug!(instance = %name, "{name}: the next round resets {ACTING}: {error}");
    }
    master.is_some()
}

/// Returns whether a slave knows its master's address, and that master answers and has all that the slave has.
async fn could_connect(client: &Client, slave: &Broker, master: &Partner) -> Result<bool, RemotingError> {
    let of_master = Broker::new(client, master.address.to_string(), TIMEOUT).ha_status_of_5().await?;
    let HaStatus::Master { commit_log_max_offset: end, .. } = of_master else { return Ok(false) };
    let HaStatus::Slave { master_address, max_offset, .. } = slave.ha_status_of_5().await? else { return Ok(false) };
    Ok(master_address == master.ha_address.to_string() && max_offset <= end)
}
