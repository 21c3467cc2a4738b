//! Second faults that hit a group in a narrow state, which [`crate::schedule`] seldom reaches.

use crate::{
    commands::Command,
    world::{Checked, World, index},
};
use rocketmq_agent_domain::admission::finding::TAIL_REPAIR;
use std::time::Duration;

pub const LIMIT: Duration = Duration::from_secs(300);

/// A group, and the hosts of its members.
pub struct Pair {
    pub group: String,
    pub master: usize,
    pub slave: usize,
}

pub type Story = fn(&mut World, &Pair) -> Checked;

pub fn ensure(holds: bool, rule: &str) -> Checked {
    holds.then_some(()).ok_or_else(|| rule.to_owned())
}

pub fn play(world: &mut World, seed: u64) -> Checked {
    let stories: [Story; _] =
        [broken_repair, unwatched_fork, lone_master, drained_survivor, early_clock, lost_upgrade, slow_slave];
    play_one(world, seed, &stories)
}

/// Plays the seed's story on any group. Three seeds in a row have the same one, on each shape of a cluster.
pub fn play_one(world: &mut World, seed: u64, stories: &[Story]) -> Checked {
    world.run(50)?;
    let (group, placement) = (world.any_group(), world.placement());
    let (master, slave) = (placement.master(&group).unwrap(), &placement.slaves(&group).next().unwrap().host);
    let pair = Pair { group: group.to_string(), master: index(master), slave: index(slave) };
    stories[seed as usize / 3 % stories.len()](world, &pair)?;
    world.recover()
}

/// The slave's host goes while the master takes its tail back, and the master's host boots once more.
fn broken_repair(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.switch_off(*master, false);
    world.run(4)?;
    world.boot(*master);
    let repairs =
        |world: &World| world.hosts[*master].units[group].pending.as_ref().is_some_and(|it| TAIL_REPAIR.is(it));
    let is_interrupted = world.run_until(LIMIT, repairs)?;
    if is_interrupted {
        world.event(*master, "repair interrupted");
    }
    world.switch_off(*slave, true);
    world.switch_off(*master, true);
    world.boot(*master);
    world.run(40)?;
    ensure(
        !is_interrupted || world.ask(*master, *master, group).is_none(),
        "a master starts in the middle of its repair",
    )
}

/// A slave of another branch connects while no agent can stop it.
fn unwatched_fork(world: &mut World, Pair { master, slave, .. }: &Pair) -> Checked {
    world.switch_off(*master, false);
    world.kill_agent(*slave);
    world.cut_off(*slave);
    world.boot(*master);
    world.run(40)?;
    world.hosts[*slave].is_cut_off = false;
    world.run(30)
}

/// A master acknowledges alone, and is then cut off.
fn lone_master(world: &mut World, Pair { master, slave, .. }: &Pair) -> Checked {
    world.switch_off(*slave, true);
    world.run(10)?;
    world.cut_off(*master);
    world.boot(*slave);
    world.run(30)
}

/// Liveness rule 3: an undrain needs neither the lost host nor the end of a trial.
fn drained_survivor(world: &mut World, Pair { master, slave, .. }: &Pair) -> Checked {
    let host = world.hosts[*slave].name.clone();
    world.command(*slave, &Command::Drain { host: host.clone(), keep: true }, 0);
    world.run(20)?;
    if world.random.bool() {
        world.command(*slave, &Command::Apply { confirm_within: Some(3 * LIMIT) }, 0);
    }
    world.pause(30)?;
    world.switch_off(*master, false);
    world.pause(30)?;
    let ends = world.command(*slave, &Command::Undrain(host), 0)
        && world.run_until(LIMIT, |world| world.hosts[*slave].drained().is_none())?;
    ensure(ends, "a drain does not end while the other host is lost")
}

/// A clock steps back while a master is drained for its turn.
fn early_clock(world: &mut World, Pair { group, master, .. }: &Pair) -> Checked {
    world.command(*master, &Command::Switchover(group.parse().unwrap()), 0);
    if world.run_until(LIMIT, |world| world.ask(*master, *master, group).is_some_and(|it| it.is_read_only))? {
        world.pause(8)?;
        world.event(*master, "clock set back in a turn");
        world.hosts[*master].skew -= 10_800_000;
    }
    Ok(())
}

/// Liveness rule 3: a promotion ends an upgrade, which would otherwise hold back every other operation.
fn lost_upgrade(world: &mut World, Pair { master, .. }: &Pair) -> Checked {
    world.command(*master, &Command::Upgrade { version: "5.5.0".parse().unwrap(), canary: None }, 0);
    world.pause(60)?;
    world.switch_off(*master, false);
    world.run(35)?;
    world.promote_lost(*master)?;
    match world.placement().timelines.is_empty() || world.document().upgrade().is_none() {
        true => Ok(()),
        false => Err("an upgrade still waits for the lost host after a promotion".to_owned()),
    }
}

/// Liveness rule 5: a slave that is connected and far behind stops no master.
fn slow_slave(world: &mut World, Pair { group, .. }: &Pair) -> Checked {
    world.has_slow_slaves = true;
    world.run(25)?;
    world.has_slow_slaves = false;
    world.clients.streaks.get(group).map(drop).ok_or_else(|| "a slow slave stops its master's sends".to_owned())
}
