//! Draws conversions to the mode `controller` and back, with faults at any of their steps.

use crate::{
    commands::Command,
    schedule,
    world::{Checked, World},
};
use rocketmq_agent_domain::topology::Mode;
use std::time::Duration;

/// Returns two hosts, two with a witness, or three. Roll-outs of elected groups are not modelled.
pub fn cluster(seed: u64) -> World {
    schedule::cluster_with(seed, Some("manual"), if seed.is_multiple_of(5) { "5.3.3" } else { "5.5.0" })
}

pub fn play(world: &mut World, seed: u64) -> Checked {
    world.run_until(Duration::from_secs(120), World::is_whole)?;
    let has_faults = !(seed / 3).is_multiple_of(4);
    for _ in 0..3 {
        world.run(8)?;
        world.clients.expects_no_failure = !has_faults;
        let to = if world.newest().topology.mode.is_elected() { Mode::SyncSlaves } else { Mode::Controller };
        if !world.command(0, &Command::Convert(to), 0) {
            return Err(format!("a whole cluster refuses the conversion to {to}"));
        }
        if !world.hosts[2].is_on {
            world.boot(2);
        }
        if has_faults {
            let ticks = world.random.u32(0..90);
            world.run(ticks)?;
            world.disturb(to)?;
        }
        world.recover()?;
    }
    Ok(())
}

impl World {
    fn disturb(&mut self, to: Mode) -> Checked {
        if self.random.u8(0..3) == 0 {
            let lost = self.any_member();
            self.switch_off(lost, false);
            return self.survive_loss();
        }
        for _ in 0..self.random.u8(1..8) {
            let at = self.any_member();
            match self.random.u8(0..8) {
                0 => drop(self.command(at, &Command::Abort(format!("convert-{to}")), 0)),
                1 => drop(self.command(at, &Command::Convert(Mode::Controller), 0)),
                2 => self.blackout()?,
                _ => self.fault(),
            }
            // An upgrade is no part of this story.
            self.broken_release = None;
            self.pause(20)?;
        }
        Ok(())
    }
}
