//! The unit that config sync transfers: a cluster file word for word, its placement, and its place in the history. In:
//! the content of a change and its parent, or the bytes of a document. Out: a valid [`Document`], or why it is invalid.
//! Whether a document is *committed* is up to [`crate::register`].

mod format;
mod hash;
mod header;
pub mod intent;
pub mod lines;
mod paused;

pub use hash::{BadHash, DocumentHash};

use crate::{
    cluster_file::problem::Problem,
    placement::Placement,
    topology::{self, CONFIG_HOSTS, Topology},
    vocabulary::{HostName, Timestamp},
};
use header::Header;
use intent::Intent;
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    fmt,
    hash::{Hash, Hasher},
    sync::Arc,
    time::Duration,
};

/// The most bytes that a document's file may have. A thousand hosts need about 200 KiB.
pub const LONGEST: usize = 1024 * 1024;

/// Who changed what, when and why. Generation 1 has none, because it must be the same on every host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    /// The author, as they named themselves.
    pub author: String,
    /// The host on which the change was made.
    pub host: HostName,
    /// Milliseconds since 1970, by that host's clock. For information only; nothing is decided by it.
    pub time: Timestamp,
    /// The reason for the change.
    pub message: String,
}

/// The parts of a document that a change may set freely.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Content {
    /// The cluster file, word for word, including comments.
    pub text: String,
    pub placement: Placement,
    /// The hosts that vote on the next change. Stored instead of derived from the text, so that two agent releases
    /// never count a majority differently.
    pub config_hosts: BTreeSet<HostName>,
    /// Who paused the roll-out, when and why; `None` if it is not paused.
    pub paused: Option<Change>,
    /// The deadline for confirming the document; `None` if it needs no confirmation.
    pub trial: Option<Trial>,
    /// The operations that the agents carry out, oldest first.
    pub intents: Vec<Intent>,
}

/// A change that is rolled back automatically unless somebody confirms it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Trial {
    /// The deadline, by each host's own clock.
    pub until: Timestamp,
    /// The document whose content returns.
    pub back_to: DocumentHash,
}

/// One agent's countdown of a trial, so that a clock which is set back does not prolong it.
#[derive(Debug, Clone, Copy, Default)]
pub struct Countdown(Option<(Trial, Duration)>);

impl Countdown {
    /// Returns the time until `grace` after the end of a document's trial. `now` is by a clock that never jumps.
    /// `history` gives this host's documents, and is called once for each trial.
    pub fn rest(
        &mut self,
        document: &Document,
        history: impl FnOnce() -> Vec<Document>,
        grace: Duration,
        clock: Timestamp,
        now: Duration,
    ) -> Option<Duration> {
        let trial = document.trial()?;
        self.0.take_if(|(known, _)| *known != trial);
        let (_, end) = *self.0.get_or_insert_with(|| {
            // A later commit that carries the trial on may be dated by a clock that was set back.
            let history = history();
            let carriers = history.iter().filter(|it| it.trial() == Some(trial)).chain([document]);
            let first = carriers.min_by_key(|it| it.mark()).and_then(Document::change);
            (trial, now + trial.until.since(first.map_or(clock, |change| change.time)))
        });
        Some((trial.until + grace).since(clock).min((end + grace).saturating_sub(now)))
    }
}

/// The first document of an epoch: generation 1, or a document that an override committed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Opening {
    pub epoch: u64,
    pub generation: u64,
    pub parent: Option<DocumentHash>,
    pub hash: DocumentHash,
}

struct Inner {
    header: Header,
    text: String,
    hash: DocumentHash,
}

/// One document. Cheap to clone; two documents are equal if their hashes are.
#[derive(Clone, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Document(Arc<Inner>);

/// A document's place in the history: later epochs win, then later generations. The same place with two hashes is a
/// conflict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mark {
    /// Each override raises it.
    pub epoch: u64,
    /// The number of the document: 1, 2, 3 …
    pub generation: u64,
    pub hash: DocumentHash,
}

/// Why a text is not a valid document.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DocumentError {
    #[error("{}", text!("the document has {_0} bytes; at most {LONGEST} are allowed", "文档最多 {LONGEST} 字节，而这一份有 {_0} 字节"))]
    TooLong(usize),
    /// The first line is not that of this format.
    #[error("{}", text!("its first line is not that of a document of format 1", "它的开头不是格式 1 的文档的第一行"))]
    NotADocument,
    /// The stated hash is wrong: the document was damaged or edited.
    #[error("{}", text!("its hash is {found:.12} instead of {expected:.12}: it is damaged or was edited", "它的哈希应是 {expected:.12}，实际是 {found:.12}：它损坏了或被改过"))]
    WrongHash {
        /// The hash in the first line.
        expected: DocumentHash,
        /// The hash of the text.
        found: DocumentHash,
    },
    #[error("{}", text!("cannot read its header: {_0}", "读不了它的文件头：{_0}"))]
    Header(String),
    #[error("{}", text!("its header is inconsistent: {_0}", "它的文件头前后不符：{_0}"))]
    Unsound(&'static str),
}

/// Returns the config hosts of a cluster: those that its file names, else its first three hosts (or all, if it has
/// fewer).
pub fn config_hosts(topology: &Topology) -> BTreeSet<HostName> {
    match &topology.sync_hosts {
        Some(named) => named.iter().cloned().collect(),
        None => topology.hosts.iter().take(CONFIG_HOSTS).map(|host| host.name.clone()).collect(),
    }
}

impl Document {
    /// Creates generation 1. It does not record where or when it was made, so equal files make equal documents.
    pub fn first(content: Content) -> Result<Self, DocumentError> {
        Self::build(content, None, 1, BTreeSet::new(), None)
    }

    /// Creates a change to this document.
    pub fn next(&self, content: Content, change: Change) -> Result<Self, DocumentError> {
        Self::build(content, Some(self), self.epoch(), BTreeSet::new(), Some(change))
    }

    /// Creates an override: a change that is committed without hosts that are gone for good. `after` is an epoch that
    /// an earlier override tried without success; the new epoch is above it.
    pub fn next_without(
        &self,
        without: BTreeSet<HostName>,
        after: Option<u64>,
        content: Content,
        change: Change,
    ) -> Result<Self, DocumentError> {
        if without.is_empty() {
            return Err(DocumentError::Unsound("an override leaves at least one host out"));
        }
        let epoch = self.epoch().max(after.unwrap_or(0)) + 1;
        Self::build(content, Some(self), epoch, without, Some(change))
    }

    /// Returns the same change, with which a person gives up what the file's releases cannot read.
    pub fn leaving_unread(&self) -> Result<Self, DocumentError> {
        Self::new(Header { leave_unread: true, ..self.0.header.clone() }, self.0.text.clone())
    }

    /// Returns whether a person has given that up. It holds until the file changes.
    pub fn leaves_unread(&self) -> bool {
        self.0.header.leave_unread
    }

    fn build(
        content: Content,
        parent: Option<&Self>,
        epoch: u64,
        without: BTreeSet<HostName>,
        change: Option<Change>,
    ) -> Result<Self, DocumentError> {
        let Content { text, placement, config_hosts, paused, trial, intents } = content;
        let header = Header {
            generation: parent.map_or(0, Self::generation) + 1,
            epoch,
            parent: parent.map(Self::hash),
            openings: parent.map_or(Vec::new(), Self::line),
            without,
            config_hosts,
            paused,
            trial,
            intents,
            leave_unread: parent.is_some_and(|it| it.leaves_unread() && it.text() == text),
            change,
            placement,
        };
        Self::new(header, text)
    }

    fn new(header: Header, text: String) -> Result<Self, DocumentError> {
        header.check()?;
        let body = format::body(&header, &text)?;
        if format::file_length(&body) > LONGEST {
            return Err(DocumentError::TooLong(format::file_length(&body)));
        }
        Ok(Self(Arc::new(Inner { header, text, hash: DocumentHash::digest(body.as_bytes()) })))
    }

    pub fn hash(&self) -> DocumentHash {
        self.0.hash
    }

    /// Returns the number of the document: 1, 2, 3 …
    pub fn generation(&self) -> u64 {
        self.0.header.generation
    }

    /// Returns 1, or more after overrides.
    pub fn epoch(&self) -> u64 {
        self.0.header.epoch
    }

    /// Returns its place in the history.
    pub fn mark(&self) -> Mark {
        Mark { epoch: self.epoch(), generation: self.generation(), hash: self.hash() }
    }

    /// Returns the hash of the document that it changes; `None` for generation 1.
    pub fn parent(&self) -> Option<DocumentHash> {
        self.0.header.parent
    }

    /// Returns the cluster file.
    pub fn text(&self) -> &str {
        &self.0.text
    }

    pub fn placement(&self) -> &Placement {
        &self.0.header.placement
    }

    /// Returns the topology of the cluster file, with the addresses that were committed for its host names.
    ///
    /// # Errors
    /// This agent release no longer accepts the file.
    pub fn topology(&self) -> Result<Topology, Vec<Problem>> {
        topology::read_with(self.text(), &self.placement().addresses)
    }

    /// Returns the topology even if newer rules reject the file; `None` if it cannot be read at all.
    pub fn taken_topology(&self) -> Option<Topology> {
        topology::read_taken(self.text(), &self.placement().addresses)
    }

    /// Returns the hosts that vote on the next change.
    pub fn config_hosts(&self) -> &BTreeSet<HostName> {
        &self.0.header.config_hosts
    }

    /// Returns the hosts that were left out, if an override made this document; else empty.
    pub fn without(&self) -> &BTreeSet<HostName> {
        &self.0.header.without
    }

    /// Returns who paused the roll-out, when and why; `None` if it is not paused.
    pub fn paused(&self) -> Option<&Change> {
        self.0.header.paused.as_ref()
    }

    /// Returns the deadline for confirming the document; `None` if it needs no confirmation.
    pub fn trial(&self) -> Option<Trial> {
        self.0.header.trial
    }

    /// Returns the operations that the agents carry out, oldest first.
    pub fn intents(&self) -> impl Iterator<Item = &Intent> {
        self.0.header.intents.iter().filter(|intent| intent.outcome.is_none())
    }

    /// Returns the operation that this document ends.
    pub fn ended(&self) -> Option<&Intent> {
        self.0.header.intents.iter().find(|intent| intent.outcome.is_some())
    }

    /// Returns its content, for a change of some part.
    pub fn content(&self) -> Content {
        let Header { placement, config_hosts, paused, trial, .. } = self.0.header.clone();
        Content {
            text: self.text().to_owned(),
            placement,
            config_hosts,
            paused,
            trial,
            intents: self.intents().cloned().collect(),
        }
    }

    /// Returns who made the document, when and why; `None` for generation 1.
    pub fn change(&self) -> Option<&Change> {
        self.0.header.change.as_ref()
    }

    /// Returns the first documents of all epochs up to this one. For two documents of one history, one of these lists
    /// begins with the other.
    pub fn line(&self) -> Vec<Opening> {
        let header = &self.0.header;
        let mut line = header.openings.clone();
        if header.opens_epoch() {
            line.push(Opening {
                epoch: header.epoch,
                generation: header.generation,
                parent: header.parent,
                hash: self.hash(),
            });
        }
        line
    }

    /// Returns whether this is a change to exactly that document; without a parent, whether it is a first document.
    pub fn follows(&self, parent: Option<&Document>) -> bool {
        let header = &self.0.header;
        match parent {
            None => header.generation == 1,
            Some(parent) => {
                let epoch_fits = header.opens_epoch() || header.epoch == parent.epoch();
                header.parent == Some(parent.hash())
                    && header.generation == parent.generation() + 1
                    && header.openings == parent.line()
                    && epoch_fits
            }
        }
    }
}

impl PartialEq for Document {
    fn eq(&self, other: &Self) -> bool {
        self.hash() == other.hash()
    }
}

impl Eq for Document {}

impl Hash for Document {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash.hash(state);
    }
}

impl fmt::Debug for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.mark())
    }
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "generation {} epoch {} {:.8}", self.generation, self.epoch, self.hash)
    }
}

#[cfg(test)]
mod tests;
