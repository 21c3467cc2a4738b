//! Time limits and failures that the simulation cannot tell from harmless replays.
#![allow(clippy::unwrap_used)]

use super::*;
use crate::admission::{
    elected::{Epoch, Leader},
    offsets::Offsets,
    rewind::Rewind,
};

const EPOCHS: [Epoch; 2] = [Epoch { epoch: 1, start_offset: 0 }, Epoch { epoch: 2, start_offset: 700 }];

fn table(group: &str, offset: i64) -> Offsets {
    [(format!("T@{group}"), [(0, offset)].into())].into()
}

/// A master whose queue stood at 40 at the fork, at second 0. Its consumer is at 56.
struct Master {
    role: Role,
    has_all_groups: bool,
    memory: Memory,
    order: Option<Rewind>,
    offsets: Offsets,
    fails: fn(&Request) -> bool,
}

impl Master {
    fn new() -> Self {
        let (order, offsets) = (Some(Rewind::of_new_master(700, Timestamp(0))), table("g", 56));
        Self { role: Role::Master, has_all_groups: false, memory: Memory::default(), order, offsets, fails: |_| false }
    }

    /// Runs a pass, and returns its requests.
    fn pass(&mut self, second: u64) -> Vec<Request> {
        let facts = Facts {
            now: Duration::from_secs(second),
            clock: Timestamp(second * 1000),
            role: self.role,
            has_controllers: self.role == Role::Member,
            // The report of a member that was elected just now is older than that.
            report: Some((if self.role == Role::Member { Role::Slave } else { Role::Master }, true)),
            has_all_groups: self.has_all_groups,
            method: Some(Method::AtNextPull),
            log: Some(0..900),
        };
        let (mut requests, mut answers) = (Vec::new(), Vec::new());
        while let Some(request) = step(&facts, &mut self.memory, &answers) {
            answers.push(if (self.fails)(&request) { Answer::Failure } else { self.answer(request.clone()) });
            requests.push(request);
        }
        requests
    }

    fn answer(&mut self, request: Request) -> Answer {
        match &request {
            Request::AddOrder(order) => self.order = Some(order.clone()),
            Request::Advance { next, .. } => self.order.clone_from(next),
            Request::Reset { resets, .. } => resets.iter().for_each(|it| it.enter(&mut self.offsets)),
            _ => {}
        }
        match request {
            Request::Epochs => Answer::Epochs((EPOCHS.to_vec(), true)),
            Request::Leader => Answer::Leader((Leader::Own, None)),
            Request::ReadEpoch => Answer::Epoch(Some(EPOCHS[0])),
            Request::ReadOrder => Answer::Order(self.order.clone()),
            Request::FirstTime(_) => Answer::Time(Some(Timestamp(0))),
            Request::Offsets => Answer::Offsets(self.offsets.clone()),
            Request::Forks(_, queues) => Answer::Forks(queues.into_iter().map(|it| (it, 40)).collect()),
            Request::Reset { resets, .. } => Answer::Resets(resets.into_iter().map(|it| (it, true)).collect()),
            _ => Answer::Done,
        }
    }

    fn is_fenced_after(&mut self, second: u64) -> bool {
        self.pass(second);
        self.order.as_ref().unwrap().is_fence()
    }
}

#[test]
fn a_failing_order_fences_for_two_minutes_and_lasts_two_more_once_it_is_applied() {
    let mut master = Master { fails: |it| matches!(it, Request::Reset { .. }), ..Master::new() };
    assert_eq!([0, 119, 120].map(|at| master.is_fenced_after(at)), [true, true, false]);
    assert!(master.order.as_ref().unwrap().warning().is_some());
    master.fails = |_| false;
    assert_eq!([200, 319].map(|at| master.is_fenced_after(at)), [false; 2]);
    master.pass(320);
    assert_eq!((master.order, master.offsets), (None, table("g", 40)));
}

#[test]
fn an_order_replays_at_most_five_minutes_unasked() {
    for (second, offset) in [(300, 40), (301, 56)] {
        let mut master = Master::new();
        assert!(!master.is_fenced_after(second));
        let is_held = master.pass(second).iter().any(|it| matches!(it, Request::Hold(held) if held.messages == 16));
        assert_eq!((master.offsets, is_held), (table("g", offset), offset == 56));
    }
}

/// It has read from a former master until now, and comes over with offsets of that branch.
#[test]
fn a_late_order_sets_a_consumer_at_the_fork_and_releases_it_if_it_stays_away() {
    let mut master = Master { offsets: table("g", 40), ..Master::new() };
    master.pass(301);
    let is_set =
        |it: &Request| matches!(it, Request::Reset { resets, .. } if resets.iter().map(|it| it.offset).eq([40]));
    assert!(master.pass(301).iter().any(is_set));
    assert!(master.pass(421).iter().any(|it| matches!(it, Request::ReleaseIdle(all) if all.len() == 1)));
}

#[test]
fn a_group_that_appears_late_goes_back_once() {
    let mut master = Master::new();
    master.pass(0);
    for expected in [40, 50] {
        master.offsets = table("late", 50);
        master.pass(30);
        assert_eq!(master.offsets, table("late", expected));
    }
}

#[test]
fn a_group_that_begins_after_a_planned_election_stays_where_it_is() {
    for (has_all_groups, expected) in [(true, 50), (false, 40)] {
        let mut master = Master { role: Role::Member, has_all_groups, order: None, ..Master::new() };
        master.pass(0);
        assert_eq!(master.offsets, table("g", 40));
        master.offsets = table("late", 50);
        master.pass(30);
        assert_eq!(master.offsets, table("late", expected));
    }
}

#[test]
fn a_second_order_for_the_same_fork_moves_the_consumer_again() {
    let mut first = Master::new();
    first.pass(0);
    let mut second = Master { memory: first.memory, ..Master::new() };
    second.pass(1);
    assert_eq!(second.offsets, table("g", 40));
}

#[test]
fn only_the_precautions_for_consumers_that_stayed_away_are_released() {
    let offsets = [("away", 30), ("back", 30), ("beyond", 56)].into_iter().flat_map(|(group, at)| table(group, at));
    let mut master = Master { offsets: offsets.collect(), ..Master::new() };
    master.pass(0);
    master.offsets.extend(table("back", 35));
    let is_release =
        |it: &Request| matches!(it, Request::ReleaseIdle(all) if all.iter().map(|it| &it.group).eq(["away"]));
    assert!(master.pass(120).iter().any(is_release));
}

#[test]
fn an_unreadable_epoch_orders_one_rewind_and_is_overwritten_after_two_minutes() {
    let mut master = Master { role: Role::Member, order: None, fails: |it| *it == Request::ReadEpoch, ..Master::new() };
    let passes = [0, 9, 10, 119, 120, 121].map(|at| master.pass(at));
    let orders = passes.each_ref().map(|it| it.iter().any(|it| matches!(it, Request::AddOrder(_))));
    assert_eq!(orders, [false, false, true, false, false, false]);
    let writes = passes.map(|it| it.contains(&Request::WriteEpoch(EPOCHS[1])));
    assert_eq!((writes, master.offsets), ([false, false, false, false, true, false], table("g", 40)));
}

#[test]
fn an_elected_master_is_not_fenced_for_its_rewind() {
    let mut master = Master { role: Role::Member, order: None, fails: |it| *it == Request::Offsets, ..Master::new() };
    assert!(!master.is_fenced_after(0));
}
