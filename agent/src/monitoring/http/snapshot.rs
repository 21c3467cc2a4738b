//! The report that was published last, with every answer that depends on nothing else. An answer is made when it is
//! first asked for, and kept until the next snapshot. Probes come many times a second from several load balancers,
//! snapshots every few seconds.

use super::{
    answer::{Answer, Kind},
    health::{self, InstanceAnswers},
    metrics, page,
};
use crate::cluster::peers::Peers;
use axum::http::StatusCode;
use rocketmq_agent_domain::{
    health::{
        report::{HostReport, InstanceReport},
        service::Service,
    },
    language::in_both,
    vocabulary::Size,
};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use tokio::sync::watch;

/// A published report and the answers made from it.
#[derive(Debug)]
pub(super) struct Snapshot {
    /// As the loop published it. It distinguishes this snapshot from the next.
    published: Arc<HostReport>,
    /// As it is shown, without figures that JSON cannot hold.
    pub report: Arc<HostReport>,
    readyz: OnceLock<Answer>,
    verbose: OnceLock<Answer>,
    instances: OnceLock<Vec<InstanceAnswers>>,
    host: OnceLock<Answer>,
    /// The same with the texts of both languages.
    host_in_both: OnceLock<Answer>,
    metrics: OnceLock<Answer>,
    page: OnceLock<Answer>,
}

/// What was asked of an instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Asked {
    Any,
    Master,
    Slave,
    SlaveWithin(Size),
    Writable,
    Readable,
}

impl Snapshot {
    fn new(published: Arc<HostReport>) -> Self {
        Self {
            report: readable(&published),
            published,
            readyz: OnceLock::new(),
            verbose: OnceLock::new(),
            instances: OnceLock::new(),
            host: OnceLock::new(),
            host_in_both: OnceLock::new(),
            metrics: OnceLock::new(),
            page: OnceLock::new(),
        }
    }

    pub fn readyz(&self) -> Answer {
        self.readyz.get_or_init(|| health::readyz(&self.report)).clone()
    }

    pub fn verbose(&self) -> Answer {
        self.verbose.get_or_init(|| health::verbose(&self.report)).clone()
    }

    pub fn instance(&self, name: &str, asked: Asked) -> Answer {
        let reports = &self.report.instances;
        let Some(index) = reports.iter().position(|report| report.instance.as_str() == name) else {
            return health::not_here(&self.report);
        };
        let answers = || &self.instances.get_or_init(|| reports.iter().map(InstanceAnswers::new).collect())[index];
        match asked {
            Asked::Any => answers().any.clone(),
            Asked::Master => answers().master.clone(),
            Asked::Slave => answers().slave.clone(),
            Asked::SlaveWithin(max_lag) => health::slave_within(&reports[index], max_lag),
            Asked::Writable => health::writable(&self.report, &reports[index]),
            Asked::Readable => health::readable(&self.report, &reports[index]),
        }
    }

    pub fn host(&self) -> Answer {
        self.host.get_or_init(|| Answer::json(&*self.report)).clone()
    }

    pub fn host_in_both(&self) -> Answer {
        self.host_in_both.get_or_init(|| in_both(|| Answer::json(&*self.report))).clone()
    }

    pub fn metrics(&self, peers: &Peers) -> Answer {
        let known = || (self.report.clone(), Service::of(&peers.unasked(&self.report)));
        self.metrics.get_or_init(|| metrics(Some(known()))).clone()
    }

    pub fn page(&self) -> Answer {
        self.page.get_or_init(|| page::with(&self.report)).clone()
    }
}

/// Leaves out figures that are not finite. JSON has no NaN: serde_json would write `null`, which no reader takes for a
/// number.
fn readable(report: &Arc<HostReport>) -> Arc<HostReport> {
    let finite = |instance: &InstanceReport| instance.figures.values().all(|value| value.is_finite());
    if report.instances.iter().all(finite) {
        return report.clone();
    }
    let mut report = HostReport::clone(report);
    for instance in &mut report.instances {
        instance.figures.retain(|_, value| value.is_finite());
    }
    Arc::new(report)
}

/// Answers `/metrics`. Before the first pass, the text has only what is known about the agent itself.
pub(super) fn metrics(report: Option<(Arc<HostReport>, Service)>) -> Answer {
    match metrics::text(report) {
        Ok(text) => Answer { status: StatusCode::OK, kind: Kind::Metrics, body: text.into() },
        Err(error) => Answer::text(StatusCode::INTERNAL_SERVER_ERROR, format!("{error}\n")),
    }
}

/// The newest snapshot with its answers.
#[derive(Debug)]
pub(super) struct Newest {
    report: watch::Receiver<Option<Arc<HostReport>>>,
    kept: Mutex<Option<Arc<Snapshot>>>,
}

impl Newest {
    pub fn new(report: watch::Receiver<Option<Arc<HostReport>>>) -> Self {
        Self { report, kept: Mutex::new(None) }
    }

    /// Returns the snapshot of the report that was published last.
    pub fn get(&self) -> Option<Arc<Snapshot>> {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let report = self.report.borrow();
        let report = report.as_ref()?;
        match &*kept {
            // The kept snapshot holds its report, so no other report can have the same address.
            Some(snapshot) if Arc::ptr_eq(&snapshot.published, report) => Some(snapshot.clone()),
            _ => Some(kept.insert(Arc::new(Snapshot::new(report.clone()))).clone()),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;

    fn report(ready: bool) -> Option<Arc<HostReport>> {
        let json = serde_json::json!({
            "host": "vm1", "cluster": "c", "mode": "single", "rocketmq": "5.5.0", "agent": "0.1.0", "at": 0,
            "cluster_file": "", "placement": "", "ready": ready, "blocked": [], "steps": [], "not_in_file": [],
            "instances": [{
                "instance": "broker-a", "role": "master", "broker_id": 0, "address": "10.0.0.1:10911",
                "state": "ready", "answers": true, "pid": 1, "started_at": 1, "version": "V5_5_0", "reasons": [],
                "warnings": [], "lag": 0, "max_offset": 0, "no_history_before": null, "missing_history": null,
                "restart_pending": false, "failures": 0, "next_start_at": null, "figures": { "a": 1.0 },
            }],
        });
        Some(Arc::new(serde_json::from_value(json).unwrap()))
    }

    /// Returns where the bytes of every kept answer are in memory.
    fn places(newest: &Newest) -> Vec<*const u8> {
        let snapshot = newest.get().unwrap();
        let instance = |asked| snapshot.instance("broker-a", asked);
        let peers = Peers::new(snapshot.report.host.clone(), Vec::new());
        let kept = [snapshot.verbose(), snapshot.host(), snapshot.metrics(&peers), snapshot.page()];
        let health = [snapshot.readyz(), instance(Asked::Any), instance(Asked::Master), instance(Asked::Slave)];
        kept.into_iter().chain(health).map(|answer| answer.body.as_ptr()).collect()
    }

    #[test]
    fn an_answer_is_made_once_for_a_snapshot_and_anew_for_the_next() {
        let (publish, published) = watch::channel(report(true));
        let newest = Newest::new(published);
        let first = newest.get().unwrap();
        let places_of_first = places(&newest);
        assert_eq!(places(&newest), places_of_first);
        publish.send_replace(report(false));
        let second = newest.get().unwrap();
        assert!(!Arc::ptr_eq(&first, &second));
        assert_eq!((first.readyz().status, second.readyz().status), (StatusCode::OK, StatusCode::SERVICE_UNAVAILABLE));
        // The first snapshot is still held, so its memory cannot have been reused: the large answers differ.
        assert!(places(&newest)[..4].iter().zip(&places_of_first[..4]).all(|(new, old)| new != old));
        publish.send_replace(None);
        assert!(newest.get().is_none());
    }
}
