//! Checks during a test that no host reports readiness while the members of a group differ.

use crate::{
    commit_logs::{GROUPS, Log, first_difference, members},
    lab::Lab,
};
use rocketmq_agent::host::web;
use rocketmq_agent_domain::health::{cluster::ClusterReport, report::HostReport};
use std::{
    net::SocketAddr,
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};
use tokio::runtime::{Builder, Runtime};

/// Pause between two checks.
const PAUSE: Duration = Duration::from_millis(500);
/// Bytes to compare again before the part that is already known to be equal. Nothing older is still being written.
const AGAIN: u64 = 64 << 10;

/// Checks about twice a second until it is stopped or dropped.
pub struct Watcher {
    stop: Option<Sender<()>>,
    thread: Option<JoinHandle<Vec<String>>>,
}

impl Watcher {
    pub fn start(lab: &Lab) -> Self {
        let (stop, stopped) = mpsc::channel();
        let mut watch = Watch::new(lab);
        let thread = thread::spawn(move || {
            let mut found = Vec::new();
            while stopped.recv_timeout(PAUSE) == Err(RecvTimeoutError::Timeout) {
                found.extend(watch.look());
            }
            found
        });
        Self { stop: Some(stop), thread: Some(thread) }
    }

    /// Stops the checks and asserts that they found nothing.
    pub fn stop(mut self) {
        let found = self.end();
        let first = found.iter().take(10).cloned().collect::<Vec<_>>().join("\n");
        assert!(found.is_empty(), "{} times a host was ready while logs differed:\n{first}", found.len());
    }

    fn end(&mut self) -> Vec<String> {
        drop(self.stop.take());
        self.thread.take().map_or(Vec::new(), |thread| thread.join().unwrap())
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        // If another assertion has failed, print these findings too.
        for moment in self.end().iter().take(10) {
            println!("  {moment}");
        }
    }
}

/// A watched group.
struct Group {
    name: &'static str,
    logs: [Log; 2],
    /// The offset up to which the members were equal.
    equal_to: u64,
}

/// The data of the watcher thread. It shares nothing with the lab, because tests change the lab meanwhile.
struct Watch {
    began: Instant,
    runtime: Runtime,
    web: reqwest::Client,
    hosts: Vec<(&'static str, SocketAddr)>,
    groups: Vec<Group>,
}

impl Watch {
    fn new(lab: &Lab) -> Self {
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        let web = runtime.block_on(async { web::to_agents(Duration::from_secs(2)).unwrap() });
        let groups = GROUPS.map(|name| Group { name, logs: members(lab, name), equal_to: 0 });
        Self { began: Instant::now(), runtime, web, hosts: lab.hosts.clone(), groups: groups.into() }
    }

    fn get(&self, at: SocketAddr, path: &str) -> Option<(bool, String)> {
        self.runtime.block_on(async {
            let answer = self.web.get(format!("http://{at}{path}")).send().await.ok()?;
            Some((answer.status().is_success(), answer.text().await.ok()?))
        })
    }

    /// Returns everything that reports readiness.
    fn ready(&self) -> Vec<String> {
        let mut ready = Vec::new();
        for (host, at) in &self.hosts {
            if self.get(*at, "/readyz").is_some_and(|(ready, _)| ready) {
                ready.push(format!("{host} (/readyz)"));
            }
            let cluster = self.get(*at, "/v1/cluster").and_then(|(_, body)| serde_json::from_str(&body).ok());
            if cluster.is_some_and(|cluster: ClusterReport| cluster.ready) {
                ready.push(format!("{host} (/v1/cluster)"));
            }
        }
        ready
    }

    /// Returns the end of a member's log as its own host reports it. `None` if the host does not answer.
    fn end(&self, log: &Log, group: &str) -> Option<u64> {
        let (_, at) = self.hosts.iter().find(|(host, _)| *host == log.host)?;
        let report: HostReport = serde_json::from_str(&self.get(*at, "/v1/host")?.1).ok()?;
        report.instances.into_iter().find(|instance| instance.instance.as_str() == group)?.max_offset
    }

    /// Returns up to where the members are equal. The error is the first difference with both ends, or `None` if it
    /// cannot be determined.
    fn difference(&self, group: &Group) -> Result<u64, Option<(u64, [u64; 2])>> {
        let [one, other] = &group.logs;
        let ends = [self.end(one, group.name).ok_or(None)?, self.end(other, group.name).ok_or(None)?];
        let to = ends[0].min(ends[1]);
        let from = one.start().max(other.start()).ok_or(None)?.max(group.equal_to.min(to).saturating_sub(AGAIN));
        // Files may be created, deleted or unmounted during the comparison.
        match first_difference([one, other], from, to.max(from)) {
            Ok(None) => Ok(to),
            Ok(Some(at)) => Err(Some((at, ends))),
            Err(_) => Err(None),
        }
    }

    fn look(&mut self) -> Vec<String> {
        let mut found = Vec::new();
        for index in 0..self.groups.len() {
            // Check again, because the first check may have used outdated ends or bytes.
            let seen = self.difference(&self.groups[index]).or_else(|seen| {
                seen.ok_or(None)?;
                self.difference(&self.groups[index])
            });
            match seen {
                Ok(equal_to) => self.groups[index].equal_to = equal_to,
                Err(None) => {}
                Err(Some((at, ends))) => {
                    let (name, ready) = (self.groups[index].name, self.ready());
                    // Check once more: the members may have become equal and ready in the meantime.
                    if !ready.is_empty() && matches!(self.difference(&self.groups[index]), Err(Some(_))) {
                        let after = self.began.elapsed().as_secs_f64();
                        found.push(format!(
                            "after {after:.1} s: {name} differs at {at}, ends {ends:?}; ready: {ready:?}"
                        ));
                    }
                }
            }
        }
        found
    }
}
