//! What the loop works towards.

use crate::config::cluster::Cluster;
use rocketmq_agent_domain::{
    desired::Desired,
    health::report::ConfigReport,
    register::Entry,
    vocabulary::{Cause, Line, Timestamp},
};
use std::collections::BTreeMap;

/// What this host should be. A new cluster file replaces it as a whole.
#[derive(Debug)]
pub struct Goal {
    pub cluster: Cluster,
    /// This host's part of the cluster.
    pub desired: Desired,
    /// What is wrong with the current cluster file, while an earlier one stays in force.
    pub file_problem: Option<Cause>,
    /// Why nothing may be done on this host yet. Running instances are observed and left alone.
    pub waits: Option<Cause>,
    /// Why the account that RocketMQ runs as cannot be used. Nothing is done until it can.
    pub account_problem: Option<Cause>,
    /// Which of the agent's own ports cannot be used, and why. The instances do not depend on them.
    pub port_problems: Vec<Cause>,
    /// When each certificate runs out that this host shows, by its file.
    pub certificates: BTreeMap<Line, Timestamp>,
    /// Where the cluster file comes from.
    pub config: ConfigReport,
    /// The newest committed document, whether or not this host can work from it.
    pub held: Option<Entry>,
}
