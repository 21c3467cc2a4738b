//! `config overrule`: chooses this host's side after people have committed overrides on both sides of a partition.

use super::{
    apply::{all_speak, author},
    exit_code,
    language::say,
    operation::{Committed, Planned},
};
use crate::{
    cluster::sync::{AddressBook, Voters, held_by},
    config::settings::Settings,
    lifecycle::control::{Apply, Overrule},
};
use anyhow::Context;
use rocketmq_agent_domain::{
    operations::{
        membership::{Operation, promotions},
        precedence,
        step::{Amendment, Edit},
    },
    register::{Fork, Judgement, compare_entries, protocol::Protocol},
    vocabulary::HostName,
};
use std::process::ExitCode;

/// Commits a document that outranks the other side's, and has `host` take it. After an interruption it can be typed again.
pub(super) async fn run(settings: &Settings, host: HostName, how: Planned) -> anyhow::Result<ExitCode> {
    let mut cluster = Committed::read(settings).await?;
    all_speak(&cluster.hosts, Protocol::INTENTS)?;
    let book = AddressBook::find(cluster.me.clone(), &cluster.topology()?, settings)?;
    let book = book.context(text!("the hosts share no secret", "这些主机没有共同的密钥"))?;
    let theirs = held_by(host.clone(), book).await;
    let theirs = theirs
        .with_context(|| text!("nothing was changed: {host} does not answer", "没有做任何更改：{host} 没有回答"))?;
    let conflicts = |theirs: &_| compare_entries(Some(&cluster.held), theirs) == Judgement::Conflict(Fork::Overrides);
    let theirs = theirs.filter(conflicts).with_context(|| {
        text!(
            "nothing was changed: {host} holds no conflicting override",
            "没有做任何更改：{host} 没有持有相互冲突的强制变更"
        )
    })?;
    let (ours, timelines) = (cluster.document().placement(), theirs.document().placement().timelines.clone());
    say(text!(
        "{host} sets its {} aside, and takes this host's cluster file and masters",
        "{host} 会把它的 {} 放到一边，并采用这台主机的集群文件和主节点",
        theirs.mark()
    ))?;
    for (group, timeline) in promotions(ours, &ours.overrule(&timelines)) {
        say(text!(
            "{group}: the master on {} restarts, and takes no sends for a minute. Messages that only {host} has are delivered again",
            "{group}：{} 上的主节点会重启，一分钟内不接收消息。只在 {host} 上的消息会重新投递",
            timeline.from
        ))?;
    }
    let operation = Operation::Overrule { timelines };
    precedence::interruptions(cluster.document(), &operation).into_iter().try_for_each(say)?;
    if let Some(code) = how.ends_here()? {
        return Ok(code);
    }
    let voters = Voters { without: [host.clone()].into(), rival_epoch: Some(theirs.mark().epoch), ..Voters::default() };
    let message = format!("overrule {host} {}", how.message).trim_end().to_owned();
    cluster.send(Apply { operation: Some(operation), voters, message, ..Apply::default() }, Some(&host)).await?;
    let overrule = Overrule { prevails: cluster.held.mark().hash, author: author(), message: how.message };
    cluster.client.overrule(&host, &overrule).await?;
    let message = text!("{host} votes again", "{host} 重新参与投票");
    cluster.amend(Amendment { edit: Edit::Nothing, intents: Vec::new(), message }).await?;
    Ok(exit_code::code(exit_code::OK))
}
