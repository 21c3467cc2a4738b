//! `/v1/history`: the last changes of the cluster file. Values that may be secret are left out, because this is less guarded
//! than the file itself.

use crate::cluster::sync;
use rocketmq_agent_domain::{
    cluster_file::concealed,
    explain::changes::effects,
    language::Text,
    register::{Entry, document::lines::differences},
    vocabulary::{HostName, Line, Timestamp},
};
use serde::Serialize;

/// How many changes are shown.
const NEWEST: usize = 20;

/// One committed cluster file.
#[derive(Debug, Serialize)]
pub(super) struct Change {
    generation: u64,
    /// `None` for the first one, which the hosts began with.
    at: Option<Timestamp>,
    author: Option<Line>,
    /// The host on which the author asked.
    host: Option<HostName>,
    message: Option<Line>,
    /// What it did beside changing lines.
    effects: Vec<Text>,
    /// The lines that differ from the file before: `- 12: old`, `+ 12: new`.
    lines: Vec<String>,
}

/// Returns the last changes, newest first.
pub(super) fn changes(documents: &sync::Handle) -> Vec<Change> {
    let entries = documents.history().unwrap_or_default();
    let first = entries.len().saturating_sub(NEWEST);
    let change = |(index, entry): (usize, &Entry)| {
        let document = entry.document();
        let before = index.checked_sub(1).map_or("", |before| entries[before].document().text());
        let by = document.change();
        let lines = if index == 0 {
            Vec::new()
        } else {
            differences(&concealed(before).text, &concealed(document.text()).text)
        };
        Change {
            generation: document.generation(),
            at: by.map(|by| by.time),
            author: by.map(|by| Line::from(&by.author)),
            message: by.map(|by| Line::from(&by.message)),
            host: by.map(|by| by.host.clone()),
            effects: entries[..index].last().map(|before| effects(before.document(), document)).unwrap_or_default(),
            lines: lines.iter().map(ToString::to_string).collect(),
        }
    };
    entries.iter().enumerate().skip(first).map(change).rev().collect()
}
