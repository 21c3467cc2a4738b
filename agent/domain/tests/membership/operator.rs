//! What operators do to a cluster, and what happens to its hosts. An operator declares a host lost only if it is off.

use crate::world::{Broken, World, file, name, read};
use rocketmq_agent_domain::{
    operations::membership::{Operation, promotions},
    placement::{
        lineage::{keeps_a_copy, keeps_masters, keeps_who_hands_over},
        place,
    },
    vocabulary::{BrokerName, HostName},
};

pub fn step(world: &mut World, random: &mut fastrand::Rng) {
    let hosts: Vec<HostName> =
        read(world.newest.document().text()).unwrap().hosts.iter().map(|it| it.name.clone()).collect();
    let host = random.choice(&hosts).unwrap().clone();
    match random.u8(0..12) {
        0..=2 => {
            // One host at a time: surviving the loss of both members at once needs SYNC_FLUSH
            // (docs/concepts/guarantees.md).
            if world.is_quiet() && hosts.iter().all(|host| world.is_up(host)) {
                world.lose_power(&host);
            }
        }
        3..=5 => {
            let off: Vec<HostName> =
                world.nodes.iter().filter(|(_, node)| !node.is_up).map(|(host, _)| host.clone()).collect();
            random.choice(&off).into_iter().for_each(|host| world.boot(host));
        }
        6 | 7 => promote(world, random),
        8 => replace(world, &host, random.bool()),
        9 => {
            let new = name(world.nodes.len() + 1);
            let more: Vec<HostName> = hosts.iter().cloned().chain([new.clone()]).collect();
            if hosts.len() < 5 && edit(world, &more, None) {
                world.install(new);
            }
        }
        10 => {
            let fewer: Vec<HostName> = hosts.iter().filter(|it| **it != host).cloned().collect();
            edit(world, &fewer, None);
        }
        _ => {
            let groups = random.usize(1..=hosts.len());
            edit(world, &hosts, Some(groups));
        }
    }
}

/// Applies an edited file; returns whether it was committed.
fn edit(world: &mut World, hosts: &[HostName], groups: Option<usize>) -> bool {
    let text = file(hosts, world.slaves, groups);
    let Some(topology) = read(&text) else { return false };
    let Ok(placement) = place(&topology, Some(world.placement())) else { return false };
    let moves = keeps_masters(world.placement(), &topology, &placement).is_err();
    let has_all = |group: &BrokerName, host: &HostName| world.serves(group, host) || world.is_in_sync(group, host);
    let keeps = keeps_a_copy(world.placement(), &placement, |host| world.is_up(host), has_all).is_ok();
    let hands_over =
        keeps_who_hands_over(world.placement(), &placement, |group, host| world.serves(group, host)).is_err();
    keeps
        && !hands_over
        && (!moves || world.broken == Broken::EditMovesMasters)
        && world.commit(text, placement, None, "edit")
}

fn promote(world: &mut World, random: &mut fastrand::Rng) {
    let groups: Vec<BrokerName> = world.placement().brokers.iter().map(|seat| seat.group.clone()).collect();
    let group = random.choice(&groups).unwrap().clone();
    let master = world.placement().master(&group).cloned();
    let lost = master.filter(|master| !world.is_up(master));
    let to = heir(world, &group);
    carry_out(world, Operation::Promote { group, to, is_lost: lost.is_some() }, lost);
}

/// Returns the slave with the longest log of the newest timeline.
fn heir(world: &World, group: &BrokerName) -> Option<HostName> {
    let slaves = world.placement().slaves(group).map(|seat| &seat.host).filter(|host| world.is_up(host));
    let longest = slaves.max_by_key(|host| {
        let store = world.nodes[*host].stores.get(group);
        store.map(|store| (store.timeline, store.was_in_sync, store.log.len()))
    });
    longest.cloned()
}

/// Replaces a host that is off, by itself or by a new one.
fn replace(world: &mut World, lost: &HostName, by_itself: bool) {
    if world.is_up(lost) {
        return;
    }
    let by = if by_itself { lost.clone() } else { name(world.nodes.len() + 1) };
    let address = format!("10.0.0.{}", &by.as_str()[2..]).parse().unwrap();
    let masters = world.placement().masters_on(lost);
    let heirs = masters.filter_map(|group| Some((group.clone(), heir(world, group)?))).collect();
    let operation = Operation::Replace { lost: lost.clone(), by: by.clone(), address, heirs };
    if carry_out(world, operation, Some(lost.clone())) {
        world.install(by);
    }
}

fn carry_out(world: &mut World, operation: Operation, lost: Option<HostName>) -> bool {
    let text = world.newest.document().text().to_owned();
    let next = operation.carried_out(&text, &read(&text).unwrap(), world.placement());
    let Ok((text, placement)) = next else { return false };
    // As in the real command, a slave can take over only if it answers and has had every message.
    let can_take_over = |(group, host): (&BrokerName, &HostName)| {
        world.is_in_sync(group, host) || world.is_up(host) && world.broken == Broken::NeverInSyncPromoted
    };
    let mut promoted = promotions(world.placement(), &placement).map(|(group, timeline)| (group, &timeline.from));
    let can_be_done = promoted.all(can_take_over);
    drop(promoted);
    if !can_be_done {
        return false;
    }
    world.commit(text, placement, lost.as_ref(), &format!("{operation:?}"))
}
