//! Figures of the last two hours, for the curves on the status page. Prometheus keeps longer and more.

use crate::host::files;
use rocketmq_agent_domain::{
    health::report::InstanceReport,
    vocabulary::{InstanceName, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    time::Duration,
};
use tracing::warn;

const EVERY: Duration = Duration::from_secs(60);
/// The number of values that are kept of each figure.
const KEPT: usize = 120;

/// The names in a report, and where their values come from.
const SHOWN: [(&str, &str, f64); 4] = [
    ("messages_in", "rocketmq_broker_tps", 1.0),
    ("messages_out", "rocketmq_broker_qps", 1.0),
    ("disk_percent", "rocketmq_brokeruntime_commitlog_disk_ratio", 100.0),
    ("send_wait_ms", "rocketmq_brokeruntime_send_threadpoolqueue_headwait_timemills", 1.0),
];
const LAG: &str = "lag_bytes";

/// The curves of this host's brokers.
#[derive(Debug, Default)]
pub struct Trends {
    /// `None` in tests.
    path: Option<PathBuf>,
    kept: Kept,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Kept {
    at: Timestamp,
    of: BTreeMap<InstanceName, BTreeMap<String, Vec<f64>>>,
}

impl Trends {
    /// Continues the curves of the agent before this one. A file that cannot be read is replaced.
    pub fn open(state_dir: &Path) -> Self {
        let path = state_dir.join("trends.json");
        let text = files::read(&path).ok().flatten().unwrap_or_default();
        Self { kept: serde_json::from_slice(&text).unwrap_or_default(), path: Some(path) }
    }

    /// Adds the present figures once a minute, and puts the curves into the reports.
    pub fn take_in(&mut self, now: Timestamp, reports: &mut [InstanceReport]) {
        // A clock that was set back must not stop the curves.
        if now < self.kept.at || now >= self.kept.at + EVERY {
            self.kept.at = now;
            self.kept.of.retain(|name, _| reports.iter().any(|report| report.instance == *name));
            for report in reports.iter().filter(|report| report.role.is_broker()) {
                let curves = self.kept.of.entry(report.instance.clone()).or_default();
                let shown =
                    SHOWN.iter().filter_map(|(name, from, unit)| Some((*name, report.figures.get(*from)? * unit)));
                for (name, value) in shown.chain(report.lag.map(|lag| (LAG, lag.0 as f64))) {
                    add(curves.entry(name.to_owned()).or_default(), value);
                }
            }
            self.write();
        }
        for report in reports {
            report.trends = self.kept.of.get(&report.instance).cloned().unwrap_or_default();
        }
    }

    fn write(&self) {
        let Some(path) = &self.path else { return };
        let written = serde_json::to_vec(&self.kept).map_err(anyhow::Error::from);
        if let Err(error) = written.and_then(|text| Ok(files::write_file(path, &text, 0o600, None)?)) {
            warn!("the curves cannot be written: {error:#}");
        }
    }
}

/// Adds a value with one digit after the point. JSON has no NaN.
fn add(curve: &mut Vec<f64>, value: f64) {
    curve.extend(Some((value * 10.0).round() / 10.0).filter(|value| value.is_finite()));
    curve.drain(..curve.len().saturating_sub(KEPT));
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rocketmq_agent_domain::health::cluster::ClusterReport;

    #[test]
    fn a_curve_has_a_value_a_minute_for_two_hours_and_outlives_the_agent() {
        let text = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/status/cluster.json"));
        let cluster: ClusterReport = serde_json::from_str(text).unwrap();
        let mut reports = cluster.hosts[0].report.clone().unwrap().instances;
        let at = reports.iter().position(|it| it.instance.as_str() == "broker-a").unwrap();
        let folder = tempfile::tempdir().unwrap();
        let mut trends = Trends::open(folder.path());
        for second in (0..3 * 3600_u32).step_by(20) {
            reports[at].figures.insert("rocketmq_broker_tps".to_owned(), f64::from(second));
            trends.take_in(Timestamp(1_000_000 + u64::from(second) * 1000), &mut reports);
        }
        let curve = reports[at].trends["messages_in"].clone();
        assert_eq!((curve.len(), curve[118], curve[119]), (120, 10680.0, 10740.0));
        let mut again = Trends::open(folder.path());
        again.take_in(Timestamp(1_000_000 + 10_780_000), &mut reports);
        assert_eq!(reports[at].trends["messages_in"], curve);
        assert!(reports.iter().all(|it| it.role.is_broker() || it.trends.is_empty()));
    }
}
