//! Operations of several steps that a person has asked for. A document carries them until the agents have finished them.
//! Data only: [`crate::operations`] decides their steps. Agents before protocol 4 cannot read a document with one.

use super::{Change, Document};
use crate::{
    cluster_file::release::NamedRelease,
    topology::Mode,
    vocabulary::{Address, Boot, BrokerName, HostName, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What a person has asked for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Intent {
    /// Who asked, when and why.
    pub asked: Change,
    pub aim: Aim,
    /// How it ended. Only the document that ends it has this; the next one drops the intent.
    pub outcome: Option<Outcome>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    Done,
    /// It failed or was aborted, for this reason.
    Failed(String),
}

/// A group, and the host of its next master.
pub type Move = (BrokerName, HostName);

/// The state that an operation brings about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Aim {
    Switchover(Move),
    Rebalance(Vec<Move>),
    /// A running host hands its masters over, and another host gets its seats.
    Replace {
        host: HostName,
        by: HostName,
        address: Address,
        moves: Vec<Move>,
    },
    RemoveHost {
        host: HostName,
        moves: Vec<Move>,
    },
    RemoveGroup {
        group: BrokerName,
        leave_unread: bool,
        /// Consumers have finished, so its brokers may stop. A stopped master cannot tell that any more.
        is_read: bool,
    },
    Upgrade(Upgrade),
    Resync(Resync),
    /// All groups get this mode, one after the other.
    Convert(Mode),
    /// Holds the boot of each host. A host that has booted since is not stopped again.
    Stop(BTreeMap<HostName, Boot>),
    /// Starts the members of one group, or all instances.
    Start(Option<BrokerName>),
    /// The agents run the instances that others have started.
    Adopt,
    GiveBack,
}

/// An adoption, or its way back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Course {
    pub is_adoption: bool,
    pub asked_at: Timestamp,
}

/// A change of the release, in stages that follow from the file before it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Upgrade {
    pub release: NamedRelease,
    pub canary: Option<BrokerName>,
    /// Seconds for which the cluster must be healthy before a stage is confirmed.
    pub observe: u64,
    /// The cluster file before the upgrade.
    pub before: String,
    /// Why the hosts go back to that file.
    pub failure: Option<String>,
}

impl Upgrade {
    /// Returns the aim after a failure: all hosts go back to the file before. The first reason stays.
    pub fn going_back(&self, why: &str) -> Aim {
        Aim::Upgrade(Self { failure: self.failure.clone().or_else(|| Some(why.to_owned())), ..self.clone() })
    }
}

/// A slave sets its store aside, and copies all messages of its master again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Resync {
    pub host: HostName,
    pub group: BrokerName,
    /// The slave's `resynced_at` before this operation.
    pub last: Option<Timestamp>,
    /// The offset from which a person has given up the messages that the master lacks.
    pub gives_up_from: Option<u64>,
    /// The gate of a restart wants both members ready, which only this restart can bring about.
    pub is_at_once: bool,
    /// Wait while the gate is closed, instead of failing.
    pub waits: bool,
}

impl Resync {
    pub fn name(host: &HostName, instance: &str) -> String {
        format!("resync-{host}-{instance}")
    }
}

impl Document {
    pub fn handover(&self) -> Option<Course> {
        let intent = self.intents().find(|it| matches!(it.aim, Aim::Adopt | Aim::GiveBack))?;
        Some(Course { is_adoption: intent.aim == Aim::Adopt, asked_at: intent.asked.time })
    }

    /// Returns the upgrade that runs.
    pub fn upgrade(&self) -> Option<&Upgrade> {
        self.intents().find_map(|intent| match &intent.aim {
            Aim::Upgrade(upgrade) => Some(upgrade),
            _ => None,
        })
    }
}

impl Aim {
    /// Returns the name that `operation show` and `operation abort` take. The same command gives the same name.
    pub fn name(&self) -> String {
        match self {
            Self::Switchover((group, _)) => format!("switchover-{group}"),
            Self::Rebalance(_) => "rebalance".to_owned(),
            Self::Replace { host, .. } => format!("replace-{host}"),
            Self::RemoveHost { host, .. } => format!("remove-host-{host}"),
            Self::RemoveGroup { group, .. } => format!("remove-group-{group}"),
            Self::Upgrade(upgrade) => format!("upgrade-{}", upgrade.release.version),
            Self::Resync(it) => Resync::name(&it.host, it.group.as_str()),
            Self::Convert(mode) => format!("convert-{mode}"),
            Self::Adopt => "adopt".to_owned(),
            Self::GiveBack => "give-back".to_owned(),
            Self::Stop(_) => "stop".to_owned(),
            Self::Start(None) => "start".to_owned(),
            Self::Start(Some(group)) => format!("start-{group}"),
        }
    }

    /// Returns the groups that get another master, in order.
    pub fn moves(&self) -> &[Move] {
        match self {
            Self::Switchover(only) => std::slice::from_ref(only),
            Self::Rebalance(moves) | Self::Replace { moves, .. } | Self::RemoveHost { moves, .. } => moves,
            _ => &[],
        }
    }
}
