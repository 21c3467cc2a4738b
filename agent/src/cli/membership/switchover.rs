//! Planned changes of placed masters. The master's own agent drains it first, in a turn of the roll-out, so no send is
//! under way when both members stop. If no promotion follows, that agent restores the master by itself.

use super::{Committed, Planned};
use crate::{
    cli::{
        apply::{all_can_fence, author},
        exit_code,
        language::say,
        orders::so_far,
    },
    control::Ordered,
    tasks::rollout::{ByHand, Progress, Wanted},
};
use anyhow::bail;
use rocketmq_agent_domain::{
    operations::{balance::balance, waiver::Waived},
    vocabulary::{BrokerName, HostName},
};
use std::process::ExitCode;

impl Committed {
    /// Spreads the masters over the hosts again.
    pub async fn rebalance(mut self, how: Planned) -> anyhow::Result<ExitCode> {
        let promoted = balance(self.held.document().placement());
        if promoted.is_empty() {
            say(text!("no host has more than its share of the masters", "没有主机的主节点多于它应有的份额"))?;
            return Ok(exit_code::code(exit_code::OK));
        }
        self.all_answer()?;
        for (group, host) in &promoted {
            say(text!(
                "{group}: {host} becomes its master, with all messages that it has",
                "{group}：{host} 将成为它的主节点，带着它已有的全部消息"
            ))?;
        }
        self.can_take_over(&promoted, Waived::default()).await?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        self.switch_over(promoted, &how.message).await?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Drains the master of each group and promotes the slave on that host, one group after the other.
    pub async fn switch_over(&mut self, promoted: Vec<(BrokerName, HostName)>, message: &str) -> anyhow::Result<()> {
        for (done, (group, to)) in promoted.into_iter().enumerate() {
            // The group before may need a moment until it is ready.
            self.fence(&group, done > 0, message).await?;
            self.hand_over(vec![(group, to)], message).await?;
        }
        Ok(())
    }

    /// Waits until no client sends to a group's master, and its slave has everything. With `wait`, it also waits while the
    /// cluster cannot spare the master.
    pub async fn fence(&self, group: &BrokerName, wait: bool, message: &str) -> anyhow::Result<()> {
        let placement = self.held.document().placement();
        // Clients have left a drained host already. They cannot leave the only master.
        let can_leave = |host: &&HostName| placement.groups() > 1 && !placement.drained.contains_key(*host);
        let Some(host) = placement.master(group).filter(can_leave) else { return Ok(()) };
        all_can_fence(&self.client.status().await?.hosts)?;
        let wanted = Wanted { instance: group.into(), verb: ByHand::HandOver, now: false, wait, to: None };
        let order = Ordered { wanted, author: author(), message: message.to_owned(), both: true };
        let why = match self.client.order(Some(host), &order, |progress| drop(say(so_far(progress)))).await? {
            Some(Progress::Done(words)) => return Ok(say(words)?),
            Some(refused) => so_far(&refused),
            None => text!("the agent on {host} has stopped", "{host} 上的 agent 已停止"),
        };
        bail!(text!(
            "{group} keeps its master: {why}. `rocketmq-agent group promote {group}` changes it without a drain",
            "{group} 的主节点保持不变：{why}。`rocketmq-agent group promote {group}` 不排空就更换主节点"
        ))
    }
}
