//! Known vulnerabilities and faults of the wanted release.

use super::{Check, Finding, Host};
use rocketmq_agent_domain::{language::Text, rocketmq::releases};

pub(super) static CHECK: Check = Check {
    id: "release",
    what: Text::fixed(
        "The RocketMQ release has no known vulnerability, and no known fault that loses messages or topics.",
        "所要的 RocketMQ 版本没有已知的漏洞，也没有会丢失消息或主题的已知缺陷。",
    ),
    why: Text::fixed(
        "For example, CVE-2023-33246 lets everybody who reaches a broker's port run commands on the host.",
        "例如有 CVE-2023-33246 时，能连到 broker 端口的任何人都可以在主机上执行命令。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let Ok(it) = &host.inventory else {
        return vec![Finding::skipped(text!("no valid cluster file", "没有可用的集群文件"))];
    };
    let version = it.cluster.topology.version;
    let fix = text!(
        "upgrade to that release or a later one; until then, let only your own hosts and clients reach the ports",
        "升级到那个版本或更新的版本；在此之前只让自己的主机和客户端能连到这些端口"
    );
    let holes = releases::vulnerabilities(version).map(|hole| Finding::warn(hole.in_words(version), fix.clone()));
    let faults = it.cluster.topology.warnings.iter().filter(|warning| warning.rule == "known-fault");
    let faults = faults.map(|fault| Finding::warn(fault.what.clone(), fault.fix.clone()));
    let found: Vec<Finding> = holes.chain(faults).collect();
    if found.is_empty() { vec![Finding::ok(format!("RocketMQ {version}"))] } else { found }
}
