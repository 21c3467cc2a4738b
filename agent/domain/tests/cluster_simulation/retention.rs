//! Old clusters: brokers delete their files after minutes, so an outage of the other schedules outlasts the retention.

use crate::{
    schedule,
    store::{FILE, table},
    world::{World, index},
};
use rocketmq_agent_domain::{
    admission::unread::{backlogs, before_heir},
    language::Text,
    vocabulary::{BrokerName, HostName},
};
use std::time::Duration;

const MINUTE: Duration = Duration::from_secs(60);

pub fn cluster(seed: u64) -> World {
    let mut world = schedule::cluster(seed);
    world.retention = Some(MINUTE * world.random.u32(2..6));
    world
}

impl World {
    /// Lets each running broker delete its oldest file, unless that is its last. Nobody owes a message of that age.
    pub fn retain(&mut self) {
        let Some(retention) = self.retention else { return };
        let (now, messages) = (self.now, &mut self.clients.messages);
        messages.iter_mut().for_each(|it| it.is_waived |= it.sent_at + retention <= now);
        for (host, later) in self.hosts.iter_mut().zip(0..) {
            for store in host.units.values_mut().filter(|it| it.answering().is_some()).map(|it| &mut it.store) {
                let is_old = |number: &usize| messages[*number].sent_at + retention + MINUTE * later <= now;
                if store.flushed > store.start + FILE && store.messages()[..FILE].iter().all(is_old) {
                    store.start += FILE;
                }
            }
        }
    }

    /// Says whether a placed master has unread messages: any, or such that an heir has deleted.
    pub fn unread(&self, at: usize, group: &BrokerName, heir: Option<&HostName>) -> Option<Text> {
        let (master, name) = (self.hosts[at].held.document().placement().master(group)?, group.as_str());
        let spans = |host| self.ask(at, index(host), name).map(|_| self.hosts[index(host)].units[name].store.spans());
        let found = spans(master).and_then(|all| match heir {
            Some(heir) => Some(before_heir(&all, &spans(heir)?)),
            None => Some(all),
        });
        let Some(spans) = found else { return Some("its messages cannot be counted".into()) };
        let offsets = table(self.clients.cursors.get(name).map(|it| it.offsets).unwrap_or_default());
        (!backlogs(&spans, &offsets).is_empty()).then(|| "it has unread messages".into())
    }
}
