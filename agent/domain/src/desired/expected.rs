//! Describes how a broker must look from outside, and which other brokers it works with. In: the topology, its
//! placement and a seat. Out: [`ExpectedBroker`].

use super::conf;
use super::conf::SKIPS_HANDSHAKE;
use crate::{
    cluster_file::choices::SyncPolicy,
    placement::{
        BrokerSeat, MASTER_ID, Placement,
        timeline::{FIRST, Timeline},
    },
    rocketmq::{
        acl,
        flush::{self, Flush},
        online::{Live, OnlineKey, live, unnamed},
        properties, timers, transactions, tuning,
    },
    topology::{Host, Topology},
    vocabulary::{BrokerName, HostName, Role, Size, Version},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
};

/// The last release that is known to ask the controllers before it drops a slave. 5.5.0 and 5.5.1 do not.
const LAST_TO_ASK: Version = Version::new(5, 3, 3);

/// A broker as others see it, for example another member of the same group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Partner {
    pub host: HostName,
    /// Its listenPort, at the address that hosts use.
    pub address: SocketAddr,
    /// Its HA port, at the address that hosts use.
    pub ha_address: SocketAddr,
    /// The address that every NameServer must have for it.
    pub client_address: SocketAddr,
    /// Its host is drained: it is switched off, or soon will be.
    pub is_drained: bool,
}

/// What is special about a group that elects its master.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Elections {
    pub others: Vec<Partner>,
    /// How many members must be in sync, or reachable as a majority, before the group accepts messages.
    pub least: usize,
    /// Controllers elect the master; if false, the group itself does.
    pub by_controllers: bool,
    /// A master of its release may drop a slave without the controllers.
    pub needs_quorum: bool,
}

/// How a broker must look from outside.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedBroker {
    /// brokerClusterName.
    pub cluster: String,
    /// brokerName.
    pub group: BrokerName,
    /// 0 for the master. In a group that elects its master, the member's number.
    pub broker_id: u64,
    /// The address that every NameServer must have for it.
    pub client_address: SocketAddr,
    /// The members that it replicates with, in modes with slaves: a slave's master, or a master's slaves.
    pub partners: Vec<Partner>,
    /// The last promotion in its group, if there was one.
    pub timeline: Option<Timeline>,
    /// How the group elects its master; `None` if the placement names the master.
    pub elections: Option<Elections>,
    /// The group is about to leave the cluster, and accepts no messages.
    pub is_retiring: bool,
    /// Its group changes its mode now, and accepts no messages.
    pub is_converting: bool,
    /// A conversion of its cluster has begun and not ended.
    pub is_half_converted: bool,
    /// The groups whose topics a new master needs before it accepts messages; empty if the file names none.
    pub topics_from: Vec<BrokerName>,
    /// A slave that lags by no more than this counts as in sync.
    pub max_lag: Size,
    /// Sends wait for slaves.
    pub sync: bool,
    /// How many members must have a message before its send is answered, if sends wait. The master counts.
    pub in_sync: usize,
    /// What a sync master does without its slave. `None` for other brokers, and on 4.x without `broker.alone_on_4x`.
    pub replicas: Option<SyncPolicy>,
    /// The agent chooses its flush mode, and switches a placed master online. `config` does not have these lines.
    pub manages_flush: bool,
    /// A process of 4.x may go on alone, if it was started with SYNC_FLUSH.
    pub alone_on_4x: bool,
    /// The agent sets [`timers::RETRY`]. `config` does not have that line.
    pub retries_timers: bool,
    /// The expected values of the keys that a broker takes without a restart.
    pub live: Live,
    /// The defaults of the other such keys. A different value only causes a warning.
    pub unnamed: Live,
    /// The rendered properties, to compare with what the broker says it runs with.
    pub config: BTreeMap<String, String>,
}

impl ExpectedBroker {
    /// Returns whether it keeps topics, consumer groups and offsets in RocksDB and not in JSON files (5.5.0
    /// `BrokerController`).
    pub fn has_tables_in_rocksdb(&self) -> bool {
        self.is_set("storeType", "defaultRocksDB") || self.is_set("configManagerVersion", "v2")
    }

    /// Returns whether the slave of its group stands in for a lost master.
    pub fn is_acting(&self) -> bool {
        self.is_set(conf::ACTING, "true")
    }

    /// Returns whether a broker of 5.x keeps its timers in a wheel.
    pub fn has_timer_wheel(&self) -> bool {
        !self.is_set("timerWheelEnable", "false") && !self.is_set("timerRocksDBEnable", "true")
    }

    fn is_set(&self, key: &str, value: &str) -> bool {
        self.config.get(key).is_some_and(|set| set.eq_ignore_ascii_case(value))
    }

    /// Returns whether controllers elect the master of its group.
    pub fn has_controllers(&self) -> bool {
        self.elections.as_ref().is_some_and(|elections| elections.by_controllers)
    }

    /// Returns whether the agent fixes the number of members that it waits for as an elected master.
    pub fn needs_quorum(&self) -> bool {
        self.elections.as_ref().is_some_and(|elections| elections.needs_quorum)
    }

    /// Returns whether the agent changes a key for that, so that it may differ from the file.
    pub fn is_of_quorum(&self, key: &str) -> bool {
        self.has_controllers() && OnlineKey::is_of_quorum(key)
    }

    pub fn others(&self) -> Vec<&Partner> {
        let elected = self.elections.iter().flat_map(|elections| &elections.others);
        self.partners.iter().chain(elected).collect()
    }

    /// Counts the other members on these hosts as drained.
    pub fn spare(&mut self, hosts: &BTreeSet<HostName>) {
        let elected = self.elections.iter_mut().flat_map(|elections| &mut elections.others);
        self.partners.iter_mut().chain(elected).for_each(|it| it.is_drained |= hosts.contains(&it.host));
    }

    /// Returns the lines of broker.conf that the agent adds. They are not in the fingerprint, so a new agent restarts
    /// no broker for them.
    pub(super) fn added_lines(&self, version: Version, enforces_tls: bool) -> String {
        let flush = match Flush::of(&self.config) {
            _ if self.flushes_by_time() => flush::lines_of_slave(),
            _ if self.manages_flush => flush::lines(),
            Some(Flush::Sync) if self.alone_on_4x => flush::line_of_the_file(),
            _ => String::new(),
        };
        let skips = self.is_acting() && self.broker_id == MASTER_ID && !self.config.contains_key(SKIPS_HANDSHAKE);
        let keys = [self.retries_timers.then_some(timers::RETRY.name()), skips.then_some(SKIPS_HANDSHAKE)];
        let is_tuned = |(key, _): &(&str, &str)| {
            self.manages_flush && !self.slaves().is_empty() && !self.config.contains_key(*key)
        };
        let tuning = tuning::keys(version, enforces_tls).iter().copied().filter(is_tuned);
        let ends = transactions::UNBATCHED.into_iter().filter(|_| transactions::are_unbatched(version, &self.config));
        let keys = keys.into_iter().flatten().map(|key| (key, "true")).chain(tuning).chain(ends);
        keys.fold(flush, |lines, (key, value)| lines + &properties::line(key, value))
    }

    /// Returns whether it starts with [`flush::lines_of_slave`].
    pub fn flushes_by_time(&self) -> bool {
        self.manages_flush && self.elections.is_none() && self.master().is_some() && !flush::has_timing(&self.config)
    }

    /// Returns the number of its group's timeline.
    pub fn newest_timeline(&self) -> u64 {
        self.timeline.as_ref().map_or(FIRST, |timeline| timeline.number)
    }

    /// Returns the slaves of a placed master.
    pub fn slaves(&self) -> &[Partner] {
        if self.broker_id == MASTER_ID { &self.partners } else { &[] }
    }

    /// Returns the master of a placed slave.
    pub fn master(&self) -> Option<&Partner> {
        self.partners.first().filter(|_| self.broker_id != MASTER_ID)
    }
}

/// Returns all members of a broker's group, itself included, with their brokerIds in the placement.
pub(super) fn members<'p>(
    topology: &'p Topology,
    placement: &'p Placement,
    seat: &'p BrokerSeat,
) -> impl Iterator<Item = (u64, Partner)> + 'p {
    placement.members(&seat.group).filter_map(|other| Some((other.broker_id, partner(topology, placement, other)?)))
}

/// Returns every broker of the cluster with its brokerName.
pub(super) fn brokers(topology: &Topology, placement: &Placement) -> Vec<(BrokerName, Partner)> {
    placement
        .brokers
        .iter()
        .filter_map(|seat| Some((seat.group.clone(), partner(topology, placement, seat)?)))
        .collect()
}

fn partner(topology: &Topology, placement: &Placement, seat: &BrokerSeat) -> Option<Partner> {
    let host = topology.host(&seat.host)?;
    Some(Partner {
        host: seat.host.clone(),
        address: SocketAddr::new(host.address, seat.port),
        ha_address: SocketAddr::new(host.address, seat.ha_port()),
        client_address: SocketAddr::new(host.public_address, seat.port),
        is_drained: placement.drained.contains_key(&seat.host),
    })
}

pub(super) fn broker(
    topology: &Topology,
    placement: &Placement,
    seat: &BrokerSeat,
    host: &Host,
    lines: &conf::Lines,
) -> ExpectedBroker {
    let replicates = |id: u64| seat.elected || id == MASTER_ID || seat.broker_id == MASTER_ID;
    let others: Vec<Partner> = members(topology, placement, seat)
        .filter(|(id, _)| *id != seat.broker_id && replicates(*id))
        .map(|(_, partner)| partner)
        .collect();
    let version = topology.version_of(&seat.group);
    let (partners, elections) = match seat.elected {
        true => {
            let by_controllers = topology.mode.has_controllers();
            let all = others.len() + 1;
            let least = if by_controllers { conf::least_in_sync(all) } else { all / 2 + 1 };
            let needs_quorum = by_controllers && version > LAST_TO_ASK;
            (Vec::new(), Some(Elections { others, least, by_controllers, needs_quorum }))
        }
        false => (others, None),
    };
    let sync = placement.mode_of(topology, seat).waits_for_slave();
    // RocketMQ lets the last member of such a group acknowledge alone, and tells nobody before.
    let may_be_alone = elections.as_ref().is_some_and(|it| it.by_controllers && it.least == 1);
    let is_told = sync && seat.role() == Role::Master && (version.is_5() || topology.alone_on_4x);
    // Values with a secret key are not compared. If the key is wrong, the broker rejects it.
    let config: BTreeMap<_, _> = lines.iter().filter(|(_, value)| !acl::has_secret(value)).cloned().collect();
    let named = topology.named_group(&seat.group);
    ExpectedBroker {
        cluster: topology.name.to_string(),
        group: seat.group.clone(),
        broker_id: seat.broker_id,
        client_address: SocketAddr::new(host.public_address, seat.port),
        partners,
        timeline: placement.timelines.get(&seat.group).cloned(),
        elections,
        is_retiring: placement.retiring.contains_key(&seat.group),
        is_converting: placement.turn().is_some_and(|(group, _)| *group == seat.group),
        is_half_converted: placement.conversion.is_some(),
        topics_from: named.map(|named| named.topics_from.clone()).unwrap_or_default(),
        max_lag: topology.max_lag,
        sync,
        in_sync: topology.in_sync,
        replicas: is_told.then_some(topology.sync),
        manages_flush: (sync || may_be_alone) && flush::is_left_open(&config),
        alone_on_4x: sync && topology.alone_on_4x,
        retries_timers: version >= timers::FIRST_TO_RETRY && !config.contains_key(timers::RETRY.name()),
        live: live(version, &config),
        unnamed: unnamed(version, &config),
        config,
    }
}
