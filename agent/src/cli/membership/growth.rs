//! `group add`, `group remove`, `group recommission`, `host add` and `host remove`: the cluster grows or shrinks. Each command edits the
//! committed cluster file, so nobody has to.

use super::{AddHost, NewGroups, Planned, RemoveGroup, RemoveHost, committed::Committed, drain::is_still};
use crate::{
    cli::{
        apply::{all_can_fence, unwrapped},
        changes, exit_code,
        language::{safe, say},
        orders::Order,
        place::Place,
        status, unread,
    },
    config::settings::Settings,
    sync::proposal,
    tasks::rollout::ByHand,
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    cluster_file::{choices::SyncPolicy, with_groups, with_host, with_topics_from, without_host},
    language::Text,
    operations::membership::{Operation, OperationError},
    operations::waiver::Waived,
    placement::drained::Drained,
    rollout::ROUTES_AGE,
    vocabulary::{BrokerName, HostName},
};
use std::{
    collections::BTreeMap,
    io::{self, Write},
    path::Path,
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// Time between two counts of unread messages. Each asks the broker once per queue.
const BETWEEN: Duration = Duration::from_secs(5);
const UNREADABLE: Text = Text::fixed(
    "this command cannot edit the cluster file: edit it by hand, and apply it",
    "这个命令无法编辑集群文件：请手工编辑，然后应用",
);

impl Committed {
    pub async fn add_group(mut self, new: NewGroups) -> anyhow::Result<ExitCode> {
        let document = self.held.document();
        let text = with_groups(document.text(), document.placement().groups() + 1).context(UNREADABLE)?;
        let ended = self.grow(text, new).await?;
        Ok(ended.unwrap_or(exit_code::code(exit_code::OK)))
    }

    pub async fn add_host(mut self, add: AddHost) -> anyhow::Result<ExitCode> {
        let AddHost { host, address, zone, groups } = add;
        if self.topology()?.host(&host).is_some() {
            return Err(OperationError::KnownHost(host).into());
        }
        let text = with_host(self.held.document().text(), &host, &address, zone.as_ref()).context(UNREADABLE)?;
        if let Some(code) = self.grow(text, groups).await? {
            return Ok(code);
        }
        say(text!(
            "install the package on {host}; docs/operate/scale.md has the next steps",
            "在 {host} 上安装软件包；后续步骤见 docs/operate/scale.md"
        ))?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Commits a larger cluster, in which each new group knows where its topics come from.
    async fn grow(&mut self, mut text: String, new: NewGroups) -> anyhow::Result<Option<ExitCode>> {
        let before = self.held.document().placement().group_names();
        let from: Vec<BrokerName> = match new.from {
            Some(group) if before.contains(&group) => vec![group],
            Some(group) => bail!(text!("there is no broker group {group}", "没有 broker 组 {group}")),
            None => before.iter().copied().cloned().collect(),
        };
        let next = proposal::cluster(&self.held, Path::new("cluster.toml"), text.clone()).map_err(unwrapped)?;
        for group in next.placement.group_names().difference(&before) {
            all_can_fence(&self.client.status().await?.hosts)?;
            text = with_topics_from(&text, group, &from).context(UNREADABLE)?;
            say(text!(
                "{group} accepts messages when it has its topics. Older agents cannot read a file with topics_from",
                "{group} 得到主题之后才接收消息。较旧的 agent 读不懂含有 topics_from 的文件"
            ))?;
        }
        self.edit(text, &new.how).await
    }

    /// Hands the host's masters over, and takes the host out of the cluster file. The other hosts get new slaves for its groups.
    pub async fn remove_host(mut self, remove: RemoveHost) -> anyhow::Result<ExitCode> {
        let RemoveHost { host, how } = remove;
        let (topology, placement) = (self.topology()?, self.held.document().placement().clone());
        if topology.host(&host).is_none() {
            return Err(OperationError::UnknownHost(host).into());
        }
        let masters: Vec<BrokerName> = placement.masters_on(&host).cloned().collect();
        if !masters.is_empty() && !self.answers(&host) {
            bail!(text!(
                "nothing was changed: {host} does not answer; use `rocketmq-agent host replace` for a lost host",
                "没有做任何更改：{host} 没有回答；`rocketmq-agent host replace` 让另一台主机接替它"
            ));
        }
        if topology.needs_every_slave() && topology.sync == SyncPolicy::Strict {
            bail!(text!(
                "nothing was changed: with broker.sync = \"strict\", masters acknowledge nothing until their new slaves have all messages. Set it to \"available\" first",
                "没有做任何更改：broker.sync = \"strict\" 时，在新的从节点拥有全部消息之前，主节点不确认任何消息。请先把它设为 \"available\""
            ));
        }
        // Masters stop waiting for the slaves of this host before those stop.
        let drained = Drained { why: how.message.clone(), ..Drained::default() };
        let drain = Operation::Drain { host: host.clone(), drained, force: false };
        drain.carried_out(self.held.document().text(), &topology, &placement)?;
        let mut promoted = Vec::new();
        for group in masters {
            let Some(slave) = placement.members(&group).find(|seat| seat.host != host) else {
                bail!(text!(
                    "nothing was changed: only {host} has the messages of {group}; run `rocketmq-agent group remove {group}` first",
                    "没有做任何更改：只有 {host} 有 {group} 的消息；请先运行 `rocketmq-agent group remove {group}`"
                ));
            };
            say(text!(
                "{group}: {} becomes its master, with all messages that it has",
                "{group}：{} 将成为它的主节点，带着它已有的全部消息",
                slave.host
            ))?;
            let host = slave.host.clone();
            promoted.push((group, host));
        }
        self.can_take_over(&promoted, Waived::default()).await?;
        // The file of before the promotions is the file after them.
        let text = without_host(self.held.document().text(), &host).context(UNREADABLE)?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        self.finish_hand_overs(&host).await?;
        self.switch_over(promoted, &how.message).await?;
        self.commit(drain, None, &how.message).await?;
        self.until_drained(&topology, &host).await?;
        let agreed = Planned { yes: true, ..how };
        self.edit(text, &agreed).await?;
        say(text!(
            "{host} is out of the cluster; run `rocketmq-agent remove` on it",
            "{host} 已离开集群；请在它上面运行 `rocketmq-agent remove`"
        ))?;
        Ok(exit_code::code(exit_code::OK))
    }

    pub async fn recommission(mut self, group: BrokerName, how: Planned) -> anyhow::Result<ExitCode> {
        let (operation, document) = (Operation::Recommission { group: group.clone() }, self.held.document());
        operation.carried_out(document.text(), &self.topology()?, document.placement())?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        self.commit(operation, None, &how.message).await?;
        say(text!("{group} stays, and accepts messages again", "{group} 保留下来，重新接收消息"))?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Lets clients send to other groups, waits until everything on this one was read, and stops its brokers. Typed again after an
    /// interruption, it continues.
    pub async fn remove_group(mut self, settings: Settings, remove: RemoveGroup) -> anyhow::Result<ExitCode> {
        let RemoveGroup { group, leave_unread, how } = remove;
        let (document, topology) = (self.held.document().clone(), self.topology()?);
        let retire = Operation::Retire { group: group.clone(), why: how.message.clone() };
        retire.carried_out(document.text(), &topology, document.placement())?;
        say(text!(
            "{group}: clients send to the other groups, and its brokers stop when its messages are consumed",
            "{group}：客户端发送到其他组，全部读完后它的 broker 停止"
        ))?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        if !document.placement().retiring.contains_key(&group) {
            self.commit(retire, None, &how.message).await?;
        }
        self.until_read(&group, leave_unread).await?;
        let hosts: Vec<HostName> = document.placement().members(&group).map(|seat| seat.host.clone()).collect();
        let place = |host: &HostName| Place { host: Some(host.clone()), instance: (&group).into() };
        let message = how.message.clone();
        let stop = Order { instances: hosts.iter().map(place).collect(), now: true, wait: false, message, to: None };
        if stop.run(ByHand::Stop, settings).await? != exit_code::code(exit_code::OK) {
            return Ok(exit_code::code(exit_code::FAILED));
        }
        self.commit(Operation::RemoveGroup { group: group.clone() }, None, &how.message).await?;
        let hosts = hosts.iter().map(HostName::as_str).collect::<Vec<_>>().join(", ");
        say(text!(
            "{group} is out of the cluster; its store is kept on {hosts}",
            "{group} 已离开集群；它的存储保留在 {hosts}"
        ))?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Waits until nobody sends to a group, and nothing on it is unread.
    async fn until_read(&self, group: &BrokerName, leave_unread: bool) -> anyhow::Result<()> {
        let (topology, placement) = (self.topology()?, self.held.document().placement());
        let master = placement.master(group).with_context(|| text!("{group} has no master", "{group} 没有主节点"))?;
        say(text!("waiting for clients to refresh their routes (every 30 s)", "等待客户端刷新路由（每 30 秒一次）"))?;
        let (began, mut puts, mut said, mut is_read) = (Instant::now(), BTreeMap::new(), Text::default(), false);
        loop {
            sleep(BETWEEN).await;
            let Ok(report) = status::of_agent(self.agent).await else { continue };
            if !is_still(&mut puts, &report, group, master) || began.elapsed() < ROUTES_AGE {
                continue;
            }
            if leave_unread {
                return Ok(());
            }
            let unknown = || text!("cannot count the unread messages of {group}", "无法统计 {group} 上未读的消息");
            let mut found = unread::unread_on(group, &topology, placement).await.with_context(unknown)?;
            if found.is_empty() {
                found = unread::never_read(group, &topology, placement).await.with_context(unknown)?;
            }
            match unread::in_words(group, &found) {
                // A delayed message that became due between two questions is in neither answer.
                None if is_read => return Ok(()),
                None => is_read = true,
                Some(words) => {
                    is_read = false;
                    if words != said {
                        say(&words)?;
                        said = words;
                    }
                }
            }
        }
    }

    /// Shows what an edited cluster file changes, asks, and commits it. Returns the exit status if nothing was committed.
    async fn edit(&mut self, text: String, how: &Planned) -> anyhow::Result<Option<ExitCode>> {
        let next = proposal::cluster(&self.held, Path::new("cluster.toml"), text.clone()).map_err(unwrapped)?;
        let shown = changes::between(self.held.document(), &next)?;
        write!(io::stdout(), "{}", safe(&shown))?;
        if let Some(code) = how.ends_here()? {
            return Ok(Some(code));
        }
        let apply = self.edited(text, &how.message);
        self.send(apply, None).await?;
        Ok(None)
    }
}
