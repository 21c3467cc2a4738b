//! Faults between a fork and the end of its rewind: requests fail, the agent is late, the consumer is away, and the master
//! changes again. The consumer has always read a message that the next master lacks.

use crate::{
    commands::Command,
    conversions,
    rewind::RewindFaults,
    second_faults::{LIMIT, ensure},
    world::{Checked, World, index},
};
use rocketmq_agent_domain::topology::Mode;

pub use conversions::cluster;

pub fn play(world: &mut World, seed: u64) -> Checked {
    world.run(50)?;
    let is_elected = seed % 3 == 1;
    if is_elected {
        ensure(world.command(0, &Command::Convert(Mode::Controller), 0), "a whole cluster refuses its conversion")?;
        world.recover()?;
        world.run(40)?;
    }
    world.rewind_faults = RewindFaults {
        percent: world.random.choice([0, 10, 30]).unwrap(),
        lacks_pending_resets: !is_elected && world.random.bool(),
        ..RewindFaults::none(seed)
    };
    let group = world.any_group();
    let members = Vec::from_iter(world.placement().members(&group).map(|seat| index(&seat.host)));
    for _ in 0..world.random.u8(1..3) {
        let Some(master) = world.newest_master(group.as_str()) else { break };
        let next = if is_elected { members[usize::from(members[0] == master)] } else { master };
        fork(world, group.as_str(), master, next)?;
        let ticks = world.random.choice([3, 20, 45, 120]).unwrap();
        world.run(ticks)?;
        if world.random.bool() {
            relent(world, next);
            world.pause(45)?;
        }
    }
    world.recover()
}

/// Takes the power of a master whose page cache the consumer has read, and hinders the rewind on the `next` one.
fn fork(world: &mut World, group: &str, master: usize, next: usize) -> Checked {
    world.has_slow_slaves = true;
    world.run(2)?;
    world.switch_off(master, false);
    world.has_slow_slaves = false;
    match world.random.u8(0..3) {
        0 => world.stop_consumer(),
        1 => world.clients.is_consumer_paused = true,
        _ => {}
    }
    if next == master {
        world.boot(master);
    }
    match world.random.u8(0..3) {
        0 => {
            world.event(next, "late agent");
            world.kill_agent(next);
        }
        1 => world.rewind_faults.busy_host = Some(next),
        _ => {}
    }
    world.run_until(LIMIT, |world| world.newest_master(group).is_some())?;
    if next != master {
        world.boot(master);
    }
    Ok(())
}

fn relent(world: &mut World, at: usize) {
    world.note(at, "nothing hinders its rewind");
    world.rewind_faults.busy_host = None;
    if !world.hosts[at].has_agent {
        world.start_agent(at);
    }
    if world.random.bool() {
        (world.clients.is_consumer_paused, world.clients.is_consumer_absent) = (false, false);
    }
}
