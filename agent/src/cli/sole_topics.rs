//! Warns before a command drains the only master of a topic.

use super::{language::say, running};
use crate::{config::settings::Settings, rocketmq::routes::Atlas};
use rocketmq_agent_domain::{health::report::in_words, placement::Placement, topology::Topology};
use std::io;

/// Takes each set of groups that is drained at the same time. Other checks speak of a cluster that does not answer.
pub(super) async fn warn(topology: &Topology, placement: &Placement, drains: &[Vec<&str>]) -> io::Result<()> {
    if drains.iter().all(Vec::is_empty) {
        return Ok(());
    }
    let Ok(atlas) = Atlas::of_file(topology, placement).await else { return Ok(()) };
    for groups in drains {
        if let Some(cause) = atlas.sole_topics(groups).await {
            say(text!("warning: {}", "警告：{}", in_words(&cause)))?;
        }
    }
    Ok(())
}

/// Does the same for the cluster that this host runs.
pub(super) async fn warn_here(settings: &Settings, groups: Vec<&str>) -> io::Result<()> {
    match running::cluster(None, settings) {
        Ok(cluster) => warn(&cluster.topology, &cluster.placement, &[groups]).await,
        Err(_) => Ok(()),
    }
}
