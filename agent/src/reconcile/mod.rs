//! The loop: observe, plan, apply, publish, wait. Every pass starts from scratch, so a crash at any point needs no
//! special handling. Nothing here waits for a JVM: what RocketMQ says comes from the probe beside the loop.

mod adopted;
mod apply;
mod ends;
mod goal;
mod hangs;
mod install;
mod journal;
mod members;
mod observe;
mod replaced;
mod rest;
mod updates;

pub use adopted::with_adopted;
pub use goal::Goal;
pub use hangs::Hangs;
pub use install::Installer;
pub use journal::Journal;
pub use observe::{Processes, observe, processes};
pub use updates::Updates;

use crate::{
    admission::Admission,
    converge::{
        agreement,
        fences::{self, HostFences},
    },
    events::{Events, Trends},
    host::{accounts::Account, clock},
    probe::{Pids, Services, clients::Clients},
    resend,
    store::{alone, offsets, state},
    supervise::{Supervisor, SupervisorError},
    sync::Cuts,
};
use rocketmq_agent_domain::{
    desired::{Desired, Reboot},
    health::{
        self, recovery,
        report::{HostReport, InstanceReport, OperationReport, State},
    },
    observed::{Observed, process::ProcessState},
    plan::{self, Blocked, Plan, Step, plan},
    rollout::{self, Stop, Turns},
    vocabulary::{Cause, Fact, InstanceName, Timestamp},
};
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;
use tracing::warn;

/// The channels that the loop reads from and publishes to.
pub struct Channels {
    /// What RocketMQ says.
    pub services: watch::Receiver<Services>,
    /// Whether a NameServer has a master of the cluster.
    pub has_master: watch::Receiver<Fact<bool>>,
    /// Which processes run.
    pub pids: watch::Sender<Pids>,
    /// The report of the last pass.
    pub report: watch::Sender<Option<Arc<HostReport>>>,
    /// Whose turn it is in a roll-out.
    pub rollout: watch::Receiver<Turns>,
    /// The fences of the brokers that answer.
    pub fenced: watch::Receiver<fences::Running>,
    /// Members that differ from the other one of their group, and how.
    pub agreement: watch::Receiver<agreement::Differ>,
    /// The operations that run.
    pub operations: watch::Receiver<Vec<OperationReport>>,
    /// Slaves to restart so that they cut their logs.
    pub cuts: Arc<Cuts>,
    /// Called whenever the loop makes progress, also within a pass. Each part of a pass ends soon, but a whole pass may
    /// take long.
    pub alive: Box<dyn Fn()>,
}

/// The loop and what it works with.
pub struct Reconciler<S> {
    /// Runs the JVMs.
    pub supervisor: S,
    /// Installs releases and jars.
    pub installer: Installer,
    /// The account that owns the instances.
    pub account: Option<Account>,
    pub channels: Channels,
    /// Decides which members may start.
    pub admission: Arc<Admission>,
    /// What was logged about the instances.
    pub journal: Journal,
    /// The reported state of each instance, and since when it has it.
    pub since: BTreeMap<InstanceName, (health::report::State, Timestamp)>,
    /// Why instances ended that have not been ready since.
    pub ends: BTreeMap<InstanceName, Cause>,
    pub master_ends: health::in_sync::MasterEnds,
    /// What happened on this host.
    pub events: Events,
    /// Figures of the last hours.
    pub trends: Trends,
    /// Instances that hang or have hung.
    pub hangs: Hangs,
    pub updates: Updates,
    /// How far consumers are behind.
    pub clients: watch::Receiver<Clients>,
}

impl<S: Supervisor> Reconciler<S> {
    /// Runs one pass. Returns whether it took steps.
    pub async fn pass(&mut self, goal: &Goal) -> bool {
        for instance in &goal.desired.instances {
            self.supervisor.wants(&instance.launch);
        }
        let processes = match processes(&goal.desired, &self.supervisor, &self.channels.alive).await {
            Ok(processes) => processes,
            Err(error) => {
                // The state of every process is unknown then, so nothing is done about any.
                warn!("cannot list the processes: {:#}", anyhow::Error::from(error));
                Processes::new()
            }
        };
        let replaced = replaced::replaced(goal, &processes);
        self.stop_replaced(&replaced, &processes).await;
        if goal.waits.is_none() {
            self.stop_superseded(goal, &processes).await;
        }
        let has_master = self.channels.has_master.borrow_and_update().clone();
        let fences = self.fences(&goal.desired, &processes);
        let mut desired = with_adopted(fences.render(&goal.desired));
        if !replaced.is_empty() {
            desired.to_mut().instances.retain(|it| !replaced.contains_key(&it.launch.instance));
        }
        let observed = observe(&desired, processes, has_master, &self.installer, self.account).await;
        let mut plan = plan(&desired, &observed);
        for cause in goal.waits.iter().chain(&goal.account_problem) {
            plan.steps.clear();
            plan.blocked.push(Blocked { instance: None, cause: cause.clone() });
        }
        self.journal.log_blocked(&goal.desired.host, &plan);
        self.publish_pids(&observed);
        let (mut report, hung) = self.report(goal, &observed, &plan, &fences);
        for (name, cause) in hung {
            if let Err(error) = self.supervisor.end(&name, &cause).await {
                warn!(instance = %name, "{name} hangs and cannot be ended: {:#}", anyhow::Error::from(error));
            }
        }
        self.keep_apart(goal, &observed, &report).await;
        self.follow_orders(goal, &observed).await;
        self.limit(goal).await;
        for instance in report.instances.iter().filter(|instance| instance.is_ready()) {
            self.supervisor.settled(&instance.instance);
        }
        report.instances.iter().for_each(|instance| self.note_in_sync(goal, instance));
        let mut failed: Vec<&Step> = Vec::new();
        for step in &plan.steps {
            if failed.iter().any(|failed| failed.is_needed_for(step, &desired)) {
                continue;
            }
            (self.channels.alive)();
            let done = apply::apply(step, &desired, &self.supervisor, &self.installer, self.account).await;
            if let Err(error) = done {
                let why = format!("{:#}", anyhow::Error::from(error));
                let cause = plan::finding::STEP_FAILED.with(&[("step", step), ("why", &why)]);
                warn!("{}", cause.what);
                plan.blocked.push(Blocked { instance: None, cause });
                report.blocked.clone_from(&plan.blocked);
                report.ready = false;
                failed.push(step);
            }
        }
        if plan.blocked.is_empty() {
            self.keep(&desired, &observed).await;
        }
        self.clients.borrow().tell(&mut report);
        health::advice::name_all(&mut report);
        health::service::date(&mut report, self.channels.report.borrow().as_deref());
        self.journal.log(&report);
        report.events = self.events.newest();
        self.channels.report.send_replace(Some(Arc::new(report)));
        !plan.steps.is_empty()
    }

    fn fences(&mut self, desired: &Desired, processes: &Processes) -> HostFences {
        fences::note_promotions(desired);
        let running = self.channels.fenced.borrow_and_update().clone();
        HostFences::new(desired, processes, &self.channels.rollout.borrow().holds.clone(), &running)
    }

    /// Reports that everything is being stopped now.
    pub fn publish_ending(&self) {
        self.channels.report.send_modify(|report| {
            *report = report.take().map(|report| Arc::new(Arc::unwrap_or_clone(report).ending()));
        });
    }

    /// Stops the instance whose turn it is, and what a person wants stopped. A later pass starts what should come back,
    /// with what was rendered.
    async fn follow_orders(&mut self, goal: &Goal, observed: &Observed) {
        let Turns { stop, start, .. } = self.channels.rollout.borrow_and_update().clone();
        for (name, stop) in stop {
            if let Err(error) = self.stop(goal, observed, &name, stop).await {
                warn!(instance = %name, "{name} cannot be stopped: {:#}", anyhow::Error::from(error));
            }
        }
        for name in start {
            if let Err(error) = self.supervisor.release(&name) {
                warn!(instance = %name, "{name} cannot be started: {:#}", anyhow::Error::from(error));
            }
        }
    }

    async fn stop(
        &self,
        goal: &Goal,
        observed: &Observed,
        name: &InstanceName,
        stop: Stop,
    ) -> Result<(), SupervisorError> {
        let its = observed.processes.get(name).and_then(pid_of);
        if its != stop.pid {
            return Ok(());
        }
        // Hold it first: if the agent dies meanwhile, the next one does not start it again.
        if stop.stays
            && let Some(instance) = goal.desired.instance(name)
        {
            self.supervisor.hold(&instance.launch).await?;
        }
        self.supervisor.stop(name).await
    }

    /// Limits the resources of the instances, before one of them starts.
    async fn limit(&self, goal: &Goal) {
        if let Err(error) = self.supervisor.limit(&goal.desired.limits).await {
            warn!("cannot limit what the instances take: {:#}", anyhow::Error::from(error));
        }
    }

    /// Lets others, such as systemd, start running and waiting instances with the files rendered for them by now.
    /// Prevents that for instances that are no longer wanted.
    async fn keep(&self, desired: &Desired, observed: &Observed) {
        for instance in &desired.instances {
            (self.channels.alive)();
            let name = &instance.launch.instance;
            let outcome = match observed.processes.get(name).and_then(Fact::known) {
                Some(ProcessState::Running { .. }) => self.supervisor.keep(&instance.launch).await,
                Some(ProcessState::Stopped { backing_off: true, .. }) => {
                    self.supervisor.update_start(&instance.launch).await
                }
                _ => Ok(()),
            };
            if let Err(error) = outcome {
                warn!(instance = %name, "{name}: {:#}", anyhow::Error::from(error));
            }
        }
        for name in observed.processes.keys().filter(|name| desired.instance(name).is_none()) {
            if let Err(error) = self.supervisor.retire(name).await {
                warn!(instance = %name, "{name}: {:#}", anyhow::Error::from(error));
            }
        }
    }

    fn publish_pids(&self, observed: &Observed) {
        let running = observed.processes.iter().filter_map(|(name, process)| match process {
            Fact::Known(ProcessState::Running { pid, .. }) => Some((name.clone(), *pid)),
            _ => None,
        });
        let pids: Pids = running.collect();
        self.channels.pids.send_if_modified(|current| {
            let differs = *current != pids;
            *current = pids;
            differs
        });
    }

    /// Returns the report, and the instances to end because they hang.
    fn report(
        &mut self,
        goal: &Goal,
        observed: &Observed,
        plan: &Plan,
        fences: &HostFences,
    ) -> (HostReport, Vec<(InstanceName, Cause)>) {
        let mut hung = Vec::new();
        let services = self.channels.services.borrow_and_update();
        let turns = self.channels.rollout.borrow().clone();
        let mut instances: Vec<_> = goal
            .desired
            .instances
            .iter()
            .map(|instance| {
                let name = &instance.launch.instance;
                let unknown = Fact::Unknown(text!("it has not been checked", "还没有检查过它"));
                let process = observed.processes.get(name).unwrap_or(&unknown);
                // The answers of an earlier process say nothing about this one.
                let service = services.get(name).filter(|service| pid_of(process) == Some(service.pid));
                let facts = service.map(|service| &service.facts);
                let mut report = health::judge_instance(instance, process, facts);
                if report.state == State::Starting
                    && let Some(found) = state::recovery(&instance.launch, self.account)
                {
                    recovery::tell(found, clock::now(), &mut report);
                }
                let ends = self.hangs.take_in(goal.cluster.topology.hangs, instance, service, &mut report);
                hung.extend(ends.map(|cause| (name.clone(), cause)));
                report.warnings.extend(self.supervisor.warnings(name));
                report.warnings.extend(offsets::warning(&instance.launch, self.account));
                report.warnings.extend(resend::warnings(&instance.launch));
                report.warnings.extend(alone::warning(&instance.launch));
                fences.tell(instance, &mut report);
                members::tell(&self.admission, &self.channels.agreement.borrow(), instance, &mut report);
                report.restart_pending = self.updates.tell(&goal.desired, &instance.launch, &mut report)
                    || plan.restart_pending.contains(name)
                    || rollout::awaits_operator(&report, goal.cluster.topology.restart);
                report.rollout = turns.turns.get(name).cloned();
                rollout::excuse_pending_restart(&mut report);
                let time = (clock::now(), clock::in_words);
                health::drained::judge(goal.desired.drained.as_ref(), instance, facts, time, &mut report);
                if goal.desired.reboot == Some(Reboot::Shutdown) {
                    health::reboot::tell(&mut report);
                }
                ends::remember(&mut self.ends, name, process, &mut report);
                let since = self.since.get(name).filter(|(state, _)| *state == report.state);
                let since = since.map_or_else(clock::now, |(_, at)| *at);
                self.since.insert(name.clone(), (report.state, since));
                report.state_since = Some(since);
                report
            })
            .collect();
        drop(services);
        self.trends.take_in(clock::now(), &mut instances);
        (self.host_report(goal, plan, instances), hung)
    }

    fn host_report(&mut self, goal: &Goal, plan: &Plan, instances: Vec<InstanceReport>) -> HostReport {
        let mut blocked = plan.blocked.clone();
        let beside = goal.file_problem.iter().chain(&goal.port_problems);
        blocked.extend(beside.map(|cause| Blocked { instance: None, cause: cause.clone() }));
        let cluster = &goal.cluster;
        let witness = cluster.topology.is_witness(&goal.desired.host);
        if witness && goal.waits.is_none() {
            let obstacle = health::witness::obstacle(&goal.config);
            blocked.extend(obstacle.map(|cause| Blocked { instance: None, cause }));
        }
        HostReport {
            host: goal.desired.host.clone(),
            cluster: cluster.topology.name.to_string().into(),
            mode: cluster.topology.mode,
            rocketmq: goal.desired.version,
            agent: env!("CARGO_PKG_VERSION").into(),
            at: clock::now(),
            cluster_file: cluster.file_digest().into(),
            placement: cluster.placement_digest().into(),
            ready: blocked.is_empty() && instances.iter().all(|instance| instance.is_ready()),
            blocked,
            steps: plan.steps.iter().map(|step| step.to_string().into()).collect(),
            not_in_file: plan.not_in_file.clone(),
            witness,
            zone: cluster.topology.host(&goal.desired.host).and_then(|host| Some(host.zone.as_ref()?.as_str().into())),
            certificates: goal.certificates.clone(),
            config: goal.config.clone(),
            instances,
            events: Vec::new(),
            operations: self.channels.operations.borrow_and_update().clone(),
        }
    }
}

fn pid_of(process: &Fact<ProcessState>) -> Option<u32> {
    match process {
        Fact::Known(ProcessState::Running { pid, .. }) => Some(*pid),
        _ => None,
    }
}
