//! Ends the drain of this host when it has booted and is in sync again. Only this agent proposes that, from its own report.

use crate::{
    control::{
        Apply,
        audit::{Audit, Line, Who},
        changed,
    },
    sync::{Ended, Handle, Voters},
};
use rocketmq_agent_domain::{
    health::{drained::has_returned, report::HostReport},
    language::Text,
    operations::membership::Operation,
    register::{ChangeOutcome, Entry},
};
use std::{path::PathBuf, sync::Arc};
use tokio::{sync::watch, task::spawn_blocking};
use tracing::warn;

const AUTHOR: &str = "rocketmq-agent";
const MESSAGE: &str = "the host is back and in sync";

/// Looks at each report for as long as the agent runs.
pub(super) async fn watch(handle: Handle, state_dir: PathBuf, mut reports: watch::Receiver<Option<Arc<HostReport>>>) {
    let (audit, mut said) = (Audit::new(&state_dir), None);
    while reports.changed().await.is_ok() {
        let (held, report) = (handle.view.borrow().held.clone(), reports.borrow_and_update().clone());
        let Some((held, report)) = held.zip(report) else { continue };
        if !has_returned(held.document().placement(), &report) {
            continue;
        }
        let failed = propose(&handle, &held, state_dir.clone(), &audit).await.err();
        if let Some(why) = failed.as_ref().filter(|_| failed != said) {
            warn!("{} is back and in sync, but stays drained for now: {why}", report.host);
        }
        said = failed;
    }
}

async fn propose(handle: &Handle, held: &Entry, state_dir: PathBuf, audit: &Audit) -> Result<(), Text> {
    let host = handle.book.me().clone();
    let line =
        Line::asked(Who::from_uid(rustix::process::geteuid().as_raw()), AUTHOR, "undrain", host.to_string(), MESSAGE);
    let apply = Apply {
        base: Some(held.mark().hash),
        text: String::new(),
        author: AUTHOR.to_owned(),
        message: MESSAGE.to_owned(),
        voters: Voters::default(),
        confirm_within: None,
        operation: Some(Operation::Undrain { host }),
    };
    let of_register = handle.clone();
    // This may have to look up host names.
    let document = spawn_blocking(move || changed(&state_dir, &of_register, apply)).await;
    let document = document.unwrap_or_else(|error| Err(Text::of(&error)))?;
    let outcome = text!("committed as generation {}", "已提交为第 {} 代", document.generation());
    match handle.propose(document).await {
        Ended::Decided(ChangeOutcome::Committed { .. }) => audit.note(Line { outcome, ..line }),
        other => return Err(text!("the hosts did not agree: {other:?}", "各主机没有达成一致：{other:?}")),
    }
    Ok(())
}
