//! The ports of this host's instances.

use super::{Check, Finding, Host};
use crate::{
    host::procfs,
    supervise::{process, sockets::Sockets},
};
use rocketmq_agent_domain::language::Text;
use std::{io, ops::RangeInclusive};

pub(super) static CHECK: Check = Check {
    id: "ports",
    what: Text::fixed(
        "Every port of every instance is free or used by that instance, and HAProxy's agent-check has its own port.",
        "每个实例的每个端口都空着，或者由实例自己监听；HAProxy 的 agent-check 有自己的端口。",
    ),
    why: Text::fixed(
        "A broker whose third port is taken serves for a moment, and then stops.",
        "第三个端口被占的 broker 会服务片刻，然后结束。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let sockets = match Sockets::read() {
        Ok(sockets) => sockets,
        Err(error) => {
            return vec![Finding::skipped(text!(
                "cannot read which ports are in use: {error}",
                "无法得知哪些端口在用：{error}"
            ))];
        }
    };
    let (mut free, mut ours) = (0, 0);
    let handed_out = HandedOut::read();
    let clash = host.inventory.as_ref().ok().and_then(|it| it.agent_check_clash(&host.settings));
    let mut findings: Vec<Finding> = clash.into_iter().map(|clash| Finding::fail(clash, "")).collect();
    for instance in host.instances() {
        let own = Host::occupant(instance).ok().flatten().and_then(|occupant| occupant.pid);
        for port in &instance.launch.ports {
            if handed_out.as_ref().is_ok_and(|ports| ports.has(*port)) {
                findings.push(Finding::warn(
                    text!(
                        "port {port} of {} is in the kernel's range for outgoing connections: the instance cannot \
                         start while one uses it",
                        "{} 的端口 {port} 是内核分配给外出连接的端口：被占用时实例无法启动",
                        instance.launch.instance
                    ),
                    text!(
                        "add the port to sysctl net.ipv4.ip_local_reserved_ports",
                        "把这个端口写进 sysctl net.ipv4.ip_local_reserved_ports"
                    ),
                ));
            }
            let listening = sockets.listening(*port);
            if listening.is_empty() {
                free += 1;
                continue;
            }
            let owner = process::socket_owner(&listening).unwrap_or_default();
            if owner.pid.is_some() && owner.pid == own {
                ours += 1;
            } else {
                findings.push(Finding::fail(
                    text!(
                        "port {port} of {} is taken by {owner}",
                        "{} 的端口 {port} 被占用：{owner}",
                        instance.launch.instance
                    ),
                    text!(
                        "stop that process, or give the instance another port in cluster.toml",
                        "结束那个进程，或在 cluster.toml 中给实例换一个端口"
                    ),
                ));
            }
        }
    }
    if findings.is_empty() {
        findings.push(Finding::ok(text!(
            "{free} free, {ours} in use by their own instances",
            "{free} 个空着，{ours} 个由自己的实例使用"
        )));
    }
    findings
}

/// The ports that the kernel uses for outgoing connections (`Documentation/networking/ip-sysctl.rst`).
struct HandedOut {
    range: RangeInclusive<u16>,
    reserved: Vec<RangeInclusive<u16>>,
}

impl HandedOut {
    fn read() -> io::Result<Self> {
        let read = |name: &str| procfs::read(format!("sys/net/ipv4/{name}"));
        Ok(Self::of(&read("ip_local_port_range")?, &read("ip_local_reserved_ports")?))
    }

    fn of(range: &str, reserved: &str) -> Self {
        let number = |text: Option<&str>| text.and_then(|text| text.trim().parse().ok());
        let mut bounds = range.split_whitespace();
        let (first, last) = (number(bounds.next()).unwrap_or(1), number(bounds.next()).unwrap_or(0));
        let reserved = reserved.trim().split(',').filter_map(|part| {
            let (first, last) = part.split_once('-').unwrap_or((part, part));
            Some(number(Some(first))?..=number(Some(last))?)
        });
        Self { range: first..=last, reserved: reserved.collect() }
    }

    fn has(&self, port: u16) -> bool {
        self.range.contains(&port) && !self.reserved.iter().any(|range| range.contains(&port))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_that_is_reserved_is_given_to_nobody() {
        let ports = HandedOut::of("32768\t60999\n", "40911,45870-45880\n");
        assert_eq!(
            [32767, 32768, 40911, 45876, 45881, 61000].map(|port| ports.has(port)),
            [false, true, false, false, true, false]
        );
        assert!(HandedOut::of("32768 60999", "\n").has(40911));
    }
}
