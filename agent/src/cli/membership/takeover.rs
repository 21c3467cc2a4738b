//! What must hold before a slave takes over from its master, and before a former master leaves.

use super::{
    Committed,
    life_signs::{self, Suspect},
};
use crate::{
    cli::{language::say, status},
    host::clock,
    rocketmq::acl,
};
use anyhow::bail;
use rocketmq_agent_domain::{
    language::Text,
    operations::waiver::Waived,
    placement::lineage::hand_overs_from,
    vocabulary::{BrokerName, HostName, Role},
};

impl Committed {
    /// Checks the slaves that are to become masters. A slave is refused if it does not answer, if it is not in sync
    /// with a running master, or if it never was in sync with an absent one.
    pub async fn can_take_over(&self, promoted: &[(BrokerName, HostName)], waived: Waived) -> anyhow::Result<()> {
        let report = status::of_agent(self.agent).await?;
        for (group, host) in promoted {
            let Some(slave) = status::instance_of(&report, group, host) else {
                bail!(text!(
                    "nothing was changed: {host} does not answer, and has the slave of {group}",
                    "没有做任何更改：{host} 没有回答，而 {group} 的从节点在它上面"
                ));
            };
            let master = self.held.document().placement().master(group);
            if master
                .and_then(|master| status::instance_of(&report, group, master))
                .is_some_and(|master| master.answers)
            {
                if !slave.is_ready() {
                    bail!(text!(
                        "nothing was changed: the slave of {group} on {host} is not in sync; `rocketmq-agent status` says when it is",
                        "没有做任何更改：{host} 上 {group} 的从节点没有同步；`rocketmq-agent status` 显示它何时同步"
                    ));
                }
                continue;
            }
            let newest = self.held.document().placement().timeline(group);
            let (whats, flags): (Vec<Text>, Vec<&str>) = waived.obstacles(slave, newest).into_iter().unzip();
            if !whats.is_empty() {
                let (what, flags) = (Text::join(&whats, "; "), flags.join(" "));
                bail!(text!(
                    "nothing was changed: the slave of {group} on {host}: {what}. Run `rocketmq-agent group promote {group} {flags}` to promote it anyway",
                    "没有做任何更改：{host} 上 {group} 的从节点：{what}。`rocketmq-agent group promote {group} {flags}` 会以它已有的内容继续"
                ));
            }
            if let Some(at) = slave.in_sync_in(newest) {
                let at = clock::in_words(at);
                say(text!(
                    "{group}: {host} last had all messages at {at}",
                    "{group}：{host} 最后一次拥有全部消息是在 {at}"
                ))?;
            }
        }
        Ok(())
    }

    /// Refuses to go on without a host while one of the masters that these slaves replace still runs.
    pub async fn are_lost(&self, promoted: &[(BrokerName, HostName)]) -> anyhow::Result<()> {
        let (topology, placement) = (self.topology()?, self.held.document().placement());
        let client = acl::client(&topology, placement, life_signs::TIMEOUT)?;
        for (group, heir) in promoted {
            let is_followed = async || {
                let report = status::of_agent(self.agent).await;
                report.is_ok_and(|report| status::instance_of(&report, group, heir).is_some_and(|it| it.is_ready()))
            };
            if let Some(suspect) = Suspect::of(&topology, placement, &client, group, heir) {
                suspect.until_lost(life_signs::PATIENCE, is_followed).await?;
            }
        }
        Ok(())
    }

    /// Waits for the promotions that an interrupted command has committed. Until a new master serves, it may need the
    /// former one on the host that leaves.
    pub async fn finish_hand_overs(&self, leaving: &HostName) -> anyhow::Result<()> {
        let report = status::of_agent(self.agent).await?;
        let serves = |group: &BrokerName, host: &HostName| {
            status::instance_of(&report, group, host).is_some_and(|it| it.role == Role::Master && it.answers)
        };
        let unfinished = hand_overs_from(self.held.document().placement(), leaving, serves);
        self.until_promoted(unfinished, true).await.map(drop)
    }
}
