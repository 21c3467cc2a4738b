//! The commit logs of this host's brokers: reads and writes them as RocketMQ's account, compares them with remote logs,
//! and copies missing messages. The decisions are made in `rocketmq_agent_domain::rocketmq::commit_log`.

mod aside;
mod compare;
mod files;
mod fill;
mod fork;
mod history;
mod mend;
mod proofs;
mod survey;
#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
pub(crate) mod tests;

pub use aside::lost_branch;
pub use compare::{Comparison, Pair, Side, at, boundary, compare};
pub use files::{Files, LogError};
pub use fill::fill;
pub use fork::{departure, fork};
pub use mend::{close, given_up, leave_open};
pub use rocketmq_agent_domain::rocketmq::commit_log::Filled;
pub use survey::{Bounds, Cursor, Flaw, Stretch};

use crate::host::{accounts::Account, unprivileged};
use rocketmq_agent_domain::rocketmq::commit_log::Extent;
use std::{future::Future, io, ops::Range, path::PathBuf, sync::Arc};

/// SHA-256 of a chunk.
pub type Hash = [u8; 32];

/// Most bytes to request at once. Small in tests, so that a failure can occur between any two pieces.
pub const PIECE: u64 = if cfg!(test) { 700 } else { 1 << 20 };

/// The bytes of a commit log on this or another host.
pub trait Source {
    type Error;

    /// Returns the bytes of a range of at most [`PIECE`] bytes, up to the end of the log.
    fn bytes(&self, range: Range<u64>) -> impl Future<Output = Result<Vec<u8>, Self::Error>> + Send;
}

/// A commit log that can be compared without reading all of it.
pub trait Log: Source {
    /// Returns the hashes of a range's chunks, up to the end of the log. The chunks are those of
    /// [`rocketmq_agent_domain::rocketmq::commit_log::chunks`].
    fn hashes(&self, range: Range<u64>) -> impl Future<Output = Result<Vec<Hash>, Self::Error>> + Send;
}

/// A commit log on this host.
#[derive(Debug, Clone)]
pub struct LocalLog {
    folder: Arc<PathBuf>,
    account: Option<Account>,
    is_cached: bool,
}

impl LocalLog {
    /// Creates a handle for the log in a folder. Its files are accessed as `account`.
    pub fn new(folder: PathBuf, account: Option<Account>) -> Self {
        Self { folder: Arc::new(folder), account, is_cached: true }
    }

    /// Returns a handle whose reads leave nothing in the page cache that the broker does not use.
    pub fn uncached(&self) -> Self {
        Self { is_cached: false, ..self.clone() }
    }

    /// Returns a handle whose reads stay in the page cache.
    pub fn cached(&self) -> Self {
        Self { is_cached: true, ..self.clone() }
    }

    /// Returns how far the files reach.
    ///
    /// # Errors
    /// They cannot be read.
    pub async fn extent(&self) -> Result<Extent, LogError> {
        self.with(|files| {
            Ok(Extent { min: files.min(), end: files.end()?, file_size: files.file_size(), ..Extent::default() })
        })
        .await
    }

    /// Runs `work` on the log's files.
    ///
    /// # Errors
    /// The files cannot be read or written.
    pub async fn with<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Files) -> Result<T, LogError> + Send + 'static,
    ) -> Result<T, LogError> {
        let Self { folder, account, is_cached } = self.clone();
        let done = tokio::task::spawn_blocking(move || {
            let work = || work(&mut Files { is_cached, ..Files::open(&folder)? });
            unprivileged::run(account, work).unwrap_or_else(|source| Err(LogError::read(&folder, source)))
        });
        done.await.unwrap_or_else(|gone| Err(LogError::read(&self.folder, io::Error::other(gone))))
    }
}

impl Log for LocalLog {
    async fn hashes(&self, range: Range<u64>) -> Result<Vec<Hash>, LogError> {
        self.with(move |files| files.hashes(range)).await
    }
}

impl Source for LocalLog {
    type Error = LogError;

    async fn bytes(&self, range: Range<u64>) -> Result<Vec<u8>, LogError> {
        self.with(move |files| files.bytes(range)).await
    }
}
