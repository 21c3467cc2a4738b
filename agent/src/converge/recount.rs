//! Restarts a controller that has counted elections twice, before it can lead (`health::deadlock`). It has the whole log
//! by then, so its next process applies each entry once.

use super::{Goal, Jvm, ProcessTask};
use crate::{supervise::restarts::Reason, tasks::Next};
use rocketmq_agent_domain::{desired::Instance, health::facts::ServiceFacts, vocabulary::Role};
use std::time::{Duration, Instant};

/// A controller that still lacks entries fails at least once a second.
const CALM: Duration = Duration::from_secs(2);

/// The number of failures, and since when it has stayed the same.
#[derive(Default)]
pub(super) struct RecountWatch(Option<(u64, Instant)>);

impl ProcessTask for RecountWatch {
    fn applies(instance: &Instance) -> bool {
        instance.launch.role == Role::Controller
    }

    async fn pass(&mut self, jvm: &Jvm, _: &Goal, _: &Instance) -> anyhow::Result<Next> {
        let recounts = jvm.service(|facts| match facts {
            ServiceFacts::Controller(facts) => facts.known()?.recounts(),
            _ => None,
        });
        self.0 = recounts.map(|count| self.0.filter(|(last, _)| *last == count).unwrap_or((count, Instant::now())));
        if self.0.take_if(|(_, since)| since.elapsed() >= CALM).is_some() {
            jvm.restart(Reason::Recount);
        }
        Ok(Next::Event)
    }
}
