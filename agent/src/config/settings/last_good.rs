//! A copy of the last `agent.toml` with which the agent started. A boot admits brokers with it while the file itself
//! has a mistake.

use super::Settings;
use crate::host::files::{self, FileError};
use rocketmq_agent_domain::vocabulary::LocalNames;
use std::path::PathBuf;

/// The name of the copy.
pub const LAST_GOOD: &str = "agent.toml.last-good";

/// The copy for one cluster of this host.
#[derive(Debug)]
pub struct LastGood {
    pub path: PathBuf,
    pub names: LocalNames,
}

impl LastGood {
    /// The copy lies in the default state folder, because a broken file cannot name another one.
    pub fn of(names: &LocalNames) -> Self {
        Self { path: names.state().join(LAST_GOOD), names: names.clone() }
    }

    /// Keeps the text of settings that work. Only its owner can read the copy.
    ///
    /// # Errors
    /// The copy cannot be written.
    pub fn keep(&self, text: &str) -> Result<(), FileError> {
        if files::read(&self.path)?.as_deref() == Some(text.as_bytes()) {
            return Ok(());
        }
        if let Some(folder) = self.path.parent().filter(|folder| !folder.exists()) {
            files::make_directory(folder, 0o755, None)?;
        }
        files::write_file(&self.path, text.as_bytes(), 0o600, None)
    }

    /// Returns the settings of the copy; `None` if there is no usable one.
    pub fn read(&self) -> Option<Settings> {
        let text = String::from_utf8(files::read(&self.path).ok()??).ok()?;
        Settings::parse(self.names.clone(), &text).ok()
    }
}
