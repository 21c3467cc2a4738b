//! Takes a change back at any moment of its roll-out. Nobody types another command.

use crate::{
    commands::Command,
    schedule,
    world::{Checked, World},
};
use std::time::Duration;

const HOUR: Duration = Duration::from_secs(3600);

pub fn cluster(seed: u64) -> World {
    schedule::cluster_with(seed, Some("auto"), "5.5.0")
}

pub fn play(world: &mut World, _: u64) -> Checked {
    world.run_until(HOUR, World::is_whole)?;
    world.run(8)?;
    world.clients.expects_no_failure = true;
    let (before, confirm_within) = (world.document().text().to_owned(), world.random.bool().then_some(HOUR));
    let ([one, other], ticks) = ([(); 2].map(|()| world.any_member()), world.random.u32(2..120));
    let is_applied = world.command(one, &Command::Apply { confirm_within }, 0);
    world.run(ticks)?;
    if world.hosts.iter().any(|it| it.agent.record.is_some()) {
        world.count("rollback during a turn");
    }
    if !is_applied || !world.command(other, &Command::Rollback, 0) || world.document().text() != before {
        return Err("the change or its rollback is refused".to_owned());
    }
    if !world.run_until(HOUR / 2, World::is_whole)? {
        return Err("the rollback does not end ready".to_owned());
    }
    world.recover()
}
