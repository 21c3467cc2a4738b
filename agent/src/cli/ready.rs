//! `ready`: waits until an instance serves. Its unit runs this after the start (ExecStartPost), so that "active" means
//! that the instance serves. It needs no file: addresses are arguments. Meanwhile it tells systemd what it waits for.
//!
//! The command ends when one of these is true:
//! - A NameServer answers.
//! - A controller knows a leader, also one inside a NameServer.
//! - A proxy answers over gRPC, or a dashboard or exporter over HTTP.
//! - A broker answers, and a NameServer knows it.
//!
//! It ends at once if the instance's process has ended. While the instance does not answer, there is no time limit,
//! because checking a large store takes as long as it takes. If a broker answers but no NameServer knows it, the
//! command waits five minutes. Perhaps no NameServer can be reached, and a start must not hang on that for ever.

use super::exit_code;
use crate::{
    host::web,
    rocketmq::{
        grpc,
        remoting::{Broker, Client, ClusterInfo, Controller, NameServer},
    },
    supervise::process::Identity,
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{language::Text, vocabulary::BrokerName};
use std::{
    net::SocketAddr,
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

#[derive(Debug, clap::Args)]
pub(super) struct Ready {
    #[arg(long, help = help!("Where the instance listens", "实例监听的地址"))]
    address: SocketAddr,
    #[arg(long, requires = "registered", help = help!("Its brokerName [default: it is a NameServer]", "它的 brokerName [默认：它是 NameServer]"))]
    broker: Option<BrokerName>,
    #[arg(long, conflicts_with = "broker", help = help!("It is a controller", "它是 controller"))]
    controller: bool,
    #[arg(long, conflicts_with = "broker", help = help!("Where the controller inside this NameServer listens", "这个 NameServer 中的 controller 监听的地址"))]
    controller_inside: Option<SocketAddr>,
    #[arg(long, conflicts_with = "broker", help = help!("It is a proxy of this cluster", "它是这个集群的 proxy"))]
    proxy_of: Option<String>,
    #[arg(long, value_delimiter = ',', help = help!("Those of these addresses that accept TLS connections only", "这些地址中只接受 TLS 连接的"))]
    tls: Vec<SocketAddr>,
    #[arg(long, conflicts_with = "broker", help = help!("It serves web pages", "它提供网页"))]
    http: bool,
    #[arg(long, help = help!("Its brokerId [default: its group elects the master]", "它的 brokerId [默认：它的组选举主节点]"))]
    id: Option<u64>,
    #[arg(long, help = help!("The address under which the NameServers must know it", "NameServer 应该知道的它的地址"))]
    registered: Option<SocketAddr>,
    #[arg(long, value_delimiter = ',', help = help!("All NameServers", "所有 NameServer"))]
    namesrv: Vec<SocketAddr>,
    #[arg(long, env = "MAINPID", hide_env = true, help = help!("The instance's process", "实例的进程"))]
    pid: Option<u32>,
}

const TIMEOUT: Duration = Duration::from_secs(3);
/// Short of CPU, a young broker of 5.x needs seconds for its statistics. It goes on with a request that has timed out, so
/// each further one would make it slower.
const STATISTICS: Duration = Duration::from_secs(60);
/// The pause between two questions.
const PAUSE: Duration = Duration::from_millis(500);
/// The pause between two checks whether the process is there.
const LOOK: Duration = Duration::from_millis(100);
/// How long to wait for the registration. A broker registers every 30 s (`registerNameServerPeriod`, BrokerConfig of
/// 4.7.0-5.5.0).
const REGISTRATION: Duration = Duration::from_secs(300);

/// With `register_name`, a broker registers a name. The agent judges whether it is the right one.
fn is_name_with_port(address: &str, port: u16) -> bool {
    address.parse::<SocketAddr>().is_err() && address.ends_with(&format!(":{port}"))
}

impl Ready {
    pub(super) async fn run(self) -> anyhow::Result<ExitCode> {
        tokio::select! {
            () = self.wait() => {}
            () = gone(self.pid) => {}
        }
        Ok(exit_code::code(exit_code::OK))
    }

    async fn wait(&self) {
        let client = Client::new(TIMEOUT);
        client.speak_tls_to(self.tls.iter().copied().collect());
        let mut status = StatusLine(Text::default());
        while !self.answers(&client).await {
            status.tell(match self.broker {
                Some(_) => text!(
                    "{} does not answer yet; it may take long to check a large store",
                    "{} 还没有回答；检查很大的存储可能需要很久",
                    self.address
                ),
                None if self.controller || self.controller_inside.is_some() => {
                    text!(
                        "{} does not answer yet, or the controllers have no leader",
                        "{} 还没有回答，或者 controller 没有 leader",
                        self.address
                    )
                }
                None => text!("{} does not answer yet", "{} 还没有回答", self.address),
            });
            sleep(PAUSE).await;
        }
        let id = self.id.map(|id| format!(", id {id}")).unwrap_or_default();
        let (Some(broker), Some(own)) = (&self.broker, self.registered) else {
            return status.tell(text!("ready", "就绪"));
        };
        let until = Instant::now() + REGISTRATION;
        loop {
            match self.registered_at(&client, broker, own).await {
                Ok(namesrv) => {
                    return status.tell(text!(
                        "ready: registered with NameServer {namesrv} as {broker}{id}",
                        "就绪：已在 NameServer {namesrv} 注册为 {broker}{id}"
                    ));
                }
                Err(why) if Instant::now() > until => {
                    return status.tell(text!(
                        "it answers, but is not registered with any NameServer as {broker}{id}: {why}",
                        "它有回答，但没有在任何 NameServer 注册为 {broker}{id}：{why}"
                    ));
                }
                Err(why) => status.tell(text!(
                    "it answers, and is waiting to be registered with a NameServer: {why}",
                    "它有回答，正在等待在 NameServer 注册：{why}"
                )),
            }
            sleep(PAUSE).await;
        }
    }

    async fn answers(&self, client: &Client) -> bool {
        if let Some(cluster) = &self.proxy_of {
            let over_tls = self.tls.contains(&self.address);
            let proxy = grpc::Proxy { address: self.address, over_tls, signer: None };
            return grpc::query_route(proxy, cluster, TIMEOUT).await.is_ok();
        }
        match self.broker {
            // This command does not have the secret key. A broker that asks for one is serving.
            Some(_) => match Broker::new(client, self.address.to_string(), STATISTICS).runtime_info().await {
                Ok(_) => true,
                Err(error) => error.unauthorized().is_some(),
            },
            None if self.http => match web::to_agents(TIMEOUT) {
                Ok(web) => web::serves(&web, self.address).await.is_ok(),
                Err(_) => false,
            },
            None if self.controller => knows_leader(client, self.address).await,
            None => {
                NameServer::new(client, self.address.to_string(), TIMEOUT).cluster_info().await.is_ok()
                    && match self.controller_inside {
                        Some(address) => knows_leader(client, address).await,
                        None => true,
                    }
            }
        }
    }

    /// Returns the first NameServer that knows the broker, or why none does.
    async fn registered_at(&self, client: &Client, broker: &BrokerName, own: SocketAddr) -> Result<SocketAddr, Text> {
        let (port, own) = (own.port(), own.to_string());
        let asked = join_all(self.namesrv.iter().map(|address| async move {
            (address, NameServer::new(client, address.to_string(), TIMEOUT).cluster_info().await)
        }));
        let mut why = Vec::new();
        for (address, answer) in asked.await {
            let found = |info: &ClusterInfo| match self.id {
                Some(id) => info.address(broker.as_str(), id).map(str::to_owned),
                None => info.groups.get(broker.as_str())?.addresses.values().find(|it| **it == own).cloned(),
            };
            match answer.as_ref().map(found) {
                Ok(Some(found)) if found == own || is_name_with_port(&found, port) => return Ok(*address),
                Ok(Some(other)) => why.push(text!("{address} has it at {other}", "{address} 中它的地址是 {other}")),
                Ok(None) => why.push(text!("{address} does not have it", "{address} 中没有它")),
                Err(_) => why.push(text!("{address} does not answer", "{address} 没有回答")),
            }
        }
        Err(Text::join(&why, ", "))
    }
}

async fn knows_leader(client: &Client, controller: SocketAddr) -> bool {
    let said = Controller::new(client, controller.to_string(), TIMEOUT).metadata().await;
    said.is_ok_and(|said| said.leader.is_some())
}

/// Resolves when the process has ended. If the process is unknown, it never resolves.
async fn gone(pid: Option<u32>) {
    let first = pid.and_then(|pid| Identity::read(pid).transpose());
    loop {
        match (pid, &first) {
            // An error does not prove that the process has ended.
            (Some(pid), Some(Ok(first))) if Identity::read(pid).is_ok_and(|now| now.as_ref() != Some(first)) => return,
            (Some(_), None) => return,
            _ => sleep(LOOK).await,
        }
    }
}

/// What systemd was told last (`systemctl status`).
struct StatusLine(Text);

impl StatusLine {
    fn tell(&mut self, text: Text) {
        if self.0 != text {
            // This fails if systemd did not start the command: then there is nobody to tell.
            let _ = sd_notify::notify(&[sd_notify::NotifyState::Status(&text)]);
            self.0 = text;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;
    use crate::rocketmq::remoting::scripted_peer::{ScriptedPeer, answer_to};
    use clap::{Args, FromArgMatches};

    #[tokio::test]
    async fn a_broker_that_is_slow_with_its_statistics_answers() {
        let peer = ScriptedPeer::start(|mut peer| async move {
            while let Some(request) = peer.request().await {
                sleep(TIMEOUT + PAUSE).await;
                let mut answer = answer_to(&request);
                answer.body = r#"{"table":{"brokerVersionDesc":"V5_5_0"}}"#.into();
                peer.send(&answer).await;
            }
        })
        .await;
        let words = ["ready", "--broker", "broker-a", "--address", &peer.address, "--registered", &peer.address];
        let matches = Ready::augment_args(clap::Command::new("ready")).get_matches_from(words);
        assert!(Ready::from_arg_matches(&matches).unwrap().answers(&Client::new(TIMEOUT)).await);
    }

    #[tokio::test]
    async fn it_ends_when_the_process_of_the_instance_has_ended() {
        let mut child = std::process::Command::new("/bin/sleep").arg("600").spawn().unwrap();
        let waiting = tokio::spawn(gone(Some(child.id())));
        tokio::time::timeout(Duration::from_millis(300), gone(Some(std::process::id()))).await.unwrap_err();
        assert!(!waiting.is_finished());
        child.kill().unwrap();
        child.wait().unwrap();
        tokio::time::timeout(Duration::from_secs(30), waiting).await.unwrap().unwrap();
        tokio::time::timeout(Duration::from_secs(30), gone(Some(child.id()))).await.unwrap();
    }
}
