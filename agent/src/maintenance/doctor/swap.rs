//! Swap.

use super::{Check, Finding, Host, sysctl};
use crate::host::procfs;
use rocketmq_agent_domain::language::Text;

pub(super) static CHECK: Check = Check {
    id: "swap",
    what: Text::fixed(
        "This host has no swap, or the kernel uses it only when memory is short.",
        "没有交换区，或者内核只在需要时才使用它。",
    ),
    why: Text::fixed(
        "Garbage collection has to read a swapped-out heap back from disk. The broker then pauses for seconds, and \
          the others consider it gone.",
        "被换出的堆在下次垃圾回收时要从磁盘读回：停顿几秒，其间别人当 broker 已经不在了。",
    ),
    run,
    repair: None,
};

fn run(_: &Host) -> Vec<Finding> {
    vec![judge_swap(procfs::number("meminfo", "SwapTotal:"), sysctl::value("vm.swappiness"))]
}

fn judge_swap(kibibytes: Option<u64>, swappiness: Option<u64>) -> Finding {
    match (kibibytes, swappiness) {
        (None, _) => Finding::skipped(text!("/proc/meminfo does not show the swap size", "/proc/meminfo 中没有")),
        (Some(0), _) => Finding::ok(text!("no swap", "没有交换区")),
        (Some(_), Some(0..=10)) => Finding::ok(text!(
            "swap exists, but the kernel uses it only when memory is short (vm.swappiness)",
            "有交换区，只在需要时使用（vm.swappiness）"
        )),
        (Some(_), _) => Finding::warn(
            text!("swap exists, and the kernel uses it early", "有交换区，而且内核很容易就用它"),
            text!("set vm.swappiness = 1; see the check `sysctl`", "vm.swappiness = 1；见检查 sysctl"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn swap_matters_where_the_kernel_uses_it_readily() {
        assert_eq!(judge_swap(Some(0), Some(60)).verdict, CheckStatus::Ok);
        assert_eq!(judge_swap(Some(4096), Some(60)).verdict, CheckStatus::Warn);
        assert_eq!(judge_swap(Some(4096), Some(1)).verdict, CheckStatus::Ok);
    }
}
