//! Looks for topics that have only the master which a turn is about to drain.

use crate::rocketmq::{remoting::Client, routes::Atlas};
use rocketmq_agent_domain::{
    desired::Desired,
    health::report::in_words,
    rollout::{Facts, SoleTopics, about_to_drain},
    vocabulary::InstanceName,
};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};
use tracing::warn;

/// How long a result counts.
const FRESH: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct Looks {
    last: BTreeMap<InstanceName, Instant>,
    topics: SoleTopics,
}

impl Looks {
    pub(super) async fn look(&mut self, client: &Client, desired: &Desired, facts: &Facts<'_>) -> SoleTopics {
        // The wait belongs to one process, so that a gate which closes meanwhile does not begin it anew.
        self.topics.retain(|name, (_, since)| {
            facts.own.instances.iter().any(|it| it.instance == *name && it.started_at <= Some(*since))
        });
        let due = about_to_drain(facts);
        for name in &due {
            if self.last.get(name).is_some_and(|at| at.elapsed() < FRESH) {
                continue;
            }
            let look = async { Atlas::of_host(client, desired).await.ok()?.sole_topics(&[name.as_str()]).await };
            let before = self.topics.remove(name);
            if let Some(cause) = look.await {
                if before.is_none() {
                    warn!(instance = %name, reason = %cause.id, "{}", in_words(&cause));
                }
                self.topics.insert(name.clone(), (cause, before.map_or(facts.now, |it| it.1)));
            }
            self.last.insert(name.clone(), Instant::now());
        }
        self.topics.clone().into_iter().filter(|(name, _)| due.contains(name)).collect()
    }
}
