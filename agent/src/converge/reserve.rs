//! Keeps disk blocks allocated ahead of a running broker's commit log. A broker that finds its disk full acknowledges
//! messages that it cannot write, and the fence for a full disk comes only with the next round of the probe.

use super::{Jvm, TIMEOUT};
use crate::{host::unprivileged, store::disk_gate};
use tracing::debug;

pub(super) async fn run(mut jvm: Jvm) {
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
