//! The limits that the JVMs run under.

use super::{Check, Finding, Host, sysctl};
use crate::host::{accounts, procfs};
use rocketmq_agent_domain::language::Text;

pub(super) static CHECK: Check = Check {
    id: "limits",
    what: Text::fixed("The JVMs may open 655350 files.", "JVM 可以打开 655350 个文件。"),
    why: Text::fixed(
        "/etc/security/limits.conf does not apply to services, so what RocketMQ's os.sh writes there has no effect.",
        "/etc/security/limits.conf 对服务不起作用，所以 RocketMQ 的 os.sh 写在那里的什么也不改变。",
    ),
    run,
    repair: None,
};

/// The limit that RocketMQ's os.sh asks for (4.5-5.5).
const OPEN_FILES: u64 = 655_350;

fn run(host: &Host) -> Vec<Finding> {
    let mut findings = Vec::new();
    for instance in host.instances() {
        let Ok(Some(occupant)) = Host::occupant(instance) else { continue };
        let Some(limit) = occupant.pid.and_then(open_files_of) else { continue };
        let name = &instance.launch.instance;
        findings.push(match limit {
            OPEN_FILES.. => Finding::ok(text!("{name} may open {limit} files", "{name} 可以打开 {limit} 个文件")),
            _ => Finding::warn(
                text!("{name} may open only {limit} files", "{name} 只能打开 {limit} 个文件"),
                text!(
                    "set LimitNOFILE=655350 in its unit or the agent's, then restart it",
                    "在它的或 agent 的单元中设置 LimitNOFILE=655350，然后重启它"
                ),
            ),
        });
    }
    if findings.is_empty() {
        let own = open_files_of(std::process::id()).unwrap_or_default();
        let can_raise = accounts::is_root() && sysctl::value("fs.nr_open").is_none_or(|most| most >= OPEN_FILES);
        findings.push(match can_raise || own >= OPEN_FILES {
            true => Finding::ok(text!(
                "no instance is running; the agent can raise the limit when it starts them",
                "没有实例在运行；agent 启动它们时可以提高这个限制"
            )),
            false => Finding::warn(
                text!(
                    "the current user may open {own} files, and so may the instances that it starts",
                    "当前用户可以打开 {own} 个文件，它启动的也是这样"
                ),
                text!(
                    "start the agent with its systemd unit, which sets LimitNOFILE, or raise the user's hard limit \
                 (ulimit -Hn)",
                    "用 agent 的单元启动它（LimitNOFILE），或提高用户的硬限制（ulimit -Hn）"
                ),
            ),
        });
    }
    findings
}

fn open_files_of(pid: u32) -> Option<u64> {
    hard_limit(&procfs::read(format!("{pid}/limits")).ok()?)
}

/// Returns the hard limit, the second number in `Max open files 1024 655350 files`.
fn hard_limit(limits: &str) -> Option<u64> {
    let fields = limits.lines().find_map(|line| line.strip_prefix("Max open files"))?;
    match fields.split_whitespace().nth(1)? {
        "unlimited" => Some(u64::MAX),
        number => number.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hard_limit_is_read() {
        let text = "Limit  Soft Limit  Hard Limit  Units\nMax open files            1024                 4096                 files     \n";
        assert_eq!(hard_limit(text), Some(4096));
        assert!(open_files_of(std::process::id()).is_some());
    }
}
