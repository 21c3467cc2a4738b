//! Brings the topics and consumer groups of this host's masters, and the users of all its brokers, to what the cluster
//! file declares. It never deletes anything. The probe reports what stays different.

use super::{TIMEOUT, new_masters};
use crate::{converge::Jvm, rocketmq::declared::Compared};
use rocketmq_agent_domain::{
    desired::{Desired, Instance},
    language::Text,
    topology::Declared,
    vocabulary::Role,
};
use std::time::{Duration, Instant};
use tracing::{info, warn};

/// The pauses before a broker is looked at again: one that has everything, and one that does not.
const RARELY: Duration = Duration::from_secs(600);
const SOON: Duration = Duration::from_secs(30);

/// `last` holds what the file had at the last comparison, and the time of the next one.
pub(super) async fn converge(
    jvm: &Jvm,
    desired: &Desired,
    instance: &Instance,
    last: &mut Option<(Declared, Instant)>,
) {
    // With a topic come sends. They would time out until a slave replicates, so wait until the master is ready.
    let is_ready = |role| jvm.is_reported(|it| it.role == role && it.is_ready());
    let Some(role) = [Role::Master, Role::Slave].into_iter().find(|role| is_ready(*role)) else { return };
    let declared = &desired.declared;
    // The probe sees a change by hand sooner than the next comparison here.
    let differs = jvm.fact(|it| it.unreached.first().map(drop)).is_some();
    let pause = if differs { SOON } else { RARELY };
    if declared.is_empty() || last.as_ref().is_some_and(|(then, at)| then == declared && at.elapsed() < pause) {
        return;
    }
    *last = Some((declared.clone(), Instant::now()));
    let (name, broker) = (&jvm.name, jvm.broker(instance, TIMEOUT));
    let mut declared = declared.clone();
    if !declared.users.is_empty() && !new_masters::has_users_of_others(jvm, desired, instance).await {
        warn!(instance = %name, "{name} gets no users yet: no other broker has said which limits they have");
        declared.users.clear();
    }
    let compared = match Compared::of(&broker, &declared, role == Role::Master, instance.version).await {
        Ok(compared) => compared,
        Err(error) => {
            return warn!(instance = %name, "cannot compare {name} with cluster.toml: {:#}", anyhow::Error::from(error));
        }
    };
    let mut refused = None;
    for change in compared.changes() {
        // A user must not be enabled without the limits that come before it.
        if refused == Some(&change.name) {
            continue;
        }
        match compared.make(&broker, change).await {
            Ok(()) => change.lines.iter().for_each(|made| info!(instance = %name, "{name} {made}, as in cluster.toml")),
            Err(error) => {
                let (made, is_silent) = (Text::join(&change.lines, "; "), error.is_retryable());
                warn!(instance = %name, "this change failed: {name} {made}: {:#}", anyhow::Error::from(error));
                if is_silent {
                    return;
                }
                refused = Some(&change.name);
            }
        }
    }
}
