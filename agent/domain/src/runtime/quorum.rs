//! Plans whom an elected master waits for: its in-sync set, or a fixed number of members.
//!
//! A master shrinks its own set when a slave's connection closes, also if that slave has just been elected
//! ([`crate::health::lease`]). A number does not shrink. So while all members are in sync, the master waits for all by
//! number, and acknowledges nothing after an election, even without its agent.

use super::{Action, Config};
use crate::{
    desired::ExpectedBroker,
    health::{durability::Step, facts::SyncState},
    rocketmq::online::{IN_SYNC_REPLICAS, OnlineKey},
};

/// Returns whether a member waits for a fixed number of members.
pub fn is_fixed(config: &Config) -> bool {
    config.get(OnlineKey::AllAckInSyncStateSet.name()).is_some_and(|value| value == "false")
}

/// Returns whether a member of a whole group waits for all its members, in either way.
pub fn waits_for_all(config: &Config, members: usize) -> bool {
    !is_fixed(config) || config.get(IN_SYNC_REPLICAS) == Some(&members.to_string())
}

/// `sync` is what the controllers say of the group.
pub(super) fn plan(expected: &ExpectedBroker, sync: &SyncState, config: &Config) -> Vec<Action> {
    let (own, others) = (expected.client_address.to_string(), expected.others());
    // Otherwise it may be a master that has not heard of its end.
    let Some(master) = sync.master.as_ref().filter(|_| sync.in_sync.contains(&own)) else { return Vec::new() };
    // A drained host may go at any moment, and no send may fail then.
    let is_whole = others.iter().all(|it| !it.is_drained && sync.in_sync.contains(&it.client_address.to_string()));
    // After a rollback, the process is of a newer release than the file.
    let is_needed = expected.needs_quorum() || is_fixed(config);
    steps(is_needed && *master == own && is_whole, expected, config)
}

/// Plans for a master without slaves that cannot ask the controllers. With its quorum it may stay for its consumers.
pub(super) fn plan_unheard(expected: &ExpectedBroker, config: &Config) -> Vec<Action> {
    if expected.needs_quorum() { steps(true, expected, config) } else { Vec::new() }
}

fn steps(is_due: bool, expected: &ExpectedBroker, config: &Config) -> Vec<Action> {
    let all = expected.others().len() as u32 + 1;
    // The broker ignores the number until it is fixed, so the number goes first.
    let number = (is_due && config.get(IN_SYNC_REPLICAS) != Some(&all.to_string())).then_some(Step::WaitFor(all));
    let switch = (is_due != is_fixed(config)).then_some(Action::FixQuorum(is_due));
    number.map(Action::Replicate).into_iter().chain(switch).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::health::member::tests::{address, instance};

    /// Plans for the first of three members.
    fn planned(is_fixed: bool, master: Option<u8>, in_sync: &[u8], is_drained: bool) -> Vec<Action> {
        let mut expected = instance("controller").broker.unwrap();
        expected.elections.as_mut().unwrap().others[0].is_drained = is_drained;
        planned_for(&expected, is_fixed, master, in_sync)
    }

    fn planned_for(expected: &ExpectedBroker, is_fixed: bool, master: Option<u8>, in_sync: &[u8]) -> Vec<Action> {
        let mut config = expected.config.clone();
        if is_fixed {
            config.extend(
                [("allAckInSyncStateSet", "false"), (IN_SYNC_REPLICAS, "3")].map(|(k, v)| (k.into(), v.into())),
            );
        }
        let in_sync = in_sync.iter().copied().map(address).collect();
        plan(expected, &SyncState { in_sync, master: master.map(address), ..SyncState::default() }, &config)
    }

    #[test]
    fn the_master_of_a_whole_group_gets_the_number_and_then_waits_for_it() {
        let steps = [Action::Replicate(Step::WaitFor(3)), Action::FixQuorum(true)];
        assert_eq!(planned(false, Some(1), &[1, 2, 3], false), steps);
        assert!(steps[0].is_needed_for(&steps[1]));
        assert_eq!(planned(true, Some(1), &[1, 2, 3], false), []);
    }

    #[test]
    fn a_smaller_set_a_drain_or_a_new_role_ends_the_quorum() {
        for (master, in_sync, is_drained) in [(1, &[1, 2][..], false), (1, &[1, 2, 3], true), (2, &[1, 2, 3], false)] {
            assert_eq!(planned(true, Some(master), in_sync, is_drained), [Action::FixQuorum(false)]);
        }
    }

    #[test]
    fn after_a_rollback_a_quorum_lasts_until_a_slave_is_dropped() {
        let mut expected = instance("controller").broker.unwrap();
        expected.elections.as_mut().unwrap().needs_quorum = false;
        assert_eq!(planned_for(&expected, true, Some(1), &[1, 2, 3]), []);
        assert_eq!(planned_for(&expected, true, Some(1), &[1, 2]), [Action::FixQuorum(false)]);
        assert_eq!(planned_for(&expected, false, Some(1), &[1, 2, 3]), []);
    }

    #[test]
    fn a_master_that_hears_no_controller_gets_its_quorum_back() {
        let expected = instance("controller").broker.unwrap();
        assert_eq!(
            plan_unheard(&expected, &expected.config),
            [Action::Replicate(Step::WaitFor(3)), Action::FixQuorum(true)]
        );
    }

    #[test]
    fn a_deposed_master_keeps_its_quorum() {
        assert_eq!(planned(true, Some(2), &[2, 3], false), []);
        assert_eq!(planned(true, None, &[1, 2, 3], false), []);
    }
}
