//! `host drain` and `host undrain`: let a host be switched off for a while without any client noticing.

use super::Drain;
use crate::{
    cli::{
        audited::Audited,
        exit_code,
        language::say,
        operation::{Committed, Planned, Verdict},
    },
    config::settings::Settings,
    host::clock,
    lifecycle::operations::undrain,
    rocketmq::unread,
};
use anyhow::bail;
use rocketmq_agent_domain::{
    health::fence::Fence,
    operations::{
        finding, itinerary,
        membership::{Operation, OperationError},
        precedence::interruptions,
        preview::{Plan, Request, end_of_drain},
        step::Edit,
    },
    placement::drained::{Drained, NotDrained},
    register::document::intent::Aim,
    vocabulary::{Boot, HostName, Span},
};
use std::process::ExitCode;

impl Committed {
    /// Sends clients elsewhere, and says when the host can be switched off.
    pub async fn drain(mut self, drain: Drain) -> anyhow::Result<ExitCode> {
        let Drain { host, duration, accept_outage, force, keep, how } = drain;
        let (document, topology) = (self.held.document().clone(), self.topology()?);
        let until = duration.map(|Span(duration)| clock::now() + duration);
        let boot = self.boot(&host).filter(|_| !keep);
        let drained = Drained { why: how.message.clone(), until, boot };
        let request = Request::Drain { host: host.clone(), drained, force, accepts_outage: accept_outage };
        let plan = self.plan(&request).await?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        self.confirm(&request, &plan, &how).await?;
        let Plan::Commit { operation, moves, .. } = plan else { return Ok(exit_code::code(exit_code::OK)) };
        if !moves.is_empty() {
            self.carry_out(Aim::Rebalance(moves), Edit::Nothing, &how.agreed(), None).await?;
            self.refresh().await?;
        }
        // The same command again only follows the drain.
        if operation.carried_out(document.text(), &topology, document.placement())?.1 != *document.placement() {
            self.commit(operation, None, &how.message).await?;
        }
        let [leave, count] = itinerary::of_drain(&host);
        say(leave)?;
        self.until_drained(&host).await?;
        say(count)?;
        for group in document.placement().masters_on(&host) {
            match unread::backlog_on(group, &topology, document.placement()).await {
                Ok(None) => {}
                Ok(Some(counts)) => say(text!(
                    "{group}: delayed, transactional and retry messages that may wait until {host} is back: {counts}",
                    "{group}：可能要等到 {host} 回来的延迟、事务和重试消息：{counts}"
                ))?,
                Err(error) => say(text!(
                    "{group}: cannot count its delayed messages: {error:#}",
                    "{group}：无法统计它的延迟消息：{error:#}"
                ))?,
            }
        }
        say(text!("{host} can be switched off", "{host} 可以关闭了"))?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Returns the present boot of a host; `None` unless every agent answers and can read a drain that names one.
    fn boot(&self, host: &HostName) -> Option<Boot> {
        let boots: Option<Vec<_>> =
            self.hosts.iter().map(|it| Some((&it.host, it.state.as_ref()?.boot.clone()?))).collect();
        boots?.into_iter().find_map(|(of, boot)| (of == host).then_some(boot))
    }

    /// Waits until the agents find that the host can be switched off.
    async fn until_drained(&self, host: &HostName) -> anyhow::Result<()> {
        self.watch(&format!("drain-{host}"), |sight| {
            if sight.document.placement().drained.get(host).is_none_or(Drained::is_ending) {
                bail!(text!(
                    "{host} is no longer drained, so do not switch it off. `rocketmq-agent config history` says who ended the drain",
                    "{host} 已不处于排空状态，请不要关闭它。`rocketmq-agent config history` 显示是谁结束了排空"
                ));
            }
            let can_go = sight.operation.as_ref().is_some_and(|it| finding::DRAINED.is(&it.waits));
            Ok(Verdict::over_if(can_go))
        })
        .await
    }

    /// Gives a host its clients back, once it has all messages that the hosts which answer have.
    pub async fn undrain(mut self, settings: &Settings, host: HostName, how: Planned) -> anyhow::Result<ExitCode> {
        self.topology()?.host(&host).ok_or_else(|| OperationError::UnknownHost(host.clone()))?;
        if !self.document().placement().drained.contains_key(&host) {
            say(NotDrained::Serves(host))?;
            return Ok(exit_code::code(exit_code::OK));
        }
        interruptions(self.document(), &Operation::Undrain { host: host.clone() }).into_iter().try_for_each(say)?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        let name = format!("undrain-{host}");
        if !self.has_majority() && self.silent.contains(&host) {
            say(text!("waiting until {host} answers", "等待 {host} 回答"))?;
            let answers = self.watch(&name, |sight| Ok(Verdict::over_if(sight.report.of_host(&host).is_some()))).await;
            answers
                .map_err(|_| text!("nothing was changed: {host} does not answer", "没有做任何更改：{host} 没有回答"))?;
            self = Self::read(settings).await?;
        }
        // The host's own agent may be faster.
        if let Err(error) = self.end_drain(settings, &host, &how.message).await
            && Self::read(settings).await?.document().placement().drained.contains_key(&host)
        {
            return Err(error);
        }
        self.watch(&name, |sight| {
            let instances = sight.report.of_host(&host).map(|report| &report.instances);
            let is_open = instances.is_some_and(|all| all.iter().all(|it| !it.fences.contains(&Fence::HostDrain)));
            let is_committed = !sight.document.placement().drained.contains_key(&host);
            Ok(Verdict::over_if(is_open && (!self.has_majority() || is_committed)))
        })
        .await?;
        say(text!("{host} serves again", "{host} 重新提供服务"))?;
        Ok(exit_code::code(exit_code::OK))
    }

    async fn end_drain(&mut self, settings: &Settings, host: &HostName, message: &str) -> anyhow::Result<()> {
        let (placement, report) = (self.document().placement(), self.report().await?);
        let Some(drained) = placement.drained.get(host).cloned() else { return Ok(()) };
        if !self.has_majority() && self.client.source().await?.is_none() {
            if *host != self.me {
                bail!(text!(
                    "nothing was changed: most config hosts do not answer. Run this command on {host}",
                    "没有做任何更改：多数 config hosts 没有回答。请在 {host} 上运行这个命令"
                ));
            }
            Audited::begins(settings, "undrain", host.to_string(), message);
            undrain::note(&settings.state_dir).write(&drained)?;
            return Ok(say(text!(
                "most config hosts do not answer: {host} ends its drain by itself, and tells them when they are back",
                "多数 config hosts 没有回答：{host} 自行结束排空，等它们回来后再通知它们"
            ))?);
        }
        let Some(operation) = end_of_drain(host, placement, &report) else { return Ok(()) };
        self.commit(operation, None, message).await
    }
}
