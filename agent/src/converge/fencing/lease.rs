//! Watches the slaves of an elected master, and asks the controllers when one is gone. A round of the probe takes too long
//! for that while hosts are silent. The loop ends a master whose lease runs out: `rocketmq_agent_domain::health::lease`.

use super::broker::Signals;
use crate::{
    converge::{Goal, Inputs, Jvm, ProcessTask, has_controllers},
    rocketmq::remoting::Controller,
    supervise::{
        restarts::Reason,
        sockets::{Socket, Sockets},
    },
    tasks::Next,
};
use futures_util::{StreamExt, stream::FuturesUnordered};
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Instance},
    health::{
        facts::SyncState,
        lease::{Lease, Standing},
    },
    runtime::quorum,
    vocabulary::Role,
};
use std::time::{Duration, Instant};
use tokio::sync::watch;

const EVERY: Duration = Duration::from_millis(500);
const TIMEOUT: Duration = Duration::from_millis(1500);

/// What the controllers say while sends wait for a slave that is gone. It is newer than the probe's facts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::converge) struct News {
    pub state: Option<SyncState>,
    /// No slave is left, and most controllers are silent.
    pub is_unheard: bool,
}

pub(in crate::converge) struct LeaseWatch {
    began: Instant,
    lease: Option<Lease>,
    /// The connections of its slaves.
    slaves: Vec<Socket>,
    /// A round of the probe has ended since the connections were listed.
    is_new_round: bool,
    signals: watch::Sender<Signals>,
}

impl LeaseWatch {
    pub fn new(signals: watch::Sender<Signals>) -> Self {
        Self { began: Instant::now(), lease: None, slaves: Vec::new(), is_new_round: true, signals }
    }

    fn lease(&mut self, jvm: &Jvm) -> &mut Lease {
        self.lease.get_or_insert_with(|| Lease::new(is_fixed(jvm)))
    }

    fn tell(&self, news: News) {
        self.signals.send_if_modified(|it| std::mem::replace(&mut it.controllers, news) != it.controllers);
    }

    /// Ends the master if its lease has run out. One that `is_unheard` may stay while it can acknowledge nothing alone.
    async fn judge(&mut self, jvm: &Jvm, instance: &Instance, standing: Standing, is_unheard: bool) {
        let (now, members) = (self.began.elapsed(), instance.broker.as_ref().map_or(0, |it| it.others().len()) + 1);
        if self.lease(jvm).has_run_out(standing, now) && !(is_unheard && is_held_back(jvm, instance, members).await) {
            jvm.restart(Reason::LeaseEnded);
        }
    }
}

impl ProcessTask for LeaseWatch {
    fn applies(instance: &Instance) -> bool {
        has_controllers(instance)
    }

    async fn pass(&mut self, jvm: &Jvm, goal: &Goal, instance: &Instance) -> anyhow::Result<Next> {
        // Only the probe's first facts say whether an earlier agent held the lease.
        let is_known = self.lease.is_some() || jvm.fact(|_| Some(())).is_some();
        let Some(expected) = instance.broker.as_ref().filter(|_| is_known) else { return Ok(Next::Event) };
        let (is_held, all) = (self.lease(jvm).is_held(), expected.others().len());
        if !is_held && jvm.is_reported(|it| it.role == Role::Slave) {
            self.tell(News::default());
            return Ok(Next::Event);
        }
        self.slaves.retain(|it| it.stands().unwrap_or(false));
        if std::mem::take(&mut self.is_new_round) && self.slaves.len() < all || self.slaves.is_empty() {
            // listenPort + 1, see BrokerSeat::ha_port.
            self.slaves = Sockets::read()?.accepted(instance.address.port().saturating_add(1));
        }
        let is_alone = self.slaves.is_empty();
        let asks = is_alone && is_held || is_fixed(jvm) && self.slaves.len() < all;
        let (standing, state) = if asks { ask(jvm, goal, instance, expected).await } else { (Standing::Settled, None) };
        let standing = if is_alone { standing } else { Standing::Followed };
        let is_unheard = standing == Standing::CutOff && state.is_none() && is_held;
        self.tell(News { state, is_unheard });
        self.judge(jvm, instance, standing, is_unheard).await;
        Ok(if is_alone && !asks { Next::Event } else { Next::Within(EVERY) })
    }

    async fn event(&mut self, inputs: &mut Inputs) -> Option<()> {
        inputs.round().await.map(|()| self.is_new_round = true)
    }

    /// A pass that has seen nothing renews no lease.
    async fn fall_back(&mut self, jvm: &Jvm, instance: &Instance) {
        self.judge(jvm, instance, Standing::CutOff, true).await;
    }
}

fn is_fixed(jvm: &Jvm) -> bool {
    jvm.fact(|it| it.config.known().map(quorum::is_fixed)).unwrap_or(false)
}

/// Returns whether a master waits for all its members by their number.
async fn is_held_back(jvm: &Jvm, instance: &Instance, members: usize) -> bool {
    let config = jvm.broker(instance, crate::converge::TIMEOUT).config().await;
    config.is_ok_and(|it| quorum::is_fixed(&it) && quorum::waits_for_all(&it, members))
}

/// Returns the standing that a member has without a slave, and its group's state.
async fn ask(jvm: &Jvm, goal: &Goal, instance: &Instance, expected: &ExpectedBroker) -> (Standing, Option<SyncState>) {
    let state = match state(jvm, goal, expected).await {
        Ok(state) => state,
        Err(standing) => return (standing, None),
    };
    let has_yielded = jvm.broker(instance, TIMEOUT).epochs().await.is_ok_and(|(_, is_master)| !is_master);
    (Standing::of(&expected.client_address.to_string(), &state, has_yielded), Some(state))
}

/// Returns a group's state, or else the standing of a master that gets none. All controllers but their leader refuse.
pub(in crate::converge) async fn state(
    jvm: &Jvm,
    goal: &Goal,
    expected: &ExpectedBroker,
) -> Result<SyncState, Standing> {
    let group = [expected.group.as_str()];
    let all: Vec<_> =
        goal.desired.controllers.iter().map(|it| Controller::new(&jvm.client, it.to_string(), TIMEOUT)).collect();
    let mut asked: FuturesUnordered<_> = all.iter().map(|it| it.sync_states(&group)).collect();
    let (mut answers, mut state) = (0, None);
    // A leader that is cut off too still answers for some seconds, so a majority must.
    while (state.is_none() || answers * 2 <= all.len())
        && let Some(said) = asked.next().await
    {
        answers += usize::from(said.as_ref().err().is_none_or(|error| error.response_code().is_some()));
        state = state.or(said.ok().and_then(|states| states.get(group[0]).map(SyncState::from)));
    }
    if answers * 2 <= all.len() { Err(Standing::CutOff) } else { state.ok_or(Standing::Replaceable) }
}

#[cfg(test)]
mod tests {
    use super::{super::broker::tests::scripted_master, *};

    #[tokio::test]
    async fn a_lease_whose_passes_fail_runs_out_and_its_fence_stays() {
        let ((jvm, instance, _host), mut task) = (scripted_master().await, LeaseWatch::new(watch::Sender::default()));
        let reasons = || Vec::from_iter(jvm.inputs.restarts.urgent.take().into_iter().map(|it| it.reason));
        task.judge(&jvm, &instance, Standing::Followed, false).await;
        task.tell(News { state: None, is_unheard: true });
        task.fall_back(&jvm, &instance).await;
        assert_eq!(reasons(), []);
        task.began -= Duration::from_secs(4);
        task.fall_back(&jvm, &instance).await;
        assert_eq!(reasons(), [Reason::LeaseEnded]);
        assert!(task.signals.borrow().controllers.is_unheard);
    }
}
