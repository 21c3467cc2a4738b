//! Tests roll-outs of whole clusters, step by step and at random.
#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

mod alone;
mod by_hand;
mod lent;
mod rollback;
pub(crate) mod world;

use super::*;
use crate::{
    cluster_file::choices::Restart,
    health::{
        finding::{ADDRESS_LOST, NO_REPLICATION_OF_SLAVE},
        report::State,
        turn::Phase,
    },
    placement::place,
    topology::read,
    vocabulary::{InstanceName, Role},
};
use proptest::prelude::*;
use world::World;

#[test]
fn namesrvs_go_first_then_each_master_after_its_slave_and_each_once() {
    let mut world = World::new(2);
    for _ in 0..400 {
        world.everybody_in_turn();
    }
    assert!(world.is_over());
    let expected = ["vm1/namesrv", "vm2/namesrv", "vm2/broker-a", "vm1/broker-a", "vm1/broker-b", "vm2/broker-b"];
    assert_eq!(world.moved, expected);
    assert_eq!(told("2m-2s-sync"), expected);
    let first_slaves = ["vm1/namesrv", "vm2/namesrv", "vm2/broker-a", "vm1/broker-b", "vm1/broker-a", "vm2/broker-b"];
    assert_eq!(told("2m-2s-async"), first_slaves);
}

#[test]
fn a_roll_out_waits_three_minutes_before_it_drains_a_topics_only_master() {
    let (mut world, cause) = (World::new(2), crate::health::finding::SOLE_MASTER.with(&[]));
    let began = world.now;
    world.sole_topics.insert("broker-a".parse().unwrap(), (cause, began));
    while world.now.since(began).as_secs() < 175 {
        world.everybody_in_turn();
    }
    assert_eq!(world.moved, ["vm1/namesrv", "vm2/namesrv"]);
    (0..400).for_each(|_| world.everybody_in_turn());
    assert!(world.is_over());
}

/// Returns the order that people are told before a roll-out.
fn told(mode: &str) -> Vec<String> {
    let hosts = "[[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n";
    let text = format!("[cluster]\nmode = \"{mode}\"\n[rocketmq]\nversion = \"5.5.0\"\n{hosts}");
    let topology = read(&text).unwrap();
    let seats = in_turn(&place(&topology, None).unwrap(), topology.needs_every_slave());
    seats.iter().map(|it| format!("{}/{}", it.host, it.instance)).collect()
}

#[test]
fn proxies_go_after_the_brokers_and_a_dashboard_that_does_not_run_keeps_nobody() {
    let dashboard = format!("[dashboard]\nsource = \"/d.jar\"\nsha256 = \"{}\"\n", "0".repeat(64));
    let mut world = World::with("2m-2s-sync", 2, &format!("[proxy]\n{dashboard}"));
    let dashboard = world.agents[0].truth.instances.iter_mut().find(|it| it.role == Role::Dashboard).unwrap();
    (dashboard.state, dashboard.pid, dashboard.restart_pending) = (State::Stopped, None, false);
    for _ in 0..500 {
        world.everybody_in_turn();
    }
    assert_eq!(world.moved[6..], ["vm1/proxy", "vm2/proxy"], "{:?}", world.moved);
}

#[test]
fn those_that_were_elected_go_last_of_their_kind_and_a_master_hands_over_first() {
    let inside = "[controller]\nin_namesrv = true\n";
    for (mode, more) in [("controller", ""), ("controller", inside), ("dledger", "")] {
        let mut world = World::with(mode, 3, more);
        let mut handed_over = false;
        for _ in 0..400 {
            world.everybody_in_turn();
            let phases = world.agents.iter().filter_map(|agent| agent.record.as_ref().map(|it| it.phase));
            for phase in phases.collect::<Vec<_>>() {
                handed_over |= phase == Phase::HandingOver;
                assert!(phase != Phase::Draining, "its writers follow the new master");
            }
        }
        assert!(world.is_over(), "{mode}");
        let mut expected = vec!["vm1/namesrv", "vm2/namesrv", "vm3/namesrv"];
        if more == inside {
            expected.rotate_left(1);
        } else if mode == "controller" {
            expected.extend(["vm2/controller", "vm3/controller", "vm1/controller"]);
        }
        expected.extend(["vm2/broker-a", "vm3/broker-a", "vm1/broker-a"]);
        assert_eq!(
            (world.moved, handed_over),
            (expected.iter().map(ToString::to_string).collect(), mode == "controller")
        );
    }
}

#[test]
fn a_group_that_stores_during_its_drain_what_the_next_release_cannot_read_serves_on() {
    let mut world = World::in_mode("2m-2s-sync", 2);
    let group = (0..2000).find_map(|_| {
        world.everybody_in_turn();
        world.records().find(|it| it.phase == Phase::Draining).map(|it| it.instance.clone())
    });
    world.unreadable.insert(group.unwrap(), "timers".into());
    for _ in 0..300 {
        world.everybody_in_turn();
        assert!(world.records().all(|it| it.phase != Phase::Stopping));
    }
    assert_eq!(world.records().count(), 0);
    world.unreadable.clear();
    (0..2000).for_each(|_| world.everybody_in_turn());
    assert!(world.is_over());
}

/// Two groups of two members each.
const TWO_ON_TWO: &str = "controller\ngroups = 2\nmembers = 2";

#[test]
fn a_master_with_an_unfit_heir_serves_at_once_and_waits_without_another_drain() {
    let mut world = World::in_mode(TWO_ON_TWO, 3);
    let group = (0..2000).find_map(|_| {
        world.everybody_in_turn();
        world.records().find(|it| it.phase == Phase::HandingOver).map(|it| it.instance.clone())
    });
    let (group, cause) = (group.unwrap(), finding::NO_HANDOVER.with(&[]));
    world.unfit_heirs.insert(group.clone(), cause.clone());
    for round in 0..100 {
        world.everybody_in_turn();
        assert!(round < 3 || world.records().all(|it| it.instance != group), "round {round}");
    }
    assert!(world.agents.iter().any(|it| it.turns.get(&group).is_some_and(|turn| turn.waits.as_ref() == Some(&cause))));
    world.unfit_heirs.clear();
    (0..2000).for_each(|_| world.everybody_in_turn());
    assert!(world.is_over());
}

/// Sends to a master wait for its slave, and a new master has no slave at first.
#[test]
fn with_two_groups_no_elected_master_loses_a_member_while_clients_send_to_it() {
    let mut world = World::in_mode(TWO_ON_TWO, 3);
    let mut moved = world.moved.clone();
    for _ in 0..600 {
        world.everybody_in_turn();
        world.check().unwrap();
        let read_only: Vec<String> = (0..3).flat_map(|at| world.read_only(at)).map(|name| format!("/{name}")).collect();
        for name in world.moved.iter().filter(|it| it.contains("broker") && !moved.contains(it)) {
            assert!(read_only.iter().any(|group| name.ends_with(group)), "{name} {read_only:?}");
        }
        moved.clone_from(&world.moved);
    }
    assert!(world.is_over(), "{moved:?}");
    assert_eq!(moved.iter().filter(|it| it.contains("broker")).count(), 4, "{moved:?}");
}

/// Its slave cannot connect before the master has moved, but a roll-out normally waits for instances that are not
/// ready.
#[test]
fn a_master_that_nobody_finds_moves_first_and_is_not_drained() {
    let mut world = World::new(2);
    let lost = ADDRESS_LOST.with(&[("address", &"10.0.0.2")]);
    for (at, name, reason) in [(1, "broker-b", lost), (0, "broker-b", NO_REPLICATION_OF_SLAVE.with(&[]))] {
        let instance = world.agents[at].truth.instances.iter_mut().find(|it| it.instance.as_str() == name).unwrap();
        (instance.state, instance.reasons) = (State::NotReady, vec![reason]);
    }
    let connects = |world: &mut World| {
        let slave = world.agents[0].truth.instances.iter_mut().find(|it| it.instance.as_str() == "broker-b").unwrap();
        (slave.state, slave.reasons) = (State::Ready, Vec::new());
    };
    for _ in 0..10 {
        world.everybody_in_turn();
        world.check().unwrap();
        assert!(world.records().all(|record| record.phase != Phase::Draining), "nobody writes to it");
        if !world.moved.is_empty() {
            break;
        }
    }
    assert_eq!(world.moved, ["vm2/broker-b"]);
    connects(&mut world);
    (0..400).for_each(|_| world.everybody_in_turn());
    assert!(world.is_over(), "{:?}", world.moved);
}

/// Each agent decides on a report from before the other's announcement.
#[test]
fn of_two_that_announce_at_the_same_moment_only_one_moves() {
    let mut world = World::new(2);
    for agent in &mut world.agents {
        agent.truth.instances.iter_mut().for_each(|it| it.restart_pending = false);
    }
    let last = world.agents[1].truth.instances.iter_mut().find(|it| it.role == Role::Master).unwrap();
    last.restart_pending = true;
    (0..2).for_each(|at| world.publish(at));
    world.fetch(0, 1);
    world.look(1);
    world.step(1);
    world.look(1);
    world.agents[0].truth.instances[0].restart_pending = true;
    world.publish(0);
    world.fetch(0, 0);
    world.step(0);
    let announced = |world: &World| world.agents.iter().flat_map(|it| &it.record).count();
    assert_eq!(announced(&world), 2);
    world.look(0);
    world.step(0);
    world.step(1);
    assert_eq!(world.in_flight(), [(Role::Master, "broker-b".to_owned())]);
    world.publish(1);
    world.look(0);
    world.step(0);
    assert_eq!(announced(&world), 1, "the other one withdraws");
}

#[test]
fn hosts_with_different_files_never_roll() {
    let mut world = World::new(2);
    world.other_file(1, 9);
    for _ in 0..50 {
        world.everybody_in_turn();
    }
    assert_eq!(world.moved, [""; 0]);
    let said = world.agents[0].turns[&InstanceName::namesrv()].waits.clone().unwrap();
    assert_eq!((said.id.as_str(), said.what.as_str()), ("other-file", "vm2 has a different cluster.toml"));
}

#[test]
fn a_partner_that_dies_during_the_drain_ends_it_and_the_permission_comes_back() {
    let mut world = World::new(2);
    let draining = |world: &World| {
        let record = world.agents[0].record.as_ref();
        record.is_some_and(|it| (it.verb, it.phase) == (Verb::Renew, Phase::Draining))
            && world.agents[0].permission.values().any(|it| it == "4")
    };
    while !draining(&world) {
        world.everybody_in_turn();
    }
    let slave = world.agents[1].truth.instances.iter_mut().find(|it| it.instance.as_str() == "broker-a").unwrap();
    slave.state = State::NotReady;
    world.publish(1);
    for _ in 0..20 {
        world.everybody_in_turn();
    }
    assert!(world.agents[0].record.is_none() && world.agents[0].permission.values().all(|it| it == "6"));
    let waits = world.agents[0].turns.values().filter_map(|turn| turn.waits.as_ref()).next().unwrap();
    assert_eq!(waits.what, "the slave of broker-a on vm2 is not ready");
    assert_eq!(world.moved.len(), 3);
    let slave = world.agents[1].truth.instances.iter_mut().find(|it| it.instance.as_str() == "broker-a").unwrap();
    slave.state = State::Ready;
    for _ in 0..200 {
        world.everybody_in_turn();
    }
    assert!(world.is_over());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, failure_persistence: None, ..ProptestConfig::default() })]

    /// Holds for any order of the agents' observations and steps, and for any crash or change in between.
    #[test]
    fn no_two_restarts_overlap_and_the_roll_out_ends(
        hosts in 2_usize..4,
        mode in 0_usize..4,
        pending in any::<u16>(),
        lost in 0_usize..3,
        events in proptest::collection::vec((0_u8..100, any::<u8>(), any::<u8>()), 0..400),
    ) {
        let hosts = if mode == 0 { hosts } else { 3 };
        let mut world = World::in_mode(["2m-2s-sync", "controller", "dledger", TWO_ON_TWO][mode], hosts);
        let all = world.agents.iter_mut().flat_map(|agent| &mut agent.truth.instances).enumerate();
        all.for_each(|(index, it)| it.restart_pending = pending & (1 << index) != 0);
        (0..hosts).for_each(|at| world.publish(at));
        for (kind, one, two) in events {
            let (at, other) = (usize::from(one) % hosts, usize::from(two) % hosts);
            match kind {
                0..20 => {
                    world.look(at);
                    world.step(at);
                    world.publish(at);
                }
                20..40 => world.look(at),
                40..65 => world.step(at),
                65..70 => world.publish(at),
                70..75 => world.fetch(at, other),
                75..90 => world.start(at),
                90 => world.crash(at, usize::from(two)),
                91 => world.agents[at].alive = false,
                92..94 => world.restart_agent(at),
                94 => world.other_file(at, two % 2),
                95 => world.wish(at, usize::from(two), Verb::Restart),
                96 => world.wish(at, usize::from(two), Verb::Stop),
                97 => world.agents[at].held.clear(),
                98 if mode == 0 => world.wish(at, 1, Verb::HandOver),
                _ => {
                    // A restart without a new file: another Java, or more memory.
                    let instances = &mut world.agents[at].truth.instances;
                    let which = usize::from(two) % instances.len();
                    instances[which].restart_pending = true;
                }
            }
            prop_assert_eq!(world.check(), Ok(()));
        }
        // The loss of a host must not leave another host's master drained.
        world.agents[lost % hosts].alive = false;
        let left: Vec<usize> = (0..hosts).filter(|at| world.agents[*at].alive).collect();
        for _ in 0..100 {
            world.everybody_in_turn();
            prop_assert_eq!(world.check(), Ok(()));
        }
        for at in left {
            prop_assert!(world.read_only(at).is_empty(), "{:?}", world.agents[at].record);
        }
        for at in 0..hosts {
            world.restart_agent(at);
            world.other_file(at, 7);
        }
        for _ in 0..1000 {
            if world.is_over() {
                break;
            }
            // Start what was stopped, because no turn begins before that.
            world.agents.iter_mut().for_each(|agent| agent.held.clear());
            world.everybody_in_turn();
        }
        prop_assert!(world.is_over(), "{:?}", world.agents.iter().map(|a| (&a.record, &a.turns)).collect::<Vec<_>>());
    }
}
