//! The listening side: accepts connections and keeps any one client from taking more than its share. It runs until it
//! is told to end.

use super::{Limits, Published, Tls, routes};
use crate::host::connections::Connections;
use axum::Router;
use hyper::server::conn::http1;
use hyper_util::{
    rt::{TokioIo, TokioTimer},
    service::TowerToHyperService,
};
use std::{future::Future, io, net::SocketAddr, pin::pin, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpListener,
    sync::watch,
};

/// The longest request line and headers together, in bytes. Those of scrapers and browsers are below 2 KiB.
const LONGEST_HEADER: usize = 16 * 1024;
/// The pause before the next connection is accepted, if the process has run out of file descriptors.
const PAUSE: Duration = Duration::from_millis(200);

/// Why serving cannot start. Once it has started, no error ends it.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    #[error("{}", text!("cannot listen on {address} for health, metrics and the status page", "无法为健康检查、指标和状态页监听 {address}"))]
    Listen {
        address: SocketAddr,
        #[source]
        source: io::Error,
    },
}

/// Listens on an address, so that a taken port is noticed before anything else starts.
pub async fn bind(address: SocketAddr) -> Result<TcpListener, HttpError> {
    TcpListener::bind(address).await.map_err(|source| HttpError::Listen { address, source })
}

/// Serves until `shutdown` resolves. Open answers then have `limits.farewell` to finish.
pub async fn serve(listener: TcpListener, published: Published, limits: Limits, shutdown: impl Future<Output = ()>) {
    serve_over(listener, None, published, limits, shutdown).await;
}

/// Does the same over TLS, if there is a certificate.
pub async fn serve_over(
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
    published: Published,
    limits: Limits,
    shutdown: impl Future<Output = ()>,
) {
    let door = published.door.clone();
    let routers = routes::routers(published, limits);
    let (end, ending) = watch::channel(());
    let mut connections = Connections::default();
    let mut shutdown = pin!(shutdown);
    loop {
        let accepted = tokio::select! {
            () = &mut shutdown => break,
            accepted = listener.accept() => accepted,
        };
        let (stream, client) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "cannot accept an HTTP connection");
                tokio::time::sleep(PAUSE).await;
                continue;
            }
        };
        let router = if door.admits(client.ip()) { &routers.whole } else { &routers.health }.clone();
        let (tls, ending) = (tls.clone(), ending.clone());
        let serve = |_| async move {
            let _ = stream.set_nodelay(true);
            let Some(tls) = tls else { return converse(stream, router, limits, ending).await };
            match tls.acceptor() {
                Ok(acceptor) => {
                    let accepted = tokio::time::timeout(limits.header, acceptor.accept(stream)).await;
                    // An error here concerns only the client.
                    if let Ok(Ok(stream)) = accepted {
                        converse(stream, router, limits, ending).await;
                    }
                }
                Err(error) => tracing::warn!("no TLS connection can be accepted: {error}"),
            }
        };
        connections.add(client.ip(), limits.room(), serve);
    }
    drop(end);
    connections.all_ended().await;
}

/// Handles one connection, from its first request to its last. An error here concerns only the client.
async fn converse(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    router: Router,
    limits: Limits,
    mut ending: watch::Receiver<()>,
) {
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(limits.header)
        .max_buf_size(LONGEST_HEADER)
        .serve_connection(TokioIo::new(stream), TowerToHyperService::new(router));
    let mut connection = pin!(connection);
    tokio::select! {
        _ = &mut connection => return,
        () = tokio::time::sleep(limits.connection) => {}
        _ = ending.changed() => {}
    }
    connection.as_mut().graceful_shutdown();
    let _ = tokio::time::timeout(limits.farewell, connection).await;
}
