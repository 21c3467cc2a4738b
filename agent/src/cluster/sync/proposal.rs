//! Builds the document that a change would commit, from the held document and a cluster file, or says why it is
//! impossible.

use crate::config::{
    addresses,
    cluster::{Applied, AppliedError, Cluster, ClusterError},
};
use rocketmq_agent_domain::{
    operations::{
        membership::{Operation, OperationError},
        precedence::intents_after,
        step::Edit,
    },
    placement::{
        Placement,
        lineage::{MovedMaster, keeps_masters},
    },
    register::{
        Entry,
        document::{Change, Content, Document, DocumentError, LONGEST, Trial, config_hosts, intent::Intent},
    },
    topology::Topology,
    vocabulary::{ClusterName, HostName},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, path::Path};

/// Changes to the set of hosts that vote.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Voters {
    /// Hosts that are gone for good. The change is committed without them.
    pub without: BTreeSet<HostName>,
    /// Hosts that were left out earlier and vote again.
    pub with: BTreeSet<HostName>,
    /// New hosts that do not vote until somebody orders it.
    #[serde(default)]
    pub later: BTreeSet<HostName>,
    /// The epoch of the hosts in `without`, if they have made an override too. The change gets a later one.
    #[serde(default)]
    pub rival_epoch: Option<u64>,
}

#[derive(Debug, thiserror::Error)]
pub enum ProposalError {
    /// The cluster file has mistakes.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// The file belongs to another cluster.
    #[error("{}", text!("cluster.name is {held} and cannot change to {asked}: the hosts identify each other by it", "cluster.name 是 {held}，不能改成 {asked}：各主机靠它互相认识"))]
    Renamed {
        /// The name in the held document.
        held: ClusterName,
        /// The name in the file.
        asked: ClusterName,
    },
    /// The change would move a group's master.
    #[error(transparent)]
    Moved(#[from] MovedMaster),
    /// An operation cannot be carried out.
    #[error(transparent)]
    Operation(#[from] OperationError),
    /// No host would be left to vote.
    #[error("{}", text!("without {_0} no host is left to vote", "没有 {_0} 就没有谁能投票"))]
    NobodyLeft(String),
    /// The record of what was applied last cannot be read.
    #[error(transparent)]
    Applied(#[from] AppliedError),
    /// The document cannot be created.
    #[error(transparent)]
    Document(#[from] DocumentError),
}

/// Returns the content of a cluster's first document.
pub fn content(cluster: Cluster) -> Content {
    let config_hosts = config_hosts(&cluster.topology);
    Content {
        text: cluster.text,
        placement: cluster.placement,
        config_hosts,
        paused: None,
        trial: None,
        intents: Vec::new(),
    }
}

/// Returns a cluster's first document. Instances that this host already knows keep their placement.
///
/// # Errors
/// The file has mistakes, or the record of what was applied last cannot be read.
pub fn first(state_dir: &Path, path: &Path, text: String) -> Result<Document, ProposalError> {
    let applied = Applied::read(state_dir)?;
    let cluster = Cluster::from_text(path, text, applied.as_ref().map(|applied| &applied.placement))?;
    Ok(Document::first(content(cluster))?)
}

/// Returns the cluster that a file would create from the held document. Running instances keep their placement, and
/// host names are resolved again.
///
/// # Errors
/// The file has mistakes, belongs to another cluster, or would move a group's master.
pub fn cluster(held: &Entry, path: &Path, text: String) -> Result<Cluster, ProposalError> {
    // Check the length first, because parsing needs several times the file's size in memory.
    if text.len() > LONGEST {
        return Err(DocumentError::TooLong(text.len()).into());
    }
    let document = held.document();
    let placement = addresses::looked_up_again(&text, document.placement());
    let cluster = Cluster::from_text(path, text, Some(&placement))?;
    keeps_masters(document.placement(), &cluster.topology, &cluster.placement)?;
    match document.topology() {
        Ok(before) if before.name != cluster.topology.name => {
            Err(ProposalError::Renamed { held: before.name, asked: cluster.topology.name.clone() })
        }
        _ => Ok(cluster),
    }
}

/// Returns the cluster after an operation on the held document.
///
/// # Errors
/// This version of the agent cannot read the held document, or the operation cannot be carried out.
pub fn after(held: &Entry, operation: &Operation) -> Result<Cluster, ProposalError> {
    let (path, document) = (Path::new("cluster.toml"), held.document());
    let before = Cluster::from_text(path, document.text().to_owned(), Some(document.placement()))?;
    let (text, placement) = operation.carried_out(document.text(), &before.topology, document.placement())?;
    Ok(Cluster::from_text(path, text, Some(&placement))?)
}

/// Returns the document of a change, with its trial and intents.
///
/// # Errors
/// No host would be left to vote, or the file is longer than a document may be.
pub fn document(
    held: &Entry,
    cluster: Cluster,
    voters: &Voters,
    (trial, intents): (Option<Trial>, Vec<Intent>),
    change: Change,
) -> Result<Document, ProposalError> {
    let document = held.document();
    let content = Content {
        config_hosts: config_hosts_after(document, &cluster.topology, voters)?,
        text: cluster.text,
        placement: cluster.placement,
        paused: document.paused().cloned(),
        trial,
        intents,
    };
    Ok(match voters.without.is_empty() {
        true => document.next(content, change)?,
        false => document.next_without(voters.without.clone(), voters.rival_epoch, content, change)?,
    })
}

/// Returns the document that pauses or resumes the roll-out. While it is paused, no agent restarts or stops anything.
///
/// # Errors
/// The document would be too long.
pub fn pausing(held: &Entry, pauses: bool, change: Change) -> Result<Document, ProposalError> {
    let content = Content { paused: pauses.then(|| change.clone()), ..held.document().content() };
    Ok(held.document().next(content, change)?)
}

/// Returns the document that makes a change on trial permanent.
///
/// # Errors
/// The document would be too long.
pub fn confirming(held: &Entry, change: Change) -> Result<Document, ProposalError> {
    Ok(held.document().next(Content { trial: None, ..held.document().content() }, change)?)
}

/// Returns the document that reverts a change that nobody confirmed.
///
/// # Errors
/// This version of the agent cannot read the earlier file.
pub fn reverting(held: &Entry, before: &Document, change: Change) -> Result<Document, ProposalError> {
    let path = Path::new("cluster.toml");
    let cluster = Cluster::from_text(path, before.text().to_owned(), Some(before.placement()))?;
    // A drain or a removal may have ended during the trial.
    let Placement { drained, retiring, .. } = held.document().placement().clone();
    let content = Content {
        config_hosts: config_hosts_after(held.document(), &cluster.topology, &Voters::default())?,
        text: cluster.text,
        placement: Placement { drained, retiring, ..before.placement().clone() },
        trial: None,
        intents: intents_after(held.document(), &Edit::File(before.text().to_owned(), None)),
        ..held.document().content()
    };
    Ok(held.document().next(content, change)?)
}

/// Returns the config hosts after a change. A host that an override left out does not return by itself, because the
/// next change would wait for it.
fn config_hosts_after(
    document: &Document,
    topology: &Topology,
    voters: &Voters,
) -> Result<BTreeSet<HostName>, ProposalError> {
    let mut left_out = match document.topology() {
        Ok(before) => &config_hosts(&before) - document.config_hosts(),
        Err(_) => BTreeSet::new(),
    };
    left_out.retain(|host| !voters.with.contains(host));
    left_out.extend(voters.without.iter().chain(&voters.later).cloned());
    remaining(topology, &left_out)
}

fn remaining(topology: &Topology, left_out: &BTreeSet<HostName>) -> Result<BTreeSet<HostName>, ProposalError> {
    let remaining = &config_hosts(topology) - left_out;
    if remaining.is_empty() {
        let names: Vec<&str> = left_out.iter().map(HostName::as_str).collect();
        return Err(ProposalError::NobodyLeft(names.join(", ")));
    }
    Ok(remaining)
}
