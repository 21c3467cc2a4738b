//! Decides when the loop passes again.

use super::Reconciler;
use crate::{probe::Services, supervise::Supervisor};
use rocketmq_agent_domain::{
    health::{facts::ServiceFacts, report::HostReport},
    vocabulary::Fact,
};
use std::time::Duration;
use tokio::{sync::watch, time};

/// The longest pause between two passes. It is longer than that of the probe, so that a round causes only one pass.
const TICK: Duration = Duration::from_secs(6);
/// The same on a host that rests. Other agents take a report for stale after 30 s.
const REST: Duration = Duration::from_secs(25);
/// The pause after steps were taken, before their effect is observed.
const AFTER_STEPS: Duration = Duration::from_millis(100);

impl<S: Supervisor> Reconciler<S> {
    /// Waits for a reason to start the next pass.
    pub async fn wait(&mut self, after_steps: bool) {
        let rests = self.channels.report.borrow().as_deref().is_some_and(rests);
        let pause = match (after_steps, rests) {
            (true, _) => AFTER_STEPS,
            (false, true) => REST,
            (false, false) => TICK,
        };
        // All arms are cancel-safe: the next tick makes up for a notification that is lost with its future, and every
        // pass looks at everything anyway.
        tokio::select! {
            () = self.supervisor.changed() => {}
            () = self.installer.changed() => {}
            () = news(&mut self.channels.services, rests) => {}
            _ = self.channels.has_master.changed() => {}
            () = self.channels.restarts.urgent.changed() => {}
            Ok(()) = self.channels.agreement.changed() => {}
            Ok(()) = self.channels.rollout.changed() => {}
            Ok(()) = self.channels.fenced.changed() => {}
            Ok(()) = self.channels.operations.changed() => {}
            () = time::sleep(pause) => {}
        }
    }
}

/// Returns whether all is well on a host, and nothing is under way.
fn rests(report: &HostReport) -> bool {
    report.ready && report.operations.is_empty() && report.instances.iter().all(|it| it.rollout.is_none())
}

/// Waits until the probe finds something new. For a host that rests, other figures alone are no news.
async fn news(services: &mut watch::Receiver<Services>, rests: bool) {
    // A round that has ended during the pass is not in the report yet.
    let before = (rests && services.has_changed().is_ok_and(|is_new| !is_new)).then(|| essence(&services.borrow()));
    while services.changed().await.is_ok() && before.as_ref().is_some_and(|it| *it == essence(&services.borrow())) {}
}

/// Returns the facts without the figures that change although no message comes.
fn essence(services: &Services) -> Services {
    let mut services = services.clone();
    for service in services.values_mut() {
        if let ServiceFacts::Broker(broker) = &mut service.facts
            && let Fact::Known(runtime) = &mut broker.runtime
        {
            runtime.figures.clear();
            runtime.disk_used = runtime.disk_used.map(|used| (used * 100.0).floor());
            runtime.timer_behind = runtime.timer_behind.filter(|behind| *behind > TICK);
            // A broker without messages names the present time.
            runtime.earliest_message = None;
        }
    }
    services
}
