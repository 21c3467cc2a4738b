//! The committed cluster, for commands that change its members: what they show before a person agrees, the commits, and
//! what follows on the hosts.

use super::{
    super::{
        apply::{self, all_can_read, author, unwrapped},
        changes, exit_code,
        language::{complain, safe, say},
        question::{asked, typed},
        status,
    },
    How,
};
use crate::{
    config::settings::Settings,
    control::{Apply, Client, ClusterConfig, Held},
    sync::{Voters, proposal},
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    admission::finding::PROMOTED,
    cluster_file::choices::SyncPolicy,
    health::report::InstanceReport,
    language::Text,
    operations::{
        membership::{Operation, promotions},
        waiver::Waived,
    },
    placement::timeline::Heirs,
    register::document::Document,
    topology::Mode,
    vocabulary::{BrokerName, HostName, Role},
};
use std::{
    collections::BTreeSet,
    io::{self, Write},
    net::SocketAddr,
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// How long to wait for a new master to serve. After that, `status` shows the cause.
const PATIENCE: Duration = Duration::from_secs(300);
const BETWEEN: Duration = Duration::from_secs(1);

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
    fn refusal(&self, lost: Option<&HostName>) -> anyhow::Result<Option<ExitCode>> {
        let agrees = match lost {
            Some(_) if self.planned.yes && !self.accept_loss => {
                complain(text!(
                    "a host does not answer. Use --accept-loss to give up the messages that only it has",
                    "有一台主机没有回答：--accept-loss 表示可以放弃它的消息"
                ));
                return Ok(Some(exit_code::code(exit_code::USAGE)));
            }
            _ if self.planned.yes => true,
            Some(lost) => typed(
                text!("type {lost} if that host is switched off", "如果那台主机已经关机，请输入 {lost}"),
                lost.as_str(),
            )?,
            None => asked(text!("do it", "执行"))?,
        };
        if !agrees {
            complain(text!("nothing was changed", "什么也没有改变"));
        }
        Ok((!agrees).then(|| exit_code::code(exit_code::FAILED)))
    }
}

/// Returns the document in force.
pub(super) async fn newest(client: &Client) -> anyhow::Result<Held> {
    let held = client.documents().await?.pop();
    held.context(text!("the hosts have not agreed on a first document yet", "各主机还没有就第一份文件达成一致"))
}

/// The committed cluster, and which of its hosts answer.
pub struct Committed {
    /// This host.
    pub me: HostName,
    pub client: Client,
    pub agent: SocketAddr,
    pub held: Held,
    pub hosts: BTreeSet<HostName>,
    pub silent: BTreeSet<HostName>,
}

impl Committed {
    pub async fn read(settings: &Settings) -> anyhow::Result<Self> {
        let client = Client::new(settings.control_socket.clone());
        if let Some(instead) = client.source().await?.and_then(|source| source.instead) {
            bail!(text!("nothing was changed: {instead}", "什么也没有改变：{instead}"));
        }
        let held = newest(&client).await?;
        let ClusterConfig { seen_from: me, hosts: asked } = client.status().await?;
        all_can_read(&asked)?;
        let silent = asked.iter().filter(|it| it.state.is_none()).map(|it| it.host.clone()).collect();
        let hosts = asked.into_iter().map(|it| it.host).collect();
        Ok(Self { me, client, agent: status::own_agent(settings), held, hosts, silent })
    }

    /// Returns whether a host of the cluster answers.
    pub fn answers(&self, host: &HostName) -> bool {
        self.hosts.contains(host) && !self.silent.contains(host)
    }

    /// Refuses a change while a host is silent.
    pub fn all_answer(&self) -> anyhow::Result<()> {
        if let Some(silent) = self.silent.first() {
            bail!(text!("nothing was changed: {silent} does not answer", "没有做任何更改：{silent} 没有回答"));
        }
        Ok(())
    }

    /// Returns for each of these groups the slave whose log reaches furthest. It has every message that any slave has. A
    /// store of an earlier timeline may be longer, but lacks what came after it. Groups of which no slave answers are left
    /// out.
    pub async fn heirs(&self, groups: impl IntoIterator<Item = &BrokerName>) -> anyhow::Result<Heirs> {
        let report = status::of_agent(self.agent).await?;
        let placement = self.held.document().placement();
        let longest = |group: &BrokerName| {
            let slaves = placement.slaves(group).filter(|slave| self.answers(&slave.host));
            let known =
                slaves.filter_map(|slave| Some((status::instance_of(&report, group, &slave.host)?, &slave.host)));
            let longest = known.max_by_key(|(it, _)| (it.timeline, it.in_sync_at.is_some(), it.max_offset));
            longest.map(|(_, host)| (group.clone(), host.clone()))
        };
        Ok(groups.into_iter().filter_map(longest).collect())
    }

    /// Returns who votes on a change. Two config hosts cannot decide anything while one of them is lost, so that one is
    /// left out.
    fn voters(&self, lost: Option<&HostName>, operation: &Operation) -> Voters {
        let all = self.held.document().config_hosts();
        let answering = all.iter().filter(|host| !self.silent.contains(*host)).count();
        let without = lost.filter(|lost| answering * 2 <= all.len() && all.contains(*lost));
        let later = match operation {
            // The new host holds nothing yet, and nobody should have to wait for it.
            Operation::Replace { lost, by, .. } if by != lost => BTreeSet::from([by.clone()]),
            _ => BTreeSet::new(),
        };
        // A new host, or one that was left out while it was away, votes again once it answers.
        let with = &self.hosts - &self.silent;
        Voters { without: without.into_iter().cloned().collect(), with, later }
    }

    pub async fn change(mut self, operation: Operation, lost: Option<HostName>, how: How) -> anyhow::Result<ExitCode> {
        let next = proposal::after(&self.held, &operation).map_err(unwrapped)?;
        let before = self.held.document();
        let promoted: Vec<(BrokerName, HostName)> = promotions(before.placement(), &next.placement)
            .map(|(group, timeline)| (group.clone(), timeline.from.clone()))
            .collect();
        for (group, host) in &promoted {
            say(text!(
                "{group}: {host} becomes its master, with all messages that it has",
                "{group}：{host} 将成为它的主节点，带着它已有的全部消息"
            ))?;
        }
        match &lost {
            _ if promoted.is_empty() => {}
            Some(lost) => say(given_up(lost, before))?,
            None => say(text!(
                "the old master stops first, and the new master copies its last messages: none is lost",
                "主节点先停止，新的主节点取回它缺少的内容：不会丢失消息"
            ))?,
        }
        if lost.is_some() {
            self.are_lost(&promoted).await?;
        }
        self.can_take_over(&promoted, Waived { stale: how.accept_stale, lost_topics: how.accept_lost_topics }).await?;
        let shown = changes::between(before, &next)?;
        write!(io::stdout(), "{}", safe(&shown))?;
        if how.planned.dry_run {
            return Ok(exit_code::code(exit_code::CHANGES_PENDING));
        }
        if let Some(code) = how.refusal(lost.as_ref())? {
            return Ok(code);
        }
        if lost.is_some() && !how.planned.yes {
            // The host may have come back while the question was open.
            self.are_lost(&promoted).await?;
        }
        if let (None, Operation::Replace { lost: leaving, .. }) = (&lost, &operation) {
            // Its masters hand over first, so that nothing is lost that only they have. An interrupted command starts
            // again here.
            self.finish_hand_overs(leaving).await?;
            self.hand_over(promoted, &how.planned.message).await?;
            if proposal::after(&self.held, &operation).map_err(unwrapped)?.text == self.held.document().text() {
                return Ok(exit_code::code(exit_code::OK));
            }
            self.commit(operation, None, &how.planned.message).await?;
            return Ok(exit_code::code(exit_code::OK));
        }
        if let [(group, _)] = &promoted[..]
            && how.fences
        {
            self.fence(group, false, &how.planned.message).await?;
        }
        let is_uneven = lost.is_some() && !promoted.is_empty();
        self.commit(operation, lost, &how.planned.message).await?;
        let code = self.until_promoted(promoted, false).await?;
        if is_uneven {
            say(text!(
                "once all hosts are in sync, `rocketmq-agent cluster rebalance` spreads the masters again",
                "所有主机都同步之后，`rocketmq-agent cluster rebalance` 会重新分散主节点"
            ))?;
        }
        Ok(code)
    }

    /// Promotes slaves, one group after the other, so that the other groups take the sends meanwhile.
    pub async fn hand_over(&mut self, promoted: Vec<(BrokerName, HostName)>, message: &str) -> anyhow::Result<()> {
        for (group, to) in promoted {
            let promote = Operation::Promote { group: group.clone(), to: Some(to.clone()), is_lost: false };
            self.commit(promote, None, message).await?;
            self.until_promoted(vec![(group, to)], true).await?;
        }
        Ok(())
    }

    /// Commits an operation, and waits until the hosts that answer work from it.
    pub async fn commit(&mut self, operation: Operation, lost: Option<HostName>, message: &str) -> anyhow::Result<()> {
        let voters = self.voters(lost.as_ref(), &operation);
        let apply = Apply { operation: Some(operation), voters, ..self.edited(String::new(), message) };
        self.send(apply, lost).await
    }

    /// Returns the request for an edited cluster file.
    pub fn edited(&self, text: String, message: &str) -> Apply {
        Apply {
            base: Some(self.held.mark().hash),
            text,
            author: author(),
            message: message.to_owned(),
            voters: Voters::default(),
            confirm_within: None,
            operation: None,
        }
    }

    /// Commits a change, and waits until the hosts that answer work from it.
    pub async fn send(&mut self, apply: Apply, lost: Option<HostName>) -> anyhow::Result<()> {
        let absent = &apply.voters.later | &lost.into_iter().collect();
        apply::send(&self.client, &apply, &absent).await?;
        self.held = newest(&self.client).await?;
        Ok(())
    }

    /// Reports for each group when its new master serves, and before that what it waits for. With `takes_sends`, the
    /// master must also accept sends.
    pub async fn until_promoted(
        &self,
        mut promoted: Vec<(BrokerName, HostName)>,
        takes_sends: bool,
    ) -> anyhow::Result<ExitCode> {
        let (began, mut said) = (Instant::now(), BTreeSet::new());
        while !promoted.is_empty() && began.elapsed() < PATIENCE {
            sleep(BETWEEN).await;
            // An agent that is switching to another file has nothing to show.
            let Ok(report) = status::of_agent(self.agent).await else { continue };
            let mut waiting = Vec::new();
            for (group, host) in promoted {
                let instance = status::instance_of(&report, &group, &host);
                let settles = |it: &InstanceReport| takes_sends && it.reasons.iter().any(|cause| PROMOTED.is(cause));
                if instance.is_some_and(|it| it.role == Role::Master && it.answers && !settles(it)) {
                    say(text!("{group}: {host} is its master", "{group}：{host} 是它的主节点"))?;
                    continue;
                }
                let cause = instance.filter(|it| it.pid.is_none() || settles(it)).and_then(|it| it.reasons.first());
                if let Some(cause) = cause.filter(|cause| said.insert((group.clone(), cause.id.clone()))) {
                    say(text!("{group}: {}", "{group}：{}", cause.what))?;
                }
                waiting.push((group, host));
            }
            promoted = waiting;
        }
        match promoted.first() {
            None => Ok(exit_code::code(exit_code::OK)),
            Some((group, host)) => {
                bail!(text!(
                    "{group} has no master on {host} yet; `rocketmq-agent explain` there says why",
                    "{group} 在 {host} 上还没有主节点；在那里运行 `rocketmq-agent explain` 查看原因"
                ))
            }
        }
    }
}
