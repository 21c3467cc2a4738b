//! Tests conversions on a cluster whose instances follow the document and its orders at once.
#![allow(clippy::unwrap_used, clippy::panic)]

use super::*;
use crate::{
    desired::{HostFacts, Java, desired},
    health::{
        cluster::ClusterReport,
        report::{HostReport, HostView, State},
    },
    observed::ended::finding::HELD_BY_HAND,
    operations::{
        course,
        membership::OperationError,
        precedence,
        running::Running,
        step::{Amendment, Step},
    },
    placement::{PlacementError, place, timeline::Heirs},
    register::document::{Change, Content, Document, config_hosts, intent::Outcome},
    rollout::{InstanceRef, tests::world::World},
    topology::read,
    vocabulary::{Size, Timestamp},
};
use std::collections::{BTreeMap, BTreeSet};

const FILE: &str = "[cluster]\nmode = \"2m-2s-sync\" # stays\n[rocketmq]\nversion = \"5.5.0\"\n\
    [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n";

fn name<T: std::str::FromStr<Err: std::fmt::Debug>>(text: &str) -> T {
    text.parse().unwrap()
}

fn witness() -> Option<Witness> {
    Some((name("vm3"), name("10.0.0.3")))
}

fn change() -> Change {
    Change { author: "ann".to_owned(), host: name("vm1"), time: Timestamp(1), message: String::new() }
}

struct Scene {
    document: Document,
    memory: Memory,
    now: Timestamp,
    template: HostReport,
    silent: BTreeSet<HostName>,
    held: BTreeSet<(HostName, InstanceName)>,
    /// The masters that the controllers have elected since the groups began.
    elected: BTreeMap<BrokerName, HostName>,
    /// The instances in the order of their stops.
    stopped: Vec<String>,
}

impl Scene {
    fn new(text: &str) -> Self {
        let topology = read(text).unwrap();
        let (placement, config_hosts) = (place(&topology, None).unwrap(), config_hosts(&topology));
        let first =
            Content { text: text.to_owned(), placement, config_hosts, paused: None, trial: None, intents: vec![] };
        let (document, template) = (Document::first(first).unwrap(), World::new(2).agents.remove(0).truth);
        let (memory, now, silent, held, elected, stopped) = Default::default();
        Self { document, memory, now, template, silent, held, elected, stopped }
    }

    fn placement(&self) -> &Placement {
        self.document.placement()
    }

    fn after(&self, operation: &Operation) -> Result<(String, Placement), OperationError> {
        let held = &self.document;
        let (text, placement) = operation.carried_out(held.text(), &held.topology().unwrap(), held.placement())?;
        let placement = place(&read(&text).unwrap(), Some(&placement)).unwrap();
        Ok((text, placement))
    }

    fn commit(&mut self, Amendment { edit, intents, .. }: Amendment) {
        let mut next = Content { intents, ..self.document.content() };
        if let Edit::Operation(operation) = edit {
            (next.text, next.placement) = self.after(&operation).unwrap();
        }
        self.document = Document::read(&self.document.next(next, change()).unwrap().to_string()).unwrap();
    }

    fn begin(&mut self, to: Mode, witness: Option<Witness>) {
        let intents = vec![Intent { asked: change(), aim: Aim::Convert(to), outcome: None }];
        let edit = Edit::Operation(Operation::Convert(Shift::Begin(to, witness)));
        self.commit(Amendment { edit, intents, message: "".into() });
        self.memory = Memory::default();
    }

    fn instance(&self, InstanceRef { host, instance, role }: InstanceRef) -> InstanceReport {
        let (placement, group): (_, BrokerName) =
            (self.placement(), name(if role.is_broker() { instance.as_str() } else { "none" }));
        let master = self.elected.get(&group).or(placement.timelines.get(&group).map(|it| &it.from));
        let (runs, mut it) =
            (!self.held.contains(&(host.clone(), instance.clone())), self.template.instances[0].clone());
        it.role = match role {
            Role::Member if runs && master == Some(&host) => Role::Master,
            Role::Member if runs => Role::Slave,
            role => role,
        };
        let is_fenced = placement.turn().is_some_and(|turn| turn.0 == group);
        it.fences.extend(is_fenced.then_some(Fence::Restart));
        (it.access.permission, it.access.copies) = (Some(if is_fenced { READ_ONLY } else { 6 }), Some(2));
        it.reasons = Vec::from_iter((!runs).then(|| HELD_BY_HAND.with(&[("instance", &instance)])));
        (it.state, it.pid) = if runs { (State::Ready, Some(7)) } else { (State::Stopped, None) };
        InstanceReport { instance, answers: runs, restart_pending: false, ..it }
    }

    /// Takes a step, and carries it out.
    fn step(&mut self) -> Step {
        self.now = self.now + Duration::from_secs(5);
        let topology = self.document.topology().unwrap();
        let view = |host: &HostName| {
            let seats = rollout::order(self.placement()).into_iter().filter(|seat| seat.host == *host);
            let instances = seats.map(|seat| self.instance(seat)).collect();
            let report = HostReport { host: host.clone(), instances, ..self.template.clone() };
            let report = Some(report).filter(|_| !self.silent.contains(host));
            HostView { host: host.clone(), address: "".into(), report, unknown_since: None, error: None }
        };
        let hosts: Vec<HostView> = topology.hosts.iter().map(|host| view(&host.name)).collect();
        let (report, now) = (ClusterReport::new(&hosts[0].report.clone().unwrap(), hosts), self.now);
        let document = &self.document;
        let facts = Facts { now, clock: now, document, topology: &topology, report: &report, is_undrained: false };
        let intent = Running::Intent(Box::new(document.intents().next().unwrap().clone()));
        let step = course::step(&intent, &facts, &mut self.memory);
        match step.clone() {
            Step::Commit(amendment) => self.commit(amendment),
            Step::Ask(question) => self.memory.answer(question, None, now),
            Step::Wait(_, orders) => orders.into_iter().for_each(|order| self.obey(order)),
        }
        step
    }

    fn obey(&mut self, Order { host, instance, verb }: Order) {
        if verb == Verb::Stop {
            self.stopped.push(format!("{instance} {host}"));
            self.held.insert((host, instance));
        } else {
            self.held.remove(&(host, instance));
        }
    }

    fn until(&mut self, holds: impl Fn(&Self) -> bool) {
        let ended = (0..1000).any(|_| holds(self) || matches!(self.step(), Step::Commit(_)) && holds(self));
        assert!(ended, "{:?}", self.step());
    }

    fn end(&mut self) -> Outcome {
        self.until(|it| it.document.ended().is_some());
        self.document.ended().unwrap().outcome.clone().unwrap()
    }

    fn conf(&self, host: &str, group: &str, key: &str) -> Option<String> {
        let facts = HostFacts { memory: Size(16 << 30), java: Java { program: "/usr/bin/java".into(), release: 17 } };
        let all = desired(&self.document.topology().unwrap(), self.placement(), &name(host), &facts).unwrap();
        all.instance(&name(group))?.broker.as_ref()?.config.get(key).cloned()
    }
}

fn converting() -> Scene {
    let mut scene = Scene::new(FILE);
    scene.begin(Mode::Controller, witness());
    scene
}

fn converted() -> Scene {
    let mut scene = converting();
    assert_eq!(scene.end(), Outcome::Done);
    scene
}

fn stops(scene: &Scene) -> bool {
    matches!(scene.placement().turn(), Some((_, Stage::Stops(_))))
}

#[test]
fn each_group_stops_with_its_master_first_and_keeps_its_hosts_and_ports() {
    let (before, scene) = (Scene::new(FILE), converted());
    assert_eq!(scene.stopped, ["broker-a vm1", "broker-a vm2", "broker-b vm2", "broker-b vm1"]);
    let seats = |it: &Scene| it.placement().brokers.iter().map(|it| (it.host.clone(), it.port)).collect::<Vec<_>>();
    assert_eq!(seats(&scene), seats(&before));
    assert!(scene.placement().brokers.iter().all(|seat| seat.elected) && scene.placement().conversion.is_none());
    assert_eq!((scene.placement().namesrvs.len(), scene.placement().controllers.len()), (2, 3));
    assert!(scene.held.is_empty() && scene.document.text().contains("mode = \"controller\" # stays"));
}

#[test]
fn the_way_back_keeps_the_elected_masters_and_can_be_followed_by_another_conversion() {
    let mut scene = converted();
    (scene.elected, scene.stopped) = ([(name("broker-b"), name("vm1"))].into(), Vec::new());
    scene.begin(Mode::SyncSlaves, None);
    assert_eq!(scene.end(), Outcome::Done);
    assert_eq!(scene.stopped[..5], ["broker-a vm2", "broker-a vm1", "broker-b vm2", "broker-b vm1", "controller vm1"]);
    assert_eq!(scene.placement().masters_on(&name("vm1")).count(), 2);
    assert!(scene.document.topology().unwrap().is_witness(&name("vm3")) && !scene.document.text().contains("hosts"));
    scene.begin(Mode::Controller, None);
    assert_eq!((scene.end(), scene.placement().timeline(&name("broker-b"))), (Outcome::Done, 4));
    assert!(scene.held.is_empty());
}

#[test]
fn only_the_way_there_waits_for_the_witness() {
    let mut scene = converting();
    scene.silent.insert(name("vm3"));
    assert!(matches!(scene.end(), Outcome::Failed(why) if why.contains("vm3 is to run a controller")));
    assert!(scene.now >= Timestamp(0) + JOINS && scene.stopped.is_empty() && scene.placement().timelines.is_empty());
    scene.begin(Mode::SyncSlaves, None);
    assert_eq!(scene.end(), Outcome::Done);
}

#[test]
fn a_half_converted_cluster_keeps_each_groups_mode_and_brokers() {
    let (before, mut scene) = (Scene::new(FILE), converting());
    scene.until(|it| it.placement().is_elected(&name("broker-a")));
    assert_eq!(scene.conf("vm1", "broker-a", "enableControllerMode").as_deref(), Some("true"));
    for key in ["enableControllerMode", "brokerRole", "inSyncReplicas", "totalReplicas"] {
        assert_eq!(scene.conf("vm2", "broker-b", key), before.conf("vm2", "broker-b", key));
    }
    for text in [FILE.to_owned(), scene.document.text().replace("members = 2", "members = 2\ngroups = 3")] {
        assert_eq!(place(&read(&text).unwrap(), Some(scene.placement())), Err(PlacementError::HalfConverted));
    }
    let by_hand = place(&read(FILE).unwrap(), Some(converted().placement()));
    assert_eq!(by_hand, Err(PlacementError::OtherMode { group: name("broker-a") }));
}

#[test]
fn a_host_lost_at_any_step_leaves_no_dead_end() {
    for to in [Mode::Controller, Mode::SyncSlaves] {
        for steps in 0.. {
            let mut scene = if to.is_elected() { Scene::new(FILE) } else { converted() };
            scene.begin(to, witness().filter(|_| to.is_elected()));
            if (0..steps).any(|_| matches!(scene.step(), Step::Commit(_)) && scene.document.ended().is_some()) {
                assert!(steps > 20);
                break;
            }
            scene.silent.insert(name("vm2"));
            assert!(matches!(scene.end(), Outcome::Failed(_)) && scene.placement().turn().is_none());
            (scene.memory, scene.silent) = Default::default();
            scene.until(|it| it.document.intents().next().is_none());
            assert!(scene.held.iter().all(|(_, instance)| *instance == InstanceName::controller()), "{steps}");
            scene.begin(to, None);
            assert_eq!(scene.end(), Outcome::Done);
        }
    }
}

#[test]
fn an_election_while_a_group_stops_ends_the_way_back_before_the_switch() {
    let mut scene = converted();
    scene.begin(Mode::SyncSlaves, None);
    scene.until(stops);
    scene.elected.insert(name("broker-a"), name("vm2"));
    assert!(matches!(scene.end(), Outcome::Failed(why) if why.contains("vm2 became the master")));
    assert!(scene.placement().is_elected(&name("broker-a")));
}

#[test]
fn an_emergency_lifts_the_fence_and_starts_the_stopped_group() {
    let mut scene = converting();
    scene.until(stops);
    let promote = Operation::Promote { group: name("broker-b"), to: None, is_lost: true };
    assert_eq!(scene.after(&promote).unwrap().1.turn(), None);
    let left = precedence::intents_after(&scene.document, &Edit::Operation(promote));
    assert_eq!(left.into_iter().map(|it| it.aim).collect::<Vec<_>>(), [Aim::Start(Some(name("broker-a")))]);
}

#[test]
fn each_obstacle_names_its_cure() {
    let refused = |text: &str, to, witness| {
        Scene::new(text).after(&Operation::Convert(Shift::Begin(to, witness))).unwrap_err().to_string()
    };
    for (text, witness, cure) in [
        (FILE.to_owned(), None, "--witness NAME=ADDRESS"),
        (FILE.to_owned(), Some((name("vm2"), name("10.0.0.3"))), "Leave --witness out"),
        (FILE.replace("5.5.0", "4.9.7"), witness(), "`rocketmq-agent upgrade`"),
        (FILE.replace("2m-2s-sync", "multi-master"), witness(), "no conversion from multi-master"),
        (format!("{FILE}[broker]\nsync = \"strict\"\n"), witness(), "broker.sync"),
    ] {
        let said = refused(&text, Mode::Controller, witness);
        assert!(said.contains(cure), "{said}");
    }
    assert!(refused(FILE, Mode::SyncSlaves, None).contains("already"));
}

#[test]
fn a_replacement_renames_the_controller_and_unseats_the_old_members() {
    let scene = converted();
    let (lost, by, address) = (name("vm2"), name("vm4"), name("10.0.0.4"));
    let (_, next) = scene.after(&Operation::Replace { lost, by, address, heirs: Heirs::new() }).unwrap();
    let controllers: Vec<_> = next.controllers.iter().map(|it| (it.host.as_str(), it.id)).collect();
    assert_eq!(controllers, [("vm1", 0), ("vm4", 3), ("vm3", 2)]);
    assert_eq!((next.brokers_on(&name("vm4")).count(), &next.timelines), (2, &scene.placement().timelines));
    assert!(crate::placement::lineage::successor(&next, &name("vm2"), &name("broker-a")).is_some());
}

#[test]
fn a_new_cluster_with_a_witness_has_two_groups_and_only_a_controller_there() {
    let text =
        format!("{}[[host]]\nname = \"vm3\"\naddress = \"10.0.0.3\"\n", FILE.replace("2m-2s-sync", "controller"));
    let scene = Scene::new(&with_witness(&text, &[&name("vm1"), &name("vm2")], &name("vm3")).unwrap());
    let there = rollout::order(scene.placement()).into_iter().filter(|seat| seat.host.as_str() == "vm3");
    assert_eq!((scene.placement().groups(), there.map(|it| it.role).collect()), (2, vec![Role::Controller]));
}
