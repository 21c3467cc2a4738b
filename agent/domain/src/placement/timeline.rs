//! Makes another member the master of a group, and gives a host's seats to another host. In: a placement. Out: the next
//! placement, in which the group has a new *timeline*. Pure.
//!
//! Each store has a record of the timeline that it last belonged to. A broker starts on a store of an earlier timeline
//! only after a comparison with the master's store: `docs/decisions/0057-timelines.md`.

use super::{BrokerSeat, MASTER_ID, Placement};
use crate::vocabulary::{BrokerName, HostName, Role};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The timeline of a group whose master was never replaced.
pub const FIRST: u64 = 1;

/// Groups, each with the host of the slave that becomes its master.
pub type Heirs = BTreeMap<BrokerName, HostName>;

/// The last promotion of a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Timeline {
    /// 2 after the first promotion, and one more after each later one.
    pub number: u64,
    /// The promoted host. The group continues from its store.
    pub from: HostName,
    /// The former master's host, if it is lost: the new master does not wait for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost: Option<HostName>,
    /// The former master's host, in a group with several slaves. In a group of two it is the other member's.
    /// If it is `from`, the master has stayed and overrules one that the other side of a partition had promoted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former: Option<HostName>,
}

impl Timeline {
    /// Returns whether the master has stayed, so that nobody has given up any message of the other branch.
    pub fn overrules(&self) -> bool {
        self.former.as_ref() == Some(&self.from)
    }

    /// Returns whether a person has given up what only the former master has. A promotion beside its living host promises
    /// to lose nothing, but cannot copy a branch that this master has open.
    pub fn gives_up(&self, has_open_branch: bool) -> bool {
        !self.overrules() && (self.lost.is_some() || !has_open_branch)
    }

    /// Returns whether a member of the group may have messages that the promoted one needs before it starts.
    pub fn may_have_more(&self, member: &HostName) -> bool {
        match (&self.former, &self.lost) {
            // Another slave has no more than the former master had, but perhaps more than this one.
            (Some(former), lost) => former == member || lost.is_some(),
            // Another host already has the lost one's place.
            (None, Some(lost)) => lost == member,
            (None, None) => true,
        }
    }
}

/// Why a group's master cannot move.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NoPromotion {
    #[error("{}", text!("there is no broker group \"{_0}\"", "没有 broker 组 \"{_0}\""))]
    UnknownGroup(BrokerName),
    #[error("{}", text!("the members of {_0} elect their master themselves", "{_0} 的成员自己选举主节点"))]
    Elected(BrokerName),
    /// No other host has its messages.
    #[error("{}", text!("{group} has no slave: only {host} has its messages", "{group} 没有从节点：只有 {host} 有它的消息"))]
    NoSlave {
        group: BrokerName,
        /// The host of its master.
        host: HostName,
    },
    /// Other hosts have its slaves.
    #[error("{}", text!("{host} has no slave of {group}; {slaves} has it", "{host} 没有 {group} 的从节点；它在 {slaves} 上"))]
    NotItsSlave {
        group: BrokerName,
        /// The requested host.
        host: HostName,
        /// The hosts that have its slaves, with commas between them.
        slaves: String,
    },
}

impl Placement {
    /// Returns the number of a group's timeline.
    pub fn timeline(&self, group: &BrokerName) -> u64 {
        self.timelines.get(group).map_or(FIRST, |timeline| timeline.number)
    }

    /// Returns the host of a group's master; `None` if there is no such group, or if it elects its master.
    pub fn master(&self, group: &BrokerName) -> Option<&HostName> {
        let is_it = |seat: &&BrokerSeat| seat.group == *group && !seat.elected && seat.broker_id == MASTER_ID;
        self.brokers.iter().find(is_it).map(|seat| &seat.host)
    }

    /// Returns the slaves of a group; none if it elects its master.
    pub fn slaves<'p>(&'p self, group: &'p BrokerName) -> impl Iterator<Item = &'p BrokerSeat> {
        self.members(group).filter(|seat| !seat.elected && seat.broker_id != MASTER_ID)
    }

    /// Swaps a group's master and the slave on `to`, or its first slave. `is_lost`: the master's host will not come back
    /// soon, and messages that only its store has are given up.
    ///
    /// # Errors
    /// The group has no slave to promote, or elects its master.
    pub fn promote(&self, group: &BrokerName, to: Option<&HostName>, is_lost: bool) -> Result<Self, NoPromotion> {
        let first = self.members(group).next().ok_or_else(|| NoPromotion::UnknownGroup(group.clone()))?;
        let master = self.master(group).ok_or_else(|| NoPromotion::Elected(group.clone()))?;
        let slaves: Vec<&BrokerSeat> = self.slaves(group).collect();
        if slaves.is_empty() {
            return Err(NoPromotion::NoSlave { group: group.clone(), host: first.host.clone() });
        }
        let Some(slave) = slaves.iter().find(|seat| to.is_none_or(|host| *host == seat.host)) else {
            let (group, host) = (group.clone(), to.unwrap_or(master).clone());
            let slaves = slaves.iter().map(|seat| seat.host.as_str()).collect::<Vec<_>>().join(", ");
            return Err(NoPromotion::NotItsSlave { group, host, slaves });
        };
        let mut next = self.clone();
        for seat in next.brokers.iter_mut().filter(|seat| seat.group == *group) {
            match &seat.host {
                host if *host == slave.host => seat.broker_id = MASTER_ID,
                host if host == master => seat.broker_id = slave.broker_id,
                _ => {}
            }
        }
        // The brokers are already sorted by group; within the group, the master comes first.
        let members: Vec<usize> = (0..next.brokers.len()).filter(|at| next.brokers[*at].group == *group).collect();
        if let [first, .., last] = members[..] {
            next.brokers[first..=last].sort_by_key(|seat| seat.broker_id);
        }
        let lost = is_lost.then(|| master.clone());
        let former = (slaves.len() > 1).then(|| master.clone());
        let timeline = Timeline { number: self.timeline(group) + 1, from: slave.host.clone(), lost, former };
        next.timelines.insert(group.clone(), timeline);
        Ok(next)
    }

    /// Lets a group with controllers continue from the store on `from`, which they would not elect. `lost` is a host
    /// with messages that are given up.
    ///
    /// # Errors
    /// The group has no controllers, or no member on that host.
    pub fn found_anew(
        &self,
        group: &BrokerName,
        from: &HostName,
        lost: Option<&HostName>,
    ) -> Result<Self, NoPromotion> {
        if !self.has_controllers(group) {
            return Err(NoPromotion::UnknownGroup(group.clone()));
        }
        if self.members(group).all(|seat| seat.host != *from) {
            let slaves = self.members(group).map(|seat| seat.host.as_str()).collect::<Vec<_>>().join(", ");
            return Err(NoPromotion::NotItsSlave { group: group.clone(), host: from.clone(), slaves });
        }
        let (mut next, lost) = (self.clone(), lost.cloned());
        let timeline = Timeline { number: self.timeline(group) + 1, from: from.clone(), former: lost.clone(), lost };
        next.timelines.insert(group.clone(), timeline);
        Ok(next)
    }

    /// Raises the timelines above the promotions that another side has made, and keeps the masters. The stores of that
    /// side then follow them as former masters do.
    pub fn overrule(&self, theirs: &BTreeMap<BrokerName, Timeline>) -> Self {
        let mut next = self.clone();
        for (group, other) in theirs.iter().filter(|(group, other)| self.timelines.get(*group) != Some(other)) {
            if let Some(master) = self.master(group).filter(|_| other.number >= self.timeline(group)) {
                let (from, former) = (master.clone(), Some(master.clone()));
                next.timelines.insert(group.clone(), Timeline { number: other.number + 1, from, lost: None, former });
            }
        }
        next
    }

    /// Gives all seats of a lost host to another host, or to the same host with empty disks. Its masters' groups
    /// continue from their slaves, so the new host starts with slaves only. `heirs` names the slaves, where a group has
    /// several. A group with controllers has elected another master already.
    ///
    /// # Errors
    /// A group has its messages on that host alone.
    pub fn replace(&self, lost: &HostName, by: &HostName, heirs: &Heirs) -> Result<Self, NoPromotion> {
        let mut next = self.clone();
        for seat in self.brokers_on(lost) {
            if seat.elected && !self.has_controllers(&seat.group) {
                // Its number would let the old host vote for the new one. On the same host, nobody needs a restart.
                let id = self.members(&seat.group).map(|it| it.broker_id + 1).max().unwrap_or_default();
                let members = next.brokers.iter_mut().filter(|it| it.group == seat.group && lost != by);
                let mut members: Vec<&mut BrokerSeat> = members.collect();
                let mut seats: Vec<BrokerSeat> = members.iter().map(|it| (**it).clone()).collect();
                seats.iter_mut().filter(|it| it.host == *lost).for_each(|it| it.broker_id = id);
                seats.sort_by_key(|it| it.broker_id);
                members.iter_mut().zip(seats).for_each(|(place, seat)| **place = seat);
            } else if seat.role() == Role::Master {
                next = next.promote(&seat.group, heirs.get(&seat.group), true)?;
            } else if let Some(timeline) =
                next.timelines.get_mut(&seat.group).filter(|it| !seat.elected && it.may_have_more(lost))
            {
                // The promoted member may still lack the end of this host's log, which consumers have read.
                timeline.lost.get_or_insert(lost.clone());
            }
        }
        next.drained.remove(lost);
        // An empty controller must not vote under the name of one that has made promises.
        let id = self.controllers.iter().map(|seat| seat.id + 1).max().unwrap_or_default();
        for seat in next.controllers.iter_mut().filter(|seat| seat.host == *lost) {
            (seat.host, seat.id) = (by.clone(), id);
        }
        let of_brokers = next.brokers.iter_mut().map(|seat: &mut BrokerSeat| &mut seat.host);
        let of_namesrvs = next.namesrvs.iter_mut().map(|seat| &mut seat.host);
        let of_services = next.services.iter_mut().map(|seat| &mut seat.host);
        of_brokers
            .chain(of_namesrvs)
            .chain(of_services)
            .filter(|host| *host == lost)
            .for_each(|host| *host = by.clone());
        Ok(next)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        placement::place,
        topology::{Topology, read},
    };

    fn cluster(mode: &str, hosts: &[&str]) -> Topology {
        let host = |(number, name): (usize, &&str)| {
            format!("[[host]]\nname = \"{name}\"\naddress = \"10.0.0.{}\"\n", number + 1)
        };
        let hosts: String = hosts.iter().enumerate().map(host).collect();
        read(&format!("[cluster]\nmode = \"{mode}\"\n[rocketmq]\nversion = \"5.5.0\"\n{hosts}")).unwrap()
    }

    fn name<T: std::str::FromStr<Err: std::fmt::Debug>>(name: &str) -> T {
        name.parse().unwrap()
    }

    fn seats(placement: &Placement) -> Vec<String> {
        let seat = |seat: &BrokerSeat| format!("{} {} {}:{}", seat.group, seat.broker_id, seat.host, seat.port);
        placement.brokers.iter().map(seat).collect()
    }

    #[test]
    fn a_promoted_slave_keeps_its_port_and_the_next_file_keeps_it_the_master() {
        let topology = cluster("2m-2s-sync", &["vm1", "vm2"]);
        let first = place(&topology, None).unwrap();
        let promoted = first.promote(&name("broker-b"), None, false).unwrap();
        let wanted = ["broker-a 0 vm1:10911", "broker-a 1 vm2:11911", "broker-b 0 vm1:11911", "broker-b 1 vm2:10911"];
        assert_eq!(seats(&promoted), wanted);
        assert_eq!(promoted.timeline(&name("broker-b")), 2);
        assert_eq!(promoted.timeline(&name("broker-a")), FIRST);
        assert_eq!(place(&topology, Some(&promoted)).unwrap(), promoted);

        let back = promoted.promote(&name("broker-b"), Some(&name("vm2")), true).unwrap();
        assert_eq!(seats(&back), seats(&first));
        assert_eq!(back.timelines[&name("broker-b")].lost, Some(name("vm1")));
    }

    #[test]
    fn an_overruled_promotion_leaves_the_masters_on_a_later_timeline() {
        let first = place(&cluster("2m-2s-sync", &["vm1", "vm2"]), None).unwrap();
        let [ours, theirs] = ["broker-b", "broker-a"].map(|group| first.promote(&name(group), None, true).unwrap());
        let next = ours.overrule(&theirs.timelines);
        assert_eq!(seats(&next), seats(&ours));
        assert_eq!(["broker-a", "broker-b"].map(|group| next.timeline(&name(group))), [3, 2]);
        assert!(!next.timelines[&name("broker-a")].may_have_more(&name("vm2")));
        assert_eq!(next.overrule(&theirs.timelines), next);
    }

    #[test]
    fn a_host_that_takes_a_lost_ones_place_begins_with_slaves() {
        let first = place(&cluster("2m-2s-sync", &["vm1", "vm2", "vm3"]), None).unwrap();
        let next = first.replace(&name("vm2"), &name("vm4"), &Heirs::new()).unwrap();
        assert!(next.brokers_on(&name("vm2")).next().is_none());
        assert!(next.brokers_on(&name("vm4")).all(|seat| seat.broker_id != MASTER_ID));
        assert_eq!(next.brokers_on(&name("vm4")).count(), 2);
        assert_eq!(next.master(&name("broker-b")), Some(&name("vm3")));
        assert_eq!(next.namesrvs[1].host, name("vm4"));
        assert_eq!(place(&cluster("2m-2s-sync", &["vm1", "vm4", "vm3"]), Some(&next)).unwrap(), next);
    }

    #[test]
    fn messages_that_only_the_masters_host_has_cannot_go_on_elsewhere() {
        let alone = place(&cluster("multi-master", &["vm1", "vm2"]), None).unwrap();
        let refused = alone.replace(&name("vm2"), &name("vm3"), &Heirs::new()).unwrap_err();
        assert_eq!(refused.to_string(), "broker-b has no slave: only vm2 has its messages");
        let pair = place(&cluster("2m-2s-async", &["vm1", "vm2"]), None).unwrap();
        let refused =
            |group: &str, to: &str| pair.promote(&name(group), Some(&name(to)), false).unwrap_err().to_string();
        assert_eq!(refused("broker-b", "vm2"), "vm2 has no slave of broker-b; vm1 has it");
        assert_eq!(refused("broker-x", "vm2"), "there is no broker group \"broker-x\"");
        let elected = place(&cluster("dledger", &["vm1", "vm2", "vm3"]), None).unwrap();
        assert_eq!(elected.promote(&name("broker-a"), None, false), Err(NoPromotion::Elected(name("broker-a"))));
    }

    #[test]
    fn a_member_of_dledger_keeps_its_number_only_on_the_same_host() {
        let before = place(&cluster("dledger", &["vm1", "vm2", "vm3"]), None).unwrap();
        assert_eq!(before.replace(&name("vm2"), &name("vm2"), &Heirs::new()).unwrap(), before);
        let after = before.replace(&name("vm2"), &name("vm4"), &Heirs::new()).unwrap();
        let members = Vec::from_iter(after.brokers.iter().map(|it| (it.broker_id, it.host.as_str())));
        assert_eq!(members, [(0, "vm1"), (2, "vm3"), (3, "vm4")]);
        assert_eq!(place(&cluster("dledger", &["vm1", "vm4", "vm3"]), Some(&after)).unwrap().brokers, after.brokers);
    }
}
