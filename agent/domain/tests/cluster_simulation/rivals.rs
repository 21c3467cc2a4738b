//! Replaced hosts that went on serving, as `agent/src/replicas/rival` and `host teardown` treat them.

use crate::{
    admission::common,
    store::{MESSAGE, table},
    world::World,
};
use rocketmq_agent_domain::admission::{rival::Departure, seat};

impl World {
    /// Compares a replaced broker that has stopped with its group's master.
    pub fn compare_rival(&mut self, at: usize, group: &str) {
        let unit = &self.hosts[at].units[group];
        if !unit.is_retired || unit.process.is_some() || unit.store.compared == Some(unit.store.ran_until) {
            return;
        }
        let Some(master) = self.newest_master(group).filter(|master| self.reaches(at, *master)) else { return };
        let (own, theirs) = (&unit.store, &self.hosts[master].units[group].store);
        let (shared, start) = (common(own, theirs), own.start.max(theirs.start));
        let shared_at = (shared > start).then(|| self.clients.messages[own.log[shared - 1]].stored_at);
        let (mut queues, ends) = (own.forks(shared as u64 * MESSAGE), own.forks(own.end()));
        queues.retain(|queue, fork| *fork < ends[queue]);
        let firsts = theirs.forks(theirs.start as u64 * MESSAGE);
        queues.iter_mut().filter(|_| shared_at.is_none()).for_each(|(queue, fork)| *fork = firsts[queue]);
        let held = Departure { shared_at, queues }.rewind(own.ran_until, &table(theirs.offsets));
        let store = &mut self.unit_mut(at, group).store;
        store.compared = Some(store.ran_until);
        if let Some(held) = held {
            store.held_rewind = Some(held.after(store.held_rewind.take()));
            self.event(at, "rival found");
        }
    }

    /// Types what the teardown of a running host asks for, if the host was given up. Returns whether it may go.
    pub fn tear_down(&mut self, at: usize) -> bool {
        if !self.hosts[at].is_given_up {
            return true;
        }
        if !self.hosts[at].has_agent {
            self.start_agent(at);
        }
        let host = &self.hosts[at];
        let brokers = host.desired.instances.iter().filter(|it| it.broker.is_some()).map(|it| &it.launch.instance);
        let replaced = brokers.filter(|name| seat::replaced(&self.newest().entry, &host.name, name).is_some());
        let mut may_go = true;
        for group in Vec::from_iter(replaced.map(ToString::to_string)) {
            self.rewind_by_hand_if_held(at, &group);
            let store = self.unit(at, &group).map(|unit| &unit.store);
            may_go &= store.is_none_or(|it| it.compared == Some(it.ran_until) && it.held_rewind.is_none());
        }
        may_go
    }

    fn rewind_by_hand_if_held(&mut self, at: usize, group: &str) {
        if self.unit(at, group).is_some() && self.rewind_by_hand(at, group).is_some() {
            self.event(at, "$ Rewind of a rival");
        }
    }
}
