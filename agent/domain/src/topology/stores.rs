//! The rules for `[host.stores]` and `[host.commit_logs]`.

use super::{Mode, checks::judge_absolute};
use crate::cluster_file::{ClusterFile, problem::Problems};
use std::path::Path;

pub(super) fn judge(file: &ClusterFile, mode: Option<Mode>, problems: &mut Problems<'_>) {
    for (index, host) in file.hosts.iter().enumerate() {
        let tables = [("stores", &host.stores), ("commit_logs", &host.commit_logs)];
        let all = Vec::from_iter(tables.iter().flat_map(|(name, it)| it.iter().map(move |entry| (*name, entry))));
        for (table, (group, path)) in &all {
            let (key, folder) = (format!("host[{index}].{table}.{group}"), Path::new(&path.value));
            let outer = all.iter().find(|(_, (other, it))| other != group && folder.starts_with(&it.value));
            let what = if path.value.contains(',') {
                text!(
                    "the agent cannot run a commit log on several disks",
                    "agent 无法运行分布在多块磁盘上的 commit log"
                )
            } else if let Some((_, (other, _))) = outer {
                text!(
                    "lies in the folder of {other}, and each broker needs its own",
                    "位于 {other} 的目录中，而每个 broker 都需要自己的目录"
                )
            } else if *table == "commit_logs" && mode.is_some_and(Mode::is_raft) {
                text!("DLedger keeps its log in the store", "DLedger 把日志放在存储中")
            } else if folder.parent().is_none_or(|above| above == "/home")
                || ["/root", "/home"].iter().any(|it| folder == *it)
            {
                text!("must be a folder that only this broker uses", "必须是只有这个 broker 使用的目录")
            } else {
                judge_absolute(Some(path), &key, problems);
                if !is_group(file, group) {
                    let what = text!("there is no group {group}", "没有组 {group}");
                    problems.warn(
                        path.at,
                        "no-effect",
                        key,
                        what,
                        text!("correct the name, or delete the line", "改正名字，或删除这一行"),
                    );
                }
                continue;
            };
            problems.add(path.at, "bad-path", key, what, "");
        }
    }
}

/// Returns whether the file names a group, or the agent would name one so.
fn is_group(file: &ClusterFile, name: &str) -> bool {
    file.named_groups.iter().filter_map(|it| it.name.as_ref()).any(|it| it.value.as_str() == name)
        || name.strip_prefix("broker-").is_some_and(|it| it.bytes().all(|letter| letter.is_ascii_lowercase()))
}
