//! Looks for signs of life of a master whose agent is silent.

use crate::rocketmq::remoting::{Broker, Client, NameServer};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::namesrv_addresses,
    operations::preview::LifeSigns,
    placement::{MASTER_ID, Placement},
    topology::{Host, Topology},
    vocabulary::{BrokerName, HostName},
};
use std::{
    net::{IpAddr, SocketAddr},
    time::Duration,
};
use tokio::time::sleep;

pub(super) const TIMEOUT: Duration = Duration::from_secs(3);
/// How long the slave's log is watched for growth.
const WATCHED: Duration = Duration::from_secs(1);

/// A master whose agent is silent, and those who can tell whether it runs.
pub(super) struct Suspect {
    group: BrokerName,
    master: Broker,
    /// The address under which NameServers list the master.
    listed_as: SocketAddr,
    slave: Broker,
    namesrvs: Vec<SocketAddr>,
    client: Client,
}

impl Suspect {
    /// Returns the master of a group, and the slave on `heir`. `None` if the placement lacks one of them.
    pub fn of(
        topology: &Topology,
        placement: &Placement,
        client: &Client,
        group: &BrokerName,
        heir: &HostName,
    ) -> Option<Self> {
        let address = |host: &HostName, ip: fn(&Host) -> IpAddr| {
            let seat = placement.members(group).find(|seat| seat.host == *host)?;
            Some(SocketAddr::new(ip(topology.host(host)?), seat.port))
        };
        let broker = |host| Some(Broker::new(client, address(host, |it| it.address)?.to_string(), TIMEOUT));
        let host = placement.master(group)?;
        Some(Self {
            group: group.clone(),
            master: broker(host)?,
            listed_as: address(host, |it| it.public_address)?,
            slave: broker(heir)?,
            namesrvs: namesrv_addresses(topology, placement, |it| it.address),
            client: client.clone(),
        })
    }

    pub async fn signs(&self) -> LifeSigns {
        let (answer, namesrv, feeds_slave) = tokio::join!(self.master.log_ends(), self.listing(), self.slave_grows());
        let answers_at = answer.err().is_none_or(|error| error.is_answer()).then(|| self.master.address().to_owned());
        LifeSigns { answers_at, feeds_slave, listed_by: namesrv.map(|it| it.to_string()) }
    }

    /// Returns a NameServer that lists the master.
    async fn listing(&self) -> Option<SocketAddr> {
        let lists = async |address: &SocketAddr| {
            let info = NameServer::new(&self.client, address.to_string(), TIMEOUT).cluster_info().await.ok()?;
            (info.address(self.group.as_str(), MASTER_ID)?.parse() == Ok(self.listed_as)).then_some(*address)
        };
        join_all(self.namesrvs.iter().map(lists)).await.into_iter().flatten().next()
    }

    /// A slave's time of its last read is no sign: every attempt to connect renews it (`DefaultHAClient.connectMaster`).
    async fn slave_grows(&self) -> bool {
        let end = async || self.slave.log_ends().await.ok()?.max_offset;
        let before = end().await;
        sleep(WATCHED).await;
        before.is_some() && end().await > before
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::rocketmq::remoting::scripted_peer::{ScriptedPeer, answer_to};
    use std::sync::atomic::{AtomicU64, Ordering};

    /// Returns the body of a peer's answer with this number.
    type Body = fn(u64) -> String;

    async fn peer(body: Body) -> ScriptedPeer {
        let count = AtomicU64::new(0);
        ScriptedPeer::answering(move |request| {
            let mut answer = answer_to(request);
            answer.body = body(count.fetch_add(1, Ordering::Relaxed)).into();
            Some(answer)
        })
        .await
    }

    fn ends_at(end: u64) -> String {
        format!(r#"{{"table":{{"commitLogMaxOffset":"{end}"}}}}"#)
    }

    fn listed(_: u64) -> String {
        r#"{"brokerAddrTable":{"broker-a":{"brokerAddrs":{0:"127.0.0.1:1"},"brokerName":"broker-a","cluster":"C"}},"clusterAddrTable":{}}"#.to_owned()
    }

    /// Returns whether master, slave and NameServer give a sign. `None` stands for a peer that closes every connection.
    async fn signs(peers: [Option<Body>; 3]) -> [bool; 3] {
        let start = async |body: Option<Body>| match body {
            Some(body) => peer(body).await,
            None => ScriptedPeer::start(|_| async {}).await,
        };
        let (peers, client) = (join_all(peers.map(start)).await, Client::new(TIMEOUT));
        let suspect = Suspect {
            group: "broker-a".parse().unwrap(),
            master: Broker::new(&client, &peers[0].address, TIMEOUT),
            listed_as: "127.0.0.1:1".parse().unwrap(),
            slave: Broker::new(&client, &peers[1].address, TIMEOUT),
            namesrvs: vec![peers[2].address.parse().unwrap()],
            client,
        };
        let signs = suspect.signs().await;
        [signs.answers_at.is_some(), signs.feeds_slave, signs.listed_by.is_some()]
    }

    #[tokio::test]
    async fn each_peer_gives_its_own_sign_of_life() {
        let found = join_all([
            signs([Some(ends_at), None, None]),
            signs([None, Some(ends_at), None]),
            signs([None, None, Some(listed)]),
        ])
        .await;
        assert_eq!(found, [[true, false, false], [false, true, false], [false, false, true]]);
    }

    #[tokio::test]
    async fn a_slave_at_rest_and_a_route_without_the_master_are_no_signs() {
        assert_eq!(signs([None, Some(|_| ends_at(7)), Some(|_| listed(0).replace("{0:", "{1:"))]).await, [false; 3]);
    }
}
