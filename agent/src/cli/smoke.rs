//! `smoke`: sends messages through every master and reads them back, without a RocketMQ client. It uses the topic that
//! every broker keeps under its own name, so it creates none.

mod load;

use super::{
    exit_code,
    language::{safe, say},
    running,
};
use crate::{
    config::{cluster::Cluster, settings::Settings},
    rocketmq::{
        acl,
        remoting::{Broker, Client, NameServer, OutgoingMessage, PullStatus, SendStatus, TOOLS_CONSUMER_GROUP},
    },
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{desired::namesrv_addresses, placement::BrokerSeat, topology::Topology};
use std::{
    collections::BTreeSet,
    io::{self, Write},
    net::SocketAddr,
    path::PathBuf,
    process::ExitCode,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

#[derive(Debug, clap::Args)]
pub(super) struct Smoke {
    #[arg(help = help!("The cluster file [default: the one in the settings]", "集群文件 [默认：设置中的那个]"))]
    file: Option<PathBuf>,
    #[arg(long, short = 'n', default_value_t = 10, help = help!("The number of messages for each master", "给每个主节点多少条消息"))]
    count: u32,
    #[command(flatten)]
    load: load::Load,
}

const TIMEOUT: Duration = Duration::from_secs(10);
pub(super) const PULL_AT_ONCE: u32 = 32;
/// The time limit for reading. An acknowledged message can be pulled once it is dispatched to its queue, which takes
/// milliseconds.
const PATIENCE: Duration = Duration::from_secs(10);

impl Smoke {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let cluster = running::cluster(self.file.as_deref(), &settings)?;
        let client = acl::client(&cluster.topology, &cluster.placement, TIMEOUT)?;
        let mut failed = false;
        let mut groups = BTreeSet::new();
        for seat in cluster.placement.brokers.iter().filter(|seat| groups.insert(&seat.group)) {
            let Some(address) = master(&client, &cluster, seat).await else {
                failed = true;
                say(text!(
                    "{}: no NameServer knows a master of this group",
                    "{}：没有 NameServer 知道它的主节点",
                    seat.group
                ))?;
                continue;
            };
            let broker = Broker::new(&client, address.to_string(), TIMEOUT);
            let result = async {
                self.through(&broker, seat).await?;
                let (group, count) = (&seat.group, self.count);
                say(text!(
                    "{group} ({address}): {count} sent, all SEND_OK, all read back",
                    "{group}（{address}）：发送了 {count} 条，全部 SEND_OK，全部读回"
                ))?;
                let members = cluster.placement.members(group).filter_map(|it| self::address(&cluster.topology, it));
                let members = Vec::from_iter(members.map(|it| Broker::new(&client, it.to_string(), TIMEOUT)));
                self.load.run(&broker, &members, group.as_str()).await
            };
            match result.await {
                Ok(()) => {}
                Err(error) => {
                    failed = true;
                    let why = safe(&format!("{error:#}"));
                    writeln!(io::stdout(), "{} ({address}): {why}", seat.group)?;
                }
            }
        }
        Ok(exit_code::code(if failed { exit_code::FAILED } else { exit_code::OK }))
    }

    async fn through(&self, broker: &Broker, seat: &BrokerSeat) -> anyhow::Result<()> {
        let topic = seat.group.as_str();
        let run = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
        let mut bodies = BTreeSet::new();
        let mut first = None;
        for number in 0..self.count {
            let body = format!("smoke-{run}-{number}");
            let sent = broker.send(OutgoingMessage::new(topic, 0, body.clone())).await;
            let sent = sent.with_context(|| text!("message {number} was refused", "第 {number} 条消息被拒绝"))?;
            if sent.status != SendStatus::SendOk {
                bail!(text!(
                    "message {number} was stored, but not acknowledged with SEND_OK: {:?}",
                    "消息 {number} 已存储，但返回的不是 SEND_OK：{:?}",
                    sent.status
                ));
            }
            first.get_or_insert(sent.queue_offset);
            bodies.insert(body.into_bytes());
        }
        let Some(mut offset) = first else { return Ok(()) };
        let deadline = tokio::time::Instant::now() + PATIENCE;
        while !bodies.is_empty() {
            let pulled = broker
                .pull(TOOLS_CONSUMER_GROUP, topic, 0, offset, PULL_AT_ONCE)
                .await
                .context(text!("cannot read the messages back", "无法把消息读回来"))?;
            for message in &pulled.messages {
                bodies.remove(message.body.as_ref());
            }
            offset = pulled.next_offset;
            if pulled.status != PullStatus::Found {
                if tokio::time::Instant::now() > deadline {
                    bail!(text!(
                        "{} of {} messages cannot be read back",
                        "{1} 条消息中有 {0} 条读不回来",
                        bodies.len(),
                        self.count
                    ));
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
        Ok(())
    }
}

/// Returns the address of a group's master.
pub(super) async fn master(client: &Client, cluster: &Cluster, seat: &BrokerSeat) -> Option<SocketAddr> {
    match seat.elected {
        true => elected(client, cluster, seat).await,
        false => address(&cluster.topology, seat),
    }
}

/// Returns the master of a group that elects it, from the first NameServer that knows one.
async fn elected(client: &Client, cluster: &Cluster, seat: &BrokerSeat) -> Option<SocketAddr> {
    for namesrv in namesrv_addresses(&cluster.topology, &cluster.placement, |host| host.address) {
        let said = NameServer::new(client, namesrv.to_string(), TIMEOUT).cluster_info().await;
        let Ok(info) = said else { continue };
        let master = info.address(seat.group.as_str(), 0).and_then(|address| address.parse::<SocketAddr>().ok());
        let members = || cluster.placement.members(&seat.group);
        let public = |it: &BrokerSeat| Some(SocketAddr::new(cluster.topology.host(&it.host)?.public_address, it.port));
        let found = members().find(|it| public(it) == master);
        if let Some(found) = found {
            return address(&cluster.topology, found);
        }
    }
    None
}

fn address(topology: &Topology, seat: &BrokerSeat) -> Option<SocketAddr> {
    Some(SocketAddr::new(topology.host(&seat.host)?.address, seat.port))
}
