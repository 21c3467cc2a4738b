//! The scrub of the agent itself, beside the loop. Every few seconds, and for each broker, it records the
//! checksums of new bytes, checks the places that are suspect, and continues the slow pass over the whole log.

use super::{Outcome, Scrubber};
use crate::{
    cluster::sync::AddressBook,
    host::{accounts::Account, clock, hands},
    store::{
        commit_log::{Bounds, Cursor, given_up},
        divergence, scrub,
    },
    supervise::{
        self,
        restarts::{Reason, Restarts},
    },
    tasks::{self, Next, Task, table},
};
use rocketmq_agent_domain::{
    desired::{Desired, launch::Launch},
    health::{
        report::{HostReport, InstanceReport},
        turn::{Phase, Turn, Verb},
    },
    language::Text,
    vocabulary::{InstanceName, Role, chain},
};
use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{sync::watch, time::sleep};
use tracing::{info, warn};

/// The pause between two looks at the logs.
const EVERY: Duration = Duration::from_secs(5);
/// The pause between two looks at a log that stands still, and between two listings of its files.
const IDLE: Duration = Duration::from_secs(30);
/// The pause after a failure.
const RETRY: Duration = Duration::from_secs(60);
/// The speed of a pass, in bytes per second, and what it reads between two looks. That halves its speed.
const A_SECOND: u64 = 32 << 20;
const AT_ONCE: u64 = 128 << 20;
/// The most that is recorded at once, in bytes. Older bytes stay without a checksum.
const MOST_NEW: u64 = 1 << 30;
/// The first and the longest pause between two checks of a place that stays suspect.
const AGAIN: [Duration; 2] = [Duration::from_secs(10), Duration::from_secs(3600)];

/// What the task remembers about one process.
#[derive(Default)]
struct Watch {
    pid: Option<u32>,
    /// The end of what has a checksum.
    recorded: Option<u64>,
    /// What the log has gained since the last look.
    growth: u64,
    listed: Option<Instant>,
    failed: Option<Instant>,
    /// Where the pass continues. The record has only the start of that file.
    cursor: Option<Cursor>,
    /// When each suspect offset was checked, and the pause after that.
    checked: BTreeMap<u64, (Instant, Duration)>,
    /// A planned restart was near at the last look.
    was_restart_near: bool,
    /// The last look found no new bytes, no suspect and no pass to continue.
    is_idle: bool,
}

/// Starts the task.
pub fn spawn(
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    book: Option<Arc<AddressBook>>,
    (account, restarts): (Option<Account>, Arc<Restarts>),
) {
    tasks::spawn(table::SCRUB, Scrub { desired, report, book, account, restarts, watches: BTreeMap::new() });
}

struct Scrub {
    desired: watch::Receiver<Arc<Desired>>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    book: Option<Arc<AddressBook>>,
    account: Option<Account>,
    restarts: Arc<Restarts>,
    watches: BTreeMap<InstanceName, Watch>,
}

impl Task for Scrub {
    const FIRST: Next = Next::After(EVERY);

    /// A member whose scrub fails has its own finding, and its own pause.
    async fn pass(&mut self) -> anyhow::Result<Next> {
        let Self { desired, report, book, account, restarts, watches } = self;
        let (desired, report) = (Arc::clone(&desired.borrow()), report.borrow().clone());
        let has_operation = report.iter().any(|it| !it.operations.is_empty());
        watches.retain(|name, _| desired.instance(name).is_some());
        for seen in report.iter().flat_map(|it| &it.instances).filter(|it| !it.foreign && !hands::are_off()) {
            let (name, instance) = (&seen.instance, desired.instance(&seen.instance));
            let Some(instance) = instance.filter(|it| scrub::has_log(&it.launch)) else { continue };
            let watch = watches.entry(name.clone()).or_default();
            if !has_operation && watch.may_rest(seen) && !has_suspect(&instance.launch) {
                continue;
            }
            let Some(mut scrubber) = Scrubber::new(instance, &desired, book.clone(), *account) else { continue };
            // A broker that fails at once has a new pid at each look, or none.
            if watch.pid != seen.pid && seen.answers {
                *watch = Watch { pid: seen.pid, ..Watch::default() };
            }
            if watch.failed.is_some_and(|at| at.elapsed() < RETRY) {
                continue;
            }
            // Admission works on the log of a member that does not run.
            if seen.pid.is_none() && !instance.launch.partners.is_empty() {
                continue;
            }
            // A member with controllers can cut its log while it runs.
            if instance.launch.role != Role::Member {
                watch.check_ahead(&scrubber, seen, has_operation).await;
            }
            let done = watch.look(&mut scrubber, seen, desired.scrub_every, restarts).await;
            watch.failed = done.is_err().then(Instant::now);
            let failure: Option<Text> = done.err().map(|error| chain(&*error));
            if failure != scrubber.record().failure {
                failure.iter().for_each(|why| warn!(instance = %name, "{name}: its scrub failed: {why}"));
                // On a disk that takes no note, the log has the failure.
                let _ = scrubber.update(|record| record.failure = failure).await;
            }
        }
        Ok(Self::FIRST)
    }
}

/// Returns whether another task or host may have named a place to check.
fn has_suspect(launch: &Launch) -> bool {
    scrub::suspect(launch).presence().may_be_present()
        || launch.partners.iter().any(|host| divergence::note(launch, host).presence().may_be_present())
}

impl Watch {
    /// Returns whether the report shows no reason for a look before the next listing.
    fn may_rest(&self, seen: &InstanceReport) -> bool {
        self.is_idle
            && self.pid == seen.pid
            && seen.is_ready()
            && seen.rollout.is_none()
            && seen.max_offset == self.recorded
            && self.listed.is_some_and(|at| at.elapsed() < IDLE)
    }

    async fn look(
        &mut self,
        scrubber: &mut Scrubber,
        seen: &InstanceReport,
        every: Option<Duration>,
        restarts: &Restarts,
    ) -> anyhow::Result<()> {
        self.is_idle = false;
        let has_grown = seen.answers && self.record(scrubber, seen).await?;
        let mut suspects = Vec::new();
        if has_grown || self.listed.is_none_or(|at| at.elapsed() >= IDLE) {
            self.listed = Some(Instant::now());
            suspects = list(scrubber).await?;
        }
        let (launch, record) = (scrubber.launch.clone(), scrubber.record());
        // The report may be older than the member's end, and a person may be deleting its store.
        if !suspects.is_empty() && !launch.partners.is_empty() && supervise::occupant_of(&launch)?.is_none() {
            return Ok(());
        }
        let differs = launch.partners.iter().filter_map(|host| divergence::note(&launch, host).read().evidence());
        suspects.extend(differs.map(|it| it.offset).chain(record.damage.iter().take(3).map(|it| it.from)));
        let told = scrub::suspect(&launch).read().evidence();
        self.checked.retain(|_, (at, pause)| at.elapsed() < *pause + AGAIN[1]);
        let is_calm = !has_grown && suspects.is_empty();
        for offset in suspects.into_iter().chain(told) {
            let last = self.checked.get(&offset).copied();
            if last.is_some_and(|(at, pause)| at.elapsed() < pause) {
                continue;
            }
            let pause = last.map_or(AGAIN[0], |(_, pause)| AGAIN[1].min(pause * 2));
            self.checked.insert(offset, (Instant::now(), pause));
            let outcome = scrubber.scrub_file(offset).await?;
            // Never while the other member does not serve.
            if outcome.needs_start && scrubber.healer.replicas.iter().any(|it| it.extent.serving) {
                restarts.request(&launch.instance, seen.pid, Reason::CutFile);
            }
            match told == Some(offset) {
                true => scrub::suspect(&launch).remove()?,
                false => scrubber.tell(&outcome.elsewhere).await,
            }
        }
        match every.filter(|every| seen.answers && (record.position.is_some() || record.is_due(*every, clock::now()))) {
            Some(every) => self.pass(scrubber, every).await?,
            None => self.is_idle = is_calm,
        }
        Ok(())
    }

    /// Checks the files that the next start needs while the broker still serves, so that the start reads only the last one.
    /// An heir has no turn before its master stops, so any operation counts for a slave.
    async fn check_ahead(&mut self, scrubber: &Scrubber, seen: &InstanceReport, has_operation: bool) {
        let drains = |it: &Turn| it.verb != Verb::Lend && matches!(it.phase, Phase::Draining | Phase::MasterDrains);
        let is_near = seen.rollout.as_ref().is_some_and(drains) || has_operation && seen.role == Role::Slave;
        // A process that is new at this look has just had that check.
        let is_due = !std::mem::replace(&mut self.was_restart_near, is_near) && is_near && self.listed.is_some();
        if let Some(end) = seen.max_offset.filter(|_| is_due) {
            let bounds = Bounds { end: Some(end), ..scrubber.healer.bounds };
            // Only the proofs count here. The start finds any damage again.
            let _ = scrubber.healer.log.cached().with(move |files| files.flaws_at_start(bounds)).await;
        }
    }

    /// Records the checksums of new bytes. Returns whether there were any.
    async fn record(&mut self, scrubber: &Scrubber, seen: &InstanceReport) -> anyhow::Result<bool> {
        let (log, sums) = (scrubber.healer.log.cached(), &scrubber.healer.sums);
        // An idle broker is not asked. The report is some seconds old.
        if let Some(end) = self.recorded.filter(|end| seen.max_offset <= Some(*end))
            && log.with(move |files| files.bytes(end..end + 8)).await?.iter().all(|byte| *byte == 0)
        {
            return Ok(false);
        }
        let mut end = if seen.says_5() { scrubber.broker.log_end_of_5().await.ok() } else { None };
        if end.is_none() {
            end = scrubber.broker.log_ends().await.ok().and_then(|ends| ends.max_offset);
        }
        let Some(end) = end.and_then(|it| u64::try_from(it).ok()) else { return Ok(true) };
        let from = self.recorded.or_else(|| sums.end()).unwrap_or_default().clamp(end.saturating_sub(MOST_NEW), end);
        if from < end {
            sums.record(&log, from..end).await?;
        }
        (self.recorded, self.growth) = (Some(end), end - from);
        Ok(true)
    }

    /// Continues the pass, or begins one that is due.
    async fn pass(&mut self, scrubber: &mut Scrubber, every: Duration) -> anyhow::Result<()> {
        let (now, name) = (clock::now(), scrubber.launch.instance.clone());
        if scrubber.record().is_due(every, now) {
            scrubber.update(|record| (record.began, record.position) = (Some(now), Some(0))).await?;
        }
        let Some(position) = scrubber.record().position else { return Ok(()) };
        let (mut outcome, mut cursor) = (Outcome::default(), self.cursor.or(Some(Cursor::new(position))));
        // It reads as much as was written on top of its own pace, or it would never reach the end of a busy log.
        let growth = std::mem::take(&mut self.growth);
        while let Some(from) = cursor.filter(|_| outcome.checked < AT_ONCE + growth) {
            let before = outcome.checked.max(growth);
            cursor = scrubber.step(from, &mut outcome).await?;
            sleep(Duration::from_millis(outcome.checked.saturating_sub(before) * 1000 / A_SECOND)).await;
        }
        scrubber.tell(&outcome.elsewhere).await;
        self.cursor = cursor;
        let position = scrubber.healer.log.with(move |files| Ok(cursor.map(|it| files.start_of(it.at)))).await?;
        if position.is_none() {
            info!(instance = %name, "{name}: the scrub has checked its whole commit log");
        }
        scrubber.update(|record| record.position = position.map(Option::unwrap_or_default)).await
    }
}

/// Lists the files of a log, and notes what follows from that. Returns where files are cut or missing.
async fn list(scrubber: &Scrubber) -> anyhow::Result<Vec<u64>> {
    let (bounds, store) = (scrubber.healer.bounds, scrubber.healer.store.clone());
    let listed = scrubber
        .healer
        .log
        .with(move |files| Ok((files.span(bounds), files.file_size(), files.gaps(bounds), given_up(&store))));
    let (span, file_size, gaps, lost) = listed.await?;
    scrubber.healer.sums.keep_within(&span);
    let noted = scrubber.update(|record| {
        record.seen = record.seen.or(Some(clock::now()));
        record.file_size = Some(file_size).filter(|size| *size == scrubber.configured_size).or(record.file_size);
        record.lost = lost;
        record.keep_within(&span);
    });
    noted.await.map(|()| gaps)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::health::report::State;

    #[test]
    fn a_log_rests_only_while_its_report_stays_the_same() {
        let seen: InstanceReport = serde_json::from_value(serde_json::json!({
            "instance": "broker-a", "role": "master", "address": "10.0.0.1:10911", "state": "ready", "answers": true,
            "pid": 7, "reasons": [], "warnings": [], "max_offset": 900, "failures": 0, "restart_pending": false, "figures": {},
        }))
        .unwrap();
        let idle = Watch { is_idle: true, pid: Some(7), recorded: Some(900), ..Watch::default() };
        let watch = Watch { listed: Some(Instant::now()), ..idle };
        let others = [
            InstanceReport { max_offset: Some(901), ..seen.clone() },
            InstanceReport { max_offset: Some(800), ..seen.clone() },
            InstanceReport { pid: Some(8), ..seen.clone() },
            InstanceReport { state: State::Starting, ..seen.clone() },
        ];
        assert!(watch.may_rest(&seen) && !others.iter().any(|it| watch.may_rest(it)));
        assert!(!Watch { listed: Instant::now().checked_sub(IDLE), ..watch }.may_rest(&seen));
    }
}
