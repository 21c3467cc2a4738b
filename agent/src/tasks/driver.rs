//! Wakes a task, runs its pass, and decides what follows a failure.

use super::{
    Next, Task,
    board::{Entry, Failure},
    table::{Class, HandsOff, Job},
};
use crate::host::hands;
use futures_util::FutureExt;
use rocketmq_agent_domain::{language::Text, vocabulary::InstanceName};
use std::{any::Any, panic::AssertUnwindSafe, time::Duration};
use tokio::{
    task::{JoinHandle, yield_now},
    time::{sleep, timeout},
};
use tracing::error;

/// How often a paused task looks at the switch.
const HANDS: Duration = Duration::from_secs(1);
/// EX_SOFTWARE.
const PANIC_STATUS: i32 = 70;

/// Starts a task of the host.
pub fn spawn(job: Job, task: impl Task) {
    tokio::spawn(drive(job, None, task));
}

/// Starts a server or a protocol, which has no passes. Its panic ends the agent, because nobody knows what it has promised.
/// systemd starts the agent again, and no broker is touched.
pub fn serve(name: &'static str, service: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    tokio::spawn(AssertUnwindSafe(service).catch_unwind().map(move |ended| {
        if let Err(panic) = ended {
            error!("the agent ends because of its service {name}: {}", in_words(&*panic));
            std::process::exit(PANIC_STATUS);
        }
    }))
}

/// Runs a task until it ends. Give each its own tokio task.
pub async fn drive<T: Task>(job: Job, instance: Option<InstanceName>, mut task: T) {
    let (entry, mut next) = (Entry::new(job, instance), T::FIRST);
    while next != Next::Never {
        let failure = match AssertUnwindSafe(turn(job, &entry, &mut task, next)).catch_unwind().await {
            Ok(Ok(due)) => {
                next = due;
                continue;
            }
            Ok(Err(error)) if task.is_silence(&error) => Failure::Silence(text!("{error:#}", "{error:#}")),
            Ok(Err(error)) => Failure::Error(text!("{error:#}", "{error:#}")),
            Err(panic) => Failure::Panic(in_words(&*panic)),
        };
        // A panic while it waits for an event must not make it spin.
        let may_wake = job.class == Class::Guard && !matches!(failure, Failure::Panic(_));
        let pause = back_off(job, entry.fail(failure));
        // The board has the first panic already.
        let _ = AssertUnwindSafe(task.fall_back()).catch_unwind().await;
        next = if may_wake { Next::Within(pause) } else { Next::After(pause) };
    }
}

/// Waits until a pass is due, and runs it.
async fn turn(job: Job, entry: &Entry, task: &mut impl Task, due: Next) -> anyhow::Result<Next> {
    let goes_on = match due {
        Next::Now => yield_now().map(Some).await,
        Next::After(pause) => sleep(pause).map(Some).await,
        Next::Within(pause) => timeout(pause, task.event()).await.unwrap_or(Some(())),
        Next::Event | Next::Dormant => task.event().await,
        Next::Never => None,
    };
    if goes_on.is_none() {
        return Ok(Next::Never);
    }
    while job.hands_off == HandsOff::Pause && hands::are_off() {
        entry.clear();
        sleep(HANDS).await;
    }
    entry.begin();
    #[cfg(debug_assertions)]
    inject_panic(job);
    task.pass().await.inspect(|next| if *next == Next::Dormant { entry.clear() } else { entry.succeed() })
}

/// Returns the pause after so many failures in a row.
fn back_off(Job { retry: [first, longest], .. }: Job, failures: u32) -> Duration {
    first.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1))).min(longest)
}

fn in_words(panic: &(dyn Any + Send)) -> Text {
    let message = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
    text!("it panicked: {}", "它崩溃了：{}", message.unwrap_or_default())
}

/// Panics if the folder `$ROCKETMQ_AGENT_PANICS` has a file with the job's name. Released programs lack this.
#[cfg(debug_assertions)]
fn inject_panic(job: Job) {
    let folder = std::env::var_os("ROCKETMQ_AGENT_PANICS").map(std::path::PathBuf::from);
    assert!(folder.is_none_or(|it| !it.join(job.name).exists()), "injected into {}", job.name);
}
