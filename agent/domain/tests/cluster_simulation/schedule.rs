//! Draws a cluster, and what happens to it, from a seed.

use crate::{
    commands::Command,
    world::{Checked, TICK, World, index},
};
use rocketmq_agent_domain::{
    operations::finding,
    vocabulary::{BrokerName, HostName, Version},
};
use std::time::Duration;

const RELEASES: [&str; 2] = ["5.3.3", "5.5.0"];
/// Two power losses are further apart than a page cache lives. Rule 1 promises nothing for the same instant.
const INSTANT: Duration = TICK.saturating_mul(3);

/// Returns two hosts, two with a witness, or three.
pub fn cluster(seed: u64) -> World {
    cluster_with(seed, None, RELEASES[0])
}

/// Does the same with this value of `rollout.restart`, and this release.
pub fn cluster_with(seed: u64, restart: Option<&str>, release: &str) -> World {
    let mut random = fastrand::Rng::with_seed(seed);
    let restart = restart.unwrap_or(if random.u8(0..5) == 0 { "manual" } else { "auto" });
    let host = |number| format!("[[host]]\nname = \"vm{number}\"\naddress = \"10.0.0.{number}\"\n");
    let (shape, third) = match seed % 3 {
        0 => ("two hosts", String::new()),
        1 => ("two hosts and a witness", host(3) + "witness = true\n"),
        _ => ("three hosts", host(3)),
    };
    let text = format!(
        "[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"{release}\"\n[rollout]\nrestart = \"{restart}\"\n\
         [broker.config]\nsendMessageThreadPoolNums = 10\n{}{}{third}",
        host(1),
        host(2)
    );
    let mut world = World::new(text, random);
    world.count(shape);
    world.trace.push(format!("{shape}, restart = {restart}"));
    world
}

pub fn play(world: &mut World, seed: u64) -> Checked {
    if !world.run_until(Duration::from_secs(120), World::is_whole)? {
        return Err("the first start does not end".to_owned());
    }
    match seed / 3 % 4 {
        0 => world.planned(),
        1 => world.loss(),
        _ => world.chaos(),
    }?;
    world.recover()
}

impl World {
    /// Planned operations of two operators, and no fault.
    fn planned(&mut self) -> Checked {
        self.run(8)?;
        self.clients.expects_no_failure = true;
        for _ in 0..self.random.u8(2..6) {
            self.operate(Self::planned_command);
            self.pause_or_finish()?;
            self.maintain()?;
        }
        Ok(())
    }

    /// Planned operations, and the loss of one host at any moment.
    fn loss(&mut self) -> Checked {
        let (mut lost, group) = (self.any_member(), self.any_group());
        // The loss hurts most if the other host has no master, or is drained.
        let heir = self.placement().slaves(&group).next().unwrap().host.clone();
        match self.random.u8(0..3) {
            0 => {
                self.command(0, &Command::Switchover(group), 0);
                self.finish()?;
            }
            1 => {
                lost = index(self.placement().master(&group).unwrap());
                self.command(0, &Command::Drain { host: heir, keep: false }, 0);
                self.pause(30)?;
            }
            _ => {}
        }
        for _ in 0..self.random.u8(0..4) {
            self.operate(Self::planned_command);
            self.pause(60)?;
        }
        if !self.members().contains(&lost) {
            lost = self.any_member();
        }
        self.switch_off(lost, false);
        if self.random.u8(0..3) == 0 {
            self.pause(30)?;
            self.run(3)?;
            self.promote_lost(lost)?;
        }
        self.survive_loss()
    }

    /// All commands and all faults.
    fn chaos(&mut self) -> Checked {
        for _ in 0..self.random.u8(8..20) {
            match self.random.u8(0..10) {
                0..=1 => self.operate(Self::planned_command),
                2..=4 => self.operate(Self::any_command),
                5 if self.random.u8(0..3) == 0 => self.blackout()?,
                _ => self.fault(),
            }
            self.pause(30)?;
            // Only turns measure their time by the wall clock.
            if let Some(at) =
                self.hosts.iter().position(|host| host.record.is_some()).filter(|_| self.random.u8(0..4) == 0)
            {
                self.step_clock(at);
            }
        }
        Ok(())
    }

    /// Lets some steps pass. Short pauses hit the first moments of an operation.
    pub fn pause(&mut self, longest: u32) -> Checked {
        let longest = if self.random.bool() { longest } else { 6 };
        let ticks = self.random.u32(1..=longest);
        self.run(ticks)
    }

    fn pause_or_finish(&mut self) -> Checked {
        if self.random.bool() { self.pause(60) } else { self.finish() }
    }

    /// Lets the running operations end, if they can.
    fn finish(&mut self) -> Checked {
        self.run(3)?;
        self.run_until(Duration::from_secs(600), |world| world.document().intents().next().is_none()).map(drop)
    }

    /// Reboots a drained host once its agent says that it can be switched off.
    fn maintain(&mut self) -> Checked {
        let can_go = |at: &usize| {
            let (host, name) = (&self.hosts[*at], format!("drain-{}", self.hosts[*at].name));
            let mut operations = host.report.iter().flat_map(|report| &report.operations);
            let is_drained = self.placement().drained.get(&host.name).is_some_and(|it| !it.is_ending());
            is_drained && operations.any(|it| it.name == name.as_str() && finding::DRAINED.is(&it.waits))
        };
        let is_quiet = self.previews.is_empty() && self.document().intents().next().is_none();
        let Some(at) = self.members().into_iter().find(can_go).filter(|_| is_quiet) else { return Ok(()) };
        self.count("drained host rebooted");
        self.switch_off(at, true);
        self.pause(30)?;
        self.boot(at);
        self.run(1)
    }

    pub fn any_member(&mut self) -> usize {
        let members = self.members();
        self.random.choice(members).unwrap()
    }

    pub fn any_group(&mut self) -> BrokerName {
        let groups: Vec<BrokerName> = self.placement().group_names().into_iter().cloned().collect();
        self.random.choice(groups).unwrap()
    }

    /// Types a command, and sometimes a second operator's at the same moment. A refused one is followed by another.
    pub fn operate(&mut self, draw: fn(&mut Self) -> Option<Command>) {
        let mut operators = 1 + u8::from(self.random.u8(0..5) == 0);
        for _ in 0..8 {
            let (Some(command), at, delay) = (draw(self), self.any_member(), self.random.u32(0..3)) else { continue };
            let at = match &command {
                Command::Undrain(host) if self.random.bool() => index(host),
                _ => at,
            };
            operators -= u8::from(self.command(at, &command, delay));
            if operators == 0 {
                return;
            }
        }
    }

    /// Draws a command that announces no outage.
    pub fn planned_command(&mut self) -> Option<Command> {
        let (at, group) = (self.any_member(), self.any_group());
        let (host, placement, document) =
            (self.hosts[at].name.clone(), self.placement().clone(), self.document().clone());
        // Clients cannot leave the only master.
        let has_several = placement.groups() > 1;
        Some(match self.random.u8(0..20) {
            0..=2 => Command::Drain { host, keep: self.random.bool() },
            3 => Command::Undrain(placement.drained.keys().next()?.clone()),
            4..=6 if has_several => Command::Switchover(group),
            7..=9 => Command::Rebalance,
            10 => {
                self.clients.is_consumer_paused |= self.random.u8(0..3) == 0;
                Command::RemoveGroup { group, leave_unread: self.random.u8(0..4) == 0 }
            }
            11 => Command::Recommission(placement.retiring.keys().next()?.clone()),
            12..=13
                if has_several
                    && self.members().len() > 2
                    && self.newest().topology.hosts.iter().all(|it| !it.witness) =>
            {
                Command::RemoveHost(host)
            }
            14..=15 => {
                let mut releases = RELEASES.iter().map(|it| it.parse::<Version>().unwrap());
                let version = releases.find(|it| *it != self.newest().topology.version)?;
                Command::Upgrade { version, canary: self.random.bool().then_some(group) }
            }
            16 => Command::Apply { confirm_within: self.random.bool().then(|| Duration::from_secs(240)) },
            17 => Command::Confirm,
            18 => Command::Abort(document.intents().next()?.aim.name()),
            _ => return None,
        })
    }

    fn any_command(&mut self) -> Option<Command> {
        let (at, group) = (self.any_member(), self.any_group());
        let lost = self.members().into_iter().find(|at| !self.hosts[*at].is_on || self.hosts[*at].is_cut_off);
        let host = self.hosts[lost.unwrap_or(at)].name.clone();
        let new: HostName = format!("vm{}", self.hosts.len() + 1).parse().unwrap();
        let its_group = self.placement().masters_on(&host).next().cloned();
        Some(match self.random.u8(0..12) {
            0..=2 => Command::Promote { group: its_group.unwrap_or(group), accept_stale: self.random.u8(0..4) == 0 },
            3 if self.previews.is_empty() => Command::Replace { host, by: new },
            4 => Command::Replace { host: host.clone(), by: host },
            5 | 9 => Command::Stop,
            6 => Command::Start,
            7 => Command::Switchover(group),
            8 => Command::Undrain(self.placement().drained.keys().next()?.clone()),
            _ => return self.planned_command(),
        })
    }

    fn may_lose_power(&self) -> bool {
        self.hosts.iter().all(|host| self.now >= host.lost_at + INSTANT)
    }

    /// A host loses its power, and boots while a second one has lost its power or its network.
    pub fn blackout(&mut self) -> Checked {
        let (first, second) = (self.any_member(), self.any_member());
        if first == second || !self.hosts[first].is_on || !self.hosts[second].is_on || !self.may_lose_power() {
            return Ok(());
        }
        self.switch_off(first, false);
        self.run(4)?;
        if self.random.bool() {
            self.switch_off(second, false);
        } else {
            self.cut_off(second);
        }
        self.boot(first);
        self.run(30)
    }

    pub fn fault(&mut self) {
        let is_ill = |at: &usize| !self.hosts[*at].has_agent || self.hosts[*at].is_cut_off;
        let ill: Vec<usize> = (0..self.hosts.len()).filter(is_ill).collect();
        if let Some(at) = self.random.choice(ill).filter(|_| self.random.u8(0..5) < 3) {
            return self.mend(at);
        }
        let at = self.any_member();

        match self.random.u8(0..14) {
            _ if !self.hosts[at].is_on => {}
            0..=4 if self.may_lose_power() => {
                self.switch_off(at, false);
                if self.random.u8(0..3) == 0 {
                    self.boot(at);
                }
            }
            5..=7 => {
                self.event(at, "agent dies");
                self.kill_agent(at);
                if self.random.bool() {
                    self.start_agent(at);
                }
            }
            8..=9 => self.cut_off(at),
            10..=11 => self.step_clock(at),
            12 => {
                self.event(at, "consumer pauses or resumes");
                self.clients.is_consumer_paused ^= true;
            }
            _ => {
                self.event(at, "the other release breaks");
                let mut releases = RELEASES.iter().map(|it| it.parse::<Version>().unwrap());
                self.broken_release = releases.find(|it| *it != self.history[0].topology.version);
            }
        }
    }

    pub fn cut_off(&mut self, at: usize) {
        self.event(at, "partition");
        (self.hosts[at].is_cut_off, self.hosts[at].lost_at) = (true, self.now);
    }

    fn step_clock(&mut self, at: usize) {
        let seconds = self.random.choice([-10_800, -10_800, -600, -40, 40, 600, 10_800]).unwrap();
        self.count("clock step");
        self.note(at, format_args!("its clock steps by {seconds} s"));
        self.hosts[at].skew += seconds * 1000;
    }

    fn mend(&mut self, at: usize) {
        if !self.hosts[at].is_on {
            self.boot(at);
        } else if !self.hosts[at].has_agent {
            self.note(at, "agent starts");
            self.start_agent(at);
        } else {
            self.note(at, "partition ends");
            self.hosts[at].is_cut_off = false;
        }
    }
}
