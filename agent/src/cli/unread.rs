//! `unread`: says what consumers have not yet read of a broker group's messages. That must be known before the group is
//! removed from the cluster file. `apply` checks the same for each group that leaves.

use super::{exit_code, language::say, running};
use crate::{
    config::{cluster::Cluster, settings::Settings},
    rocketmq::{
        downgrade,
        unread::{count, dead_letters, in_words, uncounted, unread_on},
    },
};
use rocketmq_agent_domain::{language::Text, register::document::Document, vocabulary::BrokerName};
use std::{path::PathBuf, process::ExitCode};

#[derive(Debug, clap::Args)]
pub(super) struct Unread {
    #[arg(long, help = help!("The cluster file [default: the one in the settings]", "集群文件 [默认：设置中的那个]"))]
    file: Option<PathBuf>,
    #[arg(required = true, value_name = "GROUP", help = help!("The broker groups, such as broker-b", "broker 组，例如 broker-b"))]
    groups: Vec<BrokerName>,
}

impl Unread {
    pub(super) async fn run(self, settings: Settings) -> anyhow::Result<ExitCode> {
        let cluster = running::cluster(self.file.as_deref(), &settings)?;
        let mut left = false;
        for group in &self.groups {
            let found = count(group, &cluster.topology, &cluster.placement).await;
            let (found, never_read) = found.map_err(|error| uncounted(group, &error))?;
            left |= !found.is_empty();
            let words = in_words(group, &found)
                .unwrap_or_else(|| text!("consumers have read all messages of {group}", "{group} 都已被读取"));
            std::iter::once(words).chain(dead_letters(group, never_read)).try_for_each(say)?;
        }
        Ok(exit_code::code(if left { exit_code::CHANGES_PENDING } else { exit_code::OK }))
    }
}

/// What is unread on the groups that leave the cluster file, and what an older release would not read.
#[derive(Default)]
pub(super) struct Leaving {
    /// One line for each group that has unread messages.
    pub(super) unread: Vec<Text>,
    /// One line for each group that could not be checked.
    pub(super) unknown: Vec<Text>,
    /// Agreeing gives up what an older release would not read, and the document is to say so.
    pub(super) is_waiver: bool,
}

pub(super) async fn of_leaving(held: &Document, next: &Cluster) -> Leaving {
    let unread = downgrade::obstacles(held, &next.topology).await;
    let mut leaving = Leaving { is_waiver: !unread.is_empty(), unread, unknown: Vec::new() };
    let Ok(before) = held.topology() else { return leaving };
    for group in held.placement().group_names().difference(&next.placement.group_names()) {
        match unread_on(group, &before, held.placement()).await {
            Ok(found) => leaving.unread.extend(in_words(group, &found)),
            Err(error) => leaving.unknown.push(uncounted(group, &error)),
        }
    }
    leaving
}
