//! Carries out the episodes of a schedule on a running cluster, and collects the history.

use super::{
    errands::{self, Errand},
    faults::{self, Faults},
    operator::Operator,
    past::{Past, READ_ALL},
    proxied::ProxiedClients,
    queues,
    recorder::{Recorder, end_of_master, ids, instances, items},
    terminal::{Terminal, look},
};
use crate::{
    commit_logs::{Log, first_difference},
    lab::Lab,
    ledger::kind,
    model::{
        history::TENANTS,
        schedule::{Action, Step},
    },
    real::until,
    workload::{STALLED, Workload, read_set_aside},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    thread::sleep,
    time::{Duration, Instant},
};

const TICK: Duration = Duration::from_millis(100);
/// After the faults the operator waits so long before the first command, and so long before one that gives something up.
const PATIENCE: [Duration; 2] = [Duration::from_secs(45), Duration::from_secs(100)];
/// The time in which the cluster must become whole, also after each command that finishes an operation.
const RECOVERY: Duration = Duration::from_secs(420);
/// For so long after a fault, the recorded reports may be older than it.
const STALE: Duration = Duration::from_secs(8);
/// Hand-written units have nobody to wait for.
const RECOVERY_BY_HAND: Duration = Duration::from_secs(100);
/// Findings that leave the cluster ready although it is not whole.
const UNFINISHED: [&str; 7] =
    ["log-damaged", "resending", "messages-set-aside", "sync-lowered", "drained", "half-converted", "delays-stalled"];

/// A cluster under load.
pub struct Run<'l> {
    lab: &'l mut Lab,
    recorder: Recorder,
    clients: Workload,
    proxied: Option<ProxiedClients>,
    past: Option<Past>,
    faults: Faults,
    /// How many faults have taken effect.
    pub fault_count: usize,
    groups: Vec<&'static str>,
    operator: Operator,
    terminals: Vec<Terminal>,
    /// The command of the last operation.
    opening: Option<Errand>,
}

impl<'l> Run<'l> {
    /// Starts all clients. `units` is how the names of the brokers' units begin.
    pub fn start(lab: &'l mut Lab, groups: &[&'static str], units: &'static str, seed: u64, is_aged: bool) -> Self {
        let mut clients = Workload::paused(lab, "c");
        let past = is_aged.then(|| Past::begin(lab, groups, &mut clients));
        ["one-way", "transactions", "orderly", "resume"].iter().for_each(|command| clients.tell(command));
        past.iter().for_each(|_| clients.tell("beat"));
        groups.iter().for_each(|group| clients.until_acknowledged_by(group, 400));
        let recorder = Recorder::new(lab);
        lab.vms.iter().for_each(|vm| recorder.watch(vm.name, vm.address));
        let faults = Faults { units, random: fastrand::Rng::with_seed(seed), steps: Vec::new() };
        let (proxied, operator) = (ProxiedClients::start(lab), Operator::default());
        Self {
            lab,
            recorder,
            clients,
            proxied,
            past,
            faults,
            fault_count: 0,
            groups: groups.to_vec(),
            operator,
            terminals: Vec::new(),
            opening: None,
        }
    }

    fn is_by_hand(&self) -> bool {
        self.faults.units != "rocketmq-"
    }

    /// Returns whether the cluster has become whole again.
    pub fn episode(&mut self, steps: &[Step]) -> bool {
        if steps.len() == 1 {
            self.until_route_is_whole();
        }
        if self.past.is_some() {
            Past::fill_disks(self.lab);
        }
        self.recorder.note("EPISODE");
        self.operator = Operator::default();
        let moments = steps.iter().enumerate().flat_map(|(at, it)| [(it.at, false, at), (it.at + it.lasts, true, at)]);
        let (mut began, mut effective) = (Instant::now(), BTreeSet::new());
        for (second, is_end, number) in moments.collect::<BTreeSet<_>>() {
            while began.elapsed().as_secs() < second {
                let attends = |it: &&Step| it.action == Action::Attend && began.elapsed().as_secs() >= it.at;
                if steps.iter().any(|it| attends(&it)) {
                    self.operator.attend(self.lab, &self.recorder, |it| !it.is_last_resort || it.id == "host-unknown");
                }
                self.tick();
            }
            let step = &steps[number];
            if !is_end && step.action == Action::Until {
                began += self.until_stage(step);
            } else if !is_end {
                let before = Instant::now();
                effective.extend(self.begin(number, step).then_some(number));
                // The episode's time stands still while retention runs.
                began += if step.action.is_routine() { before.elapsed() } else { Duration::ZERO };
            } else if is_end && effective.contains(&number) {
                self.recorder.note(&format!("END {}", step.words()));
                self.faults.end(self.lab, number);
            }
        }
        self.recorder.note("CALM");
        let outcome = self.recover(&Vec::from_iter(effective.into_iter().map(|number| &steps[number])));
        self.recorder.note(&outcome.as_ref().map_or_else(|why| format!("STUCK {why}"), |()| "WHOLE".to_owned()));
        println!(
            "  {} s: {}",
            began.elapsed().as_secs(),
            outcome.as_ref().map_or_else(|why| why.as_str(), |()| "whole")
        );
        if let (Ok(()), Some(past)) = (&outcome, &self.past) {
            past.review(self.lab, &mut self.clients, &self.recorder, steps);
        }
        outcome.is_ok()
    }

    pub fn note_failed_step(&self) {
        self.recorder.note("STUCK the lab could not carry out a step");
    }

    /// A client keeps a route for 30 s. If that lacks a master, the row of a single fault would show the cost of two.
    fn until_route_is_whole(&mut self) {
        self.clients.ledger().route.clear();
        until(RECOVERY, "the client sends to every group", || {
            self.groups.iter().all(|group| self.clients.ledger().route.contains(*group))
        });
    }

    /// Returns how long it has waited. A conversion gives up when a host is silent, and the operator then types it again.
    fn until_stage(&mut self, step: &Step) -> Duration {
        let (began, mut seen) = (Instant::now(), Instant::now());
        while errands::stage(self.lab.host(&step.host)) != step.target {
            assert!(began.elapsed() < RECOVERY, "{}: {}", step.words(), look(self.lab.host(&step.host), "status"));
            let report = self.recorder.report(&step.host);
            if !self.terminals.is_empty()
                || items(&report["hosts"]).any(|it| items(&it["report"]["operations"]).count() > 0)
            {
                seen = Instant::now();
            } else if let Some(errand) = self.opening.clone().filter(|_| seen.elapsed() > STALE) {
                self.type_on(errand, 20);
            }
            self.tick();
        }
        println!("  {} ({} s)", step.words(), began.elapsed().as_secs());
        began.elapsed()
    }

    fn begin(&mut self, number: usize, step: &Step) -> bool {
        let at = Recorder::now();
        if matches!(step.action, Action::AddHost | Action::Replace) && self.lab.vms.len() == 2 {
            let vm = self.lab.another("vm3");
            faults::equip(vm);
            self.recorder.watch(vm.name, vm.address);
        }
        let took_effect = match step.action {
            Action::Attend => true,
            chore if chore.is_routine() => {
                self.proxied.iter_mut().filter(|_| chore == Action::Rest).for_each(|it| it.rest(step.lasts));
                self.past.as_mut().unwrap().step(self.lab, &mut self.clients, step)
            }
            fault if fault.is_fault() => self.faults.begin(self.lab, number, step),
            _ => {
                let errand = errands::opening(self.lab, &self.recorder, step);
                self.opening = Some(errand.clone());
                // A rebuild has replaced the host's disks, even if its partner is off and takes no command.
                self.type_on(errand, step.lasts) || step.action == Action::Rebuild
            }
        };
        println!("  {} {} {}{}", step.at, step.lasts, step.words(), if took_effect { "" } else { " (no effect)" });
        if step.action == Action::SlowLink {
            self.clients.tell("meanwhile grow");
        }
        if took_effect {
            self.recorder.note_at(at, &format!("BEGIN {}", step.words()));
            self.fault_count += usize::from(step.action.is_fault());
        }
        took_effect
    }

    fn type_on(&mut self, (host, command): Errand, seconds: u64) -> bool {
        let before = self.terminals.len();
        self.terminals.extend(Terminal::type_on(self.lab.host(host), &command, seconds));
        self.terminals.len() > before
    }

    fn tick(&mut self) {
        self.operator.watch(self.lab, &self.recorder);
        self.terminals.retain_mut(|it| {
            let Some((status, screen)) = it.result() else { return true };
            let command = if it.command.starts_with("join") { "join" } else { &it.command };
            println!("    {}: {command} -> {status:?}: {}", it.host, screen.lines().last().unwrap_or_default());
            false
        });
        self.clients.ledger();
        sleep(TICK);
    }

    /// Waits until the cluster is whole, while the operator finishes the operations and follows `explain`.
    fn recover(&mut self, steps: &[&Step]) -> Result<(), String> {
        let damages = steps.iter().filter(|it| matches!(it.action, Action::FlippedBit | Action::CutFile));
        let mut scrubs: Vec<&str> =
            damages.filter(|_| !self.is_by_hand()).map(|it| self.lab.host(&it.host).name).collect();
        let (calm, mut errands) = (Instant::now(), BTreeMap::<String, Instant>::new());
        let (mut acknowledged, mut looked) = (self.clients.ledger().by_group.clone(), Instant::now());
        // These drain and restart the JVMs one by one, and begin only when the cluster has recovered.
        let rolls = steps.iter().any(|it| matches!(it.action, Action::Upgrade | Action::RollOut));
        let limit = match (self.is_by_hand(), rolls) {
            (true, _) => RECOVERY_BY_HAND,
            (false, true) => 2 * RECOVERY,
            (false, false) => RECOVERY,
        };
        loop {
            self.tick();
            if looked.elapsed() < Duration::from_secs(3) || calm.elapsed() < STALE {
                continue;
            }
            let before = std::mem::replace(&mut acknowledged, self.clients.ledger().by_group.clone());
            let silent = self.groups.iter().find(|group| before.get(**group) == acknowledged.get(**group));
            let trouble = self.trouble().or(silent.map(|group| format!("{group} acknowledges nothing")));
            looked = Instant::now();
            let is_busy = !self.terminals.is_empty() || self.operator.is_typing();
            let mut closings = steps.iter().filter(|_| !is_busy);
            let errand = closings.find_map(|it| errands::closing(self.lab, &self.recorder, it, trouble.is_none()));
            let errand = errand.or_else(|| Some((scrubs.pop_if(|_| !is_busy)?, "scrub".to_owned())));
            if let Some(errand) = errand.clone() {
                errands.entry(errand.1.chars().take(12).collect()).or_insert(looked);
                self.type_on(errand, RECOVERY.as_secs());
            }
            let Some(trouble) = trouble.or(errand.map(|it| it.1)).or(is_busy.then(|| "a command runs".to_owned()))
            else {
                return Ok(());
            };
            let waited = errands.values().max().unwrap_or(&calm).elapsed();
            if waited > limit {
                return Err(trouble);
            } else if waited > PATIENCE[0] && self.terminals.is_empty() {
                self.operator.attend(self.lab, &self.recorder, |it| !it.is_last_resort || waited > PATIENCE[1]);
            }
        }
    }

    /// Returns why the agents do not call the cluster whole.
    fn trouble(&self) -> Option<String> {
        let members = errands::members(self.lab, &self.recorder);
        if members.is_empty() {
            return (!self.is_by_hand()).then(|| "no agent answers".to_owned());
        }
        members.iter().find_map(|host| {
            let report = self.recorder.report(host);
            let found: Vec<&str> = instances(&report, host).flat_map(ids).collect();
            let own = items(&report["hosts"]).find(|it| it["host"] == *host).map(|it| &it["report"]);
            let is_busy = own
                .is_some_and(|it| items(&it["operations"]).count() > 0 || !it["config"]["confirm_until"].is_null())
                || instances(&report, host).any(|it| !it["rollout"].is_null());
            let is_whole = report["verdict"] == "ok" && !is_busy && !found.iter().any(|id| UNFINISHED.contains(id));
            (!is_whole).then(|| format!("{host} says {}, {}: {found:?}", report["verdict"], report["brief"]["cause"]))
        })
    }

    /// Stops the senders, waits for the last deliveries, reads the masters and compares the logs. Returns the history.
    pub fn finish(mut self, is_whole: bool) -> String {
        self.clients.tell("pause");
        self.proxied.iter_mut().for_each(ProxiedClients::pause);
        let mut ends = String::new();
        if !is_whole && !self.is_by_hand() {
            // The releases have no `explain --all`.
            self.lab.vms.iter().for_each(|vm| println!("{}{}", look(vm, "status"), look(vm, "explain --all")));
        }
        if is_whole || self.is_by_hand() || self.can_read_masters() {
            if is_whole && self.past.is_some() {
                self.until_queues_agree();
            }
            self.until_deliveries_end();
            if self.is_by_hand() {
                // A master that has started empty cannot be read without the topics.
                self.clients.tell("create");
            }
            let now = Recorder::now();
            let stored = self.clients.stored();
            let bodies = stored.lines().filter(|it| !it.starts_with("%RETRY%")).filter_map(|it| it.split_once(' '));
            ends.extend(bodies.map(|(_, body)| format!("{now} STORED {body}\n")));
            if self.clients.ledger().undelivered().any(|body| kind(body) == "commit") {
                let halves = self.clients.halves();
                ends.extend(halves.lines().filter_map(|it| Some(format!("{now} HALF {}\n", it.split_once(' ')?.1))));
            }
            let aside = read_set_aside(self.lab);
            ends.extend(aside.bodies.iter().map(|body| format!("{now} ASIDE {body}\n")));
            ends.extend(aside.retries.iter().map(|body| format!("{now} RETRY-ASIDE {body}\n")));
            ends.extend(self.groups.iter().map(|group| format!("{now} LOG {group} {}\n", self.compare(group))));
        }
        let logs = [self.lab.dir.join("events"), self.clients.path.clone(), ProxiedClients::log(self.lab)];
        let whole_lines = |bytes: Vec<u8>| {
            let text = String::from_utf8_lossy(&bytes).into_owned();
            text[..text.rfind('\n').map_or(0, |at| at + 1)].to_owned()
        };
        logs.iter().map(|path| whole_lines(fs::read(path).unwrap_or_default())).collect::<String>() + &ends
    }

    /// Returns whether a cluster that is stuck has a master for each group, and a client can read them.
    fn can_read_masters(&mut self) -> bool {
        let is_master = |host: &str, group: &str| {
            instances(&self.recorder.report(host), host)
                .any(|it| it["instance"] == group && end_of_master(it).is_some())
        };
        let has_masters = self.groups.iter().all(|group| self.lab.vms.iter().any(|vm| is_master(vm.name, group)));
        has_masters && ["create", "audit"].iter().all(|command| self.clients.tell_once(command).is_ok())
    }

    /// The agents find a difference within a minute or two, and restart the slaves in turn.
    fn until_queues_agree(&mut self) {
        let began = Instant::now();
        loop {
            let found = Vec::from_iter(self.groups.iter().flat_map(|group| queues::differences(self.lab, group)));
            if found.is_empty() || began.elapsed() > RECOVERY {
                return found.iter().for_each(|it| self.recorder.note(&format!("QUEUES {it}")));
            }
            sleep(100 * TICK);
        }
    }

    fn until_deliveries_end(&mut self) {
        let (mut left, mut progress) = (usize::MAX, Instant::now());
        while left > 0 && progress.elapsed() < STALLED {
            sleep(10 * TICK);
            if self.past.is_some() && self.clients.ledger().undelivered().any(|it| TENANTS.contains(&kind(it))) {
                let _ = self.clients.tell_once(READ_ALL);
            }
            let is_promised = |body: &&String| !["oneway", "rollback"].contains(&kind(body));
            let now = self.clients.ledger().undelivered().filter(is_promised).count()
                + self.proxied.as_ref().map_or(0, |_| ProxiedClients::undelivered(self.lab));
            if std::mem::replace(&mut left, now) != now {
                progress = Instant::now();
            }
        }
    }

    /// Returns where a group's log starts, and how its members' logs differ.
    fn compare(&self, group: &str) -> String {
        let logs = self.lab.vms.iter().map(|vm| Log::new(self.lab, vm.name, group)).filter(|log| log.start().is_some());
        let end = |log: &Log| {
            instances(&self.recorder.report(log.host), log.host).find(|it| it["instance"] == group)?["max_offset"]
                .as_u64()
        };
        let logs: Vec<Log> = logs.filter(|log| self.is_by_hand() || end(log).is_some()).collect();
        let from = logs.iter().filter_map(Log::start).max().unwrap_or_default();
        let to = logs.iter().filter_map(end).min().unwrap_or_default();
        let difference = logs.windows(2).find_map(|pair| match first_difference([&pair[0], &pair[1]], from, to) {
            Ok(found) => found.map(|at| format!("{} and {} differ at offset {at}", pair[0].host, pair[1].host)),
            Err(error) => Some(format!("{from} to {to} cannot be read: {error}")),
        });
        format!("{from} {}", difference.unwrap_or_default())
    }
}
