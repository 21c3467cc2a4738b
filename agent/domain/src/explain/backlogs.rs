//! The problems of consumer groups. A limit holds for all brokers together, so they belong to the cluster and not to a
//! broker. In: the backlogs that the hosts report. Out: one [`Point`] for each consumer group and id.

use super::{Point, Weight};
use crate::{
    health::{
        cluster::ClusterReport,
        consumers::{Backlog, FINDINGS, merged},
        finding,
    },
    vocabulary::{Cause, Line, Role},
};
use std::collections::BTreeSet;

/// Returns the consumer group that a finding is about.
pub fn group_of(cause: &Cause) -> Option<&Line> {
    cause.values.get("group").filter(|_| FINDINGS.iter().any(|found| found.is(cause)))
}

/// Returns the problems of all consumer groups, the worst first.
pub fn points(report: &ClusterReport) -> Vec<Point> {
    let hosts = report.hosts.iter().filter_map(|view| report.of_host(&view.host));
    // A slave stands in for a master that it cannot reach. If the master answers too, it has the consumers.
    let mut brokers: Vec<_> = hosts.flat_map(|host| &host.instances).filter(|it| !it.backlogs.is_empty()).collect();
    brokers.sort_by_key(|it| (&it.instance, it.role != Role::Master));
    brokers.dedup_by_key(|it| it.instance.clone());
    let backlogs = merged(brokers.into_iter().flat_map(|it| it.backlogs.clone()));
    let (mut points, mut named) = (Vec::new(), BTreeSet::new());
    for found in &FINDINGS {
        for it in backlogs.iter().filter(|it| it.has(found) && named.insert((found.id, &it.group))) {
            let is_like = |other: &&Backlog| other.group == it.group && other.has(found);
            let cause = it.cause_in(&report.cluster, found, backlogs.iter().filter(is_like).count() - 1);
            let since = match *found {
                finding::CONSUMER_STUCK => it.stuck_since,
                finding::CONSUMER_ABSENT => it.absent_since,
                _ => None,
            };
            let weight = if *found == finding::GROUP_DELETED { Weight::Notice } else { Weight::Wrong };
            points.push(Point::new(weight, None, None, &cause, since));
        }
    }
    points
}
