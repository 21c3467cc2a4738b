//! Notes which queues a running broker has, so that its slave can tell a deleted topic from lost files.
//! It also keeps a master's next start from bringing deleted messages back.

use crate::{
    converge::{Goal, Jvm, ProcessTask, TIMEOUT},
    host::unprivileged,
    rocketmq::remoting::{Broker, OutgoingMessage, RemotingError},
    store::{commit_log::LogError, queues::census, state::StoreError},
    tasks::Next,
};
use anyhow::Context;
use rocketmq_agent_domain::{
    admission::census::{Census, Queues},
    desired::Instance,
    health::fence::Fence,
    vocabulary::{Role, chain},
};
use std::{ops::Range, path::Path, time::Duration};
use tracing::warn;

/// The time limit for a walk over all queues.
const LONGEST_WALK: Duration = Duration::from_secs(120);

/// A slave warns of what two comparisons in a row find. They are 10 s apart at least, and the second needs the new count.
const EVERY: Duration = Duration::from_secs(7);

/// The pause for a master that is about to stop. No later count can prove a deletion.
const BEFORE_STOP: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(in crate::converge) struct QueueCensus {
    /// The store's fingerprint before the last count.
    fingerprint: Option<u64>,
}

impl ProcessTask for QueueCensus {
    fn applies(instance: &Instance) -> bool {
        super::queues::are_compared(instance)
    }

    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let store = instance.launch.store.as_ref().filter(|_| jvm.is_reported(|it| it.answers));
        let Some(store) = store else { return Ok(Next::Event) };
        let fingerprint = Some(read(jvm, &store.root, census::fingerprint).await?);
        if fingerprint != self.fingerprint {
            count(jvm, instance, &store.root).await?;
            self.fingerprint = fingerprint;
        }
        let stops = jvm.is_reported(|it| it.fences.contains(&Fence::Restart));
        Ok(Next::After(if stops { BEFORE_STOP } else { EVERY }))
    }
}

async fn count(jvm: &Jvm, instance: &Instance, store: &Path) -> anyhow::Result<()> {
    let (note, process) = (census::note(&instance.launch), read(jvm, store, census::process).await?);
    let before = match note.read().known() {
        // An empty census has seen nothing, and so proves nothing.
        Err(StoreError::Damaged { .. }) => Some(Census::default()),
        before => before?,
    };
    // The end is asked for last. It then lies behind all origins, and shows that the process still runs.
    let broker = jvm.broker(instance, TIMEOUT);
    let mut deleted_by = None;
    let next = match before {
        Some(mut same) if same.process == process => {
            let earlier = log(&broker).await?;
            let mut topics = read(jvm, store, census::counts).await?;
            keep_open_queues(&broker, &same, &mut topics).await?;
            let end = log(&broker).await?.end;
            deleted_by = (!same.missing_in(&topics).is_empty()).then_some(end);
            same.note_deletions(&topics, &earlier);
            same.renew(topics, end);
            same
        }
        before => {
            let found = read(jvm, store, |store| {
                let topics = census::counts(store)?.into_keys();
                topics.map(|topic| census::origins(store, &topic).map(|it| (topic, it))).collect()
            });
            Census::begin(before.as_ref(), process, &found.await?, log(&broker).await?.end)
        }
    };
    note.write(&next)?;
    if let Some(end) = deleted_by.filter(|_| jvm.is_reported(|it| it.role == Role::Master && !it.foreign))
        && read(jvm, store, census::reach).await? < end
    {
        cover_deleted(jvm, &broker, instance).await;
    }
    Ok(())
}

/// Each start builds queues for the messages behind the last one that has a queue (`DefaultMessageStore.start` of 4.x,
/// `CommitLog.recoverNormally` of 5.5.0). So a message follows the deleted ones, in the topic that has the broker's name.
async fn cover_deleted(jvm: &Jvm, master: &Broker, instance: &Instance) {
    let (name, Some(expected)) = (&jvm.name, &instance.broker) else { return };
    let body = "rocketmq-agent: this message keeps deleted messages from coming back at the next start";
    if let Err(error) = master.send(OutgoingMessage::new(expected.group.as_str(), 0, body)).await {
        warn!(instance = %name, "{name} may bring the messages of a deleted topic back at its next start: {}", chain(&error));
    }
}

/// Goes on counting the queues that the broker still has in memory: somebody has removed only their files.
async fn keep_open_queues(broker: &Broker, before: &Census, topics: &mut Queues) -> Result<(), RemotingError> {
    for (topic, queue) in before.missing_in(topics) {
        if broker.max_offset(&topic, queue).await? > 0 {
            topics.entry(topic).or_default().insert(queue);
        }
    }
    Ok(())
}

/// Returns the part of the log that a broker has. One without a file reports a negative start.
async fn log(broker: &Broker) -> anyhow::Result<Range<u64>> {
    let ends = broker.log_ends().await?;
    let start = ends.min_offset.and_then(|it| it.try_into().ok()).unwrap_or(0);
    Ok(start..ends.max_offset.context("it reports no end of its log")?.try_into()?)
}

async fn read<T: Send + 'static>(jvm: &Jvm, store: &Path, work: fn(&Path) -> Result<T, LogError>) -> anyhow::Result<T> {
    let store = store.to_owned();
    Ok(unprivileged::beside(jvm.inputs.account, vec![store.clone()], LONGEST_WALK, move || work(&store)).await??)
}
