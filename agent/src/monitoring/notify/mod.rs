//! Tells webhooks, mail addresses and programs when the state of the cluster changes. Of the hosts that have a `notify.toml`,
//! the first one whose agent answers sends. The others only remember what it told, so that any of them can continue.
//! The next host also tells the receivers that the first one keeps failing to reach.

mod dispatch;
mod mail;
mod program;
mod target;
mod webhook;

use self::{dispatch::Dispatcher, target::Target};
use crate::{
    cluster::peers::Peers,
    config::{
        notify::{self, Receiver},
        settings::Settings,
    },
    tasks::{self, Next, Task, table},
};
use futures_util::future::join_all;
use rocketmq_agent_domain::{
    explain::notice::{Format, plain},
    health::{cluster::ClusterReport, report::HostReport},
    language::Text,
    vocabulary::{Cause, chain},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::{mpsc, watch};

const EVERY: Duration = Duration::from_secs(15);

/// Why a message does not count as sent.
#[derive(Debug, Clone, Default)]
struct Failure {
    /// Contains no secret: everybody who may read the status sees it.
    why: Text,
    /// What a program wrote. Only the log and `notify` show it.
    detail: Option<Text>,
    /// The pause that the service asks for.
    retry_after: Duration,
}

impl Failure {
    fn in_full(&self) -> Text {
        self.detail.as_ref().map_or(self.why.clone(), |detail| text!("{}: {detail}", "{}：{detail}", self.why))
    }
}

impl From<Text> for Failure {
    fn from(why: Text) -> Self {
        Self { why, ..Self::default() }
    }
}

/// A test message for the receivers in a file.
#[derive(Debug, Serialize, Deserialize)]
pub struct Test {
    pub file: PathBuf,
    pub text: String,
}

/// What a receiver answered to a test message.
#[derive(Debug, Serialize, Deserialize)]
pub struct Answer {
    /// Empty if it accepted the message. A mail has one for each recipient that did not.
    pub refusals: Vec<Text>,
}

/// The handle of the task that notifies.
#[derive(Debug, Clone)]
pub struct Notifier {
    file: PathBuf,
    peers: Arc<Peers>,
    report: watch::Receiver<Option<Arc<HostReport>>>,
    failures: watch::Receiver<Vec<Cause>>,
    /// Takes the keys of targets that accepted a test message.
    tested: mpsc::UnboundedSender<String>,
}

impl Notifier {
    /// Starts the task.
    pub fn spawn(settings: &Settings, peers: Arc<Peers>, report: watch::Receiver<Option<Arc<HostReport>>>) -> Self {
        let ((shown, failures), (tested, accepted)) = (watch::channel(Vec::new()), mpsc::unbounded_channel());
        let notifier = Self { file: settings.notify_file.clone(), peers, report, failures, tested };
        let dispatcher = Dispatcher::new(&settings.notify_file, &settings.state_dir);
        let (due, cluster) = (Instant::now() + EVERY, None);
        tasks::spawn(
            table::NOTIFY,
            Notifications { notifier: notifier.clone(), dispatcher, shown, accepted, due, cluster },
        );
        notifier
    }

    /// Returns the findings about receivers that keep failing.
    pub fn failures(&self) -> Vec<Cause> {
        self.failures.borrow().clone()
    }

    /// Sends a test message to every receiver, with the agent's rights and environment. Returns `None` if the file is not
    /// the agent's.
    ///
    /// # Errors
    /// The file cannot be used, or the agent has not looked at its host yet.
    pub async fn test(&self, Test { file, text }: &Test) -> Result<Option<Vec<Answer>>, Text> {
        if *file != self.file {
            return Ok(None);
        }
        let receivers = notify::read(&self.file).map_err(|error| chain(&error))?;
        let own = self.report.borrow().clone();
        let own = own.ok_or_else(|| text!("it has just started; try again", "它刚刚启动，请重试"))?;
        let cluster = self.peers.cluster(&own).await;
        // An error means that the task has ended with the agent.
        let accepted = |target: &Target| drop(self.tested.send(target.key.clone()));
        Ok(Some(send_to_all(&receivers, |format| plain(&cluster, text, format), accepted).await))
    }
}

struct Notifications {
    notifier: Notifier,
    dispatcher: Dispatcher,
    shown: watch::Sender<Vec<Cause>>,
    /// The receivers that have accepted a test message.
    accepted: mpsc::UnboundedReceiver<String>,
    /// When the other hosts are asked next.
    due: Instant,
    cluster: Option<ClusterReport>,
}

impl Task for Notifications {
    async fn pass(&mut self) -> anyhow::Result<Next> {
        if Instant::now() >= self.due {
            self.due = Instant::now() + EVERY;
            let own = self.notifier.report.borrow().clone().filter(|own| own.config.notifies);
            self.cluster = match own {
                Some(own) => Some(self.notifier.peers.cluster(&own).await),
                None => None,
            };
        }
        if let Some(cluster) = &self.cluster {
            self.dispatcher.look(cluster, Instant::now());
        }
        self.shown.send_replace(if self.cluster.is_some() { self.dispatcher.failures() } else { Vec::new() });
        Ok(Next::Within(self.due.saturating_duration_since(Instant::now())))
    }

    async fn event(&mut self) -> Option<()> {
        tokio::select! {
            Some(ended) = self.dispatcher.next_ended() => self.dispatcher.note(ended, Instant::now()),
            key = self.accepted.recv() => self.dispatcher.forgive(&key?),
        }
        Some(())
    }
}

/// Sends a test message from this process, which knows nothing of the cluster.
pub async fn test_without_agent(receivers: &[Receiver], text: &str) -> Vec<Answer> {
    send_to_all(receivers, |format| format.text(text), |_| ()).await
}

async fn send_to_all(
    receivers: &[Receiver],
    body: impl Fn(Format) -> Value,
    accepted: impl Fn(&Target),
) -> Vec<Answer> {
    let send = async |(index, receiver): (usize, &Receiver)| {
        let mut body = body(receiver.format());
        if receiver.format() == Format::Json {
            body["test"] = true.into();
        }
        let mut refusals = Vec::new();
        for target in Target::all(index, receiver) {
            match target.send(&body).await {
                Ok(()) => accepted(&target),
                Err(failure) => refusals.push(failure.in_full()),
            }
        }
        refusals.dedup();
        Answer { refusals }
    };
    join_all(receivers.iter().enumerate().map(send)).await
}

#[cfg(test)]
mod tests;
