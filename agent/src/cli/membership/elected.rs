//! What the commands for hosts and groups do where controllers elect the masters.

use super::How;
use crate::cli::{
    apply::all_speak,
    language::say,
    operation::{Committed, Planned},
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    health::report::{InstanceReport, State},
    operations::{
        membership::Operation,
        precedence::interruptions,
        step::{Edit, elected_master},
    },
    register::{
        document::intent::{Aim, Move},
        protocol::Protocol,
    },
    vocabulary::{BrokerName, HostName, Role},
};
use std::process::ExitCode;

impl Committed {
    /// Moves an elected master. If the controllers have no member to elect, the group continues from one that is behind.
    pub(super) async fn promote_member(
        mut self,
        group: BrokerName,
        to: Option<HostName>,
        how: How,
    ) -> anyhow::Result<ExitCode> {
        let (placement, report) = (self.document().placement(), self.report().await?);
        if !placement.has_controllers(&group) || elected_master(placement, &report, &group).is_some() {
            return self.switch_over(group, to, how.planned).await;
        }
        let hosts = || placement.members(&group).map(|seat| &seat.host);
        let members: Vec<_> = hosts().filter_map(|host| Some((host, report.instance(group.as_str(), host)?))).collect();
        if members.iter().any(|(_, it)| it.role == Role::Slave) {
            bail!(text!(
                "nothing was changed: the NameServers still list a master of {group}. If it is lost, the controllers elect another one",
                "什么也没有改变：NameServer 仍然列出 {group} 的主节点。如果它已经丢失，controller 会另选一个"
            ));
        }
        if let Some((host, _)) =
            members.iter().find(|(_, it)| to.is_none() && it.state == State::Starting && it.pid.is_some())
        {
            bail!(text!(
                "nothing was changed: {group} is starting on {host}, and may be elected. Wait, or name a member with --to",
                "什么也没有改变：{group} 正在 {host} 上启动，可能当选。请等待，或用 --to 指定一个成员"
            ));
        }
        if !report.instances().any(|(_, it)| it.leader == Some(true)) {
            bail!(text!(
                "nothing was changed: no controller leads. Start their hosts; most of them must run",
                "什么也没有改变：没有 controller 是 leader。请启动它们所在的主机；多数必须在运行"
            ));
        }
        all_speak(&self.hosts, Protocol::CONVERSIONS)?;
        let named = members.iter().filter(|(host, _)| to.as_ref().is_none_or(|to| to == *host));
        let (from, _) = named.max_by_key(|(_, it)| it.max_offset).with_context(|| {
            text!(
                "nothing was changed: no such member of {group} answers",
                "什么也没有改变：{group} 没有这样的成员回答"
            )
        })?;
        let (from, lost) = ((*from).clone(), hosts().find(|host| !self.answers(host)).cloned());
        say(text!(
            "{group}: the controllers have elected no master. All members restart, and the group continues from the store on {from}",
            "{group}：controller 没有选出主节点。所有成员会重启，该组从 {from} 上的存储继续"
        ))?;
        if let Some(lost) = &lost {
            say(text!(
                "{lost} does not answer: any number of messages that only it has are given up. If it returns, it sends them again",
                "{lost} 没有回答：只有它才有的消息不论多少都会被放弃；如果它回来，它会重新发送这些消息"
            ))?;
        }
        let operation = Operation::FoundAnew { group: group.clone(), from: from.clone(), lost: lost.clone() };
        interruptions(self.document(), &operation).into_iter().try_for_each(say)?;
        if let Some(code) = how.refusal(lost.as_ref())? {
            return Ok(code);
        }
        self.commit(operation, lost.as_ref(), &how.planned.message).await?;
        self.until_promoted(&[(group, from)]).await
    }

    /// Returns the moves that take the elected masters off a host. Refuses while one of its groups could not go on
    /// without it.
    pub(super) async fn elections_off(&self, host: &HostName) -> anyhow::Result<Vec<Move>> {
        let (placement, mut moves) = (self.document().placement(), Vec::new());
        if placement.controllers.is_empty() {
            return Ok(moves);
        }
        all_speak(&self.hosts, Protocol::CONVERSIONS)?;
        let report = self.report().await?;
        for group in placement.brokers_on(host).filter(|seat| seat.elected).map(|seat| &seat.group) {
            let master = elected_master(placement, &report, group).with_context(|| {
                text!(
                    "nothing was changed: {group} has no master. Wait for the election, or run `rocketmq-agent group promote {group}`",
                    "什么也没有改变：{group} 没有主节点。请等待选举，或运行 `rocketmq-agent group promote {group}`"
                )
            })?;
            if master == host {
                let is_ready =
                    |it: &&HostName| report.instance(group.as_str(), it).is_some_and(InstanceReport::is_ready);
                let heir = placement.members(group).map(|seat| &seat.host).filter(|it| *it != host).find(is_ready);
                let heir = heir.with_context(|| {
                    text!(
                        "nothing was changed: no other member of {group} is ready",
                        "什么也没有改变：{group} 没有其他已就绪的成员"
                    )
                })?;
                moves.push((group.clone(), heir.clone()));
            }
        }
        Ok(moves)
    }

    /// Carries these moves out, after a person has agreed.
    pub(super) async fn hand_over(&mut self, moves: Vec<Move>, how: &Planned) -> anyhow::Result<()> {
        if !moves.is_empty() {
            let agreed = Planned { message: how.message.clone(), dry_run: false, yes: true };
            self.carry_out(Aim::Rebalance(moves), Edit::Nothing, &agreed, None).await?;
            self.refresh().await?;
        }
        Ok(())
    }
}
