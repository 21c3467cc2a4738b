//! Random numbers.

use super::{Check, Finding, Host, sysctl};
use rocketmq_agent_domain::language::Text;

pub(super) static CHECK: Check = Check {
    id: "entropy",
    what: Text::fixed("The kernel has random numbers ready.", "内核已备好随机数。"),
    why: Text::fixed(
        "On older kernels a JVM waits for them when it starts, and with each new TLS connection.",
        "在较旧的内核上，JVM 启动时和每个新的 TLS 连接都要等它们。",
    ),
    run,
    repair: None,
};

/// From Linux 5.18 on, the kernel always reports 256 and never lets a program wait (random(7)).
const ENOUGH: u64 = 200;

fn run(_: &Host) -> Vec<Finding> {
    vec![judge(sysctl::value("kernel.random.entropy_avail"))]
}

fn judge(available: Option<u64>) -> Finding {
    match available {
        None => Finding::skipped(text!("/proc does not show it", "/proc 中没有")),
        Some(bits @ ..ENOUGH) => Finding::warn(
            text!("only {bits} bits of entropy are available", "只有 {bits} 位熵"),
            text!(
                "install haveged or rng-tools, or give the virtual machine a virtio-rng device (to undo: remove it)",
                "安装 haveged 或 rng-tools，或给虚拟机加一个 virtio-rng 设备（撤销：去掉它）"
            ),
        ),
        Some(bits) => Finding::ok(text!("{bits} bits", "{bits} 位")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn little_entropy_is_warned_of() {
        let verdict = |bits| judge(bits).verdict;
        assert_eq!(
            [verdict(Some(60)), verdict(Some(256)), verdict(None)],
            [CheckStatus::Warn, CheckStatus::Ok, CheckStatus::Skipped]
        );
    }
}
