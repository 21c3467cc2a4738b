//! What the agent found on its host. A failed observation is `Unknown` with a reason, and no step is based on it.

pub mod adoption;
pub mod backoff;
pub mod ended;
pub mod finding;
pub mod process;
pub mod store;

use crate::{
    language::Text,
    observed::{adoption::ByHand, process::ProcessState},
    placement::timeline,
    vocabulary::{Cause, Fact, InstanceName, Timestamp, Version},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, net::IpAddr, path::PathBuf};

/// The state of a folder, compared with the desired one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DirectoryState {
    /// It exists, and RocketMQ can write to it.
    Fine,
    Missing,
    /// This folder must be mounted there first.
    Unbound(PathBuf),
    /// Root should own the folder and the agent's files in it, but this user id owns some of it.
    Foreign(u32),
    /// It, or the folder that should contain it, is on a read-only file system.
    ReadOnly,
    /// Something unusable is in its place: a file, or somebody else's folder.
    Unusable(Text),
}

/// The state of a file, compared with its rendered text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FileState {
    /// Text, owner and mode are as rendered.
    Same,
    /// It is missing, or differs.
    Differs,
    /// It needs the secret key, and this host has none, for this reason.
    NoKey(Text),
    /// It needs the files that `acl.accounts_from` names, and this host lacks them, for this reason.
    NoAccounts(Text),
    /// The operator's accounts cannot be parsed, so the broker keeps its last copy.
    OlderAccounts(Text),
    /// It was written by hand for a broker that this agent never started, and has no copy yet.
    ByHand(ByHand),
}

/// The state of the unpacked release.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DistributionState {
    Installed,
    Missing,
    /// It is being fetched or unpacked; the text tells the progress.
    Installing(String),
    /// The last attempt failed, and the next one is not due yet.
    Failed(Cause),
}

/// The state of a jar that is not part of the release.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JarState {
    pub jar: DistributionState,
    /// The path of its users file, if it needs one that does not exist.
    pub missing_users: Option<PathBuf>,
}

/// The owner of a store's data, as the agent recorded it when it first started a broker there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreMark {
    /// brokerClusterName.
    pub cluster: String,
    /// brokerName.
    pub broker: String,
    /// storePathCommitLog.
    pub commit_log: PathBuf,
    /// The group's timeline that the store last belonged to.
    #[serde(default = "first_timeline")]
    pub timeline: u64,
    /// When the store was promoted to master, if ever. For a minute after that, the broker accepts no sends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promoted_at: Option<Timestamp>,
    /// The promotion was proved to leave no consumer ahead of the store, so the broker need not wait that minute.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_seamless: bool,
    /// When the store, as a slave's, last had all messages of its master, to the minute. `None` if it never had since
    /// it began or joined the timeline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_sync_at: Option<Timestamp>,
    /// Where its log ended then. A shorter log is that of an older copy; a copy younger than this mark goes unnoticed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_sync_end: Option<u64>,
}

fn first_timeline() -> u64 {
    timeline::FIRST
}

/// The contents of a broker's store.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoreState {
    /// The agent's record, if there is one.
    pub mark: Option<StoreMark>,
    /// All topics in `config/topics.json`. A broker keeps a topic with its own brokerName there.
    pub topics: Option<Vec<String>>,
    /// Commit log files exist where the broker will look for them.
    pub has_commit_log: bool,
    /// Commit log files exist at the path in the mark.
    pub has_marked_commit_log: bool,
    /// The folders in its root that hold a log, for example `commitlog` or `dledger-n0`.
    pub logs: Vec<String>,
    /// The text of `brokerIdentity`: the identity under which the controllers know the broker.
    pub identity: Option<String>,
    /// `epochFileCheckpoint` exists: the offsets at which the masters of a group with controllers began.
    pub has_epochs: bool,
    /// Consume queues exist; they point into a commit log.
    pub has_consume_queues: bool,
    /// Files in it that belong to another account than the broker's: their number, an example and the owner, in words.
    pub strangers: Option<String>,
}

/// Everything that the agent checked on its host.
#[derive(Debug, Clone)]
pub struct Observed {
    /// IP addresses of the host's network cards.
    pub addresses: Fact<Vec<IpAddr>>,
    /// Every release that an instance of the host runs.
    pub releases: BTreeMap<Version, Fact<DistributionState>>,
    pub directories: BTreeMap<PathBuf, Fact<DirectoryState>>,
    pub files: BTreeMap<PathBuf, Fact<FileState>>,
    /// The process of each desired instance, and of others that this agent still supervises.
    pub processes: BTreeMap<InstanceName, Fact<ProcessState>>,
    pub jars: BTreeMap<InstanceName, JarState>,
    /// Whether a NameServer knows a master of the cluster, to which a proxy could send.
    pub has_master: Fact<bool>,
    pub stores: BTreeMap<InstanceName, Fact<StoreState>>,
}
