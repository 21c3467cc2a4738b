//! Draws the schedules of an old cluster: its administrator and its retention act among the faults, and between them.

use super::schedule::{
    Action::{self, *},
    Schedule, Shape, Step,
};
use fastrand::Rng;

/// These may meet any fault.
const CHORES: [(Action, u32); 6] = [(Recreate, 4), (Regroup, 1), (Widen, 2), (Reset, 1), (Wake, 1), (Rest, 3)];
/// These open an episode, because their result is known only in a whole cluster.
const OPENINGS: [(Action, u32); 3] = [(Expire, 2), (ExpireSlave, 2), (Users, 2)];
const PLANS: [(Action, u32); 4] = [(Switchover, 5), (Resync, 3), (Rebalance, 1), (Shutdown, 1)];
const HITCHES: [(Action, u32); 4] = [(SlowLink, 2), (Suspend, 1), (PowerLoss, 2), (Kill, 1)];

impl Shape {
    /// Returns the first episodes of a seed. One in three is that of a young cluster with chores added.
    pub fn draw_aged(&self, seed: u64, episodes: usize) -> Schedule {
        let mut random = Rng::with_seed(seed.rotate_left(32));
        let episode = |faults: Vec<Step>| {
            let mut steps = if random.u8(..3) == 0 { faults } else { self.working_day(&mut random) };
            steps.extend([(); 2].map(|()| self.step(&mut random, &CHORES)));
            steps.sort_by_key(|step| step.at);
            steps
        };
        Schedule(self.draw(seed, episodes).0.into_iter().map(episode).collect())
    }

    /// A backlog that has expired on the slave has one copy, so only a planned move follows that.
    fn working_day(&self, random: &mut Rng) -> Vec<Step> {
        let opening = Step { at: 0, lasts: 0, ..self.step(random, &OPENINGS) };
        if opening.action == ExpireSlave {
            return vec![opening.clone(), Step { at: 1, lasts: 30, action: Switchover, ..opening }];
        }
        let mut steps = vec![opening, self.step(random, &PLANS)];
        steps.extend(random.bool().then(|| self.step(random, &HITCHES)));
        steps
    }
}
