//! Brings Java options and RocketMQ's keys into the spelling that their readers need, before the file is judged. Only
//! a value that could not be used as it stands is changed, so no instance of a valid file gets another configuration.

use crate::{
    cluster_file::{AnyText, At, ClusterFile, problem::Problems},
    rocketmq::catalogue::{Key, Kind, every_key, quirks, standing},
    vocabulary::{in_ascii, typed},
};

pub(super) fn correct(file: &mut ClusterFile, problems: &mut Problems<'_>) {
    let version = file.version.as_ref().map(|version| version.value);
    let extra: Vec<String> = file.extra_keys.iter().map(|key| key.value.0.clone()).collect();
    for (kind, layer) in file.layers_mut() {
        for At { value: AnyText(option), .. } in &mut layer.java_options {
            // A web page turns the leading '-' into a dash.
            let mut chars = option.trim().chars();
            *option = chars.next().map(in_ascii).into_iter().chain(chars).collect();
        }
        for (name, value) in &layer.environment {
            warn_of_blanks(value, || format!("{}.environment.{name}", layer.path), problems);
        }
        for (name, value) in &mut layer.config {
            if problems.is_full() {
                return;
            }
            warn_of_blanks(value, || format!("{}.config.{name}", layer.path), problems);
            value.value = value.value.trim().to_owned();
            let known = kind.zip(version).filter(|_| every_key().any(|key| key.name == name) && !extra.contains(name));
            if let Some(key) = known.and_then(|(kind, version)| standing(kind, name, version).key())
                && let Some(meant) = meant(key, &value.value)
            {
                value.value = meant;
            }
        }
    }
}

/// In a properties file, blanks belong to the value: "true " is false (`MixAll.properties2Object`).
fn warn_of_blanks(value: &At<String>, key: impl FnOnce() -> String, problems: &mut Problems<'_>) {
    if value.value.trim() != value.value {
        let what =
            text!("starts or ends with a space, which the agent leaves out", "以空格开头或结尾，agent 会略去这个空格");
        problems.warn(value.at, "blank-at-the-end", key(), what, text!("remove it", "去掉它"));
    }
}

/// Returns the value that was meant, if RocketMQ would misread this one.
fn meant(key: &Key, value: &str) -> Option<String> {
    let fits = |value: &str| key.kind.check(value).or_else(|| quirks::check(key.name, value, i64::MAX)).is_none();
    if fits(value) {
        return None;
    }
    let meant = typed(value);
    match &key.kind {
        Kind::Choice(names) => names.iter().find(|name| name.eq_ignore_ascii_case(&meant)).map(ToString::to_string),
        _ => fits(&meant).then_some(meant),
    }
}
