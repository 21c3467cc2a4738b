//! Who may read files with secrets in them.

use super::{Check, Finding, Host};
use crate::host::untrusted::paths;
use rocketmq_agent_domain::{language::Text, vocabulary};
use std::{
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

pub(super) static CHECK: Check = Check {
    id: "secrets",
    what: Text::fixed(
        "Only their owner can read files that may contain passwords or keys.",
        "可能含有密码或密钥的文件只有属主能读。",
    ),
    why: Text::fixed(
        "The agent's records contain the environment of each JVM, and a cluster file may contain keys.",
        "agent 的记录中有每个 JVM 的环境变量；集群文件中可能有密钥。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let state = &host.settings.state_dir;
    let mut files = vec![state.join("applied.json")];
    let records = paths::read_dir(state.join("run")).into_iter().flatten().flatten().map(|entry| entry.path());
    files.extend(records.filter(|path| path.extension().is_some_and(|it| it == "json")));
    let cluster_file = &host.settings.cluster_file;
    if paths::read_to_string(cluster_file).is_ok_and(|text| holds_secret(&text)) {
        files.push(cluster_file.clone());
    }
    let open: Vec<PathBuf> = files.iter().filter(|path| is_open(path)).cloned().collect();
    if open.is_empty() {
        return vec![Finding::ok(text!(
            "files checked: {}",
            "看了 {} 个文件",
            files.iter().filter(|path| path.exists()).count()
        ))];
    }
    let finding = |path: &PathBuf| {
        Finding::fail(
            text!("{} can be read by other users", "别人可以读 {}", path.display()),
            format!("chmod 600 {}", path.display()),
        )
    };
    open.iter().map(finding).collect()
}

fn is_open(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|found| found.mode() & 0o077 != 0)
}

/// Returns whether the name of a key says that its value is a secret.
fn holds_secret(text: &str) -> bool {
    let keys = text.lines().filter_map(|line| Some(line.trim_start().split_once('=')?.0));
    keys.filter(|key| !key.starts_with('#')).any(vocabulary::is_secret)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_that_is_commented_out_is_no_secret() {
        assert!(holds_secret("[broker.config]\n  sslPassword = \"x\"\n"));
        assert!(!holds_secret("# password = \"x\"\nname = \"password\"\n"));
    }
}
