//! The Java of this host.

use super::{Check, Finding, Host};
use crate::{
    host::untrusted::paths,
    host::{clock, java},
    supervise::systemd,
};
use rocketmq_agent_domain::{language::Text, rocketmq::javas, vocabulary::Timestamp};
use std::{path::Path, time::Duration};

pub(super) static CHECK: Check = Check {
    id: "java",
    what: Text::fixed("This host has a Java that can run the RocketMQ release.", "有一个能运行所要版本的 Java。"),
    why: Text::fixed(
        "No release runs on a Java older than 8. docs/reference/java.md lists the tested combinations.",
        "任何版本都不能在低于 Java 8 的 Java 上运行；哪个版本在哪个 Java 上试过，见 docs/reference/java.md。",
    ),
    run,
    repair: None,
};

pub(super) static AGE: Check = Check {
    id: "java-age",
    what: Text::fixed("The Java of this host is not older than 18 months.", "这台主机的 Java 不超过 18 个月。"),
    why: Text::fixed("Java gets security fixes four times a year.", "Java 每年有四次安全修复。"),
    run: run_age,
    repair: None,
};

const OLD: Duration = Duration::from_secs(548 * 24 * 3600);

/// Returns the date in a JDK's file `release`: `JAVA_VERSION_DATE="2025-04-15"`.
fn released(home: &Path) -> Option<String> {
    let text = paths::read_to_string(home.join("release")).ok()?;
    let date = text.lines().find_map(|line| line.strip_prefix("JAVA_VERSION_DATE="))?;
    Some(date.trim_matches('"').to_owned())
}

fn run_age(host: &Host) -> Vec<Finding> {
    let Some(in_file) = host.in_file() else {
        return vec![Finding::skipped(text!("no valid cluster file", "没有可用的集群文件"))];
    };
    let found = java::find(in_file.java_home.as_deref(), javas::accepts).ok();
    vec![judge_age(found.and_then(|found| released(&found.home)), clock::now())]
}

fn judge_age(released: Option<String>, now: Timestamp) -> Finding {
    let at = released.as_ref().and_then(|date| clock::read(&format!("{date} 00:00")).ok());
    let (Some(released), Some(at)) = (released, at) else {
        return Finding::skipped(text!("there is no Java that says from when it is", "没有说明发布日期的 Java"));
    };
    let said = text!("the Java is from {released}", "Java 发布于 {released}");
    match now.since(at) > OLD {
        true => Finding::warn(
            text!("{said}, and lacks the security fixes since", "{said}，缺少此后的安全修复"),
            text!("install the newest update of the same Java release", "安装同一 Java 版本的最新更新"),
        ),
        false => Finding::ok(said),
    }
}

fn run(host: &Host) -> Vec<Finding> {
    let (Ok(it), Some(in_file)) = (&host.inventory, host.in_file()) else {
        return vec![Finding::skipped(text!("no valid cluster file", "没有可用的集群文件"))];
    };
    if host.instances().is_empty() {
        return vec![Finding::ok(text!("this host runs no RocketMQ instance", "这台主机不运行 RocketMQ 的任何东西"))];
    }
    let version = it.cluster.topology.version;
    vec![match java::find(in_file.java_home.as_deref(), javas::accepts) {
        Ok(found)
            if in_file.java_home.is_none() && systemd::is_booted() && !java::is_found_by_services(javas::accepts) =>
        {
            let home = found.home.display();
            Finding::fail(
                text!(
                    "only this shell's PATH leads to the Java in {home}, so the agent's service finds none",
                    "只有这个 shell 的 PATH 能找到 {home} 中的 Java，agent 的服务找不到"
                ),
                text!("set java_home = \"{home}\" in cluster.toml", "在 cluster.toml 中设置 java_home = \"{home}\""),
            )
        }
        Ok(found) => {
            let tried = match javas::tried(version) {
                Some(javas) if javas.contains(&found.version) => {
                    text!("it was tested with RocketMQ {version}", "RocketMQ {version} 在它上面试过")
                }
                _ => text!(
                    "it was not tested with RocketMQ {version}, but should work",
                    "RocketMQ {version} 没有在它上面试过，应该可以运行"
                ),
            };
            Finding::ok(text!(
                "Java {} in {}; {tried}",
                "{1} 中的 Java {0}；{tried}",
                found.full_version,
                found.home.display()
            ))
        }
        Err(error) => Finding::fail(
            text!("RocketMQ {version} needs {}: {error}", "RocketMQ {version} 需要 {}：{error}", javas::range()),
            text!(
                "install Java (openjdk-17-jre-headless, java-17-openjdk-headless), or set java_home in cluster.toml",
                "安装一个（openjdk-17-jre-headless、java-17-openjdk-headless），或在 cluster.toml 中设置 java_home"
            ),
        ),
    }]
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn a_java_without_the_fixes_of_a_year_and_a_half_is_warned_of() {
        let verdict = |now: &str| judge_age(Some("2025-04-15".to_owned()), clock::read(now).unwrap()).verdict;
        assert_eq!((verdict("2026-09-01 00:00"), verdict("2026-11-01 00:00")), (CheckStatus::Ok, CheckStatus::Warn));
        assert_eq!(judge_age(None, clock::now()).verdict, CheckStatus::Skipped);
    }
}
