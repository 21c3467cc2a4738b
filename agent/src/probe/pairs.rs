//! Asks a broker and those that it replicates with how far their logs reach.

use super::{
    TIMEOUT,
    answers::{others, unauthorized},
    statistics::{Own, OwnAnswer, Partners},
};
use crate::rocketmq::remoting::{Broker, Client, HaStatus};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Instance},
    health::{
        facts::{HaConnection, PairFacts, PartnerFacts},
        in_sync::Lag,
    },
    vocabulary::Fact,
};

/// How far the log of another member reaches, and what that member said if it refused.
type Answer = (Fact<PartnerFacts>, Option<String>);

/// Asks a broker and those that it replicates with for their offsets, slaves first. What a master receives in between
/// then counts as lag, and a lag is never negative.
pub(super) async fn ask(members: Partners<'_>, own: Own<'_>, expected: &ExpectedBroker) -> (OwnAnswer, Vec<Answer>) {
    let partners = || async {
        join_all(expected.partners.iter().map(|partner| async {
            let answer = members.log_ends(partner.address).await;
            let refused = unauthorized(&answer);
            (others(answer), refused)
        }))
        .await
    };
    let of_broker = own.ask();
    if expected.master().is_some() {
        let own = of_broker.await;
        (own, partners().await)
    } else {
        let (mut answers, own) = (partners().await, of_broker.await);
        let end = own.runtime.known().map_or(0, |it| it.max_offset);
        let lags =
            |(slave, _): &Answer| slave.known().is_some_and(|it| !Lag::between(end, it.max_offset).has_caught_up());
        // A busy master stores megabytes between two answers, which a slave in sync has by now.
        if answers.iter().any(lags) {
            let later = partners().await;
            for (answer, (later, _)) in answers.iter_mut().zip(later).filter(|(answer, _)| lags(answer)) {
                if let Fact::Known(later) = later {
                    answer.0 = Fact::Known(PartnerFacts { max_offset: later.max_offset.min(end), ..later });
                }
            }
        }
        (own, answers)
    }
}

/// Returns whether every connected slave in a broker's group has reported its offset to the master. Until then that
/// offset is -1 (`DefaultHAConnection`, 5.0.0-5.5.0). A master of 4.x does not tell.
pub(super) async fn have_reported(client: &Client, instance: &Instance) -> bool {
    let master = instance.broker.as_ref().and_then(ExpectedBroker::master).map_or(instance.address, |it| it.address);
    let master = Broker::new(client, master.to_string(), TIMEOUT);
    let Ok(runtime) = master.runtime_info().await else { return false };
    let Ok(HaStatus::Master { slaves, .. }) = master.ha_status(&runtime).await else { return false };
    !slaves.is_empty() && slaves.iter().all(|slave| slave.slave_ack_offset >= 0)
}

/// Brings together the answers of the members that a broker replicates with, and its connections. If a connection is
/// missing, it is most likely that of a member that does not answer.
pub(super) fn facts(answers: Vec<Answer>, connections: &[Fact<HaConnection>]) -> Vec<PairFacts> {
    let mut connections = connections.to_vec();
    connections.sort_by_key(|it| match it {
        Fact::Known(HaConnection::Standing) => 0,
        Fact::Known(HaConnection::Settling) => 1,
        _ => 2,
    });
    let mut order: Vec<usize> = (0..answers.len()).collect();
    order.sort_by_key(|at| std::cmp::Reverse(answers[*at].0.known().map(|it| it.max_offset)));
    let place = |at: usize| order.iter().position(|it| *it == at).and_then(|place| connections.get(place).cloned());
    let pair = |(at, (partner, unauthorized))| PairFacts {
        partner,
        ha_connection: place(at).unwrap_or(Fact::Known(HaConnection::Missing)),
        ha_reconnects: 0,
        minutes_left: None,
        behind_for: None,
        unauthorized,
    };
    answers.into_iter().enumerate().map(pair).collect()
}
