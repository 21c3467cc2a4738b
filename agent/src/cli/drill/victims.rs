//! What a drill kills, and when it is back.

use crate::{
    cli::{orders, status},
    lifecycle::{control::Client, rollout::ByHand},
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    health::{report::InstanceReport, verdict::Verdict},
    language::Text,
    vocabulary::{InstanceName, Role},
};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    net::SocketAddr,
    path::PathBuf,
    time::{Duration, Instant},
};
use tokio::{task::JoinHandle, time::sleep};

const BETWEEN_LOOKS: Duration = Duration::from_secs(1);
/// A slave can seem empty for one round after its group's first message, as when a drill follows `smoke`.
const SETTLING: Duration = Duration::from_secs(15);
/// The time limit for the cluster to recover.
const PATIENCE: Duration = Duration::from_secs(300);
/// An order to stop has arrived by then, and no JVM has ended yet.
const ORDERED: Duration = Duration::from_millis(200);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Instance,
    /// All instances of this host. They stay down for a while.
    Host,
    /// The agent of this host.
    Agent,
}

#[derive(Debug)]
pub(super) struct Victims {
    kind: Kind,
    socket: PathBuf,
    instances: Vec<InstanceReport>,
    /// The agent's process, if that is the victim.
    agent: Option<Pid>,
    /// The instances of the host were stopped, and nobody has ordered their start yet.
    is_down: bool,
    start: Option<JoinHandle<anyhow::Result<()>>>,
}

impl Victims {
    /// Finds them, if the cluster can bear it. `wanted` is an instance, `host` or `agent`; `broker` or nothing means a master.
    pub async fn find(wanted: Option<&InstanceName>, agent: SocketAddr, socket: PathBuf) -> anyhow::Result<Self> {
        let (mut report, began) = (status::of_agent(agent).await?, Instant::now());
        while report.verdict != Verdict::Ok && began.elapsed() < SETTLING {
            sleep(BETWEEN_LOOKS).await;
            report = status::of_agent(agent).await?;
        }
        if report.verdict != Verdict::Ok {
            bail!(text!(
                "the cluster is not healthy: see `rocketmq-agent status`",
                "集群不正常：见 `rocketmq-agent status`"
            ));
        }
        let own = report.hosts.into_iter().find(|view| view.host == report.seen_from).and_then(|view| view.report);
        let all = own.map(|report| report.instances).unwrap_or_default();
        let wanted = wanted.filter(|name| name.as_str() != "broker" || all.iter().any(|it| it.instance == **name));
        let found = all.iter().find(|it| wanted.map_or(it.role == Role::Master, |name| it.instance == *name));
        let kind = match (found, wanted.map(InstanceName::as_str)) {
            (Some(_), _) => Kind::Instance,
            (None, Some("host")) => Kind::Host,
            (None, Some("agent")) => Kind::Agent,
            _ => bail!(text!("this host has no such instance", "这台主机没有这个实例")),
        };
        let instances = match kind {
            Kind::Instance => found.cloned().into_iter().collect(),
            Kind::Host => all,
            Kind::Agent => Vec::new(),
        };
        if let Some(it) = instances.iter().find(|it| it.pid.is_none()) {
            bail!(text!("{} is not running", "{} 没有运行", it.instance));
        }
        let agent = if kind == Kind::Agent { Some(process_of(&socket).await?) } else { None };
        Ok(Self { kind, socket, instances, agent, is_down: false, start: None })
    }

    pub fn name(&self) -> Text {
        match self.kind {
            Kind::Instance => self.instances.first().map(|it| Text::of(&it.instance)).unwrap_or_default(),
            Kind::Host => text!("all instances of this host", "这台主机的所有实例"),
            Kind::Agent => text!("the agent of this host", "这台主机的 agent"),
        }
    }

    /// Kills them. Those of a whole host stay down until [`Self::restore`].
    pub async fn kill(&mut self) -> anyhow::Result<()> {
        if self.kind == Kind::Host {
            self.is_down = true;
            for it in &self.instances {
                // How the order ends does not matter: the process is killed before it can stop by itself.
                tokio::spawn(order(self.socket.clone(), it.instance.clone(), ByHand::Stop));
            }
            sleep(ORDERED).await;
        }
        let pids = self.instances.iter().filter_map(|it| Pid::from_raw(i32::try_from(it.pid?).ok()?));
        for pid in pids.chain(self.agent) {
            kill_process(pid, Signal::KILL).with_context(|| text!("cannot kill {}", "无法结束 {}", self.name()))?;
        }
        Ok(())
    }

    /// Lets the instances of a whole host start again, and does not wait for them.
    pub fn restore(&mut self) {
        if std::mem::take(&mut self.is_down) {
            let names: Vec<InstanceName> = self.instances.iter().map(|it| it.instance.clone()).collect();
            let socket = self.socket.clone();
            self.start = Some(tokio::spawn(async move {
                for name in names {
                    order(socket.clone(), name, ByHand::Start).await?;
                }
                Ok(())
            }));
        }
    }

    /// Waits until everything that was stopped has been started.
    pub async fn restored(&mut self) -> anyhow::Result<()> {
        self.restore();
        match self.start.take() {
            Some(start) => start.await?,
            None => Ok(()),
        }
    }

    /// Waits until other processes have replaced the killed ones, and the cluster is healthy.
    pub async fn until_back(&self, agent: SocketAddr) -> anyhow::Result<()> {
        let began = Instant::now();
        while began.elapsed() < PATIENCE {
            sleep(BETWEEN_LOOKS).await;
            let Ok(report) = status::of_agent(agent).await else { continue };
            let own = report.hosts.iter().find(|view| view.host == report.seen_from);
            let now = own.and_then(|view| view.report.as_ref()).map(|own| own.instances.as_slice()).unwrap_or_default();
            let is_back = |before: &InstanceReport| {
                now.iter().any(|it| it.instance == before.instance && it.pid.is_some() && it.pid != before.pid)
            };
            let has_agent =
                self.agent.is_none() || process_of(&self.socket).await.is_ok_and(|pid| Some(pid) != self.agent);
            if report.verdict == Verdict::Ok && self.instances.iter().all(is_back) && has_agent {
                return Ok(());
            }
        }
        bail!(text!(
            "{} has not recovered within {} s: see `rocketmq-agent explain`",
            "{} 在 {} 秒内没有恢复：见 `rocketmq-agent explain`",
            self.name(),
            PATIENCE.as_secs()
        ))
    }
}

/// Returns the process that listens on the agent's socket.
async fn process_of(socket: &PathBuf) -> anyhow::Result<Pid> {
    let peer = tokio::net::UnixStream::connect(socket).await.and_then(|stream| stream.peer_cred());
    let pid = peer.with_context(|| text!("no agent answers on {}", "{} 上没有 agent 回答", socket.display()))?.pid();
    pid.and_then(Pid::from_raw).context(text!("the agent's process is not known", "不知道 agent 的进程"))
}

async fn order(socket: PathBuf, instance: InstanceName, verb: ByHand) -> anyhow::Result<()> {
    orders::now(Client::new(socket), None, instance, verb, "drill").await.map(drop)
}
