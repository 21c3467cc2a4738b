//! Simulates whole clusters in mode `2m-2s-sync`, and their conversion: operations, two operators, dying agents, power losses, partitions and
//! clock steps. The decisions are the product's. RocketMQ, the hosts, the register and the adapters in `agent/src` are
//! models; each module says which is which. `make sim` runs many more seeds; `SEED=n make sim` replays one.

#![allow(clippy::unwrap_used, clippy::panic, clippy::disallowed_macros)]

mod admission;
mod agent;
mod broker;
mod clients;
mod commands;
mod converge;
mod conversions;
mod elections;
mod liveness;
mod probe;
mod register;
mod requests;
mod retention;
mod rewind;
mod rewind_faults;
mod rivals;
mod rollbacks;
mod schedule;
mod second_faults;
mod store;
mod store_faults;
mod takeovers;
mod terminal;
mod unreadable;
mod world;

use std::thread;
use world::{Checked, Tally, World};

const DEFAULT_SEEDS: u64 = 120;
/// From so many seeds on, the run uses all cores.
const LONG_RUN: u64 = 5_000;

/// Seeds with sequences that the first ones lack. After a change of the schedules, `make mutants` shows which are lost.
const RARE: &[u64] = &[
    278, 771, 981, 1067, 1218, 1751, 3060, 4679, 6177, 9510, 10916, 10931, 11220, 16698, 19302, 20136, 21150, 23663,
    25230, 25377, 25941, 29399, 29723, 36765, 37436, 40773, 57751,
];
const RARE_OF_REWINDS: &[u64] = &[11686];
const RARE_UNDER_RETENTION: &[u64] = &[1182, 1436, 3546, 8841, 12558, 14802, 15811, 17135, 17817, 18932];

/// What must have happened over the seeds. A run without it proves nothing.
const EXPECTED: &[&str] = &[
    "two hosts",
    "two hosts and a witness",
    "three hosts",
    "$ Drain",
    "$ Undrain",
    "$ Promote",
    "$ Recommission",
    "$ Abort",
    "$ Confirm",
    "drain ended",
    "drained host rebooted",
    "undrain without a majority",
    "switchover done",
    "rebalance done",
    "replace done",
    "host remove done",
    "group remove done",
    "upgrade done",
    "canary upgrade done",
    "rollback of an upgrade ended",
    "stop done",
    "start done",
    "trial reverted",
    "lost master promoted",
    "lost host replaced",
    "lost host rebuilt",
    "override",
    "emergency during a trial",
    "emergency during an operation",
    "operator overtaken",
    "agent dies",
    "power loss",
    "partition",
    "clock step",
    "permit Alone",
    "permit Repaired",
    "branch left",
    "message resent",
    "tail set aside",
    "consumer rewound",
    "fence CutOff",
    "sends came back by themselves",
    "sends came back by a command",
];
/// The same for conversions.
const EXPECTED_OF_CONVERSIONS: &[&str] = &[
    "conversion done",
    "conversion ended",
    "way back done",
    "FixQuorum(true)",
    "FixQuorum(false)",
    "election",
    "power loss",
    "partition",
    "agent dies",
];

/// Draws a cluster from a seed, and plays the seed on it.
type Story = (fn(u64) -> World, fn(&mut World, u64) -> Checked);

fn number(name: &str) -> Option<u64> {
    #[allow(clippy::disallowed_methods)]
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name}={text} is no number")))
}

/// Plays these seeds. Returns what happened, and the seeds that broke a rule.
fn play((cluster, story): Story, seeds: impl Iterator<Item = u64>) -> (Tally, Vec<u64>) {
    let (mut tally, mut failures) = (Tally::new(), Vec::new());
    for seed in seeds {
        let mut world = cluster(seed);
        if let Err(rule) = story(&mut world, seed) {
            println!("SEED={seed}: {}", rule.lines().next().unwrap());
            failures.push(seed);
        }
        add(&mut tally, world.tally);
    }
    (tally, failures)
}

fn add(sum: &mut Tally, more: Tally) {
    more.into_iter().for_each(|(what, count)| *sum.entry(what).or_default() += count);
}

#[test]
fn operations_and_faults_lose_no_message_and_leave_no_dead_end() {
    check((schedule::cluster, schedule::play), 1, EXPECTED);
}

#[test]
fn rare_sequences_break_no_rule() {
    check_rare((schedule::cluster, schedule::play), RARE);
}

#[test]
fn conversions_and_faults_lose_no_message_and_leave_no_dead_end() {
    check((conversions::cluster, conversions::play), 4, EXPECTED_OF_CONVERSIONS);
}

#[test]
fn second_faults_lose_no_message_and_leave_no_dead_end() {
    let expected = ["repair interrupted", "branch left", "fence CutOff", "clock set back in a turn"];
    check((schedule::cluster, second_faults::play), 4, &expected);
}

#[test]
fn takeovers_make_no_second_master_and_leave_no_tail_behind() {
    check(
        (schedule::cluster, takeovers::play),
        3,
        &["lost master promoted", "consumer rewound", "replace done", "host remove done", "heir resends"],
    );
}

#[test]
fn store_faults_make_no_empty_master_and_leave_no_dead_end() {
    let expected = [
        "short store",
        "older store",
        "expired copy",
        "store cut under a start",
        "store emptied under Java",
        "unread files deleted",
        "store set aside",
        "store replaced at any moment",
    ];
    check((schedule::cluster, store_faults::play), 4, &expected);
}

#[test]
fn unreadable_stores_and_notes_lose_no_message_and_leave_no_dead_end() {
    check(
        (schedule::cluster, unreadable::play),
        4,
        &["unreadable stores", "unreadable notes", "permit Alone", "message resent"],
    );
}

#[test]
fn rewind_faults_let_no_consumer_skip() {
    let expected = [
        "request of a rewind fails",
        "late agent",
        "rewind after an election",
        "rewind overdue",
        "rewind held",
        "$ Rewind instance",
        "reset of an absent consumer released",
    ];
    check((rewind_faults::cluster, rewind_faults::play), 2, &expected);
}

#[test]
fn rare_sequences_of_rewinds_break_no_rule() {
    check_rare((rewind_faults::cluster, rewind_faults::play), RARE_OF_REWINDS);
}

#[test]
fn retention_loses_no_younger_message_and_leaves_no_dead_end() {
    check((retention::cluster, schedule::play), 4, &["store set aside", "switchover done", "power loss"]);
}

#[test]
fn rare_sequences_under_retention_break_no_rule() {
    check_rare((retention::cluster, schedule::play), RARE_UNDER_RETENTION);
}

#[test]
fn a_rollback_at_any_moment_fails_no_send_and_ends_ready() {
    check((rollbacks::cluster, rollbacks::play), 8, &["rollback during a turn"]);
}

fn check_rare(story: Story, rare: &[u64]) {
    let seeds = number("SEED").map_or(rare.to_vec(), |seed| vec![seed]);
    assert_eq!(play(story, seeds.into_iter()).1, Vec::<u64>::new());
}

/// Plays a story on one in `share` of the seeds.
fn check(story: Story, share: u64, expected: &[&str]) {
    if let Some(seed) = number("SEED") {
        let mut world = story.0(seed);
        let outcome = story.1(&mut world, seed);
        println!("{}", world.trace.join("\n"));
        return outcome.unwrap_or_else(|rule| panic!("at {} s: {rule}", world.now.as_secs()));
    }
    let (first, count) = (number("FIRST_SEED").unwrap_or(0), number("SEEDS").unwrap_or(DEFAULT_SEEDS));
    let threads = if count < LONG_RUN { 1 } else { thread::available_parallelism().map_or(1, usize::from) };
    let (mut tally, mut failures) = (Tally::new(), Vec::new());
    thread::scope(|scope| {
        let share = |at| scope.spawn(move || play(story, (first..first + count / share).skip(at).step_by(threads)));
        for share in (0..threads).map(share).collect::<Vec<_>>() {
            let (happened, failed) = share.join().unwrap();
            add(&mut tally, happened);
            failures.extend(failed);
        }
    });
    println!("{} seeds: {tally:?}", count / share);
    assert!(failures.is_empty(), "these seeds break a rule; replay one with SEED=n: {failures:?}");
    let missing: Vec<_> = expected.iter().filter(|what| !tally.contains_key(**what)).collect();
    assert!(first > 0 || count < DEFAULT_SEEDS || missing.is_empty(), "this never happened: {missing:?}");
}
