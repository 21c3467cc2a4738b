//! `consumers`: shows how far each consumer group is behind. It asks the brokers, so it needs no agent; only an agent
//! knows which queues have stood still.

use super::{
    duration::duration,
    exit_code,
    language::complain,
    running,
    status::{self, screen::Screen},
};
use crate::{
    config::{cluster::Cluster, settings::Settings},
    probe::consumers::Survey,
    rocketmq::{
        acl,
        remoting::{Broker, Client, NameServer},
    },
};
use anyhow::{Context, bail};
use comfy_table::{Table, presets};
use futures_util::future::{join, join_all, select_ok};
use rocketmq_agent_domain::{
    desired::{namesrv_addresses, proxy_addresses},
    health::consumers::{Backlog, merged, sort},
    language::Text,
    vocabulary::{self, BrokerName, Line},
};
use serde_json::json;
use std::{
    io::{self, IsTerminal, Write},
    process::ExitCode,
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(5);
const WATCH_EVERY: Duration = Duration::from_secs(5);

#[derive(Debug, clap::Args)]
pub(super) struct Consumers {
    #[arg(value_name = "CONSUMER_GROUP", help = help!("Only these consumer groups [default: all]", "只显示这些消费组 [默认：全部]"))]
    groups: Vec<String>,
    #[arg(long, help = help!("Refresh every five seconds, until Ctrl-C", "每五秒刷新一次，直到 Ctrl-C"))]
    watch: bool,
    #[arg(long, help = help!("Print it as JSON", "以 JSON 输出"))]
    json: bool,
}

/// The backlogs of the cluster, and the broker groups that they lack.
struct Found {
    backlogs: Vec<Backlog>,
    uncounted: Vec<(BrokerName, Line)>,
}

impl Consumers {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let cluster = running::cluster(None, &settings)?;
        let client = acl::client(&cluster.topology, &cluster.placement, TIMEOUT)?;
        let mut out = io::stdout();
        if !self.watch {
            let found = self.look(&cluster, &client, &settings).await?;
            write!(out, "{}", self.shown(&found))?;
            found.uncounted.iter().for_each(|it| complain(uncounted(it)));
            return Ok(exit_code::code(if found.uncounted.is_empty() { exit_code::OK } else { exit_code::FAILED }));
        }
        let mut screen = out.is_terminal().then(Screen::default);
        loop {
            let text = match self.look(&cluster, &client, &settings).await {
                Ok(found) if self.json => self.shown(&found),
                Ok(found) => found
                    .uncounted
                    .iter()
                    .map(|it| format!("! {}\n", uncounted(it)))
                    .chain([self.shown(&found)])
                    .collect(),
                Err(error) => format!("{}\n", Line::from(format!("{error:#}"))),
            };
            match &mut screen {
                Some(screen) => screen.show(&text)?,
                None => write!(out, "{text}")?,
            }
            out.flush()?;
            tokio::time::sleep(WATCH_EVERY).await;
        }
    }

    async fn look(&self, cluster: &Cluster, client: &Client, settings: &Settings) -> anyhow::Result<Found> {
        let namesrvs = namesrv_addresses(&cluster.topology, &cluster.placement, |host| host.address);
        let none = text!("no NameServer answers", "没有 NameServer 回答");
        if namesrvs.is_empty() {
            bail!(none);
        }
        let ask = |address| {
            Box::pin(async move { NameServer::new(client, format!("{address}"), TIMEOUT).cluster_info().await })
        };
        let routes = select_ok(namesrvs.into_iter().map(ask)).await.context(none)?.0;
        let (declared, proxies) = (&cluster.topology.declared, proxy_addresses(&cluster.topology, &cluster.placement));
        let of_group = async |group: BrokerName| {
            let mut why = text!("no NameServer lists it", "NameServer 里没有它").into();
            // The master comes first. Without it, consumers read from a slave and commit there.
            for address in routes.groups.get(group.as_str()).into_iter().flat_map(|it| it.addresses.values()) {
                let broker = Broker::new(client, address, TIMEOUT);
                match Survey::default().through(client, &proxies).of(&broker, &self.groups, declared).await {
                    Ok(backlogs) => return Ok(backlogs),
                    Err(error) if error.is_answer() => return Err((group, Text::of(&error).into())),
                    Err(error) => why = Text::of(&error).into(),
                }
            }
            Err((group, why))
        };
        let groups = cluster.placement.group_names().into_iter().map(|group| of_group(group.clone()));
        let (answers, report) = join(join_all(groups), status::of_agent(status::own_agent(settings))).await;
        let uncounted = answers.iter().filter_map(|it| it.as_ref().err().cloned()).collect();
        let mut backlogs = merged(answers.into_iter().flatten().flatten());
        let watched =
            report.iter().flat_map(|report| report.hosts.iter().filter_map(|view| report.of_host(&view.host)));
        let watched = merged(watched.flat_map(|host| &host.instances).flat_map(|it| it.backlogs.clone()));
        for it in backlogs.iter_mut().filter(|it| it.lag > 0) {
            let same = watched.iter().find(|other| (&other.group, &other.topic) == (&it.group, &it.topic));
            it.stuck_since = same.and_then(|other| other.stuck_since);
            it.absent_since = same.and_then(|other| other.absent_since).filter(|_| it.consumers == Some(0));
        }
        sort(&mut backlogs);
        Ok(Found { backlogs, uncounted })
    }

    fn shown(&self, Found { backlogs, uncounted }: &Found) -> String {
        if !self.json {
            return table(backlogs);
        }
        let with_state = |it: &Backlog| {
            let mut row = json!(it);
            row["state"] = json!(it.standing());
            row
        };
        let uncounted: Vec<_> = uncounted.iter().map(|(group, why)| json!({ "broker": group, "why": why })).collect();
        let all = json!({ "backlogs": backlogs.iter().map(with_state).collect::<Vec<_>>(), "uncounted": uncounted });
        vocabulary::safe_json(&format!("{all:#}")) + "\n"
    }
}

fn uncounted((group, why): &(BrokerName, Line)) -> Text {
    text!("the messages on {group} are not counted: {why}", "{group} 上的消息没有统计在内：{why}")
}

fn table(backlogs: &[Backlog]) -> String {
    if backlogs.is_empty() {
        return text!("no such consumer group has committed an offset\n", "没有这样的消费组提交过消费进度\n").into();
    }
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    table.add_row([
        text!("CONSUMER GROUP", "消费组"),
        text!("TOPIC", "主题"),
        text!("LAG", "积压"),
        text!("OLDEST", "最早未读"),
        text!("CONSUMERS", "消费者"),
        text!("STATE", "状态"),
    ]);
    for it in backlogs {
        let oldest = it.lag_seconds.filter(|_| it.lag > 0).map(|seconds| duration(Duration::from_secs(seconds)));
        let consumers = it.consumers.map(|count| count.to_string());
        let [oldest, consumers] = [oldest, consumers].map(Option::unwrap_or_default);
        table.add_row([
            it.group.to_string(),
            it.topic.to_string(),
            it.lag.to_string(),
            oldest,
            consumers,
            it.standing().to_string(),
        ]);
    }
    table.lines().map(|line| format!("{}\n", line.trim_end())).collect()
}
