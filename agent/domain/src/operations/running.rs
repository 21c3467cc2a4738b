//! Lists the operations that run. Those of several commits are intents of the document. The others are one commit, which
//! the placement records.

use super::moves::promotion_runs;
use crate::{
    health::{fence::Fence, report::HostReport},
    register::document::{Change, Document, intent::Intent},
    vocabulary::{BrokerName, HostName},
};

/// An operation that has not ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Running {
    Intent(Box<Intent>),
    Drain(HostName),
    /// The drain ends as soon as the host is in sync.
    Undrain(HostName),
    /// The promoted member takes no sends yet.
    Promotion(BrokerName),
    /// The master of an added group lacks its topics.
    NewGroup(BrokerName),
}

/// Returns the operations of a document, and those that only this host's brokers still carry out.
pub fn all(document: &Document, own: &HostReport) -> Vec<Running> {
    let placement = document.placement();
    let mut all: Vec<_> = document.intents().map(|intent| Running::Intent(Box::new(intent.clone()))).collect();
    all.extend(placement.drained.iter().map(|(host, drained)| match drained.is_ending() {
        true => Running::Undrain(host.clone()),
        false => Running::Drain(host.clone()),
    }));
    for group in placement.masters_on(&own.host) {
        let Some(master) = own.instances.iter().find(|it| it.instance.as_str() == group.as_str()) else { continue };
        let is_moved = document.intents().flat_map(|it| it.aim.moves()).any(|(moved, _)| moved == group);
        all.extend((!is_moved && promotion_runs(placement, group, master)).then(|| Running::Promotion(group.clone())));
        all.extend(master.fences.contains(&Fence::New).then(|| Running::NewGroup(group.clone())));
    }
    all
}

impl Running {
    /// Returns the name that `operation show` and `operation abort` take.
    pub fn name(&self) -> String {
        match self {
            Self::Intent(intent) => intent.aim.name(),
            Self::Drain(host) => format!("drain-{host}"),
            Self::Undrain(host) => format!("undrain-{host}"),
            Self::Promotion(group) => format!("promote-{group}"),
            Self::NewGroup(group) => format!("add-{group}"),
        }
    }

    /// Returns who asked for it. `history` has the documents that this host holds, oldest first.
    pub fn asked<'d>(&'d self, history: &'d [Document]) -> Option<&'d Change> {
        let now = history.last()?.placement();
        let has_it = |document: &&Document| {
            let then = document.placement();
            match self {
                Self::Intent(_) => false,
                Self::Drain(host) | Self::Undrain(host) => then.drained.get(host) == now.drained.get(host),
                Self::Promotion(group) => then.timeline(group) == now.timeline(group),
                Self::NewGroup(group) => then.members(group).next().is_some(),
            }
        };
        match self {
            Self::Intent(intent) => Some(&intent.asked),
            _ => history.iter().rev().take_while(has_it).last()?.change(),
        }
    }
}
