//! How each task of this process fares. The driver writes it; the report and the metrics read it.

use super::table::{Class, Job};
use crate::host::clock;
use rocketmq_agent_domain::{
    health::finding::TASK_FAILS,
    language::Text,
    vocabulary::{Cause, InstanceName, Timestamp},
};
use std::{
    collections::BTreeMap,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::time::Instant;
use tracing::{debug, error, info, warn};

/// A task keeps failing after so many failures in a row, if they are panics or span the time for its class.
const REPEATS: u32 = 3;
const OF_GUARD: Duration = Duration::from_secs(30);
const OF_SAFEGUARD: Duration = Duration::from_secs(180);
/// A guard's pass is stuck after this time. Others may read a whole store.
const STUCK: Duration = Duration::from_secs(180);

static BOARD: Mutex<BTreeMap<u64, Status>> = Mutex::new(BTreeMap::new());

fn board() -> MutexGuard<'static, BTreeMap<u64, Status>> {
    BOARD.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the tasks that have a job now.
pub fn statuses() -> Vec<Status> {
    board().values().cloned().collect()
}

/// Returns a finding for each task that keeps failing.
pub fn findings() -> Vec<Cause> {
    board().values().filter_map(Status::finding).collect()
}

#[derive(Debug, Clone)]
pub struct Status {
    pub job: Job,
    /// `None` for a task of the host.
    pub instance: Option<InstanceName>,
    pub last_success: Option<Timestamp>,
    /// The number of failed passes in a row.
    pub failures: u32,
    first_failure: Option<Instant>,
    /// Why it keeps failing, once it does.
    cause: Option<Text>,
    /// When the pass began that runs now.
    pass_began: Option<Instant>,
}

impl Status {
    pub fn finding(&self) -> Option<Cause> {
        let is_stuck = self.job.class == Class::Guard && self.pass_began.is_some_and(|at| at.elapsed() >= STUCK);
        let stuck = || text!("its pass has not ended for {} s", "它的这一轮已有 {} 秒没有结束", STUCK.as_secs());
        let (why, instance) = (is_stuck.then(stuck).or_else(|| self.cause.clone())?, self.instance.as_ref());
        let instance = instance.map(|it| it as _);
        Some(TASK_FAILS.with_known(&[("task", Some(&self.job.name)), ("instance", instance), ("why", Some(&why))]))
    }

    fn name(&self) -> String {
        format!(
            "the task {}{}",
            self.job.name,
            self.instance.as_ref().map(|it| format!(" of {it}")).unwrap_or_default()
        )
    }

    fn end_failures(&mut self) {
        if self.cause.take().is_some() {
            info!("{} no longer fails", self.name());
        }
        (self.failures, self.first_failure) = (0, None);
    }

    /// `patience` is how long such failures may last before they are a finding.
    fn add_failure(&mut self, why: Text, patience: Duration) {
        self.failures = self.failures.saturating_add(1);
        let lasts =
            self.first_failure.get_or_insert_with(Instant::now).elapsed() >= patience && self.failures >= REPEATS;
        if lasts && self.cause.replace(why.clone()).is_none() {
            warn!("{} keeps failing: {why}", self.name());
        } else {
            debug!("{} failed: {why}", self.name());
        }
    }
}

pub(super) enum Failure {
    /// A host or a process is away. The pass counts neither as a success nor as a failure.
    Silence(Text),
    Error(Text),
    Panic(Text),
}

/// One task's place on the board, which goes with the task.
pub(super) struct Entry {
    key: u64,
    blank: Status,
}

impl Entry {
    pub fn new(job: Job, instance: Option<InstanceName>) -> Self {
        static KEYS: AtomicU64 = AtomicU64::new(0);
        let (last_success, failures, first_failure, cause, pass_began) = Default::default();
        let blank = Status { job, instance, last_success, failures, first_failure, cause, pass_began };
        let key = KEYS.fetch_add(1, Ordering::Relaxed);
        board().insert(key, blank.clone());
        Self { key, blank }
    }

    fn update<T>(&self, change: impl FnOnce(&mut Status) -> T) -> T {
        change(board().entry(self.key).or_insert_with(|| self.blank.clone()))
    }

    pub fn begin(&self) {
        self.update(|it| it.pass_began = Some(Instant::now()));
    }

    pub fn succeed(&self) {
        self.update(|it| {
            (it.last_success, it.pass_began) = (Some(clock::now()), None);
            it.end_failures();
        });
    }

    /// Returns the number of failures in a row.
    pub fn fail(&self, failure: Failure) -> u32 {
        self.update(|it| {
            it.pass_began = None;
            match (failure, it.job.class) {
                (Failure::Silence(why), _) => {
                    debug!("{} waits: {why}", it.name());
                    it.end_failures();
                }
                (Failure::Panic(why), _) => {
                    if it.cause.is_none() {
                        error!("{} runs again: {why}", it.name());
                    }
                    it.add_failure(why, Duration::ZERO);
                }
                (Failure::Error(why), Class::Guard) => it.add_failure(why, OF_GUARD),
                (Failure::Error(why), Class::Safeguard) => it.add_failure(why, OF_SAFEGUARD),
                (Failure::Error(why), Class::Chore) => it.add_failure(why, Duration::MAX),
            }
            it.failures
        })
    }

    pub fn clear(&self) {
        board().remove(&self.key);
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.clear();
    }
}
