//! Tells without a request whether a broker has stored a message. A message starts with its size, and so does the filler
//! at the end of a file. RocketMQ creates each file with zeros (`CommitLog`, 5.0.0-5.5.0).

use super::disk_gate::starts;
use crate::host::untrusted;
use rocketmq_agent_domain::desired::launch::StoreIdentity;
use std::{os::unix::fs::FileExt, path::PathBuf};

/// The place of a commit log's next message. It keeps no file open, so that it never holds a mount.
#[derive(Debug)]
pub struct LogEnd {
    file: PathBuf,
    at: u64,
}

impl LogEnd {
    /// Returns `None` if the log's files cannot be listed.
    pub fn find(store: &StoreIdentity, end: u64) -> Option<Self> {
        let (first, name) = starts(store).ok()?.into_iter().rfind(|(first, _)| *first <= end)?;
        Some(Self { file: store.commit_log.join(name), at: end - first })
    }

    /// Returns whether the place was read, and is empty.
    pub fn is_blank(&self) -> bool {
        let mut size = [0; 4];
        untrusted::file(&self.file).is_ok_and(|file| file.read_exact_at(&mut size, self.at).is_ok()) && size == [0; 4]
    }
}
