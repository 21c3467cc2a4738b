//! `host drain` and `host undrain`: let a host be switched off for a while without any client noticing.

use super::{Drain, switchover::announce};
use crate::{
    cli::{
        audited::Audited,
        exit_code,
        language::{complain, say},
        operation::{Committed, Planned, Verdict},
    },
    config::settings::Settings,
    host::clock,
    operations::undrain,
    rocketmq::unread,
};
use anyhow::bail;
use rocketmq_agent_domain::{
    cluster_file::choices::SyncPolicy,
    health::{
        drained::{can_stand_in, late},
        fence::Fence,
        report::{HostView, InstanceReport},
    },
    operations::{
        finding,
        membership::{Operation, OperationError},
        precedence::interruptions,
    },
    placement::{
        MASTER_ID,
        drained::{Drained, NotDrained},
    },
    register::document::Document,
    topology::Topology,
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
        let end = match boot {
            Some(_) => text!(
                "{host} serves again by itself when it has booted and is in sync. If you boot it more than once, use --keep",
                "{host} 重新启动并同步之后会自动恢复服务。如果要启动不止一次，请用 --keep"
            ),
            None => text!(
                "{host} stays drained until you run `rocketmq-agent host undrain {host}`",
                "在你运行 `rocketmq-agent host undrain {host}` 之前，{host} 保持维护状态"
            ),
        };
        if !document.placement().drained.contains_key(&host) {
            self.is_free()?;
        }
        let drained = Drained { why: how.message.clone(), until, boot };
        let operation = Operation::Drain { host: host.clone(), drained, force };
        operation.carried_out(document.text(), &topology, document.placement())?;
        let is_whole = document.placement().drained.contains_key(&host) || self.others_are_ready(&host).await?;
        let moves = self.elections_off(&host).await?;
        announce(&moves)?;
        let is_outage = effects(&document, &topology, &host)? | hides_a_group(&document, &host)?;
        if (is_outage || !is_whole) && !accept_outage {
            complain(text!(
                "drain refused: some clients could not send. Use --accept-outage to override",
                "没有做任何更改：加上 --accept-outage 会继续"
            ));
            return Ok(exit_code::code(exit_code::FAILED));
        }
        say(end)?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        self.hand_over(moves, &how).await?;
        // The same command again only follows the drain.
        if operation.carried_out(document.text(), &topology, document.placement())?.1 != *document.placement() {
            self.commit(operation, None, &how.message).await?;
        }
        self.until_drained(&host).await?;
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
                    "{host} is no longer drained, so do not switch it off. `rocketmq-agent history` says who ended the drain",
                    "{host} 已不在维护中，请不要关闭它。`rocketmq-agent history` 显示是谁结束了维护"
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
                "多数 config hosts 没有回答：{host} 自行结束维护，等它们回来后再通知它们"
            ))?);
        }
        let host = host.clone();
        match report.of_host(&host).is_some_and(|own| late(placement, own, &report).is_none()) {
            true => self.commit(Operation::Undrain { host }, None, message).await,
            false if drained.is_ending() => Ok(()),
            false => {
                self.commit(Operation::Drain { host, drained: drained.ending(), force: true }, None, message).await
            }
        }
    }

    /// Returns whether the hosts that will take the clients are ready.
    async fn others_are_ready(&self, host: &HostName) -> anyhow::Result<bool> {
        let report = self.report().await?;
        let drained = &self.held.document().placement().drained;
        let serves = |it: &InstanceReport| can_stand_in(self.document().placement(), it);
        let is_ready = |view: &&HostView| {
            let report = view.report.as_ref().filter(|_| view.unknown_since.is_none());
            report.is_some_and(|it| it.blocked.is_empty() && it.instances.iter().all(serves))
        };
        let mut others = report.hosts.iter().filter(|view| view.host != *host && !drained.contains_key(&view.host));
        let ill = others.find(|view| !is_ready(view));
        if let Some(view) = ill {
            say(text!(
                "{} is not ready: clients may find no route or broker while {host} is off",
                "{} 没有就绪：{host} 关闭期间，客户端可能找不到可用的主机",
                view.host
            ))?;
        }
        Ok(ill.is_none())
    }
}

/// Describes what a drain means for clients. Returns whether some cannot send meanwhile.
fn effects(document: &Document, topology: &Topology, host: &HostName) -> anyhow::Result<bool> {
    let placement = document.placement();
    let stays = |other: &HostName| other != host && !placement.drained.contains_key(other);
    let mut masters = placement.brokers.iter().filter(|seat| seat.elected || seat.broker_id == MASTER_ID);
    let has_others = masters.any(|seat| stays(&seat.host) && !placement.retiring.contains_key(&seat.group));
    let waits = topology.needs_every_slave();
    let is_strict = waits && topology.sync == SyncPolicy::Strict;
    if !has_others {
        say(text!(
            "no other host has a master: nobody can send while {host} is off",
            "没有其他主机有主节点：{host} 关闭期间谁也不能发送"
        ))?;
    }
    for group in placement.masters_on(host) {
        let words = text!(
            "{group}: its master on {host} takes no more messages, and clients send to the others",
            "{group}：它在 {host} 上的主节点不再接收消息，客户端会发送到其他主节点"
        );
        say(&words)?;
    }
    for group in placement.brokers_on(host).filter(|seat| seat.elected).map(|seat| &seat.group) {
        say(text!(
            "{group}: when {host} goes off, sends can fail for some seconds, until the controllers drop its member there",
            "{group}：{host} 关闭时，在 controller 去掉它在那里的成员之前，发送可能失败几秒钟"
        ))?;
    }
    for (group, master) in placement.slaves_on(host).filter(|(_, master)| waits && stays(master)) {
        let words = match topology.version.is_5() {
            _ if is_strict => text!(
                "{group}: sends to {master} are not acknowledged while {host} is off (broker.sync = \"strict\")",
                "{group}：{host} 关闭期间，发送到 {master} 的消息不会被确认（broker.sync = \"strict\"）"
            ),
            true => text!(
                "{group}: {master} acknowledges messages alone while {host} is off",
                "{group}：{host} 关闭期间，{master} 独自确认消息"
            ),
            false => text!(
                "{group}: sends to {master} are answered SLAVE_NOT_AVAILABLE while {host} is off",
                "{group}：{host} 关闭期间，发送到 {master} 的消息会得到 SLAVE_NOT_AVAILABLE"
            ),
        };
        say(&words)?;
    }
    if document.config_hosts().len() == 2 && document.config_hosts().contains(host) {
        say(text!(
            "while {host} is off, no change of the cluster file can be committed",
            "{host} 关闭期间，无法提交集群文件的更改"
        ))?;
    }
    Ok(!has_others || is_strict && placement.slaves_on(host).next().is_some())
}

/// Names the groups whose other members are drained already. Returns whether there are any.
fn hides_a_group(document: &Document, host: &HostName) -> anyhow::Result<bool> {
    let (placement, mut hides) = (document.placement(), false);
    for group in placement.brokers_on(host).map(|seat| &seat.group) {
        let mut others = placement.members(group).filter(|seat| seat.host != *host).peekable();
        if others.peek().is_some() && others.all(|seat| placement.drained.contains_key(&seat.host)) {
            say(text!(
                "{group}: all its members are on drained hosts, and nobody can read it while they are off",
                "{group}：它的成员都在维护中的主机上，这些主机关闭期间谁也不能读取它"
            ))?;
            hides = true;
        }
    }
    Ok(hides)
}
