//! `restore`: replaces a broker's unreadable files of topics, consumer groups or offsets with their newest good copy.
//! It also re-creates topics and groups that a master lost all at once. Shows them first, and asks.

use super::{audited::Audited, exit_code, language::say, question::asked, status};
use crate::{
    config::{cluster::Cluster, inventory::Inventory, settings::Settings},
    host::{accounts, clock},
    rocketmq::{
        acl,
        masters::{self, MastersError, Metadata},
        remoting::{Broker, RemotingError},
    },
    store::{
        binds,
        copies::{self, Torn},
        lost_tables::{self, Tables},
    },
    supervise::occupant_of,
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    admission::offsets::Offsets,
    desired::{Instance, launch::Launch},
    health::report::State,
    placement::MASTER_ID,
    vocabulary::{InstanceName, Role, Span, Timestamp},
};
use std::{process::ExitCode, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(10);
const BETWEEN_LOOKS: Duration = Duration::from_secs(1);

#[derive(Debug, clap::Args)]
pub(super) struct Restore {
    #[arg(help = help!("A broker of this host, such as broker-a", "这台主机的 broker，例如 broker-a"))]
    instance: InstanceName,
    #[arg(long, value_name = "TIME", conflicts_with_all = ["accept_loss", "at"], help = help!("Create topics and consumer groups again that the broker had this long ago, such as 24h", "重新创建 broker 在这么久之前有的主题和消费组，例如 24h"))]
    ago: Option<Span>,
    #[arg(long, value_name = "TIME", conflicts_with = "accept_loss", value_parser = clock::read, help = help!("Create topics and consumer groups again that the broker had at this time, such as 2026-12-20T08:00:00Z", "重新创建 broker 在这个时间有的主题和消费组，例如 2026-12-20T08:00:00Z"))]
    at: Option<Timestamp>,
    #[arg(long, help = help!("Accept that topics and consumer groups were deleted on purpose, and create none", "接受主题和消费组是有意删除的，什么也不创建"))]
    accept_loss: bool,
    #[arg(long, help = help!("Skip the question", "不询问"))]
    yes: bool,
}

impl Restore {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let inventory = Inventory::applied(&settings)?
            .context(text!("no cluster file has been applied on this host", "没有这台主机的集群文件"))?;
        let instance = inventory.desired.instance(&self.instance);
        let launch =
            &instance.with_context(|| text!("this host has no instance {}", "这台主机没有 {}", self.instance))?.launch;
        let ago = |Span(ago): Span| Timestamp(clock::now().0.saturating_sub(ago.as_millis() as u64));
        if let Some(time) = self.at.or_else(|| self.ago.map(ago)) {
            return self.as_before(&settings, &inventory, time).await;
        }
        let account = accounts::intended(settings.embedded.run_as);
        let (torn, without): (Vec<Torn>, Vec<Torn>) =
            copies::torn(launch, account)?.into_iter().partition(|torn| torn.copy.is_some());
        for torn in &without {
            say(text!("{} is unreadable and has no copy", "{} 读不了，而且没有它的副本", torn.path.display()))?;
        }
        let gone = lost_tables::gone(launch)?;
        if let Some(since) = lost_tables::since(launch).filter(|_| !gone.is_empty()) {
            if self.accept_loss {
                return self.make_again(&settings, &inventory, gone).await;
            }
            // What a small table lost at that time was not enough to be noticed.
            return self.as_before(&settings, &inventory, since).await;
        }
        if torn.is_empty() {
            binds::require(launch, &settings.state_dir)?;
            say(text!("nothing to restore for {}", "{} 没有什么要放回的", self.instance))?;
            return Ok(exit_code::code(if without.is_empty() { exit_code::OK } else { exit_code::FAILED }));
        }
        for Torn { path, copy } in &torn {
            let at = copy.as_ref().map_or(Timestamp::default(), |(at, _)| *at);
            let found = text!(
                "{} is unreadable; its newest copy is from {}",
                "{} 读不了；最新的副本是 {} 的",
                path.display(),
                clock::in_words(at)
            );
            say(&found)?;
        }
        say(text!("changes made after that time are not in the copies", "此后的改动不在副本中"))?;
        if !self.yes && !asked(text!("restore them", "恢复它们"))? {
            say(text!("nothing was changed", "什么也没有改变"))?;
            return Ok(exit_code::code(exit_code::FAILED));
        }
        let names: Vec<_> = torn.iter().filter_map(|it| it.path.file_name()?.to_str()).collect();
        let audited =
            Audited::begins(&settings, "restore", text!("{}: {}", "{}：{}", self.instance, names.join(", ")), "");
        let done = put_back(launch, &torn, &settings);
        audited.ended(text!("restored from the newest copies", "已用最新的副本放回"), &done);
        done?;
        for it in &torn {
            say(text!(
                "{} was restored; the unreadable file is kept beside it with the suffix .torn",
                "{} 已放回；原来的留在旁边，名字以 .torn 结尾",
                it.path.display()
            ))?;
        }
        Ok(exit_code::code(exit_code::OK))
    }
}

impl Restore {
    /// Creates what the broker had at that time and lacks now.
    async fn as_before(&self, settings: &Settings, inventory: &Inventory, time: Timestamp) -> anyhow::Result<ExitCode> {
        let instance = inventory
            .desired
            .instance(&self.instance)
            .context(text!("this host has no such instance", "这台主机没有这个实例"))?;
        let mut had = lost_tables::at(&instance.launch, time)?;
        if had.is_empty() {
            binds::require(&instance.launch, &settings.state_dir)?;
            bail!(text!("there is no copy from {} or before", "没有 {} 或更早的副本", clock::in_words(time)));
        }
        let master = master(settings, inventory, instance).await?;
        let offsets = master.consumer_offsets().await?;
        had.metadata = had.metadata.missing_in(&Metadata::of(&master).await?);
        had.offsets.retain(|name, _| !offsets.contains_key(name));
        if had.is_empty() {
            say(text!(
                "{} has every topic and consumer group that it had then",
                "{} 有当时的每一个主题和消费组",
                self.instance
            ))?;
            return Ok(exit_code::code(exit_code::OK));
        }
        self.make_again(settings, inventory, had).await
    }

    /// Creates lost topics and groups again. The messages of these topics are still in the store, and can then be read
    /// again.
    async fn make_again(
        &self,
        settings: &Settings,
        inventory: &Inventory,
        Tables { metadata, offsets }: Tables,
    ) -> anyhow::Result<ExitCode> {
        let (name, Metadata { topics, groups }) = (&self.instance, &metadata);
        let instance = inventory
            .desired
            .instance(name)
            .with_context(|| text!("this host has no instance {name}", "这台主机没有 {name}"))?;
        for topic in topics.keys() {
            say(text!("{name}: topic {topic} is gone", "{name}：主题 {topic} 没有了"))?;
        }
        for group in groups.keys() {
            say(text!("{name}: consumer group {group} is gone", "{name}：消费组 {group} 没有了"))?;
        }
        for (topic, group) in offsets.keys().filter_map(|entry| entry.split_once('@')) {
            say(text!("{name}: what {group} has read of {topic} is gone", "{name}：{group} 读 {topic} 的进度没有了"))?;
        }
        let names = topics.keys().chain(groups.keys()).chain(offsets.keys()).cloned().collect::<Vec<_>>().join(", ");
        if self.accept_loss {
            let audited = Audited::begins(settings, "accept-loss", text!("{name}: {names}", "{name}：{names}"), "");
            let done = lost_tables::accept(&instance.launch).map_err(anyhow::Error::from);
            audited.ended(text!("accepted as deleted on purpose", "它们是有意删除的"), &done);
            done?;
            say(text!("accepted: the agent no longer expects them", "它们被视为有意删除"))?;
            return Ok(exit_code::code(exit_code::OK));
        }
        if !self.yes && !asked(text!("create them again", "重新建立它们"))? {
            say(text!("nothing was changed", "什么也没有改变"))?;
            return Ok(exit_code::code(exit_code::FAILED));
        }
        let master = master(settings, inventory, instance).await?;
        let audited = Audited::begins(settings, "restore", text!("{name}: {names}", "{name}：{names}"), "");
        let mut made = metadata.create_on(&master).await;
        if made.is_ok() {
            made = set(&master, &offsets).await.map_err(MastersError::from);
        }
        let made = made.with_context(|| text!("not everything was created on {name}", "在 {name} 上没有全部建好"));
        audited.ended(text!("created, and read back to verify", "已建立，并已读回确认"), &made);
        made?;
        say(text!("{name}: created, and read back to verify", "{name}：已建立，并已读回确认"))?;
        Ok(exit_code::code(exit_code::OK))
    }
}

/// Returns the master of a broker's group. The copies of its slave are as good.
async fn master(settings: &Settings, inventory: &Inventory, instance: &Instance) -> anyhow::Result<Broker> {
    let Cluster { topology, placement, .. } = &inventory.cluster;
    let client = acl::client(topology, placement, TIMEOUT)?;
    if instance.launch.role == Role::Master {
        until_started(settings, &instance.launch.instance).await?;
        return Ok(Broker::new(&client, instance.address.to_string(), TIMEOUT));
    }
    let group = instance.launch.instance.as_str();
    let info = masters::view(&client, &inventory.desired.namesrvs).await?;
    let address = info.address(group, MASTER_ID);
    let address = address.with_context(|| text!("{group} has no master", "{group} 没有主节点"))?;
    Ok(Broker::new(&client, address, TIMEOUT))
}

/// Waits while this host's agent says that a broker starts. The agent names lost topics before the broker answers, and a
/// recovery takes as long as its store needs.
async fn until_started(settings: &Settings, name: &InstanceName) -> anyhow::Result<()> {
    let is_starting = async || {
        let Ok(report) = status::of_agent(status::own_agent(settings)).await else { return false };
        report.instances().any(|(host, it)| {
            *host == report.seen_from && it.instance == *name && it.state == State::Starting && !it.answers
        })
    };
    if is_starting().await {
        say(text!(
            "waiting until {name} has started. Ctrl-C changes nothing",
            "等待 {name} 启动完成。按 Ctrl-C 不会改变任何东西"
        ))?;
        while is_starting().await {
            tokio::time::sleep(BETWEEN_LOOKS).await;
        }
    }
    Ok(())
}

/// Sets lost offsets. A group that has read something since keeps what it has.
async fn set(master: &Broker, offsets: &Offsets) -> Result<(), RemotingError> {
    let now = master.consumer_offsets().await?;
    for (entry, queues) in offsets.iter().filter(|(entry, _)| !now.contains_key(*entry)) {
        let Some((topic, group)) = entry.split_once('@') else { continue };
        for (queue, offset) in queues {
            master.set_offset(group, topic, *queue, *offset).await?;
        }
    }
    Ok(())
}

fn put_back(launch: &Launch, torn: &[Torn], settings: &Settings) -> anyhow::Result<()> {
    let account = accounts::run_as(settings.embedded.run_as)?;
    if let Some(occupant) = occupant_of(launch)? {
        bail!(text!("{occupant} is using this store: stop it first", "{occupant} 正在使用这个存储：请先停止它"));
    }
    Ok(torn.iter().try_for_each(|it| copies::put_back(it, account))?)
}
