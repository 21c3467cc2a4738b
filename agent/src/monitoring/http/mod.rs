//! Health, metrics and the status page over HTTP: read-only, without secrets. It serves the snapshot that the loop
//! published last, so a request never waits for a JVM. All paths accept GET, HEAD and OPTIONS.
//!
//! | path | answers |
//! |---|---|
//! | `/livez` | 200 while the agent's loop runs, else 503 |
//! | `/readyz`, `/readyz?verbose` | 200 if all that this host should run is ready, else 503 with one reason per line |
//! | `/health/{instance}` | 200 if `namesrv` or that brokerName is ready here, else 503; 404 if it does not run here |
//! | `/health/{instance}/master` | as above, but 503 if this host runs it as a slave |
//! | `/health/{instance}/slave?max_lag=1MB` | as above, but 503 for a master; `max_lag` replaces `broker.max_lag` |
//! | `/health/{instance}/writable`, `/health/{instance}/readable` | 200 if this host's member of the group takes sends, or can be read |
//! | `/v1/host`, `/v1/cluster`, `/v1/config` | JSON: this host, all hosts, the configuration that this agent uses |
//! | `/v1/reach` | JSON: the result of connecting to each port of other hosts that this one needs |
//! | `/v1/targets` | JSON: what Prometheus scrapes, in the format of its HTTP service discovery |
//! | `/v1/events` | the cluster's report and what happens on its hosts, as server-sent events |
//! | `/v1/history` | JSON: the last changes of the cluster file, with the lines that differ |
//! | `/v1/reasons` | JSON: the meaning of each reason and warning |
//! | `/rocketmq/nsaddr`, `/rocketmq/nsaddr-{unit}` | the NameServers, in RocketMQ's address-server protocol |
//! | `/metrics` | Prometheus text, or OpenMetrics if the client accepts it |
//! | `/` | a status page for people |
//! | `/openapi.json` | a description of these paths |
//!
//! If the loop has stalled, its snapshot is stale. Every path that shows it then answers 503: what is unknown is not
//! called ready.
//!
//! With a [`Door`], only `/livez`, `/readyz`, `/health` and `/rocketmq` are open to everybody.

mod agent_check;
mod answer;
mod backlogs;
mod door;
mod health;
mod history;
mod live;
mod metrics;
mod page;
mod reasons;
mod routes;
mod server;
mod snapshot;
mod tasks;
mod tls;

use crate::{
    cluster::{
        peers::{Peers, reach::Reach},
        sync,
    },
    host::connections::Room,
};
pub use agent_check::answer as answer_agent_checks;
pub use door::Door;
use rocketmq_agent_domain::{desired::TargetGroup, health::report::HostReport, vocabulary::HostName};
use serde::Serialize;
pub use server::{HttpError, bind, serve, serve_over};
use std::{
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};
pub use tls::Tls;
use tokio::sync::watch;

/// Everything that is served. The loop holds the sending ends.
#[derive(Debug, Clone)]
pub struct Published {
    /// The report of the last pass; `None` until the first one is done.
    pub report: watch::Receiver<Option<Arc<HostReport>>>,
    /// The loop beats it at every turn.
    pub heartbeat: Arc<Heartbeat>,
    /// The other hosts' agents.
    pub peers: Arc<Peers>,
    /// Every NameServer of the cluster: `ip:port;ip:port`.
    pub nsaddr: watch::Receiver<Arc<str>>,
    /// What Prometheus scrapes.
    pub targets: watch::Receiver<Arc<[TargetGroup]>>,
    /// The configuration that this agent uses.
    pub config: watch::Receiver<Arc<ConfigView>>,
    /// What this host reaches of the others.
    pub reach: Arc<Reach>,
    /// The committed cluster files; `None` without config sync.
    pub documents: Option<sync::Handle>,
    /// Who gets more than health.
    pub door: Door,
}

/// The configuration that an agent uses: the JSON of `/v1/config`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ConfigView {
    /// The host that the agent takes itself for.
    pub host: HostName,
    /// The agent's version.
    pub agent: String,
    /// The path of the cluster file.
    pub path: PathBuf,
    /// A digest of that file, as in `/v1/host`.
    pub cluster_file: String,
    /// A digest of the placement, as in `/v1/host`.
    pub placement: String,
}

/// Tells whether the loop runs. It uses the monotonic clock, so setting the time of day neither hides a stalled loop
/// nor fakes one.
#[derive(Debug)]
pub struct Heartbeat {
    made: Instant,
    /// Milliseconds from `made` to the last beat.
    last: AtomicU64,
}

impl Heartbeat {
    /// Returns a heartbeat whose first beat is now.
    pub fn new() -> Self {
        Self { made: Instant::now(), last: AtomicU64::new(0) }
    }

    /// Records that the loop runs.
    pub fn beat(&self) {
        self.last.store(self.made.elapsed().as_millis() as u64, Ordering::Relaxed);
    }

    /// Returns the time since the last beat.
    pub fn age(&self) -> Duration {
        self.made.elapsed().saturating_sub(Duration::from_millis(self.last.load(Ordering::Relaxed)))
    }
}

impl Default for Heartbeat {
    fn default() -> Self {
        Self::new()
    }
}

/// The limits for clients, and how long the loop may stall.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The time without a beat after which the loop counts as stalled.
    pub stalled: Duration,
    /// The time limit for all headers of a request, and for an idle connection.
    pub header: Duration,
    /// The time limit for a whole connection, so that a client that does not read its answer cannot hold it longer.
    pub connection: Duration,
    /// The time for open answers to finish when a connection has had its time, or when the agent ends.
    pub farewell: Duration,
    /// The most connections at once. One more closes the oldest.
    pub connections: usize,
    /// The most connections of one address. One more closes the oldest of that address.
    pub connections_of_address: usize,
}

impl Limits {
    fn room(&self) -> Room {
        Room { all: self.connections, of_address: self.connections_of_address }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            stalled: Duration::from_secs(60),
            // Longer than the usual scrape interval of 15 s, so that a scraper keeps its connection.
            header: Duration::from_secs(20),
            connection: Duration::from_secs(120),
            farewell: Duration::from_secs(2),
            // An open status page keeps one.
            connections: 2048,
            connections_of_address: 128,
        }
    }
}
