//! Carries out the operations of the committed document, without the command that asked for them. The rules are in
//! `rocketmq_agent_domain::operations`.

mod questions;
mod repairs;
mod runner;
mod trial;
pub mod undrain;

use crate::{
    cluster::peers::Peers,
    lifecycle::control::Doors,
    replicas::admission::Admission,
    supervise::restarts::Restarts,
    tasks::{self, table},
};
use rocketmq_agent_domain::health::report::OperationReport;
use std::sync::Arc;
use tokio::sync::watch;

/// Starts the tasks if the hosts share a document. Returns the operations that run, for the report.
pub fn spawn(
    doors: Doors,
    restarts: Arc<Restarts>,
    peers: Arc<Peers>,
    admission: Arc<Admission>,
) -> watch::Receiver<Vec<OperationReport>> {
    let (shown, seen) = watch::channel(Vec::new());
    if let Some(handle) = doors.sync.clone() {
        tasks::spawn(table::TRIAL, trial::TrialWatch::new(handle.clone(), doors.audit.clone()));
        let (orders, history) = (doors.orders.clone(), Default::default());
        tasks::spawn(
            table::REPAIRS,
            repairs::Repairs {
                orders,
                admission: Arc::clone(&admission),
                reports: doors.report.clone(),
                restarts,
                history,
            },
        );
        tasks::spawn(table::OPERATIONS, runner::Runner::new(doors, handle, peers, admission, shown));
    }
    seen
}
