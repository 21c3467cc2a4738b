//! Watches the slaves of an elected master, and asks the controllers when one is gone. A round of the probe takes too long
//! for that while hosts are silent. The loop ends a master whose lease runs out: `rocketmq_agent_domain::health::lease`.

use super::{Goal, Jvm};
use crate::{
    rocketmq::remoting::Controller,
    supervise::sockets::{Socket, Sockets},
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
use tokio::{sync::watch, time::sleep};

const EVERY: Duration = Duration::from_millis(500);
const TIMEOUT: Duration = Duration::from_millis(1500);

/// What the controllers say while sends wait for a slave that is gone. It is newer than the probe's facts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct News {
    pub state: Option<SyncState>,
    /// No slave is left, and most controllers are silent.
    pub is_unheard: bool,
}

pub(super) async fn run(mut jvm: Jvm, news: watch::Sender<News>) {
    let (mut lease, began, mut slaves) = (None, Instant::now(), Vec::<Socket>::new());
    let tell = |next: News| news.send_if_modified(|it| std::mem::replace(it, next) != *it);
    while let Some(goal) = jvm.round().await {
        let Some(instance) = goal.desired.instance(&jvm.name) else { continue };
        let Some(expected) = instance.broker.as_ref().filter(|it| it.has_controllers()) else { continue };
        let is_fixed = jvm.facts().is_some_and(|it| it.config.known().is_some_and(quorum::is_fixed));
        let (lease, all) = (lease.get_or_insert_with(|| Lease::new(is_fixed)), expected.others().len());
        if !lease.is_held() && jvm.is_reported(|it| it.role == Role::Slave) {
            tell(News::default());
            continue;
        }
        for look in 0.. {
            slaves.retain(|it| it.stands().unwrap_or(false));
            if slaves.is_empty() || look == 0 && slaves.len() < all {
                let Ok(sockets) = Sockets::read() else { break };
                // listenPort + 1, see BrokerSeat::ha_port.
                slaves = sockets.accepted(instance.address.port().saturating_add(1));
            }
            let asks = slaves.is_empty() && lease.is_held() || is_fixed && slaves.len() < all;
            let (standing, state) = match asks {
                true => ask(&jvm, &goal, instance, expected).await,
                false => (Standing::Settled, None),
            };
            let standing = if slaves.is_empty() { standing } else { Standing::Followed };
            let is_unheard = standing == Standing::CutOff && state.is_none() && lease.is_held();
            tell(News { state, is_unheard });
            if lease.has_run_out(standing, began.elapsed())
                && !(is_unheard && is_held_back(&jvm, instance, all + 1).await)
            {
                jvm.inputs.cuts.depose(jvm.pid);
            }
            if !asks && slaves.is_empty() || jvm.inputs.rounds.has_changed().unwrap_or(true) {
                break;
            }
            sleep(EVERY).await;
        }
    }
}

/// Returns whether a master waits for all its members by their number.
async fn is_held_back(jvm: &Jvm, instance: &Instance, members: usize) -> bool {
    let config = jvm.broker(instance, super::TIMEOUT).config().await;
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
pub(super) async fn state(jvm: &Jvm, goal: &Goal, expected: &ExpectedBroker) -> Result<SyncState, Standing> {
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
