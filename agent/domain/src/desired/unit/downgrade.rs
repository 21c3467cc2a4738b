//! The step of a broker's start that waits while [`Launch::downgrade_bar`] exists. It needs no agent.

use super::{UnitError, path_text, quoting};
use crate::desired::launch::Launch;

const WHILE_PRESENT: &str = r#"while [ -e "$0" ]; do sleep 1; done"#;

/// Every broker has this step, whatever its release: if a unit loses the step that it waits in, systemd skips the others.
pub(super) fn wait(launch: &Launch) -> Result<Option<String>, UnitError> {
    let (script, bar) = (quoting::argument(WHILE_PRESENT), quoting::argument(&path_text(&launch.downgrade_bar())?));
    Ok(launch.store.as_ref().map(|_| format!("/bin/sh -c {script} {bar}")))
}
