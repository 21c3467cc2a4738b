//! `group add`, `group remove`, `group recommission`, `host add` and `host remove`: the cluster grows or shrinks. Each
//! command edits the committed cluster file, so nobody has to.

use super::{AddHost, NewGroups, RemoveGroup, RemoveHost};
use crate::{
    cli::{
        apply::all_speak,
        exit_code,
        language::say,
        operation::{Committed, Planned, Verdict},
    },
    lifecycle::control::Apply,
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    cluster_file::{with_groups, with_host, with_topics_from, without_host},
    health::fence::Fence,
    language::Text,
    operations::{
        conversion::with_broker_host,
        membership::{Operation, OperationError},
        precedence,
        preview::Request,
        step::{Amendment, Edit},
    },
    register::{document::intent::Aim, protocol::Protocol},
    vocabulary::BrokerName,
};
use std::process::ExitCode;

const UNREADABLE: Text = Text::fixed(
    "this command cannot edit the cluster file: edit it by hand, and apply it",
    "这个命令无法编辑集群文件：请手工编辑，然后应用",
);

impl Committed {
    pub async fn add_group(mut self, new: NewGroups) -> anyhow::Result<ExitCode> {
        let report = self.report().await?;
        if let Some((_, master)) = report.instances().find(|(_, it)| it.fences.contains(&Fence::New)) {
            let name = format!("add-{}", master.instance);
            if let Some(code) = Self::joins(&name, &new.how)? {
                return Ok(code);
            }
            self.watch(&name, |sight| Ok(Verdict::over_if(sight.operation.is_none()))).await?;
            return Ok(exit_code::code(exit_code::OK));
        }
        let document = self.document();
        let text = with_groups(document.text(), document.placement().groups() + 1).context(UNREADABLE)?;
        let ended = self.grow(text, new).await?;
        Ok(ended.unwrap_or(exit_code::code(exit_code::OK)))
    }

    pub async fn add_host(mut self, add: AddHost) -> anyhow::Result<ExitCode> {
        let AddHost { host, address, zone, groups } = add;
        if self.topology()?.host(&host).is_some() {
            return Err(OperationError::KnownHost(host).into());
        }
        let mut text = with_host(self.held.document().text(), &host, &address, zone.as_ref()).context(UNREADABLE)?;
        if self.topology()?.mode.has_controllers() {
            text = with_broker_host(&text, &host).context(UNREADABLE)?;
        }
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
        self.is_free()?;
        let before = self.held.document().placement().group_names();
        let from: Vec<BrokerName> = match new.from {
            Some(group) if before.contains(&group) => vec![group],
            Some(group) => bail!(text!("there is no broker group {group}", "没有 broker 组 {group}")),
            None => before.iter().copied().cloned().collect(),
        };
        let next = self.edited(text.clone())?;
        for group in next.placement.group_names().difference(&before) {
            all_speak(&self.hosts, Protocol::FENCES)?;
            text = with_topics_from(&text, group, &from).context(UNREADABLE)?;
            say(text!("{group} accepts messages when it has its topics", "{group} 得到主题之后才接收消息"))?;
        }
        self.preview(&self.edited(text.clone())?)?;
        if let Some(code) = new.how.ends_here()? {
            return Ok(Some(code));
        }
        self.send(Apply { text, message: new.how.message, ..Apply::default() }, None).await.map(|()| None)
    }

    /// Hands the host's masters over, and takes the host out of the cluster file. The other hosts get new slaves for its groups.
    pub async fn remove_host(self, remove: RemoveHost) -> anyhow::Result<ExitCode> {
        let RemoveHost { host, how } = remove;
        if let Some(intent) = self.running(&format!("remove-host-{host}")) {
            return self.follow(intent, &how).await;
        }
        let topology = self.topology()?;
        if topology.host(&host).is_some() {
            let text = without_host(self.document().text(), &host).context(UNREADABLE)?;
            if topology.mode.has_controllers() {
                // Too few hosts may be left for the controllers, or for the members of a group.
                self.edited(text)?;
            }
        }
        self.perform(Request::RemoveHost(host), how.into()).await
    }

    pub async fn recommission(mut self, group: BrokerName, how: Planned) -> anyhow::Result<ExitCode> {
        let (operation, document) = (Operation::Recommission { group: group.clone() }, self.document());
        operation.carried_out(document.text(), &self.topology()?, document.placement())?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        let stays = text!("{group} stays, and accepts messages again", "{group} 保留下来，重新接收消息");
        let start = Aim::Start(Some(group.clone())).name();
        match self.running(&format!("remove-group-{group}")) {
            Some(intent) => self.amend(precedence::ending(self.document(), &intent, &stays)).await?,
            None if self.running(&start).is_some() => {}
            None => self.commit(operation, None, &how.message).await?,
        }
        if let Some(intent) = self.running(&start) {
            say(text!(
                "{group} stays, and accepts messages when its brokers have started",
                "{group} 保留下来，它的 broker 启动后重新接收消息"
            ))?;
            return self.until_ended(intent).await;
        }
        say(stays)?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Lets clients send to other groups. The agents wait until everything on this one was read, and stop its brokers.
    pub async fn remove_group(mut self, remove: RemoveGroup) -> anyhow::Result<ExitCode> {
        let RemoveGroup { group, leave_unread, how } = remove;
        let (document, aim) =
            (self.document().clone(), Aim::RemoveGroup { group: group.clone(), leave_unread, is_read: false });
        if let Some(intent) = self.running(&aim.name()) {
            if leave_unread && matches!(intent.aim, Aim::RemoveGroup { leave_unread: false, is_read: false, .. }) {
                if let Some(code) = how.ends_here()? {
                    return Ok(code);
                }
                let (name, message) = (aim.name(), format!("{} --leave-unread", aim.name()).into());
                let intents = precedence::with(&document, &name, |it| it.aim = aim);
                self.amend(Amendment { edit: Edit::Nothing, intents, message }).await?;
            }
            return self.follow(intent, &how).await;
        }
        self.perform(Request::RemoveGroup { group, leave_unread }, how.into()).await
    }
}
