//! Tests what people see of a switchover.
use super::*;
use crate::{
    explain::{self, Weight},
    health::finding::{DISK_DELETES, NO_REPLICATION_OF_SLAVE, TWO_CLAIMANTS},
    health::report::OperationReport,
    operations::{
        finding,
        pace::{Pace, present},
        progress::milestones,
    },
    register::document::intent::Resync,
};

impl Scene {
    fn step(&self) -> String {
        let aim = &self.document.intents().next().unwrap().aim;
        present(aim, self.document.placement(), &self.report()).unwrap().cause().what.to_string()
    }

    fn problems(&self) -> Vec<String> {
        let all = explain::cluster(&self.report()).into_iter().filter(|it| it.weight < Weight::Waits);
        all.map(|it| it.id.to_string()).collect()
    }
}

#[test]
fn a_switchover_has_five_steps_and_each_gets_its_line() {
    let mut scene = switchover();
    assert_eq!(scene.step(), "1 of 5: clients leave the master of broker-b, about 40 s");
    let (promote, intents) =
        (Operation::Promote { group: group(), to: Some(vm(1)), is_lost: false }, scene.document.content().intents);
    scene.commit(Amendment { edit: Edit::Operation(promote), intents, message: "".into() });
    let heir = scene.instance(1, "broker-b");
    (heir.role, heir.timeline, heir.answers) = (Role::Master, Some(2), false);
    assert_eq!(scene.step(), "4 of 5: vm1 starts as master, about 20 s");
    assert_eq!(milestones(scene.document.intents().next().unwrap(), &scene.document, &scene.report()).len(), 4);
}

/// On a new disk it lacks the mark of its timeline, as if it had not joined that one yet.
#[test]
fn no_promotion_runs_for_a_master_whose_store_is_empty() {
    let mut scene = switchover();
    let promote = Operation::Promote { group: group(), to: Some(vm(1)), is_lost: false };
    scene.commit(Amendment { edit: Edit::Operation(promote), intents: Default::default(), message: "".into() });
    let (placement, heir) = (scene.document.placement().clone(), scene.instance(1, "broker-b"));
    (heir.role, heir.timeline, heir.answers) = (Role::Master, Some(1), false);
    assert!(crate::operations::progress::promotion_runs(&placement, &group(), heir));
    heir.reasons = vec![crate::admission::finding::MASTER_EMPTY.with_known(&[])];
    assert!(!crate::operations::progress::promotion_runs(&placement, &group(), heir));
}

#[test]
fn operations_that_move_no_master_number_their_steps_too() {
    let last = |scene: &Scene| {
        milestones(scene.document.intents().next().unwrap(), &scene.document, &scene.report())
            .pop()
            .unwrap()
            .to_string()
    };
    assert_eq!(last(&upgrading()), "1 of 1: all instances: restart with the new release, and trial, about 880 s");
    assert!(
        last(&Scene::new(Aim::Stop(Default::default()), Edit::Nothing))
            .starts_with("1 of 3: the agents stop vm1/broker-a")
    );
    let resync =
        Resync { host: vm(1), group: group(), last: None, gives_up_from: None, is_at_once: false, waits: false };
    let mut scene = Scene::new(Aim::Resync(resync), Edit::Nothing);
    assert!(last(&scene).starts_with("1 of 3: the master of broker-b"));
    scene.instance(1, "broker-b").pid = None;
    assert_eq!(last(&scene), "2 of 3: the slave on vm1 stops, and sets its store aside, about 10 s");
    scene.instance(1, "broker-b").resynced_at = Some(scene.now);
    assert!(last(&scene).starts_with("3 of 3"));
}

#[test]
fn a_symptom_and_its_advice_appear_only_when_the_step_is_overdue() {
    let symptom = NO_REPLICATION_OF_SLAVE.with(&[]);
    let waits = finding::NEW_MASTER.telling(Some(&symptom), &[("group", Some(&"broker-b")), ("host", Some(&"vm1"))]);
    let mut pace = Pace::default();
    let shown = [0, 60, 61].map(|at| pace.show(waits.clone(), None, Timestamp(at * 1000)));
    assert_eq!((shown[1].0.what.as_str(), shown[1].0.fix.as_str()), ("broker-b takes no sends on vm1 yet", ""));
    assert_eq!(shown[2], (waits, true));
    let silence = finding::HOST_SILENT.with(&[("host", &"vm2")]);
    assert_eq!(pace.show(silence.clone(), None, Timestamp(0)).0, silence);
}

#[test]
fn a_symptom_that_names_a_broker_id_is_hidden_too() {
    let symptom = TWO_CLAIMANTS.with(&[("id", &0)]);
    let waits = finding::NOT_READY.telling(Some(&symptom), &[("instance", Some(&"broker-b")), ("host", Some(&"vm1"))]);
    assert_eq!(Pace::default().show(waits, None, Timestamp(0)).0.fix.as_str(), "");
}

#[test]
fn only_expected_states_of_a_step_on_time_are_no_problems() {
    let mut scene = switchover();
    let operation = |is_overdue| OperationReport {
        name: "switchover-broker-b".into(),
        author: None,
        asked_on: None,
        asked_at: None,
        waits: finding::COMMIT.with(&[]),
        waits_since: Timestamp(0),
        group: Some("broker-b".into()),
        is_overdue,
    };
    let heir = scene.instance(1, "broker-b");
    (heir.state, heir.reasons) = (State::NotReady, vec![TWO_CLAIMANTS.with(&[]), DISK_DELETES.with(&[])]);
    let found = [false, true].map(|is_overdue| {
        scene.hosts[0].report.as_mut().unwrap().operations = vec![operation(is_overdue)];
        scene.problems()
    });
    assert_eq!(found, [&["disk-deletes"][..], &["two-claimants", "disk-deletes"]]);
}

#[test]
fn all_masters_on_one_host_is_a_warning_that_names_the_command() {
    let mut scene = Scene::at_rest(FILE, World::new(2));
    scene.hosts.iter_mut().for_each(|it| it.report.as_mut().unwrap().ready = true);
    assert_eq!(explain::planned::masters_on_one_host(&scene.report()), None);
    (scene.instance(1, "broker-b").role, scene.instance(2, "broker-b").role) = (Role::Master, Role::Slave);
    let point = explain::planned::masters_on_one_host(&scene.report()).unwrap();
    assert!(point.weight == Weight::Notice && point.next[0].contains("cluster rebalance"));
}

#[test]
fn a_sole_voter_is_a_warning_that_names_the_other_host() {
    let advice = [&["vm1", "vm2"][..], &["vm2"]].map(|voters| {
        let mut scene = Scene::at_rest(FILE, World::new(2));
        for report in scene.hosts.iter_mut().map(|it| it.report.as_mut().unwrap()) {
            (report.ready, report.config.config_hosts) = (true, voters.iter().map(|it| it.parse().unwrap()).collect());
        }
        explain::planned::sole_voter(&scene.report()).map(|it| it.next[0].contains("apply --with vm1"))
    });
    assert_eq!(advice, [None, Some(true)]);
}

#[test]
fn an_adoption_numbers_the_instance_that_restarts() {
    let mut scene = Scene::new(Aim::Adopt, Edit::Nothing);
    let all = scene.hosts.iter_mut().flat_map(|it| &mut it.report.as_mut().unwrap().instances);
    all.skip(1).for_each(|it| it.foreign = true);
    let steps = |scene: &Scene| {
        let all = milestones(scene.document.intents().next().unwrap(), &scene.document, &scene.report());
        Vec::from_iter(all.iter().map(ToString::to_string).filter(|it| it.contains(" of ")))
    };
    assert_eq!(steps(&scene), [""; 0]);
    for (phase, foreign) in [(Phase::Stopping, true), (Phase::Starting, false)] {
        let slave = scene.instance(2, "broker-a");
        let turn =
            Turn { verb: turn::Verb::Renew, phase, since: Timestamp(0), waits: None, leaves_master_alone: false };
        (slave.rollout, slave.foreign) = (Some(turn), foreign);
        assert_eq!(steps(&scene), ["2 of 6: broker-a on vm2 restarts under the agent, about 70 s"]);
    }
    assert_eq!(scene.step(), steps(&scene)[0]);
    scene.instance(1, "broker-a").rollout = scene.instance(2, "broker-a").rollout.take();
    assert_eq!(scene.step(), "3 of 6: broker-a on vm1 restarts under the agent, about 30 s");
    scene.instance(1, "broker-a").reasons = vec![finding::AWAITS_OPERATOR.with(&[])];
    assert_eq!(present(&Aim::Adopt, scene.document.placement(), &scene.report()), None, "a person must act");
}

#[test]
fn clocks_that_are_minutes_apart_are_named_while_both_hosts_answer() {
    let mut scene = Scene::at_rest(FILE, World::new(2));
    let mut found = |seconds: u64, unknown_since| {
        let at = scene.hosts[0].report.as_ref().unwrap().at + Duration::from_secs(seconds);
        (scene.hosts[1].report.as_mut().unwrap().at, scene.hosts[1].unknown_since) = (at, unknown_since);
        explain::clocks::difference(&scene.report()).map(|it| it.cause.what.to_string())
    };
    assert_eq!(found(3590, None).unwrap(), "the clock of vm2 is about 60 minutes ahead of that of vm1");
    assert_eq!([found(60, None), found(3590, Some(Timestamp(0)))], [None, None]);
}
