//! Compares the hosts' clocks by the times in their reports.

use super::{Point, Weight};
use crate::health::{cluster::ClusterReport, finding};
use std::time::Duration;

/// An agent at rest renews its report every 25 s, so only a larger difference is one of the clocks.
const LIMIT: Duration = Duration::from_secs(120);

/// Returns a warning if the clocks of two hosts that answer are minutes apart.
pub fn difference(report: &ClusterReport) -> Option<Point> {
    let hosts = || report.hosts.iter().filter_map(|view| report.of_host(&view.host));
    let (behind, ahead) = hosts().min_by_key(|it| it.at).zip(hosts().max_by_key(|it| it.at))?;
    let by = Some(ahead.at.since(behind.at)).filter(|by| *by >= LIMIT)?;
    let minutes = (by.as_secs() + 30) / 60;
    let cause = finding::CLOCKS_DIFFER.with(&[("ahead", &ahead.host), ("behind", &behind.host), ("minutes", &minutes)]);
    Some(Point::new(Weight::Notice, None, None, &cause, None))
}
