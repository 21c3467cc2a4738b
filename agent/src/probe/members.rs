//! Asks about a group that elects its master.

use super::{answers::others, controllers::Controllers, statistics::Partners};
use crate::rocketmq::remoting::Broker;
use futures_util::future::{join, join_all};
use rocketmq_agent_domain::{
    desired::ExpectedBroker,
    health::facts::{Epochs, MemberFacts, SyncState},
    vocabulary::Fact,
};

/// Asks the other members; `None` in a mode without elections. Ask the member itself for its log's end first, so that
/// timing never makes a lag negative.
pub(super) async fn ask(
    members: Partners<'_>,
    own: &Broker,
    expected: &ExpectedBroker,
    controllers: &Controllers,
) -> Option<MemberFacts> {
    let elections = expected.elections.as_ref()?;
    let asked = join_all(
        elections
            .others
            .iter()
            .map(|other| async { (other.client_address, others(members.log_ends(other.address).await)) }),
    );
    let state = controllers.states.get(expected.group.as_str());
    let sync = elections.by_controllers.then(|| match state {
        Some(Fact::Known(state)) => Fact::Known(SyncState::from(state)),
        Some(Fact::Unknown(why)) => Fact::Unknown(why.clone()),
        None => Fact::Unknown(text!("the controllers have not been asked", "没有询问过 controller")),
    });
    let (address, of_controllers) =
        (expected.client_address.to_string(), state.and_then(|it| it.known()?.master_epoch));
    let listed = async {
        let group = sync.as_ref()?.known()?;
        let (all, leads) = own.epochs().await.ok()?;
        let (own, has_heir) = (all.last()?.epoch, group.has_heir_for(&address));
        Some((
            group.master.as_ref() == Some(&address),
            Epochs { own, of_controllers: of_controllers?, leads, has_heir },
        ))
    };
    let (others, listed) = join(asked, listed).await;
    let epochs = listed.and_then(|(is_elected, it)| is_elected.then_some(it));
    let uncounted_epoch = listed.and_then(|(_, it)| it.are_ahead().then_some(it.own));
    Some(MemberFacts { others: others.into_iter().collect(), sync, epochs, uncounted_epoch })
}
