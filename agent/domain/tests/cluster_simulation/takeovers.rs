//! Faults around a change of master, and while a host leaves.

use crate::{
    commands::Command,
    second_faults::{LIMIT, Pair, Story, ensure, play_one},
    world::{Checked, World},
};

pub fn play(world: &mut World, seed: u64) -> Checked {
    let stories: [Story; _] = [
        silent_agent,
        unwatched_successor,
        unwatched_predecessor,
        stalled_predecessor,
        reader_ahead,
        promoted_back,
        second_operator,
        lost_leaver,
        forked_leaver,
        unwatched_leaver,
        replacement,
        forked_group,
        resending_heir,
    ];
    play_one(world, seed, &stories)
}

pub fn promotion(group: &str) -> Command {
    Command::Promote { group: group.parse().unwrap(), accept_stale: false }
}

/// Only the agent of the master's host is away.
fn silent_agent(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.kill_agent(*master);
    world.pause(40)?;
    ensure(!world.command(*slave, &promotion(group), 0), "a master that answers counts as lost")
}

/// The old master returns while the agent of its successor is away.
fn unwatched_successor(world: &mut World, Pair { master, slave, .. }: &Pair) -> Checked {
    world.switch_off(*master, false);
    world.run(35)?;
    world.promote_lost(*master)?;
    world.kill_agent(*slave);
    world.boot(*master);
    world.run(45)
}

/// A master is given up in a partition. That ends before the heir starts, and no agent stops the old master.
fn unwatched_predecessor(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.cut_off(*master);
    world.run(10)?;
    world.command(*slave, &promotion(group), 0);
    world.kill_agent(*master);
    world.hosts[*master].is_cut_off = false;
    world.run(30)
}

/// The old master's agent answers, but is late to stop it.
fn stalled_predecessor(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.command(*slave, &promotion(group), 0);
    world.hosts[*master].is_stalled = true;
    world.run(15)?;
    world.hosts[*master].is_stalled = false;
    Ok(())
}

fn stale_promotion(group: &str) -> Command {
    Command::Promote { group: group.parse().unwrap(), accept_stale: true }
}

/// Boots a host whose member of a group stays stopped.
fn boot_without(world: &mut World, at: usize, group: &str) {
    world.boot(at);
    world.unit_mut(at, group).is_held = true;
}

/// Crashes a master whose consumer has read what only its page cache had. That consumer then rests.
fn crash_behind_reader(world: &mut World, master: usize) -> Checked {
    world.has_slow_slaves = true;
    world.run(1)?;
    world.switch_off(master, false);
    (world.has_slow_slaves, world.clients.is_consumer_paused) = (false, true);
    Ok(())
}

/// Lets the consumer go on when the next master has stored more than it has read.
fn read_late(world: &mut World) -> Checked {
    world.run(60)?;
    world.clients.is_consumer_paused = false;
    world.run(1)
}

fn reader_ahead(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    crash_behind_reader(world, *master)?;
    if world.hosts.len() == 2 {
        boot_without(world, *master, group);
    }
    world.run(10)?;
    ensure(world.command(*slave, &promotion(group), 0), "the slave of a crashed master is not promoted")?;
    read_late(world)
}

/// The heir of a crashed master never starts, and that master is promoted again.
fn promoted_back(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    crash_behind_reader(world, *master)?;
    world.run(10)?;
    world.unit_mut(*slave, group).is_held = true;
    ensure(world.command(*slave, &promotion(group), 0), "the slave of a crashed master is not promoted")?;
    world.boot(*master);
    world.run(10)?;
    ensure(world.command(*master, &stale_promotion(group), 0), "a former master is not promoted again")?;
    read_late(world)
}

fn second_operator(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.command(*master, &Command::Switchover(group.parse().unwrap()), 0);
    world.run(5)?;
    ensure(!world.command(*slave, &Command::Stop, 0), "two planned operations run at once")
}

/// A lost master's host is removed before it has rejoined.
fn lost_leaver(world: &mut World, Pair { master, slave, .. }: &Pair) -> Checked {
    world.switch_off(*master, false);
    world.run(35)?;
    world.promote_lost(*master)?;
    let removal = Command::RemoveHost(world.hosts[*master].name.clone());
    let leaves = world.placement().groups() > 2 && world.command(*slave, &removal, 0);
    ensure(!leaves || world.hosts[*master].has_named_tail, "a host leaves, and nobody is told of its tail")
}

/// Lets a running host begin to leave, until its own master has a successor. With two groups, it needs a replacement.
fn hand_over(world: &mut World, at: usize) -> Checked {
    let (host, by) = (world.hosts[at].name.clone(), format!("vm{}", world.hosts.len() + 1).parse().unwrap());
    let command =
        if world.placement().groups() > 2 { Command::RemoveHost(host) } else { Command::Replace { host, by } };
    let has_followed = |world: &World| world.hosts[at].units.values().any(|it| it.store.joined.is_some());
    ensure(world.command(at, &command, 0) && world.run_until(LIMIT, has_followed)?, "a host does not hand over")
}

/// A host that leaves falls silent with the only copy of a tail.
fn forked_leaver(world: &mut World, Pair { master, slave, .. }: &Pair) -> Checked {
    hand_over(world, *slave)?;
    world.switch_off(*master, false);
    world.switch_off(*slave, true);
    world.boot(*master);
    world.run(100)?;
    ensure(world.members().contains(slave), "a silent host leaves with a tail")
}

fn unwatched_leaver(world: &mut World, Pair { slave, .. }: &Pair) -> Checked {
    hand_over(world, *slave)?;
    world.kill_agent(*slave);
    world.run(100)?;
    ensure(world.members().contains(slave), "a host leaves while no agent can stop its slaves")
}

fn replacement(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    hand_over(world, *slave)?;
    ensure(world.run_until(2 * LIMIT, |world| !world.members().contains(slave))?, "a host does not leave")?;
    let is_alone = world.ask(*master, *master, group).is_some_and(|it| it.waits_for == 1);
    ensure(is_alone, "a host leaves while a master waits for its slave")
}

/// Begins to remove a group, whose master then goes on without messages that only the slave has. The slave's host is off.
fn fork_in_removal(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    let removal = Command::RemoveGroup { group: group.parse().unwrap(), leave_unread: false };
    ensure(world.command(*master, &removal, 0), "a group does not begin to leave")?;
    world.clients.is_consumer_paused = true;
    world.run(1)?;
    world.switch_off(*master, false);
    world.switch_off(*slave, true);
    world.boot(*master);
    world.clients.is_consumer_paused = false;
    world.run(60)
}

fn forked_group(world: &mut World, pair @ Pair { group, slave, .. }: &Pair) -> Checked {
    fork_in_removal(world, pair)?;
    boot_without(world, *slave, group);
    world.run(40)
}

/// The slave of a group that leaves is promoted before it has sent its tail again.
fn resending_heir(world: &mut World, pair @ Pair { group, master, slave }: &Pair) -> Checked {
    fork_in_removal(world, pair)?;
    world.boot(*slave);
    if world.run_until(LIMIT, |world| !world.hosts[*slave].units[group].store.resend.is_empty())? {
        world.switch_off(*master, true);
        boot_without(world, *master, group);
        world.run(10)?;
        ensure(world.command(*slave, &stale_promotion(group), 0), "a slave that resends is not promoted")?;
        world.event(*slave, "heir resends");
        world.unit_mut(*master, group).is_held = false;
    }
    world.run(40)
}
