//! Asks this host's brokers that go back to 4.x what that release cannot read. They serve until their turn, so the check
//! before the commit is not enough.

use super::{Goal, TIMEOUT};
use crate::rocketmq::{
    downgrade,
    remoting::{Broker, Client},
};
use rocketmq_agent_domain::{health::report::HostReport, language::Text, vocabulary::InstanceName};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// The age at which an answer is asked for again. During a turn, every step asks.
const AGE: Duration = Duration::from_secs(15);

#[derive(Default)]
pub(super) struct Downgrades(BTreeMap<InstanceName, Answer>);

struct Answer {
    obstacle: Option<Text>,
    pid: Option<u32>,
    at: Instant,
    /// It was given in the last step, during the broker's turn.
    is_of_turn: bool,
}

impl Downgrades {
    /// Returns whether this process has just said that it has nothing that 4.x cannot read.
    pub(super) fn has_cleared(&self, name: &InstanceName, pid: u32) -> bool {
        self.0.get(name).is_some_and(|it| it.is_of_turn && it.pid == Some(pid) && it.obstacle.is_none())
    }

    /// A broker that is silent and has named no obstacle gets its turn: the newer release may be what is wrong with it. The
    /// loop then looks at its store.
    pub(super) async fn unreadable(
        &mut self,
        client: &Client,
        goal: &Goal,
        own: &HostReport,
        in_turn: Option<&InstanceName>,
    ) -> BTreeMap<InstanceName, Text> {
        let mut before = std::mem::take(&mut self.0);
        for seen in own.instances.iter().filter(|it| it.role.is_broker() && it.restart_pending && !goal.leaves_unread) {
            let name = &seen.instance;
            let Some(next) = goal.desired.instance(name).filter(|it| !it.version.is_5()) else { continue };
            let earlier = before.remove(name).filter(|it| it.pid == seen.pid);
            let (mut answer, is_of_turn) =
                (earlier.map(|it| Answer { is_of_turn: false, ..it }), in_turn == Some(name));
            let is_due = is_of_turn || answer.as_ref().is_none_or(|it| it.at.elapsed() >= AGE);
            if is_due && seen.says_5() {
                let broker = Broker::new(client, next.address.to_string(), TIMEOUT);
                let obstacle = downgrade::obstacle(&broker, name.as_str(), next.version).await;
                answer = Some(Answer { obstacle, pid: seen.pid, at: Instant::now(), is_of_turn });
            }
            self.0.extend(answer.map(|it| (name.clone(), it)));
        }
        self.0.iter().filter_map(|(name, it)| Some((name.clone(), it.obstacle.clone()?))).collect()
    }
}
