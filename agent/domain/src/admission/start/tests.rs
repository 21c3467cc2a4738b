//! Tests the exit of a start with scripted answers. The cluster simulation runs the other steps.
#![allow(clippy::unwrap_used, clippy::panic)]

use super::*;
use crate::{
    admission::elected::{Epoch, Known},
    desired::{HostFacts, Java, desired},
    health::{
        self,
        report::{InstanceReport, State},
    },
    placement::place,
    rocketmq::commit_log::{Extent, Filled, TailState},
    scrub::{Damage, Kind},
    topology::read,
    vocabulary::{Cause, Size},
};

const FILE: &str = "[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n\
    [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n";

const WITNESS: &str = "[[host]]\nname = \"vm3\"\naddress = \"10.0.0.3\"\n[broker]\nhosts = [\"vm1\", \"vm2\"]\n";

/// A master whose log ends at 2000, and its slave.
#[derive(Default)]
struct Scene {
    notes: Notes,
    has_agent: bool,
    lacks_secret: bool,
    /// The end of the slave's log, if it answers.
    slave: Option<u64>,
    fork: Option<u64>,
    /// The store is emptied after the first look.
    is_emptied: bool,
    /// What the controllers say. With it, the master is a member of their mode.
    group: Option<Group>,
    /// What the other agent says about its member.
    report: Option<InstanceReport>,
}

impl Scene {
    fn outcome(self) -> Step {
        self.run().1
    }

    /// Returns the changes on the way, and the outcome.
    fn run(self) -> (Vec<Request>, Step) {
        let elected = FILE.replace("2m-2s-sync", "controller") + WITNESS;
        let file = if self.group.is_some() { &elected } else { FILE };
        let (topology, host) = (read(file).unwrap(), "vm1".parse().unwrap());
        let placement = &place(&topology, None).unwrap();
        let desired = desired(
            &topology,
            placement,
            &host,
            &HostFacts { memory: Size::mib(32768), java: Java { program: "/j".into(), release: 17 } },
        )
        .unwrap();
        let (instance, policy) = (desired.instance(&"broker-a".parse().unwrap()).unwrap(), topology.sync);
        let facts = Facts {
            host: &host,
            instance,
            placement,
            policy,
            timeline: FIRST,
            has_channel: !self.lacks_secret,
            in_words: |_| String::new(),
        };
        let (mut memory, mut end, mut changes) = (Memory::default(), 2000, Vec::new());
        loop {
            match step(&facts, &mut memory) {
                Step::Request(change @ (Request::Note(Note::Rewind(_)) | Request::Repair(Repair::Epochs(_)))) => {
                    changes.push(change);
                    memory.answer(Ok(Answer::Done));
                }
                Step::Request(request) => memory.answer(self.answer(request, &mut end)),
                last => return (changes, last),
            }
        }
    }

    fn answer(&self, request: Request, end: &mut u64) -> Result<Answer, Failure> {
        let log = |end| Extent { min: Some(0), end, ..Extent::default() };
        Ok(match request {
            Request::Ask(Question::Clock) => Answer::Clock(Default::default()),
            Request::Ask(Question::Notes) => Answer::Notes(Box::new(self.notes.clone())),
            Request::Ask(Question::Log) => {
                Answer::Extent(log(if self.is_emptied { std::mem::take(end) } else { *end }))
            }
            Request::Ask(question @ (Question::IsOccupied | Question::Lock)) => {
                Answer::Flag(question == Question::Lock)
            }
            Request::Ask(Question::MissingAddress) | Request::Repair(Repair::Damage) => Answer::Obstacle(None),
            Request::Ask(Question::Seat) => Answer::Seat(Seat::Kept),
            Request::Ask(Question::Extent(_) | Question::Glance(_)) => match self.has_agent {
                true => Answer::Extent(log(self.slave.unwrap())),
                false => return Err(Failure::Silence("no answer".into())),
            },
            Request::Ask(Question::Report(_)) => Answer::Report(self.report.clone().map(Box::new)),
            Request::Ask(Question::Broker(_)) => {
                Answer::Broker(BrokerView { log: self.slave.map(log), ..BrokerView::default() })
            }
            Request::Ask(Question::Fork { .. } | Question::ForkOfBroker { .. }) => Answer::Offset(self.fork),
            Request::Ask(Question::Tails { range, .. }) => {
                Answer::Tails((range.end > *end).then_some(TailState::MasterLacks { from: *end }))
            }
            Request::Ask(Question::BrokerHas(_, range)) => Answer::Flag(self.fork.is_none_or(|it| it >= range.end)),
            Request::Ask(Question::Group) => Answer::Group(self.group.clone().unwrap()),
            Request::Ask(Question::Epochs(_)) => Answer::Epochs(self.notes.epochs.clone()),
            Request::Repair(Repair::Scrub(..)) => Answer::Flag(false),
            Request::Repair(Repair::FillFromBroker { range, .. }) => Answer::Filled(Filled::To(range.end)),
            other => panic!("{other:?}"),
        })
    }
}

#[test]
fn an_older_store_does_not_start_as_master_whoever_answers() {
    let mut notes = Notes { reached: 10_000, ..Notes::default() };
    notes.branches.begin(FIRST, 1000, Timestamp(1), ["vm2".parse().unwrap()].into());
    let slaves = [false, true].map(|has_agent| [(has_agent, Some(1000), None), (has_agent, Some(1500), Some(1000))]);
    for (has_agent, slave, fork) in slaves.into_iter().flatten().chain([(false, None, None)]) {
        let outcome = Scene { notes: notes.clone(), has_agent, slave, fork, ..Scene::default() }.outcome();
        assert!(matches!(&outcome, Step::Wait(it) if it.cause.id == "store-older"), "{outcome:?}");
    }
}

#[test]
fn a_master_that_lacks_too_much_asks_for_the_slaves_agent_and_then_for_a_promotion() {
    for (has_agent, advice) in [(false, "start the agent on vm2"), (true, "group promote broker-a --to vm2")] {
        let outcome = Scene { has_agent, slave: Some(9 << 30), ..Scene::default() }.outcome();
        assert!(
            matches!(&outcome, Step::Wait(it) if it.lacks && it.cause.fix.to_string().contains(advice)),
            "{outcome:?}"
        );
    }
}

#[test]
fn a_store_that_is_emptied_while_the_slave_is_asked_is_compared_again() {
    assert_eq!(Scene { is_emptied: true, ..Scene::default() }.outcome(), Step::Again);
}

#[test]
fn only_a_master_without_an_answer_begins_a_branch_and_moves_consumers_back() {
    let grant = |slave| match (Scene { slave, ..Scene::default() }).outcome() {
        Step::Grant(grant) => (grant.unheard.len(), grant.consumers),
        other => panic!("{other:?}"),
    };
    let back = Consumers::GoBack(RewindOrder { fork: 2000, asks_slaves: false });
    assert_eq!([grant(None), grant(Some(2000))], [(1, back), (0, Consumers::Stay)]);
}

/// Returns whether an empty member of DLedger starts beside these others: the master's end first, `None` for silence.
fn votes(attempts: &[[Option<u64>; 2]]) -> bool {
    votes_unknown_to(&[], attempts)
}

fn votes_unknown_to(hosts: &[&str], attempts: &[[Option<u64>; 2]]) -> bool {
    let instance = &crate::health::member::tests::instance("dledger");
    let (host, placement) = (&"vm1".parse().unwrap(), &Placement::default());
    let (policy, in_words) = (SyncPolicy::Available, (|_| String::new()) as fn(Timestamp) -> String);
    let facts = Facts { host, instance, placement, policy, timeline: FIRST, has_channel: false, in_words };
    let mut memory = Memory::default();
    attempts.iter().any(|ends| {
        loop {
            let answer = match step(&facts, &mut memory) {
                Step::Request(Request::Ask(Question::Broker(host))) => {
                    let (role, end) =
                        if host.as_str() == "vm2" { (Role::Master, ends[0]) } else { (Role::Slave, ends[1]) };
                    Answer::Broker(BrokerView {
                        log: end.map(|end| Extent { role, end, ..Extent::default() }),
                        master: None,
                        has_other_peers: hosts.contains(&host.as_str()),
                    })
                }
                Step::Request(Request::Ask(Question::Report(_))) => Answer::Report(None),
                Step::Request(Request::Ask(Question::MissingAddress)) => Answer::Obstacle(None),
                Step::Request(_) => Answer::Flag(false),
                last => return matches!(last, Step::Grant(_)),
            };
            memory.answer(Ok(answer));
        }
    })
}

#[test]
fn an_empty_member_of_dledger_cannot_help_to_elect_one_that_lacks_messages() {
    for ends in [[Some(900), Some(500)], [None, Some(500)], [Some(900), None], [None, None]] {
        assert!(!votes(&[ends]), "{ends:?}");
    }
    assert!(votes(&[[Some(900), Some(500)], [Some(1200), Some(900)]]), "under load, a follower is always behind");
    assert!(votes(&[[None, Some(0)]]), "a new group");
}

#[test]
fn a_new_member_of_dledger_starts_when_all_others_know_it() {
    let starts = [&["vm2"][..], &["vm3"], &[]].map(|hosts| votes_unknown_to(hosts, &[[Some(900), Some(900)]]));
    assert_eq!(starts, [false, false, true]);
}

#[test]
fn a_rewind_without_the_slaves_offsets_awaits_unknown_groups() {
    let order = RewindOrder { fork: 2000, asks_slaves: false };
    let awaits = |of_slaves| order.with(&Default::default(), of_slaves, std::time::UNIX_EPOCH.into()).may_lack_groups;
    assert!(awaits(None) && !awaits(Some(Default::default())));
}

const EPOCHS: [Epoch; 2] = [Epoch { epoch: 26, start_offset: 0 }, Epoch { epoch: 602, start_offset: 700 }];

/// A member with [`EPOCHS`] that has noted one of them, beside controllers that count so many.
fn member(noted: usize, counted: u32, in_sync: Known) -> Scene {
    let notes = Notes { id: Some(1), epochs: EPOCHS.into(), noted_epoch: Some(EPOCHS[noted]), ..Notes::default() };
    let group = Group { in_sync: vec![in_sync], epoch: Some(counted), ..Group::default() };
    Scene { notes, group: Some(group), ..Scene::default() }
}

#[test]
fn a_candidate_that_is_ahead_of_the_controllers_loses_its_epochs_and_no_rewind() {
    let changes = |noted, counted| {
        let (changes, outcome) =
            member(noted, counted, Known { id: 1, host: None, is_alive: false, is_master: false }).run();
        assert!(matches!(outcome, Step::Grant(_)), "{outcome:?}");
        changes
    };
    let renumbers = Request::from(Repair::Epochs(vec![Epoch::default()]));
    let rewinds = Request::from(Note::Rewind(RewindOrder { fork: 700, asks_slaves: false }));
    assert_eq!(changes(1, 602), []);
    assert_eq!(changes(1, 27), std::slice::from_ref(&renumbers));
    assert_eq!(changes(0, 27), [rewinds, renumbers]);
}

#[test]
fn no_member_follows_a_master_that_is_ahead_of_the_controllers() {
    let master = Known { id: 2, host: "vm2".parse().ok(), is_alive: true, is_master: true };
    let outcome = Scene { has_agent: true, slave: Some(2000), ..member(1, 27, master) }.outcome();
    assert!(matches!(&outcome, Step::Wait(it) if it.cause.what.contains("more elections")), "{outcome:?}");
}

#[test]
fn without_a_secret_a_slave_forgets_a_wrong_epoch_once_it_cannot_be_elected() {
    let run = |fork, counts: bool| {
        let master = Known { id: 2, host: "vm2".parse().ok(), is_alive: true, is_master: true };
        let mut scene = Scene { lacks_secret: true, fork, ..member(1, 602, master) };
        let own = Known { id: 1, host: None, is_alive: false, is_master: false };
        scene.group.as_mut().unwrap().in_sync.extend(counts.then_some(own));
        let (changes, outcome) = scene.run();
        (changes, matches!(outcome, Step::Grant(_)))
    };
    assert_eq!([run(None, true), run(Some(1800), true)], [(vec![], true), (vec![], false)]);
    assert_eq!(run(Some(1800), false), (vec![Repair::Epochs(EPOCHS[..1].into()).into()], true));
}

#[test]
fn a_member_advises_no_promotion_while_the_one_in_sync_has_a_step_of_its_own() {
    let instance = health::member::tests::instance("controller");
    let advises_promotion = |reason: Option<Cause>, state| {
        let reasons = Vec::from_iter(reason.clone());
        let report = Some(InstanceReport { state, reasons, failures: 1, ..InstanceReport::new(&instance) });
        let in_sync = Known { id: 2, host: "vm2".parse().ok(), is_alive: false, is_master: false };
        match (Scene { has_agent: reason.is_some(), slave: Some(2000), report, ..member(1, 602, in_sync) }).outcome() {
            Step::Wait(it) => it.cause.fix.contains("group promote"),
            other => panic!("{other:?}"),
        }
    };
    let damaged = Damage::new(Kind::Cut, 700..900).cause(&instance.launch.instance, 0);
    assert!(!advises_promotion(Some(damaged), State::Stopped));
    assert!(advises_promotion(None, State::Unknown), "its host is silent");
    assert!(advises_promotion(Some(finding::WAITS_FOR_ELECTION.with(&[])), State::Stopped), "it waits for this member");
    assert!(advises_promotion(Some(health::finding::STOPPED.with(&[])), State::Quarantined), "it cannot start");
}
