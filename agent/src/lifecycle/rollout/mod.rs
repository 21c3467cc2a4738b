//! This host's part of a roll-out, beside the loop. The task asks the other agents, and keeps its record on disk. It
//! publishes [`Turns`]: the loop stops the instances that they name, and [`crate::converge`] fences their masters.
//! The rules are in `rocketmq_agent_domain::rollout`.

mod downgrades;
mod orders;
mod pass;
mod requests;
mod sole_topics;

pub use orders::{ByHand, Order, Progress, Wanted};

use self::orders::Orders;
use crate::{
    cluster::{
        peers::{Patience, Peers},
        sync::RemoteReports,
    },
    converge::fencing::fences::Holds,
    host::{
        clock,
        files::{self, FileError},
        untrusted::paths,
    },
    probe,
    rocketmq::{acl, remoting::Client},
    tasks::{self, table},
};
use rocketmq_agent_domain::{
    cluster_file::choices::Restart,
    desired::Desired,
    health::{
        reboot,
        report::{HostReport, HostView},
        turn::{Phase, Turn, Verb},
    },
    rocketmq::online::PERMISSION,
    rollout::{
        Act, Facts, InstanceRef, Record, Stop, Turns, asks, endpoints, failed_by_order, holds, leaving_slaves, resumed,
        step,
    },
    vocabulary::{Cause, Fact, HostName, InstanceName, Role, Timestamp},
};
use std::{
    collections::BTreeMap,
    fs, io,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::{mpsc, watch};
use tracing::{info, warn};

const RECORD: &str = "rollout.json";
/// The pause between two steps.
const PAUSE: Duration = Duration::from_secs(1);
/// The pause between two checks whether a slave's agent waits for a master of this host.
const LOOK: Duration = Duration::from_secs(5);
/// The time limit for an answer of a broker.
const TIMEOUT: Duration = Duration::from_secs(3);
/// The age at which an unchanged report is stale. The loop passes at least every 25 s.
const OLD: Duration = Duration::from_secs(30);

/// What a roll-out should achieve, and with whom.
#[derive(Debug)]
pub struct Goal {
    pub desired: Arc<Desired>,
    /// The restart policy of the cluster file.
    pub restart: Restart,
    /// Why nothing may move, if somebody paused the roll-out.
    pub paused: Option<Cause>,
    /// A person has given up what an older release cannot read.
    pub leaves_unread: bool,
    /// All instances, in the order of the roll-out.
    pub order: Vec<InstanceRef>,
    /// Whether sends to a master wait for its slave.
    pub sync: bool,
    /// The agents of hosts whose slaves may want a master of this host drained.
    pub hosts_of_slaves: Vec<(HostName, SocketAddr)>,
    /// The agents of all hosts.
    pub agents: Vec<(HostName, SocketAddr)>,
    /// The digest of the cluster file behind this goal.
    pub cluster_file: String,
    /// The digest of its placement.
    pub placement: String,
}

/// Returns what the turn on disk asks for, for a command beside the agent.
pub fn recorded_holds(state_dir: &Path, order: &[InstanceRef]) -> Holds {
    holds(read(&state_dir.join(RECORD)).as_ref(), order)
}

/// Starts the task and resumes a roll-out that an earlier agent left unfinished.
pub fn spawn(
    state_dir: PathBuf,
    goals: watch::Receiver<Arc<Goal>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    orders: mpsc::Receiver<Order>,
    reports: Option<Arc<RemoteReports>>,
    changed: probe::Changed,
) -> watch::Receiver<Turns> {
    let path = state_dir.join(RECORD);
    let record = read(&path).and_then(resumed);
    let turns = record.iter().map(|it| {
        info!(instance = %it.instance, "{}: goes on: it {}", it.instance, it.phase);
        (it.instance.clone(), it.turn())
    });
    // The first report must show the turn already, so that no other host moves.
    let holds = holds(record.as_ref(), &goals.borrow().order);
    let inherited = record.as_ref().filter(|it| it.role == Role::Master && !it.is_noted).map(|it| it.instance.clone());
    let (turns, seen) = watch::channel(Turns { turns: turns.collect(), holds, inherited, ..Turns::default() });
    let asking =
        |agents: &Vec<_>| Peers::new(goals.borrow().desired.host.clone(), agents.clone()).trusted(reports.clone());
    let (peers, slaves) = (asking(&goals.borrow().agents), asking(&goals.borrow().hosts_of_slaves));
    // Accept only answers made after this agent announced its turn.
    let peers = peers.with_patience(Patience { fresh: Duration::ZERO, ..Patience::default() });
    let (client, orders, looked) = (Client::new(TIMEOUT), (orders, Orders::default()), Instant::now());
    let (heard, shutdowns, leaving, topics, downgrades, refusals) = Default::default();
    let task = Task {
        path,
        record,
        turns,
        peers,
        slaves,
        looked,
        client,
        heard,
        shutdowns,
        leaving,
        topics,
        downgrades,
        refusals,
        orders,
        changed,
    };
    tasks::spawn(table::ROLLOUT, pass::Rollout { task, goals, report, idle_with: None });
    seen
}

struct Task {
    path: PathBuf,
    record: Option<Record>,
    turns: watch::Sender<Turns>,
    peers: Peers,
    /// The agents of the slaves of this host's masters, and when they were last asked.
    slaves: Peers,
    looked: Instant,
    client: Client,
    /// For each host: the time of its last report by its own clock, and when this host first saw that report.
    heard: BTreeMap<HostName, (Timestamp, Instant)>,
    /// When each host last reported that it shuts down.
    shutdowns: BTreeMap<HostName, Instant>,
    /// For each host: when it last reported, and its slaves whose masters must go on alone.
    leaving: BTreeMap<HostName, (Instant, Vec<InstanceName>)>,
    topics: sole_topics::Looks,
    downgrades: downgrades::Downgrades,
    /// Why a master's handover was refused.
    refusals: BTreeMap<InstanceName, Cause>,
    /// The channel of new orders, and the orders being followed.
    orders: (mpsc::Receiver<Order>, Orders),
    changed: probe::Changed,
}

impl Task {
    /// Returns whether the published report shows all that was decided so far, and for the same cluster.
    fn is_shown(&self, own: &HostReport, goal: &Goal) -> bool {
        let shown = |record: &Record| {
            let its = own.instances.iter().find(|it| it.instance == record.instance);
            its.is_none_or(|it| it.rollout.as_ref().is_some_and(|turn| turn.phase == record.phase))
        };
        own.cluster_file == goal.cluster_file && own.placement == goal.placement && self.record.iter().all(shown)
    }

    /// Returns whether a slave of one of this host's masters is to be restarted. Asks at most every [`LOOK`].
    async fn is_asked(&mut self, goal: &Goal) -> bool {
        if self.looked.elapsed() < LOOK || goal.hosts_of_slaves.is_empty() {
            return false;
        }
        let said = self.slaves.others().await;
        self.looked = Instant::now();
        said.values().filter_map(Fact::known).for_each(|report| self.note_departures(report));
        said.values().filter_map(Fact::known).any(asks)
    }

    fn note_departures(&mut self, report: &HostReport) {
        self.leaving.insert(report.host.clone(), (Instant::now(), leaving_slaves(report).cloned().collect()));
        match report.shuts_down() {
            true => self.shutdowns.insert(report.host.clone(), Instant::now()),
            false => self.shutdowns.remove(&report.host),
        };
    }

    async fn step(&mut self, goal: &Goal, own: &HostReport, is_asked: bool) {
        acl::renew(&self.client, &goal.desired);
        let wish = self.orders.1.wish();
        let hosts = match (goal.restart, &self.record, &wish) {
            (Restart::Manual, None, None) if !is_asked => Vec::new(),
            _ => self.ask(own).await,
        };
        let (permission, has_backlog) = (self.permission().await, self.has_backlog().await);
        let unfit_heirs = self.refusals(own);
        let in_turn = self.record.as_ref().map(|it| &it.instance);
        let unreadable = self.downgrades.unreadable(&self.client, goal, own, in_turn).await;
        // In a half-converted cluster, the controllers know only some groups.
        let moved = self.record.as_ref().and_then(|record| goal.desired.instance(&record.instance)?.broker.as_ref());
        let mut facts = Facts {
            now: clock::now(),
            restart: goal.restart,
            paused: goal.paused.as_ref(),
            wish: wish.as_ref(),
            order: &goal.order,
            own,
            hosts: &hosts,
            endpoints: &endpoints(&goal.desired),
            sync: goal.sync,
            by_controllers: moved.map_or(!goal.desired.controllers.is_empty(), |it| it.has_controllers()),
            permission,
            has_backlog,
            sole_topics: Default::default(),
            unfit_heirs,
            unreadable,
        };
        if self.record.is_none() {
            facts.sole_topics = self.topics.look(&self.client, &goal.desired, &facts).await;
            self.orders.1.warn(failed_by_order(&facts));
        }
        let outcome = step(self.record.clone(), &facts, &self.turns.borrow().turns);
        let changed = outcome.record.as_ref().map(|it| it.phase) != self.record.as_ref().map(|it| it.phase);
        if let Err(error) = self.write(outcome.record.as_ref()) {
            // Do nothing that is not recorded on disk.
            warn!("cannot keep the record of the roll-out: {:#}", anyhow::Error::from(error));
            return;
        }
        if changed {
            log(self.record.as_ref(), outcome.record.as_ref(), &outcome.turns);
        }
        let leads =
            |name: &InstanceName| own.instances.iter().any(|it| it.instance == *name && it.role == Role::Master);
        self.orders.1.stepped(self.record.as_ref(), outcome.record.as_ref(), outcome.wished.as_ref(), leads);
        self.record = outcome.record;
        self.publish(goal, outcome.turns);
        if let (Some(record), Act::HandOver) = (self.record.clone(), outcome.act) {
            self.hand_over(goal, &record.instance, record.address).await;
        }
    }

    async fn ask(&mut self, own: &HostReport) -> Vec<HostView> {
        let mut hosts = self.peers.cluster(own).await.hosts;
        for view in hosts.iter_mut().filter(|view| view.host != own.host && view.unknown_since.is_none()) {
            let Some(report) = &view.report else { continue };
            self.note_departures(report);
            let heard = self.heard.entry(view.host.clone()).or_insert((report.at, Instant::now()));
            if heard.0 != report.at {
                *heard = (report.at, Instant::now());
            } else if heard.1.elapsed() > OLD {
                view.unknown_since = Some(report.at);
                view.error = Some(text!("its loop stands still", "它的循环停住了").into());
            }
        }
        hosts
    }

    fn publish(&self, goal: &Goal, turns: BTreeMap<InstanceName, Turn>) {
        let mut next = Turns { turns, holds: holds(self.record.as_ref(), &goal.order), ..Turns::default() };
        if let Some(record) = self.record.as_ref().filter(|it| it.phase == Phase::Stopping) {
            let may_go_back = self.downgrades.has_cleared(&record.instance, record.pid);
            let stop = Stop { pid: Some(record.pid), stays: record.verb == Verb::Stop, may_go_back };
            next.stop.insert(record.instance.clone(), stop);
        }
        self.orders.1.add_to(&mut next);
        let recent = self.shutdowns.iter().filter(|(_, at)| at.elapsed() < reboot::REMEMBERED);
        next.shutdowns = recent.map(|(host, _)| host.clone()).collect();
        for (host, (_, slaves)) in self.leaving.iter().filter(|(_, (at, _))| at.elapsed() < reboot::REMEMBERED) {
            slaves
                .iter()
                .for_each(|name| _ = next.leaving_slaves.entry(name.clone()).or_default().insert(host.clone()));
        }
        let is_news = |before: &Turns| {
            before.holds != next.holds
                || before.shutdowns != next.shutdowns
                || before.leaving_slaves != next.leaving_slaves
        };
        let is_news = is_news(&self.turns.borrow());
        self.turns.send_if_modified(|turns| {
            let differs = *turns != next;
            *turns = next;
            differs
        });
        if is_news {
            self.changed.notify_one();
        }
    }

    /// Keeps the record of an unfinished turn on disk, so that a new agent can resume it.
    fn write(&self, next: Option<&Record>) -> Result<(), FileError> {
        let kept = |record: Option<&Record>| {
            let record = record.filter(|it| it.phase.is_in_flight());
            record.and_then(|record| serde_json::to_vec_pretty(record).ok())
        };
        let (before, after) = (kept(self.record.as_ref()), kept(next));
        match after {
            Some(text) if before.as_ref() != Some(&text) => files::write_file(&self.path, &text, 0o600, None),
            None if before.is_some() => {
                if let Err(error) = fs::remove_file(&self.path) {
                    // An agent that finds the old record finishes that turn.
                    warn!("cannot remove {}: {error}", self.path.display());
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

fn log(before: Option<&Record>, after: Option<&Record>, turns: &BTreeMap<InstanceName, Turn>) {
    let Some(record) = after.or(before) else { return };
    let name = &record.instance;
    let waits = turns.get(name).and_then(|turn| turn.waits.as_ref()).map(|cause| format!(": {}", cause.what));
    let words = waits.unwrap_or_default();
    match after {
        Some(record) if record.leaves_master_alone => {
            info!(instance = %name, "{name}: {}{words}", record.turn().in_words());
        }
        Some(record) => info!(instance = %name, "{name}: {}{words}", record.phase),
        None => info!(instance = %name, "{name}: its turn is over{words}"),
    }
}

fn read(path: &Path) -> Option<Record> {
    let text = match paths::read(path) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
        Err(error) => {
            warn!("cannot read {}: {error}", path.display());
            return None;
        }
    };
    match serde_json::from_slice(&text) {
        Ok(record) => Some(record),
        Err(error) => {
            warn!("{} is damaged, look whether every master has {PERMISSION} = 6: {error}", path.display());
            None
        }
    }
}

#[cfg(test)]
mod tests;
