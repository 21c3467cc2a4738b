//! Removes a host from service: stops its instances and deletes what the agent made. The stores stay where they are.
//! The command `remove` calls this; it asks the user and reports.
//!
//! `remains` looks, `stop` stops, `sweep` deletes. Only the last two change anything.

mod remains;
mod stop;
mod sweep;

pub use remains::{Data, Remains};
pub use stop::{AgentState, agent_state, end_agent, stop_agent, stop_instances};
pub use sweep::{delete_data, sweep};

use crate::host::files::Doing;
use rocketmq_agent_domain::desired::launch::Launch;
use std::{io, path::PathBuf};

/// Why something could not be inspected or deleted.
#[derive(Debug, thiserror::Error)]
#[error("{}", text!("cannot {doing} {}", "无法{doing} {}", path.display()))]
pub struct RemoveError {
    doing: Doing,
    path: PathBuf,
    #[source]
    source: io::Error,
}

fn failed(doing: Doing, path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> RemoveError {
    move |source| RemoveError { doing, path: path.into(), source }
}

/// An instance that this host has or had.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Known {
    /// How it is or was run.
    pub launch: Launch,
    /// The names of the files rendered into its `conf`.
    pub rendered: Vec<String>,
}
