//! SELinux, on hosts that enforce it.

use super::{Check, Finding, Host};
use rocketmq_agent_domain::language::Text;
use std::{fs, path::Path};

pub(super) static CHECK: Check = Check {
    id: "selinux",
    what: Text::fixed(
        "SELinux lets systemd write in the folders of the instances.",
        "SELinux 允许 systemd 在实例的目录中写入。",
    ),
    why: Text::fixed(
        "A folder such as /data has a label that services may not write to. The units then fail without a word of RocketMQ.",
        "像 /data 这样的目录带有服务不能写入的标签，单元会启动失败，而 RocketMQ 什么也没有说。",
    ),
    run,
    repair: None,
};

/// The type that systemd may write to, and those that it may not: of folders that no policy names, of homes, of /opt and
/// /usr/local, and of /mnt.
const WANTED: &str = "var_lib_t";
const CLOSED: [&str; 6] = ["default_t", "root_t", "user_home_t", "unlabeled_t", "usr_t", "mnt_t"];

fn run(host: &Host) -> Vec<Finding> {
    let is_enforcing = fs::read_to_string("/sys/fs/selinux/enforce").is_ok_and(|text| text.trim() == "1");
    let Some(in_file) = host.in_file().filter(|_| is_enforcing) else {
        return vec![Finding::ok(text!("SELinux does not enforce anything here", "SELinux 在这里不强制任何规则"))];
    };
    let there = in_file.base_dir.ancestors().find(|path| path.exists()).unwrap_or(Path::new("/"));
    let mut label = [0_u8; 256];
    let length = rustix::fs::getxattr(there, "security.selinux", &mut label).unwrap_or(0);
    vec![judge(&String::from_utf8_lossy(&label[..length]), there, &in_file.base_dir)]
}

/// Judges a label such as `unconfined_u:object_r:default_t:s0`.
fn judge(label: &str, there: &Path, base_dir: &Path) -> Finding {
    let (there, base) = (there.display(), base_dir.display());
    match label.split(':').nth(2) {
        None => Finding::skipped(text!("the label of {there} is unknown", "不知道 {there} 的标签")),
        Some(kind) if CLOSED.contains(&kind) => Finding::warn(
            text!(
                "{there} has the type {kind}, which services may not write to",
                "{there} 的类型是 {kind}，服务不能写入"
            ),
            text!(
                "run `semanage fcontext -a -t {WANTED} '{base}(/.*)?'`, then `restorecon -R {base}` (to undo: the same with -d)",
                "运行 `semanage fcontext -a -t {WANTED} '{base}(/.*)?'`，再运行 `restorecon -R {base}`（撤销：把 -a 换成 -d）"
            ),
        ),
        Some(kind) => Finding::ok(text!("{there} has the type {kind}", "{there} 的类型是 {kind}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn a_folder_that_no_policy_names_is_warned_of() {
        let verdict = |label: &str| judge(label, Path::new("/data"), Path::new("/data/rocketmq")).verdict;
        assert_eq!(verdict("unconfined_u:object_r:default_t:s0\0"), CheckStatus::Warn);
        assert_eq!(verdict("system_u:object_r:usr_t:s0\0"), CheckStatus::Warn);
        assert_eq!(verdict("system_u:object_r:var_lib_t:s0\0"), CheckStatus::Ok);
        assert_eq!(verdict(""), CheckStatus::Skipped);
    }
}
