//! `host drain` and `host undrain`: let a host be switched off for a while without any client noticing.

use super::{
    Drain, Planned,
    committed::{Committed, newest},
};
use crate::{
    cli::{
        exit_code,
        language::{complain, say},
        status, unread,
    },
    host::clock,
    rocketmq::backlog,
};
use anyhow::bail;
use rocketmq_agent_domain::{
    cluster_file::choices::SyncPolicy,
    health::{
        cluster::ClusterReport,
        drained::late,
        finding::{DRAINED, FENCE_PENDING},
        report::{HostView, InstanceReport},
    },
    language::Text,
    operations::membership::{Operation, OperationError},
    placement::{
        MASTER_ID,
        drained::{Drained, NotDrained},
    },
    register::document::Document,
    rollout::{PUTS, ROUTES_AGE, STILL, WITH_BACKLOG},
    topology::Topology,
    vocabulary::{Boot, BrokerName, HostName, Span},
};
use std::{
    collections::BTreeMap,
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

const BETWEEN: Duration = Duration::from_secs(1);
/// How long the commands wait for clients to leave, and for a host to return.
const PATIENCE: Duration = Duration::from_secs(300);

impl Committed {
    /// Sends clients elsewhere, and says when the host can be switched off.
    pub async fn drain(mut self, drain: Drain) -> anyhow::Result<ExitCode> {
        let Drain { host, duration, accept_outage, force, keep, how } = drain;
        let (document, topology) = (self.held.document().clone(), self.topology()?);
        let until = duration.map(|Span(duration)| clock::now() + duration);
        let boot = self.boot(&host).await?.filter(|_| !keep);
        let end = match boot {
            Some(_) => text!(
                "{host} serves again by itself when it has booted and is in sync. If you boot it more than once, use --keep. Older agents cannot read such a drain",
                "{host} 重新启动并同步之后会自动恢复服务。如果要启动不止一次，请用 --keep。较旧的 agent 读不懂这样的维护"
            ),
            None => text!(
                "{host} stays drained until you run `rocketmq-agent host undrain {host}`",
                "在你运行 `rocketmq-agent host undrain {host}` 之前，{host} 保持维护状态"
            ),
        };
        let drained = Drained { why: how.message.clone(), until, boot };
        let operation = Operation::Drain { host: host.clone(), drained, force };
        operation.carried_out(document.text(), &topology, document.placement())?;
        let is_whole = document.placement().drained.contains_key(&host) || self.others_are_ready(&host).await?;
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
        self.commit(operation, None, &how.message).await?;
        self.until_drained(&topology, &host).await?;
        for group in document.placement().masters_on(&host) {
            match self.backlog(&topology, group).await {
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
    async fn boot(&self, host: &HostName) -> anyhow::Result<Option<Boot>> {
        let hosts = self.client.status().await?.hosts.into_iter();
        let boots: Option<BTreeMap<_, _>> = hosts.map(|it| Some((it.host, it.state?.boot?))).collect();
        Ok(boots.and_then(|mut boots| boots.remove(host)))
    }

    /// Returns whether the newest document drains a host. An agent that restarts knows of no change.
    async fn is_drained(&mut self, host: &HostName) -> bool {
        if let Ok(held) = newest(&self.client).await {
            self.held = held;
        }
        self.held.document().placement().drained.contains_key(host)
    }

    /// Gives a host its clients back, once it has all messages. The host's own agent may be faster.
    pub async fn undrain(mut self, host: HostName, how: Planned) -> anyhow::Result<ExitCode> {
        self.topology()?.host(&host).ok_or_else(|| OperationError::UnknownHost(host.clone()))?;
        if !self.is_drained(&host).await {
            say(NotDrained::Serves(host))?;
            return Ok(exit_code::code(exit_code::OK));
        }
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        say(text!("waiting until {host} has all messages", "等待 {host} 拥有全部消息"))?;
        self.until_back(&host).await?;
        if self.is_drained(&host).await
            && let Err(error) = self.commit(Operation::Undrain { host: host.clone() }, None, &how.message).await
            && self.is_drained(&host).await
        {
            return Err(error);
        }
        say(text!("{host} serves again", "{host} 重新提供服务"))?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Waits until all instances of a drained host could serve.
    async fn until_back(&self, host: &HostName) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let report = status::of_agent(self.agent).await.ok();
            let hosts = report.iter().flat_map(|report| &report.hosts).filter(|view| view.unknown_since.is_none());
            let own = hosts.filter(|view| view.host == *host).find_map(|view| view.report.as_ref());
            match own.map(|report| late(self.held.document().placement(), report)) {
                Some(None) => return Ok(()),
                Some(Some(it)) if began.elapsed() > PATIENCE => {
                    let why = it.reasons.first().map(|cause| cause.what.to_string()).unwrap_or_default();
                    bail!(text!(
                        "nothing was changed: {} on {host} is not ready: {why}",
                        "没有做任何更改：{host} 上的 {} 没有就绪：{why}",
                        it.instance
                    ))
                }
                None if began.elapsed() > PATIENCE => {
                    bail!(text!("nothing was changed: {host} does not answer", "没有做任何更改：{host} 没有回答"))
                }
                _ => sleep(BETWEEN).await,
            }
        }
    }

    /// Returns whether the hosts that will take the clients are ready.
    async fn others_are_ready(&self, host: &HostName) -> anyhow::Result<bool> {
        let report = status::of_agent(self.agent).await?;
        let drained = &self.held.document().placement().drained;
        // A master that goes on without the slave of a drained host is not ready, but it serves.
        let serves = |it: &InstanceReport| it.is_ready() || !drained.is_empty() && it.sync_lowered == Some(true);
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

    /// Counts the messages that a group's master still writes under its fence; `None` if there are none.
    async fn backlog(&self, topology: &Topology, group: &BrokerName) -> anyhow::Result<Option<Text>> {
        let master = unread::master(group, topology, self.held.document().placement()).await?;
        Ok(unread::counted(&backlog::of(&master).await?))
    }

    pub fn topology(&self) -> anyhow::Result<Topology> {
        let topology = self.held.document().topology();
        topology.map_err(|_| {
            anyhow::anyhow!(text!(
                "this version of the agent cannot read the committed cluster file",
                "这个版本的 agent 读不懂已提交的集群文件"
            ))
        })
    }

    /// Waits until no client writes to the host's masters any more, and no master waits for its slaves.
    pub async fn until_drained(&mut self, topology: &Topology, host: &HostName) -> anyhow::Result<()> {
        say(text!("waiting for clients to refresh their routes (every 30 s)", "等待客户端刷新路由（每 30 秒一次）"))?;
        let is_told = topology.needs_every_slave() && topology.version.is_5() && topology.sync == SyncPolicy::Available;
        let placement = self.held.document().placement().clone();
        // A silent host cannot show its fence.
        let masters: Vec<_> = placement.masters_on(host).filter(|_| self.answers(host)).collect();
        let slaves: Vec<_> = placement
            .slaves_on(host)
            .filter(|(_, master)| is_told && !placement.drained.contains_key(*master))
            .collect();
        let (began, mut fenced, mut puts) = (Instant::now(), Instant::now(), BTreeMap::new());
        loop {
            sleep(BETWEEN).await;
            if !self.is_drained(host).await {
                bail!(text!(
                    "{host} is no longer drained, so do not switch it off. `rocketmq-agent history` says who ended the drain",
                    "{host} 已不在维护中，请不要关闭它。`rocketmq-agent history` 显示是谁结束了维护"
                ));
            }
            let Ok(report) = status::of_agent(self.agent).await else { continue };
            if !masters.iter().all(|group| status::instance_of(&report, group, host).is_some_and(is_fenced)) {
                fenced = Instant::now();
            }
            let alone = |(group, master): &(&BrokerName, &HostName)| {
                status::instance_of(&report, group, master).is_some_and(|it| it.sync_lowered == Some(true))
            };
            let mut is_drained = fenced.elapsed() >= ROUTES_AGE && slaves.iter().all(alone);
            for group in &masters {
                is_drained &= is_still(&mut puts, &report, group, host)
                    || fenced.elapsed() >= WITH_BACKLOG && matches!(self.backlog(topology, group).await, Ok(Some(_)));
            }
            if is_drained {
                return Ok(());
            }
            if began.elapsed() > PATIENCE {
                bail!(text!(
                    "{host} is drained, but still in use: see `rocketmq-agent status`",
                    "{host} 已在维护中，但仍有程序在使用它：`rocketmq-agent status` 会说明是什么"
                ));
            }
        }
    }
}

/// Describes what a drain means for clients. Returns whether some cannot send meanwhile.
fn effects(document: &Document, topology: &Topology, host: &HostName) -> anyhow::Result<bool> {
    let placement = document.placement();
    let stays = |other: &HostName| other != host && !placement.drained.contains_key(other);
    let has_others = placement.brokers.iter().any(|seat| seat.broker_id == MASTER_ID && stays(&seat.host));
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

/// Returns whether a master has left the routes because its host is drained.
fn is_fenced(master: &InstanceReport) -> bool {
    master.reasons.iter().any(|it| DRAINED.is(it)) && !master.warnings.iter().any(|it| FENCE_PENDING.is(it))
}

/// Returns whether a master has received no message for a while.
pub(super) fn is_still(
    puts: &mut BTreeMap<BrokerName, (f64, Instant)>,
    report: &ClusterReport,
    group: &BrokerName,
    host: &HostName,
) -> bool {
    let Some(now) = status::instance_of(report, group, host).and_then(|it| it.figures.get(PUTS)).copied() else {
        return false;
    };
    let since = puts.entry(group.clone()).or_insert((now, Instant::now()));
    if since.0 != now {
        *since = (now, Instant::now());
    }
    since.1.elapsed() >= STILL
}
