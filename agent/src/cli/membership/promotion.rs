//! `group promote`, `host replace` and `host rebuild`. Without the master's host they are one commit, which outranks all
//! other operations. The hosts do the rest by themselves.

use super::{How, switchover::announce};
use crate::{
    cli::{
        apply::unwrapped,
        exit_code,
        language::{complain, say},
        operation::{Committed, Verdict},
        question::typed,
    },
    sync::proposal,
};
use rocketmq_agent_domain::{
    cluster_file::choices::SyncPolicy,
    health::{cluster::ClusterReport, report::InstanceReport},
    language::Text,
    operations::{
        membership::{Operation, promotions},
        precedence::interruptions,
        progress::promotion_runs,
        step::Edit,
        waiver::Waived,
    },
    placement::{Placement, timeline::Heirs},
    register::document::{
        Document,
        intent::{Aim, Intent, Move},
    },
    topology::Mode,
    vocabulary::{Address, BrokerName, HostName, Role},
};
use std::process::ExitCode;

/// Describes which messages are missing when the slaves of a lost host go on without it.
fn given_up(lost: &HostName, document: &Document) -> Text {
    match document.topology().map(|topology| (topology.mode, topology.sync)) {
        Ok((Mode::SyncSlaves, SyncPolicy::Strict)) => {
            text!(
                "{lost} does not answer: the slaves of its masters have every message that was acknowledged",
                "{lost} 没有回答：它的主节点的从节点有每一条已确认的消息"
            )
        }
        Ok((Mode::SyncSlaves, SyncPolicy::Available)) => {
            text!(
                "{lost} does not answer: messages that its masters acknowledged alone are given up. If it returns, it sets them aside",
                "{lost} 没有回答：它的主节点在没有从节点时确认的内容会被放弃；如果它回来，这些内容会保存在那里"
            )
        }
        _ => text!(
            "{lost} does not answer: messages that it had not replicated are given up. If it returns, it sets them aside",
            "{lost} 没有回答：它的从节点没有收到的内容会被放弃；如果它回来，这些内容会保存在那里"
        ),
    }
}

impl How {
    /// Asks, unless the flags answer. Returns the exit status if the command ends here.
    pub(super) fn refusal(&self, lost: Option<&HostName>) -> anyhow::Result<Option<ExitCode>> {
        let Some(lost) = lost else { return self.planned.ends_here() };
        if self.planned.yes && !self.planned.dry_run && !self.accept_loss {
            complain(text!(
                "a host does not answer. Use --accept-loss to give up the messages that only it has",
                "有一台主机没有回答：--accept-loss 表示可以放弃它的消息"
            ));
            return Ok(Some(exit_code::code(exit_code::USAGE)));
        }
        let question = text!("type {lost} if that host is switched off", "如果那台主机已经关机，请输入 {lost}");
        self.planned.ends_unless(|| typed(question, lost.as_str()))
    }
}

/// A report has the new role while the slave's process still stops, and that process still answers.
fn leads(placement: &Placement, report: &ClusterReport, (group, host): &Move) -> bool {
    let is_current = |it: &InstanceReport| {
        it.timeline.is_none_or(|own| placement.timelines.get(group).is_none_or(|it| it.number <= own))
    };
    report.instance(group.as_str(), host).is_some_and(|it| it.role == Role::Master && it.answers && is_current(it))
}

impl Committed {
    /// Returns for each of these groups the slave whose log reaches furthest. It has every message that any slave has. A
    /// store of an earlier timeline may be longer, but lacks what came after it. Groups of which no slave answers are left
    /// out.
    pub async fn heirs(&self, groups: impl IntoIterator<Item = &BrokerName>) -> anyhow::Result<Heirs> {
        let report = self.report().await?;
        let placement = self.document().placement();
        let longest = |group: &BrokerName| {
            let slaves = placement.slaves(group).filter(|slave| self.answers(&slave.host));
            let known = slaves.filter_map(|slave| Some((report.instance(group.as_str(), &slave.host)?, &slave.host)));
            let longest = known.max_by_key(|(it, _)| (it.timeline, it.in_sync_at.is_some(), it.max_offset));
            longest.map(|(_, host)| (group.clone(), host.clone()))
        };
        Ok(groups.into_iter().filter_map(longest).collect())
    }

    pub(super) async fn promote(self, group: BrokerName, to: Option<HostName>, how: How) -> anyhow::Result<ExitCode> {
        let (placement, report) = (self.document().placement(), self.report().await?);
        let master = placement.master(&group);
        if let Some(host) = master.filter(|master| to.as_ref().is_none_or(|to| to == *master))
            && report
                .instance(group.as_str(), host)
                .is_some_and(|it| !it.answers && promotion_runs(placement, &group, it))
        {
            return match Self::joins(&format!("promote-{group}"), &how.planned)? {
                Some(code) => Ok(code),
                None => self.until_promoted(&[(group, host.clone())]).await,
            };
        }
        let lost = master.filter(|host| !self.answers(host)).cloned();
        let to = match to {
            None => self.heirs([&group]).await?.remove(&group),
            named => named,
        };
        self.change(Operation::Promote { group, to, is_lost: lost.is_some() }, lost, how).await
    }

    pub(super) async fn replace(
        self,
        host: HostName,
        by: HostName,
        address: Address,
        how: How,
    ) -> anyhow::Result<ExitCode> {
        let is_same =
            |it: &Intent| matches!(&it.aim, Aim::Replace { by: new, address: at, .. } if (new, at) == (&by, &address));
        let lost = (!self.answers(&host)).then(|| host.clone());
        if let Some(intent) = self.running(&format!("replace-{host}")).filter(is_same).filter(|_| lost.is_none()) {
            return self.follow(intent, &how.planned).await;
        }
        let heirs = self.heirs(self.document().placement().masters_on(&host)).await?;
        self.change(Operation::Replace { lost: host, by, address, heirs }, lost, how).await
    }

    async fn change(mut self, operation: Operation, lost: Option<HostName>, how: How) -> anyhow::Result<ExitCode> {
        let (next, before) = (proposal::after(&self.held, &operation).map_err(unwrapped)?, self.document());
        let moves = promotions(before.placement(), &next.placement);
        let moves: Vec<Move> = moves.map(|(group, timeline)| (group.clone(), timeline.from.clone())).collect();
        announce(&moves)?;
        match &lost {
            _ if moves.is_empty() => {}
            Some(lost) => {
                say(given_up(lost, before))?;
                self.are_lost(&moves).await?;
            }
            None => say(text!(
                "the old master stops first, and the new master copies its last messages: none is lost",
                "主节点先停止，新的主节点取回它缺少的内容：不会丢失消息"
            ))?,
        }
        self.can_take_over(&moves, Waived { stale: how.accept_stale, lost_topics: how.accept_lost_topics }).await?;
        let elections = match &operation {
            Operation::Replace { lost: host, .. } => self.elections_off(host).await?,
            _ => Vec::new(),
        };
        announce(&elections)?;
        if next.text != before.text() {
            self.preview(&next)?;
        }
        if next.placement.controllers != before.placement().controllers {
            say(text!(
                "the other controllers, and then the brokers, need a restart to know the new controller. Until then, another loss stops elections",
                "其他 controller 以及之后的 broker 需要重启才能认识新的 controller。在此之前，再丢失一台主机就无法选举"
            ))?;
        }
        if let (None, Operation::Replace { lost: host, by, address, .. }) = (&lost, operation.clone()) {
            // Its masters hand over first, so that nothing is lost that only they have.
            let moves = [moves, elections].concat();
            return self.submit(Aim::Replace { host, by, address, moves }, Edit::Nothing, &how.planned).await;
        }
        interruptions(before, &operation).into_iter().try_for_each(say)?;
        for host in before.placement().drained.keys().filter(|it| !next.placement.drained.contains_key(*it)) {
            say(text!("the drain of {host} ends", "{host} 的维护会结束"))?;
        }
        if let Some(code) = how.refusal(lost.as_ref())? {
            return Ok(code);
        }
        if lost.is_some() && !how.planned.yes {
            // The host may have come back while the question was open.
            self.are_lost(&moves).await?;
        }
        self.commit(operation, lost.as_ref(), &how.planned.message).await?;
        let code = self.until_promoted(&moves).await?;
        if lost.is_some() && !moves.is_empty() {
            say(text!(
                "once all hosts are in sync, `rocketmq-agent cluster rebalance` spreads the masters again",
                "所有主机都同步之后，`rocketmq-agent cluster rebalance` 会重新分散主节点"
            ))?;
        }
        Ok(code)
    }

    pub(super) async fn until_promoted(&self, moves: &[Move]) -> anyhow::Result<ExitCode> {
        for next @ (group, host) in moves {
            self.watch(&format!("promote-{group}"), |sight| {
                Ok(Verdict::over_if(leads(self.document().placement(), &sight.report, next)))
            })
            .await?;
            say(text!("{group}: {host} is its master", "{group}：{host} 是它的主节点"))?;
        }
        Ok(exit_code::code(exit_code::OK))
    }
}
