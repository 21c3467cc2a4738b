//! The topics that had queues when an heir took the tables of its closed master. A recovery reads the log's last file
//! again, and also builds the queues of the topics that were deleted there.

use super::{ids, survey, topics};
use crate::store::{commit_log::LogError, notes::Note};
use rocketmq_agent_domain::desired::launch::Launch;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, path::Path};

#[derive(Debug, Serialize, Deserialize)]
pub struct Inheritance {
    /// The end of the log.
    end: u64,
    topics: BTreeSet<String>,
}

impl Inheritance {
    /// The heir keeps the fence of its promotion while this note exists, for a minute at most.
    pub fn note(launch: &Launch) -> Note<Self> {
        Note::new(&launch.directory, "inheritance")
    }

    /// # Errors
    /// A folder or a queue cannot be read, as in the next function.
    pub fn of(store: &Path, end: u64) -> Result<Self, LogError> {
        let has_queue = |topic: String| ids(store, &topic).map(|all| (!all.is_empty()).then_some(topic)).transpose();
        Ok(Self { end, topics: topics(store)?.into_iter().filter_map(has_queue).collect::<Result<_, _>>()? })
    }

    /// Returns the topics that have got queues since, but no new message.
    pub fn rebuilt(&self, store: &Path) -> Result<Vec<String>, LogError> {
        let new = Vec::from_iter(topics(store)?.into_iter().filter(|it| !self.topics.contains(it)));
        let mut all = survey(store, &new, &(0..self.end))?;
        all.retain(|_, queues| !queues.is_empty() && queues.values().all(|it| !it.continues));
        Ok(all.into_keys().collect())
    }
}
