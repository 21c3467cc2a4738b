//! Tests the rules and the schedules of an old cluster.

use super::*;

#[test]
fn a_deletion_gives_up_only_the_earlier_messages_of_its_topic() {
    let with = |kind, at| broken(&format!("{at} OK t-{kind}-0 broker-a 1 0 10.0.0.1 400\n2500 DELETED again"));
    assert_eq!(with("again", 2400), []);
    assert_eq!([with("again", 2600), with("late", 2400)], [[NothingLost]; 2]);
}

#[test]
fn a_replay_reaches_back_five_minutes_before_its_episode() {
    let with = |episode| broken(&format!("{episode} EPISODE\n800000 GOT c-sync-0"));
    assert_eq!((with(300_000), with(310_000)), (vec![], vec![ReplayIsBounded]));
}

#[test]
fn a_retry_may_get_lost_only_in_a_fault() {
    let with = |line| broken(&format!("2500 LATER c-sync-1\n{line}"));
    assert_eq!(["9000 AGAIN c-sync-1", "2600 BEGIN power-loss vm1"].map(with), [[]; 2]);
    assert_eq!(["2600 BEGIN switchover vm1", "60000 BEGIN power-loss vm1"].map(with), [[RetriesArrive]; 2]);
}

#[test]
fn no_fault_excuses_a_retry_that_stays_in_a_set_aside_file() {
    let with = |line| broken(&format!("2500 LATER c-sync-1\n2600 BEGIN power-loss vm1\n{line}"));
    assert_eq!(with("900000 RETRY-ASIDE c-sync-1"), [RetriesArrive]);
    assert_eq!(["900000 ASIDE c-sync-1", "9000 AGAIN c-sync-1\n900000 RETRY-ASIDE c-sync-1"].map(with), [[]; 2]);
}

#[test]
fn one_group_does_not_hide_the_outage_of_another() {
    let lines = "1000 MEMBER vm2 10.0.0.2 broker-b 1\n5000 CALM\n100000 OK c-sync-1 broker-a\n200000 WHOLE";
    assert_eq!(broken(lines), [SendsReturn]);
}

#[test]
fn neither_a_flipped_bit_nor_a_missing_address_excuses_a_loss() {
    let alone = "2150 MEMBER vm1 10.0.0.1 broker-a 1 sync-lowered";
    assert_eq!(broken(&format!("{LOST}{alone}\n5000 BEGIN flipped-bit vm1 broker-a")), [NothingLost]);
    let commit = "2200 OK c-commit-0 broker-a 1 0\n2201 GOT c-commit-0\n";
    assert_eq!(broken(&format!("{commit}5000 BEGIN emptied-store vm1 broker-a")), [NothingLost]);
    assert_eq!([100, 300].map(|start| broken(&format!("{commit}900001 LOG broker-a {start}")).len()), [1, 0]);
}

#[test]
fn queues_and_rights_that_differ_are_findings() {
    assert_eq!(broken("5000 RIGHTS vm1 admits user-1\n900000 QUEUES Idle 0"), [RightsHold, QueuesAgree]);
}

#[test]
fn an_aged_schedule_has_every_chore_and_no_fault_beside_a_single_copy() {
    let schedule = pair().draw_aged(1, 3000);
    let actions: std::collections::BTreeSet<Action> = schedule.0.iter().flatten().map(|it| it.action).collect();
    assert_eq!(actions.len(), 44);
    let single = schedule.0.iter().filter(|steps| steps[0].action == Action::ExpireSlave);
    assert!(single.clone().count() > 300 && single.flatten().all(|it| !it.action.is_fault()));
}
