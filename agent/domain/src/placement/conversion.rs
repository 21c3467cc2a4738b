//! A cluster on its way between a mode with slaves and the mode `controller`. Its file says `controller` meanwhile, and
//! each seat says whether its group elects its master. No broker moves in that time. Pure.
//!
//! A group changes its mode with a new timeline, so each of its stores is compared before a broker starts on it.

use super::{BrokerSeat, MASTER_ID, Placement, PlacementError, timeline::Timeline};
use crate::{
    topology::{Mode, Topology},
    vocabulary::{BrokerName, HostName},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The state of a cluster whose groups may be in different modes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Conversion {
    /// The mode of the groups that do not elect their master.
    pub placed: Mode,
    /// The group that changes its mode now. It takes no sends.
    pub turn: Option<(BrokerName, Stage)>,
}

/// How far one group is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    /// Its clients move to the other groups.
    Drains,
    /// Its members stop. The one on this host is the master.
    Stops(HostName),
    /// Its members start in the other mode.
    Starts,
}

impl Placement {
    /// Returns whether a group elects its master.
    pub fn is_elected(&self, group: &BrokerName) -> bool {
        self.members(group).any(|seat| seat.elected)
    }

    /// Returns whether controllers elect the master of a group.
    pub fn has_controllers(&self, group: &BrokerName) -> bool {
        !self.controllers.is_empty() && self.is_elected(group)
    }

    /// Returns the mode that a broker runs in.
    pub fn mode_of(&self, topology: &Topology, seat: &BrokerSeat) -> Mode {
        self.conversion.as_ref().filter(|_| !seat.elected).map_or(topology.mode, |it| it.placed)
    }

    /// Returns the group that changes its mode now, and how far it is.
    pub fn turn(&self) -> Option<&(BrokerName, Stage)> {
        self.conversion.as_ref()?.turn.as_ref()
    }

    /// Returns the same placement, in which another group or none has its turn.
    pub fn with_turn(mut self, turn: Option<(BrokerName, Stage)>) -> Self {
        if let Some(conversion) = &mut self.conversion {
            conversion.turn = turn;
        }
        self
    }

    /// Gives a group the other mode. It continues from the store on `master`, and every member keeps its ports.
    pub fn switched(&self, group: &BrokerName, master: &HostName) -> Self {
        let (mut next, elected) = (self.clone(), !self.is_elected(group));
        if let Some(first) = next.brokers.iter().position(|seat| seat.group == *group) {
            let members = &mut next.brokers[first..first + self.members(group).count()];
            members.sort_by_key(|seat| seat.host != *master);
            (MASTER_ID..).zip(members).for_each(|(id, seat)| (seat.broker_id, seat.elected) = (id, elected));
        }
        let timeline = Timeline { number: self.timeline(group) + 1, from: master.clone(), lost: None, former: None };
        next.timelines.insert(group.clone(), timeline);
        next
    }

    /// Returns whether the stores of this host's brokers can follow the next placement: each group keeps its mode, or
    /// changes it with a new timeline.
    pub fn converts_to(&self, next: &Self, host: &HostName) -> bool {
        self.brokers_on(host).all(|seat| {
            let is_new = next.timeline(&seat.group) > self.timeline(&seat.group);
            next.members(&seat.group).next().is_some_and(|it| is_new || it.elected == seat.elected)
        })
    }
}

/// Returns the brokers of a half-converted cluster, if the file leaves them as they are.
pub(super) fn kept(topology: &Topology, previous: &Placement, groups: &[BrokerName]) -> Option<Vec<BrokerSeat>> {
    let fits = |group: &BrokerName| {
        let hosts: BTreeSet<&HostName> = previous.members(group).map(|seat| &seat.host).collect();
        let pinned = topology.named_group(group).and_then(|named| named.hosts.as_ref());
        pinned.map_or(hosts.len() == topology.members, |pinned| hosts == pinned.iter().collect())
            && hosts.iter().all(|host| topology.host(host).is_some_and(|host| host.brokers))
    };
    let is_same = previous.group_names() == groups.iter().collect() && groups.iter().all(fits);
    (is_same && topology.mode.has_controllers()).then(|| previous.brokers.clone())
}

/// Refuses a file that changes the mode of a group with a timeline. A host that has missed this timeline would take the
/// change for a conversion.
pub(super) fn keeps_modes(previous: &Placement, brokers: &[BrokerSeat]) -> Result<(), PlacementError> {
    let had = |seat: &BrokerSeat| previous.members(&seat.group).next().map(|it| it.elected);
    match brokers.iter().find(|seat| previous.timelines.contains_key(&seat.group) && had(seat) == Some(!seat.elected)) {
        Some(seat) => Err(PlacementError::OtherMode { group: seat.group.clone() }),
        None => Ok(()),
    }
}
