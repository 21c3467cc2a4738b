//! Reads the reports of other hosts' agents, on which this host bases decisions. `/v1/host` has the same content, but
//! over plain HTTP any program on that port could answer instead of the agent.
//!
//! | path | answers |
//! |---|---|
//! | `GET /report` | the host's [`HostReport`]; 503 before the first one, and while its reconcile loop is stuck |

use super::{AddressBook, LinkError, client::Link};
use bytes::Bytes;
use hyper::Method;
use rocketmq_agent_domain::{health::report::HostReport, vocabulary::HostName};
use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::sync::Mutex as Turn;

/// Returns this host's own report, or None if there is no current one.
pub type OwnReport = Arc<dyn Fn() -> Option<Arc<HostReport>> + Send + Sync>;

/// Reads the reports of the other hosts over mutual TLS.
pub struct RemoteReports {
    book: Arc<AddressBook>,
    links: Mutex<BTreeMap<HostName, Arc<Turn<Link>>>>,
}

impl fmt::Debug for RemoteReports {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RemoteReports").finish_non_exhaustive()
    }
}

impl RemoteReports {
    /// Returns None if this host has no keys to talk to the others.
    pub fn new(book: Arc<AddressBook>) -> Option<Self> {
        book.has_trust().then(|| Self { book, links: Mutex::default() })
    }

    /// Returns a host's current report.
    ///
    /// # Errors
    /// The host did not answer in time. [`LinkError::Older`] if the host proved its identity but does not know the
    /// request.
    pub async fn ask(&self, host: &HostName, patience: Duration) -> Result<HostReport, LinkError> {
        let link = {
            let mut links = self.links.lock().unwrap_or_else(PoisonError::into_inner);
            let made = || Arc::new(Turn::new(Link::new(host.clone(), Arc::clone(&self.book))));
            Arc::clone(links.entry(host.clone()).or_insert_with(made))
        };
        let body = link.lock().await.ask(Method::GET, "/report", Bytes::new(), patience).await?;
        serde_json::from_slice(&body).map_err(LinkError::Nonsense)
    }
}
