//! The rules of liveness. The operator types only what the product's `explain::cluster` names: the id and the values of
//! a finding choose a command, and it counts only if the advice has the command's words.

use crate::{
    admission::common,
    commands::{Command, Order},
    world::{Checked, World, index},
};
use rocketmq_agent_domain::{
    cluster_file::choices::Restart,
    explain::{self, Point},
    health::{finding::HOST_LOST, report::InstanceReport},
    operations::precedence,
    register::document::intent::Aim,
    topology::Mode,
    vocabulary::{BrokerName, HostName},
};
use std::time::Duration;

/// The time in which the cluster must become whole. An upgrade in three stages takes a third of it.
const RECOVERY: Duration = Duration::from_secs(45 * 60);
/// The operator reads `explain` this often.
const LOOK: Duration = Duration::from_secs(120);
/// The time in which sends must come back, by themselves and again after a command.
const OUTAGE: Duration = Duration::from_secs(300);
/// Sends are back when a group has acknowledged them for so many steps in a row.
const STREAK: u32 = 12;

fn is_beyond_repair(point: &Point) -> bool {
    point.id == "master-empty" || point.id == "master-behind" && point.cause.values.contains_key("cure")
}

/// Returns the command for a finding, and the host to type it on.
fn remedy(point: &Point) -> Option<(Option<HostName>, Command)> {
    let named_host = || point.cause.values.get("host")?.parse::<HostName>().ok();
    let group = || point.instance.as_ref()?.as_str().parse::<BrokerName>().ok();
    let order = |order| Some(Command::Order(order, point.instance.as_ref()?.to_string()));
    let (words, command) = match point.id.as_str() {
        "drained" => ("host undrain", Command::Undrain(point.host.clone()?)),
        "operation-waits" | "host-can-go" => match named_host() {
            Some(host) => ("host undrain", Command::Undrain(host)),
            None => ("rocketmq-agent config confirm", Command::Confirm),
        },
        "group-leaves" => ("group recommission", Command::Recommission(group()?)),
        _ if is_beyond_repair(point) => {
            let accept_stale = point.next.iter().any(|advice| advice.contains("--accept-stale"));
            ("group promote", Command::Promote { group: group()?, accept_stale })
        }
        "master-unreachable" => ("group promote", Command::Promote { group: group()?, accept_stale: false }),
        "waits-for-new-master" => ("group promote", Command::Promote { group: group()?, accept_stale: true }),
        "waits-for-election" => ("group promote", Command::Promote { group: group()?, accept_stale: false }),
        "half-converted" => ("cluster convert controller", Command::Convert(Mode::Controller)),
        "stopped-by-hand" => ("rocketmq-agent start", order(Order::Start)?),
        "waits-for-old-master" | "waits-for-slave" | "master-behind" | "store-older" => {
            ("--accept-loss", order(Order::AcceptLoss)?)
        }
        "waits-for-majority" => ("--admit", order(Order::Admit)?),
        "rewind-held" => ("rocketmq-agent store rewind", order(Order::Rewind)?),
        "only-master" => ("--now", order(Order::RestartNow)?),
        _ => return None,
    };
    let host = if let Command::Undrain(host) = &command { Some(host.clone()) } else { point.host.clone() };
    point.next.iter().any(|advice| advice.contains(words)).then_some((host, command))
}

/// Returns the promotions that the advice for a lost host spells out.
fn promotions(point: &Point) -> impl Iterator<Item = (Option<HostName>, Command)> {
    point.next.iter().filter(|_| HOST_LOST.is(&point.cause)).filter_map(|advice| {
        let mut words = advice.split_once("`rocketmq-agent group promote ")?.1.split('`').next()?.split(' ');
        let group = words.next()?.parse().ok()?;
        Some((None, Command::Promote { group, accept_stale: words.any(|flag| flag == "--accept-stale") }))
    })
}

impl World {
    fn explain(&mut self) -> Vec<Point> {
        let found = self.members().into_iter().find_map(|at| Some((at, self.hosts[at].report.clone()?)));
        found.map(|(at, own)| explain::cluster(&self.cluster_report(at, &own))).unwrap_or_default()
    }

    pub fn remedies(&mut self) -> Vec<(usize, Command)> {
        let (mut all, own) = (Vec::new(), self.members().into_iter().find(|at| self.hosts[*at].has_agent));
        let points = self.explain();
        for (host, command) in points.iter().filter_map(remedy).chain(points.iter().flat_map(promotions)) {
            let found = (host.as_ref().map(index).or(own).unwrap(), command);
            all.extend((!all.contains(&found)).then_some(found));
        }
        all
    }

    fn stuck(&mut self, rule: &str) -> String {
        let line = |point: &Point| {
            let host = point.host.as_ref().map(ToString::to_string).unwrap_or_default();
            let instance = point.instance.as_ref().map(ToString::to_string).unwrap_or_default();
            format!("\n  [{}] {host} {instance}: {} -> {}", point.id, point.what, point.cause.fix)
        };
        self.explain()
            .iter()
            .filter(|it| it.id != "known-vulnerability")
            .map(line)
            .fold(rule.to_owned(), |all, it| all + &it)
    }

    /// Returns whether no operation, fence or turn is left, and every group replicates.
    pub fn is_whole(&self) -> bool {
        let (document, placement) = (self.document(), self.placement());
        let is_manual = self.newest().topology.restart == Restart::Manual;
        let rests = |it: &InstanceReport| it.is_ready() && it.fences.is_empty() && (is_manual || !it.restart_pending);
        let host_is_whole = |at: usize| {
            let host = &self.hosts[at];
            let report = host.report.as_ref().filter(|it| it.config.generation == Some(document.generation()));
            report.is_some_and(|it| it.instances.iter().all(rests)) && host.agent.record.is_none()
        };
        let group_is_whole = |group: &BrokerName| {
            let store = |host| self.unit(index(host), group.as_str()).map(|unit| &unit.store);
            let stores: Option<Vec<_>> = placement.members(group).map(|seat| store(&seat.host)).collect();
            self.clients.streaks.contains_key(group.as_str())
                && self.newest_master(group.as_str()).is_some_and(|at| !self.owes_rewind(at, group.as_str()))
                && stores.is_some_and(|all| {
                    all.iter()
                        .all(|it| common(it, all[0]) == it.log.len().max(all[0].log.len()) && it.resend.is_empty())
                })
        };
        document.intents().next().is_none()
            && document.trial().is_none()
            && placement.drained.is_empty()
            && placement.retiring.is_empty()
            && placement.conversion.is_none()
            && self.previews.is_empty()
            && self.members().into_iter().all(host_is_whole)
            && placement.group_names().into_iter().all(group_is_whole)
    }

    /// Ends all faults. Clocks stay where they have stepped to. Hosts that have left the cluster are torn down.
    fn repair(&mut self) {
        (self.broken_release, self.clients.is_consumer_paused) = (None, false);
        self.unreadable = None;
        (self.rewind_faults.percent, self.rewind_faults.busy_host, self.clients.is_consumer_absent) = (0, None, false);
        let members = self.members();
        for at in 0..self.hosts.len() {
            let host = &mut self.hosts[at];
            host.is_cut_off = false;
            let has_agent = host.has_agent;
            match (members.contains(&at), host.is_on) {
                (true, false) => self.boot(at),
                (true, true) if !has_agent => self.start_agent(at),
                (false, true) if self.tear_down(at) => self.switch_off(at, true),
                _ => {}
            }
        }
    }

    /// Returns whether the operator types a named command while the cluster recovers. It must lose nothing, work against
    /// no operation, and not repeat an undrain that the host has noted.
    fn is_due(&self, at: usize, command: &Command) -> bool {
        let is_free = precedence::obstacle(self.document()).is_none();
        let removes_host =
            self.document().intents().any(|it| matches!(it.aim, Aim::RemoveHost { .. } | Aim::Replace { .. }));
        match command {
            Command::Undrain(_) => !removes_host && self.hosts[at].undrained.is_none(),
            Command::Recommission(_) | Command::Convert(_) => self.document().intents().next().is_none(),
            Command::Order(Order::Start, _) => is_free || self.document().upgrade().is_some(),
            Command::Confirm | Command::Order(Order::RestartNow | Order::Rewind, _) => true,
            _ => false,
        }
    }

    /// Liveness rules 1 and 3: when faults stop, every intent ends, no fence stays, and every message arrives.
    pub fn recover(&mut self) -> Checked {
        let end = self.now + RECOVERY;
        self.trace.push("faults stop".to_owned());
        self.repair();
        let is_left_over = |world: &Self| {
            let mut hosts = world.hosts.iter().enumerate();
            hosts.any(|(at, it)| it.is_on && it.is_given_up && !world.members().contains(&at))
        };
        while !self.run_until(LOOK, |world| world.is_whole() && !is_left_over(world))? {
            if self.now >= end {
                return Err(self.stuck("the cluster does not become whole"));
            }
            self.repair();
            let cures: Vec<_> = self.explain().iter().filter(|it| is_beyond_repair(it)).filter_map(remedy).collect();
            for (at, command) in self.remedies() {
                if self.is_due(at, &command) || cures.contains(&(Some(self.hosts[at].name.clone()), command.clone())) {
                    // A restart of the only master is an outage that the advice announces.
                    self.clients.expects_no_failure &= !matches!(command, Command::Order(Order::RestartNow, _));
                    self.command(at, &command, 0);
                }
            }
        }
        self.run(1)?;
        self.check_delivery(None)
    }

    fn sends_come_back(&mut self, group: Option<&BrokerName>) -> Result<bool, String> {
        self.clients.streaks.clear();
        self.run_until(OUTAGE, |world| {
            let mut streaks = world.clients.streaks.iter();
            streaks.any(|(name, streak)| *streak >= STREAK && group.is_none_or(|group| group.as_str() == name))
        })
    }

    /// Liveness rule 2: without one host, sends come back by themselves or by one named command. Each command is tried on
    /// a copy of the world, and the first copy in which it works goes on.
    pub fn survive_loss(&mut self) -> Checked {
        if self.sends_come_back(None)? {
            self.count("sends came back by themselves");
            return Ok(());
        }
        for (at, command) in self.remedies() {
            let mut copy = self.clone();
            let works = if copy.command(at, &command, 0) { copy.sends_come_back(None) } else { Ok(false) };
            if works != Ok(false) {
                *self = copy;
                self.count("sends came back by a command");
                return works.map(drop);
            }
        }
        Err(self.stuck("sends do not come back, by themselves or by one command that `explain` names"))
    }

    /// Liveness rule 3: a slave that is promoted in an emergency takes sends, whatever was under way.
    pub fn promote_lost(&mut self, lost: usize) -> Checked {
        let (placement, name) = (self.placement().clone(), self.hosts[lost].name.clone());
        let Some(group) = placement.masters_on(&name).find(|it| !placement.retiring.contains_key(*it)) else {
            return Ok(());
        };
        let heir = index(&placement.slaves(group).next().unwrap().host);
        let command = Command::Promote { group: group.clone(), accept_stale: false };
        match self.command(heir, &command, 0) && !self.sends_come_back(Some(group))? {
            true => Err(self.stuck(&format!("{group} takes no sends after its promotion"))),
            false => self.tick(),
        }
    }
}
