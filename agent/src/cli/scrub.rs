//! `scrub`: checks the commit logs of this host now, and repairs them from the other members.

use super::{audited::Audited, exit_code, language::say, progress::Bar};
use crate::{
    cluster::sync::AddressBook,
    config::{inventory::Inventory, settings::Settings},
    host::accounts,
    replicas::scrub::{Orders, Outcome, Scrubber},
    store::{binds, scrub::has_log},
};
use anyhow::{Context, ensure};
use rocketmq_agent_domain::{
    desired::launch::Launch,
    language::Language,
    scrub::{Damage, Kind, lost},
    vocabulary::{self, HostName, InstanceName, Size},
};
use serde_json::{Value, json};
use std::{
    io::{self, Write},
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// How long the command waits for the agent to restart a broker whose open file is cut.
const RESTART: Duration = Duration::from_secs(180);
/// How long it waits for another host to repair its own copy.
const OTHER_HOST: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_secs(2);

#[derive(Debug, clap::Args)]
pub(super) struct Scrub {
    #[arg(value_name = "INSTANCE", help = help!("The brokers, such as broker-a [default: all of this host]", "broker，例如 broker-a [默认：这台主机的全部]"))]
    instances: Vec<InstanceName>,
    #[arg(long, requires = "instances", help = help!("Give up damaged messages that no member supplies, and keep all others", "放弃没有成员能提供的损坏消息，保留其他所有消息"))]
    accept_loss: bool,
    #[arg(long, value_name = "HOST", requires = "instances", help = help!("Where two copies of a message differ, take the one on this host", "一条消息的两个副本不同时，采用这台主机上的那个"))]
    take_from: Option<HostName>,
    #[arg(long, help = help!("Print it as JSON", "以 JSON 输出"))]
    json: bool,
}

impl Scrub {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let inventory = Inventory::of_applied(&settings)?;
        let Inventory { cluster, desired } = inventory
            .with_context(|| text!("no cluster file was applied on this host yet", "这台主机还没有应用过集群文件"))?;
        let book = AddressBook::find(desired.host.clone(), &cluster.topology, &settings)?;
        let account = accounts::intended(settings.embedded.run_as);
        let is_wanted = |name: &InstanceName| self.instances.is_empty() || self.instances.contains(name);
        let stores = desired.instances.iter().filter(|it| is_wanted(&it.launch.instance) && it.launch.store.is_some());
        stores.clone().try_for_each(|it| binds::require(&it.launch, &settings.state_dir))?;
        let all = stores.filter(|it| has_log(&it.launch));
        let all: Vec<_> =
            all.filter_map(|it| Some((&it.launch, Scrubber::new(it, &desired, book.clone(), account)?))).collect();
        self.check(&all.iter().map(|(launch, _)| *launch).collect::<Vec<_>>())?;
        let (mut rows, mut is_left) = (Vec::new(), false);
        for (launch, mut scrubber) in all {
            if self.accept_loss || self.take_from.is_some() {
                let verb = if self.accept_loss { "scrub --accept-loss" } else { "scrub --take-from" };
                Audited::begins(&settings, verb, launch.instance.to_string(), "");
            }
            scrubber.order(Orders { accepts_loss: self.accept_loss, takes_from: self.take_from.clone() });
            let outcome = pass(launch, &mut scrubber).await?;
            is_left |= !outcome.left.is_empty();
            match self.json {
                true => rows.push(Language::English.within(|| row(launch, &scrubber, &outcome))),
                false => show(launch, &scrubber, &outcome)?,
            }
        }
        if self.json {
            writeln!(io::stdout(), "{}", vocabulary::safe_json(&format!("{:#}", json!({ "logs": rows }))))?;
        } else if rows.is_empty() && !desired.instances.iter().any(|it| has_log(&it.launch)) {
            say(text!("this host has no commit log", "这台主机没有 commit log"))?;
        }
        Ok(exit_code::code(if is_left { exit_code::CHANGES_PENDING } else { exit_code::OK }))
    }

    /// Refuses what cannot be done, before anything is changed.
    fn check(&self, all: &[&Launch]) -> anyhow::Result<()> {
        for name in &self.instances {
            ensure!(
                all.iter().any(|it| it.instance == *name),
                text!(
                    "{name} has no commit log on this host that can be checked",
                    "{name} 在这台主机上没有可以检查的 commit log"
                )
            );
        }
        for launch in all {
            let name = &launch.instance;
            if let Some(host) = self.take_from.as_ref().filter(|host| !launch.partners.contains(host)) {
                anyhow::bail!(text!("{name} does not replicate with {host}", "{name} 不与 {host} 复制"));
            }
        }
        Ok(())
    }
}

/// Scrubs a whole log, and waits for what the agents do about it.
async fn pass(launch: &Launch, scrubber: &mut Scrubber) -> anyhow::Result<Outcome> {
    let (bar, name) = (Bar::of_bytes(), &launch.instance);
    let span = scrubber.span().await?;
    let length = span.end.saturating_sub(span.start);
    let mut outcome = scrubber.scrub(span.clone(), |at| bar.reach(at.saturating_sub(span.start), length, name)).await?;
    scrubber.tell(&outcome.elsewhere).await;
    let began = Instant::now();
    if outcome.needs_start && scrubber.silent().is_empty() {
        // A person may have stopped it.
        let limit = if scrubber.is_stopped() { OTHER_HOST } else { RESTART };
        bar.reach(length, length, text!("{name}: waiting for the agent to restart it", "{name}：等待 agent 重启它"));
        while !(scrubber.has_no_gaps().await? && scrubber.answers().await) && began.elapsed() < limit {
            sleep(PAUSE).await;
        }
        if scrubber.has_no_gaps().await? {
            outcome.repaired.extend(outcome.left.pop());
        }
    }
    let is_disputed = |left: &[Damage]| !left.is_empty() && left.iter().all(|it| it.kind == Kind::Differs);
    while is_disputed(&outcome.left) && !outcome.elsewhere.is_empty() && began.elapsed() < OTHER_HOST {
        sleep(PAUSE).await;
        let last = outcome.left.last().map_or(span.end, |it| it.to);
        let again = scrubber.scrub(outcome.left[0].from..last, |_| {}).await?;
        if scrubber.silent().is_empty() {
            outcome.left = again.left;
        }
    }
    Ok(outcome)
}

fn row(launch: &Launch, scrubber: &Scrubber, outcome: &Outcome) -> Value {
    let silent = scrubber.silent().iter().map(|(host, why)| json!({ "host": host, "why": why }));
    let elsewhere = outcome.elsewhere.iter().map(|(host, offset)| json!({ "host": host, "offset": offset }));
    json!({
        "instance": launch.instance,
        "checked_bytes": outcome.checked,
        "repaired": outcome.repaired.iter().map(|it| Damage { why: None, ..it.clone() }).collect::<Vec<_>>(),
        "damaged": outcome.left,
        "given_up": outcome.lost.iter().map(|it| json!({ "from": it.start, "to": it.end })).collect::<Vec<_>>(),
        "differs_on": elsewhere.collect::<Vec<_>>(),
        "not_compared": silent.collect::<Vec<_>>(),
    })
}

fn show(launch: &Launch, scrubber: &Scrubber, outcome: &Outcome) -> io::Result<()> {
    let (name, size) = (&launch.instance, Size(outcome.checked));
    say(match outcome.left.len() {
        0 => {
            text!("{name}: checked {size}; its commit log is whole", "{name}：已检查 {size}；它的 commit log 是完整的")
        }
        count => text!("{name}: checked {size}; damaged ranges: {count}", "{name}：已检查 {size}；损坏 {count} 处"),
    })?;
    let left = outcome.left.iter().map(|it| it.cause(name, 0));
    let causes = outcome.repaired.iter().map(Damage::repaired).chain(outcome.lost.iter().map(|it| lost(it, 0)));
    for cause in causes.chain(left) {
        say(format_args!("  {}\n    {}", cause.what, cause.fix))?;
    }
    for (host, at) in &outcome.elsewhere {
        say(text!(
            "  the copy on {host} differed at offset {at}; the agent there was asked to check it",
            "  {host} 上的副本在偏移 {at} 处不同；已请那里的 agent 检查"
        ))?;
    }
    for (host, why) in scrubber.silent() {
        say(text!("  not compared with the copy on {host}: {why}", "  没有与 {host} 上的副本比较：{why}"))?;
    }
    Ok(())
}
