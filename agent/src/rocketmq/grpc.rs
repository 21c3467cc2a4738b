//! Asks a proxy over gRPC what a sender and a consumer ask first, and returns the status of the answer.
//!
//! gRPC is HTTP/2 with protobuf messages. This module writes and reads only the few protobuf fields that it needs.

use super::{remoting::Credential, tls};
use http_body_util::{BodyExt, Full, Limited};
use hyper::{Method, Request, Version, body::Bytes, client::conn::http2, header};
use hyper_util::rt::{TokioExecutor, TokioIo};
use rocketmq_agent_domain::{health::facts::GrpcAnswer, language::Text, vocabulary::Line};
use std::{
    error::Error,
    io,
    net::SocketAddr,
    time::{Duration, SystemTime},
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
    task::JoinHandle,
    time::timeout,
};

/// service.proto of rocketmq-apis 2.0.
const SERVICE: &str = "/apache.rocketmq.v2.MessagingService";
/// Largest accepted answer in bytes.
const LARGEST: usize = 4 << 20;

/// Why there is no answer.
#[derive(Debug, thiserror::Error)]
pub enum GrpcError {
    /// The connection failed.
    #[error("{}", text!("no connection to {_0}", "连不到 {_0}"))]
    Connect(SocketAddr, #[source] io::Error),
    /// The proxy did not answer in time.
    #[error("{}", text!("{_0} did not answer within {_1:?}", "{_0} 在 {_1:?} 内没有回答"))]
    Timeout(SocketAddr, Duration),
    /// The other end does not speak HTTP/2, or it broke off.
    #[error("{}", text!("{_0} does not speak HTTP/2", "{_0} 不使用 HTTP/2"))]
    Http(SocketAddr, #[source] Box<dyn Error + Send + Sync>),
    /// The other end speaks HTTP/2, but not gRPC or not this service.
    #[error("{}", text!("{_0} answered with {_1}", "{_0} 回答的是 {_1}"))]
    Status(SocketAddr, Text),
    /// The answer's message cannot be parsed.
    #[error("{}", text!("the answer of {_0} has no status", "{_0} 的回答里没有状态"))]
    Malformed(SocketAddr),
}

/// The proxy to ask, and how.
#[derive(Debug, Clone, Copy)]
pub struct Proxy<'s> {
    /// Its address for gRPC clients.
    pub address: SocketAddr,
    /// Whether it accepts TLS connections only.
    pub over_tls: bool,
    /// The credential to sign with, if the proxy requires one.
    pub signer: Option<&'s Credential>,
}

/// Asks a proxy for the route of a topic.
///
/// # Errors
/// The proxy gave no valid gRPC answer. A refusal is a valid answer, not an error.
pub async fn query_route(proxy: Proxy<'_>, topic: &str, limit: Duration) -> Result<GrpcAnswer, GrpcError> {
    let request = route_request(proxy.address, topic);
    timeout(limit, ask(proxy, "QueryRoute", &request)).await.unwrap_or(Err(GrpcError::Timeout(proxy.address, limit)))
}

/// Asks a proxy which queues a PushConsumer would read. The group must exist, or a broker creates it.
///
/// # Errors
/// See [`query_route`].
pub async fn query_assignment(
    proxy: Proxy<'_>,
    (topic, group): (&str, &str),
    limit: Duration,
) -> Result<GrpcAnswer, GrpcError> {
    // QueryAssignmentRequest: topic = 1, group = 2, endpoints = 3.
    let request = [resource(1, topic), resource(2, group), field(3, &endpoints(proxy.address))].concat();
    let answer = timeout(limit, ask(proxy, "QueryAssignment", &request)).await;
    answer.unwrap_or(Err(GrpcError::Timeout(proxy.address, limit)))
}

async fn ask(proxy: Proxy<'_>, method: &str, message: &[u8]) -> Result<GrpcAnswer, GrpcError> {
    let Proxy { address, over_tls, signer } = proxy;
    let connect = |error| GrpcError::Connect(address, error);
    let http = |error: hyper::Error| GrpcError::Http(address, error.into());
    let stream = TcpStream::connect(address).await.map_err(connect)?;
    let (scheme, (mut sender, driver)) = match over_tls {
        true => ("https", shake_hands(tls::to_anyone(stream, &[b"h2"]).await.map_err(connect)?).await.map_err(http)?),
        false => ("http", shake_hands(stream).await.map_err(http)?),
    };
    let mut request = Request::builder()
        .method(Method::POST)
        .version(Version::HTTP_2)
        .uri(format!("{scheme}://{address}{SERVICE}/{method}"))
        .header(header::CONTENT_TYPE, "application/grpc")
        .header(header::TE, "trailers")
        // A proxy refuses requests without this header (5.5.0 `GrpcMessagingApplication.validateContext`).
        .header("x-mq-client-id", "rocketmq-agent")
        .header("x-mq-language", "RUST")
        .header("x-mq-protocol", "v2");
    if let Some(signer) = signer {
        // The proxy accepts any text here, and any age.
        let now = httpdate::fmt_http_date(SystemTime::now());
        request = request.header(header::AUTHORIZATION, signer.authorization(&now)).header("x-mq-date-time", now);
    }
    let request = request.body(Full::from(framed(message)));
    let request = request.map_err(|error| GrpcError::Http(address, error.into()))?;
    let response = sender.send_request(request).await.map_err(http)?;
    let (head, body) = response.into_parts();
    let body = Limited::new(body, LARGEST).collect().await.map_err(|error| GrpcError::Http(address, error))?;
    driver.abort();
    let said = body.trailers().unwrap_or(&head.headers).get("grpc-status").and_then(|status| status.to_str().ok());
    match (head.status.as_u16(), said) {
        (200, Some("0")) => status(&body.to_bytes()).ok_or(GrpcError::Malformed(address)),
        (200, said) => Err(GrpcError::Status(address, text!("gRPC status {}", "gRPC 状态 {}", said.unwrap_or("none")))),
        (code, _) => Err(GrpcError::Status(address, text!("HTTP status {code}", "HTTP 状态 {code}"))),
    }
}

/// Starts HTTP/2 on a connection. Returns the request sender and the connection's task, which the caller aborts when
/// done.
async fn shake_hands(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
) -> hyper::Result<(http2::SendRequest<Full<Bytes>>, JoinHandle<hyper::Result<()>>)> {
    let (sender, connection) = http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
    Ok((sender, tokio::spawn(connection)))
}

/// Encodes a QueryRouteRequest: topic = 1, endpoints = 2.
fn route_request(address: SocketAddr, topic: &str) -> Vec<u8> {
    [resource(1, topic), field(2, &endpoints(address))].concat()
}

/// Encodes a field of type Resource: name = 2.
fn resource(number: u8, name: &str) -> Vec<u8> {
    field(number, &field(2, name.as_bytes()))
}

/// Encodes Endpoints: scheme = 1, addresses = 2 (Address: host = 1, port = 2). The answer directs clients to them.
fn endpoints(address: SocketAddr) -> Vec<u8> {
    let host = field(1, address.ip().to_string().as_bytes());
    let at = [host, [vec![2 << 3], varint(u64::from(address.port()))].concat()].concat();
    [vec![1 << 3, if address.is_ipv4() { 1 } else { 2 }], field(2, &at)].concat()
}

/// Encodes a field of type bytes: its number, its length, the bytes.
fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    [vec![number << 3 | 2], varint(bytes.len() as u64), bytes.to_vec()].concat()
}

fn varint(mut value: u64) -> Vec<u8> {
    let mut out = Vec::new();
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
    out
}

/// Frames a gRPC message: a zero for "not compressed", the length, the message.
fn framed(message: &[u8]) -> Vec<u8> {
    [&[0], &(message.len() as u32).to_be_bytes()[..], message].concat()
}

/// Reads the status from the first message: status = 1 (Status: code = 1, message = 2).
fn status(body: &[u8]) -> Option<GrpcAnswer> {
    let [0, lengths @ ..] = body else { return None };
    let (length, rest) = lengths.split_first_chunk::<4>()?;
    let message = rest.get(..u32::from_be_bytes(*length) as usize)?;
    let Value::Bytes(status) = fields(message)?.into_iter().find(|(number, _)| *number == 1)?.1 else { return None };
    let mut answer = GrpcAnswer::default();
    for (number, value) in fields(status)? {
        match (number, value) {
            (1, Value::Number(code)) => answer.code = code,
            (2, Value::Bytes(text)) => answer.message = Line::excerpt_of(text),
            _ => {}
        }
    }
    Some(answer)
}

enum Value<'m> {
    Number(u64),
    Bytes(&'m [u8]),
}

/// Returns the fields of a message with their numbers, or `None` if it is not a valid message.
fn fields(mut message: &[u8]) -> Option<Vec<(u64, Value<'_>)>> {
    let mut found = Vec::new();
    while !message.is_empty() {
        let key = read_varint(&mut message)?;
        let value = match key & 7 {
            0 => Value::Number(read_varint(&mut message)?),
            2 => {
                let length = usize::try_from(read_varint(&mut message)?).ok()?;
                Value::Bytes(take(&mut message, length)?)
            }
            1 => Value::Bytes(take(&mut message, 8)?),
            5 => Value::Bytes(take(&mut message, 4)?),
            _ => return None,
        };
        found.push((key >> 3, value));
    }
    Some(found)
}

fn take<'m>(message: &mut &'m [u8], length: usize) -> Option<&'m [u8]> {
    let (taken, rest) = message.split_at_checked(length)?;
    *message = rest;
    Some(taken)
}

fn read_varint(message: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let byte = *take(message, 1)?.first()?;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tokio::{io::AsyncWriteExt, net::TcpListener};

    fn plainly(address: SocketAddr) -> Proxy<'static> {
        Proxy { address, over_tls: false, signer: None }
    }

    #[test]
    fn the_status_of_an_answer_is_read_and_what_is_none_is_not() {
        let said = [field(1, &[vec![1 << 3], varint(40_402), field(2, b"no such topic")].concat()), field(2, b"queue")];
        let answer = status(&framed(&said.concat())).unwrap();
        assert_eq!(answer, GrpcAnswer { code: 40_402, message: "no such topic".into() });
        let good = framed(&said.concat());
        for end in 0..good.len() - 1 {
            assert_eq!(status(&good[..end]), None, "{end}");
        }
        assert_eq!(status(&framed(&[0xff; 12])), None);
    }

    #[test]
    fn a_long_name_has_a_length_of_two_bytes() {
        let address = "10.0.0.1:8081".parse().unwrap();
        let request = route_request(address, &"x".repeat(200));
        assert_eq!(request[..6], [10, 203, 1, 18, 200, 1]);
        assert_eq!(fields(&request).unwrap().len(), 2);
    }

    #[tokio::test]
    async fn what_listens_and_speaks_something_else_is_told_from_what_is_silent() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let ask = tokio::spawn(query_route(plainly(address), "DefaultCluster", Duration::from_secs(30)));
        let (mut stream, _) = listener.accept().await.unwrap();
        stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await.unwrap();
        drop(stream);
        assert!(matches!(ask.await.unwrap(), Err(GrpcError::Http(..))));
        let silent = query_route(plainly(address), "DefaultCluster", Duration::from_millis(200)).await;
        assert!(matches!(silent, Err(GrpcError::Timeout(..))), "{silent:?}");
        drop(listener);
        let refused = query_route(plainly(address), "DefaultCluster", Duration::from_secs(30)).await;
        assert!(matches!(refused, Err(GrpcError::Connect(..))), "{refused:?}");
    }
}
