//! Watches whether the slaves of a sync master still acknowledge. The probe's rounds are too far apart for that.

use super::{
    broker::Signals,
    lull::{Lull, Offsets},
};
use crate::{
    converge::{Goal, Jvm, ProcessTask},
    rocketmq::remoting::{Broker, HaStatus, RemotingError},
    tasks::Next,
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{cluster_file::choices::SyncPolicy, desired::Instance, health::acks::AckClock};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// A look must end long before a slave counts as stalled.
const TIMEOUT: Duration = Duration::from_millis(700);

pub(in crate::converge) struct AckWatch {
    began: Instant,
    clock: AckClock,
    lull: Lull,
    signals: watch::Sender<Signals>,
}

impl AckWatch {
    pub fn new(signals: watch::Sender<Signals>) -> Self {
        Self { began: Instant::now(), clock: AckClock::default(), lull: Lull::default(), signals }
    }

    async fn offsets(&mut self, jvm: &Jvm, instance: &Instance) -> Result<Option<Offsets>, RemotingError> {
        match jvm.fact(|it| Some(it.runtime.known()?.version.starts_with("V4"))) {
            Some(true) => offsets_of_4(jvm, instance).await,
            Some(false) => self.offsets_of_5(jvm, instance).await,
            None => Ok(None),
        }
    }

    async fn offsets_of_5(&mut self, jvm: &Jvm, instance: &Instance) -> Result<Option<Offsets>, RemotingError> {
        if let Some(offsets) = self.lull.offsets() {
            return Ok(Some(offsets));
        }
        let status = jvm.broker(instance, TIMEOUT).ha_status_of_5().await?;
        let HaStatus::Master { commit_log_max_offset, slaves, .. } = status else { return Ok(None) };
        let confirmed = slaves.iter().filter_map(|it| unsigned(it.slave_ack_offset));
        let offsets = unsigned(commit_log_max_offset).map(|end| (end, confirmed.collect()));
        if let (Some(offsets), Some(store), Some(expected)) = (&offsets, &instance.launch.store, &instance.broker) {
            // listenPort + 1, see BrokerSeat::ha_port.
            self.lull.hear(offsets, store, instance.address.port() + 1, expected.slaves().len());
        }
        Ok(offsets)
    }
}

impl ProcessTask for AckWatch {
    fn applies(instance: &Instance) -> bool {
        instance.broker.as_ref().is_some_and(|it| it.replicas == Some(SyncPolicy::Available))
    }

    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        if let Some((end, confirmed)) = self.offsets(jvm, instance).await? {
            let acks = self.clock.look(self.began.elapsed(), end, confirmed);
            if acks.slaves < self.signals.borrow().acks.slaves {
                // The probe finds out why.
                jvm.inputs.changed.notify_one();
            }
            self.signals.send_if_modified(|it| std::mem::replace(&mut it.acks, acks) != acks);
        }
        Ok(Next::After(self.clock.pause()))
    }
}

fn unsigned(offset: i64) -> Option<u64> {
    u64::try_from(offset).ok()
}

/// A master of 4.x does not say how far its slaves have confirmed its log, so they are asked.
async fn offsets_of_4(jvm: &Jvm, instance: &Instance) -> Result<Option<Offsets>, RemotingError> {
    let master = jvm.broker(instance, TIMEOUT);
    let end = |broker: Broker| async move { broker.log_ends().await.map(|it| it.max_offset.and_then(unsigned)) };
    let Some((own, expected)) = end(master).await?.zip(instance.broker.as_ref()) else { return Ok(None) };
    let slaves = expected.slaves();
    let ends = join_all(slaves.iter().map(|it| end(Broker::new(&jvm.client, it.address.to_string(), TIMEOUT)))).await;
    Ok(Some((own, ends.into_iter().flatten().flatten().collect())))
}
