//! Probes the services in front of the brokers as their users do: a proxy on both its ports, a dashboard or an exporter
//! over HTTP. Returns the facts, and whether the instance answered at all.

use super::{TIMEOUT, namesrvs::Views};
use crate::{
    host::web,
    rocketmq::{
        grpc::{self, GrpcError},
        remoting::{Client, ClusterInfo, NameServer, TOOLS_CONSUMER_GROUP},
    },
};
use rocketmq_agent_domain::{
    desired::Instance,
    health::facts::{GrpcAnswer, ProxyFacts, ServiceFacts},
    vocabulary::{Fact, Role},
};
use std::net::SocketAddr;
use tokio::join;

pub(super) async fn ask(client: &Client, web: Option<&reqwest::Client>, instance: &Instance) -> (ServiceFacts, bool) {
    if instance.launch.role == Role::Proxy {
        return proxy(client, instance).await;
    }
    let answer = match web {
        Some(web) => Fact::from(web::serves(web, instance.address).await),
        None => Fact::Unknown(text!("no HTTP client could be set up", "无法建立 HTTP 客户端")),
    };
    let answered = answer.known().is_some();
    (ServiceFacts::Jar(answer), answered)
}

async fn proxy(client: &Client, instance: &Instance) -> (ServiceFacts, bool) {
    let launch = &instance.launch;
    // Every master has a topic with the cluster's name (TopicConfigManager of 4.5.2-5.5.0).
    let cluster = launch.service.as_ref().map_or("", |service| &service.cluster);
    let over_tls = launch.service.as_ref().is_some_and(|service| service.over_tls.contains(&instance.address));
    let remoting = launch.ports.get(1).map(|port| SocketAddr::new(instance.address.ip(), *port));
    let remoting = async {
        let Some(address) = remoting else { return Fact::Known(()) };
        match NameServer::new(client, address.to_string(), TIMEOUT).route_info(cluster).await {
            // A refusal is an answer too.
            Err(error) if !error.is_answer() => Fact::from(Err(error)),
            _ => Fact::Known(()),
        }
    };
    let signer = client.signer();
    let proxy = grpc::Proxy { address: instance.address, over_tls, signer: signer.as_ref() };
    let ((route, assignment), remoting) = join!(over_grpc(proxy, cluster), remoting);
    let answered = route.known().is_some();
    (ServiceFacts::Proxy(ProxyFacts { route, assignment, signed: signer.is_some(), remoting }), answered)
}

/// Returns the answers for a sender and for a consumer.
async fn over_grpc(mut proxy: grpc::Proxy<'_>, topic: &str) -> (Fact<GrpcAnswer>, Option<GrpcAnswer>) {
    let mut route = grpc::query_route(proxy, topic, TIMEOUT).await;
    // Until its restart, it runs with the TLS mode of its start.
    if matches!(route, Err(GrpcError::Http(..) | GrpcError::Connect(..))) {
        proxy.over_tls = !proxy.over_tls;
        route = grpc::query_route(proxy, topic, TIMEOUT).await.or(route);
    }
    let assignment = match route {
        Ok(_) => grpc::query_assignment(proxy, (topic, TOOLS_CONSUMER_GROUP), TIMEOUT).await.ok(),
        Err(_) => None,
    };
    (Fact::from(route), assignment)
}

/// Returns whether a NameServer has a master of the cluster.
pub(super) fn has_master(views: &Views, cluster: &str) -> Fact<bool> {
    let has = |info: &ClusterInfo| {
        info.groups.values().any(|group| group.cluster == cluster && group.addresses.contains_key(&0))
    };
    let mut known = views.values().filter_map(Fact::known).peekable();
    match known.peek() {
        Some(_) => Fact::Known(known.any(has)),
        None => Fact::Unknown(text!("no NameServer answers", "没有 NameServer 回答")),
    }
}
