//! Sends requests to any number of addresses and keeps one connection to each.
//!
//! The first call to an address opens its connection. If the connection breaks, the next call opens a new one. Every
//! call has a deadline that includes connecting. This module does not interpret the bodies.
//!
//! [`Client::speak_tls_to`] sets which addresses are expected to use TLS. A server may still run with its old settings:
//! if it closes a connection without an answer, the next connection uses the other mode. No request is sent twice.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    io,
    net::SocketAddr,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use super::{
    Credential, FrameCodec, LARGEST_FRAME_LIMIT, Malformation, RemotingCommand, RemotingError, RequestCode,
    ResponseCode,
    connection::{CallError, Connection},
    kept::Kept,
    throttle::Throttle,
};
use bytes::Bytes;
use rocketmq_agent_domain::vocabulary::Line;
use tokio::{
    net::TcpStream,
    time::{Instant, timeout_at},
};

/// A request, before it gets an address and an opaque (request id).
#[derive(Debug, Clone)]
pub struct Request {
    pub(super) code: RequestCode,
    fields: BTreeMap<String, String>,
    body: Bytes,
    /// The `MQVersion` ordinal that the request claims.
    pub(super) version: i32,
}

impl Request {
    /// Creates a request without fields and body.
    pub fn new(code: RequestCode) -> Self {
        Self { code, fields: BTreeMap::new(), body: Bytes::new(), version: 0 }
    }

    /// Adds one of the `extFields`. Their values are always strings on the wire.
    #[must_use]
    pub fn field(mut self, name: &str, value: impl ToString) -> Self {
        self.fields.insert(name.to_owned(), value.to_string());
        self
    }

    #[must_use]
    pub fn body(mut self, body: impl Into<Bytes>) -> Self {
        self.body = body.into();
        self
    }
}

/// Keeps one connection to each NameServer and broker. Clones share the connections.
#[derive(Debug, Clone)]
pub struct Client {
    slots: Arc<Mutex<HashMap<String, Slot>>>,
    connect_timeout: Duration,
    signer: Arc<Mutex<Option<Credential>>>,
    over_tls: Arc<Mutex<BTreeSet<SocketAddr>>>,
    codec: FrameCodec,
}

/// The state kept for one address. It stays locked while connecting, so that concurrent calls share the new connection.
type Slot = Arc<tokio::sync::Mutex<Kept>>;

impl Client {
    /// Creates a client without connections. Connecting may take up to `connect_timeout`, and never longer than the
    /// call's own timeout.
    pub fn new(connect_timeout: Duration) -> Self {
        let codec = FrameCodec::with_limit(LARGEST_FRAME_LIMIT);
        Self { slots: Arc::default(), connect_timeout, signer: Arc::default(), over_tls: Arc::default(), codec }
    }

    /// Uses TLS on new connections to these addresses, and plain text on all others. This applies to clones too.
    pub fn speak_tls_to(&self, addresses: BTreeSet<SocketAddr>) {
        *self.over_tls.lock().unwrap_or_else(PoisonError::into_inner) = addresses;
    }

    /// Signs all further requests with this credential, or none. This applies to clones too.
    pub fn sign_as(&self, credential: Option<Credential>) {
        *self.signer.lock().unwrap_or_else(PoisonError::into_inner) = credential;
    }

    /// Returns the credential that requests are signed with.
    pub fn signer(&self) -> Option<Credential> {
        self.signer.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sends the request to `address` (`host:port`) and returns the answer if its code is SUCCESS.
    ///
    /// # Errors
    /// [`RemotingError::Refused`] if the answer's code is not 0, and those of [`Client::call_any`].
    pub async fn call(
        &self,
        address: &str,
        request: Request,
        timeout: Duration,
    ) -> Result<RemotingCommand, RemotingError> {
        let code = request.code;
        let answer = self.call_any(address, request, timeout).await?;
        match ResponseCode(answer.code) {
            ResponseCode::SUCCESS => Ok(answer),
            _ => Err(refused(address, code, answer)),
        }
    }

    /// Sends the request to `address` and returns the answer, whatever its code.
    ///
    /// # Errors
    /// [`RemotingError::Connect`], [`RemotingError::Timeout`], [`RemotingError::Closed`],
    /// [`RemotingError::Malformed`] and [`RemotingError::Unsendable`].
    pub async fn call_any(
        &self,
        address: &str,
        request: Request,
        timeout: Duration,
    ) -> Result<RemotingCommand, RemotingError> {
        let deadline = Instant::now() + timeout;
        let code = request.code;
        let slot = self.slot(address);
        let (connection, throttle) = timeout_at(deadline, self.connection(address, &slot))
            .await
            .unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
            .map_err(|source| RemotingError::Connect { address: address.to_owned(), source })?;
        let mut fields = request.fields;
        if let Some(credential) = self.signer() {
            credential.sign(&mut fields, &request.body);
        }
        let command = RemotingCommand {
            code: code.number(),
            version: request.version,
            ext_fields: fields,
            body: request.body,
            ..RemotingCommand::default()
        };
        let result = throttle.call(connection.clone(), command, deadline).await;
        // A server that accepts TLS only closes the connection at the first plain-text byte.
        let is_shut_out = matches!(result, Ok(Err(CallError::Closed(_)))) && !connection.has_heard();
        // If the slot is locked, another call is already replacing the connection.
        if (result.is_err() || is_shut_out)
            && let Ok(mut kept) = slot.try_lock()
            && kept.connection.as_ref().is_some_and(|kept| kept.is(&connection))
        {
            // If the peer's host disappeared, TCP takes minutes to notice. So the next call opens a new connection.
            // Calls already waiting on this one keep it.
            kept.connection = None;
            if is_shut_out {
                kept.shut_out(connection.over_tls == self.expects_tls(address));
            }
        }
        match result {
            Ok(result) => result.map_err(|error| call_error(address, code, error)),
            Err(_) => Err(RemotingError::Timeout { address: address.to_owned(), request: code, timeout }),
        }
    }

    /// Closes the connection to `address` and forgets the address. Use it for addresses that left the cluster. Calls
    /// already waiting end normally.
    pub fn forget(&self, address: &str) {
        self.lock().remove(address);
    }

    fn slot(&self, address: &str) -> Slot {
        let mut slots = self.lock();
        match slots.get(address) {
            Some(slot) => Arc::clone(slot),
            None => Arc::clone(slots.entry(address.to_owned()).or_default()),
        }
    }

    /// A std mutex is enough: the lock is held for look-ups only, never across an await.
    fn lock(&self) -> std::sync::MutexGuard<'_, HashMap<String, Slot>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn expects_tls(&self, address: &str) -> bool {
        let over_tls = self.over_tls.lock().unwrap_or_else(PoisonError::into_inner);
        address.parse().is_ok_and(|address| over_tls.contains(&address))
    }

    async fn connection(&self, address: &str, slot: &Slot) -> io::Result<(Connection, Throttle)> {
        let mut kept = slot.lock().await;
        if let Some(open) = kept.connection.as_ref().filter(|open| !open.is_closed()) {
            return Ok((open.clone(), kept.throttle.clone()));
        }
        kept.connection = None;
        let expected = self.expects_tls(address);
        let over_tls = expected != kept.take_turn();
        let open = async {
            let stream = TcpStream::connect(address).await?;
            let open = Connection::over(stream, over_tls, self.codec.clone()).await;
            open.inspect_err(|_| kept.shut_out(over_tls == expected))
        };
        let open = tokio::time::timeout(self.connect_timeout, open).await??;
        Ok((kept.connection.insert(open).clone(), kept.throttle.clone()))
    }
}

pub(super) fn refused(address: &str, request: RequestCode, answer: RemotingCommand) -> RemotingError {
    RemotingError::Refused {
        address: address.to_owned(),
        request,
        code: ResponseCode(answer.code),
        remark: Line::excerpt(&answer.remark.unwrap_or_default()),
    }
}

fn call_error(address: &str, request: RequestCode, error: CallError) -> RemotingError {
    let address = address.to_owned();
    match error {
        CallError::Closed(source) => RemotingError::Closed { address, request, source },
        CallError::Malformed(source) => {
            RemotingError::Malformed { address, request, source: Malformation::Frame(source) }
        }
        CallError::Unsendable(source) => RemotingError::Unsendable { address, request, source },
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::panic)]
mod tests {
    use super::*;
    use crate::rocketmq::remoting::scripted_peer::{HANDSHAKE, ScriptedPeer, TlsMode, answer_to};
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tokio::net::TcpListener;

    const LONG: Duration = Duration::from_secs(20);
    const SHORT: Duration = Duration::from_millis(50);

    fn request() -> Request {
        Request::new(RequestCode::GetBrokerConfig)
    }

    /// Starts a peer that answers with the connection's number, unless the request orders silence or a hang-up.
    async fn counting_peer() -> ScriptedPeer {
        peer_in(&Arc::new(Mutex::new(TlsMode::Disabled))).await
    }

    /// Starts the same peer in a TLS mode that may change.
    async fn peer_in(mode: &Arc<Mutex<TlsMode>>) -> ScriptedPeer {
        let connections = Arc::new(AtomicUsize::new(0));
        ScriptedPeer::taking(mode, move |mut peer| {
            let number = connections.fetch_add(1, Ordering::SeqCst) + 1;
            async move {
                while let Some(request) = peer.request().await {
                    match request.ext_fields.get("do").map(String::as_str) {
                        Some("silence") => {}
                        Some("close") => return,
                        _ => {
                            let mut answer = answer_to(&request);
                            answer.ext_fields.insert("n".into(), number.to_string());
                            peer.send(&answer).await;
                        }
                    }
                }
            }
        })
        .await
    }

    async fn connection_number(client: &Client, peer: &ScriptedPeer) -> String {
        let answer = client.call(&peer.address, request(), LONG).await.unwrap();
        answer.ext_fields["n"].clone()
    }

    #[tokio::test]
    async fn calls_at_once_and_calls_later_share_one_connection() {
        let (client, peer) = (Client::new(LONG), counting_peer().await);
        let (one, two) = tokio::join!(connection_number(&client, &peer), connection_number(&client, &peer));
        let three = connection_number(&client.clone(), &peer).await;
        assert_eq!([one, two, three], ["1", "1", "1"]);
    }

    #[tokio::test]
    async fn a_peer_that_hangs_up_is_connected_to_again() {
        let (client, peer) = (Client::new(LONG), counting_peer().await);
        connection_number(&client, &peer).await;
        let close = request().field("do", "close");
        let result = client.call(&peer.address, close, LONG).await;
        assert!(matches!(result, Err(RemotingError::Closed { .. })), "{result:?}");
        assert_eq!(connection_number(&client, &peer).await, "2");
    }

    #[tokio::test]
    async fn tls_is_spoken_where_it_is_said_to_be_and_its_connection_is_kept() {
        let [tls, plain] = [TlsMode::Enforcing, TlsMode::Disabled].map(|mode| Arc::new(Mutex::new(mode)));
        let (client, tls, plain) = (Client::new(LONG), peer_in(&tls).await, peer_in(&plain).await);
        client.clone().speak_tls_to([tls.address.parse().unwrap()].into());
        for peer in [&tls, &plain, &tls, &plain] {
            assert_eq!(connection_number(&client, peer).await, "1");
        }
    }

    #[tokio::test]
    async fn a_server_that_runs_otherwise_than_it_is_to_is_asked_the_other_way_until_it_does() {
        for (runs, is_to) in [(TlsMode::Enforcing, TlsMode::Disabled), (TlsMode::Disabled, TlsMode::Enforcing)] {
            let mode = Arc::new(Mutex::new(runs));
            let (client, peer) = (Client::new(LONG), peer_in(&mode).await);
            if is_to == TlsMode::Enforcing {
                client.speak_tls_to([peer.address.parse().unwrap()].into());
            }
            client.call(&peer.address, request(), LONG).await.unwrap_err();
            assert_eq!(connection_number(&client, &peer).await, "1");
            *mode.lock().unwrap() = is_to;
            client.call(&peer.address, request().field("do", "close"), LONG).await.unwrap_err();
            assert_eq!(connection_number(&client, &peer).await, "2");
        }
    }

    #[tokio::test]
    async fn who_takes_neither_tls_nor_plain_text_is_mostly_asked_as_expected() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (client, address) = (Client::new(LONG), listener.local_addr().unwrap().to_string());
        let mut spoken = Vec::new();
        for _ in 0..4 {
            let shut_out = async {
                let (stream, mut first) = (listener.accept().await.unwrap().0, [0]);
                stream.peek(&mut first).await.unwrap();
                first == [HANDSHAKE]
            };
            let (asked, is_tls) = tokio::join!(client.call(&address, request(), LONG), shut_out);
            asked.unwrap_err();
            spoken.push(is_tls);
        }
        assert_eq!(spoken, [false, true, false, false]);
    }

    #[tokio::test]
    async fn a_silent_peer_times_out_and_gets_a_new_connection() {
        let (client, peer) = (Client::new(LONG), counting_peer().await);
        let silence = request().field("do", "silence");
        let result = client.call(&peer.address, silence, SHORT).await;
        assert!(matches!(result, Err(RemotingError::Timeout { .. })), "{result:?}");
        assert_eq!(connection_number(&client, &peer).await, "2");
    }

    #[tokio::test]
    async fn a_forgotten_address_is_connected_to_again() {
        let (client, peer) = (Client::new(LONG), counting_peer().await);
        connection_number(&client, &peer).await;
        client.forget(&peer.address);
        assert_eq!(connection_number(&client, &peer).await, "2");
    }

    #[tokio::test]
    async fn a_port_without_a_listener_is_a_connect_error() {
        let address = {
            let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
            listener.local_addr().unwrap().to_string()
        };
        let result = Client::new(LONG).call(&address, request(), LONG).await;
        match result {
            Err(RemotingError::Connect { source, .. }) => {
                assert_eq!(source.kind(), io::ErrorKind::ConnectionRefused);
            }
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn an_address_that_is_none_is_a_connect_error() {
        let result = Client::new(LONG).call("10911", request(), LONG).await;
        assert!(matches!(result, Err(RemotingError::Connect { .. })), "{result:?}");
    }

    #[tokio::test]
    async fn a_code_that_is_not_success_is_a_refusal_with_its_remark() {
        let peer = ScriptedPeer::answering(|request| {
            let mut answer = answer_to(request);
            answer.code = 16;
            answer.remark = Some("no way".into());
            Some(answer)
        })
        .await;
        let result = Client::new(LONG).call(&peer.address, request(), LONG).await;
        match result {
            Err(RemotingError::Refused { code, remark, .. }) => {
                assert_eq!((code, remark.as_str()), (ResponseCode::NO_PERMISSION, "no way"));
            }
            other => panic!("{other:?}"),
        }
    }
}
