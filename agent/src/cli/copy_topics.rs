//! `copy-topics`: creates topics and consumer groups on masters that lack them, with the settings that another master
//! has. Shows them first, and asks.

use super::{audited::Audited, exit_code, language::say, question::asked, running};
use crate::{
    config::settings::Settings,
    rocketmq::{
        acl,
        masters::{self, Master, Metadata},
        remoting::TopicConfig,
    },
};
use anyhow::Context;
use rocketmq_agent_domain::{desired::namesrv_addresses, language::Text, vocabulary::BrokerName};
use std::{path::PathBuf, process::ExitCode, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub(super) struct CopyTopics {
    #[arg(long, help = help!("The cluster file [default: the one in the settings]", "集群文件 [默认：设置中的那个]"))]
    file: Option<PathBuf>,
    #[arg(value_name = "GROUP", help = help!("Only the masters of these broker groups [default: all]", "只针对这些组的主节点 [默认：全部]"))]
    groups: Vec<BrokerName>,
    #[arg(long, help = help!("Show what is missing without creating it; exit status 3 if there is something", "只显示缺少什么，不创建；有缺少时退出状态为 3"))]
    dry_run: bool,
    #[arg(long, help = help!("Skip the question", "不询问"))]
    yes: bool,
}

impl CopyTopics {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let cluster = running::cluster(self.file.as_deref(), &settings)?;
        let client = acl::client(&cluster.topology, &cluster.placement, TIMEOUT)?;
        let namesrvs = namesrv_addresses(&cluster.topology, &cluster.placement, |host| host.address);
        let info = masters::view(&client, &namesrvs).await?;
        let masters = masters::masters(&client, &info, cluster.topology.name.as_str()).await?;
        let wanted =
            |master: &Master| self.groups.is_empty() || self.groups.iter().any(|group| group.as_str() == master.group);
        let all = Metadata::of_any(masters.iter());
        let missing =
            masters.iter().filter(|it| wanted(it)).map(|master| (master, all.clone().missing_in(&master.has)));
        let missing: Vec<_> = missing.filter(|(_, it)| !it.is_empty()).collect();
        for (master, Metadata { topics, groups }) in &missing {
            for group in groups.keys() {
                say(text!("{}: consumer group {group}", "{}：消费组 {group}", master.group))?;
            }
            for (name, topic) in topics {
                let from = masters.iter().find(|it| it.has.topics.contains_key(name)).map_or("", |it| &it.group);
                let TopicConfig { topic_name, read_queue_nums, write_queue_nums, perm, .. } = topic;
                let queues = text!(
                    "{read_queue_nums} read and {write_queue_nums} write queues, perm {perm}",
                    "读队列 {read_queue_nums} 个，写队列 {write_queue_nums} 个，perm {perm}"
                );
                say(text!(
                    "{}: topic {topic_name} ({queues}), as on {from}",
                    "{}：主题 {topic_name}（{queues}），与 {from} 上的一样",
                    master.group
                ))?;
            }
        }
        if missing.is_empty() {
            say(text!("no topic or consumer group is missing", "没有缺少的主题或消费组"))?;
            return Ok(exit_code::code(exit_code::OK));
        }
        if self.dry_run {
            return Ok(exit_code::code(exit_code::CHANGES_PENDING));
        }
        if !self.yes && !asked(text!("create them", "建立它们"))? {
            say(text!("nothing was changed", "什么也没有改变"))?;
            return Ok(exit_code::code(exit_code::FAILED));
        }
        for (Master { group, broker, .. }, it) in &missing {
            let topics = it.topics.keys().map(|name| text!("topic {name}", "主题 {name}"));
            let groups = it.groups.keys().map(|name| text!("consumer group {name}", "消费组 {name}"));
            let what = format!("{group}: {}", Text::join(&groups.chain(topics).collect::<Vec<_>>(), ", "));
            let audited = Audited::begins(&settings, "copy-topics", what, "");
            let made = it.create_on(broker).await;
            let made =
                made.with_context(|| text!("not everything was created on {group}", "在 {group} 上没有全部建好"));
            audited.ended(text!("created, and read back to verify", "已建立，并已读回确认"), &made);
            made?;
            say(text!("{group}: created, and read back to verify", "{group}：已建立，并已读回确认"))?;
        }
        Ok(exit_code::code(exit_code::OK))
    }
}
