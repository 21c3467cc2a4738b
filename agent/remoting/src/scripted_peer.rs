//! A scripted peer for tests. It listens on its own port on 127.0.0.1 and sends frames or invalid bytes.
#![allow(clippy::unwrap_used)]

use std::sync::{Arc, Mutex};

use bytes::BytesMut;
use futures_util::StreamExt;
use rustls::{ServerConfig, crypto::ring, pki_types::PrivatePkcs8KeyDer};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, split},
    net::{TcpListener, TcpStream},
    task::JoinHandle,
};
use tokio_rustls::TlsAcceptor;
use tokio_util::codec::{Encoder, FramedRead};

use super::{FrameCodec, RemotingCommand};

/// A listener that runs a script on each connection. Dropping it stops the listener.
pub struct ScriptedPeer {
    pub address: String,
    task: JoinHandle<()>,
}

/// The peer's side of one connection.
pub struct PeerConnection {
    frames: FramedRead<Box<dyn AsyncRead + Send + Unpin>, FrameCodec>,
    writer: Box<dyn AsyncWrite + Send + Unpin>,
}

/// Which connections the peer accepts (`NettyRemotingServer.TlsModeHandler` of 4.7.0-5.5.0).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TlsMode {
    /// Only plain text.
    Disabled,
    /// Only TLS.
    Enforcing,
}

/// The first byte of a TLS handshake.
pub(super) const HANDSHAKE: u8 = 0x16;

impl ScriptedPeer {
    /// Runs `script` on all connections concurrently. A connection closes when its script returns.
    pub async fn start<S, F>(script: S) -> Self
    where
        S: Fn(PeerConnection) -> F + Send + Sync + 'static,
        F: Future<Output = ()> + Send + 'static,
    {
        Self::taking(&Arc::new(Mutex::new(TlsMode::Disabled)), script).await
    }

    /// Does the same with a TLS mode that may change between connections. Connections that do not match the mode are
    /// closed.
    pub async fn taking<S, F>(mode: &Arc<Mutex<TlsMode>>, script: S) -> Self
    where
        S: Fn(PeerConnection) -> F + Send + Sync + 'static,
        F: Future<Output = ()> + Send + 'static,
    {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (mode, script) = (Arc::clone(mode), Arc::new(script));
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (mode, script) = (*mode.lock().unwrap(), Arc::clone(&script));
                tokio::spawn(async move {
                    if let Some(connection) = taken(stream, mode).await {
                        script(connection).await;
                    }
                });
            }
        });
        Self { address, task }
    }

    /// Answers each request with the result of `answer`. `None` means no answer.
    pub async fn answering<A>(answer: A) -> Self
    where
        A: Fn(&RemotingCommand) -> Option<RemotingCommand> + Send + Sync + 'static,
    {
        let answer = Arc::new(answer);
        Self::start(move |mut peer| {
            let answer = Arc::clone(&answer);
            async move {
                while let Some(request) = peer.request().await {
                    if let Some(answer) = answer(&request) {
                        peer.send(&answer).await;
                    }
                }
            }
        })
        .await
    }
}

async fn taken(stream: TcpStream, mode: TlsMode) -> Option<PeerConnection> {
    let mut first = [0];
    stream.peek(&mut first).await.ok()?;
    let (reader, writer): (Box<dyn AsyncRead + Send + Unpin>, Box<dyn AsyncWrite + Send + Unpin>) =
        match (mode, first == [HANDSHAKE]) {
            (TlsMode::Disabled, false) => {
                let (reader, writer) = stream.into_split();
                (Box::new(reader), Box::new(writer))
            }
            (TlsMode::Enforcing, true) => {
                let (reader, writer) = split(stranger().accept(stream).await.ok()?);
                (Box::new(reader), Box::new(writer))
            }
            _ => return None,
        };
    Some(PeerConnection { frames: FramedRead::new(reader, FrameCodec::default()), writer })
}

impl Drop for ScriptedPeer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl PeerConnection {
    /// Returns the next request, or `None` when the client has closed the connection.
    pub async fn request(&mut self) -> Option<RemotingCommand> {
        self.frames.next().await?.ok()
    }

    pub async fn send(&mut self, command: &RemotingCommand) {
        let mut bytes = BytesMut::new();
        FrameCodec::default().encode(command, &mut bytes).unwrap();
        self.send_bytes(&bytes).await;
    }

    pub async fn send_bytes(&mut self, bytes: &[u8]) {
        // If the client has closed the connection, the script ends at its next request.
        let _ = self.writer.write_all(bytes).await;
    }
}

/// Returns a successful answer without a body.
pub fn answer_to(request: &RemotingCommand) -> RemotingCommand {
    RemotingCommand { opaque: request.opaque, flag: 1, version: 513, ..RemotingCommand::default() }
}

/// Presents a self-signed certificate with another host's name.
pub(crate) fn stranger() -> TlsAcceptor {
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = rcgen::CertificateParams::new(vec!["elsewhere".to_owned()]).unwrap().self_signed(&key).unwrap();
    let key = PrivatePkcs8KeyDer::from(key.serialize_der());
    let builder = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let mut config = builder.with_single_cert(vec![certificate.der().clone()], key.into()).unwrap();
    config.alpn_protocols = vec![b"h2".to_vec()];
    TlsAcceptor::from(Arc::new(config))
}
