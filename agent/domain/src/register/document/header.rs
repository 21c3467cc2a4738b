//! Everything in a document but its cluster file, and the rules that it must keep.

use super::{Change, DocumentError, DocumentHash, Opening, Trial, intent::Intent, paused};
use crate::{placement::Placement, vocabulary::HostName};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Header {
    pub generation: u64,
    pub epoch: u64,
    pub parent: Option<DocumentHash>,
    /// The first documents of the epochs so far, without the one that this document itself begins.
    pub openings: Vec<Opening>,
    /// The hosts that an override left out; empty for all other changes.
    pub without: BTreeSet<HostName>,
    pub config_hosts: BTreeSet<HostName>,
    #[serde(with = "paused")]
    pub paused: Option<Change>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trial: Option<Trial>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub intents: Vec<Intent>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub leave_unread: bool,
    pub change: Option<Change>,
    pub placement: Placement,
}

impl Header {
    pub fn opens_epoch(&self) -> bool {
        self.generation == 1 || !self.without.is_empty()
    }

    pub fn check(&self) -> Result<(), DocumentError> {
        let last = self.openings.last().map_or(0, |opening| opening.epoch);
        let rising =
            self.openings.windows(2).all(|two| two[0].epoch < two[1].epoch && two[0].generation < two[1].generation);
        let rules = [
            (self.generation >= 1, "generations begin with 1"),
            (!self.config_hosts.is_empty(), "somebody has to vote on the next change"),
            (self.without.is_disjoint(&self.config_hosts), "a host that is left out cannot vote"),
            ((self.generation == 1) == self.parent.is_none(), "all documents but the first have a parent"),
            ((self.generation == 1) == self.change.is_none(), "all documents but the first are somebody's change"),
            ((self.generation == 1) == self.openings.is_empty(), "all documents but the first follow an opening"),
            (self.generation > 1 || self.without.is_empty(), "the first document leaves nobody out"),
            (self.generation > 1 || self.trial.is_none(), "there is nothing before the first document to go back to"),
            (rising, "the openings rise"),
            (self.openings.last().is_none_or(|it| it.generation < self.generation), "the openings came before it"),
            (
                match () {
                    () if self.generation == 1 => self.epoch == 1,
                    () if self.without.is_empty() => self.epoch == last,
                    () => self.epoch > last,
                },
                "an epoch begins with generation 1 or an override",
            ),
        ];
        match rules.into_iter().find(|(holds, _)| !holds) {
            Some((_, rule)) => Err(DocumentError::Unsound(rule)),
            None => Ok(()),
        }
    }
}
