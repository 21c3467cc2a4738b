//! What must hold before a slave takes over from its master.

use super::life_signs::{self, Suspect};
use crate::{
    cli::{language::say, operation::Committed},
    host::clock,
    rocketmq::acl,
};
use anyhow::bail;
use rocketmq_agent_domain::{
    language::Text,
    operations::waiver::Waived,
    vocabulary::{BrokerName, HostName},
};

impl Committed {
    /// Checks the slaves that are to become masters. A slave is refused if it does not answer, if it is not in sync
    /// with a running master, or if it never was in sync with an absent one.
    pub async fn can_take_over(&self, promoted: &[(BrokerName, HostName)], waived: Waived) -> anyhow::Result<()> {
        let report = self.report().await?;
        for (group, host) in promoted {
            let Some(slave) = report.instance(group.as_str(), host) else {
                bail!(text!(
                    "nothing was changed: {host} does not answer, and has the slave of {group}",
                    "没有做任何更改：{host} 没有回答，而 {group} 的从节点在它上面"
                ));
            };
            let master = self.document().placement().master(group);
            if master.and_then(|master| report.instance(group.as_str(), master)).is_some_and(|master| master.answers) {
                if !slave.is_ready() {
                    bail!(text!(
                        "nothing was changed: the slave of {group} on {host} is not in sync; `rocketmq-agent status` says when it is",
                        "没有做任何更改：{host} 上 {group} 的从节点没有同步；`rocketmq-agent status` 显示它何时同步"
                    ));
                }
                continue;
            }
            let newest = self.document().placement().timeline(group);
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
        let (topology, placement) = (self.topology()?, self.document().placement());
        let client = acl::client(&topology, placement, life_signs::TIMEOUT)?;
        for (group, heir) in promoted {
            let is_followed = async || {
                let report = self.report().await;
                report.is_ok_and(|report| report.instance(group.as_str(), heir).is_some_and(|it| it.is_ready()))
            };
            if let Some(suspect) = Suspect::of(&topology, placement, &client, group, heir) {
                suspect.until_lost(life_signs::PATIENCE, is_followed).await?;
            }
        }
        Ok(())
    }
}
