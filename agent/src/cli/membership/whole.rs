//! `cluster stop`, `cluster start` and `cluster destroy`: all instances of all hosts, phase by phase.

use super::Destroy;
use crate::{
    cli::{
        apply::author,
        exit_code,
        language::say,
        operation::{Committed, Planned},
        orders,
        question::typed,
    },
    config::settings::Settings,
    lifecycle::{
        control::{Client, Leave},
        rollout::ByHand,
    },
};
use anyhow::bail;
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    language::Text,
    operations::{
        phases,
        step::{Edit, Verb},
    },
    register::document::intent::Aim,
    rollout::InstanceRef,
    vocabulary::HostName,
};
use std::{
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// How long an agent may take to end, once it has accepted that.
const PATIENCE: Duration = Duration::from_secs(60);
const BETWEEN: Duration = Duration::from_millis(500);

impl Committed {
    /// Shows the phases of the hosts that answer, and returns them.
    fn phases(&self, verb: &Verb) -> anyhow::Result<Vec<Vec<InstanceRef>>> {
        let mut phases = phases::of(self.document().placement(), None, verb);
        phases.iter_mut().for_each(|phase| phase.retain(|seat| self.answers(&seat.host)));
        phases.retain(|phase| !phase.is_empty());
        for (index, phase) in phases.iter().enumerate() {
            let names: Vec<String> = phase.iter().map(|seat| format!("{}/{}", seat.host, seat.instance)).collect();
            say(format!("{}. {}", index + 1, names.join(", ")))?;
        }
        Ok(phases)
    }

    /// Stops or starts every instance. If the hosts cannot share that intent, this command gives the orders itself.
    pub async fn order_all(self, settings: Settings, verb: Verb, how: Planned) -> anyhow::Result<ExitCode> {
        let boots = self.hosts.iter().filter_map(|it| Some((it.host.clone(), it.state.as_ref()?.boot.clone()?)));
        let (aim, order) = match verb {
            Verb::Stop => (Aim::Stop(boots.collect()), ByHand::Stop),
            _ => (Aim::Start(None), ByHand::Start),
        };
        if let Some(intent) = self.running(&aim.name()).filter(|_| self.silent.is_empty()) {
            return self.follow(intent, &how).await;
        }
        let phases = self.phases(&verb)?;
        if verb == Verb::Stop {
            say(text!(
                "nobody can send or receive until `rocketmq-agent cluster start`",
                "在 `rocketmq-agent cluster start` 之前，谁都不能发送或接收"
            ))?;
        }
        // A power cut does not wait for another operation, but a start must not work against a stop.
        let is_free = self.is_free().is_ok() || self.running("stop").is_some();
        if is_free && self.shares_intents() {
            return self.submit(aim, Edit::Nothing, &how).await;
        }
        if let Some(code) = how.ends_here()? {
            return Ok(code);
        }
        in_turn(&settings, phases, order, &how.message).await?;
        match self.silent.first() {
            None => Ok(exit_code::code(exit_code::OK)),
            Some(host) => bail!(text!("{host} does not answer, and got no order", "{host} 没有回答，也没有收到命令")),
        }
    }

    /// Stops everything, and lets every agent remove itself, this host's last.
    pub async fn destroy(self, settings: Settings, destroy: Destroy) -> anyhow::Result<ExitCode> {
        let Destroy { delete_data, force, how } = destroy;
        let name = self.topology()?.name;
        if delete_data.as_ref().is_some_and(|typed| *typed != name) {
            bail!(text!("nothing was changed: the cluster is called {name}", "没有做任何更改：集群叫 {name}"));
        }
        if let Some(silent) = self.silent.first().filter(|_| !force) {
            bail!(text!(
                "nothing was changed: {silent} does not answer, and its brokers would keep running. Use --force to continue without it",
                "没有做任何更改：{silent} 没有回答，它的 broker 会继续运行。如需跳过它，请加上 --force"
            ));
        }
        let phases = self.phases(&Verb::Stop)?;
        say(match delete_data {
            None => text!(
                "then every agent removes itself; the messages stay on the disks",
                "然后每个 agent 移除自己；消息保留在磁盘上"
            ),
            Some(_) => text!(
                "then every agent removes itself, and ALL MESSAGES ARE DELETED",
                "然后每个 agent 移除自己，【所有消息都会删除】"
            ),
        })?;
        let question = text!("type {name} to destroy the cluster", "输入 {name} 以销毁这个集群");
        if let Some(code) = how.ends_unless(|| typed(question, name.as_str()))? {
            return Ok(code);
        }
        in_turn(&settings, phases, ByHand::Stop, &how.message).await?;
        let deletes_data = delete_data.is_some();
        let leave = Leave { leaves: name, deletes_data, author: author(), message: how.message };
        let others = self.hosts.iter().map(|it| &it.host).filter(|host| self.answers(host) && **host != self.me);
        for host in others.chain([&self.me]) {
            self.client.leave(host, &leave).await?;
            self.until_left(host).await?;
            let _ = say(text!("{host}: the agent removes itself", "{host}：agent 正在移除自己"));
        }
        say(text!(
            "the journal of each host lists what it removed and what it kept",
            "每台主机的日志列出了移除了什么、保留了什么"
        ))?;
        Ok(exit_code::code(exit_code::OK))
    }

    /// Waits until the agent of a host has ended.
    async fn until_left(&self, host: &HostName) -> anyhow::Result<()> {
        let began = Instant::now();
        while began.elapsed() < PATIENCE {
            sleep(BETWEEN).await;
            // An agent that does not answer any more is this host's own, and it has ended.
            let Ok(status) = self.client.status().await else { return Ok(()) };
            if status.hosts.iter().any(|it| it.host == *host && it.state.is_none()) {
                return Ok(());
            }
        }
        bail!(text!("the agent of {host} has not ended", "{host} 的 agent 没有结束"))
    }
}

/// Gives an order to the instances of one phase after the other.
async fn in_turn(
    settings: &Settings,
    phases: Vec<Vec<InstanceRef>>,
    verb: ByHand,
    message: &str,
) -> anyhow::Result<()> {
    for phase in phases {
        let ended = join_all(phase.iter().map(|seat| order(settings, seat, verb, message))).await;
        let refused: Vec<Text> = ended.into_iter().filter_map(Result::err).collect();
        if !refused.is_empty() {
            bail!(Text::join(&refused, "\n"));
        }
    }
    Ok(())
}

/// Gives an order, and waits until it is carried out. Returns why it is not.
async fn order(settings: &Settings, seat: &InstanceRef, verb: ByHand, message: &str) -> Result<(), Text> {
    let (host, name, client) = (&seat.host, &seat.instance, Client::new(settings.control_socket.clone()));
    let why = match orders::now(client, Some(host), name.clone(), verb, message).await {
        Ok(Some(words)) => {
            // A reader that has seen enough does not stop the cluster half-way.
            let _ = say(text!("{host}: {words}", "{host}：{words}"));
            return Ok(());
        }
        Ok(None) => text!("the agent ended in the meantime", "agent 在此期间结束了"),
        Err(error) => text!("{error:#}", "{error:#}"),
    };
    Err(text!("{host}/{name}: {why}", "{host}/{name}：{why}"))
}
