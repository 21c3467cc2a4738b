//! The routes of [`crate::cluster::sync::logs`].

use super::{Peer, not_found};
use crate::{
    cluster::sync::logs::{Asked, Cut, Logs},
    host::web::Refusal,
};
use axum::{
    Json, Router,
    body::Bytes,
    extract::{Path, Query, State},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use rocketmq_agent_domain::vocabulary::HostName;

impl Peer {
    /// Returns the commit logs and the host that asks about them.
    fn logs(&self) -> Result<(&Logs, HostName), Refusal> {
        let from = self.host(false)?;
        self.shown.logs.as_ref().map(|logs| (logs, from)).ok_or_else(not_found)
    }
}

pub(super) fn routes() -> Router<Peer> {
    Router::new()
        .route("/log/{group}", get(extent))
        .route("/log/{group}/hashes", get(hashes))
        .route("/log/{group}/bytes", get(bytes))
        .route("/log/{group}/delivered", get(delivered))
        .route("/log/{group}/tables", get(tables))
        .route("/log/{group}/cut", post(cut))
        .route("/log/{group}/rejoin", post(rejoin))
        .route("/log/{group}/rewind", post(rewind))
        .route("/log/{group}/suspect", post(suspect))
        .route("/log/{group}/queues", post(queues))
}

async fn extent(State(peer): State<Peer>, Path(group): Path<String>) -> Result<Response, Refusal> {
    let (logs, from) = peer.logs()?;
    Ok(Json(logs.extent(&group, &from).await?).into_response())
}

async fn delivered(State(peer): State<Peer>, Path(group): Path<String>) -> Result<Response, Refusal> {
    let (logs, from) = peer.logs()?;
    Ok(Json(logs.delivered(&group, &from).await?).into_response())
}

async fn tables(State(peer): State<Peer>, Path(group): Path<String>) -> Result<Response, Refusal> {
    let (logs, from) = peer.logs()?;
    Ok(Json(logs.tables(&group, &from).await?).into_response())
}

async fn hashes(
    State(peer): State<Peer>,
    Path(group): Path<String>,
    Query(asked): Query<Asked>,
) -> Result<Bytes, Refusal> {
    let (logs, from) = peer.logs()?;
    logs.hashes(&group, &from, asked).await
}

async fn bytes(
    State(peer): State<Peer>,
    Path(group): Path<String>,
    Query(asked): Query<Asked>,
) -> Result<Bytes, Refusal> {
    let (logs, from) = peer.logs()?;
    logs.bytes(&group, &from, asked).await
}

async fn cut(
    State(peer): State<Peer>,
    Path(group): Path<String>,
    Query(Cut { at }): Query<Cut>,
) -> Result<(), Refusal> {
    let (logs, from) = peer.logs()?;
    logs.cut(&group, &from, at).await
}

async fn rejoin(State(peer): State<Peer>, Path(group): Path<String>) -> Result<(), Refusal> {
    let (logs, from) = peer.logs()?;
    logs.rejoin(&group, &from)
}

async fn suspect(State(peer): State<Peer>, Path(group): Path<String>, Query(place): Query<Cut>) -> Result<(), Refusal> {
    let (logs, from) = peer.logs()?;
    logs.suspect(&group, &from, place.at)
}

async fn rewind(State(peer): State<Peer>, Path(group): Path<String>, Query(fork): Query<Cut>) -> Result<(), Refusal> {
    let (logs, from) = peer.logs()?;
    logs.rewind(&group, &from, fork.at)
}

async fn queues(State(peer): State<Peer>, Path(group): Path<String>, query: Bytes) -> Result<Bytes, Refusal> {
    let (logs, from) = peer.logs()?;
    logs.queues(&group, &from, &query).await
}
