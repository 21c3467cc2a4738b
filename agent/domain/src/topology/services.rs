//! The rules for `[proxy]`, `[dashboard]` and `[exporter]`: which hosts run one and on which ports, and the two jars
//! that are not part of RocketMQ's release.

use super::{
    Host,
    checks::{by_name, judge_host_list},
    hosts::{names, written},
    source::judge_location,
};
use crate::{
    cluster_file::{At, ClusterFile, JarFile, problem::Problems},
    vocabulary::{HostName, Role, Version},
};
use std::collections::BTreeMap;

const GRPC_PORT: u16 = 8081;
const REMOTING_PORT: u16 = 8080;
/// The oldest release whose proxy contains its own logging configuration.
const PROXY_SINCE: Version = Version::new(5, 1, 0);

/// The distance from an exporter's metrics port to its port for client data, as in its own defaults.
pub const EXPORTER_GRPC: u16 = 2;

/// A service that a host runs besides NameServer, controller and brokers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServicePorts {
    /// The kind of service; a host runs at most one of each kind.
    pub role: Role,
    /// The ports that it listens on, its main port first. For a proxy: gRPC, then remoting.
    pub ports: Vec<u16>,
}

impl ServicePorts {
    /// Returns these ports and those that depend on them.
    pub(super) fn claimed(&self) -> impl Iterator<Item = u16> {
        let grpc = self.ports.first().filter(|_| self.role == Role::Exporter).map(|port| port + EXPORTER_GRPC);
        self.ports.iter().copied().chain(grpc)
    }
}

/// The positions (byte offsets) in the file of the ports of each host's services.
pub(super) type Places = BTreeMap<(HostName, Role), usize>;

/// A program in one jar.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Jar {
    pub role: Role,
    /// A path or an http(s) URL.
    pub location: String,
    /// Its checksum, in lower case.
    pub sha256: String,
    /// Whether a dashboard requires a login.
    pub login: bool,
}

fn jars(file: &ClusterFile) -> impl Iterator<Item = (Role, u16, &JarFile)> {
    let dashboard = file.dashboard.iter().map(|jar| (Role::Dashboard, 8082, jar));
    dashboard.chain(file.exporter.iter().map(|jar| (Role::Exporter, 5557, jar)))
}

/// Assigns services to the hosts, after NameServers and brokers. Returns the positions of their ports in the file.
pub(super) fn place(file: &ClusterFile, hosts: &mut [Host], problems: &mut Problems<'_>) -> Places {
    let mut places = Places::new();
    if let Some(list) = &file.proxy_hosts {
        judge_host_list(&list.value, "proxy.hosts", &by_name(hosts), problems);
        if list.value.is_empty() {
            problems.add(
                list.at,
                "empty-list",
                "proxy.hosts",
                text!("lists no hosts", "没有写任何主机"),
                text!("remove [proxy] to run no proxies", "不需要 proxy 就去掉 [proxy]"),
            );
        }
    }
    let listed = file.proxy_hosts.as_ref().map(names);
    for (host, written) in hosts.iter_mut().zip(written(file)) {
        let runs = listed.as_ref().map_or(host.brokers, |listed| listed.contains(&host.name));
        let layers = [written.proxy.as_ref(), file.proxy.as_ref()];
        match file.proxy.as_ref().filter(|_| runs) {
            Some(proxy) => {
                let port = layers.iter().flatten().find_map(|layer| layer.port.as_ref());
                let remoting = layers.iter().flatten().find_map(|layer| layer.remoting_port.as_ref());
                let value = |port: Option<&At<u16>>, default| port.map_or(default, |port| port.value);
                let ports = vec![value(port, GRPC_PORT), value(remoting, REMOTING_PORT)];
                let at = port.or(remoting).map_or(proxy.at, |port| port.at);
                host.services.push(ServicePorts { role: Role::Proxy, ports });
                places.insert((host.name.clone(), Role::Proxy), at);
            }
            None => {
                // Another rule reports this for a witness.
                if let Some(leftover) = written.proxy.as_ref().filter(|_| !host.witness) {
                    let what = text!("has no effect: this host runs no proxy", "不起作用：这台主机不运行 proxy");
                    let fix =
                        text!("remove it, or add the host to proxy.hosts", "去掉它，或把这台主机写进 proxy.hosts");
                    problems.add(leftover.at, "no-such-service", leftover.jvm.path.clone(), what, fix);
                }
            }
        }
    }
    for (role, default, jar) in jars(file) {
        let first =
            hosts.iter().find(|host| host.namesrv_port.is_some()).or(hosts.first()).map(|host| host.name.clone());
        let name: Option<HostName> = jar.host.as_ref().map(|host| host.value.clone()).or(first);
        if let Some(named) = &jar.host {
            judge_host_list(std::slice::from_ref(named), &format!("{role}.host"), &by_name(hosts), problems);
        }
        if let Some(host) = hosts.iter_mut().find(|host| Some(&host.name) == name.as_ref()) {
            let (port, at) = jar.port.as_ref().map_or((default, jar.at), |port| (port.value, port.at));
            if role == Role::Exporter && port > u16::MAX - EXPORTER_GRPC {
                let what = text!(
                    "leaves no room for the exporter's second port, {EXPORTER_GRPC} above it",
                    "没有给 exporter 的第二个端口（大 {EXPORTER_GRPC}）留出位置"
                );
                problems.add(
                    at,
                    "out-of-range",
                    "exporter.port",
                    what,
                    text!("use a port up to 65533", "用不超过 65533 的端口"),
                );
                continue;
            }
            host.services.push(ServicePorts { role, ports: vec![port] });
            places.insert((host.name.clone(), role), at);
        }
    }
    places
}

/// Warns of a dashboard that gets no key, because it has no login.
fn judge_login(file: &ClusterFile, problems: &mut Problems<'_>) {
    let open = file.dashboard.as_ref().filter(|jar| !jar.login.as_ref().is_some_and(|login| login.value));
    if let (Some(dashboard), Some(_)) = (open, &file.acl) {
        let what = text!(
            "has no login, so it does not get the key of [acl], and the brokers refuse it",
            "没有登录，所以得不到 [acl] 的密钥，broker 会拒绝它"
        );
        let fix = text!("set dashboard.login = true", "设置 dashboard.login = true");
        problems.warn(dashboard.at, "ends-promise", "dashboard", what, fix);
    }
}

/// Returns the jars; reports every problem. Also checks whether the release has a proxy at all.
pub(super) fn read_jars(file: &ClusterFile, version: Option<Version>, problems: &mut Problems<'_>) -> Vec<Jar> {
    if let (Some(proxy), Some(version)) = (&file.proxy, version.filter(|version| *version < PROXY_SINCE)) {
        let what = text!(
            "RocketMQ {version} has no proxy that this agent can run",
            "RocketMQ {version} 没有这个 agent 能运行的 proxy"
        );
        let fix = text!(
            "remove [proxy], or use {PROXY_SINCE} or newer: only gRPC clients of 5.x need a proxy",
            "去掉 [proxy]，或用 {PROXY_SINCE} 或更新的版本：只有 5.x 的 gRPC 客户端需要 proxy"
        );
        problems.add(proxy.at, "mode-needs-release", "proxy", what, fix);
    }
    judge_login(file, problems);
    let mut found = Vec::new();
    for (role, _, jar) in jars(file) {
        if let Some(source) = &jar.source {
            judge_location(source, &format!("{role}.source"), problems);
        }
        if let Some(sum) = jar
            .sha256
            .as_ref()
            .filter(|sum| sum.value.len() != 64 || !sum.value.bytes().all(|byte| byte.is_ascii_hexdigit()))
        {
            let what = text!("must be 64 hexadecimal digits", "必须是 64 个十六进制数字");
            problems.add(
                sum.at,
                "bad-sha256",
                format!("{role}.sha256"),
                what,
                text!("`sha256sum FILE` prints it", "`sha256sum FILE` 会打印它"),
            );
        }
        if let (Some(source), Some(sum)) = (&jar.source, &jar.sha256) {
            found.push(Jar {
                role,
                location: source.value.clone(),
                sha256: sum.value.to_ascii_lowercase(),
                login: jar.login.as_ref().is_some_and(|login| login.value),
            });
        }
    }
    found
}
