//! Tells webhooks, mail addresses and programs when the state of the cluster changes. Of the hosts that have a `notify.toml`,
//! the first one whose agent answers sends. The others only remember what it told, so that any of them can continue.

mod mail;
mod program;

use crate::{
    config::notify::{self, Receiver, Way, Webhook},
    host::{files, web},
    peers::Peers,
};
use rocketmq_agent_domain::{
    explain::notice::{NotifiedState, notice},
    health::{cluster::ClusterReport, report::HostReport},
    vocabulary::hex,
};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{sync::watch, time::sleep};
use tracing::{info, warn};

const EVERY: Duration = Duration::from_secs(15);
/// A state must last this long: a restart in its turn is no news. Programs decide themselves.
const SETTLED: Duration = Duration::from_secs(30);
const TIMEOUT: Duration = Duration::from_secs(10);

/// What each receiver was told, by a digest of its address.
type Record = BTreeMap<String, NotifiedState>;

/// Starts the task.
pub fn spawn(file: PathBuf, state_dir: &Path, peers: Arc<Peers>, report: watch::Receiver<Option<Arc<HostReport>>>) {
    let record = state_dir.join("notified.json");
    tokio::spawn(async move {
        let mut task =
            Task { file, told: read(&record), record, seen: (NotifiedState::default(), Instant::now()), said: None };
        loop {
            sleep(EVERY).await;
            let own = report.borrow().clone();
            if let Some(own) = own.filter(|own| own.config.notifies) {
                task.look(&peers.cluster(&own).await).await;
            }
        }
    });
}

fn read(record: &Path) -> Record {
    let text = files::read(record).ok().flatten().unwrap_or_default();
    // Without a record, everything that is wrong is told again.
    serde_json::from_slice(&text).unwrap_or_default()
}

struct Task {
    file: PathBuf,
    record: PathBuf,
    told: Record,
    /// The current problems, and since when they are the same.
    seen: (NotifiedState, Instant),
    /// The last error in the log.
    said: Option<String>,
}

impl Task {
    async fn look(&mut self, cluster: &ClusterReport) {
        let now = NotifiedState::now(cluster);
        if self.seen.0 != now {
            self.seen = (now.clone(), Instant::now());
        }
        let is_settled = self.seen.1.elapsed() >= SETTLED;
        let receivers = match notify::read(&self.file) {
            Ok(receivers) => receivers,
            Err(error) => return self.complain(&format!("{:#}", anyhow::Error::from(error))),
        };
        let is_sender = sender(cluster) == Some(cluster.seen_from.as_str());
        let before = self.told.clone();
        for receiver in receivers.iter().filter(|it| is_settled || matches!(it.way, Way::Program(_))) {
            let told = self.told.entry(hex(&Sha256::digest(receiver.identity())[..8])).or_default();
            let next = now.clone().after(told);
            if let Some(body) = notice(cluster, told, receiver.format(), receiver.language)
                && is_sender
                && let Err(error) = send(receiver, &body).await
            {
                // It is told in the next round.
                self.complain(&format!("a receiver of {} was not told: {error}", self.file.display()));
                continue;
            }
            *told = next;
        }
        if self.told != before {
            let written = serde_json::to_vec(&self.told).map_err(|error| error.to_string());
            let written = written.and_then(|text| {
                files::write_file(&self.record, &text, 0o600, None).map_err(|error| error.to_string())
            });
            written.unwrap_or_else(|error| self.complain(&error));
            if is_sender {
                info!("the receivers of {} were told what changed", self.file.display());
            }
        }
    }

    /// Logs an error, unless it was the last one.
    fn complain(&mut self, error: &str) {
        if self.said.as_deref() != Some(error) {
            warn!("{error}");
            self.said = Some(error.to_owned());
        }
    }
}

/// Returns the host that sends.
fn sender(cluster: &ClusterReport) -> Option<&str> {
    let answers = cluster.hosts.iter().filter(|view| view.unknown_since.is_none());
    let notifies = |report: &HostReport| report.config.notifies;
    answers.filter(|view| view.report.as_ref().is_some_and(notifies)).map(|view| view.host.as_str()).next()
}

/// Sends a message.
///
/// # Errors
/// A description without secrets.
pub async fn send(receiver: &Receiver, body: &Value) -> Result<(), String> {
    match &receiver.way {
        Way::Webhook(webhook) => post(webhook, body).await,
        Way::Mail(mail) => mail::send(mail, body["text"].as_str().unwrap_or_default()).await,
        Way::Program(program) => program::run(program, body).await,
    }
}

async fn post(webhook: &Webhook, body: &Value) -> Result<(), String> {
    let client = web::builder().timeout(TIMEOUT).build().map_err(|error| error.to_string())?;
    let told = |error: reqwest::Error| format!("{:#}", anyhow::Error::from(error.without_url()));
    let answer = client.post(&webhook.url).json(body).send().await.map_err(told)?;
    let answer = answer.error_for_status().map_err(told)?;
    let answer: Value = serde_json::from_slice(&answer.bytes().await.map_err(told)?).unwrap_or_default();
    // DingTalk and WeCom (errcode) and Feishu (code) refuse with status 200.
    let refused = ["errcode", "code"].into_iter().find(|key| answer[*key].as_i64().is_some_and(|code| code != 0));
    refused.map_or(Ok(()), |key| {
        let why = ["errmsg", "msg"].into_iter().find_map(|text| answer[text].as_str()).unwrap_or_default();
        Err(format!("{key} {}: {why}", answer[key]))
    })
}
