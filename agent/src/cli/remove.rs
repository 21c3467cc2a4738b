//! `remove`: removes this host from service. Says what it will do, does it, and says what is left.

use super::{exit_code, language};
use crate::{
    cluster::{
        peers::Peers,
        sync::{AddressBook, RemoteReports},
    },
    config::{inventory::Inventory, settings::Settings},
    host::{accounts, procfs},
    lifecycle::control::Leave,
    maintenance::remove::{self, AgentState, Known, Remains},
    replicas::rival,
    supervise::{self, systemd},
};
use anyhow::{Context, bail, ensure};
use rocketmq_agent_domain::{
    desired::launch::Launch,
    health::report::{HostReport, in_words},
    language::Text,
    operations::removal::objections,
    vocabulary::{Fact, HostName, InstanceName, Size},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
    io::{self, IsTerminal, Write},
    net::SocketAddr,
    os::unix::process::CommandExt,
    path::Path,
    process::{Command, ExitCode},
    sync::Arc,
};

#[derive(Debug, clap::Args)]
pub(super) struct Remove {
    #[arg(long, help = help!("Print what would be done, and do nothing", "打印会做什么，什么也不做"))]
    dry_run: bool,
    #[arg(long, help = help!("Continue even if a broker group would have no serving member left", "即使有 broker 组不再有服务的成员，也继续"))]
    force: bool,
    #[arg(long, value_name = "CLUSTER", num_args = 0..=1, default_missing_value = "", help = help!("Delete the messages too; confirm with the cluster's name, here or when asked", "连消息也删除；用集群的名字确认，写在这里或在询问时输入"))]
    delete_data: Option<String>,
    /// This process was the agent.
    #[arg(long, hide = true)]
    of_agent: bool,
}

/// Replaces the process of an agent whose cluster is given up. Nothing of the agent then runs that could write its files
/// again. Returns only if that fails.
pub(super) fn instead_of_the_agent(config: &Path, leave: &Leave) -> io::Error {
    // By this name the program is there even if an upgrade has replaced it.
    let mut command = Command::new(procfs::OWN_PROGRAM);
    command.arg0("rocketmq-agent").arg("--config").arg(config).args(["remove", "--force", "--of-agent"]);
    if leave.deletes_data {
        command.args(["--delete-data", leave.leaves.as_str()]);
    }
    command.exec()
}

/// Prints a line. A reader that has seen enough, such as `| head`, must not stop the removal half-way.
fn say(line: impl Display) {
    let _ = language::say(line);
}

/// What there is to remove.
struct Found {
    inventory: Option<Inventory>,
    known: Vec<Known>,
    units: systemd::removal::UnitFiles,
    running: BTreeSet<InstanceName>,
    agent: AgentState,
}

impl Remove {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let found = look(&settings).await?;
        let mut remains = self.remains(&settings, &found)?;
        let nothing_to_do = found.units.own.is_empty()
            && found.running.is_empty()
            && remains.files.is_empty()
            && remains.trees.is_empty();
        if nothing_to_do && (self.delete_data.is_none() || remains.data.is_empty()) {
            match remains.data.is_empty() {
                true => say(text!(
                    "nothing to remove: this host has no files of rocketmq-agent",
                    "这台主机上没有 rocketmq-agent 的任何东西了"
                )),
                false => say(text!(
                    "nothing to remove: only RocketMQ data is left on this host",
                    "这台主机上除了数据，没有 rocketmq-agent 的任何东西了"
                )),
            }
            tell_left(&remains, false);
            return Ok(exit_code::code(exit_code::OK));
        }
        if !self.of_agent {
            self.judge_removal(&settings, &found).await?;
        }
        if let (AgentState::ByHand { lock }, false) = (&found.agent, self.dry_run) {
            bail!(text!(
                "an agent that systemd did not start is running (it holds {}): stop it first",
                "有一个不是由 systemd 启动的 agent 在运行（它持有 {}）：先结束它",
                lock.display()
            ));
        }
        if self.dry_run {
            self.announce(&settings, &found, &remains);
            return Ok(exit_code::code(exit_code::OK));
        }
        self.consent(&found)?;
        if found.agent == AgentState::Unit && !self.of_agent {
            say(text!("stopping {}", "正在停止 {}", settings.names.agent_unit()));
            remove::stop_agent(&settings).await?;
        }
        if !found.units.own.is_empty() || settings.state_dir.join("run").exists() {
            let account = accounts::run_as(settings.embedded.run_as)?;
            let told = |name: &InstanceName| {
                say(text!(
                    "stopping {name} and waiting until its store is written",
                    "正在停止 {name}，它写完存储要多久就等多久"
                ))
            };
            let gone = remove::stop_instances(&settings, account, &found.known, &found.units, told).await?;
            gone.iter().for_each(|file| say(text!("removed {}", "已移除 {}", file.display())));
        }
        for known in &found.known {
            if let Some(occupant) = supervise::occupant_of(&known.launch)? {
                let folder = known.launch.directory.display();
                bail!(text!(
                    "{occupant} is using {folder} and was not started by this agent: stop it, then run this command \
                     again",
                    "{occupant} 在 {folder} 中工作，而不是由这个 agent 启动的：结束它，再重新执行"
                ));
            }
        }
        // Also delete what the instances wrote while they stopped.
        remains = self.remains(&settings, &found)?;
        if self.delete_data.is_some() {
            for data in remains.data.iter().filter(|data| data.kept.is_none()) {
                remove::delete_data(data)?;
                say(text!("deleted {} ({})", "已删除 {}（{}）", data.path.display(), Size(data.bytes)));
            }
        }
        remove::sweep(&remains)?;
        let left = self.remains(&settings, &found)?;
        say(text!(
            "removed the files of rocketmq-agent from this host",
            "已移除 rocketmq-agent 在这台主机上建立的东西"
        ));
        tell_left(&left, self.delete_data.is_some());
        if found.agent == AgentState::Unit && self.of_agent {
            remove::end_agent(&settings).await?;
        }
        Ok(exit_code::code(exit_code::OK))
    }

    fn remains(&self, settings: &Settings, found: &Found) -> anyhow::Result<Remains> {
        let inventory = found.inventory.as_ref();
        let base =
            inventory.and_then(|it| it.cluster.topology.host(&it.desired.host)).map(|host| host.base_dir.as_path());
        let cluster = inventory.map(|it| &it.cluster.topology.name);
        let mut remains = Remains::look(&found.known, base, &settings.state_dir, cluster)?;
        remains.foreign.extend(found.units.foreign.iter().cloned());
        if self.of_agent {
            remains.trees.extend(remains.ledger.take());
        }
        Ok(remains)
    }

    /// Refuses the removal if the cluster still needs this host.
    async fn judge_removal(&self, settings: &Settings, found: &Found) -> anyhow::Result<()> {
        let Some(inventory) = &found.inventory else { return Ok(()) };
        let others = others(settings, inventory).await?;
        let mut objections = objections(&inventory.desired, &found.running, &others, self.delete_data.is_some());
        let force = match objections.is_empty() {
            true => text!("use --force to accept it", "用 --force 接受这些后果"),
            false => text!("use --force if you are removing the whole cluster", "如果要移除整个集群，用 --force"),
        };
        for launch in inventory.desired.instances.iter().map(|it| &it.launch).filter(|it| it.store.is_some()) {
            let name = &launch.instance;
            objections.extend(match self.rivalry(settings, inventory, launch, found.running.contains(name)).await {
                Ok(objection) => objection.map(|it| text!("{name}: {it}", "{name}：{it}")),
                Err(why) => Some(text!(
                    "{name} was not compared with its group's master, so its consumers may skip messages: {why:#}",
                    "{name} 没有与所在组的主节点比较，它的消费者可能跳过消息：{why:#}"
                )),
            });
        }
        if objections.is_empty() {
            return Ok(());
        }
        let listed = objections.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n  ");
        match (self.dry_run, self.force) {
            (_, true) => {
                eprintln!(
                    "{}",
                    text!("--force overrides these objections:\n  {listed}", "--force 不顾下面这些反对：\n  {listed}")
                )
            }
            (true, false) => {
                say(text!("would be refused without --force:\n  {listed}", "没有 --force 就会被拒绝：\n  {listed}"))
            }
            (false, false) => bail!(text!(
                "nothing was removed:\n  {listed}\nfix this first, or {force}",
                "什么也没有移除：\n  {listed}\n先解决这些；或者{force}"
            )),
        }
        Ok(())
    }

    /// Returns what speaks against removing a broker that was replaced. Nobody else can tell whether it was a rival.
    async fn rivalry(
        &self,
        settings: &Settings,
        inventory: &Inventory,
        launch: &Launch,
        runs: bool,
    ) -> anyhow::Result<Option<Text>> {
        let Some(entry) = rival::replacement(&settings.state_dir, inventory, launch)? else { return Ok(None) };
        ensure!(!runs, text!("it still runs, and its agent must stop it first", "它仍在运行，须先由它的 agent 停止"));
        let account = accounts::run_as(settings.embedded.run_as)?;
        let verdict = match self.dry_run {
            true => rival::examine(&entry, launch, &settings.state_dir, account).await?,
            false => rival::compare(&entry, launch, &settings.state_dir, account).await?,
        };
        let loses = self.delete_data.is_some() && verdict.has_own_messages();
        Ok(verdict.warning(launch).map(|it| in_words(&it)).or(loses.then(|| {
            text!(
                "its group's master does not have its last messages: leave out --delete-data to keep them",
                "所在组的主节点没有它最后的消息：去掉 --delete-data 以保留它们"
            )
        })))
    }

    fn announce(&self, settings: &Settings, found: &Found, remains: &Remains) {
        if found.agent == AgentState::Unit {
            let agent = settings.names.agent_unit();
            say(text!("would stop and disable {agent}", "将停止并禁用 {agent}"));
        }
        let waves = rocketmq_agent_domain::operations::removal::waves(
            found.known.iter().map(|it| (&it.launch.instance, it.launch.role)),
        );
        for name in waves.iter().flatten().filter(|name| found.running.contains(*name)) {
            say(text!("would stop {name}", "将停止 {name}"));
        }
        found
            .units
            .own
            .iter()
            .for_each(|file| say(text!("would disable and remove {}", "将禁用并移除 {}", file.display())));
        remains.files.iter().for_each(|file| say(text!("would delete {}", "将删除 {}", file.display())));
        remains.trees.iter().for_each(|tree| {
            say(text!("would delete {} and everything in it", "将删除 {} 及其中的一切", tree.display()))
        });
        remains.folders.iter().for_each(|folder| {
            say(text!("would delete folder {} if it is empty", "如果目录 {} 是空的，将删除它", folder.display()))
        });
        for data in &remains.data {
            let (what, size) = (data.path.display(), Size(data.bytes));
            match (&data.kept, &self.delete_data) {
                (None, Some(_)) => say(text!(
                    "would delete THE DATA of {}: {what} ({size})",
                    "将删除 {} 的【数据】：{what}（{size}）",
                    data.instance
                )),
                (Some(why), Some(_)) => {
                    say(text!("would keep {what} ({size}): {why}", "将保留 {what}（{size}）：{why}"))
                }
                (_, None) => say(text!(
                    "would keep the data of {}: {what} ({size})",
                    "将保留 {} 的数据：{what}（{size}）",
                    data.instance
                )),
            }
        }
    }

    /// Asks for the cluster's name before data is deleted.
    fn consent(&self, found: &Found) -> anyhow::Result<()> {
        let Some(typed) = &self.delete_data else { return Ok(()) };
        let name = found.inventory.as_ref().map(|it| it.cluster.topology.name.to_string());
        let name = name.context(text!(
            "nothing was removed: without a cluster file the agent cannot tell which cluster the data belongs to",
            "没有集群文件说明这里的数据是哪个集群的，所以什么数据也不删除"
        ))?;
        let mut typed = typed.clone();
        if typed.is_empty() && io::stdin().is_terminal() {
            let asks = text!(
                "This deletes all messages on this host. Type the cluster's name to continue: ",
                "这台主机上的消息将会消失。要删除它们，请输入集群的名字："
            );
            print!("{asks}");
            io::stdout().flush()?;
            io::stdin().read_line(&mut typed)?;
        }
        if typed.trim() != name {
            bail!(text!(
                "nothing was removed: to delete the data too, use --delete-data {name}",
                "什么也没有做：只有在 --delete-data 后面写上集群的名字 {name}，才删除数据"
            ));
        }
        Ok(())
    }
}

async fn look(settings: &Settings) -> anyhow::Result<Found> {
    let inventory = Inventory::applied(settings)?;
    let mut known: Vec<Known> = Vec::new();
    for instance in inventory.iter().flat_map(|it| &it.desired.instances) {
        let conf = instance.launch.directory.join("conf");
        let files = inventory.iter().flat_map(|it| &it.desired.files).filter(|file| file.path.parent() == Some(&conf));
        let rendered = files.filter_map(|file| Some(file.path.file_name()?.to_str()?.to_owned())).collect();
        known.push(Known { launch: instance.launch.clone(), rendered });
    }
    // Add the instances that have left the cluster file.
    for launch in supervise::recorded(&settings.state_dir)? {
        if !known.iter().any(|it| it.launch.directory == launch.directory) {
            let names = ["broker.conf", "namesrv.conf", "logback_broker.xml", "logback_namesrv.xml"];
            known.push(Known { launch, rendered: names.map(str::to_owned).into() });
        }
    }
    let mut running = BTreeSet::new();
    for it in &known {
        if supervise::occupant_of(&it.launch)?.is_some() {
            running.insert(it.launch.instance.clone());
        }
    }
    let units = systemd::removal::unit_files(&settings.names)?;
    let agent = remove::agent_state(settings).await?;
    Ok(Found { inventory, known, units, running, agent })
}

async fn others(settings: &Settings, inventory: &Inventory) -> anyhow::Result<BTreeMap<HostName, Fact<HostReport>>> {
    let (host, topology) = (inventory.desired.host.clone(), &inventory.cluster.topology);
    let reports = AddressBook::find(host.clone(), topology, settings)?.and_then(RemoteReports::new);
    let hosts = topology.hosts.iter();
    let agents = hosts.map(|host| (host.name.clone(), SocketAddr::new(host.address, host.agent_port))).collect();
    Ok(Peers::new(host, agents).trusted(reports.map(Arc::new)).others().await)
}

fn tell_left(remains: &Remains, deletes_data: bool) {
    for data in &remains.data {
        let (path, size) = (data.path.display(), Size(data.bytes));
        match &data.kept {
            Some(why) if deletes_data => say(text!("kept {path} ({size}): {why}", "已保留 {path}（{size}）：{why}")),
            _ => {
                say(text!("kept the data of {}: {path} ({size})", "已保留 {} 的数据：{path}（{size}）", data.instance))
            }
        }
    }
    if let Some(ledger) = &remains.ledger {
        say(text!(
            "kept {}, which has this host's votes: delete it only if the cluster is given up",
            "已保留 {}，里面有这台主机的投票：只有在放弃集群时才删除它",
            ledger.display()
        ));
    }
    remains.foreign.iter().filter(|path| Path::exists(path)).for_each(|path| {
        say(text!("kept {}, which the agent did not create", "留下了，不是 agent 的：{}", path.display()))
    });
}
