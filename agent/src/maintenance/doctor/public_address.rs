//! The addresses that clients use, tested from this host.

use super::{Check, Finding, Host};
use crate::cluster::peers::reach::{PortState, Reached};
use rocketmq_agent_domain::language::Text;

pub(super) static CHECK: Check = Check {
    id: "public-address",
    what: Text::fixed(
        "If hosts have a public_address, this host can connect to their ports at that address, and to its own.",
        "主机设有 public_address 时，这台主机连得到它们在那里的端口，也连得到自己的。",
    ),
    why: Text::fixed(
        "Routes contain this address: slaves copy topics and consumers' offsets from their master through it, and \
          proxies and tools on the hosts use it too. They fail if the router does not lead connections from inside \
          back inside (hairpin NAT).",
        "路由中写的是它：从节点从主节点的这个地址复制 topic 和消费进度，主机上的 proxy 和工具也去那里。不把内部的连接引回内部的路由器会使它们得不到这些。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    if host.public.is_empty() {
        return vec![Finding::skipped(text!(
            "no host has a separate public_address",
            "没有主机单独设置 public_address"
        ))];
    }
    host.public.iter().map(judge_address).collect()
}

fn judge_address(it: &Reached) -> Finding {
    let at = text!("{} of {} at its public address {}", "{1} 的 {0}（它的公网地址 {2}）", it.what, it.host, it.address);
    let fix = text!(
        "enable hairpin NAT on the router, or add a route for that address on each host",
        "让路由器把它引回来（hairpin NAT），或在各主机上把那个地址路由到这台主机"
    );
    match it.outcome {
        PortState::Open => Finding::ok(text!("{at} is open", "{at}开着")),
        PortState::Refused => Finding::warn(
            text!(
                "{at} refuses connections: nothing listens there, or the router does not forward the port",
                "{at}拒绝连接：那里没有监听，或者没有引到那台主机"
            ),
            text!("start it on {}, or {fix}", "在 {} 上启动它，或{fix}", it.host),
        ),
        PortState::Silent => Finding::fail(text!("{at} does not answer from here", "{at}从这里得不到回答"), fix),
        PortState::Failed => Finding::fail(
            text!("connecting to {at} failed: {}", "{at}无法连接：{}", it.error.as_deref().unwrap_or_default()),
            fix,
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn a_public_address_that_leads_nowhere_from_here_is_named() {
        let reached = |outcome| Reached {
            host: "vm2".to_owned(),
            address: ([203, 0, 113, 2], 10911).into(),
            what: "broker-a master".into(),
            outcome,
            error: None,
        };
        let open = "broker-a master of vm2 at its public address 203.0.113.2:10911 is open";
        assert_eq!(judge_address(&reached(PortState::Open)), Finding::ok(open));
        assert_eq!(judge_address(&reached(PortState::Refused)).verdict, CheckStatus::Warn);
        let silent = judge_address(&reached(PortState::Silent));
        assert_eq!(silent.verdict, CheckStatus::Fail);
        assert!(silent.fix.contains("hairpin"));
    }
}
