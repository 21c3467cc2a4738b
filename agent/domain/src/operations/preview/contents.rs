//! Changes of what a cluster consists of: the removal of a group, and another release.

use super::{Draft, Halt, Plan, all_speak, is_free};
use crate::{
    health::service::Service,
    language::Text,
    operations::{
        membership::Operation,
        stages::stages,
        step::Edit,
        upgrade::{trial, unhealthy, unsettled},
    },
    placement::{Placement, PlacementError},
    register::{
        document::intent::{Aim, Upgrade},
        protocol::Protocol,
    },
    rocketmq::acl::Generation,
    vocabulary::BrokerName,
};

/// Returns the edit that is committed together with a previewed intent. `why` is the person's reason.
pub fn first_edit(aim: &Aim, placement: &Placement, why: &str) -> Edit {
    match aim {
        Aim::RemoveGroup { group, .. } => {
            Edit::Operation(Operation::Retire { group: group.clone(), why: why.to_owned() })
        }
        Aim::Upgrade(upgrade) => {
            let first = stages(upgrade, placement).into_iter().flatten().next();
            first.map_or(Edit::Nothing, |stage| Edit::File(stage.text, Some(trial(upgrade, placement))))
        }
        _ => Edit::Nothing,
    }
}

impl Draft<'_> {
    pub(super) fn remove_group(&mut self, group: &BrokerName, leave_unread: bool) -> Result<Plan, Halt> {
        if self.placement.conversion.is_some() {
            return Err(Text::of(&PlacementError::HalfConverted).into());
        }
        if self.placement.has_controllers(group) {
            all_speak(self.facts.agents, Protocol::CONVERSIONS)?;
        }
        self.after(&Operation::Retire { group: group.clone(), why: String::new() })?;
        self.say(text!(
            "{group}: clients send to the other groups, and its brokers stop when its messages are consumed",
            "{group}：客户端改向其他组发送；它的消息消费完后，它的 broker 停止"
        ));
        if Service::of(self.facts.report).depends_on(group.as_str()) {
            self.say(text!(
                "warning: no other group takes sends now, so sends fail until one does",
                "警告：现在没有其他组接收消息，在有组接收之前，发送都会失败"
            ));
        }
        self.intend(Aim::RemoveGroup { group: group.clone(), leave_unread, is_read: false })
    }

    pub(super) fn upgrade(&self, upgrade: &Upgrade) -> Result<Plan, Halt> {
        is_free(self.facts.document)?;
        self.all_answer()?;
        if let Some(group) = upgrade.canary.as_ref().filter(|group| self.placement.members(group).next().is_none()) {
            return Err(text!("there is no broker group {group}", "没有 broker 组 {group}").into());
        }
        let stages = stages(upgrade, self.placement).map_err(|error| Text::of(&error))?;
        // The restarts of an interrupted upgrade are this one's.
        let continues = stages.last().is_some_and(|last| last.text == upgrade.before);
        if let Some(cause) = if continues { unhealthy(self.facts.report) } else { unsettled(self.facts.report) } {
            let why = cause.what;
            return Err(text!(
                "nothing was changed: {why}: see `rocketmq-agent status`",
                "什么也没有改变：{why}：见 `rocketmq-agent status`"
            )
            .into());
        }
        let next = Generation::for_version(upgrade.release.version);
        if upgrade.canary.is_some() && self.facts.topology.acl.as_ref().is_some_and(|acl| acl.generation != next) {
            return Err(text!(
                "nothing was changed: the two releases have different access control, and a canary would run without any. Leave out --canary",
                "没有做任何更改：两个版本的访问控制不同，金丝雀会在没有访问控制的情况下运行。请去掉 --canary"
            ).into());
        }
        self.intend(Aim::Upgrade(upgrade.clone()))
    }
}
