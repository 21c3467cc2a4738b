//! Full-size packets between the hosts.

use super::{Check, Finding, Host, host::WayTo};
use crate::host::mtu::{Passed, Way};
use rocketmq_agent_domain::{language::Text, vocabulary::Fact};

pub(super) static CHECK: Check = Check {
    id: "mtu",
    what: Text::fixed(
        "The longest packets that the network card sends reach every other host, and come back.",
        "网卡所发的最长的包能到达每台其他主机，也能从那边回来。",
    ),
    why: Text::fixed(
        "A tunnel or switch may drop long packets without an error. Connections and heartbeats still work, but the \
          first large message hangs, and so does replication.",
        "只放行更短的包、又不说丢了什么的隧道或交换机会让每个连接都建立：端口开着，心跳正常，第一条大消息却停住，复制也一样。",
    ),
    run,
    repair: None,
};

fn run(host: &Host) -> Vec<Finding> {
    if host.ways.is_empty() {
        return vec![Finding::skipped(text!("there is no other host", "没有其他主机"))];
    }
    host.ways.iter().map(judge_way).collect()
}

fn judge_way(WayTo { host, way }: &WayTo) -> Finding {
    let way = match way {
        Fact::Known(way) => way,
        Fact::Unknown(why) => {
            return Finding::skipped(text!(
                "cannot test which packets reach {host}: {why}",
                "不知道到 {host} 的包能否通过：{why}"
            ));
        }
    };
    let bytes = |mtu: Option<u32>| {
        mtu.map_or_else(|| text!("full size", "最大长度"), |mtu| text!("{mtu} bytes", " {mtu} 字节"))
    };
    let card = bytes(way.card);
    let fix = text!(
        "find the device on the way to {host} that drops long packets (`ping -M do -s 1400 {host}` tests a length), \
         and set its MTU on the network cards of both hosts; net.ipv4.tcp_mtu_probing = 1 helps meanwhile",
        "找出到 {host} 的路上是什么只放行更短的包（`ping -M do -s 1400 {host}` 可以试某个长度），并把两台主机网卡的 MTU 设成它的；其间 net.ipv4.tcp_mtu_probing = 1 有帮助"
    );
    match way.passed {
        Passed::NotOut => Finding::fail(
            text!(
                "packets of {card} to {host} are lost, but short ones arrive",
                "发往 {host} 的{card}的包丢失，短的能到"
            ),
            fix,
        ),
        Passed::NotBack => Finding::fail(
            text!(
                "packets of full size from {host} are lost, but short ones arrive",
                "从 {host} 发来的最大长度的包丢失，短的能到"
            ),
            fix,
        ),
        Passed::All | Passed::Out => Finding::ok(match way {
            Way { card: Some(card), path: Some(path), .. } if path < card => {
                text!(
                    "the path to {host} allows {path} bytes instead of the network card's {card}, and this host uses \
                     that",
                    "到 {host} 的路上每包最多 {path} 字节，而网卡发 {card} 字节，这台主机知道这一点"
                )
            }
            Way { passed: Passed::All, .. } => {
                text!("packets of {card} get to {host} and back", "到 {host} 的{card}的包能通过，回来的也能")
            }
            Way { .. } => text!("packets of {card} get to {host}", "到 {host} 的{card}的包能通过"),
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;

    #[test]
    fn what_is_lost_is_named_with_its_direction_and_a_shorter_way_that_is_known_is_none() {
        let to = |passed, path| {
            let way = Way { card: Some(1500), path: Some(path), passed };
            judge_way(&WayTo { host: "vm2".to_owned(), way: Fact::Known(way) })
        };
        assert_eq!(to(Passed::All, 1500), Finding::ok("packets of 1500 bytes get to vm2 and back"));
        let known = "the path to vm2 allows 1400 bytes instead of the network card's 1500, and this host uses that";
        assert_eq!(to(Passed::All, 1400), Finding::ok(known));
        let (out, back) = (to(Passed::NotOut, 1500), to(Passed::NotBack, 1500));
        assert_eq!((out.verdict, back.verdict), (CheckStatus::Fail, CheckStatus::Fail));
        assert_eq!(out.what, "packets of 1500 bytes to vm2 are lost, but short ones arrive");
        assert_eq!(back.what, "packets of full size from vm2 are lost, but short ones arrive");
        let silent = WayTo { host: "vm2".to_owned(), way: Fact::Unknown("no answer".into()) };
        assert_eq!(judge_way(&silent).verdict, CheckStatus::Skipped);
    }
}
