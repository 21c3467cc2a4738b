//! What it takes to run one instance. The plan, the supervisor backends and the health rules share this data; nothing
//! here starts a process or looks at one.

mod one_or_more;

use crate::vocabulary::{BrokerName, HostName, InstanceName, Limits, Role};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    path::PathBuf,
    time::Duration,
};

/// The format of a store's messages. RocketMQ cannot read one format as another.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum StoreFormat {
    /// The commit log of a master or a slave.
    #[default]
    Plain,
    /// A commit log with the epochs of its masters beside it. The controllers know its broker by a separate id.
    Epochs,
    /// A raft log. The id chooses its folder (`DLedgerConfig.getDefaultPath`, 4.5-5.5).
    Dledger {
        /// dLegerSelfId.
        self_id: String,
    },
}

/// The store of an instance, and the broker that it must belong to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreIdentity {
    /// `storePathRootDir`: holds `lock`, `abort`, `config/`.
    pub root: PathBuf,
    /// `storePathCommitLog`, or the folder of DLedger's log.
    pub commit_log: PathBuf,
    #[serde(default)]
    pub format: StoreFormat,
    /// The cluster that the data belongs to.
    pub cluster: String,
    /// The brokerName that the data belongs to.
    pub broker: BrokerName,
}

impl StoreIdentity {
    /// Returns the file that exists while the store is open, and after a crash.
    pub fn abort(&self) -> PathBuf {
        self.root.join("abort")
    }
}

/// Where to ask an instance whether it serves.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Service {
    /// The address at which its own host reaches it.
    pub address: SocketAddr,
    pub namesrvs: Vec<SocketAddr>,
    /// What a broker registers as; `None` for other roles.
    pub registered: Option<Registered>,
    /// brokerClusterName.
    #[serde(default)]
    pub cluster: String,
    /// Addresses that accept TLS connections only, among those above, that of a controller inside, and those of the
    /// slaves.
    #[serde(default)]
    pub over_tls: BTreeSet<SocketAddr>,
}

/// What a broker registers as in every NameServer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registered {
    /// brokerName.
    pub broker: BrokerName,
    /// brokerId; `None` if the group decides it.
    pub id: Option<u64>,
    /// brokerIP1 and listenPort.
    pub address: SocketAddr,
}

/// Everything needed to exec one JVM.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Launch {
    pub instance: InstanceName,
    pub role: Role,
    /// Absolute path of the `java` program.
    pub program: PathBuf,
    /// The major version of a Java that may stand in when an update has moved `program`; `None` with `java_home`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub java_release: Option<u16>,
    /// Its arguments, one each. No shell reads them.
    pub arguments: Vec<String>,
    /// The whole environment of the process; it inherits nothing.
    pub environment: BTreeMap<String, String>,
    /// The instance's home: working directory, `user.home`, and the place of the supervisor's lock file.
    pub directory: PathBuf,
    /// The file that stdout and stderr are appended to.
    pub console: PathBuf,
    /// RocketMQ's logs that explain a failed start with an empty console (exit 253). The latest cause is last.
    pub logs: Vec<PathBuf>,
    /// The store of a broker; `None` for other roles.
    pub store: Option<StoreIdentity>,
    /// Where to ask whether it serves; `None` in a launch that an older agent release recorded.
    #[serde(default)]
    pub service: Option<Service>,
    /// The slaves whose consumer offsets a master takes over at its start if they are newer.
    #[serde(default, with = "one_or_more")]
    pub offsets_of: Vec<SocketAddr>,
    /// The hosts of the members that it replicates with: a slave's master, a master's slaves, or in the mode
    /// `controller` all others. The commit logs are compared before this instance starts.
    #[serde(default, with = "one_or_more", rename = "partner")]
    pub partners: Vec<HostName>,
    /// Every TCP port that the process listens on, its own port first. A NameServer with a controller inside has the
    /// controller's port next.
    pub ports: Vec<u16>,
    /// How long a clean stop may take before the supervisor checks whether the store still flushes.
    pub stop_deadline: Duration,
    /// What systemd allows the process. It changes without a restart.
    #[serde(default)]
    pub limits: Limits,
    /// The folders that it writes to; empty in a launch that an older agent release recorded.
    #[serde(default)]
    pub written: Vec<PathBuf>,
    /// The mount points among these, each with the folder that is mounted there.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub binds: BTreeMap<PathBuf, PathBuf>,
    /// Digest of the command line and every rendered file, without the keys that a broker takes online. A launch with
    /// the same fingerprint needs no restart.
    pub fingerprint: String,
}

impl Launch {
    /// Returns the trees with a broker's data, where they lie on the disk: its store, and a commit log outside that.
    pub fn data(&self) -> Vec<&PathBuf> {
        let Some(StoreIdentity { root, commit_log, .. }) = &self.store else { return Vec::new() };
        let trees = [root].into_iter().chain(Some(commit_log).filter(|log| !log.starts_with(root)));
        trees.map(|tree| self.binds.get(tree).unwrap_or(tree)).collect()
    }

    /// Returns the file that keeps a broker's unit from starting while its way back to 4.x is in doubt.
    pub fn downgrade_bar(&self) -> PathBuf {
        self.directory.join("notes/downgrade.json")
    }

    /// Returns whether it is a member of DLedger.
    pub fn is_voter(&self) -> bool {
        self.store.as_ref().is_some_and(|it| matches!(it.format, StoreFormat::Dledger { .. }))
    }

    /// Returns whether it starts only with a permit.
    pub fn needs_permit(&self) -> bool {
        !self.partners.is_empty() || self.is_voter()
    }

    /// Returns the address at which the host reaches the controller inside its NameServer.
    pub fn controller_inside(&self) -> Option<SocketAddr> {
        let port = port_inside(self.role, &self.ports)?;
        Some(SocketAddr::new(self.service.as_ref()?.address.ip(), port))
    }
}

/// Returns the port of the controller inside a NameServer with these ports.
pub(crate) fn port_inside(role: Role, ports: &[u16]) -> Option<u16> {
    ports.get(1).copied().filter(|_| role == Role::Namesrv)
}
