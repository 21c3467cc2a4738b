//! The release of systemd, and what the units lack on it.

use super::{Check, Finding, Host};
use crate::supervise::systemd;
use rocketmq_agent_domain::{desired::unit::SystemdRelease, language::Text, vocabulary::Fact};

pub(super) static CHECK: Check = Check {
    id: "systemd",
    what: Text::fixed(
        "The units fit this host's systemd, and have their whole sandbox.",
        "单元适合这台主机的 systemd，并且有完整的沙箱。",
    ),
    why: Text::fixed(
        "Before release 247, systemd lacks parts of the sandbox that limits a broker that was broken into.",
        "247 之前的 systemd 缺少沙箱的一部分，而沙箱限制被入侵的 broker。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    if !systemd::is_booted() {
        return vec![Finding::ok(text!("this host does not run systemd", "这台主机没有运行 systemd"))];
    }
    let release = match &host.systemd {
        Fact::Known(release) => *release,
        Fact::Unknown(why) => return vec![Finding::skipped(why.clone())],
    };
    let misfits = match systemd::misfits(release) {
        Ok(misfits) => misfits,
        Err(error) => return vec![Finding::skipped(format!("{:#}", anyhow::Error::from(error))), judge(release)],
    };
    let names: Vec<&str> = misfits.iter().map(|misfit| misfit.name).collect();
    let stale = (!names.is_empty()).then(|| {
        Finding::fail(
            text!(
                "these units are for another systemd than {release}: {}",
                "这些单元不是为 systemd {release} 写的：{}",
                names.join(", ")
            ),
            text!(
                "run `rocketmq-agent fit-units {release}`, `systemctl daemon-reload`, and restart the agent",
                "运行 `rocketmq-agent fit-units {release}` 和 `systemctl daemon-reload`，然后重启 agent"
            ),
        )
    });
    stale.into_iter().chain([judge(release)]).collect()
}

fn judge(release: SystemdRelease) -> Finding {
    let losses = Vec::from_iter(release.losses()).join(", ");
    if losses.is_empty() {
        return Finding::ok(format!("systemd {release}"));
    }
    Finding::warn(
        text!(
            "systemd {release} lacks {losses}. The JVMs still run as rocketmq, and cannot gain privileges",
            "systemd {release} 缺少 {losses}。JVM 仍以 rocketmq 的身份运行，并且不能提升权限"
        ),
        text!(
            "let only your own hosts and clients reach the ports; see docs/reference/systems.md",
            "只让自己的主机和客户端能连到这些端口；见 docs/reference/systems.md"
        ),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn what_an_old_systemd_lacks_is_named() {
        assert_eq!(judge(SystemdRelease(252)).verdict, CheckStatus::Ok);
        let old = judge(SystemdRelease(219));
        assert!(old.verdict == CheckStatus::Warn && old.what.contains("SystemCallFilter"), "{old:?}");
        assert!(!judge(SystemdRelease(239)).what.contains("SystemCallFilter"));
    }
}
