//! Stops brokers that no longer have their place.
//!
//! If the newest committed document gives a broker's place to another host, the broker is stopped and loses its permit.
//! Nothing starts it again, not even a boot, because two masters of one group would divide its messages. The NameServer
//! of a host that has left stops too. Any other instance that left the cluster file keeps running.
//!
//! If a group has had another master since a broker was started, the broker is stopped at once. It starts again when
//! its store has been compared. Only the heir of a planned change first copies its master's last messages.

use super::{Goal, Processes, Reconciler};
use crate::{
    replicas::rival,
    store::mark,
    supervise::{Supervisor, sockets::Sockets},
};
use rocketmq_agent_domain::{
    admission::seat,
    desired::Instance,
    observed::process::ProcessState,
    plan::Blocked,
    vocabulary::{Cause, Fact, InstanceName, Role},
};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};
use tokio::time::sleep;
use tracing::warn;

/// The longest time that an heir waits for the end of its master's stream.
const LAST_MESSAGES: Duration = Duration::from_secs(12);
const LOOK: Duration = Duration::from_millis(250);

/// Returns the instances of this host that other hosts have taken over, each with the cause. This host may be unable to
/// work from the document, because it is not in it.
pub(super) fn replaced(goal: &Goal, processes: &Processes) -> BTreeMap<InstanceName, Cause> {
    let Some(held) = &goal.held else { return BTreeMap::new() };
    let own = goal.desired.instances.iter().map(|instance| &instance.launch.instance);
    let names = own.chain(processes.keys());
    let brokers = names.filter_map(|name| Some((name.clone(), seat::replaced(held, &goal.desired.host, name)?)));
    let namesrv = seat::replaced_namesrv(held, &goal.cluster.placement, &goal.desired.host);
    brokers.chain(namesrv.map(|cause| (InstanceName::namesrv(), cause))).collect()
}

impl<S: Supervisor> Reconciler<S> {
    pub(super) async fn stop_replaced(&self, replaced: &BTreeMap<InstanceName, Cause>, processes: &Processes) {
        for (name, cause) in replaced {
            let runs_or_starts = matches!(
                processes.get(name),
                Some(Fact::Known(ProcessState::Running { .. } | ProcessState::Stopped { backing_off: true, .. }))
            );
            if !runs_or_starts || self.adoptions.is_foreign(name) {
                continue;
            }
            warn!(instance = %name, "{name}: stopped: {}", cause.what);
            let failed = |error: anyhow::Error| warn!(instance = %name, "{name}: {error:#}");
            // Hold it first, so that nothing starts it again if the agent dies meanwhile. A NameServer has no permit.
            if *name != InstanceName::namesrv() {
                self.admission.hold(name, cause, None).unwrap_or_else(failed);
            }
            self.supervisor.retire(name).await.unwrap_or_else(|error| failed(error.into()));
            self.supervisor.stop(name).await.unwrap_or_else(|error| failed(error.into()));
        }
    }

    /// Has the replaced brokers compared once they have stopped. Returns the warnings of those that were rivals.
    pub(super) fn find_rivals(
        &self,
        goal: &Goal,
        replaced: &BTreeMap<InstanceName, Cause>,
        processes: &Processes,
    ) -> Vec<Blocked> {
        let is_stopped =
            |name: &&InstanceName| matches!(processes.get(*name), Some(Fact::Known(ProcessState::Stopped { .. })));
        let stopped = replaced.keys().filter(is_stopped).filter_map(|name| goal.desired.instance(name));
        let stopped = Vec::from_iter(stopped.map(|it| it.launch.clone()));
        let warnings = stopped
            .iter()
            .filter_map(|it| Some(Blocked { cause: rival::warning(it)?, instance: Some(it.instance.clone()) }))
            .collect();
        self.retired.send_if_modified(|before| std::mem::replace(before, stopped) != *before);
        warnings
    }

    /// Stops the brokers that run on a store of an earlier timeline than their group's. Stopped ones lose their permit.
    pub(super) async fn stop_superseded(&self, goal: &Goal, processes: &Processes) {
        // A master stops first: the heir on the other host may wait for it.
        let (heirs, others): (Vec<_>, Vec<_>) = goal.desired.instances.iter().partition(|it| is_heir(it));
        for instance in others.into_iter().chain(heirs) {
            let name = &instance.launch.instance;
            let Some(timeline) = instance.broker.as_ref().and_then(|broker| broker.timeline.as_ref()) else { continue };
            let runs = matches!(processes.get(name), Some(Fact::Known(ProcessState::Running { .. })));
            // The permit is read first: admission writes a new one only after the mark.
            let may_run = runs || self.admission.permit(name).is_some();
            // An unreadable mark is no reason to stop anything.
            if !may_run || mark::timeline(&instance.launch).is_ok_and(|own| own >= timeline.number) {
                continue;
            }
            let failed = |error: anyhow::Error| warn!(instance = %name, "{name}: {error:#}");
            self.admission.revoke(name).unwrap_or_else(|error| failed(error.into()));
            if runs {
                self.await_last_messages(instance).await;
                warn!(instance = %name, "{name}: stopped: the store on {} has its group's next master", timeline.from);
                self.supervisor.stop(name).await.unwrap_or_else(|error| failed(error.into()));
            }
        }
    }

    /// Lets an heir copy what its master writes while that stops. Otherwise the agent fetches it, and the heir's broker must
    /// recover its last file. That takes longer, and builds the queues of deleted topics again (`CommitLog`, 4.7.0-5.5.0).
    async fn await_last_messages(&self, instance: &Instance) {
        let Some(broker) = instance.broker.as_ref().filter(|_| is_heir(instance)) else { return };
        let copies = |all: Sockets| broker.partners.iter().any(|it| !all.established(it.ha_address).is_empty());
        let began = Instant::now();
        while began.elapsed() < LAST_MESSAGES && Sockets::read().is_ok_and(copies) {
            (self.channels.alive)();
            sleep(LOOK).await;
        }
    }
}

/// Returns whether a broker is the master since a planned change.
fn is_heir(instance: &Instance) -> bool {
    let timeline = instance.broker.as_ref().and_then(|it| it.timeline.as_ref());
    instance.launch.role == Role::Master && timeline.is_some_and(|it| it.lost.is_none() && !it.overrules())
}
