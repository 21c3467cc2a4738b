//! Checks whether this host reaches the ports that it needs on other hosts, with one connection to each. The cluster
//! file decides which ports these are. A client that asks an agent over HTTP learns what it reaches, but cannot make it
//! connect to anything else.

use crate::host::web;
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    language::Text,
    placement::{
        Placement,
        openings::{AllowFrom, Opening, openings},
    },
    topology::{Host, Topology},
    vocabulary::HostName,
};
use serde::{Deserialize, Serialize};
use std::{
    io,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    net::TcpStream,
    sync::{Mutex, watch},
    time::timeout,
};

/// The time limit for a connection. A host in the same network answers within milliseconds.
const CONNECT: Duration = Duration::from_secs(2);
/// The time limit for another agent's answer. That agent may have to wait for hosts that do not answer.
const DIALS: Duration = Duration::from_secs(5);
/// The pause between two rounds of connections, however many ask.
const AGAIN: Duration = Duration::from_secs(10);

/// One port of another host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Target {
    pub host: String,
    pub address: SocketAddr,
    /// What should listen there.
    pub what: Text,
}

/// A port of another host, and the result of connecting to it: the JSON of `/v1/reach`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reached {
    pub host: String,
    pub address: SocketAddr,
    /// What should listen there.
    pub what: Text,
    pub outcome: PortState,
    /// The system's error text, if the outcome is `Failed`.
    pub error: Option<Text>,
}

/// The result of connecting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PortState {
    /// Something listens.
    Open,
    /// The host answers, but nothing listens there.
    Refused,
    /// No answer at all.
    Silent,
    /// Another error.
    Failed,
}

/// Returns the ports of other hosts that this one connects to.
pub fn targets(topology: &Topology, placement: &Placement, own: &HostName) -> Vec<Target> {
    let mut needed = Vec::new();
    for host in topology.hosts.iter().filter(|host| host.name != *own) {
        for opening in openings(topology, placement, host) {
            let for_us = match &opening.from {
                AllowFrom::Everybody => true,
                AllowFrom::Hosts(hosts) => hosts.iter().any(|(name, _)| name == own),
            };
            if for_us {
                let address = SocketAddr::new(host.address, opening.port);
                needed.push(Target { host: host.name.to_string(), address, what: opening.what });
            }
        }
    }
    needed
}

/// Returns the ports of every host, this one too, that clients reach by another address than the hosts do.
pub fn public(topology: &Topology, placement: &Placement) -> Vec<Target> {
    let hosts = topology.hosts.iter().filter(|host| host.public_address != host.address);
    let openings = hosts.flat_map(|host| openings(topology, placement, host).into_iter().map(move |it| (host, it)));
    let for_clients = openings.filter(|(_, opening)| opening.from == AllowFrom::Everybody);
    let target = |(host, opening): (&Host, Opening)| Target {
        host: host.name.to_string(),
        address: SocketAddr::new(host.public_address, opening.port),
        what: opening.what,
    };
    for_clients.map(target).collect()
}

/// Connects to all targets at once.
pub async fn dial(targets: &[Target]) -> Vec<Reached> {
    join_all(targets.iter().cloned().map(connect)).await
}

/// Asks another agent what it reaches of a host.
///
/// # Errors
/// Says why the agent gives no answer.
pub async fn ask(agent: SocketAddr, host: &str) -> Result<Vec<Reached>, Text> {
    let client = web::to_agents(DIALS).map_err(|error| Text::of(&error))?;
    let answer = client.get(format!("http://{agent}/v1/reach")).send().await;
    let answer =
        answer.map_err(|_| text!("its agent does not answer on {agent}", "它的 agent 在 {agent} 上没有回答"))?;
    let answer = answer
        .error_for_status()
        .map_err(|_| text!("its agent's release does not support this check", "它的 agent 的版本还不能这样询问"))?;
    let all: Vec<Reached> =
        answer.json().await.map_err(|_| text!("its agent's answer cannot be read", "它的 agent 的回答读不懂"))?;
    Ok(all.into_iter().filter(|it| it.host == host).collect())
}

async fn connect(Target { host, address, what }: Target) -> Reached {
    let (outcome, error) = match timeout(CONNECT, TcpStream::connect(address)).await {
        Ok(Ok(_)) => (PortState::Open, None),
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => (PortState::Refused, None),
        // A host in the same network is down: nobody answers for its address.
        Ok(Err(error)) if matches!(error.kind(), io::ErrorKind::TimedOut | io::ErrorKind::HostUnreachable) => {
            (PortState::Silent, None)
        }
        Ok(Err(error)) => (PortState::Failed, Some(Text::of(&error))),
        Err(_) => (PortState::Silent, None),
    };
    Reached { host, address, what, outcome, error }
}

/// What this host reaches, for clients that ask.
#[derive(Debug)]
pub struct Reach {
    targets: watch::Receiver<Arc<[Target]>>,
    last: Mutex<Option<(Instant, Arc<[Reached]>)>>,
}

impl Reach {
    /// Uses the targets that come through this channel.
    pub fn new(targets: watch::Receiver<Arc<[Target]>>) -> Self {
        Self { targets, last: Mutex::default() }
    }

    /// Connects to all targets, or returns a recent result. Callers that come meanwhile wait for the same round.
    pub async fn look(&self) -> Arc<[Reached]> {
        let mut last = self.last.lock().await;
        if let Some((_, found)) = last.as_ref().filter(|(at, _)| at.elapsed() < AGAIN) {
            return Arc::clone(found);
        }
        let targets = self.targets.borrow().clone();
        let found: Arc<[Reached]> = dial(&targets).await.into();
        *last = Some((Instant::now(), Arc::clone(&found)));
        found
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    #[tokio::test]
    async fn open_and_closed_ports_are_told_apart_with_one_dial_for_all() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let closed = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
        let target = |address| Target { host: "vm2".to_owned(), address, what: "broker-a master (HA)".into() };
        let (_aim, targets) = watch::channel(Arc::from([target(listener.local_addr().unwrap()), target(closed)]));
        let reach = Reach::new(targets);
        let outcomes = |found: &[Reached]| found.iter().map(|it| it.outcome).collect::<Vec<_>>();
        assert_eq!(outcomes(&reach.look().await), [PortState::Open, PortState::Refused]);
        drop(listener);
        assert_eq!(outcomes(&reach.look().await), [PortState::Open, PortState::Refused], "asked again within seconds");
    }
}
