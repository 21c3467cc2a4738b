//! The stages of an upgrade. Each one is committed on trial, observed, and confirmed. If one fails, all of them are reverted.

use crate::{
    cli::{
        apply::{author, send},
        exit_code,
        language::{complain, say},
        progress::{RollOut, instances},
        status,
    },
    config::cluster::digest,
    control::{Applied, Apply, Client, ControlError, Decide, Decision, Held},
    rocketmq::downgrade,
    sync::Voters,
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    health::{cluster::ClusterReport, report::InstanceReport, verdict::Verdict},
    language::Text,
    plan::finding::INSTALL_FAILED,
    vocabulary::BrokerName,
};
use std::{
    collections::BTreeSet,
    net::SocketAddr,
    process::ExitCode,
    time::{Duration, Instant},
};
use tokio::time::sleep;

const BETWEEN: Duration = Duration::from_secs(2);
/// If the cluster is unhealthy for this long after the upgrade, the upgrade is the cause.
const BLIP: Duration = Duration::from_secs(60);
/// The time limit for one instance and its turn, on a slow host.
pub(super) const EACH: Duration = Duration::from_secs(600);

/// A cluster file that gives more instances the new release.
pub(super) struct Stage {
    pub text: String,
    pub who: Who,
}

/// The instances that a stage upgrades.
pub(super) enum Who {
    /// NameServers and controllers.
    Namesrvs,
    Group(BrokerName),
    All,
}

impl Who {
    pub fn in_words(&self) -> Text {
        match self {
            Self::Namesrvs => text!("NameServers and controllers", "NameServer 和 controller"),
            Self::Group(group) => Text::of(group),
            Self::All => text!("all instances", "全部实例"),
        }
    }

    /// Returns whether an instance must report the new release. Only brokers report theirs.
    fn reports(&self, it: &InstanceReport) -> bool {
        match self {
            Self::Namesrvs => false,
            Self::Group(group) => it.instance.as_str() == group.as_str(),
            Self::All => it.role.is_broker(),
        }
    }
}

/// Returns the first reason why the cluster does not run well with `file`, the text of a cluster file.
pub(super) fn unsettled(report: &ClusterReport, file: &str) -> Option<Text> {
    let file = digest(file.as_bytes());
    for view in &report.hosts {
        let host = &view.host;
        match view.report.as_ref().filter(|_| view.unknown_since.is_none()) {
            None => return Some(text!("{host} does not answer", "{host} 没有应答")),
            // A report about another file shows no pending restart.
            Some(it) if it.cluster_file != file => {
                return Some(text!("{host} uses another cluster file", "{host} 使用的是另一个集群文件"));
            }
            Some(_) => {}
        }
    }
    if let Some((host, it)) = instances(report).find(|(_, it)| !it.is_ready()) {
        return Some(text!("{} on {host} is not ready", "{host} 上的 {} 未就绪", it.instance));
    }
    if let Some((host, it)) = instances(report).find(|(_, it)| it.restart_pending) {
        return Some(text!("{} on {host} waits for a restart", "{host} 上的 {} 等待重启", it.instance));
    }
    (report.verdict != Verdict::Ok).then(|| text!("the cluster is not healthy", "集群不正常"))
}

/// An upgrade in progress.
pub(super) struct UnderWay {
    pub client: Client,
    pub agent: SocketAddr,
    /// The document before the upgrade.
    pub before: Held,
    pub message: String,
    /// As brokers report it: `V5_5_1`.
    pub version: String,
    /// The hosts revert a stage that is not confirmed within this time.
    pub within: Duration,
    /// How long the cluster must be healthy before a stage is confirmed.
    pub observed: Duration,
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

    /// Commits a stage on trial, and keeps it if its instances run well with the release. Otherwise returns why they do not.
    pub async fn tried(&self, stage: &Stage) -> anyhow::Result<Option<Text>> {
        self.commit(stage.text.clone(), self.held().await?, Some(self.within)).await?;
        let failed = self.watch(stage).await?;
        if failed.is_none() {
            self.confirm(stage).await?;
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

    /// Waits until the instances of a stage run the release, and the cluster has been healthy for long enough.
    /// Otherwise returns why the release fails.
    async fn watch(&self, stage: &Stage) -> anyhow::Result<Option<Text>> {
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
            let has_it =
                |it: &InstanceReport| !stage.who.reports(it) || it.version.as_deref() == Some(self.version.as_str());
            let is_done = match rollout.show(&report, has_it)? {
                Ok(is_done) => is_done,
                Err(why) => return Ok(Some(why)),
            };
            match (unsettled(&report, &stage.text), well_since) {
                (None, None) if is_done => {
                    let who = stage.who.in_words();
                    rollout.bar.say(text!(
                        "{who}: with the new release; it stays if the cluster is healthy for {} s",
                        "{who}：已用新版本运行；如果 {} 秒内一切正常，它就会保留",
                        self.observed.as_secs()
                    ))?;
                    well_since = Some(Instant::now());
                }
                (None, Some(since)) if since.elapsed() >= self.observed || !self.is_on_trial(stage).await? => {
                    return Ok(None);
                }
                (None, _) => ill_since = None,
                (Some(why), Some(_)) if ill_since.get_or_insert_with(Instant::now).elapsed() > BLIP => {
                    return Ok(Some(why));
                }
                (Some(_), _) => {}
            }
        }
    }

    /// Returns whether the release is still on trial, and false if somebody has confirmed it. Fails if somebody has
    /// committed another file: this command must not undo that.
    async fn is_on_trial(&self, stage: &Stage) -> anyhow::Result<bool> {
        let held = self.held().await?;
        if held.document().text() != stage.text {
            bail!(text!(
                "the cluster file was changed during the upgrade: `rocketmq-agent history` says by whom",
                "集群文件在升级期间被更改了：`rocketmq-agent history` 显示是谁"
            ));
        }
        Ok(held.document().trial().is_some())
    }

    async fn confirm(&self, stage: &Stage) -> anyhow::Result<()> {
        let confirm = Decide { decision: Decision::Confirm, author: author(), message: self.message.clone() };
        if self.is_on_trial(stage).await?
            && let Applied::Refused { why } | Applied::Unknown { why } = self.client.decide(&confirm).await?
        {
            bail!("{why}");
        }
        Ok(say(text!("the new release stays", "新版本保留"))?)
    }

    pub async fn go_back(&self, stage: &Stage, why: &Text) -> anyhow::Result<ExitCode> {
        complain(why);
        let obstacles = match self.before.document().topology() {
            Ok(before) => downgrade::obstacles(self.held().await?.document(), &before).await,
            Err(_) => Vec::new(),
        };
        if !self.is_on_trial(stage).await? || !obstacles.is_empty() {
            obstacles.iter().for_each(complain);
            self.confirm(stage).await?;
            return Ok(exit_code::code(exit_code::FAILED));
        }
        self.commit(self.before.document().text().to_owned(), self.held().await?, None).await?;
        complain(text!("all hosts roll back to the previous release", "恢复之前的版本"));
        match self.until_back().await {
            None => say(text!("the cluster runs the previous release again", "集群已恢复用之前的版本运行"))?,
            Some(why) => complain(text!(
                "the rollback has not finished: {why}. The agents continue it: see `rocketmq-agent status`",
                "恢复还没有结束：{why}。各主机会继续恢复：见 `rocketmq-agent status`"
            )),
        }
        Ok(exit_code::code(exit_code::FAILED))
    }

    /// Waits until the cluster runs well with the file from before the upgrade. Returns the obstacle if it gives up.
    async fn until_back(&self) -> Option<Text> {
        let (mut obstacle, mut since, began) = (None, Instant::now(), Instant::now());
        while since.elapsed() < EACH && began.elapsed() < self.within {
            sleep(BETWEEN).await;
            let now = match status::of_agent(self.agent).await {
                Ok(report) => unsettled(&report, self.before.document().text())?,
                Err(_) => text!("the agent of this host does not answer", "本机的 agent 没有应答"),
            };
            if obstacle.as_ref() != Some(&now) {
                (obstacle, since) = (Some(now), Instant::now());
            }
        }
        obstacle
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::health::report::State;

    #[test]
    fn an_unsettled_cluster_names_the_host_or_the_instance() {
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
        let mut well: ClusterReport = serde_json::from_str(text).unwrap();
        well.verdict = Verdict::Ok;
        well.hosts.truncate(1);
        let host = well.hosts[0].report.as_mut().unwrap();
        host.cluster_file = digest(b"file").into();
        host.instances.iter_mut().for_each(|it| (it.restart_pending, it.state) = (false, State::Ready));
        let after = |change: fn(&mut InstanceReport)| {
            let mut report = well.clone();
            change(&mut report.hosts[0].report.as_mut().unwrap().instances[0]);
            unsettled(&report, "file").map(|why| why.to_string())
        };
        assert_eq!(after(|_| ()), None);
        assert_eq!(after(|it| it.state = State::NotReady).unwrap(), "namesrv on vm1 is not ready");
        assert_eq!(after(|it| it.restart_pending = true).unwrap(), "namesrv on vm1 waits for a restart");
        assert_eq!(unsettled(&well, "another").unwrap().to_string(), "vm1 uses another cluster file");
        well.hosts[0].report = None;
        assert_eq!(unsettled(&well, "file").unwrap().to_string(), "vm1 does not answer");
    }
}
