//! The committed cluster, for commands that ask for an operation: they preview it, ask, and submit it.

use crate::{
    cli::{
        apply::{self, all_speak, author, unwrapped},
        changes, exit_code,
        language::{complain, safe, say},
        question::asked,
        status,
    },
    cluster::sync::{Voters, proposal},
    config::{cluster::Cluster, settings::Settings},
    host::clock,
    lifecycle::control::{Apply, Client, ClusterConfig, Held, HostConfig},
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    health::{cluster::ClusterReport, report::in_words},
    language::Text,
    operations::{
        adoption,
        membership::Operation,
        preview,
        step::{Amendment, Edit},
    },
    register::{
        document::{
            Change, Document, config_hosts,
            intent::{Aim, Intent},
        },
        protocol::Protocol,
    },
    topology::Topology,
    vocabulary::HostName,
};
use std::{
    collections::BTreeSet,
    io::{self, Write},
    net::SocketAddr,
    path::Path,
    process::ExitCode,
};

/// The options of every operation.
#[derive(Debug, clap::Args)]
pub struct Planned {
    #[arg(short, long, default_value = "", help = help!("The reason, shown in the history", "原因，给以后看历史的人"))]
    pub message: String,
    #[arg(long, help = help!("Show what it would do, and change nothing", "显示会做什么，什么也不改变"))]
    pub dry_run: bool,
    #[arg(long, help = help!("Do not ask", "不询问"))]
    pub yes: bool,
}

impl Planned {
    /// Returns the options for the steps after a person has agreed.
    pub fn agreed(&self) -> Self {
        Self { message: self.message.clone(), dry_run: false, yes: true }
    }

    /// Returns the exit status if the command ends here, because nothing is to be changed.
    pub fn ends_here(&self) -> anyhow::Result<Option<ExitCode>> {
        self.ends_unless(|| asked(text!("do it", "执行")))
    }

    /// Does the same with another question.
    pub fn ends_unless(&self, agrees: impl FnOnce() -> io::Result<bool>) -> anyhow::Result<Option<ExitCode>> {
        if self.dry_run {
            return Ok(Some(exit_code::code(exit_code::CHANGES_PENDING)));
        }
        if !self.yes && !agrees()? {
            complain(text!("nothing was changed", "什么也没有改变"));
            return Ok(Some(exit_code::code(exit_code::FAILED)));
        }
        Ok(None)
    }
}

/// The committed cluster, and which of its hosts answer.
pub struct Committed {
    /// This host.
    pub me: HostName,
    pub client: Client,
    pub agent: SocketAddr,
    pub held: Held,
    pub hosts: Vec<HostConfig>,
    pub silent: BTreeSet<HostName>,
}

/// Returns the document in force.
async fn newest(client: &Client) -> anyhow::Result<Held> {
    let held = client.documents().await?.pop();
    held.context(text!("the hosts have not agreed on a first document yet", "各主机还没有就第一份文件达成一致"))
}

fn silent(hosts: &[HostConfig]) -> BTreeSet<HostName> {
    hosts.iter().filter(|it| it.state.is_none()).map(|it| it.host.clone()).collect()
}

impl Committed {
    pub async fn read(settings: &Settings) -> anyhow::Result<Self> {
        let client = Client::new(settings.control_socket.clone());
        if let Some(instead) = client.source().await?.and_then(|source| source.instead) {
            bail!(text!("nothing was changed: {instead}", "什么也没有改变：{instead}"));
        }
        let held = newest(&client).await?;
        let ClusterConfig { seen_from: me, hosts } = client.status().await?;
        all_speak(&hosts, Protocol::TIMELINES)?;
        let silent = silent(&hosts);
        Ok(Self { me, client, agent: status::own_agent(settings), held, hosts, silent })
    }

    /// Finds out again which hosts answer.
    pub async fn ask_hosts(&mut self) -> anyhow::Result<()> {
        self.hosts = self.client.status().await?.hosts;
        self.silent = silent(&self.hosts);
        Ok(())
    }

    pub fn document(&self) -> &Document {
        self.held.document()
    }

    pub fn topology(&self) -> anyhow::Result<Topology> {
        self.document().topology().ok().context(text!(
            "this version of the agent cannot read the committed cluster file",
            "这个版本的 agent 读不懂已提交的集群文件"
        ))
    }

    pub async fn report(&self) -> anyhow::Result<ClusterReport> {
        status::of_agent(self.agent).await
    }

    /// Returns whether a host of the cluster answers.
    pub fn answers(&self, host: &HostName) -> bool {
        self.hosts.iter().any(|it| it.host == *host && it.state.is_some())
    }

    pub fn has_majority(&self) -> bool {
        let all = self.document().config_hosts();
        all.difference(&self.silent).count() * 2 > all.len()
    }

    /// Refuses an operation while an agent would not do its part.
    pub async fn has_hands_on(&self, needs_all_instances: bool) -> anyhow::Result<()> {
        let Ok(report) = self.report().await else { return Ok(()) };
        let stranger = adoption::stranger(&report).filter(|_| needs_all_instances);
        match stranger.or_else(|| report.hands_off().as_ref().map(in_words)) {
            Some(why) => bail!(text!("nothing was changed: {why}", "没有做任何更改：{why}")),
            None => Ok(()),
        }
    }

    /// Returns the intent of this name, if it runs.
    pub fn running(&self, name: &str) -> Option<Intent> {
        self.document().intents().find(|intent| intent.aim.name() == name).cloned()
    }

    /// Refuses a planned operation while another one runs.
    pub fn is_free(&self) -> anyhow::Result<()> {
        preview::is_free(self.document()).map_err(anyhow::Error::msg)
    }

    /// Returns whether all hosts can take part in an intent.
    pub fn shares_intents(&self) -> bool {
        self.silent.is_empty() && all_speak(&self.hosts, Protocol::INTENTS).is_ok()
    }

    /// Returns the cluster that an edited file would make.
    pub fn edited(&self, text: String) -> anyhow::Result<Cluster> {
        proposal::cluster(&self.held, Path::new("cluster.toml"), text).map_err(unwrapped)
    }

    /// Shows what would change.
    pub fn preview(&self, next: &Cluster) -> anyhow::Result<()> {
        Ok(write!(io::stdout(), "{}", safe(&changes::between(self.document(), next)?))?)
    }

    /// Does the same for an operation that restarts the brokers itself.
    pub fn preview_files(&self, next: &Cluster) -> anyhow::Result<()> {
        Ok(write!(io::stdout(), "{}", safe(&changes::of_files(self.document(), next)?.0))?)
    }

    /// Asks, commits an intent with its first edit, and follows it to its end.
    pub async fn submit(mut self, aim: Aim, edit: Edit, how: &Planned) -> anyhow::Result<ExitCode> {
        self.carry_out(aim, edit, how, None).await
    }

    /// Does the same, and prints what a person has to do once the intent is committed.
    pub async fn carry_out(
        &mut self,
        aim: Aim,
        edit: Edit,
        how: &Planned,
        to_do: Option<Text>,
    ) -> anyhow::Result<ExitCode> {
        preview::may_begin(&aim, self.document(), &apply::agents(&self.hosts)).map_err(anyhow::Error::msg)?;
        self.has_hands_on(!matches!(aim, Aim::Adopt | Aim::GiveBack)).await?;
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        let asked =
            Change { author: author(), host: self.me.clone(), time: clock::now(), message: how.message.clone() };
        let (name, intent) = (aim.name(), Intent { asked, aim, outcome: None });
        let intents = self.document().intents().cloned().chain([intent.clone()]).collect();
        let message = if how.message.is_empty() { name.clone() } else { format!("{name}: {}", how.message) };
        self.amend(Amendment { edit, intents, message: message.into() }).await?;
        say(text!(
            "the agents carry out {name}, also if this command ends; `rocketmq-agent operation abort {name}` stops them",
            "agent 会执行 {name}，即使这个命令结束；`rocketmq-agent operation abort {name}` 可以终止"
        ))?;
        to_do.into_iter().try_for_each(say)?;
        self.until_ended(intent).await
    }

    /// A new host, or one that was left out while it was away, votes again once it answers.
    fn voters(&self) -> anyhow::Result<Voters> {
        let left_out = &config_hosts(&self.topology()?) - self.document().config_hosts();
        Ok(Voters { with: left_out.into_iter().filter(|host| self.answers(host)).collect(), ..Voters::default() })
    }

    pub async fn amend(&mut self, amendment: Amendment) -> anyhow::Result<()> {
        let message = amendment.message.to_string();
        self.send(Apply { amendment: Some(amendment), message, voters: self.voters()?, ..Apply::default() }, None).await
    }

    /// Commits an operation of one step. Two config hosts cannot decide anything while one of them is lost, so the host
    /// that a person has named as lost is left out.
    pub async fn commit(&mut self, operation: Operation, lost: Option<&HostName>, message: &str) -> anyhow::Result<()> {
        self.has_hands_on(!matches!(operation, Operation::Drain { .. } | Operation::Undrain { .. })).await?;
        let is_needed = |lost: &&HostName| !self.has_majority() && self.document().config_hosts().contains(*lost);
        let without = lost.filter(is_needed).into_iter().cloned().collect();
        let (operation, voters) = (Some(operation), Voters { without, ..self.voters()? });
        self.send(Apply { operation, voters, message: message.to_owned(), ..Apply::default() }, lost).await
    }

    /// Commits a change of the document that was shown, and waits until the hosts that answer work from it.
    pub async fn send(&mut self, apply: Apply, lost: Option<&HostName>) -> anyhow::Result<()> {
        let mut absent: BTreeSet<HostName> = lost.into_iter().cloned().collect();
        if let Some(Operation::Replace { by, .. }) = &apply.operation {
            absent.insert(by.clone());
        }
        apply::send(&self.client, &Apply { base: Some(self.held.mark().hash), author: author(), ..apply }, &absent)
            .await?;
        self.refresh().await
    }

    /// Reads the document that is in force now.
    pub async fn refresh(&mut self) -> anyhow::Result<()> {
        self.held = newest(&self.client).await?;
        Ok(())
    }
}
