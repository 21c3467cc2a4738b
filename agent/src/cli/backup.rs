//! `backup`: shows the copies of a broker's topics, consumer groups and offsets, and makes new ones. `restore` uses them.

use super::{exit_code, language::say};
use crate::{
    config::{inventory::Inventory, settings::Settings},
    host::{accounts, clock, untrusted},
    rocketmq::{acl, tables},
    store::{
        binds,
        copies::{self, FILES},
        exported, lost_tables,
    },
};
use anyhow::Context;
use clap::Subcommand;
use comfy_table::{Table, presets};
use rocketmq_agent_domain::{
    desired::launch::Launch,
    language::Text,
    vocabulary::{InstanceName, Timestamp},
};
use std::{path::Path, process::ExitCode, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, clap::Args)]
pub(super) struct Backup {
    #[command(subcommand)]
    command: BackupCommand,
}

#[derive(Debug, Subcommand)]
enum BackupCommand {
    #[command(about = help!("List the copies", "列出副本"))]
    List {
        #[arg(help = help!("A broker of this host, such as broker-a", "这台主机的 broker，例如 broker-a"))]
        instance: InstanceName,
    },
    #[command(about = help!("Show the topics and consumer groups that a broker had", "显示 broker 当时有的主题和消费组"))]
    Show {
        #[arg(help = help!("A broker of this host, such as broker-a", "这台主机的 broker，例如 broker-a"))]
        instance: InstanceName,
        #[arg(long, value_name = "TIME", value_parser = clock::read, help = help!("At this time, such as 2026-12-20T08:00:00Z [default: now]", "什么时间，例如 2026-12-20T08:00:00Z [默认：现在]"))]
        at: Option<Timestamp>,
    },
    #[command(about = help!("Make copies now, before a risky change", "在有风险的改动之前，现在就制作副本"))]
    Now {
        #[arg(help = help!("A broker of this host, such as broker-a", "这台主机的 broker，例如 broker-a"))]
        instance: InstanceName,
    },
}

const HEADS: [Text; 3] = [Text::fixed("TIME", "时间"), Text::fixed("FILE", "文件"), Text::fixed("ENTRIES", "条目")];

impl Backup {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let (BackupCommand::List { instance } | BackupCommand::Show { instance, .. } | BackupCommand::Now { instance }) =
            &self.command;
        let inventory = Inventory::applied(&settings)?
            .context(text!("no cluster file has been applied on this host", "没有这台主机的集群文件"))?;
        let found = inventory.desired.instance(instance);
        let instance =
            found.with_context(|| text!("this host has no instance {instance}", "这台主机没有 {instance}"))?;
        let (launch, state_dir) = (&instance.launch, &settings.state_dir);
        match self.command {
            BackupCommand::List { .. } => say(list(launch, state_dir)?)?,
            BackupCommand::Show { at, .. } => show(launch, state_dir, at.unwrap_or_else(clock::now))?,
            BackupCommand::Now { .. } => {
                binds::require(launch, state_dir)?;
                let client = acl::client(&inventory.cluster.topology, &inventory.cluster.placement, TIMEOUT)?;
                exported::export(&client, instance).await?;
                copies::keep(launch, accounts::intended(settings.embedded.run_as), clock::now(), true)?;
                say(list(launch, state_dir)?)?;
            }
        }
        Ok(exit_code::code(exit_code::OK))
    }
}

/// Lists all copies, newest first.
fn list(launch: &Launch, state_dir: &Path) -> anyhow::Result<String> {
    let mut rows = Vec::new();
    for (name, table) in FILES {
        for (at, path) in copies::copies(launch, name)? {
            let entries = untrusted::file(&path).ok().and_then(|file| tables::names(&file, table).ok());
            rows.push((at, name, entries.map_or("?".to_owned(), |entries| entries.len().to_string())));
        }
    }
    if rows.is_empty() {
        binds::require(launch, state_dir)?;
        return Ok(text!("there are no copies yet", "还没有副本").into());
    }
    rows.sort_by(|a, b| b.cmp(a));
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    table.set_header(HEADS);
    for (at, name, entries) in rows {
        table.add_row([clock::in_words(at), name.to_owned(), entries]);
    }
    Ok(table.lines().map(|line| line.trim_end().to_owned()).collect::<Vec<_>>().join("\n"))
}

fn show(launch: &Launch, state_dir: &Path, at: Timestamp) -> anyhow::Result<()> {
    let had = lost_tables::at(launch, at)?;
    for topic in had.metadata.topics.values() {
        let (name, queues) = (&topic.topic_name, topic.write_queue_nums);
        say(text!("topic {name}: {queues} queues", "主题 {name}：{queues} 个队列"))?;
    }
    for group in had.metadata.groups.keys() {
        say(text!("consumer group {group}", "消费组 {group}"))?;
    }
    if had.is_empty() {
        binds::require(launch, state_dir)?;
        say(text!("there is no copy from {} or before", "没有 {} 或更早的副本", clock::in_words(at)))?;
    }
    Ok(())
}
