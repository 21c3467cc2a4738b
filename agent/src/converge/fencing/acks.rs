//! Watches whether the slaves of a sync master still acknowledge. The probe's rounds are too far apart for that.

use super::broker::Signals;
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
    signals: watch::Sender<Signals>,
}

impl AckWatch {
    pub fn new(signals: watch::Sender<Signals>) -> Self {
        Self { began: Instant::now(), clock: AckClock::default(), signals }
    }
}

impl ProcessTask for AckWatch {
    fn applies(instance: &Instance) -> bool {
        instance.broker.as_ref().is_some_and(|it| it.replicas == Some(SyncPolicy::Available))
    }

    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        if let Some((end, confirmed)) = offsets(jvm, instance).await? {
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

/// Returns the end of a master's log, and how far each slave has confirmed it. A master of 4.x does not say the latter,
/// so its slaves are asked.
async fn offsets(jvm: &Jvm, instance: &Instance) -> Result<Option<(u64, Vec<u64>)>, RemotingError> {
    let (master, unsigned) = (jvm.broker(instance, TIMEOUT), |offset: i64| u64::try_from(offset).ok());
    let Some(is_4) = jvm.fact(|it| Some(it.runtime.known()?.version.starts_with("V4"))) else { return Ok(None) };
    if !is_4 {
        let HaStatus::Master { commit_log_max_offset, slaves, .. } = master.ha_status_of_5().await? else {
            return Ok(None);
        };
        let confirmed = slaves.iter().filter_map(|it| unsigned(it.slave_ack_offset));
        return Ok(unsigned(commit_log_max_offset).map(|end| (end, confirmed.collect())));
    }
    let end = |broker: Broker| async move { broker.log_ends().await.map(|it| it.max_offset.and_then(unsigned)) };
    let Some((own, expected)) = end(master).await?.zip(instance.broker.as_ref()) else { return Ok(None) };
    let slaves = expected.slaves();
    let ends = join_all(slaves.iter().map(|it| end(Broker::new(&jvm.client, it.address.to_string(), TIMEOUT)))).await;
    Ok(Some((own, ends.into_iter().flatten().flatten().collect())))
}
