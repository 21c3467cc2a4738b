//! `group switchover` and `cluster rebalance`: planned changes of masters, placed or elected by the controllers.

use crate::cli::{
    exit_code,
    language::say,
    operation::{Committed, Planned},
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    health::cluster::ClusterReport,
    operations::{
        balance::{Running, balance, spread},
        membership::Operation,
        step::Edit,
        upgrade::unready,
        waiver::Waived,
    },
    placement::PlacementError,
    register::document::intent::{Aim, Move},
    vocabulary::{BrokerName, HostName, Role},
};
use std::{io, process::ExitCode};

/// Says which hosts get masters.
pub(super) fn announce(moves: &[Move]) -> io::Result<()> {
    moves.iter().try_for_each(|(group, host)| {
        say(text!(
            "{group}: {host} becomes its master, with all messages that it has",
            "{group}：{host} 将成为它的主节点，带着它已有的全部消息"
        ))
    })
}

impl Committed {
    /// Gives a group another master: the member on `to`, or the best other one.
    pub(super) async fn switch_over(
        self,
        group: BrokerName,
        to: Option<HostName>,
        how: Planned,
    ) -> anyhow::Result<ExitCode> {
        let is_same = |(_, host): &Move| to.as_ref().is_none_or(|to| to == host);
        if let Some(intent) =
            self.running(&format!("switchover-{group}")).filter(|it| it.aim.moves().iter().all(is_same))
        {
            return self.follow(intent, &how).await;
        }
        self.is_free()?;
        let heir = match self.document().placement().is_elected(&group) {
            true => self.elected_heir(&group, to).await?,
            false => Some(self.placed_heir(&group, to).await?),
        };
        match heir {
            Some(heir) => self.move_masters(Aim::Switchover((group, heir)), how).await,
            None => Ok(exit_code::code(exit_code::OK)),
        }
    }

    /// Spreads the masters over the hosts again.
    pub(super) async fn rebalance(self, how: Planned) -> anyhow::Result<ExitCode> {
        if let Some(intent) = self.running("rebalance") {
            return self.follow(intent, &how).await;
        }
        self.is_free()?;
        if self.document().placement().conversion.is_some() {
            return Err(PlacementError::HalfConverted.into());
        }
        let is_elected = self.topology()?.mode.is_elected();
        let moves = if is_elected { spread(self.elected().await?) } else { balance(self.document().placement()) };
        if moves.is_empty() {
            say(text!("no host has more than its share of the masters", "没有主机的主节点多于它应有的份额"))?;
            return Ok(exit_code::code(exit_code::OK));
        }
        self.all_answer()?;
        self.move_masters(Aim::Rebalance(moves), how).await
    }

    pub(super) async fn move_masters(self, aim: Aim, how: Planned) -> anyhow::Result<ExitCode> {
        announce(aim.moves())?;
        if let Some((first, _)) = aim.moves().first().filter(|it| !self.document().placement().is_elected(&it.0)) {
            self.can_take_over(aim.moves(), Waived::default()).await?;
            self.can_spare(first).await?;
            let only = self.document().placement().only_serving_group();
            say(match aim.moves().iter().find(|(group, _)| Some(group) == only) {
                Some((group, _)) => text!(
                    "warning: only {group} takes sends, so all sends fail while both members restart in their new roles; no message is lost",
                    "警告：只有 {group} 接收消息，所以两个成员以新的角色重启期间，所有发送都会失败；不会丢失消息"
                ),
                None => text!(
                    "the agents move its clients to the other groups, and restart both members in their new roles; no message is lost",
                    "agent 会先让客户端改用其他组，再以新的角色重启两个成员；不会丢失消息"
                ),
            })?;
        }
        self.submit(aim, Edit::Nothing, &how).await
    }

    /// Refuses at once what the roll-out would not begin. A turn that is under way ends soon.
    async fn can_spare(&self, group: &BrokerName) -> anyhow::Result<()> {
        let (placement, report) = (self.document().placement(), self.report().await?);
        let is_drained = placement.master(group).is_some_and(|host| placement.drained.contains_key(host));
        let is_moving =
            report.instances().any(|(_, it)| it.rollout.as_ref().is_some_and(|turn| turn.phase.is_in_flight()));
        let paused = self.document().paused().map(|_| text!("the roll-out is paused", "滚动已暂停"));
        let obstacle = paused.or_else(|| unready(&report).filter(|_| !is_moving).map(|cause| cause.what.into()));
        match obstacle.filter(|_| placement.groups() > 1 && !is_drained) {
            None => Ok(()),
            Some(why) => bail!(text!(
                "{group} keeps its master: {why}. `rocketmq-agent group promote {group}` changes it without a drain",
                "{group} 的主节点保持不变：{why}。`rocketmq-agent group promote {group}` 不排空就更换主节点"
            )),
        }
    }

    async fn placed_heir(&self, group: &BrokerName, to: Option<HostName>) -> anyhow::Result<HostName> {
        let document = self.document();
        if let Some(master) = document.placement().master(group).filter(|host| !self.answers(host)) {
            bail!(text!(
                "nothing was changed: {master} does not answer. Run `rocketmq-agent group promote {group}` to fail over without it",
                "没有做任何更改：{master} 没有回答；`rocketmq-agent group promote {group}` 会在没有它的情况下继续"
            ));
        }
        let to = to.or(self.heirs([group]).await?.remove(group));
        let promote = Operation::Promote { group: group.clone(), to, is_lost: false };
        let (_, next) = promote.carried_out(document.text(), &self.topology()?, document.placement())?;
        next.master(group).cloned().with_context(|| text!("{group} has no master", "{group} 没有主节点"))
    }

    /// Returns `None` if the wanted member is the master already.
    async fn elected_heir(&self, group: &BrokerName, to: Option<HostName>) -> anyhow::Result<Option<HostName>> {
        let found = self.elected().await?.into_iter().find(|(name, ..)| name == group);
        let (_, master, others) = found.with_context(|| {
            text!("nothing was changed: {group} has no master", "什么也没有改变：{group} 没有主节点")
        })?;
        match to.or_else(|| others.first().cloned()) {
            Some(to) if to == master => {
                Ok(say(text!("{group}: {to} is its master", "{group}：{to} 是它的主节点")).map(|()| None)?)
            }
            Some(to) if others.contains(&to) => Ok(Some(to)),
            Some(to) => bail!(text!(
                "nothing was changed: {to} has no member of {group} that is ready",
                "什么也没有改变：{to} 上没有 {group} 的已就绪成员"
            )),
            None => bail!(text!(
                "nothing was changed: no other member of {group} is ready",
                "什么也没有改变：{group} 没有其他已就绪的成员"
            )),
        }
    }

    /// Returns the groups that have an elected master, with the hosts of their other members that are ready.
    async fn elected(&self) -> anyhow::Result<Vec<Running>> {
        if self.topology()?.mode.is_raft() {
            bail!(text!(
                "nothing was changed: in mode dledger, the members of a group elect their master themselves",
                "什么也没有改变：在 dledger 模式下，组的成员自己选举主节点"
            ));
        }
        let (report, groups) = (self.report().await?, self.document().placement().group_names());
        Ok(groups.into_iter().filter_map(|group| members(&report, group.clone())).collect())
    }
}

fn members(report: &ClusterReport, group: BrokerName) -> Option<Running> {
    let all =
        report.hosts.iter().filter_map(|view| Some((report.instance(group.as_str(), &view.host)?, view.host.clone())));
    let (masters, others): (Vec<_>, Vec<_>) = all.partition(|(member, _)| member.role == Role::Master);
    let (_, master) = masters.into_iter().next()?;
    let others = others.into_iter().filter(|(member, _)| member.is_ready()).map(|(_, host)| host).collect();
    Some((group, master, others))
}
