//! Watches whether the slaves of a sync master still acknowledge. The probe's rounds are too far apart for that.

use super::{Goal, Jvm};
use crate::rocketmq::remoting::{Broker, HaStatus};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    cluster_file::choices::SyncPolicy,
    desired::Instance,
    health::acks::{AckClock, Acks},
};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{sync::watch, time::sleep};

/// A look must end long before a slave counts as stalled.
const TIMEOUT: Duration = Duration::from_millis(700);

pub(super) async fn run(mut jvm: Jvm, found: watch::Sender<Acks>) {
    let (name, began, mut clock) = (jvm.name.clone(), Instant::now(), AckClock::default());
    let may_go_alone = |goal: &Arc<Goal>| {
        let broker = goal.desired.instance(&name).and_then(|it| it.broker.as_ref());
        !goal.waits && broker.is_some_and(|it| it.replicas == Some(SyncPolicy::Available))
    };
    while jvm.inputs.goal.wait_for(may_go_alone).await.is_ok() {
        let goal = jvm.inputs.goal(&jvm.client);
        if let Some(instance) = goal.desired.instance(&name)
            && let Some((end, confirmed)) = offsets(&jvm, instance).await
        {
            let acks = clock.look(began.elapsed(), end, confirmed);
            if acks.slaves < found.borrow().slaves {
                // The probe finds out why.
                jvm.inputs.changed.notify_one();
            }
            found.send_if_modified(|before| std::mem::replace(before, acks) != acks);
        }
        sleep(clock.pause()).await;
    }
}

/// Returns the end of a master's log, and how far each slave has confirmed it. A master of 4.x does not say the latter,
/// so its slaves are asked.
async fn offsets(jvm: &Jvm, instance: &Instance) -> Option<(u64, Vec<u64>)> {
    let (master, unsigned) = (jvm.broker(instance, TIMEOUT), |offset: i64| u64::try_from(offset).ok());
    if !jvm.facts()?.runtime.known()?.version.starts_with("V4") {
        let HaStatus::Master { commit_log_max_offset, slaves, .. } = master.ha_status_of_5().await.ok()? else {
            return None;
        };
        let confirmed = slaves.iter().filter_map(|it| unsigned(it.slave_ack_offset));
        return Some((unsigned(commit_log_max_offset)?, confirmed.collect()));
    }
    let end = |broker: Broker| async move { unsigned(broker.log_ends().await.ok()?.max_offset?) };
    let (own, slaves) = (end(master).await?, instance.broker.as_ref()?.slaves());
    let ends = join_all(slaves.iter().map(|it| end(Broker::new(&jvm.client, it.address.to_string(), TIMEOUT)))).await;
    Some((own, ends.into_iter().flatten().collect()))
}
