//! Keeps disk blocks allocated ahead of a running broker's log and queues. A broker that finds its disk full acknowledges
//! messages that it cannot write, and the fence for a full disk comes only with the next round of the probe.

use crate::{
    converge::{Goal, Jvm, ProcessTask, TIMEOUT},
    host::unprivileged,
    store::{disk_gate, queue_reserve},
    tasks::Next,
};
use rocketmq_agent_domain::desired::{Instance, launch::StoreIdentity};
use std::{
    io::{self, ErrorKind},
    time::Duration,
};

/// The pause between two walks over the queues grows with their number, so that the walks cost the same CPU.
const PAUSE_PER_QUEUE: Duration = Duration::from_millis(50);
const SHORTEST_PAUSE: Duration = Duration::from_secs(5);
const LONGEST_WALK: Duration = Duration::from_secs(120);

/// Returns a broker's store, and the end of its log.
fn store_of(jvm: &Jvm, instance: &Instance, is_due: impl FnOnce(&u64) -> bool) -> Option<(StoreIdentity, u64)> {
    let end = jvm.fact(|it| Some(it.runtime.known()?.max_offset)).filter(is_due)?;
    Some((instance.launch.store.clone()?, end))
}

/// A full disk has its own finding, a new store has no file yet, and some file systems cannot allocate ahead.
fn excuse(error: io::Error) -> io::Result<()> {
    let kinds = [ErrorKind::StorageFull, ErrorKind::NotFound, ErrorKind::Unsupported];
    if kinds.contains(&error.kind()) { Ok(()) } else { Err(error) }
}

#[derive(Default)]
pub(in crate::converge) struct LogReserve {
    /// The end of the log at which the reserve is renewed.
    due: u64,
}

impl ProcessTask for LogReserve {
    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        if let Some((store, end)) = store_of(jvm, instance, |end| *end >= self.due) {
            let (folders, reserve) = (vec![store.root.clone()], move || disk_gate::reserve(&store, end));
            let bytes = unprivileged::beside(jvm.inputs.account, folders, TIMEOUT, reserve).await?;
            self.due = end + (bytes.or_else(|error| excuse(error).map(|()| 0))? / 8).max(1);
        }
        Ok(Next::Event)
    }
}

#[derive(Default)]
pub(in crate::converge) struct QueueReserve {
    /// The end of the log at the last complete walk.
    covered: Option<u64>,
}

impl ProcessTask for QueueReserve {
    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let Some((store, end)) = store_of(jvm, instance, |end| Some(*end) != self.covered) else {
            return Ok(Next::Event);
        };
        let (folders, renew) = (vec![store.root.clone()], move || queue_reserve::renew(&store.root));
        let walk = unprivileged::beside(jvm.inputs.account, folders, LONGEST_WALK, renew).await?;
        let queues = walk.unwrap_or_else(|error| vec![Err(error)]);
        let pause = SHORTEST_PAUSE.max(PAUSE_PER_QUEUE.mul_f64(queues.len() as f64));
        let error = queues.into_iter().find_map(Result::err);
        // A disk can get room again while its broker is idle.
        self.covered = Some(end).filter(|_| error.as_ref().is_none_or(|it| it.kind() == ErrorKind::Unsupported));
        error.map_or(Ok(()), excuse)?;
        Ok(Next::After(pause))
    }
}
