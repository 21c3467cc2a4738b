//! Sets how many members a sync master waits for, and whether it waits for its disk. The rules are in
//! `rocketmq_agent_domain::health::{sync_policy, durability}`.

use super::{
    Look,
    writer::{Config, Writer},
};
use crate::{
    host::clock,
    rocketmq::remoting::OnlineKey,
    store::{alone, branches},
};
use rocketmq_agent_domain::{
    cluster_file::choices::SyncPolicy,
    health::{
        durability::{Alone, Running, Shared, Slaves, Step, next},
        sync_policy::{Slave, Track, slave_of},
    },
    rocketmq::{flush::Flush, online::IN_SYNC_REPLICAS},
    vocabulary::Fact,
};
use tracing::{info, warn};

/// What the task remembers about the replication of one process.
#[derive(Debug, Default)]
pub(super) struct Replicas {
    slaves: Track,
    shared: Shared,
    /// How many members it was last seen to wait for.
    waits_for: Option<u32>,
}

impl Replicas {
    /// Starts over: an unknown state is no reason to change anything, now or later.
    pub fn forget(&mut self) {
        (self.slaves, self.shared) = Default::default();
    }

    pub async fn converge(&mut self, look: &Look<'_>, writer: &mut Writer<'_>) {
        let launch = &look.instance.launch;
        let Some(running) = Running::of(look.config) else {
            // A former master has given up what only it had. Without sync, no send is promised a second copy.
            if look.facts.is_connected() {
                alone::end(launch);
            }
            return;
        };
        let slaves = Slaves::of(look.facts, branches::is_open(launch));
        let wanted = self.wanted(look, running.waits_for);
        match look.facts.runtime.known() {
            Some(runtime) => self.shared.look(look.now, running, slaves, runtime.max_offset),
            None => self.shared = Shared::default(),
        }
        if next(running, wanted, slaves, self.shared.lasts(look.now)).is_some() {
            self.change(look, writer, wanted, slaves).await;
        } else if running.is_alone() {
            note(look, look.config);
        } else if self.shared.has_caught_up(slaves) {
            alone::end(launch);
        }
    }

    /// Takes the steps that are due. It stops at the first one that the broker does not confirm.
    async fn change(&mut self, look: &Look<'_>, writer: &mut Writer<'_>, wanted: Option<u32>, slaves: Slaves) {
        let Some(mut config) = writer.read().await else { return };
        while let Some(running) = Running::of(&config)
            && let Some(step) = next(running, wanted, slaves, self.shared.lasts(look.now))
        {
            if running.is_alone() {
                note(look, &config);
            }
            let (key, value) = match step {
                Step::Flush(flush) => (OnlineKey::FlushDiskType, flush.name().to_owned()),
                Step::WaitFor(1) if !note(look, &config) => return,
                Step::WaitFor(count) => (OnlineKey::InSyncReplicas, count.to_string()),
            };
            if step != Step::Flush(Flush::Async) {
                self.shared = Shared::default();
            }
            if !writer.set(&mut config, [(key, value.as_str())]).await {
                return;
            }
        }
    }

    /// Returns how many members a master should wait for; `None` if it already does.
    fn wanted(&mut self, look: &Look<'_>, waits_for: u32) -> Option<u32> {
        let (name, policy, in_sync) = (look.name(), look.expected.replicas?, look.expected.in_sync as u32);
        // A process of 4.x that waits for its upgrade does not have the key.
        look.config.get(IN_SYNC_REPLICAS)?;
        // Log what the broker reports, not what was set: a change may reach it although its answer is lost.
        match self.waits_for.replace(waits_for) {
            before if before != Some(waits_for) && waits_for < in_sync => {
                warn!(instance = %name, "{name}: sends wait for fewer members than the file says ({IN_SYNC_REPLICAS} = {waits_for})");
            }
            Some(before) if before < in_sync && waits_for == in_sync => {
                info!(instance = %name, "{name}: sends wait for its slaves again ({IN_SYNC_REPLICAS} = {waits_for})");
            }
            _ => {}
        }
        match policy {
            SyncPolicy::Strict => (waits_for < in_sync).then_some(in_sync),
            SyncPolicy::Available => self.slaves.look(look.now, &slaves(look), in_sync, waits_for),
        }
    }
}

fn slaves(look: &Look<'_>) -> Vec<Slave> {
    let slaves = look.expected.partners.iter().zip(&look.facts.pairs).map(|(partner, pair)| {
        let host = look.hosts.get(&partner.host).and_then(Fact::known);
        match slave_of(look.facts, pair, look.name(), host) {
            Slave::Away(_) if look.is_in_minority => Slave::Unknown,
            _ if partner.is_drained && !look.is_in_minority => Slave::Leaves,
            slave => slave,
        }
    });
    slaves.collect()
}

/// Notes that a master with this configuration acknowledges alone. Returns whether the note is on disk.
fn note(look: &Look<'_>, config: &Config) -> bool {
    let (name, Some(runtime)) = (look.name(), look.facts.runtime.known()) else { return false };
    let flushed = Flush::of(config) == Some(Flush::Sync);
    let noted = alone::begin(&look.instance.launch, Alone { since: clock::now(), offset: runtime.max_offset, flushed });
    noted.map_err(|error| warn!(instance = %name, "{name}: {:#}", anyhow::Error::from(error))).is_ok()
}
