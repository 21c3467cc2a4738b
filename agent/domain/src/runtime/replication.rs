//! Plans how many members a sync master waits for, and whether it waits for its disk. The rules are in
//! [`crate::health::sync_policy`] and [`crate::health::durability`].

use super::{Action, Config, Facts, quorum};
use crate::{
    cluster_file::choices::SyncPolicy,
    desired::ExpectedBroker,
    health::{
        acks::Acks,
        cut_off::is_lowered,
        durability::{Running, Shared, Slaves, Step, next, policy},
        facts::{BrokerFacts, MemberFacts},
        sync_policy::{Slave, Track, is_far_behind, slave_of},
    },
    rocketmq::flush::Flush,
    vocabulary::Fact,
};
use std::time::Duration;

/// Returns whether the answers of the other agents matter for a broker: whether one will bring a slave back, and whether
/// this host still hears a majority.
pub fn needs_hosts(expected: &ExpectedBroker, facts: &BrokerFacts, acks: Acks, config_hosts: usize) -> bool {
    let is_drained = expected.partners.iter().any(|partner| partner.is_drained);
    let does_without = is_lowered(expected, facts) || is_drained || acks.is_in_doubt;
    let does_without = does_without || facts.pairs.iter().any(|pair| is_far_behind(facts, pair));
    expected.replicas == Some(SyncPolicy::Available) && (facts.lacks_connection() || does_without && config_hosts > 2)
}

#[derive(Debug, Clone, Default)]
pub(super) struct Replication {
    slaves: Track,
    shared: Shared,
    /// How many members the master should wait for; `None` if it already does.
    wanted: Option<u32>,
}

impl Replication {
    pub fn observe(&mut self, facts: &Facts<'_>) {
        let Some(running) = Running::of(facts.config) else { return *self = Self::default() };
        let (in_sync, has) = (facts.expected.in_sync as u32, running.waits_for);
        let found = self.slaves.look(facts.now, &slaves(facts), in_sync, has);
        // A held master has no senders, and a roll-out restores it when its slave is back.
        let ceiling = facts.acknowledging.filter(|_| !facts.is_in_minority && facts.fences.hold.is_none());
        self.wanted = match policy(facts.expected, facts.config) {
            Some(SyncPolicy::Strict) => (has < in_sync).then_some(in_sync),
            Some(SyncPolicy::Available) => match ceiling {
                Some(most) if most < found.unwrap_or(has).min(in_sync) => (most != has).then_some(most),
                _ => found,
            },
            // A master of 4.x may have gone on alone under an earlier file.
            None => found.filter(|count| *count > has),
        };
        match facts.broker.runtime.known() {
            Some(own) => {
                self.shared.look(facts.now, running, Slaves::of(facts.broker, facts.has_forked), own.max_offset)
            }
            None => self.shared = Shared::default(),
        }
    }

    pub fn begin(&mut self, step: Step) {
        if step != Step::Flush(Flush::Async) {
            self.shared = Shared::default();
        }
    }

    pub fn plan(&self, facts: &Facts<'_>, config: &Config) -> Vec<Action> {
        if facts.expected.elections.is_some() {
            if facts.is_unheard {
                return quorum::plan_unheard(facts.expected, config);
            }
            // An elected master can be alone without its agent, so its flush mode stays.
            let sync = facts.broker.members.as_ref().and_then(MemberFacts::state);
            return sync.map(|sync| quorum::plan(facts.expected, sync, config)).unwrap_or_default();
        }
        let Some(mut running) = Running::of(config) else {
            // A former master has given up what only it had. Without sync, no send is promised a second copy.
            return facts.broker.is_connected().then_some(Action::EndAlone).into_iter().collect();
        };
        let slaves = Slaves::of(facts.broker, facts.has_forked);
        let note = |running: Running| {
            let flushed = running.flush.or(Flush::of(config)) == Some(Flush::Sync);
            facts.broker.runtime.known().map(|own| Action::NoteAlone { offset: own.max_offset, flushed })
        };
        let mut actions = Vec::from_iter(note(running).filter(|_| running.is_alone()));
        let mut shared_for = self.shared.lasts(facts.now);
        while let Some(step) = next(running, self.wanted, slaves, std::mem::replace(&mut shared_for, Duration::ZERO)) {
            if step == Step::WaitFor(1) {
                // A log with a gap would lose what it alone has acknowledged.
                let is_whole = facts.broker.runtime.known().is_some_and(|own| own.gap.is_none());
                let Some(note) = note(running).filter(|_| is_whole) else { break };
                actions.push(note);
            }
            actions.push(Action::Replicate(step));
            match step {
                Step::Flush(flush) => running.flush = Some(flush),
                Step::WaitFor(count) => running.waits_for = count,
            }
        }
        if actions.is_empty() && self.shared.has_caught_up(slaves) {
            actions.push(Action::EndAlone);
        }
        actions
    }
}

fn slaves(facts: &Facts<'_>) -> Vec<Slave> {
    let slaves = facts.expected.partners.iter().zip(&facts.broker.pairs).map(|(partner, pair)| {
        let host = facts.hosts.get(&partner.host).and_then(Fact::known);
        match slave_of(facts.broker, pair, &facts.instance.launch.instance, host) {
            Slave::Away(_) if facts.is_in_minority => Slave::Unknown,
            _ if partner.is_drained && !facts.is_in_minority => Slave::Leaves,
            slave => slave,
        }
    });
    slaves.collect()
}
