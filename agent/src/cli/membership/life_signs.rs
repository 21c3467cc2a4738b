//! Checks that a master is lost before its slave takes over without it. A silent agent proves nothing about a broker.

use crate::{
    cli::language::say,
    rocketmq::remoting::{Broker, Client, NameServer},
};
use anyhow::bail;
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::namesrv_addresses,
    language::Text,
    placement::{MASTER_ID, Placement},
    topology::{Host, Topology},
    vocabulary::{BrokerName, HostName},
};
use std::{
    net::{IpAddr, SocketAddr},
    time::{Duration, Instant},
};
use tokio::time::sleep;

pub(super) const TIMEOUT: Duration = Duration::from_secs(3);
/// A NameServer forgets a silent broker after 120 s, and looks for such brokers every 10 s.
pub(super) const PATIENCE: Duration = Duration::from_secs(150);
/// How long the slave's log is watched for growth.
const WATCHED: Duration = Duration::from_secs(1);

/// A master whose agent is silent, and those who can tell whether it runs.
pub(super) struct Suspect {
    group: BrokerName,
    host: HostName,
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
            host: host.clone(),
            master: broker(host)?,
            listed_as: address(host, |it| it.public_address)?,
            slave: broker(heir)?,
            namesrvs: namesrv_addresses(topology, placement, |it| it.address),
            client: client.clone(),
        })
    }

    /// Waits until nothing says that the master runs. Signs other than its own answer outlast its death for a while.
    /// `is_followed` returns whether the slave's agent finds the slave in sync with the master.
    pub async fn until_lost(&self, patience: Duration, is_followed: impl AsyncFn() -> bool) -> anyhow::Result<()> {
        let (Self { group, host, .. }, began, mut has_said) = (self, Instant::now(), false);
        let sign = loop {
            let (answer, lists, grows) = tokio::join!(self.master.log_ends(), self.listing(), self.slave_grows());
            if answer.err().is_none_or(|error| error.is_answer()) {
                break text!("it answers at {}", "它在 {} 有回答", self.master.address());
            }
            let sign = match lists {
                _ if grows || is_followed().await => text!("its slave replicates from it", "它的从节点正在从它复制"),
                Some(namesrv) => text!("NameServer {namesrv} lists it", "NameServer {namesrv} 仍然列出它"),
                None => return Ok(()),
            };
            if began.elapsed() >= patience {
                break sign;
            }
            if !std::mem::replace(&mut has_said, true) {
                let seconds = patience.as_secs();
                say(text!(
                    "{group}: the master on {host} may still run: {sign}. Waiting up to {seconds} s for that to end",
                    "{group}：{host} 上的主节点可能还在运行：{sign}。最多等待 {seconds} 秒"
                ))?;
            }
        };
        bail!(self.refusal(&sign))
    }

    fn refusal(&self, sign: &Text) -> Text {
        let Self { group, host, .. } = self;
        text!(
            "nothing was changed: the agent on {host} is silent, but the master of {group} there is not lost: {sign}. Start rocketmq-agent on {host}, or switch that host off; then run the command again",
            "没有做任何更改：{host} 上的 agent 没有回答，但那里 {group} 的主节点并没有丢失：{sign}。请启动 {host} 上的 rocketmq-agent，或关掉那台主机，然后再次运行这个命令"
        )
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

    /// Returns the refusal, or nothing. `None` stands for a peer that closes every connection.
    async fn verdict(peers: [Option<Body>; 3], is_followed: bool, patience: Duration) -> String {
        let start = async |body: Option<Body>| match body {
            Some(body) => peer(body).await,
            None => ScriptedPeer::start(|_| async {}).await,
        };
        let (peers, client) = (join_all(peers.map(start)).await, Client::new(TIMEOUT));
        let suspect = Suspect {
            group: "broker-a".parse().unwrap(),
            host: "vm2".parse().unwrap(),
            master: Broker::new(&client, &peers[0].address, TIMEOUT),
            listed_as: "127.0.0.1:1".parse().unwrap(),
            slave: Broker::new(&client, &peers[1].address, TIMEOUT),
            namesrvs: vec![peers[2].address.parse().unwrap()],
            client,
        };
        suspect.until_lost(patience, async || is_followed).await.err().map(|it| it.to_string()).unwrap_or_default()
    }

    #[tokio::test]
    async fn a_master_that_anybody_still_sees_is_not_lost() {
        let (answers, grows, followed, lists) = tokio::join!(
            verdict([Some(ends_at), None, None], false, PATIENCE),
            verdict([None, Some(ends_at), None], false, Duration::ZERO),
            verdict([None, None, None], true, Duration::ZERO),
            verdict([None, None, Some(listed)], false, Duration::ZERO),
        );
        assert!(answers.contains("it answers at") && answers.contains("Start rocketmq-agent on vm2"), "{answers}");
        assert!(grows.contains("its slave replicates") && followed == grows, "{grows}");
        assert!(lists.contains("lists it"), "{lists}");
    }

    #[tokio::test]
    async fn a_master_is_lost_once_its_last_sign_has_ended() {
        let forgets: Body = |number| listed(0).replace("{0:", &format!("{{{number}:"));
        assert_eq!(verdict([None, Some(|_| ends_at(7)), Some(forgets)], false, PATIENCE).await, "");
    }
}
