//! The folders that must be there and usable.

use super::{Check, Finding, Host};
use crate::host::files::{self, Whose};
use rocketmq_agent_domain::{language::Text, observed::DirectoryState};

pub(super) static CHECK: Check = Check {
    id: "directories",
    what: Text::fixed(
        "Every folder of every instance can be created, or exists and belongs to the right account.",
        "每个实例的每个目录都可以建立，或者已经存在并属于正确的账号。",
    ),
    why: Text::fixed(
        "The agent starts nothing while one of them is unusable.",
        "只要有一个不可用，agent 就什么也不启动。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let Ok(it) = &host.inventory else {
        return vec![Finding::skipped(text!("no valid cluster file", "没有可用的集群文件"))];
    };
    let account = host.account.as_ref().ok().copied().flatten();
    let mut findings = Vec::new();
    let mut missing = 0;
    for directory in &it.desired.directories {
        let path = directory.path.display();
        match files::observe_directory(&directory.path, Whose::new(directory.owner, account)) {
            Ok(DirectoryState::Fine) => {}
            Ok(DirectoryState::Missing | DirectoryState::Unbound(_)) => missing += 1,
            Ok(DirectoryState::Foreign(uid)) => findings.push(Finding::warn(
                text!("{path} can be changed by user id {uid}", "用户 id {uid} 可以改动 {path}"),
                text!("the agent takes it over; start the agent if it is not running", "agent 会接管它；如果 agent 没有运行，请启动它"),
            )),
            Ok(DirectoryState::ReadOnly) => findings.push(Finding::fail(
                text!("{path} is on a disk that is mounted read-only", "{path} 所在的磁盘以只读方式挂载"),
                text!("remount it read-write; if the disk failed, `dmesg` shows why", "如果是磁盘出了故障，`dmesg` 会说明原因；重新以可写方式挂载"),
            )),
            Ok(DirectoryState::Unusable(why)) => findings.push(Finding::fail(
                format!("{path} {why}"),
                text!("if it belongs to another user, stop the instance and run `rocketmq-agent doctor --fix`; otherwise \
                 set another base_dir in cluster.toml", "属于别人时：在实例没有运行时执行 `rocketmq-agent doctor --fix`；否则在 cluster.toml 中设置 base_dir"),
            )),
            Err(error) => findings.push(Finding::warn(format!("{:#}", anyhow::Error::from(error)), "")),
        }
    }
    if findings.is_empty() {
        let all = it.desired.directories.len();
        findings.push(Finding::ok(match missing {
            0 => text!("all {all} folders exist", "{all} 个目录都在"),
            _ => text!(
                "folders to create: {missing} of {all}; the agent creates them",
                "{all} 个目录中有 {missing} 个还不存在，agent 会建立它们"
            ),
        }));
    }
    findings
}
