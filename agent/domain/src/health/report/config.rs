//! The part of a host's report that is about its agent: config sync, switches, and what the agent can do.

use crate::{
    register::{
        document::{Change, intent::Course},
        protocol::Protocol,
    },
    vocabulary::{Boot, Cause, HostName, Line, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The state of a host's cluster file and of config sync.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConfigReport {
    /// The hosts share one cluster file. If not, each host has its own, and none accepts a change over the network.
    pub synced: bool,
    /// The generation of the document that this host follows; `None` without a document.
    pub generation: Option<u64>,
    pub hash: Option<Line>,
    /// Who paused the roll-out, when and why; `None` if it is not paused.
    pub paused: Option<Change>,
    /// Who has switched the agent's hands off, and why.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hands_off: Option<Line>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub handover: Option<Course>,
    /// The deadline for confirming the document; `None` if it needs no confirmation.
    pub confirm_until: Option<Timestamp>,
    /// An upgrade runs, which confirms or reverts its own trials.
    pub is_upgrading: bool,
    /// The host's state in config sync, in words.
    pub standing: Line,
    /// Remarks for the operator, for example that an edit was not applied.
    pub remarks: Vec<Line>,
    /// Refused connections and requests since the agent started, by reason.
    pub refused: BTreeMap<String, u64>,
    /// The number of hosts that vote on the cluster file; `None` if they do not decide on it together.
    pub voters: Option<u64>,
    /// Their names.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub config_hosts: BTreeSet<HostName>,
    /// This host is one of them, and votes now.
    pub votes: bool,
    /// This host is one of them, and cannot vote before the next change, as after the loss of its disk.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lacks_vote: bool,
    /// Which documents its agent can read. An agent before protocol 4 tells that by the next three fields only.
    pub protocol: Option<Protocol>,
    /// Its agent can read documents of groups that had promotions.
    #[serde(default)]
    pub timelines: bool,
    /// Its agent fences masters that are new, or that hand their group over.
    #[serde(default)]
    pub fences: bool,
    /// The present boot of the host. An older agent names none, and cannot read a drain that ends at the next one.
    pub boot: Option<Boot>,
    /// This host has webhooks that get a message when the state of the cluster changes.
    #[serde(default)]
    pub notifies: bool,
    /// The receivers of this host that keep failing, or why its `notify.toml` cannot be used.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notify_failures: Vec<Cause>,
    /// The background tasks that keep failing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub task_failures: Vec<Cause>,
}
