//! A web server and a mail server on loopback.

use axum::{Router, http::Uri, response::Response};
use serde_json::Value;
use std::sync::{Arc, Mutex};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
};

pub(super) struct Server<T> {
    pub port: u16,
    got: Arc<Mutex<Vec<T>>>,
}

impl<T> Server<T> {
    async fn bind() -> (Self, TcpListener) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        (Self { port: listener.local_addr().unwrap().port(), got: Arc::default() }, listener)
    }

    /// Returns what has arrived since the last call.
    pub fn got(&self) -> Vec<T> {
        std::mem::take(&mut self.got.lock().unwrap())
    }
}

pub(super) fn answer(status: u16, headers: &[(&str, &str)], body: &str) -> Response {
    let head =
        headers.iter().fold(Response::builder().status(status), |head, (name, value)| head.header(*name, *value));
    head.body(body.to_owned().into()).unwrap()
}

/// Starts a web server that keeps the JSON of each request.
pub(super) async fn web(answer: impl Fn(&Uri, &Value) -> Response + Clone + Send + Sync + 'static) -> Server<Value> {
    let (server, listener) = Server::bind().await;
    let got = Arc::clone(&server.got);
    let router = Router::new().fallback(move |uri: Uri, body: String| {
        let body = serde_json::from_str(&body).unwrap_or_default();
        let answer = answer(&uri, &body);
        got.lock().unwrap().push(body);
        async { answer }
    });
    tokio::spawn(axum::serve(listener, router).into_future());
    server
}

/// Returns the port of a server that takes connections and says nothing.
pub(super) async fn silent() -> (u16, TcpListener) {
    let (server, listener) = Server::<()>::bind().await;
    (server.port, listener)
}

/// Starts a mail server (RFC 5321) that knows no recipient called `gone`. It keeps each dialogue that delivers a mail.
pub(super) async fn smtp() -> Server<String> {
    let (server, listener) = Server::bind().await;
    let got = Arc::clone(&server.got);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(take_mail(stream, Arc::clone(&got)));
        }
    });
    server
}

async fn take_mail(stream: TcpStream, got: Arc<Mutex<Vec<String>>>) -> Option<()> {
    let (mut stream, mut said, mut answer) = (BufReader::new(stream), String::new(), "220 mail.example");
    loop {
        stream.write_all(format!("{answer}\r\n").as_bytes()).await.ok()?;
        let mut line = String::new();
        stream.read_line(&mut line).await.ok().filter(|length| *length > 0)?;
        said += &line;
        answer = if line.starts_with("RCPT TO:<gone@") { "550 5.1.1 no such user" } else { "250 ok" };
        if line.starts_with("DATA") {
            stream.write_all(b"354 go on\r\n").await.ok()?;
            while !said.ends_with("\r\n.\r\n") {
                stream.read_line(&mut said).await.ok().filter(|length| *length > 0)?;
            }
            got.lock().unwrap().push(said.clone());
        }
    }
}

/// Returns the section for a webhook at this port.
pub(super) fn webhook(port: u16, format: &str) -> String {
    format!("[[webhook]]\nurl = \"http://127.0.0.1:{port}/hook/t0ken-one?key=t0ken-two\"\nformat = \"{format}\"\n")
}

/// Returns the section for a mail server at this port.
pub(super) fn mail(port: u16, to: &[&str]) -> String {
    format!("[[mail]]\nserver = \"127.0.0.1\"\nport = {port}\ntls = \"none\"\nfrom = \"mq@example.com\"\nto = {to:?}\n")
}
