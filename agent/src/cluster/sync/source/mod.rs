//! Reads the document from an external source: etcd, an address or a Git repository.
//!
//! It provides the same [`View`](super::View) and [`Handle`](super::Handle) as the register, so the rest of the agent
//! works the same. This host's ledger keeps the last accepted document, and the host uses it while the source does not
//! answer.
//!
//! ```text
//! etcd, url, git ─Place→ driver: judges ─→ ledger (fsync) ─→ View
//!                 ←put── (etcd alone)   ←─ control socket
//! ```

mod driver;
mod etcd;
mod git;
mod plain;
mod trouble;
mod url;
mod web;

pub use driver::Opened;
pub use plain::Plain;

use rocketmq_agent_domain::{language::Text, register::document::Document};
use serde::{Deserialize, Serialize};
use std::{future::Future, time::Duration};
use trouble::SourceError;

/// A place where the document is stored.
trait Place: Send + 'static {
    /// Returns a description without secrets.
    fn name(&self) -> &str;

    /// Returns the stored document, or None if the source answers that there is none.
    fn read(&mut self) -> impl Future<Output = Result<Option<Document>, SourceError>> + Send;

    /// Waits until the document may have changed, but not longer than `longest`. Cancel-safe.
    fn wait(&mut self, longest: Duration) -> impl Future<Output = ()> + Send;

    /// Returns what to do instead of `apply`, if this program cannot write to the place.
    fn instead(&self) -> Option<Text>;

    /// Stores a document if the one found by the last [`Place::read`] is still there. Returns whether it was stored.
    fn put(&mut self, document: &Document) -> impl Future<Output = Result<bool, SourceError>> + Send;
}

/// The state of a source, for display.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceView {
    /// A description without secrets.
    pub name: String,
    /// The source answered that it has no document.
    pub is_empty: bool,
    /// What to do instead of `apply`, if `apply` is impossible.
    pub instead: Option<Text>,
}

/// Reads a document. Its bytes count, so nothing is repaired.
fn document(bytes: &[u8]) -> Result<Document, SourceError> {
    Ok(Document::read(str::from_utf8(bytes).map_err(|_| SourceError::NotText)?)?)
}
