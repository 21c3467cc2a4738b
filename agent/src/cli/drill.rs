//! `drill`: kills an instance, the agent or everything of this host under load, and counts what becomes of the messages.

mod masters;
mod victims;

use super::{
    exit_code,
    language::{complain, say},
    question::typed,
    running, status,
};
use crate::{config::settings::Settings, host::clock};
use masters::Masters;
use rocketmq_agent_domain::{rocketmq::topics::DrillTopic, vocabulary::InstanceName};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;
use victims::Victims;

const BETWEEN_SENDS: Duration = Duration::from_millis(10);

#[derive(Debug, clap::Args)]
pub(super) struct Drill {
    #[arg(long, value_name = "INSTANCE|host|agent", help = help!("The instance of this host to kill, such as broker-a; or all of them, which then stay down for a third of the messages; or the agent [default: broker, which is a master]", "要结束的这台主机的实例，例如 broker-a；或 host：全部实例，并在三分之一的消息期间保持停止；或 agent [默认：broker，即一个主节点]"))]
    kill: Option<InstanceName>,
    #[arg(long, short = 'n', default_value_t = 1000, help = help!("The number of messages to send", "发送多少条消息"))]
    messages: u32,
    #[arg(long, help = help!("Skip the question", "不询问"))]
    yes: bool,
}

/// What became of the messages.
#[derive(Default)]
struct Tally {
    acknowledged: BTreeSet<String>,
    /// Each body that was read, and how often.
    received: BTreeMap<String, u32>,
    longest_gap: Duration,
}

impl Drill {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let cluster = running::cluster(None, &settings)?;
        let agent = status::own_agent(&settings);
        let mut victims = Victims::find(self.kill.as_ref(), agent, settings.control_socket.clone()).await?;
        let name = victims.name();
        let words =
            text!("type {} to kill {name} under load", "输入 {} 以在有负载时杀死 {name}", cluster.topology.name);
        if !self.yes && !typed(&words, cluster.topology.name.as_str())? {
            say(text!("nothing was changed", "什么也没有改变"))?;
            return Ok(exit_code::code(exit_code::FAILED));
        }
        let topic = DrillTopic(clock::now());
        let masters = Masters::find(&cluster, topic).await?;
        let tally = self.count(&masters, &mut victims, agent, &format!("{topic}-")).await;
        if let Err(error) = masters.delete_topics().await {
            complain(text!(
                "the topic {topic} was not deleted: {error:#}. A drill on another day deletes it",
                "主题 {topic} 没有被删除：{error:#}。改天的演练会删除它"
            ));
        }
        tally?.say(self.messages)
    }

    /// Sends under the fault, waits until the cluster has recovered, and reads the messages back.
    async fn count(
        &self,
        masters: &Masters<'_>,
        victims: &mut Victims,
        agent: SocketAddr,
        prefix: &str,
    ) -> anyhow::Result<Tally> {
        masters.create_topic().await?;
        let sent = tokio::select! {
            sent = self.send(masters, victims, prefix) => sent,
            _ = tokio::signal::ctrl_c() => Err(anyhow::anyhow!(text!("interrupted", "已中断"))),
        };
        // What was stopped must not stay so, however the drill ends.
        victims.restored().await?;
        let mut tally = sent?;
        victims.until_back(agent).await?;
        say(text!("{}: back, and the cluster is healthy", "{}：已恢复，集群正常", victims.name()))?;
        masters.receive(prefix, &mut tally).await?;
        Ok(tally)
    }

    /// Sends the messages. The victims die after a third of them, and may be back after two thirds.
    async fn send(&self, masters: &Masters<'_>, victims: &mut Victims, prefix: &str) -> anyhow::Result<Tally> {
        let (mut tally, mut last) = (Tally::default(), Instant::now());
        for number in 0..self.messages {
            if number == self.messages / 3 {
                victims.kill().await?;
                say(text!("killed {}", "已杀死 {}", victims.name()))?;
            }
            if number == self.messages / 3 * 2 {
                victims.restore();
            }
            let body = format!("{prefix}{number}");
            if masters.send(number as usize, &body).await {
                tally.acknowledged.insert(body);
                tally.longest_gap = tally.longest_gap.max(last.elapsed());
                last = Instant::now();
            }
            sleep(BETWEEN_SENDS).await;
        }
        tally.longest_gap = tally.longest_gap.max(last.elapsed());
        Ok(tally)
    }
}

impl Tally {
    fn say(&self, sent: u32) -> anyhow::Result<ExitCode> {
        let lost = self.acknowledged.iter().filter(|body| !self.received.contains_key(*body)).count();
        let twice = self.received.values().filter(|times| **times > 1).count();
        let (acknowledged, received) = (self.acknowledged.len(), self.received.len());
        let counted = text!(
            "{sent} sent, {acknowledged} acknowledged, {received} received, {twice} of them twice",
            "发送 {sent} 条，确认 {acknowledged} 条，收到 {received} 条，其中 {twice} 条收到两次"
        );
        say(&counted)?;
        say(text!(
            "longest time without an acknowledged message: {:.1} s",
            "没有消息被确认的最长时间：{:.1} 秒",
            self.longest_gap.as_secs_f64()
        ))?;
        if lost > 0 {
            say(text!("{lost} acknowledged messages are LOST", "丢失了 {lost} 条已确认的消息"))?;
            return Ok(exit_code::code(exit_code::FAILED));
        }
        say(text!("no acknowledged message is lost", "没有丢失已确认的消息"))?;
        Ok(exit_code::code(exit_code::OK))
    }
}
