//! `run`: builds the adapters, connects them, and shuts them down again.

mod base;
mod certificates;
mod file_watch;
mod follow;
mod followers;
pub mod goal;
mod names;
pub mod notify;
mod ports;
mod reboots;
mod reserve;
mod servers;
mod stop_order;
mod synced;

use self::{
    base::{account_problem, claim_base},
    certificates::Certificates,
    file_watch::FileWatch,
    followers::Followers,
    names::Names,
    notify::Notify,
    ports::Ports,
    reboots::Reboots,
    servers::Servers,
    stop_order::stop_order,
    synced::Synced,
};
use crate::{
    cluster::sync::{Joins, RemoteReports},
    config::{
        cluster::Applied,
        settings::{OnExit, Settings},
    },
    converge::{self, storage::agreement},
    host::{
        accounts::{self, Account},
        claim::Claim,
        files, hands,
    },
    lifecycle::{
        control::Leave,
        operations,
        reconcile::{Channels, Goal, Reconciler},
        rollout,
    },
    monitoring::{
        events::Events,
        http::{self, Heartbeat},
        notify::Notifier,
    },
    probe,
    replicas::{admission::Admission, scrub},
    rocketmq::distribution,
    store::{copies, elected, master_tables},
    supervise::{self, Backend, Supervisor, restarts::Restarts, systemd},
    tasks,
};
use rocketmq_agent_domain::{
    health::{report::HostReport, summary},
    register::Entry,
    topology::Release,
    vocabulary::Line,
};
use std::{
    collections::BTreeMap,
    path::Path,
    pin::pin,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    net::TcpListener,
    signal::unix::{Signal, SignalKind, signal},
    sync::watch,
};
use tracing::{error, info};

/// The pause between two signs of life while the agent waits for JVMs to stop.
const BEAT: Duration = Duration::from_secs(5);
const ENDING: &str = "stopping every instance cleanly; this can take minutes";

/// An answer to another host has left by then.
const FAREWELL: Duration = Duration::from_millis(500);

/// Runs the agent until SIGTERM or SIGINT, or until its cluster is given up. Returns the request for that: the process
/// should then become the command that removes the agent.
pub async fn run(settings: Settings, config: &Path, started: impl FnOnce()) -> anyhow::Result<Option<Leave>> {
    files::reserve::locate(&settings.state_dir);
    let mut daemon = Daemon::start(settings, config).await?;
    tasks::spawn(tasks::table::STATE_RESERVE, reserve::StateReserve(daemon.settings.state_dir.clone()));
    started();
    let mut signals = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    loop {
        if !daemon.look().await? {
            continue;
        }
        let stepped = daemon.reconciler.pass(&daemon.goal).await;
        if let Some(report) = &*daemon.report.borrow() {
            daemon.notify.published(&summary::in_one_line(report));
        }
        daemon.reboots.arm(&daemon.settings, &daemon.reconciler.supervisor, &daemon.goal.desired).await;
        if daemon.wait(stepped, &mut signals).await {
            let leaves = daemon.leaves.borrow().clone();
            if leaves.is_some() {
                tokio::time::sleep(FAREWELL).await;
                daemon.notify.unwatched();
            }
            return daemon.end().await.map(|()| leaves);
        }
    }
}

/// The loop, its goal, and everything that must hear about a new goal.
struct Daemon {
    settings: Settings,
    account: Option<Account>,
    /// Watch the cluster file and the secret for edits.
    watched: FileWatch,
    secret_watched: FileWatch,
    synced: Option<Synced>,
    goal: Goal,
    /// The lock on the base folder; `None` while the agent does not hold it.
    claimed: Option<Claim>,
    ports: Ports,
    certificates: Certificates,
    followers: Followers,
    names: Names,
    servers: Servers,
    reconciler: Reconciler<Backend>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    heartbeat: Arc<Heartbeat>,
    notify: Arc<Notify>,
    notifier: Notifier,
    reboots: Reboots,
    /// Why the agent is to remove itself, if it is.
    leaves: watch::Receiver<Option<Leave>>,
    /// Why the file of `[sync.follow]` is not followed.
    not_followed: watch::Receiver<Option<Line>>,
}

impl Daemon {
    async fn start(settings: Settings, config: &Path) -> anyhow::Result<Self> {
        let account = accounts::intended(settings.embedded.run_as);
        // Start watching before the file is read, so that no edit is missed.
        let (watched, secret_watched) = (FileWatch::new(&settings.cluster_file), FileWatch::new(&settings.secret_file));
        let (synced, mut goal) = synced::start(&settings).await?;
        operations::undrain::apply(&settings.state_dir, &mut goal.desired);
        let claimed = claim_base(&goal, account)?;
        let supervisor = base::supervisor(&settings, account)?;
        if systemd::is_booted() && accounts::is_root() {
            // Before any JVM starts, because the JVMs would share these limits.
            let has_jvms = matches!(supervisor, Backend::Embedded(_));
            systemd::limit_memory(&settings.names.agent_unit(), has_jvms).await;
        }
        // Unlike a wrong file, others may fix this at any time. So the agent reports it and checks again.
        goal.account_problem = account_problem(&settings, &supervisor);
        let ports = Ports::new();
        let (address, sync_address) = servers::addresses(&settings, &goal.cluster.topology, &goal.desired.host)?;
        let listener = ports.first(address, http::bind(address)).await;
        // If the system chose the port, use that one.
        let address = listener.as_ref().map_or(Ok(address), TcpListener::local_addr)?;
        let admission = Arc::new(match &supervisor {
            Backend::Systemd(_) => Admission::of_host(&settings),
            Backend::Embedded(_) => Admission::embedded(&settings),
        });
        supervisor.admitted_by(Arc::clone(&admission) as Arc<dyn supervise::Gate>);

        let reports = synced.as_ref().and_then(|it| RemoteReports::new(Arc::clone(&it.handle.book))).map(Arc::new);
        let followers = Followers::open(&settings, &goal, reports.clone());
        let (pids, report, restarts) =
            (watch::Sender::new(BTreeMap::new()), watch::Sender::new(None), Arc::new(Restarts::default()));
        let (heartbeat, notify) = (Arc::new(Heartbeat::new()), Arc::new(Notify::new()));
        let published =
            servers::published(&settings, &followers, synced.as_ref(), report.subscribe(), Arc::clone(&heartbeat));
        let events = Events::open(&settings.state_dir);
        events.note(None, text!("the agent started, version {}", "agent 已启动，版本 {}", env!("CARGO_PKG_VERSION")));
        let notifier = Notifier::spawn(&settings, Arc::clone(&followers.peers), report.subscribe());
        let (ordered, doors) =
            servers::serve_control(&settings, &goal, synced.as_ref(), &followers, (&events, &notifier), &report).await;
        let reboots = Reboots::open(&settings, doors.shutdown.subscribe());
        if let Some(synced) = &synced {
            let own = (pids.subscribe(), account, Arc::clone(&restarts), &*settings.state_dir);
            let answers = (&published, &doors, config, Joins::new(&settings));
            servers::serve_sync((sync_address, &ports), synced, &followers, own, answers);
        }
        let not_followed = servers::follow(&settings, synced.as_ref());
        if goal.waits.is_none() {
            Applied::write(&goal.cluster, &settings.state_dir)?;
        }
        let topology = &goal.cluster.topology;
        info!(host = %goal.desired.host, cluster = %topology.name, mode = %topology.mode, rocketmq = %topology.version,
            http = %address, "rocketmq-agent {} begins", env!("CARGO_PKG_VERSION"));
        let servers = Servers::start(&settings, &ports, (address, listener), published);

        copies::spawn(followers.desired.subscribe(), account);
        elected::spawn(followers.desired.subscribe(), account);
        master_tables::spawn(followers.desired.subscribe(), report.subscribe());
        let changed = probe::Changed::default();
        let (services, rounds, has_master) =
            probe::spawn(followers.desired.subscribe(), pids.subscribe(), changed.clone());
        let book = synced.as_ref().map(|synced| Arc::clone(&synced.handle.book));
        scrub::spawn(followers.desired.subscribe(), report.subscribe(), book.clone(), (account, Arc::clone(&restarts)));
        let agreement =
            agreement::spawn(followers.desired.subscribe(), services.clone(), rounds.clone(), book.clone(), account);
        let (state_dir, aim) = (settings.state_dir.clone(), followers.rollout.subscribe());
        let rollout = rollout::spawn(state_dir, aim, report.subscribe(), ordered, reports, changed.clone());
        let (leaves, peers) = (doors.leaves.subscribe(), Arc::clone(&followers.trusted_peers));
        let operations = operations::spawn(doors, Arc::clone(&restarts), Arc::clone(&peers), Arc::clone(&admission));
        let inputs = converge::Inputs {
            goal: followers.converge.subscribe(),
            services: services.clone(),
            rounds,
            changed,
            report: report.subscribe(),
            turns: rollout.clone(),
            peers,
            account,
            restarts: Arc::clone(&restarts),
            book,
        };
        let fenced = converge::spawn(inputs, pids.subscribe(), followers.nsaddr.clone());
        let alive = {
            let (heartbeat, notify) = (Arc::clone(&heartbeat), Arc::clone(&notify));
            Box::new(move || {
                heartbeat.beat();
                notify.alive();
            })
        };
        let seen = report.subscribe();
        let channels =
            Channels { services, has_master, pids, report, rollout, fenced, agreement, operations, restarts, alive };
        let (clients, parts) = (followers.watch(&seen), (supervisor, account, admission));
        let reconciler = Reconciler::new(&settings, parts, channels, events, clients);
        Ok(Self {
            settings,
            account,
            watched,
            secret_watched,
            synced,
            names: Names::watch(&goal.cluster),
            goal,
            claimed,
            ports,
            certificates: Certificates::default(),
            followers,
            servers,
            reconciler,
            report: seen,
            heartbeat,
            notify,
            notifier,
            reboots,
            leaves,
            not_followed,
        })
    }

    /// Checks everything that a pass depends on. Returns false if the cluster file changed while it was read: check
    /// again.
    async fn look(&mut self) -> anyhow::Result<bool> {
        (self.reconciler.channels.alive)();
        let were_off = self.goal.config.hands_off.is_some();
        if self.claimed.is_none() {
            self.claimed = claim_base(&self.goal, self.account)?;
        }
        let still = self.watched.is_still(Instant::now());
        let edited = still && self.watched.is_new();
        let next = if self.synced.is_some() {
            self.committed(edited).await
        } else {
            // The problem need not be in the file: a Java may be installed, or a disk may have room again.
            let looks = edited || (still && (self.goal.file_problem.is_some() || self.names.is_new()));
            let next = looks.then(|| (None, goal::next(&self.settings, &self.goal)));
            // The file changed while it was read, so the text may be incomplete.
            if looks && !self.watched.take() {
                return Ok(false);
            }
            next
        };
        if let Some((entry, next)) = next {
            self.go_for(entry, next);
        }
        if let Some(synced) = &self.synced {
            self.goal.config = synced.report();
            self.goal.config.remarks.extend(self.names.remarks());
            self.goal.config.remarks.extend(self.not_followed.borrow().clone());
            self.goal.held = synced.held().cloned();
        }
        let has_rebooted = self.reboots.apply(self.report.borrow().as_deref(), &mut self.goal.desired);
        self.goal.config.hands_off = hands::reason().map(Line::from);
        let is_switched = were_off != self.goal.config.hands_off.is_some();
        if operations::undrain::apply(&self.settings.state_dir, &mut self.goal.desired) || has_rebooted || is_switched {
            self.followers.update(&self.settings, &self.goal);
        }
        if self.goal.account_problem.is_some() {
            self.goal.account_problem = account_problem(&self.settings, &self.reconciler.supervisor);
            if self.goal.account_problem.is_none() {
                // What systemd tried meanwhile failed for this reason, and need not wait for its next try.
                let instances = self.goal.desired.instances.iter();
                instances.for_each(|it| self.reconciler.supervisor.settled(&it.launch.instance));
            }
        }
        self.goal.config.notifies = self.settings.notify_file.exists();
        self.goal.config.notify_failures = self.notifier.failures();
        self.goal.config.task_failures = tasks::board::findings();
        self.goal.port_problems = self.ports.problems();
        self.goal.certificates = self.certificates.look(&self.settings, &self.goal.desired.instances);
        Ok(true)
    }

    /// Returns the goal of a newly committed document.
    async fn committed(&mut self, edited: bool) -> Option<(Option<Entry>, anyhow::Result<Goal>)> {
        let synced = self.synced.as_mut()?;
        if self.secret_watched.is_still(Instant::now()) && self.secret_watched.is_new() {
            self.secret_watched.take();
            synced.handle.book.reread();
        }
        if edited {
            // Take the edit before reading the file: a later write is then another edit.
            self.watched.take();
            synced.offer_again(&self.settings).await;
            synced.look_at_file(&self.settings);
        }
        synced.next(&self.settings, &self.goal).map(|(entry, next)| (Some(entry), next))
    }

    /// Switches to another goal, or reports why it cannot be used.
    fn go_for(&mut self, entry: Option<Entry>, next: anyhow::Result<Goal>) {
        let kept = next.and_then(|next| {
            base::take(&self.settings, &self.goal, &next, (&mut self.claimed, self.account)).map(|()| next)
        });
        match kept {
            Ok(next) => {
                info!("cluster.toml has changed and is taken");
                if let (Some(synced), Some(entry)) = (&mut self.synced, &entry) {
                    synced.take(entry, &self.settings);
                }
                let (tried, kept) = (&self.goal.desired, &next.desired.releases);
                let is_gone = |release: &&Release| !kept.iter().any(|it| it.version == release.version);
                for release in
                    tried.releases.iter().filter(|_| self.goal.config.confirm_until.is_some()).filter(is_gone)
                {
                    distribution::distrust(&tried.distributions, &release.version.to_string());
                }
                let config = self.synced.as_ref().map_or_else(|| self.goal.config.clone(), Synced::report);
                self.goal = Goal { config, held: entry, account_problem: self.goal.account_problem.take(), ..next };
                self.followers.update(&self.settings, &self.goal);
                synced::enforce_quarantine(&self.settings, &self.goal);
                self.names.update(&self.goal.cluster);
            }
            Err(problem) => {
                let cause = goal::file_problem(&problem);
                if self.goal.file_problem.as_ref() != Some(&cause) {
                    error!("{}", cause.what);
                }
                self.goal.file_problem = Some(cause);
            }
        }
    }

    /// Waits until there is something to do. Returns whether the agent was told to end.
    async fn wait(&mut self, stepped: bool, (terminate, interrupt): &mut (Signal, Signal)) -> bool {
        // Cancel-safe: the stream keeps a signal, and a pass starts from scratch.
        tokio::select! {
            () = self.reconciler.wait(stepped) => false,
            () = self.watched.changed() => false,
            () = hands::changed() => false,
            () = self.secret_watched.changed(), if self.synced.is_some() => false,
            () = synced::news(&mut self.synced) => false,
            Ok(()) = self.reboots.shutdown.changed() => false,
            Ok(()) = self.leaves.changed() => true,
            _ = terminate.recv() => true,
            _ = interrupt.recv() => true,
        }
    }

    async fn end(self) -> anyhow::Result<()> {
        if self.settings.embedded.on_exit == OnExit::Stop && matches!(self.reconciler.supervisor, Backend::Embedded(_))
        {
            info!("{ENDING}");
            self.notify.stopping(ENDING);
            self.reconciler.publish_ending();
            let order = stop_order(&self.goal.desired);
            let mut stopping = pin!(self.reconciler.supervisor.shutdown(&order));
            // Cancel-safe: the loop polls the same shutdown again.
            while tokio::time::timeout(BEAT, &mut stopping).await.is_err() {
                self.heartbeat.beat();
                self.notify.stopping(ENDING);
            }
        } else {
            self.notify.stopping("the agent ends; RocketMQ runs on");
        }
        self.servers.end().await?;
        info!("rocketmq-agent ends");
        Ok(())
    }
}
