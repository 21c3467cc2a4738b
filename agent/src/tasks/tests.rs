//! The driver with scripted tasks, on a clock that only their waits advance.

use super::{table::*, *};
use anyhow::anyhow;
use tokio::{sync::mpsc, task::JoinSet, time::Instant};

/// Returns the result of the pass with a number.
type Script = fn(u32) -> anyhow::Result<Next>;

const SOON: Next = Next::After(Duration::from_secs(7));

struct Scripted {
    script: Script,
    passes: u32,
    fallbacks: u32,
    log: mpsc::UnboundedSender<(Instant, u32)>,
}

impl Task for Scripted {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        self.passes += 1;
        self.log.send((Instant::now(), self.fallbacks))?;
        match (self.script)(self.passes)? {
            Next::Now => future::pending().await,
            next => Ok(next),
        }
    }

    fn is_silence(&self, error: &anyhow::Error) -> bool {
        error.is::<std::fmt::Error>()
    }

    async fn fall_back(&mut self) {
        self.fallbacks += 1;
    }
}

/// A running task. Its name is the test's own, because all tests share the board.
struct Subject {
    name: &'static str,
    log: mpsc::UnboundedReceiver<(Instant, u32)>,
    task: JoinSet<()>,
}

impl Subject {
    fn start(name: &'static str, like: Job, script: Script) -> Self {
        let ((sender, log), mut task) = (mpsc::unbounded_channel(), JoinSet::new());
        task.spawn(drive(Job { name, ..like }, None, Scripted { script, passes: 0, fallbacks: 0, log: sender }));
        Self { name, log, task }
    }

    /// Waits for so many passes. Returns the milliseconds between them.
    async fn pauses(&mut self, passes: usize) -> Vec<u128> {
        let mut times = Vec::new();
        while times.len() < passes {
            times.push(self.log.recv().await.unwrap().0);
        }
        times.windows(2).map(|two| (two[1] - two[0]).as_millis()).collect()
    }

    fn status(&self) -> Option<board::Status> {
        board::statuses().into_iter().find(|it| it.job.name == self.name)
    }

    fn finding(&self) -> Option<String> {
        self.status().unwrap().finding().map(|it| it.what.to_string())
    }
}

#[tokio::test(start_paused = true)]
async fn a_safeguard_backs_off_and_is_a_finding_until_it_works_again() {
    let mut task = Subject::start("a", QUEUES, |pass| if pass <= 6 { Err(anyhow!("EIO")) } else { Ok(SOON) });
    assert_eq!((task.pauses(5).await, task.finding()), (vec![10_000, 20_000, 40_000, 60_000], None));
    task.pauses(1).await;
    assert_eq!(task.finding().unwrap(), "the agent's task a keeps failing: EIO");
    assert_eq!(task.status().unwrap().last_success, None);
    assert_eq!((task.pauses(2).await, task.finding()), (vec![7_000], None));
    assert!(task.status().unwrap().last_success.is_some());
}

#[tokio::test(start_paused = true)]
async fn a_guard_keeps_its_period_and_its_state_through_errors_and_panics() {
    for job in [FENCE, ACKS, LEASE] {
        let mut task = Subject::start("b", job, |pass| if pass % 2 == 0 { Err(anyhow!("EIO")) } else { panic!("bug") });
        assert_eq!(task.pauses(6).await, [job.retry[0].as_millis(); 5]);
        assert_eq!(task.log.recv().await.unwrap().1, 6, "each failure has its fallback");
        assert!(task.finding().unwrap().ends_with("it panicked: bug"));
        task.task.shutdown().await;
        assert!(task.status().is_none());
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_host_causes_no_finding_no_back_off_and_no_success() {
    let mut task = Subject::start("c", QUEUES, |_| Err(std::fmt::Error.into()));
    assert_eq!(task.pauses(40).await, [10_000; 39]);
    assert_eq!((task.finding(), task.status().unwrap().last_success), (None, None));
}

#[tokio::test(start_paused = true)]
async fn a_guard_whose_pass_never_ends_is_a_finding() {
    let mut task = Subject::start("d", FENCE, |_| Ok(Next::Now));
    task.pauses(1).await;
    assert_eq!(task.finding(), None);
    tokio::time::advance(Duration::from_secs(180)).await;
    assert!(task.finding().unwrap().ends_with("has not ended for 180 s"));
}
