//! Kills a process that does not stop, but only when its deadline has passed *and* it has flushed nothing for a while.
//!
//! A broker that is killed while it flushes loses messages and must check its whole store at the next start.

use super::Timing;
use crate::{
    host::{
        accounts::Account,
        unprivileged,
        untrusted::{self, Budget},
    },
    supervise::{handle::Handle, process},
};
use rocketmq_agent_domain::desired::launch::Launch;
use rustix::{fs::FileType, process::Signal};
use std::{
    io,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// Bytes between two checks that still count as silence. RocketMQ's scheduled threads keep logging while a shutdown
/// hangs, but a store being flushed writes more than this.
const CHATTER: u64 = 256 << 10;

/// Time limit for one check. If it takes longer, the store does not count as silent.
const LOOK: Duration = Duration::from_secs(20);

/// Waits until the process may be killed, then sends SIGKILL and returns.
pub(super) async fn kill_when_silent(launch: &Launch, handle: &Handle, timing: Timing, account: Option<Account>) {
    sleep(launch.stop_deadline).await;
    let (instance, pid) = (&launch.instance, handle.process.pid);
    tracing::warn!(%instance, pid, seconds = launch.stop_deadline.as_secs(), "{instance}: has not stopped in time; waiting while its store is written");
    let mut last = Progress::read(launch, pid, account).await;
    let mut silent_since = Instant::now();
    while silent_since.elapsed() < timing.silence {
        sleep(timing.poll).await;
        let now = Progress::read(launch, pid, account).await;
        match (&last, &now) {
            (Ok(before), Ok(after)) if !after.is_beyond(before) => {}
            // If the check fails, the store may still be flushing.
            _ => {
                silent_since = Instant::now();
                last = now;
            }
        }
    }
    tracing::error!(%instance, pid, silent_seconds = timing.silence.as_secs(), "{instance}: does not stop and writes nothing; killing it");
    if let Err(error) = handle.signal(Signal::KILL) {
        tracing::error!(%instance, pid, %error, "{instance}: cannot kill it");
    }
}

/// Values that change while a store is flushed.
#[derive(Debug, PartialEq)]
struct Progress {
    newest_file: Option<i128>,
    written: Option<u64>,
    waits_for_disk: bool,
}

impl Progress {
    async fn read(launch: &Launch, pid: u32, account: Option<Account>) -> io::Result<Self> {
        let folders = launch.store.iter().flat_map(|store| [store.root.clone(), store.commit_log.clone()]);
        let folders: Vec<PathBuf> = folders.collect();
        let own = folders.clone();
        let look = move || own.iter().map(|folder| newest(folder)).collect::<io::Result<Vec<_>>>();
        let newest_file = unprivileged::beside(account, folders, LOOK, look).await??.into_iter().flatten().max();
        Ok(Self { newest_file, written: process::written_bytes(pid), waits_for_disk: process::waits_for_disk(pid)? })
    }

    fn is_beyond(&self, before: &Self) -> bool {
        let written = self.written.unwrap_or(0).saturating_sub(before.written.unwrap_or(0));
        // A thread in msync waits for the disk without changing any time or count.
        self.waits_for_disk || self.newest_file > before.newest_file || written >= CHATTER
    }
}

/// Returns when the newest file below a folder was written, in nanoseconds since 1970.
fn newest(folder: &Path) -> io::Result<Option<i128>> {
    let open = match untrusted::folder(folder) {
        Ok(open) => open,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    let mut found = None;
    untrusted::walk(open, Budget::new(LOOK), |entry| {
        let stat = &entry.stat;
        if entry.kind() != FileType::Directory {
            found = found.max(Some(i128::from(stat.st_mtime) * 1_000_000_000 + i128::from(stat.st_mtime_nsec)));
        }
        Ok(())
    })?;
    Ok(found)
}

impl Default for Timing {
    fn default() -> Self {
        Self { silence: Duration::from_secs(60), poll: Duration::from_secs(2) }
    }
}
