//! Finds a master that serves POP with too low a limit of direct memory. A thread that gets no buffer drops its redeliveries
//! and logs nothing (5.5.0 `PopReviveService`), so only the limit can be seen.

use super::{
    TIMEOUT,
    clients::{ClientWatch, Post},
};
use crate::{
    rocketmq::{acl, backlog::has_served_pop, remoting::Broker},
    supervise::process,
    tasks::table::{self, Job},
};
use rocketmq_agent_domain::{
    rocketmq::POP_DIRECT_MEMORY,
    vocabulary::{Role, Size},
};
use std::{collections::BTreeMap, time::Duration};

const EVERY: Duration = Duration::from_secs(20);

#[derive(Default)]
pub(super) struct BufferWatch {
    found: BTreeMap<u32, Size>,
}

impl ClientWatch for BufferWatch {
    const JOB: Job = table::BUFFERS;
    const EVERY: Duration = EVERY;

    async fn pass(&mut self, Post { desired, report, client, clients }: Post<'_>) {
        let Self { found } = self;
        found.retain(|pid, _| report.instances.iter().any(|it| it.pid == Some(*pid)));
        let masters = report.instances.iter().filter(|it| it.role == Role::Master && it.answers);
        for (instance, pid) in masters.filter_map(|it| desired.instance(&it.instance).zip(it.pid)) {
            let is_unknown = instance.version.is_5() && !found.contains_key(&pid);
            let Some(limit) = limit(pid).filter(|it| is_unknown && *it < POP_DIRECT_MEMORY) else { continue };
            acl::renew(client, desired);
            let master = Broker::new(client, instance.address.to_string(), TIMEOUT);
            if has_served_pop(&master, &desired.cluster).await.unwrap_or(false) {
                found.insert(pid, limit);
            }
        }
        clients.send_modify(|all| all.low_limits.clone_from(found));
    }
}

/// A process of an earlier agent has another limit than its unit.
fn limit(pid: u32) -> Option<Size> {
    process::command_line(pid)
        .ok()??
        .iter()
        .rev()
        .find_map(|it| it.strip_prefix("-XX:MaxDirectMemorySize=")?.parse().ok())
}
