//! Finds the NameServers that give clients no writable queue of a master that has its permission. It asks for the topic
//! with the group's name, which every broker has.

use super::TIMEOUT;
use crate::rocketmq::remoting::{Client, NameServer, Perm};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::ExpectedBroker, health::facts::BrokerFacts, placement::MASTER_ID, vocabulary::InstanceName,
};
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    time::{Duration, Instant},
};

/// A route follows the end of a fence sooner than this.
const EVERY: Duration = Duration::from_secs(15);
/// The pause after a look that has found nothing. Two looks make a finding, within a minute.
const AT_REST: Duration = Duration::from_secs(30);

struct Look {
    at: Instant,
    found: Vec<SocketAddr>,
    /// Those that the look before found too.
    sure: Vec<SocketAddr>,
}

#[derive(Default)]
pub(super) struct Routes(BTreeMap<InstanceName, Look>);

impl Routes {
    pub(super) async fn wiped_at(
        &mut self,
        client: &Client,
        name: &InstanceName,
        expected: &ExpectedBroker,
        facts: &BrokerFacts,
    ) -> Vec<SocketAddr> {
        let (own, group) = (expected.client_address.to_string(), expected.group.as_str());
        let lists =
            facts.registered.iter().filter(|(_, it)| it.known().and_then(|it| it.get(&MASTER_ID)) == Some(&own));
        let namesrvs = Vec::from_iter(lists.map(|(namesrv, _)| *namesrv));
        let before = self.0.remove(name);
        if namesrvs.is_empty() || facts.permission != Some(Perm::READ_WRITE.0.into()) {
            return Vec::new();
        }
        let look = match before {
            Some(look) if look.at.elapsed() < if look.found.is_empty() { AT_REST } else { EVERY } => look,
            before => {
                let asked = namesrvs.into_iter().map(|namesrv| async move {
                    let route =
                        NameServer::new(client, namesrv.to_string(), TIMEOUT).route_info(group).await.ok()??;
                    let perm = route.queues.iter().find(|it| it.broker_name == group)?.perm;
                    (perm.is_readable() && !perm.is_writeable()).then_some(namesrv)
                });
                let found = Vec::from_iter(join_all(asked).await.into_iter().flatten());
                let sure = before.into_iter().flat_map(|it| it.found).filter(|it| found.contains(it)).collect();
                Look { at: Instant::now(), found, sure }
            }
        };
        self.0.entry(name.clone()).or_insert(look).sure.clone()
    }
}
