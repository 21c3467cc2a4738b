//! The fault campaign on booted hosts: `make campaign`. docs/internals/campaign.md has its variables and its method.

mod cluster;
mod episode;
mod errands;
mod faults;
mod operator;
mod past;
mod proxied;
mod queues;
mod recorder;
mod terminal;

use crate::{
    bench::number,
    commit_logs::GROUPS,
    lab::Lab,
    model::{
        self, Finding,
        delivery::Promise,
        history::History,
        page,
        schedule::{Action, Schedule, Step},
        table::{self, Cost},
    },
    real::{LONG, root, until},
    vm::{self, DATA},
};
use cluster::{Cluster, MODES};
use episode::Run;
pub use errands::{make_bare, wipe_root};
pub use faults::{equip, step_clock};
use std::{
    collections::BTreeMap,
    env,
    fs::{self, File},
    io::Write,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    process::{Command, ExitCode},
    time::{Duration, Instant},
};

/// More episodes than a day has time for.
const ENDLESS: usize = 5000;
/// The line of campaign-results.md after which the campaign writes.
const TABLES: &str = "<!-- `make guarantees` writes the rest. -->\n";

/// What `make campaign` was asked for.
struct Campaign {
    cluster: Cluster,
    seed: u64,
    schedule: Schedule,
    time: Duration,
    /// The run goes on after its time until it has had so many faults.
    faults: usize,
    folder: PathBuf,
    commit: String,
}

pub fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|it| !it.is_empty())
}

fn minutes(name: &str, default: u32) -> Duration {
    Duration::from_secs(60 * u64::from(number(name, default)))
}

/// Returns the last commit that changed the product. Runs on one such commit add up.
fn product_commit() -> String {
    let git = |words: &[&str]| {
        let product =
            ["--", "agent", ":!agent/domain/tests", "conf", "packaging", "systemd", "Cargo.toml", "Cargo.lock"];
        vm::text(&Command::new("git").current_dir(root()).args(words).args(product).output().unwrap()).trim().to_owned()
    };
    git(&["log", "-1", "--format=%h"]) + if git(&["status", "--short"]).is_empty() { "" } else { "-dirty" }
}

impl Campaign {
    fn from_environment() -> Result<Self, String> {
        let (seed, mode) = (number("SEED", fastrand::u32(..1_000_000)).into(), variable("MODE"));
        let mode = MODES.into_iter().find(|it| mode.as_deref().is_none_or(|mode| mode == *it));
        let mode = mode.ok_or_else(|| format!("MODE is one of {}", MODES.join(", ")))?;
        let version =
            variable("VERSION").unwrap_or(if mode == "dledger" { "4.9.4" } else { "5.5.0" }.to_owned()).leak();
        let [has_proxies, is_by_hand, is_young, has_users] =
            ["PROXIES", "BY_HAND", "YOUNG", "ACL"].map(|name| variable(name).is_some());
        let read = |path: String| fs::read_to_string(&path).map_err(|error| format!("{path}: {error}"))?.parse();
        let script: Option<Schedule> = variable("SCHEDULE").map(read).transpose()?;
        let is_aged = match &script {
            Some(script) => script.0.iter().flatten().any(|it| it.action.is_routine()),
            None => !is_young && !is_by_hand && !["single", "multi-master", "dledger"].contains(&mode),
        };
        let (release, has_small_files) = (variable("RELEASE"), is_aged || seed % 2 == 0);
        let cluster = Cluster { mode, version, release, has_small_files, is_aged, has_users, has_proxies, is_by_hand };
        if has_users && (has_proxies || !cluster.version.starts_with('5')) {
            return Err("ACL needs RocketMQ 5.x, and no PROXIES".to_owned());
        }
        if is_by_hand && !["2m-2s-sync", "2m-2s-async"].contains(&mode) {
            return Err("BY_HAND needs the mode 2m-2s-sync or 2m-2s-async".to_owned());
        }
        let faults = number("FAULTS", if script.is_some() || is_by_hand { 0 } else { 25 }) as usize;
        let shape = cluster.shape();
        let mut schedule = match script {
            Some(script) => script,
            None if is_aged => shape.draw_aged(seed, ENDLESS),
            None => shape.draw(seed, ENDLESS),
        };
        let fits = |it: &Step| {
            let has_place = shape.hosts.contains(&&*it.host) && !shape.without.contains(&it.action);
            has_place && (!is_by_hand || (it.action.is_fault() && it.target != "agent"))
        };
        schedule.0.iter_mut().for_each(|steps| steps.retain(fits));
        schedule.0.retain(|steps| !steps.is_empty());
        schedule.0.drain(..schedule.0.len().min(number("SKIP", 0) as usize));
        let release = cluster.release.as_ref().map(|it| format!("-{it}")).unwrap_or_default();
        let name = format!("{mode}-{version}-{seed}{release}{}", if is_by_hand { "-by-hand" } else { "" });
        let folder = root().join("target/campaign").join(name);
        Ok(Self { cluster, seed, schedule, time: minutes("MINUTES", 60), faults, folder, commit: product_commit() })
    }

    /// Runs a schedule on a new cluster, and writes its history, page and logs into a folder. Returns what ran, and the
    /// first finding with its episode.
    fn run(&self, schedule: &Schedule, folder: &Path) -> (Schedule, Option<(Finding, usize)>) {
        fs::create_dir_all(folder).unwrap();
        let mut lab = self.cluster.bring_up();
        let units = if self.cluster.is_by_hand { "hand-" } else { "rocketmq-" };
        let mut run = Run::start(&mut lab, &self.cluster.shape().groups, units, self.seed, self.cluster.is_aged);
        let (began, mut done, mut is_whole) = (Instant::now(), Schedule::default(), true);
        for (steps, number) in schedule.0.iter().zip(1..) {
            // Under hand-written units, an emptied store would take the messages of the earlier episodes with it.
            let needs_new_cluster =
                self.cluster.is_by_hand && number > 1 && steps.iter().any(|it| it.action == Action::EmptiedStore);
            let has_had_enough = began.elapsed() > self.time && run.fault_count >= self.faults;
            if !is_whole || needs_new_cluster || has_had_enough || folder.join("stop").exists() {
                break;
            }
            println!("episode {number}, after {} s and {} faults", began.elapsed().as_secs(), run.fault_count);
            // A step that the lab cannot carry out fails the run, but must not cost its history.
            is_whole = catch_unwind(AssertUnwindSafe(|| run.episode(steps))).unwrap_or_else(|_| {
                run.note_failed_step();
                false
            });
            done.0.push(steps.clone());
        }
        let text = run.finish(is_whole);
        fs::write(folder.join("schedule"), format!("# SEED={}\n{done}", self.seed)).unwrap();
        fs::write(folder.join("history"), &text).unwrap();
        keep_logs(&lab, folder);
        text.lines().filter_map(|it| it.split_once(" DROPPED ")).for_each(|it| println!("  without effect: {}", it.1));
        let history = History::parse(&text).unwrap();
        let judgement = model::judge(&history, self.cluster.promise());
        let title = format!("{}, seed {}", self.cluster.name().replace('`', ""), self.seed);
        fs::write(folder.join("index.html"), page::render(&title, &history, &judgement)).unwrap();
        println!("{title}: {}", table::summary(&history, &judgement));
        judgement.findings.iter().for_each(|it| println!("FINDING in episode {}: {it}", history.episode_at(it.at) + 1));
        if (folder == self.folder || self.cluster.is_by_hand) && self.cluster.release.is_none() {
            self.keep_costs(&history, &judgement);
        }
        let has_controllers = ["controller", "witness"].contains(&self.cluster.mode);
        assert!(
            !has_controllers || judgement.masters.epochs > 0,
            "no broker told its epochs, so OneMaster saw nothing"
        );
        (done, judgement.findings.first().map(|it| (it.clone(), history.episode_at(it.at))))
    }

    fn keep_costs(&self, history: &History, judgement: &model::Judgement) {
        let commit = self.commit.clone();
        let run = Cost { cluster: self.cluster.name(), is_by_hand: self.cluster.is_by_hand, commit, ..Cost::default() };
        let lines =
            table::costs(history, judgement, &run).into_iter().map(|it| serde_json::to_string(&it).unwrap() + "\n");
        let mut file = File::options().create(true).append(true).open(self.folder.join("costs")).unwrap();
        file.write_all(lines.collect::<String>().as_bytes()).unwrap();
    }

    /// Runs the episodes after `done` on new clusters, because nobody repairs hand-written units.
    fn go_on_by_hand(&self, mut done: usize, began: Instant) {
        while done < self.schedule.0.len() && began.elapsed() < self.time {
            let rest = Schedule(self.schedule.0[done..].to_vec());
            done += self.run(&rest, &self.folder.join(format!("after-{done}"))).0.0.len();
        }
    }

    /// Looks for a shorter schedule that breaks the same rule, for at most `SHRINK` minutes.
    fn shrink(&self, schedule: &Schedule, finding: &Finding, episode: usize) {
        let (end, mut tries) = (Instant::now() + minutes("SHRINK", 30), 0);
        let shortest = schedule.shrink(episode, |shorter| {
            tries += 1;
            let folder = self.folder.join(format!("try-{tries}"));
            Instant::now() < end && self.run(shorter, &folder).1.is_some_and(|it| it.0.rule == finding.rule)
        });
        fs::write(self.folder.join("shortest.schedule"), format!("# SEED={}; {finding}\n{shortest}", self.seed))
            .unwrap();
    }
}

fn keep_logs(lab: &Lab, folder: &Path) {
    for vm in &lab.vms {
        let journal = vm.command_if_up(&["journalctl", "--no-pager", "-o", "short-unix", "-u", "rocketmq*"]);
        let journal = journal.map(|mut it| it.output().unwrap().stdout).unwrap_or_default();
        fs::write(folder.join(format!("{}.journal", vm.name)), journal).unwrap();
        let script = r#"cd "$0" && tar -czf "$1" --ignore-failed-read */logs */console.log */notes */set-aside"#;
        let archive = folder.join(format!("{}.tar.gz", vm.name));
        let _ = Command::new("sh").args(["-c", script]).args([vm.path(DATA), archive]).output();
    }
}

pub fn main() -> ExitCode {
    let campaign = match Campaign::from_environment() {
        Ok(campaign) => campaign,
        Err(why) => {
            eprintln!("campaign: {why}");
            return ExitCode::from(2);
        }
    };
    println!("SEED={} MODE={}", campaign.seed, campaign.cluster.mode);
    let _ = fs::remove_dir_all(&campaign.folder);
    let began = Instant::now();
    let (schedule, found) = campaign.run(&campaign.schedule, &campaign.folder);
    println!("{}", campaign.folder.join("index.html").display());
    match found {
        _ if campaign.cluster.is_by_hand => {
            campaign.go_on_by_hand(schedule.0.len(), began);
            ExitCode::SUCCESS
        }
        Some((finding, episode)) => {
            campaign.shrink(&schedule, &finding, episode);
            ExitCode::FAILURE
        }
        None => ExitCode::SUCCESS,
    }
}

/// Writes the tables of campaign-results.md from all runs in target/campaign. A cluster without a run keeps its table.
pub fn write_guarantees() -> ExitCode {
    let runs = fs::read_dir(root().join("target/campaign")).into_iter().flatten().flatten();
    let lines: String = runs.filter_map(|run| fs::read_to_string(run.path().join("costs")).ok()).collect();
    let costs: Vec<Cost> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    if costs.is_empty() {
        eprintln!("campaign: target/campaign has no run; start one with `make campaign`");
        return ExitCode::from(2);
    }
    let path = root().join("docs/internals/campaign-results.md");
    let page = fs::read_to_string(&path).unwrap();
    let (head, before) = page.split_once(TABLES).unwrap();
    let all = before.to_owned() + &table::tables(&costs);
    let newest: BTreeMap<_, _> = all.split("\n## ").filter_map(|it| Some((it.lines().next()?, it))).collect();
    let tables: Vec<&str> = newest.into_values().collect();
    fs::write(path, format!("{head}{TABLES}\n## {}", tables.join("\n## "))).unwrap();
    ExitCode::SUCCESS
}

/// The campaign's share of `make test`. Its hosts are not equipped for faults of the network and the clock.
pub fn overlapping_faults_of_one_schedule_break_no_rule(lab: &mut Lab) {
    let schedule: Schedule = include_str!("quick.schedule").parse().unwrap();
    let mut run = Run::start(lab, &GROUPS, "rocketmq-", 0, false);
    let is_whole = schedule.0.iter().all(|steps| run.episode(steps));
    let text = run.finish(is_whole);
    let history = History::parse(&text).unwrap();
    let judgement = model::judge(&history, Promise::TwoHostsOrOneDisk);
    println!("  {}", table::summary(&history, &judgement));
    assert_eq!(judgement.findings, []);
    assert_eq!(history.spans().count(), schedule.0.iter().flatten().count(), "a step took no effect");
    restart_masters(lab);
}

/// After its last transaction a 5.5.0 master spins on one core (apache/rocketmq#10966), which starves later claims.
fn restart_masters(lab: &Lab) {
    let masters = || lab.vms.iter().zip(GROUPS);
    let pids = || masters().map(|(vm, group)| lab.instance(vm.name, group).ok()?.pid);
    let before: Vec<_> = pids().collect();
    for (vm, group) in masters() {
        vm.ok(&["systemctl", "restart", "--no-block", &format!("rocketmq-{group}")]);
    }
    until(LONG, "both masters run again", || pids().zip(&before).all(|(pid, old)| pid.is_some() && pid != *old));
    lab.until_ready();
}
