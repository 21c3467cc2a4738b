//! `import`: prints a cluster file for brokers that already run, as one of their NameServers knows them.

use super::{
    exit_code,
    language::{complain, safe},
};
use crate::{
    config::cluster::Cluster,
    rocketmq::{
        acl,
        masters::{self, Master},
        remoting::{Broker, Client, NameServer, UserRights},
    },
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    operations::import::{Found, Running, Tables, cluster_file},
    rocketmq::acl::{AccessKey, Acl, Generation},
    vocabulary::{ClusterName, HostName, Version},
};
use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, clap::Args)]
pub(super) struct Import {
    #[arg(value_name = "NAMESRV", help = help!("The address of one of their NameServers, such as 10.0.0.1:9876", "它们的一个 NameServer 的地址，例如 10.0.0.1:9876"))]
    namesrv: SocketAddr,
    #[arg(long, value_name = "NAME", help = help!("The cluster, if the NameServer knows several", "NameServer 认识多个集群时，是哪一个"))]
    name: Option<ClusterName>,
    #[arg(long = "host", value_name = "NAME=ADDRESS", value_parser = named, help = help!("The name of a host, such as vm1=10.0.0.1 [default: host1, host2 and so on]", "主机的名字，例如 vm1=10.0.0.1 [默认：host1、host2 等]"))]
    hosts: Vec<(HostName, IpAddr)>,
    #[arg(long, value_name = "NAME", requires = "key_file", help = help!("The access key to use, if the brokers have access control", "broker 有访问控制时使用的 access key"))]
    access_key: Option<AccessKey>,
    #[arg(long, value_name = "FILE", requires = "access_key", help = help!("The file with the secret key that belongs to it", "存放对应密钥的文件"))]
    key_file: Option<PathBuf>,
    #[arg(long, help = help!("Include the topics, consumer groups and users", "也写入主题、消费组和用户"))]
    topics: bool,
}

fn named(text: &str) -> Result<(HostName, IpAddr), String> {
    let (name, address) = text.split_once('=').ok_or(text!("expected NAME=ADDRESS", "请写成 名称=地址"))?;
    let address = address.parse().map_err(|_| text!("{address} is not an IP address", "{address} 不是 IP 地址"))?;
    Ok((name.parse().map_err(|error| text!("{name}: {error}", "{name}：{error}"))?, address))
}

impl Import {
    pub(super) async fn run(self) -> anyhow::Result<ExitCode> {
        let imported = cluster_file(&self.found().await?)?;
        print!("{}", safe(&imported.text));
        for note in imported.notes {
            complain(&note);
        }
        // Validate the file, so that the user learns at once what to change in it.
        Cluster::from_text(Path::new("cluster.toml"), imported.text, None)?;
        Ok(exit_code::code(exit_code::OK))
    }

    async fn found(self) -> anyhow::Result<Found> {
        let client = Client::new(TIMEOUT);
        if let (Some(access_key), Some(key_file)) = (self.access_key.clone(), self.key_file) {
            client.sign_as(Some(acl::credential(&Acl { access_key, key_file, generation: Generation::One })?));
        }
        let info = NameServer::new(&client, self.namesrv.to_string(), TIMEOUT).cluster_info().await?;
        let known: Vec<&String> = info.clusters.keys().collect();
        let cluster = match (self.name, known.as_slice()) {
            (Some(cluster), _) => cluster,
            (None, [one]) => one.parse().with_context(|| text!("the cluster is called {one}", "集群名为 {one}"))?,
            (None, []) => bail!(text!("{} knows no broker", "{} 不认识任何 broker", self.namesrv)),
            (None, several) => {
                let names = several.iter().map(|name| name.as_str()).collect::<Vec<_>>().join(", ");
                bail!(text!(
                    "{} knows several clusters; choose one with --name: {names}",
                    "{} 认识多个集群，请用 --name 指明其中一个：{names}",
                    self.namesrv
                ))
            }
        };
        let mut found = Found {
            version: Version::new(0, 0, 0),
            namesrvs: BTreeSet::from([self.namesrv]),
            brokers: Vec::new(),
            access_key: self.access_key,
            names: self.hosts.into_iter().map(|(name, address)| (address, name)).collect(),
            tables: Tables::default(),
            cluster,
        };
        if self.topics {
            let masters = masters::masters(&client, &info, found.cluster.as_str()).await?;
            found.tables = tables(&masters, found.access_key.is_some()).await?;
        }
        let mut versions = BTreeSet::new();
        for (name, group) in info.groups.iter().filter(|(_, group)| group.cluster == found.cluster.as_str()) {
            for (id, address) in &group.addresses {
                let (version, broker) = ask(&client, name, *id, address).await.with_context(|| {
                    text!(
                        "the cluster file needs the settings of {name} on {address}",
                        "没有 {address} 上的 {name} 就无法生成文件"
                    )
                })?;
                versions.insert(version);
                let namesrvs = broker.config.get("namesrvAddr").map_or("", String::as_str).split([';', ',']);
                found.namesrvs.extend(namesrvs.filter_map(|it| it.trim().parse::<SocketAddr>().ok()));
                found.brokers.push(broker);
            }
        }
        match versions.into_iter().collect::<Vec<_>>().as_slice() {
            [] => bail!(text!("{} knows no broker of {}", "{} 不认识 {} 的任何 broker", self.namesrv, found.cluster)),
            [version] => found.version = *version,
            [oldest, .., newest] => {
                bail!(text!(
                    "some brokers run {oldest} and some {newest}: upgrade them to one release first",
                    "一些 broker 运行 {oldest}，一些运行 {newest}：请先升级"
                ))
            }
        }
        Ok(found)
    }
}

/// Returns what any of the masters has. A topic has as many queues as on the master with the most.
async fn tables(masters: &[Master], has_users: bool) -> anyhow::Result<Tables> {
    let mut tables = Tables::default();
    for master in masters {
        for (name, topic) in &master.has.topics {
            let found = tables.topics.entry(name.clone()).or_default();
            found.0 = found.0.max(topic.write_queue_nums);
            found.1 = topic.attributes.get("message.type").cloned();
        }
        tables.groups.extend(master.has.groups.iter().map(|(name, group)| (name.clone(), group.retries())));
        if has_users && master.broker.runtime_info().await?.release().is_some_and(|release| release >= (5, 3, 0)) {
            let rights = master.broker.rights().await?;
            for user in master.broker.users().await?.into_iter().filter(|user| !user.is_administrator()) {
                let of_user = rights.iter().find(|it| it.user() == user.username);
                tables.users.insert(user.username, of_user.map(UserRights::allowed).unwrap_or_default());
            }
        }
    }
    Ok(tables)
}

/// Asks a broker for its release and its configuration.
async fn ask(client: &Client, name: &str, id: u64, address: &str) -> anyhow::Result<(Version, Running)> {
    let broker = Broker::new(client, address, TIMEOUT);
    let release = broker
        .runtime_info()
        .await?
        .release()
        .context(text!("it does not report its release", "它没有说明自己的版本"))?;
    let number = |number: u32| u16::try_from(number).unwrap_or(u16::MAX);
    let version = Version::new(number(release.0), number(release.1), number(release.2));
    let (group, address) = (name.parse()?, address.parse()?);
    Ok((version, Running { group, id, address, config: broker.config().await? }))
}
