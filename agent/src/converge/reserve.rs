//! Keeps disk blocks allocated ahead of a running broker's log and queues. A broker that finds its disk full acknowledges
//! messages that it cannot write, and the fence for a full disk comes only with the next round of the probe.

use super::{Jvm, TIMEOUT};
use crate::{
    host::unprivileged,
    store::{disk_gate, queue_reserve},
};
use std::{io::ErrorKind, time::Duration};
use tokio::time::Instant;
use tracing::debug;

/// The pause between two walks over the queues grows with their number, so that the walks cost the same CPU.
const PAUSE_PER_QUEUE: Duration = Duration::from_millis(50);
const SHORTEST_PAUSE: Duration = Duration::from_secs(5);
const LONGEST_WALK: Duration = Duration::from_secs(120);

pub(super) async fn for_log(mut jvm: Jvm) {
    let mut due = 0;
    while let Some(goal) = jvm.round().await {
        let store = goal.desired.instance(&jvm.name).and_then(|it| it.launch.store.as_ref());
        let end = jvm.facts().and_then(|facts| Some(facts.runtime.known()?.max_offset));
        let Some((store, end)) = store.zip(end).filter(|(_, end)| *end >= due) else { continue };
        let store = store.clone();
        let reserved = unprivileged::beside(jvm.inputs.account, TIMEOUT, move || disk_gate::reserve(&store, end)).await;
        due = match reserved.flatten() {
            Ok(bytes) => end + (bytes / 8).max(1),
            // The disk is full already, or its file system cannot allocate ahead.
            Err(error) => {
                debug!(instance = %jvm.name, "{}: no room is reserved for its commit log: {error}", jvm.name);
                end + 1
            }
        };
    }
}

pub(super) async fn for_queues(mut jvm: Jvm) {
    let (mut due, mut covered) = (Instant::now(), None);
    while let Some(goal) = jvm.round().await {
        let store = goal.desired.instance(&jvm.name).and_then(|it| it.launch.store.as_ref());
        let end = jvm.facts().and_then(|facts| Some(facts.runtime.known()?.max_offset));
        let Some(store) = store.filter(|_| end.is_some() && end != covered && Instant::now() >= due) else { continue };
        let root = store.root.clone();
        let walk = unprivileged::beside(jvm.inputs.account, LONGEST_WALK, move || queue_reserve::renew(&root)).await;
        let queues = walk.flatten().unwrap_or_else(|error| vec![Err(error)]);
        due = Instant::now() + SHORTEST_PAUSE.max(PAUSE_PER_QUEUE.mul_f64(queues.len() as f64));
        let error = queues.into_iter().find_map(Result::err);
        // A disk can get room again while its broker is idle.
        covered = end.filter(|_| error.as_ref().is_none_or(|it| it.kind() == ErrorKind::Unsupported));
        if let Some(error) = error {
            debug!(instance = %jvm.name, "{}: no room is reserved for a queue: {error}", jvm.name);
        }
    }
}
