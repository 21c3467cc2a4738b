//! The handler of each path, and the rules for all of them: GET, HEAD and OPTIONS, no request bodies.

use super::{
    Limits, Published,
    answer::{Answer, Kind},
    door, history,
    live::Live,
    page, reasons,
    snapshot::{self, Asked, Newest, Snapshot},
};
use crate::host::web::asks_for_both;
use axum::{
    Router,
    extract::{Path, Query, RawQuery, Request, State, rejection::PathRejection},
    http::{HeaderMap, HeaderValue, StatusCode, header},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::{MethodRouter, get},
};
use rocketmq_agent_domain::{explain::brief::Briefed, health::reboot, language::in_both, vocabulary::Size};
use std::sync::Arc;

const ALLOWED: HeaderValue = HeaderValue::from_static("GET, HEAD, OPTIONS");
const DESCRIPTION: &str = include_str!("openapi.json");

/// What the handlers share.
#[derive(Debug)]
struct Served {
    published: Published,
    newest: Newest,
    limits: Limits,
    live: Arc<Live>,
}

type App = State<Arc<Served>>;

/// Why there is no snapshot to show.
enum NoSnapshot {
    FirstPass,
    Stalled(u64),
}

impl NoSnapshot {
    fn in_words(&self) -> String {
        match self {
            NoSnapshot::FirstPass => "the agent has just started and has not checked this host yet".to_owned(),
            NoSnapshot::Stalled(seconds) => {
                format!("the agent's loop has been stuck for {seconds} s, so its last report is out of date")
            }
        }
    }

    fn text(&self) -> Answer {
        Answer::text(StatusCode::SERVICE_UNAVAILABLE, self.in_words() + "\n")
    }

    fn json(&self) -> Answer {
        Answer::error(StatusCode::SERVICE_UNAVAILABLE, &self.in_words())
    }
}

impl Served {
    fn stalled(&self) -> Option<u64> {
        let age = self.published.heartbeat.age();
        (age >= self.limits.stalled).then_some(age.as_secs())
    }

    fn snapshot(&self) -> Result<Arc<Snapshot>, NoSnapshot> {
        match self.stalled() {
            Some(seconds) => Err(NoSnapshot::Stalled(seconds)),
            None => self.newest.get().ok_or(NoSnapshot::FirstPass),
        }
    }
}

/// Returns the paths that are open to everybody. `openapi.json` describes these and [`details`].
fn health() -> [(&'static str, MethodRouter<Arc<Served>>); 10] {
    [
        ("/livez", get(livez)),
        ("/readyz", get(readyz)),
        ("/rebootz", get(rebootz)),
        ("/health/{instance}", get(any_role)),
        ("/health/{instance}/master", get(master)),
        ("/health/{instance}/slave", get(slave)),
        ("/health/{instance}/writable", get(writable)),
        ("/health/{instance}/readable", get(readable)),
        ("/rocketmq/nsaddr", get(nsaddr)),
        ("/rocketmq/nsaddr-{unit}", get(nsaddr)),
    ]
}

/// Returns the paths behind the door.
fn details() -> [(&'static str, MethodRouter<Arc<Served>>); 11] {
    [
        ("/", get(status_page)),
        ("/v1/host", get(host)),
        ("/v1/cluster", get(cluster)),
        ("/v1/config", get(config)),
        ("/v1/reach", get(reach)),
        ("/v1/targets", get(targets)),
        ("/v1/events", get(events)),
        ("/v1/history", get(changes)),
        ("/v1/reasons", get(|| async { reasons::all() })),
        ("/metrics", get(metrics)),
        ("/openapi.json", get(openapi)),
    ]
}

/// The service, for two kinds of clients.
#[derive(Clone)]
pub(super) struct Routers {
    pub whole: Router,
    /// For clients that do not get in at the door.
    pub health: Router,
}

/// Returns the service.
pub(super) fn routers(published: Published, limits: Limits) -> Routers {
    let newest = Newest::new(published.report.clone());
    let token: Option<Arc<std::path::Path>> = published.door.token_file.as_deref().map(Arc::from);
    let served = Arc::new(Served { published, newest, limits, live: Arc::new(Live::new()) });
    let add = |router: Router<_>, (path, route): (&str, MethodRouter<_>)| {
        router.route(path, route.options(options).fallback(other_method))
    };
    let finished = |router: Router<_>| {
        router.fallback(unknown_path).layer(middleware::from_fn(refuse_bodies)).with_state(served.clone())
    };
    let health = health().into_iter().fold(Router::new(), add);
    let guarded = details().into_iter().map(|(path, route)| match &token {
        Some(token) => (path, route.layer(middleware::from_fn_with_state(token.clone(), door::check))),
        None => (path, route),
    });
    Routers { whole: finished(guarded.fold(health.clone(), add)), health: finished(health) }
}

/// Refuses a request body before it is sent, because nothing here reads one. The connection ends with the answer.
async fn refuse_bodies(request: Request, next: Next) -> Response {
    let headers = request.headers();
    let announced = headers.get(header::CONTENT_LENGTH).is_some_and(|length| length.as_bytes() != b"0");
    if announced || headers.contains_key(header::TRANSFER_ENCODING) {
        let answer = Answer::text(StatusCode::PAYLOAD_TOO_LARGE, "no request body is read here\n");
        return ([(header::CONNECTION, HeaderValue::from_static("close"))], answer).into_response();
    }
    next.run(request).await
}

async fn options() -> Response {
    (StatusCode::NO_CONTENT, [(header::ALLOW, ALLOWED)]).into_response()
}

async fn other_method() -> Response {
    let answer = Answer::text(StatusCode::METHOD_NOT_ALLOWED, "only GET, HEAD and OPTIONS: nothing is changed here\n");
    ([(header::ALLOW, ALLOWED)], answer).into_response()
}

async fn unknown_path() -> Answer {
    Answer::text(StatusCode::NOT_FOUND, "no such path; /openapi.json lists them, / is a page for people\n")
}

async fn livez(State(served): App) -> Answer {
    match served.stalled() {
        None => Answer::text(StatusCode::OK, "alive\n"),
        Some(seconds) => NoSnapshot::Stalled(seconds).text(),
    }
}

async fn readyz(State(served): App, RawQuery(query): RawQuery) -> Answer {
    let has_verbose = |query: String| query.split('&').any(|key| key == "verbose" || key.starts_with("verbose="));
    match served.snapshot() {
        Ok(snapshot) if query.is_some_and(has_verbose) => snapshot.verbose(),
        Ok(snapshot) => snapshot.readyz(),
        Err(missing) => missing.text(),
    }
}

async fn rebootz(State(served): App) -> Answer {
    match served.snapshot() {
        Ok(snapshot) => match reboot::obstacle(&served.published.peers.cluster(&snapshot.report).await) {
            None => Answer::text(StatusCode::OK, "can reboot\n"),
            Some(why) => Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n")),
        },
        Err(missing) => missing.text(),
    }
}

fn instance(served: &Served, name: Result<Path<String>, PathRejection>, asked: Asked) -> Answer {
    match (served.snapshot(), name) {
        (Ok(snapshot), Ok(Path(name))) => snapshot.instance(&name, asked),
        (Err(missing), _) => missing.text(),
        (_, Err(_)) => Answer::text(StatusCode::NOT_FOUND, "the name is no text\n"),
    }
}

async fn any_role(State(served): App, name: Result<Path<String>, PathRejection>) -> Answer {
    instance(&served, name, Asked::Any)
}

async fn master(State(served): App, name: Result<Path<String>, PathRejection>) -> Answer {
    instance(&served, name, Asked::Master)
}

async fn writable(State(served): App, name: Result<Path<String>, PathRejection>) -> Answer {
    instance(&served, name, Asked::Writable)
}

async fn readable(State(served): App, name: Result<Path<String>, PathRejection>) -> Answer {
    instance(&served, name, Asked::Readable)
}

#[derive(serde::Deserialize)]
struct SlaveQuery {
    max_lag: Option<String>,
}

async fn slave(State(served): App, name: Result<Path<String>, PathRejection>, request: Request) -> Answer {
    let max_lag = match Query::<SlaveQuery>::try_from_uri(request.uri()) {
        Ok(Query(SlaveQuery { max_lag })) => max_lag.map(|text| text.parse::<Size>()).transpose(),
        Err(_) => return Answer::text(StatusCode::BAD_REQUEST, "max_lag may be given once\n"),
    };
    match max_lag {
        Ok(None) => instance(&served, name, Asked::Slave),
        Ok(Some(max_lag)) => instance(&served, name, Asked::SlaveWithin(max_lag)),
        Err(rule) => Answer::text(StatusCode::BAD_REQUEST, format!("max_lag {rule}\n")),
    }
}

async fn host(State(served): App, headers: HeaderMap) -> Answer {
    match served.snapshot() {
        Ok(snapshot) if asks_for_both(&headers) => snapshot.host_in_both(),
        Ok(snapshot) => snapshot.host(),
        Err(missing) => missing.json(),
    }
}

async fn cluster(State(served): App, headers: HeaderMap) -> Answer {
    let snapshot = match served.snapshot() {
        Ok(snapshot) => snapshot,
        Err(missing) => return missing.json(),
    };
    let report = served.published.peers.cluster(&snapshot.report).await;
    let report = Briefed::of(&report);
    if asks_for_both(&headers) { in_both(|| Answer::json(&report)) } else { Answer::json(&report) }
}

/// Answers `/v1/events`, for open pages.
async fn events(State(served): App) -> Response {
    let of = Arc::clone(&served);
    served.live.answer(move || {
        let served = Arc::clone(&of);
        async move {
            let snapshot = served.snapshot().ok()?;
            Some(served.published.peers.cluster(&snapshot.report).await)
        }
    })
}

/// Answers `/v1/history`. It reads the committed files from the disk.
async fn changes(State(served): App, headers: HeaderMap) -> Answer {
    let Some(documents) = served.published.documents.clone() else { return Answer::json(&[(); 0]) };
    match tokio::task::spawn_blocking(move || history::changes(&documents)).await {
        Ok(changes) if asks_for_both(&headers) => in_both(|| Answer::json(&changes)),
        Ok(changes) => Answer::json(&changes),
        Err(error) => Answer::error(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string()),
    }
}

async fn config(State(served): App) -> Answer {
    let config = served.published.config.borrow().clone();
    Answer::json(&*config)
}

/// Answers `/v1/reach`, for `doctor` on the other hosts. Only this path checks something on request, at most once in
/// ten seconds.
async fn reach(State(served): App) -> Answer {
    Answer::json(&served.published.reach.look().await.to_vec())
}

/// Answers from the cluster file, so the list is right even if the loop has stalled.
async fn targets(State(served): App) -> Answer {
    let targets = served.published.targets.borrow().clone();
    Answer::json(&*targets)
}

/// Answers RocketMQ's address-server protocol (5.5.0 `DefaultTopAddressing.fetchNSAddr`, likewise 4.9.4
/// `TopAddressing`).
///
/// The client sends a GET of `http://{domain}/rocketmq/{subgroup}`, followed by `-{unitName}?nofix=1` if a unit is set.
/// It expects 200 and reads the list up to the first newline. Other clients may not trim, so there is no newline. An
/// error must have a body: without one, `HttpTinyClient.httpGet` of both releases throws a NullPointerException. The
/// list does not come from the loop, so it is right even if that has stalled.
async fn nsaddr(State(served): App) -> Answer {
    let list = served.published.nsaddr.borrow().clone();
    if list.is_empty() {
        return Answer::text(StatusCode::SERVICE_UNAVAILABLE, "no NameServer is known yet\n");
    }
    Answer::text(StatusCode::OK, list.as_bytes().to_vec())
}

/// Answers `/metrics`. A stalled loop fails the scrape: old figures must not pass for new ones, and everybody alerts on
/// `up`.
async fn metrics(State(served): App, headers: HeaderMap) -> Answer {
    let mut answer = match served.snapshot() {
        Ok(snapshot) => snapshot.metrics(&served.published.peers),
        Err(NoSnapshot::FirstPass) => snapshot::metrics(None),
        Err(stalled) => return stalled.text(),
    };
    let mut accepted = headers.get_all(header::ACCEPT).iter().filter_map(|accept| accept.to_str().ok());
    if answer.kind == Kind::Metrics && accepted.any(|accept| accept.contains("application/openmetrics-text")) {
        answer.kind = Kind::OpenMetrics;
    }
    answer
}

async fn status_page(State(served): App) -> Answer {
    served.snapshot().map_or_else(|missing| page::without(&missing.in_words()), |snapshot| snapshot.page())
}

async fn openapi() -> Answer {
    Answer { status: StatusCode::OK, kind: Kind::Json, body: DESCRIPTION.into() }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;

    #[test]
    fn openapi_json_has_every_route_and_no_other() {
        let described: serde_json::Value = serde_json::from_str(DESCRIPTION).unwrap();
        let mut described: Vec<&str> = described["paths"].as_object().unwrap().keys().map(String::as_str).collect();
        let mut routed: Vec<&str> = health().into_iter().chain(details()).map(|(path, _)| path).collect();
        described.sort_unstable();
        routed.sort_unstable();
        assert_eq!(described, routed);
    }
}
