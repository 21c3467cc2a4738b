//! How fast the CPUs may run, and how memory is shared between them.

use super::{Check, Finding, Host, sysctl};
use crate::host::untrusted::paths;
use rocketmq_agent_domain::language::Text;
use std::fs;

pub(super) static CHECK: Check = Check {
    id: "cpu",
    what: Text::fixed(
        "The CPUs may run at full speed, and each can use the memory of all.",
        "CPU 可以全速运行，并且每个都能使用全部内存。",
    ),
    why: Text::fixed(
        "A CPU that stays slow makes every send slower. With vm.zone_reclaim_mode the kernel drops message files from the page cache although memory is free.",
        "CPU 一直低速，每次发送都会变慢。打开 vm.zone_reclaim_mode 时，即使有空闲内存，内核也会把消息文件移出页缓存。",
    ),
    run,
    repair: None,
};

const CPU: &str = "/sys/devices/system/cpu/cpu0/cpufreq";

fn run(_: &Host) -> Vec<Finding> {
    let read = |name: &str| paths::read_to_string(format!("{CPU}/{name}")).unwrap_or_default().trim().to_owned();
    let nodes = fs::read_dir("/sys/devices/system/node").into_iter().flatten().flatten();
    let nodes = nodes.filter(|entry| entry.file_name().to_string_lossy().strip_prefix("node").is_some_and(is_number));
    vec![
        judge_governor(&read("scaling_governor"), &read("scaling_driver")),
        judge_reclaim(nodes.count(), sysctl::value("vm.zone_reclaim_mode")),
    ]
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// With the drivers intel_pstate and amd-pstate, `powersave` still raises the speed under load
/// (`Documentation/admin-guide/pm/intel_pstate.rst`).
fn judge_governor(governor: &str, driver: &str) -> Finding {
    match governor {
        "" => Finding::skipped(text!("the host does not control the speed of its CPUs", "这台主机不控制 CPU 的速度")),
        "powersave" if !driver.contains("pstate") => Finding::warn(
            text!(
                "the CPUs always run at their lowest speed (governor powersave)",
                "CPU 总是以最低速度运行（调速器 powersave）"
            ),
            text!(
                "run `cpupower frequency-set -g performance` (to undo: -g powersave)",
                "运行 `cpupower frequency-set -g performance`（撤销：-g powersave）"
            ),
        ),
        _ => Finding::ok(text!("the governor is {governor}", "调速器是 {governor}")),
    }
}

fn judge_reclaim(nodes: usize, reclaim: Option<u64>) -> Finding {
    match reclaim {
        Some(1..) if nodes > 1 => Finding::warn(
            text!(
                "memory is in {nodes} NUMA nodes, and vm.zone_reclaim_mode is on",
                "内存分在 {nodes} 个 NUMA 节点，而 vm.zone_reclaim_mode 是打开的"
            ),
            text!(
                "run `sysctl -w vm.zone_reclaim_mode=0` now, and put the same setting into /etc/sysctl.d (to undo: 1)",
                "现在运行 `sysctl -w vm.zone_reclaim_mode=0`，并把同一行写进 /etc/sysctl.d（撤销：1）"
            ),
        ),
        _ => Finding::ok(text!("NUMA nodes: {nodes}", "NUMA 节点：{nodes}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn a_cpu_that_stays_slow_and_memory_that_stays_apart_are_warned_of() {
        assert_eq!(judge_governor("powersave", "acpi-cpufreq").verdict, CheckStatus::Warn);
        assert_eq!(judge_governor("powersave", "intel_pstate").verdict, CheckStatus::Ok);
        assert_eq!(judge_governor("", "").verdict, CheckStatus::Skipped);
        assert_eq!(judge_reclaim(2, Some(1)).verdict, CheckStatus::Warn);
        assert_eq!(judge_reclaim(1, Some(1)).verdict, CheckStatus::Ok);
        assert_eq!(judge_reclaim(2, Some(0)).verdict, CheckStatus::Ok);
    }
}
