//! The campaign without faults: an administrator acts at random for `MINUTES`. `SEED` repeats a run.

use super::{
    day::Day,
    deletions::{add_reader, fill, refill},
    switchovers::{Changes, switch_over},
};
use crate::{
    aged::past::{GROUP, delete, delivers, mqadmin, slave_host},
    bench::number,
    lab::Lab,
    operations::ok,
};
use std::time::{Duration, Instant};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Act {
    DeleteTopic,
    DeleteGroup,
    ChangeTables,
    Switchover,
    RefillTopic,
    RestartSlave,
}

/// Returns all acts in a random order. With controllers, the last two need a drain, which is then a person's choice.
fn draw(random: &mut fastrand::Rng, lab: &Lab) -> Vec<Act> {
    use Act::*;
    let mut all = vec![DeleteTopic, DeleteGroup, ChangeTables, Switchover, RefillTopic, RestartSlave];
    all.truncate(if lab.mode == "controller" { 4 } else { 6 });
    random.shuffle(&mut all);
    all
}

fn carry_out(act: Act, lab: &Lab, day: &mut Day, name: &str, changes: &mut Vec<Changes>) {
    match act {
        Act::DeleteTopic => day.without_consumer(|| {
            fill(lab, name, "old", 30);
            delete(lab, name);
        }),
        Act::DeleteGroup => {
            fill(lab, name, "old", 30);
            add_reader(lab, name, name);
            mqadmin(lab, &format!("deleteSubGroup -c DefaultCluster -g {name}"));
        }
        Act::ChangeTables | Act::Switchover => {
            let next = Changes(name.to_owned());
            next.prepare(lab);
            match act {
                Act::Switchover => drop(day.switching(lab, || switch_over(lab, &next))),
                _ => next.make(lab, &lab.broker(lab.master_of(GROUP), GROUP)),
            }
            changes.push(next);
        }
        Act::RefillTopic => {
            fill(lab, name, "old", 100);
            add_reader(lab, name, name);
            delivers(lab, name, &format!("{name}Reader"), &refill(lab, name));
        }
        Act::RestartSlave => {
            ok(lab.host(slave_host(lab)), &format!("restart {GROUP}"));
            lab.until_ready();
        }
    }
}

pub fn ordinary_administration_harms_no_client(lab: &mut Lab) {
    let seed = number("SEED", fastrand::u32(..1_000_000));
    let minutes = number("MINUTES", if lab.mode == "controller" { 15 } else { 30 });
    println!("  SEED={seed}");
    let (mut random, mut day) = (fastrand::Rng::with_seed(seed.into()), Day::begin(lab, "month"));
    let (began, mut changes) = (Instant::now(), Vec::new());
    let acts = std::iter::repeat_with(|| draw(&mut random, lab)).flatten();
    for (number, act) in acts.take_while(|_| began.elapsed() < Duration::from_secs(60) * minutes).enumerate() {
        println!("  {} s: {act:?}", began.elapsed().as_secs());
        carry_out(act, lab, &mut day, &format!("Act{number}"), &mut changes);
        day.is_undisturbed(lab);
        changes.iter().for_each(|it| it.have_stayed(lab));
    }
    day.end(lab);
}
