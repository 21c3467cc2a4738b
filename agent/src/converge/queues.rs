//! Compares a running slave's queues with its master's. It carries the deletion of a topic to the slave at once. Any other
//! difference becomes a warning, for which `operations::repairs` restarts the slave.

use super::{Goal, Jvm, ProcessTask, metadata::master_of};
use crate::{
    rocketmq::remoting::{Broker, RemotingError},
    store::{commit_log::LocalLog, queues},
    sync::{RemoteLog, dispatched},
    tasks::Next,
};
use rocketmq_agent_domain::{
    admission::queues::{Difference, Kind, are_plain, warnings},
    desired::{Instance, Partner},
    vocabulary::{HostName, Role},
};
use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};
use tracing::info;

const TIMEOUT: Duration = Duration::from_secs(5);
/// The pause between two looks. With controllers, a slave hears within this time that a message is confirmed.
const LOOK: Duration = Duration::from_secs(10);
/// The pause between two comparisons, and what each queue adds to it.
const PAUSE: Duration = Duration::from_secs(60);
const FOR_EACH_QUEUE: Duration = Duration::from_millis(200);
/// After a sign of a difference, the pause is so many times shorter.
const HASTE: u32 = 20;

/// What is known of one master.
struct Watch {
    host: HostName,
    log: RemoteLog,
    /// Up to where the slave's queues had all messages at the last look.
    settled: Option<u64>,
    /// When the last comparison ended, and the pause after it.
    last: Option<(Instant, Duration)>,
    /// The master's stamp before it.
    stamp: u64,
    /// The queues that differed in it. Retention can cause a difference that lasts for one comparison.
    suspects: BTreeSet<(String, u32)>,
}

#[derive(Default)]
pub(super) struct QueueCheck(Option<Watch>);

pub(super) fn are_compared(instance: &Instance) -> bool {
    !instance.launch.partners.is_empty() && instance.broker.as_ref().is_some_and(|it| are_plain(&it.config))
}

impl ProcessTask for QueueCheck {
    fn applies(instance: &Instance) -> bool {
        instance.launch.role != Role::Master && are_compared(instance)
    }

    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let Some(book) = jvm.inputs.book.as_ref().filter(|it| it.has_trust()) else { return Ok(Next::Never) };
        // Only the logs of a ready slave are known to agree.
        let expected =
            instance.broker.as_ref().filter(|_| jvm.is_reported(|it| it.role == Role::Slave && it.is_ready()));
        let Some((expected, master)) = expected.and_then(|it| Some((it, master_of(jvm, it)?))) else {
            return Ok(Next::Event);
        };
        self.0.take_if(|it| it.host != master.host);
        let watch = self.0.get_or_insert_with(|| {
            let log = RemoteLog::new(master.host.clone(), Arc::clone(book), expected.group.clone());
            Watch { host: master.host.clone(), log, settled: None, last: None, stamp: 0, suspects: BTreeSet::new() }
        });
        watch.look(jvm, instance, master).await.map(|()| Next::After(LOOK))
    }
}

impl Watch {
    async fn look(&mut self, jvm: &Jvm, instance: &Instance, master: &Partner) -> anyhow::Result<()> {
        let (stamp, own) = (self.log.stamp().await?, jvm.broker(instance, TIMEOUT));
        let haste = if stamp != self.stamp || !self.suspects.is_empty() { HASTE } else { 1 };
        if self.last.is_some_and(|(at, pause)| at.elapsed() < pause / haste) {
            self.settled = None;
            return Ok(());
        }
        let now = dispatched(&own.runtime_info().await?);
        let (Some(end), Some(store)) = (std::mem::replace(&mut self.settled, now).min(now), &instance.launch.store)
        else {
            return Ok(());
        };
        let log = LocalLog::new(store.commit_log.clone(), jvm.inputs.account);
        let Some(found) = self.log.compare_queues(&log, &store.root, end).await? else { return Ok(()) };
        (self.stamp, self.last) = (stamp, Some((Instant::now(), PAUSE + FOR_EACH_QUEUE * found.queues as u32)));
        let (master, mut left) = (Broker::new(&jvm.client, master.address.to_string(), TIMEOUT), Vec::new());
        for topic in found.differences.chunk_by(|one, other| one.topic == other.topic) {
            let is_deleted =
                topic.iter().all(|it| it.kind == Kind::Deleted) && jvm.is_reported(|it| it.role == Role::Slave);
            if is_deleted && delete(&own, &master, topic).await.unwrap_or(false) {
                info!(instance = %jvm.name, "{}: deleted the queues of {}, as its master has", jvm.name, topic[0].topic);
            } else {
                left.extend_from_slice(topic);
            }
        }
        let key = |it: &Difference| (it.topic.clone(), it.queue);
        let before = std::mem::replace(&mut self.suspects, found.differences.iter().map(key).collect());
        left.retain(|it| before.contains(&key(it)));
        let (note, shown) = (queues::note(&instance.launch), (jvm.pid, warnings(&left, jvm.name.as_str())));
        match note.read().unwrap_or_default() {
            _ if left.is_empty() => note.remove()?,
            known if known.as_ref() != Some(&shown) => note.write(&shown)?,
            _ => {}
        }
        Ok(())
    }
}

/// Deletes one topic's queues on a slave. Returns false if the master has new messages in them.
async fn delete(slave: &Broker, master: &Broker, queues: &[Difference]) -> Result<bool, RemotingError> {
    let topic = &queues[0].topic;
    let config = master.topics().await?.remove(topic);
    for it in queues {
        if master.max_offset(topic, it.queue).await? > 0 {
            return Ok(false);
        }
    }
    slave.delete_queues(topic).await?;
    if let Some(config) = config {
        slave.create_topic(&config).await?;
    }
    Ok(slave.max_offset(topic, queues[0].queue).await? == 0)
}
