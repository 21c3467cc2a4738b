//! Flushes a broker's queues once, when it first answers. Its recovery takes the entries that it has rebuilt for flushed
//! (`ConsumeQueue.truncateDirtyLogicFiles`, 4.9.4), and its checkpoint passes them. No later recovery rebuilds them.

use crate::{
    converge::{Goal, Jvm, ProcessTask},
    host::unprivileged,
    store::recovery,
    tasks::Next,
};
use rocketmq_agent_domain::desired::Instance;
use std::time::Duration;

/// The time limit for a disk with much to write.
const LONGEST_FLUSH: Duration = Duration::from_secs(120);

pub(in crate::converge) struct QueueFlush;

impl ProcessTask for QueueFlush {
    async fn pass(&mut self, jvm: &Jvm, _: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        let store = instance.launch.store.as_ref().filter(|_| jvm.is_reported(|it| it.answers));
        let Some(root) = store.map(|it| it.root.clone()) else { return Ok(Next::Event) };
        let (folders, flush) = (vec![root.clone()], move || recovery::flush(&[&root.join("consumequeue"), &root]));
        unprivileged::beside(jvm.inputs.account, folders, LONGEST_FLUSH, flush).await??;
        Ok(Next::Never)
    }
}
