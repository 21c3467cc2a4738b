//! The heaps and the memory of this host.

use super::{Check, Finding, Host};
use crate::{
    config::{inventory::Inventory, neighbours::neighbours},
    host::machine,
    host::untrusted::paths,
};
use rocketmq_agent_domain::{
    desired::{HostFacts, Java, desired},
    language::Text,
    vocabulary::Size,
};

pub(super) static CHECK: Check = Check {
    id: "memory",
    what: Text::fixed(
        "The JVMs of all instances fit into the memory of this host.",
        "所有实例的堆放得进这台主机的内存。",
    ),
    why: Text::fixed(
        "If they do not fit, the kernel kills one of them when memory runs out.",
        "放不下的会被内核结束，往往在半夜。",
    ),
    run,
    repair: None,
};

/// Limits of control groups, in bytes: of a container, and of all instances together (cgroups(7)). `max` is no limit.
fn limits(slice: &str) -> [String; 4] {
    [
        "/sys/fs/cgroup/memory.max".to_owned(),
        format!("/sys/fs/cgroup/{slice}/memory.max"),
        "/sys/fs/cgroup/memory/memory.limit_in_bytes".to_owned(),
        format!("/sys/fs/cgroup/memory/{slice}/memory.limit_in_bytes"),
    ]
}

fn run(host: &Host) -> Vec<Finding> {
    let Ok(it) = &host.inventory else {
        return vec![Finding::skipped(text!("no valid cluster file", "没有可用的集群文件"))];
    };
    let limits = limits(&host.settings.names.slice());
    let limit = limits.iter().filter_map(|path| paths::read_to_string(path).ok()?.trim().parse().ok()).map(Size).min();
    let memory = match machine::memory() {
        Ok(memory) => limit.map_or(memory, |limit| limit.min(memory)),
        Err(error) => return vec![Finding::skipped(error.to_string())],
    };
    let facts = HostFacts { memory, java: Java { program: "/usr/bin/java".into(), release: 17 } };
    let fits = match desired(&it.cluster.topology, &it.cluster.placement, &it.desired.host, &facts) {
        Ok(_) => Finding::ok(text!(
            "{memory} of memory is enough for the instances of this host ({})",
            "{memory} 内存够 {} 个实例用",
            it.desired.instances.len()
        )),
        Err(error) => Finding::fail(
            error.to_string(),
            text!(
                "lower the heaps in cluster.toml, or give the host more memory",
                "在 cluster.toml 中减小堆，或给主机更多内存"
            ),
        ),
    };
    [fits].into_iter().chain(shared(host, it)).collect()
}

/// Each cluster of a host computes its heaps as if it had the host for itself, unless its file says otherwise.
fn shared(host: &Host, own: &Inventory) -> Option<Finding> {
    let its = own.cluster.topology.host(&own.desired.host)?;
    if its.memory.or(its.limits.memory).is_some() {
        return None;
    }
    let others: Vec<String> = neighbours(&host.settings).iter().map(|(names, _)| names.agent_unit()).collect();
    let others = (!others.is_empty()).then(|| others.join(", "))?;
    Some(Finding::warn(
        text!(
            "this cluster sizes its heaps for all host memory, but shares the host with other clusters ({others})",
            "这个集群按主机的全部内存计算堆大小，但主机上还有其他集群（{others}）"
        ),
        text!(
            "set memory under [limits] in the cluster.toml of each cluster, so that they fit together",
            "在每个集群的 cluster.toml 的 [limits] 下设置 memory，让它们合起来放得下"
        ),
    ))
}
