//! Turns the model of a broker into the facts that the product judges. A broker registers at once with every NameServer
//! that it reaches, and runs with the keys of its file, except for those that the agent sets online.

use crate::{
    broker::{Process, Unit},
    world::{World, index},
};
use rocketmq_agent_domain::{
    desired::{ExpectedBroker, Instance, Partner, send_fence},
    health::{
        access::Access,
        facts::{BrokerFacts, HaConnection, PairFacts, PartnerFacts, Runtime, ServiceFacts},
        permission::READ_ONLY,
        quiescence::PUTS,
        sighting::{Presence, Sighted, Sighting},
    },
    language::Text,
    observed::{ended::finding::HELD_BY_HAND, process::ProcessState},
    rocketmq::{
        flush::{self, Flush},
        online::{FENCED, IN_SYNC_REPLICAS, PERMISSION},
    },
    vocabulary::{Fact, HostName, InstanceName, Line, Role, Timestamp},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
};

pub fn fact<T>(known: Option<T>) -> Fact<T> {
    known.map_or(Fact::Unknown(Text::fixed("no answer", "no answer")), Fact::Known)
}

pub fn process_state(name: &InstanceName, unit: &Unit) -> ProcessState {
    match &unit.process {
        Some(process) if process.is_stopping => ProcessState::Stopping { pid: process.pid },
        Some(process) => {
            ProcessState::Running { pid: process.pid, started_at: Timestamp(0), fingerprint: String::new() }
        }
        None if unit.is_held => ProcessState::held(None, HELD_BY_HAND.with(&[("instance", name)])),
        None => ProcessState::Stopped {
            last_exit: None,
            cause: unit.pending.clone(),
            failures: unit.failures,
            backing_off: false,
            quarantined: false,
            next_start_at: None,
        },
    }
}

fn config(expected: &ExpectedBroker, process: &Process) -> BTreeMap<String, String> {
    let mut config = expected.config.clone();
    let online = [
        ("brokerRole", if process.role == Role::Master { "SYNC_MASTER" } else { "SLAVE" }),
        (flush::KEY, process.flush.name()),
        (flush::MARKER, Flush::Sync.name()),
        (PERMISSION, if process.is_read_only { READ_ONLY } else { "6" }),
        (send_fence::KEY.name(), if process.refuses { FENCED } else { "0" }),
    ];
    config.extend(online.map(|(key, value)| (key.to_owned(), value.to_owned())));
    if process.epoch.is_some() {
        config.remove("brokerRole");
        config.insert("allAckInSyncStateSet".to_owned(), (!process.quorum.is_fixed).to_string());
    }
    if process.epoch.is_some() || process.role == Role::Master {
        config.insert(IN_SYNC_REPLICAS.to_owned(), process.waits_for.to_string());
    }
    config
}

impl World {
    /// Returns what an instance answers; `None` if it does not.
    pub fn probe(&self, at: usize, instance: &Instance) -> Option<ServiceFacts> {
        let name = instance.launch.instance.as_str();
        let (unit, process) = (self.unit(at, name)?, self.ask(at, at, name)?);
        if instance.launch.role == Role::Controller {
            return Some(ServiceFacts::Controller(Fact::Known(self.controller_facts(at, instance.address))));
        }
        let Some(expected) = &instance.broker else {
            return Some(ServiceFacts::Namesrv(Fact::Known(BTreeSet::new()), None));
        };
        let runtime = Runtime {
            version: process.version.as_reported(),
            min_offset: unit.store.min(),
            max_offset: unit.store.end(),
            figures: [(PUTS.to_owned(), f64::from(process.puts))].into(),
            ..Runtime::default()
        };
        let namesrvs = self.hosts[at].desired.namesrvs.iter();
        Some(ServiceFacts::Broker(Box::new(BrokerFacts {
            runtime: Fact::Known(runtime),
            config: Fact::Known(config(expected, process)),
            registered: namesrvs.map(|address| (*address, fact(self.registered(at, *address, name)))).collect(),
            pairs: expected.partners.iter().map(|partner| self.pair(at, process, partner, name)).collect(),
            members: expected.elections.as_ref().map(|it| self.member_facts(at, name, it)),
            unauthorized: None,
            permission: Some(if process.is_read_only { 4 } else { 6 }),
            missing_topics: BTreeSet::new(),
            unreached: Vec::new(),
            lost_address: None,
            wiped_at: Vec::new(),
        })))
    }

    /// Returns what the agent on `at` sees of a host whose agent is silent, as `peers/lookout.rs` does.
    pub fn sighting(&self, at: usize, host: &HostName) -> Sighting {
        let placement = self.hosts[at].applied.document().placement();
        let answers = |name: &str| self.ask(at, index(host), name).is_some();
        let presence = match self.reaches(at, index(host)) {
            true if self.hosts[index(host)].units.keys().any(|name| answers(name)) => Presence::Runs,
            true => Presence::Idle,
            false => Presence::Silent,
        };
        let instances = placement.brokers_on(host).map(|seat| Sighted {
            instance: seat.instance(),
            role: seat.role(),
            address: Line::default(),
            answers: answers(seat.group.as_str()),
            refuses: false,
            access: Access::default(),
            timeline: (seat.role() == Role::Master).then(|| placement.timeline(&seat.group)),
        });
        let is_drained = placement.drained.contains_key(host);
        Sighting { presence, since: self.clock(at), is_drained, instances: instances.collect() }
    }

    fn registered(&self, at: usize, namesrv: SocketAddr, group: &str) -> Option<BTreeMap<u64, String>> {
        let IpAddr::V4(address) = namesrv.ip() else { return None };
        let namesrv = usize::from(address.octets()[3]) - 1;
        self.ask(at, namesrv, "namesrv")?;
        let mut all: Vec<&Process> = (0..self.hosts.len()).filter_map(|host| self.ask(namesrv, host, group)).collect();
        // Of two masters, a NameServer keeps the one of the later election.
        all.sort_by_key(|it| it.epoch);
        Some(all.iter().filter_map(|it| it.registration.clone()).collect())
    }

    /// A master stores at most one send in a tick.
    fn behind_for(&self, master: usize, slave: usize, group: &str) -> std::time::Duration {
        let [master, slave] = [master, slave].map(|at| self.hosts[at].units[group].store.log.len() as u32);
        crate::world::TICK * master.saturating_sub(slave + 1)
    }

    fn pair(&self, at: usize, own: &Process, partner: &Partner, group: &str) -> PairFacts {
        let host = index(&partner.host);
        let other = self.ask(at, host, group);
        let (master, slave) = if own.role == Role::Master { (Some(own), other) } else { (other, Some(own)) };
        let connected = slave.filter(|it| it.connection.zip(master).is_some_and(|((pid, _), to)| pid == to.pid));
        let store = || &self.hosts[host].units[group].store;
        let end = || PartnerFacts { min_offset: store().min(), max_offset: store().end() };
        PairFacts {
            partner: fact(other.map(|_| end())),
            ha_connection: Fact::Known(match connected {
                Some(slave) if slave.has_heartbeat(self.now) => HaConnection::Standing,
                Some(_) => HaConnection::Settling,
                None => HaConnection::Missing,
            }),
            ha_reconnects: 0,
            minutes_left: None,
            behind_for: other.filter(|_| own.role == Role::Master).map(|_| self.behind_for(at, host, group)),
            unauthorized: None,
        }
    }
}
