//! Finds the files of a store that the agent knows nothing about.

use crate::host::files::{self, FileError};
use rocketmq_agent_domain::rocketmq::store::part_of;
use std::path::Path;

/// Returns the paths below a store that belong to none of its known parts.
///
/// # Errors
/// A folder cannot be read.
pub fn unknown(store: &Path) -> Result<Vec<String>, FileError> {
    let tables = files::entries(&store.join("config"))?.into_iter().map(|name| format!("config/{name}"));
    let all = files::entries(store)?.into_iter().filter(|name| name != "config").chain(tables);
    Ok(all.filter(|path| part_of(path).is_none()).collect())
}
