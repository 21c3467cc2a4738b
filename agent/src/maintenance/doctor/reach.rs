//! The other hosts' ports as seen from here, and this host's ports as seen from there.

use super::{Check, Finding, Host, host::FromThere};
use crate::cluster::peers::reach::{PortState, Reached};
use rocketmq_agent_domain::{language::Text, vocabulary::Fact};

pub(super) static CHECK: Check = Check {
    id: "reach",
    what: Text::fixed(
        "This host can connect to the ports that it needs on the other hosts, and they can connect to its ports.",
        "这台主机需要的其他主机的端口都连得到，从那边也连得到这台的端口。",
    ),
    why: Text::fixed(
        "If everything runs but nothing replicates, a firewall usually allows listenPort and blocks listenPort+1.",
        "一切都在运行却没有复制：多半是防火墙放行了 listenPort，却忘了 listenPort+1。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    if host.reached.is_empty() {
        return vec![Finding::skipped(text!("there is no other host", "没有其他主机"))];
    }
    host.reached.iter().map(from_here).chain(host.from_there.iter().flat_map(from_there)).collect()
}

fn from_here(it: &Reached) -> Finding {
    let at = text!("{} of {} at {}", "{1} 的 {0}（{2}）", it.what, it.host, it.address);
    match it.outcome {
        PortState::Open => Finding::ok(text!("{at} is open", "{at}开着")),
        PortState::Refused => Finding::warn(
            text!(
                "{at} refuses connections: the host is up, but nothing listens there",
                "{at}拒绝连接：主机有回答，但那里没有监听"
            ),
            text!(
                "start it on {}, or check its firewall: a firewall that rejects looks the same",
                "在 {} 上启动它；拒绝连接的防火墙看起来也是这样",
                it.host
            ),
        ),
        PortState::Silent => Finding::fail(
            text!(
                "{at} does not answer: the host is down, or a firewall drops packets from this host",
                "{at}没有回答：那台主机停着，或者有防火墙丢弃这台主机发出的包"
            ),
            text!(
                "run `rocketmq-agent doctor firewall` on {} to see what its firewall must allow",
                "在 {} 上运行 `rocketmq-agent doctor firewall`，会列出那里必须放行什么",
                it.host
            ),
        ),
        PortState::Failed => Finding::fail(text!("connecting to {at} failed: {}", "{at}无法连接：{}", why(it)), ""),
    }
}

fn from_there(there: &FromThere) -> Vec<Finding> {
    let FromThere { host, reached } = there;
    let judge = |it: &Reached| {
        let at = text!("{} of this host at {}", "这台主机的 {}（{}）", it.what, it.address);
        match it.outcome {
            PortState::Open => Finding::ok(text!("{host} reaches {at}", "{host} 连得到{at}")),
            PortState::Refused => Finding::warn(
                text!(
                    "{host} is refused by {at}: nothing listens there, or a firewall rejects it",
                    "{host} 被{at}拒绝：那里没有监听，或者有防火墙拒绝它"
                ),
                text!(
                    "check with `rocketmq-agent explain` whether it is running",
                    "`rocketmq-agent explain` 会说它是否在运行"
                ),
            ),
            PortState::Silent => Finding::fail(
                text!(
                    "{host} gets no answer from {at}: a firewall on this host or on the way drops its packets",
                    "{host} 从{at}得不到回答：这里或路上有防火墙丢弃它发出的包"
                ),
                text!(
                    "run `rocketmq-agent doctor firewall` to see what the firewall must allow",
                    "`rocketmq-agent doctor firewall` 会列出这里必须放行什么"
                ),
            ),
            PortState::Failed => {
                Finding::fail(text!("{host} cannot connect to {at}: {}", "{host} 连不到{at}：{}", why(it)), "")
            }
        }
    };
    match reached {
        Fact::Known(reached) => reached.iter().map(judge).collect(),
        Fact::Unknown(why) => {
            vec![Finding::skipped(text!(
                "cannot ask {host} which ports of this host it reaches: {why}",
                "不知道 {host} 连得到这台主机的哪些端口：{why}"
            ))]
        }
    }
}

fn why(it: &Reached) -> Text {
    it.error.clone().unwrap_or_else(|| text!("no reason was given", "没有说原因"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn a_port_that_is_open_from_here_and_shut_from_there_is_named_with_who_is_shut_out() {
        let reached = |outcome| Reached {
            host: "vm1".to_owned(),
            address: ([10, 0, 0, 1], 10912).into(),
            what: "broker-a master (HA)".into(),
            outcome,
            error: None,
        };
        let from = |outcome| FromThere { host: "vm2".to_owned(), reached: Fact::Known(vec![reached(outcome)]) };
        let [open, refused, silent] =
            [PortState::Open, PortState::Refused, PortState::Silent].map(|it| from_there(&from(it)));
        assert_eq!(open, [Finding::ok("vm2 reaches broker-a master (HA) of this host at 10.0.0.1:10912")]);
        assert_eq!((refused[0].verdict, silent[0].verdict), (CheckStatus::Warn, CheckStatus::Fail));
        assert!(silent[0].what.starts_with("vm2 gets no answer from broker-a master (HA) of this host"));
        let unknown = FromThere { host: "vm2".to_owned(), reached: Fact::Unknown("no answer".into()) };
        assert_eq!(from_there(&unknown)[0].verdict, CheckStatus::Skipped, "what is not known is not wrong");
    }
}
