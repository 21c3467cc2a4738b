//! Kernel settings. They are compared and never written: the packages bring /usr/lib/sysctl.d/60-rocketmq-agent.conf,
//! and a host may have its own reasons.

use super::{Check, Finding, Host};
use crate::host::procfs;
use rocketmq_agent_domain::language::Text;

pub(super) static CHECK: Check = Check {
    id: "sysctl",
    what: Text::fixed(
        "vm.max_map_count, vm.swappiness, fs.file-max and fs.nr_open have values that suit a broker.",
        "vm.max_map_count、vm.swappiness、fs.file-max 和 fs.nr_open 符合 broker 的需要。",
    ),
    why: Text::fixed(
        "Each message file needs a mapping and an open file. A broker that cannot get another one accepts no messages.",
        "每个消息文件都是一个映射和一个打开的文件；再放不下一个时，broker 就不接收消息了。",
    ),
    run,
    repair: None,
};

/// One setting, and which values are good enough.
struct Setting {
    name: &'static str,
    is_enough: fn(u64) -> bool,
    wanted: u64,
    why: Text,
    /// The kernel's default, to go back to.
    before: Text,
}

const SETTINGS: [Setting; 4] = [
    Setting {
        name: "vm.max_map_count",
        is_enough: |value| value >= 655_360,
        wanted: 1_048_576,
        why: Text::fixed(
            "every commit log, consume queue and index file needs a mapping; above the limit, brokers cannot create \
              more",
            "每个 commit log、consume queue 和 index 文件都是一个映射；超过限制就不能再建立",
        ),
        before: Text::fixed("65530", "65530"),
    },
    Setting {
        name: "vm.swappiness",
        is_enough: |value| value <= 10,
        wanted: 1,
        why: Text::fixed(
            "message files fill the page cache, and the kernel swaps idle heap out to make room for them",
            "消息文件占满页缓存，内核为了给它们腾地方会换出空闲的堆",
        ),
        before: Text::fixed("60", "60"),
    },
    Setting {
        name: "fs.file-max",
        is_enough: |value| value >= 655_350,
        wanted: 2_097_152,
        why: Text::fixed(
            "all processes together may open no more files than this",
            "所有进程合起来打开的文件不能多于它",
        ),
        before: Text::fixed("computed from the memory at boot", "开机时按内存算出"),
    },
    Setting {
        name: "fs.nr_open",
        is_enough: |value| value >= 655_350,
        wanted: 1_048_576,
        why: Text::fixed("no process can get a higher limit of open files", "打开文件数的限制不能设得比它高"),
        before: Text::fixed("1048576", "1048576"),
    },
];

/// Returns the value that the kernel uses now.
pub(super) fn value(name: &str) -> Option<u64> {
    procfs::read(format!("sys/{}", name.replace('.', "/"))).ok()?.trim().parse().ok()
}

fn run(_: &Host) -> Vec<Finding> {
    SETTINGS.iter().map(|setting| judge_setting(setting, value(setting.name))).collect()
}

fn judge_setting(setting: &Setting, found: Option<u64>) -> Finding {
    let Setting { name, wanted, why, before, .. } = setting;
    match found {
        None => Finding::skipped(text!("/proc does not show {name}", "/proc 中没有 {name}")),
        Some(value) if (setting.is_enough)(value) => Finding::ok(format!("{name} = {value}")),
        Some(value) => Finding::warn(
            text!("{name} is {value}: {why}", "{name} 是 {value}：{why}"),
            text!(
                "run `sysctl -w {name}={wanted}` now, and put the same setting into /etc/sysctl.d for the next boot \
                 (to undo: the kernel's default is {before})",
                "现在运行 `sysctl -w {name}={wanted}`，并把同一行写进 /etc/sysctl.d 供下次开机使用（撤销：内核自己的值是 {before}）"
            ),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn the_kernels_own_values_are_warned_of_and_the_packages_are_fine() {
        for (setting, kernels, packages) in [(&SETTINGS[0], 65_530, 1_048_576), (&SETTINGS[1], 60, 1)] {
            assert_eq!(judge_setting(setting, Some(kernels)).verdict, CheckStatus::Warn);
            assert_eq!(judge_setting(setting, Some(packages)).verdict, CheckStatus::Ok);
            assert_eq!(judge_setting(setting, None).verdict, CheckStatus::Skipped);
        }
    }
}
