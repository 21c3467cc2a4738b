//! Transparent huge pages.

use super::{Check, Finding, Host};
use crate::host::untrusted::paths;
use rocketmq_agent_domain::language::Text;

const FILE: &str = "/sys/kernel/mm/transparent_hugepage/enabled";

pub(super) static CHECK: Check = Check {
    id: "huge-pages",
    what: Text::fixed(
        "The kernel gives huge pages only to programs that ask for them.",
        "内核只把大页给提出要求的程序。",
    ),
    why: Text::fixed(
        "To make a huge page, the kernel moves memory while the broker waits: sends take longer now and then.",
        "内核为了凑出大页要搬动内存，其间 broker 在等待：发送会时不时变慢。",
    ),
    run,
    repair: None,
};

fn run(_: &Host) -> Vec<Finding> {
    vec![judge(&paths::read_to_string(FILE).unwrap_or_default())]
}

/// Judges a text such as `always [madvise] never`; the brackets mark the setting in use.
fn judge(text: &str) -> Finding {
    match text.split(['[', ']']).nth(1) {
        None => Finding::skipped(text!("this kernel has no transparent huge pages", "这个内核没有透明大页")),
        Some("always") => Finding::warn(
            text!("every program gets transparent huge pages", "每个程序都会得到透明大页"),
            text!(
                "run `echo madvise > {FILE}` now, and boot with transparent_hugepage=madvise (to undo: the kernel's own \
                 value is always)",
                "现在运行 `echo madvise > {FILE}`，并在内核启动参数中加上 transparent_hugepage=madvise（撤销：内核自己的值是 always）"
            ),
        ),
        Some(setting) => Finding::ok(format!("transparent_hugepage = {setting}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn only_always_is_warned_of() {
        let verdict = |text| judge(text).verdict;
        assert_eq!(verdict("[always] madvise never\n"), CheckStatus::Warn);
        assert_eq!(verdict("always [madvise] never\n"), CheckStatus::Ok);
        assert_eq!(verdict(""), CheckStatus::Skipped);
    }
}
