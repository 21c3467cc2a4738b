//! The rules for `[[user]]`.

use super::{judge, value};
use crate::{
    cluster_file::{At, ClusterFile, UserFile, problem::Problems},
    rocketmq::{
        acl::TWO_SINCE,
        users::{Actions, Decision, DeclaredUser, LISTS, Resource, Wanted},
    },
    topology::checks::judge_absolute,
    vocabulary::Version,
};
use std::collections::BTreeMap;

/// The folder of the users' keys, if the file names none.
const KEYS: &str = "/etc/rocketmq-agent/users";

pub(super) fn read_users(
    file: &ClusterFile,
    version: Option<Version>,
    problems: &mut Problems<'_>,
) -> Vec<DeclaredUser> {
    let Some(first) = file.users.first() else { return Vec::new() };
    if file.acl.is_none() || version.is_some_and(|version| version < TWO_SINCE) {
        let what = text!(
            "users need [acl] and RocketMQ {TWO_SINCE} or newer",
            "用户需要 [acl]，以及 RocketMQ {TWO_SINCE} 或更新的版本"
        );
        let fix = match file.acl {
            None => text!("add [acl], or remove [[user]]", "加上 [acl]，或去掉 [[user]]"),
            Some(_) => text!("use acl.accounts_from with older releases", "较旧的版本请使用 acl.accounts_from"),
        };
        problems.add(first.at, "user-without-acl", "user[0]", what, fix);
    }
    let names = file.users.iter().map(|it| it.name.as_ref().map(|name| At { value: name.value.as_str(), at: name.at }));
    let admin = file.acl.as_ref().and_then(|acl| Some(acl.access_key.as_ref()?.value.as_str()));
    judge("user", names.collect(), |name| admin == Some(name), problems);
    let user = |(index, user): (usize, &UserFile)| {
        judge_absolute(user.key_file.as_ref(), "user.key_file", problems);
        let name = user.name.as_ref()?.value.clone();
        // A name must not lead out of the folder.
        let own = || format!("{KEYS}/{}.key", name.as_str().replace('%', "%25").replace('/', "%2F"));
        let key_file = user.key_file.as_ref().map_or_else(own, |path| path.value.clone()).into();
        let (admin, disabled) = (value(&user.admin), value(&user.disabled));
        Some(DeclaredUser { name, key_file, admin, disabled, rights: rights(user, index, problems) })
    };
    file.users.iter().enumerate().filter_map(user).collect()
}

/// Returns a user's rights, one for each resource and policy.
fn rights(user: &UserFile, index: usize, problems: &mut Problems<'_>) -> Vec<Wanted> {
    let lists = LISTS.into_iter().zip([&user.publish, &user.subscribe, &user.groups]);
    let listed = lists.flat_map(|((_, kind, action), names)| {
        names.iter().map(move |name| {
            let (resource, actions) = (Resource(format!("{kind}:{name}")), Actions([action.to_owned()].into()));
            (user.at, Wanted { resource, fallback: false, actions, networks: user.networks.clone(), decision: None })
        })
    });
    let stated = user.rights.iter().flat_map(|right| {
        let decision = value(&right.decision);
        let inherited = user.networks.as_ref().filter(|_| decision != Some(Decision::Deny));
        right.resources.iter().map(move |At { value: resource, at }| {
            let actions = Actions(right.actions.iter().map(|it| it.value.0.to_owned()).collect());
            let networks = right.networks.as_ref().or(inherited).cloned();
            (*at, Wanted { resource: resource.clone(), fallback: right.fallback, actions, networks, decision })
        })
    });
    for At { value: resource, at } in user.rights.iter().flat_map(|it| &it.resources) {
        if let Some(sign) = resource.impossible_sign() {
            let what = text!(
                "\"{}\" matches nothing, because no topic or group has '{sign}' in its name",
                "\"{}\" 匹配不到任何东西，因为主题和消费组的名字里不会有 '{sign}'",
                resource.0
            );
            let fix = text!("write each resource in its own quotes", "每个资源单独写在一对引号里");
            problems.warn(*at, "no-effect", format!("user[{index}].right.resources"), what, fix);
        }
    }
    let mut all = BTreeMap::<(bool, Resource), Wanted>::new();
    for (at, wanted) in listed.chain(stated) {
        let known = all.entry((wanted.fallback, wanted.resource.clone())).or_insert_with(|| wanted.clone());
        if known.right().decision == wanted.right().decision && known.networks == wanted.networks {
            known.actions = known.actions.with(&wanted.actions);
            known.decision = known.decision.or(wanted.decision);
        } else {
            let what = text!(
                "\"{}\" is there twice, with another decision or other networks",
                "\"{}\" 写了两次，而 decision 或 networks 不同",
                wanted.resource.0
            );
            let fix = text!(
                "keep one: a broker has one right for each resource",
                "只保留一条：broker 对每个资源只保存一条权限"
            );
            problems.add(at, "name-twice", format!("user[{index}].right"), what, fix);
        }
    }
    all.into_values().collect()
}
