//! Broker groups that are about to leave the cluster. In: a placement. Out: the next placement, in which the group's master accepts no
//! sends, or the group has no brokers any more.

use super::{MASTER_ID, Placement};
use crate::vocabulary::BrokerName;
use std::collections::BTreeSet;

/// Why a group cannot leave, or cannot stay.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotRetired {
    #[error("{}", text!("there is no broker group \"{_0}\"", "没有 broker 组 \"{_0}\""))]
    Unknown(BrokerName),
    /// Its write permission belongs to whichever member leads.
    #[error("{}", text!("the members of {_0} elect their master: take the group out of the cluster file when everything on it was read", "{_0} 的成员自己选举主节点：等它上面的消息全部读完，再把它从集群文件中去掉"))]
    Elected(BrokerName),
    #[error("{}", text!("{_0} is the only group that accepts messages", "{_0} 是唯一接收消息的组"))]
    Last(BrokerName),
    #[error("{}", text!("{_0} is not being removed", "{_0} 没有在移除中"))]
    Stays(BrokerName),
}

impl Placement {
    /// Lets clients send to other groups. Everything on this one can still be read.
    ///
    /// # Errors
    /// There is no such group, it is one of DLedger, or no other group is left.
    pub fn retire(&self, group: &BrokerName, why: String) -> Result<Self, NotRetired> {
        self.members(group).next().ok_or_else(|| NotRetired::Unknown(group.clone()))?;
        if self.is_elected(group) && !self.has_controllers(group) {
            return Err(NotRetired::Elected(group.clone()));
        }
        let serves = |other: &BrokerName| other != group && !self.retiring.contains_key(other);
        let mut masters = self.brokers.iter().filter(|seat| seat.elected || seat.broker_id == MASTER_ID);
        if !masters.any(|seat| serves(&seat.group) && !self.drained.contains_key(&seat.host)) {
            return Err(NotRetired::Last(group.clone()));
        }
        let mut next = self.clone();
        next.retiring.insert(group.clone(), why);
        Ok(next)
    }

    /// Gives a group its senders back.
    ///
    /// # Errors
    /// The group is not being removed.
    pub fn recommission(&self, group: &BrokerName) -> Result<Self, NotRetired> {
        let mut next = self.clone();
        next.retiring.remove(group).map(|_| next).ok_or_else(|| NotRetired::Stays(group.clone()))
    }

    /// Removes the brokers of a group.
    ///
    /// # Errors
    /// The group still has senders.
    pub fn without_group(&self, group: &BrokerName) -> Result<Self, NotRetired> {
        let mut next = self.recommission(group)?;
        next.brokers.retain(|seat| seat.group != *group);
        Ok(next)
    }

    /// Returns the names of the groups.
    pub fn group_names(&self) -> BTreeSet<&BrokerName> {
        self.brokers.iter().map(|seat| &seat.group).collect()
    }

    /// Returns the group that takes sends, if all others are being removed. Its clients have nowhere to go.
    pub fn only_serving_group(&self) -> Option<&BrokerName> {
        let mut serving = self.group_names().into_iter().filter(|group| !self.retiring.contains_key(*group));
        serving.next().filter(|_| serving.next().is_none())
    }

    /// Returns the number of groups.
    pub fn groups(&self) -> usize {
        self.group_names().len()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{placement::place, topology::read};

    #[test]
    fn a_group_leaves_only_after_its_senders_and_never_as_the_last_one() {
        let hosts =
            "[[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n[[host]]\nname = \"vm2\"\naddress = \"10.0.0.2\"\n";
        let text = format!("[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n{hosts}");
        let topology = read(&text).unwrap();
        let first = place(&topology, None).unwrap();
        let [a, b] = ["broker-a", "broker-b"].map(|name| name.parse::<BrokerName>().unwrap());
        assert_eq!(first.without_group(&b), Err(NotRetired::Stays(b.clone())));
        let retiring = first.retire(&b, "too big".to_owned()).unwrap();
        assert_eq!(place(&topology, Some(&retiring)).unwrap(), retiring, "another change of the file keeps it so");
        assert_eq!(retiring.retire(&a, String::new()), Err(NotRetired::Last(a)));
        assert_eq!(retiring.recommission(&b).unwrap(), first);
        let left = retiring.without_group(&b).unwrap();
        assert_eq!((left.groups(), left.retiring.len()), (1, 0));
    }
}
