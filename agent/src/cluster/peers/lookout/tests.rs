use super::*;
use crate::rocketmq::remoting::{
    RequestCode,
    scripted_peer::{ScriptedPeer, answer_to},
};
use rocketmq_agent_domain::{
    desired::{HostFacts, Java, desired},
    health::{cluster::ClusterReport, finding},
    placement::place,
    topology,
    vocabulary::Size,
};

const ROUTES: &str = r#"{"brokerAddrTable":{"broker-b":{"brokerAddrs":{0:"10.0.0.2:10911"}}}}"#;

fn vm2() -> HostName {
    "vm2".parse().unwrap()
}

/// Returns the lookout of vm1. Every instance of vm2, and the only NameServer, is at this address.
fn lookout(address: SocketAddr) -> Lookout {
    let hosts: String = (1..=2).map(|n| format!("[[host]]\nname = \"vm{n}\"\naddress = \"10.0.0.{n}\"\n")).collect();
    let text = format!("[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n{hosts}");
    let topology = topology::read(&text).unwrap();
    let placement = place(&topology, None).unwrap();
    let facts = HostFacts { memory: Size::mib(8192), java: Java { program: "/j".into(), release: 17 } };
    let mut desired = desired(&topology, &placement, &"vm1".parse().unwrap(), &facts).unwrap();
    desired.namesrvs = vec![address];
    let mut seats = Seats::new(&topology, &placement, &Arc::new(desired));
    seats.all.iter_mut().for_each(|seat| seat.address = address);
    Lookout::new(seats)
}

#[tokio::test]
async fn brokers_without_an_agent_tell_their_permission_and_routes() {
    let peer = ScriptedPeer::answering(|request| {
        let mut answer = answer_to(request);
        let is_config = request.code == RequestCode::GetBrokerConfig as i32;
        answer.body = if is_config { "brokerPermission=4\nbrokerRole=SYNC_MASTER\n" } else { ROUTES }.into();
        Some(answer)
    })
    .await;
    let sighting = lookout(peer.address.parse().unwrap()).of(&[vm2()]).await.remove(&vm2()).unwrap();
    assert_eq!((sighting.presence, sighting.instances.len()), (Presence::Runs, 3));
    let of = |role| sighting.instances.iter().find(|it| it.role == role).unwrap();
    let wanted = Access { listed: Some(true), permission: Some(4), waits_for: Some(2), ..Access::default() };
    assert_eq!((of(Role::Master).access, of(Role::Master).timeline.is_some()), (wanted, true));
    assert_eq!((of(Role::Slave).access.listed, of(Role::Slave).timeline), (Some(false), None));
}

#[tokio::test]
async fn closed_ports_are_a_host_that_is_up_and_its_age_is_kept() {
    let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let lookout = lookout(closed);
    let first = lookout.of(&[vm2()]).await.remove(&vm2()).unwrap();
    assert!(first.presence == Presence::Idle && first.instances.iter().all(|it| !it.answers), "{first:?}");
    let earlier = rocketmq_agent_domain::vocabulary::Timestamp(7);
    lookout.state().seen.values_mut().for_each(|(_, it)| it.since = earlier);
    lookout.state().looks.clear();
    assert_eq!(lookout.of(&[vm2()]).await[&vm2()].since, earlier);
}

#[test]
fn only_a_host_that_does_not_answer_the_probe_is_looked_at() {
    let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
    let mut report = serde_json::from_str::<ClusterReport>(text).unwrap().hosts.remove(0).report.unwrap();
    let seats = Arc::clone(&lookout(([127, 0, 0, 1], 1).into()).state().seats);
    assert!(seats.suspects(&report).is_empty());
    for cause in [
        finding::NAMESRV_UNREACHABLE.with(&[("namesrv", &"10.0.0.2:9876"), ("why", &"")]),
        finding::SLAVE_UNREACHABLE.with(&[("host", &"vm2"), ("why", &"")]),
    ] {
        report.instances[1].warnings = vec![cause];
        assert_eq!(seats.suspects(&report), [vm2()]);
    }
}
