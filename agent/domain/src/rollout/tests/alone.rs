//! Tests masters that go on alone while only their slaves restart.
use super::*;
use crate::health::finding::{SOLE_MASTER, SYNC_LOWERED};

/// The slave of broker-a is on vm2, its master on vm1.
const MASTER: usize = 0;
const SLAVE: usize = 1;

fn master(world: &mut World) -> &mut InstanceReport {
    world.agents[MASTER].truth.instances.iter_mut().find(|it| it.role == Role::Master).unwrap()
}

/// Returns the world some steps after an order to restart that slave.
fn ordered(is_repair: bool, may_go_alone: bool, has_sole_topic: bool) -> World {
    let (mut world, instance) = (World::new(2), "broker-a".parse::<InstanceName>().unwrap());
    world.agents.iter_mut().flat_map(|it| &mut it.truth.instances).for_each(|it| it.restart_pending = false);
    master(&mut world).access.is_alone = may_go_alone.then_some(false);
    let sole = SOLE_MASTER.with(&[("topics", &"Orders"), ("broker", &instance)]);
    world.sole_topics.extend(has_sole_topic.then(|| (instance.clone(), (sole, world.now))));
    world.agents[SLAVE].wish = Some(TurnOrder { instance, verb: Verb::Restart, is_repair });
    (0..10).for_each(|_| world.everybody_in_turn());
    world
}

#[test]
fn a_slave_stops_for_a_repair_only_after_its_master_has_gone_on_alone() {
    let mut world = ordered(true, true, false);
    assert!(world.moved.is_empty() && world.records().all(|it| it.leaves_master_alone));
    let it = master(&mut world);
    it.answers = true;
    (it.access.is_alone, it.state, it.reasons) = (Some(true), State::NotReady, vec![SYNC_LOWERED.with(&[])]);
    for _ in 0..10 {
        world.everybody_in_turn();
        assert!(world.read_only(MASTER).is_empty());
    }
    assert_eq!(world.moved, ["vm2/broker-a"]);
}

#[test]
fn a_master_is_drained_only_for_a_person_or_where_that_fails_no_send() {
    let drains = |(is_repair, may_go_alone, has_sole_topic)| {
        !ordered(is_repair, may_go_alone, has_sole_topic).read_only(MASTER).is_empty()
    };
    let typed = [(false, true, false), (false, true, true), (false, false, true)];
    assert_eq!(typed.map(drains), [true, false, true]);
    assert_eq!([(true, false, false), (true, false, true), (true, true, true)].map(drains), [true, false, false]);
}

#[test]
fn a_repair_that_would_fail_sends_names_them_and_the_command() {
    let world = ordered(true, false, true);
    let waits = world.agents[SLAVE].turns.values().find_map(|it| it.waits.clone()).unwrap();
    assert!(world.records().count() == 0 && waits.what.contains("sends to Orders would fail"), "{waits:?}");
    assert!(waits.fix.contains("`rocketmq-agent restart broker-a` on vm2"));
}
