//! `upgrade`: brings another release of RocketMQ to all hosts, one instance after the other. The release is on trial
//! until all instances have been ready for a while. If one does not start, or if the command is interrupted, the
//! previous release comes back, unless it cannot read what the new one has stored.

mod trial;

use super::{
    apply::{all_can_stage, unwrapped},
    changes, exit_code,
    language::{complain, safe, say},
    membership::Committed,
    orders,
    question::asked,
    status,
};
use crate::{
    config::settings::Settings,
    control::{Decision, Held},
    rocketmq::downgrade,
    sync::proposal,
};
use anyhow::{Context, bail};
use rocketmq_agent_domain::{
    cluster_file::{
        choices::Restart,
        release::{NamedRelease, with_release, with_release_of_group, with_release_of_namesrvs},
    },
    rollout,
    topology::Topology,
    vocabulary::{BrokerName, Span, Version},
};
use std::{
    io::{self, Write},
    path::Path,
    process::ExitCode,
};
use trial::{EACH, Stage, UnderWay, Who, unsettled};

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
    #[arg(long, value_name = "GROUP", help = help!("Upgrade in stages, and observe each: NameServers and controllers, this broker group, the rest", "分阶段升级并观察每个阶段：NameServer 和 controller、这个 broker 组、其余的"))]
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
        let mut stages = Vec::new();
        if let Some(group) = &self.canary {
            all_can_stage(&client.status().await?.hosts)?;
            stages = first_stages(&before, group, &release)?;
        }
        stages.push(Stage { text, who: Who::All });
        for (number, stage) in (1..).zip(&stages).filter(|_| stages.len() > 1) {
            proposal::cluster(&before, Path::new("cluster.toml"), stage.text.clone()).map_err(unwrapped)?;
            say(text!("stage {number}: {}", "第 {number} 阶段：{}", stage.who.in_words()))?;
        }
        let shown = changes::between(before.document(), &next)?;
        write!(io::stdout(), "{}", safe(&shown))?;
        let instances = rollout::order(&next.placement).len();
        let Span(observed) = self.observe;
        let within = observed + EACH * u32::try_from(instances).unwrap_or(u32::MAX);
        say(text!(
            "if an instance fails with the new release, all hosts roll back to the previous one",
            "如果有实例用新版本无法运行，所有主机都会恢复之前的版本"
        ))?;
        let minutes = within.as_secs() / 60;
        say(text!(
            "if this command is interrupted, the change that is on trial is reverted after {minutes} minutes",
            "如果这个命令被中断，正在试用的更改会在 {minutes} 分钟后撤回"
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
        let upgrade = UnderWay { client, agent, before, message, version, within, observed };
        for stage in &stages {
            if let Some(why) = upgrade.tried(stage).await? {
                return upgrade.go_back(stage, &why).await;
            }
        }
        Ok(exit_code::code(exit_code::OK))
    }
}

/// Returns the cluster, if all its instances are ready and none waits for a restart.
async fn healthy(settings: &Settings) -> anyhow::Result<Committed> {
    let cluster = Committed::read(settings).await?;
    cluster.all_answer()?;
    let report = status::of_agent(cluster.agent).await?;
    if let Some(why) = unsettled(&report, cluster.held.document().text()) {
        bail!(text!(
            "nothing was changed: {why}: see `rocketmq-agent status`",
            "什么也没有改变：{why}：见 `rocketmq-agent status`"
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

/// Returns the stages before the last one: the NameServers, then the canary group. Those of an interrupted command are
/// left out.
fn first_stages(before: &Held, group: &BrokerName, release: &NamedRelease) -> anyhow::Result<Vec<Stage>> {
    let (document, unreadable) = (before.document(), || text!("the cluster file cannot be read", "集群文件读不了"));
    let (placement, mut stages) = (document.placement(), Vec::new());
    if placement.members(group).next().is_none() {
        bail!(text!("there is no broker group {group}", "没有 broker 组 {group}"));
    }
    let mut text = document.text().to_owned();
    if !placement.namesrvs.is_empty() || !placement.controllers.is_empty() {
        text = with_release_of_namesrvs(&text, release).with_context(unreadable)?;
        stages.push(Stage { text: text.clone(), who: Who::Namesrvs });
    }
    let text = with_release_of_group(&text, group, release).with_context(unreadable)?;
    stages.push(Stage { text, who: Who::Group(group.clone()) });
    stages.retain(|stage| stage.text != document.text());
    Ok(stages)
}
