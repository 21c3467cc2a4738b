//! The register as an atomic compare-and-swap that needs a majority of the config hosts. Documents, placements,
//! operations and their precedence are the product's. The glue is a model of `control/change.rs` and `sync/proposal.rs`.
//! Overrides on both sides of a partition are not modelled: the second one is refused.

use crate::world::{Host, World, index};
use rocketmq_agent_domain::{
    desired::{Desired, HostFacts, Java, desired},
    operations::{
        membership::Operation,
        precedence::{self, OnTrial},
        step::Edit,
    },
    placement::{Placement, lineage::keeps_masters, place},
    register::{
        Entry,
        document::{
            Change, Content, Document, DocumentHash, Trial, config_hosts,
            intent::{Aim, Intent, Outcome},
        },
    },
    rollout::{self, InstanceRef},
    topology::{Topology, read},
    vocabulary::{HostName, Line, Size},
};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet, HashMap},
    hash::{DefaultHasher, Hasher},
    rc::Rc,
    thread::LocalKey,
};

/// A committed document, and what follows from it.
#[derive(Clone)]
pub struct Goal {
    pub entry: Entry,
    pub topology: Rc<Topology>,
    pub desired: BTreeMap<HostName, Rc<Desired>>,
    pub order: Vec<InstanceRef>,
    pub file_digest: Line,
    pub placement_digest: Line,
}

type Cache<T> = RefCell<HashMap<String, T>>;

// Most seeds pass through the same files and placements.
thread_local! {
    static TOPOLOGIES: Cache<Result<Rc<Topology>, String>> = Cache::default();
    static GOALS: Cache<Goal> = Cache::default();
}

fn remember<T: Clone>(cache: &'static LocalKey<Cache<T>>, key: String, make: impl FnOnce() -> T) -> T {
    cache.with_borrow_mut(|cache| {
        if cache.len() > 2_000 {
            cache.clear();
        }
        cache.entry(key).or_insert_with(make).clone()
    })
}

fn topology(text: &str) -> Result<Rc<Topology>, String> {
    remember(&TOPOLOGIES, text.to_owned(), || read(text).map(Rc::new).map_err(|why| format!("{why:?}")))
}

fn digest(text: &str) -> Line {
    let mut hasher = DefaultHasher::new();
    hasher.write(text.as_bytes());
    hasher.finish().to_string().into()
}

impl Goal {
    pub fn first(text: String) -> Rc<Self> {
        let topology = topology(&text).unwrap();
        let (placement, config_hosts) = (place(&topology, None).unwrap(), config_hosts(&topology));
        let content = Content { text, placement, config_hosts, paused: None, trial: None, intents: Vec::new() };
        Rc::new(Self::new(Document::first(content).unwrap()))
    }

    fn new(document: Document) -> Self {
        let key = format!("{}{:?}", document.text(), document.placement());
        let same = remember(&GOALS, key, || Self::render(document.clone()));
        Self { entry: Entry::seatless(document), ..same }
    }

    fn render(document: Document) -> Self {
        let (topology, placement) = (topology(document.text()).unwrap(), document.placement());
        let facts = HostFacts { memory: Size::mib(32768), java: Java { program: "/j".into(), release: 17 } };
        let of = |host: &HostName| (host.clone(), Rc::new(desired(&topology, placement, host, &facts).unwrap()));
        Self {
            desired: topology.hosts.iter().map(|host| of(&host.name)).collect(),
            order: rollout::order(placement),
            file_digest: digest(document.text()),
            placement_digest: digest(&format!("{placement:?}")),
            entry: Entry::seatless(document),
            topology,
        }
    }

    pub fn document(&self) -> &Document {
        self.entry.document()
    }
}

/// A change of one document.
#[derive(Clone)]
pub struct Proposal {
    pub base: DocumentHash,
    pub edit: Edit,
    pub intents: Vec<Intent>,
    /// The lost host that a person leaves out of the vote.
    pub without: BTreeSet<HostName>,
    /// Hosts that vote again.
    pub with: BTreeSet<HostName>,
    pub message: String,
}

impl Proposal {
    pub fn new(base: &Document, edit: Edit, intents: Vec<Intent>, message: impl ToString) -> Self {
        let (without, with) = Default::default();
        Self { base: base.hash(), edit, intents, without, with, message: message.to_string() }
    }
}

#[derive(Debug)]
pub enum Refusal {
    Overtaken,
    NoMajority,
    Impossible(String),
}

fn impossible(why: impl std::fmt::Debug) -> Refusal {
    Refusal::Impossible(format!("{why:?}"))
}

/// Returns the kind of an intent, for the tally.
pub fn kind(aim: &Aim) -> &'static str {
    match aim {
        Aim::Switchover(_) => "switchover",
        Aim::Rebalance(_) => "rebalance",
        Aim::Replace { .. } => "replace",
        Aim::RemoveHost { .. } => "host remove",
        Aim::RemoveGroup { .. } => "group remove",
        Aim::Upgrade(upgrade) if upgrade.failure.is_some() => "rollback of an upgrade",
        Aim::Upgrade(upgrade) if upgrade.canary.is_some() => "canary upgrade",
        Aim::Upgrade(_) => "upgrade",
        Aim::Resync(_) => "resync",
        Aim::Convert(mode) if mode.is_elected() => "conversion",
        Aim::Convert(_) => "way back",
        Aim::Stop(_) => "stop",
        Aim::Start(_) => "start",
        Aim::Adopt | Aim::GiveBack => "handover",
    }
}

impl World {
    pub fn has_majority(&self, at: usize, without: &BTreeSet<HostName>) -> bool {
        let voters = self.hosts[at].held.document().config_hosts() - without;
        voters.iter().filter(|voter| self.hears(at, index(voter))).count() * 2 > voters.len()
    }

    /// Takes a newer document from an agent that answers.
    pub fn pull(&mut self, at: usize) {
        let others = (0..self.hosts.len()).filter(|other| self.hears(at, *other));
        let newest = others.map(|other| &self.hosts[other].held).max_by_key(|goal| goal.entry.mark().generation);
        self.hosts[at].held = newest.unwrap().clone();
    }

    pub fn change(&self, at: usize, message: &str) -> Change {
        let (author, host) = ("operator".to_owned(), self.hosts[at].name.clone());
        Change { author, host, time: self.clock(at), message: message.to_owned() }
    }

    pub fn propose(&mut self, at: usize, proposal: Proposal) -> Result<(), Refusal> {
        if proposal.base != self.document().hash() || self.hosts[at].held.document() != self.document() {
            return Err(Refusal::Overtaken);
        }
        if !self.has_majority(at, &proposal.without) {
            return Err(Refusal::NoMajority);
        }
        let next = self.changed(at, proposal)?;
        self.commit(at, next);
        Ok(())
    }

    fn changed(&self, at: usize, proposal: Proposal) -> Result<Document, Refusal> {
        let Proposal { edit, intents, without, with, message, .. } = proposal;
        let (document, change) = (self.document(), self.change(at, &message));
        let is_earlier = |text: &str| self.history.iter().rev().skip(1).any(|goal| goal.document().text() == text);
        let trial = match (precedence::trial_after(document, &edit), &edit) {
            (Err(OnTrial), Edit::File(text, None)) if is_earlier(text) => None,
            (Err(OnTrial), _) => return Err(impossible(OnTrial)),
            (Ok(_), Edit::File(_, Some(within))) => {
                Some(Trial { until: change.time + *within, back_to: document.hash() })
            }
            (Ok(trial), _) => trial,
        };
        let (before, mut content) = (&self.newest().topology, Content { trial, intents, ..document.content() });
        let mut left_out = &(&(&config_hosts(before) - document.config_hosts()) - &with) | &without;
        match &edit {
            Edit::Nothing | Edit::Confirm => return document.next(content, change).map_err(impossible),
            Edit::File(text, _) => content.text.clone_from(text),
            Edit::Operation(operation) => {
                (content.text, content.placement) =
                    operation.carried_out(document.text(), before, document.placement()).map_err(impossible)?;
                if let Operation::Replace { lost, by, .. } = operation {
                    left_out.extend((lost != by).then(|| by.clone()));
                }
            }
        }
        let topology = topology(&content.text).map_err(Refusal::Impossible)?;
        content.placement = place(&topology, Some(&content.placement)).map_err(impossible)?;
        if matches!(edit, Edit::File(..)) {
            keeps_masters(document.placement(), &topology, &content.placement).map_err(impossible)?;
        }
        content.config_hosts = &config_hosts(&topology) - &left_out;
        match without.is_empty() {
            true => document.next(content, change).map_err(impossible),
            false => document.next_without(without, None, content, change).map_err(impossible),
        }
    }

    /// Reverts a change that nobody confirmed, as `operations/trial.rs` does.
    pub fn watch_trial(&mut self, at: usize) {
        let (held, clock) = (self.hosts[at].held.clone(), self.clock(at));
        let history = || self.history.iter().map(|goal| goal.document().clone()).collect();
        let rest =
            self.hosts[at].agent.countdown.rest(held.document(), history, std::time::Duration::ZERO, clock, self.now);
        let (document, name) = (held.document(), &self.hosts[at].name);
        let Some(trial) = document.trial().filter(|_| rest.is_some_and(|it| it.is_zero())) else { return };
        let is_due = document.upgrade().is_none() && document.config_hosts().contains(name);
        if !is_due || document != self.document() || !self.has_majority(at, &BTreeSet::new()) {
            return;
        }
        let before = self.history.iter().map(|goal| goal.document()).find(|it| it.hash() == trial.back_to).unwrap();
        let Placement { drained, retiring, .. } = document.placement().clone();
        let placement = Placement { drained, retiring, ..before.placement().clone() };
        let content = Content { text: before.text().to_owned(), placement, trial: None, ..document.content() };
        let next = document.next(content, self.change(at, "nobody confirmed it")).unwrap();
        self.count("trial reverted");
        self.commit(at, next);
    }

    fn commit(&mut self, at: usize, next: Document) {
        let before = self.newest().clone();
        let goal = Rc::new(Goal::new(next.clone()));
        self.note(at, format_args!("commits {}: {}", next.generation(), next.change().unwrap().message));
        self.history.push(goal.clone());
        for voter in before.document().config_hosts().iter().map(index).chain([at]) {
            if self.hears(at, voter) {
                self.hosts[voter].held = goal.clone();
            }
        }
        if let Some(new) = goal.topology.hosts.iter().find(|host| index(&host.name) == self.hosts.len()) {
            self.hosts.push(Host::new(&new.name, &goal));
        }
        if let Some(Intent { aim, outcome: Some(outcome), .. }) = next.ended() {
            self.count(&format!("{} {}", kind(aim), if *outcome == Outcome::Done { "done" } else { "ended" }));
            if let (Aim::RemoveHost { host, .. }, Outcome::Done) = (aim, outcome)
                && self.hosts[index(host)].has_named_tail
                && !self.hears(at, index(host))
            {
                self.waive_host(index(host));
                self.hosts[index(host)].is_given_up = true;
            }
        }
        let (old, new) = (before.document().placement(), next.placement());
        if old.drained.keys().any(|host| !new.drained.contains_key(host)) {
            self.count("drain ended");
        }
        for group in old.group_names().difference(&new.group_names()) {
            self.check_removal(group.as_str(), &next);
        }
    }

    /// A group never leaves with unread messages, unless a person said `--leave-unread`.
    fn check_removal(&mut self, group: &str, next: &Document) {
        if let Some(Aim::RemoveGroup { leave_unread: true, .. }) = next.ended().map(|intent| &intent.aim) {
            self.waive_group(group, None);
        }
        if let Err(why) = self.check_delivery(Some(group)) {
            self.violate(format!("{group} is removed, but {why}"));
        }
    }
}
