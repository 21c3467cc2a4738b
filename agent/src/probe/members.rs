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
    let epochs = async {
        let address = expected.client_address.to_string();
        let of_controllers = state?.known()?.master_epoch?;
        let group = sync.as_ref()?.known().filter(|it| it.master.as_ref() == Some(&address))?;
        let (epochs, leads) = own.epochs().await.ok()?;
        Some(Epochs { own: epochs.last()?.epoch, of_controllers, leads, has_heir: group.has_heir_for(&address) })
    };
    let (others, epochs) = join(asked, epochs).await;
    Some(MemberFacts { others: others.into_iter().collect(), sync, epochs })
}
