//! Host names.

use super::{Check, Finding, Host};
use crate::{
    config::addresses,
    host::{
        machine,
        names::{ANSWER, resolve},
    },
};
use rocketmq_agent_domain::language::Text;
use std::net::IpAddr;

pub(super) static CHECK: Check = Check {
    id: "names",
    what: Text::fixed(
        "This machine's name can be resolved, and no host name in the cluster file resolves to another host's \
           address.",
        "这台机器自己的名字可以解析，集群文件中的主机名也没有解析到别的主机的地址。",
    ),
    why: Text::fixed(
        "The cluster itself uses addresses. But a JVM resolves its host's name at every start, and a resolver that \
          does not answer delays it by seconds. A name that leads to another host misleads people.",
        "集群本身只用地址。但是 JVM 启动时会查询自己主机的名字，不回答的解析器每次都要耗去几秒；指向别处的名字会误导人。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let mut findings = Vec::new();
    let own = machine::machine_name();
    findings.push(match resolve(&own) {
        Some(found) if !found.is_empty() => Finding::ok(text!(
            "this machine's name, {own}, resolves to {}",
            "这台机器自己的名字 {own} 解析到 {}",
            list(&found)
        )),
        Some(_) => Finding::warn(
            text!("this machine's name, {own}, cannot be resolved", "这台机器自己的名字 {own} 无法解析"),
            text!("add {own} to /etc/hosts", "把 {own} 写进 /etc/hosts"),
        ),
        None => Finding::warn(
            text!(
                "this machine's name, {own}, was not resolved within {} s",
                "查询这台机器自己的名字 {own}，{} 秒内没有回答",
                ANSWER.as_secs()
            ),
            text!(
                "add {own} to /etc/hosts, or fix the name servers in /etc/resolv.conf",
                "把 {own} 写进 /etc/hosts，或修好 /etc/resolv.conf 中的域名服务器"
            ),
        ),
    });
    let Ok(it) = &host.inventory else { return findings };
    let placement = &it.cluster.placement;
    let now = addresses::looked_up_again(&it.cluster.text, placement);
    let changed = addresses::changed(placement, &now).into_iter();
    findings.extend(changed.map(|what| {
        Finding::warn(
            what,
            text!("`rocketmq-agent apply` takes the new address", "`rocketmq-agent apply` 会采用新地址"),
        )
    }));
    let hosts = &it.cluster.topology.hosts;
    for other in hosts {
        let Some(found) = resolve(other.name.as_str()) else { continue };
        let wrong =
            hosts.iter().find(|it| it.name != other.name && found.contains(&it.address) && !it.address.is_loopback());
        if let Some(wrong) = wrong {
            findings.push(Finding::warn(
                text!(
                    "{} resolves to {}, which is {} in the cluster file",
                    "{} 解析到 {}，而在集群文件中那是 {}",
                    other.name,
                    wrong.address,
                    wrong.name
                ),
                text!(
                    "correct /etc/hosts or the name server; the cluster itself uses the addresses in the file",
                    "改正 /etc/hosts 或域名服务器；集群本身以集群文件为准"
                ),
            ));
        }
    }
    findings
}

fn list(found: &[IpAddr]) -> String {
    let mut texts: Vec<String> = found.iter().map(ToString::to_string).collect();
    texts.dedup();
    texts.join(", ")
}
