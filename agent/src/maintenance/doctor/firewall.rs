//! The ports that this host's firewall must let in. The check opens nothing, and does not read the firewall's rules:
//! they may be anywhere, and a cloud has its own in front of the host.

use super::{Check, Finding, Host};
use crate::{cluster::sync::trust::Keys, config::settings::Settings};
use rocketmq_agent_domain::{
    language::Text,
    placement::openings::{AllowFrom, config_sync, firewall_lines, openings},
};

pub(super) static CHECK: Check = Check {
    id: "firewall",
    what: Text::fixed(
        "Lists the ports that clients, the other hosts and their agents need, with the commands for nftables and \
           firewalld.",
        "说明客户端、其他主机和它们的 agent 需要哪些端口，附 nftables 和 firewalld 的命令。",
    ),
    why: Text::fixed(
        "The agent never opens a port. The check `reach` on the other hosts shows whether they can connect.",
        "agent 从不打开端口。别人能否通过，由他们的检查 `reach` 来说。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let (Ok(it), Some(in_file)) = (&host.inventory, host.in_file()) else {
        return vec![Finding::skipped(text!("no valid cluster file", "没有可用的集群文件"))];
    };
    let mut openings = openings(&it.cluster.topology, &it.cluster.placement, in_file);
    if shares_the_file(&host.settings) {
        openings.extend(config_sync(&it.cluster.topology, in_file));
    }
    let mut text = text!("if this host has a firewall, it must allow:", "如果这台主机有防火墙，它必须放行：");
    for opening in &openings {
        let from = match &opening.from {
            AllowFrom::Everybody => text!("all clients and hosts", "使用集群的所有人"),
            AllowFrom::Hosts(hosts) => {
                hosts.iter().map(|(name, ip)| format!("{name} ({ip})")).collect::<Vec<_>>().join(", ").into()
            }
        };
        text = text!(
            "{text}\n{} {} from {from}: {}",
            "{text}\n{} {}，来源：{from}；{}",
            opening.port,
            opening.what,
            opening.why
        );
    }
    let commands: String = firewall_lines(&openings).iter().map(|line| format!("\n  {line}")).collect();
    let text = text!("{text}\nwith nftables or firewalld:{commands}", "{text}\n用 nftables 或 firewalld：{commands}");
    vec![Finding::ok(text)]
}

/// Returns whether the hosts share the cluster file. A secret that cannot be used counts too.
fn shares_the_file(settings: &Settings) -> bool {
    settings.sync.source.is_none() && !matches!(Keys::find(settings.certificates(), &settings.secret_file), Ok(None))
}
