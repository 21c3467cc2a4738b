//! Warns of a limit that is raised for the brokers, while their proxies keep a lower one of their own.

use crate::cluster_file::{ClusterFile, problem::Problems};

/// A broker's key, the proxy's, how many of the proxy's units make one of the broker's, and the proxy's default
/// (`ProxyConfig`, 5.1.0-5.5.1).
const LIMITS: [(&str, &str, u64, u64); 2] =
    [("maxMessageSize", "maxMessageSize", 1, 4 << 20), ("timerMaxDelaySec", "maxDelayTimeMills", 1000, 86_400_000)];

pub(super) fn judge(file: &ClusterFile, problems: &mut Problems<'_>) {
    let Some(proxy) = &file.proxy else { return };
    for layer in file.brokers().flat_map(|it| [&it.jvm, &it.master]) {
        for (key, twin, units, default) in
            LIMITS.into_iter().filter(|(_, twin, ..)| !proxy.jvm.config.contains_key(*twin))
        {
            let Some(set) = layer.config.get(key) else { continue };
            if let Some(wanted) =
                set.value.parse::<u64>().ok().map(|it| it.saturating_mul(units)).filter(|it| *it > default)
            {
                let what = text!(
                    "does not hold for gRPC clients: a proxy keeps {twin} = {default}",
                    "对 gRPC 客户端不起作用：proxy 仍使用 {twin} = {default}"
                );
                let fix = text!("set {twin} = {wanted} in proxy.config", "在 proxy.config 中设置 {twin} = {wanted}");
                problems.warn(set.at, "half-a-pair", format!("{}.config.{key}", layer.path), what, fix);
            }
        }
    }
}
