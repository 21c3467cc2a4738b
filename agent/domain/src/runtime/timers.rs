//! Plans [`RETRY`] for a running broker.

use super::{Action, Config, Facts};
use crate::{
    placement::MASTER_ID,
    rocketmq::{online::OnlineConfig, timers::RETRY},
    vocabulary::Fact,
};
use std::time::Duration;

/// A slave takes its master's position every 3 s.
const STUCK: Duration = Duration::from_secs(30);

/// An acting slave cannot store what falls due. It stays at that timer, which its returning master delivers. The slave
/// would then try for ever, so it loses the key until it follows its master again.
pub(super) fn plan(facts: &Facts<'_>, config: &Config) -> Option<Action> {
    let broker = facts.broker;
    let has_master = broker.registered.values().filter_map(Fact::known).any(|ids| ids.contains_key(&MASTER_ID));
    let follows = facts.expected.master().is_some() && broker.is_connected() && has_master;
    let is_stuck = facts.expected.is_acting() && follows && broker.runtime.known()?.timer_behind > Some(STUCK);
    let (wanted, mut change) = ((!is_stuck).to_string(), OnlineConfig::default());
    config.get(RETRY.name()).filter(|has| facts.expected.retries_timers && **has != wanted)?;
    change.set(RETRY, &wanted).ok().map(|()| Action::SetKeys(change))
}
