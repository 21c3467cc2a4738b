//! The commands that change masters: `group switchover`, `group promote`, `cluster rebalance`, `host replace` and
//! `host rebuild`. Each follows the same operation if it runs, or else previews and submits one.

use super::How;
use crate::{
    cli::{
        apply::unwrapped,
        exit_code,
        language::{complain, say},
        operation::{Committed, Planned, Verdict},
        question::typed,
    },
    cluster::sync::proposal,
};
use rocketmq_agent_domain::{
    health::{cluster::ClusterReport, report::InstanceReport},
    operations::{
        membership::Operation,
        preview::{Plan, Request, first_edit},
        progress::promotion_runs,
        step::elected_master,
        waiver::Waived,
    },
    placement::Placement,
    register::document::intent::{Aim, Intent, Move},
    vocabulary::{Address, BrokerName, HostName, Role},
};
use std::process::ExitCode;

impl From<Planned> for How {
    fn from(planned: Planned) -> Self {
        Self { planned, accept_loss: false, accept_stale: false, accept_lost_topics: false }
    }
}

impl How {
    fn waived(&self) -> Waived {
        Waived { stale: self.accept_stale, lost_topics: self.accept_lost_topics, unread: self.accept_loss }
    }

    /// Asks, unless the flags answer. Returns the exit status if the command ends here.
    pub(super) fn refusal(&self, lost: Option<&HostName>) -> anyhow::Result<Option<ExitCode>> {
        let Some(lost) = lost else { return self.planned.ends_here() };
        if self.planned.yes && !self.planned.dry_run && !self.accept_loss {
            complain(text!(
                "a host does not answer. Use --accept-loss to give up the messages that only it has",
                "有一台主机没有回答。如需放弃只有它才有的消息，请加上 --accept-loss"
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
    fn running_switchover(&self, group: &BrokerName, to: Option<&HostName>) -> Option<Intent> {
        let is_same = |(_, host): &Move| to.is_none_or(|to| to == host);
        self.running(&format!("switchover-{group}")).filter(|it| it.aim.moves().iter().all(is_same))
    }

    pub(super) async fn switch_over(
        self,
        group: BrokerName,
        to: Option<HostName>,
        how: Planned,
    ) -> anyhow::Result<ExitCode> {
        match self.running_switchover(&group, to.as_ref()) {
            Some(intent) => self.follow(intent, &how).await,
            None => self.perform(Request::Switchover { group, to }, how.into()).await,
        }
    }

    pub(super) async fn rebalance(self, how: Planned) -> anyhow::Result<ExitCode> {
        match self.running("rebalance") {
            Some(intent) => self.follow(intent, &how).await,
            None => self.perform(Request::Rebalance, how.into()).await,
        }
    }

    pub(super) async fn promote(self, group: BrokerName, to: Option<HostName>, how: How) -> anyhow::Result<ExitCode> {
        let (placement, report) = (self.document().placement(), self.report().await?);
        if placement.is_elected(&group) && elected_master(placement, &report, &group).is_some() {
            return self.switch_over(group, to, how.planned).await;
        }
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
        self.perform(Request::Promote { group, to, waived: how.waived() }, how).await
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
        match self.running(&format!("replace-{host}")).filter(is_same).filter(|_| self.answers(&host)) {
            Some(intent) => self.follow(intent, &how.planned).await,
            None => self.perform(Request::Replace { host, by, address, waived: how.waived() }, how).await,
        }
    }

    /// Previews a request, asks, and follows it to its end.
    pub(super) async fn perform(mut self, request: Request, how: How) -> anyhow::Result<ExitCode> {
        let plan = self.plan(&request).await?;
        if let Request::Replace { host, by, address, .. } = request.clone() {
            let heirs = plan.moves().iter().cloned().collect();
            let next = proposal::after(&self.held, &Operation::Replace { lost: host, by, address, heirs })
                .map_err(unwrapped)?;
            if next.text != self.document().text() {
                self.preview(&next)?;
            }
        }
        if plan != Plan::Nothing {
            if let Some(code) = how.refusal(if let Plan::Commit { lost, .. } = &plan { lost.as_ref() } else { None })? {
                return Ok(code);
            }
            self.confirm(&request, &plan, &how.planned).await?;
        }
        let (operation, lost, moves) = match plan {
            Plan::Nothing => return Ok(exit_code::code(exit_code::OK)),
            Plan::Intent(aim) => {
                let edit = first_edit(&aim, self.document().placement(), &how.planned.message);
                return self.submit(aim, edit, &how.planned.agreed()).await;
            }
            Plan::Commit { operation, lost, moves } => (operation, lost, moves),
        };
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
