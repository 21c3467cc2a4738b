//! Whether brokers ask their clients for a key.

use super::{Check, Finding, Host};
use rocketmq_agent_domain::language::Text;

pub(super) static CHECK: Check = Check {
    id: "access",
    what: Text::fixed("It says whether the brokers have access control.", "说明 broker 是否有访问控制。"),
    why: Text::fixed(
        "Without `[acl]`, anybody who reaches a broker can read, write and reconfigure it.",
        "没有 `[acl]` 时，任何能连到 broker 的人都能读写它并修改它的配置。",
    ),
    run,
    repair: None,
};

/// A closed network may be the operator's choice, so this is no warning.
pub const OPEN: Text = Text::fixed(
    "this cluster admits everybody who reaches its ports; [acl] closes it (docs/operate/secure.md)",
    "这个集群接纳所有能连到其端口的人；[acl] 可以限制访问（docs/operate/secure.md）",
);

fn run(host: &Host) -> Vec<Finding> {
    vec![match &host.inventory {
        Ok(it) if it.desired.acl.is_some() => Finding::ok(text!("brokers ask for a key", "broker 要求密钥")),
        Ok(_) => Finding::skipped(OPEN),
        Err(_) => Finding::skipped(text!("see `cluster-file`", "见 `cluster-file`")),
    }]
}
