//! `consumers`: shows how far each consumer group is behind. It asks the brokers, so it needs no agent; only an agent
//! knows which queues have stood still.

use super::{
    duration::duration,
    exit_code,
    language::complain,
    status::screen::Screen,
    vantage::{Outside, Vantage},
};
use crate::{config::settings::Settings, probe::survey::Survey};
use comfy_table::{Table, presets};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    health::{
        consumers::{Backlog, merged, sort},
        finding::{QUEUES_UNREAD, SAME_CLIENT_ID, SUBSCRIPTIONS_DIFFER},
    },
    language::Text,
    vocabulary::{self, Line},
};
use serde_json::json;
use std::{
    collections::BTreeSet,
    io::{self, IsTerminal, Write},
    process::ExitCode,
    time::Duration,
};

const WATCH_EVERY: Duration = Duration::from_secs(5);

#[derive(Debug, clap::Args)]
pub(super) struct Consumers {
    #[arg(value_name = "CONSUMER_GROUP", help = help!("Only these consumer groups [default: all]", "只显示这些消费组 [默认：全部]"))]
    groups: Vec<String>,
    #[arg(long, help = help!("Refresh every five seconds, until Ctrl-C", "每五秒刷新一次，直到 Ctrl-C"))]
    watch: bool,
    #[arg(long, help = help!("Print it as JSON", "以 JSON 输出"))]
    json: bool,
    #[command(flatten)]
    pub outside: Outside,
}

/// The backlogs of the cluster, and the broker groups that they lack.
pub(super) struct Found {
    pub backlogs: Vec<Backlog>,
    pub uncounted: Vec<(Line, Line)>,
}

/// Counts for these consumer groups, or for all. `is_by_name`: a person has named them.
pub(super) async fn count(
    Vantage { atlas, groups, proxies, declared, report, .. }: &Vantage,
    only: &[String],
    is_by_name: bool,
) -> Found {
    let of_group = async |group: &String| {
        let mut why = text!("no NameServer lists it", "NameServer 里没有它");
        // The master comes first. Without it, consumers read from a slave and commit there.
        for broker in atlas.members(group) {
            match Survey::new(is_by_name)
                .through(&atlas.client, proxies)
                .beside(atlas.others(group))
                .of(&broker, only, declared)
                .await
            {
                Ok(backlogs) => return Ok(backlogs),
                Err(error) if error.is_answer() => return Err((group.into(), Text::of(&error).into())),
                Err(error) => why = Text::of(&error),
            }
        }
        Err((group.into(), why.into()))
    };
    let answers = join_all(groups.iter().map(of_group)).await;
    let uncounted = answers.iter().filter_map(|it| it.as_ref().err().cloned()).collect();
    let mut backlogs = merged(answers.into_iter().flatten().flatten());
    let watched = report.iter().flat_map(|report| report.hosts.iter().filter_map(|view| report.of_host(&view.host)));
    let watched = merged(watched.flat_map(|host| &host.instances).flat_map(|it| it.backlogs.clone()));
    for it in backlogs.iter_mut().filter(|it| it.lag > 0) {
        let same = watched.iter().find(|other| (&other.group, &other.topic) == (&it.group, &it.topic));
        it.stuck_since = same.and_then(|other| other.stuck_since);
        it.absent_since = same.and_then(|other| other.absent_since).filter(|_| it.consumers == Some(0));
    }
    sort(&mut backlogs);
    Found { backlogs, uncounted }
}

impl Consumers {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let mut out = io::stdout();
        if !self.watch {
            let found = self.look(&settings).await?;
            write!(out, "{}", self.shown(&found))?;
            found.uncounted.iter().for_each(|it| complain(uncounted(it)));
            return Ok(exit_code::code(if found.uncounted.is_empty() { exit_code::OK } else { exit_code::FAILED }));
        }
        let mut screen = out.is_terminal().then(Screen::default);
        loop {
            let text = match self.look(&settings).await {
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

    async fn look(&self, settings: &Settings) -> anyhow::Result<Found> {
        Ok(count(&self.outside.vantage(settings, None).await?, &self.groups, !self.groups.is_empty()).await)
    }

    fn shown(&self, Found { backlogs, uncounted }: &Found) -> String {
        if !self.json {
            return table(backlogs) + &causes(backlogs);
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

/// Returns a line for each group that cannot get all its messages, with the members at fault.
fn causes(backlogs: &[Backlog]) -> String {
    let mut named = BTreeSet::new();
    let all = [SUBSCRIPTIONS_DIFFER, SAME_CLIENT_ID, QUEUES_UNREAD].into_iter();
    let all = all.flat_map(|found| backlogs.iter().filter(move |it| it.has(&found)).map(move |it| (found, it)));
    let first = all.filter(|(found, it)| named.insert((found.id, &it.group)));
    first.map(|(found, it)| format!("! {}\n", it.cause(&found, 0).what)).collect()
}

pub(super) fn uncounted((group, why): &(Line, Line)) -> Text {
    text!("the messages on {group} are not counted: {why}", "{group} 上的消息没有统计在内：{why}")
}

pub(super) fn table(backlogs: &[Backlog]) -> String {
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
