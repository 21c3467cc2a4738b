//! Wakes a slave of this host as soon as it could connect to its master. Until it does, sends to a sync master time out.
//! The slave only does sooner what it would do within 5 s: it gets no address that it does not have already.

use super::online::Goal;
use crate::{
    probe::Services,
    rocketmq::{
        acl,
        remoting::{Broker, Client, HA_HEARTBEAT, HaStatus, RemotingError, WakeUp},
    },
    store::mark,
};
use rocketmq_agent_domain::{
    desired::{Instance, Partner, conf::ACTING},
    health::facts::{BrokerFacts, ServiceFacts},
    vocabulary::{InstanceName, Version},
};
use std::{collections::BTreeMap, ops::RangeInclusive, sync::Arc, time::Duration};
use tokio::{sync::watch, task::JoinHandle, time::sleep};
use tracing::{debug, info};

/// The releases whose handling of the requests is known.
const RELEASES: RangeInclusive<Version> = Version::new(5, 3, 3)..=Version::new(5, 5, 1);
const TIMEOUT: Duration = Duration::from_secs(3);
/// The pause between two checks whether both members answer, and how many checks fit between two slow rounds of the probe.
const PAUSE: Duration = Duration::from_millis(200);
const CHECKS: u32 = 15;

/// Starts the task. Every round of the probe wakes it.
pub fn spawn(goals: watch::Receiver<Arc<Goal>>, services: watch::Receiver<Services>, mut rounds: watch::Receiver<()>) {
    tokio::spawn(async move {
        let client = Client::new(TIMEOUT);
        let mut slaves: BTreeMap<InstanceName, Slave> = BTreeMap::new();
        while rounds.changed().await.is_ok() {
            let (goal, services) = (Arc::clone(&goals.borrow()), services.borrow().clone());
            for instance in goal.desired.instances.iter().filter(|_| !goal.waits) {
                let name = &instance.launch.instance;
                let (Some(master), Some(service)) = (master_of(instance), services.get(name)) else { continue };
                let ServiceFacts::Broker(facts) = &service.facts else { continue };
                let slave = slaves.entry(name.clone()).or_default();
                if let Some(wakes) = slave.next(instance, service.pid, facts).await {
                    acl::renew(&client, goal.desired.acl.as_ref(), &goal.desired.over_tls);
                    let master = wakes.then(|| master.clone());
                    // A task for each slave, so that one lost master delays no other group.
                    slave.attempt = Some(tokio::spawn(attempt(client.clone(), instance.clone(), master)));
                }
            }
        }
    });
}

/// Returns the master of a slave that may be woken. Keys that the cluster file sets are the operator's.
fn master_of(instance: &Instance) -> Option<&Partner> {
    let broker = instance.broker.as_ref().filter(|_| RELEASES.contains(&instance.version))?;
    broker.master().filter(|_| ![ACTING, HA_HEARTBEAT].iter().any(|key| broker.config.contains_key(*key)))
}

#[derive(Default)]
struct Slave {
    /// Ends with whether the slave was woken.
    attempt: Option<JoinHandle<bool>>,
    /// The process that was woken and has not connected since. A second wake-up would not help it.
    woken: Option<u32>,
}

impl Slave {
    /// Returns whether the next attempt wakes the slave, or only finishes an earlier wake-up; `None` if none is due.
    async fn next(&mut self, instance: &Instance, pid: u32, facts: &BrokerFacts) -> Option<bool> {
        if let Some(attempt) = self.attempt.take_if(|it| it.is_finished())
            && attempt.await.unwrap_or_default()
        {
            self.woken = Some(pid);
        }
        if facts.is_connected() {
            self.woken = None;
        }
        // The loop is about to stop a store of an earlier timeline. It must not follow the new master before that.
        let newest = instance.broker.as_ref()?.newest_timeline();
        let is_current = || mark::timeline(&instance.launch).is_ok_and(|own| own >= newest);
        let wakes = facts.lacks_connection() && self.woken != Some(pid) && is_current();
        let is_unfinished = facts.config.known().is_some_and(|config| WakeUp::of(config) == WakeUp::Unfinished);
        (self.attempt.is_none() && (wakes || is_unfinished)).then_some(!is_unfinished)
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
