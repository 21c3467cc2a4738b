//! What happened on this host, for people who look later. The newest events are in the host's report. All of them are in
//! the state folder and outlive the agent.

mod trends;

pub use trends::Trends;

use crate::host::{clock, files::Lines};
use rocketmq_agent_domain::{health::report::Event, language::Text, language::in_both, vocabulary::InstanceName};
use std::{
    collections::VecDeque,
    path::Path,
    sync::{Arc, Mutex, PoisonError},
};
use tracing::warn;

/// How many events a report has.
const NEWEST: usize = 30;

/// The events of this host. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Events(Arc<Mutex<Kept>>);

#[derive(Debug, Default)]
struct Kept {
    /// `None` in tests.
    file: Option<Lines>,
    newest: VecDeque<Event>,
}

impl Events {
    /// Continues with the events of the agent before this one. A file that cannot be read begins anew.
    pub fn open(state_dir: &Path) -> Self {
        let file = Lines::new(state_dir.join("events.log"));
        let mut newest: VecDeque<Event> = file.read().unwrap_or_default().into();
        newest.drain(..newest.len().saturating_sub(NEWEST));
        Self(Arc::new(Mutex::new(Kept { file: Some(file), newest })))
    }

    /// Notes an event. A full disk must not stop anything else, so an error is only logged.
    pub fn note(&self, instance: Option<&InstanceName>, what: Text) {
        let event = Event { at: clock::now(), instance: instance.cloned(), what: what.into() };
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(Err(error)) = kept.file.as_ref().map(|file| in_both(|| file.append(&event))) {
            warn!("an event cannot be written: {error}");
        }
        kept.newest.push_back(event);
        if kept.newest.len() > NEWEST {
            kept.newest.pop_front();
        }
    }

    /// Returns the newest events, oldest first.
    pub fn newest(&self) -> Vec<Event> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).newest.iter().cloned().collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::language::Language;

    #[test]
    fn the_newest_events_outlive_the_agent_in_both_languages() {
        let folder = tempfile::tempdir().unwrap();
        let events = Events::open(folder.path());
        (0..40).for_each(|at| events.note(None, text!("event {at}", "事件 {at}")));
        let again = Events::open(folder.path()).newest();
        assert_eq!((again.len(), &*again[0].what, &*again[29].what), (30, "event 10", "event 39"));
        assert_eq!(Language::Chinese.within(|| again[29].what.to_string()), "事件 39");
        assert_eq!(again, events.newest());
    }
}
