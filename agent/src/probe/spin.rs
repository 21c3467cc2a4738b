//! Finds a broker whose thread for the ends of transactions never sleeps (apache/rocketmq#10966, after 5.3.3).

use super::clients::{ClientWatch, Post};
use crate::{
    supervise::process::{is_runnable, thread_named},
    tasks::table::{self, Job},
};
use rocketmq_agent_domain::vocabulary::Version;
use std::{collections::BTreeMap, time::Duration};

const LAST_SOUND: Version = Version::new(5, 3, 3);
const THREAD: &str = "TransactionalOp";
const EVERY: Duration = Duration::from_secs(10);
/// Of the last eight looks, so many must find it awake. A sound one works for a moment every three seconds.
const AWAKE: u32 = 5;

#[derive(Default)]
pub(super) struct SpinWatch {
    /// For each process, that thread and a bit for each look.
    threads: BTreeMap<u32, (Option<u32>, u8)>,
}

impl ClientWatch for SpinWatch {
    const JOB: Job = table::SPIN;
    const EVERY: Duration = EVERY;

    async fn pass(&mut self, Post { desired, report, clients, .. }: Post<'_>) {
        let Self { threads } = self;
        threads.retain(|pid, _| report.instances.iter().any(|it| it.pid == Some(*pid)));
        let brokers =
            report.instances.iter().filter(|it| it.role.is_broker() && it.answers && desired.version > LAST_SOUND);
        let spinners = brokers.filter_map(|it| {
            let pid = it.pid?;
            let (thread, looks) = threads.entry(pid).or_insert_with(|| (thread_named(pid, THREAD), 0));
            *looks = *looks << 1 | u8::from(is_runnable(pid, (*thread)?));
            (looks.count_ones() >= AWAKE).then(|| it.instance.clone())
        });
        let spinners = spinners.collect();
        clients.send_modify(|all| all.spinners = spinners);
    }
}
