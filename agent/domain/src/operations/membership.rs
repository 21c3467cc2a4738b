//! Changes that an edited cluster file cannot ask for: another master for a group, or another host in place of a lost
//! one. In: the committed file and placement. Out: the next ones, for one commit. Each host then carries out its own
//! part. Pure.

use super::shift::{NotConverted, Shift};
use crate::{
    cluster_file::{renamed, without_group},
    placement::{
        Placement,
        drained::{Drained, NotDrained},
        retiring::NotRetired,
        timeline::{Heirs, NoPromotion, Timeline},
    },
    topology::{Layout, Topology},
    vocabulary::{Address, BrokerName, HostName},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A change of who has which place in the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Operation {
    /// The slave of a group becomes its master, and the master becomes its slave.
    Promote {
        group: BrokerName,
        /// The host of the slave, if the operator named it.
        to: Option<HostName>,
        /// The master's host is lost, so the new master does not wait for it.
        is_lost: bool,
    },
    /// A group with controllers has no master, and continues from a member that they would not elect.
    FoundAnew {
        group: BrokerName,
        from: HostName,
        /// A host that does not answer. The group does not wait for its messages.
        lost: Option<HostName>,
    },
    /// A host takes the place of a lost one and gets its messages from the other members.
    Replace {
        lost: HostName,
        /// The new host. It has the same name if the lost host comes back with empty disks.
        by: HostName,
        /// The new host's address.
        address: Address,
        /// The new masters of its groups, where a group has several slaves.
        #[serde(default)]
        heirs: Heirs,
    },
    /// A host will be switched off for a while.
    Drain {
        host: HostName,
        /// The reason, and for how long.
        drained: Drained,
        /// Drain even if another host is drained.
        #[serde(default)]
        force: bool,
    },
    /// A drained host is back.
    Undrain {
        /// The host that is back.
        host: HostName,
    },
    /// A group will leave the cluster. Clients send to the others, and read what it has.
    Retire {
        group: BrokerName,
        /// The operator's reason.
        why: String,
    },
    /// A group that was to leave stays.
    Recommission { group: BrokerName },
    /// A group leaves the cluster file. Its brokers have stopped.
    RemoveGroup { group: BrokerName },
    /// This side of a partition prevails over one with these timelines.
    Overrule { timelines: BTreeMap<BrokerName, Timeline> },
    /// One commit of a conversion to another mode.
    Convert(Shift),
}

/// Why an operation is not possible.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OperationError {
    /// No slave can be promoted.
    #[error(transparent)]
    NoPromotion(#[from] NoPromotion),
    /// The host cannot be drained or undrained.
    #[error(transparent)]
    NotDrained(#[from] NotDrained),
    /// The group cannot leave, or cannot stay.
    #[error(transparent)]
    NotRetired(#[from] NotRetired),
    /// The cluster cannot get that mode.
    #[error(transparent)]
    NotConverted(#[from] NotConverted),
    /// A command cannot take the group out of this file.
    #[error("{}", text!("take {_0} out of the cluster file by hand, and apply the file", "请手工把 {_0} 从集群文件中去掉，然后应用该文件"))]
    ByHand(BrokerName),
    /// The cluster file has no such host.
    #[error("{}", text!("there is no host \"{_0}\" in the cluster file", "集群文件中没有主机 \"{_0}\""))]
    UnknownHost(HostName),
    /// The new host already has a place.
    #[error("{}", text!("host {_0} is in the cluster file already: name a new one", "主机 {_0} 已经在集群文件里：请用新的名字"))]
    KnownHost(HostName),
    /// Clients use an address of the lost host that the new one does not have.
    #[error("{}", text!("host {_0} has a public_address, which its successor does not have: promote its groups with `rocketmq-agent group \
         promote`, then apply a file with the new host", "主机 {_0} 有 public_address，而接替它的主机没有：先用 `rocketmq-agent group promote` 提升它的组，再应用写有新主机的文件"))]
    PublicAddress(HostName),
    /// With this layout, a folder is named after its role, so a store cannot change its role.
    #[error("{}", text!("layout \"role\" has one folder for a master and one for a slave: a store cannot change its role there", "layout \"role\" 中主节点和从节点各有一个目录：存储在那里不能改变角色"))]
    Layout,
}

impl Operation {
    /// Returns the cluster file and the placement after the operation.
    ///
    /// # Errors
    /// There is no such group or host, or no other host has the messages.
    pub fn carried_out(
        &self,
        text: &str,
        topology: &Topology,
        placement: &Placement,
    ) -> Result<(String, Placement), OperationError> {
        let moves_stores = matches!(self, Self::Promote { .. } | Self::Replace { .. });
        if topology.layout == Layout::Role && moves_stores {
            return Err(OperationError::Layout);
        }
        // An emergency ends the conversion's intent, so nobody else would give that group its senders back.
        let placement = &if self.is_emergency() { placement.clone().with_turn(None) } else { placement.clone() };
        match self {
            Self::Convert(shift) => Ok(shift.carried_out(text, topology, placement)?),
            Self::Drain { host, .. } if topology.host(host).is_none() => Err(OperationError::UnknownHost(host.clone())),
            Self::Drain { host, drained, force } => {
                Ok((text.to_owned(), placement.drain(host, drained.clone(), *force)?))
            }
            Self::Retire { group, why } => Ok((text.to_owned(), placement.retire(group, why.clone())?)),
            Self::Recommission { group } => Ok((text.to_owned(), placement.recommission(group)?)),
            Self::RemoveGroup { group } => {
                let placement = placement.without_group(group)?;
                let text = without_group(text, group, placement.groups());
                Ok((text.ok_or_else(|| OperationError::ByHand(group.clone()))?, placement))
            }
            Self::Overrule { timelines } => Ok((text.to_owned(), placement.overrule(timelines))),
            Self::Undrain { host } => Ok((text.to_owned(), placement.undrain(host)?)),
            Self::Promote { group, to, is_lost } => {
                let next = placement.promote(group, to.as_ref(), *is_lost)?;
                Ok((text.to_owned(), if *is_lost { with_heirs_undrained(placement, next) } else { next }))
            }
            Self::FoundAnew { group, from, lost } => Ok((
                text.to_owned(),
                with_heirs_undrained(placement, placement.found_anew(group, from, lost.as_ref())?),
            )),
            Self::Replace { lost, by, address, heirs } => {
                let host = topology.host(lost).ok_or_else(|| OperationError::UnknownHost(lost.clone()))?;
                if lost != by && topology.host(by).is_some() {
                    return Err(OperationError::KnownHost(by.clone()));
                }
                if lost != by && host.public_address != host.address {
                    return Err(OperationError::PublicAddress(lost.clone()));
                }
                let placement = with_heirs_undrained(placement, placement.replace(lost, by, heirs)?);
                let text = if lost == by && *address == Address::Ip(host.address) {
                    text.to_owned()
                } else {
                    let renamed = renamed(text, lost, by, address);
                    renamed.ok_or_else(|| OperationError::UnknownHost(lost.clone()))?
                };
                Ok((text, placement))
            }
        }
    }
}

/// Ends the drains of hosts that take over from a lost one. Their masters would take no sends.
fn with_heirs_undrained(before: &Placement, mut after: Placement) -> Placement {
    let heirs: Vec<HostName> = promotions(before, &after).map(|(_, timeline)| timeline.from.clone()).collect();
    after.drained.retain(|host, _| !heirs.contains(host));
    after
}

/// Returns the groups that got another master in a change, each with its new timeline.
pub fn promotions<'p>(
    before: &'p Placement,
    after: &'p Placement,
) -> impl Iterator<Item = (&'p BrokerName, &'p Timeline)> {
    after.timelines.iter().filter(|(group, timeline)| timeline.number > before.timeline(group))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{placement::place, topology::read};

    const FILE: &str = "[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n\
        [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n";

    fn after(file: &str, operation: &Operation) -> Result<(String, Placement), OperationError> {
        let topology = read(file).unwrap();
        let placement = place(&topology, None).unwrap();
        operation.carried_out(file, &topology, &placement)
    }

    fn replace(lost: &str, by: &str, address: &str) -> Operation {
        let [lost, by] = [lost, by].map(|name| name.parse().unwrap());
        Operation::Replace { lost, by, address: address.parse().unwrap(), heirs: Heirs::new() }
    }

    #[test]
    fn the_file_after_a_replacement_leaves_every_broker_where_the_operation_put_it() {
        let (text, placement) = after(FILE, &replace("vm2", "vm3", "10.0.0.3")).unwrap();
        assert_eq!(text, FILE.replace("vm2", "vm3").replace("10.0.0.2", "10.0.0.3"));
        assert_eq!(place(&read(&text).unwrap(), Some(&placement)).unwrap(), placement);
        let masters = ["broker-a", "broker-b"].map(|group| placement.master(&group.parse().unwrap()).unwrap().as_str());
        assert_eq!(masters, ["vm1", "vm1"]);
        let before = place(&read(FILE).unwrap(), None).unwrap();
        let promoted: Vec<_> = promotions(&before, &placement).map(|(group, it)| (group.as_str(), it.number)).collect();
        assert_eq!(promoted, [("broker-b", 2)]);
    }

    #[test]
    fn a_host_with_empty_disks_keeps_its_name_and_begins_with_slaves() {
        let (text, placement) = after(FILE, &replace("vm2", "vm2", "10.0.0.2")).unwrap();
        assert_eq!(text, FILE);
        assert!(placement.brokers_on(&"vm2".parse().unwrap()).all(|seat| seat.broker_id == 1));
    }

    #[test]
    fn a_group_that_leaves_is_not_made_anew_by_the_next_change() {
        let group: BrokerName = "broker-b".parse().unwrap();
        let (text, placement) = after(FILE, &Operation::Retire { group: group.clone(), why: String::new() }).unwrap();
        let leave = Operation::RemoveGroup { group: group.clone() };
        let (text, placement) = leave.carried_out(&text, &read(&text).unwrap(), &placement).unwrap();
        assert_eq!(text, FILE.replace("[rocketmq]", "groups = 1\n[rocketmq]"));
        assert_eq!(place(&read(&text).unwrap(), Some(&placement)).unwrap(), placement);
        assert!(placement.members(&group).next().is_none());
    }

    #[test]
    fn topics_come_from_a_group_that_exists_and_that_group_may_leave_later() {
        let [a, b, x]: [BrokerName; 3] = ["broker-a", "broker-b", "broker-x"].map(|name| name.parse().unwrap());
        let with =
            |from: &BrokerName| crate::cluster_file::with_topics_from(FILE, &b, std::slice::from_ref(from)).unwrap();
        assert!([&b, &x].iter().all(|from| place(&read(&with(from)).unwrap(), None).is_err()));
        let (text, placement) = after(&with(&a), &Operation::Retire { group: a.clone(), why: String::new() }).unwrap();
        let leave = Operation::RemoveGroup { group: a };
        let (text, placement) = leave.carried_out(&text, &read(&text).unwrap(), &placement).unwrap();
        assert_eq!(place(&read(&text).unwrap(), Some(&placement)).unwrap(), placement);
    }

    #[test]
    fn what_cannot_be_done_is_refused_with_what_can() {
        let error = |file: &str, operation: &Operation| after(file, operation).unwrap_err().to_string();
        assert_eq!(
            error(FILE, &replace("vm2", "vm1", "10.0.0.3")),
            "host vm1 is in the cluster file already: name a new one"
        );
        assert_eq!(error(FILE, &replace("vm9", "vm3", "10.0.0.3")), "there is no host \"vm9\" in the cluster file");
        let public = FILE.replace("\"10.0.0.2\"", "\"10.0.0.2\"\npublic_address = \"1.2.3.4\"");
        assert!(error(&public, &replace("vm2", "vm3", "10.0.0.3")).contains("has a public_address"));
        let by_role = FILE.replace("[rocketmq]", "layout = \"role\"\n[rocketmq]");
        assert!(error(&by_role, &replace("vm2", "vm3", "10.0.0.3")).contains("layout \"role\""));
    }
}
