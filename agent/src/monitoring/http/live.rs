//! `/v1/events`: the cluster's report and what happens on its hosts, as server-sent events (WHATWG HTML, 9.2). However many
//! pages are open, the report is made once for all of them, and only while somebody listens.

use axum::{
    body::Body,
    http::{HeaderValue, header},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use futures_util::stream;
use rocketmq_agent_domain::{
    explain::brief::Briefed,
    health::{cluster::ClusterReport, report::Event},
    language::in_both,
    vocabulary::HostName,
};
use std::{
    convert::Infallible,
    fmt::Write,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::{
    sync::broadcast::{self, error::RecvError},
    time::sleep,
};

const EVERY: Duration = Duration::from_secs(5);
/// How many frames a slow reader may be behind. It then goes on with the newest.
const WAITING: usize = 4;

/// The readers of `/v1/events`.
#[derive(Debug)]
pub(super) struct Live {
    frames: broadcast::Sender<Bytes>,
    /// The newest frame with a report, for whoever comes next; `None` while nobody listens.
    newest: Mutex<Option<Bytes>>,
}

impl Live {
    pub fn new() -> Self {
        Self { frames: broadcast::channel(WAITING).0, newest: Mutex::default() }
    }

    /// Answers a reader. The first one starts the reports, which `report` makes; they end after the last one.
    pub fn answer<F, R>(self: &Arc<Self>, report: F) -> Response
    where
        F: Fn() -> R + Send + 'static,
        R: Future<Output = Option<ClusterReport>> + Send,
    {
        let mut newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner);
        let reader = self.frames.subscribe();
        // The page asks again a second after the server has ended a connection.
        let first = newest.clone().unwrap_or_else(|| Bytes::from_static(b"retry: 1000\n\n"));
        if newest.is_none() {
            *newest = Some(first.clone());
            let live = Arc::clone(self);
            tokio::spawn(async move { live.tell(report).await });
        }
        drop(newest);
        let frames = stream::unfold((Some(first), reader), |(first, mut reader)| async move {
            if let Some(first) = first {
                return Some((Ok::<_, Infallible>(first), (None, reader)));
            }
            loop {
                match reader.recv().await {
                    Ok(frame) => return Some((Ok(frame), (None, reader))),
                    Err(RecvError::Lagged(_)) => {}
                    Err(RecvError::Closed) => return None,
                }
            }
        });
        let mut response = Body::from_stream(frames).into_response();
        let mut put = |name, value| response.headers_mut().insert(name, HeaderValue::from_static(value));
        put(header::CONTENT_TYPE, "text/event-stream");
        put(header::CACHE_CONTROL, "no-store");
        response
    }

    async fn tell<F, R>(&self, report: F)
    where
        F: Fn() -> R,
        R: Future<Output = Option<ClusterReport>>,
    {
        let mut known: Option<Vec<(HostName, Event)>> = None;
        loop {
            if let Some(report) = report().await {
                let events = events(&report);
                let new = events.iter().filter(|event| known.as_ref().is_some_and(|known| !known.contains(event)));
                let happened: String = new.map(|event| frame("happened", &happened(event))).collect();
                known = Some(events);
                let shown = in_both(|| frame("cluster", &Briefed::of(&report)));
                let newest = Bytes::from(shown);
                *self.newest.lock().unwrap_or_else(PoisonError::into_inner) = Some(newest.clone());
                let all = if happened.is_empty() { newest } else { [happened.as_bytes(), &newest].concat().into() };
                // An error means that nobody listens.
                let _ = self.frames.send(all);
            }
            sleep(EVERY).await;
            let mut newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner);
            if self.frames.receiver_count() == 0 {
                *newest = None;
                return;
            }
        }
    }
}

fn events(report: &ClusterReport) -> Vec<(HostName, Event)> {
    let views = report.hosts.iter().filter_map(|view| Some((&view.host, view.report.as_ref()?)));
    views.flat_map(|(host, report)| report.events.iter().map(|event| (host.clone(), event.clone()))).collect()
}

fn happened((host, event): &(HostName, Event)) -> serde_json::Value {
    in_both(|| serde_json::json!({ "host": host, "at": event.at, "instance": event.instance, "what": event.what }))
}

/// Writes one event. JSON has no newline outside of strings, and none inside them.
fn frame(kind: &str, data: &impl serde::Serialize) -> String {
    let mut text = format!("event: {kind}\ndata: ");
    // Writing to a String cannot fail.
    let _ = write!(text, "{}\n\n", serde_json::to_string(data).unwrap_or_default());
    text
}
