//! Simulates promotions, replacements and edited files in any order, while hosts are lost and come back. Documents,
//! placements and the checks of a broker's place are the real code; a store is a list of numbers. `make sim` runs many
//! more seeds; `SEED=n make sim` replays one.
#![allow(clippy::unwrap_used, clippy::panic, clippy::disallowed_macros)]

mod operator;
mod world;

use world::{Broken, World};

const STEPS: usize = 60;

fn number(name: &str) -> Option<u64> {
    #[allow(clippy::disallowed_methods)]
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name}={text} is no number")))
}

/// Returns the number of committed changes, or the violation with its trace.
fn run(seed: u64, broken: Broken) -> Result<usize, String> {
    let mut random = fastrand::Rng::with_seed(seed);
    let slaves = 1 + usize::from(seed.is_multiple_of(4));
    let mut world = World::new(1 + slaves + random.usize(0..3), slaves, broken);
    for _ in 0..STEPS {
        operator::step(&mut world, &mut random);
        world.settle(&mut random);
        world.check().map_err(|violation| format!("{}\n{violation}", world.trace.join("\n")))?;
    }
    Ok(world.commits)
}

#[test]
fn no_order_of_changes_and_losses_hides_a_message_or_makes_a_second_master() {
    if let Some(seed) = number("SEED") {
        return assert_eq!(run(seed, Broken::Nothing).err(), None);
    }
    let seeds = number("SEEDS").unwrap_or(500);
    let mut commits = 0;
    for seed in 0..seeds {
        commits += run(seed, Broken::Nothing).unwrap_or_else(|why| panic!("{why}\nreplay it with SEED={seed}"));
    }
    // A run without changes proves nothing.
    assert!(commits as u64 > 3 * seeds, "{commits}");
}

/// A simulation that cannot fail proves nothing. Each of these faults is injected on purpose, and must be found.
#[test]
fn what_is_done_wrong_on_purpose_is_found() {
    for broken in
        [Broken::TimelineIgnored, Broken::PlaceNotAsked, Broken::EditMovesMasters, Broken::NeverInSyncPromoted]
    {
        let found = (0..20_000).find(|seed| run(*seed, broken).is_err());
        println!("{broken:?} is found by seed {found:?}");
        assert!(found.is_some(), "{broken:?}");
    }
}
