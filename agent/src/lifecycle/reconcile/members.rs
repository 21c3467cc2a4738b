//! The two members of a group, and what must not come between them: what a member waits for before it starts, a
//! difference between their logs, and a slave that is longer than its master. The findings go into the report, and some
//! instances are stopped.

use super::{Goal, Reconciler};
use crate::{
    converge::storage::{agreement, queues::are_compared},
    host::{clock, noexec},
    replicas::{admission::Admission, resend::lost_timers},
    store::{
        branches, disks, divergence, lost_tables, mark, notes::unreadable, queues, rewind, scrub, state::StoreError,
        timers,
    },
    supervise::{
        Supervisor,
        restarts::{Reason, Restart, Urgency},
    },
    tasks::verdicts::{self, Subject},
};
use rocketmq_agent_domain::{
    admission::{
        Grounds,
        finding::LOGS_NOT_COMPARED,
        running::{Exit, beside_longer_slave, has_shrunk},
    },
    desired::{Instance, launch::Launch},
    health::{
        finding::{SLAVE_AHEAD, TOPICS_DELETED},
        report::{HostReport, InstanceReport, State},
    },
    observed::Observed,
    vocabulary::{Cause, Check, InstanceName, Role},
};
use tracing::{info, warn};

/// Adds to an instance's report what it waits for, on what grounds it was started, and how it differs from the other
/// member.
pub(super) fn tell(
    admission: &Admission,
    differ: &agreement::Differ,
    instance: &Instance,
    report: &mut InstanceReport,
) {
    match report.role {
        Role::Slave => (report.timeline, report.in_sync_at) = mark::of_slave(&instance.launch),
        Role::Master if instance.broker.as_ref().is_some_and(|it| it.timeline.is_some()) => {
            report.timeline = mark::of_slave(&instance.launch).0;
        }
        _ => {}
    }
    // A member has no role while it starts, and its resync must know then that it is done.
    if matches!(report.role, Role::Slave | Role::Member) {
        report.resynced_at = mark::resync(&instance.launch).read().evidence();
    }
    report.timers_delivered_before = lost_timers::deliveries(&instance.launch).read().evidence().map(|it| it.before);
    tell_checks(instance, report);
    let name = &report.instance;
    report.warnings.extend(instance.warnings.iter().cloned());
    report.warnings.extend(scrub::warnings(&instance.launch));
    report.warnings.extend(noexec::warning(instance));
    let all =
        branches::of(&instance.launch).inspect_err(|error| report.warnings.push(unreadable(error))).unwrap_or_default();
    report.warnings.extend(instance.launch.partners.iter().filter_map(|host| all.warning(host)));
    if report.pid.is_none() {
        if let Some(pending) = admission.pending(name).filter(|_| report.state == State::Stopped) {
            report.max_offset = pending.end;
            report.warnings.retain(|cause| cause.id != pending.cause.id);
            report.reasons = vec![pending.cause];
        }
        return;
    }
    let permit = admission.permit(name).filter(|permit| permit.grounds != Grounds::Alone || !all.is_settled());
    report.warnings.extend(permit.and_then(|permit| permit.warning(clock::now())));
    report.warnings.extend(noted_warnings(&instance.launch, report).unwrap_or_else(|error| vec![unreadable(&error)]));
    // A broker that takes over from this one would lack the lost tables too.
    let mut lost = lost_tables::cause(&instance.launch, clock::in_words);
    report.warnings.extend(lost.take_if(|it| TOPICS_DELETED.is(it)));
    let differs = differ.iter().filter(|((member, _), _)| member == name).map(|(_, cause)| cause.clone());
    let (not_compared, differs): (Vec<_>, Vec<_>) = differs.partition(|cause| LOGS_NOT_COMPARED.is(cause));
    report.warnings.extend(not_compared.into_iter().chain(rewind::warnings(&instance.launch)));
    for cause in differs.into_iter().chain(divergence::causes(&instance.launch)).chain(lost) {
        report.reasons.push(cause);
        if report.state == State::Ready {
            report.state = State::NotReady;
        }
    }
}

/// Returns the warnings that tasks have noted about a running process.
fn noted_warnings(launch: &Launch, report: &InstanceReport) -> Result<Vec<Cause>, StoreError> {
    let note = match report.role {
        Role::Slave => queues::note(launch).read().known()?,
        Role::Master => lost_timers::owed(launch).read().known()?.map(|(pid, cause)| (pid, vec![cause])),
        _ => None,
    };
    let of_timers = timers::position::warning(launch).read().known()?.map(|(pid, cause)| (pid, vec![cause]));
    Ok(note.into_iter().chain(of_timers).filter(|(pid, _)| report.pid == Some(*pid)).flat_map(|(_, all)| all).collect())
}

fn tell_checks(instance: &Instance, report: &mut InstanceReport) {
    let verdict =
        |subject, applies: bool| report.pid.filter(|_| applies).map(|pid| verdicts::of(&report.instance, pid, subject));
    let has_controllers = instance.broker.as_ref().is_some_and(|it| it.has_controllers());
    report.checks.queues = verdict(Subject::Queues, report.role == Role::Slave && are_compared(instance));
    report.checks.successor = verdict(Subject::Successor, report.role == Role::Master && has_controllers);
    if let Some(Check::Failed(cause)) = &report.checks.successor {
        report.warnings.push(cause.clone());
    }
    report.warnings.extend(report.pid.and_then(|pid| verdicts::recent_failure(&report.instance, pid, Subject::Repair)));
}

impl<S: Supervisor> Reconciler<S> {
    /// Ends a slave that is longer than its master, because it acknowledges messages before it has them. The master
    /// stops, takes back what it lacks, and starts. The slave returns when its master has what it has.
    pub(super) async fn keep_apart(&self, goal: &Goal, observed: &Observed, report: &HostReport) {
        for Restart { instance: name, pid, reason } in self.channels.restarts.urgent.take() {
            // A master that stops has left the controllers by itself.
            let has_left = |it: &InstanceReport| reason == Reason::LeaseEnded && it.state == State::Stopping;
            if report
                .instances
                .iter()
                .any(|it| it.instance == name && (pid.is_none() || it.pid == pid) && !has_left(it))
            {
                self.restart(observed, &name, reason).await;
            }
        }
        for instance in report.instances.iter().filter(|it| !it.foreign) {
            let name = &instance.instance;
            let Some(Instance { launch, .. }) = goal.desired.instance(name).filter(|it| !it.launch.partners.is_empty())
            else {
                continue;
            };
            if let (Role::Master, Some(_), Some(end)) = (instance.role, instance.pid, instance.max_offset) {
                let reached = self.admission.reached(name).unwrap_or_default();
                if instance.state != State::Stopping && has_shrunk(launch.role, end, reached) {
                    self.restart(observed, name, Reason::StoreShrank).await;
                    continue;
                }
                self.note_end(launch, instance);
            }
            let Some(cause) = instance.reasons.iter().find(|cause| SLAVE_AHEAD.is(cause)) else { continue };
            let grounds = self.admission.permit(name).map(|permit| permit.grounds);
            match beside_longer_slave(instance.role, grounds.as_ref(), branches::is_open(launch)) {
                Some(Exit::Kill) => {
                    self.restart(observed, name, Reason::AheadOfMaster(cause.clone(), instance.max_offset)).await
                }
                Some(Exit::Stop) => self.restart(observed, name, Reason::BehindSlave(cause.clone())).await,
                _ => {}
            }
        }
    }

    /// Goes on noting how far the masters' logs reach, so that no unit starts on an older one while the hands are off.
    pub(super) fn note_ends(&self, goal: &Goal, report: &HostReport) {
        for seen in report.instances.iter().filter(|it| it.role == Role::Master && !it.foreign) {
            goal.desired.instance(&seen.instance).into_iter().for_each(|it| self.note_end(&it.launch, seen));
        }
    }

    fn note_end(&self, launch: &Launch, InstanceReport { instance: name, pid, max_offset, .. }: &InstanceReport) {
        if let Some(Err(error)) = pid.zip(*max_offset).map(|(pid, end)| self.admission.note_end(launch, pid, end)) {
            warn!(instance = %name, "{name}: {error:#}");
        }
    }

    pub(super) fn note_disks(&self, goal: &Goal) {
        let brokers = goal.desired.instances.iter().map(|it| &it.launch).filter(|it| it.store.is_some());
        if let Err(error) = disks::remember(&self.state_dir, brokers) {
            warn!("cannot note on which disks the stores lie: {:#}", anyhow::Error::from(error));
        }
    }

    /// Records whether a slave is in sync, for a person who wants to promote it.
    pub(super) fn note_in_sync(&mut self, goal: &Goal, instance: &InstanceReport) {
        let slave = goal.desired.instance(&instance.instance).filter(|it| it.launch.role == Role::Slave);
        let slave = slave.filter(|_| self.master_ends.is_reached(instance));
        if let Some(Err(error)) = slave.map(|slave| mark::is_in_sync(&slave.launch, instance.max_offset)) {
            warn!(instance = %instance.instance, "{}: {:#}", instance.instance, anyhow::Error::from(error));
        }
    }

    /// Takes a member's permit and ends its process. It starts again once it has been compared with the others.
    async fn restart(&self, observed: &Observed, name: &InstanceName, reason: Reason) {
        let (urgency, complain) =
            (reason.urgency(), |error: anyhow::Error| warn!(instance = %name, "{name}: {error:#}"));
        if let Reason::TornMessage(at) = reason
            && let Err(error) = self.admission.cut(name, at)
        {
            return complain(error.into());
        }
        let is_own = observed.processes.get(name).and_then(super::pid_of).is_some() && !self.adoptions.is_foreign(name);
        match urgency {
            Urgency::Kill(_) => warn!(instance = %name, "{name}: {reason}"),
            _ if is_own && reason == Reason::Recount => info!(instance = %name, "{name}: it restarts: {reason}"),
            _ if is_own => {
                warn!(instance = %name, "{name}: stopped and compared with the other member before it starts again: {reason}")
            }
            _ => return,
        }
        let revoked = match &reason {
            // Neither may start on the other host's silence.
            Reason::AheadOfMaster(cause, end) => self.admission.hold(name, cause, *end),
            Reason::BehindSlave(cause) => self.admission.hold(name, cause, None),
            _ => self.admission.revoke(name).map_err(Into::into),
        };
        revoked.unwrap_or_else(complain);
        let failure = match urgency {
            Urgency::Kill(cause) => self.supervisor.end(name, &cause).await.err(),
            _ => self.supervisor.stop(name).await.err(),
        };
        failure.into_iter().for_each(|error| complain(anyhow::Error::from(error).context("it cannot be stopped")));
    }
}
