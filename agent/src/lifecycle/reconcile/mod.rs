//! The loop: observe, plan, apply, publish, wait. Every pass starts from scratch, so a crash at any point needs no
//! special handling. Nothing here waits for a JVM: what RocketMQ says comes from the probe beside the loop.

mod adopted;
mod apply;
mod clone;
mod downgrades;
mod ends;
mod goal;
mod hangs;
mod install;
mod journal;
mod members;
mod observe;
mod replaced;
mod report;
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
    cluster::peers::Peers,
    config::settings::Settings,
    converge::{
        fencing::fences::{self, HostFences},
        storage::agreement,
    },
    host::{accounts::Account, hands},
    lifecycle::adoption::Adoptions,
    monitoring::events::{Events, Trends},
    probe::{Pids, Services, clients::Clients},
    replicas::{admission::Admission, rival::Rivals},
    supervise::{Supervisor, restarts::Restarts},
    tasks::{self, table},
};
use rocketmq_agent_domain::{
    desired::{Desired, launch::Launch},
    health::{
        self,
        report::{HostReport, OperationReport},
    },
    observed::{DirectoryState, Observed, process::ProcessState},
    plan::{self, Blocked, Plan, Step, plan},
    rollout::{Stop, Turns},
    vocabulary::{Cause, Fact, InstanceName, Timestamp},
};
use std::{collections::BTreeMap, path::PathBuf, sync::Arc};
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
    pub restarts: Arc<Restarts>,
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
    pub peers: Arc<Peers>,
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
    adoptions: Adoptions,
    /// The replaced brokers that have stopped.
    retired: watch::Sender<Vec<Launch>>,
    state_dir: PathBuf,
    /// How far consumers are behind.
    pub clients: watch::Receiver<Clients>,
}

impl<S: Supervisor> Reconciler<S> {
    pub fn new(
        settings: &Settings,
        (supervisor, account, admission): (S, Option<Account>, Arc<Admission>),
        channels: Channels,
        events: Events,
        (clients, peers): (watch::Receiver<Clients>, Arc<Peers>),
    ) -> Self {
        let (retired, stopped) = watch::channel(Vec::new());
        tasks::spawn(table::RIVALS, Rivals { stopped, state_dir: settings.state_dir.clone(), account });
        Self {
            retired,
            supervisor,
            installer: Installer::default(),
            account,
            admission,
            channels,
            journal: Journal::new(events.clone()),
            since: BTreeMap::new(),
            ends: BTreeMap::new(),
            master_ends: Default::default(),
            events,
            trends: Trends::open(&settings.state_dir),
            hangs: Hangs::default(),
            updates: Updates::default(),
            adoptions: Adoptions::new(settings),
            state_dir: settings.state_dir.clone(),
            clients,
            peers,
        }
    }

    /// Runs one pass. Returns whether it took steps.
    pub async fn pass(&mut self, goal: &Goal) -> bool {
        let processes = self.processes(goal).await;
        let (replaced, may_write) = (replaced::replaced(goal, &processes), goal.config.hands_off.is_none());
        if may_write {
            self.stop_replaced(&replaced, &processes).await;
        }
        if may_write && goal.waits.is_none() {
            self.stop_superseded(goal, &processes).await;
        }
        let rivals = self.find_rivals(goal, &replaced, &processes);
        let quarantine = self.stop_clone(&processes).await;
        let has_master = self.channels.has_master.borrow_and_update().clone();
        let fences = self.fences(&goal.desired, &processes);
        let mut desired = with_adopted(fences.render(&goal.desired));
        if !replaced.is_empty() {
            desired.to_mut().instances.retain(|it| !replaced.contains_key(&it.launch.instance));
        }
        let mut observed =
            observe(&desired, processes, has_master, &self.installer, self.account, &self.state_dir).await;
        self.excuse_foreign(&desired, &mut observed);
        let mut plan = plan(&desired, &observed);
        for cause in goal.waits.iter().chain(&goal.account_problem).chain(&quarantine) {
            plan.steps.clear();
            plan.blocked.push(Blocked { instance: None, cause: cause.clone() });
        }
        plan.blocked.extend(rivals);
        if may_write && goal.waits.is_none() {
            self.guard_downgrades(goal, &observed, &mut plan).await;
        }
        self.journal.log_blocked(&goal.desired.host, &plan);
        if self.publish_pids(&observed) {
            self.note_disks(goal);
        }
        let (mut report, hung) = self.report(goal, &observed, &plan, &fences);
        let mut has_stepped = false;
        if may_write {
            for (name, cause) in hung {
                if let Err(error) = self.supervisor.end(&name, &cause).await {
                    warn!(instance = %name, "{name} hangs and cannot be ended: {:#}", anyhow::Error::from(error));
                }
            }
            self.keep_apart(goal, &observed, &report).await;
            has_stepped = self.advance_adoption(goal, &observed, &mut report).await | !plan.steps.is_empty();
            self.limit(goal).await;
            self.take_steps(&mut plan, &desired, &mut report).await;
            if plan.blocked.iter().all(|it| plan::finding::WAITS_FOR_MASTER.is(&it.cause)) {
                self.keep(&desired, &observed).await;
            }
        } else {
            drop((self.channels.restarts.urgent.take(), self.channels.restarts.turns.take()));
            self.note_ends(goal, &report);
        }
        for instance in report.instances.iter().filter(|instance| instance.is_ready()) {
            self.supervisor.settled(&instance.instance);
        }
        report.instances.iter().filter(|it| !it.foreign).for_each(|instance| self.note_in_sync(goal, instance));
        self.clients.borrow().tell(&mut report);
        health::advice::name_all(&mut report);
        if self.peers.have_another_release() {
            rocketmq_agent_domain::explain::mixed::respell_report(&mut report);
        }
        health::service::date(&mut report, self.channels.report.borrow().as_deref());
        self.journal.log(&report);
        report.events = self.events.newest();
        self.channels.report.send_replace(Some(Arc::new(report)));
        has_stepped
    }

    async fn processes(&mut self, goal: &Goal) -> Processes {
        for instance in &goal.desired.instances {
            self.supervisor.wants(&instance.launch);
        }
        let mut all = processes(&goal.desired, &self.supervisor, &self.channels.alive).await.unwrap_or_else(|error| {
            // The state of every process is unknown then, so nothing is done about any.
            warn!("cannot list the processes: {:#}", anyhow::Error::from(error));
            Processes::new()
        });
        let is_expected = goal.cluster.topology.layers.has_exact_stores();
        for (name, seen) in &mut all {
            if let Some(instance) = goal.desired.instance(name) {
                self.adoptions.observe((&goal.desired, &instance.launch), goal.config.handover, is_expected, seen);
            }
        }
        all
    }

    /// The store of a process that the agent did not start may have any owner.
    fn excuse_foreign(&self, desired: &Desired, observed: &mut Observed) {
        for launch in desired.instances.iter().map(|it| &it.launch).filter(|it| self.adoptions.is_foreign(&it.instance))
        {
            observed.stores.remove(&launch.instance);
            for path in launch.store.iter().flat_map(|it| [&it.root, &it.commit_log]) {
                if let Some(Fact::Known(state @ (DirectoryState::Unusable(_) | DirectoryState::Missing))) =
                    observed.directories.get_mut(path)
                {
                    *state = DirectoryState::Fine;
                }
            }
        }
    }

    /// Follows the roll-out's orders, and takes the next step of an adoption. Returns whether the next pass has work.
    async fn advance_adoption(&mut self, goal: &Goal, observed: &Observed, report: &mut HostReport) -> bool {
        if self.follow_orders(goal, observed).await {
            return true;
        }
        let stepped = self.adoptions.advance((&goal.desired, report), &self.supervisor, &self.admission).await;
        stepped.unwrap_or_else(|error| {
            let (step, why) = (text!("hand over", "交接"), text!("{error:#}", "{error:#}"));
            let cause = plan::finding::STEP_FAILED.with(&[("step", &step), ("why", &why)]);
            warn!("{}", cause.what);
            report.blocked.push(Blocked { instance: None, cause });
            report.ready = false;
            false
        })
    }

    async fn take_steps(&self, plan: &mut Plan, desired: &Desired, report: &mut HostReport) {
        let mut failed: Vec<&Step> = Vec::new();
        for step in &plan.steps {
            if hands::are_off() || failed.iter().any(|failed| failed.is_needed_for(step, desired)) {
                continue;
            }
            (self.channels.alive)();
            let done = apply::apply(step, desired, &self.supervisor, &self.installer, self.account).await;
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
    /// with what was rendered. Returns whether an adoption has begun.
    async fn follow_orders(&mut self, goal: &Goal, observed: &Observed) -> bool {
        let Turns { stop, start, .. } = self.channels.rollout.borrow_and_update().clone();
        let mut has_begun = false;
        for (name, stop) in stop {
            match self.stop(goal, observed, &name, stop).await {
                Ok(is_adoption) => has_begun |= is_adoption,
                Err(error) => warn!(instance = %name, "{name} cannot be stopped: {error:#}"),
            }
        }
        for name in start {
            if let Err(error) = self.supervisor.release(&name) {
                warn!(instance = %name, "{name} cannot be started: {:#}", anyhow::Error::from(error));
            }
        }
        has_begun
    }

    async fn stop(&self, goal: &Goal, observed: &Observed, name: &InstanceName, stop: Stop) -> anyhow::Result<bool> {
        let its = observed.processes.get(name).and_then(pid_of);
        let is_due = its.is_some() && !stop.stays && self.adoptions.is_due(name);
        if its != stop.pid || !is_due && self.adoptions.is_foreign(name) {
            return Ok(false);
        }
        if let Some(instance) = goal.desired.instance(name).filter(|_| is_due) {
            return self.adoptions.begin(&goal.desired, instance).await.map(|()| true);
        }
        match goal.desired.instance(name) {
            // Hold it first: if the agent dies meanwhile, the next one does not start it again.
            Some(instance) if stop.stays => self.supervisor.hold(&instance.launch).await?,
            Some(instance) if its.is_some() && stop.may_go_back => downgrades::lift(instance)?,
            _ => {}
        }
        Ok(self.supervisor.stop(name).await.map(|()| false)?)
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
        for instance in desired.instances.iter().filter(|it| !self.adoptions.is_foreign(&it.launch.instance)) {
            (self.channels.alive)();
            let name = &instance.launch.instance;
            let outcome = async {
                match observed.processes.get(name).and_then(Fact::known) {
                    Some(ProcessState::Running { .. }) => {
                        self.supervisor.keep(&instance.launch).await?;
                        downgrades::note_release(instance)?;
                    }
                    Some(ProcessState::Stopped { backing_off: true, .. }) => {
                        self.supervisor.update_start(&instance.launch).await?;
                    }
                    _ => {}
                }
                anyhow::Ok(())
            };
            if let Err(error) = outcome.await {
                warn!(instance = %name, "{name}: {error:#}");
            }
        }
        for name in observed.processes.keys().filter(|name| desired.instance(name).is_none()) {
            if let Err(error) = self.supervisor.retire(name).await {
                warn!(instance = %name, "{name}: {:#}", anyhow::Error::from(error));
            }
        }
    }

    /// Returns whether a process has come or gone.
    fn publish_pids(&self, observed: &Observed) -> bool {
        let running = observed.processes.iter().filter_map(|(name, process)| match process {
            Fact::Known(ProcessState::Running { pid, .. }) => Some((name.clone(), *pid)),
            _ => None,
        });
        let pids: Pids = running.collect();
        self.channels.pids.send_if_modified(|current| {
            let differs = *current != pids;
            *current = pids;
            differs
        })
    }
}

fn pid_of(process: &Fact<ProcessState>) -> Option<u32> {
    match process {
        Fact::Known(ProcessState::Running { pid, .. }) => Some(*pid),
        _ => None,
    }
}
