//! The rules for `[acl]`.

use super::checks::judge_absolute;
use crate::{
    cluster_file::{AclFile, ClusterFile, problem::Problems},
    rocketmq::acl::{Acl, Generation, KEY_FILE, SHORTEST_OF_ONE, TWO_SINCE},
    vocabulary::Version,
};

/// Reads and judges `[acl]`; reports every problem.
pub(super) fn read_acl(file: &ClusterFile, version: Option<Version>, problems: &mut Problems<'_>) -> Option<Acl> {
    let acl = file.acl.as_ref()?;
    judge_absolute(acl.key_file.as_ref(), "acl.key_file", problems);
    if let (Some(proxy), Some(version)) = (&file.proxy, version)
        && Generation::for_version(version) == Generation::One
    {
        // Proxies of these releases have their own users, and would not know users that are added to a broker's file.
        let what = text!(
            "this agent cannot set up access control for proxies of RocketMQ {version}",
            "这个 agent 无法为 RocketMQ {version} 的 proxy 配置访问控制"
        );
        let fix = text!(
            "remove [proxy] or [acl], or use {TWO_SINCE} or newer",
            "去掉 [proxy] 或 [acl]，或用 {TWO_SINCE} 或更新的版本"
        );
        problems.add(proxy.at, "acl-with-proxy", "proxy", what, fix);
    }
    judge_generation(acl, version?, problems);
    Some(Acl {
        access_key: acl.access_key.as_ref()?.value.clone(),
        key_file: acl.key_file.as_ref().map_or(KEY_FILE, |path| path.value.as_str()).into(),
        generation: Generation::for_version(version?),
        accounts_from: acl.accounts_from.as_ref().or(acl.carry_from.as_ref()).map(|path| path.value.as_str().into()),
    })
}

fn judge_generation(acl: &AclFile, version: Version, problems: &mut Problems<'_>) {
    let is_one = Generation::for_version(version) == Generation::One;
    if let Some(name) =
        acl.access_key.as_ref().filter(|it| is_one && it.value.as_str().chars().count() < SHORTEST_OF_ONE)
    {
        let what = text!(
            "RocketMQ {version} needs a name of at least {SHORTEST_OF_ONE} characters",
            "RocketMQ {version} 要求名字至少有 {SHORTEST_OF_ONE} 个字符"
        );
        problems.add(
            name.at,
            "bad-access-key",
            "acl.access_key",
            what,
            text!("choose a longer one", "换一个更长的名字"),
        );
    }
    let Some(path) = acl.accounts_from.as_ref().or(acl.carry_from.as_ref()) else { return };
    if !is_one && acl.accounts_from.is_some() {
        let what = text!(
            "RocketMQ {version} runs with ACL 2.0, where these accounts and white lists do not count",
            "RocketMQ {version} 使用 ACL 2.0，这些账号和白名单在那里不起作用"
        );
        let fix = text!(
            "let `rocketmq-agent upgrade` carry them, or declare them with [[user]] and remove this key",
            "让 `rocketmq-agent upgrade` 迁移它们，或用 [[user]] 声明它们并去掉这个键"
        );
        problems.add(path.at, "dead-key", "acl.accounts_from", what, fix);
    } else if path.value.is_empty() || path.value.split('/').any(|part| part == "..") {
        let what = text!("must be a path without \"..\"", "必须是不含 \"..\" 的路径");
        problems.add(path.at, "bad-path", "acl.accounts_from", what, "");
    }
}
