//! Decides which host runs which NameServer, master and slave, and on which ports. In: a [`Topology`] and the present
//! placement. Out: the next [`Placement`]. Everything stays where it is, unless its host leaves or the file pins it
//! elsewhere: moving a broker means leaving its store.
//!
//! Fixed rules break every tie, so each host computes the same placement from the same file:
//!
//! - Groups come in the order of the file, then `broker-a`, `broker-b` …
//! - A master goes to the host with the fewest masters, then the fewest brokers, then the first in the file.
//! - A slave never goes to the host of another member of its group. It prefers the zone with the fewest of them, then the
//!   host with the fewest slaves, then the next host along the ring.
//! - For groups that elect their master, see `elected`.

pub mod conversion;
pub mod drained;
mod elected;
mod error;
mod groups;
pub mod lineage;
pub mod openings;
pub mod parts;
mod ports;
pub mod retiring;
mod seats;
pub mod timeline;
pub mod zones;

use crate::{
    topology::{Host, Layout, ServicePorts, Topology},
    vocabulary::{Addresses, BrokerName, HostName, InstanceName, Role},
};
pub use error::PlacementError;

use conversion::Conversion;
use drained::Drained;
use seats::Seats;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use timeline::Timeline;

/// The brokerId of a group's master (4.7.0-5.5.0 `MixAll.MASTER_ID`).
pub const MASTER_ID: u64 = 0;

/// The place of a NameServer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamesrvSeat {
    pub host: HostName,
    /// listenPort.
    pub port: u16,
}

/// The place of a broker.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokerSeat {
    /// brokerName.
    pub group: BrokerName,
    /// 0 for the master.
    pub broker_id: u64,
    pub host: HostName,
    /// listenPort. The broker also uses listenPort-2 and listenPort+1.
    pub port: u16,
    /// Its group elects the master. The brokerId is then the member's number in its group, and RocketMQ assigns another
    /// one at run time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub elected: bool,
    /// Its own port for the other members of its group; `None` for listenPort+1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peer_port: Option<u16>,
}

impl BrokerSeat {
    /// Returns master or slave; for a group that elects its master, member.
    pub fn role(&self) -> Role {
        if self.elected {
            return Role::Member;
        }
        if self.broker_id == MASTER_ID { Role::Master } else { Role::Slave }
    }

    /// Returns the name of the instance on its host.
    pub fn instance(&self) -> InstanceName {
        InstanceName::from(&self.group)
    }

    /// Returns the port that slaves replicate from (`haListenPort`). It is always listenPort+1, because releases before
    /// 5.1.1 can use no other. A DLedger broker has no such port, and meets its peers on this one, which may then be another.
    pub fn ha_port(&self) -> u16 {
        self.peer_port.unwrap_or(self.port + 1)
    }

    /// Returns the port for requests that must not wait behind sends (`fastListenPort`).
    pub fn fast_port(&self) -> u16 {
        self.port - 2
    }
}

/// The place of a controller.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControllerSeat {
    pub host: HostName,
    /// The port for its peers, for brokers and for everybody else.
    pub port: u16,
    /// Its number among the controllers, which chooses the folder of its log. It never changes, and no other controller
    /// gets it.
    pub id: u64,
    /// It runs inside the NameServer of its host.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_namesrv: bool,
}

impl ControllerSeat {
    /// Returns its name in DLedger's list of peers, for example `n0`.
    pub fn self_id(&self) -> String {
        format!("n{}", self.id)
    }
}

/// The place of a proxy, dashboard or exporter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceSeat {
    pub host: HostName,
    pub role: Role,
    /// Its ports, the main port first. For a proxy: gRPC, then remoting.
    pub ports: Vec<u16>,
}

/// The places of all instances.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    /// NameServers, in the order of the file.
    pub namesrvs: Vec<NamesrvSeat>,
    /// Brokers, group by group, the master first.
    pub brokers: Vec<BrokerSeat>,
    /// Controllers, in the order of the file; empty in all modes but `controller`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub controllers: Vec<ControllerSeat>,
    /// Proxies in the order of the file, then the dashboard and the exporter.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub services: Vec<ServiceSeat>,
    /// The last promotion of each group that had one, including groups that have left.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub timelines: BTreeMap<BrokerName, Timeline>,
    /// The IP addresses of the host names in the cluster file. They are the same for all hosts, even if a host would
    /// resolve a name differently.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub addresses: Addresses,
    /// Drained hosts.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub drained: BTreeMap<HostName, Drained>,
    /// Groups that are about to leave the cluster, each with the operator's reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub retiring: BTreeMap<BrokerName, String>,
    /// Set while the groups may be in different modes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversion: Option<Conversion>,
}

impl Placement {
    /// Returns whether a host runs any RocketMQ instance.
    pub fn uses(&self, host: &HostName) -> bool {
        self.brokers_on(host).next().is_some()
            || self.namesrvs.iter().any(|seat| seat.host == *host)
            || self.controllers.iter().any(|seat| seat.host == *host)
            || self.services_on(host).next().is_some()
    }

    /// Returns the brokers of one host.
    pub fn brokers_on<'p>(&'p self, host: &'p HostName) -> impl Iterator<Item = &'p BrokerSeat> {
        self.brokers.iter().filter(move |seat| seat.host == *host)
    }

    /// Returns the proxy, dashboard and exporter of one host.
    pub fn services_on<'p>(&'p self, host: &'p HostName) -> impl Iterator<Item = &'p ServiceSeat> {
        self.services.iter().filter(move |seat| seat.host == *host)
    }

    /// Returns the members of one group.
    pub fn members<'p>(&'p self, group: &'p BrokerName) -> impl Iterator<Item = &'p BrokerSeat> {
        self.brokers.iter().filter(move |seat| seat.group == *group)
    }
}

/// Computes the placement.
pub fn place(topology: &Topology, previous: Option<&Placement>) -> Result<Placement, PlacementError> {
    let candidates: Vec<&Host> = topology.hosts.iter().filter(|host| host.brokers).collect();
    if candidates.is_empty() && topology.mode.has_brokers() {
        return Err(PlacementError::NoBrokerHost);
    }
    let groups = groups::group_names(topology, previous, candidates.len())?;
    let controllers = elected::controllers(topology, previous)?;
    let conversion = previous.and_then(|previous| previous.conversion.clone());
    let brokers = match previous.filter(|_| conversion.is_some()) {
        Some(previous) => conversion::kept(topology, previous, &groups).ok_or(PlacementError::HalfConverted)?,
        None => brokers(topology, &Earlier::new(previous), &groups, &candidates)?,
    };
    previous.map_or(Ok(()), |previous| conversion::keeps_modes(previous, &brokers))?;
    zones::check(topology, &brokers)?;
    let namesrvs = topology
        .hosts
        .iter()
        .filter_map(|host| Some(NamesrvSeat { host: host.name.clone(), port: host.namesrv_port? }))
        .collect();
    let services = topology.hosts.iter().flat_map(|host| {
        let seat = |it: &ServicePorts| ServiceSeat { host: host.name.clone(), role: it.role, ports: it.ports.clone() };
        host.services.iter().map(seat)
    });
    let mut services: Vec<ServiceSeat> = services.collect();
    services.sort_by_key(|seat| seat.role);
    let timelines = previous.map(|previous| previous.timelines.clone()).unwrap_or_default();
    let mut drained = previous.map(|previous| previous.drained.clone()).unwrap_or_default();
    drained.retain(|host, _| topology.host(host).is_some());
    let mut retiring = previous.map(|previous| previous.retiring.clone()).unwrap_or_default();
    retiring.retain(|group, _| groups.contains(group));
    let addresses = topology.addresses.clone();
    Ok(Placement { namesrvs, brokers, controllers, services, timelines, addresses, drained, retiring, conversion })
}

fn brokers(
    topology: &Topology,
    earlier: &Earlier<'_>,
    groups: &[BrokerName],
    candidates: &[&Host],
) -> Result<Vec<BrokerSeat>, PlacementError> {
    let mut seats = match topology.mode.is_elected() {
        true => elected::seats(topology, earlier, groups, candidates)?,
        false => kept_seats(topology, earlier, groups, candidates),
    };
    for group in 0..groups.len() {
        if !topology.mode.is_elected() && seats.host(group, MASTER_ID).is_none() {
            let host = seats.for_master(group);
            seats.take(group, MASTER_ID, host.ok_or(PlacementError::NoBrokerHost)?);
        }
    }
    if topology.mode.has_slaves() {
        for slave in 1..topology.members as u64 {
            for (group, name) in groups.iter().enumerate() {
                if seats.host(group, slave).is_none() {
                    let host = seats.for_slave(group);
                    let host = host.ok_or_else(|| PlacementError::NoHostForSlave { group: name.clone() })?;
                    seats.take(group, slave, host);
                }
            }
        }
    }
    let brokers = ports::assign(topology.mode.is_elected(), candidates, earlier, groups, &seats)?;
    check_layout(topology, candidates, &seats)?;
    Ok(brokers)
}

/// The brokers of the present placement, group by group.
struct Earlier<'p> {
    groups: BTreeMap<&'p BrokerName, Vec<&'p BrokerSeat>>,
    placement: Option<&'p Placement>,
}

impl<'p> Earlier<'p> {
    fn new(placement: Option<&'p Placement>) -> Self {
        let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for seat in placement.into_iter().flat_map(|placement| &placement.brokers) {
            groups.entry(&seat.group).or_default().push(seat);
        }
        Self { groups, placement }
    }

    fn members(&self, group: &BrokerName) -> &[&'p BrokerSeat] {
        self.groups.get(group).map_or(&[], Vec::as_slice)
    }

    /// Returns the members of a group whose hosts a file names, the master's first. A promotion overrides their order in
    /// the file. A slave that stays on its host keeps its brokerId.
    fn pinned<'h>(&self, group: &BrokerName, hosts: &'h [HostName]) -> Vec<(u64, &'h HostName)> {
        let promoted = self.placement.filter(|it| it.timelines.contains_key(group)).and_then(|it| it.master(group));
        let master = hosts.iter().find(|host| Some(*host) == promoted).or(hosts.first());
        let slaves = || hosts.iter().filter(|host| Some(*host) != master);
        let had = |host: &HostName| {
            let seat = self.members(group).iter().find(|seat| seat.host == *host && seat.broker_id != MASTER_ID)?;
            Some(seat.broker_id)
        };
        let kept: Vec<u64> = slaves().filter_map(had).collect();
        let mut free = (MASTER_ID + 1..).filter(|id| !kept.contains(id));
        let slaves = slaves().filter_map(|host| Some((had(host).or_else(|| free.next())?, host)));
        master.map(|host| (MASTER_ID, host)).into_iter().chain(slaves).collect()
    }
}

fn kept_seats(topology: &Topology, earlier: &Earlier<'_>, groups: &[BrokerName], hosts: &[&Host]) -> Seats {
    let indices: BTreeMap<&HostName, usize> =
        hosts.iter().enumerate().map(|(index, host)| (&host.name, index)).collect();
    let pins = topology.named_groups.iter().filter_map(|named| Some((&named.name, named.hosts.as_ref()?)));
    let pins: BTreeMap<&BrokerName, &Vec<HostName>> = pins.collect();
    let mut seats = Seats::new(hosts);
    for (group, name) in groups.iter().enumerate() {
        let wanted: Vec<(u64, &HostName)> = match pins.get(name) {
            Some(pinned) => earlier.pinned(name, pinned),
            None => earlier.members(name).iter().map(|seat| (seat.broker_id, &seat.host)).collect(),
        };
        for (broker_id, host) in wanted {
            if let (true, Some(host)) = (broker_id < topology.members as u64, indices.get(host)) {
                seats.take(group, broker_id, *host);
            }
        }
    }
    seats
}

fn check_layout(topology: &Topology, hosts: &[&Host], seats: &Seats) -> Result<(), PlacementError> {
    if topology.layout != Layout::Role {
        return Ok(());
    }
    for (host, (masters, slaves)) in hosts.iter().zip(&seats.load) {
        for (role, count) in [(Role::Master, *masters), (Role::Slave, *slaves)] {
            if count > 1 {
                return Err(PlacementError::LayoutTooSmall { host: host.name.clone(), role, count });
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
