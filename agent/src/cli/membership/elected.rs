//! `group switchover` and `cluster rebalance` where the controllers elect the masters. The agent of the present master
//! sends its clients to the other groups, and then has another member elected.

use super::{
    super::{exit_code, language::say, orders::Order, place::Place, status},
    Committed, Planned,
};
use crate::{config::settings::Settings, tasks::rollout::ByHand};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    health::cluster::ClusterReport,
    operations::balance::{Running, spread},
    topology::Mode,
    vocabulary::{BrokerName, HostName, Role},
};
use std::process::ExitCode;

impl Committed {
    /// Returns the mode of the cluster.
    pub fn mode(&self) -> anyhow::Result<Mode> {
        Ok(self.topology()?.mode)
    }

    /// Gives a group another master: the member on `to`, or any other one.
    pub async fn switch_elected(
        &self,
        settings: Settings,
        group: BrokerName,
        to: Option<HostName>,
        how: Planned,
    ) -> anyhow::Result<ExitCode> {
        let running = self.running().await?;
        let found = running.into_iter().find(|(name, ..)| *name == group);
        let (_, master, others) = found.with_context(|| {
            text!("nothing was changed: {group} has no master", "什么也没有改变：{group} 没有主节点")
        })?;
        let to = match to {
            Some(to) if to == master => {
                say(text!("{group}: {to} is its master", "{group}：{to} 是它的主节点"))?;
                return Ok(exit_code::code(exit_code::OK));
            }
            Some(to) if !others.contains(&to) => {
                bail!(text!(
                    "nothing was changed: {to} has no member of {group} that is ready",
                    "什么也没有改变：{to} 上没有 {group} 的已就绪成员"
                ))
            }
            to => to.or_else(|| others.first().cloned()),
        };
        let to = to.with_context(|| {
            text!(
                "nothing was changed: no other member of {group} is ready",
                "什么也没有改变：{group} 没有其他已就绪的成员"
            )
        })?;
        self.elect_all(settings, vec![(group, to)], how).await
    }

    /// Spreads the masters over the hosts again.
    pub async fn rebalance_elected(&self, settings: Settings, how: Planned) -> anyhow::Result<ExitCode> {
        let moves = spread(self.running().await?);
        if moves.is_empty() {
            say(text!("no host has more than its share of the masters", "没有主机的主节点多于它应有的份额"))?;
            return Ok(exit_code::code(exit_code::OK));
        }
        self.elect_all(settings, moves, how).await
    }

    /// Has these members elected, one after the other, so that the other groups take the sends meanwhile.
    async fn elect_all(
        &self,
        settings: Settings,
        moves: Vec<(BrokerName, HostName)>,
        how: Planned,
    ) -> anyhow::Result<ExitCode> {
        for (group, host) in &moves {
            say(text!(
                "{group}: {host} becomes its master, with all messages that it has",
                "{group}：{host} 将成为它的主节点，带着它已有的全部消息"
            ))?;
        }
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        for (group, to) in moves {
            let running = self.running().await?;
            let master = running.into_iter().find(|(name, ..)| *name == group).map(|(_, master, _)| master);
            let place = Place { host: master, instance: (&group).into() };
            let (message, to) = (how.message.clone(), Some(to));
            let order = Order { instances: vec![place], now: false, wait: true, message, to };
            order.run(ByHand::HandOver, settings.clone()).await?;
        }
        Ok(exit_code::code(exit_code::OK))
    }

    /// Returns the groups that have a master, with the hosts of their other members that are ready.
    async fn running(&self) -> anyhow::Result<Vec<Running>> {
        if self.mode()?.is_raft() {
            bail!(text!(
                "nothing was changed: in mode dledger, the members of a group elect their master themselves",
                "什么也没有改变：在 dledger 模式下，组的成员自己选举主节点"
            ));
        }
        let report = status::of_agent(self.agent).await?;
        let groups = self.held.document().placement().group_names();
        Ok(groups.into_iter().filter_map(|group| running(&report, group.clone())).collect())
    }
}

fn running(report: &ClusterReport, group: BrokerName) -> Option<Running> {
    let members = report.hosts.iter().filter_map(|view| {
        let member = status::instance_of(report, &group, &view.host)?;
        Some((member, view.host.clone()))
    });
    let (masters, others): (Vec<_>, Vec<_>) = members.partition(|(member, _)| member.role == Role::Master);
    let (_, master) = masters.into_iter().next()?;
    let others = others.into_iter().filter(|(member, _)| member.is_ready()).map(|(_, host)| host).collect();
    Some((group, master, others))
}
