//! Stores that are emptied, older than they were, or left behind by retention.

use crate::{
    commands::{Command, Order},
    second_faults::{LIMIT, Pair, Story, ensure, play_one},
    store::FILE,
    takeovers::promotion,
    world::{Checked, World},
};
use std::time::Duration;

pub fn play(world: &mut World, seed: u64) -> Checked {
    let stories: [Story; _] = [
        short_store,
        older_store,
        store_under_start,
        store_under_jvm,
        emptied_slave,
        unfit_heir,
        expired_slave,
        expired_master,
        expired_copy,
        any_moment,
        any_moment,
    ];
    play_one(world, seed, &stories)
}

/// The master boots with an empty or older store while its slave is away. Later a person puts the store back.
fn short_store(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.switch_off(*slave, true);
    world.pause(30)?;
    world.switch_off(*master, true);
    let (length, store) = (world.random.usize(0..3), world.unit_mut(*master, group).store.clone());
    world.unit_mut(*master, group).store.cut(length);
    if world.hosts.len() == 2 {
        // Of a young log, the agent knows only that it had messages.
        let young = &mut world.unit_mut(*master, group).store;
        young.cut(0);
        (young.reached, young.is_unclean) = (1, true);
    }
    world.event(*master, "short store");
    world.boot(*master);
    world.run(40)?;
    world.unit_mut(*master, group).store = store;
    Ok(())
}

/// The master acknowledges alone, and boots with an older store. Its slave is back, and lacks the rest too.
fn older_store(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.switch_off(*slave, true);
    world.run(60)?;
    world.switch_off(*master, true);
    let (store, shared) = (world.unit_mut(*master, group).store.clone(), world.unit_mut(*slave, group).store.log.len());
    let length = world.random.usize(1..shared + 5);
    world.unit_mut(*master, group).store.cut(length);
    world.event(*master, "older store");
    world.boot(*slave);
    world.run(20)?;
    if world.random.bool() {
        world.kill_agent(*slave);
    }
    world.boot(*master);
    world.run(40)?;
    world.switch_off(*master, true);
    world.unit_mut(*master, group).store = store;
    Ok(())
}

/// The master's store is emptied or restored between two steps of its start. Its slave has all messages.
fn store_under_start(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.switch_off(*master, true);
    world.run(3)?;
    let lost = if world.random.u8(0..3) == 0 { usize::MAX } else { world.random.usize(1..30) };
    (world.has_slow_answers, world.ambush) = (world.random.bool(), Some((world.random.usize(0..2), lost)));
    world.boot(*master);
    world.run_until(LIMIT, |world| world.hosts[*master].units[group].permit.is_some())?;
    let [own, other] = [master, slave].map(|at| world.hosts[*at].units[group].store.end());
    ensure(own >= other, "a master may start without what its slave has")
}

/// The master's store is emptied while Java starts. Later a person puts it back.
fn store_under_jvm(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    [slave, master].into_iter().for_each(|at| world.switch_off(*at, true));
    world.boot(*master);
    world.run_until(LIMIT, |world| world.hosts[*master].units[group].process.is_some())?;
    let store = world.unit_mut(*master, group).store.clone();
    world.unit_mut(*master, group).store.empty();
    world.event(*master, "store emptied under Java");
    world.run(8)?;
    ensure(world.ask(*master, *master, group).is_none(), "a master runs on an emptied store")?;
    world.unit_mut(*master, group).store = store;
    Ok(())
}

/// The slave boots with an emptied or older store, or after a power loss, and its master is lost.
fn emptied_slave(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    let kept = world.random.bool().then(|| world.random.usize(0..2));
    world.switch_off(*slave, kept.is_some());
    let store = &mut world.unit_mut(*slave, group).store;
    match kept {
        // Releases up to 0.2.0 noted no end.
        Some(0) => {
            store.empty();
            store.in_sync_end = None;
        }
        Some(length) => drop(store.cut(length)),
        None => store.in_sync_end = None,
    }
    world.switch_off(*master, true);
    world.boot(*slave);
    world.run(30)?;
    ensure(
        !world.command(*slave, &promotion(group), 0),
        "a slave that has lost messages is promoted as one that has all",
    )
}

/// The slave deletes unread files, as on a full disk, before a change of master or during its drain.
fn unfit_heir(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    world.clients.is_consumer_paused = true;
    world.run(3 * FILE as u32)?;
    let is_late = world.random.bool();
    if is_late {
        world.command(*master, &Command::Switchover(group.parse().unwrap()), 0);
        world.run(3)?;
    }
    let store = &mut world.unit_mut(*slave, group).store;
    store.start = (store.flushed - 1) / FILE * FILE;
    world.event(*slave, "unread files deleted");
    if !is_late {
        world.command(*master, &promotion(group), 0);
    }
    world.run(60)
}

/// The slave runs on in a partition that outlasts the retention.
fn expired_slave(world: &mut World, Pair { slave, .. }: &Pair) -> Checked {
    world.retention = Some(Duration::from_secs(120));
    world.cut_off(*slave);
    world.run(90)
}

/// A master that was lost for longer than the retention boots in a partition, and acknowledges. The heir's clock may be
/// three hours ahead.
fn expired_master(world: &mut World, Pair { master, slave, .. }: &Pair) -> Checked {
    world.hosts[*slave].skew += world.random.choice([0, 10_800_000]).unwrap();
    world.retention = Some(2 * LIMIT);
    world.switch_off(*master, false);
    world.run(35)?;
    world.promote_lost(*master)?;
    let ticks = world.random.u32(100..200);
    world.run(ticks)?;
    world.cut_off(*master);
    world.boot(*master);
    world.run(45)
}

/// The master boots with a copy of its store that is older than the retention. A power loss may have made its slave stale.
fn expired_copy(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    let length = world.unit_mut(*master, group).store.log.len();
    world.retention = Some(Duration::from_secs(120));
    world.run(90)?;
    world.retention = None;
    world.switch_off(*master, true);
    let store = &mut world.unit_mut(*master, group).store;
    store.start = 0;
    store.cut(length);
    store.clamp_offsets();
    world.event(*master, "expired copy");
    if world.random.bool() {
        world.switch_off(*slave, false);
        world.boot(*slave);
    }
    world.boot(*master);
    world.run(20)
}

/// A host boots with an emptied or older store at any moment of planned operations. The operator follows `explain`.
fn any_moment(world: &mut World, Pair { group, master, slave }: &Pair) -> Checked {
    for _ in 0..world.random.u8(1..3) {
        world.operate(World::planned_command);
        world.pause(40)?;
    }
    let at = *if world.random.bool() { master } else { slave };
    world.switch_off(at, true);
    world.waive_host(at);
    let (lost, store) = (world.random.usize(0..80), &mut world.unit_mut(at, group).store);
    match store.log.len().checked_sub(lost) {
        Some(length) => drop(store.cut(length)),
        None => store.empty(),
    }
    // A copy that reaches beyond the broker's last start was made while it ran, and has the file `abort`.
    store.is_unclean |= lost > 0 && (1..=store.end()).contains(&store.reached.max(store.seen));
    store.clamp_offsets();
    world.event(at, "store replaced at any moment");
    world.boot(at);
    world.run(40)?;
    let is_cure =
        |(_, it): &(usize, Command)| matches!(it, Command::Promote { .. } | Command::Order(Order::AcceptLoss, _));
    for (on, command) in world.remedies().into_iter().filter(is_cure) {
        if world.command(on, &command, 0) {
            break;
        }
    }
    Ok(())
}
