//! A site's own certificate for config sync.

use super::{Check, Finding, Host};
use crate::cluster::sync::trust::{Identity, Keys};
use rocketmq_agent_domain::language::Text;
use std::time::SystemTime;

pub(super) static CHECK: Check = Check {
    id: "certificate",
    what: Text::fixed(
        "If agent.toml names a certificate for config sync, it is usable and does not expire soon.",
        "agent.toml 为配置同步指定的这台主机自己的证书可用，也不会很快过期。",
    ),
    why: Text::fixed(
        "Other hosts refuse an expired certificate. This host then receives no change of the cluster file, and \
          cannot vote.",
        "其他主机拒绝过期的证书：这时这台主机取不到集群文件的变更，也没有投票权。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    let Some(files) = host.settings.certificates() else {
        return vec![Finding::skipped(text!(
            "no certificate is configured: the hosts trust each other by their secret, if they share one",
            "没有指定：有密钥时，信任由它得出"
        ))];
    };
    let Ok(it) = &host.inventory else {
        return vec![Finding::skipped(text!("no valid cluster file", "没有可用的集群文件"))];
    };
    let me = Identity { host: it.desired.host.clone(), cluster: it.cluster.topology.name.clone() };
    let now = SystemTime::now();
    vec![match Keys::Own(files).ends(&me, now) {
        Err(error) => Finding::fail(
            format!("{:#}", anyhow::Error::from(error)),
            text!("see docs/operate/config-sync.md", "见 docs/operate/config-sync.md"),
        ),
        Ok(made) => match made.validity {
            Some(validity) => match validity.remark(now) {
                Some(remark) if validity.holds(now) => Finding::warn(remark, ""),
                Some(remark) => Finding::fail(remark, ""),
                None => Finding::ok(text!("valid for another {}", "还有{}有效", validity.left(now))),
            },
            None => Finding::skipped(text!("its expiry date is unknown", "不知道它有效多久")),
        },
    }]
}
