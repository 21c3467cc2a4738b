//! Lists the connected clients before a change that can lock them out. A broker does not say which of them already sign
//! their requests or use TLS.

use crate::{
    config::cluster::Cluster,
    rocketmq::{
        acl,
        remoting::{Broker, RemotingError, RequestCode},
    },
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    desired::proxy_addresses,
    health::topics::is_group_of_users,
    plan::hazards::{self, Lock},
    register::document::Document,
    rocketmq::topics::PROXY_HEARTBEATS,
    vocabulary::Line,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(3);
/// The most addresses, and the most groups of each, that are named.
const NAMED: usize = 20;

/// Producer and consumer groups, by the address of the client's host.
type Clients = BTreeMap<Line, BTreeSet<Line>>;

/// Returns the lines of the warning; none if the change locks nobody out.
pub(super) async fn warning(held: &Document, next: &Cluster, is_trial: bool) -> String {
    let Some(topology) = held.taken_topology() else { return String::new() };
    let (placement, mut lines) = (held.placement(), Vec::new());
    for lock in hazards::locks((&topology, placement), (&next.topology, &next.placement)) {
        lines.push(match lock {
            Lock::Key => {
                text!("warning: clients without a key will be locked out", "警告：没有密钥的客户端会被拒之门外")
            }
            Lock::Tls => {
                text!("warning: clients without TLS will be locked out", "警告：不用 TLS 的客户端会被拒之门外")
            }
        });
    }
    let Some(client) = acl::client(&topology, placement, TIMEOUT).ok().filter(|_| !lines.is_empty()) else {
        return lines.iter().map(|line| format!("{line}\n")).collect();
    };
    let at = |address: SocketAddr| Broker::new(&client, address.to_string(), TIMEOUT);
    let seats = placement.brokers.iter();
    let brokers =
        Vec::from_iter(seats.filter_map(|it| Some(at(SocketAddr::new(topology.host(&it.host)?.address, it.port)))));
    let proxies = Vec::from_iter(proxy_addresses(&topology, placement).into_iter().map(at));
    let (mut clients, mut unknown) = (Clients::new(), Vec::new());
    for (found, ended) in join_all(brokers.iter().map(|broker| connected(broker, &proxies))).await {
        for (group, address) in found {
            let host = address.trim_start_matches('/').rsplit_once(':').map_or(address.as_str(), |(host, _)| host);
            clients.entry(Line::excerpt(host)).or_default().insert(Line::excerpt(&group));
        }
        unknown.extend(ended.err().map(|error| text!("  the list is incomplete: {error}", "  列表不完整：{error}")));
    }
    lines.push(text!("hosts with connected clients: {}", "有客户端连接的主机：{}", clients.len()));
    for (host, groups) in clients.iter().take(NAMED) {
        let named = Vec::from_iter(groups.iter().take(NAMED).map(Line::as_str)).join(", ");
        lines.push(format!("  {host}: {named}{}", if groups.len() > NAMED { ", …" } else { "" }).into());
    }
    lines.extend(unknown.into_iter().take(1));
    lines.extend(proxies.first().map(|_| text!("  proxies do not name their senders", "  proxy 不会列出它的发送方")));
    lines.extend((!is_trial).then(|| {
        text!(
            "with --confirm-within 15m, the agents take the change back unless you confirm it",
            "加上 --confirm-within 15m 之后，如果你不确认，agent 会撤回这次更改"
        )
    }));
    lines.iter().map(|line| format!("{line}\n")).collect()
}

/// Returns the groups and addresses of a broker's clients, as far as it and the proxies answer.
async fn connected(broker: &Broker, proxies: &[Broker]) -> (Vec<(String, String)>, Result<(), RemotingError>) {
    // Proxies tell each other of their clients through this group.
    let is_client = |group: &String| is_group_of_users(group) && group.strip_prefix("CID_") != Some(PROXY_HEARTBEATS);
    let mut found = Vec::new();
    let asked = async {
        for group in broker.names(RequestCode::GetAllSubscriptionGroupConfig).await?.filter(is_client) {
            for peer in proxies.iter().chain([broker]) {
                found.extend(peer.consumers(&group).await?.into_iter().map(|address| (group.clone(), address)));
            }
        }
        // Every client has this one too.
        found.extend(broker.producers().await?.into_iter().filter(|(group, _)| group != "CLIENT_INNER_PRODUCER"));
        Ok(())
    };
    let ended = asked.await;
    (found, ended)
}
