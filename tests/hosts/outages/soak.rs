//! Tests power losses at random moments. `SOAK` sets their number, and `SEED` repeats a schedule.

use crate::{
    bench::number,
    commit_logs::{GROUPS, all_logs_agree},
    lab::Lab,
    power::until_back,
    workload::Workload,
};
use std::{
    ops::Range,
    thread,
    time::{Duration, Instant},
};

/// The hosts and the random numbers that decide what happens to them.
struct Storm<'a> {
    lab: &'a mut Lab,
    random: fastrand::Rng,
    losses: u32,
}

impl Storm<'_> {
    /// Lets a random time pass, in seconds. The moment must not depend on the cluster's state, so nothing is polled.
    fn pass(&mut self, seconds: Range<u64>) {
        thread::sleep(Duration::from_millis(self.random.u64(seconds.start * 1000..seconds.end * 1000)));
    }

    fn lose(&mut self, host: usize) {
        self.lab.vms[host].power_off();
        self.losses += 1;
    }

    /// Boots both hosts in a random order. Sometimes the first one has given up waiting when the second one comes.
    fn boot_both(&mut self) {
        let first = self.random.usize(..2);
        self.lab.vms[first].boot();
        let apart = if self.random.u8(..8) == 0 { 90..150 } else { 0..10 };
        self.pass(apart);
        self.lab.vms[1 - first].boot();
    }

    /// Cuts the power once or twice, and leaves both hosts on. Returns what happened.
    fn strike(&mut self, may_strike_twice: bool) -> &'static str {
        let (host, kind) = (self.random.usize(..2), if may_strike_twice { self.random.u8(..4) } else { 0 });
        self.lose(host);
        match kind {
            0 => {
                self.pass(0..20);
                self.lab.vms[host].boot();
                "one host"
            }
            1 | 2 => {
                self.pass(if kind == 1 { 1..10 } else { 15..35 });
                self.lose(1 - host);
                self.boot_both();
                if kind == 1 { "both hosts, seconds apart" } else { "one host while the other is away" }
            }
            _ => {
                self.lab.vms[host].boot();
                self.pass(1..25);
                let second = self.random.usize(..2);
                self.lose(second);
                self.lab.vms[second].boot();
                "one host during a recovery"
            }
        }
    }
}

pub fn power_losses_at_random_moments_lose_and_skip_nothing(lab: &mut Lab) {
    let (times, seed) = (number("SOAK", 50), number("SEED", fastrand::u32(..)));
    println!("  SOAK={times} SEED={seed}");
    let (mut clients, began) = (Workload::start(lab, "soak"), Instant::now());
    let mut storm = Storm { lab, random: fastrand::Rng::with_seed(seed.into()), losses: 0 };
    while storm.losses < times {
        let what = storm.strike(storm.losses + 1 < times);
        // Most losses hit a cluster that has not recovered from the last one.
        if storm.random.u8(..3) == 0 {
            storm.lab.until_ready();
            GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 100));
            storm.pass(0..5);
        } else {
            storm.pass(10..45);
        }
        let (seconds, acknowledged) = (began.elapsed().as_secs(), &clients.ledger().by_group);
        println!("  {seconds} s, {} of {times} losses: {what}; acknowledged so far: {acknowledged:?}", storm.losses);
    }
    lab.until_ready();
    GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 200));
    clients.all_is_delivered(lab);
    all_logs_agree(lab);
}

/// This is the one exception to the promise: what neither disk has is gone.
pub fn both_hosts_that_lose_their_power_in_one_instant_skip_nothing(lab: &mut Lab) {
    let mut clients = Workload::start(lab, "instant");
    for _ in 0..3 {
        thread::scope(|scope| lab.vms.iter_mut().for_each(|vm| drop(scope.spawn(|| vm.power_off()))));
        until_back(lab, &["vm1", "vm2"]);
        GROUPS.iter().for_each(|group| clients.until_acknowledged_by(group, 500));
    }
    let lost = clients.nothing_is_skipped(lab).lost.len();
    println!("  three losses of both hosts in one instant cost {lost} acknowledged messages, at 200 sends a second");
    all_logs_agree(lab);
}
