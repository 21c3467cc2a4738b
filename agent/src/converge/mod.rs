//! The only room of the daemon that writes to running JVMs (`tests/layering.rs`). It brings them to the desired state from
//! the facts of the probe. Its parts run side by side, so that a silent host cannot delay a fence.

pub mod election;
pub mod fences;
pub mod metadata;
mod namesrvs;
pub mod online;
mod registration;
mod resend;
mod rewind;
mod wake_up;

use crate::{
    host::accounts::Account,
    probe::{Changed, Pids, Services},
    sync::RemoteReports,
};
use rocketmq_agent_domain::{desired::Desired, health::report::HostReport, rollout::Turns};
use std::sync::Arc;
use tokio::sync::watch;

/// What the converger works from.
pub struct Inputs {
    pub goal: watch::Receiver<Arc<online::Goal>>,
    pub desired: watch::Receiver<Arc<Desired>>,
    pub pids: watch::Receiver<Pids>,
    pub services: watch::Receiver<Services>,
    /// Changes with every round of the probe.
    pub rounds: watch::Receiver<()>,
    pub changed: Changed,
    pub report: watch::Receiver<Option<Arc<HostReport>>>,
    pub turns: watch::Receiver<Turns>,
    /// Asks the other agents if they can prove their identity.
    pub reports: Option<Arc<RemoteReports>>,
    pub account: Option<Account>,
}

/// Starts the converger, and returns the fences of the brokers that answer. `nsaddr` gets the NameServers that clients
/// may use.
pub fn spawn(inputs: Inputs, nsaddr: watch::Sender<Arc<str>>) -> watch::Receiver<fences::Running> {
    let Inputs { goal, desired, pids, services, rounds, changed, report, turns, reports, account } = inputs;
    let permissions = online::Permissions::default();
    metadata::spawn(desired.clone(), report.clone(), changed.clone(), account);
    namesrvs::listing::spawn(goal.clone(), nsaddr);
    namesrvs::lost_hosts::spawn(goal.clone(), rounds.clone());
    resend::spawn(desired.clone(), report);
    rewind::spawn(desired, services.clone(), rounds.clone(), changed.clone(), account);
    registration::spawn(goal.clone(), pids, permissions.clone());
    wake_up::spawn(goal.clone(), services.clone(), rounds.clone());
    online::spawn(goal, (services, rounds, changed), turns, reports, permissions)
}
