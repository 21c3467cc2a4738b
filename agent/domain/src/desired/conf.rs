//! Renders broker.conf, namesrv.conf, controller.conf, rmq-proxy.json and the properties of jars. Keys that follow from
//! the cluster file come first, in a fixed order; keys set by hand follow, sorted. Both IPs and both store paths are
//! always written: RocketMQ guesses missing IPs, and up to 4.9.3 neither store path follows the other.

use super::{folders::Folders, seats::Seat};
use crate::{
    placement::{BrokerSeat, ControllerSeat, ServiceSeat},
    rocketmq::{
        acl::Acl,
        catalogue::{File, Kind, standing},
        properties::{self, FIRST_LINE},
        store::{RECOVERED, RECOVERED_FILES},
    },
    topology::{EXPORTER_GRPC, Host, Jar, JvmSettings, Mode, Topology},
    vocabulary::{Role, Version},
};
use std::{collections::BTreeMap, net::SocketAddr};

/// Keys and values in the order they are written.
pub type Lines = Vec<(String, String)>;

/// Returns the text of a properties file; its first line names the agent as the author.
pub fn text(lines: &Lines) -> String {
    let mut text = String::from(FIRST_LINE);
    for (key, value) in lines {
        text += &properties::line(key, value);
    }
    text
}

/// Returns the text of rmq-proxy.json. Numbers and flags stand without quotes, unless the release defines the key as
/// text.
pub fn json(version: Version, lines: &Lines) -> String {
    let typed = |key: &str, value: &str| {
        let is_text =
            standing(File::Proxy, key, version).key().is_some_and(|it| matches!(it.kind, Kind::Text | Kind::Choice(_)));
        let bare = value.parse::<i64>().is_ok() || matches!(value, "true" | "false");
        if bare && !is_text { value.to_owned() } else { serde_json::Value::from(value).to_string() }
    };
    let entries: Vec<String> = lines.iter().map(|(key, value)| format!("  {key:?}: {}", typed(key, value))).collect();
    format!("{{\n{}\n}}\n", entries.join(",\n"))
}

/// Returns `a:1;b:2`, the form in which RocketMQ takes NameServers.
pub fn address_list(addresses: &[SocketAddr]) -> String {
    addresses.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(";")
}

/// Returns how many members of a group must have a message before it is acknowledged. With fewer members in sync, the
/// group refuses messages. This is a majority, so at least one member that a failover can elect has the message. In a
/// group of two, one member is enough.
pub fn least_in_sync(members: usize) -> usize {
    if members < 3 { 1 } else { members / 2 + 1 }
}

/// The other instances that a broker must know.
#[derive(Debug)]
pub struct Others<'o> {
    /// The mode of its group.
    pub mode: Mode,
    pub namesrvs: &'o [SocketAddr],
    pub controllers: &'o [SocketAddr],
    /// All members of a group that elects its master, with their numbers and the addresses at which they reach each
    /// other.
    pub members: &'o [(u64, SocketAddr)],
}

/// Returns the lines of a broker's broker.conf.
pub fn broker(
    topology: &Topology,
    seat: &BrokerSeat,
    host: &Host,
    folders: &Folders,
    others: &Others<'_>,
    settings: &JvmSettings,
) -> Lines {
    let mut lines = vec![
        ("brokerClusterName", topology.name.to_string()),
        ("brokerName", seat.group.to_string()),
        (
            "brokerIP1",
            host.registered_name.as_ref().map_or_else(|| host.public_address.to_string(), ToString::to_string),
        ),
        ("brokerIP2", host.address.to_string()),
        ("listenPort", seat.port.to_string()),
        ("namesrvAddr", address_list(others.namesrvs)),
        ("storePathRootDir", folders.store().display().to_string()),
        ("storePathCommitLog", folders.commit_log().display().to_string()),
    ];
    if !seat.elected {
        let role = broker_role(others.mode, seat.role());
        lines.splice(2..2, [("brokerId", seat.broker_id.to_string()), ("brokerRole", role.to_owned())]);
    }
    let version = topology.version_of(&seat.group);
    if version >= Version::new(5, 1, 1) && !others.mode.is_raft() {
        lines.push(("haListenPort", seat.ha_port().to_string()));
    }
    let waits = others.mode.waits_for_slave() && version.is_5();
    if waits || topology.acting {
        lines.push(("totalReplicas", topology.members.to_string()));
    }
    if waits {
        // CommitLog.handleHA of 5.x answers a send at once while inSyncReplicas is 1, whatever brokerRole says.
        lines.push(("inSyncReplicas", topology.in_sync.to_string()));
    }
    if topology.acting {
        // A NameServer drops a broker that was silent for 10 s, and takes it back only when it registers again.
        let period = ("registerNameServerPeriod", "10000".to_owned());
        lines.extend([(ACTING, "true".to_owned()), ("timerWheelEnable", "true".to_owned()), period]);
    }
    if others.mode.has_controllers() {
        lines.extend(in_controller_mode(others));
    }
    if others.mode.is_raft() {
        lines.extend(in_dledger_mode(seat, others));
    }
    if others.mode.has_slaves() || others.mode.is_elected() {
        // Without this key nothing can be read while the master is down (PullMessageProcessor).
        lines.push(("slaveReadEnable", "true".to_owned()));
    }
    lines.extend(topology.acl.iter().flat_map(Acl::broker));
    with_recovery(version, with_metrics_port(with_overrides(lines, &settings.config), seat.port - 1))
}

/// With this key a broker sends heartbeats to the NameServers, and a slave stands in for its lost master.
pub const ACTING: &str = "enableSlaveActingMaster";
/// Without this key, a returning master registers only when it has the offsets of its acting slave. 5.5.0 cannot parse them
/// once a consumer has pulled there (apache/rocketmq#10284), and tries for ever. The agent carries them over itself.
pub const SKIPS_HANDSHAKE: &str = "skipPreOnline";
/// With this key a NameServer names the slave as the read-only master of a group that has lost its own. It reads the key
/// for each request (5.5.0 `RouteInfoManager.pickupTopicRouteData`).
pub const SUPPORTS_ACTING: &str = "supportActingMaster";

const FILE_SIZE: &str = "mappedFileSizeCommitLog";

/// 5.5.0 goes back ten files, however short they are (`CommitLog.recoverAbnormally`). Queues reach the disk up to a
/// minute late (`flushConsumeQueueThoroughInterval`). With short files, consumers would therefore never see some of the
/// older messages after a power loss.
fn with_recovery(version: Version, mut lines: Lines) -> Lines {
    let value = |name: &str| lines.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str());
    let size: Option<u64> = value(FILE_SIZE).and_then(|size| size.parse().ok());
    if let Some(size) = size.filter(|size| (1..RECOVERED / 10).contains(size))
        && version >= Version::new(5, 5, 0)
        && value(RECOVERED_FILES).is_none()
    {
        lines.push((RECOVERED_FILES.to_owned(), (RECOVERED / size).to_string()));
    }
    lines
}

const METRICS_PORT: &str = "metricsPromExporterPort";

/// By default, all brokers of a host and the exporter would serve metrics on 5557 (`BrokerConfig`, 5.1.0-5.5.0). Each
/// broker uses `port` instead, the free one of its four ports in a row.
fn with_metrics_port(mut lines: Lines, port: u16) -> Lines {
    let serves = lines.iter().any(|(key, value)| key == "metricsExporterType" && value == "PROM");
    if serves && metrics_port(&lines).is_none() {
        lines.push((METRICS_PORT.to_owned(), port.to_string()));
    }
    lines
}

/// Returns every port that a broker listens on.
pub(super) fn ports(seat: &BrokerSeat, lines: &Lines) -> Vec<u16> {
    [seat.port, seat.fast_port(), seat.ha_port()].into_iter().chain(metrics_port(lines)).collect()
}

fn metrics_port(lines: &Lines) -> Option<u16> {
    lines.iter().find(|(key, _)| key == METRICS_PORT)?.1.parse().ok()
}

/// The default of controllers and proxies (`ControllerConfig`, `ProxyConfig` of 5.1.0-5.5.0).
const DEFAULT_METRICS_PORT: u16 = 5557;

/// Returns the port on which an instance with these properties serves Prometheus, or `None` if it does not.
pub(super) fn served_metrics_port(config: &BTreeMap<String, String>, seat: &Seat<'_>) -> Option<u16> {
    config.get("metricsExporterType").filter(|kind| *kind == "PROM")?;
    let default = || match seat {
        Seat::Broker(seat) => seat.port - 1,
        _ => DEFAULT_METRICS_PORT,
    };
    Some(config.get(METRICS_PORT).and_then(|port| port.parse().ok()).unwrap_or_else(default))
}

/// A send is acknowledged when all in-sync members have it (`allAckInSyncStateSet`), and refused if too few are in sync
/// (`minInSyncReplicas`). Only an in-sync member can be elected, so a failover loses no acknowledged message (5.5.0
/// `CommitLog.asyncPutMessage`, `ReplicasInfoManager.electMaster`).
fn in_controller_mode(others: &Others<'_>) -> Vec<(&'static str, String)> {
    let (all, least) = (others.members.len(), least_in_sync(others.members.len()));
    let mut lines = vec![
        ("enableControllerMode", "true".to_owned()),
        ("controllerAddr", address_list(others.controllers)),
        ("allAckInSyncStateSet", "true".to_owned()),
        ("totalReplicas", all.to_string()),
        ("inSyncReplicas", least.to_string()),
        ("minInSyncReplicas", least.to_string()),
    ];
    if least > 1 {
        // No send waits for a disk. By default the last 16 KiB stay in every member's page cache for up to 10 s.
        lines.extend([("flushCommitLogLeastPages", "0".to_owned()), ("flushIntervalCommitLog", "10".to_owned())]);
    }
    lines
}

fn in_dledger_mode(seat: &BrokerSeat, others: &Others<'_>) -> Vec<(&'static str, String)> {
    let peers: Vec<String> = others.members.iter().map(|(id, address)| format!("n{id}-{address}")).collect();
    vec![
        ("enableDLegerCommitLog", "true".to_owned()),
        ("dLegerGroup", seat.group.to_string()),
        ("dLegerPeers", peers.join(";")),
        ("dLegerSelfId", dledger_id(seat)),
        // Up to 4.7 the default is one thread, and each send waits for the followers.
        ("sendMessageThreadPoolNums", "16".to_owned()),
    ]
}

/// Returns dLegerSelfId: a letter and the member's number (4.5-5.5 `DLedgerCommitLog` reads the number after the first
/// letter).
pub fn dledger_id(seat: &BrokerSeat) -> String {
    format!("n{}", seat.broker_id)
}

/// Returns a controller's lines for controller.conf or namesrv.conf. A controller listens on its own port in the list
/// of peers, not on listenPort (5.5.0 `DLedgerController`).
pub fn controller(
    topology: &Topology,
    seat: &ControllerSeat,
    peers: &[(String, SocketAddr)],
    folders: &Folders,
) -> Vec<(&'static str, String)> {
    let peers: Vec<String> = peers.iter().map(|(id, address)| format!("{id}-{address}")).collect();
    vec![
        ("controllerDLegerGroup", format!("{}-controller", topology.name)),
        ("controllerDLegerPeers", peers.join(";")),
        ("controllerDLegerSelfId", seat.self_id()),
        ("controllerStorePath", folders.store().display().to_string()),
    ]
}

fn broker_role(mode: Mode, role: Role) -> &'static str {
    match (role, mode) {
        (Role::Slave, _) => "SLAVE",
        (_, mode) if mode.waits_for_slave() => "SYNC_MASTER",
        _ => "ASYNC_MASTER",
    }
}

/// Returns the lines of a NameServer's namesrv.conf, including those of the controller inside it.
pub fn namesrv(port: u16, acting: bool, controller: Option<Vec<(&str, String)>>) -> Vec<(&str, String)> {
    let mut lines = vec![("listenPort", port.to_string())];
    if acting {
        lines.push((SUPPORTS_ACTING, "true".to_owned()));
    }
    if let Some(controller) = controller {
        lines.push(("enableControllerInNamesrv", "true".to_owned()));
        lines.extend(controller);
    }
    lines
}

/// Returns the lines of a proxy's rmq-proxy.json. Both ports come from its seat.
pub fn proxy(topology: &Topology, seat: &ServiceSeat, host: &Host, namesrvs: &str, settings: &JvmSettings) -> Lines {
    let mut lines = vec![
        ("rocketMQClusterName", topology.name.to_string()),
        ("proxyClusterName", topology.name.to_string()),
        ("proxyMode", "CLUSTER".to_owned()),
        ("namesrvAddr", namesrvs.to_owned()),
        // RocketMQ would guess both from the machine. Proxies identify each other by them (5.5.0 `HeartbeatSyncer`).
        ("proxyName", host.name.to_string()),
        ("localServeAddr", host.public_address.to_string()),
    ];
    lines.extend(["grpcServerPort", "remotingListenPort"].into_iter().zip(seat.ports.iter().map(u16::to_string)));
    lines.extend(topology.acl.iter().flat_map(Acl::proxy));
    with_overrides(lines, &settings.config)
}

/// Returns the lines of application.properties for the dashboard (1.0.0-2.1.0) or the exporter (0.0.2).
pub fn jar(
    topology: &Topology,
    jar: &Jar,
    seat: &ServiceSeat,
    namesrvs: &str,
    folders: &Folders,
    settings: &JvmSettings,
) -> Lines {
    let mut lines: Vec<(&str, String)> = seat.ports.iter().map(|port| ("server.port", port.to_string())).collect();
    lines.push(("rocketmq.config.namesrvAddr", namesrvs.to_owned()));
    if jar.role == Role::Exporter {
        // The port for data that clients send to the exporter, from the release after 0.0.2 on. The default is 5559 on
        // every host.
        lines.extend(seat.ports.iter().map(|port| ("grpc.server.port", (port + EXPORTER_GRPC).to_string())));
    }
    if jar.role == Role::Dashboard {
        // From 1.0.1 on, this list wins over the key above. If it is not set, it contains the local machine.
        lines.push(("rocketmq.config.namesrvAddrs[0]", namesrvs.to_owned()));
        lines.push(("rocketmq.config.dataPath", folders.store().display().to_string()));
        lines.push(("rocketmq.config.loginRequired", jar.login.to_string()));
        if topology.acl.is_some() && !jar.login {
            // With the key, it would sign every visitor's request as the administrator.
            return with_overrides(lines, &settings.config);
        }
    }
    lines.extend(topology.acl.iter().flat_map(|acl| acl.jar(jar.role)));
    with_overrides(lines, &settings.config)
}

/// Returns the lines with the values that were set by hand.
pub fn with_overrides(lines: Vec<(&str, String)>, config: &BTreeMap<String, String>) -> Lines {
    let mut all: Lines =
        lines.into_iter().map(|(key, value)| (key.to_owned(), config.get(key).cloned().unwrap_or(value))).collect();
    let more = config.iter().filter(|(key, _)| !all.iter().any(|(written, _)| written == *key));
    let more: Vec<_> = more.map(|(key, value)| (key.clone(), value.clone())).collect();
    all.extend(more);
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[allow(clippy::unwrap_used)]
    fn only_a_dashboard_with_a_login_gets_the_administrators_key() {
        use crate::desired::{HostFacts, Java, desired};
        let has_key = |login| {
            let text = include_str!("../../../../conf/examples/acl.toml").replace("login = true", login);
            let topology = crate::topology::read(&text).unwrap();
            let facts = HostFacts {
                memory: crate::vocabulary::Size::mib(64 << 10),
                java: Java { program: "/java".into(), release: 17 },
            };
            let host =
                desired(&topology, &crate::placement::place(&topology, None).unwrap(), &topology.hosts[0].name, &facts)
                    .unwrap();
            host.files.iter().find(|it| it.text.contains("loginRequired")).unwrap().text.contains("secretKey")
        };
        assert_eq!(["login = true", ""].map(has_key), [true, false]);
    }

    #[test]
    fn brokers_that_serve_their_metrics_have_a_port_each_unless_it_is_set() {
        let lines = |more: &[(&str, &str)]| -> Lines {
            more.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
        };
        let port = |more: &[(&str, &str)]| metrics_port(&with_metrics_port(lines(more), 10910));
        assert_eq!(port(&[]), None);
        assert_eq!(port(&[("metricsExporterType", "OTLP_GRPC")]), None);
        assert_eq!(port(&[("metricsExporterType", "PROM")]), Some(10910));
        assert_eq!(port(&[("metricsExporterType", "PROM"), (METRICS_PORT, "5600")]), Some(5600));
    }

    #[test]
    fn short_files_are_recovered_over_as_many_bytes_as_long_ones() {
        let files = |version: Version, more: &[(&str, &str)]| {
            let lines = more.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
            let lines = with_recovery(version, lines);
            lines.into_iter().find(|(key, _)| key == RECOVERED_FILES).map(|(_, value)| value)
        };
        let (newest, older) = (Version::new(5, 5, 0), Version::new(5, 3, 3));
        assert_eq!(files(newest, &[]), None);
        assert_eq!(files(newest, &[(FILE_SIZE, "1073741824")]), None);
        assert_eq!(files(newest, &[(FILE_SIZE, "1048576")]).as_deref(), Some("10240"));
        assert_eq!(files(newest, &[(FILE_SIZE, "1048576"), (RECOVERED_FILES, "20")]).as_deref(), Some("20"));
        assert_eq!(files(older, &[(FILE_SIZE, "1048576")]), None);
    }
}
