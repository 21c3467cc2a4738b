//! `upgrade`: brings another release of RocketMQ to all hosts, one instance after the other. The release is on trial
//! until all instances have been ready for a while. If one does not start, or if the command is interrupted, the
//! previous release comes back, unless it cannot read what the new one has stored.

use super::{
    apply::{author, send, unwrapped},
    changes, exit_code,
    language::{complain, safe, say},
    membership::Committed,
    orders,
    progress::{RollOut, instances},
    question::asked,
    status,
};
use crate::{
    config::settings::Settings,
    control::{Applied, Apply, Client, ControlError, Decide, Decision, Held},
    rocketmq::downgrade,
    sync::{Voters, proposal},
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    cluster_file::{
        choices::Restart,
        release::{NamedRelease, with_release, with_release_of_group},
    },
    health::{report::InstanceReport, verdict::Verdict},
    language::Text,
    plan::finding::INSTALL_FAILED,
    rollout,
    topology::Topology,
    vocabulary::{BrokerName, Span, Version},
};
use std::{
    collections::BTreeSet,
    io::{self, Write},
    net::SocketAddr,
    path::Path,
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

const BETWEEN: Duration = Duration::from_secs(2);
/// The time limit for one instance and its turn, on a slow host.
const EACH: Duration = Duration::from_secs(600);
/// If the cluster is unhealthy for this long after the upgrade, the upgrade is the cause.
const BLIP: Duration = Duration::from_secs(60);

#[derive(Debug, clap::Args)]
pub(super) struct Upgrade {
    #[arg(required_unless_present = "commit", help = help!("The new release, such as 5.5.1", "新版本，例如 5.5.1"))]
    version: Option<Version>,
    #[arg(long, conflicts_with_all = ["version", "source", "sha512", "canary", "observe", "dry_run"], help = help!("Keep the release that is on trial, without observing it any longer", "保留正在试用的版本，不再继续观察"))]
    commit: bool,
    #[arg(long, help = help!("Its archive, folder or URL [default: rocketmq.source with the new number]", "它的归档、目录或网址 [默认：rocketmq.source 换上新的版本号]"))]
    source: Option<String>,
    #[arg(long, help = help!("The SHA-512 of the archive", "归档的 SHA-512"))]
    sha512: Option<String>,
    #[arg(long, value_name = "GROUP", help = help!("Let this broker group try the release first, and the others get it when it was healthy", "先让这个 broker 组试用新版本，它正常之后其他的才升级"))]
    canary: Option<BrokerName>,
    #[arg(long, value_name = "TIME", default_value = "10m", help = help!("How long the cluster must be healthy before the release is confirmed", "集群要正常多久，新版本才算确认"))]
    observe: Span,
    #[arg(short, long, help = help!("The reason, shown in the history", "原因，显示在历史中"))]
    message: Option<String>,
    #[arg(long, help = help!("Show the changes without making them", "显示改变，但不执行"))]
    dry_run: bool,
    #[arg(long, help = help!("Skip the question", "不询问"))]
    yes: bool,
}

/// An upgrade in progress.
struct UnderWay {
    client: Client,
    agent: SocketAddr,
    /// The document before the upgrade.
    before: Held,
    message: String,
    /// As brokers report it: `V5_5_1`.
    version: String,
    /// The cluster file that is on trial.
    tried: String,
}

impl Upgrade {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let Some(version) = self.version else {
            return orders::decide(settings, Decision::Confirm, self.message.unwrap_or_else(|| "confirmed".to_owned()))
                .await;
        };
        let Committed { client, agent, held: before, .. } = healthy(&settings).await?;
        let release = NamedRelease { version, source: self.source, sha512: self.sha512 };
        let text = with_release(before.document().text(), &release)?;
        let next = proposal::cluster(&before, Path::new("cluster.toml"), text.clone()).map_err(unwrapped)?;
        can_roll_out(&before, &next.topology).await?;
        let canary = match &self.canary {
            Some(group) => Some((group, of_group(&before, group, &release)?)),
            None => None,
        };
        if let Some((group, (_, shown))) = &canary {
            write!(io::stdout(), "{}", safe(shown))?;
            say(text!(
                "when {group} was healthy with it for that time, the others follow:",
                "{group} 用它正常运行这么久之后，其他的跟上："
            ))?;
        }
        let shown = changes::between(before.document(), &next)?;
        write!(io::stdout(), "{}", safe(&shown))?;
        let instances = rollout::order(&next.placement).len();
        let Span(observed) = self.observe;
        let within = observed + EACH * u32::try_from(instances).unwrap_or(u32::MAX);
        say(text!(
            "if an instance does not run with the new release, all hosts go back to the previous one",
            "如果有实例用新版本无法运行，所有主机都会恢复之前的版本"
        ))?;
        let minutes = within.as_secs() / 60;
        say(text!(
            "the same happens after {minutes} minutes if this command is interrupted",
            "如果这个命令被中断，{minutes} 分钟后也会这样"
        ))?;
        if self.dry_run {
            return Ok(exit_code::code(exit_code::CHANGES_PENDING));
        }
        if !self.yes && !asked(text!("do it", "执行"))? {
            complain(text!("nothing was changed", "什么也没有改变"));
            return Ok(exit_code::code(exit_code::FAILED));
        }
        let message = self.message.unwrap_or_else(|| format!("RocketMQ {version}"));
        let version = format!("V{}", version.to_string().replace('.', "_"));
        let mut upgrade = UnderWay { client, agent, before, message, version, tried: String::new() };
        if let Some((group, (text, _))) = canary
            && let Some(why) = upgrade.tried(text, Some(group), within, observed).await?
        {
            return upgrade.go_back(&why).await;
        }
        match upgrade.tried(text, None, within, observed).await? {
            None => Ok(exit_code::code(exit_code::OK)),
            Some(why) => upgrade.go_back(&why).await,
        }
    }
}

/// Returns the cluster, if all its instances are ready and none waits for a restart.
async fn healthy(settings: &Settings) -> anyhow::Result<Committed> {
    let cluster = Committed::read(settings).await?;
    cluster.all_answer()?;
    let report = status::of_agent(cluster.agent).await?;
    if report.verdict != Verdict::Ok || instances(&report).any(|(_, it)| it.restart_pending) {
        bail!(text!(
            "nothing was changed: the cluster is not healthy, or a restart is pending: see `rocketmq-agent status`",
            "什么也没有改变：集群不正常，或有实例等待重启：见 `rocketmq-agent status`"
        ));
    }
    Ok(cluster)
}

async fn can_roll_out(before: &Held, next: &Topology) -> anyhow::Result<()> {
    if next.restart != Restart::Auto {
        bail!(text!(
            "nothing was changed: rollout.restart is \"manual\". Apply the file with the new release, and restart each instance",
            "没有做任何更改：rollout.restart 是 \"manual\"。请应用写有新版本的文件，并重启每个实例"
        ));
    }
    match downgrade::obstacles(before.document(), next).await.first() {
        Some(why) => bail!(text!("nothing was changed: {why}", "没有做任何更改：{why}")),
        None => Ok(()),
    }
}

/// Returns the cluster file in which one group runs the release, and what that changes.
fn of_group(before: &Held, group: &BrokerName, release: &NamedRelease) -> anyhow::Result<(String, String)> {
    if before.document().placement().members(group).next().is_none() {
        bail!(text!("there is no broker group {group}", "没有 broker 组 {group}"));
    }
    let text = with_release_of_group(before.document().text(), group, release);
    let text = text.context(text!("the cluster file cannot be read", "集群文件读不了"))?;
    let next = proposal::cluster(before, Path::new("cluster.toml"), text.clone()).map_err(unwrapped)?;
    Ok((text, changes::between(before.document(), &next)?))
}

impl UnderWay {
    async fn commit(&self, text: String, held: Held, within: Option<Duration>) -> anyhow::Result<()> {
        let apply = Apply {
            base: Some(held.mark().hash),
            text,
            author: author(),
            message: self.message.clone(),
            voters: Voters::default(),
            confirm_within: within.map(|within| u64::try_from(within.as_millis()).unwrap_or(u64::MAX)),
            operation: None,
        };
        send(&self.client, &apply, &BTreeSet::new()).await
    }

    /// Commits a file on trial, and keeps it if the brokers of the group, or all of them, run well with the release.
    /// Otherwise returns why they do not.
    async fn tried(
        &mut self,
        text: String,
        group: Option<&BrokerName>,
        within: Duration,
        observed: Duration,
    ) -> anyhow::Result<Option<Text>> {
        self.tried.clone_from(&text);
        self.commit(text, self.held().await?, Some(within)).await?;
        let failed = self.watch(group, observed).await?;
        if failed.is_none() {
            self.confirm().await?;
        }
        Ok(failed)
    }

    /// Returns the document that is in force now. Waits for an agent that restarts.
    async fn held(&self) -> anyhow::Result<Held> {
        let began = Instant::now();
        let held = loop {
            match self.client.documents().await {
                Err(ControlError::Connect { .. } | ControlError::Broken(_)) if began.elapsed() < BLIP => {
                    sleep(BETWEEN).await
                }
                answer => break answer?.pop(),
            }
        };
        held.context(text!("this host holds no document any more", "这台主机不再持有任何文档"))
    }

    /// Waits until the brokers of the group, or all of them, run the release and the cluster has been healthy for that
    /// time. Otherwise returns why the release fails.
    async fn watch(&self, group: Option<&BrokerName>, observed: Duration) -> anyhow::Result<Option<Text>> {
        let mut rollout = RollOut::new(text!("the new release", "新版本"));
        let (mut well_since, mut ill_since) = (None, None);
        loop {
            sleep(BETWEEN).await;
            // An agent that is switching to another file has nothing to show.
            let Ok(report) = status::of_agent(self.agent).await else { continue };
            let reports = report.hosts.iter().filter_map(|view| view.report.as_ref());
            if let Some(blocked) = reports.flat_map(|it| &it.blocked).find(|it| INSTALL_FAILED.is(&it.cause)) {
                return Ok(Some(blocked.cause.what.clone().into()));
            }
            let has_it = |it: &InstanceReport| {
                let is_tried = it.role.is_broker() && group.is_none_or(|group| it.instance.as_str() == group.as_str());
                !is_tried || it.version.as_deref() == Some(self.version.as_str())
            };
            let is_done = match rollout.show(&report, has_it)? {
                Ok(is_done) => is_done,
                Err(why) => return Ok(Some(why)),
            };
            let is_well = is_done && report.verdict == Verdict::Ok;
            match (is_well, well_since) {
                (true, None) => {
                    let who = group.map_or_else(|| text!("all instances", "全部实例"), Text::of);
                    rollout.bar.say(text!(
                        "{who}: with the new release; it stays if the cluster is healthy for {} s",
                        "{who}：已用新版本运行；如果 {} 秒内一切正常，它就会保留",
                        observed.as_secs()
                    ))?;
                    well_since = Some(Instant::now());
                }
                (true, Some(since)) if since.elapsed() >= observed || !self.is_on_trial().await? => return Ok(None),
                (true, _) => ill_since = None,
                (false, Some(_)) => {
                    if ill_since.get_or_insert_with(Instant::now).elapsed() > BLIP {
                        let ill = instances(&report).find(|(_, it)| !it.is_ready());
                        let who = ill.map_or_else(
                            || text!("a host", "有主机"),
                            |(host, it)| text!("{} on {host}", "{host} 上的 {}", it.instance),
                        );
                        return Ok(Some(text!("{who} is no longer healthy", "{who} 不再正常")));
                    }
                }
                (false, None) => {}
            }
        }
    }

    /// Returns whether the release is still on trial, and false if somebody has confirmed it. Fails if somebody has
    /// committed another file: this command must not undo that.
    async fn is_on_trial(&self) -> anyhow::Result<bool> {
        let held = self.held().await?;
        if held.document().text() != self.tried {
            bail!(text!(
                "the cluster file was changed during the upgrade: `rocketmq-agent history` says by whom",
                "集群文件在升级期间被更改了：`rocketmq-agent history` 显示是谁"
            ));
        }
        Ok(held.document().trial().is_some())
    }

    async fn confirm(&self) -> anyhow::Result<()> {
        let confirm = Decide { decision: Decision::Confirm, author: author(), message: self.message.clone() };
        if self.is_on_trial().await?
            && let Applied::Refused { why } | Applied::Unknown { why } = self.client.decide(&confirm).await?
        {
            bail!("{why}");
        }
        Ok(say(text!("the new release stays", "新版本保留"))?)
    }

    async fn go_back(&self, why: &Text) -> anyhow::Result<ExitCode> {
        complain(why);
        let obstacles = match self.before.document().topology() {
            Ok(before) => downgrade::obstacles(self.held().await?.document(), &before).await,
            Err(_) => Vec::new(),
        };
        if !self.is_on_trial().await? || !obstacles.is_empty() {
            obstacles.iter().for_each(complain);
            self.confirm().await?;
            return Ok(exit_code::code(exit_code::FAILED));
        }
        self.commit(self.before.document().text().to_owned(), self.held().await?, None).await?;
        complain(text!("all hosts go back to the previous release", "恢复之前的版本"));
        Ok(exit_code::code(exit_code::FAILED))
    }
}
