//! Warns of text that is not what it looks like. The file stays valid and means what it says: a store may lie in the
//! folder with the odd name.

use crate::{
    cluster_file::{At, ClusterFile, problem::Problems},
    vocabulary::Lookalike,
};
use std::collections::BTreeMap;

pub(super) fn judge(file: &ClusterFile, problems: &mut Problems<'_>) {
    macro_rules! names {
        ($tables:ident, $key:ident) => {
            file.$tables.iter().map(|it| it.$key.as_ref().map(|it| At { value: it.value.as_str(), at: it.at }))
        };
    }
    judge_names("host", "name", names!(hosts, name), problems);
    judge_names("host", "zone", names!(hosts, zone), problems);
    judge_names("group", "name", names!(named_groups, name), problems);
    judge_names("topic", "name", names!(topics, name), problems);
    judge_names("consumer_group", "name", names!(consumer_groups, name), problems);
    judge_names("user", "name", names!(users, name), problems);
    for (index, name) in file.users.iter().enumerate().filter_map(|(index, it)| Some((index, it.name.as_ref()?))) {
        judge_text(name.value.as_str(), name.at, &format!("user[{index}].name"), problems);
    }
    if let Some(name) = file.acl.as_ref().and_then(|it| it.access_key.as_ref()) {
        judge_text(name.value.as_str(), name.at, "acl.access_key", problems);
    }
    file.source.iter().for_each(|it| judge_text(&it.value, it.at, "rocketmq.source", problems));
    file.base_dir.iter().for_each(|it| judge_log_folder(it, "cluster.base_dir", problems));
    for (index, host) in file.hosts.iter().enumerate() {
        host.base_dir.iter().for_each(|it| judge_log_folder(it, &format!("host[{index}].base_dir"), problems));
    }
    for layer in file.layers() {
        let path = &layer.path;
        layer.dirs.logs.iter().for_each(|it| judge_log_folder(it, &format!("{path}.log_dir"), problems));
        for option in &layer.java_options {
            judge_text(&option.value.0, option.at, &format!("{path}.java_options"), problems);
        }
        for (table, values) in [("config", &layer.config), ("environment", &layer.environment)] {
            for (name, it) in values {
                judge_text(it.value.trim(), it.at, &format!("{path}.{table}.{name}"), problems);
            }
        }
    }
}

/// Warns of names that differ only in their letter case.
fn judge_names<'n>(
    table: &str,
    key: &str,
    names: impl Iterator<Item = Option<At<&'n str>>>,
    problems: &mut Problems<'_>,
) {
    let mut seen = BTreeMap::new();
    for (index, At { value: name, at }) in names.enumerate().filter_map(|(index, name)| Some((index, name?))) {
        let first = *seen.entry(name.to_ascii_lowercase()).or_insert(name);
        if first != name {
            let what = text!(
                "\"{name}\" and \"{first}\" differ only in letter case, and count as two",
                "\"{name}\" 和 \"{first}\" 只有大小写不同，但算作两个"
            );
            let fix = text!("if you mean one, use one spelling", "如果指的是同一个，请统一写法");
            problems.warn(at, "similar-names", format!("{table}[{index}].{key}"), what, fix);
        }
    }
}

/// Warns of an invisible or full-width character in a text that is used as it stands.
pub(super) fn judge_text(text: &str, at: usize, key: &str, problems: &mut Problems<'_>) {
    if let Some(found) = Lookalike::find(text) {
        let what = text!("contains {}, which is a part of the value", "含有{}，它是值的一部分", found.name());
        problems.warn(at, "odd-character", key, what, found.fix());
    }
}

/// The JVM expands `%p` and `%t` in the names of its logs (java(1) of 8 to 25), and logback expands `${…}` and `%…` in
/// those of RocketMQ's.
fn judge_log_folder(folder: &At<String>, key: &str, problems: &mut Problems<'_>) {
    // Two bytes of GBK can be one of these letters in UTF-8, so the file's encoding went unnoticed.
    if let Some(letter) = folder.value.chars().find(|it| matches!(it, '\u{250}'..='\u{385}' | '\u{3cf}'..='\u{3ff}')) {
        let what = text!("contains {letter}, which may be Chinese in GBK", "含有 {letter}，它可能是 GBK 编码的中文");
        problems.warn(folder.at, "odd-character", key, what, text!("save the file as UTF-8", "请把文件另存为 UTF-8"));
    }
    if folder.value.contains('"') {
        let what = text!(
            "contains '\"', with which no JVM from Java 9 on starts",
            "含有 '\"'，Java 9 及以后的 JVM 会因此启动不了"
        );
        problems.warn(folder.at, "odd-character", key, what, text!("use a folder without it", "请使用不含它的目录"));
    }
    if let Some(sign) = ["%", "${"].into_iter().find(|sign| folder.value.contains(sign)) {
        let what = text!(
            "contains \"{sign}\", which Java expands in the names of its logs: a JVM may log elsewhere, or not start",
            "含有 \"{sign}\"，Java 会在日志文件名中展开它：JVM 可能把日志写到别处，或启动不了"
        );
        problems.warn(folder.at, "odd-character", key, what, text!("use a folder without it", "请使用不含它的目录"));
    }
}
