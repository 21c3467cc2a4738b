//! Plans what the agent does to one running broker, as [`crate::plan`] does for files and processes. In: the desired
//! instance, what the probe found, and a [`Memory`] of the process. Out: [`Action`]s, in order.
//!
//! An agent that restarts forgets its memory. It then waits longer, and lets a former master serve reads again.
//! [`Action::NoteKeys`] is on disk.

mod former_master;
mod gate;
pub mod quorum;
mod registration;
mod replication;
mod timers;

pub use gate::Fencing;
pub use replication::needs_hosts;

use crate::{
    desired::{ExpectedBroker, Instance},
    health::{
        durability::Step,
        facts::BrokerFacts,
        fence::{self, Fences},
        permission::{self, FenceNote},
        report::HostReport,
    },
    rocketmq::online::{Due, Live, OnlineConfig, OnlineKey, PERMISSION, SEND_QUEUE, due},
    vocabulary::{Fact, HostName, Role},
};
use std::{collections::BTreeMap, time::Duration};

/// The keys that a broker reports.
pub type Config = BTreeMap<String, String>;

/// For so many milliseconds an elected master waits for a silent slave, if its file does not say. RocketMQ's 20 s and the
/// end of the [`quorum`] would make a lost slave cost more than a lost master. An idle slave reports every 5 s.
const SILENT_SLAVE: &str = "12000";

/// What one round of the probe found of a broker that tells its configuration.
#[derive(Debug, Clone, Copy)]
pub struct Facts<'f> {
    /// The time by a clock that never goes back.
    pub now: Duration,
    pub instance: &'f Instance,
    pub expected: &'f ExpectedBroker,
    pub pid: u32,
    pub broker: &'f BrokerFacts,
    /// The configuration in `broker`. It may be older than the last change, and has only the keys that the probe keeps.
    pub config: &'f Config,
    pub fences: fence::Facts,
    /// The note that the agent fences it.
    pub note: Option<&'f FenceNote>,
    /// It continues a branch that its slaves may not be on.
    pub has_forked: bool,
    /// The answers of the other agents, if [`needs_hosts`].
    pub hosts: &'f BTreeMap<HostName, Fact<HostReport>>,
    /// This host hears no majority of three or more config hosts.
    pub is_in_minority: bool,
    /// It is an elected master without slaves, and most controllers are silent.
    pub is_unheard: bool,
    /// How many members still acknowledge, if a slave has stopped to ([`crate::health::acks`]).
    pub acknowledging: Option<u32>,
    /// It has served POP consumers. The agent asks only if [`Memory::may_have_old_routes`].
    pub has_pop: bool,
    /// An offset gives another message than on its master; `None` if that is unknown.
    pub has_other_queues: Option<bool>,
}

impl Facts<'_> {
    /// Returns whether the controllers name it as the master; `None` if they name nobody, or are silent.
    fn is_elected(&self) -> Option<bool> {
        let master = self.broker.members.as_ref()?.sync.as_ref()?.known()?.master.as_ref()?;
        Some(*master == self.expected.client_address.to_string())
    }

    /// A broker of another release waits for its restart. It may only seem to accept this release's keys.
    fn is_of_release(&self) -> bool {
        let release = self.instance.version.as_reported();
        self.broker.runtime.known().is_some_and(|runtime| runtime.version.starts_with(&release))
    }
}

/// One write to a broker, or to a note about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    NoteFence(FenceNote),
    /// Both keys change in one request: the broker registers after it has taken them, so no route shows it writable
    /// while it refuses. The permission may change only while the note is on disk.
    SetFence {
        refusal: Option<&'static str>,
        permission: Option<String>,
    },
    /// Delete the note, once broker.conf has no fence either.
    ReleaseFence,
    EndPromotion,
    /// Note that it acknowledges alone from this offset on, and whether it waits for its disk.
    NoteAlone {
        offset: u64,
        flushed: bool,
    },
    EndAlone,
    Replicate(Step),
    /// Make an elected master wait for a fixed number of members, or for its in-sync set again.
    FixQuorum(bool),
    SetKeys(OnlineConfig),
    /// Remember that it runs with these keys. A later difference is a person's.
    NoteKeys(Live),
    /// Make it register with the NameServers now.
    Register,
}

impl Action {
    /// A NameServer that has restarted learns of a fence only by a registration.
    pub fn is_of_fence(&self) -> bool {
        matches!(self, Self::NoteFence(_) | Self::SetFence { .. } | Self::ReleaseFence | Self::Register)
    }

    /// Returns whether the action must come from a plan with a configuration that was read just now.
    pub fn needs_fresh_config(&self) -> bool {
        !matches!(self, Self::EndPromotion | Self::NoteAlone { .. } | Self::EndAlone | Self::Register)
    }

    /// Returns whether a later action must be left out if this one fails.
    pub fn is_needed_for(&self, later: &Self) -> bool {
        matches!(
            (self, later),
            (Self::Replicate(_), Self::Replicate(_) | Self::FixQuorum(_) | Self::NoteAlone { .. })
                | (Self::NoteAlone { .. }, Self::Replicate(Step::WaitFor(1)))
        )
    }
}

/// What the rounds have found of one process so far.
#[derive(Debug, Clone, Default)]
pub struct Memory {
    gate: gate::Gate,
    former_master: former_master::FormerMaster,
    replication: replication::Replication,
    registration: registration::Attempts,
    /// The wanted keys when the broker last ran with all of them.
    keys: Option<Live>,
}

impl Memory {
    /// Takes in what an earlier agent has noted, unless this one knows better.
    pub fn recall_keys(&mut self, note: impl FnOnce() -> Option<Live>) {
        self.keys = self.keys.take().or_else(note);
    }

    /// Returns whether another member was elected in its place, so recently that clients may not know.
    pub fn may_have_old_routes(&self, facts: &Facts<'_>) -> bool {
        let mut member = self.former_master;
        member.observe(facts.now, facts.is_elected());
        member.has_old_routes(facts.now)
    }

    /// Takes in a round without an answer. `of_file` returns the fences that the process has started with.
    pub fn observe_silence(&mut self, of_file: impl FnOnce() -> Fences) {
        self.replication = replication::Replication::default();
        self.gate.observe_silence(of_file);
    }

    /// Takes in a round. Returns the fences for the report; `None` if the process keeps those that it has.
    pub fn observe(&mut self, facts: &Facts<'_>) -> Option<Fencing> {
        self.replication.observe(facts);
        self.registration.observe(facts);
        self.former_master.observe(facts.now, facts.is_elected());
        self.gate.observe(facts)
    }

    /// Takes in that an action begins. It may reach the broker although its answer is lost.
    pub fn begin(&mut self, action: &Action, now: Duration) {
        match action {
            Action::Replicate(step) => self.replication.begin(*step),
            Action::NoteKeys(keys) => self.keys = Some(keys.clone()),
            Action::Register => self.registration.begin(now),
            _ => {}
        }
    }
}

/// Returns what is due for a broker that runs with `config`. The fence comes first.
pub fn plan(facts: &Facts<'_>, memory: &Memory, config: &Config) -> Vec<Action> {
    let refuses_reads = facts.has_pop && memory.former_master.has_old_routes(facts.now) || hides_queues(facts, config);
    let mut actions = memory.gate.plan(facts, config, refuses_reads);
    actions.extend(memory.replication.plan(facts, config));
    actions.extend(keys(facts, memory.keys.as_ref(), config));
    actions.extend(timers::plan(facts, config));
    actions.extend((memory.registration.is_due(facts.now) && facts.is_of_release()).then_some(Action::Register));
    actions
}

/// Returns whether a slave refuses consumers for its queues. They would take its offsets to the master, and skip messages there.
fn hides_queues(facts: &Facts<'_>, config: &Config) -> bool {
    let is_master = if facts.instance.launch.role == Role::Slave { Some(false) } else { facts.is_elected() };
    match (is_master, facts.has_other_queues) {
        (Some(true), _) | (_, Some(false)) => false,
        (Some(false), Some(true)) => true,
        // An unknown fact leaves the broker as it is.
        _ => config.get(PERMISSION).is_some_and(|it| permission::with_reads(facts.note, facts.pid, it) != it),
    }
}

/// Plans the keys of the cluster file that need no restart.
fn keys(facts: &Facts<'_>, before: Option<&Live>, config: &Config) -> Option<Action> {
    let (wanted, queue) = (&facts.expected.live, OnlineKey::WaitTimeMillsInSendQueue);
    if before == Some(wanted) {
        return None;
    }
    let mut all = wanted.clone();
    if (facts.expected.sync || facts.expected.has_controllers())
        && config.get(queue.name()).is_some_and(|value| value == SEND_QUEUE[0])
    {
        all.entry(queue).or_insert_with(|| SEND_QUEUE[1].to_owned());
    }
    let patience = OnlineKey::HaHousekeepingInterval;
    if facts.expected.needs_quorum() && !facts.expected.config.contains_key(patience.name()) {
        all.insert(patience, SILENT_SLAVE.to_owned());
    }
    match due(&all, config, before) {
        Due::Nothing | Due::Drifted => Some(Action::NoteKeys(wanted.clone())),
        Due::Set(keys) => facts.is_of_release().then_some(Action::SetKeys(keys)),
    }
}
