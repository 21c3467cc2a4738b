//! Restarts a slave whose queues differ from its master's, or a member whose clock went back, so that its start repairs
//! it. The restart is a turn of the roll-out. The order never waits at the gate, because it would keep a person's order
//! out, and could outlast its reason.

use crate::{
    lifecycle::rollout::{ByHand, Order, Progress, Wanted},
    replicas::admission::Admission,
    supervise::restarts::{Reason, Restart, Restarts},
    tasks::{
        Next, Task,
        verdicts::{self, Subject},
    },
};
use rocketmq_agent_domain::{
    admission::queue_repair::may_restart,
    health::{
        report::HostReport,
        turn::{Phase, Verb},
    },
    rollout::finding::REPAIR_WAITS,
    vocabulary::{Cause, Check, InstanceName, Role},
};
use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::{mpsc, watch};
use tracing::info;

/// The pause after the gate has refused.
const PAUSE: Duration = Duration::from_secs(15);

/// A repair that waits for a person is reported for so long after its last request.
const REPORTED: Duration = Duration::from_secs(300);

pub(super) struct Repairs {
    pub restarts: Arc<Restarts>,
    pub orders: mpsc::Sender<Order>,
    pub admission: Arc<Admission>,
    pub reports: watch::Receiver<Option<Arc<HostReport>>>,
    /// Why and when each instance was last restarted.
    pub history: BTreeMap<InstanceName, (Cause, Instant)>,
}

impl Task for Repairs {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let report = self.reports.borrow().clone();
        let runs = |pid, role| report.iter().flat_map(|it| &it.instances).any(|it| it.pid == pid && it.role == role);
        // The next comparison repeats the other requests.
        let mut due = self.restarts.turns.take();
        due.retain(|it| {
            let last = self.history.get(&it.instance).map(|(last, at)| (last, at.elapsed()));
            match &it.reason {
                Reason::QueuesDiffer(cause) => runs(it.pid, Role::Slave) && may_restart(cause, last),
                Reason::TimersAhead(cause) => runs(it.pid, Role::Master) && may_restart(cause, last),
                Reason::ClockWentBack { .. } => runs(it.pid, Role::Slave),
                _ => false,
            }
        });
        // Consumers wait for the timers. A restart that the gate refuses must not keep the others out.
        due.sort_by_key(|it| !matches!(it.reason, Reason::TimersAhead(_)));
        if due.is_empty() {
            return Ok(Next::Event);
        }
        for Restart { instance: name, pid, reason } in due {
            if matches!(reason, Reason::QueuesDiffer(_)) {
                self.admission.revoke(&name)?;
            }
            // Whoever has ordered a change of this group's master has accepted a drain, and may wait for the repair.
            let mut operations = report.iter().flat_map(|it| &it.operations);
            let is_ordered = operations.any(|it| it.group.as_ref().is_some_and(|group| *group == name.as_str()));
            let verb = if is_ordered { ByHand::Restart } else { ByHand::Repair };
            let outcome = restart(&self.orders, &name, verb, self.reports.clone()).await;
            if let Some((pid, cause)) = pid.zip(outcome.clone().err().flatten().filter(|it| REPAIR_WAITS.is(it))) {
                verdicts::record(&name, pid, Subject::Repair, Check::Failed(cause), REPORTED);
            }
            if outcome.is_ok() {
                info!(instance = %name, "{name} was restarted for a repair: {reason}");
                if let Reason::QueuesDiffer(cause) | Reason::TimersAhead(cause) = reason {
                    self.history.insert(name, (cause, Instant::now()));
                }
                break;
            }
        }
        Ok(Next::After(PAUSE))
    }

    async fn event(&mut self) -> Option<()> {
        self.restarts.turns.changed().await;
        Some(())
    }
}

/// Has the roll-out restart an instance. The error has its refusal, if it has named one.
async fn restart(
    orders: &mpsc::Sender<Order>,
    name: &InstanceName,
    verb: ByHand,
    mut reports: watch::Receiver<Option<Arc<HostReport>>>,
) -> Result<(), Option<Cause>> {
    let wanted = Wanted { instance: name.clone(), verb, now: false, wait: false, to: None };
    let (progress, mut told) = mpsc::unbounded_channel();
    // The roll-out ends only with the agent.
    let _ = orders.send(Order { wanted, progress }).await;
    let outcome = async {
        while let Some(progress) = told.recv().await {
            match progress {
                Progress::Done(_) => return Ok(()),
                Progress::Refused(cause) => return Err(Some(cause)),
                Progress::Says(_) | Progress::Waits(..) => {}
            }
        }
        Err(None)
    };
    let waits = |report: &Option<Arc<HostReport>>| {
        let own = report.iter().flat_map(|it| &it.instances).find(|it| it.instance == *name);
        own.and_then(|it| it.rollout.as_ref()).is_some_and(|it| (it.verb, it.phase) == (Verb::Restart, Phase::Waits))
    };
    // The roll-out drops a waiting order with its receiver.
    tokio::select! {
        biased;
        outcome = outcome => outcome,
        _ = reports.wait_for(waits) => Err(None),
    }
}
