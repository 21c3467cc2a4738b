//! Checks whether a change of the cluster file would hide a group's messages: its master would start with an empty
//! store while another member still has them. RocketMQ would serve the empty store under the same name, and no consumer
//! would find the messages.

use super::{BrokerSeat, MASTER_ID, Placement};
use crate::{
    topology::Topology,
    vocabulary::{BrokerName, HostName, InstanceName},
};

/// The first group whose messages would be hidden.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", text!("the master of {group} would start with an empty store on {host}, but {holder} has the messages of {group}: put {holder} \
     first in hosts of [[group]] \"{group}\" to make its store the master's", "{group} 的主节点会在 {host} 上以空存储开始，而 {group} 的消息在 {holder} 上：把 {holder} 写在 [[group]] \"{group}\" 的 hosts 的第一个，它的存储就成为主节点的存储"))]
pub struct HiddenMessages {
    pub group: BrokerName,
    /// The host that its master would run on.
    pub host: HostName,
    /// A host in the file that had a member of the group.
    pub holder: HostName,
}

/// Compares the present placement with the next one. Groups that elect their master are skipped, because they take care
/// of this themselves. So are groups that were promoted in between: a host that was away compares with an old
/// placement, and the new master has the messages.
///
/// # Errors
/// A master would leave its group's messages behind.
pub fn keeps_messages(before: &Placement, topology: &Topology, after: &Placement) -> Result<(), HiddenMessages> {
    let parts = before.parts();
    for master in after.brokers.iter().filter(|seat| !seat.elected && seat.broker_id == MASTER_ID) {
        if after.timeline(&master.group) > before.timeline(&master.group) {
            continue;
        }
        let had = |host: &HostName| parts.members(&master.group).iter().any(|seat| seat.host == *host);
        let is_there = |host: &HostName| topology.host(host).is_some_and(|host| host.brokers);
        let mut holders = parts.members(&master.group).iter().map(|seat| &seat.host).filter(|host| is_there(host));
        if let (false, Some(holder)) = (had(&master.host), holders.next()) {
            let (group, host, holder) = (master.group.clone(), master.host.clone(), holder.clone());
            return Err(HiddenMessages { group, host, holder });
        }
    }
    Ok(())
}

/// An edited file would make another member the master.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", text!("an edited file does not move the master of {group} from {from} to {to}: `rocketmq-agent group promote {group}` makes its slave \
     the master, and `rocketmq-agent host replace {from} NEW` puts another host in the place of a lost one", "编辑文件不能把 {group} 的主节点从 {from} 移到 {to}：`rocketmq-agent group promote {group}` 让它的从节点成为主节点，`rocketmq-agent host replace {from} NEW` 用另一台主机接替丢失的主机"))]
pub struct MovedMaster {
    pub group: BrokerName,
    /// The present host of its master.
    pub from: HostName,
    /// The host that the file asks for.
    pub to: HostName,
}

/// Compares the committed placement with the one that a file asks for. A group that left with all its hosts may come
/// back anywhere, because no host has its messages.
///
/// # Errors
/// A group's master would move although nobody promoted another member.
pub fn keeps_masters(before: &Placement, topology: &Topology, after: &Placement) -> Result<(), MovedMaster> {
    for master in after.brokers.iter().filter(|seat| !seat.elected && seat.broker_id == MASTER_ID) {
        let (group, to) = (&master.group, &master.host);
        let is_there = |host: &HostName| topology.host(host).is_some_and(|host| host.brokers);
        let is_held = before.members(group).any(|seat| is_there(&seat.host));
        let moved = before.master(group).filter(|from| *from != to && after.timeline(group) == before.timeline(group));
        if let (true, Some(from)) = (is_held, moved) {
            return Err(MovedMaster { group: group.clone(), from: from.clone(), to: to.clone() });
        }
    }
    Ok(())
}

impl Placement {
    /// Returns the brokers whose host leaves their group in the next placement. Groups of DLedger are left out.
    pub fn leaving<'p>(&'p self, next: &'p Placement) -> impl Iterator<Item = &'p BrokerSeat> {
        let stays = |seat: &BrokerSeat| next.members(&seat.group).any(|it| it.host == seat.host);
        self.brokers.iter().filter(move |seat| (!seat.elected || !self.controllers.is_empty()) && !stays(seat))
    }
}

/// The only readable copy of a group's messages would leave the group.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", text!("{host} leaves {group}, and no other host with its messages answers: start {other} first, or go on from {host}: \
     `rocketmq-agent group promote {group}`", "{host} 离开 {group}，而没有其他有其消息的主机回答：先启动 {other}，或从 {host} 继续：`rocketmq-agent group promote {group}`"))]
pub struct LastCopy {
    pub group: BrokerName,
    /// The host that leaves the group.
    pub host: HostName,
    /// A host that stays but does not answer.
    pub other: HostName,
}

/// Compares the committed placement with the one that a file asks for. A member that does not answer may have lost the
/// end of its log. It would need the leaving member to get that back. `has_all` returns whether the member on a host
/// answers and is known to have the group's messages: a new slave has none yet.
///
/// # Errors
/// A member that answers would leave, and no member that stays has the messages.
pub fn keeps_a_copy(
    before: &Placement,
    after: &Placement,
    answers: impl Fn(&HostName) -> bool,
    has_all: impl Fn(&BrokerName, &HostName) -> bool,
) -> Result<(), LastCopy> {
    for leaving in before.leaving(after).filter(|seat| answers(&seat.host)) {
        let group = &leaving.group;
        let stays = |host: &HostName| after.members(group).any(|seat| seat.host == *host);
        let mut staying = before.members(group).map(|seat| &seat.host).filter(|host| stays(host)).peekable();
        if let Some(other) = staying.peek().map(|host| (*host).clone())
            && !staying.any(|host| has_all(group, host))
        {
            return Err(LastCopy { group: group.clone(), host: leaving.host.clone(), other });
        }
    }
    Ok(())
}

/// The former master of a group would leave before the promoted one has all its messages.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", text!("{host} leaves {group}, and {master} does not serve as its new master yet: apply the file again when it does", "{host} 离开 {group}，而 {master} 还没有作为它的新主节点提供服务：等它提供服务后再次应用该文件"))]
pub struct HandsOver {
    pub group: BrokerName,
    /// The host that leaves the group.
    pub host: HostName,
    /// The host that was promoted.
    pub master: HostName,
}

/// Compares the committed placement with the one that a file asks for. `serves` returns whether a host runs the master
/// of a group. A former master that was given up as lost does not hold anybody back.
///
/// # Errors
/// A member would leave a group whose promoted master does not serve yet.
pub fn keeps_who_hands_over(
    before: &Placement,
    after: &Placement,
    serves: impl Fn(&BrokerName, &HostName) -> bool,
) -> Result<(), HandsOver> {
    for group in before.timelines.iter().filter(|(_, it)| it.lost.is_none()).map(|(group, _)| group) {
        let stays = |host: &HostName| after.members(group).any(|seat| seat.host == *host);
        let leaving = before.members(group).map(|seat| &seat.host).find(|host| !stays(host));
        if let (Some(host), Some(master)) = (leaving, before.master(group))
            && !serves(group, master)
        {
            return Err(HandsOver { group: group.clone(), host: host.clone(), master: master.clone() });
        }
    }
    Ok(())
}

/// Returns the groups whose promoted master may still need the member on `leaving`, each with that master's host. These
/// are the groups for which [`keeps_who_hands_over`] holds that host back.
pub fn hand_overs_from(
    placement: &Placement,
    leaving: &HostName,
    serves: impl Fn(&BrokerName, &HostName) -> bool,
) -> Vec<(BrokerName, HostName)> {
    let planned = placement.timelines.iter().filter(|(_, it)| it.lost.is_none()).map(|(group, _)| group);
    let with_member = planned.filter(|group| placement.members(group).any(|seat| seat.host == *leaving));
    let masters = with_member.filter_map(|group| Some((group.clone(), placement.master(group)?.clone())));
    masters.filter(|(group, master)| master != leaving && !serves(group, master)).collect()
}

/// Returns a host whose NameServer clients know beside that of a host which leaves. Brokers drop the leaving one in turn,
/// and clients that stay with it would keep a route without some groups.
pub fn other_namesrv<'p>(before: &Placement, after: &'p Placement, host: &HostName) -> Option<&'p HostName> {
    let has = |placement: &Placement, host: &HostName| placement.namesrvs.iter().any(|seat| seat.host == *host);
    let leaves = has(before, host) && !has(after, host);
    after.namesrvs.iter().map(|seat| &seat.host).find(|other| leaves && has(before, other))
}

/// Returns the host that serves a broker's group instead of `host`: the group has members, and none of them is on
/// `host`. `None` if the broker still belongs on `host`. Also `None` if the whole group left the file, because then no
/// other host serves it.
pub fn successor<'p>(placement: &'p Placement, host: &HostName, instance: &InstanceName) -> Option<&'p HostName> {
    let members: Vec<_> = placement.brokers.iter().filter(|seat| seat.instance() == *instance).collect();
    // A group of DLedger knows its members. Controllers take any broker of that name, and may elect it.
    if members.iter().any(|seat| seat.host == *host || seat.elected && placement.controllers.is_empty()) {
        return None;
    }
    members.first().map(|seat| &seat.host)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        placement::{place, timeline::Heirs},
        topology::read,
    };

    fn cluster(hosts: &[&str], more: &str) -> Topology {
        let host = |(number, name): (usize, &&str)| {
            format!("[[host]]\nname = \"{name}\"\naddress = \"10.0.0.{}\"\n", number + 1)
        };
        let hosts: String = hosts.iter().enumerate().map(host).collect();
        let text = format!("[cluster]\nmode = \"2m-2s-sync\"\n[rocketmq]\nversion = \"5.5.0\"\n{hosts}{more}");
        read(&text).unwrap()
    }

    fn change(before: &Topology, after: &Topology) -> Result<Placement, HiddenMessages> {
        let before = place(before, None).unwrap();
        let next = place(after, Some(&before)).unwrap();
        keeps_messages(&before, after, &next).map(|()| next)
    }

    #[test]
    fn a_host_that_takes_a_lost_ones_place_does_not_hide_its_masters_messages() {
        let before = cluster(&["vm1", "vm2"], "");
        let hidden = change(&before, &cluster(&["vm1", "vm3"], "")).unwrap_err();
        assert_eq!((hidden.group.as_str(), hidden.host.as_str(), hidden.holder.as_str()), ("broker-b", "vm3", "vm1"));

        let pinned = "[[group]]\nname = \"broker-b\"\nhosts = [\"vm1\", \"vm3\"]\n";
        let next = change(&before, &cluster(&["vm1", "vm3"], pinned)).unwrap();
        let masters = next.brokers.iter().filter(|seat| seat.broker_id == MASTER_ID && seat.host.as_str() == "vm1");
        assert_eq!(masters.count(), 2);
    }

    #[test]
    fn a_host_that_was_away_while_both_others_changed_takes_its_new_place() {
        let before = place(&cluster(&["vm1", "vm2"], ""), None).unwrap();
        let host = |name: &str| name.parse::<HostName>().unwrap();
        let between = before.replace(&host("vm2"), &host("vm3"), &Heirs::new()).unwrap();
        let after = between.replace(&host("vm1"), &host("vm2"), &Heirs::new()).unwrap();
        keeps_messages(&before, &cluster(&["vm3", "vm2"], ""), &after).unwrap();
    }

    #[test]
    fn a_master_moves_by_a_promotion_and_not_by_a_file() {
        let before = cluster(&["vm1", "vm2"], "");
        let first = place(&before, None).unwrap();
        let next = |topology: &Topology, held: &Placement| {
            let next = place(topology, Some(held)).unwrap();
            keeps_masters(held, topology, &next).map(|()| next)
        };
        let swapped = "[[group]]\nname = \"broker-b\"\nhosts = [\"vm1\", \"vm2\"]\n";
        let moved = next(&cluster(&["vm1", "vm2"], swapped), &first).unwrap_err();
        assert_eq!((moved.group.as_str(), moved.from.as_str(), moved.to.as_str()), ("broker-b", "vm2", "vm1"));
        assert!(next(&cluster(&["vm1", "vm3"], ""), &first).is_err());

        let promoted = first.promote(&moved.group, None, true).unwrap();
        keeps_masters(&first, &before, &promoted).unwrap();
        let replaced = next(&cluster(&["vm1", "vm3"], ""), &promoted).unwrap();
        assert_eq!(replaced.master(&moved.group), Some(&moved.to));
        // The order in the file is the one from before the promotion.
        let pinned = "[[group]]\nname = \"broker-b\"\nhosts = [\"vm2\", \"vm1\"]\n";
        let after = next(&cluster(&["vm1", "vm2"], pinned), &promoted).unwrap();
        assert_eq!(after.master(&moved.group), Some(&moved.to));
    }

    #[test]
    fn the_only_copy_that_answers_does_not_leave_its_group() {
        let before = place(&cluster(&["vm1", "vm2", "vm3"], ""), None).unwrap();
        let after = place(&cluster(&["vm1", "vm2"], ""), Some(&before)).unwrap();
        let without = |silent: &str| {
            let answers = |host: &HostName| host.as_str() != silent;
            keeps_a_copy(&before, &after, answers, |_, host| answers(host)).map_err(|it| it.to_string())
        };
        assert_eq!((without("nobody"), without("vm3")), (Ok(()), Ok(())));
        // vm3 has the slave of broker-b.
        let wanted = "vm3 leaves broker-b, and no other host with its messages answers: start vm2 first, or go on from vm3: \
            `rocketmq-agent group promote broker-b`";
        assert_eq!(without("vm2"), Err(wanted.to_owned()));
    }

    #[test]
    fn an_earlier_master_stays_until_the_promoted_one_serves() {
        let group = "broker-b".parse().unwrap();
        let before = place(&cluster(&["vm1", "vm2", "vm3"], ""), None).unwrap();
        let next = |before: &Placement| place(&cluster(&["vm1", "vm3"], ""), Some(before)).unwrap();
        let promoted = before.promote(&group, None, false).unwrap();
        assert_eq!(promoted.master(&group).unwrap().as_str(), "vm3");
        let said = keeps_who_hands_over(&promoted, &next(&promoted), |_, _| false).unwrap_err().to_string();
        assert!(said.starts_with("vm2 leaves broker-b, and vm3 does not serve as its new master yet"), "{said}");
        assert_eq!(keeps_who_hands_over(&promoted, &next(&promoted), |_, _| true), Ok(()));
        let HandsOver { host, master, .. } =
            keeps_who_hands_over(&promoted, &next(&promoted), |_, _| false).unwrap_err();
        assert_eq!(hand_overs_from(&promoted, &host, |_, _| false), [(group.clone(), master.clone())]);
        assert_eq!(
            [hand_overs_from(&promoted, &host, |_, _| true), hand_overs_from(&promoted, &master, |_, _| false)],
            [[], []]
        );
        let given_up = before.promote(&group, None, true).unwrap();
        assert_eq!(keeps_who_hands_over(&given_up, &next(&given_up), |_, _| false), Ok(()));
    }

    #[test]
    fn a_broker_of_a_replaced_host_has_a_successor_and_one_of_a_dropped_group_has_none() {
        let pinned = "[[group]]\nname = \"broker-b\"\nhosts = [\"vm1\", \"vm3\"]\n";
        let placement = change(&cluster(&["vm1", "vm2"], ""), &cluster(&["vm1", "vm3"], pinned)).unwrap();
        let next = |host: &str, name: &str| successor(&placement, &host.parse().unwrap(), &name.parse().unwrap());
        assert_eq!(next("vm2", "broker-b").map(HostName::as_str), Some("vm1"));
        assert_eq!(next("vm2", "broker-a").map(HostName::as_str), Some("vm1"));
        assert_eq!((next("vm1", "broker-b"), next("vm2", "broker-c"), next("vm2", "namesrv")), (None, None, None));
    }

    #[test]
    fn more_hosts_and_a_slave_that_moves_hide_nothing() {
        let three = cluster(&["vm1", "vm2", "vm3"], "");
        change(&cluster(&["vm1", "vm2"], ""), &three).unwrap();
        // The slave of broker-b was on vm3.
        change(
            &three,
            &cluster(&["vm1", "vm2", "vm4"], "[[group]]\nname = \"broker-c\"\nhosts = [\"vm1\", \"vm4\"]\n"),
        )
        .unwrap();
    }
}
