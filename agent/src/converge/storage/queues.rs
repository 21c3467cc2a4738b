//! Compares a running slave's queues with its master's. It carries the deletion of a topic to the slave at once. Any other
//! difference becomes a warning and a request for a restart, and the slave refuses consumers until then.

use crate::{
    cluster::sync::RemoteLog,
    converge::{Goal, Jvm, ProcessTask, fencing::broker::Signals, metadata::master_of, process::is_silence},
    rocketmq::{
        dispatch::Dispatch,
        remoting::{Broker, RemotingError},
    },
    store::{commit_log::LocalLog, queues},
    supervise::restarts::Reason,
    tasks::{
        Next,
        verdicts::{self, Subject},
    },
};
use rocketmq_agent_domain::{
    admission::{
        finding::QUEUES_DIFFER,
        queue_repair::{Comparisons, Look, deleted_topics, is_dormant, is_outdated, may_delete},
        queues::{Difference, are_plain, warnings},
    },
    desired::{Instance, Partner},
    vocabulary::{Check, HostName, Role},
};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;
use tracing::info;

const TIMEOUT: Duration = Duration::from_secs(5);
/// The pause between two looks. With controllers, a slave hears within this time that a message is confirmed.
const LOOK: Duration = Duration::from_secs(10);

/// What is known of one master.
struct Watch {
    host: HostName,
    log: RemoteLog,
    began: Instant,
    comparisons: Comparisons,
    dispatch: Dispatch,
}

pub(in crate::converge) struct QueueCheck {
    watch: Option<Watch>,
    signals: watch::Sender<Signals>,
}

impl QueueCheck {
    pub fn new(signals: watch::Sender<Signals>) -> Self {
        Self { watch: None, signals }
    }
}

pub fn are_compared(instance: &Instance) -> bool {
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
        self.watch.take_if(|it| it.host != master.host);
        let watch = self.watch.get_or_insert_with(|| {
            let log = RemoteLog::new(master.host.clone(), Arc::clone(book), expected.group.clone());
            let (comparisons, dispatch) = Default::default();
            Watch { host: master.host.clone(), log, began: Instant::now(), comparisons, dispatch }
        });
        let look = watch.look(jvm, instance, master, &self.signals).await;
        // The last verdict matters most when the master has just been lost.
        if let Some(error) = look.as_ref().err().filter(|error| !is_silence(error, true)) {
            verdicts::record(
                &jvm.name,
                jvm.pid,
                Subject::Queues,
                Check::Unknown(text!("{error:#}", "{error:#}")),
                LOOK,
            );
        }
        look.map(|()| Next::After(LOOK))
    }
}

impl Watch {
    async fn look(
        &mut self,
        jvm: &Jvm,
        instance: &Instance,
        master: &Partner,
        signals: &watch::Sender<Signals>,
    ) -> anyhow::Result<()> {
        let (stamp, own) = (self.log.stamp().await?, jvm.broker(instance, TIMEOUT));
        if !self.comparisons.is_due(stamp, self.began.elapsed()) {
            return Ok(());
        }
        let look = self.dispatch.ask(&own, Some(jvm.pid)).await?.map(|dispatched| Look { stamp, dispatched });
        let (Some(scope), Some(store)) = (self.comparisons.scope(look), &instance.launch.store) else { return Ok(()) };
        let log = LocalLog::new(store.commit_log.clone(), jvm.inputs.account);
        let Some(mut found) = self.log.compare_queues(&log, &store.root, scope.dispatched).await? else {
            return Ok(());
        };
        let mut dropped = Vec::new();
        let master = Broker::new(&jvm.client, master.address.to_string(), TIMEOUT);
        for queues in deleted_topics(&found.differences) {
            // The slaves of some releases refuse. Their next start repairs the topic.
            if delete(jvm, &own, &master, queues).await.unwrap_or(false) {
                info!(instance = %jvm.name, "{}: deleted the queues of {}, as its master has", jvm.name, queues[0].topic);
                dropped.push(queues[0].topic.clone());
            }
        }
        found.differences.retain(|it| !is_dormant(it, &found.tables));
        let mut left = self.comparisons.confirm(&found.differences, found.queues, scope.stamp, self.began.elapsed());
        left.retain(|it| !dropped.contains(&it.topic));
        let (note, shown) = (queues::note(&instance.launch), (jvm.pid, warnings(&left, jvm.name.as_str())));
        let misleads = found.differences.iter().any(|it| is_outdated(it) && !dropped.contains(&it.topic))
            || shown.1.iter().any(|it| QUEUES_DIFFER.is(it));
        signals.send_if_modified(|it| std::mem::replace(&mut it.has_other_queues, misleads) != misleads);
        let check = match shown.1.first() {
            Some(cause) => Check::Failed(cause.clone()),
            None if found.differences.is_empty() => Check::Passed,
            None => Check::Unknown(text!("a difference is being checked again", "正在再次检查一处差异")),
        };
        verdicts::record(&jvm.name, jvm.pid, Subject::Queues, check, self.comparisons.validity());
        match note.read().evidence() {
            _ if left.is_empty() => note.remove()?,
            known if known.as_ref() != Some(&shown) => note.write(&shown)?,
            _ => {}
        }
        shown.1.into_iter().filter(|it| QUEUES_DIFFER.is(it)).for_each(|it| jvm.restart(Reason::QueuesDiffer(it)));
        Ok(())
    }
}

/// Deletes one topic's queues on a slave. Returns false if the master has new messages in them.
async fn delete(jvm: &Jvm, slave: &Broker, master: &Broker, queues: &[Difference]) -> Result<bool, RemotingError> {
    let topic = &queues[0].topic;
    let config = master.topics().await?.remove(topic);
    let mut ends = Vec::new();
    for it in queues {
        ends.push(master.max_offset(topic, it.queue).await?);
    }
    if !may_delete(jvm.is_reported(|it| it.role == Role::Slave), &ends) {
        return Ok(false);
    }
    slave.delete_queues(topic).await?;
    if let Some(config) = config {
        slave.create_topic(&config).await?;
    }
    Ok(slave.max_offset(topic, queues[0].queue).await? == 0)
}
