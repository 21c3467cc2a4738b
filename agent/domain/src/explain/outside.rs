//! Judges a cluster by what its NameServers and brokers answer to anybody. Pure. It knows no file, so it cannot miss a
//! broker that no NameServer lists.

use super::{Point, Weight, findings::effects};
use crate::{
    health::{access::Serves, disk, finding, verdict::Verdict},
    messages::Effect,
    rocketmq::releases::vulnerabilities,
    vocabulary::{Cause, Line, Version},
};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Clone, Default, Serialize)]
pub struct Member {
    pub id: u64,
    pub address: Line,
    /// Why the rest is unknown.
    pub error: Option<Line>,
    pub version: Option<Version>,
    pub disk_used: Option<f64>,
    /// For a slave: the bytes of the log that it lacks.
    pub lag: Option<u64>,
    /// For a slave; `None` if nothing shows it, as in an idle group of 4.x.
    pub replicates: Option<bool>,
    /// It may hold secrets.
    #[serde(skip)]
    pub config: BTreeMap<String, String>,
}

#[derive(Debug, Clone, Default, Serialize)]
pub struct Group {
    pub cluster: Line,
    pub group: Line,
    /// The master first.
    pub members: Vec<Member>,
    pub has_writable_route: bool,
    pub topics: usize,
    /// The topics whose queues were compared between its members.
    pub compared: usize,
    /// What was found about its topics.
    #[serde(skip)]
    pub warnings: Vec<Cause>,
}

impl Member {
    pub fn key(&self, key: &str) -> Option<&str> {
        self.config.get(key).map(String::as_str)
    }

    /// Returns whether a SYNC_MASTER needs a slave for SEND_OK; `None` for other roles, and in groups that elect.
    fn waits(&self) -> Option<bool> {
        let elects = ["enableControllerMode", "enableDLegerCommitLog"].iter().any(|it| self.key(it) == Some("true"));
        (self.key("brokerRole") == Some("SYNC_MASTER") && !elects).then(|| self.key("inSyncReplicas") != Some("1"))
    }
}

impl Group {
    fn master(&self) -> Option<&Member> {
        self.members.first().filter(|it| it.id == 0)
    }

    pub fn takes_sends(&self) -> Serves {
        let Some(master) = self.master().filter(|_| self.has_writable_route) else { return Serves::No };
        let is_full = disk::of_use(master.disk_used).iter().any(|it| finding::DISK_REFUSES.is(it));
        let lacks_slave =
            master.waits() == Some(true) && self.members[1..].iter().all(|it| it.replicates == Some(false));
        match () {
            () if master.error.is_some() => Serves::Unknown,
            () if is_full || lacks_slave => Serves::No,
            () => Serves::Yes,
        }
    }

    fn causes(&self) -> Vec<Cause> {
        let mut all = Vec::from_iter(
            match self.master() {
                None => Some(finding::MASTER_UNLISTED),
                Some(_) if !self.has_writable_route => Some(finding::ROUTE_READ_ONLY),
                Some(master) if master.waits() == Some(false) => Some(finding::WAITS_FOR_NOBODY),
                Some(master) => {
                    (master.waits().is_some() && self.members.len() == 1).then_some(finding::NO_REPLICATION_OF_MASTER)
                }
            }
            .map(|it| it.with(&[])),
        );
        for it in &self.members {
            all.extend(
                it.error.iter().map(|why| finding::MEMBER_SILENT.with(&[("address", &it.address), ("why", why)])),
            );
            all.extend((it.replicates == Some(false)).then(|| finding::SLAVE_STANDS.with(&[("address", &it.address)])));
            let of_disk = disk::of_use(it.disk_used).into_iter().take(1);
            all.extend(
                of_disk.map(|cause| Cause { what: text!("{}: {}", "{}：{}", it.address, cause.what).into(), ..cause }),
            );
        }
        let hosts: BTreeSet<&str> = self.members.iter().filter_map(|it| Some(it.address.rsplit_once(':')?.0)).collect();
        all.extend(hosts.first().filter(|_| hosts.len() == 1).map(|host| finding::ONE_HOST.with(&[("host", host)])));
        all.into_iter().chain(self.warnings.clone()).collect()
    }
}

/// Returns the problems, the most severe first. Each has only its own step, because the general ones need an agent.
pub fn points(groups: &[Group]) -> Vec<Point> {
    let mut all = Vec::new();
    for (group, cause) in groups.iter().flat_map(|group| group.causes().into_iter().map(move |it| (group, it))) {
        let weight = if finding::SOLE_MASTER.is(&cause) || finding::TOPIC_READ_ONLY.is(&cause) {
            Weight::Notice
        } else {
            Weight::Wrong
        };
        let point = Point::new(weight, None, group.group.parse().ok().as_ref(), &cause, None);
        all.push(Point { next: vec![cause.fix], ..point });
    }
    for version in groups.iter().flat_map(|it| &it.members).filter_map(|it| it.version).collect::<BTreeSet<_>>() {
        let holes = vulnerabilities(version)
            .map(|it| Point::of_cluster(Weight::Notice, "known-vulnerability", &it.in_words(version)));
        all.extend(holes.map(|it| Point { next: Vec::new(), ..it }));
    }
    all.sort_by_key(|it| it.weight);
    all
}

pub fn verdict(groups: &[Group]) -> Verdict {
    let is_unready =
        |it: Cause| effects(&it.id).iter().any(|it| matches!(it, Effect::State | Effect::GroupEcho | Effect::NoSends));
    match () {
        () if groups.iter().all(|it| it.takes_sends() == Serves::No) => Verdict::Down,
        () if groups.iter().flat_map(Group::causes).any(is_unready) => Verdict::Degraded,
        () => Verdict::Ok,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(in_sync: &str, slave: &str, replicates: Option<bool>) -> (Verdict, String) {
        let config = [("brokerRole", "SYNC_MASTER"), ("inSyncReplicas", in_sync)]
            .map(|(key, it)| (key.to_owned(), it.to_owned()));
        let master = Member { address: "vm1:10911".into(), config: config.into(), ..Member::default() };
        let members = vec![master, Member { id: 1, address: slave.into(), replicates, ..Member::default() }];
        let groups = [Group { members, has_writable_route: true, ..Group::default() }];
        (verdict(&groups), points(&groups).iter().map(|it| format!("{} ", it.id)).collect())
    }

    #[test]
    fn a_pair_that_protects_nothing_serves_and_is_named() {
        assert_eq!(judged("2", "vm2:11911", None), (Verdict::Ok, String::new()));
        assert_eq!(judged("1", "vm1:11911", Some(true)), (Verdict::Ok, "waits-for-nobody one-host ".to_owned()));
    }

    #[test]
    fn a_slave_that_stands_still_stops_only_a_master_that_waits_for_it() {
        assert_eq!(["2", "1"].map(|it| judged(it, "vm2:11911", Some(false)).0), [Verdict::Down, Verdict::Degraded]);
    }
}
