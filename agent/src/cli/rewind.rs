//! `rewind`: decides about a rewind of consumers that came too late for the agent to carry out unasked.

mod timers;

use super::{audited::Audited, exit_code, language::say, operation::Planned};
use crate::{
    config::{inventory::Inventory, settings::Settings},
    converge::consumers::resets,
    host::clock,
    replicas::rival,
    rocketmq::unread,
    store::{binds, rewind},
};
use anyhow::Context;
use rocketmq_agent_domain::{desired::launch::Launch, language::Text, rewind::Method, vocabulary::InstanceName};
use std::process::ExitCode;

const STAY: Text = Text::fixed(
    "the consumers stay: messages that they have skipped are never delivered",
    "消费者保持不变：它们跳过的消息不会再投递",
);

#[derive(Debug, clap::Args)]
pub(super) struct Rewind {
    #[arg(help = help!("The broker of this host that reports rewind-held, such as broker-a", "这台主机上报告 rewind-held 的 broker，例如 broker-a"))]
    instance: InstanceName,
    #[arg(long, help = help!("Leave the consumers where they are, and end the warning", "让消费者保持不变，并结束这个警告"))]
    dismiss: bool,
    #[arg(long, conflicts_with = "dismiss", help = help!("Confirm this host's clock, so that a broker with timers-ahead sets its timers back", "确认这台主机的时钟，让报告 timers-ahead 的 broker 退回它的定时器"))]
    timers: bool,
    #[command(flatten)]
    how: Planned,
}

impl Rewind {
    /// Gives up the notes that cannot be read.
    fn discard(&self, settings: &Settings, launch: &Launch) -> anyhow::Result<ExitCode> {
        say(STAY)?;
        if let Some(code) = self.how.ends_here()? {
            return Ok(code);
        }
        Audited::begins(settings, "rewind --dismiss", self.instance.to_string(), &self.how.message);
        rewind::discard_unreadable(launch)?;
        Ok(exit_code::code(exit_code::OK))
    }

    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let (name, inventory) = (&self.instance, Inventory::applied(&settings)?);
        let found = inventory.as_ref().and_then(|all| Some((all, all.desired.instance(name)?)));
        let (inventory, instance) =
            found.with_context(|| text!("this host has no instance {name}", "这台主机没有实例 {name}"))?;
        if self.timers {
            return self.confirm_clock(&settings, &instance.launch);
        }
        if self.dismiss
            && let Some(cause) = rewind::unreadable(&instance.launch)
        {
            say(cause.what)?;
            return self.discard(&settings, &instance.launch);
        }
        let note = rewind::held(&instance.launch);
        let Some((held, broker)) = note.read().known()?.zip(instance.broker.as_ref()) else {
            binds::require(&instance.launch, &settings.state_dir)?;
            say(text!(
                "no rewind of {name} waits for a decision on this host",
                "这台主机上没有等待决定的 {name} 的回退"
            ))?;
            return Ok(exit_code::code(exit_code::OK));
        };
        // An unreadable ledger must not keep consumers from going back: the applied document names NameServers too.
        let master = match rival::replacement(&settings.state_dir, inventory, &instance.launch).ok().flatten() {
            Some(entry) => rival::master(&entry, &broker.group).await?,
            None => unread::master(&broker.group, &inventory.cluster.topology, &inventory.cluster.placement).await?,
        };
        let (all, time) = (held.resets(&master.consumer_offsets().await?), clock::in_words(held.at));
        for queues in all.chunk_by(|one, other| one.0.entry() == other.0.entry()) {
            let (group, topic, count) =
                (&queues[0].0.group, &queues[0].0.topic, queues.iter().map(|it| it.1).sum::<u64>());
            say(text!(
                "{group} has passed {count} messages of {topic} since {time}",
                "自 {time} 以来，{group} 越过了 {topic} 的 {count} 条消息"
            ))?;
        }
        say(match self.dismiss {
            true => STAY,
            false => text!(
                "the consumers go back, and get all of these messages again",
                "消费者会回退，并再次收到所有这些消息"
            ),
        })?;
        if let Some(code) = self.how.ends_here()? {
            return Ok(code);
        }
        Audited::begins(
            &settings,
            if self.dismiss { "rewind --dismiss" } else { "rewind" },
            name.to_string(),
            &self.how.message,
        );
        if !self.dismiss {
            let (method, all) = (Method::of(&master.config().await?), Vec::from_iter(all.into_iter().map(|it| it.0)));
            resets::make(&master, method, &all, held.at, &mut Vec::new()).await?;
        }
        note.remove()?;
        Ok(exit_code::code(exit_code::OK))
    }
}
