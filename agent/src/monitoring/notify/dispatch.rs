//! Decides who is told what, and when. Every attempt is a task of its own, so no receiver waits for another.

use super::{EVERY, Failure, target::Target};
use crate::{
    config::notify::{self, Way},
    host::files,
};
use rocketmq_agent_domain::{
    explain::{
        notice::{Format, NotifiedState, notice, plain},
        planned::Plans,
    },
    health::{
        cluster::ClusterReport,
        finding::{NOTIFY_FAILS, NOTIFY_FILE},
        report::HostReport,
    },
    language::Text,
    vocabulary::{Cause, chain},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};
use tokio::task::JoinSet;
use tracing::{info, warn};

/// A state must last this long: a restart in its turn is no news. Programs decide themselves.
const SETTLED: Duration = Duration::from_secs(30);
/// A change is told after this time even if the state keeps changing.
const OVERDUE: Duration = Duration::from_secs(120);
/// For so long after a planned step, a group may still show its effects.
const AFTERMATH: Duration = Duration::from_secs(45);
/// By then the sender has told a state, or reports that it cannot.
const TOLD_BY_SENDER: Duration = Duration::from_secs(240);
/// The pause after a message. DingTalk and WeCom take 20 a minute.
const GAP: Duration = Duration::from_secs(5);
const LONGEST_BACKOFF: Duration = Duration::from_secs(300);
/// So many failures in a row are a finding.
const KEEPS_FAILING: u32 = 2;
/// The value of that finding which names the targets that the next host should tell.
const HANDED_ON: &str = "handed_on";
const ALL: &str = "all";

/// What each target was told, by its key.
type Record = BTreeMap<String, NotifiedState>;
/// The masters that answer: brokerName and host.
type Masters = Vec<(String, String)>;

/// The recent attempts at a target. They are forgotten when its settings change.
struct Attempts {
    target: Target,
    not_before: Instant,
    /// Since when there is something to tell it.
    behind_since: Option<Instant>,
    /// The number of failures in a row, and the last one.
    failed: Option<(u32, Failure)>,
    /// The masters in the last message that it accepted from this process.
    masters: Option<Masters>,
}

/// An attempt that has ended.
pub(super) struct Ended {
    target: Target,
    state: NotifiedState,
    masters: Masters,
    result: Result<(), Failure>,
}

pub(super) struct Dispatcher {
    file: PathBuf,
    file_problem: Option<Text>,
    record: PathBuf,
    told: Record,
    written: Record,
    /// The current problems, and since when they are the same.
    seen: Option<(NotifiedState, Instant)>,
    /// The last planned steps, and when they were last seen.
    plans: Option<(Plans, Instant)>,
    attempts: BTreeMap<String, Attempts>,
    running: JoinSet<Ended>,
    /// The receivers of the running attempts.
    busy: BTreeSet<String>,
}

impl Dispatcher {
    pub fn new(file: &Path, state_dir: &Path) -> Self {
        let record = state_dir.join("notified.json");
        let text = files::read(&record).ok().flatten().unwrap_or_default();
        // Without a record, everything that is wrong is told again.
        let told: Record = serde_json::from_slice(&text).unwrap_or_default();
        Self {
            file: file.to_owned(),
            file_problem: None,
            record,
            written: told.clone(),
            told,
            seen: None,
            plans: None,
            attempts: BTreeMap::new(),
            running: JoinSet::new(),
            busy: BTreeSet::new(),
        }
    }

    /// Starts the attempts that are due.
    pub fn look(&mut self, cluster: &ClusterReport, now: Instant) {
        let Some(plans) = self.plans(cluster, now) else { return };
        let state = NotifiedState::now(cluster);
        let since = self.seen.take().filter(|(seen, _)| *seen == state).map_or(now, |(_, since)| since);
        self.seen = Some((state.clone(), since));
        let masters: Masters = state.masters().map(|(group, host)| (group.to_owned(), host.to_owned())).collect();
        let (lasts, earlier) = (now.saturating_duration_since(since), earlier(cluster));
        let was_told = lasts >= TOLD_BY_SENDER && earlier.iter().any(|it| it.config.notify_failures.is_empty());
        let mut before = std::mem::take(&mut self.attempts);
        for target in self.targets() {
            let (format, language) = (target.receiver.format(), target.receiver.language);
            let (is_program, each_host) = match &target.receiver.way {
                Way::Program(program) => (true, program.each_host),
                _ => (false, false),
            };
            let known = self.told.get(&target.key).or_else(|| self.told.get(&target.receiver_key));
            let told = for_receiver(known.cloned().unwrap_or_default(), &target, &plans).after(&state);
            let next = state.clone().after(&told);
            if !each_host && !earlier.iter().all(|host| hands_on(host, &target)) {
                self.told.insert(target.key, if was_told { next } else { told });
                continue;
            }
            let new = || Attempts {
                target: target.clone(),
                not_before: now,
                behind_since: None,
                failed: None,
                masters: None,
            };
            let kept = before.remove(&target.key).filter(|it| it.target == target);
            let attempts = self.attempts.entry(target.key.clone()).or_insert_with(|| kept.unwrap_or_else(new));
            if attempts.target != target {
                // The file names it twice, and the first one counts.
                continue;
            }
            let body = notice(cluster, &told, format, language).or_else(|| {
                let text = || {
                    language.within(|| {
                        text!("RocketMQ {}: its masters", "RocketMQ {}：主节点", cluster.cluster).to_string()
                    })
                };
                (each_host && attempts.masters.as_ref() != Some(&masters)).then(|| plain(cluster, &text(), format))
            });
            self.told.insert(target.key.clone(), told);
            attempts.behind_since = body.as_ref().map(|_| attempts.behind_since.unwrap_or(now));
            let is_overdue = attempts.behind_since.is_some_and(|since| now >= since + OVERDUE);
            let is_due = (is_program || lasts >= SETTLED || is_overdue) && now >= attempts.not_before;
            if let Some(body) = body.filter(|_| is_due)
                && self.busy.insert(target.receiver_key.clone())
            {
                let masters = masters.clone();
                self.running
                    .spawn(async move { Ended { result: target.send(&body).await, target, state: next, masters } });
            }
        }
        self.write();
    }

    /// Returns the planned steps that run or have just ended; `None` while the effects of ended ones last.
    fn plans(&mut self, cluster: &ClusterReport, now: Instant) -> Option<Plans> {
        self.plans.take_if(|(_, at)| now > *at + AFTERMATH);
        if self.plans.as_ref().is_some_and(|(last, _)| last.linger(cluster)) {
            return None;
        }
        self.plans = Some((Plans::of(cluster), now)).filter(|(it, _)| !it.is_empty()).or(self.plans.take());
        Some(self.plans.clone().map(|(plans, _)| plans).unwrap_or_default())
    }

    /// Waits until an attempt ends; `None` if none runs.
    pub async fn next_ended(&mut self) -> Option<Ended> {
        loop {
            match self.running.join_next().await {
                Some(Ok(ended)) => return Some(ended),
                Some(Err(error)) => warn!("a notification failed: {error}"),
                None => {
                    // This frees the receiver of an attempt that panicked.
                    self.busy.clear();
                    return None;
                }
            }
        }
    }

    /// Takes in how an attempt ended.
    pub fn note(&mut self, Ended { target, state, masters, result }: Ended, now: Instant) {
        self.busy.remove(&target.receiver_key);
        if result.is_ok() {
            info!("{} was told what changed", target.name());
            self.told.insert(target.key.clone(), state);
            self.write();
        }
        let Some(attempts) = self.attempts.get_mut(&target.key).filter(|it| it.target == target) else { return };
        match result {
            Ok(()) => {
                *attempts =
                    Attempts { target, not_before: now + GAP, behind_since: None, failed: None, masters: Some(masters) }
            }
            Err(failure) => {
                let (count, last) = attempts.failed.take().unwrap_or_default();
                if last.why != failure.why {
                    warn!("{} of {} was not told: {}", target.name(), self.file.display(), failure.in_full());
                }
                let backoff = EVERY.saturating_mul(2_u32.saturating_pow(count)).min(LONGEST_BACKOFF);
                attempts.not_before = now + backoff.max(failure.retry_after);
                attempts.failed = Some((count.saturating_add(1), failure));
            }
        }
    }

    /// Forgets the failures of a target that has accepted a test message.
    pub fn forgive(&mut self, key: &str) {
        self.attempts.retain(|other, attempts| other != key || attempts.failed.is_none());
    }

    /// Returns one finding for each receiver that keeps failing.
    pub fn failures(&self) -> Vec<Cause> {
        let mut found = BTreeMap::new();
        for Attempts { target, failed, .. } in self.attempts.values() {
            if let Some((failures, last)) = failed.as_ref().filter(|(count, _)| *count >= KEEPS_FAILING) {
                let (name, file, why) = (target.name(), self.file.display(), &last.why);
                let cause =
                    NOTIFY_FAILS.with(&[("receiver", &name), ("failures", failures), ("why", why), ("file", &file)]);
                let cause = found.entry(name).or_insert(cause);
                // A service that asks for a pause wants it of all hosts.
                if last.retry_after.is_zero() {
                    let tags = cause.values.entry(HANDED_ON.to_owned()).or_default();
                    *tags = format!("{tags} {}", target.tag()).trim_start().into();
                }
            }
        }
        let unusable = self.file_problem.iter().map(|why| NOTIFY_FILE.with(&[("why", why), (HANDED_ON, &ALL)]));
        unusable.chain(found.into_values()).collect()
    }

    fn targets(&mut self) -> Vec<Target> {
        let read = notify::read(&self.file);
        if let (Err(error), None) = (&read, &self.file_problem) {
            warn!("{}", chain(error));
        }
        // A mistake may quote the file, so only the log has it.
        self.file_problem = read.is_err().then(|| text!("{} cannot be used", "{} 无法使用", self.file.display()));
        read.iter().flatten().enumerate().flat_map(|(index, receiver)| Target::all(index, receiver)).collect()
    }

    fn write(&mut self) {
        if self.told == self.written {
            return;
        }
        // After a failure the next change tries again. Until then, a restart repeats a message.
        self.written = self.told.clone();
        let text = serde_json::to_vec(&self.told).unwrap_or_default();
        if let Err(error) = files::write_file(&self.record, &text, 0o600, None) {
            warn!("{}", chain(&error));
        }
    }
}

/// Returns what a target counts as knowing. The first master of a group is no news. A planned one is news only for
/// programs and for webhooks with JSON, which may move an address with it.
fn for_receiver(told: NotifiedState, target: &Target, plans: &Plans) -> NotifiedState {
    match &target.receiver.way {
        Way::Program(_) => told,
        Way::Webhook(webhook) if webhook.format == Format::Json => told,
        _ => told.without_masters(plans),
    }
}

/// Returns the reports of the hosts whose turn to send comes before that of this one.
fn earlier(cluster: &ClusterReport) -> Vec<&HostReport> {
    let before = cluster.hosts.iter().take_while(|view| view.host != cluster.seen_from);
    before.filter_map(|view| cluster.of_host(&view.host)).filter(|report| report.config.notifies).collect()
}

/// Returns whether a host says that it cannot tell a target.
fn hands_on(host: &HostReport, target: &Target) -> bool {
    let tags = host.config.notify_failures.iter().filter_map(|cause| cause.values.get(HANDED_ON));
    tags.flat_map(|tags| tags.split(' ')).any(|tag| tag == ALL || tag == target.tag())
}
