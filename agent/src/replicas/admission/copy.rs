//! Carries out the steps of a resync on a stopped slave.

use super::seeker::Seeker;
use crate::{
    host::{clock, untrusted},
    store::{
        commit_log::{LocalLog, Log, LogError, PIECE, Source},
        mark,
        room::lacks_room,
        set_aside::{beside_log, set_aside, set_timers_aside},
    },
};
use anyhow::ensure;
use rocketmq_agent_domain::{
    admission::{Pending, finding::RESYNC_IN_PLACE},
    rocketmq::commit_log::WINDOW,
    vocabulary::{Cause, HostName, Size},
};
use std::{ops::Range, path::PathBuf, time::Instant};
use tracing::warn;

/// The folder of a file that is being fetched, beside the log. RocketMQ loads everything in the log's own folder.
const DRAFT: &str = "new-log-file";

/// Cuts a range into parts of this length.
fn parts(range: &Range<u64>, length: u64) -> Vec<Range<u64>> {
    range.clone().step_by(length.max(1) as usize).map(|start| start..range.end.min(start + length)).collect()
}

impl Seeker<'_> {
    pub(super) fn lacks_room(&self, bytes: u64) -> Option<Cause> {
        lacks_room(&self.store.commit_log, bytes, &self.inventory.desired)
    }

    /// Returns the name of the folder for what the resync sets aside.
    pub(super) fn begin_resync(&self) -> anyhow::Result<String> {
        let folder = self.admission.begin_resync(self.name())?;
        mark::resync(self.launch).write(&clock::now())?;
        Ok(folder)
    }

    /// Moves the store aside, or only its log's files `from` an offset on. Returns their new folder.
    pub(super) async fn set_aside(&self, from: Option<u64>) -> anyhow::Result<PathBuf> {
        let beside = beside_log(self.launch, self.store)?;
        let (name, store, folder) = (self.name(), self.store.clone(), self.begin_resync()?);
        let there = if from.is_some() { beside.join(&folder) } else { store.root.join(&folder) };
        if let Some(from) = from {
            self.leave_open().await?;
            let log = there.join("commitlog");
            self.log.with(move |files| files.move_from(from, &log)).await?;
            warn!(instance = %name, "{name}: its log from offset {from} on was moved to {}, and is copied again", there.display());
        } else {
            self.log
                .with(move |_| {
                    set_aside(&store, &beside, &folder).map_err(|source| LogError::Write { path: store.root, source })
                })
                .await?;
            warn!(instance = %name, "{name}: its store was moved to {}, and it copies all messages again", there.display());
        }
        self.admission.keep_store(name);
        self.forget_divergence();
        Ok(there)
    }

    pub(super) async fn unequal_file(&self, host: &HostName, range: Range<u64>) -> anyhow::Result<Option<u64>> {
        let (own, master, began) = (self.log.uncached(), self.log_on(host)?, Instant::now());
        for file in parts(&range, own.with(|files| Ok(files.file_size())).await?) {
            self.tell_progress(host, file.start - range.start, &range, began)?;
            for window in parts(&file, WINDOW) {
                let (ours, theirs) = tokio::join!(own.hashes(window.clone()), master.hashes(window));
                // The master has no hashes of a file that has expired meanwhile.
                if Some(theirs?).filter(|it| !it.is_empty()).is_some_and(|theirs| ours.ok() != Some(theirs)) {
                    return Ok(Some(file.start));
                }
            }
        }
        Ok(None)
    }

    /// Fetches the newest file first, so that the log has no hole after an interruption.
    pub(super) async fn fetch_history(&self, host: &HostName, range: Range<u64>) -> anyhow::Result<()> {
        let (master, began, folder) = (self.log_on(host)?, Instant::now(), self.begin_resync()?);
        let draft = LocalLog::new(beside_log(self.launch, self.store)?.join(DRAFT), self.admission.account);
        self.in_store(|store| set_timers_aside(&store.root, &folder))??;
        self.delete_draft()?;
        let size = self.log.with(|files| Ok(files.file_size())).await?;
        for file in parts(&range, size).into_iter().rev() {
            self.tell_progress(host, range.end - file.end, &range, began)?;
            draft.with(move |files| files.begin(file.start, size)).await?;
            for piece in parts(&file, PIECE) {
                let bytes = master.bytes(piece.clone()).await?;
                let is_whole = bytes.len() as u64 == piece.end - piece.start;
                ensure!(is_whole, text!("its master has deleted a file meanwhile", "它的主节点在此期间删除了一个文件"));
                draft.with(move |files| files.write(piece.start, &bytes, size)).await?;
            }
            let log = self.store.commit_log.clone();
            draft.with(move |files| files.sync(file).and_then(|()| files.move_from(0, &log))).await?;
        }
        Ok(self.delete_draft()?)
    }

    fn delete_draft(&self) -> std::io::Result<()> {
        let deleted = self.in_store(|store| {
            untrusted::delete(untrusted::folder(&beside_log(self.launch, store)?)?, DRAFT.as_ref())
        })?;
        untrusted::if_there(deleted).map(drop)
    }

    fn tell_progress(&self, host: &HostName, done: u64, all: &Range<u64>, began: Instant) -> anyhow::Result<()> {
        let (done, total) = (Size(done), Size(all.end - all.start));
        let left = (began.elapsed().as_secs() * (total.0 - done.0)).checked_div(done.0);
        let seconds = ("seconds", left.as_ref().map(|it| it as _));
        let cause = RESYNC_IN_PLACE.with_known(&[
            ("host", Some(host)),
            ("done", Some(&done)),
            ("total", Some(&total)),
            seconds,
        ]);
        self.admission.wait(self.name(), &Pending { cause, end: None, lacks: false })
    }
}
