//! Asks the agent of another host about a commit log.

use crate::{
    cluster::sync::{AddressBook, LinkError, client::Link},
    store::{
        commit_log::{Hash, Log, LogError, Source},
        delivered::Delivered,
        final_tables::FinalTables,
    },
};
use bytes::Bytes;
use hyper::Method;
use rocketmq_agent_domain::{
    rocketmq::commit_log::Extent,
    vocabulary::{BrokerName, HostName},
};
use std::{fmt, ops::Range, sync::Arc, time::Duration};
use tokio::sync::Mutex as Turn;

/// Timeout for requests about a log. The host may have to read up to one file from a slow disk.
const PATIENCE: Duration = Duration::from_secs(60);

#[derive(Debug, thiserror::Error)]
pub enum PairError {
    /// This host's log cannot be read.
    #[error(transparent)]
    Own(#[from] LogError),
    /// The other host's log cannot be read.
    #[error(transparent)]
    Other(#[from] LinkError),
}

/// The commit log of a group's member on another host.
pub struct RemoteLog {
    link: Turn<Link>,
    group: BrokerName,
    /// The end of the query of each read.
    options: &'static str,
}

impl fmt::Debug for RemoteLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RemoteLog").field("group", &self.group).finish_non_exhaustive()
    }
}

impl RemoteLog {
    /// Creates a handle for the group's member on a host.
    pub fn new(host: HostName, book: Arc<AddressBook>, group: BrokerName) -> Self {
        Self { link: Turn::new(Link::new(host, book)), group, options: "" }
    }

    /// Asks the host to keep what it reads out of its page cache. An older agent ignores that.
    pub fn uncached(self) -> Self {
        Self { options: "&uncached=true", ..self }
    }

    /// Has the agent there scrub the file with this offset.
    ///
    /// # Errors
    /// The host refused the request, or has an older agent.
    pub async fn suspect(&self, at: u64) -> Result<(), LinkError> {
        self.ask(Method::POST, &format!("/suspect?at={at}")).await.map(drop)
    }

    async fn ask(&self, method: Method, what: &str) -> Result<Bytes, LinkError> {
        let path = format!("/log/{}{what}", self.group);
        self.link.lock().await.ask(method, &path, Bytes::new(), PATIENCE).await
    }

    pub(super) async fn post(&self, what: &str, body: Vec<u8>) -> Result<Bytes, LinkError> {
        self.link.lock().await.ask(Method::POST, &format!("/log/{}{what}", self.group), body.into(), PATIENCE).await
    }

    /// Returns the range of the log.
    ///
    /// # Errors
    /// The host did not answer.
    pub async fn extent(&self) -> Result<Extent, LinkError> {
        serde_json::from_slice(&self.ask(Method::GET, "").await?).map_err(LinkError::Nonsense)
    }

    /// Returns how far the member had delivered its messages when it stopped.
    ///
    /// # Errors
    /// The host did not answer, or has an older agent.
    pub async fn delivered(&self) -> Result<Delivered, LinkError> {
        serde_json::from_slice(&self.ask(Method::GET, "/delivered").await?).map_err(LinkError::Nonsense)
    }

    /// Returns the tables with which the member has closed its store.
    ///
    /// # Errors
    /// The host did not answer, has an older agent, or the tables exceed the length of an answer.
    pub async fn final_tables(&self) -> Result<Option<FinalTables>, LinkError> {
        serde_json::from_slice(&self.ask(Method::GET, "/tables").await?).map_err(LinkError::Nonsense)
    }

    /// Restarts the slave, which then cuts off the incomplete message that begins at this offset.
    ///
    /// # Errors
    /// The host refused the request.
    pub async fn cut(&self, at: u64) -> Result<(), LinkError> {
        self.ask(Method::POST, &format!("/cut?at={at}")).await.map(drop)
    }

    /// Restarts the slave, which leaves its branch before it starts again.
    ///
    /// # Errors
    /// The host refused the request, or has an older agent.
    pub async fn rejoin(&self) -> Result<(), LinkError> {
        self.ask(Method::POST, "/rejoin").await.map(drop)
    }

    /// Moves the master's consumers back to the fork at this offset.
    ///
    /// # Errors
    /// The host refused the request, or has an older agent.
    pub async fn rewind(&self, at: u64) -> Result<(), LinkError> {
        self.ask(Method::POST, &format!("/rewind?at={at}")).await.map(drop)
    }
}

impl Log for RemoteLog {
    async fn hashes(&self, range: Range<u64>) -> Result<Vec<Hash>, PairError> {
        let body =
            self.ask(Method::GET, &format!("/hashes?from={}&to={}{}", range.start, range.end, self.options)).await?;
        let (hashes, rest) = body.as_chunks();
        match rest {
            [] => Ok(hashes.to_vec()),
            _ => Err(LinkError::Body(text!("its list of hashes is incomplete", "它的校验和列表不完整")).into()),
        }
    }
}

impl Source for RemoteLog {
    type Error = PairError;

    async fn bytes(&self, range: Range<u64>) -> Result<Vec<u8>, PairError> {
        let body =
            self.ask(Method::GET, &format!("/bytes?from={}&to={}{}", range.start, range.end, self.options)).await?;
        match body.len() as u64 <= range.end - range.start {
            true => Ok(body.into()),
            false => Err(LinkError::Body(text!("it sent more than requested", "它发来的比要求的多")).into()),
        }
    }
}
